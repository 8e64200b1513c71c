pragma circom 2.1.0;

include "circomlib/circuits/poseidon.circom";

// The prover knows a secret whose hash is a leaf under `root`, and `nullifier` is the hash of that secret and `scope`.
template Vote(ARITY, DEPTH) {
    signal input root;
    signal input scope;
    // Public, so that nobody can change the choice of a ballot on its way.
    signal input isYes;
    signal input secret;
    // From the leaf upwards: the prover's node among its siblings.
    signal input groups[DEPTH][ARITY];
    signal output nullifier;

    signal node[DEPTH + 1];
    node[0] <== Poseidon(1)([secret]);
    for (var level = 0; level < DEPTH; level++) {
        OneOf(ARITY)(node[level], groups[level]);
        node[level + 1] <== Poseidon(ARITY)(groups[level]);
    }
    root === node[DEPTH];

    isYes * (isYes - 1) === 0;
    nullifier <== Poseidon(2)([secret, scope]);
}

// `value` is in `list`: the product of their differences is 0.
template OneOf(COUNT) {
    signal input value;
    signal input list[COUNT];

    signal product[COUNT + 1];
    product[0] <== 1;
    for (var i = 0; i < COUNT; i++) {
        product[i + 1] <== product[i] * (list[i] - value);
    }
    product[COUNT] === 0;
}

component main {public [root, scope, isYes]} = Vote(4, 4);
