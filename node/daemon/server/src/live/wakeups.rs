//! Wakes the tasks that wait for a change of certain keys in one shard.
//!
//! A [feed](crate::feeds) passes in the shard's [`ChangeLog`].
//!
//! An index leads from a changed key to the waiters that may be affected: those that have read this
//! key, and those that have read any range of the same object. Only these waiters are checked, each
//! of them once.

use crate::lock;
use smt_api::error::RpcError;
use smt_ledger::objects::{ChangeLog, ReadSet};
use smt_types::Address;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex};
use tokio::sync::{Notify, oneshot};

/// What a woken waiter receives: a log position up to which its keys had not changed, or the reason
/// why changes can no longer be followed.
type Woken = Result<u64, RpcError>;

#[derive(Clone, Default)]
pub(crate) struct Wakeups(Arc<Mutex<Table>>);

#[derive(Default)]
struct Table {
    /// The newest change log from the feed. Up to its end, none of the current waiters' keys have
    /// changed.
    change_log: ChangeLog,
    waiters: BTreeMap<u64, (ReadSet, oneshot::Sender<Woken>)>,
    /// Pairs of the hash of a key or object, and the id of a waiter that has read it.
    index: BTreeSet<(u64, u64)>,
    hasher: RandomState,
    last_id: u64,
    has_feed: bool,
    advanced: Arc<Notify>,
}

/// A *waiter* waits for a change of the keys and key ranges that a getter has read. Dropping it
/// cancels the wait.
pub(crate) struct Waiter {
    wakeups: Wakeups,
    id: u64,
    /// The log position after which changes count.
    since: u64,
    woken: oneshot::Receiver<Woken>,
}

/// A handle with which other tasks can check whether a [`Waiter`] is still waiting.
pub(crate) struct Probe(Wakeups, u64);

fn object_of(key: &[u8]) -> &[u8] {
    key.get(..size_of::<Address>()).unwrap_or(key)
}

/// Returns the values under which a waiter for `reads` is indexed: each single key itself, and for
/// each range the address of its object.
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
        // The waiter may have been dropped already.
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
        let mut candidates: BTreeSet<u64> = hashes
            .flat_map(|hash| self.index.range((hash, 0)..=(hash, u64::MAX)))
            .map(|(_, id)| *id)
            .collect();
        // Untrusted users can make either set large, so iterate over the smaller one and search in
        // the larger.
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
        candidates.retain(|id| self.waiters.get(id).is_some_and(|(reads, _)| has_read(reads)));
        candidates
    }
}

impl Wakeups {
    /// Registers a wait for a change of `reads` after the log position `since`.
    ///
    /// If no feed is running, this calls `start_feed`. The new feed must then call
    /// [`Self::advance`] for as long as [`Self::wanted`] returns a change log.
    pub(crate) fn wait(&self, since: u64, reads: &ReadSet, start_feed: impl FnOnce()) -> Waiter {
        let (mut guard, (sender, woken)) = (lock(&self.0), oneshot::channel());
        let table = &mut *guard;
        table.last_id = table.last_id.wrapping_add(1);
        let id = table.last_id;
        if table.change_log.is_unchanged(since, reads) {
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

    /// Returns the change log known so far, for the feed to continue from. Returns `None` if nobody
    /// is waiting, and the feed must then end.
    pub(crate) fn wanted(&self) -> Option<ChangeLog> {
        let mut table = lock(&self.0);
        table.has_feed = !table.waiters.is_empty();
        table.has_feed.then(|| table.change_log.clone())
    }

    /// Adopts a newer change log, and wakes the waiters whose keys it lists as changed. If the
    /// change log does not reach back far enough, as after a state sync, all waiters are woken.
    pub(crate) fn advance(&self, change_log: &ChangeLog) {
        let mut table = lock(&self.0);
        let known = table.change_log.end();
        if change_log.end() <= known {
            return;
        }
        table.change_log = change_log.clone();
        table.advanced.notify_waiters();
        let Some(keys) = change_log.since(known).filter(|_| !table.waiters.is_empty()) else {
            return table.wake_all(&Ok(known));
        };
        table.readers(&keys.collect()).into_iter().for_each(|id| table.wake(id, Ok(known)));
    }

    /// Fails all waiters when the feed has failed. Also forgets the change log, because the change
    /// log of another shard comes from a remote replica, which may be faulty.
    pub(crate) fn fail(&self, error: RpcError) {
        let mut table = lock(&self.0);
        table.change_log = ChangeLog::default();
        table.wake_all(&Err(error));
    }
}

impl Waiter {
    /// Returns when the keys may have changed.
    pub(crate) async fn changed(&mut self) -> Woken {
        // If the keys had already changed when the wait began, `wait` dropped the sender, so this
        // returns at once.
        (&mut self.woken).await.unwrap_or(Ok(0)).map(|position| position.max(self.since))
    }

    pub(crate) fn probe(&self) -> Probe {
        Probe(self.wakeups.clone(), self.id)
    }
}

impl Probe {
    /// Waits until the feed has reached `position`, and returns whether the waiter is still
    /// waiting. If it is, its keys have not changed up to that position.
    pub(crate) async fn waits_at(&self, position: u64) -> bool {
        loop {
            let advanced = match &*lock(&self.0.0) {
                table if !table.waiters.contains_key(&self.1) => return false,
                table if table.change_log.end() >= position => return true,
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
        let (wakeups, mut change_log) = (Wakeups::default(), ChangeLog::default());
        let ranges = [(1, 5, 5), (1, 4, 6), (1, 6, 6), (1, 6, 9), (2, 0, 9)];
        let early = ranges.map(|range| wait(&wakeups, 0, range));
        for (position, changed) in [(1, key(3, 5)), (2, key(1, 5))] {
            change_log.push(position, vec![changed]);
            wakeups.advance(&change_log);
        }
        for waiters in [early, ranges.map(|range| wait(&wakeups, 1, range))] {
            let woken = waiters.map(|mut waiter| waiter.changed().now_or_never());
            assert_eq!(woken, [Some(Ok(1)), Some(Ok(1)), None, None, None]);
        }
        assert!(wakeups.wanted().is_none() && lock(&wakeups.0).index.is_empty());
    }

    #[test]
    fn probe_vouches_only_for_positions_that_the_feed_has_reached() {
        let (wakeups, mut change_log) = (Wakeups::default(), ChangeLog::default());
        let waiter = wait(&wakeups, 0, (1, 5, 5));
        for (position, changed, waits) in [(1, key(1, 4), true), (2, key(1, 5), false)] {
            let probe = waiter.probe();
            let mut asked = Box::pin(probe.waits_at(position));
            assert_eq!((&mut asked).now_or_never(), None);
            change_log.push(position, vec![changed]);
            wakeups.advance(&change_log);
            assert_eq!(asked.now_or_never(), Some(waits));
        }
    }

    #[test]
    fn state_sync_wakes_all() {
        let wakeups = Wakeups::default();
        let mut waiter = wait(&wakeups, 3, (1, 5, 5));
        wakeups.advance(&ChangeLog::after(9));
        assert_eq!(waiter.changed().now_or_never(), Some(Ok(3)));
    }
}
