pragma circom 2.1.6;

include "twist.circom";

// Checks the pairing equation of a Groth16 proof (A, B, C), for the circuit that verifies such
// proofs (verifier.circom). Instead of computing the pairings, it checks polynomial identities
// between intermediate results that the prover supplies.
//
// # Words and relations
//
// The circuit computes in BN254's scalar field, of order r, but the curve's coordinates are in the
// base field Fp. So the prover supplies each element of Fp as a *word*: an integer in four limbs of
// up to 64 bits. The limbs are also read as the coefficients of a polynomial. A word *at y* is that
// polynomial's value at a random challenge y, which is drawn from the Fiat-Shamir transcript. A
// word is *committed* once the transcript has absorbed it.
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
// # The Miller loop
//
// An element of Fp12 is a polynomial in w with 12 coefficients, modulo M = w^12 - 18 w^6 + 82. The
// imaginary unit of Fp2 is u = w^6 - 9. The loop computes
//
//     f = Miller(-A, B) Miller(vk_x, gamma) Miller(C, delta) T,   T = Miller(alpha, beta).
//
// alpha, beta, gamma and delta belong to the verifying key, and vk_x is the point derived from the
// public input. T is precomputed, and the other three pairs share one loop.
//
// The loop has one *step* for each signed binary digit of 6 x + 2 after the leading 1, where x is
// BN254's parameter. A step squares the running value, and multiplies it by one line for each pair,
// or by two if the digit is not 0. Two final lines for each pair follow the last step. Throughout
// this file, `steps` is the number of steps, `digits` has their digits, and `whole` is 1 if the
// final lines are included. Only tests use fewer than 64 steps, or whole = 0.
//
// A line on the twist has a *slope* l and an *intercept* n in Fp2. Its value at a point (x_P, y_P)
// of G1, divided by y_P, is 1 + l U w + n V w^3, where U = -x_P / y_P and V = 1 / y_P. The division
// is harmless, because the final exponentiation maps every nonzero factor in Fp to 1.
//
// # Avoiding the final exponentiation
//
// Groth16 requires f^h = 1 for h = (p^12 - 1) / r. The circuit does not compute this power.
// Instead, the prover supplies an element c, its inverse c', and a number i in {0, 1, 2} such that
//
//     f w^(2i) = c^e,   e = 6 x + 2 + p - p^2 + p^3.
//
// Soundness: raise both sides to the power h. The check c c' = 1 shows that c is not 0, and r
// divides e, so c^(e h) is a power of c^(p^12 - 1) = 1. The factor w^(2i) also becomes 1, because
// w^2 is in Fp6 and p^6 - 1 divides h. So f^h = 1.
//
// Completeness: gcd(e / r, h) = 3, so for a valid proof c exists if the left side is a cube. Since
// w^2 is not a cube, one of f, f w^2 and f w^4 is. There are three solutions c, up to an r-th root
// of unity, and any of them will do. consensus/vectors/circuit_constants.py checks the facts about
// e, h and w^2.
//
// The loop computes c^-(6 x + 2) along the way: it starts at c', and multiplies by c' at each digit
// 1 and by c at each digit -1. What remains to be checked is called the *claim* in this file:
//
//     (the loop's result) T w^(2i) c'^p c^(p^2) c'^(p^3) = 1.
//
// The last three factors are the Frobenius *images*. They are linear in the coefficients of c or
// c'.
//
// # The identities
//
// The prover commits the loop's value f_j after each *window* of two steps. Applying a window to
// f_(j-1), without reducing modulo M, gives a polynomial of degree up to 201. That polynomial minus
// f_j is an *identity* E_j, which must be 0 modulo M. The claim and c c' - 1 are two more
// identities. All are checked together:
//
// 1. Once everything in the identities is committed, random factors rho_j are drawn.
// 2. The prover commits a *quotient* Q such that the sum of all rho_j E_j is Q M. If some E_j
//    leaves a remainder modulo M, then Q exists only if the remainders cancel out in every
//    coefficient, which has probability at most 2^-120.
// 3. Both sides are compared at a random point z of 240 bits. Different polynomials agree there
//    with probability at most 202 / 2^240.
//
// The prover supplies each intermediate *value* of the evaluation at z as a word, and one relation
// checks each value.

// Returns the weights of the relation for a value that is the product of two words.
function productWeights() {
    return [0, 1, 1, 0];
}

// Returns the weights of the relation for a value that is the product of three words.
function tripleWeights() {
    return [0, 1, 0, 1];
}

// Returns the weights of the relation that multiplies the running value by a line.
function lineTimesWeights() {
    return [0, 2, 0, 4];
}

// Returns the weights of the relation that evaluates an element of Fp12 at z.
function valueWeights() {
    return [0, 2, 11, 0];
}

// Returns the total weights of the four relations that prepare a point of G1 for evaluating lines.
function pointLinesWeights() {
    return [0, 4, 22, 0];
}

// Returns the weights of the relation that evaluates a Frobenius image at z.
function imageWeights() {
    return [0, 1, 2, 22];
}

// Returns the weights of the claim's identity.
function claimWeights() {
    return [1, 1, 2, 0];
}

// Returns the weights of the identity c c' - 1.
function inverseWeights() {
    return [1, 0, 1, 0];
}

// Returns the weights of the product Q(z) M(z).
function multipleWeights() {
    return [0, 82, 19, 0];
}

// Returns the highest degree in w of any identity, which determines the size of Q. An element of
// Fp12 has degree 11, and a line has degree 9.
function millerDegree(steps, digits, whole) {
    // Start with the claim's degree: 11 for the last f_j, 44 for T and the three images, 4 for w^4,
    // and 54 for the six final lines.
    var most = 11 + 44 + 4 + 54 * whole;
    var degree = 11;
    for (var i = 0; i < steps; i++) {
        // A step squares, and then multiplies by three lines, or by six lines and c or c'.
        degree = 2 * degree + (digits[i] == 0 ? 27 : 54 + 11);
        if (i % 2 == 1 || i == steps - 1) {
            most = degree > most ? degree : most;
            degree = 11;
        }
    }
    return most;
}

// Returns the number of lines for one pair: one per step, one more per nonzero digit, and the two
// final lines.
function millerLines(steps, digits, whole) {
    return steps + twistChords(steps, digits) + 2 * whole;
}

// Returns the number of values that the prover supplies. In the order of the sum, they are:
//
// - z^2 to z^11, and the powers of z^12 that Q needs.
// - T, c, c' and Q at z.
// - Four values for each of the three points of G1.
// - The three images.
// - The running value after each squaring and each line. At the end of a window this is f_j at z.
// - Two partial products of the claim.
function millerValues(steps, digits, whole) {
    var quotients = millerDegree(steps, digits, whole) - 11;
    return 10 + (quotients - 1) \ 12 + 4 + 12 + 3 + steps + 3 * millerLines(steps, digits, whole) + 2;
}

// Returns the total weights of all relations and identities of `MillerProduct`.
function millerWeights(steps, digits, whole) {
    var PRODUCT[4] = productWeights();
    var TRIPLE[4] = tripleWeights();
    var LINE[4] = lineTimesWeights();
    var VALUE[4] = valueWeights();
    var POINT[4] = pointLinesWeights();
    var IMAGE[4] = imageWeights();
    var CLAIM[4] = claimWeights();
    var INVERSE[4] = inverseWeights();
    var MULTIPLE[4] = multipleWeights();
    var quotients = millerDegree(steps, digits, whole) - 11;
    var turns = twistChords(steps, digits);
    var products = 10 + (quotients - 1) \ 12 + steps - turns;
    var out[4];
    for (var i = 0; i < 4; i++) {
        out[i] = products * PRODUCT[i] + (turns + 2) * TRIPLE[i] + 3 * millerLines(steps, digits, whole) * LINE[i];
        out[i] += (3 + (steps + 1) \ 2) * VALUE[i] + 3 * POINT[i] + 3 * IMAGE[i];
        out[i] += CLAIM[i] + INVERSE[i] + MULTIPLE[i];
    }
    // Add the relation for Q(z). It contains the value itself, and one term for each coefficient:
    // the coefficient times a power of z below z^12 times a power of z^12. Powers that are 1 do not
    // count as words.
    out[1] += 1;
    for (var i = 0; i < quotients; i++) {
        out[1 + (i % 12 == 0 ? 0 : 1) + (i < 12 ? 0 : 1)]++;
    }
    return out;
}

// Evaluates a polynomial with 12 coefficients at z. `power` is z^1 to z^11.
//
// Constraints: 11.
template ValueAt() {
    signal input coefficient[12];
    signal input power[11];
    signal output out;
    signal term[10];
    var sum = coefficient[0];
    for (var i = 0; i < 10; i++) {
        term[i] <== coefficient[i + 1] * power[i];
        sum += term[i];
    }
    out <== coefficient[11] * power[10] + sum;
}

// Evaluates the identities at z, and the relations that check each value on the way. All words are
// given at y.
//
// These inputs must be committed before `rho` is drawn:
//
// - base: 1 omits the claim's identity, for the base case of a recursion, which has no proof to
//   verify. The caller must ensure that it is 0 or 1.
// - factor: two flags, for i = 1 and i = 2 in w^(2i). The caller must ensure that each is 0 or 1,
//   and that at most one is set.
// - point: (U, V) of -A, vk_x and C.
// - line: the slope and intercept of each of B's lines.
// - key: T, then the slope and intercept of each of delta's lines. The lines of gamma are
//   constants, because gamma is the generator of G2.
// - root: c and c'.
// - f: the f_j.
//
// The other arguments are:
//
// - quotient: the coefficients of Q, which must be committed before z is drawn.
// - value: the values, in the order of their relations.
// - power: y^2, y^4 and y^6, with which constant words are evaluated at y.
// - nu: all 36 multipliers. Relation j of the whole circuit uses nu[j mod 36].
// - first: the index, in the whole circuit, of this template's first relation.
//
// `weighted` has one relation for each value. `identity` has each rho_j E_j(z), and finally -Q(z)
// M(z). Only the sum of these terms is 0 mod p. So the caller must give them their own *block* in
// `Closing`: a group of 36 inputs that are added up under one random multiplier.
//
// Constraints: 6 per line of each pair, 12 per committed polynomial, 1 per coefficient of Q, and
// about 200 more.
template MillerProduct(steps, digits, whole, first) {
    var lines = millerLines(steps, digits, whole);
    var windows = (steps + 1) \ 2;
    var quotients = millerDegree(steps, digits, whole) - 11;
    var rows = (quotients + 11) \ 12;
    var values = millerValues(steps, digits, whole);
    signal input base;
    signal input factor[2];
    signal input point[3][2];
    signal input line[lines][4];
    signal input key[12 + 4 * lines];
    signal input root[2][12];
    signal input f[windows][12];
    signal input quotient[quotients];
    signal input z;
    signal input value[values];
    signal input power[3];
    signal input nu[36];
    signal input rho[windows + 2];
    signal output weighted[values];
    signal output identity[windows + 3];
    var IMAGE[72][4] = frobeniusImages();
    var GAMMA[348][4] = generatorLines();
    // The index of the next value, and of the relation that checks it.
    var at = 0;

    // Check the powers of z: low[i] is z^i, and high[i] is z^(12 i).
    signal product[9 + rows];
    var low[12];
    var high[rows];
    low[0] = 1;
    low[1] = z;
    for (var i = 2; i < 12; i++) {
        product[at] <== low[i - 1] * z;
        weighted[at] <== nu[(first + at) % 36] * (product[at] - value[at]);
        low[i] = value[at];
        at++;
    }
    high[0] = 1;
    for (var i = 1; i < rows; i++) {
        if (i == 1) {
            product[at] <== low[11] * z;
        } else {
            product[at] <== high[i - 1] * high[1];
        }
        weighted[at] <== nu[(first + at) % 36] * (product[at] - value[at]);
        high[i] = value[at];
        at++;
    }

    // Evaluate T, c, c' and the f_j at z. `committed` holds the results in this order.
    component valueAt[3 + windows];
    var committed[3 + windows];
    for (var i = 0; i < 3 + windows; i++) {
        valueAt[i] = ValueAt();
        for (var k = 0; k < 12; k++) {
            if (i == 0) {
                valueAt[i].coefficient[k] <== key[k];
            } else if (i < 3) {
                valueAt[i].coefficient[k] <== root[i == 0 ? 0 : i - 1][k];
            } else {
                valueAt[i].coefficient[k] <== f[i < 3 ? 0 : i - 3][k];
            }
            if (k > 0) {
                valueAt[i].power[k == 0 ? 0 : k - 1] <== low[k];
            }
        }
        weighted[at] <== nu[(first + at) % 36] * (valueAt[i].out - value[at]);
        committed[i] = value[at];
        at++;
    }

    // Evaluate Q at z, 12 coefficients at a time. Then output -Q(z) M(z), which must cancel the
    // other terms of `identity`.
    signal part[quotients];
    signal row[rows];
    var q = 0;
    for (var j = 0; j < rows; j++) {
        var sum = 0;
        for (var k = 0; k < 12 && 12 * j + k < quotients; k++) {
            part[12 * j + k] <== quotient[12 * j + k] * low[k];
            sum += part[12 * j + k];
        }
        row[j] <== sum * high[j];
        q += row[j];
    }
    weighted[at] <== nu[(first + at) % 36] * (q - value[at]);
    identity[windows + 2] <== value[at] * (18 * low[6] - 82 - high[1]);
    at++;

    // Prepare each point for evaluating lines. A line has the slope l0 + l1 u and the intercept
    // n0 + n1 u, where u = w^6 - 9. So at z, the factors of l0, l1, n0 and n1 are U z,
    // U (z^7 - 9 z), V z^3 and V (z^9 - 9 z^3).
    signal place[3][4];
    var points[3][4];
    var powers[4] = [low[1], low[7] - 9 * low[1], low[3], low[9] - 9 * low[3]];
    for (var i = 0; i < 3; i++) {
        for (var k = 0; k < 4; k++) {
            place[i][k] <== point[i][k \ 2] * powers[k];
            weighted[at] <== nu[(first + at) % 36] * (place[i][k] - value[at]);
            points[i][k] = value[at];
            at++;
        }
    }

    // Evaluate the images c'^p, c^(p^2) and c'^(p^3) at z.
    signal other[3][12];
    component imageAt[3];
    var image[3];
    for (var i = 0; i < 3; i++) {
        imageAt[i] = ValueAt();
        for (var k = 0; k < 12; k++) {
            var factors[2];
            for (var s = 0; s < 2; s++) {
                var a[4] = IMAGE[24 * i + 2 * k + s];
                factors[s] = a[0] + a[1] * power[0] + a[2] * power[1] + a[3] * power[2];
            }
            other[i][k] <== factors[1] * root[(i + 1) % 2][(k + 6) % 12];
            imageAt[i].coefficient[k] <== factors[0] * root[(i + 1) % 2][k] + other[i][k];
            if (k > 0) {
                imageAt[i].power[k == 0 ? 0 : k - 1] <== low[k];
            }
        }
        weighted[at] <== nu[(first + at) % 36] * (imageAt[i].out - value[at]);
        image[i] = value[at];
        at++;
    }

    // Run the loop at z. `now` is the running value, which starts at c'. `turned` is its square,
    // times c' or c if the digit is not 0. The last product of a window goes into that window's
    // identity, and the loop continues from the committed f_j.
    signal square[steps];
    signal turned[steps];
    signal term[lines][3][4];
    signal times[lines][3];
    var now = committed[2];
    var l = 0;
    for (var step = 0; step < steps + 2 * whole; step++) {
        var digit = step < steps ? digits[step < steps ? step : 0] : 0;
        if (step < steps) {
            square[step] <== now * now;
            if (digit == 0) {
                turned[step] <== square[step];
            } else {
                turned[step] <== square[step] * committed[digit == 1 ? 2 : 1];
            }
            weighted[at] <== nu[(first + at) % 36] * (turned[step] - value[at]);
            now = value[at];
            at++;
        }
        for (var chord = 0; chord < (digit == 0 ? 1 : 2); chord++) {
            for (var i = 0; i < 3; i++) {
                var sum = 1;
                for (var k = 0; k < 4; k++) {
                    var coefficient;
                    if (i == 0) {
                        coefficient = line[l][k];
                    } else if (i == 1) {
                        var c[4] = GAMMA[4 * l + k];
                        coefficient = c[0] + c[1] * power[0] + c[2] * power[1] + c[3] * power[2];
                    } else {
                        coefficient = key[12 + 4 * l + k];
                    }
                    term[l][i][k] <== coefficient * points[i][k];
                    sum += term[l][i][k];
                }
                times[l][i] <== now * sum;
                var last = i == 2 && chord == (digit == 0 ? 0 : 1);
                if (last && step < steps && (step % 2 == 1 || step == steps - 1)) {
                    identity[step \ 2] <== rho[step \ 2] * (times[l][i] - committed[3 + step \ 2]);
                    now = committed[3 + step \ 2];
                } else {
                    weighted[at] <== nu[(first + at) % 36] * (times[l][i] - value[at]);
                    now = value[at];
                    at++;
                }
            }
            l++;
        }
    }

    // Multiply by T, the images and w^(2i). Then output the identities for the claim and for
    // c c' = 1.
    signal two[2];
    signal three[2];
    for (var i = 0; i < 2; i++) {
        if (i == 0) {
            two[0] <== now * committed[0];
            three[0] <== two[0] * image[0];
        } else {
            two[1] <== now * image[1];
            three[1] <== two[1] * image[2];
        }
        weighted[at] <== nu[(first + at) % 36] * (three[i] - value[at]);
        now = value[at];
        at++;
    }
    assert(at == values);
    signal power2 <== factor[0] * (low[2] - 1);
    signal power4 <== factor[1] * (low[4] - 1);
    signal claim <== now * (1 + power2 + power4);
    signal claimed <== rho[windows] * (1 - base);
    identity[windows] <== claimed * (claim - 1);
    signal unit <== committed[1] * committed[2];
    identity[windows + 1] <== rho[windows + 1] * (unit - 1);
}
