//! Lets all subscribers of the same getter and arguments share one [`Watch`].
//!
//! A watcher that has logged in first joins the anonymous watch, which runs the getter without a
//! caller. If the getter turns out to read its caller's address, its answer may differ between
//! callers. Then the logged-in watchers are dismissed, and each moves to a watch for its own
//! address.

use super::Query;
use super::groups::{Run, Subscriber};
use crate::clients::Payer;
use crate::{context, lock};
use smt_api::memory::Charge;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};
use tokio::sync::{Notify, oneshot};
use tokio_util::sync::CancellationToken;

#[derive(Default)]
pub(crate) struct Watches(Mutex<HashMap<Arc<Query>, Arc<Watch>>>);

/// A *watch* reruns one getter for all subscribers of the same query, its watchers.
pub(crate) struct Watch {
    pub(crate) query: Arc<Query>,
    pub(crate) joined: Notify,
    /// Cancelled when the last watcher has left, or when the watch has failed.
    pub(crate) ended: CancellationToken,
    watchers: Mutex<Watchers>,
}

#[derive(Default)]
struct Watchers {
    subscribers: BTreeMap<u64, (Arc<Subscriber>, Payer)>,
    logged_in: BTreeMap<u64, oneshot::Sender<()>>,
    issued: u64,
    /// The number of the watcher that pays for the watch's memory, and its reservation.
    payer: Option<(u64, Charge)>,
}

/// Dropping this leaves the watch, and passes its memory charge to another watcher.
pub(crate) struct Watcher<'a> {
    watches: &'a Watches,
    pub(crate) watch: Arc<Watch>,
    number: u64,
}

impl Watches {
    /// Adds `subscriber` to the watch of `query`, creating the watch if necessary. A watcher with a
    /// login that joins an anonymous watch passes `dismissal`, which fires if it has to leave.
    pub(crate) fn join(
        &self,
        query: Query,
        subscriber: Arc<Subscriber>,
        dismissal: Option<oneshot::Sender<()>>,
    ) -> Watcher<'_> {
        let mut table = lock(&self.0);
        let watch =
            table.get(&query).filter(|watch| !watch.ended.is_cancelled()).cloned().unwrap_or_else(
                || {
                    let (joined, ended, watchers) = Default::default();
                    let watch = Arc::new(Watch { query: Arc::new(query), joined, ended, watchers });
                    table.insert(watch.query.clone(), watch.clone());
                    watch
                },
            );
        let mut watchers = lock(&watch.watchers);
        let number = watchers.issued;
        watchers.issued = number.saturating_add(1);
        watchers.subscribers.insert(number, (subscriber, context::payer()));
        watchers.logged_in.extend(dismissal.map(|dismissal| (number, dismissal)));
        if number > 0 {
            watch.joined.notify_one();
        }
        Watcher { watches: self, watch: watch.clone(), number }
    }
}

impl Watchers {
    fn charge(&mut self, bytes: usize) {
        // Shrink the existing charge if it is large enough. If it were released first, another task
        // could take the memory before we reserve it again.
        if let Some((_, charge)) = self.payer.as_mut().filter(|(_, charge)| charge.bytes() >= bytes)
        {
            return charge.shrink(bytes);
        }
        self.payer = None;
        self.payer = self
            .subscribers
            .iter()
            .find_map(|(number, (subscriber, _))| Some((*number, subscriber.sink.hold(bytes)?)));
    }
}

impl Watch {
    /// Returns the number that the next watcher will get, which is above all current watchers'
    /// numbers.
    pub(crate) fn issued(&self) -> u64 {
        lock(&self.watchers).issued
    }

    /// Chooses who pays the CPU time of the getter's next run: the oldest watcher that is within
    /// its rate limit. `refused` lists payers for which the run has already been refused. Watchers
    /// in the same IP network as such a payer are skipped, because they share its limits.
    pub(crate) fn payer(&self, refused: &[Payer]) -> Option<Payer> {
        let can_pay = |payer: &&Payer| {
            payer.overdraft().is_none()
                && refused.iter().all(|other| other.account() != payer.account())
        };
        lock(&self.watchers).subscribers.values().map(|(_, payer)| payer).find(can_pay).cloned()
    }

    /// Charges `bytes` of memory for the watch to the oldest watcher that can afford it. Watchers
    /// that are tried and cannot afford it lose their subscription.
    pub(crate) fn charge(&self, bytes: usize) {
        lock(&self.watchers).charge(bytes);
    }

    pub(crate) fn dismiss_logged_in(&self) {
        let mut watchers = lock(&self.watchers);
        for (number, dismissal) in std::mem::take(&mut watchers.logged_in) {
            watchers.subscribers.remove(&number);
            // The watcher may be leaving anyway.
            dismissal.send(()).ok();
        }
    }

    /// Passes a run to the watchers whose numbers are below `joined`, that is, those that joined
    /// before the run began.
    pub(crate) fn offer(&self, joined: u64, run: &Arc<Run>) {
        lock(&self.watchers)
            .subscribers
            .range(..joined)
            .for_each(|(_, (subscriber, _))| subscriber.offer(run));
    }
}

impl Watcher<'_> {
    /// Returns whether this watcher created the watch, and so has to start the task that runs the
    /// getter.
    pub(crate) fn is_first(&self) -> bool {
        self.number == 0
    }
}

impl Drop for Watcher<'_> {
    fn drop(&mut self) {
        let (mut table, mut watchers) = (lock(&self.watches.0), lock(&self.watch.watchers));
        watchers.subscribers.remove(&self.number);
        watchers.logged_in.remove(&self.number);
        if let Some(bytes) = watchers
            .payer
            .take_if(|(payer, _)| *payer == self.number)
            .map(|(_, charge)| charge.bytes())
        {
            watchers.charge(bytes);
        }
        if watchers.subscribers.is_empty() {
            self.watch.ended.cancel();
            // Remove only this very watch, because a failed watch may already have been replaced by
            // a new one.
            if table.get(&self.watch.query).is_some_and(|listed| Arc::ptr_eq(listed, &self.watch)) {
                table.remove(&self.watch.query);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_api::memory::{Memory, Share};

    #[test]
    fn watch_is_charged_once_until_its_last_watcher_leaves() {
        let (watches, memory) = (Watches::default(), Memory::new(1 << 20, 4));
        let [first, second] = [(); 2].map(|()| {
            let (sink, source) = smt_api::EventSink::new(1, Share::of(&memory), Default::default());
            let query = Query {
                object: smt_types::Address::default(),
                method: 1,
                arguments: vec![],
                caller: None,
            };
            let (group, state) = Default::default();
            let subscriber =
                Arc::new(Subscriber { query: Arc::new(query.anonymous()), sink, group, state });
            (watches.join(query, subscriber, None), source)
        });
        assert!(first.0.is_first() && !second.0.is_first());
        let watch = first.0.watch.clone();
        watch.charge(1_000);
        drop(first);
        assert_eq!((memory.used(), watch.ended.is_cancelled()), (1_000, false));
        drop(second);
        assert_eq!(
            (memory.used(), watch.ended.is_cancelled(), lock(&watches.0).len()),
            (0, true, 0)
        );
    }
}
