//! The registry's work on quotas: it sells units, moves them between holders, and buys them back.
//!
//! The deposits are part of the registry's balance. Units that move or are released take their
//! share of the quota's deposit with them, so nobody gains by a change of the price.

use super::bill::Expense;
use super::call::{Call, READ_FUEL, WRITE_FUEL};
use super::failure::{read_only, refuse};
use super::price::purchase;
use super::size::{self, Quota, quota_key, units_for, units_key, usage};
use super::state::{Bytes, Changes, States};
use smt_types::operation::Failure;
use smt_types::{Address, Amount, Canonical, Prices};

/// The memo of what is left of a payment that has bought units.
const CHANGE: &str = "storage: change";

impl Quota {
    fn plus(self, more: Quota) -> Option<Quota> {
        Some(Quota {
            units: self.units.checked_add(more.units)?,
            deposit: self.deposit.checked_add(more.deposit)?,
        })
    }

    /// So many units with their share of the deposit, and the rest.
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

/// Units have a cap and deposits are part of the supply, so this does not happen.
fn overflow() -> Failure {
    refuse("overflow", "the quota is too large")
}

impl Call {
    /// Reads a row of `size.rs`.
    pub(super) fn tallied<T: Canonical + Default>(&mut self, key: &Bytes) -> Result<T, Failure> {
        self.spend(Expense::Read, READ_FUEL, 0)?;
        Ok(size::value(self.get(key)))
    }

    /// Writes or deletes a row of the ledger's own.
    pub(super) fn set_row(&mut self, key: Bytes, row: Option<Bytes>) -> Result<(), Failure> {
        if self.is_query {
            return Err(read_only());
        }
        self.spend(Expense::Write, WRITE_FUEL, 0)?;
        self.changes.insert(key, row);
        Ok(())
    }

    /// Buys units for `holder` with an amount that the caller has paid, until its quota has
    /// `target`. Pays the rest back.
    pub(super) fn buy(
        &mut self,
        prices: &Prices,
        holder: &Address,
        target: Option<u32>,
        amount: Amount,
    ) -> Result<(), Failure> {
        let (quota, in_use): (Quota, u32) =
            (self.tallied(&quota_key(holder))?, self.tallied(&units_key())?);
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
        // A rest that does not cover the fee of its way back joins the deposit.
        let is_refunded = self.pay_out(prices, rest, CHANGE)? != Amount::ZERO;
        self.give(holder, Quota { units, deposit: if is_refunded { cost } else { amount } })?;
        self.set_row(units_key(), size::row(&in_use.checked_add(units).ok_or_else(overflow)?))
    }

    /// Moves free units from the caller's quota to an object's.
    pub(super) fn assign(&mut self, object: &Address, units: u32) -> Result<(), Failure> {
        let caller = self.context.caller;
        let moved = self.take(&caller, units)?;
        self.give(object, moved)
    }

    /// Gives up free units of `holder`, and pays their deposit to the caller. Returns what the
    /// caller gets.
    pub(super) fn release(
        &mut self,
        prices: &Prices,
        holder: &Address,
        units: u32,
    ) -> Result<Amount, Failure> {
        let (freed, in_use): (Quota, u32) =
            (self.take(holder, units)?, self.tallied(&units_key())?);
        self.set_row(units_key(), size::row(&in_use.checked_sub(units).ok_or_else(overflow)?))?;
        self.pay_out(prices, freed.deposit, "storage: released")
    }

    /// Pays the caller what the fee leaves of `amount`, and returns that. An object gets all of it
    /// with the reply to its message, because it could refuse a payment, which would then belong to
    /// nobody.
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

    /// Takes units that hold no rows out of a quota.
    fn take(&mut self, holder: &Address, units: u32) -> Result<Quota, Failure> {
        let quota: Quota = self.tallied(&quota_key(holder))?;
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
        let quota = self.tallied::<Quota>(&quota_key(holder))?.plus(more).ok_or_else(overflow)?;
        self.set_row(quota_key(holder), size::row(&quota))
    }
}

/// The rows that move the whole quota of a removed object to its creator or owner.
pub(super) fn hand_back(states: &States, object: &Address, heir: &Address) -> Changes {
    let both = size::quota(states, heir).plus(size::quota(states, object));
    let both = both.expect("units have a cap, and the registry's balance holds both deposits");
    Changes::from([(quota_key(object), None), (quota_key(heir), size::row(&both))])
}
