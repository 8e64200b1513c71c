//! Converts the protocol's types and errors to those of the JSON-RPC interface, for the services
//! that answer clients.

use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, WaitFor};
use smt_api::stage::Stage;
use smt_api::wire::{Decimal, Hex32, HexBytes, Uuid};
use smt_consensus::Reject;
use smt_replica::watches::SubmitError;
use smt_types::address::Hrp;
use smt_types::header::CertifiedHeader;
use smt_types::{Address, Canonical, Digest, SignedPayment};

#[must_use]
pub(crate) fn stage_of(wait: WaitFor) -> Stage {
    match wait {
        WaitFor::Received => Stage::Received,
        WaitFor::Certified => Stage::Certified,
        WaitFor::Final => Stage::Final,
        WaitFor::Snapshotted => Stage::Snapshotted,
        WaitFor::Credited => Stage::Credited,
    }
}

#[must_use]
pub(crate) fn refusal(refusal: &SubmitError) -> RpcError {
    match refusal {
        SubmitError::Signature => RpcError::new(ErrorKind::BadSignature, refusal.to_string()),
        SubmitError::Busy => RpcError::new(ErrorKind::Overloaded, refusal.to_string()),
        SubmitError::DiskFull => RpcError::new(ErrorKind::ShardUnavailable, refusal.to_string()),
        SubmitError::Core(core) => reject(core),
    }
}

#[must_use]
pub(crate) fn reject(reject: &Reject) -> RpcError {
    let text = reject.to_string();
    match reject {
        Reject::WrongNetwork { want, .. } => {
            RpcError::new(ErrorKind::WrongNetwork, text).with("network", want)
        }
        // The server routes each payment to its payer's shard, so this is not the client's fault.
        Reject::WrongShard { .. } => RpcError::new(ErrorKind::Internal, text),
        Reject::Form(error) => (*error).into(),
        // The same bytes go through once the account has money.
        Reject::UnknownAccount => RpcError::new(ErrorKind::UnknownAccount, text).retryable(true),
        Reject::IdUsed { by, .. } => RpcError::new(ErrorKind::IdUsed, text).with("used_by", by),
        Reject::IdTooOld { .. } => RpcError::new(ErrorKind::TooOld, text),
        // The seq is already used, but we do not know by which payment. It could have been this
        // very payment, so report that the record is gone (`Pruned`) instead of a conflict.
        Reject::SeqTooLow { next, .. } => {
            RpcError::new(ErrorKind::Pruned, text).with("next_seq", next)
        }
        Reject::SeqConflict { other, .. } => {
            RpcError::new(ErrorKind::SeqConflict, text).with("other", other)
        }
        Reject::Void { next, .. } => {
            RpcError::new(ErrorKind::SlotVoid, text).with("next_seq", next)
        }
        Reject::SeqTooHigh { next, ahead, .. } => RpcError::new(ErrorKind::SeqTooHigh, text)
            .with("next_seq", next)
            .with("ahead_max", ahead),
        Reject::InsufficientFunds { balance, amount, fee } => {
            RpcError::new(ErrorKind::InsufficientFunds, text)
                .with("balance", balance)
                .with("amount", amount)
                .with("fee", fee)
        }
        // This replica has stopped retrying, but the payment may still go through.
        Reject::Expired { waiting_for } => {
            RpcError::new(ErrorKind::Expired, text).with("waiting_for", waiting_for)
        }
        Reject::Overloaded { held } => {
            RpcError::new(ErrorKind::Overloaded, text).with("held", held)
        }
        Reject::NotVoting(_) => RpcError::new(ErrorKind::ShardUnavailable, text),
        other => RpcError::new(ErrorKind::Internal, other.to_string()),
    }
}

#[must_use]
pub(crate) fn hex32(digest: &Digest) -> Hex32 {
    (*digest).into()
}

#[must_use]
pub(crate) fn payment_fields(signed: &SignedPayment, hrp: Hrp) -> schema::PaymentFields {
    let payment = &signed.payment;
    let text = |address: &Address| smt_api::convert::address_text(address, hrp);
    schema::PaymentFields {
        network: payment.network.0,
        payer: text(&payment.payer.address()),
        payer_key: Digest(*payment.payer.as_bytes()).into(),
        seq: Decimal(payment.seq.0),
        payee: text(&payment.payee),
        amount: Decimal(payment.amount.0),
        memo: HexBytes(payment.memo.to_vec()),
        request_id: Uuid::of(payment.request),
        signature: HexBytes(signed.signature.0.to_vec()),
    }
}

/// Converts a header's signatures to their JSON form. Each replica signs twice: with ed25519, and
/// with BabyJubJub (`jub`) for the recursive proofs.
#[must_use]
pub(crate) fn signatures(certified: &CertifiedHeader) -> Vec<schema::HeaderSignature> {
    let each = certified.signatures.iter();
    each.map(|signature| schema::HeaderSignature {
        replica: signature.replica.0,
        ed25519: HexBytes(signature.ed25519.0.to_vec()),
        jub: HexBytes(signature.jub.0.to_vec()),
    })
    .collect()
}

#[must_use]
pub(crate) fn snapshot(certified: &CertifiedHeader) -> schema::Snapshot {
    let header = &certified.header;
    schema::Snapshot {
        shard: header.shard.into(),
        epoch: Decimal(header.epoch.0),
        digest: hex32(&header.digest()),
        predecessor: hex32(&header.predecessor),
        state_root: hex32(&header.state),
        supply: Decimal(u128::from(header.supply.0)),
        vector_digest: hex32(&header.vector),
        lamport: Decimal(header.lamport.0),
        time: HexBytes(header.dense.to_bytes()),
        committee: Hex32(*header.committee.as_bytes()),
        header: HexBytes(header.to_bytes()),
        signatures: signatures(certified),
    }
}
