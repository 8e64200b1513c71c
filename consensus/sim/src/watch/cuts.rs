//! Agreement on cuts, and what follows from it: invariants 2, 3, 4 and 12.

use crate::hold;
use crate::shape::Shape;
use crate::store::Store;
use crate::watch::{Check, Watch};
use smt_consensus::stored::StoredHeader;
use smt_types::batch::BatchHeader;
use smt_types::cut::Decision;
use smt_types::message::NodeId;
use smt_types::{
    BatchNumber, DenseTime, Digest, Domain, Epoch, Lamport, ReplicaIndex, ShardAddress,
    SnapshotHeader, hash,
};
use std::collections::BTreeMap;

const CLOCKS: &str = "12 clock laws";

/// The agreed cuts of all shards.
#[derive(Clone, Debug)]
pub struct Cuts {
    /// Digest of each agreed value, from epoch 0.
    values: BTreeMap<ShardAddress, Vec<Digest>>,
    /// The one header of each agreed value, from epoch 0.
    pub(super) headers: BTreeMap<ShardAddress, Vec<SnapshotHeader>>,
    /// Every stamp ever given, and the record that it is on.
    dense: BTreeMap<DenseTime, Digest>,
    /// Newest stamp per committee and gateway.
    gateways: BTreeMap<(Digest, ReplicaIndex), (BatchNumber, Lamport, DenseTime)>,
}

impl Cuts {
    pub(super) fn new(shape: &Shape) -> Cuts {
        let genesis = &shape.network.genesis_headers;
        Cuts {
            values: genesis.iter().map(|h| (h.shard, vec![Digest::ZERO])).collect(),
            headers: genesis.iter().map(|h| (h.shard, vec![h.clone()])).collect(),
            dense: BTreeMap::new(),
            gateways: BTreeMap::new(),
        }
    }

    fn stamp(&mut self, dense: DenseTime, what: Digest) -> Check {
        let first = *self.dense.entry(dense).or_insert(what);
        hold!(CLOCKS, first == what, "{dense:?} stamps {first} and {what}");
        Ok(())
    }

    /// A batch has left its gateway for the first time.
    pub(super) fn batch(&mut self, shard: ShardAddress, header: &BatchHeader) -> Check {
        self.stamp(header.dense, header.digest())?;
        let now = (header.number, header.lamport, header.dense);
        if let Some(before) = self.gateways.insert((header.committee, header.gateway), now) {
            let later =
                before.0 >= header.number || (before.1 < header.lamport && before.2 < header.dense);
            hold!(
                CLOCKS,
                later,
                "batch {} of {shard}/{} is not stamped above {before:?}",
                header.number,
                header.gateway
            );
        }
        Ok(())
    }
}

impl Watch {
    /// Another machine has taken over a seat. It cannot know the stamps of its predecessor's last
    /// batches, which are void.
    pub(crate) fn forget_stamps(&mut self, seat: NodeId) {
        self.cuts.dense.retain(|dense, _| {
            (dense.shard, dense.replica) != (seat.shard.index(), seat.replica.0)
        });
    }

    /// A replica has executed a cut.
    pub(super) fn cut(&mut self, node: NodeId, decision: &Decision, store: &Store) -> Check {
        let value = &decision.value;
        let (epoch, digest) = (value.epoch, value.digest());
        let values = &self.cuts.values[&node.shard];
        let index = epoch.0 as usize;
        if let Some(agreed) = values.get(index) {
            hold!(
                "agreement",
                *agreed == digest,
                "{node} executes {digest} at {epoch}, {agreed} was agreed"
            );
            return Ok(());
        }
        hold!(
            "agreement",
            values.len() == index,
            "{node} executes cut {epoch} after {}",
            values.len() - 1
        );
        hold!(
            "agreement",
            values.last() == Some(&value.base),
            "{node} executes cut {epoch} upon another base"
        );
        self.committee_of(decision)?;
        for entry in value.bits.iter() {
            let Some((lamport, dense)) = self.stamps.get(&entry.header) else { continue };
            let later = *lamport < value.lamport && *dense < value.dense;
            hold!(
                CLOCKS,
                later,
                "cut {epoch} of {} is stamped {:?} {:?}, its batch {lamport:?} {dense:?}",
                node.shard,
                value.lamport,
                value.dense
            );
        }
        for source in value.consumed.iter().filter(|named| self.rogue != Some(named.source)) {
            let Some(header) = self.cuts.headers[&source.source].get(source.epoch.0 as usize)
            else {
                continue;
            };
            // No honest report carries the stamp of a header that is ahead of the wall clock, so
            // nothing makes a lying proposer exceed it.
            let proposer = NodeId { replica: ReplicaIndex(value.dense.replica), ..node };
            let is_far_ahead =
                self.clocks_stray && (header.dense > value.dense || self.liars.contains(&proposer));
            let later =
                is_far_ahead || (header.lamport < value.lamport && header.dense < value.dense);
            hold!(
                CLOCKS,
                later,
                "cut {epoch} of {} is stamped {:?} {:?}, header {} of {}, whose credits it \
                 consumes, {:?} {:?}",
                node.shard,
                value.lamport,
                value.dense,
                source.epoch,
                source.source,
                header.lamport,
                header.dense
            );
        }
        for entry in value.bits.iter() {
            let Some(batch) = self.batches.get(&entry.header).cloned() else { continue };
            for index in entry.bits.iter() {
                self.certified(node, batch[usize::from(index)].1, &entry.header, index, store)?;
            }
        }
        self.cuts.stamp(value.dense, digest)?;
        self.consumes_forged(node, value, store)?;
        self.execute(value)?;
        self.keeps_within_supply(node.shard)?;
        self.log_of(value)?;
        self.voids_nothing_final(value)?;
        if let Some(values) = self.cuts.values.get_mut(&node.shard) {
            values.push(digest);
        }
        Ok(())
    }

    /// A replica has computed a header.
    pub(super) fn header(&mut self, node: NodeId, stored: &StoredHeader) -> Check {
        let header = &stored.header;
        let headers = &self.cuts.headers[&node.shard];
        let index = header.epoch.0 as usize;
        if let Some(known) = headers.get(index) {
            hold!(
                "2 confluence",
                known == header,
                "{node} computes {header:?} for an agreed cut, another replica {known:?}"
            );
            return Ok(());
        }
        let (Some(before), Some(value)) =
            (headers.last(), self.cuts.values[&node.shard].get(index))
        else {
            return Err((
                "agreement",
                format!("{node} has a header for {} without a cut", header.epoch),
            ));
        };
        hold!(
            "agreement",
            header.predecessor == before.digest(),
            "{node}: header {} has another predecessor",
            header.epoch
        );
        let later = before.lamport < header.lamport
            && before.dense < header.dense
            && before.levels.le(&header.levels);
        hold!(
            CLOCKS,
            later,
            "header {} of {} is not above its predecessor",
            header.epoch,
            node.shard
        );
        let vector = hash::hash_of(Domain::Vector, &(before.vector, *value));
        hold!(
            CLOCKS,
            header.vector == vector,
            "header {} of {} has another vector",
            header.epoch,
            node.shard
        );
        let supply = self.model.totals[&node.shard][index].supply;
        hold!(
            "3 conservation",
            i128::from(header.supply.0) == supply,
            "{node}: supply {} at {}, {supply} by the plain ledger",
            header.supply.0,
            header.epoch
        );
        self.lists_channels(node, header.epoch, &stored.changes)?;
        self.succeeds(&before.clone(), header)?;
        self.finals_of(node.shard, header.epoch)?;
        if let Some(headers) = self.cuts.headers.get_mut(&node.shard) {
            headers.push(header.clone());
        }
        self.global_cut()
    }

    /// Checks the newest global cut: of every shard the newest header up to a time after which each
    /// has shown another one.
    fn global_cut(&self) -> Check {
        let newest =
            |headers: &Vec<SnapshotHeader>| headers.last().map_or(0, |header| header.dense.time_us);
        let end_us = self.cuts.headers.values().map(newest).min().unwrap_or(0).saturating_sub(1);
        let at = |headers: &'_ Vec<SnapshotHeader>| {
            headers.iter().rev().find(|h| h.dense.time_us <= end_us).cloned()
        };
        let cut: Option<Vec<SnapshotHeader>> = self.cuts.headers.values().map(at).collect();
        cut.map_or(Ok(()), |cut| self.adds_up(&cut))
    }

    /// Nothing is received that was not sent, and no money is made or lost: by the plain ledger,
    /// and by the headers themselves.
    fn adds_up(&self, cut: &[SnapshotHeader]) -> Check {
        let (mut supply, mut sent, mut received) = (0i128, 0u128, 0u128);
        let mut shown = 0i128;
        for header in cut {
            let totals = &self.model.totals[&header.shard][header.epoch.0 as usize];
            supply += totals.supply;
            sent += totals.sent.values().map(|(_, sum)| sum).sum::<u128>();
            received += totals.received.values().map(|(_, sum)| sum).sum::<u128>();
            let links = header.levels.levels.iter().flatten();
            shown += i128::from(header.supply.0)
                + links.map(|l| l.sent as i128 - l.received as i128).sum::<i128>();
            for (source, (count, _)) in &totals.received {
                let at = cut.iter().find(|h| h.shard == *source).map_or(Epoch(0), |h| h.epoch);
                let issued = self.model.totals[source][at.0 as usize]
                    .sent
                    .get(&header.shard)
                    .map_or(0, |(count, _)| *count);
                hold!(
                    "4 cursor within outbox",
                    *count <= issued || self.clocks_stray,
                    "{} has received {count} of {source}'s {issued} on a global cut",
                    header.shard
                );
            }
        }
        let total = supply + sent as i128 - received as i128;
        let genesis = i128::from(self.shape.network.supply.0);
        hold!("3 conservation", total == genesis, "{total} on a global cut, {genesis} at genesis");
        hold!(
            "3 conservation",
            shown == genesis,
            "{shown} by the headers of a global cut, {genesis} at genesis"
        );
        Ok(())
    }
}
