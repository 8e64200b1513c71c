//! Why a module cannot be published.

use super::call::Call;
use super::failure::refuse;
use smt_types::operation::Failure;
use std::fmt::{self, Display};

/// What is wrong with a module. Replicas must agree on an outcome's text, so a library's words are
/// kept apart from ours.
#[derive(Debug)]
pub(super) struct Defect {
    text: String,
    detail: Option<String>,
}

impl Defect {
    pub(super) fn new(text: impl Into<String>) -> Defect {
        Defect { text: text.into(), detail: None }
    }

    /// A defect that a library has found, with its `error`.
    pub(super) fn found(text: impl Into<String>, error: impl Display) -> Defect {
        Defect { text: text.into(), detail: Some(error.to_string()) }
    }

    /// The outcome of a call that publishes the module. The library's words go into the call's log.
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

/// For tools, which show all there is to know. Never for an outcome.
impl From<Defect> for Failure {
    fn from(defect: Defect) -> Failure {
        refuse("bad_module", defect.to_string())
    }
}
