//! Routes a call to its method. This module supports the code that `#[shared_object]` generates,
//! and programs do not use it directly.
//!
//! At compile time, `collect` builds a table of the object's methods, and `describe` builds the
//! program's [description]. At run time, the node calls the function that `export!` defines, which
//! looks the method up by its id and runs it.
//!
//! The following examples test that mistakes are caught at compile time. Two `impl` blocks cannot
//! use the same method id:
//!
//! ```compile_fail,E0592
//! # use smt_object::*;
//! # #[shared_object] pub struct App { max: u32 }
//! #[shared_object] impl App { #[getter(1)] fn a(&self) {} }
//! #[shared_object] impl App { #[getter(1)] fn b(&self) {} }
//! ```
//!
//! That also holds for ids above 255, where it is `collect` that detects this duplicate:
//!
//! ```compile_fail,E0080
//! # use smt_object::*;
//! # #[shared_object] pub struct App { max: u32 }
//! #[shared_object] impl App { #[getter(300)] fn a(&self) {} #[getter(900)] fn b(&self) {} }
//! #[shared_object] impl App { #[getter(900)] fn c(&self) {} }
//! ```
//!
//! A `#[left]` method runs when a user goes offline. It would never run without a `Presence` field,
//! which tracks who is online:
//!
//! ```compile_fail,E0080
//! # use smt_object::*;
//! # #[shared_object] pub struct App { max: u32 }
//! #[shared_object] impl App { #[left] fn left(&mut self, _user: Address) {} }
//! ```
//!
//! An `#[init]` method, the constructor, cannot have an id, because clients cannot call it:
//!
//! ```compile_fail
//! # use smt_object::*;
//! # #[shared_object] pub struct App { max: u32 }
//! #[shared_object] impl App { #[init(9)] fn init(&mut self) {} }
//! ```
//!
//! An object cannot implement `Default` by hand, because a new object would ignore it:
//!
//! ```compile_fail,E0080
//! # use smt_object::*;
//! # #[shared_object] pub struct App { max: u32 }
//! impl Default for App { fn default() -> App { App { max: 100 } } }
//! ```

use core::marker::PhantomData;

use crate::call::{Answer, Refusal, Result};
use crate::cbor::{Reader, Writer};
use crate::data::{Address, Data, Malformed};
use crate::description::{self, Field, Kind, Method, Text};
use crate::host;
use crate::state::{Loaded, State};

/// The method id of `#[init]`. This id and all higher ones are reserved for the SDK.
pub const INIT: u32 = 0xFFFF_FF00;

/// The id of the method that the ledger calls when an upgrade of the program adds an index to a
/// table. The description omits this method, so nothing else can call it.
const FILL_INDEX: u32 = 0xFFFF_FF10;

/// A function that decodes a method's arguments, runs the method, and returns its encoded answer.
pub type Handler = fn(&mut Reader) -> Result<Vec<u8>>;

/// A function that runs the `#[joined]` or `#[left]` method for a user, or `None` if the program
/// has no such method.
pub type Hook = Option<fn(Address) -> Result<Vec<u8>>>;

/// A group of an object's methods, such as those of one `impl` block, or those that a `Presence`
/// field adds.
pub type Group = &'static [Entry];

/// A method of an object.
pub struct Entry {
    /// The method's description.
    pub method: Method,
    /// The code that runs the method.
    pub handler: Handler,
}

/// A struct with `#[shared_object]`, and the methods of all its `impl` blocks.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a shared object",
    note = "put `#[shared_object]` on the struct"
)]
pub trait Object: State + 'static {
    /// The methods in the program's description.
    const METHODS: &'static [Method];
    /// The handler of each method, by id. The handlers are kept apart from `METHODS`, whose names
    /// and types would otherwise be loaded into the module's memory for each call.
    const HANDLERS: &'static [(u32, Handler)];
    /// The hook that runs when a user comes online.
    const JOINED: Hook;
    /// The hook that runs when a user has gone offline.
    const LEFT: Hook;
}

/// Tests a property of `T` at compile time. An inherent constant of `Probe<T>` exists only if `T`
/// has the property. For any other `T`, the name resolves to the default in [`Absent`].
pub struct Probe<T>(PhantomData<T>);

/// The default answers of a [`Probe`], for types that lack the property.
pub trait Absent {
    /// The type does not implement `Default`.
    const HAS_DEFAULT: bool = false;
    /// The field adds no methods to its object.
    const METHODS: Group = &[];
}

impl<T> Absent for Probe<T> {}

impl<T: Default> Probe<T> {
    /// The type implements `Default`.
    pub const HAS_DEFAULT: bool = true;
}

/// All methods of an object.
pub struct Methods<const COUNT: usize> {
    /// See [`Object::METHODS`].
    pub descriptions: [Method; COUNT],
    /// See [`Object::HANDLERS`].
    pub handlers: [(u32, Handler); COUNT],
}

/// Returns the total number of methods in `groups`.
pub const fn count(mut groups: &[Group]) -> usize {
    let mut count = 0;
    while let [group, rest @ ..] = groups {
        (count, groups) = (count + group.len(), rest);
    }
    count
}

/// Merges `groups` into one table of methods. Aborts the compilation if two methods share an id, if
/// there are two `#[receiver]` methods (which handle incoming payments), or if the object has a
/// `#[joined]` or `#[left]` method but no `Presence` field.
pub const fn collect<T: Object, const COUNT: usize>(mut groups: &[Group]) -> Methods<COUNT> {
    assert!(
        presence_field(T::FIELDS).is_some() || (T::JOINED.is_none() && T::LEFT.is_none()),
        "`#[joined]` and `#[left]` need a field of the type `Presence`"
    );
    let blank = Method {
        id: 0,
        name: "",
        text: "",
        kind: "",
        is_payable: false,
        caller_pays: false,
        arguments: &[],
        returns: <() as Data>::TYPE,
    };
    let mut all =
        Methods { descriptions: [blank; COUNT], handlers: [(0, |_| Ok(Vec::new())); COUNT] };
    let mut filled = 0;
    while let &[mut group, ref rest @ ..] = groups {
        while let [Entry { method, handler }, others @ ..] = group {
            check_conflicts(method, all.descriptions.split_at(filled).0);
            (all.descriptions[filled], all.handlers[filled]) = (*method, (method.id, *handler));
            (filled, group) = (filled + 1, others);
        }
        groups = rest;
    }
    all
}

const fn check_conflicts(method: &Method, mut others: &[Method]) {
    while let [other, rest @ ..] = others {
        if method.id == other.id {
            description::fail(&[
                "the methods `",
                other.name,
                "` and `",
                method.name,
                "` have the same id",
            ]);
        }
        let both_receive =
            matches!((method.kind.as_bytes(), other.kind.as_bytes()), (b"receiver", b"receiver"));
        assert!(!both_receive, "an object has one receiver; tell payments apart by their memos");
        others = rest;
    }
}

pub(crate) const fn presence_field(mut fields: &[Field]) -> Option<&'static str> {
    let mut found = None;
    while let [field, rest @ ..] = fields {
        if matches!(field.kind, Kind::Presence(_)) {
            assert!(
                found.is_none(),
                "an object has at most one `Presence`; put all that a user shows into its value"
            );
            found = Some(field.name);
        }
        fields = rest;
    }
    found
}

/// Returns the description of an object's program.
pub const fn describe<T: Object>() -> Text {
    description::json(T::NAME, T::TEXT, T::FIELDS, T::METHODS)
}

/// Loads the object and runs a getter on it.
pub fn view<T: State, A>(getter: impl FnOnce(&T) -> A) -> A {
    // Record that this call is a getter, so that `seed` can detect that it has no random seed.
    host::scratch(|scratch| scratch.is_getter = true);
    getter(&T::load(&mut Loaded::default()))
}

/// Loads the object and runs a mutator on it. If the mutator succeeds, writes back the changed
/// fields that hold ordinary values. Collections need no such step, because they write at once.
pub fn change<T: State, A>(mutator: impl FnOnce(&mut T) -> Result<A>) -> Result<A> {
    let mut loaded = Loaded::default();
    let mut object = T::load(&mut loaded);
    mutator(&mut object).inspect(|_| object.store(&mut loaded))
}

/// Runs one call for the node: fetches the `len` bytes of arguments, runs the method, and passes
/// its encoded answer or error back. Returns 0 for an answer, and 1 for an error.
#[cfg(target_arch = "wasm32")]
pub fn run<T: Object>(method: u32, len: u32) -> u32 {
    std::panic::set_hook(Box::new(|panic| host::panicked(&panic.to_string())));
    let (code, answer) = match handle::<T>(method, &host::arguments(len as usize)) {
        Ok(answer) => (0, answer),
        Err(refusal) => (1, (refusal.kind, refusal.text).to_bytes()),
    };
    host::answer(&answer);
    code
}

/// Runs the method with this id on encoded arguments, and returns its encoded answer.
pub(crate) fn handle<T: Object>(method: u32, arguments: &[u8]) -> Result<Vec<u8>> {
    match T::HANDLERS.iter().find(|(id, _)| *id == method) {
        Some((_, handler)) => handler(&mut Reader(arguments)),
        None if method == FILL_INDEX && const { has_indexes(T::FIELDS) } => {
            fill_index::<T>(arguments)
        }
        None => Err(Refusal::new("unknown_method", format!("there is no method {method}"))),
    }
}

const fn has_indexes(fields: &[Field]) -> bool {
    let [field, rest @ ..] = fields else { return false };
    matches!(&field.kind, Kind::Table(keys, _) if !keys.indexes.is_empty()) || has_indexes(rest)
}

/// Handles a call of `FILL_INDEX`, which adds the next batch of existing rows to a new index. The
/// arguments are the key prefix that identifies the index, and the cursor from the previous call.
/// The answer is the next cursor, or `None` when the index is complete.
#[inline(never)]
fn fill_index<T: State>(arguments: &[u8]) -> Result<Vec<u8>> {
    let (prefix, cursor) = <(Vec<u8>, Vec<u8>)>::from_bytes(arguments)?;
    T::fill_index(&prefix, &cursor).ok_or(Malformed)?.map(|next| next.to_bytes())
}

/// In a unit test, checks the arguments of a method that the test calls directly against the
/// network's limits, and charges fuel for them. `nest(1)` raises the nesting depth of the object's
/// methods and returns it. A depth of 1 means that the caller is the test, and not another method.
/// In WebAssembly this does nothing.
#[inline(always)]
pub fn measure_arguments(_is_payable: bool, _write: impl FnOnce(&mut Writer)) {
    #[cfg(not(target_arch = "wasm32"))]
    if host::machine::nest(1) == Some(1) {
        host::machine::check_payable(_is_payable);
        let mut arguments = Writer::default();
        _write(&mut arguments);
        host::machine::charge_arguments(&arguments.0);
    }
}

/// Runs `method`. If a unit test has called it directly, this also checks the size of its answer
/// and charges fuel for it.
#[inline(always)]
pub fn measure_answer<A: Answer>(method: impl FnOnce() -> A) -> A {
    let answer = method();
    // `nest(-1)` lowers the nesting depth that `measure_arguments` has raised. At depth 0 the
    // method returns to the test. A refusal has no `value`, and is not measured.
    #[cfg(not(target_arch = "wasm32"))]
    if let (Some(0), Some(value)) = (host::machine::nest(-1), answer.value()) {
        host::machine::charge_answer(&value.to_bytes());
    }
    answer
}

/// Exports a type as the shared object of its WebAssembly module: embeds the description, and
/// defines the entry point `call`. `smt-node object build` sets `smt_program` only for the crate
/// that it builds, so that a program can depend on the crate of another one.
#[doc(hidden)]
#[macro_export]
macro_rules! export {
    ($object:ty) => {
        // Exported macros share one namespace in a crate, so a second object defines this macro
        // twice and does not compile. Unit tests are exempt, so that they can declare other objects
        // to talk to.
        #[cfg(not(test))]
        #[doc(hidden)]
        #[macro_export]
        macro_rules! a_program_has_only_one_shared_object {
            () => {};
        }

        #[allow(unexpected_cfgs, dead_code)]
        const _: () = {
            const TEXT: $crate::description::Text = $crate::dispatch::describe::<$object>();

            #[cfg(smt_program)]
            #[used]
            #[unsafe(link_section = "smt.object")]
            static DESCRIPTION: [u8; TEXT.len] = $crate::description::exact(&TEXT);

            #[cfg(smt_program)]
            #[unsafe(no_mangle)]
            extern "C" fn call(method: u32, len: u32) -> u32 {
                $crate::dispatch::run::<$object>(method, len)
            }
        };
    };
}
