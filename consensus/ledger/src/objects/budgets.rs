//! The rates of the shard's buckets. Once its operators have changed them, they are in a row under
//! the address of zeros, with the key `r`.

use super::state::{Bytes, States, decode, ledger_key};
use smt_types::{Budgets, Limits};

pub(super) fn key() -> Bytes {
    ledger_key(b'r', &[])
}

/// The budgets in `states`, on a network whose genesis has these limits.
pub(super) fn get(states: &States, genesis: &Limits) -> Budgets {
    states.get(&key()).and_then(decode).unwrap_or_else(|| genesis.budgets())
}
