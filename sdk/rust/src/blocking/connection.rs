//! A connection to a network, for applications that do not use `async`.

use super::runtime::block_on;
use crate::{Address, Builder, Data, Digest, Gas, Network, Prefix, RequestId, Result, Signer};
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
    /// Creates a connection that reads from any network, but signs only for a development network.
    /// See [`crate::Connection::new`].
    pub fn new(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Connection> {
        Connection::builder(endpoints).build()
    }

    /// Returns a builder, with which you can set options such as the genesis hash.
    pub fn builder(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Builder<Connection> {
        Builder::new(endpoints)
    }

    /// Returns the same connection in its asynchronous form.
    pub fn as_async(&self) -> &crate::Connection {
        &self.0
    }

    /// Returns a handle to this connection whose functions give up after `timeout`. See
    /// [`crate::Connection::with_timeout`].
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Connection {
        Connection(self.0.with_timeout(timeout))
    }

    /// Returns a handle that logs in with `signer` when an endpoint requires a login. See
    /// [`crate::Connection::with_login`].
    #[must_use]
    pub fn with_login(&self, signer: &dyn Signer) -> Connection {
        Connection(self.0.with_login(signer))
    }

    /// Returns a handle that publishes programs and creates objects in the shard of `address`. See
    /// [`crate::Connection::near`].
    #[must_use]
    pub fn near(&self, address: Address) -> Connection {
        Connection(self.0.near(address))
    }

    /// Returns a handle whose calls are paid with the signer's gas instead of the object's. See
    /// [`crate::Connection::with_own_gas`].
    #[must_use]
    pub fn with_own_gas(&self) -> Connection {
        Connection(self.0.with_own_gas())
    }

    /// Returns the time that [`with_timeout`](Self::with_timeout) has set.
    pub fn timeout(&self) -> Option<Duration> {
        self.0.timeout()
    }

    /// Closes the connection, so that all running calls and subscriptions fail. See
    /// [`crate::Connection::close`].
    pub fn close(&self) {
        self.0.close();
    }

    /// Returns the network, as its verified genesis describes it. See
    /// [`crate::Connection::network`].
    pub fn network(&self) -> Result<Network> {
        block_on(self.0.network())
    }

    /// Returns the prefix of the network's addresses. See [`crate::Connection::prefix`].
    pub fn prefix(&self) -> Result<Prefix> {
        block_on(self.0.prefix())
    }

    /// Makes one attempt at a JSON-RPC call. See [`crate::Connection::call`].
    pub fn call(&self, method: &str, params: &Value) -> Result<Value> {
        block_on(self.0.call(method, params))
    }

    /// Retries a JSON-RPC call until it succeeds, fails permanently or times out. See
    /// [`crate::Connection::insist`].
    pub fn insist(&self, method: &str, params: &Value) -> Result<Value> {
        block_on(self.0.insist(method, params))
    }

    /// Makes a request id for payments from `address`, or for calls of the object at `address`. See
    /// [`crate::Connection::new_id`].
    pub fn new_id(&self, address: Address) -> RequestId {
        block_on(self.0.new_id(address))
    }

    /// Returns the address of the registry at which this connection publishes programs. See
    /// [`crate::Connection::registry`].
    pub fn registry(&self) -> Result<Address> {
        block_on(self.0.registry())
    }

    /// Publishes a WebAssembly module as a program, and returns its hash. See
    /// [`crate::Connection::publish`].
    pub fn publish(&self, module: &[u8], signer: &dyn Signer) -> Result<Digest> {
        block_on(self.0.publish(module, signer))
    }

    /// Creates an object of a published program, owned by the signer. See
    /// [`crate::Connection::create`].
    pub fn create(&self, program: Digest, signer: &dyn Signer) -> Result<Address> {
        block_on(self.0.create(program, signer))
    }

    /// Creates an object, and passes `init` as the arguments of the program's constructor. See
    /// [`crate::Connection::create_with`].
    pub fn create_with(
        &self,
        program: Digest,
        signer: &dyn Signer,
        init: &[&dyn Data],
    ) -> Result<Address> {
        block_on(self.0.create_with(program, signer, init))
    }

    /// Returns the gas that an object or a key can use. See [`crate::Connection::gas`].
    pub fn gas(&self, address: Address) -> Result<Gas> {
        block_on(self.0.gas(address))
    }

    /// Transfers gas from the signer to `object`. See [`crate::Connection::give_gas`].
    pub fn give_gas(&self, object: Address, gas: u64, signer: &dyn Signer) -> Result<()> {
        block_on(self.0.give_gas(object, gas, signer))
    }

    /// Transfers the ownership of `object` from the signer to `owner`. See
    /// [`crate::Connection::hand_over`].
    pub fn hand_over(&self, object: Address, owner: Address, signer: &dyn Signer) -> Result<()> {
        block_on(self.0.hand_over(object, owner, signer))
    }
}
