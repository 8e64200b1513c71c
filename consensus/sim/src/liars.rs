//! Byzantine replicas: honest ones whose messages are altered on their way out, for each receiver in its own way.
//!
//! A liar signs with its own key alone; other replicas' records it can only repeat, hold back or spoil. Its store and ledger are those of an
//! honest replica, so that it always knows what would do harm.

use crate::forge;
use crate::keys::StandIn;
use crate::random::Random;
use smt_types::batch::{self, Batch};
use smt_types::clock::{MAX_DRIFT_US, MAX_LAMPORT_AHEAD};
use smt_types::codec::Bounded;
use smt_types::cut::{CutVote, ViewChange};
use smt_types::evidence::SignedHeader;
use smt_types::log::LogVote;
use smt_types::message::{Message, VoteRefusal};
use smt_types::report::{BatchBits, Report};
use smt_types::vote::{Applied, Certificate, Vote};
use smt_types::{Bitmap, Digest, Epoch, LogPoint, ReplicaIndex, Signature, SignedPayment, Signer, View};
use std::collections::VecDeque;
use std::rc::Rc;

/// What a liar does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lie {
    /// Two batches with one number, two proposals in one view, two entries of the log at one position: one for each half of the others.
    Equivocate,
    /// Votes for payments, cuts and entries that say the opposite to every other receiver; view changes that forget what was prepared.
    DoubleVote,
    /// Headers with another state root.
    WrongRoot,
    /// Certificates and decisions with votes that nobody cast; payments it claims to have applied; batches that do not exist.
    Forge,
    /// Says nothing for seconds.
    Silent,
    /// Says everything seconds late.
    Stale,
    /// Sends proposals and entries to too few, and certificates, decisions and headers to nobody.
    Withhold,
    /// Repeats old messages of everybody.
    Replay,
    /// Names the worst value that a record can carry: the last epoch or view there is, clocks at the edge of what is believed, old batches.
    Extreme,
}

impl Lie {
    const ALL: [Lie; 9] = [
        Lie::Equivocate,
        Lie::DoubleVote,
        Lie::WrongRoot,
        Lie::Forge,
        Lie::Silent,
        Lie::Stale,
        Lie::Withhold,
        Lie::Replay,
        Lie::Extreme,
    ];
    /// These sign nothing that an honest replica would not sign.
    const HONEST_RECORDS: [Lie; 4] = [Lie::Silent, Lie::Stale, Lie::Withhold, Lie::Replay];

    /// Its name in counts.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Lie::Equivocate => "lie: equivocates",
            Lie::DoubleVote => "lie: votes twice",
            Lie::WrongRoot => "lie: wrong root",
            Lie::Forge => "lie: forges",
            Lie::Silent => "lie: silent",
            Lie::Stale => "lie: stale",
            Lie::Withhold => "lie: withholds",
            Lie::Replay => "lie: replays",
            Lie::Extreme => "lie: extreme values",
        }
    }
}

/// Messages a liar remembers.
const KEPT: usize = 256;

/// One Byzantine replica.
pub struct Liar {
    lies: Vec<Lie>,
    signer: StandIn,
    me: ReplicaIndex,
    heard: VecDeque<Rc<Message>>,
    /// Batches of earlier reports.
    old: VecDeque<BatchBits>,
}

/// What leaves instead of a message: after how long, and the lie it is, if it is one.
pub type Told = (u64, Rc<Message>, Option<Lie>);

impl Liar {
    /// Draws what replica `index` of a committee does. `has_to_return`: there are more liars than the committee bears, and this one
    /// signs nothing false.
    #[must_use]
    pub fn draw(index: usize, has_to_return: bool, random: &mut Random) -> Liar {
        let kinds: &[Lie] = if has_to_return { &Lie::HONEST_RECORDS } else { &Lie::ALL };
        let mut lies: Vec<Lie> = (0..random.between(1, 3)).map(|_| random.pick(kinds)).collect();
        lies.sort_unstable();
        lies.dedup();
        Liar::new(index, lies)
    }

    /// Replica `index` of a committee tells these lies.
    #[must_use]
    pub fn new(index: usize, lies: Vec<Lie>) -> Liar {
        let signer = StandIn::new(index as u64);
        Liar { lies, signer, me: ReplicaIndex(index as u8), heard: VecDeque::new(), old: VecDeque::new() }
    }

    /// What it does.
    #[must_use]
    pub fn lies(&self) -> &[Lie] {
        &self.lies
    }

    /// Whether it signs nothing that an honest replica would not.
    #[must_use]
    pub fn can_return(&self) -> bool {
        self.lies.iter().all(|lie| Lie::HONEST_RECORDS.contains(lie))
    }

    /// What of a message reaches the honest replica behind the liar. Its own lies do not: they would make it retire, and the liar
    /// silent.
    pub fn hear(&mut self, message: &Message) -> Option<Message> {
        if self.lies.contains(&Lie::Replay) {
            if self.heard.len() >= KEPT {
                self.heard.pop_front();
            }
            self.heard.push_back(Rc::new(message.clone()));
        }
        if let Message::Report(report) = message {
            self.old.extend(report.bits.iter().cloned());
            self.old.drain(..self.old.len().saturating_sub(KEPT));
        }
        let signer = match message {
            Message::Vote(vote, _) => Some(vote.replica),
            Message::Applied(applied) => Some(applied.replica),
            Message::Report(report) => Some(report.replica),
            Message::CutVote(vote) => Some(vote.replica),
            Message::ViewChange(change, _) => Some(change.replica),
            Message::Entry(entry, _) => Some(entry.signed.header.sequencer),
            Message::LogVote(vote) => Some(vote.replica),
            _ => None,
        };
        match message {
            _ if signer == Some(self.me) => None,
            Message::Records(_) => Some(Message::Records(Box::default())),
            Message::Certificate(certificate) => {
                let others = certificate.votes.iter().filter(|part| part.replica != self.me).cloned();
                let votes = Bounded::truncated(others.collect());
                Some(Message::Certificate(Box::new(Certificate { votes, ..certificate.as_ref().clone() })))
            }
            _ => Some(message.clone()),
        }
    }

    /// What goes to `to` instead of an honest message.
    pub fn tell(&self, to: usize, message: &Rc<Message>, now: u64, random: &mut Random) -> Vec<Told> {
        let mut sent = vec![(0, message.clone(), None)];
        for lie in &self.lies {
            match lie {
                // Four seconds of each eight, each liar at its own time.
                Lie::Silent if (now / 4_000_000 + u64::from(self.me.0)).is_multiple_of(2) => return Vec::new(),
                Lie::Silent => {}
                Lie::Stale => sent.iter_mut().for_each(|(wait, _, lie)| {
                    *wait += random.between(300_000, 4_000_000);
                    *lie = Some(Lie::Stale);
                }),
                Lie::Withhold => {
                    let kept = match message.as_ref() {
                        Message::Proposal(_) | Message::Entry(..) => to > 3,
                        Message::Batch(..) => to.is_multiple_of(2),
                        Message::Certificate(_) | Message::Decision(_) | Message::Header(_) => true,
                        Message::LogCertificate(_) => true,
                        _ => false,
                    };
                    if kept {
                        return Vec::new();
                    }
                }
                Lie::Replay => {
                    if let Some(old) = self.heard.get(random.index(self.heard.len())).filter(|_| random.chance(200)) {
                        sent.push((random.below(100_000), old.clone(), Some(Lie::Replay)));
                    }
                }
                Lie::Extreme => {
                    if let Some(other) = self.exaggerate(message, random) {
                        sent = vec![(0, Rc::new(other), Some(*lie))];
                    }
                }
                Lie::Equivocate | Lie::DoubleVote | Lie::WrongRoot | Lie::Forge => {
                    if let Some(twisted) = self.twist(*lie, to, message) {
                        sent = vec![(0, Rc::new(twisted), Some(*lie))];
                    }
                }
            }
        }
        sent
    }

    /// Another record instead of an honest one, signed with the liar's key.
    fn twist(&self, lie: Lie, to: usize, message: &Message) -> Option<Message> {
        let other_half = to.is_multiple_of(2);
        match (lie, message) {
            (Lie::Equivocate, Message::Batch(batch, _)) if other_half && batch.header.gateway == self.me => {
                Some(Message::Batch(Box::new(self.other_batch(batch)), None))
            }
            (Lie::Equivocate, Message::Proposal(proposal)) if other_half => {
                let mut other = proposal.as_ref().clone();
                other.value.dense.counter += 1;
                other.signature = self.signer.sign(&other.digest());
                Some(Message::Proposal(Box::new(other)))
            }
            (Lie::Equivocate, Message::Entry(entry, vote))
                if other_half && entry.signed.header.sequencer == self.me =>
            {
                let mut other = entry.as_ref().clone();
                other.signed.header.dense.counter += 1;
                let entry = other.signed.header.digest();
                other.signed.signature = self.signer.sign(&entry);
                let vote = vote.as_deref().map(|vote| self.log_vote(vote, |other| other.point.entry = entry));
                Some(Message::Entry(Box::new(other), vote.map(Box::new)))
            }
            (Lie::DoubleVote, Message::LogVote(vote)) if other_half => {
                Some(Message::LogVote(Box::new(self.log_vote(vote, |other| other.point.entry = Digest([0xee; 32])))))
            }
            (Lie::DoubleVote, Message::Vote(vote, advice)) if other_half => {
                let bits = Bitmap::from_fn(vote.bits.count(), |index| !vote.bits.get(index));
                let mut other = Vote { bits, ..vote.as_ref().clone() };
                other.signature = self.signer.sign(&other.digest());
                Some(Message::Vote(Box::new(other), advice.clone()))
            }
            (Lie::DoubleVote, Message::CutVote(vote)) if other_half => {
                let mut other = vote.as_ref().clone();
                other.value = Digest([0xee; 32]);
                other.signature = self.signer.sign(&other.digest());
                Some(Message::CutVote(Box::new(other)))
            }
            (Lie::DoubleVote, Message::ViewChange(change, _)) if other_half && change.prepared.is_some() => {
                let mut other = ViewChange { prepared: None, ..change.as_ref().clone() };
                other.signature = self.signer.sign(&other.digest());
                Some(Message::ViewChange(Box::new(other), None))
            }
            (Lie::WrongRoot, Message::HeaderSignature(signed)) => {
                let mut header = signed.header.clone();
                header.state = Digest([0xee; 32]);
                let signature = header.sign(self.me, &self.signer);
                Some(Message::HeaderSignature(Box::new(SignedHeader { header, signature })))
            }
            (Lie::Forge, Message::Certificate(certificate)) => {
                let mut votes = certificate.votes.to_vec();
                for part in votes.iter_mut().filter(|part| part.replica != self.me) {
                    part.bits = Bitmap::from_fn(part.bits.count(), |_| true);
                }
                let votes = Bounded::truncated(votes);
                Some(Message::Certificate(Box::new(Certificate { votes, ..certificate.as_ref().clone() })))
            }
            (Lie::Forge, Message::Decision(decision)) => {
                let mut other = decision.as_ref().clone();
                other.value.lamport.0 += 1;
                other.commits.value = other.value.digest();
                Some(Message::Decision(Box::new(other)))
            }
            (Lie::Forge, Message::Report(report)) if report.replica == self.me => {
                let mut bits: Vec<BatchBits> =
                    (0..200).map(forge::made_up).chain(report.bits.iter().cloned()).collect();
                bits.sort_by_key(BatchBits::key);
                let mut other = Report { bits: Bounded::truncated(bits), ..report.as_ref().clone() };
                other.signature = self.signer.sign(&other.digest());
                Some(Message::Report(Box::new(other)))
            }
            (Lie::Forge, Message::Applied(applied)) if applied.replica == self.me => {
                let bits = Bitmap::from_fn(applied.bits.count(), |_| true);
                let mut other = Applied { bits, ..applied.as_ref().clone() };
                other.signature = self.signer.sign(&other.digest());
                Some(Message::Applied(Box::new(other)))
            }
            _ => None,
        }
    }

    /// Another vote for the log.
    fn log_vote(&self, vote: &LogVote, change: impl FnOnce(&mut LogVote)) -> LogVote {
        let mut other = *vote;
        change(&mut other);
        other.signature = self.signer.sign(&other.digest());
        other
    }

    /// An honest record with the worst value that one of its fields can have; now and then the honest one.
    fn exaggerate(&self, message: &Message, random: &mut Random) -> Option<Message> {
        const FAR: u64 = 1 << 40;
        let far_view = random.pick(&[View(20), View(2_000), View(u32::MAX - 1), View(u32::MAX)]);
        let kind = random.below(4);
        match message {
            Message::Report(report) if report.replica == self.me => {
                let mut other = report.as_ref().clone();
                match random.below(6) {
                    4 => other.doubt = true,
                    5 => other.log = LogPoint { position: other.log.position + 5, entry: Digest([0xee; 32]) },
                    0 => other.epoch = Epoch(FAR),
                    1 => other.lamport.0 += 2 * MAX_LAMPORT_AHEAD - 1_000,
                    2 => other.dense.time_us += MAX_DRIFT_US * 3 / 2 - 1_000,
                    _ => {
                        let mut bits: Vec<BatchBits> = self.old.iter().cloned().collect();
                        bits.sort_by_key(BatchBits::key);
                        bits.dedup_by_key(|entry| entry.key());
                        other.bits = Bounded::truncated(bits);
                    }
                }
                other.signature = self.signer.sign(&other.digest());
                Some(Message::Report(Box::new(other)))
            }
            Message::CutVote(vote) if vote.replica == self.me && kind < 2 => {
                let mut other: CutVote = vote.as_ref().clone();
                if kind == 0 {
                    other.epoch = Epoch(FAR)
                } else {
                    other.view = far_view
                }
                other.signature = self.signer.sign(&other.digest());
                Some(Message::CutVote(Box::new(other)))
            }
            Message::LogVote(vote) if vote.replica == self.me && kind < 2 => {
                let far = |other: &mut LogVote| {
                    if kind == 0 { other.point.position = FAR } else { other.term = Epoch(FAR) }
                };
                Some(Message::LogVote(Box::new(self.log_vote(vote, far))))
            }
            Message::Entry(entry, _) if entry.signed.header.sequencer == self.me && kind < 2 => {
                let mut other = entry.as_ref().clone();
                if kind == 0 {
                    other.signed.header.lamport.0 += MAX_LAMPORT_AHEAD - 1_000;
                } else {
                    other.signed.header.dense.time_us += MAX_DRIFT_US - 1_000;
                }
                other.signed.signature = self.signer.sign(&other.signed.header.digest());
                Some(Message::Entry(Box::new(other), None))
            }
            Message::ViewChange(change, _) if change.replica == self.me && kind < 2 => {
                let mut other = ViewChange { prepared: None, ..change.as_ref().clone() };
                if kind == 0 {
                    other.epoch = Epoch(FAR)
                } else {
                    other.view = far_view
                }
                other.signature = self.signer.sign(&other.digest());
                Some(Message::ViewChange(Box::new(other), None))
            }
            Message::Applied(applied) if applied.replica == self.me && kind < 3 => {
                let mut other = applied.as_ref().clone();
                if kind == 0 {
                    other.open_epoch = Epoch(FAR)
                } else {
                    other.header.0[0] ^= random.below(255) as u8 + 1
                }
                other.signature = self.signer.sign(&other.digest());
                Some(Message::Applied(Box::new(other)))
            }
            Message::Vote(vote, _) if vote.replica == self.me && kind < 2 => {
                let advice =
                    if kind == 0 { VoteRefusal::Clock } else { VoteRefusal::SeqPassed(smt_types::Seq(u64::MAX)) };
                let all = (0..vote.bits.count()).map(|index| (index, advice.clone())).collect();
                let mut other = Vote { bits: Bitmap::zeros(vote.bits.count()), ..vote.as_ref().clone() };
                other.signature = self.signer.sign(&other.digest());
                Some(Message::Vote(Box::new(other), Bounded::truncated(all)))
            }
            Message::Batch(batch, _) if batch.header.gateway == self.me && kind < 2 => {
                let mut other = batch.as_ref().clone();
                if kind == 0 {
                    other.header.lamport.0 += MAX_LAMPORT_AHEAD - 1_000;
                } else {
                    other.header.dense.time_us += MAX_DRIFT_US - 1_000;
                }
                other.signature = self.signer.sign(&other.header.digest());
                Some(Message::Batch(Box::new(other), None))
            }
            Message::Proposal(proposal) if proposal.replica == self.me && kind < 2 => {
                let mut other = proposal.as_ref().clone();
                if kind == 0 {
                    other.value.lamport.0 += 2 * MAX_LAMPORT_AHEAD;
                } else {
                    other.value.dense.time_us += 2 * MAX_DRIFT_US - 1_000;
                }
                other.signature = self.signer.sign(&other.digest());
                Some(Message::Proposal(Box::new(other)))
            }
            Message::HeaderSignature(signed) if kind < 2 => {
                let mut header = signed.header.clone();
                header.epoch = Epoch(if kind == 0 { FAR } else { header.epoch.0 + 1 });
                let signature = header.sign(self.me, &self.signer);
                Some(Message::HeaderSignature(Box::new(SignedHeader { header, signature })))
            }
            _ => None,
        }
    }

    /// The same number, and the payments in another order; a single payment under another clock.
    fn other_batch(&self, batch: &Batch) -> Batch {
        let mut payments = batch.payments.to_vec();
        payments.reverse();
        let leaves: Vec<Digest> = payments.iter().map(SignedPayment::leaf).collect();
        let mut header = batch.header.clone();
        header.root = batch::root(&leaves);
        header.lamport.0 += 1;
        let mut other = Batch { header, signature: Signature([0; 64]), payments: Bounded::truncated(payments) };
        other.signature = self.signer.sign(&other.header.digest());
        other
    }
}
