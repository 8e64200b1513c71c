//! The wallet, and a connection's functions for payments, for applications that do not use `async`.

use super::connection::Connection;
use super::object::Iter;
use super::runtime::block_on;
use crate::{
    Address, Change, HistoryEntry, Payment, Payout, RequestId, Requests, Result, Signer, Stage,
};
use smt_types::{PaymentId, SignedPayment};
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
    /// Creates the wallet of a key.
    pub fn new(connection: &Connection, signer: &dyn Signer) -> Wallet {
        Wallet(crate::Wallet::new(connection.as_async(), signer))
    }

    /// Returns the same wallet in its asynchronous form.
    pub fn as_async(&self) -> &crate::Wallet {
        &self.0
    }

    /// Returns a copy of this wallet whose functions give up after `timeout`. See
    /// [`crate::Wallet::with_timeout`].
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Wallet {
        Wallet(self.0.with_timeout(timeout))
    }

    /// Returns the address of the wallet's account. See [`crate::Wallet::address`].
    pub fn address(&self) -> Result<Address> {
        block_on(self.0.address())
    }

    /// Returns the account's balance, according to the endpoint. See [`crate::Wallet::balance`].
    pub fn balance(&self) -> Result<u64> {
        block_on(self.0.balance())
    }

    /// Returns the fee for each payment. See [`crate::Wallet::fee`].
    pub fn fee(&self) -> Result<u64> {
        block_on(self.0.fee())
    }

    /// Returns the largest amount that can be paid now: the balance minus the fee. See
    /// [`crate::Wallet::payable`].
    pub fn payable(&self) -> Result<u64> {
        block_on(self.0.payable())
    }

    /// Requests money from the faucet of a development or test network. See
    /// [`crate::Wallet::faucet`].
    pub fn faucet(&self, amount: u64) -> Result<()> {
        block_on(self.0.faucet(amount))
    }

    /// Makes a payment, verifies its receipt, and waits until it has reached the stage `wait`. See
    /// [`crate::Wallet::pay`].
    pub fn pay(
        &self,
        payee: Address,
        amount: u64,
        memo: impl AsRef<[u8]>,
        id: impl Into<Option<RequestId>>,
        wait: impl Into<Option<Stage>>,
    ) -> Result<Payment> {
        block_on(self.0.pay(payee, amount, memo, id, wait))
    }

    /// Makes many payments, and returns a result for each. See [`crate::Wallet::pay_many`].
    pub fn pay_many(&self, payouts: &[Payout]) -> Result<Vec<Result<Payment>>> {
        block_on(self.0.pay_many(payouts))
    }

    /// Spends `amount` on gas for `holder`. See [`crate::Wallet::buy_gas`].
    pub fn buy_gas(
        &self,
        holder: Address,
        amount: u64,
        id: impl Into<Option<RequestId>>,
    ) -> Result<Payment> {
        block_on(self.0.buy_gas(holder, amount, id))
    }

    /// Spends up to `amount` on storage for `holder`. See [`crate::Wallet::buy_storage`].
    pub fn buy_storage(
        &self,
        holder: Address,
        amount: u64,
        id: impl Into<Option<RequestId>>,
    ) -> Result<Payment> {
        block_on(self.0.buy_storage(holder, amount, id))
    }

    /// Uses up an id, unless it has paid already. See [`crate::Wallet::cancel`].
    pub fn cancel(&self, id: RequestId) -> Result<Payment> {
        block_on(self.0.cancel(id))
    }

    /// Stops an id from paying in future, even if it is too old. See [`crate::Wallet::revoke`].
    pub fn revoke(&self, id: RequestId) -> Result<Payment> {
        block_on(self.0.revoke(id))
    }

    /// Fetches and verifies the receipt of the payment with this id. See
    /// [`crate::Wallet::receipt`].
    pub fn receipt(&self, id: &str) -> Result<Payment> {
        block_on(self.0.receipt(id))
    }

    /// Iterates over the account's payments, newest first. See [`crate::Wallet::history`].
    pub fn history(&self) -> Result<Iter<HistoryEntry>> {
        block_on(self.0.history()).map(Iter::from)
    }

    /// Iterates over the verified payments to the account, oldest first, and waits for new
    /// payments. See [`crate::Wallet::incoming`].
    pub fn incoming(&self, after: Option<&str>) -> Result<Iter<Payment>> {
        block_on(self.0.incoming(after)).map(Iter::from)
    }
}

impl Connection {
    /// Looks up request ids of `payer`. See [`crate::Connection::requests`].
    pub fn requests(&self, payer: Address, ids: &[RequestId]) -> Result<Requests> {
        block_on(self.as_async().requests(payer, ids))
    }

    /// Submits a payment that is already signed. See [`crate::Connection::submit`].
    pub fn submit(&self, signed: &SignedPayment) -> Result<Payment> {
        block_on(self.as_async().submit(signed))
    }

    /// Waits until a payment has reached the stage `wait`. See [`crate::Connection::reach`].
    pub fn reach(&self, payment: Payment, wait: Stage) -> Result<Payment> {
        block_on(self.as_async().reach(payment, wait))
    }

    /// Waits for an object's reply to a payment. See [`crate::Connection::reply`].
    pub fn reply(&self, id: PaymentId, object: Address) -> Result<Payment> {
        block_on(self.as_async().reply(id, object))
    }

    /// Verifies a receipt, and returns the payment that it proves. See
    /// [`crate::Connection::verify_receipt`].
    pub fn verify_receipt(&self, receipt: &[u8]) -> Result<Payment> {
        block_on(self.as_async().verify_receipt(receipt))
    }

    /// Iterates over the account's payments, newest first. See [`crate::Connection::history`].
    pub fn history(&self, address: Address) -> Iter<HistoryEntry> {
        self.as_async().history(address).into()
    }

    /// Iterates over the verified payments to the account, oldest first, and waits for new
    /// payments. See [`crate::Connection::incoming`].
    pub fn incoming(&self, address: Address, after: Option<&str>) -> Iter<Payment> {
        self.as_async().incoming(address, after).into()
    }

    /// Iterates over all verified changes of the account's balance, oldest first, and waits for new
    /// ones. See [`crate::Connection::changes`].
    pub fn changes(&self, address: Address, after: Option<&str>) -> Iter<Change> {
        self.as_async().changes(address, after).into()
    }

    /// Returns the cursor after the account's newest entry. See
    /// [`crate::Connection::newest_cursor`].
    pub fn newest_cursor(&self, address: Address) -> Result<String> {
        block_on(self.as_async().newest_cursor(address))
    }
}
