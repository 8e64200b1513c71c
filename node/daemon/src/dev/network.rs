//! Starts, connects and stops the replicas of a development network, each a [`Member`] in this
//! process.

use super::state::StateDir;
use smt_api::config::RpcConfig;
use smt_api::methods::CUT_AGE_SECONDS;
use smt_api::schema::DevelopmentAccount;
use smt_api::wire::Hex32;
use smt_base::clock::{self, Clock};
use smt_consensus::prune::Retention;
use smt_genesis::keys::ReplicaSecrets;
use smt_genesis::shape::Shape;
use smt_genesis::{NetworkError, network_of};
use smt_gossip::{Multiaddr, PeerAddr};
use smt_replica::ReplicaHandle;
use smt_replica::archiver::ArchiveSettings;
use smt_replica::caches::{CACHE_MIB, CacheSizes};
use smt_replica::disk_space::free_bytes;
use smt_replica::first_start;
use smt_replica::peers::{About, NetworkView, PeerBook, Records};
use smt_replica::start::{self, Opened, StartError, StartReplica};
use smt_server::faucet::{Faucet, Purse};
use smt_server::http::server::{self, BindError, Listener};
use smt_server::member::{Front, Member, MemberError, params};
use smt_store::StoreError::{Unreleased, Version};
use smt_store::{Store, StoreContext};
use smt_types::address::Hrp;
use smt_types::message::NodeId;
use smt_types::{Digest, Genesis};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// The size of the block cache that all stores share, in bytes.
const CACHE_BYTES: usize = 64 << 20;
/// The total size of all stores' write buffers, in bytes.
const WRITE_BUFFER_BYTES: usize = 32 << 20;

/// Number of ports to try if the wanted one is in use.
const PORTS_TRIED: u16 = 1000;

/// Options of a development network.
#[derive(Clone, Debug)]
pub struct DevOptions {
    /// Address that the endpoints listen on.
    pub host: IpAddr,
    /// Port of the first endpoint; 0 lets the system choose all.
    pub rpc_port: u16,
    /// Take the next free port if one is in use, instead of failing.
    pub next_port: bool,
    /// Settings of the endpoints.
    pub rpc: RpcConfig,
    /// How much history each replica keeps.
    pub retention: Retention,
    /// The directory in which the first replica of each shard archives the shard's history.
    pub archive: Option<PathBuf>,
    /// MiB of disk space to keep free.
    pub disk_reserve_mib: u32,
}

/// Why a development network does not start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DevError {
    /// A store cannot be opened.
    #[error(transparent)]
    Open(#[from] StartError),
    /// The store of one replica cannot be opened, while others can.
    #[error(
        "cannot open the state of replica {node}. Either delete {dir} and restart: the other \
         replicas continue, and this one follows them without voting. Or create a new network with \
         --fresh",
        dir = dir.display()
    )]
    Damaged {
        /// The replica.
        node: NodeId,
        /// The replica's state directory.
        dir: PathBuf,
        /// The cause.
        #[source]
        source: Box<StartError>,
    },
    /// The marker file that lets new replicas start without a store cannot be written or deleted.
    #[error("cannot write to {}", .0.display())]
    FirstStart(PathBuf, #[source] std::io::Error),
    /// There is too little disk space.
    #[error(
        "{dir} has only {free_mib} MiB of free disk space, and {reserve_mib} MiB must stay free: \
         free some space, use another disk with --state, or lower --disk-reserve-mib",
        dir = dir.display()
    )]
    NoRoom {
        /// The state directory.
        dir: PathBuf,
        /// MiB of free space.
        free_mib: u64,
        /// MiB that must stay free.
        reserve_mib: u32,
    },
    /// A replica or its endpoint cannot start.
    #[error(transparent)]
    Member(#[from] MemberError),
    /// The genesis is invalid.
    #[error(transparent)]
    Genesis(#[from] NetworkError),
    /// An endpoint's port cannot be used.
    #[error(transparent)]
    Bind(#[from] BindError),
    /// libp2p refuses an identity key.
    #[error("cannot use the identity key of replica {0}")]
    Identity(NodeId, #[source] smt_gossip::SpawnError),
    /// A thread panicked.
    #[error("a thread that opened a store panicked")]
    Panicked,
    /// The network did not become ready.
    #[error("the network is not ready after {0:?}: {1}")]
    NotReady(Duration, String),
    /// Too many replicas of a shard have permanently stopped voting.
    #[error("a shard has no quorum any more: {0}")]
    NoQuorum(String),
}

/// A replica, running or stopped. It keeps its addresses for peers and for RPC across restarts.
struct DevReplica {
    listen: Multiaddr,
    rpc: SocketAddr,
    running: Option<Member>,
}

/// A development network in this process.
pub struct DevNetwork {
    shape: Shape,
    view: Arc<NetworkView>,
    context: StoreContext,
    rpc: RpcConfig,
    retention: Retention,
    archive: Option<PathBuf>,
    disk_reserve_mib: u32,
    members: BTreeMap<NodeId, DevReplica>,
    /// This field must come last so that it is dropped last, because dropping it may delete the
    /// directory.
    state: StateDir,
}

impl DevNetwork {
    /// Opens all stores, starts all replicas, connects them and serves their endpoints. The
    /// committees of `genesis` must match the shape in `state`.
    ///
    /// # Errors
    /// [`DevError`]. Replicas that have already started stop when the process exits.
    pub async fn start(
        genesis: Genesis,
        options: DevOptions,
        state: StateDir,
    ) -> Result<DevNetwork, DevError> {
        let clock = Clock::start();
        let shape = *state.shape();
        let dir = state.path().to_owned();
        let reserve_mib = options.disk_reserve_mib;
        if let Some(free_mib) =
            free_bytes(&dir).map(|free| free >> 20).filter(|free| *free < reserve_mib.into())
        {
            return Err(DevError::NoRoom { dir, free_mib, reserve_mib });
        }
        let genesis = Arc::new(genesis);
        let (network, genesis_hash) = network_of(&genesis)?;
        let network = Arc::new(network);
        let mut peers = BTreeMap::new();
        for node in shape.nodes() {
            let secrets = ReplicaSecrets::development(shape.seed, node);
            peers.insert(
                node,
                secrets.peer_id().map_err(|source| DevError::Identity(node, source))?,
            );
        }
        let peer_book = Arc::new(PeerBook::new(peers));
        // Replicas in one process get each other's addresses directly, so these address records
        // serve nodes that join. `true` allows loopback addresses in them.
        let records = Arc::new(Records::new(genesis_hash, network.clone(), true));
        let roster = smt_consensus::Roster::new(&network);
        let about = About { accounts: funded_accounts(&shape), ..About::default() };
        let view = Arc::new(NetworkView {
            genesis,
            genesis_hash,
            network,
            roster,
            peer_book,
            records,
            clock,
            about,
            proof_key: Default::default(),
        });
        let mut dev = DevNetwork {
            shape,
            view,
            context: StoreContext::new(CACHE_BYTES, WRITE_BUFFER_BYTES),
            state,
            rpc: options.rpc.clone(),
            retention: options.retention,
            archive: options.archive.clone(),
            disk_reserve_mib: options.disk_reserve_mib,
            members: BTreeMap::new(),
        };
        // Bind the ports first, so that a busy port is reported before a store is created.
        let listeners = dev.bind_all(options.host, options.rpc_port, options.next_port)?;
        // A replica that has lost its store must not vote, because it could contradict its earlier
        // votes. So a marker file tells new replicas that having no store is expected. One marker
        // covers all replicas here. It is deleted only once all stores exist, so a crash while they
        // are being created does no harm.
        let unwritable = |source| DevError::FirstStart(dir.clone(), source);
        if !shape.nodes().into_iter().any(|node| Store::exists(&dev.state.replica(node))) {
            first_start::permit(&dir).map_err(unwritable)?;
        }
        let opened = dev.open_all()?;
        first_start::use_up(&dir).map_err(unwritable)?;
        for ((node, opened), listener) in opened.into_iter().zip(listeners) {
            dev.launch(node, opened, listener).await?;
        }
        dev.connect_all();
        Ok(dev)
    }

    /// Binds one endpoint port for each replica, counting up from the port `first`. With `next`,
    /// ports that are in use are skipped. If `first` is 0, the system chooses all ports.
    fn bind_all(&self, host: IpAddr, first: u16, next: bool) -> Result<Vec<Listener>, DevError> {
        let mut port = first;
        let mut listeners = Vec::new();
        for _ in self.shape.nodes() {
            let mut tried = 0u16;
            let listener = loop {
                let address = SocketAddr::new(host, port);
                match server::bind(address) {
                    Ok(listener) => break listener,
                    Err(BindError::PortInUse { .. })
                        if next && first != 0 && tried < PORTS_TRIED =>
                    {
                        tried = tried.saturating_add(1);
                        port = port.saturating_add(1);
                    }
                    Err(error) => return Err(error.into()),
                }
            };
            listeners.push(listener);
            if first != 0 {
                port = port.saturating_add(1);
            }
        }
        Ok(listeners)
    }

    fn replica_config(&self, node: NodeId, listen: Multiaddr) -> StartReplica {
        let mut params = params(self.shape.epoch_ms);
        // Allow at least half an epoch per view, because all shards cut at the same moment on the
        // same few cores.
        params.view_timeout_us = params.view_timeout_us.max(params.epoch_us / 2);
        let (named, keeps_all) = (
            self.archive.clone().filter(|_| node.replica.0 == 0),
            self.retention == Retention::default(),
        );
        StartReplica {
            // Without a `named` directory, a replica has an archive only if it keeps all history.
            archive: ArchiveSettings::choose(
                named,
                &self.state.replica(node),
                keeps_all,
                Vec::new(),
            ),
            node,
            secrets: ReplicaSecrets::development(self.shape.seed, node),
            next_secrets: None,
            roster: self.view.roster.clone(),
            bootnodes: Vec::new(),
            admitted: Vec::new(),
            dir: self.state.replica(node),
            genesis_dir: self.state.genesis_dir(),
            is_first_start: first_start::is_permitted(self.state.path()),
            network: self.view.network.clone(),
            genesis: self.view.genesis.clone(),
            genesis_hash: self.view.genesis_hash,
            params,
            listen,
            loopback: true,
            peer_book: self.view.peer_book.clone(),
            clock: self.view.clock,
            disk_reserve_mib: self.disk_reserve_mib,
            caches: CacheSizes::new(CACHE_MIB, node.shard),
            wire_version_max: smt_replica::peers::PROTOCOL_VERSION,
        }
    }

    /// Opens all stores in parallel: creating one takes a dozen syncs, which wait for the disk and
    /// not for the CPU.
    fn open_all(&self) -> Result<Vec<(NodeId, Opened)>, DevError> {
        let nodes = self.shape.nodes();
        std::thread::scope(|scope| {
            let threads: Vec<_> = nodes
                .iter()
                .map(|node| {
                    let (plan, context) = (self.replica_config(*node, any_port()), &self.context);
                    (*node, scope.spawn(move || start::open(plan, context)))
                })
                .collect();
            let joined = threads.into_iter().map(|(node, thread)| match thread.join() {
                Ok(Ok(opened)) => Ok((node, opened)),
                // A store of another release is sound, so do not advise deleting it.
                Ok(Err(error @ StartError::Store { source: Version(_) | Unreleased(_), .. })) => {
                    Err(error.into())
                }
                Ok(Err(source)) if self.state.is_resumed() && nodes.len() > 1 => {
                    Err(DevError::Damaged {
                        node,
                        dir: self.state.replica(node),
                        source: Box::new(source),
                    })
                }
                Ok(Err(source)) => Err(source.into()),
                Err(_) => Err(DevError::Panicked),
            });
            joined.collect()
        })
    }

    async fn launch(
        &mut self,
        node: NodeId,
        opened: Opened,
        listener: Listener,
    ) -> Result<(), DevError> {
        let faucet = Faucet::Paying(Box::new(Purse::development(
            self.shape.faucet(node).key,
            self.genesis(),
        )));
        let (front, secrets) = (
            Front { listener, config: self.rpc.clone(), faucet, wrapper: None },
            opened.secrets().clone(),
        );
        let member = Member::start(opened, self.view.clone(), front, self.retention).await?;
        let listen = member.replica().swarm().listen_addr().clone();
        // Publish the replica's address record, so that followers that join can find it.
        if let Some(addr) = smt_base::host::socket_addr(&listen.to_string()) {
            let peer = member.replica().swarm().local_peer();
            self.view.records.announce(
                node,
                peer,
                &[addr],
                self.view.clock.now() / 1_000,
                &secrets,
            );
        }
        self.members.insert(node, DevReplica { listen, rpc: member.rpc(), running: Some(member) });
        Ok(())
    }

    fn connect(&self, node: NodeId) {
        let Some(running) = self.members.get(&node).and_then(|member| member.running.as_ref())
        else {
            return;
        };
        for other in self.view.network.partners(node) {
            let (Some(peer), Some(member)) =
                (self.view.peer_book.peer(other), self.members.get(&other))
            else {
                continue;
            };
            running.replica().swarm().add_peer(PeerAddr { peer, addr: member.listen.clone() });
        }
    }

    fn connect_all(&self) {
        for node in self.members.keys() {
            self.connect(*node);
        }
    }

    /// Waits until the network is ready for clients.
    ///
    /// Each running replica must be connected to its running partners, and must be voting. A
    /// replica that has stopped voting for good only has to be connected: its shard works as long
    /// as a quorum of the others votes. The function then waits for the first cuts, which replicas
    /// need before they answer reads.
    ///
    /// # Errors
    /// [`DevError::NotReady`] after `timeout`, or [`DevError::NoQuorum`] at once if too few
    /// replicas of a shard can still vote.
    pub async fn wait_ready(&self, timeout: Duration) -> Result<(), DevError> {
        let deadline = after(timeout);
        loop {
            if let Some(reason) = self.lost_quorum() {
                return Err(DevError::NoQuorum(reason));
            }
            let waiting = self.members.iter().find_map(|(node, member)| {
                let running = member.running.as_ref()?;
                let status = running.replica().status();
                if let Some(reason) = status.stopped.or(status.paused) {
                    return Some(format!("replica {node}: {reason}"));
                }
                let connected = running.replica().swarm().connected().len();
                let wanted = self
                    .view
                    .network
                    .partners(*node)
                    .iter()
                    .filter(|other| self.is_running(**other))
                    .count();
                // `not_voting` is set once a replica has stopped voting for good.
                let ready = (status.voting || status.not_voting.is_some()) && connected >= wanted;
                (!ready).then(|| {
                    format!(
                        "replica {node} has {connected} of {wanted} connections, votes: {}",
                        status.voting
                    )
                })
            });
            match waiting {
                None => break,
                Some(reason) if Instant::now() >= deadline => {
                    return Err(DevError::NotReady(timeout, reason));
                }
                Some(_) => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        }
        self.wait_for_cuts().await;
        Ok(())
    }

    /// Waits until no replica is behind, but no longer than a healthy shard needs for a cut.
    ///
    /// A timeout is not an error. If a shard has forked, or the machine cannot keep up with this
    /// many replicas, the network keeps running and its nodes tell clients that they are behind.
    async fn wait_for_cuts(&self) {
        let two_epochs =
            Duration::from_millis(u64::from(self.view.genesis.epoch_ms).saturating_mul(2));
        let deadline = after(two_epochs.max(Duration::from_secs(CUT_AGE_SECONDS)));
        let running = || self.members.values().filter_map(|member| member.running.as_ref());
        while running().any(Member::is_behind) && Instant::now() < deadline {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Returns an explanation if some shard can never reach a quorum again, because too many of its
    /// replicas have stopped voting for good.
    fn lost_quorum(&self) -> Option<String> {
        self.view.network.committees.iter().find_map(|committee| {
            let own = self.members.iter().filter(|(node, _)| node.shard == committee.shard());
            let retired: Vec<String> = own
                .filter_map(|(node, member)| {
                    let reason = member.running.as_ref()?.replica().status().not_voting?;
                    Some(format!("replica {node} does not vote: {reason}"))
                })
                .collect();
            let is_hopeless = committee.size().saturating_sub(retired.len()) < committee.quorum();
            is_hopeless
                .then(|| format!("{}. Create a new network with --fresh", retired.join("; ")))
        })
    }

    fn is_running(&self, node: NodeId) -> bool {
        self.members.get(&node).is_some_and(|member| member.running.is_some())
    }

    /// Stops one replica with its network and endpoint. The others continue.
    pub async fn stop_replica(&mut self, node: NodeId) {
        let Some(running) = self.members.get_mut(&node).and_then(|member| member.running.take())
        else {
            return;
        };
        running.stop().await;
    }

    /// Restarts a stopped replica from its store, at the same addresses.
    ///
    /// # Errors
    /// [`DevError`].
    pub async fn start_replica(&mut self, node: NodeId) -> Result<(), DevError> {
        let Some(member) = self.members.get(&node).filter(|member| member.running.is_none()) else {
            return Ok(());
        };
        let (listen, rpc) = (member.listen.clone(), member.rpc);
        let opened = tokio::task::block_in_place(|| {
            start::open(self.replica_config(node, listen), &self.context)
        })?;
        let listener = server::bind(rpc)?;
        self.launch(node, opened, listener).await?;
        self.connect(node);
        Ok(())
    }

    /// Stops everything. Takes at most a few seconds.
    pub async fn stop(mut self) {
        self.stop_replicas().await;
    }

    /// Restarts all replicas from their stores if the system clock was set back. A running
    /// replica's time never goes back, so only a restart lets it follow the system clock again.
    pub async fn follow_clock(&mut self) -> Result<(), DevError> {
        if clock::is_far_ahead() {
            self.stop_replicas().await;
            clock::set_back();
            for node in self.shape.nodes() {
                self.start_replica(node).await?;
            }
        }
        Ok(())
    }

    async fn stop_replicas(&mut self) {
        let running: Vec<Member> =
            self.members.values_mut().filter_map(|member| member.running.take()).collect();
        futures::future::join_all(running.into_iter().map(Member::stop)).await;
    }

    /// Records for `smt_getProofStatus` that a prover runs (`Ok`), or why none does (`Err`). Only
    /// the first call has an effect.
    pub(crate) fn announce_prover(&self, prover: Result<(), String>) {
        self.view.about.prover.get_or_init(|| prover);
    }

    /// The parameters from which the network's genesis and keys are derived.
    #[must_use]
    pub fn shape(&self) -> &Shape {
        &self.shape
    }

    /// The genesis hash.
    #[must_use]
    pub fn genesis_hash(&self) -> Digest {
        self.view.genesis_hash
    }

    /// The genesis.
    #[must_use]
    pub fn genesis(&self) -> &Arc<Genesis> {
        &self.view.genesis
    }

    /// The state directory.
    #[must_use]
    pub fn state(&self) -> &StateDir {
        &self.state
    }

    /// Returns the RPC addresses of all replicas, in shard and replica order.
    #[must_use]
    pub fn endpoints(&self) -> Vec<(NodeId, SocketAddr)> {
        self.members.iter().map(|(node, member)| (*node, member.rpc)).collect()
    }

    /// Returns the handle of the replica `node`, or `None` if it is not running.
    #[must_use]
    pub fn replica(&self, node: NodeId) -> Option<&Arc<ReplicaHandle>> {
        self.members.get(&node)?.running.as_ref().map(Member::replica)
    }

    /// Returns the first replica that has stopped by itself, with the reason.
    #[must_use]
    pub fn failure(&self) -> Option<(NodeId, String)> {
        self.members.iter().find_map(|(node, member)| {
            let stopped = member.running.as_ref()?.replica().status().stopped?;
            Some((*node, stopped))
        })
    }
}

/// Lists the funded accounts `dev0`, `dev1`, … for `smt_getDevelopmentAccounts`. Their secret keys
/// are included, since anybody can derive them.
fn funded_accounts(shape: &Shape) -> Vec<DevelopmentAccount> {
    let accounts =
        shape.accounts().into_iter().enumerate().map(|(number, account)| DevelopmentAccount {
            name: format!("dev{number}"),
            address: smt_api::convert::address_text(&account.key.public().address(), Hrp::Dev),
            shard: account.shard.into(),
            secret: Hex32(account.seed),
        });
    accounts.collect()
}

fn after(wait: Duration) -> Instant {
    let now = Instant::now();
    // The addition overflows only for a wait of centuries.
    now.checked_add(wait).unwrap_or(now)
}

fn any_port() -> Multiaddr {
    static ANY: OnceLock<Multiaddr> = OnceLock::new();
    ANY.get_or_init(|| "/ip4/127.0.0.1/tcp/0".parse().unwrap_or_else(|_| Multiaddr::empty()))
        .clone()
}
