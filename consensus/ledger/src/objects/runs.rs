//! Runs entries on a copy of the live state, on the executor's thread, and prepares all that the
//! core needs of them.

use super::live::{Done, LiveObjects};
use super::state::{Bytes, Changes};
use smt_consensus::ports::{Executed, ObjectChanges, Ran, Runner};
use smt_trie::Key;
use smt_types::Amount;
use smt_types::credit::Credit;
use smt_types::log::Entry;
use smt_types::proof::Record;
use std::sync::Arc;

/// Fuel after which a job begins no further entry, because clients wait for the first ones.
const JOB_FUEL: u64 = 5_000_000;

/// The same for bytes of answers and events, which the core stores in one step.
const JOB_BYTES: usize = 1 << 20;

/// What an entry of the log has done.
#[derive(Clone, Debug)]
pub(super) struct Run {
    pub(super) position: u64,
    pub(super) changes: Changes,
    /// Payments and messages of objects.
    pub(super) sent: Vec<Credit>,
    /// The price of the gas that it has spent.
    pub(super) gas_fees: Amount,
    /// The keys of its operations' records.
    pub(super) operations: Vec<Key>,
}

/// What a job has done: the content of [`ObjectChanges`].
#[derive(Clone, Debug)]
pub(super) struct Runs {
    /// The state after the last entry.
    pub(super) live: LiveObjects,
    pub(super) runs: Vec<Run>,
}

impl Run {
    /// `live`: the state after the entry.
    fn of(live: &LiveObjects, done: &Done) -> Run {
        let with_value = |key: &Bytes| (key.clone(), live.states.get_shared(key));
        let key = |ran: &Ran| {
            Record::of_operation(ran.id, ran.ordinal, &ran.outcome, &ran.notes.events).key()
        };
        Run {
            position: live.ran,
            changes: done.changed.iter().map(with_value).collect(),
            sent: done.ran.iter().flat_map(|ran| ran.notes.sent.clone()).collect(),
            gas_fees: done.gas_fees,
            operations: done.ran.iter().map(key).collect(),
        }
    }
}

/// A copy of the live state that the core has lent to the executor.
pub(super) struct Lent(pub(super) LiveObjects);

impl Runner for Lent {
    fn run(&self, entries: &[Arc<Entry>]) -> (Vec<Executed>, ObjectChanges) {
        let mut live = self.0.clone();
        let (mut ran, mut runs, mut fuel, mut bytes) = (Vec::new(), Vec::new(), 0u64, 0usize);
        for entry in entries {
            let done = live.run(entry);
            runs.push(Run::of(&live, &done));
            fuel = fuel.saturating_add(done.fuel);
            bytes = done.ran.iter().map(stored_bytes).fold(bytes, usize::saturating_add);
            ran.push(Executed { ran: done.ran, used: done.used });
            if fuel >= JOB_FUEL || bytes >= JOB_BYTES {
                break;
            }
        }
        (ran, Arc::new(Runs { live, runs }))
    }
}

fn stored_bytes(ran: &Ran) -> usize {
    borsh::object_length(&(ran.id, &ran.outcome, &ran.notes)).unwrap_or(usize::MAX)
}
