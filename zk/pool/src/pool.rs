//! The pool's program, as a client calls and reads it.

use smt_object::Data as _;
use smt_pool_program::{GROUPS_PER_PURCHASE, Terms, gas_fee};
use smt_types::{Address, Amount, Digest, Domain, hash};

/// The module, as `scripts/generate pool --write` has compiled it.
pub const PROGRAM: &[u8] = include_bytes!("../built/pool.wasm");

/// The key of the [`Terms`] in the object's state.
pub const TERMS_KEY: &[u8] = b"terms\0";

/// The key of the [`Head`](crate::Head).
pub const HEAD_KEY: &[u8] = b"head\0";

/// The getter that returns a page of the log.
pub const ENTRIES: u32 = 3;

/// The mutator that takes a [`Transfer`](crate::Transfer).
pub const TRANSFER: u32 = 5;

/// Enough fuel for it.
pub const TRANSFER_FUEL: u64 = 10_000_000;

/// The gas that a new pool gets. Guests can use half of it, which lasts for 300 transfers while its first purchases are under way.
pub const FIRST_GAS: u64 = 2_000_000_000;

/// The gas a second that a new pool spends on its callers, who are all guests. That is about what a public shard's default budget allows.
pub const GUESTS_RATE: u64 = 100_000_000;

/// How many transfers fit into a unit of storage.
const TRANSFERS_PER_UNIT: u64 = 12;

/// A pool on a network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pool {
    /// The object.
    pub address: Address,
    /// What it was created with.
    pub terms: Terms,
    /// The network's fee for a payment.
    pub fee: Amount,
}

impl Pool {
    /// What each transfer and each exit pays for the pool's gas.
    #[must_use]
    pub fn gas_fee(&self) -> Amount {
        Amount(gas_fee(self.fee.0))
    }

    /// What a transfer that makes notes pays for storage and gas. A withdrawal also pays the network's fee.
    #[must_use]
    pub fn transfer_fee(&self) -> Amount {
        Amount(self.terms.storage_fee.saturating_add(self.gas_fee().0))
    }

    /// A smaller deposit goes back to its payer.
    #[must_use]
    pub fn least_deposit(&self) -> Amount {
        Amount(self.terms.least_deposit(self.fee.0))
    }
}

/// The hash of [`PROGRAM`].
#[must_use]
pub fn program_hash() -> Digest {
    hash::hash(Domain::Program, PROGRAM)
}

/// The arguments of [`ENTRIES`].
#[must_use]
pub fn entries_arguments(from: u32) -> Vec<u8> {
    (from,).to_bytes()
}

/// A storage fee with which a pool pays for its growth until the price of a unit has more than doubled. `fee` is the network's.
#[must_use]
pub fn storage_fee(unit_price: Amount, fee: Amount) -> Amount {
    let rows = unit_price.0.div_ceil(TRANSFERS_PER_UNIT / 2);
    Amount(rows.saturating_add(fee.0.div_ceil(GROUPS_PER_PURCHASE.into())))
}
