//! An account, or a value of an object's state, shown against a snapshot header.

use super::state::{ACCOUNT_BYTES, Account, PARTS_BYTES, StateParts};
use crate::{
    Address, Amount, Bounded, Canonical, Digest, Domain, ShardAddress, SnapshotHeader, hash,
};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie_proof::{Key, PROOF_BYTES_MAX, Proof, Root};

/// Longest value of an object's state, in bytes.
pub const MAX_VALUE_BYTES: usize = 64 << 10;

/// Longest canonical account proof, in bytes.
pub const MAX_ACCOUNT_PROOF_BYTES: usize = PARTS_BYTES + 4 + PROOF_BYTES_MAX;

/// The parts of S with a trie proof of one account, or of its absence.
///
/// Decode foreign bytes with [`MAX_ACCOUNT_PROOF_BYTES`]. It answers nothing by itself:
/// [`AccountProof::verify`] does.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct AccountProof {
    /// What S is the hash of.
    pub parts: StateParts,
    /// The trie's proof, in its one encoding.
    pub trie: Bounded<u8, PROOF_BYTES_MAX>,
}

/// Why an account proof is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AccountProofError {
    /// The account lives in another shard, so its absence in this one says nothing.
    #[error("account belongs to another shard than the header's, {0}")]
    Shard(ShardAddress),
    /// The parts are not those of the header.
    #[error("the proof's parts hash to {got}, the header's state is {want}")]
    State {
        /// Hash of the parts.
        got: Digest,
        /// The header's S.
        want: Digest,
    },
    /// The account trie's sum is not the header's supply.
    #[error("the account trie holds {got}, the header says {want}")]
    Supply {
        /// The trie's sum.
        got: Amount,
        /// The header's supply.
        want: Amount,
    },
    /// The trie proof is no proof.
    #[error("malformed trie proof")]
    Decode(#[from] smt_trie_proof::DecodeError),
    /// The trie proof does not lead to the account root.
    #[error("trie proof is refused")]
    Trie(#[from] smt_trie_proof::ProofError),
    /// The leaf is not an account with its balance as sum, or not the value shown.
    #[error("the leaf is not what is shown")]
    Leaf,
}

/// What a proof has shown: the account's state at the header's epoch. The header itself is checked
/// apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct VerifiedAccount {
    address: Address,
    account: Option<Account>,
}

impl VerifiedAccount {
    /// Whose account.
    pub fn address(&self) -> Address {
        self.address
    }

    /// The account, or `None` if the address had never been paid.
    pub fn account(&self) -> Option<Account> {
        self.account
    }
}

impl AccountProof {
    /// Wraps a proof in the account trie of the state with these parts.
    #[must_use]
    pub fn new(parts: StateParts, proof: &Proof) -> AccountProof {
        // An encoding is at most PROOF_BYTES_MAX long, so nothing is cut off.
        AccountProof { parts, trie: Bounded::truncated(proof.encode()) }
    }

    /// Checks the proof for `address` against a header the caller trusts. Cost: one hash a trie
    /// level.
    ///
    /// # Errors
    /// [`AccountProofError`] naming the first fault.
    pub fn verify(
        &self,
        header: &SnapshotHeader,
        address: &Address,
    ) -> Result<VerifiedAccount, AccountProofError> {
        if !header.shard.contains(address) {
            return Err(AccountProofError::Shard(header.shard));
        }
        let (got, want) = (self.parts.digest(), header.state);
        if got != want {
            return Err(AccountProofError::State { got, want });
        }
        let (got, want) = (self.parts.supply, header.supply);
        if got != want {
            return Err(AccountProofError::Supply { got, want });
        }
        let root = Root { hash: self.parts.accounts.0, sum: self.parts.supply.0 };
        let shown = Proof::decode(&self.trie)?.verify(&root, &address.0)?;
        let account = match (shown.value(), shown.sum()) {
            (Some(value), Some(sum)) => {
                let account = Account::from_bytes(value, ACCOUNT_BYTES)
                    .map_err(|_| AccountProofError::Leaf)?;
                if account.balance != Amount(sum) {
                    return Err(AccountProofError::Leaf);
                }
                Some(account)
            }
            _ => None,
        };
        Ok(VerifiedAccount { address: *address, account })
    }
}

/// Longest canonical object proof, in bytes.
pub const MAX_OBJECT_PROOF_BYTES: usize =
    PARTS_BYTES + 1 + 4 + MAX_VALUE_BYTES + 4 + PROOF_BYTES_MAX;

/// The parts of S with a piece of an object's state, or its absence.
///
/// Decode foreign bytes with [`MAX_OBJECT_PROOF_BYTES`]. It answers nothing by itself:
/// [`ObjectProof::verify`] does.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ObjectProof {
    /// What S is the hash of.
    pub parts: StateParts,
    /// The value.
    pub value: Option<Bounded<u8, MAX_VALUE_BYTES>>,
    /// The trie's proof, in its one encoding.
    pub trie: Bounded<u8, PROOF_BYTES_MAX>,
}

impl ObjectProof {
    /// Wraps a proof in the object trie of the state with these parts.
    #[must_use]
    pub fn new(parts: StateParts, value: Option<Vec<u8>>, proof: &Proof) -> ObjectProof {
        // Neither is longer than its bound, so nothing is cut off.
        ObjectProof {
            parts,
            value: value.map(Bounded::truncated),
            trie: Bounded::truncated(proof.encode()),
        }
    }

    /// The value at `key` of an object's state, by a header that the caller trusts. Cost: one hash
    /// a trie level.
    ///
    /// # Errors
    /// [`AccountProofError`] naming the first fault.
    pub fn verify(
        &self,
        header: &SnapshotHeader,
        object: &Address,
        key: &[u8],
    ) -> Result<Option<&[u8]>, AccountProofError> {
        if !header.shard.contains(object) {
            return Err(AccountProofError::Shard(header.shard));
        }
        let (got, want) = (self.parts.digest(), header.state);
        if got != want {
            return Err(AccountProofError::State { got, want });
        }
        let root = Root { hash: self.parts.objects.0, sum: 0 };
        let shown = Proof::decode(&self.trie)?.verify(&root, &trie_key(object, key))?;
        let value = self.value.as_deref();
        if shown.value().map(<[u8]>::to_vec) == value.map(|value| value_digest(value).0.to_vec()) {
            Ok(value)
        } else {
            Err(AccountProofError::Leaf)
        }
    }
}

/// Key of a piece of state in the object trie.
#[must_use]
pub fn trie_key(object: &Address, key: &[u8]) -> Key {
    row_key(&[&object.0[..], key].concat())
}

/// The same for `full`: object ‖ key.
#[must_use]
pub fn row_key(full: &[u8]) -> Key {
    hash::hash(Domain::ObjectKey, full).0
}

/// What stands for a value in the object trie.
#[must_use]
pub fn value_digest(value: &[u8]) -> Digest {
    hash::hash(Domain::ObjectValue, value)
}
