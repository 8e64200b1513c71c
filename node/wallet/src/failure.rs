//! The wallet's errors as outcomes of its commands.

use crate::endpoint::CallError;
use crate::journal::{Journal, JournalError, PlanError};
use crate::keystore::KeystoreError;
use crate::names::NamesError;
use crate::network::{NetworkError, ProofError};
use crate::secret::SecretError;
use crate::send::{SendError, Waits};
use serde_json::Value;
use smt_api::error::ErrorKind;
use smt_base::output::{Exit, Failure, Reported, chain};
use smt_ledger::history::Fate;
use smt_types::Seq;

/// A payment whose outcome is reported.
#[derive(Debug)]
pub struct ReportedPayment(pub Journal, pub Seq);

impl Reported for ReportedPayment {
    fn note(&self) -> Result<(), Failure> {
        Ok(self.0.reported(self.1)?)
    }
}

impl From<SecretError> for Failure {
    fn from(error: SecretError) -> Failure {
        let kind = match error {
            SecretError::TooOpen(_) => "too_open",
            SecretError::NotASeed { .. } | SecretError::NotHex { .. } => "not_a_key",
            SecretError::WordCount(_) | SecretError::UnknownWord(_) | SecretError::Checksum => "bad_phrase",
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
            KeystoreError::Secret(inner) => return inner.into(),
            _ => "keystore",
        };
        Failure::new(Exit::Failed, kind, &error)
    }
}

impl From<JournalError> for Failure {
    fn from(error: JournalError) -> Failure {
        let (exit, kind) = match error {
            JournalError::OtherPayment { .. } => (Exit::Failed, "seq_given_out"),
            JournalError::Foreign { .. } => (Exit::Failed, "wrong_network"),
            JournalError::Damaged { .. } => (Exit::Failed, "damaged"),
            JournalError::Busy(_) => (Exit::Unfinished, "busy"),
            JournalError::File { .. } => (Exit::Failed, "file"),
        };
        Failure::new(exit, kind, &error)
    }
}

impl From<CallError> for Failure {
    fn from(error: CallError) -> Failure {
        let exit = if error.retryable() { Exit::Unfinished } else { Exit::Failed };
        Failure::new(exit, error.kind(), &error)
    }
}

impl From<NetworkError> for Failure {
    fn from(error: NetworkError) -> Failure {
        let kind = match error {
            NetworkError::Call(inner) => return inner.into(),
            NetworkError::OtherGenesis { .. } | NetworkError::Hash { .. } => "other_genesis",
            NetworkError::Number { .. } => "wrong_network",
            NetworkError::Unknown(_) => "unknown_network",
            NetworkError::Unnamed(_) => "unnamed_network",
            NetworkError::Genesis(_) | NetworkError::State(_) | NetworkError::Key(_) => "bad_genesis",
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
            NamesError::Url(_) => "bad_url",
            NamesError::TooMany => "too_many",
        };
        Failure::new(Exit::Failed, kind, &error)
    }
}

impl From<ProofError> for Failure {
    fn from(error: ProofError) -> Failure {
        Failure::new(Exit::Failed, "receipt_refused", &error)
    }
}

impl From<PlanError> for Failure {
    fn from(error: PlanError) -> Failure {
        let kind = match error {
            PlanError::Gap { .. } => "seq_gap",
            PlanError::Used { .. } => "seq_used",
            PlanError::Exhausted => "seq_exhausted",
        };
        Failure::new(Exit::Failed, kind, &error)
    }
}

impl From<SendError> for Failure {
    fn from(error: SendError) -> Failure {
        let with_payment = |failure: Failure, seq: Seq, id: String| failure.with("seq", seq.to_string()).with("id", id);
        match &error {
            SendError::Refused { kind, .. } => Failure::new(Exit::Failed, kind, &error),
            SendError::Call(cause) => {
                let exit = if cause.retryable() { Exit::Unfinished } else { Exit::Failed };
                Failure::new(exit, cause.kind(), &error)
            }
            SendError::InTheWay { seq, id, cause } => {
                let unfinished = matches!(**cause, SendError::Unfinished { .. });
                let exit = if unfinished { Exit::Unfinished } else { Exit::Failed };
                with_payment(Failure::new(exit, "in_the_way", &error), *seq, id.to_string())
            }
            SendError::Unfinished { seq, id, stage, waits, cause } => {
                let more = match waits {
                    None => "the payment is stored; repeat the command to continue".to_owned(),
                    Some(Waits::Missing(first)) => format!(
                        "the payment is stored, but waits for seq {first}, at which this wallet has signed nothing. \
                         It continues after a payment with --seq {first}"
                    ),
                    Some(Waits::OtherNetwork { paid }) => format!(
                        "the network does not know the payment at seq {paid}, for which this wallet has a receipt. If it was restarted from \
                         the same genesis, run smt-node wallet forget, then pay again"
                    ),
                };
                let failure = Failure::text(Exit::Unfinished, cause.kind(), format!("{}\n{more}", chain(&error)));
                let stage = stage.map(|stage| Value::from(stage.word())).unwrap_or_default();
                with_payment(failure, *seq, id.to_string()).with("stage", stage)
            }
            SendError::NextSeq { .. } => Failure::new(Exit::Unfinished, "next_seq_not_shown", &error),
            SendError::Equal { .. } => Failure::new(Exit::Failed, "equal_payment", &error),
            SendError::Dead { seq, id, fate } => {
                let kind = if *fate == Fate::Void { ErrorKind::SlotVoid } else { ErrorKind::SeqUsed };
                let text = format!("{error}\nrepeat the command to pay again");
                with_payment(Failure::text(Exit::Failed, kind.word(), text), *seq, id.to_string())
            }
            SendError::Unshown { seq, id, is_passed, .. } => {
                let (exit, more) = if *is_passed {
                    let text = "Its seq is settled: the payment was applied, or never will be. Ask a node that keeps all payments (--rpc URL), or the payee. \
                                If it did not arrive, repeat the command with --again";
                    (Exit::Failed, text)
                } else {
                    let text = "It may still be applied, so nothing new was signed. Repeat the command, preferably with another node (--rpc URL)";
                    (Exit::Unfinished, text)
                };
                with_payment(Failure::text(exit, "not_shown", format!("{error}\n{more}")), *seq, id.to_string())
            }
            SendError::Rejected { seq, id, cause } => {
                with_payment(Failure::new(Exit::Failed, cause.kind(), &error), *seq, id.to_string())
            }
            SendError::Unproven { seq, id, .. } => {
                with_payment(Failure::new(Exit::Failed, "receipt_refused", &error), *seq, id.to_string())
            }
            SendError::Confused { seq, id, .. } => {
                with_payment(Failure::new(Exit::Failed, "confused_endpoint", &error), *seq, id.to_string())
            }
            SendError::Journal(_) | SendError::Plan(_) => match error {
                SendError::Journal(inner) => inner.into(),
                SendError::Plan(inner) => inner.into(),
                other => Failure::new(Exit::Failed, "failed", &other),
            },
        }
    }
}
