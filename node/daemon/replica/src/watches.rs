//! Lets a client's RPC call wait until its payments have reached a [`Stage`].
//!
//! A client's call opens a [`Watch`] *before* it submits or looks up its payments, so it cannot
//! miss a stage. The watch then learns each payment's initial stage through its [`Ticket`], and
//! each later stage from the core thread ([`events`](crate::events)). The call is woken only once,
//! either when all its payments have reached the wanted stage or failed, or at its deadline.
//!
//! A watch has one entry for each payment and ends with its call. So the endpoint's limits on calls
//! also bound the memory of all watches.

use smt_api::stage::{Stage, rank};
use smt_consensus::Reject;
use smt_types::{Digest, Epoch, PaymentId};
use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};

/// The stage that a payment has reached, or the reason why it failed.
pub type Progress = Result<Reached, Failure>;

/// The latest stage of a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reached {
    /// The stage.
    pub stage: Stage,
    /// The payment's epoch, if it is known. A payment has no epoch before it is final.
    pub epoch: Option<Epoch>,
    /// The payment's batch and its index in that batch, if it has just become final.
    pub final_at: Option<(Digest, u16)>,
}

impl From<Stage> for Reached {
    fn from(stage: Stage) -> Reached {
        Reached { stage, epoch: None, final_at: None }
    }
}

/// Why a payment has failed at this replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The replica did not accept the payment.
    Refused(SubmitError),
    /// The replica abandoned the payment at this stage.
    GaveUp(Stage, Reject),
}

/// Why a payment is refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// Its signature is invalid.
    #[error("the payer's signature is invalid")]
    Signature,
    /// Too many payments are waiting.
    #[error(
        "this replica's queue is full (payments of about half a second): send the same bytes again \
         in a moment, or to another replica"
    )]
    Busy,
    /// The replica is paused for lack of disk space.
    #[error("this replica's disk is full, so it accepts no payments; use another replica")]
    DiskFull,
    /// The core has refused the payment.
    #[error(transparent)]
    Core(#[from] Reject),
}

/// All open watches of a replica.
#[derive(Debug, Default)]
pub struct Watches {
    table: Mutex<Table>,
    /// Number of watched ids, so that events need no lock while there are none.
    watched: AtomicUsize,
}

#[derive(Debug, Default)]
struct Table {
    calls: HashMap<u64, Call>,
    /// For each payment, the calls that watch it, each with the payment's index in that call.
    watchers: HashMap<PaymentId, Vec<(u64, usize)>>,
    next: u64,
}

#[derive(Debug)]
struct Call {
    wanted: Stage,
    payments: Vec<Progress>,
    /// The number of payments that the call still waits for, or `None` until its ticket has been
    /// used.
    open: Option<usize>,
    is_late: bool,
    reply: oneshot::Sender<Vec<Progress>>,
}

/// Returns the payment's stage if the payment has neither reached `wanted` nor failed.
fn pending(progress: &Progress, wanted: Stage) -> Option<Reached> {
    progress.as_ref().ok().copied().filter(|reached| rank(reached.stage) < rank(wanted))
}

/// Applies `change` to the call with this number. Then answers and removes the call if its ticket
/// has been used, and either no payment is pending or the deadline has passed.
fn update(calls: &mut HashMap<u64, Call>, number: u64, change: impl FnOnce(&mut Call)) {
    let Some(call) = calls.get_mut(&number) else { return };
    change(call);
    if call.open.is_some_and(|open| open == 0 || call.is_late)
        && let Some(call) = calls.remove(&number)
    {
        drop(call.reply.send(call.payments));
    }
}

impl Watches {
    /// Starts watching the payments `ids` until they reach `wanted`. Returns the watch on which the
    /// call waits, and the ticket through which the initial stages must be reported.
    pub fn open(
        self: &Arc<Self>,
        ids: impl ExactSizeIterator<Item = PaymentId>,
        wanted: Stage,
    ) -> (Watch, Ticket) {
        let (reply, answer) = oneshot::channel();
        let payments = vec![Ok(Stage::Received.into()); ids.len()];
        // A call that waits only for `received` is answered by its ticket, so it need not watch any
        // ids.
        let ids: Vec<PaymentId> =
            if wanted == Stage::Received { Vec::new() } else { ids.collect() };
        let number = self.with_table(|table| {
            table.next = table.next.wrapping_add(1);
            table
                .calls
                .insert(table.next, Call { wanted, payments, open: None, is_late: false, reply });
            for (index, id) in ids.iter().enumerate() {
                table.watchers.entry(*id).or_default().push((table.next, index));
            }
            table.next
        });
        (
            Watch { watches: self.clone(), number, ids, answer },
            Ticket { watches: Some(self.clone()), number },
        )
    }

    /// Returns whether no payment is being watched, without taking the lock.
    pub(crate) fn is_empty(&self) -> bool {
        self.watched.load(Ordering::Acquire) == 0
    }

    /// Records the stages that payments have reached. A payment never moves back to an earlier
    /// stage.
    pub(crate) fn reached(&self, payments: impl Iterator<Item = (PaymentId, Reached)>) {
        self.record(payments, |before, now| match rank(now.stage) > rank(before.stage) {
            true => Ok(Reached { epoch: now.epoch.or(before.epoch), ..now }),
            false => Ok(before),
        });
    }

    pub(crate) fn gave_up(&self, id: PaymentId, reject: &Reject) {
        self.record([(id, reject)].into_iter(), |before, reject| {
            Err(Failure::GaveUp(before.stage, reject.clone()))
        });
    }

    fn record<T: Copy>(
        &self,
        events: impl Iterator<Item = (PaymentId, T)>,
        step: impl Fn(Reached, T) -> Progress,
    ) {
        if self.is_empty() {
            return;
        }
        self.with_table(|Table { calls, watchers, .. }| {
            for (id, event) in events {
                for (number, index) in watchers.get(&id).into_iter().flatten() {
                    update(calls, *number, |call| {
                        let Some(progress) = call.payments.get_mut(*index) else { return };
                        let Some(before) = pending(progress, call.wanted) else { return };
                        *progress = step(before, event);
                        if pending(progress, call.wanted).is_none() {
                            call.open = call.open.map(|open| open.saturating_sub(1));
                        }
                    });
                }
            }
        });
    }

    fn with_table<T>(&self, change: impl FnOnce(&mut Table) -> T) -> T {
        let mut table = self.table.lock().unwrap_or_else(PoisonError::into_inner);
        let result = change(&mut table);
        self.watched.store(table.watchers.len(), Ordering::Release);
        result
    }
}

/// A call's watch. Dropping it removes the call from the table.
#[derive(Debug)]
pub struct Watch {
    watches: Arc<Watches>,
    number: u64,
    ids: Vec<PaymentId>,
    answer: oneshot::Receiver<Vec<Progress>>,
}

impl Watch {
    /// Waits until all payments have reached the wanted stage or failed, and returns their progress
    /// in order. After `deadline`, it waits only for the ticket to report the initial stages.
    /// Returns `None` if the ticket is dropped unused.
    pub async fn wait(mut self, deadline: Instant) -> Option<Vec<Progress>> {
        if let Ok(answer) = timeout_at(deadline, &mut self.answer).await {
            return answer.ok();
        }
        self.watches
            .with_table(|table| update(&mut table.calls, self.number, |call| call.is_late = true));
        (&mut self.answer).await.ok()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.watches.with_table(|table| {
            table.calls.remove(&self.number);
            for id in &self.ids {
                let Some(watchers) = table.watchers.get_mut(id) else { continue };
                watchers.retain(|(number, _)| *number != self.number);
                if watchers.is_empty() {
                    table.watchers.remove(id);
                }
            }
        });
    }
}

/// Reports the initial stage of each payment to a watch. The ticket travels with the submitted
/// payments. If the core drops them because it stops or replaces its state, the ticket is dropped
/// too, which ends the watch.
#[derive(Debug)]
pub struct Ticket {
    /// The table of watches, or `None` once the ticket has been used.
    watches: Option<Arc<Watches>>,
    number: u64,
}

impl Ticket {
    /// Records each payment's initial stage, or the reason for refusing it, in the call's order.
    pub fn start(mut self, payments: impl Iterator<Item = Result<Reached, SubmitError>>) {
        let Some(watches) = self.watches.take() else { return };
        let start = |call: &mut Call| {
            for (progress, start) in call.payments.iter_mut().zip(payments) {
                let start = start.map_err(Failure::Refused);
                // Do not move a payment backwards, because events may already have reported a later
                // stage.
                let is_passed = |start: Reached| pending(progress, start.stage).is_none();
                if !pending(&start, call.wanted).is_some_and(is_passed) {
                    *progress = start;
                }
            }
            call.open = Some(
                call.payments.iter().filter_map(|progress| pending(progress, call.wanted)).count(),
            );
        };
        watches.with_table(|table| update(&mut table.calls, self.number, start));
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        if let Some(watches) = &self.watches {
            watches.with_table(|table| table.calls.remove(&self.number));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Stage::{Certified, Final, Received, Snapshotted};
    use futures::FutureExt as _;
    use std::time::Duration;

    fn id(number: u8) -> PaymentId {
        PaymentId(Digest([number; 32]))
    }

    fn at<E>(stage: Stage) -> Result<Reached, E> {
        Ok(stage.into())
    }

    #[tokio::test]
    async fn a_call_is_answered_when_its_last_payment_is_done() {
        let (watches, lost) = (Arc::new(Watches::default()), Reject::UnknownAccount);
        let (watch, ticket) = watches.open([0, 1, 2, 3, 4, 4].map(id).into_iter(), Final);
        let mut answer = Box::pin(watch.wait(Instant::now() + Duration::from_secs(60)));
        // The first is final before its start is reported, and the second was resubmitted.
        watches.reached([(id(0), Final.into())].into_iter());
        let starts = [
            at(Received),
            at(Snapshotted),
            Err(SubmitError::Busy),
            at(Certified),
            at(Received),
            at(Received),
        ];
        ticket.start(starts.into_iter());
        watches.gave_up(id(3), &lost);
        watches.reached([(id(0), Snapshotted.into()), (id(4), Certified.into())].into_iter());
        assert_eq!((&mut answer).now_or_never(), None);
        watches.reached([(id(4), Final.into())].into_iter());
        let (refused, gave_up) =
            (Err(Failure::Refused(SubmitError::Busy)), Err(Failure::GaveUp(Certified, lost)));
        assert_eq!(
            answer.await,
            Some(vec![at(Final), at(Snapshotted), refused, gave_up, at(Final), at(Final)])
        );
        assert!(watches.is_empty());
    }

    #[tokio::test]
    async fn a_late_call_waits_only_for_its_ticket() {
        let watches = Arc::new(Watches::default());
        for is_used in [true, false] {
            let (watch, ticket) = watches.open([id(0)].into_iter(), Final);
            let mut answer = Box::pin(watch.wait(Instant::now()));
            assert!(tokio::time::timeout(Duration::from_millis(20), &mut answer).await.is_err());
            if is_used {
                ticket.start([at(Certified)].into_iter())
            } else {
                drop(ticket)
            }
            assert_eq!(answer.await, is_used.then(|| vec![at(Certified)]));
        }
        assert!(watches.with_table(|table| table.calls.is_empty() && table.watchers.is_empty()));
    }
}
