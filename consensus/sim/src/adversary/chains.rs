//! A lying sequencer that signs two chains of entries. It leads a quorum along the first as fast as
//! they vote, and gives the other members the second.
//!
//! The habits hardly ever get that far, because a long chain takes hundreds of messages that fit
//! each other.

use super::forger::{Coalition, RECORD, Scene};
use super::{Powers, Sent};
use crate::random::Random;
use crate::shape::Shape;
use smt_consensus::order::log::OPEN_MAX;
use smt_types::cut::Phase;
use smt_types::log::{Entry, EntryHeader, Item, LogCertificate, LogVote, SignedEntryHeader};
use smt_types::message::{Message, NodeId};
use smt_types::{
    Address, Bounded, DenseTime, Digest, Epoch, Lamport, LogPoint, ReplicaIndex, Signature,
};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Only the first sequencer is certain to have a term.
const SEQUENCER: ReplicaIndex = ReplicaIndex(0);

const UNSIGNED: Signature = Signature([0; 64]);

#[derive(Debug)]
pub(super) struct Chains {
    /// The members that get the second chain.
    deceived: Vec<ReplicaIndex>,
    /// Their messages are held back until the next multiple of so many microseconds.
    hoard_us: u64,
    /// The number of items in each entry of the second chain.
    items: u64,
    /// How many more entries each chain gets.
    left: u64,
    /// The phases whose quorums it completes.
    phases: &'static [Phase],
    /// The end of each chain, once they have begun.
    ends: Option<[LogPoint; 2]>,
    /// The newest position whose quorum it has sent, for each phase.
    proven: BTreeMap<Phase, u64>,
}

impl Chains {
    /// A quarter of the adversaries that have the sequencer's key do this.
    pub(super) fn draw(shape: &Shape, powers: &Powers, seed: u64) -> Option<Chains> {
        let (mut random, committee) = (Random::new(!seed), &shape.network.committees[0]);
        let is_honest = |seat: &ReplicaIndex| !powers.keys.contains_key(seat);
        let mut deceived: Vec<_> = committee.indices().filter(is_honest).collect();
        random.shuffle(&mut deceived);
        deceived.truncate(committee.size() - committee.quorum());
        let phases: [&[Phase]; 2] = [&[Phase::Prepare], &[Phase::Prepare, Phase::Commit]];
        (!is_honest(&SEQUENCER) && random.chance(250)).then(|| Chains {
            deceived,
            hoard_us: random.pick(&[1, 100_000, 450_000, 1_000_000]),
            items: random.pick(&[1, 1, 40]),
            left: random.pick(&[20, 100, 400]),
            phases: random.pick(&phases),
            ends: None,
            proven: BTreeMap::new(),
        })
    }

    /// Sends each quorum that has become possible, and then as many entries as members accept.
    pub(super) fn extend(&mut self, scene: Scene<'_>, coalition: &mut Coalition) -> Vec<Sent> {
        let head = scene.replica.log_head();
        if head.term != Epoch(0) || head.sequencer != SEQUENCER {
            return Vec::new();
        }
        let mut ends = self.ends.unwrap_or_else(|| {
            let newest = coalition.heard.all::<LogVote>(RECORD).map(|vote| vote.point).max();
            let start = newest.unwrap_or(head.end);
            self.proven.extend(self.phases.iter().map(|phase| (*phase, start.position)));
            [start; 2]
        });
        let mut sent = Vec::new();
        for &phase in self.phases {
            if let Some(quorum) = self.quorum(scene, coalition, phase) {
                self.proven.insert(phase, quorum.point.position);
                let quorum = Message::LogCertificate(Box::new(quorum));
                self.send(scene, coalition, [quorum.clone(), quorum], &mut sent);
            }
        }
        while self.left > 0 && ends[0].position < self.proven[&Phase::Prepare] + OPEN_MAX {
            self.left -= 1;
            let [first, second] = &mut ends;
            let entries = [entry(scene, first, 0..1), entry(scene, second, 1..1 + self.items)];
            self.send(scene, coalition, entries, &mut sent);
        }
        self.ends = Some(ends);
        sent
    }

    /// The newest entry for which the liars' votes complete a quorum that it has not sent yet.
    fn quorum(
        &self,
        scene: Scene<'_>,
        coalition: &Coalition,
        phase: Phase,
    ) -> Option<LogCertificate> {
        let (committee, mut voters) = (scene.replica.committee(), BTreeMap::new());
        let heard = coalition.heard.all::<LogVote>(RECORD);
        for vote in heard.filter(|it| it.phase == phase && it.point.position > self.proven[&phase])
        {
            let liars = || coalition.keys.keys().map(|liar| (*liar, UNSIGNED)).collect();
            let votes: &mut BTreeMap<_, _> = voters.entry(vote.point).or_insert_with(liars);
            votes.entry(vote.replica).or_insert(vote.signature);
        }
        let (point, votes) = voters.into_iter().rfind(|(_, it)| it.len() >= committee.quorum())?;
        let votes = Bounded::truncated(votes.into_iter().take(committee.quorum()).collect());
        Some(LogCertificate { committee: committee.digest(), term: Epoch(0), point, phase, votes })
    }

    /// Sends the first message to the quorum, and the second to the deceived members.
    fn send(
        &self,
        scene: Scene<'_>,
        coalition: &mut Coalition,
        messages: [Message; 2],
        sent: &mut Vec<Sent>,
    ) {
        let [first, second] = messages.map(|mut message| {
            coalition.sign(&mut message);
            Rc::new(message)
        });
        let seats = scene.shape.network.seats(scene.replica.me().shard);
        let honest = seats.filter(|seat| !coalition.keys.contains_key(&seat.replica));
        sent.extend(honest.map(|to: NodeId| {
            let (message, wait_us) = if self.deceived.contains(&to.replica) {
                (second.clone(), self.hoard_us - scene.now % self.hoard_us)
            } else {
                (first.clone(), 0)
            };
            Sent { from: SEQUENCER, to, wait_us, message, is_forged: true }
        }));
    }
}

/// Appends an entry to the chain that has this `end`. Its items do nothing.
fn entry(scene: Scene<'_>, end: &mut LogPoint, calls: std::ops::Range<u64>) -> Message {
    let object = Address::of_object([7; 32]);
    let items: Vec<Item> = calls.map(|call| Item::Due { object, call }).collect();
    let position = end.position + 1;
    let header = EntryHeader {
        network: scene.shape.network.id,
        shard: scene.replica.me().shard,
        committee: scene.replica.committee().digest(),
        term: Epoch(0),
        sequencer: SEQUENCER,
        position,
        before: end.entry,
        root: Entry::root(&items),
        count: items.len() as u16,
        lamport: Lamport(10_000 + position),
        dense: DenseTime { time_us: scene.now + position, ..DenseTime::ZERO },
        salt: Digest::ZERO,
    };
    *end = LogPoint { position, entry: header.digest() };
    let signed = SignedEntryHeader { header, signature: UNSIGNED };
    Message::Entry(Box::new(Entry { signed, items: Bounded::truncated(items) }), None)
}
