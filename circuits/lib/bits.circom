pragma circom 2.1.6;

// Bit decompositions and range checks, on which the other templates build.
//
// The prover supplies the bits of a number. The circuit checks bit (bit - 1) = 0 for each bit, and
// that the bits, multiplied by their powers of 2, add up to the number. With at most 253 bits this
// sum stays below the field's modulus p, so a number has at most one decomposition.

// Checks that in < 2^n.
//
// - n: 1 to 253.
// - in: any field element.
//
// Constraints: n. The lowest bit has no signal: it is what remains of `in` once the higher bits are
// subtracted. That saves the constraint for the sum.
template Range(n) {
    signal input in;
    assert(1 <= n && n <= 253);
    signal bit[n - 1];
    var rest = in;
    for (var i = 1; i < n; i++) {
        bit[i - 1] <-- (in >> i) & 1;
        bit[i - 1] * (bit[i - 1] - 1) === 0;
        rest -= bit[i - 1] * 2**i;
    }
    rest * (rest - 1) === 0;
}

// Decomposes `in` into n bits, lowest first. Rejects in >= 2^n.
//
// - n: 1 to 253.
// - in: any field element.
//
// Constraints: n + 1.
template ToBits(n) {
    signal input in;
    signal output out[n];
    assert(1 <= n && n <= 253);
    var sum = 0;
    for (var i = 0; i < n; i++) {
        out[i] <-- (in >> i) & 1;
        out[i] * (out[i] - 1) === 0;
        sum += out[i] * 2**i;
    }
    sum === in;
}

// Computes the number that n bits encode.
//
// - n: 1 to 253.
// - in: the bits, lowest first. The caller must ensure that each is 0 or 1.
//
// Constraints: 1, or none if only one other template uses the sum.
template FromBits(n) {
    signal input in[n];
    signal output out;
    assert(1 <= n && n <= 253);
    var sum = 0;
    for (var i = 0; i < n; i++) {
        sum += in[i] * 2**i;
    }
    out <== sum;
}

// Checks that a number, given as n binary digits, is at most or at least a constant c.
//
// - n: 1 to 254.
// - high, low: the parts of c = high * 2^128 + low, which must be below 2^n. c is passed in two
//   parts because it can exceed p.
// - side: 1 checks that the number is at most c, and 0 that it is at least c.
// - zero, unit: how digits are encoded. A 1 is encoded as `unit`, and a 0 as zero * unit. Ordinary
//   bits have zero = 0 and unit = 1. Signs, which are -unit or +unit, have zero = -1. The caller
//   must ensure that `unit` is not 0.
// - digit: the digits, lowest first. The caller must ensure that each has one of the two values.
//
// Soundness, for side = 1 (for side = 0, exchange zeros and ones):
//
// 1. The number exceeds c iff it has a 1 where c has a 0, and agrees with c in all higher bits. So
//    it suffices to check each run of consecutive zeros in c: if all higher digits agree with c,
//    then the digits in the run must agree too.
// 2. Let a digit's *distance* be 0 if the digit agrees with c, and otherwise (1 - zero) * unit,
//    which is not 0. A sum of at most 254 distances is 0 iff each distance is 0.
// 3. `above` sums the distances of the higher digits, and `run` sums those in the run. The
//    constraint is above * ratio = run. If above = 0, it forces run = 0. Otherwise a suitable ratio
//    exists for any value of `run`.
//
// If above = 0, the ratio is unconstrained. That is harmless, because nothing else reads it.
//
// Constraints: one for each run of zeros in c if side = 1, or for each run of ones if side = 0.
template DigitsBound(n, zero, high, low, side) {
    signal input digit[n];
    signal input unit;
    assert(1 <= n && n <= 254);
    assert((low >> 128) == 0 && (n > 128 ? (high >> (n - 128)) == 0 : high == 0 && (low >> n) == 0));
    var c[255];
    var runs = 0;
    c[n] = side;
    for (var i = n - 1; i >= 0; i--) {
        c[i] = (i < 128 ? low >> i : high >> (i - 128)) & 1;
        runs += c[i] != side && c[i + 1] == side ? 1 : 0;
    }
    signal ratio[runs];
    var above = 0;
    var run = 0;
    var at = 0;
    for (var i = n - 1; i >= 0; i--) {
        run += c[i] == 1 ? unit - digit[i] : digit[i] - zero * unit;
        if (c[i] == side) {
            above += run;
            run = 0;
        } else if (i == 0 || c[i == 0 ? 0 : i - 1] == side) {
            ratio[at] <-- above == 0 ? 0 : run / above;
            above * ratio[at] === run;
            at++;
            above += run;
            run = 0;
        }
    }
}

// Decomposes any field element into the 254 bits, lowest first, of its unique value below p.
//
// Soundness: 254 bits encode numbers up to 2^254 - 1. So if `in` is small, the bits of in + p also
// have the right sum. `bound` rejects them, by comparing with p - 1 (written as -1).
//
// Constraints: 308.
template ToBitsCanonical() {
    signal input in;
    signal output out[254];
    var sum = 0;
    for (var i = 0; i < 254; i++) {
        out[i] <-- (in >> i) & 1;
        out[i] * (out[i] - 1) === 0;
        sum += out[i] * 2**i;
    }
    sum === in;
    component bound = DigitsBound(254, 0, -1 >> 128, -1 & (2**128 - 1), 1);
    bound.digit <== out;
    bound.unit <== 1;
}
