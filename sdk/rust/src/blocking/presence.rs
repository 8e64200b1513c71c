//! Presence, with which an object tracks who is online, for applications that do not use `async`.
//! The library's background thread renews the sessions.

use super::object::SharedObject;
use super::runtime::block_on;
use crate::{Data, Error, Result};

/// The blocking form of [`crate::Presence`].
pub struct Presence<T>(crate::Presence<T>);

impl<T: Data> Presence<T> {
    /// Creates the presence client of an object whose program has a field `Presence<T>`.
    pub fn new(object: &SharedObject) -> Presence<T> {
        Presence(crate::Presence::new(object.as_async()))
    }

    /// Marks the client's key as online, with a value such as a status. See
    /// [`crate::Presence::join`].
    pub fn join(&self, value: T) -> Result<PresenceSession<T>> {
        block_on(self.0.join(value)).map(PresenceSession)
    }
}

/// The blocking form of [`crate::PresenceSession`].
#[must_use = "dropping it leaves"]
pub struct PresenceSession<T>(crate::PresenceSession<T>);

impl<T: Data> PresenceSession<T> {
    /// Changes the user's value. See [`crate::PresenceSession::update`].
    pub fn update(&self, value: T) -> Result<()> {
        block_on(self.0.update(value))
    }

    /// Ends the session, and waits until the object has recorded that. See
    /// [`crate::PresenceSession::leave`].
    pub fn leave(self) -> Result<()> {
        block_on(self.0.leave())
    }

    /// Returns the error of the last renewal, if it failed. See [`crate::PresenceSession::error`].
    pub fn error(&self) -> Option<Error> {
        self.0.error()
    }
}
