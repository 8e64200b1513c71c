//! Turns what the core and the programs report about operations into errors for clients.

use smt_api::error::{ErrorKind, RpcError};
use smt_consensus::Unordered;
use smt_consensus::ports::Unpaid;
use smt_ledger::objects::Queried;
use smt_types::operation::{Cause, Failure};
use smt_types::{Address, Seq};

/// The minimum `retry_after_ms` for a caller who has exceeded the rate at which an object sponsors
/// gas. That allowance refills only when the log's time advances, so an earlier retry would fail
/// again.
const RETRY_MS_MIN: u64 = 100;

const TRIED: &str = "tried";

/// Why an operation has no outcome at this replica.
pub(super) enum Rejected {
    Core(Unordered),
    /// A guest's call has failed its [trial](super::admission).
    Trial(Failure),
    Signature,
    Other(RpcError),
}

impl<E: Into<RpcError>> From<E> for Rejected {
    fn from(error: E) -> Rejected {
        Rejected::Other(error.into())
    }
}

impl Rejected {
    /// Returns whether the replica must confirm with a quorum that its state is current before it
    /// returns this refusal. That is needed in two cases:
    ///
    /// - The operation is past its expiry (`Overdue`). The expiry is final only once a log entry
    ///   has a later timestamp. An idle log has no new entries, and the confirmation adds one.
    /// - Gas is lacking, or the trial has failed. The cause could be an outdated state, and other
    ///   replicas might accept the operation. A used-up gas rate needs no confirmation, because the
    ///   client is told to retry.
    pub(super) fn needs_confirmation(&self) -> bool {
        match self {
            Rejected::Core(Unordered::Unpaid(unpaid)) => !unpaid.shortage.is_rate(),
            other => matches!(other, Rejected::Core(Unordered::Overdue) | Rejected::Trial(_)),
        }
    }

    pub(super) fn into_error(self) -> RpcError {
        match self {
            Rejected::Core(why) => unordered(&why),
            Rejected::Trial(failure) => of_failure(&failure).with(TRIED, true),
            Rejected::Signature => {
                RpcError::new(ErrorKind::BadSignature, "the caller's signature is invalid")
            }
            Rejected::Other(error) => error,
        }
    }
}

/// Returns whether `error` is a refusal by one replica only, so that another replica might still
/// accept the same operation.
pub(crate) fn is_unaccepted(error: &RpcError) -> bool {
    matches!(error.kind, ErrorKind::NoGas | ErrorKind::RateUsedUp)
        || error.details.contains_key(TRIED)
}

pub(super) fn retry_later(text: &str, wait_us: u64) -> RpcError {
    RpcError::new(ErrorKind::RateUsedUp, text)
        .with("retry_after_ms", wait_us.div_ceil(1_000).max(RETRY_MS_MIN))
}

/// Returns the error for an operation that has not run by the deadline.
pub(super) fn late(seq: Seq, next: Seq) -> RpcError {
    if next < seq {
        let text =
            format!("seq {seq} waits for its lane's seqs from {next} on, which have not run");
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

pub(crate) fn answer_of(
    queried: &Queried,
    ordinal: u64,
    viewer: Option<Address>,
) -> Result<Vec<u8>, RpcError> {
    queried.outcome.clone().map_err(|failure| match viewer {
        None if failure.kind == smt_ledger::objects::LOGIN_REQUIRED => {
            RpcError::new(ErrorKind::LoginRequired, failure.text).with("ordinal", ordinal)
        }
        _ => failed(&failure, ordinal),
    })
}

/// Returns the error for an operation that ran at `ordinal` and failed, which has used its seq.
pub(super) fn failed(failure: &Failure, ordinal: u64) -> RpcError {
    of_failure(failure).with("ordinal", ordinal)
}

pub(super) fn of_failure(failure: &Failure) -> RpcError {
    let kind = match failure.cause {
        // Only a call from another program can hit an object that is being upgraded, and that
        // program sees it as a refusal.
        Cause::Refused | Cause::Upgrading => ErrorKind::Refused,
        Cause::UnknownMethod => ErrorKind::NoSuchMethod,
        Cause::InvalidArguments => ErrorKind::InvalidArguments,
        Cause::OutOfFuel => ErrorKind::OutOfFuel,
        Cause::Panicked => ErrorKind::Panicked,
        Cause::Trapped => ErrorKind::Trapped,
    };
    let error = RpcError::new(kind, failure.text.clone());
    match failure.cause {
        Cause::Refused => error.with("refusal", &failure.kind),
        Cause::Upgrading => error.with("refusal", "upgrading"),
        _ => error,
    }
}

pub(super) fn unordered(why: &Unordered) -> RpcError {
    let text = why.to_string();
    match why {
        Unordered::WrongNetwork { want, .. } => {
            RpcError::new(ErrorKind::WrongNetwork, text).with("network", want)
        }
        Unordered::UnknownObject => RpcError::new(ErrorKind::UnknownObject, text),
        Unordered::SeqUsed { next, .. } => {
            RpcError::new(ErrorKind::SeqUsed, text).with("next_seq", next)
        }
        // In the next two cases, the operation can no longer run. With `Forgotten`, this replica
        // cannot tell whether it did run.
        Unordered::Forgotten => RpcError::new(ErrorKind::OutcomeUnknown, text),
        Unordered::NeverRan => RpcError::new(ErrorKind::OperationExpired, text),
        Unordered::ExpiresTooLate { .. } => RpcError::new(ErrorKind::ExpiresTooLate, text),
        Unordered::SeqConflict { other, .. } => {
            RpcError::new(ErrorKind::SeqConflict, text).with("other", other)
        }
        Unordered::SeqTooHigh { next, ahead, .. } => RpcError::new(ErrorKind::SeqTooHigh, text)
            .with("next_seq", next)
            .with("ahead_max", ahead),
        // The replica has stopped retrying, or the expiry has passed by its clock but not yet by
        // the log's time. In both cases, the client may send the same bytes again.
        Unordered::Expired | Unordered::Overdue => RpcError::new(ErrorKind::Expired, text),
        // A used-up rate refills by itself, unlike an empty gas balance.
        Unordered::Unpaid(Unpaid { shortage, wait_us }) if shortage.is_rate() => {
            retry_later(&text, wait_us.unwrap_or(0))
        }
        Unordered::Unpaid(_) => RpcError::new(ErrorKind::NoGas, text),
        Unordered::Overloaded { held } => {
            RpcError::new(ErrorKind::Overloaded, text).with("held", held)
        }
        Unordered::NotVoting(_) => RpcError::new(ErrorKind::ShardUnavailable, text),
        other => RpcError::new(ErrorKind::Internal, other.to_string()),
    }
}
