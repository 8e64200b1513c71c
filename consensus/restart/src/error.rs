//! The errors of a restart.

use smt_ledger::LedgerError;
use smt_ledger::objects::TooMuchGas;
use smt_types::{Digest, Epoch, ShardAddress};

/// Why a network cannot be continued. The messages tell the operators what they can do about it.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RestartError {
    /// A store lacks the header of its newest cut, which has this epoch.
    #[error(
        "the store is damaged: it lacks the header of its newest cut, which is that of epoch {0}"
    )]
    Store(Epoch),
    /// An export contradicts itself or the genesis.
    #[error("the export {name} is damaged or forged, so leave it out: {why}")]
    Export {
        /// The name of its file.
        name: String,
        /// What is wrong with it.
        why: String,
    },
    /// A shard has no export.
    #[error(
        "there is no export of shard {0}. The store of any replica or follower will do, and so \
         will one that `smt-node db import` has made from a backup"
    )]
    NoExport(ShardAddress),
    /// None of a shard's exported states has enough signatures.
    #[error(
        "too few seats have signed the exported states of shard {0} to rule out a lie. Add the \
         export of another store, such as a follower's or one that `smt-node db import` has \
         made from a backup"
    )]
    Unproven(ShardAddress),
    /// The exports do not prove which state of some shards was the last. The text has a paragraph
    /// for each such shard.
    #[error(
        "the exports leave doubt about where these shards have ended:{0}\nAdd more exports if \
         there are any. Otherwise choose the header from which each of these shards goes on, and \
         list them as `headers = [\"HEADER\"]` in the table [restart]"
    )]
    Undecided(String),
    /// The operators have chosen a header that belongs to no proven state, or two headers for one
    /// shard.
    #[error(
        "restart.headers names {0}, but it must name a header that the build has offered, and at \
         most one for each shard. Remove it to see them"
    )]
    Header(Digest),
    /// Two shards have signed their final headers, and the exports lack credits between them.
    #[error(
        "no export has the last credits from shard {0} to shard {1}. Add the export of another \
         store of shard {0}"
    )]
    Credits(ShardAddress, ShardAddress),
    /// Money does not add up. The text lists the discrepancies.
    #[error(
        "the exports do not explain all money:{discrepancies}\nMore exports, receipts or archives may \
         explain it, and so may exports that are made with --all-credits. Otherwise decide who \
         bears it: add `adjustments = {{ ADDRESS = AMOUNT }}` to the table [restart], with \
         amounts that add up to {missing}{proposal}"
    )]
    Unsettled {
        /// The discrepancies, one per line.
        discrepancies: String,
        /// The old network's money supply minus the sum of all balances.
        missing: i128,
        /// A sentence with the adjustments that would debit the payers of lost payments, if any.
        proposal: String,
    },
    /// The adjustments do more than settle the discrepancies.
    #[error("restart.adjustments may only settle what the exports do not explain, and {0}")]
    Adjustments(String),
    /// An account's balance would be negative or too large.
    #[error("the account {0} would have a balance of {1}: correct restart.adjustments")]
    Balance(String, i128),
    /// The new network differs from the old one in a way that a restart does not allow.
    #[error("the new network cannot continue the old one: {0}")]
    Successor(String),
    /// A gas balance would overflow at the new fee.
    #[error(transparent)]
    Gas(#[from] TooMuchGas),
    /// A ledger cannot be read or built.
    #[error(transparent)]
    Ledger(#[from] LedgerError),
}
