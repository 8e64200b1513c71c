//! How the registry sells [gas](smt_types::gas), moves it between holders, buys it back, and
//! records an object's rates.
//!
//! The money paid for all unspent gas is part of the registry's balance.
//!
//! An object's scheduled calls wait while their gas cannot be paid. So a change that could make
//! them affordable wakes the object, which makes the ledger check those calls again.

use super::call::{Call, WRITE_FUEL};
use super::failure::refuse;
use super::gas::{self, Debt, Gas, gas_key, member_key};
use super::queue::Request;
use super::size;
use smt_types::gas::{CALL_GAS, FEE_GAS, LEAST_GAS, Rates};
use smt_types::operation::Failure;
use smt_types::{Address, Amount, Canonical, Prices};

fn too_much() -> Failure {
    refuse("too_much", "no balance can hold so much gas")
}

impl Call {
    /// Returns the [sponsor](gas::sponsor) whose gas `address` uses. This also works for an object
    /// that this operation has just created.
    pub(super) fn gas_holder(&self, address: &Address) -> Address {
        gas::sponsor_among(|object| self.instance(&self.context.registry, object), address).0
    }

    pub(super) fn buy_gas(
        &mut self,
        prices: &Prices,
        holder: &Address,
        amount: Amount,
    ) -> Result<(), Failure> {
        self.refill(holder, prices.gas_for(amount).ok_or_else(too_much)?)
    }

    /// Moves gas from the caller's balance to that of `holder`.
    ///
    /// The caller must keep enough gas to pay for the most expensive call. Without this rule, it
    /// could give everything away before this call is charged, and two keys could pass their gas
    /// back and forth for free.
    pub(super) fn give_gas(&mut self, holder: &Address, gas: u64) -> Result<(), Failure> {
        let key = gas_key(&self.context.caller);
        let own: Gas = self.read_accounting_row(&key)?;
        let short = || {
            refuse(
                "too_little",
                format!(
                    "this takes {gas} gas, and the caller has {} and must keep {CALL_GAS}",
                    own.balance
                ),
            )
        };
        let balance =
            own.balance.checked_sub(gas).filter(|left| *left >= CALL_GAS).ok_or_else(short)?;
        self.set_row(key, size::row(&Gas { balance, ..own }))?;
        self.refill(holder, gas)
    }

    fn refill(&mut self, recipient: &Address, gas: u64) -> Result<(), Failure> {
        let holder = self.gas_holder(recipient);
        let row = self
            .read_accounting_row::<Gas>(&gas_key(&holder))?
            .refilled(gas)
            .ok_or_else(too_much)?;
        if row.balance < LEAST_GAS {
            let fees = LEAST_GAS / FEE_GAS;
            return Err(refuse(
                "too_little",
                format!("a refill must leave at least {LEAST_GAS} gas, the price of {fees} fees"),
            ));
        }
        self.requests.extend(holder.is_object().then_some((holder, Request::Wake(gas))));
        // Wake the recipient too. It may have started waiting while it used a different holder's
        // gas, in which case waking the current holder would miss it.
        self.requests.extend((*recipient != holder).then_some((*recipient, Request::Wake(0))));
        self.set_row(gas_key(&holder), size::row(&row))
    }

    /// Sells all gas of `holder` back to the registry, and pays its price to the caller. Returns
    /// the amount that the caller receives after any payment fee. The registry must have checked
    /// that the caller is entitled to this gas.
    pub(super) fn release_gas(
        &mut self,
        prices: &Prices,
        holder: &Address,
    ) -> Result<Amount, Failure> {
        let row: Gas = self.read_accounting_row(&gas_key(holder))?;
        let price =
            u128::from(row.balance).saturating_mul(prices.fee.0.into()).checked_div(FEE_GAS.into());
        let price = Amount(price.and_then(|price| price.try_into().ok()).ok_or_else(too_much)?);
        if price <= prices.fee {
            return Err(refuse("too_little", "the gas is not worth the fee of its payment"));
        }
        self.set_row(gas_key(holder), size::row(&Gas { balance: 0, kept: 0, ..row }))?;
        self.pay_out(prices, price, "gas: released")
    }

    /// Sets the rates at which an object pays for its members and guests. The owner of a sealed
    /// object has given up control over it for good, so its rates can only rise.
    pub(super) fn set_rates(
        &mut self,
        object: &Address,
        is_sealed: bool,
        rates: Rates,
    ) -> Result<(), Failure> {
        let holder = self.gas_holder(object);
        if holder != *object {
            return Err(refuse(
                "not_sponsor",
                "this object uses the gas and the rates of the object that has created it",
            ));
        }
        let row: Gas = self.read_accounting_row(&gas_key(object))?;
        let changes = [(row.rates.member, rates.member), (row.rates.guests, rates.guests)];
        if is_sealed && changes.iter().any(|(old, new)| new < old) {
            return Err(refuse("sealed", "the object is sealed, so its rates can only rise"));
        }
        // The number in `Wake` is the maximum gas to spend on waking other objects that use this
        // holder's gas. Only a higher rate can help those objects.
        let has_risen = changes.iter().any(|(old, new)| new > old);
        self.requests.push((holder, Request::Wake(if has_risen { CALL_GAS } else { 0 })));
        self.set_row(gas_key(object), size::row(&Gas { rates, ..row }))
    }

    pub(super) fn gas_left(&mut self) -> Result<u64, Failure> {
        let key = gas_key(&self.gas_holder(&self.context.object));
        // Record the read, so that a watched getter runs again when the balance changes.
        self.reads.push((key.to_vec(), key.to_vec()));
        Ok(self.read_accounting_row::<Gas>(&key)?.balance)
    }

    /// Adds or removes a member of the called object. Adding an existing member again does not
    /// reset the gas that it has recently used.
    pub(super) fn name_member(&mut self, member: &Address, is_member: bool) -> Result<(), Failure> {
        self.begin_effect(WRITE_FUEL, size_of::<Address>())?;
        let key = member_key(&self.context.object, member);
        if self.get(&key).is_some() != is_member {
            self.changes.insert(key, is_member.then(|| Debt::default().to_bytes().into()));
            // The address's role has changed, so a call that was scheduled on its behalf may no
            // longer have to wait for the guests' gas.
            self.requests.push((self.context.object, Request::Wake(0)));
        }
        let holder = self.gas_holder(&self.context.object);
        if is_member && holder != self.context.object {
            let row = Gas { has_distant_members: true, ..size::value(self.get(&gas_key(&holder))) };
            self.changes.insert(gas_key(&holder), size::row(&row));
        }
        Ok(())
    }
}
