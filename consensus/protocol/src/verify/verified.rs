//! The results of the [`Gate`](super::Gate), which verifies all input before a replica's state
//! machine sees it.

use smt_types::evidence::Evidence;
use smt_types::message::Message;
use smt_types::{PaymentId, SignedPayment, Slot};
use std::ops::Deref;

/// A value whose signatures have all been checked. Only a [`Gate`](super::Gate) makes one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified<T>(pub(super) T);

impl<T> Verified<T> {
    /// Returns the value.
    pub fn into_inner(self) -> T {
        self.0
    }
}

impl<T> Deref for Verified<T> {
    type Target = T;
    fn deref(&self) -> &T {
        &self.0
    }
}

/// A peer's message that has passed a [`Gate`](super::Gate).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VerifiedMessage {
    pub(super) message: Message,
    /// The ids and slots of the payments if the message is a batch, and otherwise empty.
    pub(super) payments: BatchPayments,
}

impl VerifiedMessage {
    /// Returns the message.
    #[must_use]
    pub fn into_inner(self) -> Message {
        self.message
    }

    pub(crate) fn into_parts(self) -> (Message, BatchPayments) {
        (self.message, self.payments)
    }
}

impl Deref for VerifiedMessage {
    type Target = Message;
    fn deref(&self) -> &Message {
        &self.message
    }
}

/// The ids and slots of a batch's payments, in the batch's order. Each costs a hash, so they are
/// computed once and passed along.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct BatchPayments {
    pub(crate) ids: Vec<PaymentId>,
    pub(crate) slots: Vec<Slot>,
    /// Whether this replica has just verified the payers' signatures. It votes on a batch only if
    /// it has.
    pub(crate) are_verified: bool,
}

impl BatchPayments {
    pub(crate) fn of(payments: &[SignedPayment]) -> BatchPayments {
        let (ids, slots) = smt_types::payment::ids_and_slots(payments);
        BatchPayments { ids, slots, are_verified: false }
    }
}

/// A client's payment with its id and slot, which are computed once on construction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submission {
    pub(super) payment: SignedPayment,
    pub(super) id: PaymentId,
    slot: Slot,
}

impl From<SignedPayment> for Submission {
    fn from(payment: SignedPayment) -> Submission {
        let (id, slot) = (payment.payment.id(), payment.payment.slot());
        Submission { payment, id, slot }
    }
}

impl Submission {
    /// Returns the payment.
    #[must_use]
    pub fn payment(&self) -> &SignedPayment {
        &self.payment
    }

    /// Returns the payment's id.
    #[must_use]
    pub fn id(&self) -> PaymentId {
        self.id
    }

    /// Returns the payment's slot: its payer and seq.
    #[must_use]
    pub fn slot(&self) -> Slot {
        self.slot
    }

    /// Returns the payment, its id and its slot.
    #[must_use]
    pub fn into_parts(self) -> (SignedPayment, PaymentId, Slot) {
        (self.payment, self.id, self.slot)
    }
}

/// Why a message is dropped. A string field names the kind of record at fault, such as "vote".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Refused {
    /// The record is meant for another network, shard or committee.
    #[error("{0} is of another network, shard or committee")]
    Foreign(&'static str),
    /// The record names a committee that this node does not know. Its sender may be honest, and is
    /// asked for hand-overs ([`Roster::ask`](crate::Roster::ask)).
    #[error("{0} names a committee that is not known here")]
    Unknown(&'static str),
    /// The record is of a committee that has closed. Its sender may be honest but behind.
    #[error("{0} is of a committee that has closed")]
    Closed(&'static str),
    /// The record is malformed.
    #[error("malformed {0}")]
    Malformed(&'static str),
    /// A signature does not verify.
    #[error("signature of a {0} does not verify")]
    Signature(&'static str),
    /// A gateway has signed a batch with an invalid payer's signature. The field is the evidence
    /// against it.
    #[error("a batch carries an invalid payer signature")]
    Misbehaviour(Box<Evidence>),
}
