//! Turns what the core and the programs report about operations into errors for clients.

use smt_api::error::{ErrorKind, RpcError};
use smt_consensus::Unordered;
use smt_consensus::ports::Unpaid;
use smt_ledger::objects::Queried;
use smt_types::operation::{Cause, Failure};
use smt_types::{Address, Seq};

/// The shortest `retry_after_ms` for a rate that is used up. Rates recover only when the log's time
/// advances, so an earlier retry would be in vain.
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
    /// Whether the replica must confirm with a quorum that its state is current before it returns
    /// this refusal. There are two reasons for that:
    ///
    /// - An operation has expired for good only once the log's time has passed its expiry. That
    ///   time stands still while the log is idle, and the confirmation advances it.
    /// - A replica that is behind must not refuse for good an operation that the others would
    ///   accept.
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

/// Returns the error for an operation that must wait `wait_us` microseconds, because a gas rate is
/// used up.
pub(super) fn retry_later(text: &str, wait_us: u64) -> RpcError {
    RpcError::new(ErrorKind::RateUsedUp, text)
        .with("retry_after_ms", wait_us.div_ceil(1_000).max(RETRY_MS_MIN))
}

/// Returns the error for an operation that has not run by the deadline. `seq` is the operation's
/// seq, and `next` is the next seq of its lane.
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

/// Returns a getter's answer, or converts its failure to an error. If the getter demands a login
/// and there is no `viewer`, the error is `login_required`.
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

/// Returns the error for an operation that ran at `ordinal` and failed. Such an operation has used
/// its seq.
pub(super) fn failed(failure: &Failure, ordinal: u64) -> RpcError {
    of_failure(failure).with("ordinal", ordinal)
}

/// The error for a call that has failed, in the log or outside it.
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
