//! Starts and stops one replica or follower in this process, with its store, core thread, libp2p
//! swarm and JSON-RPC endpoint.
//!
//! [`start::open`] opens the store before any port is used. [`Member::start`] starts the rest, and
//! [`Member::stop`] stops everything in an order that loses nothing.
//!
//! The two methods return boxed futures, so that their code is compiled in this crate and not in
//! the lightly optimised `smt-node`.

use crate::backend::Services;
use crate::faucet::Faucet;
use crate::http::server::{Listener, Server};
use crate::node::Node;
use crate::peers::Peers;
use crate::router::Router;
use crate::status::changes;
use crate::subscriptions::Subscriptions;
use crate::tasks::{disk, prune};
use futures::future::BoxFuture;
use smt_api::backend::Health;
use smt_api::config::RpcConfig;
use smt_consensus::Params;
use smt_consensus::prune::Retention;
use smt_genesis::keys::ReplicaSecrets;
use smt_replica::ingress::Answerer;
use smt_replica::peers::NetworkView;
use smt_replica::seat::Approvals;
use smt_replica::start::{self, Opened, StartError, Started};
use smt_replica::{ReplicaHandle, archiver};
use smt_store::Store;
use smt_types::message::NodeId;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

const SHUTDOWN_GRACE: Duration = Duration::from_millis(500);

const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);

/// Returns the protocol's parameters for an epoch length. A view times out after half an epoch,
/// limited to between 0.2 and 2 seconds.
#[must_use]
pub fn params(epoch_ms: u32) -> Params {
    let epoch_us = u64::from(epoch_ms).saturating_mul(1000);
    Params {
        epoch_us,
        view_timeout_us: (epoch_us / 2).clamp(200_000, 2_000_000),
        ..Params::default()
    }
}

/// Why a member cannot start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum MemberError {
    /// The replica cannot start.
    #[error(transparent)]
    Start(#[from] StartError),
    /// The endpoint cannot start.
    #[error("cannot start the endpoint on {0}")]
    Serve(SocketAddr, #[source] std::io::Error),
}

/// Wraps the callback that answers other nodes' requests. Tests make a replica lie in this way.
pub type Wrapper = Box<dyn FnOnce(Answerer) -> Answerer + Send>;

/// The configuration of a member's endpoint.
pub struct Front {
    /// The open port to serve on.
    pub listener: Listener,
    /// The endpoint's limits.
    pub config: RpcConfig,
    /// The faucet that the endpoint offers.
    pub faucet: Faucet,
    /// What stands between other nodes' requests and the member. It is `None` outside tests.
    pub wrapper: Option<Wrapper>,
}

/// A running member.
pub struct Member {
    handle: Arc<ReplicaHandle>,
    thread: std::thread::JoinHandle<()>,
    tasks: Vec<tokio::task::JoinHandle<()>>,
    server: Server,
    router: Arc<Router>,
}

impl Member {
    /// Starts swarm, core and endpoint of an opened replica. The caller then adds peers to the
    /// swarm.
    ///
    /// # Errors
    /// [`MemberError`].
    pub fn start(
        opened: Opened,
        view: Arc<NetworkView>,
        front: Front,
        retention: Retention,
    ) -> BoxFuture<'static, Result<Member, MemberError>> {
        Box::pin(Member::launch(opened, view, front, retention))
    }

    async fn launch(
        opened: Opened,
        view: Arc<NetworkView>,
        front: Front,
        retention: Retention,
    ) -> Result<Member, MemberError> {
        let Front { listener, config, faucet, wrapper } = front;
        let rpc = listener.local_addr();
        let clients =
            crate::http::threads::handle().map_err(|error| MemberError::Serve(rpc, error))?;
        // The replica needs a handler for other nodes' requests, and that handler needs the
        // replica's handle. So the services are built in a callback, and passed out through this
        // variable.
        let mut answering = None;
        let Started { handle, thread, mut tasks } =
            start::start(opened, view.clone(), |handle| -> Answerer {
                let router = Arc::new(Router::new(&Node::new(handle.clone(), view), faucet));
                let peers = Arc::new(Peers::new(router.clone(), clients));
                answering = Some((router, peers.clone()));
                let answerer: Answerer = Arc::new(move |request| peers.answer(request));
                wrapper.into_iter().fold(answerer, |answerer, wrap| wrap(answerer))
            })
            .await?;
        let Some((router, peers)) = answering else {
            unreachable!("a replica that has started has been given its answerer")
        };
        let subscriptions = Arc::new(Subscriptions::new(router.clone()));
        tokio::task::block_in_place(|| router.proofs.restore_proof());
        tasks.extend([
            tokio::spawn(router.proof_exchange.clone().keep_up()),
            tokio::spawn(router.faucet.clone().resubmit()),
            tokio::spawn(subscriptions.clone().end_while_behind()),
            tokio::spawn(disk::run(router.status.disk.clone(), handle.store().dir().to_owned())),
            tokio::spawn(changes::log(router.status.clone())),
            tokio::spawn(prune::run(handle.clone(), retention)),
        ]);
        let services = Arc::new(Services { router: router.clone(), subscriptions, peers });
        let server =
            listener.serve(services, config).map_err(|error| MemberError::Serve(rpc, error))?;
        Ok(Member { handle, thread, tasks, server, router })
    }

    /// Starts the task that acts on the operator's `approvals` of committee changes. It runs until
    /// the member stops. If this node is waiting to take over a seat, `candidate` has that seat and
    /// the node's keys for it.
    pub fn attend(&mut self, approvals: Approvals, candidate: Option<(NodeId, ReplicaSecrets)>) {
        self.tasks
            .push(tokio::spawn(self.router.committee.service.clone().run(approvals, candidate)));
    }

    /// Returns the handle of the member's replica.
    #[must_use]
    pub fn replica(&self) -> &Arc<ReplicaHandle> {
        &self.handle
    }

    /// Returns whether the member refuses reads because its state may be outdated.
    #[must_use]
    pub fn is_behind(&self) -> bool {
        self.router.node.behind().is_some()
    }

    /// Returns whether the member is ready and, if not, the reasons.
    #[must_use]
    pub fn health(&self) -> Health {
        self.router.status.health_inputs().health()
    }

    /// Returns the endpoint's address.
    #[must_use]
    pub fn rpc(&self) -> SocketAddr {
        self.server.local_addr()
    }

    /// Stops endpoint, replica and swarm, in this order, and closes the store. The replica's last
    /// commit is synced.
    pub fn stop(self) -> BoxFuture<'static, ()> {
        Box::pin(self.shut_down())
    }

    /// Before the store is closed, the remaining epochs go to the archive, if the node is
    /// configured to archive them promptly.
    async fn shut_down(self) {
        let Member { handle, thread, tasks, server, router } = self;
        for task in tasks {
            task.abort();
            drop(task.await);
        }
        let graceful = server.shutdown(SHUTDOWN_GRACE).await;
        if !graceful {
            tracing::debug!(node = %handle.node(), "requests were interrupted");
        }
        handle.stop();
        let joined = tokio::task::spawn_blocking(move || thread.join()).await;
        if !matches!(joined, Ok(Ok(()))) {
            tracing::error!(node = %handle.node(), "the replica's thread panicked");
        }
        handle.swarm().shutdown().await;
        tokio::task::block_in_place(|| archiver::seal_the_rest(&handle));
        let (node, store) = (handle.node(), handle.store().clone());
        drop((handle, router));
        close(node, store).await;
    }
}

/// Waits until no task uses the store, and then closes the store. If the last task were left to
/// close it, that could happen while the process exits, and RocksDB would abort.
async fn close(node: NodeId, store: Arc<Store>) {
    let since = Instant::now();
    while Arc::strong_count(&store) > 1 {
        if since.elapsed() >= CLOSE_TIMEOUT {
            return tracing::warn!(%node, "the replica has stopped, but its store is still in use");
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    drop(tokio::task::spawn_blocking(move || drop(store)).await);
}
