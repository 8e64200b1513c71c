//! The interface between the RPC server and the node behind it.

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
    /// Whether the node is ready to serve clients.
    pub readiness: Readiness,
    /// Why the node is not ready, in human-readable form. Empty if it is ready.
    pub reasons: Vec<String>,
    /// `false` if only a restart can help, because a part of the node does not answer any more.
    pub live: bool,
}

/// The facts about the network, the node and the time against which an endpoint checks logins and
/// [wills](crate::schema::Will).
#[derive(Clone, Copy, Debug)]
pub struct Realm {
    /// The network's number.
    pub network: NetworkId,
    /// The network's genesis hash.
    pub genesis_hash: Digest,
    /// Whether the network is [closed](smt_types::Access).
    pub is_closed: bool,
    /// A value that distinguishes this node from all others.
    pub node: [u8; 32],
    /// The time according to the clocks of the node's peers, in microseconds since 1970. Nodes of
    /// all shards agree on this time, and it is never ahead of any shard's own time.
    pub time_us: u64,
    /// The node's shard.
    pub shard: ShardAddress,
    /// The time of the node's shard, in microseconds since 1970. A shard's time never goes back. So
    /// if its replicas' system clocks are set back, this value stays ahead of `time_us` for a
    /// while.
    pub shard_time_us: u64,
}

macro_rules! backend_trait {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?,
              $forwarding:ident, $needs:ident, $params:ty => $reply:ty $(as $verified:ident)?,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr,
              $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        /// The node behind the interface. Each method returns a reply, or an error of a kind listed
        /// in its row of the method table. A panic in a method is logged and answered as
        /// `internal`.
        ///
        /// A future is dropped at any await if its client disconnects or the call takes too long.
        /// Work that must continue, such as an accepted payment, must therefore run outside that
        /// future.
        pub trait Backend: Send + Sync + 'static {
            $(
                #[doc = $summary]
                fn $call(
                    &self,
                    params: $params
                ) -> impl Future<Output = Result<$reply, RpcError>> + Send;
            )*

            /// Sends events of a topic to `sink` until [`EventSink::send`] returns `false`, or
            /// drops the sink when no more events can come. For the topic `transaction`, the first
            /// event is the payment's current stage, so that nothing is missed between a query and
            /// the subscription.
            fn subscribe(
                &self,
                request: Subscribe,
                sink: EventSink
            ) -> impl Future<Output = Result<(), RpcError>> + Send;

            /// Returns the node's health. Must not block, because it is called on the connection's
            /// task.
            fn health(&self) -> Health;

            /// Returns the network, the node's identity and the time. Must not block.
            fn realm(&self) -> Realm;

            /// Returns the text of `/metrics`, including the endpoint's own counters from
            /// `traffic`.
            fn metrics(&self, traffic: TrafficSample) -> impl Future<Output = String> + Send;
        }
    };
}
for_each_method!(backend_trait);
