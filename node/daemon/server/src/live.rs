//! The data structures behind *live queries*: subscriptions that rerun an object's getter whenever
//! a key that it has read changes.
//!
//! These tables depend on neither the replica nor the network.

pub(crate) mod cache;
pub(crate) mod groups;
pub(crate) mod wakeups;
pub(crate) mod watches;

use smt_types::Address;

#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct Query {
    pub(crate) object: Address,
    pub(crate) method: u32,
    pub(crate) arguments: Vec<u8>,
    /// The address that the client has logged in with, if any.
    pub(crate) caller: Option<Address>,
}

impl Query {
    /// Returns the same call without a login. Its answer is valid for all callers, unless the
    /// getter has read the caller's address.
    pub(crate) fn anonymous(&self) -> Query {
        Query { arguments: self.arguments.clone(), caller: None, ..*self }
    }
}
