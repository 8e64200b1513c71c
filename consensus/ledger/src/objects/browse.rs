//! Read-only listings of the live state: its objects, and their entries and scheduled calls.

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
    /// The largest number of entries to return.
    pub count: usize,
    /// The approximate size limit of the page, in bytes. The last entry may exceed it.
    pub bytes: usize,
}

/// A call that an object has scheduled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScheduledCall {
    /// The number that `schedule` has returned.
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
    /// Returns the [`instance`](Self::instance) of each object, in the order of addresses.
    pub fn instances(&self) -> impl Iterator<Item = (Address, Instance)> {
        let rows = self.states.with_prefix(full_key(&self.registry, &records::key("object", &[])));
        rows.filter_map(|(key, value)| Some((Address(*key.last_chunk()?), decode(value)?)))
    }

    /// Passes an object's description to `read`, which avoids copying the long description. Returns
    /// `None` if there is no such object.
    pub fn with_description<T>(
        &self,
        object: &Address,
        read: impl FnOnce(&Description) -> T,
    ) -> Option<T> {
        match self.instance(object).filter(|instance| !instance.is_removed()) {
            Some(instance) => Some(read(&self.module(&instance.program)?.description)),
            None => Some(read(&serde_json::from_str(&self.description(object)?).ok()?)),
        }
    }

    /// Returns the entries of an object's own state that follow the key `after`, up to about
    /// `bytes` bytes.
    #[must_use]
    pub fn entries(&self, object: &Address, after: &[u8], bytes: usize) -> Vec<StateEntry> {
        self.select(
            object,
            Selection { prefix: &[], after, is_descending: false, count: usize::MAX, bytes },
        )
    }

    /// A page of an object's own state.
    #[must_use]
    pub fn select(&self, object: &Address, selection: Selection<'_>) -> Vec<StateEntry> {
        let prefix = full_key(object, selection.prefix);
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

    /// An object's pending messages with their numbers, oldest first.
    pub fn pending_messages(&self, object: &Address) -> impl Iterator<Item = (Seq, Pending)> {
        pending::all(&self.states, object)
    }

    /// An object's scheduled calls, soonest first.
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
