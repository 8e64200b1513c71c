//! The error for a WebAssembly module that fails validation, and so cannot be published as a
//! program.
//!
//! A library's error message must never reach a call, not even its debug log, whose length costs
//! gas. Such a message can differ between replicas: one from the WebAssembly engine includes a
//! per-process counter. So a library's error is kept only inside a [`Defect`], and only the checks
//! for developer tools read it.

use super::failure::refuse;
use smt_types::operation::Failure;
use std::fmt::Display;

/// The reason why a module is refused.
///
/// `text` is our own wording, and `detail` is a library's error message. The type has neither
/// `Display` nor `Debug`, so that `detail` cannot be printed by accident.
pub(super) struct Defect {
    text: String,
    detail: Option<String>,
}

impl Defect {
    pub(super) fn new(text: impl Into<String>) -> Defect {
        Defect { text: text.into(), detail: None }
    }

    pub(super) fn found(text: impl Into<String>, error: impl Display) -> Defect {
        Defect { text: text.into(), detail: Some(error.to_string()) }
    }

    /// Returns the text with the library's explanation, which must never reach a call.
    pub(super) fn for_developer_tools(self) -> String {
        match self.detail {
            Some(detail) => format!("{}: {detail}", self.text),
            None => self.text,
        }
    }
}

/// The failure has only our own text.
impl From<Defect> for Failure {
    fn from(defect: Defect) -> Failure {
        refuse("bad_module", defect.text)
    }
}
