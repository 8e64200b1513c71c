//! The report of a restart, `restart.json`: what the last cut has done, and what is lost. The new
//! genesis has its hash.
//!
//! Addresses have the old network's prefix. Amounts are decimal texts, as in JSON-RPC.

use serde::{Deserialize, Serialize};
use smt_types::Digest;
use smt_types::address::Hrp;
use smt_types::credit::Credit;
use std::collections::{BTreeMap, BTreeSet};

/// What a restart has done.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The genesis hash of the old network.
    pub continues: String,
    /// Where each old shard has ended.
    pub shards: Vec<ShardEnd>,
    /// The number of credits that were on their way between shards, and have been delivered.
    pub delivered: usize,
    /// The payments after the last headers that have been made.
    pub payments: Vec<Transfer>,
    /// The ids of the newest certified payments whose seqs the last headers had passed already. The
    /// receipt of such a payment can name a later epoch than that of its cut.
    pub settled: BTreeSet<String>,
    /// The payments that were certified or final, and have not been made.
    pub left_out: Vec<LeftOut>,
    /// Final payments of a forked shard, whose seqs the chosen side has passed. Only that side's
    /// archive shows whether with these payments.
    pub uncertain: Vec<Transfer>,
    /// The seqs whose payments are lost, and which were passed because a later payment had been
    /// credited.
    pub skipped: Vec<Skipped>,
    /// The ids of the operations after the last headers that have run.
    pub operations: Vec<String>,
    /// The money that the exports do not explain.
    pub discrepancies: Vec<Discrepancy>,
    /// The changes of balances with which the operators have settled that.
    pub adjustments: BTreeMap<String, String>,
}

/// Where an old shard has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardEnd {
    /// The shard.
    pub shard: String,
    /// The epoch of its last header.
    pub epoch: u64,
    /// The digest of that header.
    pub header: String,
    /// The seats whose own stores were exported.
    pub seats: BTreeSet<u8>,
    /// Why something that was final may be missing. It is `None` if nothing is.
    pub doubt: Option<String>,
}

/// A payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    /// Its id on the old network.
    pub id: String,
    /// The payer's address.
    pub payer: String,
    /// The payer's seq.
    pub seq: u64,
    /// The payee's address.
    pub payee: String,
    /// Base units.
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
    /// Its payer cannot cover it.
    Unfunded,
    /// An earlier payment of its payer has not been made.
    EarlierMissing,
    /// Another payment with its seq is certified too.
    Contested,
    /// Another payment has taken its seq, or the seq was skipped.
    SeqTaken,
}

/// Seqs of one payer that were passed without their payments.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Skipped {
    /// The payer's address.
    pub payer: String,
    /// The first of the seqs.
    pub first: u64,
    /// The last of them.
    pub last: u64,
}

/// Money that the exports do not explain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discrepancy {
    /// The base units that are in no account. It is negative for money that is there twice.
    pub missing: String,
    /// What has happened.
    pub text: String,
}

impl Report {
    /// The content of the file.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("texts and numbers have a JSON form") + "\n"
    }

    /// The hash by which a genesis names a file with this content.
    #[must_use]
    pub fn digest(json: &[u8]) -> Digest {
        Digest(blake3::hash(json).into())
    }
}

impl Transfer {
    pub(crate) fn of(credit: &Credit, hrp: Hrp) -> Transfer {
        Transfer {
            id: credit.payment.0.to_hex(),
            payer: credit.payer.to_bech32(hrp),
            seq: credit.seq.0,
            payee: credit.payee.to_bech32(hrp),
            amount: credit.amount.to_string(),
        }
    }
}
