//! Limits the memory and the function table of a running WebAssembly module.

use super::structure::{ELEMENTS_MAX, PAGES_MAX};
use wasmi::ResourceLimiter;
use wasmi::errors::{LimiterError, MemoryError, TableError};

/// Enforces the limits, and records whether the machine has run out of memory.
///
/// A module's memory can fail to grow for two reasons. Exceeding a limit happens alike on every
/// replica, but a failed allocation happens only on this machine. By default, the engine would
/// return −1 to the module in both cases, and replicas could then diverge.
#[derive(Default)]
pub(super) struct Limiter {
    /// Whether the machine has failed to allocate memory that the limits allow.
    pub(super) is_exhausted: bool,
}

impl Limiter {
    fn failed(&mut self, is_exhausted: bool) -> Result<(), LimiterError> {
        self.is_exhausted |= is_exhausted;
        if is_exhausted { Err(LimiterError::ResourceLimiterDeniedAllocation) } else { Ok(()) }
    }
}

impl ResourceLimiter for Limiter {
    fn memory_growing(
        &mut self,
        _: usize,
        bytes: usize,
        _: Option<usize>,
    ) -> Result<bool, LimiterError> {
        Ok(bytes <= (PAGES_MAX as usize) << 16)
    }

    fn table_growing(
        &mut self,
        _: usize,
        entries: usize,
        _: Option<usize>,
    ) -> Result<bool, LimiterError> {
        Ok(entries <= ELEMENTS_MAX as usize)
    }

    fn memory_grow_failed(&mut self, error: &MemoryError) -> Result<(), LimiterError> {
        self.failed(matches!(error, MemoryError::OutOfSystemMemory))
    }

    fn table_grow_failed(&mut self, error: &TableError) -> Result<(), LimiterError> {
        self.failed(matches!(error, TableError::OutOfSystemMemory))
    }

    fn instances(&self) -> usize {
        1
    }

    fn tables(&self) -> usize {
        1
    }

    fn memories(&self) -> usize {
        1
    }
}
