pragma circom 2.1.6;

include "poseidon-17-constants.circom";

// The Fiat-Shamir transcript of the circuit that verifies Groth16 proofs (verifier.circom). It
// hashes the prover's inputs, and derives the random challenges from them.
//
// The transcript is a sponge over Poseidon with circomlib's parameters: 8 full rounds, 68 partial
// rounds, and a state of 17 elements. Element 0 is the capacity, which is never squeezed. Elements
// 1 to 16 are the rate, so a *block* of input has 16 elements.
//
// Input is absorbed in *sections*, and challenges are squeezed between them. Each section starts a
// new block. So earlier challenges cannot depend on a section, and later challenges depend on all
// of it. No lengths are hashed, because the circuit fixes the number of sections, their lengths,
// and what is squeezed after each.
//
// Templates pass the state on as the 17 S-box outputs of the last round, before its linear layer.
// The receiving template applies that layer as an expression, which costs no constraints. Every
// signal is computed and constrained in one statement, so the input determines the output.

// Absorbs one block: adds `in` to the rate, and applies the permutation. `tag` is as in
// `TranscriptSection`.
//
// This is a separate template so that the compiler expands its long sums once, instead of once per
// block.
//
// Constraints: 612, or a few less if some inputs are constants.
template TranscriptBlock(tag) {
    signal input state[tag == 0 ? 17 : 0];
    signal input in[16];
    signal output out[17];
    var PARTIAL = 68;
    // Offsets into the constants `k`, which begin with the round constants. ENTER and EXIT locate
    // the matrices into and out of the partial rounds' basis, FEEDBACK and TAPS the coefficients of
    // those rounds' recurrence, and FULL the matrix of a full round.
    var ENTER = 8 * 17 + PARTIAL;
    var FEEDBACK = ENTER + 17 * 17;
    var TAPS = FEEDBACK + 16;
    var EXIT = TAPS + 16;
    var FULL = EXIT + 16 * 16;
    var k[FULL + 17 * 17] = poseidon17Constants();

    var boxes = 8 * 17 + PARTIAL;
    signal square[boxes];
    signal fourth[boxes];
    signal fifth[boxes];
    var at = 0;

    var s[17];
    var y[17];
    for (var i = 0; i < 17; i++) {
        s[i] = i == 0 ? tag : in[i == 0 ? 0 : i - 1];
        if (tag == 0) {
            for (var j = 0; j < 17; j++) {
                s[i] += k[FULL + 17 * i + j] * state[j];
            }
        }
    }
    for (var round = 0; round < 8; round++) {
        if (round == 4) {
            // The partial rounds come after the first four full rounds. They are computed as a
            // linear recurrence, in a basis that needs few constants.
            for (var step = 0; step < PARTIAL; step++) {
                var x = s[0] + k[8 * 17 + step];
                square[at] <== x * x;
                fourth[at] <== square[at] * square[at];
                fifth[at] <== fourth[at] * x;
                s[0] = k[FULL] * fifth[at];
                for (var i = 0; i < 16; i++) {
                    s[0] += k[TAPS + i] * s[i + 1];
                }
                var last = s[16];
                for (var i = 16; i > 0; i--) {
                    s[i] = (i == 1 ? fifth[at] : s[i - 1]) - k[FEEDBACK + i - 1] * last;
                }
                at++;
            }
            for (var i = 0; i < 16; i++) {
                y[i] = 0;
                for (var j = 0; j < 16; j++) {
                    y[i] += k[EXIT + i * 16 + j] * s[j + 1];
                }
            }
            for (var i = 0; i < 16; i++) {
                s[i + 1] = y[i];
            }
        }
        for (var i = 0; i < 17; i++) {
            var x = s[i] + k[round * 17 + i];
            square[at] <== x * x;
            fourth[at] <== square[at] * square[at];
            fifth[at] <== fourth[at] * x;
            y[i] = fifth[at];
            at++;
        }
        var matrix = round == 3 ? ENTER : FULL;
        for (var i = 0; i < 17; i++) {
            s[i] = 0;
            for (var j = 0; j < 17; j++) {
                s[i] += k[matrix + i * 17 + j] * y[j];
            }
        }
    }
    for (var i = 0; i < 17; i++) {
        out[i] <== y[i];
    }
}

// Absorbs a section of n elements block by block, and outputs the new state. With n = 0 it permutes
// once, which yields 16 more elements to squeeze.
//
// - tag: 0 continues the transcript from `state`. Any other number starts a new transcript with
//   that number as its capacity element, and `state` is then empty.
// - in: any field elements. The last block is padded with zeros.
//
// Constraints: 612 per block, or a few less if the first block has constants.
template TranscriptSection(n, tag) {
    signal input state[tag == 0 ? 17 : 0];
    signal input in[n];
    signal output out[17];
    var blocks = n == 0 ? 1 : (n + 15) \ 16;
    component first = TranscriptBlock(tag);
    component block[blocks - 1];
    if (tag == 0) {
        first.state <== state;
    }
    for (var i = 0; i < 16; i++) {
        first.in[i] <== i < n ? in[i < n ? i : 0] : 0;
    }
    for (var b = 1; b < blocks; b++) {
        block[b - 1] = TranscriptBlock(0);
        for (var i = 0; i < 16; i++) {
            block[b - 1].in[i] <== 16 * b + i < n ? in[16 * b + i < n ? 16 * b + i : 0] : 0;
        }
        if (b == 1) {
            block[0].state <== first.out;
        } else {
            block[b - 1].state <== block[b == 1 ? 0 : b - 2].out;
        }
    }
    if (blocks == 1) {
        out <== first.out;
    } else {
        out <== block[blocks == 1 ? 0 : blocks - 2].out;
    }
}

// Squeezes n elements, for n from 1 to 16: applies the pending linear layer to `state`, and outputs
// the first n elements of the rate.
//
// Constraints: n, all linear.
template Squeezed(n) {
    signal input state[17];
    signal output out[n];
    assert(1 <= n && n <= 16);
    // The offset of a full round's matrix in the constants, as in `TranscriptBlock`.
    var FULL = 8 * 17 + 68 + 17 * 17 + 16 + 16 + 16 * 16;
    var k[FULL + 17 * 17] = poseidon17Constants();
    for (var i = 0; i < n; i++) {
        var sum = 0;
        for (var j = 0; j < 17; j++) {
            sum += k[FULL + 17 * (i + 1) + j] * state[j];
        }
        out[i] <== sum;
    }
}

// Hashes a list of n elements to m elements, using a transcript of one section.
//
// - tag: a nonzero domain separator. Give each kind of list its own, so that lists of different
//   kinds cannot be confused.
// - m: 1 to 16.
// - in: any field elements. The length is not hashed, because the circuit fixes it.
//
// Constraints: 612 per block, plus m.
template TranscriptDigest(n, tag, m) {
    signal input in[n];
    signal output out[m];
    assert(tag != 0);
    component section = TranscriptSection(n, tag);
    section.in <== in;
    component squeezed = Squeezed(m);
    squeezed.state <== section.out;
    out <== squeezed.out;
}
