//! The core thread, which runs a replica's state machine and carries out its effects in a safe
//! order.
//!
//! Other threads send it [`Job`]s. The thread handles them in groups (group commit):
//!
//! 1. It steps the state machine through the queued jobs. Log entries that become final go to the
//!    programs thread at once, so that they run while this thread waits for the disk.
//! 2. It writes the results as one atomic set, and syncs the disk if any step requires it.
//! 3. Only then does it send messages, so one sync serves all of them.
//! 4. After a cut, it wakes the thread that writes the index ([`indexer`](crate::indexer)).
//!
//! While [disk space](crate::disk_space) is low, the replica drops or defers every job that would
//! write.

use crate::disk_space::{DiskSpace, free_bytes};
use crate::events::Events;
use crate::gauges::Gauges;
use crate::gossip::is_old;
use crate::handle::Status;
use crate::hierarchy::topic;
use crate::indexer::Indexer;
use crate::job::{Adoption, Job, Question};
use crate::operations::Waiting;
use crate::payments::{Checked, Replies, Room};
use crate::peers::{Contact, PROTOCOL_VERSION_MIN, PeerBook};
use crate::programs::Programs;
use crate::slow_steps::{Phase, SlowSteps, Stopwatch};
use crate::sync::{self, StateServer};
use crate::watches::SubmitError;
use smt_api::stage::{Stage, core_stage, end_stage};
use smt_base::clock::Clock;
use smt_consensus::replica::{ClockStatus, Voting};
use smt_consensus::{Config, Effect, Effects, Event, Input, Ledger as _, Replica, Roster};
use smt_genesis::keys::ReplicaSecrets;
use smt_gossip::{Bytes, SwarmHandle};
use smt_hierarchy as hierarchy;
use smt_ledger::objects::LiveObjects;
use smt_ledger::{PastBytes, ShardLedger};
use smt_store::disk::Disk;
use smt_store::{Durability, StoreError};
use smt_types::message::{self, Message, NodeId};
use smt_types::{
    Canonical, Epoch, HandOver, PublicKey, RealChecker, Reconfiguration, ShardAddress, Signer as _,
};
use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::{broadcast, mpsc, oneshot, watch};
use tracing::{debug, error, info, warn};

/// The number of inputs at which a group is closed and committed. It limits how long the group's
/// first job waits.
const BURST_MAX: usize = 256;

const IDLE_WAIT_MAX: Duration = Duration::from_millis(500);

/// The offset from the peers' clocks that triggers a warning, in microseconds. It is half a default
/// epoch, and far below the 5 s at which the replica stops signing.
const CLOCK_WARNED_US: u64 = 500_000;

pub(crate) struct Core {
    pub(crate) replica: Replica<ShardLedger>,
    /// The store, together with the current group's uncommitted writes.
    pub(crate) disk: Disk,
    pub(crate) indexer: Indexer,
    pub(crate) programs: Programs,
    pub(crate) jobs: Receiver<Job>,
    pub(crate) swarm: SwarmHandle,
    pub(crate) peer_book: Arc<PeerBook>,
    pub(crate) roster: Roster,
    pub(crate) contacts: broadcast::Sender<Contact>,
    /// The seat, or follower role, with which the replica started. The swarm and the endpoint were
    /// set up for it, so a change of role requires a restart.
    pub(crate) started_as: NodeId,
    /// The new key that the operator has prepared for this seat. Once a hand-over gives the seat to
    /// that key, the replica has to restart with it.
    pub(crate) next_key: Option<PublicKey>,
    pub(crate) events: Arc<Events>,
    pub(crate) clock: Clock,
    pub(crate) status: Arc<Mutex<Status>>,
    pub(crate) gauges: Arc<Gauges>,
    pub(crate) objects: watch::Sender<LiveObjects>,
    pub(crate) replies: Replies,
    pub(crate) waiting: Waiting,
    pub(crate) room: Room,
    pub(crate) disk_space: DiskSpace,
    /// Hand-overs that arrived during a pause and still have to be stored. They must not be
    /// dropped. The in-memory [`Roster`] has already added them, so this node would never request
    /// them again.
    pub(crate) deferred: BTreeMap<(ShardAddress, Epoch), Job>,
    /// Results from the programs thread that arrived during a pause. They must be kept, because the
    /// core waits for them and they are not sent twice.
    pub(crate) deferred_results: Vec<Job>,
    pub(crate) failure: Option<String>,
    pub(crate) _alive: watch::Sender<()>,
    pub(crate) questions: Vec<Question>,
    pub(crate) sync_requests: Vec<(sync::Ask, oneshot::Sender<sync::Answer>)>,
    pub(crate) state_server: StateServer,
    pub(crate) config: Config,
    pub(crate) secrets: ReplicaSecrets,
    pub(crate) adoption: Option<Box<Adoption>>,
    /// The memory limits for the state of earlier cuts, which are also applied to a fetched ledger.
    pub(crate) past_bytes_max: PastBytes,
    /// Whether the ledger is an empty placeholder, on which nothing must be executed. This happens
    /// if the network continues a stopped network, and this node was started without the file with
    /// its shard's initial state. The node then fetches the state from its peers.
    pub(crate) lacks_state: bool,
    /// On a follower, the queue for its requests to replicas. A follower sends no other messages.
    /// `None` on a committee member.
    pub(crate) queries: Option<mpsc::Sender<(NodeId, message::Ask)>>,
}

impl Core {
    pub(crate) fn run(mut self) {
        let _guard = PanicGuard(self.status.clone());
        let outcome = self.serve();
        let reason = match outcome {
            Ok(()) => self.failure.take().unwrap_or_else(|| "stopped".to_owned()),
            Err(failure) => {
                error!(
                    node = %self.replica.me(),
                    error = %failure,
                    "the store failed; this replica stops"
                );
                failure.to_string()
            }
        };
        self.with_status(|status| status.stopped = Some(reason.clone()));
    }

    /// Runs the main loop. Returns `Ok` after a request to stop, once all writes are synced.
    fn serve(&mut self) -> Result<(), StoreError> {
        let mut slow_steps = SlowSteps::default();
        loop {
            let mut effects = Effects::default();
            self.check_disk_space(&mut effects);
            let now = self.clock.now();
            let wait = self
                .deadline()
                .map_or(IDLE_WAIT_MAX, |at| Duration::from_micros(at.saturating_sub(now)));
            let (wait, asleep_since) = (wait.min(IDLE_WAIT_MAX), Instant::now());
            let first = self.jobs.recv_timeout(wait);
            let mut stopwatch =
                Stopwatch::begin(asleep_since.checked_add(wait).unwrap_or(asleep_since));
            let mut taken = first.as_ref().map_or(1, Job::inputs);
            let mut is_running = match first {
                Ok(job) => self.process_job(job, &mut effects),
                Err(RecvTimeoutError::Timeout) => true,
                Err(RecvTimeoutError::Disconnected) => false,
            };
            while is_running && taken < BURST_MAX {
                let Ok(job) = self.jobs.try_recv() else { break };
                taken = taken.saturating_add(job.inputs());
                is_running = self.process_job(job, &mut effects);
            }
            // Run the timers after the jobs. A tick flushes the waiting payments and operations, so
            // all of the group's payments share one batch, and all its operations share one log
            // entry.
            if !self.disk_space.is_short() {
                self.apply_input(Input::Tick, &mut effects);
            }
            stopwatch.end(Phase::Jobs);
            self.commit_and_send(effects, &mut stopwatch)?;
            // Answer after the commit: an answer must not reveal a state that a crash could undo.
            for question in std::mem::take(&mut self.questions) {
                question(&self.replica, &self.disk);
            }
            for (ask, reply) in std::mem::take(&mut self.sync_requests) {
                // The requester may have given up.
                drop(reply.send(self.state_server.answer(
                    &mut self.replica,
                    &self.disk,
                    self.clock.now(),
                    &ask,
                )));
            }
            stopwatch.end(Phase::Queries);
            slow_steps.report(self.replica.me(), &stopwatch);
            if let Some(adoption) = self.adoption.take() {
                self.adopt(*adoption)?;
            }
            if !is_running {
                // Sync everything that was written without a sync.
                return self.disk.commit(Durability::Synced);
            }
        }
    }

    fn deadline(&self) -> Option<u64> {
        self.replica.deadline().filter(|_| !self.disk_space.is_short())
    }

    fn check_disk_space(&mut self, effects: &mut Effects) {
        let dir = self.disk.store().dir();
        if !self.disk_space.check(self.clock.now(), || free_bytes(dir)) {
            return;
        }
        let (node, paused) = (self.replica.me(), self.disk_space.reason());
        match &paused {
            Some(reason) => error!(%node, %reason, "the replica pauses"),
            None => {
                warn!(%node, "there is enough disk space again: the replica continues");
                let results = std::mem::take(&mut self.deferred_results);
                for job in std::mem::take(&mut self.deferred).into_values().chain(results) {
                    self.process_job(job, effects);
                }
                let committee = self.replica.committee().clone();
                for replica in committee.indices().filter(|replica| *replica != node.replica) {
                    self.apply_input(Input::Met(NodeId { replica, ..node }), effects);
                }
            }
        }
        self.with_status(|status| status.paused = paused);
    }

    /// Filters a job while the replica is paused, and returns it only if it needs no write.
    /// Hand-overs and program results are deferred, and the rest is dropped or refused. Peers
    /// retransmit the messages that the replica misses.
    fn filter_while_paused(&mut self, job: Job) -> Option<Job> {
        match job {
            Job::Messages(messages, _) => {
                for (from, message) in messages {
                    if let Message::HandOver(hand_over) = &*message {
                        let key = (hand_over.header.shard, hand_over.header.epoch);
                        self.deferred.insert(key, Job::Messages(vec![(from, message)], None));
                    }
                }
                None
            }
            Job::Ran(_) => {
                self.deferred_results.push(job);
                None
            }
            // No sender waits for an answer to these jobs.
            Job::Evidence(..)
            | Job::Met(_)
            | Job::Await(_)
            | Job::Approve(_)
            | Job::Learned(..) => None,
            // Dropping the reply channels tells the clients that this replica is unavailable.
            Job::Operate(_) | Job::Confirm(_) => None,
            Job::Submit(calls) => {
                calls.into_iter().for_each(|call| call.refuse(&SubmitError::DiskFull));
                None
            }
            Job::Adopt(adoption) => {
                // Refuse the fetched state, and tell the state machine to stop waiting for it.
                self.replica.expect_state(false);
                // The task that fetched the state may be gone.
                adoption.done.send(false).ok();
                None
            }
            // Queries, notices about state sync and orders to stop voting or exit write nothing.
            Job::Ask(_)
            | Job::Sync(..)
            | Job::Expect(_)
            | Job::StepBack(_)
            | Job::Fail(_)
            | Job::Stop => Some(job),
        }
    }

    /// Processes one job, and adds its effects to the group's `effects`. Queries, state sync
    /// requests and a fetched state are only set aside, to be handled after the commit. Returns
    /// `false` if the replica has to stop.
    fn process_job(&mut self, job: Job, effects: &mut Effects) -> bool {
        let job =
            if self.disk_space.is_short() { self.filter_while_paused(job) } else { Some(job) };
        let Some(job) = job else { return true };
        match job {
            Job::Messages(messages, _) => messages.into_iter().for_each(|(from, message)| {
                self.apply_input(Input::Message(from, message), effects)
            }),
            Job::Submit(calls) => {
                // Looking all payers up at once loads their accounts into the processor's cache.
                let payers = Vec::from_iter(calls.iter().flat_map(Checked::payers));
                self.replica.ledger().numbers(&payers);
                for call in calls {
                    for (token, payment) in self.replies.open(call) {
                        self.apply_input(Input::Submit(token, payment), effects);
                    }
                }
            }
            Job::Operate(calls) => {
                for (operation, reply) in calls {
                    let token = self.waiting.open(reply);
                    self.apply_input(Input::Operate(token, operation), effects);
                }
            }
            Job::Confirm(reply) => {
                let token = self.waiting.open(reply);
                self.apply_input(Input::Confirm(token), effects)
            }
            Job::Approve(changes) => self.apply_input(Input::Approve(changes), effects),
            Job::Await(position) => self.apply_input(Input::Await(position), effects),
            Job::Ran(results) => self.apply_input(Input::Ran(results), effects),
            Job::Evidence(evidence, replica) => {
                let mut step = Effects::default();
                self.replica.report_evidence(*evidence, replica, &self.disk, &mut step);
                self.add_step(step, effects);
            }
            Job::Ask(question) => {
                self.questions.push(question);
            }
            Job::Learned(epochs, rows) => self.apply_input(Input::Learned(epochs, rows), effects),
            Job::Met(node) => self.apply_input(Input::Met(node), effects),
            Job::Sync(ask, reply) => {
                self.sync_requests.push((ask, reply));
            }
            Job::Expect(is_expected) => {
                self.replica.expect_state(is_expected);
            }
            Job::Adopt(adoption) => {
                self.adoption = Some(adoption);
            }
            Job::StepBack(reason) => {
                self.replica.step_back(reason, effects);
            }
            Job::Fail(reason) => {
                error!(node = %self.replica.me(), %reason, "this replica stops");
                self.failure = Some(reason);
                return false;
            }
            Job::Stop => return false,
        }
        true
    }

    /// Switches to the state of a later cut that was fetched from peers, unless the replica has
    /// reached that cut by itself.
    ///
    /// Most of the new state is already in the store, beside the old one. One synced write set
    /// makes it the current state, and the replica then recovers from the store as it does at
    /// startup. The replica's own votes and unfinished batches remain in the store.
    fn adopt(&mut self, adoption: Adoption) -> Result<(), StoreError> {
        let Adoption { mut ledger, writes, done } = adoption;
        ledger.limit_past(self.past_bytes_max);
        let is_newer = ledger.epoch() > self.replica.decided();
        if is_newer {
            self.disk.push(ledger.replacing());
            self.disk.push(writes);
            self.disk.commit(Durability::Synced)?;
            let signer = Box::new(self.secrets.clone());
            let now = self.clock.now();
            let Some(mut replica) =
                Replica::recover(self.config.clone(), signer, ledger, &self.disk, now)
            else {
                unreachable!("the replica was built from this configuration before");
            };
            self.disk.store().check_reads()?;
            replica.inherit(&self.replica);
            let node = replica.me();
            info!(%node, epoch = replica.decided().0, "continues from a fetched state");
            let not_voting = match replica.voting() {
                Voting::No(reason) => Some(reason.clone()),
                _ => None,
            };
            let epoch = replica.decided().0;
            (self.replica, self.state_server, self.lacks_state) =
                (replica, StateServer::default(), false);
            // Dropping the reply channels tells clients with pending payments and operations to
            // retry.
            (self.replies, self.waiting) = (Replies::default(), Waiting::default());
            self.with_status(|status| {
                (status.epoch, status.voting, status.not_voting) = (epoch, false, not_voting);
                status.states_fetched = status.states_fetched.saturating_add(1);
            });
        }
        self.replica.expect_state(false);
        done.send(is_newer).ok();
        Ok(())
    }

    /// Steps the state machine with one input, and adds the effects to those of the group. While
    /// the ledger is only a placeholder (see `lacks_state`), all messages except hand-overs,
    /// headers and clock readings are dropped.
    fn apply_input(&mut self, input: Input, effects: &mut Effects) {
        if let Input::Message(_, message) = &input
            && self.lacks_state
            && !matches!(**message, Message::HandOver(_) | Message::Header(_) | Message::Time(_))
        {
            return;
        }
        let mut step = Effects::default();
        let now = self.clock.now();
        let received = match &input {
            Input::Message(from, message) => Some((*from, message.kind())),
            _ => None,
        };
        // `step` also runs the timers that are due, while `receive` leaves them to the group's
        // tick.
        match input {
            Input::Tick => self.replica.step(now, input, &self.disk, &mut step),
            _ => self.replica.receive(now, input, &self.disk, &mut step),
        }
        if let (Some((from, kind)), Some(reason)) = (received, step.ignored) {
            debug!(node = %self.replica.me(), %from, kind, %reason, "message ignored");
        }
        self.state_server.update_hold(&mut self.replica, now);
        self.add_step(step, effects);
    }

    fn add_step(&mut self, mut step: Effects, effects: &mut Effects) {
        if let Some(job) = step.run {
            self.programs.run(job, self.replica.behind());
        }
        // Later steps read these rows, also before the commit.
        self.disk.push(step.writes);
        step.index.iter().for_each(|cut| self.disk.store().add_to_index(cut.clone()));
        effects.index.append(&mut step.index);
        effects.sync |= step.sync;
        effects.out.append(&mut step.out);
    }

    /// Commits the group's writes, and then delivers its effects. If a read from the store has
    /// failed, returns that error and commits nothing.
    fn commit_and_send(
        &mut self,
        effects: Effects,
        stopwatch: &mut Stopwatch,
    ) -> Result<(), StoreError> {
        self.disk.commit(if effects.sync { Durability::Synced } else { Durability::Buffered })?;
        stopwatch.end(Phase::Commit);
        // Publish the new state of the shared objects before any reply is sent. A client that has
        // its reply can then read the effect of its operation.
        let objects = self.replica.ledger().live_objects();
        self.objects.send_if_modified(|known| {
            // `ran` is the position of the last log entry that has run.
            let is_new = known.ran() != objects.ran();
            if is_new {
                *known = objects.clone();
            }
            is_new
        });
        // Send to peers before replying to clients, because the whole shard waits for these
        // messages.
        self.send_messages(&effects.out);
        for effect in effects.out {
            match effect {
                Effect::Send(..) | Effect::Broadcast(_) | Effect::Publish(_) => {}
                // If the mempool has taken the payment, start measuring its time from arrival to
                // `final`.
                Effect::Reply(token, id, answer) => {
                    let is_queued = answer == Ok(smt_consensus::Stage::Received);
                    if let Some(arrived) = self.replies.answer(token, answer).filter(|_| is_queued)
                    {
                        self.events.recent.payments().start(&id, arrived);
                    }
                }
                Effect::Done(token, answer) => self.waiting.answer(token, answer),
                Effect::Event(event) => self.handle_event(&event),
            }
        }
        stopwatch.end(Phase::Sending);
        effects.index.iter().try_for_each(|_| self.indexer.wake())?;
        stopwatch.end(Phase::Index);
        self.events.flush();
        self.peer_book.announce(match self.replica.announced() {
            Some(Reconfiguration::Seat(change)) => Some(change.new.ed25519),
            _ => None,
        });
        if self.replica.me() != self.started_as {
            self.with_status(|status| status.has_new_role = true);
        }
        self.update_clock_status();
        self.with_status(|status| {
            status.sequencer = self.replica.log_head().sequencer.0;
            if *status.signed_us != *self.replica.signed_at() {
                status.signed_us = Arc::new(self.replica.signed_at().clone());
            }
        });
        self.room.set(self.replica.room());
        self.gauges.beat(self.clock.now(), &self.replica);
        self.gauges.set_serving(self.state_server.held_bytes(), self.state_server.needed_from());
        Ok(())
    }

    fn update_clock_status(&self) {
        let now = self.replica.clock();
        let mut before = now;
        self.with_status(|status| {
            before = std::mem::replace(&mut status.clock, now);
            status.round_trip = self.replica.round_trip();
        });
        let is_off = |clock: ClockStatus| {
            clock.ahead_us.is_some_and(|ahead| ahead.unsigned_abs() > CLOCK_WARNED_US)
        };
        // `is_wrong` means that the peers disagree with our clock so much that we sign nothing.
        let is_worse = (is_off(now) && !is_off(before)) || (now.is_wrong() && !before.is_wrong());
        if is_worse && let Some(text) = now.difference() {
            let node = self.replica.me();
            let effect = if now.is_wrong() && !node.is_follower() {
                ", so the replica signs nothing"
            } else {
                ""
            };
            warn!(
                %node,
                "{text}{effect}; compare the system clock with NTP, because the peers may be the \
                 ones that are wrong"
            );
        }
    }

    /// Sends the messages among `effects`, grouped by recipient. A follower sends only its
    /// requests.
    fn send_messages(&self, effects: &[Effect]) {
        let me = self.replica.me();
        let mut outgoing: BTreeMap<NodeId, Vec<Bytes>> = BTreeMap::new();
        for effect in effects {
            match (effect, &self.queries) {
                (Effect::Send(_, Message::Ask(ask)), _) if self.is_left_to_stream(ask) => {}
                (Effect::Send(to, message), _) if !self.is_understood(message, *to) => {}
                // If the queue is full, the request is dropped and the core repeats it later.
                (Effect::Send(to, Message::Ask(ask)), Some(queries)) => {
                    drop(queries.try_send((*to, ask.clone())))
                }
                (Effect::Send(to, message), None) => {
                    outgoing.entry(*to).or_default().push(message.to_bytes().into())
                }
                (Effect::Broadcast(message), None) => {
                    let body = Bytes::from(message.to_bytes());
                    for replica in
                        self.replica.committee().indices().filter(|replica| *replica != me.replica)
                    {
                        outgoing.entry(NodeId { replica, ..me }).or_default().push(body.clone());
                    }
                }
                (Effect::Publish(header), None) if !is_old(&header.header, self.clock.now()) => {
                    // In a network of one shard there is no other shard to publish the header to.
                    let Some(triangle) = header.header.shard.parent() else { continue };
                    let body = Bytes::from(hierarchy::Message::Header(header.clone()).to_bytes());
                    if let Err(refused) = self.swarm.publish(&topic(&triangle), body) {
                        debug!(node = %me, %refused, "header not gossiped");
                    }
                }
                _ => {}
            }
        }
        for (to, bodies) in outgoing {
            let Some(peer) = self.peer_book.peer(to) else { continue };
            if let Err(refused) = self.swarm.send_all(peer, bodies) {
                debug!(node = %me, %to, %refused, "message not sent");
            }
        }
    }

    /// Returns whether the wire version that we speak with `to` has this message.
    fn is_understood(&self, message: &Message, to: NodeId) -> bool {
        let spoken = || self.swarm.version(&self.peer_book.peer(to)?);
        message.wire_version() <= PROTOCOL_VERSION_MIN || spoken() >= Some(message.wire_version())
    }

    /// Returns whether a request can be skipped because the stream task, which downloads decided
    /// cuts in order, is fetching the same data. If the stream fails, the core repeats the request.
    fn is_left_to_stream(&self, ask: &message::Ask) -> bool {
        use message::Ask::{Batch, Chain, Cut, Excerpt, Log, LogBack};
        match ask {
            // A follower always gets its cuts from the stream.
            Cut(_) if self.queries.is_some() => true,
            // These request a cut or its parts: payments, log entries, or credits (`Chain`).
            Cut(_) | Batch(_) | Excerpt(..) | Log(..) | LogBack { .. } | Chain { .. } => {
                self.gauges.is_streaming(self.clock.now())
            }
            _ => false,
        }
    }

    /// Records an event in the log, the status and the gauges, and publishes it to clients.
    fn handle_event(&self, event: &Event) {
        let node = self.replica.me();
        match event {
            Event::Decided(epoch) => {
                debug!(%node, epoch = epoch.0, "cut decided");
                self.gauges.executed();
                self.events.executed(self.replica.ledger().parts().accounts);
                self.with_status(|status| status.epoch = epoch.0);
            }
            Event::Voting => {
                info!(%node, "starts voting");
                self.with_status(|status| status.voting = true);
            }
            Event::NotVoting(reason) => {
                error!(%node, %reason, "has stopped voting for good");
                self.with_status(|status| {
                    status.voting = false;
                    status.not_voting = Some(reason.clone());
                });
            }
            Event::Forked(reason) => {
                error!(%node, %reason, "the shard has forked: its cuts have stopped");
                self.with_status(|status| status.forked = Some(reason.clone()));
            }
            Event::OtherForked(shard, epoch) => {
                error!(
                    %node,
                    %shard,
                    epoch = epoch.0,
                    "a shard has forked: two headers of one epoch are certified"
                );
                let text =
                    format!("shard {shard} has forked: two headers of epoch {epoch} are certified");
                self.with_status(|status| status.broken = Some(text));
            }
            Event::Unmatched(shard) => {
                error!(
                    %node,
                    %shard,
                    "a channel is unmatched: unless we or our partner are behind, it has consumed \
                     credits that we have not sent"
                );
                self.with_status(|status| status.unmatched.extend([*shard]));
            }
            Event::Matched(shard) => {
                info!(%node, %shard, "a channel matches again");
                self.with_status(|status| status.unmatched.retain(|other| other != shard));
            }
            Event::Evidence(evidence, replica) => {
                warn!(
                    %node,
                    kind = evidence.kind(),
                    replica = replica.0,
                    "evidence against a replica"
                );
            }
            Event::HandOver(hand_over) => self.handed_over(hand_over),
            Event::Stages { stage, payments, batch, .. } => {
                self.gauges.reached(core_stage(*stage), payments.len());
                if *stage == smt_consensus::Stage::Final {
                    self.events.recent.payments().finish(
                        *batch,
                        payments,
                        Instant::now(),
                        self.clock.now(),
                    );
                }
            }
            Event::GaveUp { id, reject, .. } => {
                self.gauges.reached(end_stage(reject), 1);
                self.events.recent.payments().cancel(id);
            }
            Event::Credited(_, credits) => self.gauges.reached(Stage::Credited, credits.len()),
            _ => {}
        }
        self.events.publish(event);
    }

    /// Adds a hand-over that the state machine has stored to the roster, and disconnects the peers
    /// that authenticated with a replaced key. If this replica has lost its seat, or its next key
    /// has been given the seat, the status is marked so that the replica gets restarted in its new
    /// role.
    fn handed_over(&self, hand_over: &HandOver) {
        let (me, shard, epoch) = (self.config.node, hand_over.header.shard, hand_over.header.epoch);
        if let Err(refused) = self.roster.take(hand_over, &RealChecker) {
            warn!(%shard, %refused, "a stored hand-over does not follow those that are known");
        }
        let Some(known) = self.roster.of(shard) else { return };
        let old = known.at(epoch);
        let is_replaced = |seat: &smt_types::ReplicaIndex| {
            old.keys(*seat) != hand_over.members.get(usize::from(seat.0))
        };
        for seat in old.indices().filter(is_replaced).map(|replica| NodeId { shard, replica }) {
            info!(%seat, epoch = epoch.0, "a seat has new keys");
            if let Some(peer) = self.peer_book.peer(seat) {
                self.peer_book.unbind(&peer);
                self.swarm.hang_up(peer);
            }
            drop(self.contacts.send(Contact::Replaced(seat)));
        }
        let is_seated = |key: PublicKey| known.newest().seats(me.replica, &key);
        let has_lost_seat = !self.started_as.is_follower() && !is_seated(self.secrets.key());
        if shard == me.shard && (has_lost_seat || self.next_key.is_some_and(is_seated)) {
            self.with_status(|status| status.has_new_role = true);
        }
    }

    fn with_status(&self, change: impl FnOnce(&mut Status)) {
        change(&mut self.status.lock().unwrap_or_else(PoisonError::into_inner));
    }
}

/// Reports that the replica has stopped if its thread panics.
struct PanicGuard(Arc<Mutex<Status>>);

impl Drop for PanicGuard {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let mut status = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            status.stopped = Some("its thread panicked; see the log".to_owned());
        }
    }
}
