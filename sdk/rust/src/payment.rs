//! The `Payment` that an application receives after paying or being paid. It is built from a
//! verified receipt.

use crate::{Address, Error, Prefix};
use smt_types::credit::{Content, Credit};
use smt_types::{Epoch, SignedPayment};

/// A final payment that a key or an object has made, or an object's reply to a payment.
///
/// All fields come from receipts that were verified against the genesis, except for
/// `idempotency_key`, `replayed` and `cursor`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Payment {
    /// The payment's id, in hex.
    pub id: String,
    /// The account or object that paid.
    pub payer: Address,
    /// The account or object that was paid.
    pub payee: Address,
    /// The amount in base units, without the fee.
    pub amount: u64,
    /// The payer's note of at most 64 bytes, or its call of an object's method.
    pub memo: Vec<u8>,
    /// The payment's sequence number among the payer's payments.
    pub seq: u64,
    /// An upper bound on the epoch whose cut contains the payment.
    pub epoch: u64,
    /// The receipt that proves the fields above. `smt-node receipt verify` can check it too.
    pub receipt: Vec<u8>,
    /// The object's answer in CBOR. It is set on a payment that an object is known to have
    /// accepted, and on the object's reply to such a payment.
    pub answer: Option<Vec<u8>>,
    /// Why the object returns the amount, if this is a reply that refuses a payment.
    pub refusal: Option<Refusal>,
    /// The receipt of the object's reply, if the wallet has waited for it. It proves `answer`.
    pub reply_receipt: Option<Vec<u8>>,
    /// The idempotency key under which this wallet signed the payment.
    pub idempotency_key: Option<String>,
    /// Whether an earlier call signed the payment, perhaps on another device, so that this call
    /// paid nothing more.
    pub replayed: bool,
    /// The cursor at which to resume the stream of incoming payments after this one. It is set only
    /// on payments from that stream.
    pub cursor: Option<String>,
}

/// Why an object has not accepted a payment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The kind of refusal. It comes from the program, or from the network, such as `not_payable`.
    pub kind: String,
    /// A human-readable description. The program wrote it, so escape it before you print it.
    pub text: String,
}

impl From<Refusal> for Error {
    fn from(Refusal { kind, text }: Refusal) -> Error {
        Error { refused: true, ..Error::new(&kind, text) }
    }
}

impl Payment {
    /// Builds a `Payment` from a payment that a key has signed. The caller must have verified
    /// `receipt`.
    pub(crate) fn new(
        prefix: Prefix,
        signed: &SignedPayment,
        epoch: Epoch,
        receipt: Vec<u8>,
    ) -> Payment {
        let payment = &signed.payment;
        Payment {
            id: payment.id().0.to_hex(),
            payer: Address::new(prefix, payment.payer.address()),
            payee: Address::new(prefix, payment.payee),
            amount: payment.amount.0,
            memo: payment.memo.to_vec(),
            seq: payment.seq.0,
            epoch: epoch.0,
            receipt,
            answer: None,
            refusal: None,
            reply_receipt: None,
            idempotency_key: None,
            replayed: false,
            cursor: None,
        }
    }

    /// Builds a `Payment` from a credit, such as an object's payment or reply. For a reply, either
    /// `answer` or `refusal` is set. The caller must have verified `receipt`.
    pub(crate) fn of_credit(
        prefix: Prefix,
        credit: &Credit,
        epoch: Epoch,
        receipt: Vec<u8>,
    ) -> Payment {
        Payment {
            id: credit.payment.0.to_hex(),
            payer: Address::new(prefix, credit.payer),
            payee: Address::new(prefix, credit.payee),
            amount: credit.amount.0,
            memo: if let Content::Memo(memo) = &credit.content {
                memo.to_vec()
            } else {
                Vec::new()
            },
            seq: credit.seq.0,
            epoch: epoch.0,
            receipt,
            answer: credit.outcome().and_then(Result::ok).map(<[u8]>::to_vec),
            refusal: credit
                .outcome()
                .and_then(Result::err)
                .map(|(kind, text)| Refusal { kind, text }),
            reply_receipt: None,
            idempotency_key: None,
            replayed: false,
            cursor: None,
        }
    }

    /// Whether this is an object's reply to a payment.
    pub(crate) fn is_reply(&self) -> bool {
        self.answer.is_some() || self.refusal.is_some()
    }

    /// Returns the memo if it is UTF-8. The payer wrote it, so escape it before you print it.
    pub fn memo_text(&self) -> Option<&str> {
        std::str::from_utf8(&self.memo).ok()
    }
}
