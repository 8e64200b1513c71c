//! Statistics on this replica's payments and operations in the last few minutes, for the RPC method
//! `smt_getActivity`. The data is kept in memory only, and is not part of the protocol.
//!
//! Payments and operations have separate locks, so the core thread never waits for the thread that
//! runs programs.

mod operations;
mod payments;
mod steps;

pub use operations::{OperationStep, RanOperation, RecentOperations};
pub use payments::{FinalPayment, PaymentStep, RecentPayments};
pub use steps::{STEP_US, step_starts};

use std::sync::{Mutex, MutexGuard, PoisonError};

/// The recent payments and operations of a replica.
#[derive(Debug, Default)]
pub struct Recent {
    payments: Mutex<RecentPayments>,
    operations: Mutex<RecentOperations>,
}

impl Recent {
    /// Locks the recent payments. The core thread needs this lock too, so callers should only copy
    /// data while they hold it.
    pub fn payments(&self) -> MutexGuard<'_, RecentPayments> {
        self.payments.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks the recent operations.
    pub fn operations(&self) -> MutexGuard<'_, RecentOperations> {
        self.operations.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
