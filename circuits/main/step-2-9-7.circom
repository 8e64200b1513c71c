pragma circom 2.1.6;

include "../lib/step.circom";

// The circuit that proves up to 3^2 = 9 shards with committees of 9 and a quorum of 7.
component main = Step(2, 9, 7);
