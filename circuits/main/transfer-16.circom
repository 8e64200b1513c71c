pragma circom 2.1.6;

include "../lib/transfer.circom";

// The circuit that proves a transfer in the shielded pool, whose tree of notes has depth 16.
component main = Transfer(16);
