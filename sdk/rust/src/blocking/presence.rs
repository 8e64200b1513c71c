//! The blocking form of presence. The background thread renews the sessions.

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

    /// See [`crate::Presence::join`].
    pub fn join(&self, value: T) -> Result<PresenceSession<T>> {
        block_on(self.0.join(value)).map(PresenceSession)
    }
}

/// The blocking form of [`crate::PresenceSession`].
#[must_use = "dropping it leaves"]
pub struct PresenceSession<T>(crate::PresenceSession<T>);

impl<T: Data> PresenceSession<T> {
    /// See [`crate::PresenceSession::update`].
    pub fn update(&self, value: T) -> Result<()> {
        block_on(self.0.update(value))
    }

    /// See [`crate::PresenceSession::leave`].
    pub fn leave(self) -> Result<()> {
        block_on(self.0.leave())
    }

    /// See [`crate::PresenceSession::error`].
    pub fn error(&self) -> Option<Error> {
        self.0.error()
    }
}
