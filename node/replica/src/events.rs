//! Distributes a replica's events to waiting clients: steps of single payments, stages of all payments, and epochs.
//!
//! The core's thread calls it. A payment without a waiting client costs two atomic loads. An event for many payments is
//! encoded once for all subscribers.

use smt_api::backend::EventSink;
use smt_api::schema::{self, StagesEvent, StagesText};
use smt_api::stage::{GIVEN_UP_KEPT, GIVEN_UP_MAX, STAGES_FOLLOWED, Stage, core_stage, end_stage};
use smt_api::wire::Decimal;
use smt_consensus::{Event, Reject};
use smt_types::header::CertifiedHeader;
use smt_types::{Digest, Epoch, PaymentId, SignedPayment};
use std::collections::{HashMap, VecDeque};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use tokio::sync::{broadcast, mpsc};

/// Maximum number of ids in one event of topic `stages`.
pub const IDS_MAX: usize = 1_024;

/// One step of a payment.
#[derive(Clone, Debug)]
pub enum Progress {
    /// It reached a stage.
    Reached {
        /// The stage.
        stage: Stage,
        /// The epoch, from stage `final` on.
        epoch: Option<Epoch>,
        /// The batch by which it reached the stage, and its index there.
        position: Option<(Digest, u16)>,
    },
    /// This replica has given it up.
    GaveUp(Reject),
}

/// A client's watch: its number, and the channel for its events.
type Watcher = (u64, mpsc::UnboundedSender<(PaymentId, Progress)>);

/// Consecutive payments that have reached the same stage, not published yet.
#[derive(Debug, Default)]
struct Run {
    head: Option<(Stage, Option<Epoch>)>,
    ids: Vec<PaymentId>,
}

/// Payments that this replica has abandoned.
#[derive(Debug, Default)]
struct GivenUp {
    payments: HashMap<PaymentId, (Instant, SignedPayment, Reject)>,
    /// In the order in which they were abandoned; may have duplicates.
    order: VecDeque<(Instant, PaymentId)>,
}

impl GivenUp {
    fn note(&mut self, id: PaymentId, payment: SignedPayment, reject: Reject) {
        let now = Instant::now();
        self.payments.insert(id, (now, payment, reject));
        self.order.push_back((now, id));
        while let Some((at, id)) = self.order.front().copied()
            && (self.order.len() > GIVEN_UP_MAX || at.elapsed() > GIVEN_UP_KEPT)
        {
            self.order.pop_front();
            // If the payment was abandoned again, it has a later entry.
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

/// Distributes a replica's events to waiting clients. Its lists are bounded: requests by the interface's limits, with
/// at most six events per payment, and subscribers' queues by their sinks.
#[derive(Debug)]
pub struct Events {
    watchers: Mutex<HashMap<PaymentId, Vec<Watcher>>>,
    /// Number of ids in `watchers`.
    watched: AtomicUsize,
    next_watch: AtomicU64,
    followers: Mutex<Vec<Subscriber>>,
    /// One bit for each stage with subscribers.
    followed: AtomicUsize,
    run: Mutex<Run>,
    given_up: Mutex<GivenUp>,
    headers: broadcast::Sender<Arc<CertifiedHeader>>,
}

/// A client's watched payments. Dropping it ends the watch.
#[derive(Debug)]
pub struct Watch {
    hub: Arc<Events>,
    number: u64,
    ids: Vec<PaymentId>,
    progress: mpsc::UnboundedReceiver<(PaymentId, Progress)>,
}

impl Watch {
    /// The next event; `None` only if the hub is gone.
    pub async fn recv(&mut self) -> Option<(PaymentId, Progress)> {
        self.progress.recv().await
    }

    /// The next event, if there is one already.
    pub fn try_recv(&mut self) -> Option<(PaymentId, Progress)> {
        self.progress.try_recv().ok()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.hub.unwatch(self.number, &self.ids);
    }
}

impl Default for Events {
    fn default() -> Self {
        Events {
            watchers: Mutex::default(),
            watched: AtomicUsize::new(0),
            next_watch: AtomicU64::new(0),
            followers: Mutex::default(),
            followed: AtomicUsize::new(0),
            run: Mutex::default(),
            given_up: Mutex::default(),
            headers: broadcast::channel(256).0,
        }
    }
}

/// Locks a table. It is valid even after a panic: each change is a single insertion or removal.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A stage's bit in `followed`; 0 for stages without events.
fn bit(stage: Stage) -> usize {
    STAGES_FOLLOWED.iter().position(|other| *other == stage).map_or(0, |index| 1 << index)
}

impl Events {
    /// Watches payments until the result is dropped.
    pub fn watch(self: &Arc<Self>, ids: Vec<PaymentId>) -> Watch {
        let (sender, progress) = mpsc::unbounded_channel();
        let number = self.next_watch.fetch_add(1, Ordering::Relaxed);
        let mut watchers = lock(&self.watchers);
        for id in &ids {
            watchers.entry(*id).or_default().push((number, sender.clone()));
        }
        self.watched.store(watchers.len(), Ordering::Release);
        Watch { hub: self.clone(), number, ids, progress }
    }

    fn unwatch(&self, number: u64, ids: &[PaymentId]) {
        let mut watchers = lock(&self.watchers);
        for id in ids {
            if let Some(list) = watchers.get_mut(id) {
                list.retain(|(other, _)| *other != number);
                if list.is_empty() {
                    watchers.remove(id);
                }
            }
        }
        self.watched.store(watchers.len(), Ordering::Release);
    }

    /// Sends each payment that reaches one of `stages` to the sink until that is closed.
    pub fn follow(&self, stages: Vec<Stage>, sink: EventSink) {
        let mut followers = lock(&self.followers);
        followers.retain(|follower| !follower.sink.is_closed());
        followers.push(Subscriber { stages, sink });
        self.note_followed(&followers);
    }

    fn note_followed(&self, followers: &[Subscriber]) {
        let stages = followers.iter().flat_map(|follower| &follower.stages);
        self.followed.store(stages.fold(0, |bits, stage| bits | bit(*stage)), Ordering::Release);
    }

    /// Publishes an event. Steps of payments with the same stage and epoch are collected until [`Self::flush`].
    pub fn publish(&self, event: &Event) {
        match event {
            Event::Stages { stage, epoch, payments, batch } if self.is_wanted(core_stage(*stage)) => {
                self.flush();
                let placed = payments.iter().map(|(id, index)| (*id, Some((*batch, *index))));
                self.publish_run(core_stage(*stage), epoch_of(*stage, *epoch), placed);
            }
            Event::Credited { id, epoch, .. } => self.gather(Stage::Credited, Some(*epoch), *id),
            Event::Incoming { id, .. } => self.gather(Stage::Incoming, None, *id),
            Event::GaveUp { id, payment, reject } => {
                self.flush();
                lock(&self.given_up).note(*id, payment.as_ref().clone(), reject.clone());
                if self.watched.load(Ordering::Acquire) > 0 {
                    let progress = Progress::GaveUp(reject.clone());
                    send(&lock(&self.watchers), id, &progress);
                }
                // Void slots are published with their cut.
                let stage = end_stage(reject);
                if stage != Stage::Void {
                    self.tell_followers(stage, None, &[*id]);
                }
            }
            Event::Header(header) => self.publish_header(header),
            _ => {}
        }
    }

    /// Publishes a certified header of the own shard.
    fn publish_header(&self, header: &CertifiedHeader) {
        // There may be no subscribers.
        drop(self.headers.send(Arc::new(header.clone())));
    }

    /// Subscribes to certified headers of the own shard.
    pub fn headers(&self) -> broadcast::Receiver<Arc<CertifiedHeader>> {
        self.headers.subscribe()
    }

    fn is_wanted(&self, stage: Stage) -> bool {
        self.watched.load(Ordering::Acquire) > 0 || self.followed.load(Ordering::Acquire) & bit(stage) != 0
    }

    fn gather(&self, stage: Stage, epoch: Option<Epoch>, id: PaymentId) {
        if !self.is_wanted(stage) {
            return;
        }
        let mut run = lock(&self.run);
        if run.head != Some((stage, epoch)) || run.ids.len() >= IDS_MAX {
            self.tell_run(&mut run);
            run.head = Some((stage, epoch));
        }
        run.ids.push(id);
    }

    /// Publishes the collected steps.
    pub fn flush(&self) {
        let mut run = lock(&self.run);
        self.tell_run(&mut run);
    }

    fn tell_run(&self, run: &mut Run) {
        if let Some((stage, epoch)) = run.head.take() {
            self.publish_run(stage, epoch, run.ids.drain(..).map(|id| (id, None)));
        }
    }

    fn publish_run(
        &self,
        stage: Stage,
        epoch: Option<Epoch>,
        payments: impl Iterator<Item = (PaymentId, Option<(Digest, u16)>)>,
    ) {
        let watchers = (self.watched.load(Ordering::Acquire) > 0).then(|| lock(&self.watchers));
        let mut ids = Vec::with_capacity(payments.size_hint().0);
        for (id, position) in payments {
            if let Some(watchers) = &watchers {
                send(watchers, &id, &Progress::Reached { stage, epoch, position });
            }
            ids.push(id);
        }
        drop(watchers);
        self.tell_followers(stage, epoch, &ids);
    }

    /// A recently abandoned payment and the reason.
    pub fn given_up(&self, id: &PaymentId) -> Option<(SignedPayment, Reject)> {
        let given_up = lock(&self.given_up);
        let (at, payment, reject) = given_up.payments.get(id)?;
        (at.elapsed() <= GIVEN_UP_KEPT).then(|| (payment.clone(), reject.clone()))
    }

    fn tell_followers(&self, stage: Stage, epoch: Option<Epoch>, ids: &[PaymentId]) {
        if self.followed.load(Ordering::Acquire) & bit(stage) != 0 {
            let mut followers = lock(&self.followers);
            for ids in ids.chunks(IDS_MAX) {
                let event = StagesEvent {
                    stage,
                    epoch: epoch.map(|epoch| Decimal(epoch.0)),
                    ids: ids.iter().map(|id| (*id).into()).collect(),
                };
                let event = schema::Event::Stages(StagesText::new(&event));
                // A full sink ends its subscription and tells its reader.
                followers.retain(|f| !f.stages.contains(&stage) || f.sink.send(event.clone()));
            }
            self.note_followed(&followers);
        }
    }
}

/// The epoch of an event: none before `final`.
fn epoch_of(stage: smt_consensus::Stage, epoch: Epoch) -> Option<Epoch> {
    (stage >= smt_consensus::Stage::Final).then_some(epoch)
}

fn send(watchers: &HashMap<PaymentId, Vec<Watcher>>, id: &PaymentId, progress: &Progress) {
    for (_, watcher) in watchers.get(id).into_iter().flatten() {
        // A client that has just gone removes itself from the list.
        drop(watcher.send((*id, progress.clone())));
    }
}
