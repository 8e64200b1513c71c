pragma circom 2.1.6;

include "../lib/join.circom";

// The circuit that combines the proofs of three triangles into the proof of their parent.
component main = Join();
