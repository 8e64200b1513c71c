//! Constructors for the ways in which a call fails.

use smt_types::operation::{Cause, Failure};

/// A failure of the host's own.
pub(crate) fn failure(cause: Cause, text: impl Into<String>) -> Failure {
    Failure { cause, kind: String::new(), text: text.into() }
}

/// Refuses a call: `kind` is a word for programs, `text` for people.
pub fn refuse(kind: &str, text: impl Into<String>) -> Failure {
    Failure { cause: Cause::Refused, kind: kind.to_owned(), text: text.into() }
}

/// There is no such method.
#[must_use]
pub fn unknown_method(method: u32) -> Failure {
    failure(Cause::UnknownMethod, format!("the program has no method {method}"))
}

/// The arguments do not fit the method.
pub fn invalid_arguments(text: impl Into<String>) -> Failure {
    failure(Cause::InvalidArguments, text)
}

/// It gets its text from the bill when the call ends.
pub(crate) fn out_of_fuel() -> Failure {
    failure(Cause::OutOfFuel, "")
}

pub(super) fn read_only() -> Failure {
    refuse("read_only", "this method changes the object: call it by an operation")
}

pub(super) fn unknown_object() -> Failure {
    refuse("unknown_object", "there is no such object")
}
