//! Connects the HTTP endpoint to the node's services, by implementing `Backend`.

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

pub(crate) struct Services {
    pub(crate) router: Arc<Router>,
    pub(crate) subscriptions: Arc<Subscriptions>,
    pub(crate) peers: Arc<Peers>,
}

/// Generates one `Backend` method for each RPC method in the table of `for_each_method!`.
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

    async fn subscribe(&self, request: schema::Subscribe, sink: EventSink) -> Result<(), RpcError> {
        self.subscriptions.start(request, sink).await
    }

    fn health(&self) -> Health {
        self.router.status.health_inputs().health()
    }

    fn realm(&self) -> Realm {
        self.router.status.realm()
    }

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
