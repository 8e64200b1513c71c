pragma circom 2.1.6;

include "poseidon-constants.circom";

// The Poseidon hash (eprint 2019/458), with which the circuits hash headers, claims, Merkle nodes
// and notes. It works over the scalar field of BN254 with circomlib's parameters: the S-box is x^5,
// and there are 8 full rounds.
//
// Only the S-boxes cost constraints, 3 each: for the square, the fourth power and the fifth power.
// The linear layers are expressions instead of signals, so they cost nothing. Every signal is
// computed and constrained in one statement, so the input determines the output.
//
// consensus/vectors/circuit_constants.py generates the constants, and derives the form in which the
// partial rounds are computed here.

// Applies the Poseidon permutation to a state of t elements, and outputs element 0 of the result.
//
// - t: 2 to 13.
// - fixed: the number of constants at the start of the state. The state is (0, in) if fixed = 1,
//   and (0, head, in) if fixed = 2.
// - head: a constant first input of the hash, such as a domain tag or a length.
// - in: any field elements.
//
// Constraints: 3 (8 t + partial rounds - fixed). In the first round, the compiler itself evaluates
// the S-boxes of the constant elements.
template PoseidonState(t, fixed, head) {
    signal input in[t - fixed];
    signal output out;
    assert(2 <= t && t <= 13);
    assert(fixed == 1 || fixed == 2);
    var n = t - 1;
    var PARTIAL = poseidonPartialRounds(t);
    // Offsets into the constants `k`, which begin with the round constants. ENTER and EXIT locate
    // the matrices into and out of the partial rounds' basis, FEEDBACK and TAPS the coefficients of
    // those rounds' recurrence, and FULL the matrix of a full round.
    var ENTER = 8 * t + PARTIAL;
    var FEEDBACK = ENTER + t * t;
    var TAPS = FEEDBACK + n;
    var EXIT = TAPS + n;
    var FULL = EXIT + n * n;
    var k[FULL + t * t] = poseidonConstants(t);

    var boxes = 8 * t + PARTIAL - fixed;
    signal square[boxes];
    signal fourth[boxes];
    signal fifth[boxes - 1];
    var at = 0;

    var s[t];
    var y[t];
    s[0] = 0;
    if (fixed == 2) {
        s[1] = head;
    }
    for (var i = fixed; i < t; i++) {
        s[i] = in[i - fixed];
    }
    for (var round = 0; round < 8; round++) {
        if (round == 4) {
            // The partial rounds come after the first four full rounds. They are computed as a
            // linear recurrence, in a basis that needs few constants.
            for (var step = 0; step < PARTIAL; step++) {
                var x = s[0] + k[8 * t + step];
                square[at] <== x * x;
                fourth[at] <== square[at] * square[at];
                fifth[at] <== fourth[at] * x;
                s[0] = k[FULL] * fifth[at];
                for (var i = 0; i < n; i++) {
                    s[0] += k[TAPS + i] * s[i + 1];
                }
                var last = s[n];
                for (var i = n; i > 0; i--) {
                    s[i] = (i == 1 ? fifth[at] : s[i - 1]) - k[FEEDBACK + i - 1] * last;
                }
                at++;
            }
            for (var i = 0; i < n; i++) {
                y[i] = 0;
                for (var j = 0; j < n; j++) {
                    y[i] += k[EXIT + i * n + j] * s[j + 1];
                }
            }
            for (var i = 0; i < n; i++) {
                s[i + 1] = y[i];
            }
        }
        for (var i = 0; i < t; i++) {
            s[i] += k[round * t + i];
        }
        if (round < 7) {
            for (var i = 0; i < t; i++) {
                if (round == 0 && i < fixed) {
                    y[i] = s[i]**5;
                } else {
                    square[at] <== s[i] * s[i];
                    fourth[at] <== square[at] * square[at];
                    fifth[at] <== fourth[at] * s[i];
                    y[i] = fifth[at];
                    at++;
                }
            }
            var matrix = round == 3 ? ENTER : FULL;
            for (var i = 0; i < t; i++) {
                s[i] = 0;
                for (var j = 0; j < t; j++) {
                    s[i] += k[matrix + i * t + j] * y[j];
                }
            }
        }
    }
    // Finish the last round, for element 0 only. The last fifth power and the final sum share one
    // constraint.
    var sum = 0;
    for (var i = 1; i < t; i++) {
        square[at] <== s[i] * s[i];
        fourth[at] <== square[at] * square[at];
        fifth[at] <== fourth[at] * s[i];
        sum += k[FULL + i] * fifth[at];
        at++;
    }
    square[at] <== s[0] * s[0];
    fourth[at] <== square[at] * square[at];
    out <== k[FULL] * fourth[at] * s[0] + sum;
}

// Hashes n field elements, for n from 1 to 12. The result equals that of the node's `poseidon` and
// of circomlib's `Poseidon(n)`.
//
// Constraints, for n = 1 to 12: 213, 240, 261, 297, 321, 354, 381, 405, 417, 459, 465, 504.
template Poseidon(n) {
    signal input in[n];
    signal output out;
    component state = PoseidonState(n + 1, 1, 0);
    state.in <== in;
    out <== state.out;
}

// Hashes a list of n >= 1 field elements, like the node's `poseidon_many`. It starts with h = n,
// and computes h = Poseidon(h, block) for each block of up to 11 elements.
//
// Constraints: those of the individual hashes, minus 3 because the first h is a constant.
template PoseidonMany(n) {
    signal input in[n];
    signal output out;
    assert(1 <= n);
    var blocks = (n + 10) \ 11;
    var first = n < 11 ? n : 11;
    component head = PoseidonState(first + 2, 2, n);
    for (var i = 0; i < first; i++) {
        head.in[i] <== in[i];
    }
    component next[blocks - 1];
    for (var b = 1; b < blocks; b++) {
        var size = n - 11 * b < 11 ? n - 11 * b : 11;
        next[b - 1] = Poseidon(size + 1);
        next[b - 1].in[0] <== b == 1 ? head.out : next[b - 2].out;
        for (var i = 0; i < size; i++) {
            next[b - 1].in[i + 1] <== in[11 * b + i];
        }
    }
    if (blocks == 1) {
        out <== head.out;
    } else {
        out <== next[blocks - 2].out;
    }
}
