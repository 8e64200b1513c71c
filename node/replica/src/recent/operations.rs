//! Counts the operations that have run, and keeps the newest.

use super::steps::{Steps, step_starts};
use smt_api::schema::LISTED_MAX;
use smt_consensus::ports::{Executed, Ran};
use smt_types::log::{Entry, Item};
use smt_types::{Address, OperationId};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Most objects whose operations are counted in a step. A busy object is among the first that come.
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
    /// Who has signed, paid or sent it.
    pub caller: Option<Address>,
    /// The stamp of its entry.
    pub time_us: u64,
    /// Whether it has failed.
    pub has_failed: bool,
}

impl RanOperation {
    fn of(ran: &Ran, item: &Item, time_us: u64) -> Option<RanOperation> {
        let (method, caller) = match item.signed() {
            Some(signed) => (signed.operation.method, Some(signed.operation.caller.address())),
            None => ran
                .notes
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

/// The operations of a step. A copy is cheap.
#[derive(Clone, Debug, Default)]
pub struct OperationStep {
    /// Their number.
    pub count: u64,
    /// The fuel that the log's items have taken from the budget.
    pub fuel: u64,
    /// The bytes that they have taken.
    pub bytes: u64,
    /// Their number by object.
    pub objects: Arc<BTreeMap<Address, u64>>,
}

/// The newest operations, and how many there were.
#[derive(Debug, Default)]
pub struct RecentOperations {
    /// Position of the last entry. One can run twice if the replica's state is replaced.
    position: u64,
    newest: VecDeque<RanOperation>,
    steps: Steps<OperationStep>,
}

impl RecentOperations {
    /// The last operations, newest first.
    #[must_use]
    pub fn newest(&self) -> Vec<RanOperation> {
        self.newest.iter().copied().collect()
    }

    /// The step that has this time.
    #[must_use]
    pub fn step(&self, time_us: u64) -> OperationStep {
        self.steps.get(time_us).cloned().unwrap_or_default()
    }

    /// All steps of a series up to `now_us`.
    #[must_use]
    pub fn steps(&self, now_us: u64) -> Vec<OperationStep> {
        step_starts(now_us).map(|start| self.step(start)).collect()
    }

    /// An entry has run. It counts at its own time, so a replica that catches up shows no peak. If
    /// the shard's time is ahead, it counts now.
    pub(crate) fn note(&mut self, entry: &Entry, executed: &Executed, now_us: u64) {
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
