//! The Merkle tree that combines the headers of all shards into one *global root*, and the paths
//! which prove that a header is under that root.
//!
//! There is one leaf per shard, the Poseidon digest of its header, in the order of the shards'
//! indices. An inner node is Poseidon(child 0, child 1, child 2), and the subtree below it is a
//! triangle. A tree of h levels has 3^h leaves. With h = 0, the only leaf is the root.

use crate::clock::MAX_DRIFT_US;
use crate::codec::Bounded;
use crate::crypto::{Cache, Field, poseidon};
use crate::{ShardAddress, SnapshotHeader, genesis::MAX_LEVEL};
use borsh::{BorshDeserialize, BorshSerialize};
use std::sync::LazyLock;

/// Caches inner nodes under a BLAKE3 hash of their children. From one global cut to the next, only
/// the nodes above a changed shard are new.
static NODES: LazyLock<Cache<Field>> = LazyLock::new(|| Cache::new(1024));

/// Returns the length of a *round*, the interval between two global cuts, in microseconds. A round
/// is one epoch or, if epochs are short, as many epochs as fit into a second, up to eight.
#[must_use]
pub fn round_us(epoch_us: u64) -> u64 {
    let epochs = 1_000_000_u64.checked_div(epoch_us).unwrap_or(1).clamp(1, 8);
    epoch_us.max(1).saturating_mul(epochs)
}

/// Returns whether a shard's timestamp is so far ahead of the wall clock that it cannot be used to
/// assign a header to a round.
#[must_use]
pub fn is_ahead(stamp_us: u64, now_us: u64) -> bool {
    stamp_us > now_us.saturating_add(MAX_DRIFT_US)
}

/// Computes the root over `leaves`. Returns `None` unless `level` is at most 9 and there are
/// exactly 3^`level` leaves. This costs (3^level − 1) / 2 Poseidon hashes, minus those that are
/// cached.
#[must_use]
pub fn global_root(level: u8, leaves: &[Field]) -> Option<Field> {
    Tree::new(level, leaves)?.root(ShardAddress::ROOT)
}

/// The whole tree, as one row of nodes per level, starting at the root. It takes 48 bytes per
/// shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tree(Vec<Vec<Field>>);

impl Tree {
    /// Builds the tree over `leaves`. Returns `None` in the same cases as [`global_root`].
    #[must_use]
    pub fn new(level: u8, leaves: &[Field]) -> Option<Tree> {
        let rows = std::iter::successors(Some(row(level, leaves)?), |row| {
            (row.len() > 1).then(|| parents(row))
        });
        let mut rows: Vec<_> = rows.collect();
        rows.reverse();
        Some(Tree(rows))
    }

    /// Returns the root of a triangle, or the leaf of a shard.
    #[must_use]
    pub fn root(&self, triangle: ShardAddress) -> Option<Field> {
        self.0
            .get(usize::from(triangle.level()))?
            .get(usize::try_from(triangle.index()).ok()?)
            .copied()
    }
}

/// Returns the root over the headers of a triangle, in shard order, or `None` unless their number
/// is a power of three.
#[must_use]
pub fn root_over(headers: &[SnapshotHeader]) -> Option<Field> {
    let height = u8::try_from(headers.len().checked_ilog(3)?).ok()?;
    global_root(height, &headers.iter().map(SnapshotHeader::poseidon).collect::<Vec<_>>())
}

/// The path from one shard's leaf to the root.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct GlobalPath {
    /// The shard.
    pub shard: ShardAddress,
    /// The two siblings at each level, in address order, from the leaf up to the root.
    pub siblings: Bounded<[Field; 2], { MAX_LEVEL as usize }>,
}

impl GlobalPath {
    /// Builds the path of `shard` in the tree over `leaves`. Returns `None` unless there is exactly
    /// one leaf for each shard of the network.
    #[must_use]
    pub fn of(leaves: &[Field], shard: ShardAddress) -> Option<GlobalPath> {
        let mut row = row(shard.level(), leaves)?;
        let (mut address, mut siblings) = (shard, Vec::new());
        while let Some(pair) = address.siblings() {
            let at =
                |sibling: &ShardAddress| row.get(usize::try_from(sibling.index()).ok()?).copied();
            let [first, second] = &pair;
            siblings.push([at(first)?, at(second)?]);
            row = parents(&row);
            address = address.parent()?;
        }
        Some(GlobalPath { shard, siblings: Bounded::truncated(siblings) })
    }

    /// Computes the root by hashing `leaf` up along this path. The caller compares the result with
    /// a trusted root. Returns `None` if the path's length differs from the shard's level.
    #[must_use]
    pub fn root(&self, leaf: Field) -> Option<Field> {
        if self.siblings.len() != usize::from(self.shard.level()) {
            return None;
        }
        let (mut address, mut node) = (self.shard, leaf);
        for [first, second] in self.siblings.iter().copied() {
            node = match address.index() % 3 {
                0 => poseidon(&[node, first, second]),
                1 => poseidon(&[first, node, second]),
                _ => poseidon(&[first, second, node]),
            };
            address = address.parent()?;
        }
        Some(node)
    }
}

fn row(level: u8, leaves: &[Field]) -> Option<Vec<Field>> {
    let fits =
        level <= MAX_LEVEL && u32::try_from(leaves.len()).ok()? == ShardAddress::count(level);
    fits.then(|| leaves.to_vec())
}

/// Computes the parent of three nodes. This costs one Poseidon hash, unless the result is cached.
#[must_use]
pub fn node_above(children: &[Field; 3]) -> Field {
    let mut cache_key = blake3::Hasher::new();
    for child in children {
        cache_key.update(child.as_bytes());
    }
    NODES.get(cache_key.finalize().as_bytes(), || poseidon(children))
}

fn parents(row: &[Field]) -> Vec<Field> {
    row.as_chunks::<3>().0.iter().map(node_above).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn root_is_poseidon_of_poseidons() {
        let leaf = |i: u64| Field::from_u64(i);
        assert_eq!(global_root(0, &[leaf(7)]), Some(leaf(7)));
        let nine: Vec<Field> = (0..9).map(leaf).collect();
        let node = |i: usize| poseidon(&[nine[i], nine[i + 1], nine[i + 2]]);
        assert_eq!(global_root(2, &nine), Some(poseidon(&[node(0), node(3), node(6)])));
        assert_eq!(global_root(1, &nine), None);
        assert_eq!(global_root(2, &nine[..8]), None);
        assert_eq!(global_root(10, &nine), None);
    }

    #[test]
    fn every_path_leads_to_the_root_from_its_own_leaf_only() {
        for level in 0..=3 {
            let leaves: Vec<Field> = (0..u64::from(ShardAddress::count(level)))
                .map(|i| Field::from_u64(i + 5))
                .collect();
            let root = global_root(level, &leaves);
            for (shard, leaf) in ShardAddress::all(level).zip(&leaves) {
                let path = GlobalPath::of(&leaves, shard).unwrap();
                assert_eq!(path.root(*leaf), root);
                assert_ne!(path.root(Field::from_u64(1)), root);
                let short = GlobalPath {
                    siblings: Bounded::truncated(path.siblings.iter().copied().skip(1).collect()),
                    shard,
                };
                assert_eq!(short.root(*leaf).is_some(), level == 0);
                for other in ShardAddress::all(level).filter(|other| *other != shard) {
                    assert_ne!(GlobalPath { shard: other, ..path.clone() }.root(*leaf), root);
                }
            }
        }
    }

    #[test]
    fn rounds_are_whole_epochs_of_about_a_second() {
        for (epoch_ms, round_ms) in
            [(50, 400), (125, 1000), (250, 1000), (400, 800), (1000, 1000), (9000, 9000)]
        {
            assert_eq!(round_us(epoch_ms * 1000), round_ms * 1000, "{epoch_ms} ms");
        }
        assert!(round_us(0) > 0);
    }
}
