//! An account, or its absence, in a shard's state.
//!
//! Bytes: address (32), the account trie's proof (length u16, then the proof), and to the end the
//! way there with the sums of all siblings, both in their own encoding (smt-trie-proof). So a
//! committee cannot show more money than its shard has, to however many people: what is shown of
//! its accounts adds up to its header's supply at most.

use crate::path_error::PathError;
use crate::read::{Malformed, Rest};
use crate::shard::State;
use smt_trie_proof::{Proof, Root, verify_sums};

/// What a path has shown of an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct Account {
    /// BLAKE3 of the owner's key.
    pub address: [u8; 32],
    /// Epoch of the shard's header.
    pub epoch: u64,
    /// Balance in base units and next seq; none for an address that was never paid.
    pub entry: Option<(u64, u64)>,
}

impl Account {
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
