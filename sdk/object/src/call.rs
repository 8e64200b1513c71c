//! The return types of a program's methods.
//!
//! A method either returns an [`Answer`], or rejects the call with a [`Refusal`].

use core::fmt::Display;

use crate::data::{Data, Malformed};
use crate::description::Type;

/// Why a program refused a call. Nothing that the call changed is kept.
///
/// The SDK itself uses the kinds `unknown_method` and `invalid_arguments`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// A short identifier by which clients tell refusals apart.
    pub kind: String,
    /// A human-readable explanation.
    pub text: String,
}

/// The result of a method that can refuse a call.
pub type Result<T, E = Refusal> = core::result::Result<T, E>;

impl Refusal {
    /// Creates a refusal. [`ensure!`](crate::ensure) is shorter in the usual case.
    pub fn new(kind: &str, text: impl Display) -> Self {
        Refusal { kind: kind.to_owned(), text: text.to_string() }
    }
}

impl From<Malformed> for Refusal {
    fn from(_: Malformed) -> Self {
        Refusal::new("invalid_arguments", "the arguments do not have the types of the method")
    }
}

/// What a method can return: [`Data`], or a [`Result`] of it.
#[diagnostic::on_unimplemented(
    message = "a method cannot return `{Self}`",
    label = "not a type for answers",
    note = "a method returns `Data`, or a `Result` of it whose error is a `Refusal`",
    note = "write `#[derive(Data)]` on your own types; instead of `usize` use `u32`, instead of \
            `HashMap` a `BTreeMap`"
)]
pub trait Answer {
    /// What a caller gets if the method succeeds.
    type Value;
    /// The answer's type in the program's description, from which clients are generated.
    const TYPE: &'static Type;
    /// Encodes the answer, or returns the refusal.
    fn into_bytes(self) -> Result<Vec<u8>>;
    /// Returns the answer's value, or `None` for a refusal.
    fn value(&self) -> Option<&impl Data>;
}

impl<T: Data> Answer for T {
    type Value = T;
    const TYPE: &'static Type = T::TYPE;
    fn into_bytes(self) -> Result<Vec<u8>> {
        Ok(self.to_bytes())
    }
    fn value(&self) -> Option<&impl Data> {
        Some(self)
    }
}

impl<T: Data> Answer for Result<T> {
    type Value = T;
    const TYPE: &'static Type = T::TYPE;
    fn into_bytes(self) -> Result<Vec<u8>> {
        self.map(|value| value.to_bytes())
    }
    fn value(&self) -> Option<&impl Data> {
        self.as_ref().ok()
    }
}

/// What `#[init]`, `#[joined]` and `#[left]` methods can return: `()` or `Result<()>`. These
/// methods run when the object is created or a user joins or leaves, and no client receives an
/// answer from them.
#[diagnostic::on_unimplemented(
    message = "this method returns nothing or `Result<()>`, not `{Self}`",
    note = "change the object through `&mut self`"
)]
pub trait NoAnswer: Answer {}

impl NoAnswer for () {}
impl NoAnswer for Result<()> {}

/// Encodes the result of a method that must not return a value. Generated code calls this function,
/// so that any other return type fails to compile with the message of `NoAnswer`.
#[doc(hidden)]
pub fn no_answer<A: NoAnswer>(answer: A) -> Result<Vec<u8>> {
    answer.into_bytes()
}
