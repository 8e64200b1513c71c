pragma circom 2.1.6;

include "poseidon.circom";

// Ternary Merkle trees, in which each node is the Poseidon hash of its three children. `Step` uses
// such a tree over the shards' headers, as smt-types' module `hierarchy` does. The shielded pool
// uses one over its notes.

// Computes the root over 3^height leaves, like smt-types' `global_root`.
//
// - height: 0 to 9.
// - leaf: any field elements, in the order of the shards.
//
// Constraints: 261 for each of the (3^height - 1) / 2 nodes.
template TernaryRoot(height) {
    signal input leaf[3**height];
    signal output root;
    assert(0 <= height && height <= 9);
    var nodes = (3**height - 1) \ 2;
    component node[nodes];
    // Fill `node` row by row, starting with the parents of the leaves. The current row begins at
    // index `at`, and the row of its children at `below`.
    var below = 0;
    var at = 0;
    for (var row = 1; row <= height; row++) {
        var width = 3**(height - row);
        for (var i = 0; i < width; i++) {
            node[at + i] = Poseidon(3);
            for (var c = 0; c < 3; c++) {
                node[at + i].in[c] <== row == 1 ? leaf[3 * i + c] : node[below + 3 * i + c].out;
            }
        }
        below = at;
        at += width;
    }
    if (height == 0) {
        root <== leaf[0];
    } else {
        root <== node[nodes - 1].out;
    }
}

// Computes the root from a leaf and its Merkle path, like smt-types' `GlobalPath::root`.
//
// - trit: for each level from the leaf up, which child lies on the path. (0, 0) means child 0,
//   (1, 0) child 1, and (0, 1) child 2. Any other pair of field elements is rejected.
// - sibling: for each level from the leaf up, the other two children in order.
//
// Constraints: 267 per level at optimisation level O1.
template TernaryPath(height) {
    signal input leaf;
    signal input trit[height][2];
    signal input sibling[height][2];
    signal output root;
    component node[height];
    signal first[height];
    signal third[height];
    for (var i = 0; i < height; i++) {
        var one = trit[i][0];
        var two = trit[i][1];
        one * (one - 1) === 0;
        two * (two - 1) === 0;
        one * two === 0;
        var own = i == 0 ? leaf : node[i - 1].out;
        // Child 0 is `own` or the first sibling, and child 2 is `own` or the second sibling. The
        // three children have the same sum in any order, so child 1 follows by subtraction.
        first[i] <== own + (one + two) * (sibling[i][0] - own);
        third[i] <== sibling[i][1] + two * (own - sibling[i][1]);
        node[i] = Poseidon(3);
        node[i].in[0] <== first[i];
        node[i].in[1] <== own + sibling[i][0] + sibling[i][1] - first[i] - third[i];
        node[i].in[2] <== third[i];
    }
    if (height == 0) {
        root <== leaf;
    } else {
        root <== node[height - 1].out;
    }
}
