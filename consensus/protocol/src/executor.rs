//! The jobs by which programs run outside the core thread, so that payments never wait for them
//! (protocol.md 9.4).
//!
//! A replica emits a [`Job`], which consists of final log entries and a copy of the objects'
//! current state. The *executor*, which in a node is the programs thread, runs the job and passes
//! the [`Results`] back to the replica as an input. A replica has one job outstanding at a time,
//! and ignores the results of any other job.

use crate::ports::{Executed, ObjectChanges, Ran, Runner, Write};
use crate::stored;
use smt_types::Epoch;
use smt_types::log::Entry;
use smt_types::operation::Outputs;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

/// Identifies a job. Jobs with the same id have the same results, even across restarts, because the
/// log determines the entries and the cuts determine the incoming messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JobId {
    /// The newest cut that the job's copy of the state includes.
    pub epoch: Epoch,
    /// The position of the job's first entry.
    pub first: u64,
    /// The position of the job's last entry.
    pub last: u64,
}

/// Final entries, and the objects to run them on.
#[derive(Clone)]
pub struct Job {
    pub(crate) id: JobId,
    pub(crate) runner: Arc<dyn Runner>,
    pub(crate) entries: Vec<Arc<Entry>>,
}

/// The results of a job. They may cover only its first entries.
#[derive(Clone)]
pub struct Results {
    pub(crate) id: JobId,
    pub(crate) entries: Vec<(Arc<Entry>, Executed)>,
    /// The writes that store the outcomes of the entries.
    pub(crate) writes: Vec<Write>,
    /// The changes to the objects, which the replica applies to its ledger.
    pub(crate) objects: ObjectChanges,
}

impl Job {
    /// Returns the job's id.
    #[must_use]
    pub fn id(&self) -> JobId {
        self.id
    }

    /// Runs the first entry, and further ones until a few milliseconds' worth of fuel is used. This
    /// is a pure function.
    #[must_use]
    pub fn run(&self) -> Results {
        let (executed, objects) = self.runner.run(&self.entries);
        let mut writes = Vec::new();
        for Ran { ordinal, id, outcome, outputs } in
            executed.iter().flat_map(|executed| &executed.ran)
        {
            writes.push(stored::OUTCOMES.put_pair(*id, ordinal, outcome));
            writes.extend(stored::put_cause(outputs, *id));
            if *outputs != Outputs::default() {
                writes.push(stored::OUTPUTS.put(*id, outputs));
            }
        }
        // Index the operations by the objects that they have called, directly or through a program.
        // Also index the first operation of each lane, because `verdicts.rs` looks calls up by
        // their lane.
        for (entry, executed) in self.entries.iter().zip(&executed) {
            let mut ordinals: BTreeMap<_, Vec<u64>> = BTreeMap::new();
            for (ran, item) in executed.with_items(entry) {
                writes.extend(stored::put_first_attempt(item, ran.id));
                for object in item
                    .object()
                    .into_iter()
                    .chain(ran.outputs.calls.iter().map(|call| call.object))
                {
                    ordinals.entry(object).or_default().push(ran.ordinal);
                }
            }
            for (object, ordinals) in ordinals {
                let key = (object, entry.signed.header.position);
                writes.push(stored::OBJECT_LOG.put(key, &ordinals));
            }
        }
        Results {
            id: self.id,
            entries: self.entries.iter().cloned().zip(executed).collect(),
            writes,
            objects,
        }
    }
}

impl Results {
    /// Returns the entries that have run, each with its results.
    #[must_use]
    pub fn entries(&self) -> &[(Arc<Entry>, Executed)] {
        &self.entries
    }
}

impl PartialEq for Job {
    fn eq(&self, other: &Job) -> bool {
        self.id == other.id
    }
}

impl fmt::Debug for Job {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.id.fmt(formatter)
    }
}

impl fmt::Debug for Results {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} entries of {:?}", self.entries.len(), self.id)
    }
}
