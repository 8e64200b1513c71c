//! Lets all subscribers (*watchers*) of the same getter and arguments share one [`Watch`], so that
//! the getter runs once for all of them. A `Member` is a watcher's subscription, and a `Run` is one
//! result of the getter.
//!
//! The watch's memory and CPU time are *charged* to one watcher, which means that they count
//! against that client's limits. This *payer* is the oldest watcher whose limits allow it.
//!
//! A watcher that has logged in first joins the *anonymous* watch, which runs the getter without a
//! caller. If the getter turns out to read its caller's address, its answer may differ between
//! callers. Then the logged-in watchers are *dismissed*, and each moves to a watch for its own
//! address.

use super::Query;
use super::groups::{Member, Run};
use crate::clients::Payer;
use crate::{context, lock};
use smt_api::memory::Charge;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};
use tokio::sync::{Notify, oneshot};
use tokio_util::sync::CancellationToken;

/// All watches of this node, by query.
#[derive(Default)]
pub(crate) struct Watches(Mutex<HashMap<Arc<Query>, Arc<Watch>>>);

/// A getter that is watched.
pub(crate) struct Watch {
    pub(crate) query: Arc<Query>,
    /// Signals a new watcher.
    pub(crate) joined: Notify,
    /// Cancelled when the last watcher has left, or when the watch has failed.
    pub(crate) ended: CancellationToken,
    watchers: Mutex<Watchers>,
}

/// The watchers of one watch.
#[derive(Default)]
struct Watchers {
    /// The watchers, numbered in the order in which they joined.
    members: BTreeMap<u64, (Arc<Member>, Payer)>,
    /// For each watcher with a login, the channel that tells it to move to a watch of its own.
    logged_in: BTreeMap<u64, oneshot::Sender<()>>,
    /// The number that the next watcher gets.
    issued: u64,
    /// The number of the watcher that pays for the watch's memory, and its reservation.
    payer: Option<(u64, Charge)>,
}

/// One subscriber's membership in a watch. Dropping it leaves the watch.
pub(crate) struct Watcher<'a> {
    watches: &'a Watches,
    pub(crate) watch: Arc<Watch>,
    number: u64,
}

impl Watches {
    /// Adds `member` to the watch of `query`, creating the watch if necessary. A watcher with a
    /// login that joins an anonymous watch passes `dismissal`, which fires if it has to leave.
    pub(crate) fn join(
        &self,
        query: Query,
        member: Arc<Member>,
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
        watchers.members.insert(number, (member, context::payer()));
        watchers.logged_in.extend(dismissal.map(|dismissal| (number, dismissal)));
        if number > 0 {
            watch.joined.notify_one();
        }
        Watcher { watches: self, watch: watch.clone(), number }
    }
}

impl Watchers {
    /// Sets the watch's memory reservation to `bytes`. If the current reservation is too small, the
    /// watchers are tried from the oldest on, until one has enough memory.
    fn charge(&mut self, bytes: usize) {
        // Shrink the existing charge if it is large enough. If it were released first, another task
        // could take the memory before we reserve it again.
        if let Some((_, charge)) = self.payer.as_mut().filter(|(_, charge)| charge.bytes() >= bytes)
        {
            return charge.shrink(bytes);
        }
        self.payer = None;
        // `hold` reserves the memory. If a watcher has too little, it ends that subscription.
        self.payer = self
            .members
            .iter()
            .find_map(|(number, (member, _))| Some((*number, member.sink.hold(bytes)?)));
    }
}

impl Watch {
    /// Returns the number that the next watcher gets. All current watchers have lower numbers.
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
        lock(&self.watchers).members.values().map(|(_, payer)| payer).find(can_pay).cloned()
    }

    /// Charges `bytes` of memory for the watch to the oldest watcher that can afford it. Watchers
    /// that are tried and cannot afford it lose their subscription.
    pub(crate) fn charge(&self, bytes: usize) {
        lock(&self.watchers).charge(bytes);
    }

    /// Removes the watchers that have a login, and tells them to move to a watch of their own.
    pub(crate) fn dismiss_logged_in(&self) {
        let mut watchers = lock(&self.watchers);
        for (number, dismissal) in std::mem::take(&mut watchers.logged_in) {
            watchers.members.remove(&number);
            // The watcher may be leaving anyway.
            dismissal.send(()).ok();
        }
    }

    /// Passes a run to the watchers whose numbers are below `joined`, that is, those that joined
    /// before the run began.
    pub(crate) fn offer(&self, joined: u64, run: &Arc<Run>) {
        lock(&self.watchers).members.range(..joined).for_each(|(_, (member, _))| member.offer(run));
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
    /// Leaves the watch, and passes the memory charge to another watcher if this watcher was
    /// paying. The last watcher to leave ends the watch.
    fn drop(&mut self) {
        let (mut table, mut watchers) = (lock(&self.watches.0), lock(&self.watch.watchers));
        watchers.members.remove(&self.number);
        watchers.logged_in.remove(&self.number);
        if let Some(bytes) = watchers
            .payer
            .take_if(|(payer, _)| *payer == self.number)
            .map(|(_, charge)| charge.bytes())
        {
            watchers.charge(bytes);
        }
        if watchers.members.is_empty() {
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
            let member =
                Arc::new(Member { query: Arc::new(query.anonymous()), sink, group, state });
            (watches.join(query, member, None), source)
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
