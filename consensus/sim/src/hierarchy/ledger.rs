//! A random ledger, as its headers tell it: shards that pay each other, cut by cut.
//!
//! No payments, no committees at work: only what a hierarchy sees. Each header is stamped above
//! those whose credits it consumes, as committees do it.

use crate::keys::{StandIn, replica_keys};
use crate::random::Random;
use smt_consensus::Network;
use smt_types::committee::quorum;
use smt_types::credit::Channel;
use smt_types::crypto::Field;
use smt_types::header::{CertifiedHeader, ChannelChange, ChannelChanges};
use smt_types::hierarchy::{Tree, global_root};
use smt_types::{
    Amount, Bounded, Committee, DenseTime, Digest, Epoch, Lamport, NetworkId, ReplicaIndex,
    ShardAddress, SnapshotHeader,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Length of an epoch and of a round.
pub const EPOCH_US: u64 = 1_000_000;

/// What each shard starts with.
const START: u64 = 1_000_000_000;

/// Replicas of each committee.
pub const REPLICAS: usize = 3;

/// How a ledger is drawn.
#[derive(Clone, Debug)]
pub struct Plan {
    /// h.
    pub level: u8,
    /// No header is stamped later.
    pub until_us: u64,
    /// Payments to other shards, per shard and epoch.
    pub payments: usize,
    /// Epochs of any length instead of one a second, and credits that are left for later.
    pub is_wild: bool,
    /// When the first shard's time jumps ahead, and how far.
    pub jump: (u64, u64),
    /// When shards stop.
    pub stops: BTreeMap<ShardAddress, u64>,
}

/// A header.
#[derive(Debug)]
pub struct Issued {
    /// When it was made. That is its stamp, unless the shard's time is ahead.
    pub made: u64,
    /// When its quorum was there.
    pub at: u64,
    /// The header.
    pub certified: CertifiedHeader,
}

/// All headers of a network.
#[derive(Debug)]
pub struct Ledger {
    /// The network.
    pub network: Arc<Network>,
    /// In the order in which they were made.
    pub headers: Vec<Issued>,
}

/// One shard, as far as headers show it.
struct Shard {
    header: SnapshotHeader,
    sent: BTreeMap<ShardAddress, Channel>,
    received: BTreeMap<ShardAddress, Channel>,
    /// Outboxes for it that it has not consumed, oldest first.
    inbox: BTreeMap<ShardAddress, Vec<Outbox>>,
}

/// What a header shows of an outbox.
struct Outbox {
    /// When the header's quorum was there.
    at: u64,
    /// The header's epoch.
    epoch: Epoch,
    sent: Channel,
}

impl Ledger {
    /// Draws a ledger.
    #[must_use]
    pub fn draw(plan: &Plan, random: &mut Random) -> Ledger {
        let network = network(plan.level);
        let new = |header: &SnapshotHeader| Shard {
            header: header.clone(),
            sent: BTreeMap::new(),
            received: BTreeMap::new(),
            inbox: BTreeMap::new(),
        };
        let mut shards: Vec<Shard> = network.genesis_headers.iter().map(new).collect();
        let mut next: BTreeSet<(u64, usize)> =
            (0..shards.len()).map(|number| (EPOCH_US + random.below(20_000), number)).collect();
        let mut headers = Vec::new();
        while let Some((now, number)) = next.pop_first() {
            let address = shards[number].header.shard;
            let at = now + random.between(60_000, 120_000);
            if now > plan.until_us || plan.stops.get(&address).is_some_and(|stop| at > *stop) {
                continue;
            }
            let certified = shards[number].cut(now, number, plan, random);
            for change in certified.changes.0.iter().filter(|change| change.sent.count > 0) {
                let inbox = shards[change.peer.index() as usize].inbox.entry(address).or_default();
                inbox.push(Outbox { at, epoch: certified.header.epoch, sent: change.sent });
            }
            headers.push(Issued { made: now, at, certified });
            let length = if plan.is_wild {
                random.between(EPOCH_US / 3, EPOCH_US * 5 / 2)
            } else {
                EPOCH_US
            };
            // Cuts begin at multiples of an epoch, a little late.
            let due = if plan.is_wild {
                now + length
            } else {
                (now / EPOCH_US + 1) * length + random.below(20_000)
            };
            next.insert((due.max(at + 1), number));
        }
        Ledger { network, headers }
    }

    /// The root of a round: of each shard, the newest header made up to its end.
    #[must_use]
    pub fn root(&self, round: u64) -> Field {
        let mut newest: Vec<&SnapshotHeader> = self.network.genesis_headers.iter().collect();
        for issued in self.headers.iter().filter(|issued| issued.made <= round * EPOCH_US) {
            newest[issued.certified.header.shard.index() as usize] = &issued.certified.header;
        }
        let leaves: Vec<Field> = newest.into_iter().map(SnapshotHeader::poseidon).collect();
        global_root(self.network.level, &leaves).expect("there is a header for each shard")
    }
}

impl Shard {
    /// The next header.
    fn cut(
        &mut self,
        now: u64,
        number: usize,
        plan: &Plan,
        random: &mut Random,
    ) -> CertifiedHeader {
        let own = self.header.shard;
        let mut touched = BTreeSet::new();
        let mut supply = self.header.supply.0;
        let mut levels = self.header.levels.clone();
        for (source, outboxes) in &mut self.inbox {
            if plan.is_wild && random.chance(300) {
                continue;
            }
            let here = outboxes.iter().take_while(|outbox| outbox.at + 20_000 <= now).count();
            let Some(Outbox { epoch, sent, .. }) = outboxes.drain(..here).next_back() else {
                continue;
            };
            let cursor = self.received.entry(*source).or_default();
            let value = sent.sum - cursor.sum;
            levels.receive(&own, source, value, epoch.0).expect("the source is another shard");
            supply += value as u64;
            *cursor = sent;
            touched.insert(*source);
        }
        let others = u64::from(ShardAddress::count(plan.level)) - 1;
        for _ in 0..plan.payments.min(others as usize) {
            let other = (number as u64 + 1 + random.below(others)) % (others + 1);
            let peer =
                ShardAddress::new(plan.level, other as u32).expect("below the number of shards");
            let amount = random.between(1, 1_000).min(supply);
            let channel = self.sent.entry(peer).or_default();
            (channel.count, channel.sum) = (channel.count + 1, channel.sum + u128::from(amount));
            levels.send(&own, &peer, u128::from(amount)).expect("the payee is in another shard");
            supply -= amount;
            touched.insert(peer);
        }
        let channel = |map: &BTreeMap<ShardAddress, Channel>, peer: &ShardAddress| {
            map.get(peer).copied().unwrap_or_default()
        };
        let change = |peer: &ShardAddress| ChannelChange {
            peer: *peer,
            sent: channel(&self.sent, peer),
            received: channel(&self.received, peer),
        };
        let changes = ChannelChanges(Bounded::truncated(touched.iter().map(change).collect()));
        let (since, ahead_us) = plan.jump;
        let lead_us = if number == 0 && now >= since {
            ahead_us.saturating_sub((now - since) / 2)
        } else {
            0
        };
        let header = SnapshotHeader {
            epoch: Epoch(self.header.epoch.0 + 1),
            predecessor: self.header.digest(),
            supply: Amount(supply),
            lamport: Lamport(now),
            dense: DenseTime { time_us: now + lead_us, shard: own.index(), replica: 0, counter: 0 },
            levels,
            links: changes.digest(),
            ..self.header.clone()
        };
        self.header = header.clone();
        certify(header, changes)
    }
}

/// Has a quorum of its shard sign a header.
pub(super) fn certify(header: SnapshotHeader, changes: ChannelChanges) -> CertifiedHeader {
    let header = SnapshotHeader { links: changes.digest(), ..header };
    let number = header.shard.index() as usize;
    let sign = |replica: usize| {
        header.sign(ReplicaIndex(replica as u8), &StandIn::new(key(number, replica)))
    };
    let signatures = Bounded::truncated((0..quorum(REPLICAS)).map(sign).collect());
    CertifiedHeader { header, changes, signatures }
}

/// Number of a replica's key.
pub(super) fn key(number: usize, replica: usize) -> u64 {
    (number * REPLICAS + replica) as u64
}

/// 3^`level` shards with money and committees, and without accounts.
fn network(level: u8) -> Arc<Network> {
    let id = NetworkId(7);
    let committee = |(number, shard)| {
        let keys = (0..REPLICAS).map(|replica| replica_keys(key(number, replica))).collect();
        Arc::new(Committee::assume_possessed(id, shard, keys).expect("keys are distinct"))
    };
    let committees: Vec<Arc<Committee>> =
        ShardAddress::all(level).enumerate().map(committee).collect();
    let genesis = |committee: &Arc<Committee>| {
        SnapshotHeader::genesis(committee, Digest::ZERO, Amount(START))
    };
    let genesis_headers: Vec<SnapshotHeader> = committees.iter().map(genesis).collect();
    let supply = Amount(START * committees.len() as u64);
    let leaves: Vec<Field> = genesis_headers.iter().map(SnapshotHeader::poseidon).collect();
    Arc::new(Network {
        id,
        level,
        routes: smt_consensus::routes::Routes::STANDARD,
        committees,
        supply,
        limits: smt_types::Limits::DEVELOPMENT,
        fee_accounts: Vec::new(),
        genesis_headers,
        genesis_tree: Tree::new(level, &leaves).expect("there is a header for each shard"),
    })
}
