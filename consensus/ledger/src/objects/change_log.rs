//! Tracks which keys the newest log entries have changed, and which keys a getter has read. A node
//! compares the two sets to tell whether the getter's answer is still valid, without running the
//! getter again.
//!
//! The change log is not part of the shard's state, so it starts empty after a restart or a state
//! sync.

use imbl::Vector;
use smt_types::Address;
use std::sync::Arc;

/// The memory limit of a change log in bytes, not counting its newest `Span`. It is enough for a
/// few thousand log entries of one operation each.
const CHANGE_LOG_BYTES_MAX: usize = 1 << 20;

const KEY_BYTES: usize = 48;

/// A range of keys: the first and the last.
pub type KeyRange = (Vec<u8>, Vec<u8>);

/// A marker in a read set for inputs that change without a write, such as the time. The marker
/// never matches a change, because no stored key is empty.
pub(super) const VOLATILE: KeyRange = (Vec::new(), Vec::new());

/// The keys on which an answer depends, as sorted, disjoint ranges. No range spans two objects.
/// Clones share their memory.
#[derive(Clone, Debug)]
pub struct ReadSet(Arc<[KeyRange]>);

impl ReadSet {
    /// Creates the union of `ranges`, by sorting them and merging those that overlap.
    #[must_use]
    pub fn new(mut ranges: Vec<KeyRange>) -> ReadSet {
        ranges.sort_unstable();
        ranges.dedup_by(|(first, last), (_, end)| {
            let overlaps = first <= end;
            if overlaps && last > end {
                std::mem::swap(last, end);
            }
            overlaps
        });
        ReadSet(ranges.into())
    }

    /// Returns a read set that matches every operation on an object, including those that change
    /// nothing. The change log records each operation as a change of the key that consists of only
    /// the object's address.
    #[must_use]
    pub fn operations_of(object: &Address) -> ReadSet {
        ReadSet::new(vec![(object.0.to_vec(), object.0.to_vec())])
    }

    /// Returns the ranges in ascending order.
    #[must_use]
    pub fn ranges(&self) -> &[KeyRange] {
        &self.0
    }

    /// Returns whether `key` lies in one of the ranges.
    #[must_use]
    pub fn contains(&self, key: &[u8]) -> bool {
        let index = self.0.partition_point(|(_, last)| last.as_slice() < key);
        self.0.get(index).is_some_and(|(first, _)| first.as_slice() <= key)
    }

    /// Returns whether the answer can change even if none of the keys changes. This is the case if
    /// the getter has read the time, for example.
    #[must_use]
    pub fn is_volatile(&self) -> bool {
        self.0.first() == Some(&VOLATILE)
    }

    /// Returns the approximate memory that the set takes, in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.0
            .iter()
            .flat_map(|(first, last)| [first.len(), KEY_BYTES, last.len(), KEY_BYTES])
            .sum()
    }
}

#[derive(Debug)]
struct Span {
    end: u64,
    keys: Vec<Vec<u8>>,
}

impl Span {
    fn bytes(&self) -> usize {
        self.keys
            .iter()
            .flat_map(|key| [key.len(), KEY_BYTES])
            .fold(KEY_BYTES, usize::saturating_add)
    }
}

/// The keys that the newest log entries have changed. A clone is cheap, and is not affected by
/// later changes.
#[derive(Clone, Debug, Default)]
pub struct ChangeLog {
    /// The log position after which the change log has all changes.
    start: u64,
    spans: Arc<Vector<Arc<Span>>>,
    bytes: usize,
}

impl ChangeLog {
    /// Creates an empty change log that covers the entries after `position`.
    #[must_use]
    pub fn after(position: u64) -> ChangeLog {
        ChangeLog { start: position, ..ChangeLog::default() }
    }

    /// Returns the position of the last log entry that the change log covers.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.spans.back().map_or(self.start, |span| span.end)
    }

    /// Appends the keys that the entries up to `end` have changed. Drops the oldest spans if the
    /// change log is over its memory limit.
    pub fn push(&mut self, end: u64, keys: Vec<Vec<u8>>) {
        let (spans, span) = (Arc::make_mut(&mut self.spans), Span { end, keys });
        while self.bytes > CHANGE_LOG_BYTES_MAX
            && let Some(oldest) = spans.pop_front()
        {
            (self.start, self.bytes) = (oldest.end, self.bytes.saturating_sub(oldest.bytes()));
        }
        self.bytes = self.bytes.saturating_add(span.bytes());
        spans.push_back(Arc::new(span));
    }

    /// Returns the keys that have changed after `position`, possibly with duplicates. Returns
    /// `None` if the change log does not reach back that far.
    #[must_use]
    pub fn since(&self, position: u64) -> Option<impl Iterator<Item = &[u8]>> {
        let spans = self.spans.iter().rev().take_while(move |span| span.end > position);
        (position >= self.start).then(|| spans.flat_map(|span| &span.keys).map(Vec::as_slice))
    }

    /// Returns whether no key of `reads` has changed after `position`. Returns `false` if the
    /// change log does not reach back that far.
    #[must_use]
    pub fn is_unchanged(&self, position: u64, reads: &ReadSet) -> bool {
        self.since(position).is_some_and(|mut keys| !keys.any(|key| reads.contains(key)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn read_set_is_the_union_of_its_ranges() {
        let ranges =
            [(7, 7), (1, 4), (2, 3), (4, 5), (7, 7)].map(|(first, last)| (vec![first], vec![last]));
        let reads = ReadSet::new(ranges.to_vec());
        assert_eq!(
            (0..9).filter(|key| reads.contains(&[*key])).collect::<Vec<u8>>(),
            [1, 2, 3, 4, 5, 7]
        );
        assert!(
            !reads.is_volatile() && ReadSet::new([&ranges[..], &[VOLATILE]].concat()).is_volatile()
        );
    }

    #[test]
    fn what_is_forgotten_counts_as_changed() {
        let (mut change_log, reads) = (ChangeLog::after(5), ReadSet::new(vec![(vec![1], vec![1])]));
        assert_eq!([4, 5].map(|position| change_log.is_unchanged(position, &reads)), [false, true]);
        change_log.push(7, vec![vec![1]]);
        change_log.push(8, vec![vec![2; CHANGE_LOG_BYTES_MAX]]);
        assert_eq!(
            [5, 6, 7].map(|position| change_log.is_unchanged(position, &reads)),
            [false, false, true]
        );
        change_log.push(9, Vec::new());
        assert_eq!(
            [7, 8, 9].map(|position| change_log.is_unchanged(position, &reads)),
            [false, true, true]
        );
    }
}
