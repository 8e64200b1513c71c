//! Runs log entries on a copy of the live state, and prepares their results for the core thread.
//!
//! A job is one group of consecutive entries that the core thread hands to the programs thread.

use super::live::{Done, LiveObjects};
use super::state::{Bytes, Changes};
use smt_consensus::ports::{Executed, ObjectChanges, Ran, Runner};
use smt_trie::Key;
use smt_types::Amount;
use smt_types::credit::Credit;
use smt_types::log::Entry;
use smt_types::proof::Record;
use std::sync::Arc;

/// A job starts no further log entry once it has used this much fuel. This bounds how long clients
/// wait for the results of the job's first entries.
const JOB_FUEL: u64 = 5_000_000;

/// A job starts no further log entry once its answers and events have this many bytes. This bounds
/// how much the core thread must store in one step.
const JOB_BYTES: usize = 1 << 20;

/// The results of one log entry, which are kept until a cut includes it.
#[derive(Clone, Debug)]
pub(super) struct Run {
    pub(super) position: u64,
    pub(super) changes: Changes,
    pub(super) sent: Vec<Credit>,
    pub(super) gas_fees: Amount,
    /// For each of the entry's operations, the key under which the shard's history commits to its
    /// outcome.
    pub(super) operations: Vec<Key>,
}

/// The results of a job. This is the concrete type inside [`ObjectChanges`].
#[derive(Clone, Debug)]
pub(super) struct Runs {
    pub(super) live: LiveObjects,
    pub(super) runs: Vec<Run>,
}

impl Run {
    /// Collects the results of an entry. `live` is the state after the entry.
    fn of(live: &LiveObjects, done: &Done) -> Run {
        let with_value = |key: &Bytes| (key.clone(), live.states.get_shared(key));
        let key = |ran: &Ran| {
            Record::of_operation(ran.id, ran.ordinal, &ran.outcome, &ran.outputs.events).key()
        };
        Run {
            position: live.ran,
            changes: done.changed.iter().map(with_value).collect(),
            sent: done.ran.iter().flat_map(|ran| ran.outputs.sent.clone()).collect(),
            gas_fees: done.gas_fees,
            operations: done.ran.iter().map(key).collect(),
        }
    }
}

/// A copy of the live state that the core thread has lent to the programs thread.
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
    borsh::object_length(&(ran.id, &ran.outcome, &ran.outputs)).unwrap_or(usize::MAX)
}
