//! Lists what the live state has, for readers: its objects, and their entries and scheduled calls.

use super::description::Description;
use super::instance::Instance;
use super::live::LiveObjects;
use super::pending::{self, Pending};
use super::queue::{self, Head, Queued, Source};
use super::records;
use super::state::{StateEntry, before_own, behind_all, decode, full_key};
use smt_types::{Address, Seq};

/// Which entries of an object are wanted.
#[derive(Clone, Copy, Debug)]
pub struct Selection<'a> {
    /// What their keys begin with.
    pub prefix: &'a [u8],
    /// The last key of the previous page; empty for the first page.
    pub after: &'a [u8],
    /// Whether the greatest key comes first.
    pub is_descending: bool,
    /// Most entries.
    pub count: usize,
    /// Their bytes, about.
    pub bytes: usize,
}

/// A call that an object has scheduled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScheduledCall {
    /// The number that `schedule` has returned.
    pub call: u64,
    /// Its method.
    pub method: u32,
    /// Its arguments.
    pub arguments: Vec<u8>,
    /// When it runs next.
    pub time_us: u64,
    /// Its period; 0 if it runs once.
    pub every_us: u64,
    /// How often it has failed in a row.
    pub failures: u32,
}

impl LiveObjects {
    /// Each [`instance`](Self::instance), in the order of their addresses.
    pub fn instances(&self) -> impl Iterator<Item = (Address, Instance)> {
        let rows = self.states.with_prefix(full_key(&self.registry, &records::key("object", &[])));
        rows.filter_map(|(key, value)| Some((Address(*key.last_chunk()?), decode(value)?)))
    }

    /// Reads from an object's description, which is long, without copying it. `None` if there is no
    /// such object.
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

    /// Entries of an object's own state behind a key, up to about `bytes`.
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
        let mut range = successor(before_own(&object.0)).max(prefix.clone())..behind_all(&prefix);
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
