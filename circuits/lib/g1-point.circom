pragma circom 2.1.6;

include "closing.circom";

// Checks that points are in G1, the group of BN254's curve. The circuit that verifies Groth16
// proofs (verifier.circom) applies this to a proof's points A and C.
//
// A point P = (x_P, y_P) is represented as (U, V) = (-x_P / y_P, 1 / y_P), the form in which the
// pairing evaluates its lines at P. The division is always possible: G1 has odd prime order, so no
// point has y_P = 0. Multiplying the curve's equation y_P^2 = x_P^3 + 3 by V^3 gives
// V = -U^3 + 3 V^3.
//
// This equation has one extra solution, since V = 0 forces U = 0. The pair (0, 0) correctly
// represents the point at infinity: every line evaluates to 1 there, so the pairing is 1 too.
//
// The circuit computes in BN254's scalar field, of order r, but the curve's coordinates are in the
// base field Fp. So the prover supplies each element of Fp as a *word*: an integer in four limbs of
// up to 64 bits. The limbs are also read as the coefficients of a polynomial. A word *at y* is that
// polynomial's value at a random challenge y, which is drawn from the Fiat-Shamir transcript.
//
// A *relation* is a formula in words that must be 0 mod p. A template with the output `weighted`
// does not enforce its relations. It evaluates each relation at y, multiplies the value by a random
// multiplier from `nu`, and outputs the product. The caller must pass these products to `Closing`
// (closing.circom), which checks all relations in one equation.
//
// `Closing` also needs the relations' *weights* [t0, t1, t2, t3], to rule out overflow. t_i counts
// the terms that are products of i words, each as often as the absolute value of its coefficient.
// For example, a - 3 b c has the weights [0, 1, 3, 0].

// Returns the total weights of the three relations of `G1Point`.
function g1PointWeights() {
    return [0, 3, 6, 0];
}

// Evaluates the relations which state that (U, V) is a point of the curve or (0, 0):
//
//     U U = U2,   V V = V2,   V + U U2 - 3 V V2 = 0.
//
// - word: U, V, and their squares U2 and V2, all at y.
// - nu: the multipliers of the three relations.
//
// Constraints: 7.
template G1Point() {
    signal input word[4];
    signal input nu[3];
    signal output weighted[3];
    signal product[4];
    product[0] <== word[0] * word[0];
    product[1] <== word[1] * word[1];
    product[2] <== word[0] * word[2];
    product[3] <== word[1] * word[3];
    weighted[0] <== nu[0] * (product[0] - word[2]);
    weighted[1] <== nu[1] * (product[1] - word[3]);
    weighted[2] <== nu[2] * (word[1] + product[2] - 3 * product[3]);
}

// Checks that n points are on the curve. Tests use this as the smallest circuit that exercises
// words, the transcript, the multipliers and `Closing` together.
//
// - word: the limbs of U, V, U^2 and V^2 for each point.
// - k, c: the quotient and the carries of the equation in `Closing`, supplied by the prover.
// - y: the challenge. `Closing` checks it against the transcript.
// - digest: a hash that commits to the words.
template G1Points(n) {
    signal input word[4 * n][4];
    signal input k[16];
    signal input c[36];
    signal input y;
    signal output digest;
    var WEIGHTS[4] = g1PointWeights();
    component opening = ClaimOpening(4 * n, 3 * n, 1);
    opening.word <== word;
    opening.y <== y;
    digest <== opening.digest;
    component point[n];
    component closing = Closing(3 * n, n * WEIGHTS[0], n * WEIGHTS[1], n * WEIGHTS[2], n * WEIGHTS[3]);
    for (var i = 0; i < n; i++) {
        point[i] = G1Point();
        for (var j = 0; j < 4; j++) {
            point[i].word[j] <== opening.at[4 * i + j];
        }
        for (var j = 0; j < 3; j++) {
            point[i].nu[j] <== opening.nu[(3 * i + j) % 36];
        }
        for (var j = 0; j < 3; j++) {
            closing.weighted[3 * i + j] <== point[i].weighted[j];
        }
    }
    closing.mu <== opening.mu;
    closing.state <== opening.next;
    closing.k <== k;
    closing.c <== c;
    closing.power <== opening.power;
}
