//! Objects in unit tests: no network, no WebAssembly, and a clock that the test sets.
//!
//! ```
//! # use smt_object::{*, test::{Local, user}};
//! # #[shared_object]
//! # pub struct Counter { total: i32 }
//! # #[shared_object]
//! # impl Counter {
//! #     #[getter(1)]
//! #     pub fn total(&self) -> i32 { self.total }
//! #     #[mutator(2)]
//! #     pub fn add(&mut self, by: i32) -> i32 { self.total += by; self.total }
//! # }
//! const ANN: Address = user(1);
//! let mut counter = Local::<Counter>::new(ANN);
//! counter.by(ANN, |counter| counter.add(5));
//! assert_eq!(counter.get(|counter| counter.total()), 5);
//! ```
//!
//! Calls run under the network's [`limits`]. They pay its prices for host functions, and an
//! estimate for the SDK's encoding and decoding. The program's own instructions, its memory, its
//! storage quota and its gas are not counted. [`Local::dry_run`] runs the real module.

mod dry_run;
mod local;
mod messages;

pub use crate::host::limits;
pub use local::{Local, Outcome};

use crate::data::Address;

/// The address of a user, by number.
pub const fn user(number: u8) -> Address {
    Address([number; 32])
}

/// An address for an object, by number. Give it to [`Local::put`].
pub fn address(number: u8) -> Address {
    Address::of_object([number; 32])
}
