//! The blocking forms of an object, its answers and its streams.

use super::connection::Connection;
use super::runtime::block_on;
use crate::{
    Address, Data, Event, Operation, Outcome, Page, PageRange, Pay, Result, Signer, Simulation,
    Watch,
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

    /// The same object in its asynchronous form.
    pub fn as_async(&self) -> &crate::SharedObject {
        &self.0
    }

    /// The object's address.
    pub fn object_address(&self) -> Address {
        self.0.object_address()
    }

    /// Returns a copy of this client whose calls and reads give up after `timeout`.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> SharedObject {
        SharedObject(self.0.with_timeout(timeout))
    }

    /// Prepares a call of a method that only reads.
    pub fn ask<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Answer<T> {
        Answer(self.0.ask(method, arguments))
    }

    /// See [`crate::SharedObject::change`].
    pub fn change<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Result<T> {
        block_on(self.0.change(method, arguments))
    }

    /// See [`crate::SharedObject::change_paying`].
    pub fn change_paying<T: Data>(
        &self,
        method: u32,
        arguments: &[&dyn Data],
        pay: Pay,
    ) -> Result<T> {
        block_on(self.0.change_paying(method, arguments, pay))
    }

    /// See [`crate::SharedObject::simulate`].
    pub fn simulate<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Result<Simulation<T>> {
        block_on(self.0.simulate(method, arguments))
    }

    /// See [`crate::SharedObject::operate`].
    pub fn operate(&self, method: u32, arguments: &[u8]) -> Result<Outcome> {
        block_on(self.0.operate(method, arguments))
    }

    /// See [`crate::SharedObject::read`].
    pub fn read(&self, method: u32, arguments: &[u8], confirmed: bool) -> Result<Vec<u8>> {
        block_on(self.0.read(method, arguments, confirmed))
    }

    /// See [`crate::SharedObject::proof_of`].
    pub fn proof_of(&self, key: impl AsRef<[u8]>) -> Result<Value> {
        block_on(self.0.proof_of(key))
    }

    /// See [`crate::SharedObject::operations`].
    pub fn operations(&self, from: Option<u64>) -> Result<Iter<Operation>> {
        block_on(self.0.operations(from)).map(Iter)
    }

    /// See [`crate::SharedObject::events`].
    pub fn events<T: Data>(&self, name: &str, from: Option<u64>) -> Result<Iter<Event<T>>> {
        block_on(self.0.events(name, from)).map(Iter)
    }
}

/// The blocking form of [`crate::Answer`].
#[must_use = "only `get`, `confirmed` and `watch` ask the object"]
pub struct Answer<T>(crate::Answer<T>);

impl<T: Data> Answer<T> {
    /// See [`crate::Answer::get`].
    pub fn get(self) -> Result<T> {
        block_on(self.0.get())
    }

    /// See [`crate::Answer::confirmed`].
    pub fn confirmed(self) -> Result<T> {
        block_on(self.0.confirmed())
    }

    /// See [`crate::Answer::and`].
    pub fn and<U: Data>(self, other: Answer<U>) -> Answer<(T, U)> {
        Answer(self.0.and(other.0))
    }

    /// See [`crate::Answer::watch`].
    pub fn watch(self) -> Iter<T> {
        Iter(self.0.watch())
    }
}

/// See [`crate::rows`].
pub fn rows<T: Data>(
    size: u32,
    mut query: impl FnMut(PageRange) -> Answer<Page<T>> + Send + 'static,
) -> Iter<T> {
    Iter(crate::rows(size, move |range| query(range).0))
}

/// The blocking form of a [`Watch`].
#[must_use = "a watch does nothing until it is read"]
pub struct Iter<T>(Watch<T>);

impl<T> From<Watch<T>> for Iter<T> {
    fn from(watch: Watch<T>) -> Iter<T> {
        Iter(watch)
    }
}

impl<T> Iter<T> {
    /// See [`Watch::next_within`].
    pub fn next_within(&mut self, timeout: Duration) -> Option<Result<T>> {
        block_on(self.0.next_within(timeout))
    }
}

impl<T> Iterator for Iter<T> {
    type Item = Result<T>;

    fn next(&mut self) -> Option<Result<T>> {
        block_on(self.0.next())
    }
}
