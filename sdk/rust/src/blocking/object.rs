//! The client of a shared object, for applications that do not use `async`. Streams become
//! iterators.

use super::connection::Connection;
use super::runtime::block_on;
use crate::{
    Address, Data, Event, Operation, Outcome, Page, PageRange, RequestId, Result, Signer,
    Simulation, Watch,
};
use serde_json::Value;
use std::time::Duration;

/// The blocking form of [`crate::SharedObject`].
#[derive(Clone)]
pub struct SharedObject(crate::SharedObject);

impl From<crate::SharedObject> for SharedObject {
    fn from(object: crate::SharedObject) -> SharedObject {
        SharedObject(object)
    }
}

impl SharedObject {
    /// Creates a client of the object at `address`. Without a signer, the client can only read.
    pub fn new(
        connection: &Connection,
        address: Address,
        signer: Option<&dyn Signer>,
    ) -> SharedObject {
        SharedObject(crate::SharedObject::new(connection.as_async(), address, signer))
    }

    /// Returns the same object in its asynchronous form.
    pub fn as_async(&self) -> &crate::SharedObject {
        &self.0
    }

    /// Returns the object's address.
    pub fn object_address(&self) -> Address {
        self.0.object_address()
    }

    /// Returns a copy of this client whose calls and reads give up after `timeout`.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> SharedObject {
        SharedObject(self.0.with_timeout(timeout))
    }

    /// Returns a copy of this client for one call with a request id. See
    /// [`crate::SharedObject::with_id`].
    #[must_use]
    pub fn with_id(&self, id: impl Into<Option<RequestId>>) -> SharedObject {
        SharedObject(self.0.with_id(id))
    }

    /// Returns a copy of this client whose calls the signer's own gas pays for.
    #[must_use]
    pub fn with_own_gas(&self) -> SharedObject {
        SharedObject(self.0.with_own_gas())
    }

    /// Returns a copy of this client whose calls also wait for the messages that they cause. See
    /// [`crate::SharedObject::waiting_for_messages`].
    #[must_use]
    pub fn waiting_for_messages(&self) -> SharedObject {
        SharedObject(self.0.waiting_for_messages())
    }

    /// Prepares a call of a method that only reads.
    pub fn ask<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Answer<T> {
        Answer(self.0.ask(method, arguments))
    }

    /// Calls a mutator, and returns its answer. See [`crate::SharedObject::change`].
    pub fn change<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Result<T> {
        block_on(self.0.change(method, arguments))
    }

    /// Calls a payable mutator with the signer's money, and returns the verified answer. See
    /// [`crate::SharedObject::change_paying`].
    pub fn change_paying<T: Data>(
        &self,
        method: u32,
        arguments: &[&dyn Data],
        pay: u64,
    ) -> Result<T> {
        block_on(self.0.change_paying(method, arguments, pay))
    }

    /// Returns what a call would answer and cost, without changing anything. See
    /// [`crate::SharedObject::simulate`].
    pub fn simulate<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Result<Simulation<T>> {
        block_on(self.0.simulate(method, arguments))
    }

    /// Calls a mutator, with arguments and answer in CBOR. See [`crate::SharedObject::operate`].
    pub fn operate(&self, method: u32, arguments: &[u8]) -> Result<Outcome> {
        block_on(self.0.operate(method, arguments))
    }

    /// Calls a getter, with arguments and answer in CBOR. See [`crate::SharedObject::read`].
    pub fn read(&self, method: u32, arguments: &[u8], confirmed: bool) -> Result<Vec<u8>> {
        block_on(self.0.read(method, arguments, confirmed))
    }

    /// Fetches a proof for one key of the object's state, without verifying it. See
    /// [`crate::SharedObject::proof_of`].
    pub fn proof_of(&self, key: impl AsRef<[u8]>) -> Result<Value> {
        block_on(self.0.proof_of(key))
    }

    /// Iterates over the object's operations from the ordinal `from`, or from now on. See
    /// [`crate::SharedObject::operations`].
    pub fn operations(&self, from: Option<u64>) -> Result<Iter<Operation>> {
        block_on(self.0.operations(from)).map(Iter)
    }

    /// Iterates over the object's events called `name`. See [`crate::SharedObject::events`].
    pub fn events<T: Data>(&self, name: &str, from: Option<u64>) -> Result<Iter<Event<T>>> {
        block_on(self.0.events(name, from)).map(Iter)
    }
}

/// A prepared call of a getter, which you can read once or watch. This is the blocking form of
/// [`crate::Answer`].
#[must_use = "only `get`, `confirmed` and `watch` ask the object"]
pub struct Answer<T>(crate::Answer<T>);

impl<T: Data> Answer<T> {
    /// Calls the getter once. See [`crate::Answer::get`].
    pub fn get(self) -> Result<T> {
        block_on(self.0.get())
    }

    /// Calls the getter on a state that includes every operation whose outcome any client has
    /// received. See [`crate::Answer::confirmed`].
    pub fn confirmed(self) -> Result<T> {
        block_on(self.0.confirmed())
    }

    /// Combines two getters, so that both read the same state. See [`crate::Answer::and`].
    pub fn and<U: Data>(self, other: Answer<U>) -> Answer<(T, U)> {
        Answer(self.0.and(other.0))
    }

    /// Yields the getter's answer now and whenever it changes. See [`crate::Answer::watch`].
    pub fn watch(self) -> Iter<T> {
        Iter(self.0.watch())
    }
}

/// Iterates over all items of a paginated getter, fetching `size` items at a time. `query` prepares
/// the call for one page. See [`crate::rows`].
pub fn rows<T: Data>(
    size: u32,
    mut query: impl FnMut(PageRange) -> Answer<Page<T>> + Send + 'static,
) -> Iter<T> {
    Iter(crate::rows(size, move |range| query(range).0))
}

/// An iterator that blocks until the next item of a stream, a [`Watch`], arrives.
#[must_use = "a watch does nothing until it is read"]
pub struct Iter<T>(Watch<T>);

impl<T> From<Watch<T>> for Iter<T> {
    fn from(watch: Watch<T>) -> Iter<T> {
        Iter(watch)
    }
}

impl<T> Iter<T> {
    /// Returns the next item, or the error `timeout` if none arrives in time. See
    /// [`Watch::next_within`].
    pub fn next_within(&mut self, timeout: Duration) -> Option<Result<T>> {
        block_on(self.0.next_within(timeout))
    }

    /// Returns the cursor from which to resume an account's stream. See [`Watch::cursor`].
    pub fn cursor(&self) -> Option<String> {
        self.0.cursor()
    }
}

impl<T> Iterator for Iter<T> {
    type Item = Result<T>;

    fn next(&mut self) -> Option<Result<T>> {
        block_on(self.0.next())
    }
}
