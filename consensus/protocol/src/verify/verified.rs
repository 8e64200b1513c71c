//! Values that have passed the gate, and why others have not.

use smt_types::batch::Batch;
use smt_types::evidence::Evidence;
use smt_types::message::Message;
use smt_types::{PaymentId, SignedPayment, Slot};
use std::ops::Deref;

/// A value whose signatures have all been checked. Only a [`Gate`](super::Gate) makes one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified<T>(pub(super) T);

impl<T> Verified<T> {
    /// The value.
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
    /// What the gate has found out about a batch's payments. Empty for other messages.
    pub(super) payments: BatchPayments,
}

impl VerifiedMessage {
    /// The message.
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

/// The ids and slots of a batch's payments, in its order. Each takes a hash, so they are computed
/// once and passed on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct BatchPayments {
    pub(crate) ids: Vec<PaymentId>,
    pub(crate) slots: Vec<Slot>,
    /// Whether this replica has just verified their signatures. It votes for no others.
    pub(crate) are_verified: bool,
}

impl BatchPayments {
    /// Hashes the payments of a batch, and verifies nothing.
    pub(crate) fn of(batch: &Batch) -> BatchPayments {
        let (ids, slots) = batch
            .payments
            .iter()
            .map(|signed| (signed.payment.id(), signed.payment.slot()))
            .unzip();
        BatchPayments { ids, slots, are_verified: false }
    }
}

/// A client's payment with its id and slot, which are hashed once, here.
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
    /// The payment.
    #[must_use]
    pub fn payment(&self) -> &SignedPayment {
        &self.payment
    }

    /// Its id.
    #[must_use]
    pub fn id(&self) -> PaymentId {
        self.id
    }

    /// The slot it takes.
    #[must_use]
    pub fn slot(&self) -> Slot {
        self.slot
    }

    /// Payment, id and slot.
    #[must_use]
    pub fn into_parts(self) -> (SignedPayment, PaymentId, Slot) {
        (self.payment, self.id, self.slot)
    }
}

/// Why a message is dropped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Refused {
    /// Meant for another network, shard or committee.
    #[error("{0} is of another network, shard or committee")]
    Foreign(&'static str),
    /// Names a committee that is not known here. Its sender may be honest, and is asked for
    /// hand-overs ([`Roster::ask`](crate::Roster::ask)).
    #[error("{0} names a committee that is not known here")]
    Unknown(&'static str),
    /// Of a committee that has closed. Its sender may be honest and behind.
    #[error("{0} is of a committee that has closed")]
    Closed(&'static str),
    /// Breaks a rule of form.
    #[error("malformed {0}")]
    Malformed(&'static str),
    /// A signature does not verify.
    #[error("signature of a {0} does not verify")]
    Signature(&'static str),
    /// A gateway signed a batch with an invalid payer signature: evidence against it.
    #[error("a batch carries an invalid payer signature")]
    Misbehaviour(Box<Evidence>),
}
