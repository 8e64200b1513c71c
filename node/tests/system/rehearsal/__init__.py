"""The dress rehearsal of a release."""
