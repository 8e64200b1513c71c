pragma circom 2.1.6;

include "bits.circom";
include "poseidon.circom";
include "ternary.circom";

// A transfer in the shielded pool: the owner of two notes spends them, makes two new ones, and releases the rest in public.
// smt-pool computes the same values.
//
//   viewing key = Poseidon(secret)        note      = Poseidon(Poseidon(owner, blinding), amount)
//   owner       = Poseidon(viewing key)   nullifier = Poseidon(viewing key, note, position)
//
// The one public value is `claim`. The pool computes it too, and must check that `root` is one of its tree's, that both
// nullifiers are new and differ, and that `released` is below 2^64. `binding` is a hash of all else that nobody may change.
// trit, sibling: as for TernaryPath. All other inputs: any field elements.
//
// Why no money appears: a spent amount is 0 or that of a note in the tree. Those are below 2^64, because each came from a
// deposit or from this circuit. So neither side of the sum can wrap.
// Why a note has one nullifier: the note fixes its owner and so the viewing key, and the path fixes the position. Two equal
// notes have different positions, so a payer cannot make the second one worthless.
// A note of amount 0 need not be in the tree. It stands in for a missing second note.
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
