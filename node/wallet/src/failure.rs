//! Converts the wallet's errors into command failures, each with an exit code, an error kind and
//! advice for the user.
//!
//! The exit code is `Exit::Unfinished` if repeating the command can complete its work, and
//! `Exit::Failed` if it would fail again.

use crate::keystore::KeystoreError;
use crate::names::NamesError;
use crate::network::NetworkError;
use crate::secret::SecretError;
use smt_base::output::{Exit, Failure, one_line};
use smt_client::network::ProofError;
use smt_client::{Error, Refusal};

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
            SecretError::Version(_) => "newer_version",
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
            KeystoreError::Version(_) => "newer_version",
            KeystoreError::Passphrase(_) => "wrong_passphrase",
            KeystoreError::NoPhrase(_) => "no_phrase",
            KeystoreError::OnlyPublic(_) => "no_private_key",
            KeystoreError::Secret(inner) => return inner.into(),
            _ => "keystore",
        };
        Failure::new(Exit::Failed, kind, &error)
    }
}

impl IntoFailure for Error {
    /// Converts the error of a request to a node. If `refused` is set, an object's program has
    /// refused the call and has chosen the error's kind and message.
    fn into_failure(self) -> Failure {
        if self.refused {
            // `foreign` escapes the untrusted message before it is printed as text.
            let kind = one_line(&self.kind);
            return Failure::foreign(Exit::Failed, &kind, &self.message).with("refused", true);
        }
        let error = printable(self);
        let exit = if error.retryable { Exit::Unfinished } else { Exit::Failed };
        let mut failure = Failure::new(exit, &error.kind, &error);
        let name = "first_ordinal";
        failure.fields.extend(error.details.get(name).map(|it| (name.into(), it.as_str().into())));
        failure
    }
}

/// Converts the error of a payment or a call with an id. Sets the fields `final` and `signed`, from
/// which [`Request::failed`](crate::ids::Request::failed) decides whether the request is over.
#[must_use]
pub fn attempt_failure(mut error: Error) -> Failure {
    let (details, is_final) = (error.details.clone(), error.is_final);
    if let Some(reason) = details.get("reason").filter(|_| !error.refused) {
        let state = match &error.payment {
            Some(paid) if paid.payee.raw().is_object() => {
                "the payment is final, but the object's reply is missing"
            }
            Some(_) => "the payment is final, but has not reached the wanted stage",
            None => "the outcome is unknown",
        };
        error.message = format!("{state}: {reason}");
    }
    let is_signed = details.get("signed").is_none_or(|signed| signed != "false");
    let mut failure = error.into_failure().with("final", is_final).with("signed", is_signed);
    for name in ["cause", "next_seq", "ordinal", "used_by", "voided"] {
        failure.fields.extend(details.get(name).map(|text| (name.into(), text.as_str().into())));
    }
    if is_final {
        failure.exit = Exit::Failed;
    }
    failure
}

impl IntoFailure for Refusal {
    fn into_failure(self) -> Failure {
        let text = format!(
            "the object has refused the payment, so the amount comes back: {}",
            one_line(&self.text)
        );
        Failure::text(Exit::Failed, &self.kind, text).with("refused", true).with("paid", false)
    }
}

/// Maps connection failures to the error kinds that commands use, and reduces text from the
/// endpoint to one line.
fn printable(error: Error) -> Error {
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
            NetworkError::OtherGenesis { .. } | NetworkError::Hash { .. } => "other_genesis",
            NetworkError::Number { .. } => "wrong_network",
            NetworkError::Unknown(_) => "unknown_network",
            NetworkError::Unnamed(_) => "unnamed_network",
            NetworkError::Genesis(_) | NetworkError::State(_) | NetworkError::Key(_) => {
                "bad_genesis"
            }
            NetworkError::NoFile => "no_genesis_file",
            NetworkError::Stored(inner) => return inner.into(),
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
            NamesError::Stored(inner) => return inner.into(),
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
