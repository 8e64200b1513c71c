pragma circom 2.1.6;

include "../lib/step.circom";

// The circuit that proves up to 3^3 = 27 shards with committees of 3 and a quorum of 2.
component main = Step(3, 3, 2);
