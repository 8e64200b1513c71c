//! The state that all parts of a replica share: its [`Identity`], its [`RightToVote`] and its
//! [`Timers`].
//!
//! Every handler gets the context of the current [step](crate::effect), a [`Cx`], through which it
//! reads the store, queues writes and sends messages.
//!
//! q is the size of a quorum.

use crate::clocks::Clocks;
use crate::config::{Network, Params};
use crate::effect::{Effect, Effects, Event, Ignored};
use crate::peer_clocks::{ClockStatus, PeerClocks};
use crate::ports::{Ledger, Reader, Write};
use crate::stored;
use crate::timeouts::{RoundTrip, RoundTrips, Wait};
use smt_types::batch::MAX_BATCH_PAYMENTS;
use smt_types::evidence::Evidence;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::report::Report;
use smt_types::{
    BatchNumber, Bounded, Committee, Digest, Epoch, PublicKey, ReplicaIndex, Signer, Slot,
    Succession, View,
};
use std::collections::BTreeSet;
use std::sync::Arc;

/// A replica's identity and configuration. They change only when another committee takes over.
pub(crate) struct Identity {
    /// The seat that the replica's key is meant for.
    pub(crate) seat: NodeId,
    /// The id under which the replica acts: `seat` while the committee has its key in that seat,
    /// and otherwise a follower's id.
    pub(crate) node: NodeId,
    pub(crate) network: Arc<Network>,
    pub(crate) committee: Arc<Committee>,
    pub(crate) succession: Succession,
    pub(crate) params: Params,
    pub(crate) signer: Box<dyn Signer>,
}

impl Identity {
    pub(crate) fn peer(&self, replica: ReplicaIndex) -> NodeId {
        NodeId { shard: self.node.shard, replica }
    }

    /// Returns this replica's partner in another shard's committee: the member with the same index,
    /// modulo that committee's size.
    pub(crate) fn counterpart(&self, committee: &Committee) -> NodeId {
        let index = usize::from(self.node.replica.0).checked_rem(committee.size()).unwrap_or(0);
        NodeId { shard: committee.shard(), replica: ReplicaIndex(u8::try_from(index).unwrap_or(0)) }
    }

    /// Builds the request for the newest records that this replica has signed.
    ///
    /// Only members of the same committee answer. So the request names the committee, unless that
    /// is the genesis committee.
    pub(crate) fn ask_records(&self) -> Ask {
        if self.committee.since() == Epoch(0) {
            Ask::Records
        } else {
            Ask::RecordsIn(self.committee.digest())
        }
    }

    pub(crate) fn ask_hand_overs(&self) -> Ask {
        Ask::HandOvers(Bounded::truncated(vec![(self.node.shard, self.committee.since())]))
    }

    /// Returns the key in [`stored::RETIRED`] under which the store records that this
    /// replica has stopped signing for good.
    ///
    /// It is `None` for a signing key from genesis, and otherwise the public key. So retiring one
    /// signing key does not affect a later key of the same seat.
    pub(crate) fn retired_row(&self) -> Option<PublicKey> {
        let key = self.signer.key();
        (!self.succession.at(Epoch(0)).seats(self.seat.replica, &key)).then_some(key)
    }

    /// Returns whether the gateway and one voter are a quorum, as in a triad. A voter then has a
    /// certificate as soon as it accepts a payment, two messages before the gateway could send one.
    pub(crate) fn is_pair_enough(&self) -> bool {
        self.committee.quorum() <= 2
    }

    pub(crate) fn share_of(&self, whole: usize) -> usize {
        whole.checked_div(self.committee.size()).unwrap_or(whole)
    }

    /// Returns how many batches each gateway may have in a replica's memory to be voted on. The
    /// batches of all gateways together fit into one report.
    pub(crate) fn gateway_batches(&self) -> usize {
        self.share_of(self.params.window_batches.min(Report::batches_max(self.committee.quorum())))
    }

    /// Returns how many payments each gateway can have in the window. Its last batch may exceed its
    /// share.
    pub(crate) fn gateway_payments_max(&self) -> usize {
        self.share_of(self.params.window_payments).saturating_add(MAX_BATCH_PAYMENTS.into())
    }

    /// Returns 75 % to 125 % of the delay `base`, so that the replicas' timers do not all fire
    /// together. The result is deterministic, but differs by replica and by `subject`, the digest
    /// of whatever the timer is for.
    pub(crate) fn jitter(&self, subject: &Digest, base: u64) -> u64 {
        let byte = subject.0.get(usize::from(self.node.replica.0) % 32).copied().unwrap_or(0);
        let share = u64::from(byte ^ self.node.replica.0.wrapping_mul(0x9d));
        (base / 4).saturating_mul(3).saturating_add((base / 2).saturating_mul(share) / 255)
    }
}

/// Whether this replica may sign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Voting {
    /// The replica has just started and may not sign yet. To detect a store that has lost data, it
    /// asks its peers for the newest records that it has signed, and waits for q − 1 answers. The
    /// set contains the peers that have answered.
    Starting(BTreeSet<ReplicaIndex>),
    /// The replica may sign.
    Yes,
    /// The replica has stopped signing with this key, for the given reason.
    No(String),
}

#[derive(Clone, Debug)]
pub(crate) struct RightToVote {
    pub(crate) voting: Voting,
    /// The comparison with the peers' clocks. Nothing is signed while our wall clock may be wrong.
    pub(crate) clock: PeerClocks,
    /// Whether the whole state is being fetched from peers. Nothing is signed until it has arrived.
    pub(crate) is_fetching_state: bool,
    /// Whether this replica's seat is getting new keys in a reconfiguration in which it has no
    /// vote. Nothing is signed then.
    pub(crate) is_left_out: bool,
    /// Whether this replica has reported for its committee's last cut or has executed it. It then
    /// signs nothing new for payments or the log.
    pub(crate) is_closing: bool,
}

impl RightToVote {
    pub(crate) fn allows_signing(&self) -> bool {
        self.voting == Voting::Yes
            && self.clock.allows_signing()
            && !self.is_fetching_state
            && !self.is_left_out
    }

    /// Stops voting until the next restart. Returns `false` if voting had been stopped already.
    pub(crate) fn step_back(&mut self, reason: &str) -> bool {
        let is_first_stop = !matches!(self.voting, Voting::No(_));
        if is_first_stop {
            self.voting = Voting::No(reason.to_owned());
        }
        is_first_stop
    }
}

/// The timers of a replica. A stale timer is harmless, because every handler checks the state
/// again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// The gateway makes batches of the payments that are ready.
    Flush,
    /// The gateway retransmits this batch to voters that have not answered.
    Batch(Digest),
    /// In a triad, the gateway has requested a vote on this batch from only one peer, and that peer
    /// is late. The gateway now asks the other peer too.
    Spared(Digest),
    /// The gateway retries or gives up the payment that waits at this slot.
    Pending(Slot),
    /// The gateway checks for the first time on the payments that have been in the mempool for
    /// `Params::hold_us`.
    Waits,
    /// The voter checks whether the payments that it has locked in this batch have got a
    /// certificate.
    Locks(Digest),
    /// The voter puts locked payments without a certificate into its own mempool.
    Relock,
    /// An epoch begins.
    Epoch,
    /// The replica reports for the next cut at once, because the last cut has announced a change of
    /// keys, rules or budgets.
    Report,
    /// This view times out, or its messages are due to be retransmitted.
    View(Epoch, View),
    /// The proposer stops waiting for reports beyond the first q.
    Propose,
    /// The replica continues to execute a decided cut. A large cut takes several steps.
    Execute,
    /// The replica evicts batches from memory, because a cut has been executed or is late.
    Forget,
    /// The replica requests whatever it is missing from its peers.
    Ask,
    /// The replica checks whether its header for this epoch has a quorum of signatures already.
    Certify(Epoch),
    /// The replica forgets more of its oldest request ids.
    Ids,
    /// The replica publishes this epoch's certified header, unless another replica has done so.
    Publish(Epoch),
    /// The replica sends new operations, or puts them into an entry if it is the sequencer.
    Order,
    /// The replica checks on operations that are still waiting, and on entries that still lack
    /// votes.
    WaitingCheck,
    /// The sequencer can make an entry, because a task is due or the budget has refilled.
    Tasks,
    /// The sequencer makes its next entry, without waiting any longer for the votes on earlier
    /// entries.
    Entry,
    /// The replica sends its cursors to its partners in the adjacent shards.
    Cursors,
}

/// How late a timer with slack may fire, in microseconds.
const SLACK_US: u64 = 20_000;

impl Timer {
    /// Returns whether this timer is allowed to fire late. Every batch arms such timers at every
    /// replica, and they almost always find nothing to do. With slack they usually fire along with
    /// the next message, and need no wake-up of their own.
    fn has_slack(self) -> bool {
        matches!(self, Timer::Batch(_) | Timer::Waits | Timer::Locks(_))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Timers {
    armed: BTreeSet<(u64, Timer)>,
    ask_at: u64,
}

impl Default for Timers {
    fn default() -> Self {
        Timers { armed: BTreeSet::new(), ask_at: u64::MAX }
    }
}

impl Timers {
    /// Returns the earliest deadline, where a timer with slack counts as `SLACK_US` later.
    pub(crate) fn next_at(&self) -> Option<u64> {
        let latest = self.armed.first()?.0.saturating_add(SLACK_US);
        let strict = self
            .armed
            .iter()
            .take_while(|(at, _)| *at < latest)
            .find(|(_, timer)| !timer.has_slack());
        Some(strict.map_or(latest, |(at, _)| *at))
    }

    pub(crate) fn pop_due(&mut self, now: u64) -> Option<Timer> {
        if self.armed.first()?.0 > now {
            return None;
        }
        self.armed.pop_first().map(|(_, timer)| timer)
    }

    /// Returns whether it is time to request missing data from peers, and if so clears the
    /// deadline. Clearing it keeps a stale timer from repeating the requests that an earlier timer
    /// has just sent.
    pub(crate) fn take_ask(&mut self, now: u64) -> bool {
        let is_due = now >= self.ask_at;
        if is_due {
            self.ask_at = u64::MAX;
        }
        is_due
    }
}

/// The context of one step: everything that a part of the replica works with, apart from its own
/// state.
pub(crate) struct Cx<'a> {
    /// The driver's clock, in microseconds.
    pub(crate) now: u64,
    /// The store, as earlier steps have left it. The writes of this step are not visible yet.
    pub(crate) reader: &'a dyn Reader,
    pub(crate) effects: &'a mut Effects,
    pub(crate) id: &'a Identity,
    pub(crate) ledger: &'a mut dyn Ledger,
    pub(crate) clocks: &'a mut Clocks,
    pub(crate) timers: &'a mut Timers,
    pub(crate) round_trips: &'a mut RoundTrips,
    pub(crate) right: &'a mut RightToVote,
    pub(crate) misbehaviour: &'a mut BTreeSet<(ReplicaIndex, &'static str)>,
}

impl Cx<'_> {
    pub(crate) fn me(&self) -> NodeId {
        self.id.node
    }

    pub(crate) fn write(&mut self, write: Write) {
        self.effects.writes.push(write);
    }

    /// Requires the writes of this step to be synced before its messages are sent.
    pub(crate) fn sync(&mut self) {
        self.effects.sync = true;
    }

    pub(crate) fn out(&mut self, effect: Effect) {
        self.effects.out.push(effect);
    }

    pub(crate) fn send(&mut self, to: NodeId, message: Message) {
        self.out(Effect::Send(to, message));
    }

    pub(crate) fn broadcast(&mut self, message: Message) {
        self.out(Effect::Broadcast(message));
    }

    pub(crate) fn event(&mut self, event: Event) {
        self.out(Effect::Event(event));
    }

    pub(crate) fn numbered(&self, gateway: ReplicaIndex, number: BatchNumber) -> Option<Digest> {
        stored::NUMBERS.get(self.reader, (self.id.committee.since(), gateway, number))
    }

    /// Returns whether the store's record of a gateway's batch number may have been pruned. This
    /// replica may have voted on a batch with that number, so it must not vote on the number again
    /// (rule "one-vote" in protocol.md).
    pub(crate) fn is_number_deleted(&self, gateway: ReplicaIndex, number: BatchNumber) -> bool {
        // Read the number's record first, and then the watermark, which is the gateway's highest
        // pruned number. The pruning thread deletes the record and raises the watermark in one
        // write. In the opposite order, we could read the old watermark and then find no record,
        // and conclude that the number is unused.
        let is_below = || {
            stored::WATERMARKS.get(self.reader, (self.id.committee.since(), gateway))
                >= Some(number)
        };
        self.numbered(gateway, number).is_none() && is_below()
    }

    /// Returns whether an executed cut has moved the payer's next seq beyond `slot`.
    pub(crate) fn is_passed(&self, slot: &Slot) -> bool {
        slot.seq < self.ledger.cut_seq(&slot.payer)
    }

    pub(crate) fn newest_number(&self, gateway: ReplicaIndex) -> Option<BatchNumber> {
        stored::newest_number(self.reader, self.id.committee.since(), gateway)
    }

    /// Records why the message that this step handles changes nothing.
    pub(crate) fn ignore(&mut self, reason: Ignored) {
        self.effects.ignored = Some(reason);
    }

    pub(crate) fn round_trip(&self) -> RoundTrip {
        self.round_trips.of_committee()
    }

    pub(crate) fn wait_us(&self, wait: Wait) -> u64 {
        self.round_trip().wait_us(wait)
    }

    /// Arms a timer, due `wait` microseconds from now.
    pub(crate) fn arm(&mut self, wait: u64, timer: Timer) {
        self.timers.armed.insert((self.now.saturating_add(wait), timer));
    }

    pub(crate) fn disarm(&mut self, due: u64, timer: Timer) {
        self.timers.armed.remove(&(due, timer));
    }

    /// Moves a timer whose only deadline is `due` to `wait` microseconds from now. `None` cancels
    /// it.
    pub(crate) fn rearm(&mut self, due: &mut Option<u64>, wait: Option<u64>, timer: Timer) {
        if let Some(old) = std::mem::replace(due, wait.map(|wait| self.now.saturating_add(wait))) {
            self.disarm(old, timer);
        }
        self.timers.armed.extend(due.map(|due| (due, timer)));
    }

    /// Schedules the next round of requests for missing data at most `wait` microseconds from now.
    /// Rounds also run periodically, so omitting this call only causes a delay.
    pub(crate) fn ask_within(&mut self, wait: u64) {
        let at = self.now.saturating_add(wait);
        if at < self.timers.ask_at {
            self.timers.ask_at = at;
            self.arm(wait, Timer::Ask);
        }
    }

    /// Schedules an early round of requests, but leaves time for data that may still be in flight.
    pub(crate) fn ask_soon(&mut self) {
        self.ask_within(self.id.params.ask_us / 4);
    }

    /// Returns whether this replica may sign anything at all.
    pub(crate) fn is_voting(&self) -> bool {
        self.right.allows_signing()
    }

    /// Returns why clients should use another replica rather than wait for this one, or `None` if
    /// they may wait.
    pub(crate) fn why_not_voting(&self) -> Option<String> {
        match &self.right.voting {
            Voting::No(reason) => Some(reason.clone()),
            _ if self.right.clock.allows_signing() => None,
            // If the peers have merely not answered yet, clients may wait.
            _ => Some(self.right.clock.status()).filter(ClockStatus::is_wrong)?.difference(),
        }
    }

    /// Returns whether this replica may sign batches, votes on batches and log entries. This is
    /// stricter than `is_voting`: it is also false once the committee is closing, because new work
    /// could miss the committee's last cut (rule "close" in protocol.md).
    pub(crate) fn is_working(&self) -> bool {
        self.is_voting() && !self.right.is_closing
    }

    pub(crate) fn step_back(&mut self, reason: String) {
        if self.right.step_back(&reason) {
            self.event(Event::NotVoting(reason));
        }
    }

    /// Stops voting for good, because peers hold a record that this replica has signed and that its
    /// store lacks.
    pub(crate) fn lost_record(&mut self, what: &str) {
        self.stop_voting(format!(
            "peers hold {what} signed by this replica that its store lacks: the store was lost, \
             restored from a copy, or the key runs twice"
        ));
    }

    /// Stops voting with this key for good. A follower has no vote to give up.
    pub(crate) fn stop_voting(&mut self, reason: String) {
        // Persist the decision even if voting has stopped already, because that earlier stop may
        // last only until the next restart.
        let row = self.id.retired_row();
        if !self.me().is_follower() && !stored::RETIRED.has(self.reader, row) {
            self.write(stored::RETIRED.put(row, &reason));
            self.sync();
        }
        self.step_back(reason);
    }

    pub(crate) fn restore_misbehaviour(&mut self) {
        let evidence = stored::EVIDENCE
            .scan(self.reader)
            .values()
            .filter(|(known, _)| known.is_of(&self.id.committee));
        *self.misbehaviour = evidence.map(|(known, replica)| (replica, known.kind())).collect();
    }

    /// Stores and broadcasts evidence against a replica. Each kind is recorded once per replica, so
    /// that a Byzantine replica cannot fill the store.
    pub(crate) fn record_misbehaviour(&mut self, evidence: Evidence, replica: ReplicaIndex) {
        if replica == self.id.node.replica
            || !evidence.is_of(&self.id.committee)
            || !self.misbehaviour.insert((replica, evidence.kind()))
        {
            return;
        }
        self.write(stored::EVIDENCE.put_pair(evidence.id(), &evidence, &replica));
        self.broadcast(Message::Evidence(Box::new(evidence.clone())));
        self.event(Event::Evidence(Box::new(evidence), replica));
    }
}
