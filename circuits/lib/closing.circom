pragma circom 2.1.6;

include "challenge.circom";
include "pairing-constants.circom";
include "word.circom";

// Checks many congruences mod p with a single equation, the *closing equation*. The circuit that
// verifies Groth16 proofs (verifier.circom) checks all its curve arithmetic this way.
//
// The circuit computes in BN254's scalar field Fr, of order r, but the curve's coordinates are
// integers mod p. The prover supplies each as a *word*, an integer in four limbs of 64, 64, 64 and
// 62 bits. The limbs define the polynomial w(Y) = w0 + w1 Y^2 + w2 Y^4 + w3 Y^6, so that w(2^32) is
// the word. p(Y) is made from the limbs of p in the same way.
//
// A *relation* R(Y) is a sum of products of at most three such polynomials, with integer
// coefficients. It *holds* if R(2^32) = 0 mod p. Relations are grouped in *blocks* of 36: relation
// j is called R_ab, with the block a = j div 36 and the position b = j mod 36.
//
// The check has three phases. Its random values come from a Fiat-Shamir transcript.
//
// 1. Once the transcript has absorbed every word, random *multipliers* are drawn: mu_a for each
//    block and nu_b for each position. Each is a polynomial with 8 coefficients of 15 bits.
// 2. The prover supplies a *quotient* k and a polynomial C of *carries* such that
//
//        sum_a mu_a(Y) sum_b nu_b(Y) R_ab(Y) = k(Y) p(Y) + (Y - 2^32) C(Y).
//
// 3. Once the transcript has absorbed k and C, both sides are compared at a random point y of Fr.
//
// Soundness:
//
// 1. Both sides have degree at most 36, and are fixed before y is drawn. So if they differ in
//    Fr[Y], they agree at y with probability at most 36/r.
// 2. Every coefficient of their difference is smaller than r, as `closingCarryBits` asserts. So if
//    the sides agree mod r, they agree over the integers.
// 3. At Y = 2^32 the term with C vanishes, so the sum of all mu_a nu_b R_ab is 0 mod p.
// 4. Suppose that a relation in block a does not hold. Each multiplier is drawn from 2^120 values
//    that are distinct mod p (challenge.circom). So the block's sum, sum_b nu_b R_ab, is 0 with
//    probability at most 2^-120. If the block's sum is not 0, only one value of mu_a can make the
//    total 0, which again has probability at most 2^-120. So each list of words that a cheating
//    prover tries succeeds with probability at most 2^-119.
//
// A block can use its own random factors instead of the nu_b, even factors that were drawn before
// some of its words. miller.circom does this. The equation then shows, through mu_a, only that the
// block's sum is 0 mod p. The same bounds apply to such a block.
//
// The bounds on the coefficients follow from the relations' *weights* [t0, t1, t2, t3]. t_i counts
// the terms that are products of i words, each as often as the absolute value of its coefficient.
// For example, u - 3 v w has the weights [0, 1, 3, 0]. A constant in limbs counts as a word, and a
// small constant term counts towards t0.

// Returns an upper bound for each coefficient of the closing equation's left side, Y^0 first. t0 to
// t3 are the total weights of all relations.
//
// The word and the multiplier with the largest coefficients are
//
//     L = (2^64 - 1)(1 + Y^2 + Y^4) + (2^62 - 1) Y^6,
//     M = (2^15 - 1)(1 + Y + ... + Y^7).
//
// No coefficient of a product of i words exceeds that of L^i, and each relation has two
// multipliers. So the bound is M^2 (t0 + t1 L + t2 L^2 + t3 L^3).
//
// This computation itself cannot wrap around mod r. With each weight below 2^16, a coefficient is
// below 4 * 2^16 * (64 * 2^30) * (64 * 2^192) = 2^252.
function closingBound(t0, t1, t2, t3) {
    var LIMB[7] = [2**64 - 1, 0, 2**64 - 1, 0, 2**64 - 1, 0, 2**62 - 1];
    var product[19];
    var sum[19];
    for (var i = 0; i < 19; i++) {
        product[i] = 0;
        sum[i] = 0;
    }
    product[0] = 1;
    sum[0] = t0;
    var t[3] = [t1, t2, t3];
    for (var d = 0; d < 3; d++) {
        var next[19];
        for (var i = 0; i < 19; i++) {
            next[i] = 0;
            for (var j = 0; j < 7; j++) {
                if (j <= i) {
                    next[i] += LIMB[j] * product[i - j];
                }
            }
        }
        for (var i = 0; i < 19; i++) {
            product[i] = next[i];
            sum[i] += t[d] * product[i];
        }
    }
    var out[33];
    for (var i = 0; i < 33; i++) {
        out[i] = 0;
    }
    for (var i = 0; i < 19; i++) {
        for (var j = 0; j < 15; j++) {
            out[i + j] += sum[i] * (j < 8 ? j + 1 : 15 - j) * (2**15 - 1)**2;
        }
    }
    return out;
}

// Returns the number of bits that a coefficient of C needs, for relations with these total weights.
// A coefficient can be negative, so the prover supplies it with 2^(bits - 1) added.
//
// Also asserts, at compile time, all bounds on which the closing equation relies:
//
// 1. k fits in its 16 limbs of 64 bits, in which it is supplied with 2^1020 added. For that, the
//    absolute value of the left side at Y = 2^32 must be below 2^1020 p. Since p > 2^253, it
//    suffices that each of the left side's 33 terms is below 2^(1273 - 6).
// 2. C fits in `bits`. Let D be the left side minus k p. Then C_i = (C_(i-1) - D_i) / 2^32, so
//    |C_i| <= (|C_(i-1)| + |D_i|) / 2^32.
// 3. No coefficient wraps around. For every power Y^i, and every C that passes the range checks,
//    |left_i| + |(k p)_i| + |C_(i-1)| + 2^32 |C_i| < r.
function closingCarryBits(t0, t1, t2, t3) {
    assert(t0 < 2**16 && t1 < 2**16 && t2 < 2**16 && t3 < 2**16);
    var left[33] = closingBound(t0, t1, t2, t3);
    var carry = 0;
    var most = 0;
    var largest = 0;
    for (var i = 0; i < 37; i++) {
        // `size` bounds |D_i|. A coefficient of k p sums at most four products of two limbs. Each
        // limb is below 2^64 in absolute value, even limb 15 of k, which alone carries the offset.
        var size = 4 * 2**128;
        if (i < 33) {
            size += left[i];
            var room = 1267 - 32 * i;
            assert(room > 251 || left[i] < 2**room);
        }
        carry = (carry + size) \ 2**32 + 1;
        most = carry > most ? carry : most;
        largest = size > largest ? size : largest;
    }
    var bits = 1;
    while (2**(bits - 1) <= most) {
        bits++;
    }
    assert(bits <= 219);
    // This is bound 3. It requires less than 2^252 < r / 2, although less than r would suffice.
    // Each term is below 2^252, so this sum does not wrap around either.
    assert(largest + 2**(bits - 1) + 2**(bits + 31) < 2**252);
    return bits;
}

// Draws the multipliers for m relations, and outputs their values at y: `mu` for the blocks, and
// `nu` for the positions in a block.
//
// - state: the transcript's state after it has absorbed every word of every relation.
// - power: y^1 to y^7.
// - next: the state from which `Closing` continues the transcript.
//
// Constraints: those of `Challenges`.
template ClosingMultipliers(m) {
    signal input state[17];
    signal input power[7];
    var blocks = (m + 35) \ 36;
    signal output mu[blocks];
    signal output nu[36];
    signal output next[17];
    component challenges = Challenges(blocks + 36);
    challenges.state <== state;
    challenges.power <== power;
    for (var a = 0; a < blocks; a++) {
        mu[a] <== challenges.out[a];
    }
    for (var b = 0; b < 36; b++) {
        nu[b] <== challenges.out[blocks + b];
    }
    next <== challenges.next;
}

// Performs phase 1 for a circuit whose n words can all be absorbed at once, such as the test
// circuits `G1Points` and `TwistLines`. Checks the words' ranges, absorbs the words into a new
// transcript, and draws the multipliers for m relations.
//
// - tag: the transcript's domain separator.
// - word: the limbs of each word.
// - y: the random point. `Closing` checks it against the transcript.
// - digest: a hash of the words.
// - at: the words' values at y.
// - mu, nu, next: as in `ClosingMultipliers`.
// - power: y^0 to y^35.
//
// Constraints: 258 per word and 34 for the powers, plus those of the transcript and the
// multipliers.
template ClaimOpening(n, m, tag) {
    signal input word[n][4];
    signal input y;
    var blocks = (m + 35) \ 36;
    signal output digest;
    signal output at[n];
    signal output mu[blocks];
    signal output nu[36];
    signal output next[17];
    signal output power[36];
    component powers = Powers(36);
    powers.y <== y;
    power <== powers.out;
    component words = Words(n);
    component multipliers = ClosingMultipliers(m);
    words.limb <== word;
    for (var i = 0; i < 3; i++) {
        words.power[i] <== powers.out[2 * i + 2];
    }
    at <== words.at;
    component section = TranscriptSection(n + (n + 252) \ 253, tag);
    section.in <== words.element;
    component squeezed = Squeezed(1);
    squeezed.state <== section.out;
    digest <== squeezed.out[0];
    multipliers.state <== section.out;
    for (var i = 0; i < 7; i++) {
        multipliers.power[i] <== powers.out[i + 1];
    }
    mu <== multipliers.mu;
    nu <== multipliers.nu;
    next <== multipliers.next;
}

// Checks the closing equation, and thereby that all m relations hold.
//
// - t0 to t3: the caller must ensure that these are at least the total weights of the relations.
// - weighted: for each relation j, its value at y times nu[j mod 36], or times the factor that its
//   block uses instead.
// - mu, state: the outputs `mu` and `next` of `ClosingMultipliers`.
// - k, c: the limbs of k and the coefficients of C. The prover supplies them with the offsets that
//   `closingCarryBits` describes.
// - power: y^0 to y^35.
//
// Constraints: 1,024 + 36 * CARRY for the range checks, blocks + 52 for the equation, 7 linear
// ones, and those of 3 permutations of the transcript.
template Closing(m, t0, t1, t2, t3) {
    signal input weighted[m];
    var blocks = (m + 35) \ 36;
    signal input mu[blocks];
    signal input state[17];
    signal input k[16];
    signal input c[36];
    signal input power[36];
    var CARRY = closingCarryBits(t0, t1, t2, t3);
    var P[1][4] = pairingModulus();

    component kRange[16];
    component cRange[36];
    component section = TranscriptSection(6 + 36, 0);
    section.state <== state;
    // Absorb k with three limbs, or 192 bits, in each element.
    for (var i = 0; i < 6; i++) {
        section.in[i] <== k[3 * i] + (i < 5 ? k[3 * i + 1] * 2**64 + k[3 * i + 2] * 2**128 : 0);
    }
    for (var i = 0; i < 36; i++) {
        section.in[6 + i] <== c[i];
    }
    // Check that y is the challenge that the transcript yields after k and C. The prover supplies y
    // as an input only so that all other signals can be computed from it.
    component squeezed = Squeezed(1);
    squeezed.state <== section.out;
    squeezed.out[0] === power[1];

    signal block[blocks];
    var left = 0;
    for (var a = 0; a < blocks; a++) {
        var sum = 0;
        for (var j = 36 * a; j < m && j < 36 * (a + 1); j++) {
            sum += weighted[j];
        }
        block[a] <== mu[a] * sum;
        left += block[a];
    }
    signal kTerm[16];
    // Remove the offset of k, which is 2^1020 = 2^60 Y^30 at Y = 2^32.
    var quotient = -(2**60) * power[30];
    for (var i = 0; i < 16; i++) {
        kRange[i] = Range(64);
        kRange[i].in <== k[i];
        kTerm[i] <== k[i] * power[2 * i];
        quotient += kTerm[i];
    }
    signal cTerm[36];
    var carry = 0;
    for (var i = 0; i < 36; i++) {
        cRange[i] = Range(CARRY);
        cRange[i].in <== c[i];
        cTerm[i] <== (c[i] - 2**(CARRY - 1)) * power[i];
        carry += cTerm[i];
    }
    signal multiple;
    multiple <== quotient * (P[0][0] + P[0][1] * power[2] + P[0][2] * power[4] + P[0][3] * power[6]);
    (power[1] - 2**32) * carry === left - multiple;
}
