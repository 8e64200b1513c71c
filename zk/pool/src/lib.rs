//! The client library of the shielded pool, which hides the payer, payee and amount of a payment.
//! Wallets use it to find their notes in the pool's log, and to build and prove transfers. It does
//! no networking. `docs/internals/pool.md` explains the design.
//!
//! | module | contains |
//! | --- | --- |
//! | `pool` | the built-in program, its methods and its state |
//! | `keys` | [`SpendingKey`], [`ViewingKey`], [`PrivateAddress`] |
//! | `note`, `tree` | notes and their encryption; the tree of all notes |
//! | `account` | an account's notes and history, found by scanning the log |
//! | `log` | the pool's [`Log`], checked against its proven length and hash, the [`Head`] |
//! | `draft` | turns a requested payment, an [`Order`], into the inputs of the circuit |
//! | `prover` | the circuit, its keys, and proofs |
//! | `key_file` | the proving key, as a genesis names it and as the pool stores it |
//! | [`insecure`] | forged proofs under the development key, for tests and benchmarks |

mod account;
mod draft;
pub mod insecure;
mod key_file;
mod keys;
mod log;
mod note;
mod pool;
mod prover;
mod tree;

pub use account::{Account, Event, EventKind, OwnedNote};
pub use draft::{Draft, DraftError, Order};
pub use key_file::{KEY_FILE_BYTES_MAX, KeyFile, name_pool, terms};
pub use keys::{KeyError, PrivateAddress, SpendingKey, ViewingKey};
pub use log::{Log, LogError, Status};
pub use pool::{
    ADD_KEY_PART, ENTRIES, FIRST_GAS, GUESTS_RATE, HEAD, HEAD_KEY, KEY_PART, PROGRAM, Pool,
    TRANSFER, TRANSFER_FUEL, first_units, program_hash,
};
pub use prover::{CIRCUIT, Prover, ProverError, VerifyingKey, constraints};
pub use smt_object::Data;
pub use smt_pool_program::{Action, Deposit, Entry, Head, KEY_PART_BYTES, Spend, Terms, Transfer};
