//! The requests, results and errors of `Sender`, which signs a wallet's payments and sends them.
//!
//! - An `Entry` is a signed payment in the wallet's journal.
//! - A payment's *terms* are its payee, amount and memo. Requests with the same terms are *equal*.
//! - A payment's *stage* is how far it has got, such as certified, final or credited.
//! - A seq is *settled* once the network has applied a payment at it, or has made it void.
//! - A payment's *outcome* is either *paid*, or *dead* if its seq is settled without it. The
//!   payment is *open* until a caller has received that outcome.

use crate::endpoint::Progress;
use crate::journal::{Entry, JournalError, MAX_KEY_BYTES, PlanError, State};
use crate::network::ProofError;
use crate::{Error, Payment, Refusal};
use smt_types::payment::{FormError, check_form};
use smt_types::proof::Fate;
use smt_types::{Address, Amount, PaymentId, Seq};
use std::time::Duration;
use tokio::time::Instant;

/// The default for how far back a wallet searches for the payment of an idempotency key.
pub const IDEMPOTENCY_PERIOD: Duration = Duration::from_secs(24 * 3600);

/// The maximum number of payments that are signed and submitted together. A node holds up to 1,024
/// waiting payments of one payer.
pub const RUN_MAX: usize = 1_000;

/// The first pause between two attempts. It doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(50);

/// The longest pause between two attempts.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// A payment to send.
#[derive(Clone, Debug)]
pub struct Request {
    /// The payee.
    pub payee: Address,
    /// The amount, in base units.
    pub amount: Amount,
    /// A note to the payee of at most 64 bytes, or a [call](smt_types::payment::call_memo) of an
    /// object's method.
    pub memo: Vec<u8>,
    /// The idempotency key, of 1 to 255 bytes. All requests with the same key result in one
    /// payment.
    pub idempotency_key: Option<String>,
    /// How far back to search for a payment that another device has made with the idempotency key.
    /// Zero turns the search off.
    pub idempotency_period: Duration,
    /// Whether to make a new payment even if an equal one without an idempotency key is still open.
    /// By default, the request counts as a retry of that payment.
    pub again: bool,
    /// The seq to use; chosen automatically if `None`.
    pub seq: Option<Seq>,
}

impl Request {
    /// Creates a request without an idempotency key, for the account's next seq.
    pub fn new(payee: Address, amount: Amount, memo: Vec<u8>) -> Request {
        let idempotency_period = IDEMPOTENCY_PERIOD;
        Request {
            payee,
            amount,
            memo,
            idempotency_key: None,
            idempotency_period,
            again: false,
            seq: None,
        }
    }

    /// Refuses a request that any node would refuse as malformed. Once signed, such a payment could
    /// never get an outcome.
    pub fn check(&self, payer: &Address) -> Result<(), SendError> {
        if let Some(bytes) = self
            .idempotency_key
            .as_ref()
            .map(String::len)
            .filter(|n| !(1..=MAX_KEY_BYTES).contains(n))
        {
            let message = format!("an idempotency key has 1 to {MAX_KEY_BYTES} bytes, not {bytes}");
            return Err(SendError::Refused { kind: "invalid_value", message });
        }
        Ok(check_form(payer, &self.payee, self.amount, &self.memo)?)
    }

    /// Checks that `entry`, the existing payment with this request's idempotency key, matches the
    /// request, and returns it. Fails with `Mismatch` if the terms differ, or if the request asks
    /// for a different seq.
    pub(super) fn accept(&self, entry: Entry) -> Result<Entry, SendError> {
        let fits = self.is_for(&entry) && self.seq.is_none_or(|seq| seq == entry.seq());
        if fits { Ok(entry) } else { Err(SendError::Mismatch { seq: entry.seq(), id: entry.id() }) }
    }

    /// Whether `entry` has this request's payee, amount and memo.
    pub(super) fn is_for(&self, entry: &Entry) -> bool {
        let payment = &entry.signed.payment;
        payment.payee == self.payee && payment.amount == self.amount && *payment.memo == *self.memo
    }
}

/// The stage to wait for, and the deadline for reaching it.
#[derive(Clone, Copy, Debug)]
pub struct Patience {
    /// The stage to wait for.
    pub wait: Progress,
    /// When to stop waiting.
    pub deadline: Instant,
}

impl Patience {
    /// Sets the stage to wait for, and a deadline of `timeout` from now. The timeout is capped, so
    /// that the deadline cannot overflow.
    pub fn new(wait: Progress, timeout: Duration) -> Patience {
        Patience {
            wait,
            deadline: Instant::now() + timeout.min(Duration::from_secs(u32::MAX.into())),
        }
    }

    /// Returns the time that is left until the deadline.
    pub fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

/// An exponential backoff between attempts, up to a deadline.
pub(super) struct Backoff {
    patience: Patience,
    pause: Duration,
}

impl Backoff {
    pub(super) fn new(patience: Patience) -> Backoff {
        Backoff { patience, pause: PAUSE_MIN }
    }

    /// Sleeps for the next pause, and returns whether there is time left for another attempt.
    pub(super) async fn pause(&mut self) -> bool {
        tokio::time::sleep(self.pause.min(self.patience.left())).await;
        self.pause = PAUSE_MAX.min(2 * self.pause);
        !self.patience.left().is_zero()
    }
}

/// A payment and the stage it has reached.
#[derive(Clone, Debug)]
pub struct Sent {
    /// The payment.
    pub entry: Entry,
    /// The stage that the endpoint reported. It is `final` or later only if the receipt was
    /// verified.
    pub stage: Progress,
    /// The payment as its receipts prove it. This is `None` before the stage `final`.
    pub paid: Option<Payment>,
    /// Whether an earlier call signed the payment.
    pub resumed: bool,
    /// Earlier payments that were sent again first, with their outcomes.
    pub resent: Vec<(Seq, PaymentId, State)>,
}

impl Sent {
    pub(super) fn new(entry: &Entry, stage: Progress) -> Sent {
        Sent { entry: entry.clone(), stage, paid: None, resumed: false, resent: Vec::new() }
    }
}

/// Why a payment did not reach the wanted stage.
#[derive(Debug, thiserror::Error)]
pub enum SendError {
    /// The request cannot succeed. Nothing was signed.
    #[error("{message}; nothing was signed")]
    Refused {
        /// A stable, machine-readable name of the error.
        kind: &'static str,
        /// A human-readable description.
        message: String,
    },
    /// The endpoint did not answer. Nothing was signed.
    #[error("{0}; nothing was signed")]
    Call(#[source] Error),
    /// The signer has failed, or its signature is invalid. Nothing was stored or sent.
    #[error("{0}; nothing was signed")]
    Signer(#[source] Error),
    /// The idempotency key belongs to a payment with different terms. Nothing was signed.
    #[error(
        "the idempotency key belongs to payment {id} at seq {seq}, which has other terms; nothing \
         was signed"
    )]
    Mismatch {
        /// The seq of the payment that has the key.
        seq: Seq,
        /// The id of the payment that has the key.
        id: PaymentId,
    },
    /// The search of the account's earlier payments is incomplete, so another device may already
    /// have paid with the idempotency key. Nothing was signed.
    #[error(
        "nothing was signed, because another device may have paid with this idempotency key: the \
         search of the account's payments stopped at seq {seq} ({cause}). If you know that the \
         key is unused, set the idempotency period to 0, which turns the search off"
    )]
    Unsearched {
        /// The highest seq that the search could not check.
        seq: Seq,
        /// The reason why the search stopped, with any advice that applies to it.
        cause: String,
    },
    /// An earlier payment must get its outcome first. Nothing was signed.
    #[error(
        "the earlier payment {id} at seq {seq} was sent again but has no outcome yet ({cause}); \
         nothing new was signed. A signed payment cannot be withdrawn: if the account cannot \
         afford that one, pay in what is missing"
    )]
    InTheWay {
        /// The earlier payment's seq.
        seq: Seq,
        /// The earlier payment's id.
        id: PaymentId,
        /// The reason why the earlier payment has no outcome.
        #[source]
        cause: Box<SendError>,
    },
    /// No signed state confirms the next seq that the endpoint reports. Nothing was signed.
    #[error(
        "the endpoint reports next seq {said}, but the newest state signed by the account's \
         committee has {shown}; nothing was signed. If the key was just used elsewhere, try again \
         later. Otherwise use another endpoint"
    )]
    NextSeq {
        /// The next seq that the endpoint reports.
        said: Seq,
        /// The next seq in the newest signed state.
        shown: Seq,
    },
    /// The request asks for a specific seq, but an open payment with the same terms exists at a
    /// different seq. Nothing was signed.
    #[error(
        "the outcome of the equal payment {id} at seq {seq} is unknown, so a payment at seq \
         {asked} might pay twice; nothing was signed"
    )]
    Equal {
        /// The requested seq.
        asked: Seq,
        /// The equal payment's seq.
        seq: Seq,
        /// The equal payment's id.
        id: PaymentId,
    },
    /// The payment is signed and stored, but has not reached the wanted stage yet. Repeating the
    /// request resumes it.
    #[error(
        "payment {id} at seq {seq} is {}, but has not reached the wanted stage: {cause}",
        stage_name(*stage)
    )]
    Unfinished {
        /// The payment's seq.
        seq: Seq,
        /// The payment's id.
        id: PaymentId,
        /// The stage reached, if a node reported one.
        stage: Option<Progress>,
        /// The reason why the payment would wait forever, if one is known.
        waits: Option<Waits>,
        /// The error of the last attempt.
        #[source]
        cause: Box<Error>,
    },
    /// The payment will never be applied. A state signed by the committee of the payer's shard
    /// proves this.
    #[error(
        "payment {id} at seq {seq} will never be applied: {} (signed by the shard's committee)",
        describe_fate(fate)
    )]
    Dead {
        /// The payment's seq.
        seq: Seq,
        /// The payment's id.
        id: PaymentId,
        /// How the seq was settled: it went to another payment, or it became void.
        fate: Fate,
    },
    /// The object has refused the payment, and the amount is on its way back. A receipt signed by
    /// the committee of the object's shard proves this.
    #[error("the object has refused payment {id} at seq {seq}: {}", refusal.text)]
    Returned {
        /// The payment's seq.
        seq: Seq,
        /// The payment's id.
        id: PaymentId,
        /// The object's reason for refusing the payment.
        refusal: Refusal,
        /// The receipt of the object's reply.
        receipt: Vec<u8>,
    },
    /// The endpoint claims that the payment's seq went to another payment, but no signature
    /// confirms that.
    #[error(
        "the endpoint reports `{said}` for payment {id} at seq {seq}, but no signature confirms it"
    )]
    Unshown {
        /// The payment's seq.
        seq: Seq,
        /// The payment's id.
        id: PaymentId,
        /// Whether a state signed by the committee shows the seq as settled. If so, the payment is
        /// either paid or never will be.
        is_passed: bool,
        /// The error kind that the endpoint returned.
        said: String,
    },
    /// The endpoint claims to refuse the payment permanently. The payment stays in the journal.
    #[error("payment {id} at seq {seq} is refused: {cause}")]
    Rejected {
        /// The payment's seq.
        seq: Seq,
        /// The payment's id.
        id: PaymentId,
        /// The endpoint's answer.
        #[source]
        cause: Box<Error>,
    },
    /// The endpoint reports `final`, but its receipt is invalid.
    #[error(
        "the endpoint reports payment {id} at seq {seq} as final, but its receipt is invalid: \
         {cause}"
    )]
    Unproven {
        /// The payment's seq.
        seq: Seq,
        /// The payment's id.
        id: PaymentId,
        /// What is wrong with the receipt.
        #[source]
        cause: ProofError,
    },
    /// The endpoint's reply or receipt is about a different payment.
    #[error("asked for payment {id} at seq {seq}, the endpoint answered with payment {found}")]
    Confused {
        /// The requested payment's seq.
        seq: Seq,
        /// The requested payment.
        id: PaymentId,
        /// The payment in the answer.
        found: PaymentId,
    },
    /// The journal has refused the payment, or cannot be locked, read or written.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// No seq can be chosen.
    #[error(transparent)]
    Plan(#[from] PlanError),
}

/// Why a payment would wait forever.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Waits {
    /// The payment waits for this earlier seq, at which this wallet has signed nothing.
    Missing(Seq),
    /// The network does not know a payment for which this wallet has a receipt. This happens when a
    /// development network is restarted from scratch.
    OtherNetwork {
        /// The seq of the payment that the network does not know.
        paid: Seq,
    },
}

/// Describes what happened to a dead payment's seq, for the error message.
fn describe_fate(fate: &Fate) -> String {
    match fate {
        Fate::Payment(other) => format!("its seq went to payment {other}"),
        Fate::Void => {
            "two payments were signed at its seq or an earlier one, so it is void".to_owned()
        }
    }
}

/// Returns the name of a stage for an error message, or "signed" if no node has reported one.
fn stage_name(stage: Option<Progress>) -> &'static str {
    stage.map_or("signed", Progress::word)
}

impl SendError {
    /// Returns the seq and id of the request's payment, if one was signed. Unless it is
    /// [settled](SendError::settled), that payment may already be paid, or may be paid later.
    pub fn payment(&self) -> Option<(Seq, PaymentId)> {
        match self {
            SendError::Unfinished { seq, id, .. }
            | SendError::Dead { seq, id, .. }
            | SendError::Returned { seq, id, .. }
            | SendError::Unshown { seq, id, .. }
            | SendError::Rejected { seq, id, .. }
            | SendError::Unproven { seq, id, .. }
            | SendError::Confused { seq, id, .. } => Some((*seq, *id)),
            _ => None,
        }
    }

    /// Returns the seq of the request's payment if this error is a proven outcome, which means that
    /// the payment is dead or that an object has refused it.
    pub fn settled(&self) -> Option<Seq> {
        if let SendError::Dead { seq, .. } | SendError::Returned { seq, .. } = self {
            Some(*seq)
        } else {
            None
        }
    }

    /// Ensures that this error names a signed payment, converting it to `Unfinished` for `entry` if
    /// it does not. Once a payment is signed, no error may suggest that nothing was signed.
    pub(super) fn for_signed_payment(self, entry: &Entry) -> SendError {
        if self.payment().is_some() { self } else { self.to_unfinished(entry) }
    }

    /// Returns an `Unfinished` error for `entry`, a signed payment that is held up by this error.
    /// The error itself concerns an earlier payment or the journal.
    pub(super) fn to_unfinished(&self, entry: &Entry) -> SendError {
        let earlier = if let SendError::InTheWay { seq, id, .. } = self {
            Some((*seq, *id))
        } else {
            self.payment()
        };
        let cause = match earlier {
            Some((seq, id)) => Error::transient(
                "in_the_way",
                format!("the earlier payment {id} at seq {seq} has no outcome yet"),
            ),
            None => Error::transient("store", self.to_string()),
        };
        SendError::Unfinished {
            seq: entry.seq(),
            id: entry.id(),
            stage: None,
            waits: None,
            cause: Box::new(cause),
        }
    }
}

impl From<FormError> for SendError {
    fn from(error: FormError) -> SendError {
        let kind = match error {
            FormError::AmountZero => "amount_zero",
            FormError::SelfPayment => "self_payment",
            FormError::MemoTooLong(_) => "memo_too_long",
        };
        SendError::Refused { kind, message: error.to_string() }
    }
}
