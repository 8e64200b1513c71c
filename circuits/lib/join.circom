pragma circom 2.1.6;

include "claim.circom";
include "compare.circom";
include "conservation.circom";
include "proof.circom";

// The circuit `Join`, which combines the proofs of three triangles, the *children*, into a proof of
// their parent triangle. A network's proofs form a tree, with `Step`s as leaves and `Join`s as
// inner nodes at any height.
//
// *Flows* are the totals of money sent and received since genesis. At each level of the hierarchy,
// a shard or the triangle around it has two siblings, and flows are counted for each sibling. A
// claim has flows for the six levels above its triangle.

// Does all the work of `Join` except verifying the children's proofs. The inputs are as in `Join`.
//
// `claim` is the hash of the parent's claim, and `child` has the hashes of the children's claims.
// The parent's claim holds if each child's claim has a proof under the verifying key whose hash is
// `childKey`.
template JoinBody() {
    signal input keys[2];
    signal input ofSteps;
    signal input oldest;
    signal input origin[3];
    signal input root[3];
    signal input money[3];
    signal input time[3];
    signal input epochs[3];
    signal input flow[3][claimLevels()][2][2];
    signal output claim;
    signal output childKey;
    signal output child[3];

    ofSteps * (ofSteps - 1) === 0;
    childKey <== keys[1] + ofSteps * (keys[0] - keys[1]);
    component both = Poseidon(2);
    both.in <== keys;

    component childSums[3];
    component childClaim[3];
    component triangle = Triangle(128 + bitsOfShards(8));
    var outside[claimLevels()][2][2];
    for (var i = 0; i < 3; i++) {
        childSums[i] = Sums();
        childSums[i].balanced <== 1;
        childSums[i].money <== money[i];
        childSums[i].oldest <== time[i];
        childSums[i].epochs <== epochs[i];
        childSums[i].flow <== flow[i];
        childClaim[i] = Claim();
        childClaim[i].keys <== both.out;
        childClaim[i].origin <== origin[i];
        childClaim[i].root <== root[i];
        childClaim[i].sums <== childSums[i].hash;
        child[i] <== childClaim[i].hash;
        // The flows of level 0 are between the three children, so `triangle` checks them. The
        // others are summed for the parent, whose level l - 1 is the children's level l.
        for (var t = 0; t < 2; t++) {
            triangle.sent[i][t] <== flow[i][0][t][0];
            triangle.received[i][t] <== flow[i][0][t][1];
            for (var l = 1; l < claimLevels(); l++) {
                outside[l - 1][t][0] += flow[i][l][t][0];
                outside[l - 1][t][1] += flow[i][l][t][1];
            }
        }
    }
    component least = AssertLeast(3, 64);
    least.in <== time;
    least.least <== oldest;

    component sums = Sums();
    sums.balanced <== 1;
    sums.money <== money[0] + money[1] + money[2] + triangle.inFlight;
    sums.oldest <== oldest;
    sums.epochs <== epochs[0] + epochs[1] + epochs[2];
    sums.flow <== outside;
    component origins = Poseidon(3);
    origins.in <== origin;
    component roots = Poseidon(3);
    roots.in <== root;
    component parent = Claim();
    parent.keys <== both.out;
    parent.origin <== origins.out;
    parent.root <== roots.out;
    parent.sums <== sums.hash;
    claim <== parent.hash;
}

// Proves that three children have proofs of balanced claims, and that no child has received more
// from a sibling than that sibling has sent to it. Outputs the hash of the parent's claim.
//
// The inputs can be any field elements:
//
// - keys: the hashes of the verifying keys of `Step` and `Join`.
// - ofSteps: 1 if the three proofs are `Step`s, or 0 if they are `Join`s.
// - oldest: the minimum of `time`.
// - origin, root: the Merkle root over each child's headers, at genesis and now.
// - money: the money in each child, including what is in flight between its shards.
// - time, epochs: the time of each child's oldest header, and the sum of its headers' epochs.
// - flow: flow[child][level][sibling] is [sent, received], with the nearest level first.
// - hint: each child's proof, with the verifying key and the auxiliary values that `Proof` needs.
//
// The circuit knows nothing about a particular network. A client that verifies the proof of a whole
// network must compare the claim's keys, origin and money with genesis, and require that all flows
// are 0.
//
// Soundness: the children's numbers need no range checks here, because their proofs have computed
// them from range-checked numbers. Each `Join` consumes one of the six levels. So a flow that is
// checked here has passed through a `Step` of up to 3^3 shards and at most five `Join`s, and is a
// sum over at most 3^8 shards.
//
// No constraint checks the children's positions or heights, because the client's check of the
// origin covers both. A Merkle root has only one list of children, and a header's digest can never
// pass for an inner node.
//
// Constraints: 1,877,842.
template Join() {
    signal input keys[2];
    signal input ofSteps;
    signal input oldest;
    signal input origin[3];
    signal input root[3];
    signal input money[3];
    signal input time[3];
    signal input epochs[3];
    signal input flow[3][claimLevels()][2][2];
    signal input hint[3][proofHints()];
    signal output claim;

    component body = JoinBody();
    body.keys <== keys;
    body.ofSteps <== ofSteps;
    body.oldest <== oldest;
    body.origin <== origin;
    body.root <== root;
    body.money <== money;
    body.time <== time;
    body.epochs <== epochs;
    body.flow <== flow;
    claim <== body.claim;

    component proof[3];
    for (var i = 0; i < 3; i++) {
        proof[i] = Proof();
        proof[i].claim <== body.child[i];
        proof[i].skip <== 0;
        proof[i].hint <== hint[i];
        proof[i].keyHash === body.childKey;
    }
}
