pragma circom 2.1.6;

include "claim.circom";
include "compare.circom";
include "conservation.circom";
include "proof.circom";
include "slot.circom";
include "ternary.circom";

// The circuit `Step`, which proves a triangle of 3^span shards from their snapshot headers. It
// advances each shard from an old header to a new one, and verifies the previous `Step`, which
// vouches for the old headers. `Step`s are the leaves of the tree of proofs that `Join` builds.
//
// A header states the shard's *supply*, which is the money in the shard, and its flows. *Flows* are
// the totals of money sent and received since genesis. At each level of the hierarchy, a shard or
// the triangle around it has two siblings, and flows are counted for each sibling. A header has
// flows for nine levels, nearest first. The first `span` levels are inside the triangle, and the
// claim passes the next six on to `Join`.
//
// A claim's *sums* are its numeric fields: `balanced`, `money`, `oldest`, the sum of the epochs,
// and the flows.

// Checks a claim's sums against the headers of 3^span shards, and outputs the hash of the sums.
//
// - span: 1 to 3.
// - balanced: if 1, checks that no part of the triangle has received more from another part than
//   that part has sent. If 0, all amounts received from inside the triangle count as 0, so this
//   check always passes.
// - money: must equal the supplies plus the money in flight inside the triangle.
// - oldest: must equal the minimum of `time`.
// - epoch, time, supply: the fields of each header.
// - flow: flow[shard][level][sibling] is [sent, received].
//
// The caller must ensure, as `Slot` does, that epochs, times and supplies fit in 64 bits, and flows
// in 128 bits. The other inputs can be any field elements.
//
// Soundness: sums of 27 such numbers cannot wrap around. If span < 3, a header has more levels than
// the claim can pass on. No `Join` would check the flows of those levels, so they must be 0. No
// flow is negative, so it suffices that their sum, `beyond`, is 0.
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
                // `Conservation` orders the levels from the top down.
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

// Does all the work of `Step` except verifying the previous proof. The inputs are as in `Step`.
//
// `claim` is the hash of the claim about the new headers, and `previous` is the hash of the claim
// about the old headers. The new claim holds if `first` is 1, or if the previous claim holds.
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

// Proves that each new header is either its shard's genesis header, or is signed by a committee
// that descends from the genesis committee. Outputs the hash of a claim with the Merkle root and
// the sums of the new headers.
//
// The input signals can be any field elements:
//
// - span: 1 to 3.
// - n, q: the sizes of a committee and of its quorum.
// - keys: the hashes of the verifying keys of `Step` and `Join`.
// - origin: the Merkle root over the genesis headers.
// - first: 1 if the old headers are the genesis headers, or 0 if a previous `Step` proves them.
// - oldSums: the hash of the sums in the previous `Step`'s claim.
// - balanced, money, oldest: as in `StepSums`.
// - fresh: for each shard, 1 if its header changes, and otherwise 0.
// - address, old, new, flow: each shard's old and new header, as in `Slot` (slot.circom).
// - list, key, pick, r, s: each shard's committee and signatures, as in `Slot`.
// - hint: the previous proof, with the verifying key and the auxiliary values that `Proof` needs.
//
// The circuit knows nothing about a particular network. A client that verifies the proof of a whole
// network must compare the claim's keys, origin and money with genesis, and require that
// balanced = 1 and that all flows are 0.
//
// Soundness, by induction: the old headers are either those under `origin`, or the new headers of a
// `Step` with the same keys and origin. So their epochs fit in 64 bits, as `Slot` requires.
//
// The sums depend only on the new headers, so the previous claim need not be balanced. This matters
// because a prover cannot skip a committee's last header, which names the next committee. If that
// header counts money that the other shards' headers have not sent yet, the prover gets past it
// with an unbalanced `Step`.
//
// Constraints: 1,014,114 for Step(3, 3, 2), and 888,697 for Step(2, 9, 7).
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
