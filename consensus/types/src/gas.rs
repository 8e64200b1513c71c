//! Gas, the unit in which the work of objects is paid for on a network with prices
//! (`docs/build/gas.md`).
//!
//! An item of the log costs its fuel, [`BYTE_GAS`] for each byte that it takes from the shard's
//! budget, and the postage of its messages.

use crate::{Amount, Prices};
use borsh::{BorshDeserialize, BorshSerialize};

/// The gas of a byte. A public shard's default budgets of fuel and of bytes are then worth about
/// the same.
pub const BYTE_GAS: u64 = 24;

/// The gas that costs as much as the fee of a payment. A payment to an object may use so much,
/// because its fee has paid for it.
pub const FEE_GAS: u64 = 2_000_000;

/// About the most that a call can cost without postage. A call is accepted only if its payer can
/// cover this.
pub const CALL_GAS: u64 = 64_000_000;

/// The least balance that a purchase may leave. It pays for one call even of a guest, and it makes
/// each balance worth its row.
pub const LEAST_GAS: u64 = 2 * CALL_GAS;

/// The gas of a message without money, unless its sender declares another amount.
pub const MESSAGE_GAS: u64 = 1_000_000;

/// The amounts that a sender may declare.
pub const DECLARED_GAS: std::ops::RangeInclusive<u64> = 100_000..=CALL_GAS;

/// The part of the postage that pays for the run of a reply.
pub const REPLY_GAS: u64 = 250_000;

/// A rate that has not been used for a while allows a burst of so many seconds' worth.
pub const BURST_SECONDS: u64 = 10;

/// Whose gas pays for an operation.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    BorshSerialize,
    BorshDeserialize,
)]
pub enum Payer {
    /// The object sponsors the call, within the rate for its caller. Tag 0.
    #[default]
    Object,
    /// The caller's key pays from its own gas in the object's shard. Calls of the registry have to.
    /// Tag 1.
    Caller,
}

/// What a caller is to the holder of the gas that pays for its call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The holder itself, or the owner of an object that is not sealed. No rate applies.
    Owner,
    /// An address that the object's program has named. It has a rate of its own.
    Member,
    /// Anybody else. All guests share one rate.
    Guest,
}

/// How much gas a second an object spends on others. A rate of 0 sponsors nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Rates {
    /// On each member.
    pub member: u64,
    /// On all guests together.
    pub guests: u64,
}

impl Default for Rates {
    /// About five messages of a chat a second for each member, and twenty for all guests.
    fn default() -> Rates {
        Rates { member: 1_000_000, guests: 4_000_000 }
    }
}

/// Why a call is not paid for. The texts are part of outcomes, and so of the network's rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Shortage {
    /// The caller has chosen to pay, and has too little.
    #[error(
        "your key has too little gas in this shard. Anybody can buy it more with `smt-node object \
         fund --gas`. Then repeat the call"
    )]
    CallerEmpty,
    /// The object has too little.
    #[error(
        "the object has too little gas. Anybody can buy it more with `smt-node object fund \
         --gas`, or a caller can pay with its own. Then repeat the call"
    )]
    ObjectEmpty,
    /// The object has gas, but none for guests.
    #[error(
        "the object keeps the rest of its gas for its members. Anybody can buy it more with \
         `smt-node object fund --gas`, or a caller can pay with its own. Then repeat the call"
    )]
    KeptForMembers,
    /// The rate for this caller is 0.
    #[error(
        "the object does not pay for this caller. Its owner can change that with `smt-node object \
         sponsor`, or the caller can pay with its own gas"
    )]
    NotSponsored,
    /// The caller's own rate is used up.
    #[error(
        "you have used up the rate at which the object pays for a member. Repeat the call later \
         or pay with your own gas. The owner can raise the rate with `smt-node object sponsor`"
    )]
    MemberRate,
    /// The rate of all guests is used up.
    #[error(
        "the rate at which the object pays for guests is used up. Repeat the call later or pay \
         with your own gas. The owner can raise the rate with `smt-node object sponsor`"
    )]
    GuestRate,
}

impl Shortage {
    /// Whether it passes by itself.
    #[must_use]
    pub fn is_rate(self) -> bool {
        matches!(self, Shortage::MemberRate | Shortage::GuestRate)
    }

    /// The word by which programs know it.
    #[must_use]
    pub fn word(self) -> &'static str {
        if self.is_rate() { "rate_used_up" } else { "no_gas" }
    }
}

impl Prices {
    /// The gas that an amount buys, rounded down. `None` if no balance can be so large.
    #[must_use]
    pub fn gas_for(&self, amount: Amount) -> Option<u64> {
        u128::from(amount.0)
            .checked_mul(FEE_GAS.into())?
            .checked_div(self.fee.0.into())?
            .try_into()
            .ok()
    }

    /// The amount that buys so much gas, rounded up. `None` if no amount is so large.
    #[must_use]
    pub fn price_of_gas(&self, gas: u64) -> Option<Amount> {
        u128::from(gas)
            .checked_mul(self.fee.0.into())?
            .div_ceil(FEE_GAS.into())
            .try_into()
            .ok()
            .map(Amount)
    }
}
