//! The blocking form of a wallet, and of a connection's functions for payments.

use super::connection::Connection;
use super::object::Iter;
use super::runtime::block_on;
use crate::{Address, HistoryEntry, OpenPayment, Payment, Payout, Result, Signer, Stage};
use std::path::Path;
use std::time::Duration;

/// The blocking form of [`crate::Wallet`].
#[derive(Clone, Debug)]
pub struct Wallet(crate::Wallet);

impl From<crate::Wallet> for Wallet {
    fn from(wallet: crate::Wallet) -> Wallet {
        Wallet(wallet)
    }
}

impl Wallet {
    /// See [`crate::Wallet::new`].
    pub fn new(connection: &Connection, signer: &dyn Signer, folder: Option<&Path>) -> Wallet {
        Wallet(crate::Wallet::new(connection.as_async(), signer, folder))
    }

    /// See [`crate::Wallet::in_memory`].
    pub fn in_memory(connection: &Connection, signer: &dyn Signer) -> Wallet {
        Wallet(crate::Wallet::in_memory(connection.as_async(), signer))
    }

    /// The same wallet in its asynchronous form.
    pub fn as_async(&self) -> &crate::Wallet {
        &self.0
    }

    /// See [`crate::Wallet::with_timeout`].
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Wallet {
        Wallet(self.0.with_timeout(timeout))
    }

    /// See [`crate::Wallet::with_idempotency_period`].
    #[must_use]
    pub fn with_idempotency_period(&self, period: Duration) -> Wallet {
        Wallet(self.0.with_idempotency_period(period))
    }

    /// See [`crate::Wallet::address`].
    pub fn address(&self) -> Result<Address> {
        block_on(self.0.address())
    }

    /// See [`crate::Wallet::balance`].
    pub fn balance(&self) -> Result<u64> {
        block_on(self.0.balance())
    }

    /// See [`crate::Wallet::fee`].
    pub fn fee(&self) -> Result<u64> {
        block_on(self.0.fee())
    }

    /// See [`crate::Wallet::payable`].
    pub fn payable(&self) -> Result<u64> {
        block_on(self.0.payable())
    }

    /// See [`crate::Wallet::faucet`].
    pub fn faucet(&self, amount: u64) -> Result<()> {
        block_on(self.0.faucet(amount))
    }

    /// See [`crate::Wallet::pay`].
    pub fn pay(
        &self,
        payee: Address,
        amount: u64,
        memo: impl AsRef<[u8]>,
        wait: impl Into<Option<Stage>>,
    ) -> Result<Payment> {
        block_on(self.0.pay(payee, amount, memo, wait))
    }

    /// See [`crate::Wallet::pay_once`].
    pub fn pay_once(
        &self,
        idempotency_key: &str,
        payee: Address,
        amount: u64,
        memo: impl AsRef<[u8]>,
        wait: impl Into<Option<Stage>>,
    ) -> Result<Payment> {
        block_on(self.0.pay_once(idempotency_key, payee, amount, memo, wait))
    }

    /// See [`crate::Wallet::pay_many`].
    pub fn pay_many(&self, payouts: &[Payout]) -> Result<Vec<Result<Payment>>> {
        block_on(self.0.pay_many(payouts))
    }

    /// See [`crate::Wallet::buy_gas`].
    pub fn buy_gas(&self, holder: Address, amount: u64) -> Result<Payment> {
        block_on(self.0.buy_gas(holder, amount))
    }

    /// See [`crate::Wallet::buy_storage`].
    pub fn buy_storage(&self, holder: Address, amount: u64) -> Result<Payment> {
        block_on(self.0.buy_storage(holder, amount))
    }

    /// See [`crate::Wallet::open_payments`].
    pub fn open_payments(&self) -> Result<Vec<OpenPayment>> {
        block_on(self.0.open_payments())
    }

    /// See [`crate::Wallet::finish_payments`].
    pub fn finish_payments(&self) -> Result<Vec<(OpenPayment, Result<Payment>)>> {
        block_on(self.0.finish_payments())
    }

    /// See [`crate::Wallet::reach`].
    pub fn reach(&self, payment: &Payment, wait: Stage) -> Result<()> {
        block_on(self.0.reach(payment, wait))
    }

    /// See [`crate::Wallet::receipt`].
    pub fn receipt(&self, id: &str) -> Result<Payment> {
        block_on(self.0.receipt(id))
    }

    /// See [`crate::Wallet::history`].
    pub fn history(&self) -> Result<Iter<HistoryEntry>> {
        block_on(self.0.history()).map(Iter::from)
    }

    /// See [`crate::Wallet::incoming`].
    pub fn incoming(&self, after: Option<&str>) -> Result<Iter<Payment>> {
        block_on(self.0.incoming(after)).map(Iter::from)
    }
}

impl Connection {
    /// See [`crate::Connection::verify_receipt`].
    pub fn verify_receipt(&self, receipt: &[u8]) -> Result<Payment> {
        block_on(self.as_async().verify_receipt(receipt))
    }

    /// See [`crate::Connection::history`].
    pub fn history(&self, address: Address) -> Iter<HistoryEntry> {
        self.as_async().history(address).into()
    }

    /// See [`crate::Connection::incoming`].
    pub fn incoming(&self, address: Address, after: Option<&str>) -> Iter<Payment> {
        self.as_async().incoming(address, after).into()
    }
}
