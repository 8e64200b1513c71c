//! The blocking form of a connection.

use super::runtime::block_on;
use crate::{
    Address, Builder, Data, Digest, Gas, Network, OpenCall, Outcome, Prefix, Result, Signer,
};
use serde_json::Value;
use std::time::Duration;

/// The blocking form of [`crate::Connection`].
#[derive(Clone, Debug)]
pub struct Connection(crate::Connection);

impl From<crate::Connection> for Connection {
    fn from(connection: crate::Connection) -> Connection {
        Connection(connection)
    }
}

impl Connection {
    /// See [`crate::Connection::new`].
    pub fn new(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Connection> {
        Connection::builder(endpoints).build()
    }

    /// Prepares a connection with a genesis or a journal.
    pub fn builder(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Builder<Connection> {
        Builder::new(endpoints)
    }

    /// The same connection in its asynchronous form.
    pub fn as_async(&self) -> &crate::Connection {
        &self.0
    }

    /// See [`crate::Connection::with_timeout`].
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Connection {
        Connection(self.0.with_timeout(timeout))
    }

    /// See [`crate::Connection::with_login`].
    #[must_use]
    pub fn with_login(&self, signer: &dyn Signer) -> Connection {
        Connection(self.0.with_login(signer))
    }

    /// See [`crate::Connection::near`].
    #[must_use]
    pub fn near(&self, address: Address) -> Connection {
        Connection(self.0.near(address))
    }

    /// See [`crate::Connection::with_own_gas`].
    #[must_use]
    pub fn with_own_gas(&self) -> Connection {
        Connection(self.0.with_own_gas())
    }

    /// The time that [`with_timeout`](Self::with_timeout) has set.
    pub fn timeout(&self) -> Option<Duration> {
        self.0.timeout()
    }

    /// See [`crate::Connection::close`].
    pub fn close(&self) {
        self.0.close();
    }

    /// See [`crate::Connection::network`].
    pub fn network(&self) -> Result<Network> {
        block_on(self.0.network())
    }

    /// See [`crate::Connection::prefix`].
    pub fn prefix(&self) -> Result<Prefix> {
        block_on(self.0.prefix())
    }

    /// See [`crate::Connection::call`].
    pub fn call(&self, method: &str, params: &Value) -> Result<Value> {
        block_on(self.0.call(method, params))
    }

    /// See [`crate::Connection::insist`].
    pub fn insist(&self, method: &str, params: &Value) -> Result<Value> {
        block_on(self.0.insist(method, params))
    }

    /// See [`crate::Connection::open_calls`].
    pub fn open_calls(&self) -> Result<Vec<OpenCall>> {
        block_on(self.0.open_calls())
    }

    /// See [`crate::Connection::finish_call`].
    pub fn finish_call(&self, call: &OpenCall) -> Result<Outcome> {
        block_on(self.0.finish_call(call))
    }

    /// See [`crate::Connection::finish_calls`].
    pub fn finish_calls(&self) -> Result<Vec<(OpenCall, Result<Outcome>)>> {
        block_on(self.0.finish_calls())
    }

    /// See [`crate::Connection::registry`].
    pub fn registry(&self) -> Result<Address> {
        block_on(self.0.registry())
    }

    /// See [`crate::Connection::publish`].
    pub fn publish(&self, module: &[u8], signer: &dyn Signer) -> Result<Digest> {
        block_on(self.0.publish(module, signer))
    }

    /// See [`crate::Connection::create`].
    pub fn create(&self, program: Digest, signer: &dyn Signer) -> Result<Address> {
        block_on(self.0.create(program, signer))
    }

    /// See [`crate::Connection::create_with`].
    pub fn create_with(
        &self,
        program: Digest,
        signer: &dyn Signer,
        init: &[&dyn Data],
    ) -> Result<Address> {
        block_on(self.0.create_with(program, signer, init))
    }

    /// See [`crate::Connection::gas`].
    pub fn gas(&self, address: Address) -> Result<Gas> {
        block_on(self.0.gas(address))
    }

    /// See [`crate::Connection::give_gas`].
    pub fn give_gas(&self, object: Address, gas: u64, signer: &dyn Signer) -> Result<()> {
        block_on(self.0.give_gas(object, gas, signer))
    }

    /// See [`crate::Connection::hand_over`].
    pub fn hand_over(&self, object: Address, owner: Address, signer: &dyn Signer) -> Result<()> {
        block_on(self.0.hand_over(object, owner, signer))
    }
}
