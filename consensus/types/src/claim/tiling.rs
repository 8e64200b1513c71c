//! Decides which circuit proves which triangle of shards. Provers and verifiers must agree on this.
//!
//! A triangle's level is its depth in the hierarchy, where the whole network has level 0. For
//! example, with 81 shards and a [span](Tiling::span) of 3, three `Step`s prove the triangles of
//! level 1, and one `Join` combines them.

use crate::ShardAddress;
use crate::crypto::Field;
use crate::header::Leaf;
use crate::hierarchy::node_above;
use std::ops::Range;
use std::sync::LazyLock;

/// The maximum number of levels of `Join`s above the `Step`s.
pub const JOIN_LEVELS_MAX: usize = 6;

static PADDING: LazyLock<Field> = LazyLock::new(|| Leaf::padding().hash());

/// How proofs cover a network: a `Step` for each triangle of 3^span shards, and a `Join` for each
/// triangle above those.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tiling {
    level: u8,
    span: u8,
    replicas: usize,
}

impl Tiling {
    /// Returns the tiling for 3^`level` shards with `replicas` replicas each, or `None` if there
    /// are no circuits for such a network.
    #[must_use]
    pub fn new(level: u8, replicas: usize) -> Option<Tiling> {
        // The span is the largest for which `Step` has fewer than 2^20 constraints.
        let span = match replicas {
            3 => 3,
            4 | 9 => 2,
            _ => return None,
        };
        let tiling = Tiling { level, span, replicas };
        (usize::from(tiling.step_level()) <= JOIN_LEVELS_MAX).then_some(tiling)
    }

    /// Returns the network's level: it has 3^level shards.
    #[must_use]
    pub const fn level(self) -> u8 {
        self.level
    }

    /// Returns the *span*: one `Step` has room for 3^span shards.
    #[must_use]
    pub const fn span(self) -> u8 {
        self.span
    }

    /// Returns the number of replicas in each committee.
    #[must_use]
    pub const fn replicas(self) -> usize {
        self.replicas
    }

    /// Returns the level of the triangles that `Step`s prove; 0 if one `Step` covers the network.
    #[must_use]
    pub const fn step_level(self) -> u8 {
        self.level.saturating_sub(self.span)
    }

    /// Returns whether a `Step` proves this triangle.
    #[must_use]
    pub const fn is_step(self, triangle: ShardAddress) -> bool {
        triangle.level() == self.step_level()
    }

    /// Returns whether the network needs more than one `Step`.
    #[must_use]
    pub const fn has_joins(self) -> bool {
        self.step_level() > 0
    }

    /// Returns the indices of the shards in `triangle`. The range is empty if `triangle` is deeper
    /// than the shards.
    #[must_use]
    pub fn indices(self, triangle: ShardAddress) -> Range<usize> {
        triangle.indices(self.level)
    }

    /// Returns the shards of a triangle, in order.
    pub fn shards(self, triangle: ShardAddress) -> impl Iterator<Item = ShardAddress> {
        triangle.shards(self.level)
    }

    /// Converts a Merkle root over shards' headers to the root that the circuits compute. The two
    /// differ only if the network has fewer shards than a `Step` has room for. The shards are then
    /// the first leaves of the circuit's tree, and [`Leaf::padding`] fills the rest.
    #[must_use]
    pub fn padded(self, mut root: Field) -> Field {
        let mut padding = *PADDING;
        for height in 0..self.span {
            if height >= self.level {
                root = node_above(&[root, padding, padding]);
            }
            padding = node_above(&[padding; 3]);
        }
        root
    }
}
