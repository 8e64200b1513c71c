pragma circom 2.1.6;

include "closing.circom";

// Computes the point vk_x = IC0 + h IC1 for the circuit that verifies Groth16 proofs
// (verifier.circom). IC0 and IC1 are points of the verifying key, and h is the only public input.
//
// # Words and relations
//
// The circuit computes in BN254's scalar field, of order r, but the curve's coordinates are in the
// base field Fp. So the prover supplies each element of Fp as a *word*: an integer in four limbs of
// up to 64 bits. The limbs are also read as the coefficients of a polynomial. A word *at y* is that
// polynomial's value at a random challenge y, which is drawn from the Fiat-Shamir transcript. This
// challenge is unrelated to the y-coordinates of points.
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
// # The comb method
//
// The prover supplies a number b of n bits. Each bit stands for a *digit*: -1 for 0, and +1 for 1.
// The digits encode the odd number D = 2 b - (2^n - 1), which must be congruent to h mod r. IC1 has
// order r, so every such D gives the same point, and D need not be the smallest.
//
// The digits are split into 8 rows, the *teeth*, of `columns` consecutive digits each. A *column*
// has one digit of each tooth. Two *tables* of precomputed multiples of IC1 cover four teeth each.
// Four digits have 16 combinations, but a table holds only the 8 whose first digit is -1, because
// the others are their negatives.
//
// An accumulator `acc` starts at a fixed point O, which is not the point at infinity. For each
// column, highest first:
//
//     acc = 2 acc + (the column's entry of table 0)
//     acc = acc + (the column's entry of table 1)
//
// Finally the *last point*, IC0 - 2^columns O, is added, which also cancels O. The tables and the
// last point are supplied as part of the key.
//
// # Soundness
//
// The prover supplies the slope of each addition. The relations determine the slope unless the two
// points are equal, and O serves to rule that case out.
//
// Every intermediate sum has the form i O + j IC1, where i is a power of 2. A table's entry is a
// multiple of IC1. So two equal points in an addition would reveal the discrete logarithm of O to
// the base IC1. In the final addition they would reveal a linear dependency between O, IC0 and IC1.
// But O is the hash of a public string, and was fixed before any key was made. So nobody can find
// either, even with the key's secrets.
//
// The same argument rules out adding a point to its negative, for which no slope exists.

// Returns the total weights of the relations of `DoubleAdd`.
function doubleAddWeights() {
    return [0, 12, 10, 0];
}

// Returns the total weights of the relations of `Add`.
function addWeights() {
    return [0, 7, 5, 0];
}

// Returns the total weights of the two relations with which `CombSums` converts vk_x to (U, V).
function vkxWeights() {
    return [1, 1, 2, 0];
}

// Selects the point for four digits from a table, and outputs its coordinates.
//
// If bit[0] is 0, then bits 1 to 3 are the index of the entry. If bit[0] is 1, their complements
// are the index, and the entry is negated.
//
// - table: the coordinates of the 8 entries, as words at the challenge y.
// - bit: the caller must ensure that each is 0 or 1, and that the transcript absorbs the bits
//   before y is drawn. Then the outputs are the values of a single entry's polynomials, and not a
//   mixture of several entries.
//
// Constraints: 19.
template Select8() {
    signal input table[8][2];
    signal input bit[4];
    signal output x;
    signal output y;
    signal place[3];
    for (var i = 0; i < 3; i++) {
        var both = bit[i + 1] + bit[0];
        place[i] <== both - 2 * bit[i + 1] * bit[0];
    }
    signal low;
    low <== place[0] * place[1];
    signal term[2][6];
    signal chosen[2];
    for (var i = 0; i < 2; i++) {
        var half[2];
        for (var j = 0; j < 2; j++) {
            var o = 4 * j;
            term[i][3 * j] <== (table[o + 1][i] - table[o][i]) * place[0];
            term[i][3 * j + 1] <== (table[o + 2][i] - table[o][i]) * place[1];
            term[i][3 * j + 2] <== (table[o + 3][i] - table[o + 2][i] - table[o + 1][i] + table[o][i]) * low;
            half[j] = table[o][i] + term[i][3 * j] + term[i][3 * j + 1] + term[i][3 * j + 2];
        }
        chosen[i] <== half[0] + place[2] * (half[1] - half[0]);
    }
    x <== chosen[0];
    y <== chosen[1] * (1 - 2 * bit[0]);
}

// Evaluates the relations which state that the new accumulator is 2 acc + Q, computed as
// (acc + Q) + acc. The following inputs are words at y:
//
// - acc, q: the coordinates (x1, y1) of the accumulator, and those of Q.
// - word: the slope l of the first addition, the x-coordinate x3 of acc + Q, the slope of the
//   second addition, and the two coordinates of the result.
//
// The second slope is -l - 2 y1 / (x3 - x1), so the y-coordinate of acc + Q is not needed.
//
// Constraints: 10.
template DoubleAdd() {
    signal input acc[2];
    signal input q[2];
    signal input word[5];
    signal input nu[5];
    signal output weighted[5];
    signal product[5];
    product[0] <== word[0] * (q[0] - acc[0]);
    product[1] <== word[0] * word[0];
    product[2] <== (word[0] + word[2]) * (word[1] - acc[0]);
    product[3] <== word[2] * word[2];
    product[4] <== word[2] * (acc[0] - word[3]);
    weighted[0] <== nu[0] * (product[0] - q[1] + acc[1]);
    weighted[1] <== nu[1] * (product[1] - acc[0] - q[0] - word[1]);
    weighted[2] <== nu[2] * (product[2] + 2 * acc[1]);
    weighted[3] <== nu[3] * (product[3] - word[1] - acc[0] - word[3]);
    weighted[4] <== nu[4] * (product[4] - acc[1] - word[4]);
}

// Evaluates the relations which state that the new accumulator is acc + Q. The following inputs are
// words at y:
//
// - acc, q: the coordinates of the accumulator and of Q.
// - word: the slope, and the two coordinates of the result.
//
// Constraints: 6.
template Add() {
    signal input acc[2];
    signal input q[2];
    signal input word[3];
    signal input nu[3];
    signal output weighted[3];
    signal product[3];
    product[0] <== word[0] * (q[0] - acc[0]);
    product[1] <== word[0] * word[0];
    product[2] <== word[0] * (acc[0] - word[1]);
    weighted[0] <== nu[0] * (product[0] - q[1] + acc[1]);
    weighted[1] <== nu[1] * (product[1] - acc[0] - q[0] - word[1]);
    weighted[2] <== nu[2] * (product[2] - acc[1] - word[2]);
}

// Evaluates a word of the verifying key at y. `power` is y^2, y^4 and y^6.
//
// The limbs need no range checks, because the transcript absorbs them one by one into the key's
// digest. The digest of a known key is computed from limbs of 64 bits, and it is infeasible to find
// other limbs with the same digest.
//
// Constraints: 3.
template KeyWord() {
    signal input limb[4];
    signal input power[3];
    signal output at;
    signal term[2];
    term[0] <== limb[1] * power[0];
    term[1] <== limb[2] * power[1];
    at <== limb[3] * power[2] + limb[0] + term[0] + term[1];
}

// Returns the total weights of the relations of `CombSums`.
function combWeights(columns) {
    var DOUBLE[4] = doubleAddWeights();
    var ADD[4] = addWeights();
    var LAST[4] = vkxWeights();
    var out[4];
    for (var i = 0; i < 4; i++) {
        out[i] = columns * (DOUBLE[i] + ADD[i]) + ADD[i] + LAST[i];
    }
    return out;
}

// Checks that `bit` consists of bits, lowest first, whose digits encode a number D = h mod r.
// Outputs the bits in `pack`, 128 to an element, for the transcript to absorb.
//
// Constraints: 8 * columns + 1.
template CombDigits(columns) {
    var bits = 8 * columns;
    var packs = (bits + 127) \ 128;
    signal input h;
    signal input bit[bits];
    signal output pack[packs];
    var sum = 0;
    var packed[packs];
    for (var i = 0; i < bits; i++) {
        bit[i] * (bit[i] - 1) === 0;
        sum += bit[i] * 2**i;
        packed[i \ 128] = (i % 128 == 0 ? 0 : packed[i \ 128]) + bit[i] * 2**(i % 128);
    }
    2 * sum === h + 2**bits - 1;
    for (var i = 0; i < packs; i++) {
        pack[i] <== packed[i];
    }
}

// Evaluates the relations for all additions of the comb. It also converts their result
// vk_x = (x1, y1) to (U, V) = (-x1 / y1, 1 / y1), the form that the pairing uses.
//
// - columns: 32 suffices for every h. Tests use fewer, which allows only |D| < 2^(8 * columns).
// - bit: the bits that `CombDigits` has checked. The transcript must absorb them before y is drawn.
// - key: words at y. The first 32 are the tables, ordered by table, entry and coordinate. The other
//   two are the coordinates of the last point.
// - word: words at y. Each column has 5 for `DoubleAdd` and 3 for `Add`. Then come 3 for adding the
//   last point, and finally V and U, in this order.
// - power: y^2, y^4 and y^6, with which constant words are evaluated at y.
// - nu: all 36 multipliers. Relation j of the whole circuit uses nu[j mod 36].
// - first: the index, in the whole circuit, of this template's first relation.
//
// Constraints: per column, 38 for the selections and 16 for the additions. The end needs 10 more.
template CombSums(columns, first) {
    var words = 8 * columns + 5;
    signal input bit[8 * columns];
    signal input key[34];
    signal input word[words];
    signal input power[3];
    signal input nu[36];
    signal output weighted[words];
    assert(1 <= columns && columns <= 32);
    var O[2][4] = combOrigin();

    component select[columns][2];
    component doubleAdd[columns];
    component add[columns + 1];
    for (var i = 0; i <= columns; i++) {
        if (i < columns) {
            for (var table = 0; table < 2; table++) {
                select[i][table] = Select8();
                for (var j = 0; j < 16; j++) {
                    select[i][table].table[j \ 2][j % 2] <== key[16 * table + j];
                }
                for (var j = 0; j < 4; j++) {
                    select[i][table].bit[j] <== bit[columns * (4 * table + j) + columns - 1 - i];
                }
            }
            doubleAdd[i] = DoubleAdd();
            for (var j = 0; j < 2; j++) {
                var origin = O[j][0] + O[j][1] * power[0] + O[j][2] * power[1] + O[j][3] * power[2];
                doubleAdd[i].acc[j] <== i == 0 ? origin : word[8 * (i == 0 ? 1 : i) - 2 + j];
            }
            doubleAdd[i].q[0] <== select[i][0].x;
            doubleAdd[i].q[1] <== select[i][0].y;
            for (var j = 0; j < 5; j++) {
                doubleAdd[i].word[j] <== word[8 * i + j];
                doubleAdd[i].nu[j] <== nu[(first + 8 * i + j) % 36];
            }
            for (var j = 0; j < 5; j++) {
                weighted[8 * i + j] <== doubleAdd[i].weighted[j];
            }
        }
        // Add the column's entry of table 1 or, after all columns, the last point.
        var at = i < columns ? 8 * i + 5 : 8 * columns;
        add[i] = Add();
        add[i].q[0] <== i < columns ? select[i < columns ? i : 0][1].x : key[32];
        add[i].q[1] <== i < columns ? select[i < columns ? i : 0][1].y : key[33];
        for (var j = 0; j < 2; j++) {
            add[i].acc[j] <== word[at - 2 + j];
        }
        for (var j = 0; j < 3; j++) {
            add[i].word[j] <== word[at + j];
            add[i].nu[j] <== nu[(first + at + j) % 36];
        }
        for (var j = 0; j < 3; j++) {
            weighted[at + j] <== add[i].weighted[j];
        }
    }
    // Convert the result (x1, y1) to (U, V), with the relations V y1 = 1 and U + V x1 = 0.
    var end = 8 * columns + 1;
    signal last[2];
    last[0] <== word[end + 2] * word[end + 1];
    last[1] <== word[end + 2] * word[end];
    signal lastWeighted[2];
    lastWeighted[0] <== nu[(first + end + 2) % 36] * (last[0] - 1);
    lastWeighted[1] <== nu[(first + end + 3) % 36] * (last[1] + word[end + 3]);
    weighted[end + 2] <== lastWeighted[0];
    weighted[end + 3] <== lastWeighted[1];
}

// Checks that the last two words are V and U of vk_x = IC0 + h IC1. Tests use this circuit to run
// `CombSums` on its own.
//
// - h: the public input of the Groth16 proof.
// - columns, bit, key, word: as in `CombSums`, except that words are given as limbs.
// - k, c: the quotient and the carries of the equation in `Closing`, supplied by the prover.
// - y: the challenge. `Closing` checks it against the transcript.
// - keyDigest: the hash of the key's limbs, which the transcript absorbs first.
//
// Constraints: 258 per word and 102 for the key's words, plus those of `CombSums` and the
// transcript.
template Comb(columns) {
    var bits = 8 * columns;
    var words = 8 * columns + 5;
    var packs = (bits + 127) \ 128;
    var spills = (words + 252) \ 253;
    signal input h;
    signal input bit[bits];
    signal input key[34][4];
    signal input word[words][4];
    signal input k[16];
    signal input c[36];
    signal input y;
    signal output keyDigest;

    component powers = Powers(36);
    powers.y <== y;
    component digits = CombDigits(columns);
    digits.h <== h;
    digits.bit <== bit;
    component all = Words(words);
    all.limb <== word;
    component sums = CombSums(columns, 0);
    for (var j = 0; j < 3; j++) {
        all.power[j] <== powers.out[2 * j + 2];
        sums.power[j] <== powers.out[2 * j + 2];
    }
    sums.bit <== bit;
    sums.word <== all.at;
    component keyWord[34];
    component keySection = TranscriptSection(4 * 34, 3);
    for (var i = 0; i < 34; i++) {
        keyWord[i] = KeyWord();
        keyWord[i].limb <== key[i];
        for (var j = 0; j < 3; j++) {
            keyWord[i].power[j] <== powers.out[2 * j + 2];
        }
        for (var j = 0; j < 4; j++) {
            keySection.in[4 * i + j] <== key[i][j];
        }
        sums.key[i] <== keyWord[i].at;
    }
    component squeezed = Squeezed(1);
    squeezed.state <== keySection.out;
    keyDigest <== squeezed.out[0];
    component section = TranscriptSection(words + spills + 1 + packs, 0);
    section.state <== keySection.out;
    for (var i = 0; i < words + spills; i++) {
        section.in[i] <== all.element[i];
    }
    section.in[words + spills] <== h;
    for (var i = 0; i < packs; i++) {
        section.in[words + spills + 1 + i] <== digits.pack[i];
    }
    component multipliers = ClosingMultipliers(words);
    multipliers.state <== section.out;
    for (var i = 0; i < 7; i++) {
        multipliers.power[i] <== powers.out[i + 1];
    }
    sums.nu <== multipliers.nu;

    var t[4] = combWeights(columns);
    component closing = Closing(words, t[0], t[1], t[2], t[3]);
    closing.weighted <== sums.weighted;
    closing.mu <== multipliers.mu;
    closing.state <== multipliers.next;
    closing.k <== k;
    closing.c <== c;
    closing.power <== powers.out;
}
