pragma circom 2.1.6;

include "verifier.circom";

// The whole Verifier, as Step and Join embed it.

// The number of words in the verifier's inputs vk, word, quotient and value.
function proofWords() {
    return [
        verifierKeyWords(64, loopDigits(), 1),
        verifierWords(64, loopDigits(), 1, 32),
        millerDegree(64, loopDigits(), 1) - 11,
        millerValues(64, loopDigits(), 1)
    ];
}

// The number of elements in the hint of one Proof.
function proofHints() {
    var words[4] = proofWords();
    return 2 + 256 + 4 * (words[0] + words[1] + words[2] + words[3]) + 16 + 36 + 1;
}

// Unless skip is 1, there is a proof of claim under the key whose hash is keyHash.
//
// skip: 0 or 1, the caller's duty. hint: the inputs factor, bit, vk, word, quotient, value, k, c and y of Verifier, in
// one list. The caller must compare keyHash with the hash of a known key. Constraints: 623,063.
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
