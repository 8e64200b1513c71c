//! The error for a WebAssembly module that fails validation, and so cannot be published as a
//! program. The registry reports it to the publisher, and developer tools report it before
//! publishing.

use super::call::Call;
use super::failure::refuse;
use smt_types::operation::Failure;
use std::fmt::{self, Display};

/// The reason why a module is refused.
///
/// `text` is our own wording, and `detail` is a library's error message. They are kept apart
/// because all replicas must agree on the text of a call's outcome, so only `text` may go into it.
#[derive(Debug)]
pub(super) struct Defect {
    text: String,
    detail: Option<String>,
}

impl Defect {
    pub(super) fn new(text: impl Into<String>) -> Defect {
        Defect { text: text.into(), detail: None }
    }

    /// Creates a defect that a library has reported as `error`.
    pub(super) fn found(text: impl Into<String>, error: impl Display) -> Defect {
        Defect { text: text.into(), detail: Some(error.to_string()) }
    }

    /// Returns the failure for a call that tries to publish the module. The library's message goes
    /// only into the call's debug log, on which replicas need not agree.
    pub(super) fn refusal(self, call: &mut Call) -> Failure {
        self.detail.iter().for_each(|detail| call.note(detail));
        refuse("bad_module", self.text)
    }
}

impl Display for Defect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)?;
        self.detail.iter().try_for_each(|detail| write!(f, ": {detail}"))
    }
}

/// This conversion is for developer tools, and includes the library's message. Never use it for an
/// outcome that replicas must agree on.
impl From<Defect> for Failure {
    fn from(defect: Defect) -> Failure {
        refuse("bad_module", defect.to_string())
    }
}
