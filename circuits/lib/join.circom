pragma circom 2.1.6;

include "claim.circom";
include "compare.circom";
include "conservation.circom";
include "proof.circom";

// The inner nodes of the tree of proofs: a triangle of any height, proven from the proofs of its three children.

// Join without its verifiers: claim holds if each claim in `child` has a proof under childKey. Inputs: as in Join.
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
        // The nearest level is settled here, and the others move down by one.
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

// Three triangles have balanced proofs, none has received more from another than that one has sent, and the claim is
// that of the triangle above them.
//
// keys: the hashes of the verifying keys of Step and Join. ofSteps: 1 if the three proofs are Steps, 0 if they are Joins.
// oldest: the least of time. origin, root, money, time, epochs, flow: the children's claims, as in Claim and Sums. hint:
// as in Proof. Any field elements. The reader must compare keys, origin and money with those of genesis, and demand
// flows of 0. Constraints: 1,877,842.
//
// Why: the children's numbers need no ranges here, because their proofs have computed them from numbers with ranges. A
// flow is shifted out after six Joins, so it is a sum over at most 3^8 shards. Nothing here compares places or heights.
// The origin does: it is a tree's root, so it has only one list of children, and a header is never a node.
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
