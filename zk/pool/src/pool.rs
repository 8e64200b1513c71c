//! The constants and fees that a client needs to create, call and read the shielded pool.
//!
//! The pool sponsors its callers' gas and pays for its own storage, and it charges fees to buy more
//! of both.

use smt_pool_program::{FIRST_BYTES, STORED_PART_BYTES, Terms, gas_fee};
use smt_types::limits::UNIT_BYTES;
use smt_types::{Address, Amount, Digest, Domain, hash};

/// The pool's WebAssembly module, as compiled by `scripts/generate pool --write`.
pub const PROGRAM: &[u8] = include_bytes!("../built/pool.wasm");

/// The key of the [`Head`](crate::Head) in the object's state.
pub const HEAD_KEY: &[u8] = b"head\0";

/// The number of the getter that returns the pool's head.
pub const HEAD: u32 = 2;

/// The number of the getter that returns a page of the log, starting at a given index.
pub const ENTRIES: u32 = 3;

/// The number of the mutator that executes a [`Transfer`](crate::Transfer).
pub const TRANSFER: u32 = 5;

/// A fuel limit that is enough for one transfer.
pub const TRANSFER_FUEL: u64 = 10_000_000;

/// The number of the mutator that stores one part of the [`KeyFile`](crate::KeyFile). It takes the
/// part and the hash of all later parts.
pub const ADD_KEY_PART: u32 = 8;

/// The number of the getter that returns one part of the proving key's file, by index.
pub const KEY_PART: u32 = 9;

/// The gas with which a new pool starts. Only half of it is available, because the pool's callers
/// are all [guests](smt_types::gas::Role::Guest). That half pays for uploading the proving key, and
/// then for transfers until the pool's first purchase of gas has arrived.
pub const FIRST_GAS: u64 = 3_000_000_000;

/// The maximum gas per second that a pool spends on its callers, who are all guests. Nobody can
/// raise this rate later, so it is generous: ten times a shard's default budget on a public
/// network.
pub const GUESTS_RATE: u64 = 1_000_000_000;

/// The units of storage that a new pool has for log entries. The pool buys more storage later, and
/// these units cover the time until its first purchase arrives.
const SPARE_UNITS: u64 = 16;

/// A client's description of a deployed pool, from which it computes fees.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pool {
    /// The address of the pool's object.
    pub address: Address,
    /// The fixed parameters with which the pool was created: its network, keys and base price.
    pub terms: Terms,
    /// The network's fee for a payment.
    pub fee: Amount,
    /// How many times the price of storage has doubled for new log entries.
    pub doublings: u8,
}

impl Pool {
    /// Returns the fee for the pool's storage, which each deposit and each transfer that creates
    /// notes pays.
    #[must_use]
    pub fn storage_fee(&self) -> Amount {
        Amount(self.terms.storage_fee(self.doublings, self.fee.0))
    }

    /// Returns the fee for the pool's gas. Every transfer pays it, even one that creates no notes.
    #[must_use]
    pub fn gas_fee(&self) -> Amount {
        Amount(gas_fee(self.fee.0))
    }

    /// Returns the storage fee plus the gas fee, which is what a transfer that creates notes costs.
    /// A withdrawal also pays the network's fee.
    #[must_use]
    pub fn transfer_fee(&self) -> Amount {
        Amount(self.storage_fee().0.saturating_add(self.gas_fee().0))
    }

    /// Returns the minimum deposit. The pool refunds a smaller one to its payer.
    #[must_use]
    pub fn least_deposit(&self) -> Amount {
        Amount(self.terms.least_deposit(self.doublings, self.fee.0))
    }
}

/// Returns the hash of [`PROGRAM`].
#[must_use]
pub fn program_hash() -> Digest {
    hash::hash(Domain::Program, PROGRAM)
}

/// Returns the units of storage that a new pool needs if its proving key has `key_parts` parts.
#[must_use]
pub fn first_units(key_parts: usize) -> u32 {
    let bytes = STORED_PART_BYTES.saturating_mul(key_parts as u64).saturating_add(FIRST_BYTES);
    u32::try_from(bytes.div_ceil(UNIT_BYTES).saturating_add(SPARE_UNITS)).unwrap_or(u32::MAX)
}
