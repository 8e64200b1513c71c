//! The RPC types for the recursive proofs of the network's state, and for the hand-overs that prove
//! changes of a committee.

use crate::wire::{Decimal, HexBytes, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Reply of `smt_getGlobalProof`: the newest proof this node has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GlobalProof {
    /// Sum of the proven epochs of all shards; 0 for the genesis.
    pub epochs: Decimal<u128>,
    /// A proof file of 326 bytes. `smt-node light verify` needs only this and the genesis hash.
    pub bundle: HexBytes,
}

/// Reply of `smt_getProofStatus`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ProofStatus {
    /// Why this node has no proof, in human-readable form. Absent if the node has a proof.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The sum of the epochs of all shards in this node's newest proof.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epochs: Option<Decimal<u128>>,
    /// The time of the oldest header in this node's newest proof, in microseconds since 1970.
    /// Absent while the oldest header is from genesis.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_us: Option<Decimal<u64>>,
    /// The number of proofs that this node has accepted from provers since it started. Proofs from
    /// other replicas do not count.
    pub submitted: Decimal<u64>,
    /// When this node last accepted a proof from a prover, in microseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub submitted_us: Option<Decimal<u64>>,
}

/// Request of `smt_getTriangleProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TriangleProofQuery {
    /// The triangle; `root` is the whole network.
    pub triangle: ShardWord,
    /// Requests the last proof up to this round or, if there is none, the first one after it. By
    /// default, the reply is the newest proof.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub round: Option<Decimal<u64>>,
}

/// The proof of a triangle: the request of `smt_submitTriangleProof`, and the reply of
/// `smt_getTriangleProof`. Its claim follows from `headers` or `parts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TriangleProof {
    /// The triangle; `root` is the whole network.
    pub triangle: ShardWord,
    /// The proof round for which this proof represents the triangle. A network that fits into one
    /// `Step` ignores the round, and replies with 0.
    pub round: Decimal<u64>,
    /// The Groth16 proof, 128 bytes.
    pub proof: HexBytes,
    /// For a `Step`: the proven headers, in shard order and without signatures. Otherwise empty.
    pub headers: Vec<HexBytes>,
    /// For a `Join`: triangle, claim and proof of each of its three parts. Otherwise empty.
    pub parts: Vec<HexBytes>,
}

/// Reply of `smt_submitTriangleProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SubmittedProof {
    /// False if the node already has this proof for the round, or one that is at least as good.
    pub accepted: bool,
}

/// Request of `smt_getStateParts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StatePartsQuery {
    /// The shard.
    pub shard: ShardWord,
    /// A recent epoch.
    pub epoch: Decimal<u64>,
}

/// Reply of `smt_getStateParts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StatePartsReply {
    /// The canonical bytes whose digest is the header's state root. Absent if the replica does not
    /// remember that epoch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parts: Option<HexBytes>,
}

/// Reply of `smt_getPaymentProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PaymentProof {
    /// The epoch of the payer's shard whose cut includes the payment.
    pub epoch: Decimal<u64>,
    /// A file of at most 4 KB for `smt-node light verify`: the newest global proof, with the path
    /// from the proven root to this payment.
    pub light: HexBytes,
}

/// Request of `smt_getLink`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LinkQuery {
    /// The shard.
    pub shard: ShardWord,
    /// The shard's epoch in the earlier proof file.
    pub from: Decimal<u64>,
    /// The shard's epoch in the later proof file. It must be at least `from`.
    pub to: Decimal<u64>,
}

/// Reply of `smt_getLink`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Link {
    /// The link. Insert it into the later file after the first 326 bytes, for
    /// `smt-node light verify --after`. Empty if both epochs are the same.
    pub link: HexBytes,
}

/// Request of `smt_getHandOvers`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HandOversQuery {
    /// The shard.
    pub shard: ShardWord,
}

/// Reply of `smt_getHandOvers`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HandOvers {
    /// The canonical hand-overs from genesis on, oldest first; none if the committee of genesis is
    /// still in office.
    pub hand_overs: Vec<HexBytes>,
}
