//! Controls whose calls an object pays for, and lets it buy gas and storage with its own money.
//! This matters only on a network with prices.

use crate::data::Address;
use crate::host;
use crate::reach::{Sent, fee, pay, registry};

/// Makes a key or an object a member. The object pays for calls up to a rate limit. Each member has
/// its own limit, while all other callers share the limit for guests. The record of the membership
/// occupies some of the object's storage until [`dismiss`] removes it.
///
/// Never let callers make themselves members. Keys are free, so a stranger could register any
/// number of them and use up the object's gas.
pub fn sponsor(member: Address) {
    host::sponsor(&member, true);
}

/// Turns a member back into a guest. Does nothing if the address is not a member.
pub fn dismiss(member: Address) {
    host::sponsor(&member, false);
}

/// Returns the gas that is left to pay for this object's calls. It is 0 on a network without
/// prices.
pub fn gas() -> u64 {
    host::gas()
}

/// Returns how many more bytes the object can store, after what this call has stored so far. A
/// program that must always be able to send messages can keep room for them with this.
pub fn storage_left() -> u64 {
    host::storage_left()
}

/// Spends `amount` of this object's balance on gas for it. The purchase is a payment to the
/// registry, so it costs the [`fee`] and arrives in an epoch or two. An amount equal to one fee
/// buys 2,000,000 gas. On a network without prices, nothing is paid.
///
/// The registry refuses the purchase if the object would have less than 128,000,000 gas afterwards.
/// The money then comes back, as after any refused [`pay`].
pub fn buy_gas(amount: u64) -> Sent {
    buy(amount, "gas")
}

/// Buys as many units of storage for this object as `amount` pays for. Like a purchase of gas, this
/// is a payment to the registry. The registry refunds any remainder to this object's `#[receiver]`
/// method, or to the method that [`Sent::then`] names.
pub fn buy_storage(amount: u64) -> Sent {
    buy(amount, "storage")
}

/// Pays the registry, with `goods` as the memo. Pays nothing on a network without prices, where the
/// fee is 0.
fn buy(amount: u64, goods: &str) -> Sent {
    pay(registry(), if fee() == 0 { 0 } else { amount }, goods)
}
