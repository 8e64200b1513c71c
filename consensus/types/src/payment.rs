//! Payments, which clients sign to move money, with their ids and memos.
//!
//! Byte layout of a payment (all integers little endian): network u32 · payer key 32 B · seq u64 ·
//! payee address 32 B · amount u64 · memo length u32 and that many bytes (≤ 64, or a
//! [call](call_memo)) · request id 16 B. Its id is the hash of these bytes in [`Domain::Payment`];
//! the payer signs the 32 bytes of the id with ed25519. A signed payment is the payment followed by
//! the 64-byte signature.

use crate::codec::Bounded;
use crate::hash::{self, Digest, Domain};
use crate::request::{BadRequestId, RequestId};
use crate::{Address, Amount, NetworkId, PublicKey, Seq, Signature};
use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;

/// The maximum size of a plain memo, in bytes.
pub const MAX_MEMO_BYTES: usize = 64;

/// The maximum size of the arguments of a message to an object, and of the answer to it, in bytes.
pub const MAX_SENT_BYTES: usize = 1024;

/// The maximum size of a memo that calls a method, in bytes.
pub const MAX_CALL_BYTES: usize = 1 + 4 + MAX_SENT_BYTES;

/// The maximum size of a signed payment, in bytes.
pub const MAX_PAYMENT_BYTES: usize = 4 + 32 + 8 + 32 + 8 + 4 + MAX_CALL_BYTES + 16 + 64;

/// The first byte of a memo that is a call. UTF-8 never contains this byte, so a text cannot be
/// mistaken for a call.
const CALL_PREFIX: u8 = 0xff;

/// A *memo*, which is data from the payer for the payee: up to [`MAX_MEMO_BYTES`] arbitrary bytes,
/// or a method call if the payee is an object.
pub type Memo = Bounded<u8, MAX_CALL_BYTES>;

/// Builds the memo that calls a method of the payee: the byte 0xFF, the method as a u32, and the
/// arguments. Returns `None` if the arguments are too long.
#[must_use]
pub fn call_memo(method: u32, arguments: &[u8]) -> Option<Memo> {
    Bounded::new([&[CALL_PREFIX], &method.to_le_bytes()[..], arguments].concat()).ok()
}

/// Parses a memo that `call_memo` has built, and returns the method's id and the arguments. Returns
/// `None` if the memo is not a call.
#[must_use]
pub fn read_call(memo: &[u8]) -> Option<(u32, &[u8])> {
    let (method, arguments) = memo.strip_prefix(&[CALL_PREFIX])?.split_first_chunk()?;
    Some((u32::from_le_bytes(*method), arguments))
}

/// Returns whether a payment to `payee` may have this memo. Any short memo is allowed, but a memo
/// above `MAX_MEMO_BYTES` must be a call of an object.
pub(crate) fn is_memo_for(payee: &Address, memo: &[u8]) -> bool {
    memo.len() <= MAX_MEMO_BYTES
        || (memo.len() <= MAX_CALL_BYTES && payee.is_object() && read_call(memo).is_some())
}

/// The hash of a payment without its signature. So a payment that is signed twice still has one id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct PaymentId(pub Digest);

impl PaymentId {
    /// Returns the id of a message that `object` sends. An object signs nothing, so the id is
    /// derived from its address and from the `number` that it has given the message.
    #[must_use]
    pub fn of_message(object: &Address, number: Seq) -> PaymentId {
        PaymentId(hash::hash_of(Domain::ObjectPayment, &(object, number)))
    }

    /// Returns the id of a credit that the network itself records for `account`. Each network
    /// counts its epochs from 0, so `number` alone would repeat after a restart.
    #[must_use]
    pub fn of_network(network: NetworkId, account: &Address, number: Seq) -> PaymentId {
        PaymentId(hash::hash_of(Domain::ObjectPayment, &(network, account, number)))
    }

    /// Returns the id of the reply to this payment. It hashes fewer bytes than
    /// [`PaymentId::of_message`], so the two kinds of id cannot collide.
    #[must_use]
    pub fn reply(&self) -> PaymentId {
        PaymentId(hash::hash_of(Domain::ObjectPayment, self))
    }
}

impl fmt::Debug for PaymentId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for PaymentId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A *slot*: one sequence number (seq) of one payer. At most one payment is ever kept per slot.
///
/// A cut *settles* a slot either by applying a payment or by making the slot
/// [void](crate::CutValue::voids). A slot is *contested* if its payer has signed two payments for
/// it.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub struct Slot {
    /// The payer's account.
    pub payer: Address,
    /// The payer's payment number.
    pub seq: Seq,
}

impl Slot {
    /// Returns the payer's later slots, in order.
    pub fn following(self) -> impl Iterator<Item = Slot> {
        (self.seq.0..=u64::MAX).skip(1).map(move |seq| Slot { seq: Seq(seq), ..self })
    }
}

/// An order to pay `amount` to `payee`, which the payer signs as its payment number `seq`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Payment {
    /// The network this payment is for.
    pub network: NetworkId,
    /// The payer's key. The money comes from the account at this key's address.
    pub payer: PublicKey,
    /// The payer's payment number, from 0, without gaps.
    pub seq: Seq,
    /// Who is paid.
    pub payee: Address,
    /// The amount, in base units.
    pub amount: Amount,
    /// Arbitrary data for the payee, or a method call.
    pub memo: Memo,
    /// The request id, which all attempts to make this payment share. Cuts keep at most one of a
    /// payer's payments with this id, unless it is nil.
    pub request: RequestId,
}

/// What a payment does with its request id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intent {
    /// It pays an amount to somebody else.
    Pay,
    /// It is a *cancellation*: a payment of 0 to oneself without a memo. It uses up its request id,
    /// so its receipt proves that no other payment with that id has happened, or ever will.
    Cancel,
    /// It is a *revocation*: a payment of 0 to oneself with the memo `revoke`. Replicas accept it
    /// once, even if its request id is used or too old. So its receipt proves only that no later
    /// payment will have that id.
    Revoke,
}

/// The memo of a [revocation](Intent::Revoke).
const REVOKE_MEMO: &[u8] = b"revoke";

/// Why a payment is invalid, regardless of the payer's balance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormError {
    /// The amount is zero.
    #[error("the amount is 0")]
    AmountZero,
    /// The payee is the payer.
    #[error("payer and payee are one account")]
    SelfPayment,
    /// The memo is too long. The field is its length in bytes.
    #[error(
        "the memo has {0} bytes, at most {MAX_MEMO_BYTES} are allowed, or {MAX_CALL_BYTES} in a \
         call of an object"
    )]
    MemoTooLong(usize),
    /// The request id is neither nil nor a UUIDv7.
    #[error(transparent)]
    BadId(#[from] BadRequestId),
}

/// Checks the terms of a payment that moves money: the amount is not zero, the payee is not the
/// payer, and the memo is not too long. The network, seq, signature and balance are not checked.
///
/// # Errors
/// [`FormError`].
pub fn check_form(
    payer: &Address,
    payee: &Address,
    amount: Amount,
    memo: &[u8],
) -> Result<(), FormError> {
    match () {
        () if amount == Amount::ZERO => Err(FormError::AmountZero),
        () if payer == payee => Err(FormError::SelfPayment),
        () if !is_memo_for(payee, memo) => Err(FormError::MemoTooLong(memo.len())),
        () => Ok(()),
    }
}

impl Payment {
    /// Creates a payment with an empty memo and the nil request id.
    #[must_use]
    pub fn new(
        network: NetworkId,
        payer: PublicKey,
        seq: Seq,
        payee: Address,
        amount: Amount,
    ) -> Payment {
        let (memo, request) = (Bounded::default(), RequestId::NIL);
        Payment { network, payer, seq, payee, amount, memo, request }
    }

    /// Creates the [cancellation](Intent::Cancel) of a request.
    #[must_use]
    pub fn cancellation(
        network: NetworkId,
        payer: PublicKey,
        seq: Seq,
        request: RequestId,
    ) -> Payment {
        Payment { request, ..Payment::new(network, payer, seq, payer.address(), Amount::ZERO) }
    }

    /// Creates the [revocation](Intent::Revoke) of a request.
    #[must_use]
    pub fn revocation(
        network: NetworkId,
        payer: PublicKey,
        seq: Seq,
        request: RequestId,
    ) -> Payment {
        let memo = Bounded::truncated(REVOKE_MEMO.to_vec());
        Payment { memo, ..Payment::cancellation(network, payer, seq, request) }
    }

    /// Returns what the payment does, provided that it passes [`Payment::check_form`].
    #[must_use]
    pub fn intent(&self) -> Intent {
        match (self.amount, &self.memo[..]) {
            (Amount::ZERO, []) => Intent::Cancel,
            (Amount::ZERO, REVOKE_MEMO) => Intent::Revoke,
            _ => Intent::Pay,
        }
    }

    /// Returns the request id that this payment uses up. A revocation uses up the
    /// [revoked](RequestId::revoked) form of its id.
    #[must_use]
    pub fn used_id(&self) -> RequestId {
        if self.intent() == Intent::Revoke { self.request.revoked() } else { self.request }
    }

    /// Checks the rules that need no state: the request id is valid, and the payment is a
    /// cancellation, is a revocation, or passes [`check_form`]. The caller passes the payer's
    /// address as `payer`, because computing it costs a hash.
    ///
    /// # Errors
    /// [`FormError`].
    pub fn check_form(&self, payer: &Address) -> Result<(), FormError> {
        if !self.request.is_nil() && !self.request.is_version_7() {
            return Err(BadRequestId.into());
        }
        if self.payee == *payer && self.intent() != Intent::Pay {
            return Ok(());
        }
        check_form(payer, &self.payee, self.amount, &self.memo)
    }

    /// Returns the payment's id. The payer signs it, and replicas compare it to detect two
    /// different payments in one slot.
    #[must_use]
    pub fn id(&self) -> PaymentId {
        PaymentId(hash::hash_of(Domain::Payment, self))
    }

    /// Returns the slot that this payment occupies.
    #[must_use]
    pub fn slot(&self) -> Slot {
        Slot { payer: self.payer.address(), seq: self.seq }
    }

    /// Signs with the payer's key. The caller makes sure that `key` is the payer's.
    #[must_use]
    pub fn sign(self, key: &crate::crypto::SecretKey) -> SignedPayment {
        let signature = key.sign(self.id().0.as_bytes());
        SignedPayment { payment: self, signature }
    }
}

/// Returns the [id](Payment::id) and the [slot](Payment::slot) of each payment.
#[must_use]
pub fn ids_and_slots(payments: &[SignedPayment]) -> (Vec<PaymentId>, Vec<Slot>) {
    let payments = payments.iter().map(|signed| &signed.payment);
    let ids = hash::hash_each(Domain::Payment, payments.clone());
    let payers = hash::hash_each(Domain::Address, payments.clone().map(|payment| payment.payer));
    let slot =
        |(payer, payment): (Digest, &Payment)| Slot { payer: Address(payer.0), seq: payment.seq };
    (ids.into_iter().map(PaymentId).collect(), payers.into_iter().zip(payments).map(slot).collect())
}

/// A payment with its payer's signature over the payment id.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct SignedPayment {
    /// The payment.
    pub payment: Payment,
    /// The ed25519 signature over the 32 bytes of the payment id, verified under the ZIP-215 rules.
    pub signature: Signature,
}

impl SignedPayment {
    /// Checks the payer's signature. Cost: one ed25519 verification.
    #[must_use]
    pub fn is_signed(&self) -> bool {
        self.payment.payer.verify(self.payment.id().0.as_bytes(), &self.signature)
    }

    /// Returns this payment's leaf in the Merkle tree of its batch. The hash includes the
    /// signature, so that a batch with an invalid signature is evidence against its gateway.
    #[must_use]
    pub fn leaf(&self) -> Digest {
        hash::hash_of(Domain::BatchLeaf, self)
    }
}
