pragma circom 2.1.6;

include "../lib/step.circom";

// The circuit that proves up to 3^2 = 9 shards with committees of 4 and a quorum of 3.
component main = Step(2, 4, 3);
