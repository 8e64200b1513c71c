//! The SDK for writing shared objects. A shared object is a struct with getters and mutators, whose
//! state the network stores and agrees on. Its program is compiled to a WebAssembly module.
//!
//! ```
//! use smt_object::*;
//!
//! #[shared_object]
//! pub struct Counter {
//!     total: i32,
//! }
//!
//! #[shared_object]
//! impl Counter {
//!     #[getter(1)]
//!     pub fn total(&self) -> i32 {
//!         self.total
//!     }
//!
//!     #[mutator(2)]
//!     pub fn add(&mut self, by: i32) -> i32 {
//!         self.total += by;
//!         self.total
//!     }
//! }
//! ```
//!
//! Clients call a method by its id, so you can rename a method, but must keep its id. A method
//! without an id is private. All state is public. If a mutator returns an error or panics, nothing
//! that it changed is kept.
//!
//! | module | contents |
//! | --- | --- |
//! | [`data`] | the trait [`Data`]: types of arguments, answers and stored values |
//! | [`cbor`] | the byte form of these values |
//! | [`state`] | fields of an object: plain values, [`Value`], [`List`] and [`Event`] |
//! | [`table`] | [`Table`] and [`Map`]: ordered keys, indexes, queries and pages |
//! | [`context`] | the caller, the time and other facts about the current call; untyped events |
//! | [`reach`] | payments, calls of other objects, messages, scheduled calls, new objects |
//! | [`handle`] | typed names of methods, for calls, messages and schedules |
//! | [`assets`] | the standard interfaces of tokens and inscriptions |
//! | [`funding`] | members whose calls the object pays for; buying gas and storage |
//! | [`presence`] | who is online |
//! | [`random`](mod@random) | random numbers, and who can predict them |
//! | [`crypto`] | SHA-256, and Ed25519 and P-256 signatures |
//! | [`zk`] | zero-knowledge proofs and the Poseidon hash |
//! | [`call`](mod@call) | what a method can return; [`Refusal`] |
//! | [`description`] | the description of a program, from which clients are generated |
//! | [`host`] | the functions that the host (the node) offers to a program |
//! | `test` | objects in unit tests |

// The macros generate paths that start with `::smt_object`, which have to resolve inside this crate
// too.
extern crate self as smt_object;

#[cfg(target_arch = "wasm32")]
mod allocator;
pub mod assets;
pub mod call;
pub mod cbor;
pub mod context;
pub mod crypto;
pub mod data;
pub mod description;
#[doc(hidden)]
pub mod dispatch;
pub mod funding;
pub mod handle;
pub mod host;
pub mod presence;
pub mod random;
pub mod reach;
pub mod state;
pub mod table;
#[cfg(not(target_arch = "wasm32"))]
pub mod test;
mod utf8;
pub mod zk;

pub use call::{Refusal, Result};
pub use context::{caller, deadline, emit, fuel_left, now, object, ordinal, owner, program, seed};
pub use crypto::{ed25519_verify, p256_verify, sha256};
pub use data::{Address, Bytes, Data, Malformed};
pub use dispatch::Object;
pub use funding::{buy_gas, buy_storage, dismiss, gas, sponsor, storage_left};
pub use handle::Handle;
pub use presence::Presence;
pub use random::{random, shuffle};
pub use reach::{
    Payment, Sent, amount, balance, call, cancel, create, destroy, fee, pay, registry, schedule,
    schedule_every, send, send_paying,
};
#[doc(hidden)]
pub use smt_object_macros::SharedObject;
pub use smt_object_macros::{
    Data, Row, getter, init, inscription_receiver, joined, left, mutator, receiver, reply,
    shared_object, token_receiver,
};
pub use state::{Event, List, Value, old};
pub use table::{Map, Page, PageRange, Row, Table};
pub use zk::{groth16_verify, poseidon};

/// Refuses the call unless the condition holds: `ensure!(caller() == owner(), "not_owner", "only {}
/// may do this", owner())`.
///
/// Nothing that the call changed is kept. The client receives the second argument as the error's
/// kind, which code can match on. The remaining arguments format the error's text, which is meant
/// for people.
#[macro_export]
macro_rules! ensure {
    ($condition:expr, $kind:expr, $($text:tt)+) => {
        if !$condition {
            return Err($crate::Refusal::new($kind, format!($($text)+)));
        }
    };
    ($($other:tt)*) => {
        compile_error!(r#"`ensure!` takes a condition, a kind and a text: `ensure!(seats > 0, "full", "no seat is left")`"#)
    };
}

/// Writes a line to the object's log, which its developers read: `log!("{} joined", caller())`.
#[macro_export]
macro_rules! log {
    ($($text:tt)+) => { $crate::host::log(&format!($($text)+)) };
}
