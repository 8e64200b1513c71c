//! Counts the operations that have run in each [step](super::STEP_US), and keeps the newest ones.

use super::steps::{Steps, step_starts};
use smt_api::schema::LISTED_MAX;
use smt_consensus::ports::{Executed, Ran};
use smt_types::log::{Entry, Item};
use smt_types::{Address, OperationId};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Maximum number of objects that get their own counter in one step. Objects that first appear
/// after the limit is reached get none. That rarely affects a busy object, which appears early.
const OBJECTS_MAX: usize = 1_024;

/// An operation that has run.
#[derive(Clone, Copy, Debug)]
pub struct RanOperation {
    /// Its id.
    pub id: OperationId,
    /// Its object.
    pub object: Address,
    /// Its number in the log.
    pub ordinal: u64,
    /// Its method.
    pub method: u32,
    /// The account that signed the operation, or that sent the payment or message.
    pub caller: Option<Address>,
    /// The timestamp of the operation's log entry, in microseconds since 1970.
    pub time_us: u64,
    /// Whether it has failed.
    pub has_failed: bool,
}

impl RanOperation {
    /// Summarises a log item, or returns `None` if it called no method.
    fn of(ran: &Ran, item: &Item, time_us: u64) -> Option<RanOperation> {
        let (method, caller) = match item.signed() {
            Some(signed) => (signed.operation.method, Some(signed.operation.caller.address())),
            None => ran
                .outputs
                .due
                .as_ref()
                .map(|due| (due.method, due.credit.as_ref().map(|credit| credit.payer)))?,
        };
        let (object, has_failed) = (item.object()?, ran.outcome.is_err());
        Some(RanOperation {
            id: ran.id,
            object,
            ordinal: ran.ordinal,
            method,
            caller,
            time_us,
            has_failed,
        })
    }
}

/// The totals of the operations in one step. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub struct OperationStep {
    /// The number of operations.
    pub count: u64,
    /// The fuel that the log's items have taken from the shard's budget.
    pub fuel: u64,
    /// The bytes that the log's items have taken from the shard's budget.
    pub bytes: u64,
    /// The number of operations per object.
    pub objects: Arc<BTreeMap<Address, u64>>,
}

/// The newest operations, and how many there were.
#[derive(Debug, Default)]
pub struct RecentOperations {
    /// The log position of the last recorded entry. It filters duplicates, because an entry can run
    /// twice if the replica's state is replaced.
    position: u64,
    newest: VecDeque<RanOperation>,
    steps: Steps<OperationStep>,
}

impl RecentOperations {
    /// Returns the latest operations, newest first.
    #[must_use]
    pub fn newest(&self) -> Vec<RanOperation> {
        self.newest.iter().copied().collect()
    }

    /// Returns the totals of the step that contains `time_us`.
    #[must_use]
    pub fn step(&self, time_us: u64) -> OperationStep {
        self.steps.get(time_us).cloned().unwrap_or_default()
    }

    /// Returns the totals of the recent steps up to `now_us`, oldest first.
    #[must_use]
    pub fn steps(&self, now_us: u64) -> Vec<OperationStep> {
        step_starts(now_us).map(|start| self.step(start)).collect()
    }

    /// Records the operations of a log entry that has run. They are counted at the entry's
    /// timestamp, so a replica that is catching up shows no false peak. A timestamp in the future
    /// is clamped to `now_us`.
    pub(crate) fn record(&mut self, entry: &Entry, executed: &Executed, now_us: u64) {
        let (position, time_us) =
            (entry.signed.header.position, entry.signed.header.dense.time_us.min(now_us));
        if position <= self.position {
            return;
        }
        self.position = position;
        let step = self.steps.entry(time_us);
        for used in &executed.used {
            step.fuel = step.fuel.saturating_add(used.cost.fuel);
            step.bytes = step.bytes.saturating_add(used.cost.bytes);
        }
        let objects = Arc::make_mut(&mut step.objects);
        for operation in executed
            .with_items(entry)
            .filter_map(|(ran, item)| RanOperation::of(ran, item, time_us))
        {
            step.count = step.count.saturating_add(1);
            if objects.len() < OBJECTS_MAX || objects.contains_key(&operation.object) {
                let count = objects.entry(operation.object).or_default();
                *count = count.saturating_add(1);
            }
            self.newest.push_front(operation);
            self.newest.truncate(LISTED_MAX);
        }
    }
}
