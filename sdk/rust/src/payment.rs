//! The `Payment` that an application receives after paying or being paid.

use crate::{Address, Prefix, RequestId};
use serde::{Deserialize, Serialize};
use smt_types::credit::{Content, Credit};
use smt_types::payment::Intent;
use smt_types::{Epoch, SignedPayment};
use std::time::SystemTime;

/// A final payment that a key or an object has made, or an object's reply to a payment.
///
/// All fields come from receipts that were verified against the genesis, except for
/// `replayed`, `cursor` and `time`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Payment {
    /// The payment's id, which is its hash, in hex.
    pub id: String,
    /// The request id that the payer has given the payment. An object's payments have none.
    pub request_id: Option<RequestId>,
    /// What the payment has done with its request id.
    pub state: State,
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
    /// The number of the network that has made the payment. It changes with each restart.
    pub network: u32,
    /// An upper bound on the epoch whose cut contains the payment.
    pub epoch: u64,
    /// The receipt that proves the fields above. `smt-node verify` can check it too.
    pub receipt: Vec<u8>,
    /// The object's answer in CBOR. It is set on a payment that an object is known to have
    /// accepted, and on the object's reply to such a payment.
    pub answer: Option<Vec<u8>>,
    /// Why the object returns the amount, if this is a reply that refuses a payment.
    pub refusal: Option<Refusal>,
    /// Set if a restart has changed the payee's balance without a payment. `amount` is then 0.
    pub adjustment: Option<i128>,
    /// The receipt of the object's reply, if the wallet has waited for it. It proves `answer`.
    pub reply_receipt: Option<Vec<u8>>,
    /// Whether this call has signed nothing, because an earlier one had settled the request.
    pub replayed: bool,
    /// The cursor at which to resume the stream of incoming payments after this one. It is set only
    /// on payments from that stream.
    pub cursor: Option<String>,
    /// The time of the cut that has changed the account's balance. It is set if `cursor` is.
    pub time: Option<SystemTime>,
}

/// What a final payment has done with its request id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The id has paid.
    Paid,
    /// The id has not paid, and never will.
    Cancelled,
    /// The id will never pay again, but it may have paid before.
    Revoked,
}

impl State {
    /// Returns the name of this state in the node's API.
    pub fn word(self) -> &'static str {
        match self {
            State::Paid => "paid",
            State::Cancelled => "cancelled",
            State::Revoked => "revoked",
        }
    }
}

/// How far a payment must get before the wallet returns. If the payee is an object, both
/// `Snapshotted` and `Credited` wait for the object's verified answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    /// The payment is irrevocably paid, as a receipt proves. An object can still refuse it, and
    /// then returns the amount.
    Final,
    /// A cut of the payer's shard includes the payment, according to the endpoint.
    Snapshotted,
    /// The payee can spend the money, according to the endpoint.
    Credited,
}

impl Stage {
    /// Returns the name of this stage in the node's API.
    pub fn word(self) -> &'static str {
        match self {
            Stage::Final => "final",
            Stage::Snapshotted => "snapshotted",
            Stage::Credited => "credited",
        }
    }
}

/// Why an object has not accepted a payment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The kind of refusal. It comes from the program, or from the network, such as `not_payable`.
    pub kind: String,
    /// A human-readable description. The program wrote it, so escape it before you print it.
    pub text: String,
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
            request_id: Some(payment.request).filter(|id| !id.is_nil()),
            state: match payment.intent() {
                Intent::Pay => State::Paid,
                Intent::Cancel => State::Cancelled,
                Intent::Revoke => State::Revoked,
            },
            payer: Address::new(prefix, payment.payer.address()),
            payee: Address::new(prefix, payment.payee),
            amount: payment.amount.0,
            memo: payment.memo.to_vec(),
            seq: payment.seq.0,
            network: payment.network.0,
            adjustment: None,
            epoch: epoch.0,
            receipt,
            answer: None,
            refusal: None,
            reply_receipt: None,
            replayed: false,
            cursor: None,
            time: None,
        }
    }

    /// Builds a `Payment` from a credit, such as an object's payment or reply. For a reply, either
    /// `answer` or `refusal` is set. The caller must have verified `receipt`.
    pub(crate) fn of_credit(
        prefix: Prefix,
        network: smt_types::NetworkId,
        credit: &Credit,
        epoch: Epoch,
        receipt: Vec<u8>,
    ) -> Payment {
        Payment {
            id: credit.payment.0.to_hex(),
            request_id: None,
            state: State::Paid,
            payer: Address::new(prefix, credit.payer),
            payee: Address::new(prefix, credit.payee),
            amount: credit.adjustment().map_or(credit.amount.0, |_| 0),
            adjustment: credit.adjustment(),
            network: network.0,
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
            replayed: false,
            cursor: None,
            time: None,
        }
    }

    pub(crate) fn is_reply(&self) -> bool {
        self.answer.is_some() || self.refusal.is_some()
    }

    /// Returns the memo if it is UTF-8. The payer wrote it, so escape it before you print it.
    pub fn memo_text(&self) -> Option<&str> {
        std::str::from_utf8(&self.memo).ok()
    }
}
