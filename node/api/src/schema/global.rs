//! Proofs of the global state, and of changes of committees.

use crate::wire::{Decimal, HexBytes, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Request of `smt_getGlobalProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GlobalProofQuery {
    /// Whether to send the proven headers as well.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub headers: Option<bool>,
}

/// Reply of `smt_getGlobalProof`: the newest proof this node has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GlobalProof {
    /// Number of the proof; 0 is the proof of the genesis.
    pub number: Decimal<u64>,
    /// Smallest shard epoch of the proven cut.
    pub epoch: Decimal<u64>,
    /// A proof file of 325 bytes. `smt-node light verify` needs only this and the genesis hash. It can tell the proof's date only if the
    /// byte 4 and all `headers` are appended.
    pub bundle: HexBytes,
    /// The headers of the proven cut, in shard order, without signatures. The next proof starts from them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub headers: Option<Vec<HexBytes>>,
}

/// Reply of `smt_getProofStatus`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ProofStatus {
    /// Why this node has no proof, for people; absent if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Number of its newest proof.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub number: Option<Decimal<u64>>,
    /// Time of the oldest header in that proof, microseconds since 1970. Absent while that is a header of the genesis.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_us: Option<Decimal<u64>>,
    /// Proofs that it has accepted from provers since its start. Those from other replicas do not count.
    pub submitted: Decimal<u64>,
    /// When it has accepted the last of them, microseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub submitted_us: Option<Decimal<u64>>,
}

/// Request of `smt_submitGlobalProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SubmitGlobalProof {
    /// State and proof.
    pub bundle: HexBytes,
    /// The headers of the proven cut, in shard order, without signatures.
    pub headers: Vec<HexBytes>,
}

/// Reply of `smt_submitGlobalProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TakenGlobalProof {
    /// Whether this is now the node's newest proof. It is not if, compared with the node's proof, it advances no shard or is older for some shard.
    pub newest: bool,
}

/// Reply of `smt_getPaymentProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PaymentProof {
    /// Number of the proof; 0 is the proof of the genesis.
    pub number: Decimal<u64>,
    /// Epoch of the cut of the payer's shard that has the payment.
    pub epoch: Decimal<u64>,
    /// The newest global proof with this payment's path from the proven root, at most 4 KB: a file for `smt-node light verify`.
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
    /// Its epoch in the later one; at least `from`.
    pub to: Decimal<u64>,
}

/// Reply of `smt_getLink`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Link {
    /// The link. Insert it into the later file after the first 325 bytes, for `smt-node light verify --after`. Empty if
    /// both epochs are the same.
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
    /// The canonical hand-overs from genesis on, oldest first; none if the committee of genesis still serves.
    pub hand_overs: Vec<HexBytes>,
}
