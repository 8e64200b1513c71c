//! What took a payer's seq, shown against a snapshot header.

use super::state::{PARTS_BYTES, StateParts};
use crate::{
    Bounded, Canonical, Digest, Domain, Epoch, PaymentId, ShardAddress, Slot, SnapshotHeader, hash,
};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie_proof::{HISTORY_PROOF_BYTES_MAX, InclusionProof, Key, PROOF_BYTES_MAX, Proof, Root};

/// What took a slot. Canonical bytes are the value in the transaction trie.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Fate {
    /// A payment. Tag 0.
    Payment(PaymentId),
    /// Nothing: it was passed without a payment. Tag 1.
    Void,
}

/// Shows what became of a slot, to whoever knows the history's commitment.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SlotProof {
    /// Epoch of its cut.
    pub epoch: Epoch,
    /// Transactions of that epoch.
    pub count: u32,
    /// Root hash of their trie.
    pub transactions: Digest,
    /// The epoch's entry in the history, in the proof's one encoding.
    pub history: Bounded<u8, HISTORY_PROOF_BYTES_MAX>,
    /// The slot in the trie, in the proof's one encoding.
    pub trie: Bounded<u8, PROOF_BYTES_MAX>,
}

/// Why a slot proof shows nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SlotProofError {
    /// The payer lives in another shard.
    #[error("the payer belongs to another shard than the header's, {0}")]
    Shard(ShardAddress),
    /// The parts are not those of the header.
    #[error("the proof's parts are not those of the header's state")]
    State,
    /// The epoch's transactions are not in the history.
    #[error("the proof does not lead to the shard's history")]
    History,
    /// The slot or record is not among them.
    #[error("the proof does not lead from the slot or record to the transactions of its epoch")]
    Slot,
}

impl SlotProof {
    /// What became of `slot`, by a history with this `commitment` at the cut of `newest`.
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

    /// The value of the leaf at `key`.
    pub(super) fn leaf(
        &self,
        commitment: &Digest,
        newest: Epoch,
        key: &Key,
    ) -> Result<Vec<u8>, SlotProofError> {
        let proof = InclusionProof::decode(&self.history).map_err(|_| SlotProofError::History)?;
        // The first epoch is entry 0, and each has one.
        let is_its_epoch =
            proof.index().checked_add(1) == Some(self.epoch.0) && proof.size() == newest.0;
        let entry =
            hash::hash_of(Domain::EpochTransactions, &(self.epoch, self.transactions, self.count));
        if !is_its_epoch || hash::hash_of(Domain::History, &proof.root(&entry.0)) != *commitment {
            return Err(SlotProofError::History);
        }
        let root = Root { hash: self.transactions.0, sum: 0 };
        let proof = Proof::decode(&self.trie).map_err(|_| SlotProofError::Slot)?;
        let shown = proof.verify(&root, key).map_err(|_| SlotProofError::Slot)?;
        // Absence only says that it was another epoch that took the slot, if any.
        shown.value().map(<[u8]>::to_vec).ok_or(SlotProofError::Slot)
    }
}

/// A [`SlotProof`] with what leads from a snapshot header to the history. It answers nothing by
/// itself: [`SeqProof::verify`] does.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SeqProof {
    /// What S is the hash of.
    pub parts: StateParts,
    /// The slot in the history.
    pub slot: SlotProof,
}

/// Longest canonical [`SeqProof`], in bytes.
pub const MAX_SEQ_PROOF_BYTES: usize =
    PARTS_BYTES + 8 + 4 + 32 + 4 + HISTORY_PROOF_BYTES_MAX + 4 + PROOF_BYTES_MAX;

impl SeqProof {
    /// What became of `slot`, by a header that the caller trusts. Nothing later changes it. Cost:
    /// some dozen hashes.
    ///
    /// # Errors
    /// [`SlotProofError`] naming the first fault.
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

/// Key of a slot in its epoch's trie.
#[must_use]
pub fn slot_key(slot: &Slot) -> Key {
    hash::hash_of(Domain::TransactionKey, slot).0
}
