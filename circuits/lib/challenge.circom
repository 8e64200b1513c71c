pragma circom 2.1.6;

include "bits.circom";
include "transcript.circom";

// Derives random challenges from the Fiat-Shamir transcript, a Poseidon sponge, for the circuit
// that verifies Groth16 proofs (verifier.circom).
//
// That circuit computes modulo r, the order of BN254's scalar field, but has to check congruences
// modulo p, the order of the base field. So it represents a large integer as a polynomial in Y
// whose value at Y = 2^32 is the integer. It computes with the polynomials' values *at y*, a single
// random point.
//
// A *multiplier* is a random factor with which many congruences are combined into one. It is a
// polynomial with 8 coefficients of 15 bits each, so there are 2^120 multipliers. At Y = 2^32 the
// coefficients do not overlap, and the value is below 2^(7 * 32 + 15) = 2^239 < p. So different
// multipliers are different mod p, and their difference is invertible. The soundness argument in
// closing.circom relies on this.

// Computes the powers y^0 to y^(n - 1).
//
// Constraints: n - 2.
template Powers(n) {
    signal input y;
    signal output out[n];
    out[0] <== 1;
    out[1] <== y;
    for (var i = 2; i < n; i++) {
        out[i] <== out[i - 1] * y;
    }
}

// Derives two multipliers from the lowest 240 bits of `element`, and outputs their values at y.
//
// - element: any field element.
// - power: y^1 to y^7.
//
// Soundness: the bits must be canonical. An element below 2^254 - r has a second decomposition into
// 254 bits, that of element + r. If both were allowed, n such elements would let the prover choose
// among 2^n lists of multipliers.
//
// Constraints: 322.
template Multipliers() {
    signal input element;
    signal input power[7];
    signal output out[2];
    // A multiplier must be below p at Y = 2^32. The bounds in closing.circom also assume 8
    // coefficients of 15 bits.
    assert(7 * 32 + 15 < 254);
    component bits = ToBitsCanonical();
    bits.in <== element;
    signal term[2][6];
    for (var half = 0; half < 2; half++) {
        var sum = 0;
        for (var i = 0; i < 8; i++) {
            var part = 0;
            for (var j = 0; j < 15; j++) {
                part += bits.out[120 * half + 15 * i + j] * 2**j;
            }
            if (i == 0) {
                sum += part;
            } else if (i < 7) {
                term[half][i - 1] <== part * power[i - 1];
                sum += term[half][i - 1];
            } else {
                out[half] <== sum + part * power[6];
            }
        }
    }
}

// Draws n multipliers from the transcript, and outputs their values at y. One state of the sponge
// yields 16 elements, or 32 multipliers, after which it is permuted again.
//
// - state: the transcript's state. The caller must ensure that it has absorbed all values that the
//   multipliers will be used to check.
// - power: y^1 to y^7.
// - next: the state from which the transcript continues.
//
// Constraints: 323 for every two multipliers, and 612 for every 32 beyond the first 32.
template Challenges(n) {
    signal input state[17];
    signal input power[7];
    signal output out[n];
    signal output next[17];
    var elements = (n + 1) \ 2;
    var blocks = (elements + 15) \ 16;
    component more[blocks - 1];
    component squeezed[blocks];
    component multipliers[elements];
    for (var b = 0; b < blocks; b++) {
        if (b > 0) {
            more[b - 1] = TranscriptSection(0, 0);
            if (b == 1) {
                more[0].state <== state;
            } else {
                more[b - 1].state <== more[b - 2].out;
            }
        }
        var size = elements - 16 * b < 16 ? elements - 16 * b : 16;
        squeezed[b] = Squeezed(size);
        if (b == 0) {
            squeezed[0].state <== state;
        } else {
            squeezed[b].state <== more[b - 1].out;
        }
        for (var i = 0; i < size; i++) {
            var e = 16 * b + i;
            multipliers[e] = Multipliers();
            multipliers[e].element <== squeezed[b].out[i];
            multipliers[e].power <== power;
            out[2 * e] <== multipliers[e].out[0];
            if (2 * e + 1 < n) {
                out[2 * e + 1] <== multipliers[e].out[1];
            }
        }
    }
    if (blocks == 1) {
        next <== state;
    } else {
        next <== more[blocks - 2].out;
    }
}

// Derives a random *word*, an integer in four 64-bit limbs, from the lowest 240 bits of `element`.
// The word is below 2^240 < p. `Verifier` uses it as a random point of the base field.
//
// - element: any field element.
// - power: y^2, y^4 and y^6.
// - at: the word's value at y.
//
// Constraints: 311.
template RandomWord() {
    signal input element;
    signal input power[3];
    signal output at;
    component bits = ToBitsCanonical();
    bits.in <== element;
    var limb[4];
    for (var k = 0; k < 4; k++) {
        limb[k] = 0;
        for (var i = 64 * k; i < 64 * (k + 1) && i < 240; i++) {
            limb[k] += bits.out[i] * 2**(i - 64 * k);
        }
    }
    signal term[2];
    term[0] <== limb[1] * power[0];
    term[1] <== limb[2] * power[1];
    at <== limb[3] * power[2] + limb[0] + term[0] + term[1];
}
