"""Tests of the whole program from the outside. `scripts/test NAME` runs them, and they start
smt-node only through `launcher`."""
