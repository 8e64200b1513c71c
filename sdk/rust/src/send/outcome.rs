//! The sender's requests and results.

use crate::endpoint::Progress;
use crate::journal::{Entry, JournalError, MAX_KEY_BYTES, PlanError, State};
use crate::network::ProofError;
use crate::{Error, Payment, Refusal};
use smt_types::payment::{FormError, check_form};
use smt_types::proof::Fate;
use smt_types::{Address, Amount, PaymentId, Seq};
use std::time::Duration;
use tokio::time::Instant;

/// How far back a wallet searches for the payment of an idempotency key, unless it is told
/// otherwise.
pub const IDEMPOTENCY_PERIOD: Duration = Duration::from_secs(24 * 3600);

/// Most payments that are signed and submitted together. A node holds 1,024 of one payer.
pub const RUN_MAX: usize = 1_000;

/// First pause between two tries; doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(50);

/// Longest pause between two tries.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// A payment to send.
#[derive(Clone, Debug)]
pub struct Request {
    /// The payee.
    pub payee: Address,
    /// Amount in base units.
    pub amount: Amount,
    /// Note to the payee, at most 64 bytes, or a [call](smt_types::payment::call_memo) of an
    /// object's method.
    pub memo: Vec<u8>,
    /// All requests with this key stand for one payment. 1 to 255 bytes.
    pub idempotency_key: Option<String>,
    /// How far back to search for a payment that another device has made with that key. Zero turns
    /// the search off.
    pub idempotency_period: Duration,
    /// Pay again even if an equal request without a key is unfinished.
    pub again: bool,
    /// The seq to use; chosen automatically if `None`.
    pub seq: Option<Seq>,
}

impl Request {
    /// A request without an idempotency key, at the next seq.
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

    /// Refuses what a node would refuse for its form. Once signed, such a payment could never get
    /// an outcome.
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

    /// Passes the payment that has this request's idempotency key, unless it has other terms.
    pub(super) fn accept(&self, entry: Entry) -> Result<Entry, SendError> {
        let fits = self.is_for(&entry) && self.seq.is_none_or(|seq| seq == entry.seq());
        if fits { Ok(entry) } else { Err(SendError::Mismatch { seq: entry.seq(), id: entry.id() }) }
    }

    /// Whether a payment has these terms.
    pub(super) fn is_for(&self, entry: &Entry) -> bool {
        let payment = &entry.signed.payment;
        payment.payee == self.payee && payment.amount == self.amount && *payment.memo == *self.memo
    }
}

/// How far and how long to wait.
#[derive(Clone, Copy, Debug)]
pub struct Patience {
    /// The stage to wait for.
    pub wait: Progress,
    /// When to stop waiting.
    pub deadline: Instant,
}

impl Patience {
    /// Waits for `wait`, at most `timeout` from now.
    pub fn new(wait: Progress, timeout: Duration) -> Patience {
        Patience {
            wait,
            deadline: Instant::now() + timeout.min(Duration::from_secs(u32::MAX.into())),
        }
    }

    /// The time until the deadline.
    pub fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

/// Growing pauses between tries.
pub(super) struct Backoff {
    patience: Patience,
    pause: Duration,
}

impl Backoff {
    pub(super) fn new(patience: Patience) -> Backoff {
        Backoff { patience, pause: PAUSE_MIN }
    }

    /// Pauses, and tells whether there is time for another try.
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
    /// The stage reported by the endpoint; `final` and later ones only with a verified receipt.
    pub stage: Progress,
    /// What its receipts prove, from `final` on.
    pub paid: Option<Payment>,
    /// Whether an earlier call has signed it.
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
        /// Stable name for programs.
        kind: &'static str,
        /// For people.
        message: String,
    },
    /// The endpoint did not answer. Nothing was signed.
    #[error("{0}; nothing was signed")]
    Call(#[source] Error),
    /// The signer has failed, or its signature is invalid. Nothing was stored or sent.
    #[error("{0}; nothing was signed")]
    Signer(#[source] Error),
    /// The idempotency key stands for a payment with other terms. Nothing was signed.
    #[error(
        "the idempotency key belongs to payment {id} at seq {seq}, which has other terms; nothing \
         was signed"
    )]
    Mismatch {
        /// That payment's seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
    },
    /// Another device may have paid with the idempotency key. Nothing was signed.
    #[error(
        "nothing was signed, because another device may have paid with this idempotency key: the \
         search of the account's payments stopped at seq {seq} ({cause}). Try again, or use a \
         node with a longer history. If you know that the key is unused, shorten the idempotency \
         period; 0 turns the search off"
    )]
    Unsearched {
        /// The highest seq that may have that payment.
        seq: Seq,
        /// Why it is unknown.
        cause: String,
    },
    /// An earlier payment must get its outcome first. Nothing was signed.
    #[error(
        "the earlier payment {id} at seq {seq} was sent again but has no outcome yet ({cause}); \
         nothing new was signed. A signed payment cannot be withdrawn: if the account cannot \
         afford that one, pay in what is missing"
    )]
    InTheWay {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// Why it has none.
        #[source]
        cause: Box<SendError>,
    },
    /// The endpoint's next seq is not confirmed. Nothing was signed.
    #[error(
        "the endpoint reports next seq {said}, but the newest state signed by the account's \
         committee has {shown}; nothing was signed. If the key was just used elsewhere, try again \
         later. Otherwise use another endpoint"
    )]
    NextSeq {
        /// The endpoint's value.
        said: Seq,
        /// The signed value.
        shown: Seq,
    },
    /// An equal payment exists at another seq. Nothing was signed.
    #[error(
        "the outcome of the equal payment {id} at seq {seq} is unknown, so a payment at seq \
         {asked} might pay twice; nothing was signed"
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
        stage: Option<Progress>,
        /// Why it would wait forever, if it would.
        waits: Option<Waits>,
        /// The last answer.
        #[source]
        cause: Box<Error>,
    },
    /// It will never be applied, as signed by the committee of the payer's shard.
    #[error(
        "payment {id} at seq {seq} will never be applied: {} (signed by the shard's committee)",
        taken_by(fate)
    )]
    Dead {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// What took the seq.
        fate: Fate,
    },
    /// The object has refused it, as signed by the committee of the object's shard. The amount is
    /// on its way back.
    #[error("the object has refused payment {id} at seq {seq}: {}", refusal.text)]
    Returned {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// Why the object has refused it.
        refusal: Refusal,
        /// The receipt of the object's reply.
        receipt: Vec<u8>,
    },
    /// The endpoint says that its seq went to another payment, but no signature confirms it.
    #[error(
        "the endpoint reports `{said}` for payment {id} at seq {seq}, but no signature confirms it"
    )]
    Unshown {
        /// Its seq.
        seq: Seq,
        /// Its id.
        id: PaymentId,
        /// Whether the seq is settled in a state signed by the committee: the payment is paid, or
        /// never will be.
        is_passed: bool,
        /// The kind of the endpoint's answer.
        said: String,
    },
    /// The endpoint claims to refuse it permanently. It stays in the journal.
    #[error("payment {id} at seq {seq} is refused: {cause}")]
    Rejected {
        /// Its seq.
        seq: Seq,
        /// Its id.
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
        found: PaymentId,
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

fn word(stage: Option<Progress>) -> &'static str {
    stage.map_or("signed", Progress::word)
}

impl SendError {
    /// The request's payment, if it is signed. Unless it is [settled](SendError::settled), it may
    /// be paid or be paid later.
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

    /// The seq of the request's payment, if this error is its proven outcome: it is dead, or an
    /// object has refused it.
    pub fn settled(&self) -> Option<Seq> {
        if let SendError::Dead { seq, .. } | SendError::Returned { seq, .. } = self {
            Some(*seq)
        } else {
            None
        }
    }

    /// Once the request's payment is signed, no error may pass for one after which nothing was
    /// signed.
    pub(super) fn concerning(self, entry: &Entry) -> SendError {
        if self.payment().is_some() { self } else { self.holding_up(entry) }
    }

    /// The error of a signed payment that has no outcome because of this error, which is not its
    /// own.
    pub(super) fn holding_up(&self, entry: &Entry) -> SendError {
        let earlier = if let SendError::InTheWay { seq, id, .. } = self {
            Some((*seq, *id))
        } else {
            self.payment()
        };
        let cause = match earlier {
            Some((seq, id)) => Error::passing(
                "in_the_way",
                format!("the earlier payment {id} at seq {seq} has no outcome yet"),
            ),
            None => Error::passing("store", self.to_string()),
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
