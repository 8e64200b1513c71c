//! Converts the wallet's errors into command failures, each with an exit code, an error kind and
//! advice for the user.
//!
//! The error kind is a stable name, such as `wrong_passphrase`, that scripts read from the JSON
//! output. `Failure::with` adds further fields to that output. The exit code is `Exit::Unfinished`
//! if repeating the command can complete its work, and `Exit::Failed` if it would fail again.

use crate::keystore::KeystoreError;
use crate::names::NamesError;
use crate::network::NetworkError;
use crate::secret::SecretError;
use serde_json::Value;
use smt_api::error::ErrorKind;
use smt_base::output::{Exit, Failure, Reported, chain, one_line};
use smt_client::journal::{Journal, JournalError, PlanError};
use smt_client::network::ProofError;
use smt_client::send::{Progress, SendError, Waits};
use smt_client::{Error, Refusal};
use smt_types::Seq;
use smt_types::proof::Fate;

/// The payments whose outcomes a command reports, by seq, and the journal in which to mark them as
/// reported.
#[derive(Debug)]
pub struct ReportedPayments(pub Journal, pub Vec<Seq>);

impl Reported for ReportedPayments {
    /// Marks the payments as reported in the journal. This is called only after the command's
    /// output has been written, so that a crash cannot hide an outcome from the user.
    fn note(&self) -> Result<(), Failure> {
        self.1.iter().try_for_each(|seq| self.0.reported(*seq)).map_err(IntoFailure::into_failure)
    }
}

/// A substitute for `Into<Failure>` for the errors of `smt-client`. That crate does not depend on
/// `Failure`, and the orphan rule forbids implementing `From` here.
pub trait IntoFailure {
    /// Converts the error into a failure with an exit code and advice.
    fn into_failure(self) -> Failure;
}

impl From<SecretError> for Failure {
    fn from(error: SecretError) -> Failure {
        let kind = match error {
            SecretError::TooOpen(_) => "too_open",
            SecretError::NotASeed { .. } | SecretError::NotHex { .. } => "not_a_key",
            SecretError::WordCount(_) | SecretError::UnknownWord(_) | SecretError::Checksum => {
                "bad_phrase"
            }
            SecretError::Differ | SecretError::TooShort(_) => "bad_passphrase",
            _ => "secret",
        };
        Failure::new(Exit::Failed, kind, &error)
    }
}

impl From<KeystoreError> for Failure {
    fn from(error: KeystoreError) -> Failure {
        let kind = match error {
            KeystoreError::Name => "bad_name",
            KeystoreError::Unknown { .. } => "unknown_key",
            KeystoreError::Taken(_) | KeystoreError::Held(_) => "key_exists",
            KeystoreError::TooOpen { .. } => "too_open",
            KeystoreError::Damaged { .. } | KeystoreError::Foreign(_) => "damaged",
            KeystoreError::Version { .. } => "newer_version",
            KeystoreError::Passphrase(_) => "wrong_passphrase",
            KeystoreError::NoPhrase(_) => "no_phrase",
            KeystoreError::OnlyPublic(_) => "no_private_key",
            KeystoreError::Secret(inner) => return inner.into(),
            _ => "keystore",
        };
        Failure::new(Exit::Failed, kind, &error)
    }
}

impl IntoFailure for JournalError {
    fn into_failure(self) -> Failure {
        journal_failure(&self)
    }
}

/// Chooses the exit code and the error kind for an error of the journal. Only `Busy`, which means
/// that the journal is locked, is worth a retry.
fn journal_failure(error: &JournalError) -> Failure {
    let (exit, kind) = match error {
        JournalError::OtherPayment { .. } => (Exit::Failed, "seq_given_out"),
        JournalError::Foreign { .. } => (Exit::Failed, "wrong_network"),
        JournalError::Damaged { .. } => (Exit::Failed, "damaged"),
        JournalError::Version { .. } => (Exit::Failed, "newer_version"),
        JournalError::Busy => (Exit::Unfinished, "busy"),
        JournalError::File { .. } => (Exit::Failed, "file"),
    };
    Failure::new(exit, kind, error)
}

impl IntoFailure for Error {
    /// Converts the error of a request to a node. If `refused` is set, an object's program has
    /// refused the call and has chosen the error's kind and message.
    fn into_failure(self) -> Failure {
        if self.refused {
            // `foreign` escapes the untrusted message before it is printed as text.
            return Failure::foreign(Exit::Failed, &self.kind, &self.message).with("refused", true);
        }
        let error = printable(self);
        Failure::new(
            if error.retryable { Exit::Unfinished } else { Exit::Failed },
            &error.kind,
            &error,
        )
    }
}

impl IntoFailure for Refusal {
    /// Converts an object's refusal of a payment into a failure that states that nothing was paid.
    fn into_failure(self) -> Failure {
        let text = format!(
            "the object has refused the payment, so the amount comes back: {}",
            one_line(&self.text)
        );
        Failure::text(Exit::Failed, &self.kind, text).with("refused", true).with("paid", false)
    }
}

/// Prepares the error of a request for printing. Connection failures are mapped to the error kinds
/// that commands use, and text from the endpoint is reduced to one line.
pub(crate) fn printable(error: Error) -> Error {
    // If no endpoint accepted a connection, the detail `cause` has the kind of the underlying
    // error.
    let cause = error.details.get("cause").filter(|_| error.is(&["unreachable", "wrong_network"]));
    let (kind, retryable, advice) = match cause.unwrap_or(&error.kind).as_str() {
        "wrong_network" if cause.is_some() => (
            "other_genesis",
            false,
            "the network may have been restarted, which `smt-node network add` with its new hash \
             accepts: ",
        ),
        "bad_reply" => ("not_a_node", false, ""),
        kind if cause.is_some() || ["disconnected", "no_answer"].contains(&kind) => {
            ("unreachable", true, "no endpoint answers: ")
        }
        kind => (kind, error.retryable, ""),
    };
    let (kind, message) = (one_line(kind), format!("{advice}{}", one_line(&error.message)));
    Error { kind, message, retryable, ..error }
}

impl From<NetworkError> for Failure {
    fn from(error: NetworkError) -> Failure {
        let kind = match error {
            NetworkError::Call(inner) => return inner.into_failure(),
            NetworkError::Pin(inner) => return inner.into_failure(),
            NetworkError::OtherGenesis { .. } | NetworkError::Hash { .. } => "other_genesis",
            NetworkError::Number { .. } => "wrong_network",
            NetworkError::Unknown(_) => "unknown_network",
            NetworkError::Unnamed(_) => "unnamed_network",
            NetworkError::Genesis(_) | NetworkError::State(_) | NetworkError::Key(_) => {
                "bad_genesis"
            }
            NetworkError::NoFile => "no_genesis_file",
            NetworkError::Damaged { .. } => "damaged",
            NetworkError::File { .. } => "file",
        };
        Failure::new(Exit::Failed, kind, &error)
    }
}

impl From<NamesError> for Failure {
    fn from(error: NamesError) -> Failure {
        let kind = match error {
            NamesError::Network(inner) => return inner.into(),
            NamesError::Name(_) | NamesError::Local => "bad_name",
            NamesError::Unknown { .. } => "unknown_network",
            NamesError::Taken { .. } => "network_exists",
            NamesError::Version(_) => "newer_version",
            NamesError::TooMany => "too_many",
        };
        Failure::new(Exit::Failed, kind, &error)
    }
}

impl IntoFailure for ProofError {
    fn into_failure(self) -> Failure {
        Failure::new(Exit::Failed, "receipt_refused", &self)
    }
}

impl IntoFailure for SendError {
    /// Converts the error of sending a payment, and adds advice on how to continue without paying
    /// twice. If the error concerns a signed payment, the JSON output gets its seq and id.
    fn into_failure(self) -> Failure {
        let error = self;
        let with_payment = |failure: Failure, seq: Seq, id: String| {
            failure.with("seq", seq.to_string()).with("id", id)
        };
        match &error {
            // The request cannot succeed, and nothing was signed.
            SendError::Refused { kind, .. } => Failure::new(Exit::Failed, kind, &error),
            // The endpoint did not answer or the signer has failed, so no payment was sent.
            SendError::Call(cause) | SendError::Signer(cause) => {
                let exit = if cause.retryable { Exit::Unfinished } else { Exit::Failed };
                Failure::new(exit, &cause.kind, &error)
            }
            // An earlier payment must get its outcome before a new one can be signed.
            SendError::InTheWay { seq, id, cause } => {
                let unfinished = matches!(**cause, SendError::Unfinished { .. });
                let exit = if unfinished { Exit::Unfinished } else { Exit::Failed };
                with_payment(Failure::new(exit, "in_the_way", &error), *seq, id.to_string())
            }
            // The payment is signed and stored, but has not reached the wanted stage. `waits` is
            // what holds it up, if that is known. `chain` formats an error with all its causes.
            SendError::Unfinished { seq, id, stage, waits, cause } => {
                let more = match waits {
                    None if *stage >= Some(Progress::Final) => {
                        "the payment is paid, and cannot be lost. If it is for another shard, then \
                         that shard or a relay on the way may be slow or down; repeat the command \
                         to go on waiting"
                            .to_owned()
                    }
                    None => "the payment is stored; repeat the command to continue".to_owned(),
                    Some(Waits::Missing(first)) => format!(
                        "the payment is stored, but waits for seq {first}, at which this wallet \
                         has signed nothing. It continues after a payment with --seq {first}"
                    ),
                    Some(Waits::OtherNetwork { paid }) => format!(
                        "the network does not know the payment at seq {paid}, for which this \
                         wallet has a receipt. If it was restarted from the same genesis, run \
                         smt-node wallet forget, then pay again"
                    ),
                };
                let failure = Failure::text(
                    Exit::Unfinished,
                    &cause.kind,
                    format!("{}\n{more}", chain(&error)),
                );
                let stage = stage.map(|stage| Value::from(stage.word())).unwrap_or_default();
                with_payment(failure, *seq, id.to_string()).with("stage", stage)
            }
            // No signed state confirms the next seq that the endpoint reports.
            SendError::NextSeq { .. } => Failure::text(
                Exit::Unfinished,
                "next_seq_not_shown",
                format!("{error} (--rpc URL)"),
            ),
            // Another device may already have paid with this idempotency key.
            SendError::Unsearched { seq, .. } => {
                let text = format!("{error} (--idempotency-period 0)");
                Failure::text(Exit::Unfinished, "outcome_unknown", text)
                    .with("unsearched_seq", seq.to_string())
            }
            // A payment with the same terms and an unknown outcome exists at another seq.
            SendError::Equal { .. } => {
                let text = format!(
                    "{error}. `smt-node wallet finish ACCOUNT` completes it and shows its outcome. \
                     To pay a second time, add --again"
                );
                Failure::text(Exit::Failed, "equal_payment", text)
            }
            // The idempotency key belongs to a payment with different terms.
            SendError::Mismatch { seq, id } => with_payment(
                Failure::new(Exit::Failed, "idempotency_mismatch", &error),
                *seq,
                id.to_string(),
            ),
            // It is proven that the payment will never be applied.
            SendError::Dead { seq, id, fate } => {
                let kind =
                    if *fate == Fate::Void { ErrorKind::SlotVoid } else { ErrorKind::SeqUsed };
                let text = format!(
                    "{error}\nto pay, send it again, with the same idempotency key if it had one"
                );
                with_payment(Failure::text(Exit::Failed, kind.word(), text), *seq, id.to_string())
            }
            // The payee is an object, and `receipt` proves that it has refused the payment.
            SendError::Returned { seq, id, refusal, receipt } => {
                let failure =
                    refusal.clone().into_failure().with("reply_receipt", hex::encode(receipt));
                with_payment(failure, *seq, id.to_string())
            }
            // The endpoint claims, without proof, that another payment has used the seq.
            SendError::Unshown { seq, id, is_passed, .. } => {
                let (exit, more) = if *is_passed {
                    let text = "Its seq is settled: the payment was applied, or never will be. \
                                Ask a node that keeps all payments (--rpc URL), or the payee. If \
                                it did not arrive, repeat the command with --again";
                    (Exit::Failed, text)
                } else {
                    let text = "It may still be applied, so nothing new was signed. Repeat the \
                                command, preferably with another node (--rpc URL)";
                    (Exit::Unfinished, text)
                };
                with_payment(
                    Failure::text(exit, "not_shown", format!("{error}\n{more}")),
                    *seq,
                    id.to_string(),
                )
            }
            // The endpoint claims to refuse the payment permanently. It stays in the journal.
            SendError::Rejected { seq, id, cause } => {
                with_payment(Failure::new(Exit::Failed, &cause.kind, &error), *seq, id.to_string())
            }
            // The endpoint reports the payment as final, but its receipt is invalid.
            SendError::Unproven { seq, id, .. } => with_payment(
                Failure::new(Exit::Failed, "receipt_refused", &error),
                *seq,
                id.to_string(),
            ),
            // The endpoint's reply or receipt is about a different payment.
            SendError::Confused { seq, id, .. } => with_payment(
                Failure::new(Exit::Failed, "confused_endpoint", &error),
                *seq,
                id.to_string(),
            ),
            // No seq can be chosen for the payment. With `Gap`, the reason is that the journal has
            // later payments, but none at the seq `missing`.
            SendError::Plan(plan @ PlanError::Gap { missing, .. }) => Failure::text(
                Exit::Failed,
                plan.kind(),
                format!("{plan}. To use seq {missing}, add --seq {missing}"),
            ),
            SendError::Plan(plan) => Failure::new(Exit::Failed, plan.kind(), plan),
            SendError::Journal(inner) => journal_failure(inner),
        }
    }
}
