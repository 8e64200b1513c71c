//! The host functions, through which the rest of the SDK reaches the node that runs the program. In
//! a WebAssembly module they are imports from the namespace `smt`. In unit tests they are stand-ins
//! that work on a shard in memory.
//!
//! Unit tests run as native code, so that they can use closures, compile quickly and work in a
//! debugger. The host's rules are therefore implemented twice, in the ledger and in the stand-ins.
//! A test of the ledger checks that both behave alike.

mod scratch;
pub(crate) use scratch::Generator;

#[cfg(target_arch = "wasm32")]
#[expect(missing_docs, reason = "explained in `stand_in`")]
mod module;
#[cfg(target_arch = "wasm32")]
pub use module::*;

#[cfg(not(target_arch = "wasm32"))]
mod crypto;
#[cfg(not(target_arch = "wasm32"))]
pub mod limits;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod machine;
#[cfg(not(target_arch = "wasm32"))]
mod proofs;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod shard;
#[cfg(not(target_arch = "wasm32"))]
mod stand_in;
#[cfg(not(target_arch = "wasm32"))]
pub use crypto::*;
#[cfg(not(target_arch = "wasm32"))]
pub use proofs::*;
#[cfg(not(target_arch = "wasm32"))]
pub use stand_in::*;
