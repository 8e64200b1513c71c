//! Receipts for the records in a shard's history: credits, the outcomes of operations, and signed
//! payments.
//!
//! A shard's *history* commits to one *transaction trie* per epoch, which has a leaf for each
//! record. For a credit or an outcome, the leaf's key is the record's hash. For a signed payment,
//! the leaf's value is the payment's id. Either way the leaf commits to the record's content, so a
//! path to the leaf proves the whole record.

use super::seq::{Fate, MAX_SEQ_PROOF_BYTES, SeqProof, SlotProof, SlotProofError, slot_key};
use super::state::StateParts;
use crate::codec::{Label, read_bytes, read_list, read_text};
use crate::committee::MAX_REPLICAS;
use crate::credit::Credit;
use crate::genesis::Ancestor;
use crate::header::{HeaderError, HeaderSignature};
use crate::operation::{Event, MAX_ANSWER_BYTES, Outcome};
use crate::receipt::{FinalPayment, MAX_RECEIPT_BYTES};
use crate::seat::{MAX_HAND_OVERS, SeatError};
use crate::signer::Checker;
use crate::{
    Address, Bounded, Canonical as _, Committee, Domain, Epoch, HandOver, OperationId,
    SignedPayment, SnapshotHeader, Succession, hash,
};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie_proof::Key;
use std::io;
use std::sync::Arc;

const LABEL: Label = Label { mark: *b"hist", version: 1 };

/// The value in the leaf of a credit or an outcome. It differs from the leaves of payment slots,
/// whose values begin with 0 or 1.
pub const RECORD_LEAF: [u8; 1] = [2];

/// The maximum size of a [`HistoryReceipt`], in bytes. An operation's record holds an answer and
/// events. The events take less room than the longest answer, so the size of two answers is enough
/// for both.
pub const MAX_HISTORY_RECEIPT_BYTES: usize =
    MAX_RECEIPT_BYTES + MAX_SEQ_PROOF_BYTES + 2 * MAX_ANSWER_BYTES;

/// What a history receipt proves.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Record {
    /// A credit that has come from another shard, that an object has sent, or that holds the cut's
    /// fees. Tag 0.
    Credit(Credit),
    /// An operation that has run. Tag 1.
    Operation(RanOperation),
    /// A payment from an account of this shard. It is proven by the leaf of its slot, which holds
    /// the payment's id. An archive proves payments in this way, because an ordinary receipt needs
    /// the payment's batch, and an archive keeps no batches. Tag 2.
    Payment(SignedPayment),
}

/// The outcome of an operation, as the history records it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RanOperation {
    /// The operation's id.
    pub id: OperationId,
    /// The operation's number in the log.
    pub ordinal: u64,
    /// The answer, or the machine-readable name of the failure. The failure's text is left out.
    #[borsh(deserialize_with = "read_outcome")]
    pub outcome: Result<Vec<u8>, String>,
    /// The events of all objects that the operation has called.
    #[borsh(deserialize_with = "read_events")]
    pub events: Vec<Event>,
}

pub(crate) fn read_outcome<R: io::Read>(reader: &mut R) -> io::Result<Result<Vec<u8>, String>> {
    // Borsh gives `Ok` the tag 1 and `Err` the tag 0, which are also its encodings of booleans.
    let is_ok = bool::deserialize_reader(reader)?;
    if is_ok { read_bytes(reader).map(Ok) } else { read_text(reader).map(Err) }
}

fn read_events<R: io::Read>(reader: &mut R) -> io::Result<Vec<Event>> {
    read_list(reader, usize::MAX, |reader| {
        Ok((Address::deserialize_reader(reader)?, read_text(reader)?, read_bytes(reader)?))
    })
}

impl RanOperation {
    /// Reduces an outcome to what the history keeps, which drops the text of a failure.
    #[must_use]
    pub fn new(id: OperationId, ordinal: u64, outcome: &Outcome, events: &[Event]) -> RanOperation {
        let outcome = outcome.clone().map_err(|failure| failure.word().to_owned());
        RanOperation { id, ordinal, outcome, events: events.to_vec() }
    }
}

impl Record {
    /// Creates the record of an operation that has run.
    #[must_use]
    pub fn of_operation(
        id: OperationId,
        ordinal: u64,
        outcome: &Outcome,
        events: &[Event],
    ) -> Record {
        Record::Operation(RanOperation::new(id, ordinal, outcome, events))
    }

    /// Returns the key of this record's leaf in its epoch's transaction trie.
    #[must_use]
    pub fn key(&self) -> Key {
        match self {
            Record::Payment(signed) => slot_key(&signed.payment.slot()),
            Record::Credit(_) | Record::Operation(_) => hash::hash_of(Domain::Record, self).0,
        }
    }

    /// Verifies that `path` leads from the history's root to this record. `parts` must be those of
    /// the shard's state after the cut of epoch `newest`.
    ///
    /// # Errors
    /// [`SlotProofError`] for the first check that fails.
    pub fn check_path(
        &self,
        path: &SlotProof,
        parts: &StateParts,
        newest: Epoch,
    ) -> Result<(), SlotProofError> {
        let wanted = match self {
            Record::Payment(signed) => Fate::Payment(signed.payment.id()).to_bytes(),
            Record::Credit(_) | Record::Operation(_) => RECORD_LEAF.to_vec(),
        };
        if path.leaf(&parts.history, newest, &self.key())? == wanted {
            Ok(())
        } else {
            Err(SlotProofError::Slot)
        }
    }
}

/// Proves a record to anybody who has the genesis: a certified header, and the path from it to the
/// record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryReceipt {
    /// A header of the record's epoch, or of a later one.
    pub header: SnapshotHeader,
    /// The signatures of a quorum over the header. An old network's [last
    /// header](crate::genesis::LastHeader) has none.
    pub signatures: Bounded<HeaderSignature, MAX_REPLICAS>,
    /// The hand-overs from genesis to the committee that has signed.
    pub hand_overs: Bounded<HandOver, MAX_HAND_OVERS>,
    /// The path from the header to the record's leaf.
    pub proof: SeqProof,
    /// The record that the receipt proves.
    pub record: Record,
}

impl BorshSerialize for HistoryReceipt {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        let HistoryReceipt { header, signatures, hand_overs, proof, record } = self;
        (LABEL, header, signatures, hand_overs, proof, record).serialize(writer)
    }
}

impl BorshDeserialize for HistoryReceipt {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<HistoryReceipt> {
        LABEL.check(reader)?;
        let (header, signatures, hand_overs, proof, record) =
            BorshDeserialize::deserialize_reader(reader)?;
        Ok(HistoryReceipt { header, signatures, hand_overs, proof, record })
    }
}

/// Why a history receipt proves nothing.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum HistoryReceiptError {
    /// The receipt has a payment or credit that does not belong to the header's shard.
    #[error("the receipt's record belongs to other shards")]
    Foreign,
    /// The payer's signature does not verify.
    #[error("payer's signature does not verify")]
    Payer,
    /// The hand-overs do not follow from genesis.
    #[error("a hand-over in the receipt is invalid")]
    HandOver(#[from] SeatError),
    /// The committee has not certified the header.
    #[error(transparent)]
    Header(#[from] HeaderError),
    /// The receipt is from before a restart, and its header is not one of the old network's last
    /// headers.
    #[error(
        "it is from before a restart of the network, and the old keys prove nothing any more. \
         `smt-node verify` exchanges it for one that does"
    )]
    Unanchored,
    /// The record is not in the header's history.
    #[error(transparent)]
    Path(#[from] SlotProofError),
}

/// What vouches for the header of a history receipt.
#[derive(Clone, Copy, Debug)]
pub enum Authority<'a> {
    /// The genesis committee of the header's shard, from which the receipt's hand-overs lead to the
    /// committee that has signed.
    Committee(&'a Committee),
    /// The header's network, which has since been restarted. The header must be one of its
    /// `last_headers`.
    Ancestor(&'a Ancestor),
}

impl<'a> From<&'a Committee> for Authority<'a> {
    fn from(committee: &'a Committee) -> Authority<'a> {
        Authority::Committee(committee)
    }
}

impl HistoryReceipt {
    /// Returns whether `bytes` begin with the magic bytes of a history receipt. Nothing else is
    /// checked.
    #[must_use]
    pub fn is_one(bytes: &[u8]) -> bool {
        bytes.starts_with(&LABEL.mark)
    }

    /// Verifies the whole receipt and returns its record.
    ///
    /// This costs the verification of one header's signatures, and the same again for each
    /// hand-over.
    ///
    /// # Errors
    /// [`HistoryReceiptError`] for the first check that fails.
    pub fn verify<'a>(
        &self,
        authority: impl Into<Authority<'a>>,
        checker: &dyn Checker,
    ) -> Result<&Record, HistoryReceiptError> {
        let HistoryReceipt { header, signatures, hand_overs, record, .. } = self;
        let is_foreign = match record {
            Record::Credit(credit) => {
                !header.shard.contains(&credit.payer) && !header.shard.contains(&credit.payee)
            }
            Record::Payment(SignedPayment { payment, .. }) => {
                payment.network != header.network
                    || !header.shard.contains(&payment.payer.address())
            }
            Record::Operation(_) => false,
        };
        if is_foreign {
            return Err(HistoryReceiptError::Foreign);
        }
        if let Record::Payment(SignedPayment { payment, signature }) = record
            && !checker.check(&payment.payer, &payment.id().0, signature)
        {
            return Err(HistoryReceiptError::Payer);
        }
        match authority.into() {
            Authority::Committee(first) => {
                let succession =
                    Succession::verify(Arc::new(first.clone()), hand_overs.iter(), checker)?;
                header.check_quorum(signatures, succession.newest(), checker)?;
            }
            Authority::Ancestor(old) => {
                let last = old.end_of(header.shard).map(|(_, last)| last.digest);
                if last != Some(header.digest()) || !signatures.is_empty() || !hand_overs.is_empty()
                {
                    return Err(HistoryReceiptError::Unanchored);
                }
            }
        }
        Ok(self.check_path().map(|()| record)?)
    }

    /// Verifies a receipt that must prove a signed payment, and returns that payment.
    ///
    /// # Errors
    /// As for [`HistoryReceipt::verify`], and `Foreign` if the record is not a payment.
    pub fn verify_payment<'a>(
        &self,
        authority: impl Into<Authority<'a>>,
        checker: &dyn Checker,
    ) -> Result<FinalPayment, HistoryReceiptError> {
        let Record::Payment(signed) = self.verify(authority, checker)? else {
            return Err(HistoryReceiptError::Foreign);
        };
        // The committee that signed began right after the last hand-over, or at genesis.
        let since =
            self.hand_overs.last().and_then(|last| last.header.epoch.next()).unwrap_or_default();
        Ok(FinalPayment::archived(signed.clone(), self.proof.slot.epoch, since))
    }

    /// Checks only the path from the header to the record. That proves nothing unless the header is
    /// certified.
    ///
    /// # Errors
    /// [`SlotProofError`] for the first check that fails.
    pub fn check_path(&self) -> Result<(), SlotProofError> {
        let SeqProof { parts, slot } = &self.proof;
        if parts.digest() != self.header.state {
            return Err(SlotProofError::State);
        }
        self.record.check_path(slot, parts, self.header.epoch)
    }
}
