pragma circom 2.1.6;

// Represents curve coordinates for the circuit that verifies Groth16 proofs (verifier.circom).
//
// The circuit computes in BN254's scalar field, of order r. Coordinates are in the larger base
// field Fp, so they do not fit in a signal. The prover therefore supplies an element of Fp as a
// *word*: an integer below 2^254, in four limbs of 64, 64, 64 and 62 bits, lowest first.
//
// The limbs also define a polynomial w(Y) = w0 + w1 Y^2 + w2 Y^4 + w3 Y^6, and w(2^32) is the word.
// The circuit does its arithmetic on the values w(y) at one random challenge y. closing.circom
// explains why that suffices. Challenges are drawn from a Fiat-Shamir transcript, which absorbs the
// words in groups called *sections*.
//
// A word need not be reduced mod p, so the prover can sometimes supply w + p instead of w. That is
// harmless. The circuit checks only congruences mod p, never the equality of words. And the
// transcript absorbs the exact integer, so the prover must choose before seeing the challenges.

// Checks the ranges of a word's limbs, evaluates the word at y, and encodes it for the transcript.
//
// - limb: the limbs, supplied by the prover.
// - power: y^2, y^4 and y^6.
// - at: w(y).
// - pack: bits 0 to 252 of the word, as one number.
// - spill: bit 253.
//
// The top bit is kept apart because two numbers of 254 bits can be equal mod r. Since
// pack < 2^253 < r, the pair (pack, spill) identifies the word uniquely.
//
// Constraints: 254 for the bits, 3 for `at`, and a linear one for `pack`.
template Word() {
    signal input limb[4];
    signal input power[3];
    signal output at;
    signal output pack;
    signal output spill;
    signal wordBit[4][63];
    for (var k = 0; k < 4; k++) {
        // The lowest bit has no signal: it is what remains once the higher bits are subtracted.
        var bits = k == 3 ? 62 : 64;
        var rest = limb[k];
        for (var i = 1; i < bits; i++) {
            wordBit[k][i - 1] <-- (limb[k] >> i) & 1;
            wordBit[k][i - 1] * (wordBit[k][i - 1] - 1) === 0;
            rest -= wordBit[k][i - 1] * 2**i;
        }
        rest * (rest - 1) === 0;
    }
    for (var i = 61; i < 63; i++) {
        wordBit[3][i] <== 0;
    }
    signal term[2];
    term[0] <== limb[1] * power[0];
    term[1] <== limb[2] * power[1];
    at <== limb[3] * power[2] + limb[0] + term[0] + term[1];
    spill <== wordBit[3][60];
    pack <== limb[0] + limb[1] * 2**64 + limb[2] * 2**128 + (limb[3] - spill * 2**61) * 2**192;
}

// Applies `Word` to the n words of one section of the transcript.
//
// - at: the words' values at y.
// - element: what the transcript must absorb. The n `pack` values come first, followed by the
//   `spill` bits, 253 to an element.
//
// The caller must absorb all of `element` in the same section. If a `spill` bit were absorbed after
// a challenge, the prover could choose that bit knowing the challenge.
//
// Constraints: 258 n, and a linear one for every 253 `spill` bits.
template Words(n) {
    signal input limb[n][4];
    signal input power[3];
    var spills = (n + 252) \ 253;
    signal output at[n];
    signal output element[n + spills];
    component word[n];
    for (var i = 0; i < n; i++) {
        word[i] = Word();
        word[i].limb <== limb[i];
        word[i].power <== power;
        at[i] <== word[i].at;
        element[i] <== word[i].pack;
    }
    for (var s = 0; s < spills; s++) {
        var sum = 0;
        for (var i = 253 * s; i < n && i < 253 * (s + 1); i++) {
            sum += word[i].spill * 2**(i - 253 * s);
        }
        element[n + s] <== sum;
    }
}
