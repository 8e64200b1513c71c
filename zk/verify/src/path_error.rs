//! Why a path is refused.

use crate::read::Malformed;

/// Why what a path says is not in the proven state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PathError {
    /// The bytes.
    #[error("the path is {0}")]
    Malformed(#[from] Malformed),
    /// The header is not in the cut.
    #[error("the header does not lead to the proven root")]
    Root,
    /// The account, the payer or the object lives in another shard, so this one says nothing about
    /// it.
    #[error("the account or object lives in another shard than the header's")]
    Shard,
    /// The roots are not those of the header.
    #[error("the roots do not hash to the state in the header")]
    State,
    /// The trie's proof; of accounts, also if its sum is not the header's supply.
    #[error("the trie's proof does not lead to the root in the shard's state")]
    Trie,
    /// Balances do not add up to the supply on the way to the account.
    #[error("the path does not show that balances add up to the shard's supply")]
    Sums,
    /// Another network's payment, or the payer has not signed it.
    #[error("the payer has not signed this payment for this network")]
    Signature,
    /// The payment is not among those of its epoch, or these are not in the shard's history.
    #[error("the payment is not in the shard's history")]
    History,
    /// The link's consistency proof does not end at the shard's history.
    #[error("the link does not lead to the shard's history")]
    Consistency,
    /// A hand-over in the link lacks a quorum, or the hand-overs do not lead to the header's
    /// committee.
    #[error(
        "the link's hand-overs are not signed by their committees, or do not lead to the header's \
         committee"
    )]
    HandOver,
}
