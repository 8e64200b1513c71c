//! How the bytes of a call reach a method, and how its answer returns.

use core::fmt::Display;

use crate::data::{Data, Malformed};
use crate::description::{self, Method, Text, Type};
use crate::host;
use crate::state::State;

/// Why a program refused a call. Nothing that the call changed is kept.
///
/// The SDK itself uses the kinds `unknown_method` and `invalid_arguments`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// A word by which clients tell refusals apart.
    pub kind: String,
    /// An explanation for people.
    pub text: String,
}

/// The result of a method that can refuse a call.
pub type Result<T, E = Refusal> = core::result::Result<T, E>;

impl Refusal {
    /// See [`ensure!`](crate::ensure) for the usual case.
    pub fn new(kind: &str, text: impl Display) -> Self {
        Refusal { kind: kind.to_owned(), text: text.to_string() }
    }
}

impl From<Malformed> for Refusal {
    fn from(_: Malformed) -> Self {
        Refusal::new("invalid_arguments", "the arguments do not have the types of the method")
    }
}

/// An object's methods. `#[shared_object]` on an `impl` implements it.
pub trait Object: State {
    /// The methods in the program's description.
    const METHODS: &'static [Method];

    /// Calls the method with this id.
    fn call(&mut self, method: u32, arguments: &[u8]) -> Result<Vec<u8>>;
}

/// The description of an object's program.
#[doc(hidden)]
pub const fn describe<T: Object>() -> Text {
    description::json(T::NAME, T::TEXT, T::FIELDS, T::METHODS)
}

/// What a method can return: [`Data`], or a [`Result`] of it.
#[diagnostic::on_unimplemented(
    message = "a method cannot return `{Self}`",
    label = "not a type for answers",
    note = "a method returns `Data`, or a `Result` of it whose error is a `Refusal`",
    note = "write `#[derive(Data)]` on your own types; instead of `usize` use `u32`, instead of `HashMap` a `BTreeMap`"
)]
pub trait Answer {
    /// The answer's type in the program's description.
    const TYPE: &'static Type;
    /// The answer's bytes.
    fn into_bytes(self) -> Result<Vec<u8>>;
}

impl<T: Data> Answer for T {
    const TYPE: &'static Type = T::TYPE;
    fn into_bytes(self) -> Result<Vec<u8>> {
        Ok(self.to_bytes())
    }
}

impl<T: Data> Answer for Result<T> {
    const TYPE: &'static Type = T::TYPE;
    fn into_bytes(self) -> Result<Vec<u8>> {
        self.map(|value| value.to_bytes())
    }
}

/// Runs one call, with arguments of `len` bytes: 0 if it is answered, 1 if it is refused.
pub fn run<T: Object>(method: u32, len: u32) -> u32 {
    #[cfg(target_arch = "wasm32")]
    std::panic::set_hook(Box::new(|panic| host::panicked(&panic.to_string())));

    let arguments = host::arguments(len as usize);
    let mut object = T::load();
    match object.call(method, &arguments) {
        Ok(answer) => {
            if T::METHODS.iter().any(|known| known.id == method && known.kind != "getter") {
                object.store();
            }
            host::answer(&answer);
            0
        }
        Err(refusal) => {
            host::answer(&(refusal.kind, refusal.text).to_bytes());
            1
        }
    }
}

/// Makes a type the object of its module.
#[doc(hidden)]
#[macro_export]
macro_rules! export {
    ($object:ty) => {
        // All such macros have one place in a crate, so a second object does not compile.
        #[doc(hidden)]
        #[macro_export]
        macro_rules! a_program_has_only_one_shared_object {
            () => {};
        }

        const _: () = {
            use $crate::call::describe;
            use $crate::description::{Text, exact};

            const TEXT: Text = describe::<$object>();

            #[cfg_attr(target_arch = "wasm32", used, unsafe(link_section = "smt.object"))]
            static DESCRIPTION: [u8; TEXT.len] = exact(&TEXT);

            #[cfg(target_arch = "wasm32")]
            #[unsafe(no_mangle)]
            extern "C" fn call(method: u32, len: u32) -> u32 {
                $crate::call::run::<$object>(method, len)
            }
        };
    };
}
