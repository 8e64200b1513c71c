//! Defines `Presence`, a field with which an object tracks which users are online.
//!
//! Each connection of a user is a session with a lease, which its client renews. A session ends
//! when the client leaves or the lease runs out. A single scheduled call, the *sweep*, expires the
//! leases of all users, so the number of users does not count against the limit of scheduled calls.
//!
//! The field is stored as these key-value entries in the object's state:
//!
//! | key, after the field's name | value |
//! | --- | --- |
//! | none | the number of users who are present |
//! | `v`, user | the user's presence value. A renewal changes neither this nor the count, so getters that clients watch need not run again |
//! | `s`, user | the user's `Sessions` |
//! | `d`, time, user | empty; the key records when the sweep is due to visit the user |
//! | `r`, user | zeros, which reserve storage for scheduling the program's `#[left]` method |
//!
//! Presence is built from ordinary entries and calls, so the ledger needs no notion of sessions.

mod methods;
mod sessions;

use core::marker::PhantomData;

use crate::data::{Address, Data};
use crate::description::Kind;
use crate::dispatch::{Group, Object, Probe};
use crate::host;
use crate::state::{Stored, expect_decoded, key, read};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use methods::{JOIN, LEAVE};
use sessions::{SessionStore, VALUES};

/// The users who are connected to the object, each with a value of at most 1 KiB, such as a mouse
/// position or a status. Clients set the value with `room.online.join(value)`, and the program only
/// reads it. An object has at most one such field.
///
/// ```
/// # use smt_object::*;
/// #[shared_object]
/// pub struct Room {
///     online: Presence<String>,
///     last_seen: Map<Address, u64>,
/// }
///
/// #[shared_object]
/// impl Room {
///     #[joined]
///     fn admit(&mut self, user: Address) -> Result<()> {
///         ensure!(self.online.len() <= 100 || user == owner(), "full", "the room is full");
///         Ok(())
///     }
///
///     #[left]
///     fn note(&mut self, user: Address) {
///         self.last_seen.insert(&user, &now());
///     }
/// }
/// ```
#[derive(Debug)]
pub struct Presence<T> {
    name: &'static str,
    of: PhantomData<T>,
}

impl<T: Data> Presence<T> {
    /// Returns the user's value. If the user has several sessions, this is the value that changed
    /// most recently.
    pub fn get(&self, user: &Address) -> Option<T> {
        read(&SessionStore(self.name).key(VALUES, user))
    }

    /// Returns whether the user has a session.
    pub fn contains(&self, user: &Address) -> bool {
        host::read(&SessionStore(self.name).key(VALUES, user)).is_some()
    }

    /// Returns how many users are present.
    pub fn len(&self) -> u32 {
        SessionStore(self.name).len()
    }

    /// Returns whether nobody is present.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the users and their values, in the order of their addresses. Each step reads one
    /// entry.
    pub fn iter(&self) -> impl Iterator<Item = (Address, T)> + use<T> {
        let prefix = key(self.name, &[VALUES]);
        let mut after = prefix.clone();
        core::iter::from_fn(move || {
            let value;
            // Each key ends with the user's address.
            (after, value) = host::next(&prefix, &after)?;
            Some((Address(*after.last_chunk()?), expect_decoded(T::from_bytes(&value))))
        })
    }
}

impl<T: Data> Stored for Presence<T> {
    const KIND: Kind = Kind::Presence(T::TYPE);
    fn load(name: &'static str) -> Self {
        Presence { name, of: PhantomData }
    }
}

impl<O: Object, T: Data> Probe<(O, Presence<T>)> {
    /// The methods that a presence field adds to its object. `#[shared_object]` reads this constant
    /// for the type of every field, and gets an empty default for all other types.
    pub const METHODS: Group = &methods::all::<O, T>();
}
