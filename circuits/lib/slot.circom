pragma circom 2.1.6;

include "bits.circom";
include "quorum.circom";

// One shard's place in a Step.

// The number of levels for which a header has flows. Those above the network's height are 0.
function headerLevels() {
    return 9;
}

// The Poseidon digest of a header, with the tag "smt header"; smt-types' `Header::poseidon`.
//
// address: network, level and index in one number. field: epoch, time, supply, committee, next committee, both halves
// of the whole header's BLAKE3 digest, and the hash of its flows. Any field elements. Constraints: 456.
//
// The width is the same at every height and differs from that of a tree node. Otherwise a committee could sign a
// header that is also a node, with headers of its own choice below it.
template HeaderDigest() {
    signal input address;
    signal input field[8];
    signal output digest;

    component hash = PoseidonState(11, 2, 0x736d7420686561646572);
    hash.in[0] <== address;
    for (var i = 0; i < 8; i++) {
        hash.in[1 + i] <== field[i];
    }
    digest <== hash.out;
}

// A shard's new header is the old one (fresh = 0), or has a higher epoch and is signed by q replicas of the committee
// that the old one names as the next (fresh = 1). Its epoch, time and supply have 64 bits, and its flows 128.
//
// n, q, list, key, pick, r, s: as in Committee and Quorum; for fresh = 0 the keys may be those of any committee. old:
// the fields of HeaderDigest. new: the same without the last. flow: of the new header, per level, the nearest first,
// and per sibling: sent, received. digest: of the old and the new header. Any field elements, but the caller must
// ensure that the old epoch has 64 bits. Constraints: 13,698 for Slot(3, 2).
//
// Why: headers with one digest have the same fields. Both digests have the same address, so a header cannot move to
// another shard. Nobody knows keys whose committee is 0, so a header whose next committee is 0 stays for ever. Such
// headers fill the unused slots of a small network.
template Slot(n, q) {
    var FLOWS = 4 * headerLevels();
    signal input fresh;
    signal input address;
    signal input old[8];
    signal input new[7];
    signal input flow[headerLevels()][2][2];
    signal input list[2];
    signal input key[n][2];
    signal input pick[q][n];
    signal input r[q][2];
    signal input s[q];
    signal output digest[2];
    var EPOCH = 0;
    var SUPPLY = 2;
    var COMMITTEE = 3;
    var NEXT = 4;

    component flows = PoseidonMany(FLOWS);
    component flowRange[FLOWS];
    for (var i = 0; i < FLOWS; i++) {
        var amount = flow[i \ 4][(i \ 2) % 2][i % 2];
        flows.in[i] <== amount;
        flowRange[i] = Range(128);
        flowRange[i].in <== amount;
    }
    component fieldRange[SUPPLY + 1];
    for (var i = EPOCH; i <= SUPPLY; i++) {
        fieldRange[i] = Range(64);
        fieldRange[i].in <== new[i];
    }

    component oldHeader = HeaderDigest();
    oldHeader.address <== address;
    oldHeader.field <== old;
    component newHeader = HeaderDigest();
    newHeader.address <== address;
    for (var i = 0; i < 7; i++) {
        newHeader.field[i] <== new[i];
    }
    newHeader.field[7] <== flows.out;
    digest <== [oldHeader.digest, newHeader.digest];

    fresh * (fresh - 1) === 0;
    (1 - fresh) * (newHeader.digest - oldHeader.digest) === 0;
    component riseRange = Range(64);
    riseRange.in <== new[EPOCH] - old[EPOCH] - fresh;

    component signers = Committee(n);
    signers.list <== list;
    signers.key <== key;
    fresh * (new[COMMITTEE] - old[NEXT]) === 0;
    fresh * (new[COMMITTEE] - signers.element) === 0;
    component quorum = Quorum(n, q);
    quorum.enabled <== fresh;
    quorum.message <== newHeader.digest;
    quorum.key <== key;
    quorum.pick <== pick;
    quorum.r <== r;
    quorum.s <== s;
}
