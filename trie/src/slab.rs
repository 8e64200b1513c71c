//! The arena in which the trie stores its nodes, to avoid one allocation per node.
//!
//! The arena holds [cells](crate::cell) of equal size, which are identified by numbers. It grows in
//! chunks of [`CHUNK_BYTES`].
//!
//! With random keys, every step down the trie is a cache miss, and with 4 KiB pages it is also a
//! TLB miss. To avoid the TLB misses, a chunk is moved to a huge page if the settings allow it.
//! That happens only once the chunk is full, because a huge page takes all its memory at once, even
//! if it is mostly unused.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel: numbers of cells come from `alloc` alone and fit u32"
)]

use bytemuck::Pod;
use memmap2::{MmapMut, MmapOptions};

/// The size of a chunk in bytes, which is the size of one huge page.
const CHUNK_BYTES: usize = 2 << 20;
/// The first chunk grows by doubling, like any vector, until it has this many cells. Then it
/// reserves its full size.
const EARLY_CELLS: usize = 1 << 10;
/// The number of consecutive cells in a run. The log that keeps old cell contents for retained
/// versions (`past.rs`) allocates its memory in runs.
pub(crate) const RUN_CELLS: usize = 64;
const FETCH_AHEAD: usize = 12;
/// The maximum number of cells in a slab. A reference to a cell has 32 bits, and needs one of them
/// to tell leaves from inner nodes.
const CELLS_MAX: usize = 1 << 31;

/// A growable arena for cells of one type. Number 0 is never allocated, so that it can mean "no
/// cell".
#[derive(Debug)]
pub(crate) struct Slab<T> {
    chunks: Vec<Chunk<T>>,
    len: u32,
    free: Vec<u32>,
    runs: usize,
    free_runs: Vec<u32>,
    huge_pages: bool,
}

/// The memory for `CHUNK_CELLS` consecutive cells.
#[derive(Debug)]
enum Chunk<T> {
    /// A chunk on the ordinary heap, which grows up to the full size.
    Heap(Vec<T>),
    /// A chunk in its own anonymous memory mapping.
    Mapped(Mapped),
}

/// A full-size chunk that is aligned to its size, so that the kernel can back it with one huge
/// page.
#[derive(Debug)]
struct Mapped {
    /// A mapping of twice the chunk's size, so that it always contains an aligned chunk.
    map: MmapMut,
    start: usize,
}

impl Mapped {
    #[cfg_attr(
        not(target_os = "linux"),
        expect(unused_variables, reason = "only Linux takes the hint")
    )]
    fn new(is_huge: bool) -> Option<Self> {
        let map = MmapOptions::new().len(2 * CHUNK_BYTES).map_anon().ok()?;
        // This is only a hint, so ignore errors. Without huge pages the memory still works, only
        // more slowly.
        #[cfg(target_os = "linux")]
        let _hint = map.advise(if is_huge {
            memmap2::Advice::HugePage
        } else {
            memmap2::Advice::NoHugePage
        });
        let start = map.as_ptr().align_offset(CHUNK_BYTES);
        (start <= CHUNK_BYTES).then_some(Self { map, start })
    }
}

impl<T: Pod> Chunk<T> {
    /// Returns the chunk's cells. For a mapped chunk, this includes those that are not allocated
    /// yet.
    #[inline]
    fn cells(&self) -> &[T] {
        match self {
            Self::Heap(cells) => cells,
            Self::Mapped(mapped) => {
                bytemuck::cast_slice(&mapped.map[mapped.start..mapped.start + CHUNK_BYTES])
            }
        }
    }

    #[inline]
    fn cells_mut(&mut self) -> &mut [T] {
        match self {
            Self::Heap(cells) => cells,
            Self::Mapped(mapped) => {
                let range = mapped.start..mapped.start + CHUNK_BYTES;
                bytemuck::cast_slice_mut(&mut mapped.map[range])
            }
        }
    }
}

impl<T: Pod> Slab<T> {
    const CHUNK_CELLS: usize = CHUNK_BYTES / size_of::<T>();

    pub(crate) fn new(huge_pages: bool) -> Self {
        const { assert!(CHUNK_BYTES.is_multiple_of(RUN_CELLS * size_of::<T>())) };
        Self {
            chunks: Vec::new(),
            len: 1,
            free: Vec::new(),
            runs: 0,
            free_runs: Vec::new(),
            huge_pages,
        }
    }

    #[inline]
    pub(crate) fn get(&self, number: u32) -> &T {
        let number = number as usize;
        &self.chunks[number / Self::CHUNK_CELLS].cells()[number % Self::CHUNK_CELLS]
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, number: u32) -> &mut T {
        let number = number as usize;
        &mut self.chunks[number / Self::CHUNK_CELLS].cells_mut()[number % Self::CHUNK_CELLS]
    }

    pub(crate) fn alloc(&mut self, cell: T) -> u32 {
        match self.free.pop() {
            Some(number) => {
                // Freed cells are scattered in memory, so prefetch one that a later allocation will
                // use.
                if let Some(&soon) =
                    self.free.len().checked_sub(FETCH_AHEAD).and_then(|ahead| self.free.get(ahead))
                {
                    self.prefetch(soon);
                }
                *self.get_mut(number) = cell;
                number
            }
            None => self.push(cell),
        }
    }

    /// Appends `cell` after the last allocated cell and returns its number. If the cell fills its
    /// chunk, the chunk is moved to a huge page, provided that the settings allow it.
    fn push(&mut self, cell: T) -> u32 {
        let number = self.len;
        let index = number as usize;
        assert!(
            index < CELLS_MAX,
            "a partition holds at most 2^31 cells of a kind; choose more partitions"
        );
        if index / Self::CHUNK_CELLS == self.chunks.len() {
            let chunk = if index < Self::CHUNK_CELLS {
                // The first chunk starts small, with only the unused cell 0.
                Chunk::Heap(vec![T::zeroed()])
            } else {
                self.whole_chunk(false)
            };
            self.chunks.push(chunk);
        }
        let huge_pages = self.huge_pages;
        let chunk = &mut self.chunks[index / Self::CHUNK_CELLS];
        match chunk {
            Chunk::Heap(cells) => {
                if cells.len() == EARLY_CELLS {
                    // Reserve the whole chunk now. Untouched memory costs nothing, whereas further
                    // doubling would leave holes in the heap.
                    cells.reserve_exact(Self::CHUNK_CELLS - EARLY_CELLS);
                }
                cells.push(cell);
            }
            Chunk::Mapped(_) => chunk.cells_mut()[index % Self::CHUNK_CELLS] = cell,
        }
        if (index + 1).is_multiple_of(Self::CHUNK_CELLS)
            && huge_pages
            && let Some(mapped) = Mapped::new(true)
        {
            let full = std::mem::replace(chunk, Chunk::Mapped(mapped));
            chunk.cells_mut().copy_from_slice(full.cells());
        }
        self.len += 1;
        number
    }

    fn whole_chunk(&self, is_huge: bool) -> Chunk<T> {
        match self.huge_pages.then(|| Mapped::new(is_huge)).flatten() {
            Some(mapped) => Chunk::Mapped(mapped),
            None => Chunk::Heap(Vec::with_capacity(Self::CHUNK_CELLS)),
        }
    }

    /// Frees the cell `number`. Nothing may refer to it any more.
    pub(crate) fn free(&mut self, number: u32) {
        self.free.push(number);
    }

    /// Allocates a run of [`RUN_CELLS`] consecutive cells, and returns the number of the first.
    pub(crate) fn alloc_run(&mut self) -> u32 {
        self.runs += 1;
        if let Some(run) = self.free_runs.pop() {
            return run;
        }
        // Make room for every run in the free list, so that freeing a run never allocates.
        self.free_runs.reserve(self.runs);
        // Align the run to a multiple of its length, so that it cannot straddle two chunks.
        while !(self.len as usize).is_multiple_of(RUN_CELLS) {
            let skipped = self.push(T::zeroed());
            self.free.push(skipped);
        }
        let run = self.len;
        for _ in 0..RUN_CELLS {
            self.push(T::zeroed());
        }
        run
    }

    pub(crate) fn free_run(&mut self, run: u32) {
        self.runs -= 1;
        self.free_runs.push(run);
    }

    pub(crate) fn for_each_mut(&mut self, change: impl FnMut(&mut T)) {
        self.chunks.iter_mut().flat_map(Chunk::cells_mut).take(self.len as usize).for_each(change);
    }

    #[inline]
    pub(crate) fn prefetch(&self, number: u32) {
        crate::prefetch::prefetch(self.get(number));
    }

    /// Counts the cells in use, not including those in runs.
    pub(crate) fn used(&self) -> usize {
        self.len as usize - 1 - self.free.len() - (self.runs + self.free_runs.len()) * RUN_CELLS
    }

    pub(crate) fn bytes(&self) -> usize {
        let chunk = |chunk: &Chunk<T>| match chunk {
            Chunk::Heap(cells) => cells.capacity() * size_of::<T>(),
            Chunk::Mapped(_) => CHUNK_BYTES,
        };
        self.chunks.iter().map(chunk).sum::<usize>()
            + (self.free.capacity() + self.free_runs.capacity()) * 4
    }
}

impl<T: Pod> Clone for Slab<T> {
    /// Copies all cells, keeping their numbers. A mapping cannot be cloned, so each mapped chunk is
    /// copied into a newly allocated chunk.
    fn clone(&self) -> Self {
        let mut clone = Self {
            chunks: Vec::with_capacity(self.chunks.len()),
            len: self.len,
            free: self.free.clone(),
            runs: self.runs,
            free_runs: self.free_runs.clone(),
            huge_pages: self.huge_pages,
        };
        for (index, chunk) in self.chunks.iter().enumerate() {
            let mut copy = match chunk {
                Chunk::Heap(cells) => Chunk::Heap(cells.clone()),
                Chunk::Mapped(_) => clone.whole_chunk(true),
            };
            match (&mut copy, chunk) {
                // The system refused to map memory for the copy, so the copy is on the heap. Copy
                // only the used cells, because the length of a heap chunk determines where its next
                // cell goes.
                (Chunk::Heap(cells), Chunk::Mapped(_)) => {
                    let used =
                        (self.len as usize - index * Self::CHUNK_CELLS).min(Self::CHUNK_CELLS);
                    cells.extend_from_slice(&chunk.cells()[..used]);
                }
                (Chunk::Mapped(_), _) => copy.cells_mut().copy_from_slice(chunk.cells()),
                (Chunk::Heap(_), Chunk::Heap(_)) => {}
            }
            clone.chunks.push(copy);
        }
        clone
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cell::NodeCell;

    fn filled(huge_pages: bool, count: u64) -> Slab<NodeCell> {
        let mut slab = Slab::new(huge_pages);
        for sum in 1..=count {
            assert_eq!(u64::from(slab.alloc(NodeCell::new(0, 0, sum))), sum);
        }
        slab
    }

    #[test]
    fn clones_grow_whatever_memory_they_get() {
        let chunk = Slab::<NodeCell>::CHUNK_CELLS as u64;
        for count in [chunk - 2, chunk - 1, chunk, 2 * chunk - 1, 2 * chunk, 2 * chunk + 5] {
            for (huge_pages, later) in [(true, true), (true, false), (false, true), (false, false)]
            {
                let mut slab = filled(huge_pages, count);
                // As if the system had no more mappings to give, or had some again.
                slab.huge_pages = later;
                let mut clone = slab.clone();
                for sum in count + 1..=2 * count {
                    assert_eq!(u64::from(clone.alloc(NodeCell::new(0, 0, sum))), sum);
                }
                for sum in 1..=2 * count {
                    assert_eq!(
                        clone.get(sum as u32).sum,
                        sum,
                        "{count} cells, huge pages {huge_pages}, {later}"
                    );
                }
                assert_eq!((slab.used(), clone.used()), (count as usize, 2 * count as usize));
            }
        }
    }
}
