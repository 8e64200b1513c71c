//! Payments and shared objects of smt-node. Calls block, and threads may share everything but an iterator.
//!
//! `smt-node object client --language rust` writes the typed client of a program, which stands on this crate.

mod connection;
mod data;
mod error;
mod key;
mod object;
mod socket;
mod wallet;

pub use ciborium::Value as Cbor;
pub use connection::{Connection, Network};
pub use data::{Bytes, Data, fields};
pub use error::{Error, Result};
pub use key::{Address, Key, Prefix};
pub use object::{Answer, Operation, SharedObject};
pub use wallet::{Payment, Stage, Wallet};

/// What the locks of this crate guard is valid at every step, so a panic of another thread does not matter.
fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
