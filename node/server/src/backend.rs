//! Connects the HTTP endpoint to the node's services. The endpoint calls the `Backend` trait, and
//! this module implements that trait by delegating to the router and the subscriptions.

use crate::metrics::{self, Sample};
use crate::peers::Peers;
use crate::router::{Routed, Router};
use crate::status::measure::measure;
use crate::subscriptions::Subscriptions;
use smt_api::backend::{Backend, Health, Realm};
use smt_api::error::RpcError;
use smt_api::traffic::TrafficSample;
use smt_api::{EventSink, for_each_method, methods, schema};
use std::sync::Arc;

/// Everything that an endpoint serves.
pub(crate) struct Services {
    /// Routes each RPC method to the local service for it, or to another shard.
    pub(crate) router: Arc<Router>,
    pub(crate) subscriptions: Arc<Subscriptions>,
    /// Serves the requests of other nodes.
    pub(crate) peers: Arc<Peers>,
}

/// Generates one `Backend` method for each RPC method in the table of `for_each_method!`. Each
/// generated method passes its parameters to the router.
macro_rules! routed {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?,
              $forwarding:ident, $needs:ident, $params:ty => $reply:ty $(as $verified:ident)?,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr,
              $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {$(
        fn $call(&self, params: $params) -> impl Future<Output = Result<$reply, RpcError>> + Send {
            methods::$def::call(&self.router, params)
        }
    )*};
}

impl Backend for Services {
    for_each_method!(routed);

    /// Starts a subscription that sends its events to `sink`.
    async fn subscribe(&self, request: schema::Subscribe, sink: EventSink) -> Result<(), RpcError> {
        self.subscriptions.start(request, sink).await
    }

    /// Returns the node's health, for health checks.
    fn health(&self) -> Health {
        self.router.status.health_inputs().health()
    }

    /// Returns the network, node identity and time against which the endpoint checks logins.
    fn realm(&self) -> Realm {
        self.router.status.realm()
    }

    /// Renders the text of `/metrics` from the endpoint's counters in `traffic`, the services'
    /// counters and the replica's measurements.
    async fn metrics(&self, traffic: TrafficSample) -> String {
        let (received, refused) = self.router.gateway.tally.read();
        metrics::text(Sample {
            traffic,
            faucet: self.router.faucet.funds().await,
            proof_age_s: self.router.proofs.age_s(),
            received,
            refused: refused.into_iter().map(|(kind, count)| (kind.word(), count)).collect(),
            getter_runs: self.router.objects.cache.runs(),
            getter_cache_bytes: self.router.objects.cache.bytes(),
            subscription_lookups: self.subscriptions.lookups(),
            forwarded_bytes: self.peers.held_bytes(),
            ..measure(&self.router.node, self.router.status.health_inputs()).await
        })
    }
}
