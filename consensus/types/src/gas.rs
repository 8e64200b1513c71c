//! Gas, the unit in which the work of objects is paid for on a network with prices
//! (`docs/build/gas.md`).
//!
//! The gas of a log item is the sum of:
//!
//! - its fuel, which measures computation;
//! - [`BYTE_GAS`] for each byte that it takes from the shard's budget;
//! - the *postage* of the messages that it sends, which pays in advance for running them.
//!
//! Either the caller pays, or the object *sponsors* the call, within its [`Rates`].

use crate::{Amount, Prices};
use borsh::{BorshDeserialize, BorshSerialize};

/// The gas that one byte costs. It is chosen so that a public shard's default budget of bytes (4
/// MiB a second) costs about as much gas as its default budget of fuel (100 million a second).
pub const BYTE_GAS: u64 = 24;

/// The amount of gas that costs as much as a payment's fee. A payment to an object may use this
/// much gas, because its fee has paid for it.
pub const FEE_GAS: u64 = 2_000_000;

/// The approximate cost of the most expensive call, not counting postage. A call is accepted only
/// if its payer has this much gas.
pub const CALL_GAS: u64 = 64_000_000;

/// The smallest gas balance that a purchase may result in. An object with this balance can sponsor
/// at least one call, even for a [guest](Role::Guest). The minimum also keeps the state from
/// filling with balances that are worth less than their storage.
pub const LEAST_GAS: u64 = 2 * CALL_GAS;

/// The gas of a message without money, unless its sender declares another amount.
pub const MESSAGE_GAS: u64 = 1_000_000;

/// The amounts of gas that a sender may declare for a message.
pub const DECLARED_GAS: std::ops::RangeInclusive<u64> = 100_000..=CALL_GAS;

/// The part of a message's postage that pays for running its reply.
pub const REPLY_GAS: u64 = 250_000;

/// How many seconds of an unused rate can be saved up and then spent in one burst.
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
    /// The caller's key pays from its own gas in the object's shard. Calls of the registry must be
    /// paid in this way. Tag 1.
    Caller,
}

/// How a caller relates to the account or object whose gas pays for the call. The role determines
/// which rate applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The caller pays with its own gas, or owns the object that pays. No rate limits this role.
    /// The owner of a [sealed](crate::registry::RegistryMethod::Seal) object does not get this
    /// role.
    Owner,
    /// A *member*: an address that the object's program has named. It has a rate of its own.
    Member,
    /// A *guest*: anybody else. All guests share one rate.
    Guest,
}

/// The *rates* of an object: how much gas per second it spends on sponsoring calls. A rate of 0
/// sponsors nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Rates {
    /// The rate for each member.
    pub member: u64,
    /// The rate for all guests together.
    pub guests: u64,
}

impl Default for Rates {
    /// Returns the default rates, which pay for about five chat messages per second for each
    /// member, and twenty for all guests together.
    fn default() -> Rates {
        Rates { member: 1_000_000, guests: 4_000_000 }
    }
}

/// Why a call cannot be paid for. The error texts become part of operations' outcomes, so changing
/// them changes the network's rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Shortage {
    /// The caller has chosen to pay, and has too little gas.
    #[error(
        "your key has too little gas in this shard. Anybody can buy it more with `smt-node object \
         fund --gas-money`. Then repeat the call"
    )]
    CallerEmpty,
    /// The object has too little gas.
    #[error(
        "the object has too little gas. Anybody can buy it more with `smt-node object fund \
         --gas-money`, or a caller can pay with its own. Then repeat the call"
    )]
    ObjectEmpty,
    /// The object has gas, but none for guests.
    #[error(
        "the object keeps the rest of its gas for its members. Anybody can buy it more with \
         `smt-node object fund --gas-money`, or a caller can pay with its own. Then repeat the call"
    )]
    KeptForMembers,
    /// The rate for this caller is 0.
    #[error(
        "the object does not pay for this caller. Its owner can change that with `smt-node object \
         rates`, or the caller can pay with its own gas"
    )]
    NotSponsored,
    /// The method is marked `caller_pays`, and its caller has not paid.
    #[error(
        "the object never pays for this method. A key calls it with its own gas, and an object \
         declares enough gas for its message"
    )]
    CallerPays,
    /// The caller's own rate is used up.
    #[error(
        "you have used up the rate at which the object pays for a member. Repeat the call later \
         or pay with your own gas. The owner can raise the rate with `smt-node object rates`"
    )]
    MemberRate,
    /// The rate of all guests is used up.
    #[error(
        "the rate at which the object pays for guests is used up. Repeat the call later or pay \
         with your own gas. The owner can raise the rate with `smt-node object rates`"
    )]
    GuestRate,
}

impl Shortage {
    /// Returns whether a rate is used up, in which case the shortage ends by itself after a while.
    #[must_use]
    pub fn is_rate(self) -> bool {
        matches!(self, Shortage::MemberRate | Shortage::GuestRate)
    }

    /// Returns the machine-readable name under which programs see this shortage.
    #[must_use]
    pub fn word(self) -> &'static str {
        if self.is_rate() { "rate_used_up" } else { "no_gas" }
    }
}

impl Prices {
    /// Returns the gas that `amount` buys, rounded down, or `None` if that is more than a gas
    /// balance can hold.
    #[must_use]
    pub fn gas_for(&self, amount: Amount) -> Option<u64> {
        u128::from(amount.0)
            .checked_mul(FEE_GAS.into())?
            .checked_div(self.fee.0.into())?
            .try_into()
            .ok()
    }

    /// Returns the price of `gas`, rounded up, or `None` if the price does not fit an `Amount`.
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
