//! Passes the events of a replica's state machine on to clients.
//!
//! Most events report that payments have reached a [`Stage`]. These go to the RPC calls that wait
//! for particular payments ([`watches`](crate::watches)), and to clients that have subscribed to
//! the stage.
//!
//! Events are published on the core thread, so publishing must be cheap. While no client waits or
//! subscribes, an event costs three atomic operations. An event for many payments is encoded once
//! for all subscribers.

use crate::recent::Recent;
use crate::watches::{Reached, Watches};
use serde::{Deserialize, Serialize};
use smt_api::EventSink;
use smt_api::schema::{self, StagesEvent, StagesText};
use smt_api::stage::{GIVEN_UP_KEPT, GIVEN_UP_MAX, STAGES_FOLLOWED, Stage, core_stage, end_stage};
use smt_api::wire::Decimal;
use smt_base::lock;
use smt_consensus::{Event, IncomingPayment, Reject};
use smt_types::header::CertifiedHeader;
use smt_types::{Digest, Epoch, PaymentId, SignedPayment};
use std::collections::{HashMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;
use tokio::sync::{broadcast, watch};

/// The maximum number of payment ids in one notification to a subscriber.
pub const IDS_MAX: usize = 1_024;

/// Counters that tell subscriptions when to query again. Only a change matters, not the value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activity {
    /// Changes when a payment reaches a stage, or a cut changes an account.
    pub payments: u64,
    /// Changes when a header is certified.
    pub headers: u64,
}

impl Activity {
    /// Increments the selected counters. Returns whether any was selected.
    pub fn count(&mut self, payments: bool, headers: bool) -> bool {
        self.payments = self.payments.wrapping_add(payments.into());
        self.headers = self.headers.wrapping_add(headers.into());
        payments || headers
    }
}

/// The payments that this gateway has recently abandoned, so that a client can still query the
/// reason.
#[derive(Debug, Default)]
struct GivenUp {
    payments: HashMap<PaymentId, (Instant, SignedPayment, Reject)>,
    /// The ids in the order in which they were abandoned. An id may occur more than once.
    order: VecDeque<(Instant, PaymentId)>,
}

impl GivenUp {
    fn record(&mut self, id: PaymentId, payment: SignedPayment, reject: Reject) {
        let now = Instant::now();
        self.payments.insert(id, (now, payment, reject));
        self.order.push_back((now, id));
        while let Some((at, id)) = self.order.front().copied()
            && (self.order.len() > GIVEN_UP_MAX || at.elapsed() > GIVEN_UP_KEPT)
        {
            self.order.pop_front();
            // Keep the payment if it was abandoned again later, because it then has a newer entry
            // in `order`.
            if self.payments.get(&id).is_some_and(|(newest, ..)| *newest == at) {
                self.payments.remove(&id);
            }
        }
    }
}

#[derive(Debug)]
struct Subscriber {
    stages: Vec<Stage>,
    sink: EventSink,
}

/// Distributes a replica's events. Each subscriber has a bounded queue, so a slow client never
/// blocks the core thread.
#[derive(Debug)]
pub struct Events {
    /// The RPC calls that wait for particular payments to reach a stage.
    pub watches: Arc<Watches>,
    /// The record of payments and operations in the last few minutes.
    pub recent: Arc<Recent>,
    subscribers: Mutex<Vec<Subscriber>>,
    /// One bit for each stage with subscribers.
    subscribed: AtomicUsize,
    given_up: Mutex<GivenUp>,
    headers: broadcast::Sender<Arc<CertifiedHeader>>,
    activity: watch::Sender<Activity>,
    late_records: watch::Sender<()>,
    /// Whether any payment or balance has changed since the last flush.
    has_moved: AtomicBool,
    accounts: Mutex<Digest>,
}

impl Default for Events {
    fn default() -> Self {
        Events {
            watches: Arc::default(),
            recent: Arc::default(),
            subscribers: Mutex::default(),
            subscribed: AtomicUsize::new(0),
            given_up: Mutex::default(),
            headers: broadcast::channel(256).0,
            activity: watch::Sender::default(),
            late_records: watch::Sender::default(),
            has_moved: AtomicBool::new(false),
            accounts: Mutex::default(),
        }
    }
}

fn bit(stage: Stage) -> usize {
    STAGES_FOLLOWED.iter().position(|other| *other == stage).map_or(0, |index| 1 << index)
}

impl Events {
    /// Sends `sink` the id of each payment that reaches one of `stages`, until the sink is closed.
    /// Stages that are not in [`STAGES_FOLLOWED`] are ignored.
    pub fn subscribe(&self, stages: Vec<Stage>, sink: EventSink) {
        let mut subscribers = lock(&self.subscribers);
        subscribers.retain(|subscriber| !subscriber.sink.is_closed());
        subscribers.push(Subscriber { stages, sink });
        self.update_subscribed(&subscribers);
    }

    /// Recomputes the bitmask `subscribed`, which lets the core thread skip stages without
    /// subscribers without taking the lock.
    fn update_subscribed(&self, subscribers: &[Subscriber]) {
        let stages = subscribers.iter().flat_map(|subscriber| &subscriber.stages);
        self.subscribed.store(stages.fold(0, |bits, stage| bits | bit(*stage)), Ordering::Release);
    }

    /// Passes an event of the state machine to the waiting calls and the subscribers.
    pub fn publish(&self, event: &Event) {
        if matches!(
            event,
            Event::Stages { .. } | Event::Credited(..) | Event::Incoming(_) | Event::GaveUp { .. }
        ) {
            self.has_moved.store(true, Ordering::Relaxed);
        }
        match event {
            Event::Stages { stage, epoch, payments, batch }
                if self.is_wanted(core_stage(*stage)) =>
            {
                let (stage, epoch) = (core_stage(*stage), epoch_of(*stage, *epoch));
                let at = |index| Reached {
                    stage,
                    epoch,
                    final_at: (stage == Stage::Final).then_some((*batch, index)),
                };
                self.watches.reached(payments.iter().map(|(id, index)| (*id, at(*index))));
                self.notify(stage, epoch, &payments.iter().map(|(id, _)| *id).collect::<Vec<_>>());
            }
            Event::Credited(epoch, credits) => self.arrived(Stage::Credited, Some(*epoch), credits),
            Event::Incoming(credits) => self.arrived(Stage::Incoming, None, credits),
            Event::GaveUp { id, payment, reject } => {
                lock(&self.given_up).record(*id, payment.as_ref().clone(), reject.clone());
                self.watches.gave_up(*id, reject);
                // If the payment was abandoned because its slot is void, do not notify subscribers
                // here. They are told when the cut that voids the slot is published.
                let stage = end_stage(reject);
                if stage != Stage::Void {
                    self.notify(stage, None, &[*id]);
                }
            }
            Event::LateRecord => self.late_records.send_replace(()),
            Event::Header(header) => {
                drop(self.headers.send(Arc::new(header.as_ref().clone())));
                self.activity.send_if_modified(|activity| activity.count(false, true));
            }
            _ => {}
        }
    }

    /// Records the accounts' root after a cut, and counts a change as activity. This is needed
    /// because fees and objects' payments change balances without an event.
    pub(crate) fn executed(&self, accounts: Digest) {
        if std::mem::replace(&mut *lock(&self.accounts), accounts) != accounts {
            self.has_moved.store(true, Ordering::Relaxed);
        }
    }

    /// Subscribes to the activity counters of this replica's shard.
    pub fn activity(&self) -> watch::Receiver<Activity> {
        self.activity.subscribe()
    }

    /// Subscribes to notifications that an [applied record](smt_types::vote::Applied) has arrived
    /// late, after its batch was included in a cut.
    pub fn late_records(&self) -> watch::Receiver<()> {
        self.late_records.subscribe()
    }

    /// Subscribes to the certified headers of this replica's shard.
    pub fn headers(&self) -> broadcast::Receiver<Arc<CertifiedHeader>> {
        self.headers.subscribe()
    }

    fn is_wanted(&self, stage: Stage) -> bool {
        !self.watches.is_empty() || self.subscribed.load(Ordering::Acquire) & bit(stage) != 0
    }

    fn arrived(&self, stage: Stage, epoch: Option<Epoch>, credits: &[IncomingPayment]) {
        if self.is_wanted(stage) {
            let ids: Vec<PaymentId> = credits.iter().map(|(id, ..)| *id).collect();
            let reached = || Reached { stage, epoch, final_at: None };
            self.watches.reached(ids.iter().map(|id| (*id, reached())));
            self.notify(stage, epoch, &ids);
        }
    }

    /// Wakes the subscriptions that watch for activity, if there has been any since the last call.
    pub fn flush(&self) {
        if self.has_moved.swap(false, Ordering::Relaxed) {
            self.activity.send_if_modified(|activity| activity.count(true, false));
        }
    }

    /// Returns the payment `id` and the reason for abandoning it, if this replica has abandoned it
    /// recently.
    pub fn given_up(&self, id: &PaymentId) -> Option<(SignedPayment, Reject)> {
        let given_up = lock(&self.given_up);
        let (at, payment, reject) = given_up.payments.get(id)?;
        (at.elapsed() <= GIVEN_UP_KEPT).then(|| (payment.clone(), reject.clone()))
    }

    fn notify(&self, stage: Stage, epoch: Option<Epoch>, ids: &[PaymentId]) {
        if self.subscribed.load(Ordering::Acquire) & bit(stage) != 0 {
            let mut subscribers = lock(&self.subscribers);
            for ids in ids.chunks(IDS_MAX) {
                let event = StagesEvent {
                    stage,
                    epoch: epoch.map(|epoch| Decimal(epoch.0)),
                    ids: ids.iter().map(|id| (*id).into()).collect(),
                };
                let event = schema::Event::Stages(StagesText::new(&event));
                // If a sink is full, `send` ends the subscription, tells the client, and returns
                // `false`.
                subscribers.retain(|to| !to.stages.contains(&stage) || to.sink.send(event.clone()));
            }
            self.update_subscribed(&subscribers);
        }
    }
}

fn epoch_of(stage: smt_consensus::Stage, epoch: Epoch) -> Option<Epoch> {
    (stage >= smt_consensus::Stage::Final).then_some(epoch)
}
