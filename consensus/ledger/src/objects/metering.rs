//! Charges the log's items to their payers in gas, and tells the rest of the node who can pay
//! (`docs/internals/protocol.md`, 9.9).
//!
//! A [`Purse`] pays for a call, and a [`Tab`] limits the
//! running item. [`smt_types::gas`] explains sponsors and rates.

use super::call::{Called, WRITE_FUEL};
use super::gas::{self, Gas, Purse, fraction_key};
use super::live::{Done, LiveObjects};
use super::queue;
use super::size;
use super::state::Changes;
use super::tab::Tab;
use smt_consensus::budget::Share;
use smt_consensus::planted::{Bug, planted};
use smt_consensus::ports::Unpaid;
use smt_types::gas::{CALL_GAS, FEE_GAS, Payer, Role, Shortage};
use smt_types::{Address, Amount, LaneId, Operation};

const WAKE_GAS: u64 = 10 * WRITE_FUEL;
const WAKE_FUEL: u64 = 2 * WRITE_FUEL;

/// The payer and the gas allowance of a caller's next operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Funds {
    /// The key or object whose gas it is.
    pub holder: Address,
    /// Whether the caller counts as the holder's owner, a member or a guest. This selects the rate.
    pub role: Role,
    /// The maximum gas that the operation may cost.
    pub allowance: u64,
    /// The reason to report, such as an empty balance or an exhausted rate, if the operation costs
    /// more than `allowance`.
    pub shortage: Shortage,
}

impl LiveObjects {
    /// Returns the gas balance that a key or an object holds itself, ignoring any sponsor.
    #[must_use]
    pub fn gas(&self, holder: &Address) -> Gas {
        gas::get(&self.states, holder)
    }

    /// Returns the part of a holder's balance that guests cannot spend.
    #[must_use]
    pub fn reserve(&self, holder: &Address) -> u64 {
        self.gas(holder).reserve(&self.states, holder)
    }

    pub(super) fn is_paid_by_caller(&self, object: &Address, method: u32) -> bool {
        let module = self.instance(object).and_then(|instance| self.module(&instance.program));
        module.is_some_and(|it| it.description.method(method).is_some_and(|it| it.caller_pays))
    }

    /// Returns whether an operation asks its object to pay the gas, although the method requires
    /// the caller to pay.
    #[must_use]
    pub fn has_wrong_payer(&self, operation: &Operation) -> bool {
        self.limits.prices.is_some()
            && operation.payer == Payer::Object
            && self.is_paid_by_caller(&operation.object, operation.method)
    }

    /// Returns the object whose gas, rates and members `object` uses. This is normally `object`
    /// itself (see `gas::sponsor` for the exception).
    #[must_use]
    pub fn sponsor(&self, object: &Address) -> Address {
        gas::sponsor(&self.registry, &self.states, object).0
    }

    /// Returns whether some of an object's scheduled calls wait for a refill.
    #[must_use]
    pub fn waits_for_gas(&self, object: &Address) -> bool {
        queue::turn(&self.states, object).sleeps_under.is_some()
    }

    /// Returns the payer and the allowance that an operation would have at `time_us`, or `None` on
    /// a network without prices.
    #[must_use]
    pub fn funds(
        &self,
        object: &Address,
        caller: &Address,
        payer: Payer,
        time_us: u64,
    ) -> Option<Funds> {
        let purse = self.purse(object, caller, payer)?;
        let (allowance, shortage) = purse.allowance(&self.states, time_us);
        Some(Funds { holder: purse.holder, role: purse.role, allowance, shortage })
    }

    pub(super) fn purse(&self, object: &Address, caller: &Address, payer: Payer) -> Option<Purse> {
        self.limits.prices.map(|_| match payer {
            Payer::Caller if !planted(Bug::ChargeObjectForCaller) => Purse::own(*caller),
            _ => Purse::of(&self.registry, &self.states, object, caller),
        })
    }

    pub(crate) fn share(&self, lane: &LaneId) -> Share {
        // An operation on the all-zero address calls nothing. A replica puts it into the log to
        // confirm that its state is up to date for a read.
        if lane.object == Address::default() {
            return Share::Confirmations;
        }
        if lane.payer == Payer::Caller {
            return Share::Caller(lane.caller_address());
        }
        let purse = self
            .limits
            .prices
            .and_then(|_| self.purse(&lane.object, &lane.caller_address(), lane.payer));
        match purse {
            Some(Purse { holder, role: Role::Guest, .. }) => Share::Guests(holder),
            // The owner's operations count towards the members' share.
            Some(Purse { holder, .. }) => Share::Members(holder),
            // Without prices, all callers of an object have one share together.
            None => Share::Members(lane.object),
        }
    }

    /// Returns why a lane's payer could not cover the most expensive call at `time_us`, and how
    /// long the payer must wait if waiting helps. Returns `None` if the payer could cover the call,
    /// or if the network has no prices.
    pub(crate) fn unpaid(&self, lane: &LaneId, time_us: u64) -> Option<Unpaid> {
        self.limits.prices?;
        let purse = self.purse(&lane.object, &lane.caller_address(), lane.payer)?;
        let (allowance, shortage) = purse.allowance(&self.states, time_us);
        let wait_us =
            || purse.ready_us(&self.states).map(|ready_us| ready_us.saturating_sub(time_us));
        (allowance < CALL_GAS).then(|| Unpaid { shortage, wait_us: wait_us() })
    }

    pub(super) fn require_gas(&self, called: Called, done: &Done) -> Called {
        match &done.tab {
            Some(tab) => tab.admit(&self.states, called),
            None => called,
        }
    }

    pub(super) fn charge(&mut self, tab: &Tab, gas: u64, done: &mut Done) {
        let owed = gas.saturating_sub(tab.prepaid);
        if owed > 0 && tab.allowance > 0 {
            self.spend(&tab.purse, owed, done);
        }
    }

    fn spend(&mut self, purse: &Purse, gas: u64, done: &mut Done) {
        let (changes, taken) = purse.spend(&self.states, gas, self.time_us());
        done.changed.extend(self.apply(changes));
        done.gas = done.gas.saturating_add(taken);
    }

    /// Wakes the objects whose scheduled calls have been waiting for `holder` to get gas, so that
    /// their queues are served again. `refill` is the gas that the holder has just received.
    ///
    /// Waking an object costs the holder gas. So this wakes only as many as the refill pays for.
    /// Without that limit, a tiny refill could cost the holder more gas than it adds.
    pub(super) fn wake(&mut self, holder: &Address, refill: u64, done: &mut Done) {
        let affordable =
            usize::try_from(refill.min(self.gas(holder).balance) / WAKE_GAS).unwrap_or(usize::MAX);
        let sleepers = queue::sleepers(&self.states, holder).filter(|sleeper| sleeper != holder);
        for sleeper in sleepers.take(affordable).collect::<Vec<_>>() {
            self.spend(&Purse::own(*holder), WAKE_GAS, done);
            done.fuel = done.fuel.saturating_add(WAKE_FUEL);
            self.queues(done).refresh_turn(&sleeper);
        }
    }

    /// Converts the gas that a log entry has spent into money for the fee account. The registry
    /// holds the money with which all gas was bought, so the amount is deducted from its balance.
    /// The cut that includes the entry makes the transfer.
    ///
    /// The amount is the gas times the fee of one payment, divided by `FEE_GAS`. The remainder of
    /// that division is carried over to the next entry.
    pub(super) fn collect(&mut self, done: &mut Done) {
        let Some(prices) = self.limits.prices.filter(|_| done.gas > 0) else { return };
        let fraction: u128 = size::value(self.states.get(&fraction_key()));
        let owed =
            u128::from(done.gas).saturating_mul(prices.fee.0.into()).saturating_add(fraction);
        const UNIT: u128 = FEE_GAS as u128;
        let fees = Amount(u64::try_from(owed / UNIT).expect("the gas was bought with money"));
        done.changed
            .extend(self.apply(Changes::from([(fraction_key(), size::row(&(owed % UNIT)))])));
        let registry = self.registry;
        self.queues(done).count(&registry, |counters| {
            counters.balance = counters
                .balance
                .checked_sub(fees)
                .expect("the registry holds the price of all gas");
        });
        done.gas_fees = fees;
    }
}
