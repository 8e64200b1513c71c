//! Gas balances, and how much of a balance a call may spend (`docs/internals/protocol.md`, 9.9).
//! Only networks with prices use gas. [`smt_types::gas`] explains sponsors, members, guests and
//! their rates. The object's owner has no rate, unless the object is
//! [sealed](super::Instance::is_sealed).
//!
//! A rate is a leaky bucket: the gas that a caller has used is a [`Debt`], which shrinks at that
//! rate. A call's cost is not known in advance, so a call is admitted only if both the balance and
//! the rate leave room for `CALL_GAS`, the cost of the most expensive call.
//!
//! The data is stored in these rows of the objects' state, each of which is absent if it is all
//! zero:
//!
//! | key | value |
//! | --- | --- |
//! | the all-zero address, `g`, holder | [`Gas`] |
//! | the all-zero address, `g` | the fraction of a base unit that is still owed to the fee account, times `FEE_GAS` |
//! | object, `0`, member | the member's [`Debt`] |

use super::instance::Instance;
use super::records;
use super::size;
use super::state::{Bytes, Changes, MEMBERS, States, decode, ledger_key};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::planted::{Bug, planted};
use smt_types::gas::{BURST_SECONDS, CALL_GAS, Rates, Role, Shortage};
use smt_types::{Address, Canonical};

/// The gas of a key or an object.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Gas {
    /// The gas that is left.
    pub balance: u64,
    /// The gas that guests cannot spend while there are members.
    pub kept: u64,
    /// Whether another object that uses this gas has ever named a member.
    pub(super) has_distant_members: bool,
    /// The rates at which an object pays for its members and guests.
    pub rates: Rates,
    /// The debt of all guests together.
    pub(super) guests: Debt,
}

impl Gas {
    pub(super) fn reserve(&self, states: &States, holder: &Address) -> u64 {
        let mut members = states.with_prefix([&holder.0[..], MEMBERS].concat());
        if self.has_distant_members || members.next().is_some() { self.kept } else { 0 }
    }

    /// Returns a copy with `gas` added to the balance, or `None` if the balance would overflow.
    ///
    /// The reserve (`kept`) becomes half of the added gas, unless what remains of the old reserve
    /// is higher. If a refill could lower the reserve, a stranger could open the whole balance to
    /// guests with a tiny refill.
    pub(super) fn refilled(self, gas: u64) -> Option<Gas> {
        Some(Gas {
            balance: self.balance.checked_add(gas)?,
            kept: self.kept.min(self.balance).max(gas / 2),
            ..self
        })
    }
}

/// The gas that one member, or all guests together, have used recently.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Debt {
    gas: u64,
    /// The log's time at which the debt was `gas`, in microseconds.
    time_us: u64,
}

impl Debt {
    /// Returns the debt that remains at `time_us`, if it shrinks by `rate` per second.
    fn at(self, rate: u64, time_us: u64) -> u64 {
        let repaid = u128::from(time_us.saturating_sub(self.time_us)).saturating_mul(rate.into())
            / 1_000_000;
        self.gas.saturating_sub(u64::try_from(repaid).unwrap_or(u64::MAX))
    }

    /// Returns the time at which the debt will have shrunk to `gas`, or 0 if it is already that
    /// low.
    fn shrunk_us(self, rate: u64, gas: u64) -> u64 {
        let Some(excess @ 1..) = self.gas.checked_sub(gas) else { return 0 };
        let wait_us = u128::from(excess).saturating_mul(1_000_000).div_ceil(rate.max(1).into());
        self.time_us.saturating_add(u64::try_from(wait_us).unwrap_or(u64::MAX))
    }
}

pub(super) fn gas_key(holder: &Address) -> Bytes {
    ledger_key(b'g', &[&holder.0])
}

pub(super) fn fraction_key() -> Bytes {
    ledger_key(b'g', &[])
}

pub(super) fn member_key(object: &Address, member: &Address) -> Bytes {
    [&object.0[..], MEMBERS, &member.0].concat().into()
}

pub(super) fn get(states: &States, holder: &Address) -> Gas {
    size::value(states.get(&gas_key(holder)))
}

/// Returns the object whose gas pays for calls of `object`, with the registry's record of that
/// sponsor.
///
/// Usually an object pays for itself. But an object that another object has created uses the gas of
/// the object at the start of its chain of creators. This holds only while both have the same
/// owner, and both or neither are sealed. Without this condition, the owner of one object could
/// spend the other object's gas, or leave it without gas.
pub(super) fn sponsor(
    registry: &Address,
    states: &States,
    object: &Address,
) -> (Address, Option<Instance>) {
    sponsor_among(|object| records::instance(registry, states, object), object)
}

/// Finds the sponsor of `object` like `sponsor`, but looks up records through `instance`. This lets
/// a call see the objects that it has just created.
pub(super) fn sponsor_among(
    instance: impl Fn(&Address) -> Option<Instance>,
    object: &Address,
) -> (Address, Option<Instance>) {
    let own = instance(object);
    let inherited = own.as_ref().and_then(|own| {
        let address = own.ancestor?;
        let ancestor = instance(&address).filter(|ancestor| !ancestor.is_removed())?;
        let is_trusted = ancestor.owner == own.owner && ancestor.is_sealed == own.is_sealed;
        is_trusted.then_some((address, Some(ancestor)))
    });
    inherited.unwrap_or((*object, own))
}

/// The balance that pays for a call, and the rate that bounds it.
#[derive(Clone, Debug)]
pub(super) struct Purse {
    pub(super) holder: Address,
    pub(super) role: Role,
    member: Option<Bytes>,
    /// The gas that a caller may owe in addition to the normal burst, which is `BURST_SECONDS`
    /// times the rate.
    overdraft: u64,
}

impl Purse {
    pub(super) fn own(holder: Address) -> Purse {
        Purse { holder, role: Role::Owner, member: None, overdraft: CALL_GAS }
    }

    /// Returns the purse from which `object` pays for work on behalf of `caller`. The caller is a
    /// member if either the object or its sponsor has named it.
    pub(super) fn of(
        registry: &Address,
        states: &States,
        object: &Address,
        caller: &Address,
    ) -> Purse {
        let (holder, instance) = sponsor(registry, states, object);
        let is_controlled_by_caller =
            |instance: Instance| instance.owner == *caller && !instance.is_sealed;
        if *caller == holder || instance.is_some_and(is_controlled_by_caller) {
            return Purse::own(holder);
        }
        let member = [object, &holder]
            .into_iter()
            .map(|named_by| member_key(named_by, caller))
            .find(|key| states.contains_key(key));
        Purse {
            role: if member.is_some() { Role::Member } else { Role::Guest },
            member,
            ..Purse::own(holder)
        }
    }

    /// Adapts the purse for a scheduled call or a reply. Such calls are allowed a higher debt than
    /// new calls, so a flood of new calls cannot starve them.
    pub(super) fn for_follow_up(self) -> Purse {
        Purse { overdraft: 2 * CALL_GAS, ..self }
    }

    fn read(&self, states: &States) -> (u64, Option<(u64, Debt)>) {
        let gas @ Gas { balance, rates, guests, .. } = get(states, &self.holder);
        match (self.role, &self.member) {
            (Role::Owner, _) => (balance, None),
            (Role::Member, Some(key)) => {
                (balance, Some((rates.member, size::value(states.get(key)))))
            }
            _ => (
                balance.saturating_sub(gas.reserve(states, &self.holder)),
                Some((rates.guests, guests)),
            ),
        }
    }

    fn debt_max(&self, rate: u64) -> u64 {
        if rate == 0 {
            0
        } else {
            rate.saturating_mul(BURST_SECONDS).saturating_add(self.overdraft)
        }
    }

    /// Returns the *allowance*, which is the maximum gas that a call may cost at `time_us`. Also
    /// returns the reason to give the client if the call costs more.
    pub(super) fn allowance(&self, states: &States, time_us: u64) -> (u64, Shortage) {
        let (balance, rate) = self.read(states);
        let empty = match self.role {
            Role::Owner if !self.holder.is_object() => Shortage::CallerEmpty,
            Role::Guest if get(states, &self.holder).balance >= CALL_GAS => {
                Shortage::KeptForMembers
            }
            _ => Shortage::ObjectEmpty,
        };
        let Some((rate, debt)) = rate.filter(|_| !planted(Bug::IgnoreRates)) else {
            return (balance, empty);
        };
        let left = self.debt_max(rate).saturating_sub(debt.at(rate, time_us));
        match self.role {
            _ if rate == 0 => (0, Shortage::NotSponsored),
            // Blame the balance if it is the tighter limit, or if it is too low to admit any call.
            _ if balance < CALL_GAS.max(left) => (balance.min(left), empty),
            Role::Member => (left, Shortage::MemberRate),
            _ => (left, Shortage::GuestRate),
        }
    }

    /// Returns the time from which the allowance covers even the most expensive call, in
    /// microseconds. Returns `None` if waiting is not enough, because more gas or another rate is
    /// needed.
    pub(super) fn ready_us(&self, states: &States) -> Option<u64> {
        let (balance, rate) = self.read(states);
        let Some((rate, debt)) = rate else { return (balance >= CALL_GAS).then_some(0) };
        let highest = self.debt_max(rate).checked_sub(CALL_GAS).filter(|_| balance >= CALL_GAS)?;
        Some(debt.shrunk_us(rate, highest))
    }

    /// Returns the changes that take `gas` from the purse, and the amount actually taken. That
    /// amount is smaller if the spendable balance is too low.
    ///
    /// The gas is taken even if it exceeds what the rate allows, and the excess becomes debt. The
    /// work has already been done, so capping the charge would let an object pay less by setting a
    /// tiny rate.
    pub(super) fn spend(&self, states: &States, gas: u64, time_us: u64) -> (Changes, u64) {
        let (mut row, mut changes) = (get(states, &self.holder), Changes::new());
        let gas = gas.min(self.read(states).0);
        row.balance = row.balance.saturating_sub(gas);
        let added =
            |debt: Debt, rate| Debt { gas: debt.at(rate, time_us).saturating_add(gas), time_us };
        if self.role == Role::Guest {
            row.guests = added(row.guests, row.rates.guests);
        }
        // The call may have removed its own caller from the members, in which case there is no debt
        // row to update.
        if let Some((key, debt)) =
            self.member.as_ref().and_then(|key| Some((key, decode(states.get(key)?)?)))
        {
            changes.insert(key.clone(), Some(added(debt, row.rates.member).to_bytes().into()));
        }
        changes.insert(gas_key(&self.holder), size::row(&row));
        (changes, gas)
    }
}

pub(super) fn hand_back(states: &States, object: &Address, heir: &Address) -> Changes {
    if !states.contains_key(&gas_key(object)) {
        return Changes::new();
    }
    let row = get(states, heir);
    let balance = row.balance.saturating_add(get(states, object).balance);
    Changes::from([(gas_key(heir), size::row(&Gas { balance, ..row })), (gas_key(object), None)])
}
