//! The pool's program, as a client calls and reads it.

use smt_pool_program::{FIRST_BYTES, STORED_PART_BYTES, Terms, gas_fee};
use smt_types::limits::UNIT_BYTES;
use smt_types::{Address, Amount, Digest, Domain, hash};

/// The module, as `scripts/generate pool --write` has compiled it.
pub const PROGRAM: &[u8] = include_bytes!("../built/pool.wasm");

/// The key of the [`Head`](crate::Head) in the object's state.
pub const HEAD_KEY: &[u8] = b"head\0";

/// The getter that returns that head.
pub const HEAD: u32 = 2;

/// The getter that returns a page of the log, from the entry with a given index on.
pub const ENTRIES: u32 = 3;

/// The mutator that takes a [`Transfer`](crate::Transfer).
pub const TRANSFER: u32 = 5;

/// Enough fuel for it.
pub const TRANSFER_FUEL: u64 = 10_000_000;

/// The mutator that takes a part of the [`KeyFile`](crate::KeyFile), and the hash of the later
/// parts.
pub const ADD_KEY_PART: u32 = 8;

/// The getter that returns the part with a given number.
pub const KEY_PART: u32 = 9;

/// The gas that a new pool gets. Guests can use half of it. That pays for storing the proving key,
/// and for the transfers that come before the pool's first purchase has arrived.
pub const FIRST_GAS: u64 = 3_000_000_000;

/// The gas a second that a pool spends on its callers, who are all guests. Nobody can raise it
/// later, so it is ten times a public shard's default budget.
pub const GUESTS_RATE: u64 = 1_000_000_000;

/// The units that a new pool has for entries. They last while its purchases are under way.
const SPARE_UNITS: u64 = 16;

/// A pool on a network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pool {
    /// The object.
    pub address: Address,
    /// What it was created with.
    pub terms: Terms,
    /// The network's fee for a payment.
    pub fee: Amount,
    /// New entries pay for storage at a price that has doubled so often.
    pub doublings: u8,
}

impl Pool {
    /// What each deposit, and each transfer that makes notes, pays for the pool's storage.
    #[must_use]
    pub fn storage_fee(&self) -> Amount {
        Amount(self.terms.storage_fee(self.doublings, self.fee.0))
    }

    /// What each transfer and each exit pays for the pool's gas.
    #[must_use]
    pub fn gas_fee(&self) -> Amount {
        Amount(gas_fee(self.fee.0))
    }

    /// What a transfer that makes notes pays for storage and gas. A withdrawal also pays the
    /// network's fee.
    #[must_use]
    pub fn transfer_fee(&self) -> Amount {
        Amount(self.storage_fee().0.saturating_add(self.gas_fee().0))
    }

    /// A smaller deposit goes back to its payer.
    #[must_use]
    pub fn least_deposit(&self) -> Amount {
        Amount(self.terms.least_deposit(self.doublings, self.fee.0))
    }
}

/// The hash of [`PROGRAM`].
#[must_use]
pub fn program_hash() -> Digest {
    hash::hash(Domain::Program, PROGRAM)
}

/// The units of storage that a new pool needs, if its proving key has so many parts.
#[must_use]
pub fn first_units(key_parts: usize) -> u32 {
    let bytes = STORED_PART_BYTES.saturating_mul(key_parts as u64).saturating_add(FIRST_BYTES);
    u32::try_from(bytes.div_ceil(UNIT_BYTES).saturating_add(SPARE_UNITS)).unwrap_or(u32::MAX)
}
