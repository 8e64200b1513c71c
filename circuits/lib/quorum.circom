pragma circom 2.1.6;

include "eddsa.circom";

// Checks that a quorum of a committee has signed a message. `Slot` (slot.circom) uses these
// templates to verify a shard's snapshot header. Keys are points of the BabyJubJub curve.

// Computes the field element by which headers identify a committee, like the node's
// `Committee::element`. It is the Poseidon hash of the inputs, which can be any field elements.
//
// - n: the number of replicas, 1 to 27.
// - list: the two halves of the committee's digest.
// - key: x and y of each replica's public key.
//
// Constraints: those of PoseidonMany(2 + 2 n).
template Committee(n) {
    signal input list[2];
    signal input key[n][2];
    signal output element;
    component hash = PoseidonMany(2 + 2 * n);
    hash.in[0] <== list[0];
    hash.in[1] <== list[1];
    for (var i = 0; i < n; i++) {
        hash.in[2 + 2 * i] <== key[i][0];
        hash.in[3 + 2 * i] <== key[i][1];
    }
    element <== hash.out;
}

// Checks that q different replicas out of n have signed `message`, unless `enabled` is 0.
//
// - n, q: 1 <= q <= n <= 27.
// - key: x and y of each replica's public key.
// - pick: pick[j][i] is 1 if signature j is by replica i, and otherwise 0.
// - r, s: the point and the scalar of each EdDSA signature.
//
// The inputs can be any field elements. Even if `enabled` is 0, the picked keys must be valid
// public keys, and each s must be below the order of the curve's prime subgroup.
//
// Soundness: each row of `pick` consists of bits that add up to 1, so it selects one replica. Each
// column adds up to 0 or 1, so no replica is selected twice. Sums of at most 27 bits cannot wrap
// around. This shows only that the signers' indices differ, so a committee must not list a key
// twice.
//
// Constraints: 2,835 q + 3 q n + 3 q + n at optimisation level O1. That is 5,697 for 2 of 3.
template Quorum(n, q) {
    signal input enabled;
    signal input message;
    signal input key[n][2];
    signal input pick[q][n];
    signal input r[q][2];
    signal input s[q];
    assert(1 <= q && q <= n && n <= 27);

    signal chosen[q][n][2];
    component signature[q];
    var named[n];
    for (var j = 0; j < q; j++) {
        var count = 0;
        var x = 0;
        var y = 0;
        for (var i = 0; i < n; i++) {
            pick[j][i] * (pick[j][i] - 1) === 0;
            count += pick[j][i];
            named[i] += pick[j][i];
            chosen[j][i][0] <== pick[j][i] * key[i][0];
            chosen[j][i][1] <== pick[j][i] * key[i][1];
            x += chosen[j][i][0];
            y += chosen[j][i][1];
        }
        count === 1;
        signature[j] = EdDSAPoseidon();
        signature[j].enabled <== enabled;
        signature[j].ax <== x;
        signature[j].ay <== y;
        signature[j].rx <== r[j][0];
        signature[j].ry <== r[j][1];
        signature[j].s <== s[j];
        signature[j].message <== message;
    }
    for (var i = 0; i < n; i++) {
        named[i] * (named[i] - 1) === 0;
    }
}
