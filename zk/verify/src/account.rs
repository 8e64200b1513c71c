//! Verifies an account's balance, or the account's absence, for the light client.
//!
//! This is the last part of a [path](crate::path).
//!
//! The bytes are, in this order:
//!
//! - the address (32);
//! - the proof in the account trie (length u16, then the proof);
//! - in all remaining bytes, a proof of the sums of all siblings on the way to the account.
//!
//! Both proofs are in the encoding of smt-trie-proof.
//!
//! Each node of the trie holds the sum of the balances below it, and the root's sum is the shard's
//! supply. Checking these sums keeps a dishonest committee from proving more money than its shard
//! has: all balances that clients verify under one header add up to at most that header's supply.

use crate::path_error::PathError;
use crate::read::{Malformed, Rest};
use crate::shard::State;
use smt_trie_proof::{Proof, Root, verify_sums};

/// The state of an account, as a verified path proves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct Account {
    /// The account's address, which is the BLAKE3 hash of the owner's key.
    pub address: [u8; 32],
    /// The epoch of the shard's header that the path goes through.
    pub epoch: u64,
    /// The balance in base units and the next seq, or `None` if the address has never been paid.
    pub entry: Option<(u64, u64)>,
}

impl Account {
    /// Decodes an address and its two proofs from `rest`, and verifies them against the shard's
    /// `state`. The address must belong to this shard, because any other shard could prove it
    /// absent.
    pub(crate) fn verify(state: &State, mut rest: Rest<'_>) -> Result<Account, PathError> {
        let address: [u8; 32] = rest.array()?;
        if !state.contains(&address) {
            return Err(PathError::Shard);
        }
        let root = Root { hash: state.accounts, sum: state.header.supply };
        let length = usize::from(rest.u16()?);
        let proof = Proof::decode(rest.take(length)?).map_err(|_| Malformed("no trie proof"))?;
        let shown = proof.verify(&root, &address).map_err(|_| PathError::Trie)?;
        verify_sums(rest.0, &root, &address).map_err(|_| PathError::Sums)?;
        let entry = match (shown.value(), shown.sum()) {
            (Some(value), Some(sum)) => {
                let mut value = Rest(value);
                let entry = (value.u64()?, value.u64()?);
                value.end()?;
                // The balance must be the amount that the leaf contributes to the trie's sums.
                if entry.0 != sum {
                    return Err(Malformed("the leaf is no account").into());
                }
                Some(entry)
            }
            _ => None,
        };
        Ok(Account { address, epoch: state.header.epoch, entry })
    }
}
