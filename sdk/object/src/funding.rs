//! Whose calls an object pays for, and how it buys gas and storage with its own money. This matters
//! only on a network with prices.

use crate::data::Address;
use crate::host;
use crate::reach::{Sent, fee, pay, registry};

/// Makes a key or an object a member. The object pays for a member's calls at a rate of the
/// member's own, while all other callers share the rate for guests. The entry takes some of the
/// object's storage until [`dismiss`] removes it.
///
/// Never let callers make themselves members. Keys are free, so a stranger could use up the
/// object's gas.
pub fn sponsor(member: Address) {
    host::sponsor(&member, true);
}

/// Makes a member a guest again. Does nothing if the address is no member.
pub fn dismiss(member: Address) {
    host::sponsor(&member, false);
}

/// The gas that is left to pay for this object's calls. It is 0 on a network without prices.
pub fn gas() -> u64 {
    host::gas()
}

/// Buys gas for this object with some of its balance. It is a payment to the registry, so it costs
/// the [`fee`] and arrives in an epoch or two. The price of one fee buys 2,000,000 gas. On a
/// network without prices, nothing is paid.
///
/// The registry refuses a purchase that would leave less than 128,000,000 gas, and the money comes
/// back as after any refused [`pay`].
pub fn buy_gas(amount: u64) -> Sent {
    buy(amount, "gas")
}

/// Buys as many units of storage for this object as the amount pays for, in the same way. The
/// registry pays the change back to the `#[receiver]`, or to the method that [`Sent::then`] names.
pub fn buy_storage(amount: u64) -> Sent {
    buy(amount, "storage")
}

fn buy(amount: u64, goods: &str) -> Sent {
    pay(registry(), if fee() == 0 { 0 } else { amount }, goods)
}
