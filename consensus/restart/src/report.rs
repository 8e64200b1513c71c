//! The report of a restart, `restart.json`, from which operators and users learn what was carried
//! over from the old network and what is lost. What the [last cut](crate::LastCut) itself has done
//! is in the old shards' last epochs instead.
//!
//! Addresses have the old network's prefix. Amounts are decimal strings, as in JSON-RPC.

use serde::{Deserialize, Serialize};
use smt_types::address::Hrp;
use smt_types::{Payment, PaymentId};
use std::collections::{BTreeMap, BTreeSet};

/// What a restart has done.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The genesis hash of the old network.
    pub continues: String,
    /// The base state of each old shard.
    pub shards: Vec<ShardEnd>,
    /// The number of credits that were on their way between shards, and have been delivered.
    pub delivered: usize,
    /// The payments that were certified or final, and have not been made.
    pub left_out: Vec<LeftOut>,
    /// The money that the exports do not explain.
    pub discrepancies: Vec<Discrepancy>,
    /// The balance changes with which the operators have settled the discrepancies, by address.
    pub adjustments: BTreeMap<String, String>,
    /// What is special about a restart from [version 0](crate::version0) of the exports.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub converted: Option<Converted>,
}

/// What a restart from version 0 has lost. It also lists what the last cut has done, because no
/// history will.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Converted {
    /// What is not carried over, each in a few sentences.
    pub not_carried: Vec<String>,
    /// The payments that were made after the base states.
    pub payments: Vec<Transfer>,
    /// The ids of the calls that were ordered after the base states, each with what today's rules
    /// have made of it.
    pub calls: BTreeMap<String, String>,
}

/// The header from which an old shard is continued, and how certain it is that nothing is lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardEnd {
    /// The shard.
    pub shard: String,
    /// The epoch of the shard's base state.
    pub epoch: u64,
    /// The digest of its header.
    pub header: String,
    /// The seats whose own stores were exported.
    pub seats: BTreeSet<u8>,
    /// The reason why final payments or operations may be missing, or `None` if none can be.
    pub doubt: Option<String>,
}

/// A payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    /// The payment's id on the old network.
    pub id: String,
    /// The request id, unless the payment has none.
    pub request_id: Option<String>,
    /// The payer's address.
    pub payer: String,
    /// The payer's seq.
    pub seq: u64,
    /// The payee's address.
    pub payee: String,
    /// The amount in base units.
    pub amount: String,
}

/// A payment that has not been made. Its payer keeps the money.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftOut {
    /// The payment.
    #[serde(flatten)]
    pub payment: Transfer,
    /// Why it has not been made.
    pub reason: Reason,
}

/// Why a payment has not been made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// The payer's balance does not cover the payment.
    Unfunded,
    /// An earlier payment of the same payer has not been made.
    EarlierMissing,
    /// Another payment with the same seq is certified too.
    Contested,
    /// Another payment has used the seq, or the seq was skipped.
    SeqTaken,
    /// A later payment of the same payer has its request id, so a lost cut must have voided it.
    /// After a fork, it is enough that the chosen side may have used the id.
    IdUsed,
}

/// Money that the exports do not explain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discrepancy {
    /// The base units that are in no account. The number is negative for money that exists twice.
    pub missing: String,
    /// What has happened.
    pub text: String,
}

impl Report {
    /// Returns the content of `restart.json`.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("texts and numbers have a JSON form") + "\n"
    }
}

impl Transfer {
    pub(crate) fn of(id: PaymentId, payment: &Payment, hrp: Hrp) -> Transfer {
        Transfer {
            id: id.0.to_hex(),
            request_id: (!payment.request.is_nil()).then(|| payment.request.to_string()),
            payer: payment.payer.address().to_bech32(hrp),
            seq: payment.seq.0,
            payee: payment.payee.to_bech32(hrp),
            amount: payment.amount.to_string(),
        }
    }
}
