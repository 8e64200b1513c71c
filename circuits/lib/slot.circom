pragma circom 2.1.6;

include "bits.circom";
include "quorum.circom";

// The part of the circuit `Step` that advances one shard from an old snapshot header to a new one.
// `Step` has one such *slot* for each shard. These slots are unrelated to those of payments.
//
// A header states the shard's *supply*, which is the money in the shard, and its flows. *Flows* are
// the totals of money sent and received since genesis. At each level of the hierarchy, a shard or
// the triangle around it has two siblings, and flows are counted for each sibling.

// Returns the number of levels for which a header has flows. At levels above the network's height,
// the flows are 0.
function headerLevels() {
    return 9;
}

// Computes a header's Poseidon digest under the domain tag "smt header", like the node's
// `SnapshotHeader::poseidon`. The inputs can be any field elements.
//
// - address: the network, and the shard's level and index, packed into one number.
// - field: the epoch, the time, the supply, the committee's hash, the next committee's hash, the
//   two halves of the whole header's BLAKE3 digest, and the hash of the flows.
//
// The digests are the leaves of a Merkle tree. This hash has ten inputs in a network of any height,
// whereas an inner node has three. If the two counts were equal, a committee could sign a header
// that is also an inner node, with headers of its own choice below it.
//
// Constraints: 456.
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

// Checks that a shard's new header is a valid successor of its old header:
//
// - If `fresh` is 0, the two headers are the same.
// - If `fresh` is 1, the new header has a higher epoch, and is signed by q of the n replicas of the
//   committee that the old header names as the next.
//
// Also checks that the new epoch, time and supply fit in 64 bits, and each flow in 128 bits. The
// caller must ensure that the old epoch fits in 64 bits. All other inputs can be any field
// elements.
//
// - address, old: the inputs of `HeaderDigest` for the old header.
// - new: the new header's fields, except the hash of the flows, which is computed here.
// - flow: the new header's flows. flow[level][sibling] is [sent, received], nearest level first.
// - list, key: the two halves of the signing committee's digest, and its replicas' public keys. If
//   `fresh` is 0, any committee will do.
// - pick, r, s: the signatures (r, s). pick[j][i] is 1 if signature j is by replica i.
// - digest: outputs the digests of the old and the new header.
//
// Soundness: headers with the same digest have the same fields. Both digests use the same address,
// so a header cannot move to another shard. Nobody knows a committee whose hash is 0, so a header
// that names 0 as the next committee can never be replaced. Such headers fill the unused slots of a
// small network.
//
// Constraints: 13,698 for Slot(3, 2).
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
