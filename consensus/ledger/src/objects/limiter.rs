//! Bounds the memory and the table of a running module.

use super::structure::{ELEMENTS_MAX, PAGES_MAX};
use wasmi::ResourceLimiter;
use wasmi::errors::{LimiterError, MemoryError, TableError};

/// Tells growth beyond a limit, which fails on every replica, from a failed allocation, which does
/// not. Left to itself, the engine would give the module −1 for both.
#[derive(Default)]
pub(super) struct Limiter {
    /// The machine had no memory for what the limits allow.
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
