//! Shards that make one header a minute, and a node in the triangle of each `Step`. Proofs spread
//! at once.

use smt_proofs::{Held, Refusal, RoundProof, Rounds, Source, Top, WorkError};
use smt_types::claim::Tiling;
use smt_types::clock::{LevelEntry, SierpinskiClock};
use smt_types::header::CertifiedHeader;
use smt_types::hierarchy::{GlobalPath, Tree};
use smt_types::proof::StateParts;
use smt_types::seat::SeatChange;
use smt_types::signer::Keys;
use smt_types::{
    Amount, Bounded, Committee, Digest, Epoch, HandOver, NetworkId, ReplicaIndex, ShardAddress,
    SnapshotHeader, Succession,
};
use std::sync::Arc;

/// Seconds between two headers, and between two proof rounds. A round lasts one second.
pub const MINUTE: u64 = 60;
const SECOND_US: u64 = 1_000_000;

pub struct Shard {
    /// By epoch.
    pub past: Vec<(SnapshotHeader, StateParts)>,
    /// The next header, as far as it is known.
    pub next: SnapshotHeader,
    pub is_dead: bool,
    /// Nobody has its headers.
    pub is_lost: bool,
    /// How far the stamps of its next headers are ahead, seconds.
    pub ahead: u64,
    changes: u8,
    succession: Succession,
    is_closing: bool,
}

pub struct Network {
    pub tiling: Tiling,
    /// Seconds.
    pub now: u64,
    pub shards: Vec<Shard>,
    pub nodes: Vec<Held>,
    /// A triangle whose proofs a lying replica serves, with a later round than theirs.
    pub postdated: Option<ShardAddress>,
}

impl Shard {
    fn new(committee: Committee) -> Shard {
        let next = SnapshotHeader::genesis(&committee, Digest::ZERO, Amount(1000));
        let succession = Succession::new(Arc::new(committee));
        let mut shard = Shard {
            past: Vec::new(),
            next,
            is_dead: false,
            is_lost: false,
            ahead: 0,
            changes: 0,
            succession,
            is_closing: false,
        };
        shard.cut(0);
        shard
    }

    fn cut(&mut self, now: u64) {
        let [accounts, history] =
            [self.changes, self.past.len() as u8].map(|byte| Digest([byte; 32]));
        let [outbox, cursors, objects] = [Digest::ZERO; 3];
        let parts = StateParts {
            accounts,
            supply: self.next.supply,
            outbox,
            cursors,
            history,
            objects,
            log: Default::default(),
        };
        (self.next.state, self.next.dense.time_us) =
            (parts.digest(), (now + self.ahead) * SECOND_US);
        if std::mem::take(&mut self.is_closing) {
            self.close();
        }
        self.past.push((self.next.clone(), parts));
        (self.next.epoch.0, self.next.committee) = (self.next.epoch.0 + 1, self.next.next);
    }

    fn close(&mut self) {
        let (old, new) = (
            self.succession.newest().members()[0].ed25519,
            Keys::of([100 + self.past.len() as u8; 32]).prove(),
        );
        let change = SeatChange { seat: ReplicaIndex(0), old, new };
        let committee = self.succession.after(&change, Epoch(self.next.epoch.0 + 1)).unwrap();
        self.next.next = committee.element();
        let members = Bounded::truncated(committee.members().to_vec());
        let last = HandOver { header: self.next.clone(), signatures: Bounded::default(), members };
        let all = self.succession.hand_overs().cloned().chain([last]);
        self.succession = Succession::restore(self.succession.at(Epoch(0)).clone(), all);
    }
}

impl Network {
    /// A network whose first proof round has just ended.
    pub fn new(level: u8) -> Network {
        let keys = [1, 2, 3].map(|seed| Keys::of([seed; 32]).prove());
        let committee =
            |shard| Committee::assume_possessed(NetworkId(7), shard, keys.to_vec()).unwrap();
        let shards = ShardAddress::all(level).map(committee).map(Shard::new).collect();
        let mut network = Network {
            tiling: Tiling::new(level, 3).unwrap(),
            now: 0,
            shards,
            nodes: Vec::new(),
            postdated: None,
        };
        network.lose_proofs();
        network.pass(MINUTE);
        network
    }

    pub fn lose_proofs(&mut self) {
        let (genesis, rounds) =
            (self.headers(ShardAddress::ROOT, 0), Rounds::new(self.tiling, SECOND_US));
        let tree = Tree::new(
            self.tiling.level(),
            &genesis.iter().map(SnapshotHeader::poseidon).collect::<Vec<_>>(),
        )
        .unwrap();
        let node = |header: &SnapshotHeader| {
            Held::new(header.shard, self.tiling, rounds, &genesis, &tree).unwrap()
        };
        self.nodes = genesis.iter().skip(5).step_by(27).map(node).collect();
    }

    pub fn pass(&mut self, seconds: u64) {
        for now in (self.now + 1..=self.now + seconds).filter(|now| now % MINUTE == 0) {
            self.shards.iter_mut().filter(|shard| !shard.is_dead).for_each(|shard| shard.cut(now));
        }
        self.now += seconds;
    }

    /// A payment that both shards have in their next headers.
    pub fn pay(&mut self, payer: usize, payee: usize) {
        self.shards[payer].next.supply.0 -= 1;
        self.shards[payee].next.supply.0 += 1;
        self.book(payer, payee, |entry| entry.sent += 1);
        self.book(payee, payer, |entry| entry.received += 1);
    }

    fn book(&mut self, own: usize, other: usize, change: fn(&mut LevelEntry)) {
        let (other, own) = (self.shards[other].next.shard, &mut self.shards[own]);
        own.changes += 1;
        if let Some((level, side)) = SierpinskiClock::position(&own.next.shard, &other) {
            change(&mut own.next.levels.levels[level][side]);
        }
    }

    /// The shard's next header is a closing one.
    pub fn replace_seat(&mut self, shard: usize) {
        self.shards[shard].is_closing = true;
    }

    pub fn headers(&self, triangle: ShardAddress, epoch: usize) -> Vec<SnapshotHeader> {
        self.shards[self.tiling.indices(triangle)]
            .iter()
            .map(|shard| shard.past[epoch].0.clone())
            .collect()
    }

    /// The live nodes in a triangle.
    fn nodes_in(&self, triangle: ShardAddress) -> Vec<usize> {
        let firsts = self.tiling.indices(triangle).step_by(27);
        firsts
            .filter(|first| self.shards[*first..][..27].iter().any(|shard| !shard.is_dead))
            .map(|first| first / 27)
            .collect()
    }

    /// Offers a proof to all nodes of its triangle. If one refuses it, none takes it, because nodes
    /// confirm the parts of a `Join` to each other.
    pub fn submit(&mut self, proof: &RoundProof) -> Result<bool, Refusal> {
        let read = RoundProof::from_wire(
            &proof.to_wire(),
            self.tiling,
            proof.triangle(),
            Some(proof.proof.claim.origin),
        );
        assert_eq!(read.as_ref(), Ok(proof));
        let (nodes, now_us) = (self.nodes_in(proof.triangle()), self.now * SECOND_US);
        nodes.iter().try_for_each(|node| self.nodes[*node].wants(proof, now_us).map(drop))?;
        nodes
            .into_iter()
            .try_fold(false, |any, node| Ok(self.nodes[node].take(proof, now_us)? || any))
    }

    /// A shard's header in the global proof. All live nodes have that proof, and a path from it to
    /// their own headers.
    pub fn proven(&self, shard: usize) -> &SnapshotHeader {
        let top = self.nodes[shard / 27].top().unwrap();
        for node in self.nodes_in(ShardAddress::ROOT) {
            let Top { header, siblings, .. } = &**self.nodes[node].top().unwrap();
            let path =
                GlobalPath { shard: header.shard, siblings: Bounded::truncated(siblings.clone()) };
            assert_eq!(path.root(header.poseidon()), Some(top.global.root()));
        }
        &top.lower[0].headers()[shard % 27]
    }
}

impl Source for Network {
    fn round(&self) -> Result<u64, WorkError> {
        Ok(Rounds::new(self.tiling, SECOND_US).up_to(self.now))
    }

    fn proof(&self, triangle: ShardAddress, round: u64) -> Result<Option<RoundProof>, WorkError> {
        let node = self.nodes_in(triangle).pop().ok_or(WorkError::Silent(triangle))?;
        let served = |held: &RoundProof| {
            held.in_round(if self.postdated == Some(triangle) { u64::MAX } else { held.round })
        };
        Ok(self.nodes[node].get(triangle, round).map(served))
    }

    fn genesis(&self, triangle: ShardAddress) -> Result<Vec<SnapshotHeader>, WorkError> {
        Ok(self.headers(triangle, 0))
    }

    fn header(
        &self,
        shard: ShardAddress,
        round: u64,
    ) -> Result<Option<CertifiedHeader>, WorkError> {
        let shard = &self.shards[shard.index() as usize];
        let end_us = (round + shard.ahead) * SECOND_US;
        let found =
            shard.past.iter().rfind(|(header, _)| !shard.is_lost && header.dense.time_us <= end_us);
        Ok(found.cloned().map(|(header, _)| CertifiedHeader {
            header,
            changes: Default::default(),
            signatures: Bounded::default(),
        }))
    }

    fn parts(&self, shard: ShardAddress, epoch: Epoch) -> Result<Option<StateParts>, WorkError> {
        let shard = &self.shards[shard.index() as usize];
        Ok((!shard.is_dead).then(|| shard.past[epoch.0 as usize].1))
    }

    fn succession(&self, shard: ShardAddress) -> Result<Succession, WorkError> {
        Ok(self.shards[shard.index() as usize].succession.clone())
    }
}
