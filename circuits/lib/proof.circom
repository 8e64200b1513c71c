pragma circom 2.1.6;

include "verifier.circom";

// Wraps `Verifier` (verifier.circom), which verifies a Groth16 proof inside a circuit, for use in
// `Step` and `Join`. The wrapper takes everything that the prover supplies as one flat array, the
// *hint*: the proof, the verifying key and many intermediate values. Most of these are *words*,
// which are elements of BN254's base field in four limbs each.
//
// Tests use shortened verifiers. The arguments (64, loopDigits(), 1, 32) select the full one: all
// 64 steps of the Miller loop with their digits, the loop's two final additions, and 32 columns of
// 8 bits for the public input.

// Returns the number of words in the verifier's inputs `vk`, `word`, `quotient` and `value`.
function proofWords() {
    return [
        verifierKeyWords(64, loopDigits(), 1),
        verifierWords(64, loopDigits(), 1, 32),
        millerDegree(64, loopDigits(), 1) - 11,
        millerValues(64, loopDigits(), 1)
    ];
}

// Returns the number of field elements in the hint of one `Proof`. The terms are in the order in
// which `Proof` unpacks the hint.
function proofHints() {
    var words[4] = proofWords();
    return 2 + 256 + 4 * (words[0] + words[1] + words[2] + words[3]) + 16 + 36 + 1;
}

// Checks that `hint` contains a valid proof for the public input `claim`, unless `skip` is 1.
//
// - skip: 1 if there is no proof to verify, as in a `Step` that starts from genesis. The caller
//   must ensure that it is 0 or 1.
// - hint: the inputs `factor`, `bit`, `vk`, `word`, `quotient`, `value`, `k`, `c` and `y` of
//   `Verifier`, concatenated.
// - keyHash: the hash of the verifying key in `hint`. The prover chooses that key, so the caller
//   must compare this output with the hash of a known key.
//
// Constraints: 623,063.
template Proof() {
    signal input claim;
    signal input skip;
    signal input hint[proofHints()];
    signal output keyHash;
    var words[4] = proofWords();

    component verifier = Verifier(64, loopDigits(), 1, 32);
    verifier.h <== claim;
    verifier.base <== skip;
    var at = 0;
    for (var i = 0; i < 2; i++) {
        verifier.factor[i] <== hint[at];
        at++;
    }
    for (var i = 0; i < 256; i++) {
        verifier.bit[i] <== hint[at];
        at++;
    }
    for (var i = 0; i < 4 * words[0]; i++) {
        verifier.vk[i \ 4][i % 4] <== hint[at];
        at++;
    }
    for (var i = 0; i < 4 * words[1]; i++) {
        verifier.word[i \ 4][i % 4] <== hint[at];
        at++;
    }
    for (var i = 0; i < 4 * words[2]; i++) {
        verifier.quotient[i \ 4][i % 4] <== hint[at];
        at++;
    }
    for (var i = 0; i < 4 * words[3]; i++) {
        verifier.value[i \ 4][i % 4] <== hint[at];
        at++;
    }
    for (var i = 0; i < 16; i++) {
        verifier.k[i] <== hint[at];
        at++;
    }
    for (var i = 0; i < 36; i++) {
        verifier.c[i] <== hint[at];
        at++;
    }
    verifier.y <== hint[at];
    keyHash <== verifier.keyHash;
}
