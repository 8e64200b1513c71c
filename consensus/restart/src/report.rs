//! The report of a restart, `restart.json`, from which operators and users learn what was carried
//! over from the old network and what is lost. The new genesis contains the report's hash.
//!
//! A restart works from *exports*, the data extracted from the stopped replicas' stores. It chooses
//! a *last header* for each shard. It then executes one *last cut* for all shards, which completes
//! the payments and operations that were still in progress.
//!
//! Addresses have the old network's prefix. Amounts are decimal strings, as in JSON-RPC.

use serde::{Deserialize, Serialize};
use smt_types::address::Hrp;
use smt_types::{Digest, Payment};
use std::collections::{BTreeMap, BTreeSet};

/// What a restart has done.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The genesis hash of the old network.
    pub continues: String,
    /// The last header of each old shard.
    pub shards: Vec<ShardEnd>,
    /// The number of credits that were on their way between shards, and have been delivered.
    pub delivered: usize,
    /// The payments that the last cut has made on top of the shards' last headers.
    pub payments: Vec<Transfer>,
    /// The ids of recent certified payments that the last cut has not made, because their seqs were
    /// already used in the shards' last headers.
    ///
    /// A payment's receipt can name a later epoch than the cut that includes it. Without this list,
    /// such a payment could appear to be lost.
    pub settled: BTreeSet<String>,
    /// The payments that were certified or final, and have not been made.
    pub left_out: Vec<LeftOut>,
    /// The final payments of a forked shard that may or may not have been made. Their seqs are used
    /// on the side of the fork that the operators chose, either by these payments or by conflicting
    /// payments. Only that side's archive can tell which.
    pub uncertain: Vec<Transfer>,
    /// The seqs whose payments are lost. They were skipped because a later payment of the same
    /// payer was final.
    pub skipped: Vec<Skipped>,
    /// The ids of the operations that the last cut has run on top of the shards' last headers.
    pub operations: Vec<String>,
    /// The money that the exports do not explain.
    pub discrepancies: Vec<Discrepancy>,
    /// The balance changes with which the operators have settled the discrepancies, by address.
    pub adjustments: BTreeMap<String, String>,
}

/// The header from which an old shard is continued, and how certain it is that nothing is lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardEnd {
    /// The shard.
    pub shard: String,
    /// The epoch of the shard's last header.
    pub epoch: u64,
    /// The digest of that header.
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

/// A range of one payer's seqs that were skipped because their payments are lost or void.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Skipped {
    /// The payer's address.
    pub payer: String,
    /// The first skipped seq.
    pub first: u64,
    /// The last skipped seq.
    pub last: u64,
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

    /// Hashes the content of `restart.json`, for the new genesis.
    #[must_use]
    pub fn digest(json: &[u8]) -> Digest {
        Digest(blake3::hash(json).into())
    }
}

impl Transfer {
    /// Describes a payment for the report. `hrp` is the old network's address prefix.
    pub(crate) fn of(payment: &Payment, hrp: Hrp) -> Transfer {
        Transfer {
            id: payment.id().0.to_hex(),
            request_id: (!payment.request.is_nil()).then(|| payment.request.to_string()),
            payer: payment.payer.address().to_bech32(hrp),
            seq: payment.seq.0,
            payee: payment.payee.to_bech32(hrp),
            amount: payment.amount.to_string(),
        }
    }
}
