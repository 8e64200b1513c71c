//! An undo log that keeps older versions of the trie readable while the trie is updated in place.
//!
//! A retained version is identified by its [`Moment`], the position that the log had reached at
//! that time.
//!
//! Before a [cell](crate::cell) first changes after a version was retained, its content is appended
//! to the log as a record. The cell's [`Stamp`] is then set to that record's position. The record
//! keeps the cell's previous stamp, so the stamps chain the cell's contents from newest to oldest.
//!
//! A reader of a version follows this chain until it finds a stamp below the version's moment. For
//! example, a cell has stamp 3, and a version is retained at moment 7. An update copies the cell to
//! position 8, and sets its stamp to 8. The reader sees that 8 is not below 7, so it reads record
//! 8, which has the old content with stamp 3.
//!
//! This is cheaper than copy-on-write, which would put the new content into a new cell. The
//! existing cell has just been read and is in the cache, and the log is written sequentially, which
//! the processor handles well.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel: positions come from `push` alone and are below 2^24"
)]

use crate::cell::Stamp;
use crate::slab::{RUN_CELLS, Slab};
use bytemuck::Pod;
use std::collections::VecDeque;

/// The number of log positions that records may not use. Each new version takes one position as its
/// moment, so this reserve lets versions be retained even when the log is full.
const RESERVED: u32 = 1 << 20;
/// How many positions must have been pruned before they are reused. Stamps have only 24 bits, so
/// positions would otherwise run out. Reusing them means rebasing: shifting all positions down.
/// That takes a pass over all cells, so it should be rare.
const REBASE_FROM: u32 = 1 << 22;

/// The position in a log at which a version was retained. Nodes and leaves have separate logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment(u32);

impl Moment {
    /// The moment of the current state, which is later than all versions.
    pub(crate) const NOW: Self = Self(u32::MAX);
    /// A moment that is earlier than all versions.
    pub(crate) const START: Self = Self(0);

    /// Whether a cell with this `stamp` has been changed or created since this moment.
    #[inline]
    pub(crate) fn is_before(self, stamp: Stamp) -> bool {
        stamp.number() >= self.0
    }

    /// Returns the stamp for cells that are created after this moment.
    #[inline]
    pub(crate) fn stamp(self) -> Stamp {
        Stamp::new(self.0)
    }

    pub(crate) fn rebase(&mut self, by: u32) {
        self.0 = self.0.saturating_sub(by);
    }
}

impl Stamp {
    /// Adjusts this stamp like [`Moment::rebase`]. A stamp below `by` becomes zero, which is
    /// harmless because it is older than every remaining version either way.
    pub(crate) fn rebase(&mut self, by: u32) {
        *self = Self::new(self.number().saturating_sub(by));
    }
}

/// The positions in the logs of nodes and of leaves at which a version was retained.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moments {
    pub(crate) nodes: Moment,
    pub(crate) leaves: Moment,
}

impl Moments {
    pub(crate) const NOW: Self = Self { nodes: Moment::NOW, leaves: Moment::NOW };
    pub(crate) const START: Self = Self { nodes: Moment::START, leaves: Moment::START };
}

/// The log for the inner nodes, or for the leaves, of one partition. The records are stored in the
/// same arena as the live cells, and are allocated in runs of `RUN_CELLS` consecutive cells.
#[derive(Clone, Debug)]
pub(crate) struct Past {
    /// The number of the first cell of each run, in the order of the runs' positions.
    runs: VecDeque<u32>,
    /// The position of the first record of the first run. It is never 0.
    base: u32,
    /// Position of the next record.
    next: u32,
    /// The position at which the log is full.
    end: u32,
}

impl Default for Past {
    fn default() -> Self {
        Self { runs: VecDeque::new(), base: 1, next: 1, end: Stamp::MAX - RESERVED }
    }
}

impl Past {
    /// Reserves a record for a cell's old content. Returns the stamp that points to the record, and
    /// the number of the cell in `cells` to copy the content into. Returns `None` if the log is
    /// full.
    #[inline]
    pub(crate) fn push<T: Pod>(&mut self, cells: &mut Slab<T>) -> Option<(Stamp, u32)> {
        (self.next < self.end).then(|| {
            let number = self.append(cells);
            (Stamp::new(self.next - 1), number)
        })
    }

    /// Marks the start of a new version and returns its moment. All later records have greater
    /// positions.
    pub(crate) fn begin(&mut self) -> Moment {
        assert!(
            self.next < Stamp::MAX,
            "a million versions beyond what fits a partition's log; choose more partitions"
        );
        if self.runs.is_empty() {
            self.base = self.next;
        }
        // The moment takes a position that has no record. A cell that is created later has no old
        // content to point to, so it uses this position as its stamp.
        self.next += 1;
        Moment(self.next - 1)
    }

    #[inline]
    fn append<T: Pod>(&mut self, cells: &mut Slab<T>) -> u32 {
        let index = self.next - self.base;
        self.next += 1;
        while self.runs.len() * RUN_CELLS <= index as usize {
            self.runs.push_back(cells.alloc_run());
        }
        self.runs.back().map_or(0, |run| run + index % RUN_CELLS as u32)
    }

    /// Returns the number of the cell that holds the record at `stamp`.
    #[inline]
    pub(crate) fn get(&self, stamp: Stamp) -> u32 {
        let index = stamp.number() - self.base;
        self.runs[index as usize / RUN_CELLS] + index % RUN_CELLS as u32
    }

    /// Frees the runs whose records all lie before `moment`, which is that of the oldest remaining
    /// version. If no version remains, the caller passes [`Moment::NOW`], which frees all runs.
    pub(crate) fn drop_before<T: Pod>(&mut self, moment: Moment, cells: &mut Slab<T>) {
        let all = moment == Moment::NOW;
        while all || self.base + RUN_CELLS as u32 <= moment.0 {
            let Some(run) = self.runs.pop_front() else { break };
            cells.free_run(run);
            self.base += RUN_CELLS as u32;
        }
        if all {
            self.base = self.next;
        }
    }

    /// Returns the amount by which all positions should be reduced, if enough have been pruned to
    /// make a pass over all cells worthwhile.
    pub(crate) fn to_rebase(&self) -> Option<u32> {
        (self.base > REBASE_FROM).then(|| self.base - 1)
    }

    /// Reduces all positions by `by`. The caller must adjust every stamp and moment by the same
    /// amount.
    pub(crate) fn rebase(&mut self, by: u32) {
        self.base -= by;
        self.next -= by;
    }

    #[cfg(test)]
    pub(crate) fn skip(&mut self, records: u32) {
        assert!(self.runs.is_empty(), "records would be in the way");
        self.base += records;
        self.next += records;
    }

    #[cfg(test)]
    pub(crate) fn limit(&mut self, records: u32) {
        self.end = self.next + records;
    }
}
