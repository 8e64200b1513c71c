//! The seats of a shard, and the changes that its operators approve.

use crate::wire::{Decimal, Hex32, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smt_types::Budgets;

/// A change of a shard: `replica` and `key`, or `rules`, or `budgets`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Change {
    /// The seat that gets new keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replica: Option<u8>,
    /// Its new ed25519 key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<Hex32>,
    /// The new rules.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rules: Option<u16>,
    /// The new budgets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub budgets: Option<BudgetsInfo>,
}

/// What all objects of a shard may use together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BudgetsInfo {
    /// How often the budgets have been changed; 0 for those of the genesis.
    pub number: u32,
    /// The fuel that they may use in a second.
    pub fuel_per_second: Decimal<u64>,
    /// The bytes that their calls may store in a second.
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
    /// Its index.
    pub replica: u8,
    /// Its ed25519 key.
    pub key: Hex32,
    /// Its operator's name in this node's address book. Absent once the seat has new keys, because
    /// the book describes the genesis.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operator: Option<String>,
    /// The first epoch of that key.
    pub since: Decimal<u64>,
    /// Its earlier keys, the oldest first. They can never be used again.
    pub former: Vec<Hex32>,
    /// The changes that its newest report approves.
    pub approves: Vec<Change>,
    /// The kinds of evidence that this node has against the seat, under any of its keys.
    pub evidence: Vec<String>,
    /// Whether it has signed within the last 10 seconds, or five epochs if those are longer. Absent
    /// at a follower, which cannot tell.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signs: Option<bool>,
    /// Milliseconds since this node last got a report that the seat has signed. Absent if it has
    /// got none under this committee since its start. A seat signs once an epoch, and repeats that
    /// while its shard lacks a quorum.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub silent_ms: Option<Decimal<u64>>,
}

/// An approval of this node's operator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OwnApproval {
    /// The change.
    pub change: Change,
    /// The epoch in which it expires.
    pub lapses: Decimal<u64>,
    /// A readable explanation of why this node's reports do not include it yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waits: Option<String>,
}

/// A node that is waiting to take a seat with its keys. Any node can be a candidate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SeatCandidate {
    /// The seat.
    pub replica: u8,
    /// Its ed25519 key.
    pub key: Hex32,
    /// The newest cut that it claims to have.
    pub epoch: Decimal<u64>,
}

/// Reply of `smt_getSeats`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Seats {
    /// This node's shard.
    pub shard: ShardWord,
    /// Its newest cut.
    pub epoch: Decimal<u64>,
    /// The first epoch of its committee.
    pub since: Decimal<u64>,
    /// Its rules.
    pub rules: u16,
    /// The newest rules that this node's release knows.
    pub rules_known: u16,
    /// Its budgets.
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
