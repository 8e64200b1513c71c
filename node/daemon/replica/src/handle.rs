//! The interface of a running replica for the rest of the process.

use crate::batcher::Batcher;
use crate::caches::CacheSizes;
use crate::events::Events;
use crate::folded::{Folded, Received};
use crate::gauges::{Gauges, Pulse};
use crate::job::{Job, Question, Taken, Unavailable};
use crate::lineage::Lineage;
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
use smt_gossip::{SwarmHandle, fair};
use smt_ledger::ShardLedger;
use smt_ledger::objects::LiveObjects;
use smt_store::Store;
use smt_store::disk::Disk;
use smt_types::message::NodeId;
use smt_types::{ReplicaIndex, ShardAddress, SignedOperation};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc::{SyncSender, TrySendError};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{Semaphore, broadcast, oneshot, watch};
use tokio::time::Instant;

/// A replica's status, which the core thread and the background tasks keep up to date.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// Newest decided epoch.
    pub epoch: u64,
    /// Whether the replica votes.
    pub voting: bool,
    /// How the replica's clock compares with its peers'. The replica signs nothing until that
    /// comparison has confirmed its clock.
    pub clock: ClockStatus,
    /// The round-trip time within the replica's committee.
    pub round_trip: RoundTrip,
    /// When each seat of the committee last signed, in microseconds since 1970. A follower does not
    /// see the signatures of individual seats.
    pub signed_us: Arc<BTreeMap<ReplicaIndex, u64>>,
    /// The seat of the current sequencer.
    pub sequencer: u8,
    /// Why the replica has permanently stopped voting, if it has.
    pub not_voting: Option<String>,
    /// A description of the fork, if this shard has forked and its cuts have therefore stopped.
    pub forked: Option<String>,
    /// Why the core thread has exited, if it has.
    pub stopped: Option<String>,
    /// The free disk space below which the replica pauses, in bytes.
    pub disk_reserve_bytes: u64,
    /// A description of the disk space shortage, while the replica is paused because of it.
    pub paused: Option<String>,
    /// A description of the fork, if another shard has forked.
    pub broken: Option<String>,
    /// A description of the mismatch, if the money in the last complete global cut does not add up
    /// to the genesis supply.
    pub false_sum: Option<String>,
    /// The shards in which this replica's [partner](smt_consensus::topology) has consumed credits
    /// that are not in our outbox.
    pub unmatched: BTreeSet<ShardAddress>,
    /// How often the replica has skipped cuts by fetching a later state.
    pub states_fetched: u64,
    /// Whether this node's key once had a seat, which now has other keys.
    pub has_lost_seat: bool,
    /// Why the archive cannot be written, if the last attempt has failed.
    pub archive_error: Option<String>,
    /// Why the operator's approvals cannot be read, if the last attempt has failed.
    pub approvals_error: Option<String>,
    /// A description of the progress while the state is being fetched.
    pub syncing: Option<String>,
    /// The percentage of the state that has arrived. It is meaningful only while `syncing` reports
    /// a fetch.
    pub fetched_percent: Option<u8>,
    /// Whether the replica has to be restarted, because it has gained or lost its seat, or because
    /// the seat has passed to the replacement keys that this node holds.
    pub has_new_role: bool,
    /// If this node holds keys that have no seat, a text that tells the operator whether they are
    /// waiting for a seat or have lost it.
    pub seat: Option<String>,
}

/// A running replica.
pub struct ReplicaHandle {
    pub(crate) node: NodeId,
    pub(crate) jobs: SyncSender<Job>,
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
    pub(crate) hierarchy_inbox: fair::Sender<NodeId, Received>,
    pub(crate) ahead: fair::Sender<NodeId, NodeId>,
    /// A channel that closes when the core thread exits.
    pub ended: watch::Receiver<()>,
    pub(crate) folded: Folded,
    /// The temporary connections to distant shards.
    pub visits: Arc<Visits>,
    /// Whether the replica indexes the payments of each account.
    pub has_histories: bool,
    /// The sizes of the node's caches.
    pub caches: CacheSizes,
    /// The epochs that the replica has in its store and in its archive.
    pub past: Arc<Past>,
    /// The epochs of `past`, together with those from before restarts of the network.
    pub lineage: Lineage,
    /// The top directory of the archive, if the operator has named one. The newest epochs are then
    /// [sealed](crate::archiver) every few seconds, and when the node shuts down.
    pub archive_dir: Option<std::path::PathBuf>,
}

impl ReplicaHandle {
    /// Returns the replica's id. It is a follower's id if the key had no seat at startup.
    #[must_use]
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// Returns a copy of the replica's status.
    #[must_use]
    pub fn status(&self) -> Status {
        self.status.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns how the replica's clock compares with its peers'.
    pub fn clock(&self) -> ClockStatus {
        self.status.lock().unwrap_or_else(PoisonError::into_inner).clock
    }

    /// Returns how long to wait for other replicas, scaled to the committee's round-trip time.
    pub fn timeout(&self, wait: Wait) -> Duration {
        Duration::from_micros(
            self.status.lock().unwrap_or_else(PoisonError::into_inner).round_trip.wait_us(wait),
        )
    }

    /// Returns whether the core thread is still running. Long work on other threads polls this, so
    /// that it does not delay a shutdown.
    pub fn is_running(&self) -> bool {
        self.ended.has_changed().is_ok()
    }

    /// Reads the replica's gauges. This works even if the core thread is stuck.
    #[must_use]
    pub fn pulse(&self) -> Pulse {
        self.gauges.read()
    }

    /// Returns the replica's store, for reading committed records.
    #[must_use]
    pub fn store(&self) -> &Arc<Store> {
        &self.store
    }

    /// Returns the recent summaries of triangles, including the global cuts.
    #[must_use]
    pub fn folded(&self) -> &Folded {
        &self.folded
    }

    /// Subscribes to future connection events. A slow reader may miss some.
    #[must_use]
    pub fn contacts(&self) -> broadcast::Receiver<Contact> {
        self.contacts.subscribe()
    }

    /// Returns the handle of the replica's peer-to-peer network.
    #[must_use]
    pub fn swarm(&self) -> &SwarmHandle {
        &self.swarm
    }

    /// Submits the payments of one client request. Waits until each has reached the stage `wanted`
    /// or has failed, but not beyond `deadline`, and returns their progress in order. Payments that
    /// do not fit into the queue are refused ([`Busy`](crate::watches::SubmitError::Busy)).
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

    /// Returns the queue of client payments.
    #[must_use]
    pub fn payments(&self) -> &Payments<Job> {
        &self.payments
    }

    /// Submits an operation on a shared object and waits until it has run. Returns `None` if the
    /// replica stops, or is paused for lack of disk space.
    pub async fn operate(&self, operation: SignedOperation) -> Option<Outcome> {
        let (reply, answer) = oneshot::channel();
        self.operations.push((operation, reply), 1);
        answer.await.ok()
    }

    /// Returns this replica's current shared objects, which can be read on any thread.
    ///
    /// # Errors
    /// [`Unavailable::Stopped`].
    pub fn live_objects(&self) -> Result<LiveObjects, Unavailable> {
        match self.objects.has_changed() {
            Ok(_) => Ok(self.objects.borrow().clone()),
            Err(_) => Err(Unavailable::Stopped),
        }
    }

    /// Waits until this replica has run every operation whose result any client had received before
    /// this call, so that a subsequent read is not stale. Returns `None` if the replica stops, or
    /// is paused for lack of disk space.
    pub async fn confirm(&self) -> Option<Outcome> {
        let (reply, answer) = oneshot::channel();
        self.push(Job::Confirm(reply)).await.ok()?;
        answer.await.ok()
    }

    /// Runs the read-only closure `question` on the core thread after its next commit, and returns
    /// the closure's result.
    ///
    /// # Errors
    /// [`Unavailable`].
    pub async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&Replica<ShardLedger>, &Disk) -> T + Send + 'static,
    ) -> Result<T, Unavailable> {
        let (reply, answer) = oneshot::channel();
        let boxed: Question = Box::new(move |replica, disk| {
            drop(reply.send(question(replica, disk)));
        });
        self.push(Job::Ask(boxed)).await?;
        answer.await.map_err(|_| Unavailable::Stopped)
    }

    /// Decides whether the sender `from` is at fault for a message that has failed verification.
    /// Returns `Refused` if so, and `Dropped` if not.
    ///
    /// The sender is not at fault if the message refers to an unknown or a replaced committee,
    /// because an honest replica can be ahead of us or behind us. If the committee is unknown, the
    /// sender is asked for hand-overs.
    pub fn refused(&self, from: NodeId, refused: &Refused) -> Taken {
        match refused {
            Refused::Unknown(_) => {
                self.ahead.offer(from, 0, from);
                Taken::Dropped
            }
            Refused::Closed(_) => Taken::Dropped,
            _ => Taken::Refused,
        }
    }

    /// Spawns `task`, and cancels it when the core thread exits. If it were not cancelled, a task
    /// that waits for a payment would keep the store open until the task's deadline.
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

    pub(crate) fn with_status(&self, change: impl FnOnce(&mut Status)) {
        change(&mut self.status.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// Queues a job. If the queue stays full, fails after a short wait, so that clients do not pile
    /// up.
    pub async fn push(&self, job: Job) -> Result<(), Unavailable> {
        tokio::time::timeout(Duration::from_secs(4), self.push_waiting(job))
            .await
            .unwrap_or(Err(Unavailable::Busy))
    }

    pub(crate) async fn push_waiting(&self, mut job: Job) -> Result<(), Unavailable> {
        loop {
            match self.jobs.try_send(job) {
                Ok(()) => return Ok(()),
                Err(TrySendError::Disconnected(_)) => return Err(Unavailable::Stopped),
                Err(TrySendError::Full(back)) => job = back,
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    /// Makes the replica stop voting until the process is restarted. This is called when another
    /// running node turns out to have the same key.
    pub fn step_back(self: &Arc<Self>, reason: &str) {
        let (handle, job) = (self.clone(), Job::StepBack(reason.to_owned()));
        tokio::spawn(async move { handle.push_waiting(job).await });
    }

    /// Tells the core thread to commit its writes and exit. Does not wait for it.
    pub fn stop(&self) {
        // If the queue is full, let a helper thread wait for room. If the core thread has already
        // ended, there is nothing to do.
        if let Err(TrySendError::Full(job)) = self.jobs.try_send(Job::Stop) {
            let jobs = self.jobs.clone();
            std::thread::spawn(move || drop(jobs.send(job)));
        }
    }
}
