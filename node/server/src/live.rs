//! The tables behind live queries. They know neither the replica nor the network; [`methods`](crate::methods) feeds them.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`cache`] | recent answers of getters, for reads and watches alike |
//! | [`watches`] | the watchers of each getter and its arguments |
//! | [`wakeups`] | who waits for a change of which keys |

pub(crate) mod cache;
pub(crate) mod wakeups;
pub(crate) mod watches;

use smt_types::Address;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// A call of a getter.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct Query {
    pub(crate) object: Address,
    pub(crate) method: u32,
    pub(crate) arguments: Vec<u8>,
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
