pragma circom 2.1.6;

include "poseidon.circom";

// What a proof states about a triangle of shards. Step and Join have one public value: the hash of such a claim.

// The number of levels above its triangle for which a claim has flows.
function claimLevels() {
    return 6;
}

// The hash of a triangle's sums.
//
// balanced: 1 if no part of the triangle has received more than was sent to it, 0 if that was not checked. money: the
// supplies, and what is in flight inside the triangle. oldest: the time of the oldest header. epochs: the sum of all
// epochs, which orders proofs. flow: per level above the triangle, the nearest first, and per sibling: the money sent
// and received since genesis. Any field elements. Constraints: 1,386.
template Sums() {
    signal input balanced;
    signal input money;
    signal input oldest;
    signal input epochs;
    signal input flow[claimLevels()][2][2];
    signal output hash;

    component list = PoseidonMany(4 + 4 * claimLevels());
    list.in[0] <== balanced;
    list.in[1] <== money;
    list.in[2] <== oldest;
    list.in[3] <== epochs;
    for (var i = 0; i < 4 * claimLevels(); i++) {
        list.in[4 + i] <== flow[i \ 4][(i \ 2) % 2][i % 2];
    }
    hash <== list.out;
}

// The hash of a claim: Poseidon of the tag "smt claim" and the inputs.
//
// keys: Poseidon of the hashes of both verifying keys, Step's first. origin: the triangle's root at genesis, which fixes
// its network, place and height. root: its root now. sums: the hash of Sums. Any field elements. Constraints: 318.
template Claim() {
    signal input keys;
    signal input origin;
    signal input root;
    signal input sums;
    signal output hash;

    component state = PoseidonState(6, 2, 0x736d7420636c61696d);
    state.in <== [keys, origin, root, sums];
    hash <== state.out;
}
