"""The files that each release has left, and the tests that continue with them."""
