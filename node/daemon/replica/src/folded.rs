//! Caches the summaries of triangles from recent [rounds](smt_types::hierarchy::round_us), whether
//! they were computed here or fetched from other replicas.

use smt_hierarchy::{Summary, Verified};
use smt_types::message::NodeId;
use smt_types::{Epoch, ShardAddress};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

const ROUNDS_MAX: u64 = 64;

/// The maximum number of entries in `Folded::ahead`. If one shard's clock is ahead, that covers
/// about two hours. The entries are kept much longer than the folds, because provers request old
/// rounds.
const AHEAD_MAX: usize = 16_384;

pub(crate) type Received = (NodeId, Verified);

/// The summary of a triangle, and the summaries of its three parts.
pub type Fold = (Summary, Vec<Summary>);

/// The summaries of recent rounds, shared between threads.
#[derive(Debug)]
pub struct Folded {
    round_us: u64,
    folds: Mutex<BTreeMap<(u64, ShardAddress), Fold>>,
    /// The epochs of parts whose clock was ahead, so that their timestamp lies after the end of the
    /// round in which they were folded. The key is the round and the part.
    ahead: Mutex<BTreeMap<(u64, ShardAddress), Epoch>>,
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

    /// Returns the fold of `triangle` in `round`, if it is known.
    pub fn triangle(&self, round: u64, triangle: ShardAddress) -> Option<Fold> {
        let folds = self.folds.lock().unwrap_or_else(PoisonError::into_inner);
        folds.get(&(round, triangle)).cloned()
    }

    /// Returns the epoch of `shard` that was folded in `round`, but only if the shard's clock was
    /// ahead. Normally, callers find that epoch by comparing the headers' timestamps with the end
    /// of the round, which fails in this case.
    pub fn epoch_ahead(&self, round: u64, shard: ShardAddress) -> Option<Epoch> {
        self.ahead.lock().unwrap_or_else(PoisonError::into_inner).get(&(round, shard)).copied()
    }

    /// Returns the newest global cut, which is the summary of the top triangle (level 0).
    #[must_use]
    pub fn cut(&self) -> Option<Summary> {
        let folds = self.folds.lock().unwrap_or_else(PoisonError::into_inner);
        let mut cuts = folds.values().rev().filter(|(summary, _)| summary.triangle.level() == 0);
        cuts.next().map(|(summary, _)| summary.clone())
    }

    /// Returns the end of `round`, in microseconds since 1970. Headers stamped up to then belong to
    /// the round's global cut.
    #[must_use]
    pub fn end_us(&self, round: u64) -> u64 {
        round.saturating_mul(self.round_us)
    }

    pub(super) fn round_at(&self, now_us: u64) -> u64 {
        now_us.checked_div(self.round_us).unwrap_or(0)
    }

    /// Stores the summary of a triangle with the summaries of its parts, and evicts all but the
    /// last `ROUNDS_MAX` rounds. If any of these summaries is stamped after the end of the round,
    /// its epoch is also recorded for `epoch_ahead`.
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

    /// Returns `(level, count)` for each level at which headers or summaries have arrived by
    /// gossip. Level 0 is the whole network, and single shards have the highest level.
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
