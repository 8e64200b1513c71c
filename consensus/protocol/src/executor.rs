//! Programs run outside the core, so that payments never wait for them (protocol.md 9.4).
//!
//! The core hands its driver a [`Job`]: a copy of the live objects, and final entries. The driver
//! runs it on any thread and returns the [`Results`] as an input. A replica has one job out at a
//! time, and ignores results that it does not wait for.

use crate::ports::{Column, Executed, ObjectChanges, Ran, Runner, Write};
use crate::stored;
use smt_types::Epoch;
use smt_types::log::Entry;
use smt_types::operation::Notes;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

/// Determines a job's results, whichever life of a replica has made it: the log decides the
/// entries, and the cuts the arrivals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JobId {
    /// The newest cut that the copy has seen.
    pub epoch: Epoch,
    /// Position of the first entry.
    pub first: u64,
    /// Position of the last one.
    pub last: u64,
}

/// Final entries, and the objects to run them on.
#[derive(Clone)]
pub struct Job {
    pub(crate) id: JobId,
    pub(crate) runner: Arc<dyn Runner>,
    pub(crate) entries: Vec<Arc<Entry>>,
}

/// What the first entries of a job have done.
#[derive(Clone)]
pub struct Results {
    pub(crate) id: JobId,
    pub(crate) entries: Vec<(Arc<Entry>, Executed)>,
    /// The rows of their outcomes.
    pub(crate) writes: Vec<Write>,
    pub(crate) objects: ObjectChanges,
}

impl Job {
    /// Which job this is.
    #[must_use]
    pub fn id(&self) -> JobId {
        self.id
    }

    /// Runs the first entry, and further ones while that takes no more than some milliseconds'
    /// fuel. A pure function.
    #[must_use]
    pub fn run(&self) -> Results {
        let (executed, objects) = self.runner.run(&self.entries);
        let mut writes = Vec::new();
        for Ran { ordinal, id, outcome, notes } in
            executed.iter().flat_map(|executed| &executed.ran)
        {
            writes.push(stored::put(Column::Outcome, id.0.0.to_vec(), &(ordinal, outcome)));
            if *notes != Notes::default() {
                writes.push(stored::put(Column::Outcome, stored::notes_key(id), notes));
            }
        }
        for (entry, executed) in self.entries.iter().zip(&executed) {
            let mut ordinals: BTreeMap<_, Vec<u64>> = BTreeMap::new();
            for (ran, item) in executed.with_items(entry) {
                for object in
                    item.object().into_iter().chain(ran.notes.calls.iter().map(|call| call.object))
                {
                    ordinals.entry(object).or_default().push(ran.ordinal);
                }
            }
            let key = |object| stored::object_log_key(object, entry.signed.header.position);
            writes.extend(
                ordinals.iter().map(|(object, ordinals)| {
                    stored::put(Column::ObjectLog, key(object), ordinals)
                }),
            );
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
    /// The entries that have run, and what came of each.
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
