//! The reply of `smt_getSeats`: the seats of a shard, and the changes that their operators approve.

use crate::wire::{Decimal, Hex32, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smt_types::Budgets;

/// A change of a shard's seats, rules or budgets. It has either `replica` and `key`, or `rules`, or
/// `budgets`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Change {
    /// The seat that gets new keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replica: Option<u8>,
    /// The seat's new ed25519 key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<Hex32>,
    /// The new rules.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rules: Option<u16>,
    /// The new budgets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub budgets: Option<BudgetsInfo>,
    /// The plan of the restart for which the shard ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end: Option<Hex32>,
}

/// What all objects of a shard may use together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BudgetsInfo {
    /// How many times the budgets have been changed; 0 for those of the genesis.
    pub number: u32,
    /// The fuel that all objects may use per second.
    pub fuel_per_second: Decimal<u64>,
    /// The bytes that all objects may store per second.
    pub bytes_per_second: Decimal<u64>,
}

impl From<Budgets> for BudgetsInfo {
    fn from(Budgets { number, fuel_per_second, bytes_per_second }: Budgets) -> BudgetsInfo {
        BudgetsInfo {
            number,
            fuel_per_second: Decimal(fuel_per_second),
            bytes_per_second: Decimal(bytes_per_second),
        }
    }
}

impl From<BudgetsInfo> for Budgets {
    fn from(BudgetsInfo { number, fuel_per_second, bytes_per_second }: BudgetsInfo) -> Budgets {
        Budgets { number, fuel_per_second: fuel_per_second.0, bytes_per_second: bytes_per_second.0 }
    }
}

/// A seat of a committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Seat {
    /// The seat's index in the committee.
    pub replica: u8,
    /// The seat's ed25519 key.
    pub key: Hex32,
    /// The name of the seat's operator in this node's address book. Absent once the seat has new
    /// keys, because the address book describes the genesis.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operator: Option<String>,
    /// The first epoch in which the seat had its current key.
    pub since: Decimal<u64>,
    /// The seat's earlier keys, oldest first. They can never be used again.
    pub former: Vec<Hex32>,
    /// The changes that the seat's newest report approves.
    pub approves: Vec<Change>,
    /// The kinds of evidence that this node has against the seat, under any of its keys.
    pub evidence: Vec<String>,
    /// Whether the seat has signed within the last 10 seconds, or the last five epochs if that is
    /// longer. Absent at a follower, which cannot tell.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signs: Option<bool>,
    /// Milliseconds since this node last received a report that the seat has signed. Absent if the
    /// node has received none under the current committee since it started. A seat signs one report
    /// per epoch, and repeats it while its shard lacks a quorum.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub silent_ms: Option<Decimal<u64>>,
}

/// A change that this node's operator has approved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OwnApproval {
    /// The change.
    pub change: Change,
    /// The epoch in which the approval expires.
    pub lapses: Decimal<u64>,
    /// Why this node's reports do not include the approval yet, in human-readable form.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waits: Option<String>,
}

/// A node that is waiting to take a seat with its keys. Any node can be a candidate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SeatCandidate {
    /// The seat that the candidate wants to take.
    pub replica: u8,
    /// The candidate's ed25519 key.
    pub key: Hex32,
    /// The epoch of the newest cut that the candidate claims to have.
    pub epoch: Decimal<u64>,
}

/// Reply of `smt_getSeats`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Seats {
    /// This node's shard.
    pub shard: ShardWord,
    /// The epoch of the shard's newest cut.
    pub epoch: Decimal<u64>,
    /// The first epoch of the shard's current committee.
    pub since: Decimal<u64>,
    /// Whether the shard has ended for a restart.
    pub ended: bool,
    /// The shard's current rules.
    pub rules: u16,
    /// The newest rules that this node's release knows.
    pub rules_known: u16,
    /// The shard's current budgets.
    pub budgets: BudgetsInfo,
    /// The seats.
    pub seats: Vec<Seat>,
    /// What this node's operator has approved.
    pub approvals: Vec<OwnApproval>,
    /// The candidates that this node has received a message from in the last few seconds; at
    /// most 16.
    pub candidates: Vec<SeatCandidate>,
    /// The change that the newest cut has announced. The next cut applies it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub announced: Option<Change>,
}
