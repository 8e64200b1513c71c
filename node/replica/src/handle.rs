//! The interface of a running replica for the rest of the process.

use crate::batcher::Batcher;
use crate::events::Events;
use crate::folded::{Folded, Received};
use crate::gauges::{Gauges, Pulse};
use crate::job::{Job, Question, Taken, Unavailable};
use crate::operations::{Outcome, Unchecked};
use crate::past::Past;
use crate::payments::Payments;
use crate::peers::{Contact, Visits};
use crate::watches::Progress;
use smt_api::stage::Stage;
use smt_consensus::Replica;
use smt_consensus::replica::ClockStatus;
use smt_consensus::timeouts::{RoundTrip, Wait};
use smt_consensus::verify::{Gate, Refused, Submission};
use smt_gossip::SwarmHandle;
use smt_ledger::ShardLedger;
use smt_ledger::objects::LiveObjects;
use smt_store::Store;
use smt_store::disk::Disk;
use smt_types::ReplicaIndex;
use smt_types::SignedOperation;
use smt_types::message::NodeId;
use std::collections::BTreeMap;
use std::sync::mpsc::{SyncSender, TrySendError};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{Semaphore, broadcast, mpsc, oneshot, watch};
use tokio::time::Instant;

/// A replica's status, written by its thread.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// Newest decided epoch.
    pub epoch: u64,
    /// Whether it votes.
    pub voting: bool,
    /// How its clock compares with its peers'. It signs nothing while that is not confirmed.
    pub clock: ClockStatus,
    /// Its committee's round trip.
    pub round_trip: RoundTrip,
    /// When each seat of its committee has last signed, in microseconds since 1970. A follower sees
    /// no signatures of single seats.
    pub signed_us: Arc<BTreeMap<ReplicaIndex, u64>>,
    /// The seat that puts operations in order.
    pub sequencer: u8,
    /// Why it has stopped voting for good.
    pub not_voting: Option<String>,
    /// Why the shard's cuts have stopped.
    pub forked: Option<String>,
    /// Why the thread has ended.
    pub stopped: Option<String>,
    /// The free disk space below which it pauses, in bytes.
    pub disk_reserve_bytes: u64,
    /// Why it is paused: too little disk space.
    pub paused: Option<String>,
    /// A violation of a network invariant: a forked shard.
    pub broken: Option<String>,
    /// Money that does not add up in the last global cut that is complete.
    pub false_sum: Option<String>,
    /// Progress of fetching the state.
    pub syncing: Option<String>,
    /// The percentage of the state that has arrived, while `syncing` is about a fetch.
    pub fetched_percent: Option<u8>,
    /// It has got a seat, lost its seat, or its next keys have got it: it has to be started anew.
    pub has_new_role: bool,
    /// What has become of keys of this node that have no seat.
    pub seat: Option<String>,
}

/// A running replica.
pub struct ReplicaHandle {
    pub(crate) node: NodeId,
    pub(crate) jobs: SyncSender<Job>,
    /// One permit for each message that may wait among the jobs.
    pub(crate) messages: Arc<Semaphore>,
    pub(crate) swarm: SwarmHandle,
    pub(crate) store: Arc<Store>,
    pub(crate) gate: Gate,
    pub(crate) payments: Payments<Job>,
    pub(crate) operations: Batcher<Unchecked, Job>,
    /// Distributes events to waiting clients.
    pub events: Arc<Events>,
    pub(crate) status: Arc<Mutex<Status>>,
    pub(crate) gauges: Arc<Gauges>,
    /// The newest state of the shared objects.
    pub objects: watch::Receiver<LiveObjects>,
    pub(crate) contacts: broadcast::Sender<Contact>,
    pub(crate) hierarchy_inbox: mpsc::Sender<Received>,
    /// Takes replicas that name a committee which is not known here.
    pub(crate) ahead: mpsc::Sender<NodeId>,
    /// Its sender is dropped when the core's thread ends.
    pub ended: watch::Receiver<()>,
    pub(crate) folded: Folded,
    /// Its connections to distant shards.
    pub visits: Arc<Visits>,
    /// Whether it indexes the payments of each account.
    pub has_histories: bool,
    /// The epochs that it has, in its store and in its archive.
    pub past: Past,
    /// Whether its operator has named an archive, which then has to be up to date.
    pub(crate) seals_promptly: bool,
}

impl ReplicaHandle {
    /// The replica; a follower if its key had no seat at its start.
    #[must_use]
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// Its status.
    #[must_use]
    pub fn status(&self) -> Status {
        self.status.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// How its clock compares with its peers'.
    pub fn clock(&self) -> ClockStatus {
        self.status.lock().unwrap_or_else(PoisonError::into_inner).clock
    }

    /// How long to wait for other replicas, at the distance of its committee.
    pub fn timeout(&self, wait: Wait) -> Duration {
        Duration::from_micros(
            self.status.lock().unwrap_or_else(PoisonError::into_inner).round_trip.wait_us(wait),
        )
    }

    /// Whether the core's thread still runs. Long work on other threads asks this, so that it does
    /// not delay a stop.
    pub fn is_running(&self) -> bool {
        self.ended.has_changed().is_ok()
    }

    /// Its gauges. They can be read even if the thread is stuck.
    #[must_use]
    pub fn pulse(&self) -> Pulse {
        self.gauges.read()
    }

    /// Its store, for reading committed records.
    #[must_use]
    pub fn store(&self) -> &Arc<Store> {
        &self.store
    }

    /// What the hierarchy has folded.
    #[must_use]
    pub fn folded(&self) -> &Folded {
        &self.folded
    }

    /// Peers that connect or are refused from now on. A slow reader may miss some.
    #[must_use]
    pub fn contacts(&self) -> broadcast::Receiver<Contact> {
        self.contacts.subscribe()
    }

    /// Its network.
    #[must_use]
    pub fn swarm(&self) -> &SwarmHandle {
        &self.swarm
    }

    /// Submits one call's payments and returns their progress in order, as soon as all have reached
    /// `wanted` or failed, or at `deadline`. Payments that do not fit into the queue are refused
    /// ([`Busy`](crate::watches::SubmitError::Busy)).
    ///
    /// # Errors
    /// [`Unavailable::Stopped`].
    pub async fn submit(
        &self,
        payments: Vec<Submission>,
        wanted: Stage,
        deadline: Instant,
    ) -> Result<Vec<Progress>, Unavailable> {
        let (watch, ticket) = self.events.watches.open(payments.iter().map(Submission::id), wanted);
        self.payments.submit(payments, ticket);
        watch.wait(deadline).await.ok_or(Unavailable::Stopped)
    }

    /// The queue of client payments.
    #[must_use]
    pub fn payments(&self) -> &Payments<Job> {
        &self.payments
    }

    /// Submits an operation on a shared object and waits until it has run. `None` if the replica
    /// stops or pauses.
    pub async fn operate(&self, operation: SignedOperation) -> Option<Outcome> {
        let (reply, answer) = oneshot::channel();
        self.operations.push((operation, reply), 1);
        answer.await.ok()
    }

    /// Shared objects as this replica has them now, to be read on any thread.
    ///
    /// # Errors
    /// [`Unavailable::Stopped`].
    pub fn live_objects(&self) -> Result<LiveObjects, Unavailable> {
        match self.objects.has_changed() {
            Ok(_) => Ok(self.objects.borrow().clone()),
            Err(_) => Err(Unavailable::Stopped),
        }
    }

    /// Waits until this replica has run everything that was answered to anybody before now. `None`
    /// if it stops or pauses.
    pub async fn confirm(&self) -> Option<Outcome> {
        let (reply, answer) = oneshot::channel();
        self.push(Job::Confirm(reply)).await.ok()?;
        answer.await.ok()
    }

    /// Runs `question` on the core's thread.
    ///
    /// # Errors
    /// [`Unavailable`].
    pub async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&Replica<ShardLedger>, &Disk) -> T + Send + 'static,
    ) -> Result<T, Unavailable> {
        let (reply, answer) = oneshot::channel();
        let boxed: Question = Box::new(move |replica, disk| {
            // The caller may be gone.
            drop(reply.send(question(replica, disk)));
        });
        self.push(Job::Ask(boxed)).await?;
        answer.await.map_err(|_| Unavailable::Stopped)
    }

    /// What becomes of a message of `from` that the gate has refused. Honest replicas may know
    /// another committee than this one does.
    pub fn refused(&self, from: NodeId, refused: &Refused) -> Taken {
        match refused {
            Refused::Unknown(_) => {
                // If the queue is full, the next such message will do.
                self.ahead.try_send(from).ok();
                Taken::Dropped
            }
            Refused::Closed(_) => Taken::Dropped,
            _ => Taken::Refused,
        }
    }

    /// Runs `task`, but not beyond the end of the core's thread. A task that waits for a payment
    /// would keep the store open until its time is up.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let mut ended = self.ended.clone();
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = task => {}
                _ = ended.changed() => {}
            }
        });
    }

    /// Changes its status.
    pub(crate) fn with_status(&self, change: impl FnOnce(&mut Status)) {
        change(&mut self.status.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// Queues a job. If the queue stays full, fails after a short wait, so that clients do not pile
    /// up.
    pub async fn push(&self, job: Job) -> Result<(), Unavailable> {
        tokio::time::timeout(Duration::from_secs(4), self.hand_on(job))
            .await
            .unwrap_or(Err(Unavailable::Busy))
    }

    /// Queues a job, and waits as long as the queue is full.
    pub(crate) async fn hand_on(&self, mut job: Job) -> Result<(), Unavailable> {
        loop {
            match self.jobs.try_send(job) {
                Ok(()) => return Ok(()),
                Err(TrySendError::Disconnected(_)) => return Err(Unavailable::Stopped),
                Err(TrySendError::Full(back)) => job = back,
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    /// Stops the replica's voting until the process ends.
    pub fn step_back(self: &Arc<Self>, reason: &str) {
        let (handle, job) = (self.clone(), Job::StepBack(reason.to_owned()));
        tokio::spawn(async move { handle.push(job).await });
    }

    /// Stops the core's thread after its last commit.
    pub fn stop(&self) {
        // If the queue is full, a helper thread waits for space. A thread that has ended needs
        // nothing.
        if let Err(TrySendError::Full(job)) = self.jobs.try_send(Job::Stop) {
            let jobs = self.jobs.clone();
            std::thread::spawn(move || drop(jobs.send(job)));
        }
    }
}
