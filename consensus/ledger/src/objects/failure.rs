//! Constructors for `Failure`, the error that a client receives when its call of an object's method
//! fails.

use smt_types::operation::{Cause, Failure};

pub(crate) fn failure(cause: Cause, text: impl Into<String>) -> Failure {
    Failure { cause, kind: String::new(), text: text.into() }
}

/// Creates a refusal, by which a program or the ledger rejects a call. `kind` is a machine-readable
/// error code, and `text` is the explanation for people.
pub fn refuse(kind: &str, text: impl Into<String>) -> Failure {
    Failure { cause: Cause::Refused, kind: kind.to_owned(), text: text.into() }
}

/// Creates the failure for a call of a method that does not exist.
#[must_use]
pub fn unknown_method(method: u32) -> Failure {
    failure(Cause::UnknownMethod, format!("the program has no method {method}"))
}

/// Creates the failure for arguments that do not fit the method.
pub fn invalid_arguments(text: impl Into<String>) -> Failure {
    failure(Cause::InvalidArguments, text)
}

/// Creates the failure for a call that has run out of fuel. The text is empty here. When the call
/// ends, it is replaced with a breakdown of what the fuel was spent on.
pub(crate) fn out_of_fuel() -> Failure {
    failure(Cause::OutOfFuel, "")
}

pub(super) fn read_only() -> Failure {
    refuse("read_only", "this method changes the object: call it by an operation")
}

pub(super) fn unknown_object() -> Failure {
    refuse("unknown_object", "there is no such object")
}
