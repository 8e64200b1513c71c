//! Typed handles, by which a program names a method when it calls, sends or schedules it.
//!
//! `#[shared_object]` gives each getter, mutator and reply method a constant with the method's name
//! in capitals. Its type has the method's arguments and answer, so the compiler checks each use.
//!
//! ```
//! # use smt_object::*;
//! # #[shared_object] pub struct Shop {}
//! #[shared_object]
//! impl Shop {
//!     #[mutator(1)]
//!     pub fn order(&mut self, supplier: Address, item: u64) {
//!         send(supplier, Self::RESERVE, (item,)).then(Self::RESERVED, (caller(),));
//!     }
//!
//!     #[mutator(2)]
//!     pub fn reserve(&mut self, _item: u64) -> u32 { 7 }
//!
//!     #[reply(3)]
//!     fn reserved(&mut self, _days: Result<u32>, _customer: Address) {}
//! }
//! ```
//!
//! Another program's handles come from its crate, from `smt-node object client --language program`,
//! or from a standard interface in [`assets`](crate::assets). The compiler cannot know which
//! program runs at an address, so a call of the wrong object still fails on the network.

use core::marker::PhantomData;

use crate::call::Result;

/// Names a getter or mutator of the program `Of`, with the tuple of its `Arguments` and its
/// `Answer`.
pub struct Handle<Of, Arguments, Answer, Money = NotPayable> {
    id: u32,
    types: PhantomData<(Of, Arguments, Answer, Money)>,
}

impl<Of, Arguments, Answer, Money> Handle<Of, Arguments, Answer, Money> {
    /// Declares a handle by hand. Nothing checks that the method has these types.
    pub const fn with_id(id: u32) -> Self {
        Handle { id, types: PhantomData }
    }

    /// Returns the method's id.
    pub const fn id(&self) -> u32 {
        self.id
    }
}

/// Marks the [`Handle`] of a method that takes money.
pub struct Payable;

/// Marks the [`Handle`] of a method that takes no money.
pub struct NotPayable;

/// Names a reply method of this program. `Reply` is the type of its first argument, and `Arguments`
/// is the tuple of the others.
pub struct ReplyHandle<Reply, Arguments> {
    pub(crate) id: u32,
    types: PhantomData<(Reply, Arguments)>,
}

impl<Reply, Arguments> ReplyHandle<Reply, Arguments> {
    #[doc(hidden)]
    pub const fn with_id(id: u32) -> Self {
        ReplyHandle { id, types: PhantomData }
    }
}

/// Stands for `Result<()>` in a [`ReplyHandle`], because such a method ignores the answer.
pub struct AnyAnswer;

/// The first argument of a reply method that can take the answer `T`.
#[diagnostic::on_unimplemented(
    message = "this reply method takes `{Self}`, but the message is answered with `{T}`",
    note = "declare its first argument as `Result<{T}>`. With `()`, it takes any answer"
)]
pub trait Takes<T> {}

impl<T> Takes<T> for Result<T> {}
impl<T> Takes<T> for AnyAnswer {}

/// The shared object of the program that is being compiled. `Proof` is a type that is private to
/// the object's crate, so no other crate can meet this bound.
#[diagnostic::on_unimplemented(
    message = "a program can schedule only its own methods, and not those of `{Self}`",
    note = "schedule a mutator of your own that sends the message"
)]
pub trait Own<Proof> {}
