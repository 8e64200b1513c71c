//! Stores the shard's budgets, which are the fuel and bytes that all its objects may use per
//! second.
//!
//! The genesis sets the initial budgets. If the node operators change them, the new budgets are
//! stored in `States`, the key-value map with the state of all objects. Their key is the all-zero
//! address, which is reserved for the ledger's own data, followed by `r`.

use super::state::{Bytes, States, decode, ledger_key};
use smt_types::{Budgets, Limits};

/// Returns the key under which changed budgets are stored.
pub(super) fn key() -> Bytes {
    ledger_key(b'r', &[])
}

/// Returns the budgets stored in `states`, or those of the genesis if they were never changed.
pub(super) fn get(states: &States, genesis: &Limits) -> Budgets {
    states.get(&key()).and_then(decode).unwrap_or_else(|| genesis.budgets())
}
