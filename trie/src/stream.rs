//! Non-temporal writes, which bypass the processor's caches. They are for data that is read much
//! later or never.
//!
//! When a batch changes a node, the trie saves the node's old content in a log, so that old
//! versions stay readable. That doubles the data that is written. With ordinary writes, the log
//! would evict data from the caches that the update needs next.

/// A guard that makes the results of [`write`] visible when it is dropped.
///
/// Hold the guard during all such writes, along with exclusive access to the target memory. That
/// memory must not be read until the guard has been dropped.
#[derive(Debug)]
pub(crate) struct Stream(());

impl Stream {
    pub(crate) fn open() -> Self {
        Self(())
    }
}

impl Drop for Stream {
    /// Issues a store fence, because non-temporal writes are not ordered with other writes. After
    /// the fence, all threads see the written data. This also runs during unwinding.
    #[inline]
    #[allow(unsafe_code, reason = "the fence that has to follow `write`")]
    fn drop(&mut self) {
        #[cfg(target_arch = "x86_64")]
        // SAFETY: SSE is part of every x86-64 processor; a fence touches no memory.
        unsafe {
            std::arch::x86_64::_mm_sfence();
        }
    }
}

/// Copies `cell`, a node of the trie, to `to`. On x86-64 the write bypasses the caches.
///
/// The caller must hold a [`Stream`], and must drop it before `to` is read or written again.
#[inline]
#[allow(unsafe_code, reason = "the compiler has no other way to write past the caches")]
pub(crate) fn write<T: bytemuck::Pod>(to: &mut T, cell: &T) {
    #[cfg(target_arch = "x86_64")]
    {
        use std::arch::x86_64::{__m128i, _mm_load_si128, _mm_stream_si128};
        const LANE: usize = size_of::<__m128i>();
        const { assert!(size_of::<T>().is_multiple_of(LANE) && align_of::<T>() >= LANE) };
        let (to, from) =
            (std::ptr::from_mut(to).cast::<__m128i>(), std::ptr::from_ref(cell).cast::<__m128i>());
        for lane in 0..const { size_of::<T>() / LANE } {
            // SAFETY: SSE2 is part of every x86-64 processor. Both pointers come from references to
            // a `T`, whose size is a whole number of 16-byte lanes and which is aligned like a lane
            // (both asserted above). Any bytes are a valid `T`, because it is `Pod`. `Stream`
            // fences before anything else accesses the target.
            unsafe {
                _mm_stream_si128(to.add(lane), _mm_load_si128(from.add(lane)));
            }
        }
    }
    #[cfg(not(target_arch = "x86_64"))]
    {
        *to = *cell;
    }
}
