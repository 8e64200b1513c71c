//! Byzantine replicas: honest ones whose messages are altered on their way out, for each receiver
//! in its own way.
//!
//! A liar signs with its own key alone; other replicas' records it can only repeat, hold back or
//! spoil. Its store and ledger are those of an honest replica, so that it always knows what would
//! do harm.

use crate::forge;
use crate::keys::StandIn;
use crate::random::Random;
use smt_types::batch::{self, Batch};
use smt_types::clock::{MAX_DRIFT_US, MAX_TIME_US};
use smt_types::codec::Bounded;
use smt_types::log::{Entry, Item, LogVote, SignedEntryHeader};
use smt_types::message::{MAX_MESSAGE_BYTES, Message, VoteRefusal};
use smt_types::report::{BatchBits, Report};
use smt_types::vote::Certificate;
use smt_types::{
    Bitmap, Canonical, DenseTime, Digest, Epoch, Lamport, LogPoint, ReplicaIndex, Seq, Signature,
    SignedPayment, Signer, View,
};
use std::collections::VecDeque;
use std::rc::Rc;

/// What a liar does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lie {
    /// Two batches with one number, two proposals in one view, two entries of the log at one
    /// position: one for each half of the others.
    Equivocate,
    /// Votes for payments, cuts and entries that say the opposite to every other receiver; view
    /// changes that forget what was prepared.
    DoubleVote,
    /// Headers with another state root.
    WrongRoot,
    /// Certificates and decisions with votes that nobody cast; payments it claims to have applied;
    /// batches that do not exist.
    Forge,
    /// Says nothing for seconds.
    Silent,
    /// Says everything seconds late.
    Stale,
    /// Sends proposals and entries to too few, and certificates, decisions and headers to nobody.
    Withhold,
    /// Repeats old messages of everybody.
    Replay,
    /// Names the worst value that a record can carry: the last epoch or view there is, clocks at
    /// the edge of what is believed, old batches.
    Extreme,
    /// Overwrites any bytes of any message with the lowest or highest value, and signs the result.
    Garble,
    /// Reports for the next epoch as soon as it sees a proposal, with any stamp. It never suspects,
    /// approves or lists a slot.
    Early,
    /// Stamps everything as far above the newest cut as could be accepted.
    Hurry,
    /// Sends nothing for the log, and never suspects. As a proposer it joins no more reports than
    /// it must.
    Idle,
    /// As the sequencer, sends two replicas other entries than the rest. Holds its votes for the
    /// log back until it reports, when the others suspect already, and names that entry in its
    /// report.
    Split,
}

impl Lie {
    const ALL: [Lie; 14] = [
        Lie::Equivocate,
        Lie::DoubleVote,
        Lie::WrongRoot,
        Lie::Forge,
        Lie::Silent,
        Lie::Stale,
        Lie::Withhold,
        Lie::Replay,
        Lie::Extreme,
        Lie::Garble,
        Lie::Early,
        Lie::Hurry,
        Lie::Idle,
        Lie::Split,
    ];
    /// Lies that do most harm when all liars tell them.
    pub const PLOTS: [&[Lie]; 4] =
        [&[Lie::Early, Lie::Idle], &[Lie::Early, Lie::Extreme], &[Lie::Hurry], &[Lie::Split]];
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
            Lie::Garble => "lie: garbles",
            Lie::Early => "lie: reports early",
            Lie::Hurry => "lie: drives the time",
            Lie::Idle => "lie: idles as the sequencer",
            Lie::Split => "lie: splits the log",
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
    /// Time of the newest value proposed.
    cut_us: u64,
    /// Its first prepare vote for the log in the newest term.
    withheld: Option<LogVote>,
}

/// What leaves instead of a message: after how long, and the lie it is, if it is one.
pub type Told = (u64, Rc<Message>, Option<Lie>);

impl Liar {
    /// Draws what replica `index` of a committee does. `has_to_return`: there are more liars than
    /// the committee bears, and this one signs nothing false.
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
        Liar {
            lies,
            signer,
            me: ReplicaIndex(index as u8),
            heard: VecDeque::new(),
            old: VecDeque::new(),
            cut_us: 0,
            withheld: None,
        }
    }

    /// The same liar in a shard other than the first, where its seat differs from the number of its
    /// keys.
    #[must_use]
    pub fn seated(self, me: ReplicaIndex) -> Liar {
        Liar { me, ..self }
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

    /// What of a message reaches the honest replica behind the liar. Its own lies do not: they
    /// would make it retire, and the liar silent.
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
        if let Message::Proposal(proposal) = message {
            self.cut_us = proposal.value.dense.time_us;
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
            Message::Report(report) if self.lies.contains(&Lie::Idle) && report.replica.0 >= 7 => {
                None
            }
            Message::Records(_) => Some(Message::Records(Box::default())),
            Message::Certificate(certificate) => {
                let others =
                    certificate.votes.iter().filter(|part| part.replica != self.me).cloned();
                let votes = Bounded::truncated(others.collect());
                Some(Message::Certificate(Box::new(Certificate {
                    votes,
                    ..certificate.as_ref().clone()
                })))
            }
            _ => Some(message.clone()),
        }
    }

    /// What goes to `to` instead of an honest message.
    pub fn tell(
        &mut self,
        to: usize,
        message: &Rc<Message>,
        now: u64,
        random: &mut Random,
    ) -> Vec<Told> {
        let mut sent = vec![(0, message.clone(), None)];
        if let Message::LogVote(vote) | Message::Entry(_, Some(vote)) = message.as_ref()
            && self.withheld.is_none_or(|first| first.term < vote.term)
        {
            self.withheld = Some(**vote);
        }
        for lie in &self.lies {
            match lie {
                // Four seconds of each eight, each liar at its own time.
                Lie::Silent if (now / 4_000_000 + u64::from(self.me.0)).is_multiple_of(2) => {
                    return Vec::new();
                }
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
                    if let Some(old) = self
                        .heard
                        .get(random.index(self.heard.len()))
                        .filter(|_| random.chance(200))
                    {
                        sent.push((random.below(100_000), old.clone(), Some(Lie::Replay)));
                    }
                }
                Lie::Idle | Lie::Split
                    if matches!(**message, Message::LogVote(_) | Message::LogCertificate(_)) =>
                {
                    return Vec::new();
                }
                Lie::Idle if matches!(**message, Message::Entry(..)) => return Vec::new(),
                _ => {
                    let other = match lie {
                        Lie::Extreme => self.exaggerate(message, now, random),
                        Lie::Garble => garble(message, random),
                        _ => self.twist(*lie, to, message),
                    };
                    if let Some(other) = other {
                        sent = vec![(0, Rc::new(self.sign(other)), Some(*lie))];
                    }
                    if let (Lie::Split, Message::Report(_), Some(vote)) =
                        (lie, &**message, self.withheld)
                    {
                        sent.insert(0, (0, Rc::new(Message::LogVote(Box::new(vote))), Some(*lie)));
                    }
                }
            }
        }
        sent
    }

    /// What it sends to all on receiving a message, and after how long.
    pub fn run_ahead(
        &self,
        heard: &Message,
        now: u64,
        random: &mut Random,
    ) -> Option<(u64, Rc<Message>)> {
        let Message::Proposal(proposal) = heard else { return None };
        let (value, other) = (
            &proposal.value,
            proposal.reports.first().filter(|_| self.lies.contains(&Lie::Early))?,
        );
        let mut report = Report {
            epoch: Epoch(value.epoch.0.saturating_add(1)),
            view: View(0),
            replica: self.me,
            base: value.digest(),
            bits: Bounded::default(),
            contested: Bounded::default(),
            runs: Bounded::default(),
            sources: Bounded::default(),
            lamport: value.lamport,
            dense: value.dense,
            log: value.log.end,
            doubt: false,
            approvals: Bounded::default(),
            ..other.clone()
        };
        if self.lies.contains(&Lie::Extreme) {
            self.spoil(&mut report.lamport, &mut report.dense, now, random);
        }
        Some((random.pick(&[0, 0, 550_000]), Rc::new(self.sign(Message::Report(Box::new(report))))))
    }

    /// The same message with further items in its entry.
    #[must_use]
    pub fn list(&self, mut message: Message, more: Vec<Item>) -> Message {
        if let Message::Entry(entry, _) = &mut message {
            entry.items = Bounded::truncated([entry.items.to_vec(), more].concat());
            (entry.signed.header.root, entry.signed.header.count) =
                (Entry::root(&entry.items), entry.items.len() as u16);
        }
        self.sign(message)
    }

    /// Signs what is the liar's own in a message anew.
    fn sign(&self, mut message: Message) -> Message {
        let sign = |signature: &mut Signature, by: ReplicaIndex, digest: Digest| {
            if by == self.me {
                *signature = self.signer.sign(&digest);
            }
        };
        macro_rules! own {
            ($record:expr) => {{
                let digest = $record.digest();
                sign(&mut $record.signature, $record.replica, digest);
            }};
        }
        match &mut message {
            Message::Vote(vote, _) => own!(vote),
            Message::Applied(applied) => own!(applied),
            Message::Report(report) => own!(report),
            Message::Proposal(proposal) => own!(proposal),
            Message::CutVote(vote) => own!(vote),
            Message::ViewChange(change, _) => own!(change),
            Message::LogVote(vote) => own!(vote),
            Message::Batch(batch, _) => {
                sign(&mut batch.signature, batch.header.gateway, batch.header.digest())
            }
            Message::Entry(entry, vote) => {
                let SignedEntryHeader { header, signature } = &mut entry.signed;
                sign(signature, header.sequencer, header.digest());
                if let Some(vote) = vote {
                    vote.point.entry = header.digest();
                    own!(vote);
                }
            }
            Message::HeaderSignature(signed) => {
                signed.signature = signed.header.sign(self.me, &self.signer)
            }
            _ => {}
        }
        message
    }

    /// Another record instead of an honest one, not signed yet.
    fn twist(&self, lie: Lie, to: usize, message: &Message) -> Option<Message> {
        let other_half = to.is_multiple_of(2);
        let mut other = message.clone();
        match (lie, &mut other) {
            (Lie::Equivocate, Message::Batch(batch, _))
                if other_half && batch.header.gateway == self.me =>
            {
                reorder(batch);
            }
            (Lie::Equivocate, Message::Proposal(proposal)) if other_half => {
                proposal.value.dense.counter += 1
            }
            (Lie::Equivocate, Message::Entry(entry, _))
                if other_half && entry.signed.header.sequencer == self.me =>
            {
                entry.signed.header.dense.counter += 1;
            }
            (Lie::Split, Message::Entry(entry, vote))
                if entry.signed.header.sequencer == self.me =>
            {
                entry.signed.header.dense.counter += u32::from(to == 3 || to == 4);
                *vote = None;
            }
            (Lie::Split, Message::Report(report)) => {
                report.log =
                    report.log.max(self.withheld.map(|vote| vote.point).unwrap_or_default());
            }
            (Lie::DoubleVote, Message::LogVote(vote)) if other_half => {
                vote.point.entry = Digest([0xee; 32])
            }
            (Lie::DoubleVote, Message::Vote(vote, _)) if other_half => {
                vote.bits = Bitmap::from_fn(vote.bits.count(), |index| !vote.bits.get(index));
            }
            (Lie::DoubleVote, Message::CutVote(vote)) if other_half => {
                vote.value = Digest([0xee; 32])
            }
            (Lie::DoubleVote, Message::ViewChange(change, value)) if change.prepared.is_some() => {
                *value = None;
                change.prepared.take_if(|_| other_half);
            }
            (Lie::WrongRoot, Message::HeaderSignature(signed)) => {
                signed.header.state = Digest([0xee; 32])
            }
            (Lie::Forge, Message::Certificate(certificate)) => {
                let mut votes = certificate.votes.to_vec();
                for part in votes.iter_mut().filter(|part| part.replica != self.me) {
                    part.bits = Bitmap::from_fn(part.bits.count(), |_| true);
                }
                certificate.votes = Bounded::truncated(votes);
            }
            (Lie::Forge, Message::Decision(decision)) => {
                decision.value.lamport.0 += 1;
                decision.commits.value = decision.value.digest();
            }
            (Lie::Forge, Message::Report(report)) => {
                let mut bits: Vec<BatchBits> =
                    (0..200).map(forge::made_up).chain(report.bits.iter().cloned()).collect();
                bits.sort_by_key(BatchBits::key);
                report.bits = Bounded::truncated(bits);
            }
            (Lie::Forge, Message::Applied(applied)) if applied.replica == self.me => {
                applied.bits = Bitmap::from_fn(applied.bits.count(), |_| true);
            }
            (Lie::Early | Lie::Idle, Message::Report(report)) => {
                (report.doubt, report.approvals, report.contested) = Default::default();
            }
            (Lie::Hurry, message) => {
                self.stamp_of(message)?.1.time_us = self.cut_us + MAX_DRIFT_US / 2 - 1_000
            }
            _ => return None,
        }
        Some(other)
    }

    /// The stamp in a message, if the liar has made it.
    fn stamp_of<'a>(
        &self,
        message: &'a mut Message,
    ) -> Option<(&'a mut Lamport, &'a mut DenseTime)> {
        let (by, lamport, dense) = match message {
            Message::Report(report) => (report.replica, &mut report.lamport, &mut report.dense),
            Message::Proposal(proposal) => {
                (proposal.replica, &mut proposal.value.lamport, &mut proposal.value.dense)
            }
            Message::Batch(batch, _) => {
                (batch.header.gateway, &mut batch.header.lamport, &mut batch.header.dense)
            }
            Message::Entry(entry, _) => {
                let header = &mut entry.signed.header;
                (header.sequencer, &mut header.lamport, &mut header.dense)
            }
            _ => return None,
        };
        (by == self.me).then_some((lamport, dense))
    }

    /// Sets one of the two clocks to zero, to the edge of a limit, or far beyond.
    fn spoil(&self, lamport: &mut Lamport, dense: &mut DenseTime, now: u64, random: &mut Random) {
        const TEN_YEARS_US: u64 = 3_650 * 86_400_000_000;
        let edges = [now, now + MAX_DRIFT_US / 2, now + MAX_DRIFT_US, self.cut_us + 2_000];
        let height = if random.chance(500) {
            random.pick(&edges)
        } else {
            random.pick(&[0, now + TEN_YEARS_US, u64::MAX])
        };
        if random.chance(500) {
            lamport.0 = height
        } else {
            dense.time_us = height.min(MAX_TIME_US)
        }
    }

    /// An honest record with the worst value that one of its fields can have, not signed yet; now
    /// and then none.
    fn exaggerate(&self, message: &Message, now: u64, random: &mut Random) -> Option<Message> {
        const FAR: u64 = 1 << 40;
        let far_view = random.pick(&[View(20), View(2_000), View(u32::MAX - 1), View(u32::MAX)]);
        let mut other = message.clone();
        if let Some((lamport, dense)) = self.stamp_of(&mut other).filter(|_| random.chance(500)) {
            self.spoil(lamport, dense, now, random);
            return Some(other);
        }
        match (&mut other, random.below(4)) {
            (Message::Report(report), 0) => report.doubt = true,
            (Message::Report(report), 1) => {
                report.log =
                    LogPoint { position: report.log.position + 5, entry: Digest([0xee; 32]) };
            }
            (Message::Report(report), 2) => report.epoch = Epoch(FAR),
            (Message::Report(report), _) => {
                let mut bits: Vec<BatchBits> = self.old.iter().cloned().collect();
                bits.sort_by_key(BatchBits::key);
                bits.dedup_by_key(|entry| entry.key());
                report.bits = Bounded::truncated(bits);
            }
            (Message::CutVote(vote), 0) => vote.epoch = Epoch(FAR),
            (Message::CutVote(vote), 1) => vote.view = far_view,
            (Message::LogVote(vote), 0) => vote.point.position = FAR,
            (Message::LogVote(vote), 1) => vote.term = Epoch(FAR),
            (Message::ViewChange(change, value), 0) => {
                (change.epoch, change.prepared, *value) = (Epoch(FAR), None, None)
            }
            (Message::ViewChange(change, value), 1) => {
                (change.view, change.prepared, *value) = (far_view, None, None)
            }
            (Message::Applied(applied), 0) => applied.open_epoch = Epoch(FAR),
            (Message::Applied(applied), 1 | 2) => {
                applied.header.0[0] ^= random.below(255) as u8 + 1
            }
            (Message::Vote(vote, advice), kind @ (0 | 1)) => {
                let refusal = if kind == 0 {
                    VoteRefusal::Clock
                } else {
                    VoteRefusal::SeqPassed(Seq(u64::MAX))
                };
                *advice = Bounded::truncated(
                    (0..vote.bits.count()).map(|index| (index, refusal.clone())).collect(),
                );
                vote.bits = Bitmap::zeros(vote.bits.count());
            }
            (Message::HeaderSignature(signed), 0) => signed.header.epoch = Epoch(FAR),
            (Message::HeaderSignature(signed), 1) => signed.header.epoch.0 += 1,
            (Message::Time(time), 0..=2) => time.now_us = random.pick(&[0, u64::MAX]),
            _ => return None,
        }
        Some(other)
    }
}

/// A message with one to eight bytes set to 0x00 or 0xff, if it still decodes. Over a run that
/// reaches every field of every kind.
fn garble(message: &Message, random: &mut Random) -> Option<Message> {
    // Lists are long, and most fields stand before or after them.
    const ENDS: usize = 200;
    let mut bytes = message.to_bytes();
    let near = random.index(bytes.len().min(ENDS));
    let first = [near, bytes.len() - 1 - near, random.index(bytes.len())][random.index(3)];
    let end = bytes.len().min(first + random.pick(&[1, 4, 8]));
    bytes[first..end].fill(random.pick(&[0x00, 0xff]));
    Message::from_bytes(&bytes, MAX_MESSAGE_BYTES).ok()
}

/// The same number, and the payments in another order; a single payment under another clock.
fn reorder(batch: &mut Batch) {
    let payments: Vec<SignedPayment> = batch.payments.iter().rev().cloned().collect();
    let leaves: Vec<Digest> = payments.iter().map(SignedPayment::leaf).collect();
    batch.header.root = batch::root(&leaves);
    batch.header.lamport.0 += 1;
    batch.payments = Bounded::truncated(payments);
}
