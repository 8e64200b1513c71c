//! Gas balances, and how much of one a call may spend (`docs/internals/protocol.md`, 9.9). Only
//! networks with prices use them.
//!
//! A rate is a leaky bucket: what a caller has cost is a [`Debt`], which shrinks at the rate.
//!
//! | key | value |
//! | --- | --- |
//! | the address of zeros, `g`, holder | [`Gas`] |
//! | the address of zeros, `g` | the fraction of a base unit that has been spent and not paid to the fee account, in `FEE_GAS`ths |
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
    /// What is left.
    pub balance: u64,
    /// Guests cannot take the balance below this.
    pub kept: u64,
    /// What an object spends on its callers.
    pub rates: Rates,
    pub(super) guests: Debt,
}

impl Gas {
    /// The same after a refill, of which half is kept from guests. A small refill does not lower
    /// what is kept, or a stranger could unlock the whole balance with one. `None` if the balance
    /// would overflow.
    pub(super) fn refilled(self, gas: u64) -> Option<Gas> {
        Some(Gas {
            balance: self.balance.checked_add(gas)?,
            kept: self.kept.min(self.balance).max(gas / 2),
            ..self
        })
    }
}

/// What a member or the guests have cost lately.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Debt {
    gas: u64,
    /// The log's time at which it was so high, microseconds.
    time_us: u64,
}

impl Debt {
    /// What is left of it at a later time.
    fn at(self, rate: u64, time_us: u64) -> u64 {
        let repaid = u128::from(time_us.saturating_sub(self.time_us)).saturating_mul(rate.into())
            / 1_000_000;
        self.gas.saturating_sub(u64::try_from(repaid).unwrap_or(u64::MAX))
    }

    /// When it has shrunk to `gas`; 0 if it is no higher than that.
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

/// The object whose gas pays for `object`, with its record.
///
/// An object that another has created uses the gas of its first ancestor, while both have the same
/// owner and both or neither are sealed. Otherwise the owner of one could drain or starve the
/// other.
pub(super) fn sponsor(
    registry: &Address,
    states: &States,
    object: &Address,
) -> (Address, Option<Instance>) {
    sponsor_among(|object| records::instance(registry, states, object), object)
}

/// The same with another source of records, such as a call that has created objects.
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
    /// The key of a member's row.
    member: Option<Bytes>,
    /// How much more debt than a burst the rate allows.
    overdraft: u64,
}

impl Purse {
    /// A balance that its holder spends itself.
    pub(super) fn own(holder: Address) -> Purse {
        Purse { holder, role: Role::Owner, member: None, overdraft: CALL_GAS }
    }

    /// The purse from which `object` pays for work on behalf of `caller`.
    pub(super) fn of(
        registry: &Address,
        states: &States,
        object: &Address,
        caller: &Address,
    ) -> Purse {
        let (holder, instance) = sponsor(registry, states, object);
        if *caller == holder
            || instance.is_some_and(|instance| instance.owner == *caller && !instance.is_sealed)
        {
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

    /// The same for a scheduled call or a reply. These may overdraw the rate further than new calls
    /// can, so no flood of those starves them.
    pub(super) fn for_follow_up(self) -> Purse {
        Purse { overdraft: 2 * CALL_GAS, ..self }
    }

    /// The part of the balance that the purse reaches, and its rate with the debt, if one applies.
    fn read(&self, states: &States) -> (u64, Option<(u64, Debt)>) {
        let Gas { balance, kept, rates, guests } = get(states, &self.holder);
        match (self.role, &self.member) {
            (Role::Owner, _) => (balance, None),
            (Role::Member, Some(key)) => {
                (balance, Some((rates.member, size::value(states.get(key)))))
            }
            _ => (balance.saturating_sub(kept), Some((rates.guests, guests))),
        }
    }

    /// The most debt that a rate allows.
    fn debt_max(&self, rate: u64) -> u64 {
        if rate == 0 {
            0
        } else {
            rate.saturating_mul(BURST_SECONDS).saturating_add(self.overdraft)
        }
    }

    /// The most that a call may cost at a time, and what is short if it costs more.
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
            _ if balance < CALL_GAS.max(left) => (balance.min(left), empty),
            Role::Member => (left, Shortage::MemberRate),
            _ => (left, Shortage::GuestRate),
        }
    }

    /// From when on the allowance covers any call, microseconds. `None` if only more gas or another
    /// rate can make it do so.
    pub(super) fn ready_us(&self, states: &States) -> Option<u64> {
        let (balance, rate) = self.read(states);
        let Some((rate, debt)) = rate else { return (balance >= CALL_GAS).then_some(0) };
        let highest = self.debt_max(rate).checked_sub(CALL_GAS).filter(|_| balance >= CALL_GAS)?;
        Some(debt.shrunk_us(rate, highest))
    }

    /// The changes that take `gas` from the purse, and what they take. That is less if the purse
    /// does not reach so far. A rate is no such bound: it goes into debt, or a tiny one would make
    /// work cheap.
    pub(super) fn spend(&self, states: &States, gas: u64, time_us: u64) -> (Changes, u64) {
        let (mut row, mut changes) = (get(states, &self.holder), Changes::new());
        let gas = gas.min(self.read(states).0);
        row.balance = row.balance.saturating_sub(gas);
        let added =
            |debt: Debt, rate| Debt { gas: debt.at(rate, time_us).saturating_add(gas), time_us };
        if self.role == Role::Guest {
            row.guests = added(row.guests, row.rates.guests);
        }
        // The call may have dismissed its own caller.
        if let Some((key, debt)) =
            self.member.as_ref().and_then(|key| Some((key, decode(states.get(key)?)?)))
        {
            changes.insert(key.clone(), Some(added(debt, row.rates.member).to_bytes().into()));
        }
        changes.insert(gas_key(&self.holder), size::row(&row));
        (changes, gas)
    }
}

/// The rows that move the gas of a removed object to its creator or owner. Without an heir, its
/// price stays with the registry.
pub(super) fn hand_back(states: &States, object: &Address, heir: Option<&Address>) -> Changes {
    if !states.contains_key(&gas_key(object)) {
        return Changes::new();
    }
    let inherited = |heir| {
        let row = get(states, heir);
        (
            gas_key(heir),
            size::row(&Gas {
                balance: row.balance.saturating_add(get(states, object).balance),
                ..row
            }),
        )
    };
    heir.map(inherited).into_iter().chain([(gas_key(object), None)]).collect()
}
