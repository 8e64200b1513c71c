//! What this replica has done in the last minutes, for `smt_getActivity`. It is in memory only, and
//! no part of the protocol.
//!
//! Payments and operations have a lock each, so the core's thread never waits for the thread that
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
    /// The core's thread needs this lock, so readers only copy under it.
    pub fn payments(&self) -> MutexGuard<'_, RecentPayments> {
        self.payments.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The thread that runs programs needs this lock.
    pub fn operations(&self) -> MutexGuard<'_, RecentOperations> {
        self.operations.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
