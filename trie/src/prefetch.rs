//! Asks the processor to load memory into its cache ahead of use. The trie's nodes are scattered in
//! memory, so updates and proofs prefetch the nodes that they will visit next. On processors other
//! than x86-64, these functions do nothing.

const LINE: usize = 64;

/// Prefetches the cache line at `offset` bytes into `cell`. This never faults and affects only
/// timing.
#[inline]
#[allow(
    unsafe_code,
    reason = "the intrinsic takes a raw pointer; a prefetch of any address is harmless"
)]
fn prefetch_line<T>(cell: &T, offset: usize) {
    #[cfg(target_arch = "x86_64")]
    {
        use std::arch::x86_64::{_MM_HINT_T0, _mm_prefetch};
        let line = std::ptr::from_ref(cell).cast::<i8>().wrapping_add(offset);
        // SAFETY: SSE is part of every x86-64 processor, and prefetching does not access memory.
        unsafe {
            _mm_prefetch::<_MM_HINT_T0>(line);
        }
    }
    #[cfg(not(target_arch = "x86_64"))]
    let _ = (cell, offset);
}

/// Prefetches the first cache line of `cell`, and also the second if the type's size and alignment
/// allow it to extend beyond one line.
#[inline]
pub(crate) fn prefetch<T>(cell: &T) {
    prefetch_line(cell, 0);
    if size_of::<T>() > align_of::<T>().min(LINE) {
        prefetch_line(cell, LINE);
    }
}
