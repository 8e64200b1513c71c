pragma circom 2.1.6;

include "../lib/step.circom";

component main = Step(2, 4, 3);
