//! The global allocator of a program that is compiled to a WebAssembly module.
//!
//! It is a bump allocator, which never frees memory. That is enough because an instance of the
//! module lives for only one call, and it saves code and fuel.

use core::alloc::{GlobalAlloc, Layout};
use core::arch::wasm32::{memory_grow, memory_size};
use core::cell::Cell;

/// The size of a page of WebAssembly memory, in bytes.
const PAGE: usize = 64 * 1024;

unsafe extern "C" {
    /// The linker puts this symbol where the module's own data ends.
    static __heap_base: u8;
}

struct Allocator {
    /// The address of the first free byte, or 0 before the first allocation.
    free: Cell<usize>,
}

// SAFETY: a module has one thread.
unsafe impl Sync for Allocator {}

#[global_allocator]
static ALLOCATOR: Allocator = Allocator { free: Cell::new(0) };

// SAFETY: a new block starts at or after `free`, and no live block extends beyond `free`, so blocks
// never overlap. `take_until` ensures that the memory is large enough for them.
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let free =
            if self.free.get() == 0 { &raw const __heap_base as usize } else { self.free.get() };
        let start = free.next_multiple_of(layout.align());
        self.take_until(start.saturating_add(layout.size()));
        start as *mut u8
    }

    unsafe fn dealloc(&self, _: *mut u8, _: Layout) {}

    /// Resizes the most recent block in place, and copies any other block.
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        if block as usize + layout.size() == self.free.get() {
            self.take_until((block as usize).saturating_add(size));
            return block;
        }
        // SAFETY: the caller upholds the contract of `realloc`, which includes that of `alloc`.
        unsafe {
            let new = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
            new.copy_from_nonoverlapping(block, layout.size().min(size));
            new
        }
    }
}

impl Allocator {
    /// Marks the memory up to `end` as used, growing it if necessary. Aborts the call if the host
    /// grants no more memory.
    fn take_until(&self, end: usize) {
        let missing = end.div_ceil(PAGE).saturating_sub(memory_size::<0>());
        if missing > 0 && memory_grow::<0>(missing) == usize::MAX {
            crate::host::panicked("out of memory: does the call load a whole map or list?");
        }
        self.free.set(end);
    }
}
