//! Defines the JSON-RPC requests that the client's payment logic (`send.rs`) makes, and the trait
//! `Endpoint` through which it sends them. The trait keeps that logic independent of the transport.

use crate::error::unreadable;
use crate::{Address, Result};
use futures::future::BoxFuture;
use serde_json::{Value, json};
use smt_types::{Canonical, PaymentId, Seq, ShardAddress, SignedPayment};
use std::time::Duration;

/// The longest time that one submission waits at a node. The limit lets the client fail over from a
/// node that withholds a payment.
const WAIT_MAX: Duration = Duration::from_secs(5);

/// A node, or a set of nodes, that answers queries. It is untrusted: no claim about money is
/// believed without a receipt or a proof.
pub trait Endpoint: Sync {
    /// Makes one attempt, and returns the reply's `result`.
    fn ask<'a>(&'a self, query: Query<'a>) -> BoxFuture<'a, Result<Value>>;

    /// Fails over to another node, if there is one, because the last answer was unusable. Returns
    /// whether the caller should retry even if that answer was invalid or was an error marked as
    /// permanent.
    fn fail_over(&self) -> bool;
}

/// A request to a node.
#[derive(Clone, Copy, Debug)]
pub enum Query<'a> {
    /// `smt_getAccount`: an account's balance and next seq.
    Account(Address),
    /// `smt_submitTransaction`, with the stage to wait for and the longest wait.
    Submit(&'a SignedPayment, Progress, Duration),
    /// `smt_submitTransactions`, with the stage to wait for and the longest wait.
    SubmitAll(&'a [SignedPayment], Progress, Duration),
    /// `smt_getReceipt`: the receipt of a final payment.
    Receipt(PaymentId),
    /// `smt_getOutcome`: an object's response to a payment, with the object that was paid and the
    /// longest wait.
    Outcome(PaymentId, Address, Duration),
    /// `smt_getPayerReceipts`, with an exclusive upper bound on the seq and the maximum number of
    /// receipts.
    PayerReceipts(Address, Seq, u64),
    /// `smt_getProof`: a proof of an account's state.
    Proof(Address),
    /// `smt_getSeqProof`: a proof of what has happened at a payment's seq.
    SeqProof(PaymentId),
    /// `smt_getHandOvers`: the hand-overs between a shard's committees.
    HandOvers(ShardAddress),
}

impl Query<'_> {
    /// Returns the name of the JSON-RPC method and its parameters.
    pub(crate) fn request(self) -> (&'static str, Value) {
        let wait_ms = |timeout: Duration| timeout.min(WAIT_MAX).as_millis().max(1) as u64;
        match self {
            Query::Account(address) => {
                ("smt_getAccount", json!({ "address": address.to_string() }))
            }
            Query::Submit(signed, wait, timeout) => {
                let (payment, timeout_ms) = (hex::encode(signed.to_bytes()), wait_ms(timeout));
                (
                    "smt_submitTransaction",
                    json!({ "payment": payment, "wait": wait.word(), "timeout_ms": timeout_ms }),
                )
            }
            Query::SubmitAll(all, wait, timeout) => {
                let payments: Vec<_> =
                    all.iter().map(|signed| hex::encode(signed.to_bytes())).collect();
                let params = json!({
                    "payments": payments,
                    "wait": wait.word(),
                    "timeout_ms": wait_ms(timeout)
                });
                ("smt_submitTransactions", params)
            }
            Query::Receipt(id) => ("smt_getReceipt", json!({ "id": id.0.to_hex() })),
            Query::Outcome(id, object, timeout) => {
                let (id, object) = (id.0.to_hex(), object.to_string());
                (
                    "smt_getOutcome",
                    json!({ "id": id, "object": object, "timeout_ms": wait_ms(timeout) }),
                )
            }
            Query::PayerReceipts(address, before, limit) => {
                let (address, before) = (address.to_string(), before.to_string());
                (
                    "smt_getPayerReceipts",
                    json!({ "address": address, "before": before, "limit": limit }),
                )
            }
            Query::Proof(address) => ("smt_getProof", json!({ "address": address.to_string() })),
            Query::SeqProof(id) => ("smt_getSeqProof", json!({ "id": id.0.to_hex() })),
            Query::HandOvers(shard) => ("smt_getHandOvers", json!({ "shard": shard.to_string() })),
        }
    }
}

/// The stages that a payment passes through, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Progress {
    /// A replica has received the payment.
    Received,
    /// A quorum has voted for the payment.
    Certified,
    /// The payment is irrevocably paid.
    Final,
    /// A cut of the payer's shard includes the payment.
    Snapshotted,
    /// The payee can spend the money.
    Credited,
    /// A proof of the network's state covers the payment. A submission cannot wait for this stage.
    Proven,
}

impl Progress {
    /// Returns the name of this stage in the node's API.
    pub fn word(self) -> &'static str {
        match self {
            Progress::Received => "received",
            Progress::Certified => "certified",
            Progress::Final => "final",
            Progress::Snapshotted => "snapshotted",
            Progress::Credited => "credited",
            Progress::Proven => "proven",
        }
    }

    /// Parses the name of a stage in the node's API. `incoming` is the name for `final` on the
    /// payee's side.
    pub fn parse(word: &str) -> Option<Progress> {
        use Progress::{Certified, Credited, Final, Proven, Received, Snapshotted};
        let all = [Received, Certified, Final, Snapshotted, Credited, Proven];
        all.into_iter().find(|stage| stage.word() == word).or((word == "incoming").then_some(Final))
    }
}

/// Decodes a value from the hex of its canonical bytes. Fails if there are more than `max` bytes.
/// `name` is the field's name, for the error message.
pub(crate) fn decode<T: Canonical>(text: &Value, name: &str, max: usize) -> Result<T> {
    let bytes = text.as_str().and_then(|text| hex::decode(text).ok());
    bytes.and_then(|bytes| T::from_bytes(&bytes, max).ok()).ok_or_else(|| unreadable(name))
}

/// Returns the list in the field `name` of a reply. Fails if it has more than `max` items.
pub(crate) fn list<'a>(reply: &'a Value, name: &str, max: usize) -> Result<&'a [Value]> {
    reply[name]
        .as_array()
        .map(Vec::as_slice)
        .filter(|items| items.len() <= max)
        .ok_or_else(|| unreadable(name))
}
