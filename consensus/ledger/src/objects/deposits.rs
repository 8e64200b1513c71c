//! How the registry sells storage units, moves them between [holders](smt_types::registry), and
//! buys them back.
//!
//! The deposits of all [`Quota`]s are part of the registry's balance.
//!
//! The row at `units_key` counts the units that the shard has sold, on which the price depends.
//!
//! When units are moved or released, a proportional share of the deposit goes with them. A holder
//! thus gets back what was paid, not the current price, and cannot profit from a change of the
//! price.

use super::bill::Expense;
use super::call::{Call, READ_FUEL, WRITE_FUEL};
use super::failure::{read_only, refuse};
use super::price::purchase;
use super::size::{self, Quota, quota_key, units_for, units_key, usage};
use super::state::{Bytes, Changes, States};
use smt_types::operation::Failure;
use smt_types::{Address, Amount, Canonical, Prices};

const CHANGE: &str = "storage: change";

impl Quota {
    fn plus(self, more: Quota) -> Option<Quota> {
        Some(Quota {
            units: self.units.checked_add(more.units)?,
            deposit: self.deposit.checked_add(more.deposit)?,
        })
    }

    fn split(self, units: u32) -> Option<(Quota, Quota)> {
        let share =
            u128::from(self.deposit.0).checked_mul(units.into())?.checked_div(self.units.into())?;
        let deposit = Amount(u64::try_from(share).ok()?);
        let rest = Quota {
            units: self.units.checked_sub(units)?,
            deposit: self.deposit.checked_sub(deposit)?,
        };
        Some((Quota { units, deposit }, rest))
    }
}

/// Returns the failure for an overflow. It cannot occur in practice, because units are capped and
/// deposits are part of the supply.
fn overflow() -> Failure {
    refuse("overflow", "the quota is too large")
}

impl Call {
    /// Reads one of the ledger's accounting rows, such as a quota, and charges fuel for it.
    pub(super) fn read_accounting_row<T: Canonical + Default>(
        &mut self,
        key: &Bytes,
    ) -> Result<T, Failure> {
        self.spend(Expense::Read, READ_FUEL, 0)?;
        Ok(size::value(self.get(key)))
    }

    pub(super) fn set_row(&mut self, key: Bytes, row: Option<Bytes>) -> Result<(), Failure> {
        if self.is_query {
            return Err(read_only());
        }
        self.spend(Expense::Write, WRITE_FUEL, 0)?;
        self.changes.insert(key, row);
        Ok(())
    }

    /// Buys units for `holder` with `amount`, which the caller has paid. If `target` is given, it
    /// stops when the quota has that many units. The rest of the money is paid back to the caller.
    pub(super) fn buy(
        &mut self,
        prices: &Prices,
        holder: &Address,
        target: Option<u32>,
        amount: Amount,
    ) -> Result<(), Failure> {
        let (quota, in_use): (Quota, u32) = (
            self.read_accounting_row(&quota_key(holder))?,
            self.read_accounting_row(&units_key())?,
        );
        let wanted = target.map_or(u32::MAX, |target| target.saturating_sub(quota.units));
        let (units, cost) = purchase(prices, in_use, wanted, amount).ok_or_else(overflow)?;
        if units == 0 {
            return Err(match () {
                () if wanted == 0 => {
                    refuse("already_funded", format!("the quota has {} units already", quota.units))
                }
                () if in_use >= prices.units_max => {
                    refuse("shard_full", "all storage is sold; use another shard")
                }
                () => refuse(
                    "too_little",
                    "the amount buys no unit; `smt-node object show` has the present price",
                ),
            });
        }
        let rest = amount.checked_sub(cost).ok_or_else(overflow)?;
        // If the leftover money does not exceed the fee for paying it back, it is added to the
        // deposit.
        let is_refunded = self.pay_out(prices, rest, CHANGE)? != Amount::ZERO;
        self.give(holder, Quota { units, deposit: if is_refunded { cost } else { amount } })?;
        self.set_row(units_key(), size::row(&in_use.checked_add(units).ok_or_else(overflow)?))
    }

    pub(super) fn assign(&mut self, object: &Address, units: u32) -> Result<(), Failure> {
        let caller = self.context.caller;
        let moved = self.take(&caller, units)?;
        self.give(object, moved)
    }

    /// Releases unused units of `holder`, and pays their deposit to the caller. Returns the amount
    /// that the caller receives.
    pub(super) fn release(
        &mut self,
        prices: &Prices,
        holder: &Address,
        units: u32,
    ) -> Result<Amount, Failure> {
        let (freed, in_use): (Quota, u32) =
            (self.take(holder, units)?, self.read_accounting_row(&units_key())?);
        self.set_row(units_key(), size::row(&in_use.checked_sub(units).ok_or_else(overflow)?))?;
        self.pay_out(prices, freed.deposit, "storage: released")
    }

    /// Pays `amount` minus the payment fee to the caller, and returns what was paid.
    ///
    /// If the caller is an object, no payment is made, because the object could refuse it and the
    /// money would then belong to nobody. Instead, the full amount is attached to the reply to the
    /// object's message.
    pub(super) fn pay_out(
        &mut self,
        prices: &Prices,
        amount: Amount,
        memo: &str,
    ) -> Result<Amount, Failure> {
        if self.context.caller.is_object() {
            return self.refund(amount).map(|()| amount);
        }
        let paid = amount.checked_sub(prices.fee).unwrap_or(Amount::ZERO);
        self.transfer(self.context.caller, paid, memo.into()).map(|()| paid)
    }

    fn take(&mut self, holder: &Address, units: u32) -> Result<Quota, Failure> {
        let quota: Quota = self.read_accounting_row(&quota_key(holder))?;
        let free = quota.units.saturating_sub(units_for(usage(self.states(), holder).bytes()));
        let Some((taken, rest)) = quota.split(units).filter(|_| units <= free) else {
            let text = format!(
                "this takes {units} free units, but only {free} of the quota's {} are free. \
                 `smt-node object fund` buys more",
                quota.units
            );
            return Err(refuse("too_few_units", text));
        };
        self.set_row(quota_key(holder), size::row(&rest)).map(|()| taken)
    }

    fn give(&mut self, holder: &Address, more: Quota) -> Result<(), Failure> {
        let quota = self
            .read_accounting_row::<Quota>(&quota_key(holder))?
            .plus(more)
            .ok_or_else(overflow)?;
        self.set_row(quota_key(holder), size::row(&quota))
    }
}

pub(super) fn hand_back(states: &States, object: &Address, heir: &Address) -> Changes {
    let both = size::quota(states, heir).plus(size::quota(states, object));
    let both = both.expect("units have a cap, and the registry's balance holds both deposits");
    Changes::from([(quota_key(object), None), (quota_key(heir), size::row(&both))])
}
