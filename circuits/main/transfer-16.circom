pragma circom 2.1.6;

include "../lib/transfer.circom";

component main = Transfer(16);
