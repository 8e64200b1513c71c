//! A client's side of the shielded pool, without any networking. `docs/internals/pool.md` explains the design.
//!
//! | module | contains |
//! | --- | --- |
//! | `pool` | the built-in program, its methods and its state |
//! | `keys` | [`SpendingKey`], [`ViewingKey`], [`PrivateAddress`] |
//! | `note`, `tree` | notes and their encryption; the tree of all notes |
//! | `account` | what a viewing key finds in the log |
//! | `log` | the pool's [`Log`], checked against a proven [`Head`] |
//! | `draft` | from an [`Order`] to the inputs of the circuit |
//! | `prover` | the circuit, its keys, and proofs |
//! | [`insecure`] | forged proofs under the development key, for tests and benchmarks |

mod account;
mod draft;
pub mod insecure;
mod keys;
mod log;
mod note;
mod pool;
mod prover;
mod tree;

pub use account::{Account, Event, EventKind, OwnedNote};
pub use draft::{Draft, DraftError, Order};
pub use keys::{KeyError, PrivateAddress, SpendingKey, ViewingKey};
pub use log::{Log, LogError, Status};
pub use pool::{
    ENTRIES, FIRST_GAS, GUESTS_RATE, HEAD_KEY, PROGRAM, Pool, TERMS_KEY, TRANSFER, TRANSFER_FUEL, entries_arguments,
    program_hash, storage_fee,
};
pub use prover::{CIRCUIT, Prover, ProverError, VerifyingKey, constraints, terms};
pub use smt_object::Data;
pub use smt_pool_program::{Action, Entry, Head, Spend, Terms, Transfer};
