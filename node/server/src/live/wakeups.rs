//! Wakes those who wait for a change of certain keys of one shard.
//!
//! Single keys are indexed by themselves, and ranges by their object. So a write looks once at each
//! waiter that has read one of its keys, or a range of the same object. Other waiters cost nothing.

use crate::lock;
use smt_api::error::RpcError;
use smt_ledger::objects::{Journal, ReadSet};
use smt_types::Address;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex};
use tokio::sync::{Notify, oneshot};

/// A position up to which the keys have not changed, or why changes can no longer be followed.
type Woken = Result<u64, RpcError>;

#[derive(Clone, Default)]
pub(crate) struct Wakeups(Arc<Mutex<Table>>);

#[derive(Default)]
struct Table {
    /// No waiter's keys have changed up to its end.
    journal: Journal,
    waiters: BTreeMap<u64, (ReadSet, oneshot::Sender<Woken>)>,
    /// The hash of a key or an object, and a waiter.
    index: BTreeSet<(u64, u64)>,
    hasher: RandomState,
    issued: u64,
    has_feed: bool,
    /// Signals that the journal has grown.
    advanced: Arc<Notify>,
}

/// Dropping it ends the wait.
pub(crate) struct Waiter {
    wakeups: Wakeups,
    id: u64,
    since: u64,
    woken: oneshot::Receiver<Woken>,
}

/// Lets others check on a [`Waiter`].
pub(crate) struct Probe(Wakeups, u64);

fn object_of(key: &[u8]) -> &[u8] {
    key.get(..size_of::<Address>()).unwrap_or(key)
}

fn anchors(reads: &ReadSet) -> impl Iterator<Item = &[u8]> {
    reads
        .ranges()
        .iter()
        .map(|(first, last)| if first == last { first.as_slice() } else { object_of(first) })
}

impl Table {
    fn wake(&mut self, id: u64, woken: Woken) {
        let Some((reads, waiter)) = self.waiters.remove(&id) else { return };
        for anchor in anchors(&reads) {
            self.index.remove(&(self.hasher.hash_one(anchor), id));
        }
        // It may be gone.
        drop(waiter.send(woken));
    }

    fn wake_all(&mut self, woken: &Woken) {
        self.index.clear();
        std::mem::take(&mut self.waiters)
            .into_values()
            .for_each(|(_, waiter)| drop(waiter.send(woken.clone())));
    }

    fn readers(&self, keys: &BTreeSet<&[u8]>) -> BTreeSet<u64> {
        let anchors: BTreeSet<&[u8]> = keys.iter().flat_map(|key| [*key, object_of(key)]).collect();
        let hashes = anchors.into_iter().map(|anchor| self.hasher.hash_one(anchor));
        let mut near: BTreeSet<u64> = hashes
            .flat_map(|hash| self.index.range((hash, 0)..=(hash, u64::MAX)))
            .map(|(_, id)| *id)
            .collect();
        // Strangers choose both sizes, so the smaller side is searched in the larger.
        let has_read = |reads: &ReadSet| {
            if keys.len() < reads.ranges().len() {
                return keys.iter().any(|key| reads.contains(key));
            }
            let mut ranges = reads.ranges().iter();
            ranges.any(|(first, last)| {
                keys.range::<&[u8], _>(first.as_slice()..)
                    .next()
                    .is_some_and(|key| *key <= last.as_slice())
            })
        };
        near.retain(|id| self.waiters.get(id).is_some_and(|(reads, _)| has_read(reads)));
        near
    }
}

impl Wakeups {
    /// Waits for a change of `reads` after the position `since`. Calls `start_feed` unless a feed
    /// is running, which must then call [`Self::advance`] for as long as [`Self::wanted`] returns a
    /// journal.
    pub(crate) fn wait(&self, since: u64, reads: &ReadSet, start_feed: impl FnOnce()) -> Waiter {
        let (mut guard, (sender, woken)) = (lock(&self.0), oneshot::channel());
        let table = &mut *guard;
        table.issued = table.issued.wrapping_add(1);
        let id = table.issued;
        if table.journal.is_unchanged(since, reads) {
            table.index.extend(anchors(reads).map(|anchor| (table.hasher.hash_one(anchor), id)));
            table.waiters.insert(id, (reads.clone(), sender));
        }
        let had_feed = std::mem::replace(&mut table.has_feed, true);
        drop(guard);
        if !had_feed {
            start_feed();
        }
        Waiter { wakeups: self.clone(), id, since, woken }
    }

    /// The journal so far. `None` if nobody waits: then the feed must end.
    pub(crate) fn wanted(&self) -> Option<Journal> {
        let mut table = lock(&self.0);
        table.has_feed = !table.waiters.is_empty();
        table.has_feed.then(|| table.journal.clone())
    }

    /// Wakes the waiters whose keys a newer journal lists. If it does not reach back far enough, as
    /// after a state sync, wakes all.
    pub(crate) fn advance(&self, journal: &Journal) {
        let mut table = lock(&self.0);
        let known = table.journal.end();
        if journal.end() <= known {
            return;
        }
        table.journal = journal.clone();
        table.advanced.notify_waiters();
        let Some(keys) = journal.since(known).filter(|_| !table.waiters.is_empty()) else {
            return table.wake_all(&Ok(known));
        };
        table.readers(&keys.collect()).into_iter().for_each(|id| table.wake(id, Ok(known)));
    }

    /// Fails all waiters, and forgets the journal, which a faulty replica may have invented.
    pub(crate) fn fail(&self, error: RpcError) {
        let mut table = lock(&self.0);
        table.journal = Journal::default();
        table.wake_all(&Err(error));
    }
}

impl Waiter {
    /// Returns when the keys may have changed.
    pub(crate) async fn changed(&mut self) -> Woken {
        // There is no sender if they had changed before the wait began.
        (&mut self.woken).await.unwrap_or(Ok(0)).map(|position| position.max(self.since))
    }

    pub(crate) fn probe(&self) -> Probe {
        Probe(self.wakeups.clone(), self.id)
    }
}

impl Probe {
    /// Whether the waiter still waits once the feed has reached `position`. If so, its keys have
    /// not changed up to there.
    pub(crate) async fn waits_at(&self, position: u64) -> bool {
        loop {
            let advanced = match &*lock(&self.0.0) {
                table if !table.waiters.contains_key(&self.1) => return false,
                table if table.journal.end() >= position => return true,
                table => table.advanced.clone().notified_owned(),
            };
            advanced.await;
        }
    }
}

impl Drop for Waiter {
    fn drop(&mut self) {
        self.woken.close();
        lock(&self.wakeups.0).wake(self.id, Ok(self.since));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;

    fn key(object: u8, row: u8) -> Vec<u8> {
        [&[object; 32][..], &[row]].concat()
    }

    fn wait(wakeups: &Wakeups, since: u64, (object, first, last): (u8, u8, u8)) -> Waiter {
        wakeups.wait(since, &ReadSet::new(vec![(key(object, first), key(object, last))]), || ())
    }

    #[test]
    fn write_wakes_only_those_who_have_read_its_key_even_if_they_come_late() {
        let (wakeups, mut journal) = (Wakeups::default(), Journal::default());
        let ranges = [(1, 5, 5), (1, 4, 6), (1, 6, 6), (1, 6, 9), (2, 0, 9)];
        let early = ranges.map(|range| wait(&wakeups, 0, range));
        for (position, changed) in [(1, key(3, 5)), (2, key(1, 5))] {
            journal.push(position, vec![changed]);
            wakeups.advance(&journal);
        }
        for waiters in [early, ranges.map(|range| wait(&wakeups, 1, range))] {
            let woken = waiters.map(|mut waiter| waiter.changed().now_or_never());
            assert_eq!(woken, [Some(Ok(1)), Some(Ok(1)), None, None, None]);
        }
        assert!(wakeups.wanted().is_none() && lock(&wakeups.0).index.is_empty());
    }

    #[test]
    fn probe_vouches_only_for_positions_that_the_feed_has_reached() {
        let (wakeups, mut journal) = (Wakeups::default(), Journal::default());
        let waiter = wait(&wakeups, 0, (1, 5, 5));
        for (position, changed, waits) in [(1, key(1, 4), true), (2, key(1, 5), false)] {
            let probe = waiter.probe();
            let mut asked = Box::pin(probe.waits_at(position));
            assert_eq!((&mut asked).now_or_never(), None);
            journal.push(position, vec![changed]);
            wakeups.advance(&journal);
            assert_eq!(asked.now_or_never(), Some(waits));
        }
    }

    #[test]
    fn state_sync_wakes_all() {
        let wakeups = Wakeups::default();
        let mut waiter = wait(&wakeups, 3, (1, 5, 5));
        wakeups.advance(&Journal::after(9));
        assert_eq!(waiter.changed().now_or_never(), Some(Ok(3)));
    }
}
