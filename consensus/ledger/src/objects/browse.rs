//! Read-only listings of a shard's objects and their [entries](super::StateEntry), with which
//! clients inspect objects without calling them.

use super::description::Description;
use super::instance::Instance;
use super::live::LiveObjects;
use super::pending::{self, Pending};
use super::queue::{self, Head, Queued, Source};
use super::records;
use super::state::{StateEntry, after_all, before_own, decode, full_key};
use smt_types::{Address, Seq};

/// Selects one page of an object's entries.
#[derive(Clone, Copy, Debug)]
pub struct Selection<'a> {
    /// The prefix that the entries' keys must have.
    pub prefix: &'a [u8],
    /// The last key of the previous page; empty for the first page.
    pub after: &'a [u8],
    /// Whether the greatest key comes first.
    pub is_descending: bool,
    /// The maximum number of entries to return.
    pub count: usize,
    /// The approximate size limit of the page, in bytes. The last entry may exceed it.
    pub bytes: usize,
}

/// A call that an object has scheduled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScheduledCall {
    /// The call's id, which the program received when it scheduled the call.
    pub call: u64,
    /// The id of the method to call.
    pub method: u32,
    /// The encoded arguments.
    pub arguments: Vec<u8>,
    /// The time of the next run, in microseconds since 1970.
    pub time_us: u64,
    /// The period in microseconds, or 0 if the call runs once.
    pub every_us: u64,
    /// The number of consecutive runs that have failed.
    pub failures: u32,
}

impl LiveObjects {
    /// Iterates over the objects that the registry has created, in the order of their addresses.
    /// Each comes with its [`instance`](Self::instance), the record of its program and owner.
    pub fn instances(&self) -> impl Iterator<Item = (Address, Instance)> {
        let rows = self.states.with_prefix(full_key(&self.registry, &records::key("object", &[])));
        rows.filter_map(|(key, value)| Some((Address(*key.last_chunk()?), decode(value)?)))
    }

    /// Passes the description of an object's fields, methods and events to `read`. The callback
    /// avoids a copy of the description, which can be large. Returns `None` if there is no such
    /// object.
    pub fn with_description<T>(
        &self,
        object: &Address,
        read: impl FnOnce(&Description) -> T,
    ) -> Option<T> {
        match self.instance(object).filter(|instance| !instance.is_removed()) {
            Some(instance) => Some(read(&self.module(&instance.program)?.description)),
            // A built-in object has no compiled module, so parse its description from JSON.
            None => Some(read(&serde_json::from_str(&self.description(object)?).ok()?)),
        }
    }

    /// Returns an object's entries that follow the key `after`, up to about `bytes` bytes.
    #[must_use]
    pub fn entries(&self, object: &Address, after: &[u8], bytes: usize) -> Vec<StateEntry> {
        self.select(
            object,
            Selection { prefix: &[], after, is_descending: false, count: usize::MAX, bytes },
        )
    }

    /// Returns the page of an object's entries that `selection` describes. The returned keys do not
    /// include the object's address.
    #[must_use]
    pub fn select(&self, object: &Address, selection: Selection<'_>) -> Vec<StateEntry> {
        let prefix = full_key(object, selection.prefix);
        // Appending a zero byte gives the next possible key. The keys up to `before_own` hold the
        // ledger's bookkeeping for the object, and are left out.
        let successor = |key: Vec<u8>| [key, vec![0]].concat();
        let mut range = successor(before_own(&object.0)).max(prefix.clone())..after_all(&prefix);
        match selection.after {
            [] => {}
            after if selection.is_descending => range.end = range.end.min(full_key(object, after)),
            after => range.start = range.start.max(successor(full_key(object, after))),
        }
        let rows: &mut dyn Iterator<Item = _> = if selection.is_descending {
            &mut self.states.before(&range.end)
        } else {
            &mut self.states.starting_at(&range.start)
        };
        let (mut entries, mut bytes) = (Vec::new(), 0usize);
        for (mut key, value) in rows.take(selection.count) {
            if !range.contains(&key) || bytes >= selection.bytes {
                break;
            }
            let own = key.split_off(object.0.len());
            bytes = bytes.saturating_add(own.len()).saturating_add(value.len());
            entries.push((own, value.to_vec()));
        }
        entries
    }

    /// Iterates over the messages that an object has sent and whose replies it has not processed
    /// yet. They come with their numbers, oldest first.
    pub fn pending_messages(&self, object: &Address) -> impl Iterator<Item = (Seq, Pending)> {
        pending::all(&self.states, object)
    }

    /// Returns an object's scheduled calls, soonest first.
    pub fn scheduled_calls(&self, object: &Address) -> impl Iterator<Item = ScheduledCall> {
        queue::scheduled(&self.states, object).filter_map(
            |Queued { head: Head { time_us, call, .. }, source }| match source {
                Source::Schedule { method, arguments, every_us, failures } => {
                    Some(ScheduledCall { call, method, arguments, time_us, every_us, failures })
                }
                Source::Message(_) | Source::Reply(_) => None,
            },
        )
    }
}
