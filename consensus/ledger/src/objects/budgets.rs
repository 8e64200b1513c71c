//! Stores the shard's budgets, which are the fuel and bytes that all its objects may use per
//! second.
//!
//! The genesis sets the initial budgets. Once the node operators change them, they are kept in a
//! row under the all-zero address, with the key `r`.

use super::state::{Bytes, States, decode, ledger_key};
use smt_types::{Budgets, Limits};

pub(super) fn key() -> Bytes {
    ledger_key(b'r', &[])
}

/// Returns the budgets stored in `states`, or those of the genesis if they were never changed.
pub(super) fn get(states: &States, genesis: &Limits) -> Budgets {
    states.get(&key()).and_then(decode).unwrap_or_else(|| genesis.budgets())
}
