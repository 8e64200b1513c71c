//! Starts a replica or a follower in two phases. `open` opens the store and recovers the protocol's
//! state machine from it, without using the network. `start` then starts the libp2p swarm, the core
//! thread and the background tasks.
//!
//! A network that continues a stopped one fills a new store from the shard's start state, a file
//! with what was carried over, and not from the genesis.

use crate::archiver::{self, ArchiveSettings};
use crate::batcher::Batcher;
use crate::caches::CacheSizes;
use crate::core::Core;
use crate::disk_space::DiskSpace;
use crate::events::Events;
use crate::fetch::Fetch;
use crate::folded::Folded;
use crate::follower::{self, Follower};
use crate::gauges::Gauges;
use crate::hand_overs::HandOvers;
use crate::handle::{ReplicaHandle, Status};
use crate::hierarchy::{self, HierarchyTask};
use crate::indexer::Indexer;
use crate::ingress::{self, Answerer};
use crate::job::Job;
use crate::lineage::Lineage;
use crate::operations::{self, Waiting};
use crate::past::Past;
use crate::payments::{Payments, Replies};
use crate::peers::{self, Authenticator, Guests, NetworkView, PeerBook, Visits};
use crate::programs::Programs;
use crate::signature_cache::SignatureCache;
use crate::stream::Stream;
use crate::sync::StateServer;
use smt_archive::balances::Balances;
use smt_archive::{ArchiveError, ArchivedNetwork};
use smt_base::clock::Clock;
use smt_consensus::replica::Voting;
use smt_consensus::verify::Gate;
use smt_consensus::{Config, Network, Params, Replica, Roster, stored};
use smt_genesis::keys::ReplicaSecrets;
use smt_genesis::restart;
use smt_gossip::{Multiaddr, NetworkTag, PeerId, SpawnError, SwarmConfig, fair, keypair_from_seed};
use smt_hierarchy::{self as folding, Hierarchy};
use smt_ledger::{CutAccounts, ShardLedger};
use smt_store::disk::Disk;
use smt_store::{Durability, Store, StoreContext, StoreError};
use smt_types::hierarchy::round_us;
use smt_types::message::NodeId;
use smt_types::{CachedChecker, Committee, Digest, Epoch, Genesis, Signer as _};
use std::path::PathBuf;
use std::sync::mpsc::sync_channel;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use tokio::sync::mpsc;

const JOBS_MAX: usize = 1024;

const CONTACTS_MAX: usize = 256;

/// Why a replica cannot start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// The system has no randomness.
    #[error("cannot get random bytes from the system: {0}")]
    Random(getrandom::Error),
    /// The store cannot be opened.
    #[error("cannot open the store of replica {node}")]
    Store {
        /// The replica.
        node: NodeId,
        /// The cause.
        #[source]
        source: StoreError,
    },
    /// The stored state does not match the stored header.
    #[error(
        "store {dir} is damaged: the state of replica {node} has root {got} instead of {want}, the \
         root in its header of epoch {epoch}",
        dir = dir.display()
    )]
    Root {
        /// The replica.
        node: NodeId,
        /// Its directory.
        dir: PathBuf,
        /// The epoch.
        epoch: u64,
        /// Root of the stored accounts.
        got: Digest,
        /// Root in the header.
        want: Digest,
    },
    /// The ledger's records are damaged.
    #[error("the ledger of replica {node} in {dir} is damaged", dir = dir.display())]
    Ledger {
        /// The replica.
        node: NodeId,
        /// Its directory.
        dir: PathBuf,
        /// The cause.
        #[source]
        source: smt_ledger::LedgerError,
    },
    /// The start state of a restarted network cannot be loaded.
    #[error(
        "cannot load the shard's start state. Copy the directory `start` of `smt-node genesis \
         build` next to the genesis file"
    )]
    Start(#[from] restart::FileError),
    /// The archive cannot be read or written.
    #[error("cannot open the archive")]
    Archive(#[from] ArchiveError),
    /// The genesis has no such replica.
    #[error("the genesis has no replica {0}")]
    NoSuchReplica(NodeId),
    /// The swarm cannot start.
    #[error("cannot start the network of replica {node}")]
    Swarm {
        /// The replica.
        node: NodeId,
        /// The cause.
        #[source]
        source: SpawnError,
    },
    /// A thread cannot start.
    #[error("cannot start a thread for replica {node}")]
    Thread {
        /// The replica.
        node: NodeId,
        /// The cause.
        #[source]
        source: std::io::Error,
    },
}

/// What a replica needs to start.
pub struct StartReplica {
    /// The seat that the node's keys are meant for. The node runs as a follower while the committee
    /// has different keys in that seat.
    pub node: NodeId,
    /// The node's secret keys.
    pub secrets: ReplicaSecrets,
    /// The keys that replace `secrets` once the committee has given them the seat.
    pub next_secrets: Option<ReplicaSecrets>,
    /// The known committees of all shards. Opening the store adds the committees stored there.
    pub roster: Roster,
    /// The peers that the operator has configured as entry points to the network. See
    /// [`Authenticator::trusting`].
    pub bootnodes: Vec<PeerId>,
    /// The peers without a seat for which this node always has room. On a closed network, it serves
    /// no others.
    pub admitted: Vec<PeerId>,
    /// The directory of the store.
    pub dir: PathBuf,
    /// The directory of the genesis file. For a restarted network, it also holds the shards' start
    /// states.
    pub genesis_dir: PathBuf,
    /// Whether the node's keys have never signed anything. See [`first_start`](crate::first_start).
    pub is_first_start: bool,
    /// The shards and their committees at genesis.
    pub network: Arc<Network>,
    /// The genesis.
    pub genesis: Arc<Genesis>,
    /// The genesis hash. It identifies the store.
    pub genesis_hash: Digest,
    /// Parameters of the core.
    pub params: Params,
    /// The address at which to listen for peers.
    pub listen: Multiaddr,
    /// Whether peers may use this machine's loopback address.
    pub loopback: bool,
    /// Known peers and their replicas.
    pub peer_book: Arc<PeerBook>,
    /// The process's clock.
    pub clock: Clock,
    /// MiB of disk space to keep free.
    pub disk_reserve_mib: u32,
    /// The sizes of the caches. The caller applies the store's size, through the [`StoreContext`].
    pub caches: CacheSizes,
    /// The newest wire version to speak.
    pub wire_version_max: u16,
    /// The settings of the node's archive of old epochs, if it has one.
    pub archive: Option<ArchiveSettings>,
}

/// An opened store and the state machine that was recovered from it. Nothing has been sent yet.
pub struct Opened {
    from: StartReplica,
    store: Arc<Store>,
    replica: Replica<ShardLedger>,
    past: Arc<Past>,
    lineage: Lineage,
}

impl Opened {
    /// Returns the id that the node runs as, which is its seat or else a follower's id.
    #[must_use]
    pub fn node(&self) -> NodeId {
        self.replica.me()
    }

    /// Returns the secret keys that the node runs with.
    #[must_use]
    pub fn secrets(&self) -> &ReplicaSecrets {
        &self.from.secrets
    }

    /// Returns a seat and this node's keys that are meant for it but do not hold it, if there are
    /// such keys. They are the replacement keys, or else the node's own keys while it is a
    /// follower.
    #[must_use]
    pub fn candidate(&self) -> Option<(NodeId, ReplicaSecrets)> {
        let StartReplica { node, secrets, next_secrets, .. } = &self.from;
        let own = (self.node() != *node).then_some(secrets);
        Some((*node, next_secrets.as_ref().or(own)?.clone()))
    }

    /// Returns the state machine and its store, for inspecting them without running the replica.
    pub fn into_parts(self) -> (Replica<ShardLedger>, Disk) {
        (self.replica, Disk::new(self.store))
    }
}

/// Returns the bytes that tie a store to one network and seat.
pub fn identity(genesis_hash: Digest, node: NodeId) -> Vec<u8> {
    let mut identity = genesis_hash.0.to_vec();
    identity.extend(borsh::to_vec(&node).unwrap_or_default());
    identity
}

/// Opens the store, fills it with the shard's initial state if it is new, checks the state root,
/// and recovers the state machine. This blocks, and costs one hash per account.
///
/// # Errors
/// [`StartError`].
pub fn open(mut from: StartReplica, context: &StoreContext) -> Result<Opened, StartError> {
    let (node, context) = (from.node, &context.for_seat(from.node.replica));
    let identity = identity(from.genesis_hash, node);
    let store_error = |source| StartError::Store { node, source };
    let first =
        from.network.committee(node.shard).and_then(|committee| committee.keys(node.replica));
    if first.is_some_and(|first| first.ed25519 != from.secrets.key()) {
        // A node with new keys runs as a follower until it gets its seat, so it may take over a
        // follower's store. That is safe, because a follower has signed nothing.
        let follower = self::identity(from.genesis_hash, NodeId::follower(node.shard));
        Store::transfer(&from.dir, context, [&follower, &identity]).map_err(store_error)?;
    }
    let store = Arc::new(Store::open(&from.dir, context, &identity).map_err(store_error)?);
    let mut disk = Disk::new(store.clone());
    from.roster.restore(&disk);
    let newest = from.roster.newest(node.shard).ok_or(StartError::NoSuchReplica(node))?;
    if let Some(next) = from.next_secrets.take_if(|next| newest.seats(node.replica, &next.key())) {
        from.secrets = next;
    }
    // The peer book starts with the replicas' peer ids at genesis. Forget the peer id of each seat
    // that has changed keys since then.
    for (seat, peer) in from.peer_book.all() {
        let key = |committee: &Committee| committee.keys(seat.replica).map(|keys| keys.ed25519);
        if from
            .roster
            .of(seat.shard)
            .is_some_and(|known| key(known.newest()) != key(known.at(Epoch(0))))
        {
            from.peer_book.unbind(&peer);
        }
    }
    let ledger_error = |source| StartError::Ledger { node, dir: from.dir.clone(), source };
    // An unreadable record looks like a missing one. So check for read errors before using the
    // result.
    let readable = || store.check_reads().map_err(store_error);
    let opened = ShardLedger::open(node.shard, &disk);
    readable()?;
    let mut ledger = match opened {
        Ok(ledger) => ledger,
        Err(smt_ledger::LedgerError::Empty) => {
            let ledger = match start_state(&from)? {
                Some(ledger) => ledger,
                None => ShardLedger::genesis(&from.genesis, node.shard).map_err(ledger_error)?.0,
            };
            // Write the accounts and objects in several commits, which `|| true` never cancels.
            // They count only once the small write set of `replacing` makes them the store's state.
            store.commit_in_parts(&mut ledger.bulk(), &|| true).map_err(store_error)?;
            disk.push(ledger.replacing());
            disk.commit(Durability::Synced).map_err(store_error)?;
            ledger
        }
        Err(source) => return Err(ledger_error(source)),
    };
    ledger.limit_past(from.caches.past);
    let checked = if lacks_state(&from.genesis, &ledger) {
        Ok(())
    } else {
        check_root(&from, &ledger, &disk)
    };
    readable()?;
    checked?;
    if !node.is_follower() {
        // Record since when each key has been used with this store. From that time, the core can
        // tell whether the key could have signed something that the store lacks. The store's age
        // cannot serve instead, because an imported store or a follower's store existed before the
        // key used it. The time 0 means that the key has never been used with another store.
        let since_us = if from.is_first_start { 0 } else { from.clock.now().max(1) };
        let keys =
            std::iter::once(&from.secrets).chain(&from.next_secrets).map(ReplicaSecrets::key);
        let new = keys.filter(|key| stored::HELD_SINCE.get(&disk, *key).is_none());
        let rows: Vec<_> = new.map(|key| stored::HELD_SINCE.put(key, &since_us)).collect();
        disk.push(rows);
        disk.commit(Durability::Synced).map_err(store_error)?;
    }
    let config = Config { node, network: from.network.clone(), params: from.params.clone() };
    let replica =
        Replica::recover(config, Box::new(from.secrets.clone()), ledger, &disk, from.clock.now())
            .ok_or(StartError::NoSuchReplica(node))?;
    readable()?;
    let network = ArchivedNetwork {
        genesis: from.genesis.clone(),
        hash: from.genesis_hash,
        network: from.network.clone(),
        ended: None,
    };
    let past = Arc::new(open_past(&from, &network, store.clone(), replica.ledger())?);
    let default = from.dir.join(archiver::DEFAULT_DIR);
    let archives = [default.as_path(), from.archive.as_ref().map_or(&default, |own| &own.dir)];
    let earlier =
        archiver::ancestors::open(&network, node.shard, &store, archives, &from.genesis_dir)?;
    let lineage = Lineage::new(store.clone(), &network, node.shard, past.clone(), earlier);
    Ok(Opened { from, store, replica, past, lineage })
}

/// Loads the shard's start state if this is a restarted network. Only replicas seated at genesis
/// require that file. Any other node may start without it, and then fetches a state from its peers.
fn start_state(from: &StartReplica) -> Result<Option<ShardLedger>, StartError> {
    let StartReplica { node, genesis, .. } = from;
    let path = from.genesis_dir.join(restart::start_path(node.shard));
    let is_founder = from
        .network
        .committee(node.shard)
        .is_some_and(|first| first.seats(node.replica, &from.secrets.key()));
    let is_wanted = genesis.predecessor.is_some() && (is_founder || path.exists());
    Ok(is_wanted.then(|| restart::read_start(&path, genesis, node.shard)).transpose()?)
}

/// Returns whether `ledger` is only a placeholder for a start state that this node does not have. A
/// restart skips positions of the log, so a real start state never has the position 0.
fn lacks_state(genesis: &Genesis, ledger: &ShardLedger) -> bool {
    smt_consensus::Ledger::epoch(ledger) == Epoch(0)
        && genesis.predecessor.is_some()
        && ledger.start_state().position == 0
}

/// Returns the accounts of the start state, if this is a restarted network and the node has them.
/// The file is read only if `ledger` does not have them.
fn start_accounts(from: &StartReplica, ledger: &ShardLedger) -> Option<CutAccounts> {
    if from.genesis.predecessor.is_some()
        && !lacks_state(&from.genesis, ledger)
        && let Some(accounts) = ledger.accounts_at(Epoch(0))
    {
        return Some(accounts);
    }
    match start_state(from) {
        Ok(start) => start?.accounts_at(Epoch(0)),
        // Only the archive needs the file at this point, so the node starts without it.
        Err(error) => {
            tracing::warn!(
                node = %from.node,
                error = &error as &dyn std::error::Error,
                "the archive cannot prove balances before its first checkpoint"
            );
            None
        }
    }
}

fn open_past(
    from: &StartReplica,
    network: &ArchivedNetwork,
    store: Arc<Store>,
    ledger: &ShardLedger,
) -> Result<Past, StartError> {
    let archive = from.archive.as_ref();
    let past = Past::open(store, network, from.node.shard, archive.map(|it| it.dir.as_path()))?;
    let Some((folder, archive)) = past.folder.as_ref().zip(archive) else { return Ok(past) };
    let listing = folder.listing();
    if listing.start <= 1 && listing.checkpoints.is_empty() {
        // Save the start state as the checkpoint of epoch 0, or the archive could prove no balance
        // before its first regular checkpoint.
        if let Some(start) = start_accounts(from, ledger) {
            Balances::save_start(folder, &start.accounts)?;
        }
    }
    drop(listing);
    if archive.is_prompt {
        // The operator has explicitly configured this archive. Write to it now, so that the
        // operator learns at once if the directory is not writable.
        folder.publish()?;
    }
    Ok(past)
}

/// Checks that the loaded ledger has the state root in the header of its epoch, so that a replica
/// never runs on a damaged store.
fn check_root(from: &StartReplica, ledger: &ShardLedger, disk: &Disk) -> Result<(), StartError> {
    use smt_consensus::Ledger as _;
    let (node, epoch, got) = (from.node, ledger.epoch(), ledger.state_root());
    let header = if epoch.0 == 0 {
        usize::try_from(node.shard.index())
            .ok()
            .and_then(|i| from.network.genesis_headers.get(i))
            .map(|h| h.state)
    } else {
        stored::OWN_HEADERS.get(disk, epoch).map(|stored| stored.header.state)
    };
    let want = header.unwrap_or(Digest::ZERO);
    if got == want {
        Ok(())
    } else {
        Err(StartError::Root { node, dir: from.dir.clone(), epoch: epoch.0, got, want })
    }
}

/// A running replica.
pub struct Started {
    /// The replica's interface for the rest of the process.
    pub handle: Arc<ReplicaHandle>,
    /// The core thread.
    pub thread: JoinHandle<()>,
    /// The background tasks, such as those that compute the global cut, fetch cuts and states, and
    /// maintain the archive.
    pub tasks: Vec<tokio::task::JoinHandle<()>>,
}

/// Starts the swarm, the core thread with its helper threads, and the background tasks. `answer` is
/// called once with the new handle, and returns the callback that answers other nodes' requests.
///
/// # Errors
/// [`StartError`].
pub async fn start(
    opened: Opened,
    view: Arc<NetworkView>,
    answer: impl FnOnce(&Arc<ReplicaHandle>) -> Answerer,
) -> Result<Started, StartError> {
    let Opened { from, store, replica, past, lineage } = opened;
    let (node, committee) = (replica.me(), replica.committee().clone());
    let lacks_state = lacks_state(&from.genesis, replica.ledger());
    let keypair = keypair_from_seed(&mut from.secrets.identity_seed())
        .map_err(|source| StartError::Swarm { node, source })?;
    let guests =
        if from.genesis.is_closed() { Guests::Only(from.admitted.clone()) } else { Guests::Anyone };
    let authenticator = Authenticator::new(
        node,
        Box::new(from.secrets.clone()),
        from.genesis_hash,
        from.network.clone(),
        from.peer_book.clone(),
    )
    .sharing(from.roster.clone())
    .serving(guests.clone())
    .trusting(from.bootnodes.clone());
    let network = NetworkTag {
        newest: from.wire_version_max,
        ..peers::tag(from.network.id, from.genesis_hash)
    };
    let above = (0..node.shard.level()).filter_map(|level| node.shard.prefix(level));
    let topics: Vec<String> = above.map(|triangle| hierarchy::topic(&triangle)).collect();
    let topics: Vec<&str> = topics.iter().map(String::as_str).collect();
    let is_follower = node.is_follower();
    // Peers outside the committees take no part in gossip.
    let topics = topics.get(..if is_follower { 0 } else { topics.len() }).unwrap_or_default();
    let mut config = SwarmConfig::loopback(keypair, network, Arc::new(authenticator), topics);
    config.listen = from.listen.clone();
    config.loopback = from.loopback;
    config.reserved_peers.clone_from(&from.admitted);
    // A follower can only send requests, and keeps to the limit that replicas set for non-members.
    config.ask_only = is_follower;
    if is_follower {
        config.limits.requests_per_peer_max = smt_gossip::OTHER_PEER_REQUESTS_MAX;
    }
    let (swarm, swarm_events) =
        peers::spawn_swarm(config).await.map_err(|source| StartError::Swarm { node, source })?;
    let mut secret = [0; 32];
    getrandom::fill(&mut secret).map_err(StartError::Random)?;
    let checker = SignatureCache::new(CachedChecker::default(), secret);
    let gate = Gate::new(node, from.network.clone(), Arc::new(checker))
        .ok_or(StartError::NoSuchReplica(node))?;
    let gate = gate.sharing(from.roster.clone());
    let (jobs, queue) = sync_channel(JOBS_MAX);
    let events = Arc::new(Events::default());
    // If the replica has stopped voting for good, put that into the initial status, so that it is
    // visible from the start.
    let not_voting = match replica.voting() {
        Voting::No(reason) => {
            if !is_follower {
                tracing::error!(%node, %reason, "has stopped voting for good");
            }
            Some(reason.clone())
        }
        _ => None,
    };
    let syncing = Some("asking how far the shard is".to_owned());
    let disk_reserve_bytes = u64::from(from.disk_reserve_mib) << 20;
    let has_served =
        |committee: &Arc<Committee>| committee.seats(from.node.replica, &from.secrets.key());
    let status = Status {
        epoch: replica.decided().0,
        has_lost_seat: is_follower
            && from.roster.of(node.shard).is_some_and(|known| known.committees().any(has_served)),
        not_voting,
        syncing,
        disk_reserve_bytes,
        ..Status::default()
    };
    let status = Arc::new(Mutex::new(status));
    let gauges = Arc::new(Gauges::start());
    gauges.beat(from.clock.now(), &replica);
    let (objects, live_objects) =
        tokio::sync::watch::channel(replica.ledger().live_objects().clone());
    // `hold_max` is the capacity of the mempool.
    let payments =
        Payments::start(node, gate.clone(), from.params.hold_max, jobs.clone(), Job::Submit)
            .map_err(|source| StartError::Thread { node, source })?;
    let checking = gate.clone();
    let verify = move |calls| operations::check(&checking, calls).map(Job::Operate);
    let operations = Batcher::start(format!("objects {node}"), jobs.clone(), verify)
        .map_err(|source| StartError::Thread { node, source })?;
    let (hierarchy_inbox, to_fold) =
        fair::channel(hierarchy::WAITING_MAX, hierarchy::WAITING_BYTES_MAX);
    // Each replica waits in this queue at most once.
    let (ahead, to_ask) = fair::channel(1, 1);
    let (alive, ended) = tokio::sync::watch::channel(());
    let handle = Arc::new(ReplicaHandle {
        node,
        jobs,
        messages: Arc::new(tokio::sync::Semaphore::new(ingress::PERMITS)),
        swarm: swarm.clone(),
        store: store.clone(),
        gate,
        payments,
        operations,
        events: events.clone(),
        status: status.clone(),
        gauges: gauges.clone(),
        objects: live_objects,
        contacts: tokio::sync::broadcast::channel(CONTACTS_MAX).0,
        hierarchy_inbox,
        ahead,
        ended,
        visits: Visits::new(node, swarm.clone(), view),
        folded: Folded::new(round_us(from.params.epoch_us)),
        has_histories: from.params.account_histories,
        caches: from.caches,
        past,
        lineage,
        archive_dir: from
            .archive
            .as_ref()
            .filter(|archive| archive.is_prompt)
            .map(|archive| archive.dir.clone()),
    });
    let (queries, asks) = mpsc::channel(follower::WAITING_MAX);
    // Give the programs threads only a weak reference to the handle. The core thread exits when the
    // last handle is dropped, and these threads exit only after the core. With a strong reference,
    // neither would ever exit.
    let to_core = Arc::downgrade(&handle);
    let send_to_core = move |job| {
        to_core
            .upgrade()
            .map(|handle| handle.jobs.clone())
            .is_some_and(|jobs| jobs.send(job).is_ok())
    };
    let programs = Programs::start(node, gauges.clone(), events.recent.clone(), send_to_core)
        .map_err(|source| StartError::Thread { node, source })?;
    let core = Core {
        replica,
        indexer: Indexer::start(node, store.clone())
            .map_err(|source| StartError::Thread { node, source })?,
        programs,
        disk: Disk::new(store),
        jobs: queue,
        swarm,
        peer_book: from.peer_book.clone(),
        roster: from.roster.clone(),
        contacts: handle.contacts.clone(),
        started_as: node,
        next_key: from.next_secrets.as_ref().map(ReplicaSecrets::key),
        events,
        clock: from.clock,
        status,
        gauges,
        objects,
        replies: Replies::default(),
        waiting: Waiting::default(),
        room: handle.payments.room(),
        disk_space: DiskSpace::new(from.disk_reserve_mib),
        deferred: Default::default(),
        deferred_results: Vec::new(),
        failure: None,
        _alive: alive,
        questions: Vec::new(),
        sync_requests: Vec::new(),
        state_server: StateServer::default(),
        config: Config {
            node: from.node,
            network: from.network.clone(),
            params: from.params.clone(),
        },
        secrets: from.secrets.clone(),
        adoption: None,
        past_bytes_max: from.caches.past,
        lacks_state,
        queries: is_follower.then_some(queries),
    };
    let thread = std::thread::Builder::new()
        .name(format!("core {node}"))
        .spawn(move || core.run())
        .map_err(|source| StartError::Thread { node, source })?;
    // Subscribe before the ingress task starts, so that no connection event is missed.
    let contacts = handle.contacts();
    let mut tasks = vec![tokio::spawn(
        HandOvers {
            handle: handle.clone(),
            peer_book: from.peer_book.clone(),
            contacts,
            ahead: to_ask,
        }
        .run(),
    )];
    tasks.push(tokio::spawn(handle.visits.clone().run()));
    let answerer = answer(&handle);
    tokio::spawn(ingress::run(
        handle.clone(),
        swarm_events,
        from.peer_book.clone(),
        guests,
        from.clock,
        answerer,
    ));
    if is_follower {
        tokio::spawn(
            Follower { handle: handle.clone(), peer_book: from.peer_book.clone(), asks }.run(),
        );
    }
    let (clock, epoch_us) = (from.clock, from.params.epoch_us);
    tasks.push(tokio::spawn(
        Stream { handle: handle.clone(), peer_book: from.peer_book.clone(), clock, epoch_us }.run(),
    ));
    tasks.extend(archiver::spawn(&handle, &from.peer_book, from.archive, from.disk_reserve_mib));
    if !is_follower {
        let (clock, params) = (from.clock, folding::Params::new(from.params.epoch_us));
        let signer = Box::new(from.secrets.clone());
        let hierarchy = Hierarchy::new(node, from.network.clone(), signer, params, clock.now())
            .in_committee(committee);
        let (handle, peer_book) = (handle.clone(), from.peer_book.clone());
        tasks.push(tokio::spawn(
            HierarchyTask { handle, peer_book, hierarchy, clock, inbox: to_fold }.run(),
        ));
    }
    let fetch = Fetch {
        handle: handle.clone(),
        peer_book: from.peer_book,
        dir: from.dir,
        network: from.network,
        epoch_us: from.params.epoch_us,
        lacks_state,
        is_for_seat: !from.node.is_follower(),
    };
    tasks.push(tokio::spawn(fetch.run()));
    Ok(Started { handle, thread, tasks })
}
