//! A payment and its slot.
//!
//! Byte layout of a payment (all integers little endian): network u32 · payer key 32 B · seq u64 ·
//! payee address 32 B · amount u64 · memo length u32 and that many bytes (≤ 64, or a
//! [call](call_memo)) · nonce u64. Its id is the hash of these bytes in [`Domain::Payment`]; the
//! payer signs the 32 bytes of the id with ed25519. A signed payment is the payment followed by the
//! 64-byte signature.

use crate::codec::Bounded;
use crate::hash::{self, Digest, Domain};
use crate::{Address, Amount, Canonical, NetworkId, PublicKey, Seq, Signature};
use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;

/// Longest memo, in bytes.
pub const MAX_MEMO_BYTES: usize = 64;

/// Most bytes of the arguments of a message, and of its answer.
pub const MAX_SENT_BYTES: usize = 1024;

/// Longest memo that is a call.
pub const MAX_CALL_BYTES: usize = 1 + 4 + MAX_SENT_BYTES;

/// Longest signed payment, in bytes.
pub const MAX_PAYMENT_BYTES: usize = 4 + 32 + 8 + 32 + 8 + 4 + MAX_CALL_BYTES + 8 + 64;

/// The first byte of a call. No UTF-8 text contains it.
const CALL_MARK: u8 = 0xff;

/// What a payer tells the payee: up to [`MAX_MEMO_BYTES`] free bytes, or a call if the payee is an
/// object.
pub type Memo = Bounded<u8, MAX_CALL_BYTES>;

/// The memo that calls a method of the payee: the byte 0xFF, the method as a u32, and the
/// arguments. `None` if those are too long.
#[must_use]
pub fn call_memo(method: u32, arguments: &[u8]) -> Option<Memo> {
    Bounded::new([&[CALL_MARK], &method.to_le_bytes()[..], arguments].concat()).ok()
}

/// The method and the arguments in the memo of a payment to an object; `None` for a plain memo.
#[must_use]
pub fn read_call(memo: &[u8]) -> Option<(u32, &[u8])> {
    let (method, arguments) = memo.strip_prefix(&[CALL_MARK])?.split_first_chunk()?;
    Some((u32::from_le_bytes(*method), arguments))
}

/// Whether a payment to `payee` may have this memo.
pub(crate) fn is_memo_for(payee: &Address, memo: &[u8]) -> bool {
    memo.len() <= MAX_MEMO_BYTES
        || (memo.len() <= MAX_CALL_BYTES && payee.is_object() && read_call(memo).is_some())
}

/// Hash of a payment without its signature: a second signature over the same payment is the same
/// payment.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct PaymentId(pub Digest);

impl PaymentId {
    /// The id of an object's message with this number.
    #[must_use]
    pub fn of_message(object: &Address, number: Seq) -> PaymentId {
        PaymentId(hash::hash_of(Domain::ObjectPayment, &(object, number)))
    }

    /// The id of the reply to this payment. It hashes fewer bytes than [`PaymentId::of_message`],
    /// so the two never meet.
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

/// A payment's position in its payer's own order. At most one payment is ever kept per slot.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub struct Slot {
    /// The payer's account.
    pub payer: Address,
    /// The payer's payment number.
    pub seq: Seq,
}

/// What an owner signs: pay `amount` to `payee` as my payment number `seq`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Payment {
    /// The network this payment is for.
    pub network: NetworkId,
    /// The payer's key; the account paid from is its address.
    pub payer: PublicKey,
    /// The payer's payment number, from 0, without gaps.
    pub seq: Seq,
    /// Who is paid.
    pub payee: Address,
    /// Base units.
    pub amount: Amount,
    /// Free bytes for the payee, or a call.
    pub memo: Memo,
    /// Any number. Wallets draw it at random, so that the receipt of an earlier payment with equal
    /// terms never fits a new one, even if an endpoint has named an old seq.
    pub nonce: u64,
}

/// Why a payment is valid nowhere, whatever its payer owns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormError {
    /// It pays nothing.
    #[error("the amount is 0")]
    AmountZero,
    /// It pays its payer.
    #[error("payer and payee are one account")]
    SelfPayment,
    /// Its memo has so many bytes.
    #[error(
        "the memo has {0} bytes, at most {MAX_MEMO_BYTES} are allowed, or {MAX_CALL_BYTES} in a \
         call of an object"
    )]
    MemoTooLong(usize),
}

/// Checks what a payment says of itself. Not checked: network, seq, signature and balance.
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
    /// A payment with an empty memo and the nonce 0.
    #[must_use]
    pub fn new(
        network: NetworkId,
        payer: PublicKey,
        seq: Seq,
        payee: Address,
        amount: Amount,
    ) -> Payment {
        Payment { network, payer, seq, payee, amount, memo: Bounded::default(), nonce: 0 }
    }

    /// [`check_form`] of this payment. `payer`: its payer's address, which takes a hash to compute.
    ///
    /// # Errors
    /// [`FormError`].
    pub fn check_form(&self, payer: &Address) -> Result<(), FormError> {
        check_form(payer, &self.payee, self.amount, &self.memo)
    }

    /// The id: what the payer signs and what a slot is compared by.
    #[must_use]
    pub fn id(&self) -> PaymentId {
        PaymentId(hash::hash_of(Domain::Payment, self))
    }

    /// The slot this payment takes.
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

/// A payment with its payer's signature over the payment id.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct SignedPayment {
    /// The payment.
    pub payment: Payment,
    /// ed25519 over the 32 bytes of the payment id, ZIP-215 rules.
    pub signature: Signature,
}

impl SignedPayment {
    /// Checks the payer's signature. Cost: one ed25519 verification.
    #[must_use]
    pub fn is_signed(&self) -> bool {
        self.payment.payer.verify(self.payment.id().0.as_bytes(), &self.signature)
    }

    /// Hash as a leaf of a batch tree; commits to the signature too, so that a bad one is evidence
    /// against the gateway.
    #[must_use]
    pub fn leaf(&self) -> Digest {
        hash::hash(Domain::BatchLeaf, &self.to_bytes())
    }
}
