//! The RPC types for clients that track many payments at once, such as load generators: looking up
//! payments by their ids, subscribing to the stages that payments reach, and reading the node's
//! counters.

use super::{Stage, Transaction};
use crate::wire::{Decimal, Hex32};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};
use std::sync::Arc;

/// Maximum number of ids in one `smt_getTransactions`.
pub const IDS_PER_CALL_MAX: usize = 1_024;

/// Request of `smt_getTransactions`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ByIds {
    /// Ids of 1 to 1024 payments.
    pub ids: Vec<Hex32>,
}

/// Reply of `smt_getTransactions`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Transactions {
    /// One record per id, in the order of the request; null if the payer is not in this node's
    /// shard, or the payment is unknown there. Payments of epochs before `first_epoch` of
    /// `smt_nodeInfo` may be deleted.
    pub transactions: Vec<Option<Transaction>>,
}

/// Number of payments refused for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RefusedCount {
    /// The error kind.
    pub kind: String,
    /// The number of payments refused for this reason since the process started.
    pub count: Decimal<u64>,
}

/// Reply of `smt_getCounters`, for this replica alone. Totals count from the start of the process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Counters {
    /// Writes to the store with a sync.
    pub synced_commits: Decimal<u64>,
    /// Writes to the store without a sync.
    pub buffered_commits: Decimal<u64>,
    /// Bytes written to the store's log and index.
    pub bytes_written: Decimal<u64>,
    /// Payments waiting for the next batches of this gateway.
    pub pool: Decimal<u64>,
    /// Batches of the shard that are not settled yet.
    pub live_batches: Decimal<u64>,
    /// Payments in the batches that are not settled yet.
    pub live_payments: Decimal<u64>,
    /// Slots (payer and seq) for which two different payments are known.
    pub contested_slots: Decimal<u64>,
    /// Payments of this shard received here, including forwarded ones.
    pub payments_received: Decimal<u64>,
    /// The received payments that were refused, by error kind. Kinds without refusals are left out.
    pub payments_refused: Vec<RefusedCount>,
    /// The number of received payments that the node's core thread has not answered yet, at
    /// most 16384.
    pub waiting: Decimal<u64>,
    /// The waiting payments whose signatures are not verified yet.
    pub unchecked: Decimal<u64>,
}

/// Event of topic `stages`: payments have reached a stage at this replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StagesEvent {
    /// The stage.
    pub stage: Stage,
    /// For `snapshotted`, `credited` and `void`, the epoch of the cut. For `final`, the epoch in
    /// which the payments are final. Otherwise null.
    pub epoch: Option<Decimal<u64>>,
    /// Ids of the payments, at most 1024.
    pub ids: Vec<Hex32>,
}

/// A [`StagesEvent`] as JSON text, encoded once for all subscribers.
#[derive(Clone, Debug)]
pub struct StagesText(Arc<RawValue>);

impl StagesText {
    /// Encodes an event.
    #[must_use]
    pub fn new(event: &StagesEvent) -> StagesText {
        let text = to_raw_value(event).unwrap_or_else(|_| RawValue::NULL.to_owned());
        StagesText(Arc::from(text))
    }

    /// Decodes the event.
    ///
    /// # Errors
    /// The text is not a valid `StagesEvent`.
    pub fn read(&self) -> Result<StagesEvent, serde_json::Error> {
        serde_json::from_str(self.0.get())
    }

    /// Returns the length of the JSON text, in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.0.get().len()
    }
}

impl PartialEq for StagesText {
    fn eq(&self, other: &Self) -> bool {
        self.0.get() == other.0.get()
    }
}
impl Eq for StagesText {}

impl Serialize for StagesText {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for StagesText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(StagesText::new(&StagesEvent::deserialize(deserializer)?))
    }
}
