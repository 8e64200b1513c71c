//! Arithmetic on ranges of epochs.

use borsh::{BorshDeserialize, BorshSerialize};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::ops::RangeInclusive;

/// The number of epochs in a *volume*. The archive divides a shard's epochs into fixed volumes, and
/// no file holds epochs of more than one. The first volume covers epochs 1 to 256, because epoch 0
/// is the genesis.
pub const VOLUME_EPOCHS: u64 = 256;

/// A set of epochs, stored as ranges of consecutive epochs.
pub type Epochs = rangemap::RangeInclusiveSet<u64>;

/// A *span*: the epochs from `first` to `last`, both included. The span is empty if `first` is
/// greater than `last`.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    BorshSerialize,
    BorshDeserialize,
    Serialize,
    Deserialize,
)]
pub struct Span {
    /// The first epoch.
    pub first: u64,
    /// The last epoch.
    pub last: u64,
}

impl Span {
    /// Returns the volume that contains `epoch`.
    #[must_use]
    pub fn volume_of(epoch: u64) -> Span {
        let before = (epoch.saturating_sub(1) / VOLUME_EPOCHS).saturating_mul(VOLUME_EPOCHS);
        Span { first: before.saturating_add(1), last: before.saturating_add(VOLUME_EPOCHS) }
    }

    /// Returns whether the span is exactly one volume.
    #[must_use]
    pub fn is_volume(self) -> bool {
        self == Span::volume_of(self.first)
    }

    /// Returns whether the span is non-empty and lies within one volume, so that one file can hold
    /// it.
    #[must_use]
    pub fn fits_volume(self) -> bool {
        (1..=self.last).contains(&self.first) && self.last <= Span::volume_of(self.first).last
    }

    /// Returns the span as a range.
    #[must_use]
    pub fn epochs(self) -> RangeInclusive<u64> {
        self.first..=self.last
    }

    /// Returns the number of epochs in the span.
    #[must_use]
    pub fn count(self) -> u64 {
        self.last.saturating_add(1).saturating_sub(self.first)
    }

    /// Returns the span that is `epochs` later.
    #[must_use]
    pub fn shifted(self, epochs: u64) -> Span {
        Span { first: self.first.saturating_add(epochs), last: self.last.saturating_add(epochs) }
    }

    /// Returns the intersection with `other`, which may be empty.
    #[must_use]
    pub fn within(self, other: Span) -> Span {
        Span { first: self.first.max(other.first), last: self.last.min(other.last) }
    }

    /// Returns the parts of the span that are in `epochs`, oldest first.
    #[must_use]
    pub fn among(self, epochs: &Epochs) -> Vec<Span> {
        match self.count() {
            0 => Vec::new(),
            _ => {
                epochs.overlapping(self.epochs()).map(|run| Span::from(run).within(self)).collect()
            }
        }
    }

    /// Returns the parts of the span that are not in `epochs`, oldest first.
    #[must_use]
    pub fn without(self, epochs: &Epochs) -> Vec<Span> {
        match self.count() {
            0 => Vec::new(),
            _ => epochs.gaps(&self.epochs()).map(|gap| Span::from(&gap)).collect(),
        }
    }
}

/// Returns the set of all epochs of these spans. Empty spans are allowed.
pub fn union(spans: impl IntoIterator<Item = Span>) -> Epochs {
    spans.into_iter().filter(|span| span.count() > 0).map(Span::epochs).collect()
}

impl From<&RangeInclusive<u64>> for Span {
    fn from(run: &RangeInclusive<u64>) -> Span {
        Span { first: *run.start(), last: *run.end() }
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.count() {
            1 => write!(f, "epoch {}", self.first),
            _ => write!(f, "epochs {} to {}", self.first, self.last),
        }
    }
}
