pragma circom 2.1.6;

include "closing.circom";

// Checks a Groth16 proof's point B, for the circuit that verifies such proofs (verifier.circom). B
// must be in G2, the subgroup of order r on the twist of BN254's curve. The prover also supplies
// the lines of B's Miller loop. They are checked here, and miller.circom uses them for the pairing.
//
// # Words and relations
//
// The circuit computes in BN254's scalar field, of order r, but the curve's coordinates are in the
// base field Fp. So the prover supplies each element of Fp as a *word*: an integer in four limbs of
// up to 64 bits. The limbs are also read as the coefficients of a polynomial. A word *at y* is that
// polynomial's value at a random challenge y, which is drawn from the Fiat-Shamir transcript. This
// challenge is unrelated to the y-coordinates in the formulas below.
//
// A *relation* is a formula in words that must be 0 mod p. A template with the output `weighted`
// does not enforce its relations. It evaluates each relation at y, multiplies the value by a random
// multiplier from `nu`, and outputs the product. The caller must pass these products to `Closing`
// (closing.circom), which checks all relations in one equation.
//
// `Closing` also needs the relations' *weights* [t0, t1, t2, t3], to rule out overflow. t_i counts
// the terms that are products of i words, each as often as the absolute value of its coefficient.
// For example, a - 3 b c has the weights [0, 1, 3, 0].
//
// # The loop
//
// The twist is y^2 = x^3 + b' over Fp2 = Fp[u] / (u^2 + 1). An element of Fp2 is two words, the
// real part first, so an equation in Fp2 is two relations. Coordinates are affine, so B cannot be
// the point at infinity.
//
// Let psi be the Frobenius map of the twist. The loop count is s = 6 x0 + 2, where x0 is BN254's
// parameter. The loop keeps a running point T:
//
// 1. It starts at T = B.
// 2. It makes one *step* for each signed binary digit of s after the leading 1. The step doubles T
//    along a *tangent*. If the digit is 1 or -1, it then adds B or -B along a *chord*.
// 3. Two final chords add psi(B) and -psi^2(B). The latter has the same y-coordinate as B.
//
// A line y = l x - n has the *slope* l and the *intercept* n. For each line the prover supplies six
// words: l, n, and the x-coordinate x' of the resulting T. The y-coordinate of T is never supplied.
// The previous line (l_p, n_p) passes through -T, so y = n_p - l_p x.
//
// # Soundness: the lines are correct
//
// Assume that T = (x, y) is correct before a line. The relation (l + l_p) x = n + n_p means
// l x - n = n_p - l_p x = y, so the new line passes through T. It remains to determine the slope.
//
// For a tangent, substitute x' = l^2 - 2 x and n = l x - y into the relation 2 x' x + x^2 = 2 n l.
// This gives 2 l y = 3 x^2. The twist has odd order, so y != 0, and only one l is a solution.
//
// A chord also passes through the added point Q, which determines the slope if x != x_Q. (For
// T = -Q there would be no slope, and for T = Q the prover could choose any.) The case x = x_Q
// never occurs, for any B on the twist. It would require one of the following to hold modulo a
// prime factor of the twist's order, where mu is an eigenvalue of psi:
//
// - m = +-1, where T = m B before the chord of a digit.
// - s = +-mu, for the first final chord.
// - s + mu = +-mu^2, for the second final chord.
//
// The order is the product of five distinct primes: r, 10069, 5864401, 1875725156269, and a prime
// of 178 bits. consensus/vectors/circuit_constants.py checks that none of the cases holds for any
// of them. This result depends on the exact digits used for s.
//
// # Soundness: B is in the subgroup
//
// `TwistEnd` requires that the loop ends at -psi^3(B), so the map s + psi - psi^2 + psi^3 sends B
// to infinity. The order of B therefore divides the norm of this map, computed modulo psi's
// characteristic polynomial psi^2 - t psi + p. The greatest common divisor of that norm and the
// twist's order is r, as the same script checks. So B has order r.

// Returns the total weights of the relations of `TwistPoint`.
function twistPointWeights() {
    return [0, 10, 22, 0];
}

// Returns the total weights of the relations of `Tangent`.
function tangentWeights() {
    return [0, 10, 32, 0];
}

// Returns the total weights of the relations of `Chord`.
function chordWeights() {
    return [0, 14, 16, 0];
}

// Returns the total weights of the relations of `TwistEnd`. They include four extra products for
// the last chord, whose x' consists of these products instead of two words.
function twistEndWeights() {
    return [0, 2, 8, 8];
}

// Evaluates the relations which state that B is on the twist, and that the supplied images of B
// under psi are correct.
//
// - word: six elements of Fp2, as two words at y each. They are B's two coordinates, the square of
//   B's x-coordinate, the two coordinates of psi(B), and the x-coordinate of psi^2(B).
// - power: y^2, y^4 and y^6, with which constant words are evaluated at y.
//
// Constraints: 27.
template TwistPoint() {
    signal input word[12];
    signal input power[3];
    signal input nu[10];
    signal output weighted[10];
    var B[2][4] = twistB();
    var PSI[9][4] = twistPsi();
    var b[2];
    for (var i = 0; i < 2; i++) {
        b[i] = B[i][0] + B[i][1] * power[0] + B[i][2] * power[1] + B[i][3] * power[2];
    }
    var psi[5];
    for (var i = 0; i < 5; i++) {
        psi[i] = PSI[i][0] + PSI[i][1] * power[0] + PSI[i][2] * power[1] + PSI[i][3] * power[2];
    }
    // Square both coordinates of B, using (a + b u)^2 = (a - b)(a + b) + 2 a b u.
    signal square[2][2];
    for (var i = 0; i < 2; i++) {
        square[i][0] <== (word[2 * i] - word[2 * i + 1]) * (word[2 * i] + word[2 * i + 1]);
        square[i][1] <== 2 * word[2 * i] * word[2 * i + 1];
    }
    weighted[0] <== nu[0] * (square[0][0] - word[4]);
    weighted[1] <== nu[1] * (square[0][1] - word[5]);
    // The twist's equation. x^3 = x^2 x takes three products, by Karatsuba's method.
    signal cube[3];
    cube[0] <== word[4] * word[0];
    cube[1] <== word[5] * word[1];
    cube[2] <== (word[4] + word[5]) * (word[0] + word[1]);
    weighted[2] <== nu[2] * (square[1][0] - cube[0] + cube[1] - b[0]);
    weighted[3] <== nu[3] * (square[1][1] - cube[2] + cube[0] + cube[1] - b[1]);
    // psi conjugates each coordinate a + b u, and multiplies it by a constant c + d u. The result
    // is c a + d b + (d a - c b) u.
    signal image[2][4];
    for (var i = 0; i < 2; i++) {
        image[i][0] <== psi[2 * i] * word[2 * i];
        image[i][1] <== psi[2 * i + 1] * word[2 * i + 1];
        image[i][2] <== psi[2 * i + 1] * word[2 * i];
        image[i][3] <== psi[2 * i] * word[2 * i + 1];
        weighted[4 + 2 * i] <== nu[4 + 2 * i] * (image[i][0] + image[i][1] - word[6 + 2 * i]);
        weighted[5 + 2 * i] <== nu[5 + 2 * i] * (image[i][2] - image[i][3] - word[7 + 2 * i]);
    }
    // psi^2 multiplies the x-coordinate by a constant of Fp.
    signal second[2];
    for (var i = 0; i < 2; i++) {
        second[i] <== psi[4] * word[i];
        weighted[8 + i] <== nu[8 + i] * (second[i] - word[10 + i]);
    }
}

// Evaluates the relations which state that (l, n) is the tangent at T, and that x' is the
// x-coordinate of 2 T. The following inputs are words at y:
//
// - line: l, n and x'.
// - before: l_p and n_p of the previous line.
// - x: the x-coordinate of T.
//
// Constraints: 17.
template Tangent() {
    signal input line[6];
    signal input before[4];
    signal input x[2];
    signal input nu[6];
    signal output weighted[6];
    // x' follows from the slope: l^2 = 2 x + x'.
    signal square[2];
    square[0] <== (line[0] - line[1]) * (line[0] + line[1]);
    square[1] <== 2 * line[0] * line[1];
    weighted[0] <== nu[0] * (square[0] - 2 * x[0] - line[4]);
    weighted[1] <== nu[1] * (square[1] - 2 * x[1] - line[5]);
    // The line passes through T: (l + l_p) x = n + n_p.
    signal meet[3];
    meet[0] <== (line[0] + before[0]) * x[0];
    meet[1] <== (line[1] + before[1]) * x[1];
    meet[2] <== (line[0] + before[0] + line[1] + before[1]) * (x[0] + x[1]);
    weighted[2] <== nu[2] * (meet[0] - meet[1] - line[2] - before[2]);
    weighted[3] <== nu[3] * (meet[2] - meet[0] - meet[1] - line[3] - before[3]);
    // The slope is that of the tangent: (2 x' + x) x = 2 n l.
    signal left[3];
    left[0] <== (2 * line[4] + x[0]) * x[0];
    left[1] <== (2 * line[5] + x[1]) * x[1];
    left[2] <== (2 * line[4] + x[0] + 2 * line[5] + x[1]) * (x[0] + x[1]);
    signal right[3];
    right[0] <== line[0] * line[2];
    right[1] <== line[1] * line[3];
    right[2] <== (line[0] + line[1]) * (line[2] + line[3]);
    weighted[4] <== nu[4] * (left[0] - left[1] - 2 * (right[0] - right[1]));
    weighted[5] <== nu[5] * (left[2] - left[0] - left[1] - 2 * (right[2] - right[0] - right[1]));
}

// Evaluates the relations which state that (l, n) is the chord through T and Q, and that x' is the
// x-coordinate of T + Q. `q` has the coordinates of Q, and the other inputs are as in `Tangent`.
//
// Constraints: 14.
template Chord() {
    signal input line[6];
    signal input before[4];
    signal input x[2];
    signal input q[4];
    signal input nu[6];
    signal output weighted[6];
    // x' follows from the slope: l^2 = x + x_Q + x'.
    signal square[2];
    square[0] <== (line[0] - line[1]) * (line[0] + line[1]);
    square[1] <== 2 * line[0] * line[1];
    weighted[0] <== nu[0] * (square[0] - x[0] - q[0] - line[4]);
    weighted[1] <== nu[1] * (square[1] - x[1] - q[1] - line[5]);
    // The line passes through T: (l + l_p) x = n + n_p.
    signal meet[3];
    meet[0] <== (line[0] + before[0]) * x[0];
    meet[1] <== (line[1] + before[1]) * x[1];
    meet[2] <== (line[0] + before[0] + line[1] + before[1]) * (x[0] + x[1]);
    weighted[2] <== nu[2] * (meet[0] - meet[1] - line[2] - before[2]);
    weighted[3] <== nu[3] * (meet[2] - meet[0] - meet[1] - line[3] - before[3]);
    // The line passes through Q: l x_Q = n + y_Q.
    signal through[3];
    through[0] <== line[0] * q[0];
    through[1] <== line[1] * q[1];
    through[2] <== (line[0] + line[1]) * (q[0] + q[1]);
    weighted[4] <== nu[4] * (through[0] - through[1] - line[2] - q[2]);
    weighted[5] <== nu[5] * (through[2] - through[0] - through[1] - line[3] - q[3]);
}

// Computes psi^3(B), and evaluates the relations which state that it lies on the last chord. The
// caller must use the output `x` as that chord's x'. Then psi^3(B) is the chord's third point on
// the twist, so the loop ends at -psi^3(B).
//
// - point: the coordinates of B, as words at y.
// - line: l and n of the last chord, as words at y.
// - power: y^2, y^4 and y^6, with which constant words are evaluated at y.
// - x: the x-coordinate of psi^3(B).
//
// Constraints: 13.
template TwistEnd() {
    signal input point[4];
    signal input line[4];
    signal input power[3];
    signal input nu[2];
    signal output x[2];
    signal output weighted[2];
    var PSI[9][4] = twistPsi();
    var psi[4];
    for (var i = 0; i < 4; i++) {
        psi[i] = PSI[5 + i][0] + PSI[5 + i][1] * power[0] + PSI[5 + i][2] * power[1] + PSI[5 + i][3] * power[2];
    }
    signal part[2][2];
    signal y[2];
    part[0][0] <== psi[0] * point[0];
    x[0] <== psi[1] * point[1] + part[0][0];
    part[0][1] <== psi[1] * point[0];
    x[1] <== part[0][1] - psi[0] * point[1];
    part[1][0] <== psi[2] * point[2];
    y[0] <== psi[3] * point[3] + part[1][0];
    part[1][1] <== psi[3] * point[2];
    y[1] <== part[1][1] - psi[2] * point[3];
    signal product[3];
    product[0] <== line[0] * x[0];
    product[1] <== line[1] * x[1];
    product[2] <== (line[0] + line[1]) * (x[0] + x[1]);
    weighted[0] <== nu[0] * (product[0] - product[1] - line[2] - y[0]);
    weighted[1] <== nu[1] * (product[2] - product[0] - product[1] - line[3] - y[1]);
}

// Returns the number of chords in the first `steps` steps: one for each nonzero digit.
function twistChords(steps, digits) {
    var chords = 0;
    for (var i = 0; i < steps; i++) {
        chords += digits[i] == 0 ? 0 : 1;
    }
    return chords;
}

// Evaluates the relations for B and for all lines of its loop.
//
// - steps, digits: the number of steps, 64 for the full loop, and their digits, highest first.
// - whole: 1 includes the two final chords and `TwistEnd`. Tests with few steps pass 0, which omits
//   them and thus the subgroup check.
// - word: words at y. The 12 of `TwistPoint` come first, then 6 for each line in the loop's order.
//   If `whole` is 1, the last line has no x', because `TwistEnd` computes it.
// - power: y^2, y^4 and y^6, with which constant words are evaluated at y.
// - nu: all 36 multipliers. Relation j of the whole circuit uses nu[j mod 36].
// - first: the index, in the whole circuit, of this template's first relation.
//
// Constraints: 27 for B, 17 per tangent, 14 per chord, and 13 for `TwistEnd`.
template TwistLoop(steps, digits, whole, first) {
    var chords = twistChords(steps, digits) + 2 * whole;
    var lines = steps + chords;
    signal input word[12 + 6 * lines - 2 * whole];
    signal input power[3];
    signal input nu[36];
    signal output weighted[10 + 6 * lines + 2 * whole];

    component point = TwistPoint();
    point.power <== power;
    for (var i = 0; i < 12; i++) {
        point.word[i] <== word[i];
    }
    for (var i = 0; i < 10; i++) {
        point.nu[i] <== nu[(first + i) % 36];
    }
    for (var i = 0; i < 10; i++) {
        weighted[i] <== point.weighted[i];
    }
    component end[whole];
    if (whole == 1) {
        end[0] = TwistEnd();
        end[0].power <== power;
        for (var i = 0; i < 4; i++) {
            end[0].point[i] <== word[i];
            end[0].line[i] <== word[12 + 6 * (lines - 1) + i];
        }
        for (var i = 0; i < 2; i++) {
            end[0].nu[i] <== nu[(first + 10 + 6 * lines + i) % 36];
        }
        for (var i = 0; i < 2; i++) {
            weighted[10 + 6 * lines + i] <== end[0].weighted[i];
        }
    }

    component tangent[steps];
    component chord[chords];
    var line = 0;
    var at = 0;
    for (var step = 0; step < steps + 2 * whole; step++) {
        if (step < steps) {
            tangent[step] = Tangent();
            for (var i = 0; i < 6; i++) {
                tangent[step].line[i] <== word[12 + 6 * line + i];
                tangent[step].nu[i] <== nu[(first + 10 + 6 * line + i) % 36];
            }
            for (var i = 0; i < 2; i++) {
                // The first tangent has no previous line, so use the horizontal line through -B.
                // Its slope is 0, and its intercept is the y-coordinate of B.
                tangent[step].before[i] <== line == 0 ? 0 : word[6 + 6 * line + i];
                tangent[step].before[2 + i] <== line == 0 ? word[2 + i] : word[8 + 6 * line + i];
                tangent[step].x[i] <== line == 0 ? word[i] : word[10 + 6 * line + i];
            }
            for (var i = 0; i < 6; i++) {
                weighted[10 + 6 * line + i] <== tangent[step].weighted[i];
            }
            line++;
        }
        if (step >= steps || digits[step < steps ? step : 0] != 0) {
            chord[at] = Chord();
            for (var i = 0; i < 6; i++) {
                if (step == steps + 1 && i >= 4) {
                    chord[at].line[i] <== end[0].x[i - 4];
                } else {
                    chord[at].line[i] <== word[12 + 6 * line + i];
                }
                chord[at].nu[i] <== nu[(first + 10 + 6 * line + i) % 36];
            }
            for (var i = 0; i < 2; i++) {
                chord[at].before[i] <== word[6 + 6 * line + i];
                chord[at].before[2 + i] <== word[8 + 6 * line + i];
                chord[at].x[i] <== word[10 + 6 * line + i];
                if (step < steps) {
                    chord[at].q[i] <== word[i];
                    chord[at].q[2 + i] <== digits[step < steps ? step : 0] * word[2 + i];
                } else if (step == steps) {
                    chord[at].q[i] <== word[6 + i];
                    chord[at].q[2 + i] <== word[8 + i];
                } else {
                    chord[at].q[i] <== word[10 + i];
                    chord[at].q[2 + i] <== word[2 + i];
                }
            }
            for (var i = 0; i < 6; i++) {
                weighted[10 + 6 * line + i] <== chord[at].weighted[i];
            }
            at++;
            line++;
        }
    }
}

// Checks that B is on the twist and that the words are the lines of its loop. If `whole` is 1, also
// checks that B is in the subgroup. Tests use this circuit to run `TwistLoop` on its own.
//
// - steps, digits, whole: as in `TwistLoop`.
// - word: the limbs of the words of `TwistLoop`.
// - k, c: the quotient and the carries of the equation in `Closing`, supplied by the prover.
// - y: the challenge. `Closing` checks it against the transcript.
// - digest: a hash that commits to the words.
template TwistLines(steps, digits, whole) {
    var chords = twistChords(steps, digits) + 2 * whole;
    var lines = steps + chords;
    var words = 12 + 6 * lines - 2 * whole;
    var relations = 10 + 6 * lines + 2 * whole;
    signal input word[words][4];
    signal input k[16];
    signal input c[36];
    signal input y;
    signal output digest;
    var POINT[4] = twistPointWeights();
    var TANGENT[4] = tangentWeights();
    var CHORD[4] = chordWeights();
    var END[4] = twistEndWeights();
    var t[4];
    for (var i = 0; i < 4; i++) {
        t[i] = POINT[i] + steps * TANGENT[i] + chords * CHORD[i] + whole * END[i];
    }

    component opening = ClaimOpening(words, relations, 2);
    opening.word <== word;
    opening.y <== y;
    digest <== opening.digest;
    component loop = TwistLoop(steps, digits, whole, 0);
    loop.word <== opening.at;
    loop.nu <== opening.nu;
    for (var i = 0; i < 3; i++) {
        loop.power[i] <== opening.power[2 * i + 2];
    }
    component closing = Closing(relations, t[0], t[1], t[2], t[3]);
    closing.weighted <== loop.weighted;
    closing.mu <== opening.mu;
    closing.state <== opening.next;
    closing.k <== k;
    closing.c <== c;
    closing.power <== opening.power;
}
