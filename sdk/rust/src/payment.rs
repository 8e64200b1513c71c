//! A payment as its receipt proves it.

use crate::{Address, Prefix};
use smt_types::receipt::FinalPayment;

/// A final payment. Its fields come from a receipt that was verified against the genesis, except for the last three.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Payment {
    /// Its id, in hex.
    pub id: String,
    /// Who has paid.
    pub payer: Address,
    /// Who was paid.
    pub payee: Address,
    /// Base units, without the fee.
    pub amount: u64,
    /// The payer's note, at most 64 bytes.
    pub memo: Vec<u8>,
    /// Its number among the payer's payments.
    pub seq: u64,
    /// The last epoch whose cut can have it.
    pub epoch: u64,
    /// Proves all of the above, also to `smt-node receipt verify`.
    pub receipt: Vec<u8>,
    /// The key under which this wallet has signed it.
    pub idempotency_key: Option<String>,
    /// Whether an earlier call has signed it, so that this one has paid nothing more.
    pub replayed: bool,
    /// For an incoming payment: where to continue after it.
    pub cursor: Option<String>,
}

impl Payment {
    pub(crate) fn new(prefix: Prefix, shown: &FinalPayment, receipt: Vec<u8>) -> Payment {
        let payment = &shown.payment().payment;
        Payment {
            id: shown.id().0.to_hex(),
            payer: Address::new(prefix, payment.payer.address()),
            payee: Address::new(prefix, payment.payee),
            amount: payment.amount.0,
            memo: payment.memo.to_vec(),
            seq: payment.seq.0,
            epoch: shown.epoch().0,
            receipt,
            idempotency_key: None,
            replayed: false,
            cursor: None,
        }
    }

    /// The memo, if it is UTF-8. The payer has written it, so escape it before you print it.
    pub fn memo_text(&self) -> Option<&str> {
        std::str::from_utf8(&self.memo).ok()
    }
}
