//! What all parts of a replica share: who it is ([`Identity`]), whether it may vote
//! ([`RightToVote`]), its [`Timers`], and what a step reads and brings about ([`Cx`]).

use crate::clocks::Clocks;
use crate::config::{Network, Params};
use crate::effect::{Effect, Effects, Event, Ignored};
use crate::peer_clocks::{ClockStatus, PeerClocks};
use crate::ports::{Column, Ledger, Reader, Write};
use crate::stored;
use crate::timeouts::{RoundTrip, RoundTrips, Wait};
use smt_types::evidence::Evidence;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::report::Report;
use smt_types::{
    BatchNumber, Bounded, Committee, Digest, Epoch, ReplicaIndex, Signer, Slot, Succession, View,
};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Who a replica is. It changes only when another committee takes over.
pub(crate) struct Identity {
    /// The seat that its key is meant for.
    pub(crate) seat: NodeId,
    /// That seat while the committee has its key there, and otherwise a follower.
    pub(crate) node: NodeId,
    pub(crate) network: Arc<Network>,
    pub(crate) committee: Arc<Committee>,
    /// The shard's committees up to this one.
    pub(crate) succession: Succession,
    pub(crate) params: Params,
    pub(crate) signer: Box<dyn Signer>,
}

impl Identity {
    /// A replica of the own shard.
    pub(crate) fn peer(&self, replica: ReplicaIndex) -> NodeId {
        NodeId { shard: self.node.shard, replica }
    }

    /// The replica of another shard's committee that this one speaks to.
    pub(crate) fn counterpart(&self, committee: &Committee) -> NodeId {
        let index = usize::from(self.node.replica.0).checked_rem(committee.size()).unwrap_or(0);
        NodeId { shard: committee.shard(), replica: ReplicaIndex(u8::try_from(index).unwrap_or(0)) }
    }

    /// The request for this replica's records. Only members of the same committee answer it.
    pub(crate) fn ask_records(&self) -> Ask {
        if self.committee.since() == Epoch(0) {
            Ask::Records
        } else {
            Ask::RecordsIn(self.committee.digest())
        }
    }

    /// The request for the hand-overs of this committee and later ones.
    pub(crate) fn ask_hand_overs(&self) -> Ask {
        Ask::HandOvers(Bounded::truncated(vec![(self.node.shard, self.committee.since())]))
    }

    /// The row in [`Column::Retired`] of this replica's key. A later key of the seat is not bound
    /// by it.
    pub(crate) fn retired_row(&self) -> Vec<u8> {
        let key = self.signer.key();
        if self.succession.at(Epoch(0)).seats(self.seat.replica, &key) {
            Vec::new()
        } else {
            key.as_bytes().to_vec()
        }
    }

    /// Whether the gateway and one voter are a quorum. Then a voter has the certificate of what it
    /// accepts, two messages before the gateway could send it.
    pub(crate) fn is_pair_enough(&self) -> bool {
        self.committee.quorum() <= 2
    }

    /// Each member's part of a limit of the shard.
    pub(crate) fn share_of(&self, whole: usize) -> usize {
        whole.checked_div(self.committee.size()).unwrap_or(whole)
    }

    /// The batches that each gateway may have in the window. All of them together fit one report.
    pub(crate) fn gateway_batches(&self) -> usize {
        self.share_of(self.params.window_batches.min(Report::batches_max(self.committee.quorum())))
    }

    /// A wait of 75 % to 125 % of `base`: the same in every run, different for each replica and
    /// subject.
    pub(crate) fn jitter(&self, subject: &Digest, base: u64) -> u64 {
        let byte = subject.0.get(usize::from(self.node.replica.0) % 32).copied().unwrap_or(0);
        let share = u64::from(byte ^ self.node.replica.0.wrapping_mul(0x9d));
        (base / 4).saturating_mul(3).saturating_add((base / 2).saturating_mul(share) / 255)
    }
}

/// Whether this replica may sign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Voting {
    /// Not yet: q − 1 peers have not answered which of our records they hold. Those that have.
    Starting(BTreeSet<ReplicaIndex>),
    /// Yes.
    Yes,
    /// Never again in this life of the key, and why.
    No(String),
}

/// The right to vote.
#[derive(Clone, Debug)]
pub(crate) struct RightToVote {
    pub(crate) voting: Voting,
    /// Nothing is signed while the wall clock may be wrong.
    pub(crate) clock: PeerClocks,
    /// The whole state is being fetched from others; until it is here, nothing is signed.
    pub(crate) is_replaced: bool,
    /// Its seat gets new keys and has no say in that: nothing is signed.
    pub(crate) is_left_out: bool,
    /// Its committee closes, and it has reported for that cut or executed it: it signs for the cut,
    /// and nothing new for payments or the log.
    pub(crate) is_closing: bool,
}

impl RightToVote {
    /// Stops voting for as long as this process runs. Returns whether that is news.
    pub(crate) fn step_back(&mut self, reason: &str) -> bool {
        let is_news = !matches!(self.voting, Voting::No(_));
        if is_news {
            self.voting = Voting::No(reason.to_owned());
        }
        is_news
    }
}

/// What a replica waits for. Stale entries do no harm: every handler looks at the state again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// Batches can be made.
    Flush,
    /// Voters may not have answered a batch of ours.
    Batch(Digest),
    /// The one voter that was asked has not made a batch of ours final.
    Spared(Digest),
    /// A queued payment has waited.
    Pending(Slot),
    /// The first wait of some queued payments is over.
    Waits,
    /// Locks of a batch may have no certificate yet.
    Locks(Digest),
    /// Payments whose locks have no certificate can be queued.
    Relock,
    /// An epoch begins.
    Epoch,
    /// A cut has announced a reconfiguration: the next one follows at once.
    Report,
    /// A view may have taken too long, or its messages are due to be repeated.
    View(Epoch, View),
    /// More than q reports may have come.
    Propose,
    /// A decided cut is being executed.
    Execute,
    /// Batches may leave the window, because a cut has been executed or is late.
    Forget,
    /// A round of requests.
    Ask,
    /// A header of ours may have its quorum already.
    Certify(Epoch),
    /// Cuts owe rows of the index.
    Index,
    /// Publish a certified header if nobody else has.
    Publish(Epoch),
    /// Operations can be sent or put into an entry.
    Order,
    /// Operations wait, or entries for votes.
    Look,
    /// The sequencer can make an entry: a task is due, or the buckets have filled.
    Tasks,
    /// The next entry has waited long enough for the ones before.
    Entry,
}

/// How late a timer may be that nearly always finds nothing to do, microseconds.
const SLACK_US: u64 = 20_000;

impl Timer {
    /// Each batch arms some timers at each replica. With slack they run with the next message, and
    /// wake nobody.
    fn has_slack(self) -> bool {
        matches!(self, Timer::Batch(_) | Timer::Waits | Timer::Locks(_))
    }
}

/// All timers of a replica.
#[derive(Clone, Debug)]
pub(crate) struct Timers {
    armed: BTreeSet<(u64, Timer)>,
    /// When the next round of requests is due.
    ask_at: u64,
}

impl Default for Timers {
    fn default() -> Self {
        Timers { armed: BTreeSet::new(), ask_at: u64::MAX }
    }
}

impl Timers {
    /// When the next step is needed at the latest.
    pub(crate) fn next_at(&self) -> Option<u64> {
        let latest = self.armed.first()?.0.saturating_add(SLACK_US);
        let strict = self
            .armed
            .iter()
            .take_while(|(at, _)| *at < latest)
            .find(|(_, timer)| !timer.has_slack());
        Some(strict.map_or(latest, |(at, _)| *at))
    }

    /// Takes the next one that is due.
    pub(crate) fn pop_due(&mut self, now: u64) -> Option<Timer> {
        if self.armed.first()?.0 > now {
            return None;
        }
        self.armed.pop_first().map(|(_, timer)| timer)
    }

    /// Whether the round of requests is due. It is not while an earlier timer has just led to one.
    pub(crate) fn take_ask(&mut self, now: u64) -> bool {
        let is_due = now >= self.ask_at;
        if is_due {
            self.ask_at = u64::MAX;
        }
        is_due
    }
}

/// What a step works with, beside the state of the part that handles it.
pub(crate) struct Cx<'a> {
    /// Now, microseconds on the driver's clock.
    pub(crate) now: u64,
    /// What earlier steps have written.
    pub(crate) reader: &'a dyn Reader,
    pub(crate) effects: &'a mut Effects,
    pub(crate) id: &'a Identity,
    pub(crate) ledger: &'a mut dyn Ledger,
    pub(crate) clocks: &'a mut Clocks,
    pub(crate) timers: &'a mut Timers,
    pub(crate) round_trips: &'a mut RoundTrips,
    pub(crate) right: &'a mut RightToVote,
    /// Replicas against which there is evidence, and its kind: each is recorded once.
    pub(crate) misbehaviour: &'a mut BTreeSet<(ReplicaIndex, &'static str)>,
}

impl Cx<'_> {
    /// This replica.
    pub(crate) fn me(&self) -> NodeId {
        self.id.node
    }

    pub(crate) fn write(&mut self, write: Write) {
        self.effects.writes.push(write);
    }

    /// The writes of this step must be synced before its messages leave.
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

    /// The header digest of a gateway's batch in this committee.
    pub(crate) fn numbered(&self, gateway: ReplicaIndex, number: BatchNumber) -> Option<Digest> {
        stored::number(self.reader, self.id.committee.since(), gateway, number)
    }

    /// Whether the row of a number may have been deleted. Such a number counts as answered (rule
    /// one-vote).
    pub(crate) fn is_number_deleted(&self, gateway: ReplicaIndex, number: BatchNumber) -> bool {
        // In this order: another thread deletes the row and raises the watermark, in one write.
        let is_below =
            || stored::watermark(self.reader, self.id.committee.since(), gateway) >= Some(number);
        self.numbered(gateway, number).is_none() && is_below()
    }

    /// The highest batch number known of a gateway in this committee.
    pub(crate) fn newest_number(&self, gateway: ReplicaIndex) -> Option<BatchNumber> {
        stored::newest_number(self.reader, self.id.committee.since(), gateway)
    }

    /// The message at hand changes nothing.
    pub(crate) fn ignore(&mut self, reason: Ignored) {
        self.effects.ignored = Some(reason);
    }

    /// The committee's round trip, as this replica measures it.
    pub(crate) fn round_trip(&self) -> RoundTrip {
        self.round_trips.of_committee()
    }

    /// How long to wait for peers at that distance, microseconds.
    pub(crate) fn wait_us(&self, wait: Wait) -> u64 {
        self.round_trip().wait_us(wait)
    }

    /// Arms a timer, due `wait` microseconds from now.
    pub(crate) fn arm(&mut self, wait: u64, timer: Timer) {
        self.timers.armed.insert((self.now.saturating_add(wait), timer));
    }

    /// Removes a timer that is armed for `due`, so that it wakes nobody.
    pub(crate) fn disarm(&mut self, due: u64, timer: Timer) {
        self.timers.armed.remove(&(due, timer));
    }

    /// Moves a timer that is armed at most once, for `due`, to `wait` microseconds from now. `None`
    /// removes it.
    pub(crate) fn rearm(&mut self, due: &mut Option<u64>, wait: Option<u64>, timer: Timer) {
        if let Some(old) = std::mem::replace(due, wait.map(|wait| self.now.saturating_add(wait))) {
            self.disarm(old, timer);
        }
        self.timers.armed.extend(due.map(|due| (due, timer)));
    }

    /// Has the next round of requests at most `wait` microseconds from now. Rounds come by
    /// themselves too: a missing call costs time, and nothing else.
    pub(crate) fn ask_within(&mut self, wait: u64) {
        let at = self.now.saturating_add(wait);
        if at < self.timers.ask_at {
            self.timers.ask_at = at;
            self.arm(wait, Timer::Ask);
        }
    }

    /// Something may be missing that is on its way.
    pub(crate) fn ask_soon(&mut self) {
        self.ask_within(self.id.params.ask_us / 4);
    }

    // --- the right to
    // vote ----------------------------------------------------------------------------------------

    pub(crate) fn is_voting(&self) -> bool {
        let right = &self.right;
        right.voting == Voting::Yes
            && right.clock.allows_signing()
            && !right.is_replaced
            && !right.is_left_out
    }

    /// Why clients should go to another replica rather than wait for this one.
    pub(crate) fn why_not_voting(&self) -> Option<String> {
        match &self.right.voting {
            Voting::No(reason) => Some(reason.clone()),
            _ if self.right.clock.allows_signing() => None,
            _ => Some(self.right.clock.status()).filter(ClockStatus::is_wrong)?.difference(),
        }
    }

    /// Whether this replica may sign batches, votes and entries (rule close).
    pub(crate) fn is_working(&self) -> bool {
        self.is_voting() && !self.right.is_closing
    }

    /// This replica does not vote until it is started again.
    pub(crate) fn step_back(&mut self, reason: String) {
        if self.right.step_back(&reason) {
            self.event(Event::NotVoting(reason));
        }
    }

    /// Peers hold a record signed by this replica that its store lacks.
    pub(crate) fn lost_record(&mut self, what: &str) {
        self.stop_voting(format!(
            "peers hold {what} signed by this replica that its store lacks: the store was lost, \
             restored from a copy, or the key runs twice"
        ));
    }

    /// This replica never votes again.
    pub(crate) fn stop_voting(&mut self, reason: String) {
        if !self.right.step_back(&reason) {
            return;
        }
        // Durable: a restart must not make it sign again.
        self.write(stored::put(Column::Retired, self.id.retired_row(), &reason));
        self.sync();
        self.event(Event::NotVoting(reason));
    }

    // ---
    // misbehaviour ---------------------------------------------------------------------------------------------

    /// Reads which members of this committee there is evidence against.
    pub(crate) fn restore_misbehaviour(&mut self) {
        let evidence = stored::evidence(self.reader)
            .into_iter()
            .filter(|(known, _)| known.is_of(&self.id.committee));
        *self.misbehaviour = evidence.map(|(known, replica)| (replica, known.kind())).collect();
    }

    /// Stores evidence against a replica and tells the others. Once for each kind: a replica that
    /// misbehaves must not fill the store.
    pub(crate) fn record_misbehaviour(&mut self, evidence: Evidence, replica: ReplicaIndex) {
        if replica == self.id.node.replica
            || !evidence.is_of(&self.id.committee)
            || !self.misbehaviour.insert((replica, evidence.kind()))
        {
            return;
        }
        let id = evidence.id();
        self.write(stored::put(Column::Evidence, id.0.to_vec(), &(&evidence, replica)));
        self.broadcast(Message::Evidence(Box::new(evidence.clone())));
        self.event(Event::Evidence(Box::new(evidence), replica));
    }
}
