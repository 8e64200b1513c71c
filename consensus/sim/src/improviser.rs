//! A Byzantine member without a script. It remembers all that it hears, and keeps making random
//! moves: it signs any well-formed record about payments, repeats and replays what it knows, and
//! holds messages back for a long time.
//!
//! Each run draws how often it makes each move, and to whom it speaks. A
//! [`Liar`](crate::liars::Liar) alters what the replica behind it sends.

use crate::forge;
use crate::keys::StandIn;
use crate::random::Random;
use crate::shape::Shape;
use smt_consensus::ports::{Column, Write};
use smt_consensus::stored;
use smt_types::batch::{self, Batch, BatchHeader};
use smt_types::message::{Message, NodeId, Records};
use smt_types::vote::{Applied, Vote};
use smt_types::{
    BatchNumber, Bitmap, Bounded, DenseTime, Digest, Epoch, Lamport, ReplicaIndex, Signature,
    SignedPayment, Signer, Slot,
};
use std::collections::BTreeMap;
use std::rc::Rc;

/// The number of its first batch. The replica behind it never gets that far.
const FIRST_NUMBER: u64 = 1 << 20;

#[derive(Clone, Copy, Debug)]
enum Move {
    /// Signs a batch of any payments that it knows.
    Batch,
    /// Signs the payments of its last batch in a new one.
    Repeat,
    /// Adds any vote of its own to the votes that it knows for a batch.
    Certify,
    /// Signs any payments of a batch as applied.
    Apply,
    /// Sends one peer messages of one kind that it has heard, however long ago.
    Replay,
    /// Sends two payments of one slot.
    Contest,
}

/// A message, and the seats that get it.
pub type Sent = (Vec<ReplicaIndex>, Rc<Message>);

/// One such member.
pub struct Improviser {
    signer: StandIn,
    /// Its batches differ from this header only in their number, content and stamp.
    template: BatchHeader,
    replicas: u8,
    /// Its moves. One that is listed more often is made more often.
    moves: Vec<Move>,
    /// Mean time between two moves, microseconds.
    pause_us: u64,
    /// The chance that a peer gets a message at once, permille. Otherwise it is held back.
    reach: u64,
    /// The kind of messages that it always holds back, and for how long at most it holds any.
    hoards: (&'static str, u64),
    hoard: Vec<Sent>,
    released_at: u64,
    /// The messages that it has heard, by kind, and the kind that it replays most often.
    heard: BTreeMap<&'static str, Vec<Rc<Message>>>,
    favourite: &'static str,
    payments: BTreeMap<Slot, Vec<SignedPayment>>,
    /// Slots in the order in which it has learnt of them.
    slots: Vec<Slot>,
    batches: Vec<Batch>,
    last: Vec<SignedPayment>,
    votes: BTreeMap<Digest, BTreeMap<ReplicaIndex, Vote>>,
    writes: Vec<Write>,
}

/// One of the newest few items, or now and then one of any age.
fn any<'a, T>(items: &'a [T], random: &mut Random) -> Option<&'a T> {
    let reach = random.pick(&[1, 4, 32, 1_024, usize::MAX]).min(items.len());
    items.iter().rev().nth(random.index(reach))
}

fn any_bits(count: u16, random: &mut Random) -> Bitmap {
    let share = random.pick(&[500, 1_000, 1_000]);
    Bitmap::from_fn(count, |_| random.chance(share))
}

impl Improviser {
    /// Draws the habits of the member at seat `me`, which has the keys with the number `keys`.
    #[must_use]
    pub fn draw(shape: &Shape, me: NodeId, keys: u64, random: &mut Random) -> Improviser {
        let all =
            [Move::Batch, Move::Repeat, Move::Certify, Move::Apply, Move::Replay, Move::Contest];
        let mut moves = vec![Move::Batch];
        for next in all {
            moves.extend(std::iter::repeat_n(next, random.pick(&[0, 2, 8, 32])));
        }
        let template = BatchHeader {
            network: shape.network.id,
            shard: me.shard,
            committee: shape.network.committee(me.shard).unwrap().digest(),
            gateway: me.replica,
            number: BatchNumber(FIRST_NUMBER),
            root: Digest::ZERO,
            count: 0,
            lamport: Lamport(1),
            dense: DenseTime { shard: me.shard.index(), replica: me.replica.0, ..DenseTime::ZERO },
        };
        Improviser {
            signer: StandIn::new(keys),
            template,
            replicas: shape.replicas as u8,
            moves,
            pause_us: random.pick(&[5_000, 15_000, 50_000])
                * shape.replicas as u64
                * shape.shards.len() as u64,
            reach: random.pick(&[600, 850, 1_000, 1_000]),
            hoards: (
                random.pick(&["nothing", "certificate", "certificate", "applied"]),
                random.pick(&[1, 2, 3, 10, 25]) * 1_000_000,
            ),
            hoard: Vec::new(),
            released_at: 0,
            heard: BTreeMap::new(),
            favourite: random.pick(&[
                "applied",
                "applied",
                "batch",
                "certificate",
                "cut_vote",
                "report",
            ]),
            payments: BTreeMap::new(),
            slots: Vec::new(),
            batches: Vec::new(),
            last: Vec::new(),
            votes: BTreeMap::new(),
            writes: Vec::new(),
        }
    }

    /// Remembers a payment.
    pub fn learn(&mut self, payment: &SignedPayment) {
        let slot = payment.payment.slot();
        let known = self.payments.entry(slot).or_default();
        if !known.contains(payment) {
            known.push(payment.clone());
            self.slots.push(slot);
        }
    }

    /// Remembers a message.
    pub fn hear(&mut self, message: &Rc<Message>) {
        let votes = match message.as_ref() {
            Message::Ask(_) | Message::Time(_) => return,
            Message::Batch(batch, _) => {
                batch.payments.iter().for_each(|payment| self.learn(payment));
                self.batches.push(batch.as_ref().clone());
                Vec::new()
            }
            Message::Vote(vote, _) => vec![vote.as_ref().clone()],
            Message::Certificate(certificate) => certificate.votes().collect(),
            _ => Vec::new(),
        };
        for vote in votes {
            self.votes.entry(vote.header).or_default().insert(vote.replica, vote);
        }
        self.heard.entry(message.kind()).or_default().push(message.clone());
    }

    /// Time until its next move, microseconds.
    pub fn pause(&self, random: &mut Random) -> u64 {
        random.wait(self.pause_us)
    }

    /// The rows by which its replica knows the numbers of the batches that it has signed since the
    /// last call.
    pub fn take_writes(&mut self) -> Vec<Write> {
        std::mem::take(&mut self.writes)
    }

    /// Makes one move, and returns what leaves now. `decided` is the newest cut that its replica
    /// has executed.
    pub fn act(&mut self, now: u64, decided: Epoch, random: &mut Random) -> Vec<Sent> {
        let mut sent = Vec::new();
        let seats = (0..self.replicas).map(ReplicaIndex);
        let messages = match random.pick(&self.moves) {
            Move::Replay => {
                let receiver = ReplicaIndex(random.below(self.replicas.into()) as u8);
                sent.extend(
                    self.replay(random).into_iter().map(|message| (vec![receiver], message)),
                );
                Vec::new()
            }
            Move::Certify => self.certify(random).unwrap_or_default(),
            next => Vec::from_iter(self.sign(next, now, decided, random)),
        };
        for message in messages.into_iter().map(Rc::new) {
            let reach = if message.kind() == self.hoards.0 { 0 } else { self.reach };
            let (at_once, later) = seats.clone().partition(|_| random.chance(reach));
            sent.push((at_once, message.clone()));
            self.hoard.push((later, message));
        }
        if now >= self.released_at + self.hoards.1 {
            self.released_at = now;
            sent.append(&mut self.hoard);
        }
        sent
    }

    /// A stretch of old messages. Now and then each record comes as an answer to a request for
    /// records, which nobody has made.
    fn replay(&self, random: &mut Random) -> Vec<Rc<Message>> {
        let other =
            self.heard.keys().nth(random.index(self.heard.len())).filter(|_| random.chance(300));
        let Some(heard) = self.heard.get(other.unwrap_or(&self.favourite)) else {
            return Vec::new();
        };
        let stretch = heard.iter().skip(random.index(heard.len())).take(random.pick(&[1, 16, 256]));
        if random.chance(800) {
            return stretch.cloned().collect();
        }
        let as_answer = |message: &Rc<Message>| {
            let mut records = Records::default();
            match message.as_ref().clone() {
                Message::Vote(vote, _) => records.votes = Bounded::truncated(vec![*vote]),
                Message::Applied(applied) => records.applied = Some(*applied),
                Message::Report(report) => records.report = Some(*report),
                Message::CutVote(vote) => records.cut_votes = Bounded::truncated(vec![*vote]),
                Message::ViewChange(change, _) => records.view_change = Some(*change),
                Message::LogVote(vote) => records.log_vote = Some(*vote),
                _ => return None,
            }
            Some(Rc::new(Message::Records(Box::new(records))))
        };
        stretch.filter_map(as_answer).collect()
    }

    /// A certificate, and in half of the cases its batch before it.
    fn certify(&mut self, random: &mut Random) -> Option<Vec<Message>> {
        let (batch, replica) = (any(&self.batches, random)?, self.template.gateway);
        let (BatchHeader { committee, gateway, number, count, .. }, header) =
            (batch.header.clone(), batch.header.digest());
        let own = Vote {
            committee,
            gateway,
            number,
            header,
            replica,
            bits: any_bits(count, random),
            signature: Signature([0; 64]),
        };
        let votes = self.votes.entry(header).or_default();
        votes.insert(replica, Vote { signature: self.signer.sign(&own.digest()), ..own });
        let certificate = forge::certificate(&votes.values().cloned().collect::<Vec<_>>());
        let batch = random.chance(500).then(|| Message::Batch(Box::new(batch.clone()), None));
        Some(batch.into_iter().chain([Message::Certificate(Box::new(certificate))]).collect())
    }

    fn sign(
        &mut self,
        next: Move,
        now: u64,
        decided: Epoch,
        random: &mut Random,
    ) -> Option<Message> {
        let (me, signature) = (self.template.gateway, Signature([0; 64]));
        Some(match next {
            Move::Batch => {
                let first = *any(&self.slots, random)?;
                let run = self.payments.range(first..).take(random.pick(&[1, 2, 6]));
                self.last =
                    run.map(|(_, rivals)| rivals[random.index(rivals.len())].clone()).collect();
                self.batch(now)?
            }
            Move::Repeat => self.batch(now)?,
            Move::Apply => {
                let header = &any(&self.batches, random)?.header;
                let (bits, open_epoch) =
                    (any_bits(header.count, random), Epoch(decided.0 + random.below(3)));
                let (committee, header) = (header.committee, header.digest());
                let applied =
                    Applied { committee, header, replica: me, bits, open_epoch, signature };
                Message::Applied(Box::new(Applied {
                    signature: self.signer.sign(&applied.digest()),
                    ..applied
                }))
            }
            Move::Contest => {
                let rivals = &self.payments[any(&self.slots, random)?];
                Message::Contested(Box::new(rivals.last_chunk()?.clone()))
            }
            Move::Certify | Move::Replay => return None,
        })
    }

    /// Signs the payments in `last` as its next batch.
    fn batch(&mut self, now: u64) -> Option<Message> {
        self.last.first()?;
        self.template.number.0 += 1;
        let leaves: Vec<Digest> = self.last.iter().map(SignedPayment::leaf).collect();
        let dense = DenseTime { time_us: now, ..self.template.dense };
        let header = BatchHeader {
            root: batch::root(&leaves),
            count: leaves.len() as u16,
            dense,
            ..self.template
        };
        let (digest, key) =
            (header.digest(), stored::number_key(Epoch(0), header.gateway, header.number));
        self.writes.push(stored::put(Column::Number, key, &digest));
        let batch = Batch {
            header,
            signature: self.signer.sign(&digest),
            payments: Bounded::truncated(self.last.clone()),
        };
        self.batches.push(batch.clone());
        Some(Message::Batch(Box::new(batch), None))
    }
}
