pragma circom 2.1.6;

include "comb.circom";
include "g1-point.circom";
include "miller.circom";

// Verifies a Groth16 proof on BN254 inside a circuit. This is how `Step` and `Join` verify earlier
// proofs. The verifying key must have one public input h, and its gamma must be the generator of
// G2. A proof (A, B, C) is valid if
//
//     e(-A, B) e(vk_x, gamma) e(C, delta) e(alpha, beta) = 1,   vk_x = IC0 + h IC1.
//
// The circuit computes in BN254's scalar field, of order r, but the curve's coordinates are in the
// base field Fp. So the prover supplies each element of Fp as a *word*: an integer in four limbs of
// up to 64 bits. The limbs are also read as the coefficients of a polynomial. A word *at y* is that
// polynomial's value at a random challenge y, which is drawn from the Fiat-Shamir transcript.
//
// The prover also supplies the intermediate results, and the circuit only checks *relations*:
// formulas in words that must be 0 mod p. This file connects five parts:
//
// 1. `G1Point` has the relations which state that A and C are in G1.
// 2. `TwistLoop` has those which state that B is in G2, and that the lines of its Miller loop are
//    correct.
// 3. `CombSums` has those for vk_x, which it computes from precomputed tables by the comb method.
// 4. `MillerProduct` has those for the pairing equation. The prover supplies the Miller loop's
//    value f_j after every second step, and a *root* in Fp12, which replaces the final
//    exponentiation. These must satisfy polynomial *identities*. The identities are combined with
//    random factors rho, and checked at a random point z with the help of a quotient polynomial Q.
// 5. `Closing` combines all relations with random multipliers mu and nu, and checks them in one
//    equation at y.
//
// The prover must be bound to each input before learning the challenge that tests it. So a single
// transcript absorbs the inputs in *sections*, and each challenge depends on all sections so far:
//
// | section | absorbs | drawn afterwards |
// | --- | --- | --- |
// | key | each limb of `vk` | no challenge, but the key's hash |
// | points | `word`, `bit`, `h`, `base` and `factor` | rho |
// | quotient | `quotient` | z |
// | values | `value` | mu and nu |
// | closing | `k` and `c` | y |
//
// Each section includes all bits of its words, and is padded to a multiple of the sponge's rate.

// Returns the number of words in a verifying key: 12 for the precomputed Miller loop of (alpha,
// beta), 4 for the slope and intercept of each of delta's lines, and 34 for the comb's tables and
// the point that it adds last. The parameters are as in `Verifier`.
function verifierKeyWords(steps, digits, whole) {
    return 12 + 4 * millerLines(steps, digits, whole) + 34;
}

// Returns the number of words in the section "points". In order, they are:
//
// - 8 for -A and C.
// - 12 for B, and 6 for each of its lines. The last line of a whole loop has only 4.
// - 8 for each column of the comb, and 5 for its result.
// - 24 for the root and its inverse.
// - 12 for each f_j.
function verifierWords(steps, digits, whole, columns) {
    return 8 + 12 + 6 * millerLines(steps, digits, whole) - 2 * whole + 8 * columns + 5 + 24 + 12 * ((steps + 1) \ 2);
}

// Checks that `word` contains a valid proof for the public input h under the key `vk`, and outputs
// the key's hash.
//
// A real verification has the parameters (64, loopDigits(), 1, 32). Smaller ones verify nothing,
// and serve only for tests.
//
// - steps, digits: the number of steps of the Miller loop, and the signed digit of each.
// - whole: 1 includes the loop's two final lines, and the check that B is in the subgroup.
// - columns: the number of the comb's columns, each of which covers 8 digits of h.
//
// The inputs are:
//
// - h: any field element.
// - base: 1 for the base case of a recursion, which has no proof to verify. This skips the pairing
//   equation, but no other check. The caller must ensure that it is 0 or 1.
// - factor: two flags, of which at most one is set. They select the constant by which the loop's
//   result is multiplied so that the root exists (miller.circom).
// - bit: the signed digits of h, as bits (comb.circom).
// - vk, word: the limbs of the words that `verifierKeyWords` and `verifierWords` list.
// - quotient, value: the limbs of Q's coefficients, and of the intermediate values at z.
// - k, c: the quotient and the carries of the equation in `Closing`, supplied by the prover.
// - y: the challenge. `Closing` checks it against the transcript.
//
// The caller must compare `keyHash` with the hash of a known key. This also replaces range checks
// on the key's limbs: the known hash is computed from limbs of 64 bits, and it is infeasible to
// find other limbs with the same hash.
//
// Constraints: 623,063. They are 258 for each of 1,770 words, 612 for every 16 elements of the
// transcript, and about 35,000 others.
template Verifier(steps, digits, whole, columns) {
    var lines = millerLines(steps, digits, whole);
    var windows = (steps + 1) \ 2;
    var quotients = millerDegree(steps, digits, whole) - 11;
    var values = millerValues(steps, digits, whole);
    var keyWords = verifierKeyWords(steps, digits, whole);
    var words = verifierWords(steps, digits, whole, columns);
    // The transcript absorbs one element for each word's low 253 bits. `spills` counts the extra
    // elements for the words' top bits, and `packs` the elements for the digits of h.
    var spills = (words + 252) \ 253;
    var packs = (8 * columns + 127) \ 128;
    signal input h;
    signal input base;
    signal input factor[2];
    signal input bit[8 * columns];
    signal input vk[keyWords][4];
    signal input word[words][4];
    signal input quotient[quotients][4];
    signal input value[values][4];
    signal input k[16];
    signal input c[36];
    signal input y;
    signal output keyHash;

    component powers = Powers(36);
    powers.y <== y;
    var power[3] = [powers.out[2], powers.out[4], powers.out[6]];

    // Absorb the key, and output its hash.
    component keyWord[keyWords];
    component keySection = TranscriptSection(4 * keyWords, 4);
    for (var i = 0; i < keyWords; i++) {
        keyWord[i] = KeyWord();
        keyWord[i].limb <== vk[i];
        keyWord[i].power <== power;
        for (var j = 0; j < 4; j++) {
            keySection.in[4 * i + j] <== vk[i][j];
        }
    }
    component first = Squeezed(1);
    first.state <== keySection.out;
    keyHash <== first.out[0];

    // Absorb the proof's points and the results derived from them, and draw rho.
    factor[0] * (factor[0] - 1) === 0;
    factor[1] * (factor[1] - 1) === 0;
    factor[0] * factor[1] === 0;
    component number = CombDigits(columns);
    number.h <== h;
    number.bit <== bit;
    component points = Words(words);
    points.limb <== word;
    points.power <== power;
    component pointSection = TranscriptSection(words + spills + packs + 2, 0);
    pointSection.state <== keySection.out;
    for (var i = 0; i < words + spills; i++) {
        pointSection.in[i] <== points.element[i];
    }
    for (var i = 0; i < packs; i++) {
        pointSection.in[words + spills + i] <== number.pack[i];
    }
    pointSection.in[words + spills + packs] <== h;
    pointSection.in[words + spills + packs + 1] <== base + 2 * factor[0] + 4 * factor[1];
    component rho = Challenges(windows + 2);
    rho.state <== pointSection.out;
    for (var i = 0; i < 7; i++) {
        rho.power[i] <== powers.out[i + 1];
    }

    // Absorb Q, and draw z.
    component quotientWords = Words(quotients);
    quotientWords.limb <== quotient;
    quotientWords.power <== power;
    component quotientSection = TranscriptSection(quotients + (quotients + 252) \ 253, 0);
    quotientSection.state <== rho.next;
    quotientSection.in <== quotientWords.element;
    component drawn = Squeezed(1);
    drawn.state <== quotientSection.out;
    component z = RandomWord();
    z.element <== drawn.out[0];
    z.power <== power;

    // Absorb the values at z.
    component valueWords = Words(values);
    valueWords.limb <== value;
    valueWords.power <== power;
    component valueSection = TranscriptSection(values + (values + 252) \ 253, 0);
    valueSection.state <== quotientSection.out;
    valueSection.in <== valueWords.element;

    // Number the relations. The six of A and C come first. Those of `TwistLoop` start at `loop`,
    // those of `CombSums` at `sum`, and those of `MillerProduct` at `product`. `Closing` adds up
    // relations in blocks of 36. Only the sum of the identities' terms is 0, so they get a block of
    // their own, which starts at `identities`.
    var loop = 6;
    var sum = loop + 10 + 6 * lines + 2 * whole;
    var product = sum + 8 * columns + 5;
    var relations = product + values;
    var identities = 36 * ((relations + 35) \ 36);
    assert(windows + 3 <= 36);
    component multipliers = ClosingMultipliers(identities + windows + 3);
    multipliers.state <== valueSection.out;
    for (var i = 0; i < 7; i++) {
        multipliers.power[i] <== powers.out[i + 1];
    }
    // Add up the relations' *weights*: t[i] counts the products of i words. `Closing` needs them to
    // rule out overflow.
    var G1[4] = g1PointWeights();
    var POINT[4] = twistPointWeights();
    var TANGENT[4] = tangentWeights();
    var CHORD[4] = chordWeights();
    var END[4] = twistEndWeights();
    var COMB[4] = combWeights(columns);
    var MILLER[4] = millerWeights(steps, digits, whole);
    var t[4];
    for (var i = 0; i < 4; i++) {
        t[i] = 2 * G1[i] + POINT[i] + steps * TANGENT[i] + (lines - steps) * CHORD[i] + whole * END[i];
        t[i] += COMB[i] + MILLER[i];
    }
    component closing = Closing(identities + windows + 3, t[0], t[1], t[2], t[3]);
    closing.mu <== multipliers.mu;
    closing.state <== multipliers.next;
    closing.k <== k;
    closing.c <== c;
    closing.power <== powers.out;

    component g1[2];
    for (var i = 0; i < 2; i++) {
        g1[i] = G1Point();
        for (var j = 0; j < 4; j++) {
            g1[i].word[j] <== points.at[4 * i + j];
        }
        for (var j = 0; j < 3; j++) {
            g1[i].nu[j] <== multipliers.nu[3 * i + j];
        }
        for (var j = 0; j < 3; j++) {
            closing.weighted[3 * i + j] <== g1[i].weighted[j];
        }
    }

    component twist = TwistLoop(steps, digits, whole, loop);
    twist.power <== power;
    twist.nu <== multipliers.nu;
    var lineWords = 12 + 6 * lines - 2 * whole;
    for (var i = 0; i < lineWords; i++) {
        twist.word[i] <== points.at[8 + i];
    }
    for (var i = 0; i < sum - loop; i++) {
        closing.weighted[loop + i] <== twist.weighted[i];
    }

    component sums = CombSums(columns, sum);
    sums.bit <== bit;
    sums.power <== power;
    sums.nu <== multipliers.nu;
    for (var i = 0; i < 34; i++) {
        sums.key[i] <== keyWord[keyWords - 34 + i].at;
    }
    var at = 8 + lineWords;
    for (var i = 0; i < 8 * columns + 5; i++) {
        sums.word[i] <== points.at[at + i];
    }
    for (var i = 0; i < 8 * columns + 5; i++) {
        closing.weighted[sum + i] <== sums.weighted[i];
    }
    at += 8 * columns + 5;

    component miller = MillerProduct(steps, digits, whole, product);
    miller.base <== base;
    miller.factor <== factor;
    for (var i = 0; i < 2; i++) {
        miller.point[0][i] <== points.at[i];
        miller.point[1][i] <== points.at[at - 1 - i];
        miller.point[2][i] <== points.at[4 + i];
    }
    for (var i = 0; i < lines; i++) {
        for (var j = 0; j < 4; j++) {
            miller.line[i][j] <== points.at[20 + 6 * i + j];
        }
    }
    for (var i = 0; i < keyWords - 34; i++) {
        miller.key[i] <== keyWord[i].at;
    }
    for (var i = 0; i < 24; i++) {
        miller.root[i \ 12][i % 12] <== points.at[at + i];
    }
    for (var i = 0; i < 12 * windows; i++) {
        miller.f[i \ 12][i % 12] <== points.at[at + 24 + i];
    }
    miller.quotient <== quotientWords.at;
    miller.z <== z.at;
    miller.value <== valueWords.at;
    miller.power <== power;
    miller.nu <== multipliers.nu;
    miller.rho <== rho.out;
    for (var i = 0; i < values; i++) {
        closing.weighted[product + i] <== miller.weighted[i];
    }
    for (var i = relations; i < identities; i++) {
        closing.weighted[i] <== 0;
    }
    for (var i = 0; i < windows + 3; i++) {
        closing.weighted[identities + i] <== miller.identity[i];
    }
}
