//! The light client's errors for a [path](crate::path) and its [link](mod@crate::link).

use crate::read::Malformed;

/// The reason why a path is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PathError {
    /// The path cannot be decoded.
    #[error("the path is {0}")]
    Malformed(#[from] Malformed),
    /// The header is not part of the proven global cut.
    #[error("the header does not lead to the proven root")]
    Root,
    /// The account, the payer or the object lives in another shard, so this shard's state proves
    /// nothing about it.
    #[error("the account or object lives in another shard than the header's")]
    Shard,
    /// The roots in the path do not hash to the header's state root.
    #[error("the roots do not hash to the state in the header")]
    State,
    /// The trie proof is invalid. For an account, this includes a trie whose sum is not the
    /// header's supply.
    #[error("the trie's proof does not lead to the root in the shard's state")]
    Trie,
    /// The sums on the way to the account do not add up to the shard's supply.
    #[error("the path does not show that balances add up to the shard's supply")]
    Sums,
    /// The payment belongs to another network, or its payer has not signed it.
    #[error("the payer has not signed this payment for this network")]
    Signature,
    /// The payment is not among the payments of its epoch, or that epoch's payments are not in the
    /// shard's history.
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
