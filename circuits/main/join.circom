pragma circom 2.1.6;

include "../lib/join.circom";

component main = Join();
