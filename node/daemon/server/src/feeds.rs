//! Notifies subscriptions when a shard has changed, so that they need not poll.
//!
//! Each shard has two *feeds* of changes:
//!
//! - The keys of the objects' state that each log entry changes. The [`ChangeLog`] holds these keys
//!   for recent entries.
//! - The shard's [`Activity`]: two counters, of which one changes when a payment makes progress,
//!   and the other when a snapshot header is certified.
//!
//! The local replica publishes both feeds for its own shard. For another shard, this node
//! long-polls. While any client is subscribed, it keeps one call per feed open, and a replica
//! answers that call as soon as something changes. If the shard may have Byzantine replicas, the
//! call for changed keys goes to all its replicas, so that none of them can hide a change.

use crate::forwarder::{Forwarder, Request};
use crate::live::wakeups::{Waiter, Wakeups};
use crate::lock;
use crate::node::Node;
use crate::objects::Objects;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::wire::HexBytes;
use smt_ledger::objects::{ChangeLog, ReadSet};
use smt_replica::events::Activity;
use smt_replica::job::Unavailable;
use smt_replica::peers::forwarded::{ACTIVITY, CHANGES, Changes};
use smt_types::{Address, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// The time after which a replica answers a long poll even though nothing has changed. The answer
/// confirms that the replica is alive and does not lag behind its shard.
const HEARTBEAT: Duration = Duration::from_secs(2);

const CHANGES_PAUSE: Duration = Duration::from_millis(10);

const ACTIVITY_PAUSE: Duration = Duration::from_millis(100);

const KEYS_MAX: usize = 2_048;

pub(crate) struct Feeds {
    node: Node,
    forwarder: Arc<Forwarder>,
    objects: Arc<Objects>,
    wakeups: Mutex<BTreeMap<ShardAddress, Wakeups>>,
    activities: Mutex<BTreeMap<ShardAddress, watch::Sender<Activity>>>,
}

impl Feeds {
    pub(crate) fn new(node: Node, forwarder: Arc<Forwarder>, objects: Arc<Objects>) -> Feeds {
        Feeds { node, forwarder, objects, wakeups: Mutex::default(), activities: Mutex::default() }
    }

    /// Returns a waiter that wakes when a log entry after position `since` changes a key in
    /// `reads`, the keys that a getter of `object` has read.
    pub(crate) fn await_change(
        self: &Arc<Self>,
        object: &Address,
        since: u64,
        reads: &ReadSet,
    ) -> Waiter {
        let shard = object.shard(self.node.level());
        let wakeups = lock(&self.wakeups).entry(shard).or_default().clone();
        if !self.node.is_replica_of(shard) {
            return wakeups.wait(since, reads, || {
                self.node.handle.spawn(self.clone().fetch_changes(shard, wakeups.clone()))
            });
        }
        // Process the change log's newest changes before adding the waiter. In the opposite order,
        // changes from before `since` would wake the waiter needlessly.
        if let Ok(change_log) = self.change_log() {
            wakeups.advance(&change_log);
        }
        wakeups
            .wait(since, reads, || drop(tokio::spawn(self.clone().relay_changes(wakeups.clone()))))
    }

    fn change_log(&self) -> Result<ChangeLog, RpcError> {
        Ok(self.node.handle.live_objects()?.change_log().clone())
    }

    async fn relay_changes(self: Arc<Self>, wakeups: Wakeups) {
        while let Some(known) = wakeups.wanted() {
            self.until_beyond(known.end()).await;
            match self.change_log() {
                Ok(change_log) => wakeups.advance(&change_log),
                Err(error) => wakeups.fail(error),
            }
        }
    }

    async fn until_beyond(&self, position: u64) {
        let mut objects = self.node.handle.objects.clone();
        drop(objects.wait_for(|live| live.ran() > position).await);
    }

    /// Long-polls the replicas of `shard` for changed keys, for as long as `wakeups` has waiters.
    async fn fetch_changes(self: Arc<Self>, shard: ShardAddress, wakeups: Wakeups) {
        while let Some(mut change_log) = wakeups.wanted() {
            // `expecting` keeps the forwarder from treating the long poll as a slow replica.
            let request = Request::query(CHANGES, &change_log.end()).expecting(HEARTBEAT);
            match self.forwarder.ask_honest_majority(shard, &request).await.map(combine) {
                Ok(Changes { end, keys: Some(keys) }) => {
                    change_log.push(end, keys.into_iter().map(|key| key.0).collect());
                    wakeups.advance(&change_log);
                }
                // Without a usable list of keys, any key may have changed. An empty change log that
                // begins at `end` wakes all waiters.
                Ok(Changes { end, .. }) => wakeups.advance(&ChangeLog::after(end)),
                // A busy replica has refused or displaced the poll. Keep the waiters, and retry.
                Err(error) if matches!(error.kind, ErrorKind::Overloaded | ErrorKind::Timeout) => {}
                Err(error) => wakeups.fail(error),
            }
            sleep(CHANGES_PAUSE).await;
        }
    }

    /// Serves another node's long poll for the keys that have changed after log position `known`.
    /// The answer has no list of keys if there are too many, or if the change log no longer reaches
    /// back to `known`.
    pub(crate) async fn serve_changes(&self, known: u64) -> Result<Changes, RpcError> {
        self.node.check_fresh()?;
        self.objects.until_ran(known).await?;
        timeout(HEARTBEAT, self.until_beyond(known)).await.unwrap_or_default();
        let change_log = self.change_log()?;
        let keys = change_log.since(known).and_then(|mut all| {
            let keys: BTreeSet<&[u8]> = all.by_ref().take(KEYS_MAX).collect();
            all.next()
                .is_none()
                .then(|| keys.into_iter().map(|key| HexBytes(key.to_vec())).collect())
        });
        Ok(Changes { end: change_log.end(), keys })
    }

    pub(crate) fn activity(self: &Arc<Self>, shard: ShardAddress) -> Feed {
        if self.node.is_replica_of(shard) {
            return Feed::new(self.node.handle.events.activity());
        }
        let mut feeds = lock(&self.activities);
        let feed = feeds.entry(shard).or_insert_with(|| {
            self.node.handle.spawn(self.clone().fetch_activity(shard));
            watch::Sender::default()
        });
        Feed::new(feed.subscribe())
    }

    async fn fetch_activity(self: Arc<Self>, shard: ShardAddress) {
        let mut known = None::<Activity>;
        loop {
            let request = Request::query(ACTIVITY, &known).expecting(HEARTBEAT);
            let found = self.forwarder.ask_shard::<Activity>(shard, &request).await.ok();
            {
                let mut feeds = lock(&self.activities);
                let Some(feed) = feeds.get(&shard).filter(|feed| !feed.is_closed()) else {
                    feeds.remove(&shard);
                    return;
                };
                // After a failed poll, report everything as changed. Subscriptions then query the
                // shard themselves, and end if it is unreachable.
                let (payments, headers) = known.zip(found).map_or((true, true), |(old, new)| {
                    (old.payments != new.payments, old.headers != new.headers)
                });
                feed.send_if_modified(|activity| activity.count(payments, headers));
            }
            known = found;
            sleep(ACTIVITY_PAUSE).await;
        }
    }

    /// Serves another node's long poll for activity.
    pub(crate) async fn serve_activity(
        &self,
        known: Option<Activity>,
    ) -> Result<Activity, RpcError> {
        self.node.check_fresh()?;
        let mut feed = self.node.handle.events.activity();
        drop(timeout(HEARTBEAT, feed.wait_for(|now| Some(*now) != known)).await);
        Ok(*feed.borrow())
    }
}

/// Combines answers to a long poll for changed keys, of which more than half are honest.
///
/// The result ends at the median of the answers' log positions, which lies between two honest
/// positions. Its keys come from the majority that reaches furthest. That majority includes an
/// honest answer, so no key is missing.
fn combine(mut answers: Vec<Changes>) -> Changes {
    answers.sort_by_key(|answer| answer.end);
    let furthest = answers.split_off(answers.len() / 2);
    let end = furthest.first().map_or(0, |median| median.end);
    let keys = furthest.into_iter().try_fold(BTreeSet::<Vec<u8>>::new(), |mut all, answer| {
        let keys = answer.keys.filter(|keys| keys.len() <= KEYS_MAX)?;
        all.extend(keys.into_iter().map(|key| key.0));
        Some(all)
    });
    Changes { end, keys: keys.map(|keys| keys.into_iter().map(HexBytes).collect()) }
}

pub(crate) struct Feed {
    receiver: watch::Receiver<Activity>,
    seen: Activity,
}

impl Feed {
    fn new(receiver: watch::Receiver<Activity>) -> Feed {
        let seen = *receiver.borrow();
        Feed { receiver, seen }
    }

    /// Waits until the counter that `counter` selects has changed since this method last returned,
    /// or since the feed was created.
    pub(crate) async fn changed(&mut self, counter: fn(&Activity) -> u64) -> Result<(), RpcError> {
        let seen = counter(&self.seen);
        self.seen = *self
            .receiver
            .wait_for(|now| counter(now) != seen)
            .await
            .map_err(|_| Unavailable::Stopped)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_liar_neither_hides_a_change_nor_chooses_the_position() {
        let changed = || Some(vec![HexBytes(vec![1])]);
        for (claimed, expected) in [(0, 5), (6, 6), (u64::MAX, 7)] {
            let answers = [(claimed, Some(Vec::new())), (5, changed()), (7, changed())];
            let combined = combine(answers.map(|(end, keys)| Changes { end, keys }).into());
            assert_eq!((combined.end, combined.keys), (expected, changed()));
        }
    }
}
