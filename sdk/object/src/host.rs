//! The functions that the host offers to a program. In a module they are imports from `smt`; in
//! tests, stand-ins that work on a shard in memory.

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
