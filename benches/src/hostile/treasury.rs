//! The attackers' gas.
//!
//! How fast an attack spends gas depends on the machine and on the other attacks. So no amount is
//! fixed in advance: a banker keeps each payer supplied for a few seconds. When the refills end,
//! the payers run dry by themselves.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use smt_harness::eventually;
use smt_ledger::objects::RegistryMethod;
use smt_types::gas::{CALL_GAS, LEAST_GAS};
use smt_types::{Address, Prices};

use super::user::User;

/// The banker's gas: more than a shard takes in a day.
const GAS: u64 = 1 << 46;

/// The banker's storage, which is the weight of its calls when the shard is busy.
const UNITS: u32 = 256;

/// Time from one round of refills to the next.
pub(super) const PAUSE: Duration = Duration::from_secs(1);

/// A refill lasts so many rounds, and the next one comes when half of it is left.
const ROUNDS: u64 = 4;

/// Longest wait until all payers have their first gas, and for an answer about it.
const PATIENCE: Duration = Duration::from_secs(60);

/// What the banker knows about a payer.
#[derive(Clone, Copy, Debug, Default)]
struct Account {
    /// Its gas after the last round.
    balance: u64,
    /// What it has lately spent in a round.
    pace: u64,
}

impl Account {
    /// Notes the payer's balance, and returns the refill that it needs.
    fn refill(&mut self, balance: u64) -> Option<u64> {
        self.pace =
            self.pace.saturating_mul(3).saturating_add(self.balance.saturating_sub(balance)) / 4;
        // A payer cannot spend its last `CALL_GAS`.
        let stock = self.pace.saturating_mul(ROUNDS).saturating_add(LEAST_GAS - CALL_GAS);
        let is_low = balance.saturating_sub(CALL_GAS) < stock / 2;
        self.balance = if is_low { stock.saturating_add(CALL_GAS) } else { balance };
        is_low.then(|| self.balance.saturating_sub(balance))
    }
}

/// A banker, and the keys and objects that pay for attacks.
pub(super) struct Treasury {
    pub(super) banker: User,
    prices: Prices,
    pub(super) payers: Vec<Address>,
    accounts: Vec<Account>,
}

impl Treasury {
    /// Buys the banker's gas, and gives each payer the least amount.
    pub(super) fn open(mut banker: User, prices: Prices, payers: Vec<Address>) -> Result<Treasury> {
        banker.buy(UNITS)?;
        banker.buy_gas(&prices, GAS)?;
        let mut treasury = Treasury { banker, prices, accounts: Vec::new(), payers: Vec::new() };
        treasury.supply_only(payers);
        eventually("all attackers have gas", PATIENCE, || {
            let dry = treasury.refill()?;
            ensure!(dry == 0, "{dry} of their payers have none");
            Ok(())
        })?;
        Ok(treasury)
    }

    /// Refills only these payers from now on. The others run dry.
    pub(super) fn supply_only(&mut self, payers: Vec<Address>) {
        self.accounts = vec![Account::default(); payers.len()];
        self.payers = payers;
    }

    /// Refills the payers that run low. Returns how many could not pay for a call. A refill that
    /// fails is repeated in the next round.
    pub(super) fn refill(&mut self) -> Result<usize> {
        let (banker, balances) = (&self.banker, self.banker.gas(&self.payers)?);
        let all = self.payers.iter().zip(&mut self.accounts).zip(&balances);
        let refills = all.filter_map(|((payer, account), balance)| {
            Some(banker.management(RegistryMethod::GiveGas, *payer, &[account.refill(*balance)?]))
        });
        banker.batch("smt_submitOperation", &banker.sign_all(refills, 30_000))?;
        Ok(count_dry(&balances))
    }

    fn gas(&self, holders: &[Address]) -> Result<Vec<u64>> {
        eventually("a replica tells what gas is left", PATIENCE, || self.banker.gas(holders))
    }

    /// How many payers cannot pay for a call.
    pub(super) fn dry(&self) -> Result<usize> {
        Ok(count_dry(&self.gas(&self.payers)?))
    }

    /// The price of all gas that the banker and the payers have, plus the money of those that are
    /// objects. Refills do not change it.
    pub(super) fn worth(&self) -> Result<u64> {
        let holders = [&self.payers[..], &[self.banker.address()]].concat();
        let gas =
            self.prices.price_of_gas(self.gas(&holders)?.iter().sum()).context("too much gas")?;
        let objects: Vec<_> =
            self.payers.iter().copied().filter(|payer| payer.is_object()).collect();
        let money = eventually("a replica tells what money is left", PATIENCE, || {
            self.banker.money(&objects)
        })?;
        Ok(gas.0.saturating_add(money))
    }
}

fn count_dry(balances: &[u64]) -> usize {
    balances.iter().filter(|balance| **balance < CALL_GAS).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_payer_soon_gets_what_it_can_spend_and_never_much_more() {
        for appetite in [0, 1_000_000, 30_000_000, 400_000_000] {
            let (mut account, mut balance) = (Account::default(), 0u64);
            for round in 0..100 {
                balance += account.refill(balance).unwrap_or(0);
                assert!(balance <= LEAST_GAS + (ROUNDS + 1) * appetite);
                assert!(
                    round < 10 || balance - CALL_GAS >= appetite,
                    "{balance} for {appetite} in round {round}"
                );
                balance -= appetite.min(balance - CALL_GAS);
            }
        }
    }
}
