//! What all parts of a replica share: who it is ([`Identity`]), whether it may vote ([`RightToVote`]), its [`Timers`], and what a step
//! reads and brings about ([`Cx`]).

use crate::archive;
use crate::clocks::Clocks;
use crate::config::{Network, Params};
use crate::effect::{Effect, Effects, Event, Ignored};
use crate::ports::{Column, Ledger, Reader, Write};
use smt_types::evidence::Evidence;
use smt_types::message::{Message, NodeId};
use smt_types::{Committee, Digest, Epoch, ReplicaIndex, Signer, Slot, View};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Who a replica is. Nothing here changes while it runs.
pub(crate) struct Identity {
    pub(crate) node: NodeId,
    pub(crate) network: Arc<Network>,
    pub(crate) committee: Arc<Committee>,
    pub(crate) params: Params,
    pub(crate) signer: Box<dyn Signer>,
}

impl Identity {
    /// A replica of the own shard.
    pub(crate) fn peer(&self, replica: ReplicaIndex) -> NodeId {
        NodeId { shard: self.node.shard, replica }
    }

    /// Whether the gateway and one voter are a quorum. Then a voter has the certificate of what it accepts, two messages before the gateway
    /// could send it.
    pub(crate) fn is_pair_enough(&self) -> bool {
        self.committee.quorum() <= 2
    }

    /// A wait of 75 % to 125 % of `base`: the same in every run, different for each replica and subject.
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
    /// The whole state is being fetched from others; until it is here, nothing is signed.
    pub(crate) is_replaced: bool,
}

/// What a replica waits for. Stale entries do no harm: every handler looks at the state again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// Batches can be made.
    Flush,
    /// Voters may not have answered a batch of ours.
    Batch(Digest),
    /// A queued payment has waited.
    Pending(Slot),
    /// The first wait of some queued payments is over.
    Waits,
    /// Locks of a batch may have no certificate yet.
    Locks(Digest),
    /// An epoch begins.
    Epoch,
    /// A view has taken long.
    View(Epoch, View),
    /// More than q reports may have come.
    Propose,
    /// A decided cut is being executed.
    Execute,
    /// A cut has been executed.
    Forget,
    /// A round of questions.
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
    /// The sequencer can put tasks into an entry.
    Tasks,
}

/// All timers of a replica.
#[derive(Clone, Debug)]
pub(crate) struct Timers {
    armed: BTreeSet<(u64, Timer)>,
    /// When the next round of questions is due.
    ask_at: u64,
}

impl Default for Timers {
    fn default() -> Self {
        Timers { armed: BTreeSet::new(), ask_at: u64::MAX }
    }
}

impl Timers {
    /// When the next one is due.
    pub(crate) fn next_at(&self) -> Option<u64> {
        self.armed.first().map(|(at, _)| *at)
    }

    /// Takes the next one that is due.
    pub(crate) fn pop_due(&mut self, now: u64) -> Option<Timer> {
        if self.next_at()? > now {
            return None;
        }
        self.armed.pop_first().map(|(_, timer)| timer)
    }

    /// Whether the round of questions is due. It is not while an earlier timer has just led to one.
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

    /// The message at hand changes nothing.
    pub(crate) fn ignore(&mut self, reason: Ignored) {
        self.effects.ignored = Some(reason);
    }

    /// Arms a timer, due `wait` microseconds from now.
    pub(crate) fn arm(&mut self, wait: u64, timer: Timer) {
        self.timers.armed.insert((self.now.saturating_add(wait), timer));
    }

    /// Moves a timer to now, if it is armed for `due`.
    pub(crate) fn hasten(&mut self, due: &mut Option<u64>, timer: Timer) {
        let Some(due) = due else { return };
        self.timers.armed.remove(&(*due, timer));
        *due = self.now;
        self.arm(0, timer);
    }

    /// Has the next round of questions at most `wait` microseconds from now. Rounds come by themselves too: a missing call costs time, and
    /// nothing else.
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

    // --- the right to vote ----------------------------------------------------------------------------------------

    pub(crate) fn is_voting(&self) -> bool {
        self.right.voting == Voting::Yes && !self.right.is_replaced
    }

    /// Peers hold a record signed by this replica that its store lacks.
    pub(crate) fn lost_record(&mut self, what: &str) {
        self.stop_voting(format!(
            "peers hold {what} signed by this replica that its store lacks: the store was lost, restored from a copy, or the key runs twice"
        ));
    }

    /// This replica never votes again.
    pub(crate) fn stop_voting(&mut self, reason: String) {
        if matches!(self.right.voting, Voting::No(_)) {
            return;
        }
        self.right.voting = Voting::No(reason.clone());
        // Durable: a restart must not make it sign again.
        self.write(archive::put(Column::Retired, Vec::new(), &reason));
        self.sync();
        self.event(Event::NotVoting(reason));
    }

    // --- misbehaviour ---------------------------------------------------------------------------------------------

    /// Stores evidence against a replica and tells the others. Once for each kind: a replica that misbehaves must not fill the store.
    pub(crate) fn record_misbehaviour(&mut self, evidence: Evidence, replica: ReplicaIndex) {
        if replica == self.id.node.replica || !self.misbehaviour.insert((replica, evidence.kind())) {
            return;
        }
        let id = evidence.id();
        self.write(archive::put(Column::Evidence, id.0.to_vec(), &(&evidence, replica)));
        self.broadcast(Message::Evidence(Box::new(evidence.clone())));
        self.event(Event::Evidence(Box::new(evidence), replica));
    }
}
