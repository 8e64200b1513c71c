//! The tables behind live queries. They know neither the replica nor the network;
//! [`objects`](crate::objects) and [`subscriptions`](crate::subscriptions) feed them.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`cache`] | recent answers of getters, for reads and watches alike |
//! | [`watches`] | the watchers of each getter and its arguments |
//! | [`groups`] | each connection's subscriptions to one object |
//! | [`wakeups`] | who waits for a change of which keys |

pub(crate) mod cache;
pub(crate) mod groups;
pub(crate) mod wakeups;
pub(crate) mod watches;

use smt_types::Address;

/// A call of a getter.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct Query {
    pub(crate) object: Address,
    pub(crate) method: u32,
    pub(crate) arguments: Vec<u8>,
    /// Who has logged in.
    pub(crate) caller: Option<Address>,
}

impl Query {
    /// The same call without a login. Its answer holds for all callers, unless the getter has asked
    /// who calls.
    pub(crate) fn anonymous(&self) -> Query {
        Query { arguments: self.arguments.clone(), caller: None, ..*self }
    }
}
