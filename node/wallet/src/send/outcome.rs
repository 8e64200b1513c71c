//! The sender's requests and results.

use crate::endpoint::CallError;
use crate::journal::{JournalError, PlanError, Progress};
use crate::network::ProofError;
use smt_api::error::RpcError;
use smt_api::schema::{Stage, WaitFor};
use smt_ledger::history::Fate;
use smt_types::payment::{FormError, check_form};
use smt_types::{Address, Amount, PaymentId, Seq, SignedPayment};
use std::time::{Duration, Instant};

/// A payment to send.
#[derive(Clone, Debug)]
pub struct Request {
    /// The payee.
    pub payee: Address,
    /// Amount in base units.
    pub amount: Amount,
    /// Note to the payee, at most 64 bytes.
    pub memo: Vec<u8>,
    /// Pay again even if an equal request is unfinished.
    pub again: bool,
    /// The seq to use; chosen automatically if `None`.
    pub seq: Option<Seq>,
}

/// How far and how long to wait.
#[derive(Clone, Copy, Debug)]
pub struct Patience {
    /// The stage to wait for.
    pub wait: WaitFor,
    /// When to stop waiting.
    pub deadline: Instant,
}

impl Patience {
    /// Waits for `wait`, at most `timeout` from now.
    #[must_use]
    pub fn new(wait: WaitFor, timeout: Duration) -> Patience {
        let now = Instant::now();
        Patience { wait, deadline: now.checked_add(timeout).unwrap_or(now) }
    }

    pub(super) fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

/// A payment and the stage it has reached.
#[derive(Clone, Debug)]
pub struct Sent {
    /// The payment.
    pub payment: SignedPayment,
    /// The stage reported by the endpoint; `final` and later ones only with a verified receipt.
    pub stage: Stage,
    /// The epoch in which it became final.
    pub epoch: Option<u64>,
    /// The verified receipt, from `final` on.
    pub receipt: Option<Vec<u8>>,
    /// Whether this continued an earlier request instead of signing a new payment.
    pub resumed: bool,
    /// Earlier payments that were sent again first.
    pub resent: Vec<(Seq, PaymentId, Stage)>,
}

/// Why a payment did not reach the wanted stage.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SendError {
    /// The request cannot succeed. Nothing was signed.
    #[error("{message}; nothing was signed")]
    Refused {
        /// Stable name for programs.
        kind: &'static str,
        /// For people.
        message: String,
    },
    /// The endpoint did not answer. Nothing was signed.
    #[error("{0}; nothing was signed")]
    Call(#[source] CallError),
    /// An earlier payment must be certified first. Nothing was signed.
    #[error(
        "the earlier payment {id} at seq {seq} was sent again but is not certified yet ({cause}); nothing new was signed"
    )]
    InTheWay {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// Why it is not certified.
        #[source]
        cause: Box<SendError>,
    },
    /// The endpoint's next seq is not confirmed. Nothing was signed.
    #[error(
        "the endpoint reports next seq {said}, but the newest state signed by the account's committee has {shown}; nothing was signed. \
        If the key was just used elsewhere, try again later. Otherwise the endpoint is wrong: use another one with --rpc URL"
    )]
    NextSeq {
        /// The endpoint's value.
        said: Seq,
        /// The signed value.
        shown: Seq,
    },
    /// An equal payment exists at another seq. Nothing was signed.
    #[error(
        "the outcome of the equal payment {id} at seq {seq} is unknown, so a payment at seq {asked} might pay twice; nothing was signed. \
        To continue the first payment, omit --seq. To pay again anyway, add --again"
    )]
    Equal {
        /// The requested seq.
        asked: Seq,
        /// The equal payment's seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
    },
    /// Signed and stored, but not at the wanted stage yet. The same request continues.
    #[error("payment {id} at seq {seq} is {}, but has not reached the wanted stage: {cause}", word(*stage))]
    Unfinished {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// The stage reached, if a node reported one.
        stage: Option<Stage>,
        /// Why it would wait forever, if it would.
        waits: Option<Waits>,
        /// The last answer.
        #[source]
        cause: CallError,
    },
    /// It will never be applied, as signed by the committee of the payer's shard.
    #[error("payment {id} at seq {seq} will never be applied: {} (signed by the shard's committee)", taken_by(fate))]
    Dead {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// What took the seq.
        fate: Fate,
    },
    /// The endpoint says that its seq went to another payment, but no signature confirms it.
    #[error("the endpoint reports `{said}` for payment {id} at seq {seq}, but no signature confirms it")]
    Unshown {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// Whether the seq is settled in a state signed by the committee: the payment is paid, or never will be.
        is_passed: bool,
        /// The kind of the endpoint's answer.
        said: String,
    },
    /// The endpoint refuses it permanently. It stays in the journal.
    #[error("payment {id} at seq {seq} is refused: {cause}")]
    Rejected {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// The endpoint's answer.
        #[source]
        cause: CallError,
    },
    /// The endpoint reports `final`, but its receipt is invalid.
    #[error("the endpoint reports payment {id} at seq {seq} as final, but its receipt is invalid: {cause}")]
    Unproven {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// What is wrong with the receipt.
        #[source]
        cause: ProofError,
    },
    /// The receipt belongs to another payment.
    #[error("asked for payment {id} at seq {seq}, the endpoint answered with payment {found}")]
    Confused {
        /// Its seq.
        seq: Seq,
        /// The requested payment.
        id: PaymentId,
        /// The payment in the answer.
        found: String,
    },
    /// The journal refuses or cannot be used.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// No seq can be chosen.
    #[error(transparent)]
    Plan(#[from] PlanError),
}

/// Why a payment would wait forever.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Waits {
    /// An earlier seq comes first, at which this wallet has signed nothing.
    Missing(Seq),
    /// The network does not know a payment for which this wallet has a receipt.
    OtherNetwork {
        /// Its seq.
        paid: Seq,
    },
}

fn taken_by(fate: &Fate) -> String {
    match fate {
        Fate::Payment(other) => format!("its seq went to payment {other}"),
        Fate::Void => "two payments were signed at its seq, so neither was applied".to_owned(),
    }
}

fn word(stage: Option<Stage>) -> &'static str {
    stage.map_or("signed", Stage::word)
}

/// Orders stages by how far they are along the payer's path.
#[must_use]
pub fn rank(stage: Stage) -> u8 {
    match stage {
        Stage::Received => 1,
        Stage::Certified => 2,
        Stage::Final | Stage::Incoming => 3,
        Stage::Snapshotted => 4,
        Stage::Credited => 5,
        Stage::Proven => 6,
        Stage::Rejected | Stage::Void | Stage::Expired => 0,
    }
}

pub(super) fn wanted(wait: WaitFor) -> u8 {
    match wait {
        WaitFor::Received => 1,
        WaitFor::Certified => 2,
        WaitFor::Final => 3,
        WaitFor::Snapshotted => 4,
        WaitFor::Credited => 5,
    }
}

pub(super) fn progress_of(stage: Stage) -> Progress {
    match rank(stage) {
        0 => Progress::Signed,
        1 => Progress::Received,
        // Without a receipt nothing is more than certified.
        _ => Progress::Certified,
    }
}

impl From<FormError> for SendError {
    fn from(error: FormError) -> SendError {
        let RpcError { kind, message, .. } = error.into();
        SendError::Refused { kind: kind.word(), message }
    }
}

/// Checks a request as far as possible without asking a node.
///
/// # Errors
/// [`SendError::Refused`].
pub fn check(payer: &Address, request: &Request) -> Result<(), SendError> {
    Ok(check_form(payer, &request.payee, request.amount, request.memo.len())?)
}
