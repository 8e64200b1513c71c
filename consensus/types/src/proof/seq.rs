//! Proofs of how a [`Slot`] was settled, against a snapshot header. With such a proof, a payer
//! learns for certain which payment, if any, has used its seq.
//!
//! A header's state commits to the shard's history, which has one entry per epoch. Each entry
//! commits to that epoch's transaction trie, which has a leaf for every slot that the epoch
//! settled.

use super::state::{PARTS_BYTES, StateParts};
use crate::{
    Bounded, Canonical, Digest, Domain, Epoch, PaymentId, ShardAddress, Slot, SnapshotHeader, hash,
};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie_proof::{HISTORY_PROOF_BYTES_MAX, InclusionProof, Key, PROOF_BYTES_MAX, Proof, Root};

/// How a slot was settled. The canonical bytes of this type are the slot's value in the transaction
/// trie.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Fate {
    /// The payment with this id was applied. Tag 0.
    Payment(PaymentId),
    /// The slot was skipped without a payment. Tag 1.
    Void,
}

/// Proves how a slot was settled to a verifier that knows the history's commitment.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SlotProof {
    /// The epoch whose cut settled the slot.
    pub epoch: Epoch,
    /// The number of transactions in that epoch.
    pub count: u32,
    /// The root hash of that epoch's transaction trie.
    pub transactions: Digest,
    /// The proof of the epoch's entry in the history, in its canonical encoding.
    pub history: Bounded<u8, HISTORY_PROOF_BYTES_MAX>,
    /// The proof of the slot in the transaction trie, in its canonical encoding.
    pub trie: Bounded<u8, PROOF_BYTES_MAX>,
}

/// Why a slot proof is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SlotProofError {
    /// The payer lives in another shard.
    #[error("the payer belongs to another shard than the header's, {0}")]
    Shard(ShardAddress),
    /// The proof's parts do not hash to the header's state root.
    #[error("the proof's parts are not those of the header's state")]
    State,
    /// The epoch's transactions are not in the history.
    #[error("the proof does not lead to the shard's history")]
    History,
    /// The slot or record is not in the epoch's transaction trie.
    #[error("the proof does not lead from the slot or record to the transactions of its epoch")]
    Slot,
}

impl SlotProof {
    /// Verifies the proof and returns how `slot` was settled. `commitment` is the history's
    /// commitment after the cut of epoch `newest`.
    ///
    /// # Errors
    /// [`SlotProofError::History`], [`SlotProofError::Slot`].
    pub fn verify(
        &self,
        commitment: &Digest,
        newest: Epoch,
        slot: &Slot,
    ) -> Result<Fate, SlotProofError> {
        let value = self.leaf(commitment, newest, &slot_key(slot))?;
        Fate::from_bytes(&value, value.len()).map_err(|_| SlotProofError::Slot)
    }

    pub(super) fn leaf(
        &self,
        commitment: &Digest,
        newest: Epoch,
        key: &Key,
    ) -> Result<Vec<u8>, SlotProofError> {
        let proof = InclusionProof::decode(&self.history).map_err(|_| SlotProofError::History)?;
        // Every epoch has one entry, and epoch 1 is at index 0.
        let is_its_epoch =
            proof.index().checked_add(1) == Some(self.epoch.0) && proof.size() == newest.0;
        let entry =
            hash::hash_of(Domain::EpochTransactions, &(self.epoch, self.transactions, self.count));
        if !is_its_epoch || hash::hash_of(Domain::History, &proof.root(&entry.0)) != *commitment {
            return Err(SlotProofError::History);
        }
        let root = Root { hash: self.transactions.0, sum: 0 };
        let proof = Proof::decode(&self.trie).map_err(|_| SlotProofError::Slot)?;
        let proven = proof.verify(&root, key).map_err(|_| SlotProofError::Slot)?;
        // Refuse a proof of absence: it shows only that this epoch did not settle the slot, and
        // another epoch might have settled it.
        proven.value().map(<[u8]>::to_vec).ok_or(SlotProofError::Slot)
    }
}

/// A [`SlotProof`], with the components of the state root, which link the history to a snapshot
/// header. Its content means nothing until [`SeqProof::verify`] has accepted it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SeqProof {
    /// The parts that hash to the header's state root.
    pub parts: StateParts,
    /// The proof of the slot in the history.
    pub slot: SlotProof,
}

/// The maximum size of an encoded [`SeqProof`], in bytes.
pub const MAX_SEQ_PROOF_BYTES: usize =
    PARTS_BYTES + 8 + 4 + 32 + 4 + HISTORY_PROOF_BYTES_MAX + 4 + PROOF_BYTES_MAX;

impl SeqProof {
    /// Verifies the proof against a header that the caller trusts, and returns how `slot` was
    /// settled. The result is final. This costs a few dozen hashes.
    ///
    /// # Errors
    /// [`SlotProofError`] for the first check that fails.
    pub fn verify(&self, header: &SnapshotHeader, slot: &Slot) -> Result<Fate, SlotProofError> {
        if !header.shard.contains(&slot.payer) {
            return Err(SlotProofError::Shard(header.shard));
        }
        if self.parts.digest() != header.state {
            return Err(SlotProofError::State);
        }
        self.slot.verify(&self.parts.history, header.epoch, slot)
    }
}

/// Returns the key of `slot` in an epoch's transaction trie.
#[must_use]
pub fn slot_key(slot: &Slot) -> Key {
    hash::hash_of(Domain::TransactionKey, slot).0
}

/// Returns the [`slot_key`] of each slot.
pub fn slot_keys(slots: &[Slot]) -> impl Iterator<Item = Key> {
    hash::hash_each(Domain::TransactionKey, slots).into_iter().map(|key| key.0)
}
