//! Runs shared objects in unit tests, without a network or WebAssembly, and with a clock that the
//! test controls.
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
//! Calls run under the network's [`limits`]. They are charged the network's fuel for each function
//! of the node that they use, such as reading state, and an estimate for the SDK's encoding and
//! decoding. The program's own instructions, its memory, its storage quota and its gas are not
//! counted. [`Local::dry_run`] runs the compiled WebAssembly module, and so measures the exact
//! fuel.

mod dry_run;
mod local;
mod messages;

pub use crate::host::limits;
pub use local::{Local, Outcome};

use crate::data::Address;

/// Returns a made-up address for the test user with this number.
pub const fn user(number: u8) -> Address {
    Address([number; 32])
}

/// Returns a made-up address for the test object with this number, for use with [`Local::put`].
pub fn address(number: u8) -> Address {
    Address::of_object([number; 32])
}
