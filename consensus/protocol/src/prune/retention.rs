//! Decides how many epochs a replica keeps, given a limit on their number or on the bytes written
//! during them.
//!
//! The size of the files on disk is a poor guide. A store frees space long after a deletion, so
//! deleting until the files are small enough would always delete too much. Instead, the bytes are
//! counted as they are written, with one count for each span of consecutive epochs.

use super::RETAINED_MIN;
use crate::ports::{Reader, Write};
use crate::stored::{self, WRITTEN};
use smt_types::Epoch;

/// The maximum number of spans. Only whole spans are deleted, so up to one span more is deleted
/// than the limit requires. With this many spans, that is less than 1 % of all bytes, unless a
/// single epoch is larger.
const SPANS_MAX: usize = 256;

/// The limits that an operator sets on what is kept. Whichever is reached first applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Retention {
    /// The maximum number of epochs to keep, or 0 for no limit.
    pub epochs: u64,
    /// The maximum number of bytes that the store may have written during the kept epochs, or 0 for
    /// no limit.
    pub bytes: u64,
}

impl Retention {
    /// Returns the number of epochs to keep when the newest cut is `decided`, for
    /// [`Horizon::new`](super::Horizon::new). The result is 0 if no limit is set, and otherwise at
    /// least [`RETAINED_MIN`].
    #[must_use]
    pub fn epochs(&self, written: &Written, decided: Epoch) -> u64 {
        let by_bytes =
            (self.bytes > 0).then(|| decided.0.saturating_sub(written.first_within(self.bytes).0));
        let limits = by_bytes.into_iter().chain((self.epochs > 0).then_some(self.epochs));
        limits.min().map_or(0, |epochs| epochs.max(RETAINED_MIN))
    }
}

/// How many bytes a store has written in the epochs that it keeps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Written {
    /// The spans, oldest first, each as its last epoch and the bytes written during it.
    spans: Vec<(Epoch, u64)>,
}

impl Written {
    /// Reads the saved counts from a store. If there are none, assumes that `bytes`, the store's
    /// size, is spread evenly over the kept epochs up to `decided`.
    #[must_use]
    pub fn restore(reader: &dyn Reader, decided: Epoch, bytes: u64) -> Written {
        let stored = WRITTEN.get(reader, ());
        let evenly = || {
            const SPANS: u64 = SPANS_MAX as u64;
            let epochs = decided.0.saturating_sub(stored::pruned(reader).0);
            let end =
                |later: u64| Epoch(decided.0.saturating_sub(epochs.saturating_mul(later) / SPANS));
            (0..SPANS).rev().map(|later| (end(later), bytes / SPANS)).collect()
        };
        Written { spans: stored.unwrap_or_else(evenly) }
    }

    /// Returns the write that saves the counts.
    #[must_use]
    pub fn write(&self) -> Write {
        WRITTEN.put((), &self.spans)
    }

    /// Appends a span that ends with epoch `decided` and in which `bytes` bytes were written. If
    /// there are then too many spans, merges the two adjacent spans with the smallest sum.
    pub fn add(&mut self, decided: Epoch, bytes: u64) {
        self.spans.push((decided, bytes));
        if self.spans.len() <= SPANS_MAX {
            return;
        }
        let pairs = self.spans.iter().zip(self.spans.iter().skip(1));
        let sums = pairs.map(|((_, one), (end, next))| (one.saturating_add(*next), *end));
        if let Some((index, (bytes, end))) = sums.enumerate().min_by_key(|(_, (bytes, _))| *bytes) {
            self.spans.splice(index..index.saturating_add(2), [(end, bytes)]);
        }
    }

    /// Drops the spans that end before `first`, whose epochs have been deleted. Returns how many
    /// bytes were written in them.
    pub fn forget(&mut self, first: Epoch) -> u64 {
        let old = self.spans.iter().take_while(|(end, _)| *end < first).count();
        self.spans.drain(..old).map(|(_, bytes)| bytes).fold(0, u64::saturating_add)
    }

    /// Returns the first epoch to keep so that the kept spans have at most `limit` bytes, or 0 if
    /// all spans fit.
    fn first_within(&self, limit: u64) -> Epoch {
        let mut sum = 0u64;
        let too_much = self.spans.iter().rev().find(|(_, bytes)| {
            sum = sum.saturating_add(*bytes);
            sum > limit
        });
        too_much.and_then(|(end, _)| end.next()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_that_are_kept_stay_just_below_the_limit_but_for_the_last_epochs() {
        let (retention, mut written) =
            (Retention { epochs: 0, bytes: 100_000 }, Written::default());
        let mut first = 0;
        for (epochs, bytes, kept) in
            [(1..=3_000, 100, 990..=1_000), (3_001..=3_100, 50_000, 64..=64)]
        {
            let last = *epochs.end();
            for epoch in epochs {
                written.add(Epoch(epoch), bytes);
                first = first.max(epoch.saturating_sub(retention.epochs(&written, Epoch(epoch))));
                written.forget(Epoch(first));
                assert!(written.spans.len() <= SPANS_MAX);
            }
            assert!(kept.contains(&(last - first)), "{first}");
        }
        assert_eq!(Retention::default().epochs(&written, Epoch(3_100)), 0);
        assert_eq!(Retention { epochs: 70, bytes: u64::MAX }.epochs(&written, Epoch(3_100)), 70);
    }
}
