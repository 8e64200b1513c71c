pragma circom 2.1.6;

include "babyjub-constants.circom";
include "bits.circom";

// Arithmetic on the BabyJubJub curve (EIP-2494), with which eddsa.circom verifies signatures.
//
// The curve is defined over the scalar field of BN254, whose modulus is called p in this file. Its
// group is cyclic of order 8 l, where l is a prime between 2^250 and 2^251. The templates use two
// forms of the curve:
//
// - Edwards form: a x^2 + y^2 = 1 + d x^2 y^2, where a = 168700 is a square and d = 168696 is not.
//   Its addition law is *complete*: one formula works for every pair of points.
// - Montgomery form: v^2 = u^3 + A u^2 + u, where A = 168698. Two points are added along the
//   *chord*, the line through both. That needs fewer constraints, but the chord's slope is
//   undefined if the points are equal or opposite.
//
// The map from the first form to the second is u = (1 + y) / (1 - y), v = u / x.
//
// A constraint cannot divide. So the prover supplies each quotient q = n / m, and the circuit
// checks q m = n. This determines q only if m is not 0, so each template explains why its divisors
// are not 0.
//
// O1 and O2 are the compiler's optimisation levels.

// Checks that (x, y) is a point of the curve in Edwards form.
//
// - x, y: any field elements.
// - x2, y2: their squares, for the caller to reuse.
//
// Constraints: 3.
template OnCurve() {
    signal input x;
    signal input y;
    signal output x2;
    signal output y2;
    x2 <== x * x;
    y2 <== y * y;
    168696 * x2 * y2 === 168700 * x2 + y2 - 1;
}

// Computes (x, y) = (x1, y1) + (x2, y2). The caller must ensure that both inputs are on the curve.
//
// Soundness: a is a square and d is not, so d x1 x2 y1 y2 is never 1 or -1 for points of the curve.
// Hence neither divisor is 0.
//
// Constraints: 6.
template EdwardsAdd() {
    signal input x1;
    signal input y1;
    signal input x2;
    signal input y2;
    signal output x;
    signal output y;
    signal beta <== x1 * y2;
    signal gamma <== y1 * x2;
    signal delta <== (y1 - 168700 * x1) * (x2 + y2);
    signal tau <== beta * gamma;
    x <-- (beta + gamma) / (1 + 168696 * tau);
    x * (1 + 168696 * tau) === beta + gamma;
    // Expanded, delta = y1 y2 - a x1 x2 - a beta + gamma. So the numerator is y1 y2 - a x1 x2.
    y <-- (delta + 168700 * beta - gamma) / (1 - 168696 * tau);
    y * (1 - 168696 * tau) === delta + 168700 * beta - gamma;
}

// Computes (x, y) = 2 (x1, y1). The caller must ensure that (x1, y1) is on the curve, and that
// `squareX` and `squareY` are the squares of x1 and y1.
//
// Soundness: this is the formula of `EdwardsAdd` for two equal points, with d x1^2 y1^2 substituted
// from the curve's equation. The divisors have the same values as there, so they are not 0.
//
// Constraints: 3.
template EdwardsDouble() {
    signal input x1;
    signal input y1;
    signal input squareX;
    signal input squareY;
    signal output x;
    signal output y;
    signal xy <== x1 * y1;
    var sum = 168700 * squareX + squareY;
    x <-- 2 * xy / sum;
    x * sum === 2 * xy;
    y <-- (squareY - 168700 * squareX) / (2 - sum);
    y * (2 - sum) === squareY - 168700 * squareX;
}

// Validates a public key K and computes 4 K, both in Edwards form (x, y) and in Montgomery form
// (u, v). Rejects K if it is not on the curve, or if 8 K is the identity. So 4 K has order l or
// 2 l, as `MinusKeyTimesOdd` requires.
//
// - ax, ay: the coordinates of K. They can be any field elements.
//
// Soundness: 8 K is the identity iff 4 K is the identity or (0, -1), the only point of order 2.
// These two are the only points with x = 0. So one constraint, that x has an inverse, rejects
// exactly these keys. For all other keys y != 1, so the map to (u, v) is defined, and v is not 0.
//
// Constraints: 14.
template KeyTimesFour() {
    signal input ax;
    signal input ay;
    signal output x;
    signal output y;
    signal output u;
    signal output v;
    component curve = OnCurve();
    curve.x <== ax;
    curve.y <== ay;
    component twice = EdwardsDouble();
    twice.x1 <== ax;
    twice.y1 <== ay;
    twice.squareX <== curve.x2;
    twice.squareY <== curve.y2;
    signal twiceX2 <== twice.x * twice.x;
    signal twiceY2 <== twice.y * twice.y;
    component four = EdwardsDouble();
    four.x1 <== twice.x;
    four.y1 <== twice.y;
    four.squareX <== twiceX2;
    four.squareY <== twiceY2;
    x <== four.x;
    y <== four.y;
    signal inverse;
    inverse <-- 1 / x;
    x * inverse === 1;
    u <-- (1 + y) / (1 - y);
    u * (1 - y) === 1 + y;
    v <== u * inverse;
}

// Computes (x, y) = scalar * B8 in Edwards form, where B8 is the generator of the subgroup of order
// l. `scalar` can be any field element, but is rejected unless it is below l.
//
// The scalar has 251 bits. The lowest 250 are split into 125 *windows* of two bits, and each window
// selects a precomputed point. Window k reads bits 2k and 2k + 1 as signs s0 and s1 (-1 for 0, and
// +1 for 1), which give the digit D = s0 + 2 s1 in {-3, -1, 1, 3}. With B' = B8 / 2, the window's
// point is D 4^k B', and
//
//     sum over k < 125 of D 4^k B' = (scalar mod 2^250) B8 - (4^125 - 1) B'.
//
// A final addition supplies the missing (4^125 - 1) B', plus 2^250 B8 if bit 250 is set. `shift`
// holds the point for each of these two cases.
//
// Soundness:
//
// 1. The bits encode a number below 2^251 < p, so they are unique. `bound` checks that the number
//    is below l.
// 2. Every chord is defined. The windows before k sum to m B', with m odd and |m| < 4^k. Window k
//    adds D 4^k B', with 4^k <= |D 4^k| <= 3 * 4^k. So m +- D 4^k is not 0, and its absolute value
//    is below 4^(k+1) <= 4^125 < l. Hence it is not 0 mod l, and the two points are neither equal
//    nor opposite.
// 3. The conversion to Edwards form, which divides by v and u + 1, is defined. All windows sum to
//    m B', with m odd and |m| < 4^125 < l. This point has order l, so its v is not 0. No point has
//    u = -1, because A - 2 = d is not a square.
// 4. The final addition uses the complete law.
//
// Constraints: 819 at O1, 816 at O2.
template BaseTimes() {
    signal input scalar;
    signal output x;
    signal output y;
    var table[500] = babyJubWindows();
    var shift[4] = babyJubShift();
    var A = 168698;

    var L_MINUS_1 = 2736030358979909402780800718157159386076813972158567259200215660948447373040;
    component bits = ToBits(251);
    bits.in <== scalar;
    component bound = DigitsBound(251, 0, L_MINUS_1 >> 128, L_MINUS_1 & (2**128 - 1), 1);
    bound.digit <== bits.out;
    bound.unit <== 1;

    signal both[125];
    signal slope[124];
    signal sumU[124];
    signal sumV[124];
    var u;
    var v;
    for (var k = 0; k < 125; k++) {
        var b0 = bits.out[2 * k];
        var b1 = bits.out[2 * k + 1];
        // The u of the window's point depends only on |D|, which is 3 iff the two bits are equal.
        // Its v is linear in the two signs. So selecting the point costs a single product.
        both[k] <== b0 * b1;
        var equal = 1 - b0 - b1 + 2 * both[k];
        var windowU = table[4 * k] + equal * (table[4 * k + 1] - table[4 * k]);
        var windowV = table[4 * k + 2] * (2 * b0 - 1) + table[4 * k + 3] * (2 * b1 - 1);
        if (k == 0) {
            u = windowU;
            v = windowV;
        } else {
            slope[k - 1] <-- (windowV - v) / (windowU - u);
            slope[k - 1] * (windowU - u) === windowV - v;
            sumU[k - 1] <== slope[k - 1] * slope[k - 1] - A - u - windowU;
            sumV[k - 1] <== slope[k - 1] * (u - sumU[k - 1]) - v;
            u = sumU[k - 1];
            v = sumV[k - 1];
        }
    }
    component last = EdwardsAdd();
    signal edwardsX;
    signal edwardsY;
    edwardsX <-- u / v;
    edwardsX * v === u;
    edwardsY <-- (u - 1) / (u + 1);
    edwardsY * (u + 1) === u - 1;
    last.x1 <== edwardsX;
    last.y1 <== edwardsY;
    last.x2 <== shift[0] + bits.out[250] * (shift[2] - shift[0]);
    last.y2 <== shift[1] + bits.out[250] * (shift[3] - shift[1]);
    x <== last.x;
    y <== last.y;
}

// Computes (x, y) = -(2 e + 1) P in Edwards form. This is the term of a signature's equation that
// multiplies the public key.
//
// - challenge: e, any field element, read as an integer below p. It should be a hash, because a few
//   values are rejected (see Completeness).
// - u, v: P in Montgomery form. The caller must ensure that P is a curve point of order l or 2 l.
//
// The template uses the bits of N = e + 12 l instead of e, because N always has 255 bits with a top
// bit of 1. The result is the same: 24 l P is the identity, so (2 N + 1) P = (2 e + 1) P.
//
// The top bit sets the accumulator Q to 3 P. Each of the other 254 bits b is read as a sign
// s = 2 b - 1, and replaces Q with (Q + s P) + Q. So if the bits read so far encode the number n,
// then Q = m P with m = 2 n + 1.
//
// Soundness, part 1: the bits are those of N. Bit i is stored as sign[i] = s v. The constraint
// sign^2 = v^2 allows only v and -v. These differ, because P does not have order 2, so v is not 0.
// The constraint on `total` ensures N = e + 12 l mod p, and the two bounds ensure
// 12 l <= N < 12 l + p. Only one integer satisfies both, so the bits are unique.
//
// Soundness, part 2: the prover cannot choose any slope, which would allow a forgery. A chord is
// undefined only if its two points have the same u.
//
// - For 3 P, the tangent at P divides by 2 v, which is not 0. The chord through 2 P and P is
//   defined because 3 P is not the identity.
// - Q and s P have the same u iff m is 1 or -1 modulo the order of P, and then n is 0 or -1 mod l.
//   But n is at least 1, and is below l - 1 while it has fewer than 251 bits. That leaves the last
//   four steps, where `apart` proves that the two u differ. (Only a P of order 2 l needs this
//   check. Q can then reach the point of order 2, after which the next Q is s P.)
// - Q + s P and Q are never equal, because s P is not the identity. So they have the same u iff
//   2 Q + s P is the identity. The slope's constraint then requires that the v of Q is 0, so that Q
//   has order 2. But then 2 Q + s P = s P is not the identity. So this case has no solution.
//
// Completeness: every accepted result is correct, but a challenge is rejected if one of the last
// chords is undefined or if the result has v = 0. For such a challenge, N >> i is 0 or -1 mod l for
// some i >= 1, or is (l - 1) / 2 mod l for some i >= 0. There are 60 such challenges, or 52 if P
// has order 2 l. It is infeasible to make a hash hit one of 60 values.
//
// Constraints: 1,667.
template MinusKeyTimesOdd() {
    signal input challenge;
    signal input u;
    signal input v;
    signal output x;
    signal output y;
    var A = 168698;
    // 12 l - 2^254: the smallest N, without its top bit.
    var LOW = 3884341998429863977476862365713935669604271499492666100538191929403086066508;
    assert(LOW == 12 * 2736030358979909402780800718157159386076813972158567259200215660948447373041 - 4 * 2**252);

    signal square <== v * v;
    signal sign[254];
    signal slopeOne[254];
    signal middleU[254];
    signal slopeTwo[254];
    signal sumU[254];
    signal sumV[254];

    // Start the accumulator at 3 P = (P + P) + P.
    signal u2 <== u * u;
    signal tangent;
    tangent <-- (3 * u2 + 2 * A * u + 1) / (2 * v);
    tangent * 2 * v === 3 * u2 + 2 * A * u + 1;
    signal twiceU <== tangent * tangent - A - 2 * u;
    signal chord;
    chord <-- 2 * v / (u - twiceU) - tangent;
    (tangent + chord) * (u - twiceU) === 2 * v;
    signal threeU <== chord * chord - A - u - twiceU;
    signal threeV <== chord * (u - threeU) - v;

    // N - 2^254 can exceed p, so compute its low 128 bits and its high bits separately.
    var MASK = 2**128 - 1;
    var numberLow = (challenge & MASK) + (LOW & MASK);
    var numberHigh = (challenge >> 128) + (LOW >> 128) + (numberLow >> 128);
    var total = 0;
    signal apart[4];
    var atU = threeU;
    var atV = threeV;
    for (var i = 253; i >= 0; i--) {
        var shifted = i < 128 ? numberLow >> i : numberHigh >> (i - 128);
        sign[i] <-- (shifted & 1) == 1 ? v : -v;
        sign[i] * sign[i] === square;
        total += 2**i * sign[i];
        if (i < 4) {
            apart[i] <-- 1 / (u - atU);
            apart[i] * (u - atU) === 1;
        }
        slopeOne[i] <-- (sign[i] - atV) / (u - atU);
        slopeOne[i] * (u - atU) === sign[i] - atV;
        middleU[i] <== slopeOne[i] * slopeOne[i] - A - atU - u;
        slopeTwo[i] <-- 2 * atV / (atU - middleU[i]) - slopeOne[i];
        (slopeOne[i] + slopeTwo[i]) * (atU - middleU[i]) === 2 * atV;
        sumU[i] <== slopeTwo[i] * slopeTwo[i] - A - atU - middleU[i];
        sumV[i] <== slopeTwo[i] * (atU - sumU[i]) - atV;
        atU = sumU[i];
        atV = sumV[i];
    }
    // Tie the signs to the challenge, using (sum of s 2^i) = 2 (sum of b 2^i) - (2^254 - 1).
    v * (2 * (challenge + LOW) - (4 * 2**252 - 1)) === total;
    component low = DigitsBound(254, -1, LOW >> 128, LOW & MASK, 0);
    var HIGH = (LOW & MASK) + (-1 & MASK);
    component high = DigitsBound(254, -1, (LOW >> 128) + (-1 >> 128) + (HIGH >> 128), HIGH & MASK, 1);
    low.digit <== sign;
    high.digit <== sign;
    low.unit <== v;
    high.unit <== v;

    // Negate Q and convert it to Edwards form. If Q has order 2, the divisor `atV` is 0, so a
    // constraint excludes that case. The other divisor is never 0, because no point has u = -1.
    signal inverse;
    inverse <-- 1 / atV;
    inverse * atV === 1;
    x <== -atU * inverse;
    y <-- (atU - 1) / (atU + 1);
    y * (atU + 1) === atU - 1;
}
