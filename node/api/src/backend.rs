//! The interface that the node implements: an async method per row of the table, and subscriptions.

use crate::error::RpcError;
use crate::for_each_method;
use crate::schema::{self, Readiness, Subscribe};
use crate::subscription::EventSink;
use crate::traffic::TrafficSample;
use smt_types::{Digest, NetworkId, ShardAddress};
use std::future::Future;

/// The node's health.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Health {
    /// Its state.
    pub readiness: Readiness,
    /// Reasons, for people; empty if ready.
    pub reasons: Vec<String>,
    /// `false` if only a restart can help, because a part of the node does not answer any more.
    pub live: bool,
}

/// What an endpoint checks logins and wills against.
#[derive(Clone, Copy, Debug)]
pub struct Realm {
    /// The network's number.
    pub network: NetworkId,
    /// Its genesis hash.
    pub genesis_hash: Digest,
    /// Whether it is closed.
    pub is_closed: bool,
    /// Tells this node from all others.
    pub node: [u8; 32],
    /// The time by the clocks of the node's peers, microseconds since 1970. Nodes of all shards
    /// agree on it, and no shard's time is earlier.
    pub time_us: u64,
    /// The node's shard.
    pub shard: ShardAddress,
    /// That shard's time, which is ahead for a while after its clocks were set back.
    pub shard_time_us: u64,
}

macro_rules! backend_trait {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?, $forwarding:ident, $needs:ident, $params:ty => $reply:ty,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        /// The node behind the interface. Each method returns a reply, or an error of a kind listed
        /// in its row. A panic in a method is logged and answered as `internal`.
        ///
        /// A future is dropped at any await if its client disconnects or the call takes too long.
        /// Work that must continue, such as an accepted payment, must not live in it.
        pub trait Backend: Send + Sync + 'static {
            $(
                #[doc = $summary]
                fn $call(&self, params: $params) -> impl Future<Output = Result<$reply, RpcError>> + Send;
            )*

            /// Sends events of a topic to `sink` until [`EventSink::send`] returns `false`, or
            /// drops the sink when no more events can come. For `transaction`, the first event is
            /// the current stage, so that nothing is missed between a query and the subscription.
            fn subscribe(&self, request: Subscribe, sink: EventSink) -> impl Future<Output = Result<(), RpcError>> + Send;

            /// The node's health. Must not block, because it is called on the connection's task.
            fn health(&self) -> Health;

            /// The network, the node and the time. Must not block either.
            fn realm(&self) -> Realm;

            /// The text of `/metrics`, with what the endpoint has counted.
            fn metrics(&self, traffic: TrafficSample) -> impl Future<Output = String> + Send;
        }
    };
}
for_each_method!(backend_trait);
