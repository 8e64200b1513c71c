//! Receipts for what a shard's history records beside slots: credits, and the outcomes of operations.
//!
//! A record's leaf in its epoch's transaction trie has the hash of the record as its key. So a path to that leaf proves all of the record.

use super::seq::{MAX_SEQ_PROOF_BYTES, SeqProof, SlotProofError};
use crate::committee::MAX_REPLICAS;
use crate::credit::Credit;
use crate::header::{HeaderError, HeaderSignature};
use crate::operation::{Event, MAX_ANSWER_BYTES, Outcome};
use crate::receipt::MAX_RECEIPT_BYTES;
use crate::seat::{MAX_HAND_OVERS, SeatError};
use crate::signer::Checker;
use crate::{Bounded, Committee, Domain, HandOver, OperationId, SnapshotHeader, Succession, hash};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie_proof::Key;
use std::sync::Arc;

/// The value of each record's leaf. The values of slots begin with 0 or 1.
pub const RECORD_LEAF: [u8; 1] = [2];

/// Longest [`HistoryReceipt`], in bytes. An operation's events take less room than its answer may.
pub const MAX_HISTORY_RECEIPT_BYTES: usize = MAX_RECEIPT_BYTES + MAX_SEQ_PROOF_BYTES + 2 * MAX_ANSWER_BYTES;

/// What a cut adds to the history beside the fates of slots.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Record {
    /// A credit that has come from another shard, that an object has sent, or that holds the cut's fees. Tag 0.
    Credit(Credit),
    /// An operation that has run. Tag 1.
    Operation(RanOperation),
}

/// What came of an operation.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RanOperation {
    /// Its id.
    pub id: OperationId,
    /// Its number in the log.
    pub ordinal: u64,
    /// The answer, or the word for its failure. Texts for people are left out.
    pub outcome: Result<Vec<u8>, String>,
    /// The events of all objects that it has called.
    pub events: Vec<Event>,
}

impl Record {
    /// The record of an operation.
    #[must_use]
    pub fn of_operation(id: OperationId, ordinal: u64, outcome: &Outcome, events: &[Event]) -> Record {
        let outcome = outcome.clone().map_err(|failure| failure.word().to_owned());
        Record::Operation(RanOperation { id, ordinal, outcome, events: events.to_vec() })
    }

    /// The key of its leaf.
    #[must_use]
    pub fn key(&self) -> Key {
        hash::hash_of(Domain::Record, self).0
    }
}

/// Proves a record to anybody who has the genesis: a certified header, and the path from it to the record.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct HistoryReceipt {
    /// Always [`HistoryReceipt::MARK`].
    pub mark: [u8; 4],
    /// A header of the record's epoch, or of a later one.
    pub header: SnapshotHeader,
    /// A quorum's signatures of it.
    pub signatures: Bounded<HeaderSignature, MAX_REPLICAS>,
    /// The hand-overs from genesis to the committee that has signed.
    pub hand_overs: Bounded<HandOver, MAX_HAND_OVERS>,
    /// The path from the header to the record's leaf.
    pub proof: SeqProof,
    /// What it proves.
    pub record: Record,
}

/// Why a history receipt proves nothing.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum HistoryReceiptError {
    /// It lacks the mark, or its credit is neither from nor for the header's shard.
    #[error("the receipt is malformed, or its credit belongs to other shards")]
    Foreign,
    /// The hand-overs do not follow from genesis.
    #[error("a hand-over in the receipt is invalid")]
    HandOver(#[from] SeatError),
    /// The committee has not certified the header.
    #[error(transparent)]
    Header(#[from] HeaderError),
    /// The record is not in the header's history.
    #[error(transparent)]
    Path(#[from] SlotProofError),
}

impl HistoryReceipt {
    /// The first bytes, which tell it from the receipt of a signed payment.
    pub const MARK: [u8; 4] = *b"hist";

    /// Whether these bytes claim to be such a receipt.
    #[must_use]
    pub fn is_one(bytes: &[u8]) -> bool {
        bytes.starts_with(&Self::MARK)
    }

    /// Checks everything, starting from the committee of the header's shard as genesis names it.
    ///
    /// # Errors
    /// [`HistoryReceiptError`] naming the first fault. Cost: a header's signatures, and as many again for each hand-over.
    pub fn verify(&self, genesis: &Committee, checker: &dyn Checker) -> Result<&Record, HistoryReceiptError> {
        let HistoryReceipt { mark, header, signatures, hand_overs, record, .. } = self;
        let is_foreign =
            |credit: &Credit| !header.shard.contains(&credit.payer) && !header.shard.contains(&credit.payee);
        if *mark != Self::MARK || matches!(record, Record::Credit(credit) if is_foreign(credit)) {
            return Err(HistoryReceiptError::Foreign);
        }
        let succession = Succession::verify(Arc::new(genesis.clone()), hand_overs.iter(), checker)?;
        header.check_quorum(signatures, succession.newest(), checker)?;
        Ok(self.check_path().map(|()| record)?)
    }

    /// Checks only the path from the header to the record. That proves nothing unless the header is certified.
    ///
    /// # Errors
    /// [`SlotProofError`] naming the first fault.
    pub fn check_path(&self) -> Result<(), SlotProofError> {
        let SeqProof { parts, slot } = &self.proof;
        if parts.digest() != self.header.state {
            return Err(SlotProofError::State);
        }
        let leaf = slot.leaf(&parts.history, self.header.epoch, &self.record.key())?;
        if leaf == RECORD_LEAF { Ok(()) } else { Err(SlotProofError::Slot) }
    }
}
