//! An account as the ledger keeps it in its trie.

use smt_trie::Leaf;
use smt_types::Canonical;
pub(crate) use smt_types::proof::{ACCOUNT_BYTES, Account, StateParts};

/// The account's leaf in the trie.
pub(crate) fn leaf_of(account: &Account) -> Leaf {
    Leaf { value: account.to_bytes(), sum: account.balance.0 }
}
