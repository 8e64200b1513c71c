//! Proofs of an account, or of a value in an object's state, against a snapshot header.
//!
//! A header's state root S is the hash of the [`StateParts`], among them the roots of the account
//! trie and the object trie. So each proof consists of these parts and a path in one of the tries.
//!
//! The account trie is a Merkle sum trie. Each leaf's sum is the account's balance, so the root's
//! sum is all the money in the shard, its *supply*. The object trie holds no money, so its sums are
//! 0.

use super::state::{ACCOUNT_BYTES, Account, PARTS_BYTES, StateParts};
use crate::{
    Address, Amount, Bounded, Canonical, Digest, Domain, ShardAddress, SnapshotHeader, hash,
};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie_proof::{Key, PROOF_BYTES_MAX, Proof, Root};

/// The maximum size of a value in an object's state, in bytes.
pub const MAX_VALUE_BYTES: usize = 64 << 10;

/// The maximum size of an encoded account proof, in bytes.
pub const MAX_ACCOUNT_PROOF_BYTES: usize = PARTS_BYTES + 4 + PROOF_BYTES_MAX;

/// A proof of one account, or of its absence.
///
/// Decode untrusted bytes with the limit [`MAX_ACCOUNT_PROOF_BYTES`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct AccountProof {
    /// The parts that hash to the header's state root.
    pub parts: StateParts,
    /// The proof in the account trie, in its canonical encoding.
    pub trie: Bounded<u8, PROOF_BYTES_MAX>,
}

/// Why an account proof or an object proof is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AccountProofError {
    /// The account belongs to another shard, so its absence from the header's shard proves nothing.
    #[error("account belongs to another shard than the header's, {0}")]
    Shard(ShardAddress),
    /// The proof's parts do not hash to the header's state root.
    #[error("the proof's parts hash to {got}, the header's state is {want}")]
    State {
        /// Hash of the parts.
        got: Digest,
        /// The header's state root.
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
    /// The trie proof cannot be decoded.
    #[error("malformed trie proof")]
    Decode(#[from] smt_trie_proof::DecodeError),
    /// The trie proof does not lead to the account root.
    #[error("trie proof is refused")]
    Trie(#[from] smt_trie_proof::ProofError),
    /// The proven leaf is not an account whose balance equals the leaf's sum, or does not match the
    /// value that an object proof claims.
    #[error("the leaf is not what is shown")]
    Leaf,
}

/// The result of a valid account proof: the account's state at the header's epoch. The header
/// itself must be verified separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct VerifiedAccount {
    address: Address,
    account: Option<Account>,
}

impl VerifiedAccount {
    /// Returns the account's address.
    pub fn address(&self) -> Address {
        self.address
    }

    /// Returns the account, or `None` if the state has no account at this address.
    pub fn account(&self) -> Option<Account> {
        self.account
    }
}

impl AccountProof {
    /// Creates an account proof from the `parts` of a state and a `proof` from that state's account
    /// trie.
    #[must_use]
    pub fn new(parts: StateParts, proof: &Proof) -> AccountProof {
        // An encoding is at most PROOF_BYTES_MAX long, so nothing is cut off.
        AccountProof { parts, trie: Bounded::truncated(proof.encode()) }
    }

    /// Verifies the proof for `address` against a header that the caller trusts. This costs one
    /// hash per level of the trie.
    ///
    /// # Errors
    /// [`AccountProofError`] for the first check that fails.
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
        let proven = Proof::decode(&self.trie)?.verify(&root, &address.0)?;
        let account = match (proven.value(), proven.sum()) {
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

/// The maximum size of an encoded object proof, in bytes.
pub const MAX_OBJECT_PROOF_BYTES: usize =
    PARTS_BYTES + 1 + 4 + MAX_VALUE_BYTES + 4 + PROOF_BYTES_MAX;

/// A proof of one value in an object's state, or of its absence.
///
/// Decode untrusted bytes with the limit [`MAX_OBJECT_PROOF_BYTES`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ObjectProof {
    /// The parts that hash to the header's state root.
    pub parts: StateParts,
    /// The claimed value, or `None` if the key is claimed to be absent.
    pub value: Option<Bounded<u8, MAX_VALUE_BYTES>>,
    /// The proof in the object trie, in its canonical encoding.
    pub trie: Bounded<u8, PROOF_BYTES_MAX>,
}

impl ObjectProof {
    /// Creates an object proof from the `parts` of a state and a `proof` from that state's object
    /// trie. `value` is the proven value, or `None` for a proof of absence.
    #[must_use]
    pub fn new(parts: StateParts, value: Option<Vec<u8>>, proof: &Proof) -> ObjectProof {
        // The value and the proof are both within their bounds, so nothing is cut off.
        ObjectProof {
            parts,
            value: value.map(Bounded::truncated),
            trie: Bounded::truncated(proof.encode()),
        }
    }

    /// Verifies the proof against a header that the caller trusts, and returns the value at `key`
    /// in the state of `object`, or `None` if there is none. This costs one hash per level of the
    /// trie.
    ///
    /// # Errors
    /// [`AccountProofError`] for the first check that fails.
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
        let proven = Proof::decode(&self.trie)?.verify(&root, &trie_key(object, key))?;
        let value = self.value.as_deref();
        if proven.value().map(<[u8]>::to_vec) == value.map(|value| value_digest(value).0.to_vec()) {
            Ok(value)
        } else {
            Err(AccountProofError::Leaf)
        }
    }
}

/// Returns the key in the object trie under which `object` stores the value of `key`.
#[must_use]
pub fn trie_key(object: &Address, key: &[u8]) -> Key {
    row_key(&[&object.0[..], key].concat())
}

/// Returns the key in the object trie for `full`, which is an object's address followed by a key of
/// its state.
#[must_use]
pub fn row_key(full: &[u8]) -> Key {
    hash::hash(Domain::ObjectKey, full).0
}

/// Returns the hash that the object trie stores in place of `value`.
#[must_use]
pub fn value_digest(value: &[u8]) -> Digest {
    hash::hash(Domain::ObjectValue, value)
}
