//! The errors of building or loading a shard's ledger.

use smt_types::ShardAddress;
use smt_types::genesis::GenesisError;

/// Why a ledger cannot be built from a genesis or from a store.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LedgerError {
    /// The genesis is inconsistent.
    #[error("genesis is refused")]
    Genesis(#[from] GenesisError),
    /// The committees are not one per shard, in shard order.
    #[error("committee {index} is not that of shard {want}")]
    Committee {
        /// Index in the list.
        index: usize,
        /// The shard whose committee belongs there.
        want: ShardAddress,
    },
    /// The accounts cannot form one trie, because one belongs to another shard or occurs twice, or
    /// because they hold more than 2^64 − 1 base units together.
    #[error("accounts of shard {shard} do not fit its trie")]
    Accounts {
        /// The shard.
        shard: ShardAddress,
        /// The trie's error.
        #[source]
        source: smt_trie::UpdateError,
    },
    /// The store holds no cut at all.
    #[error("the store holds no ledger")]
    Empty,
    /// The store belongs to another shard.
    #[error("the store holds the ledger of shard {got}, not of {want}")]
    Shard {
        /// The shard that the store belongs to.
        got: ShardAddress,
        /// The shard that was requested.
        want: ShardAddress,
    },
    /// A record does not fit the other records of the store.
    #[error("damaged {kind} record in the ledger's store")]
    Record {
        /// The kind of record that was expected.
        kind: &'static str,
    },
}
