//! The summaries of triangles in recent rounds, both those folded here and those fetched from other
//! replicas.

use smt_hierarchy::{Summary, Verified};
use smt_types::message::NodeId;
use smt_types::{Epoch, ShardAddress};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

/// Number of rounds that are kept.
const ROUNDS_MAX: u64 = 64;

/// Number of parts whose time is ahead that are remembered: about two hours of one shard, because
/// provers ask for old rounds.
const AHEAD_MAX: usize = 16_384;

/// A verified message of the hierarchy, and its sender.
pub(crate) type Received = (NodeId, Verified);

/// A triangle and its three parts.
pub type Fold = (Summary, Vec<Summary>);

/// The results of the hierarchy.
#[derive(Debug)]
pub struct Folded {
    round_us: u64,
    /// By round and triangle.
    folds: Mutex<BTreeMap<(u64, ShardAddress), Fold>>,
    /// The epochs of parts that are stamped after the end of their round, by round and part.
    ahead: Mutex<BTreeMap<(u64, ShardAddress), Epoch>>,
    /// Snapshots received by gossip, by the level of the triangle.
    received: [AtomicU64; ShardAddress::MAX_LEVEL as usize + 1],
}

impl Folded {
    pub(super) fn new(round_us: u64) -> Folded {
        Folded {
            round_us,
            folds: Mutex::default(),
            ahead: Mutex::default(),
            received: Default::default(),
        }
    }

    /// A triangle in a round.
    pub fn triangle(&self, round: u64, triangle: ShardAddress) -> Option<Fold> {
        let folds = self.folds.lock().unwrap_or_else(PoisonError::into_inner);
        folds.get(&(round, triangle)).cloned()
    }

    /// The epoch with which a shard stands in a round, if the shard's time was ahead, so that its
    /// stamps do not tell.
    pub fn epoch_ahead(&self, round: u64, shard: ShardAddress) -> Option<Epoch> {
        self.ahead.lock().unwrap_or_else(PoisonError::into_inner).get(&(round, shard)).copied()
    }

    /// The newest global cut.
    #[must_use]
    pub fn cut(&self) -> Option<Summary> {
        let folds = self.folds.lock().unwrap_or_else(PoisonError::into_inner);
        let mut cuts = folds.values().rev().filter(|(summary, _)| summary.triangle.level() == 0);
        cuts.next().map(|(summary, _)| summary.clone())
    }

    /// Time limit for headers in the cut of `round`, microseconds since 1970.
    #[must_use]
    pub fn end_us(&self, round: u64) -> u64 {
        round.saturating_mul(self.round_us)
    }

    /// The round in progress.
    pub(super) fn round_at(&self, now_us: u64) -> u64 {
        now_us.checked_div(self.round_us).unwrap_or(0)
    }

    /// Keeps the summary of a triangle with those of its parts.
    pub fn keep(&self, summary: Summary, parts: Vec<Summary>) {
        for part in parts
            .iter()
            .chain([&summary])
            .filter(|part| part.dense.time_us > self.end_us(summary.round))
        {
            let mut ahead = self.ahead.lock().unwrap_or_else(PoisonError::into_inner);
            ahead.insert((summary.round, part.triangle), part.epoch);
            if ahead.len() > AHEAD_MAX {
                ahead.pop_first();
            }
        }
        let mut folds = self.folds.lock().unwrap_or_else(PoisonError::into_inner);
        folds.insert((summary.round, summary.triangle), (summary, parts));
        let newest = folds.last_key_value().map_or(0, |((round, _), _)| *round);
        let oldest = newest.saturating_sub(ROUNDS_MAX).saturating_add(1);
        *folds = folds.split_off(&(oldest, ShardAddress::ROOT));
    }

    pub(super) fn count(&self, level: u8) {
        if let Some(count) = self.received.get(usize::from(level)) {
            count.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Snapshots received by gossip, by the level of their triangles; that of shards is the
    /// highest.
    pub fn received(&self) -> impl Iterator<Item = (usize, u64)> + '_ {
        self.received
            .iter()
            .map(|count| count.load(Ordering::Relaxed))
            .enumerate()
            .filter(|(_, count)| *count > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_rounds_are_kept() {
        let folded = Folded::new(1_000_000);
        assert_eq!(folded.cut(), None);
        let shape = smt_genesis::Shape::new(1, 3, 1, 500);
        let (network, _) = smt_genesis::network_of(&shape.genesis()).expect("a network");
        let header = network.genesis_headers.first().expect("one shard");
        (1..=100).for_each(|round| folded.keep(Summary::of(round, header), Vec::new()));
        assert_eq!(folded.cut().map(|cut| cut.round), Some(100));
        let kept = [100, 37, 36].map(|round| folded.triangle(round, ShardAddress::ROOT).is_some());
        assert_eq!(kept, [true, true, false]);
        assert_eq!(folded.end_us(100), 100_000_000);

        // The epoch of a shard whose time is ahead outlasts its round.
        let mut ahead = Summary::of(101, header);
        (ahead.epoch, ahead.dense.time_us) = (Epoch(7), 3_700_000_000);
        folded.keep(ahead, Vec::new());
        folded.keep(Summary::of(200, header), Vec::new());
        assert_eq!(
            [101, 200].map(|round| folded.epoch_ahead(round, ShardAddress::ROOT)),
            [Some(Epoch(7)), None]
        );
    }
}
