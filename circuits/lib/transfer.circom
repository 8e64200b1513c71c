pragma circom 2.1.6;

include "bits.circom";
include "poseidon.circom";
include "ternary.circom";

// The circuit for private payments in the shielded pool. A wallet proves it, and the pool's program
// verifies the proof. The crate smt-pool computes the same values outside the circuit:
//
//   viewing key  = Poseidon(secret)
//   owner        = Poseidon(viewing key)
//   hidden owner = Poseidon(owner, blinding)
//   note         = Poseidon(hidden owner, amount)
//   nullifier    = Poseidon(viewing key, note, position)
//
// Notes are the leaves of a ternary Merkle tree, and a note's position is the index of its leaf.

// Proves that the owner of two notes spends them, creates two new notes, and releases the remaining
// amount publicly. A spent note of amount 0 need not be in the tree, so it can stand in for a
// missing second note.
//
// The inputs can be any field elements:
//
// - root: the root of the tree, which has `depth` levels.
// - released: the public amount, which pays the fees and any withdrawal.
// - binding: a hash of the transfer's other data, so that nobody can reuse the proof with that data
//   changed.
// - secret: the owner's spending key.
// - amount, blinding: the contents of the spent notes.
// - trit, sibling: the Merkle paths of the spent notes, as in `TernaryPath`.
// - newHiddenOwner, newAmount: the contents of the new notes.
//
// The only public value is the hash `claim`, which the pool recomputes. The pool must also check
// that `root` is a root that its tree has had, that the two nullifiers are new and distinct, and
// that `released` is below 2^64.
//
// No money is created: each spent amount is 0 or belongs to a note in the tree. Such a note came
// from a deposit or from this circuit, so its amount is below 2^64. Hence neither side of the
// equation between the amounts can wrap around.
//
// Each note has exactly one nullifier: the note determines its owner and thus the viewing key, and
// the path determines the position. If a payer sends two identical notes, their positions and thus
// their nullifiers differ, so the payee can spend both.
template Transfer(depth) {
    signal input root;
    signal input released;
    signal input binding;
    signal input secret;
    signal input amount[2];
    signal input blinding[2];
    signal input trit[2][depth][2];
    signal input sibling[2][depth][2];
    signal input newHiddenOwner[2];
    signal input newAmount[2];
    signal output claim;

    signal viewingKey <== Poseidon(1)([secret]);
    signal owner <== Poseidon(1)([viewingKey]);
    signal hiddenOwner[2];
    signal note[2];
    signal top[2];
    signal nullifier[2];
    signal newNote[2];
    for (var i = 0; i < 2; i++) {
        hiddenOwner[i] <== Poseidon(2)([owner, blinding[i]]);
        note[i] <== Poseidon(2)([hiddenOwner[i], amount[i]]);
        top[i] <== TernaryPath(depth)(note[i], trit[i], sibling[i]);
        amount[i] * (top[i] - root) === 0;

        var position = 0;
        for (var level = 0; level < depth; level++) {
            position += 3**level * (trit[i][level][0] + 2 * trit[i][level][1]);
        }
        nullifier[i] <== Poseidon(3)([viewingKey, note[i], position]);

        Range(64)(newAmount[i]);
        newNote[i] <== Poseidon(2)([newHiddenOwner[i], newAmount[i]]);
    }
    amount[0] + amount[1] === newAmount[0] + newAmount[1] + released;
    claim <== Poseidon(7)([root, nullifier[0], nullifier[1], newNote[0], newNote[1], released, binding]);
}
