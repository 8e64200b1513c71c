//! Exchanges a receipt from before a network's restart for one that `smt-node verify` can trust.
//!
//! The old committees' keys may have leaked, and the restart may have lost a record that they
//! signed. So the old receipt serves only to identify the record. A node then proves the same
//! record with a path to the old shard's [last header](smt_types::genesis::LastHeader), whose
//! digest is in the new genesis.

use crate::wallet::cli::VerifyReceipt;
use smt_api::methods::{GetHistoryReceipt, GetReceipt};
use smt_api::schema::{ById, RecordQuery};
use smt_base::output::{Exit, Failure};
use smt_client::Network;
use smt_genesis::restart::version0;
use smt_types::proof::{HistoryReceipt, Record};
use smt_types::registry::registry_of;
use smt_types::{Canonical as _, NetworkId, Receipt, ShardAddress};

/// Returns a receipt that `network` can verify in place of `bytes`, or `None` if they need no
/// exchange.
pub(super) fn exchange(
    bytes: &[u8],
    network: &Network,
    flags: &VerifyReceipt,
) -> Result<Option<Vec<u8>>, Failure> {
    let is_of_ancestor = |claim: &Claim| network.genesis().ancestor(claim.network).is_some();
    let Some(Claim { record, shard, .. }) = Claim::of(bytes).filter(is_of_ancestor) else {
        return Ok(None);
    };
    let (remote, genesis) = (flags.choice.remote(flags.rpc.clone())?, network.genesis());
    let recorded = |id: smt_types::Digest, at: smt_types::Address| {
        let address = at.to_bech32(genesis.hrp()).into();
        (
            id,
            remote.call::<GetHistoryReceipt>(&RecordQuery { id: id.into(), address, cursor: None }),
        )
    };
    let (id, reply) = match &record {
        Record::Payment(signed) => {
            let id = signed.payment.id();
            (id.0, remote.call::<GetReceipt>(&ById { id: id.into() }))
        }
        Record::Credit(credit) if shard.contains(&credit.payer) => {
            recorded(credit.payment.0, credit.payer)
        }
        Record::Credit(credit) => recorded(credit.payment.0, credit.payee),
        // If the restart has split the shard, each new shard has the old one's operations, so ask
        // the first.
        Record::Operation(ran) => {
            recorded(ran.id.0, registry_of(shard.shards(genesis.level).next().unwrap_or(shard)))
        }
    };
    let lost = |why: &str| {
        let text = format!("{why}: the restart has lost it, or the receipt is forged");
        Failure::text(Exit::Failed, "lost_in_restart", text)
    };
    let new = reply.map_err(|mut failure| {
        if matches!(failure.kind.as_str(), "unknown_transaction" | "unknown_operation") {
            return lost(&format!("the node's history does not have {id}"));
        }
        failure.message = format!(
            "the receipt is from before a restart, and cannot be exchanged: {}. Give --rpc with a \
             node that has an archive, or run `smt-node archive receipt DIR {id}`",
            failure.message
        );
        failure
    })?;
    match network.verify_record(&new.receipt.0) {
        Ok((_, proven)) if proven == record => Ok(Some(new.receipt.0)),
        Ok(_) => Err(lost(&format!("the node proves something else for {id}"))),
        Err(error) => Err(Failure::text(Exit::Failed, "confused_endpoint", error.to_string())),
    }
}

/// Adds advice to the `failure` of a receipt that names another network, which may be the one that
/// continues `network`. A receipt from before the first release gets its true cause instead.
pub(super) fn advise(mut failure: Failure, bytes: &[u8], network: &Network) -> Failure {
    if version0::has_old_payment(bytes) {
        failure.message = format!("the receipt {}", version0::REFUSAL);
        return failure;
    }
    let ours = network.genesis().network;
    if let Some(theirs) = Claim::of(bytes).map(|claim| claim.network).filter(|it| *it != ours) {
        failure.message += &format!(
            ". It names network {theirs}, but this genesis is of network {ours}. If that has been \
             restarted, get the new genesis hash from its operators"
        );
    }
    failure
}

/// What a signed receipt says, before anything is verified.
struct Claim {
    network: NetworkId,
    shard: ShardAddress,
    record: Record,
}

impl Claim {
    /// Returns `None` unless `bytes` are a receipt with a committee's signatures.
    fn of(bytes: &[u8]) -> Option<Claim> {
        if HistoryReceipt::is_one(bytes) {
            let read = HistoryReceipt::from_bytes(bytes, bytes.len()).ok();
            let HistoryReceipt { header, record, .. } =
                read.filter(|it| !it.signatures.is_empty())?;
            return Some(Claim { network: header.network, shard: header.shard, record });
        }
        let Receipt { header, payment, .. } = Receipt::from_bytes(bytes, bytes.len()).ok()?;
        let record = Record::Payment(payment);
        Some(Claim { network: header.network, shard: header.shard, record })
    }
}
