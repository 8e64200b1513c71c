//! Puts the services together as the back end of an endpoint.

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
    pub(crate) router: Arc<Router>,
    pub(crate) subscriptions: Arc<Subscriptions>,
    pub(crate) peers: Arc<Peers>,
}

macro_rules! routed {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?, $forwarding:ident, $needs:ident, $params:ty => $reply:ty,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr, $summary:literal;)*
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
        self.router.status.signs().health()
    }

    fn realm(&self) -> Realm {
        self.router.status.realm()
    }

    async fn metrics(&self, traffic: TrafficSample) -> String {
        let (received, refused) = self.router.gateway.tally.read();
        metrics::text(Sample {
            traffic,
            faucet: self.router.faucet.funds().await,
            received,
            refused: refused.into_iter().map(|(kind, count)| (kind.word(), count)).collect(),
            getter_runs: self.router.objects.cache.runs(),
            subscription_lookups: self.subscriptions.lookups(),
            forwarded_bytes: self.peers.held_bytes(),
            ..measure(&self.router.node, self.router.status.signs()).await
        })
    }
}
