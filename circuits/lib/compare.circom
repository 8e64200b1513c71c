pragma circom 2.1.6;

include "bits.circom";

// General templates for equality tests, comparisons and selection.
//
// Field elements wrap around at the modulus p, so their order is meaningful only within a known
// range. The comparisons do not check the ranges of their inputs. Each states what its caller must
// ensure.
//
// O1 is the compiler's optimisation level that this project uses.

// Outputs 1 if in = 0, and otherwise 0. `in` can be any field element.
//
// Soundness: if `in` is not 0, then in * out = 0 forces out = 0. If `in` is 0, the other constraint
// forces out = 1. `inverse` is then unconstrained, which is harmless because nothing else reads it.
//
// Constraints: 2.
template IsZero() {
    signal input in;
    signal output out;
    signal inverse;
    inverse <-- in == 0 ? 0 : 1 / in;
    out <== 1 - in * inverse;
    in * out === 0;
}

// Outputs 1 if a = b, and otherwise 0. a and b can be any field elements.
//
// Constraints: 2 for `IsZero`, and at O1 one more for the difference.
template IsEqual() {
    signal input a;
    signal input b;
    signal output out;
    component zero = IsZero();
    zero.in <== a - b;
    out <== zero.out;
}

// Checks that in != 0. `in` can be any field element.
//
// Soundness: every element except 0 has an inverse.
//
// Constraints: 1.
template NotZero() {
    signal input in;
    signal inverse;
    inverse <-- 1 / in;
    in * inverse === 1;
}

// Outputs 1 if a < b, and otherwise 0.
//
// - n: 1 to 252.
// - a, b: the caller must ensure that both are below 2^n.
//
// Soundness: the constraints require that `out` is 0 or 1, and that a - b + 2^n out fits in n bits.
// The difference a - b lies strictly between -2^n and 2^n. If it is negative, it fits only once 2^n
// is added, so out = 1. Otherwise adding 2^n makes it too large, so out = 0. Since n <= 252, a
// negative difference cannot wrap around to a number of n bits.
//
// Constraints: n + 1.
template LessThan(n) {
    signal input a;
    signal input b;
    signal output out;
    assert(1 <= n && n <= 252);
    // 2^n + a - b fits in n + 1 bits, and the top bit is set iff a >= b.
    out <-- 1 - (((2**n + a - b) >> n) & 1);
    out * (out - 1) === 0;
    // Check that `number` fits in n bits. Its lowest bit is what remains in `rest`.
    signal bit[n - 1];
    var number = a - b + 2**n * out;
    var rest = number;
    for (var i = 1; i < n; i++) {
        bit[i - 1] <-- (number >> i) & 1;
        bit[i - 1] * (bit[i - 1] - 1) === 0;
        rest -= bit[i - 1] * 2**i;
    }
    rest * (rest - 1) === 0;
}

// Checks that a <= b.
//
// - n: 1 to 252.
// - a, b: the caller must ensure that both are below 2^n.
//
// Soundness: b - a must fit in n bits. A negative difference wraps around to at least p - 2^n,
// which has more than n bits.
//
// Constraints: n, and at O1 one more for the difference.
template AssertAtMost(n) {
    signal input a;
    signal input b;
    assert(1 <= n && n <= 252);
    component range = Range(n);
    range.in <== b - a;
}

// Checks that a < b. It works like `AssertAtMost` and has the same preconditions, but checks the
// range of b - a - 1.
template AssertLess(n) {
    signal input a;
    signal input b;
    assert(1 <= n && n <= 252);
    component range = Range(n);
    range.in <== b - a - 1;
}

// Checks that `least` is the minimum of the numbers in `in`. To check a maximum, negate all inputs.
//
// - count: at least 1.
// - n: the number of bits in which each difference in[i] - least must fit, 1 to 252.
// - in, least: the caller must ensure that each difference is within 2^252 of 0.
//
// Soundness: the range checks show that no difference is negative. The product of the differences
// is 0, so one of the numbers equals `least`.
//
// Constraints: count * (n + 2) at O1.
template AssertLeast(count, n) {
    signal input in[count];
    signal input least;
    assert(1 <= n && n <= 252);
    component range[count];
    signal product[count];
    for (var i = 0; i < count; i++) {
        range[i] = Range(n);
        range[i].in <== in[i] - least;
        product[i] <== (i == 0 ? 1 : product[i == 0 ? 0 : i - 1]) * (in[i] - least);
    }
    product[count - 1] === 0;
}

// Outputs `on` if bit = 1, and `off` if bit = 0. The caller must ensure that `bit` is 0 or 1.
//
// Constraints: 1.
template Choose() {
    signal input bit;
    signal input on;
    signal input off;
    signal output out;
    out <== off + bit * (on - off);
}
