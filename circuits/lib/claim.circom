pragma circom 2.1.6;

include "poseidon.circom";

// The hash of a *claim*, the statement that a proof makes about a triangle of shards. This hash is
// the only public value of the circuits `Step` and `Join`.
//
// *Flows* are the totals of money sent and received since genesis. At each level of the hierarchy,
// a shard or the triangle around it has two siblings, and flows are counted for each sibling.

// Returns the number of levels above its triangle for which a claim has flows.
function claimLevels() {
    return 6;
}

// Hashes the numeric fields of a claim. The inputs can be any field elements.
//
// - balanced: 1 if no part of the triangle has received more than was sent to it, or 0 if that was
//   not checked.
// - money: the money in the triangle's shards, plus the money in flight between them.
// - oldest: the time of the oldest of the shards' headers.
// - epochs: the sum of the headers' epochs. Of two proofs, the one with the higher sum is newer.
// - flow: flow[level][sibling] is [sent, received], for the levels above the triangle, nearest
//   first.
//
// Constraints: 1,386.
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

// Hashes a claim with Poseidon, under the domain tag "smt claim". The inputs can be any field
// elements.
//
// - keys: Poseidon(hash of `Step`'s verifying key, hash of `Join`'s verifying key).
// - origin: the Merkle root over the triangle's headers at genesis. It determines the triangle's
//   network, position and height.
// - root: the Merkle root over the triangle's current headers.
// - sums: the output of `Sums`.
//
// Constraints: 318.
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
