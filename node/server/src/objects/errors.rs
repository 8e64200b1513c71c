//! Turns what the core and the programs report about operations into errors for clients.

use smt_api::error::{ErrorKind, RpcError};
use smt_consensus::Unordered;
use smt_consensus::ports::Unpaid;
use smt_ledger::objects::Queried;
use smt_types::operation::{Cause, Failure};
use smt_types::{Address, Seq};

/// Shortest wait that a client is told for a rate. Rates recover only when the log's time moves, so
/// it would ask again in vain.
const RETRY_MS_MIN: u64 = 100;

/// The detail that marks the failure of a trial.
const TRIED: &str = "tried";

/// Why an operation has no outcome at this replica.
pub(super) enum Rejected {
    Core(Unordered),
    /// A guest's call has failed its trial.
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
    /// Whether a confirmation has to come before this answer. An idle log's time stands still, and
    /// only that time can make an expiry final. And a replica that is behind must not refuse for
    /// good what the others would accept.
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

/// Whether an error means that one replica has not accepted an operation, although another one may.
pub(crate) fn is_unaccepted(error: &RpcError) -> bool {
    matches!(error.kind, ErrorKind::NoGas | ErrorKind::RateUsedUp)
        || error.details.contains_key(TRIED)
}

/// The error for an operation that has to wait for a rate.
pub(super) fn retry_later(text: &str, wait_us: u64) -> RpcError {
    RpcError::new(ErrorKind::RateUsedUp, text)
        .with("retry_after_ms", wait_us.div_ceil(1_000).max(RETRY_MS_MIN))
}

/// The error for an operation that has not run in time.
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

/// A getter's answer or error, for the viewer.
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

/// The error for an operation that has failed. It has used its seq.
pub(super) fn failed(failure: &Failure, ordinal: u64) -> RpcError {
    of_failure(failure).with("ordinal", ordinal)
}

/// The error for a call that has failed, in the log or outside it.
pub(super) fn of_failure(failure: &Failure) -> RpcError {
    let kind = match failure.cause {
        // Only calls between programs meet an upgrade, and they see it as a refusal.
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

/// The error for an operation that is not in the log.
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
        Unordered::Forgotten => RpcError::new(ErrorKind::OutcomeUnknown, text),
        Unordered::NeverRan => RpcError::new(ErrorKind::OperationExpired, text),
        Unordered::ExpiresTooLate { .. } => RpcError::new(ErrorKind::ExpiresTooLate, text),
        Unordered::SeqConflict { other, .. } => {
            RpcError::new(ErrorKind::SeqConflict, text).with("other", other)
        }
        Unordered::SeqTooHigh { next, ahead, .. } => RpcError::new(ErrorKind::SeqTooHigh, text)
            .with("next_seq", next)
            .with("ahead_max", ahead),
        Unordered::Expired | Unordered::Overdue => RpcError::new(ErrorKind::Expired, text),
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
