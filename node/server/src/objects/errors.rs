//! Turns what the core and the programs report about operations into errors for clients.

use smt_api::error::{ErrorKind, RpcError};
use smt_consensus::Unordered;
use smt_ledger::objects::Queried;
use smt_types::operation::{Cause, Failure};
use smt_types::{Address, Seq};

/// The error for an operation that has not run in time.
pub(super) fn late(seq: Seq, next: Seq) -> RpcError {
    if next < seq {
        let text = format!("seq {seq} waits for its lane's seqs from {next} on, which have not run");
        return RpcError::new(ErrorKind::Expired, text).with("next_seq", next);
    }
    let text = "the operation has not run in time; it may still run: send the same bytes again";
    RpcError::new(ErrorKind::Timeout, text)
}

pub(super) fn paused() -> RpcError {
    RpcError::new(
        ErrorKind::ShardUnavailable,
        "this replica takes no operations now; send the same bytes to another one",
    )
}

/// A getter's answer or error, for the viewer.
pub(crate) fn answer_of(queried: &Queried, ordinal: u64, viewer: Option<Address>) -> Result<Vec<u8>, RpcError> {
    queried.outcome.clone().map_err(|failure| match viewer {
        None if failure.kind == smt_ledger::objects::LOGIN_REQUIRED => {
            RpcError::new(ErrorKind::LoginRequired, failure.text).with("ordinal", ordinal)
        }
        _ => failed(&failure, ordinal),
    })
}

/// The error for an operation that has failed. It has used its seq.
pub(super) fn failed(failure: &Failure, ordinal: u64) -> RpcError {
    let kind = match failure.cause {
        // Only calls between programs meet an upgrade, and they see it as a refusal.
        Cause::Refused | Cause::Upgrading => ErrorKind::Refused,
        Cause::UnknownMethod => ErrorKind::NoSuchMethod,
        Cause::InvalidArguments => ErrorKind::InvalidArguments,
        Cause::OutOfFuel => ErrorKind::OutOfFuel,
        Cause::Panicked => ErrorKind::Panicked,
        Cause::Trapped => ErrorKind::Trapped,
    };
    let error = RpcError::new(kind, failure.text.clone()).with("ordinal", ordinal);
    match failure.cause {
        Cause::Refused => error.with("refusal", &failure.kind),
        Cause::Upgrading => error.with("refusal", "upgrading"),
        _ => error,
    }
}

/// The error for an operation that is not in the log.
pub(super) fn unordered(why: &Unordered) -> RpcError {
    let text = why.to_string();
    match why {
        Unordered::WrongNetwork { want, .. } => RpcError::new(ErrorKind::WrongNetwork, text).with("network", want),
        Unordered::UnknownObject => RpcError::new(ErrorKind::UnknownObject, text),
        Unordered::SeqUsed { next, .. } => RpcError::new(ErrorKind::SeqUsed, text).with("next_seq", next),
        Unordered::Forgotten => RpcError::new(ErrorKind::OutcomeUnknown, text),
        Unordered::NeverRan => RpcError::new(ErrorKind::OperationExpired, text),
        Unordered::ExpiresTooLate { .. } => RpcError::new(ErrorKind::ExpiresTooLate, text),
        Unordered::SeqConflict { other, .. } => RpcError::new(ErrorKind::SeqConflict, text).with("other", other),
        Unordered::SeqTooHigh { next, ahead, .. } => {
            RpcError::new(ErrorKind::SeqTooHigh, text).with("next_seq", next).with("ahead_max", ahead)
        }
        Unordered::Expired | Unordered::Overdue => RpcError::new(ErrorKind::Expired, text),
        Unordered::NoQuota => RpcError::new(ErrorKind::NoQuota, smt_ledger::objects::NO_QUOTA),
        Unordered::Overloaded { held } => RpcError::new(ErrorKind::Overloaded, text).with("held", held),
        Unordered::NotVoting(_) => RpcError::new(ErrorKind::ShardUnavailable, text),
        other => RpcError::new(ErrorKind::Internal, other.to_string()),
    }
}
