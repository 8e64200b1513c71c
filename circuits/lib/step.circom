pragma circom 2.1.6;

include "claim.circom";
include "compare.circom";
include "conservation.circom";
include "proof.circom";
include "slot.circom";
include "ternary.circom";

// The leaves of the tree of proofs: a triangle of 3^span shards, proven from their headers.

// The hash of Sums for the headers of 3^span shards. For balanced = 1, no part of the triangle has received more from
// another than that one has sent. For balanced = 0, what was received inside the triangle counts as 0.
//
// span: 1 to 3. balanced, money, oldest: as in Sums; any field elements. epoch, time, supply, flow: with the widths that
// Slot checks, the caller's duty.
//
// Why: sums of 27 such numbers do not wrap. With span < 3 a header has more levels than a claim can pass on. No Join
// would check those flows, so they must be 0; none is negative, so it suffices that their sum is.
template StepSums(span) {
    var SHARDS = 3**span;
    signal input balanced;
    signal input money;
    signal input oldest;
    signal input epoch[SHARDS];
    signal input time[SHARDS];
    signal input supply[SHARDS];
    signal input flow[SHARDS][headerLevels()][2][2];
    signal output hash;
    assert(1 <= span && span + claimLevels() <= headerLevels());

    balanced * (balanced - 1) === 0;
    component conservation = Conservation(span);
    conservation.supply <== supply;
    conservation.total <== money;
    var epochs = 0;
    var outside[claimLevels()][2][2];
    var beyond = 0;
    for (var i = 0; i < SHARDS; i++) {
        epochs += epoch[i];
        for (var t = 0; t < 2; t++) {
            for (var l = 0; l < span; l++) {
                conservation.sent[i][span - 1 - l][t] <== flow[i][l][t][0];
                conservation.received[i][span - 1 - l][t] <== balanced * flow[i][l][t][1];
            }
            for (var l = 0; l < claimLevels(); l++) {
                outside[l][t][0] += flow[i][span + l][t][0];
                outside[l][t][1] += flow[i][span + l][t][1];
            }
            for (var l = span + claimLevels(); l < headerLevels(); l++) {
                beyond += flow[i][l][t][0] + flow[i][l][t][1];
            }
        }
    }
    if (span + claimLevels() < headerLevels()) {
        beyond === 0;
    }
    component least = AssertLeast(SHARDS, 64);
    least.in <== time;
    least.least <== oldest;

    component sums = Sums();
    sums.balanced <== balanced;
    sums.money <== money;
    sums.oldest <== oldest;
    sums.epochs <== epochs;
    sums.flow <== outside;
    hash <== sums.hash;
}

// Step without its verifier: claim holds if first is 1, or if the claim `previous` holds. Inputs: as in Step.
template StepBody(span, n, q) {
    var SHARDS = 3**span;
    signal input keys[2];
    signal input origin;
    signal input first;
    signal input oldSums;
    signal input balanced;
    signal input money;
    signal input oldest;
    signal input fresh[SHARDS];
    signal input address[SHARDS];
    signal input old[SHARDS][8];
    signal input new[SHARDS][7];
    signal input flow[SHARDS][headerLevels()][2][2];
    signal input list[SHARDS][2];
    signal input key[SHARDS][n][2];
    signal input pick[SHARDS][q][n];
    signal input r[SHARDS][q][2];
    signal input s[SHARDS][q];
    signal output claim;
    signal output previous;

    component slot[SHARDS];
    component oldTree = TernaryRoot(span);
    component newTree = TernaryRoot(span);
    component sums = StepSums(span);
    sums.balanced <== balanced;
    sums.money <== money;
    sums.oldest <== oldest;
    sums.flow <== flow;
    for (var i = 0; i < SHARDS; i++) {
        slot[i] = Slot(n, q);
        slot[i].fresh <== fresh[i];
        slot[i].address <== address[i];
        slot[i].old <== old[i];
        slot[i].new <== new[i];
        slot[i].flow <== flow[i];
        slot[i].list <== list[i];
        slot[i].key <== key[i];
        slot[i].pick <== pick[i];
        slot[i].r <== r[i];
        slot[i].s <== s[i];
        oldTree.leaf[i] <== slot[i].digest[0];
        newTree.leaf[i] <== slot[i].digest[1];
        sums.epoch[i] <== new[i][0];
        sums.time[i] <== new[i][1];
        sums.supply[i] <== new[i][2];
    }
    first * (first - 1) === 0;
    first * (oldTree.root - origin) === 0;

    component both = Poseidon(2);
    both.in <== keys;
    component oldClaim = Claim();
    oldClaim.keys <== both.out;
    oldClaim.origin <== origin;
    oldClaim.root <== oldTree.root;
    oldClaim.sums <== oldSums;
    previous <== oldClaim.hash;
    component newClaim = Claim();
    newClaim.keys <== both.out;
    newClaim.origin <== origin;
    newClaim.root <== newTree.root;
    newClaim.sums <== sums.hash;
    claim <== newClaim.hash;
}

// Every header under the claim's root is the one under origin, or is signed by a committee that descends from it, and
// the claim's sums are those of these headers.
//
// span: 1 to 3. n, q: the size of a committee and of its quorum. keys: the hashes of the verifying keys of Step and Join.
// first: 1 if the old headers are those of genesis, 0 if hint has a proof about them. oldSums: the sums in that proof's
// claim. balanced, money, oldest: as in Sums. The inputs per shard: as in Slot. hint: as in Proof. Any field elements.
// The reader must compare keys, origin and money with those of genesis, and demand balanced = 1 and flows of 0.
// Constraints: 1,014,114 for Step(3, 3, 2), 888,697 for Step(2, 9, 7).
//
// Why: by induction. The old headers are those under origin, or the new ones of a Step with the same keys and origin.
// So their epochs have 64 bits, as Slot demands. The sums depend on the new headers alone, so the predecessor need not
// be balanced. That lets a prover pass a committee's last header, whatever the other shards had sent by then.
template Step(span, n, q) {
    var SHARDS = 3**span;
    signal input keys[2];
    signal input origin;
    signal input first;
    signal input oldSums;
    signal input balanced;
    signal input money;
    signal input oldest;
    signal input fresh[SHARDS];
    signal input address[SHARDS];
    signal input old[SHARDS][8];
    signal input new[SHARDS][7];
    signal input flow[SHARDS][headerLevels()][2][2];
    signal input list[SHARDS][2];
    signal input key[SHARDS][n][2];
    signal input pick[SHARDS][q][n];
    signal input r[SHARDS][q][2];
    signal input s[SHARDS][q];
    signal input hint[proofHints()];
    signal output claim;

    component body = StepBody(span, n, q);
    body.keys <== keys;
    body.origin <== origin;
    body.first <== first;
    body.oldSums <== oldSums;
    body.balanced <== balanced;
    body.money <== money;
    body.oldest <== oldest;
    body.fresh <== fresh;
    body.address <== address;
    body.old <== old;
    body.new <== new;
    body.flow <== flow;
    body.list <== list;
    body.key <== key;
    body.pick <== pick;
    body.r <== r;
    body.s <== s;
    claim <== body.claim;

    component proof = Proof();
    proof.claim <== (1 - first) * body.previous;
    proof.skip <== first;
    proof.hint <== hint;
    proof.keyHash === keys[0];
}
