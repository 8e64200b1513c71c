//! Stores the shard's budgets, which are the fuel and bytes that all its objects may use per
//! second.
//!
//! The genesis sets the initial budgets. If the node operators change them, the new budgets are
//! stored in [`States`]. Their key is the all-zero address, followed by `r`.

use super::state::{Bytes, States, decode, ledger_key};
use smt_types::{Budgets, Limits};

pub(super) fn key() -> Bytes {
    ledger_key(b'r', &[])
}

pub(super) fn get(states: &States, genesis: &Limits) -> Budgets {
    states.get(&key()).and_then(decode).unwrap_or_else(|| genesis.budgets())
}
