//! Starts the node of `smt-node run`, step by step.
//!
//! The order of the steps matters. The files are checked and the RPC port is bound first, so that a
//! mistake there creates no store. Other files in the state directory are changed only after the
//! store is open, because its lock keeps a second node out.

use super::addresses::Addresses;
use super::replica_files::{ReplicaFiles, read_genesis};
use super::settings::{RunSettings, bootnode};
use super::{admission, faucet};
use anyhow::{Context, ensure};
use serde_json::json;
use smt_api::admin::Admin;
use smt_base::clock::Clock;
use smt_base::{durable, output};
use smt_consensus::prune::Retention;
use smt_consensus::topology::{adjacent, district};
use smt_consensus::{Network, Params, Roster};
use smt_genesis::address_book::{AddressBook, Place};
use smt_genesis::keys::ReplicaSecrets;
use smt_gossip::{Multiaddr, PeerAddr, PeerId};
use smt_replica::caches::CacheSizes;
use smt_replica::peers::{About, Discovery, Names, NetworkView, PeerBook, Records};
use smt_replica::seat::Approvals;
use smt_replica::start::{self, Opened, StartError, StartReplica};
use smt_replica::{exported, first_start};
use smt_server::faucet::{Faucet, Purse};
use smt_server::http::server::{self, Listener};
use smt_server::member::{Front, Member, Wrapper, params};
use smt_store::{Store, StoreContext, StoreError};
use smt_types::crypto::SecretKey;
use smt_types::message::NodeId;
use smt_types::{Digest, Genesis};
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;
use tokio::task::JoinHandle;

/// The discovery task. It returns a reason if it fails permanently.
type DiscoveryTask = JoinHandle<Option<String>>;

/// Reads the node's files, opens its store, and starts it. Returns the running member, its
/// discovery task, and the genesis. `started` is when the start began, for the line that reports
/// how long it took. Only tests pass a `wrapper`.
///
/// # Errors
/// Anything that prevents the start.
pub async fn start(
    settings: &RunSettings,
    started: Instant,
    wrapper: Option<Wrapper>,
) -> anyhow::Result<(Member, DiscoveryTask, Arc<Genesis>)> {
    let Inputs { files, next_secrets, faucet_key, genesis_dir, state, clock } =
        read_inputs(settings).await?;
    admission::check(settings, &files.genesis, &state)?;
    if let Some(key) = &faucet_key {
        faucet::check(key.public().address(), &files.genesis, files.node.shard)?;
    }
    let addresses = choose_addresses(settings, &files)?;
    let is_first_start = first_start::is_permitted(&state);
    check_store_is_not_lost(&files, &state, is_first_start)?;
    ensure!(
        !exported::is_recorded(&state),
        "this store was exported for a restart of the network, so new payments here would not \
         count. Start the new network in a new state directory. Only if all operators have called \
         the restart off, delete {}",
        state.join(exported::FILE).display()
    );
    // Report a busy port before a store is created. The port then stays closed while the store
    // opens, so that clients go on to their next endpoints instead of waiting here.
    drop(
        server::bind(addresses.rpc)
            .context("cannot serve JSON-RPC; --rpc gives another address")?,
    );

    let ReplicaFiles {
        genesis,
        genesis_hash,
        network,
        book,
        node,
        secrets,
        faucet: development_faucet_key,
        ..
    } = files;
    let operators = operator_names(book.as_ref());
    let places = book.map(|book| book.places).unwrap_or_default();
    let peers = KnownPeers::resolve(settings, node, &network, places, &addresses).await;
    let view = network_view(genesis, genesis_hash, network, operators, &peers, clock);
    let replica = StartReplica {
        node,
        secrets,
        next_secrets,
        roster: view.roster.clone(),
        bootnodes: peers.bootnodes.iter().map(|entry| entry.peer).collect(),
        admitted: settings.admit.iter().filter_map(|text| text.parse().ok()).collect(),
        dir: state.clone(),
        genesis_dir,
        is_first_start,
        network: view.network.clone(),
        genesis: view.genesis.clone(),
        genesis_hash,
        params: Params {
            account_histories: settings.account_histories,
            retain_ids: settings.retain_ids,
            ..params(view.genesis.epoch_ms)
        },
        listen: addresses.listen.clone(),
        loopback: peers.allows_loopback,
        peer_book: view.peer_book.clone(),
        clock,
        disk_reserve_mib: settings.disk_reserve_mib,
        caches: CacheSizes::new(settings.cache_mib, node.shard),
        wire_version_max: settings.wire_version_max,
        archive: settings.archive(&state).map_err(|broken| anyhow::anyhow!(broken.rule))?,
    };
    let opened = open_store(replica, &state).await?;
    // The store knows which keys hold the seat now, so the node's role and keys may differ from
    // those in its key file. `candidate` is set if the node has keys that are waiting for a seat.
    let (node, secrets, candidate) = (opened.node(), opened.secrets().clone(), opened.candidate());

    let faucet = open_faucet(settings, faucet_key, development_faucet_key, &view.genesis, &state)?;
    let listener = add_admin_token(server::bind(addresses.rpc)?, &state)?;
    let front = Front { listener, config: settings.rpc.clone(), faucet, wrapper };
    let retention = choose_retention(settings, &view.genesis);
    let mut member = Member::start(opened, view.clone(), front, retention).await?;
    member.attend(Approvals::of(&state), candidate);

    let (discovery, peer_addr) =
        start_discovery(&member, node, secrets, &view, peers, &addresses, state)?;
    report_ready(node, member.rpc(), &peer_addr, genesis_hash, started);
    Ok((member, discovery, view.genesis.clone()))
}

struct Inputs {
    files: ReplicaFiles,
    /// The keys from `--next-keys`, which are to take over the replica's seat.
    next_secrets: Option<ReplicaSecrets>,
    /// The key from `--faucet-key`.
    faucet_key: Option<SecretKey>,
    genesis_dir: PathBuf,
    state: PathBuf,
    clock: Clock,
}

async fn read_inputs(settings: &RunSettings) -> anyhow::Result<Inputs> {
    let genesis = required(&settings.genesis, "genesis")?.to_owned();
    let genesis_dir = genesis.with_file_name("");
    let faucet_key = settings.faucet_key.as_deref().map(super::faucet::read_key).transpose()?;
    let follow = match (&settings.follow, &settings.keys, &faucet_key) {
        // A node that only serves a faucet follows the shard of the faucet's account.
        (None, None, Some(key)) => {
            Some(key.public().address().shard(read_genesis(&genesis)?.level).to_string())
        }
        (follow, ..) => follow.clone(),
    };
    let keys = if follow.is_some() {
        PathBuf::new()
    } else {
        required(&settings.keys, "keys")?.to_owned()
    };
    let state = required(&settings.state, "state")?.to_owned();
    let (book, dir) = (settings.address_book.clone(), state.clone());
    let clock = Clock::start();
    // Reading the genesis computes a hash for each account. Do that on a blocking thread, so that
    // signals are still handled.
    let read = move || match follow {
        Some(shard) => ReplicaFiles::follow(&genesis, book.as_deref(), &shard, &dir),
        None => ReplicaFiles::read(&genesis, book.as_deref(), &keys, &dir),
    };
    let files = tokio::task::spawn_blocking(read).await??;
    let next_secrets =
        settings.next_keys.as_deref().map(|file| files.next_keys(file, &state)).transpose()?;
    Ok(Inputs { files, next_secrets, faucet_key, genesis_dir, state, clock })
}

fn required<'a>(path: &'a Option<PathBuf>, key: &str) -> anyhow::Result<&'a Path> {
    let upper = key.to_uppercase();
    path.as_deref().with_context(|| {
        format!("{key} is not set: use --{key}, SMT_{upper} or {key} in the file of --config")
    })
}

fn choose_addresses(settings: &RunSettings, files: &ReplicaFiles) -> anyhow::Result<Addresses> {
    // Keys that were made after genesis may run on another machine than the book lists for their
    // seat. Ignore the entry if such a replica has its own `listen` setting.
    let may_have_moved = files.is_successor && settings.listen.is_some();
    let entry = files.place.as_ref().filter(|_| !may_have_moved);
    Addresses::of(settings, entry, files.node)
}

/// Refuses to start a replica with genesis keys if it has no store, unless this is its first start.
/// A replica that has forgotten its votes could contradict them.
fn check_store_is_not_lost(
    files: &ReplicaFiles,
    state: &Path,
    is_first_start: bool,
) -> anyhow::Result<()> {
    let node = files.node;
    // Keys that were made after genesis may still be waiting for their seat, so they may start
    // without a store. This is safe even if they already have the seat, because the core then
    // refuses to vote from a new store.
    let may_create_store = is_first_start || node.is_follower() || files.is_successor;
    ensure!(
        may_create_store || Store::exists(state),
        "there is no store in {dir}, and replica {node} must not forget what it has signed. If it \
         has run before, mount its volume or correct --state. If its store is lost, give the seat \
         new keys with `smt-node seat request` (see \"A lost disk\" in the book). Only if these \
         keys have never run, permit their first start with `smt-node init --first-start --state \
         {dir}`",
        dir = std::path::absolute(state).unwrap_or_else(|_| state.to_owned()).display()
    );
    Ok(())
}

fn operator_names(book: Option<&AddressBook>) -> BTreeMap<NodeId, String> {
    let assignments = book.into_iter().flat_map(|book| &book.assignments);
    assignments.map(|(node, assignment)| (*node, assignment.operator.to_string())).collect()
}

/// The peers that the operator has configured, through the address book and as bootnodes.
struct KnownPeers {
    /// The address book's entry for each seat. It is empty without an address book.
    places: BTreeMap<NodeId, Place>,
    bootnodes: Vec<PeerAddr>,
    /// The IP addresses of the host names that this node uses.
    names: Arc<Names>,
    /// Whether this node belongs to a network on the loopback interface. Only then does it accept
    /// address records with loopback addresses.
    is_on_loopback: bool,
    /// Whether connections to peers may use loopback addresses.
    allows_loopback: bool,
}

impl KnownPeers {
    /// Resolves the host names of the bootnodes, of this node, and of the replicas in its own and
    /// the adjacent shards. The results decide whether the node uses loopback addresses.
    async fn resolve(
        settings: &RunSettings,
        node: NodeId,
        network: &Network,
        places: BTreeMap<NodeId, Place>,
        addresses: &Addresses,
    ) -> KnownPeers {
        let bootnodes: Vec<PeerAddr> =
            settings.bootnodes.iter().filter_map(|text| bootnode(text)).collect();
        let names = {
            let near =
                adjacent(node.shard).chain([node.shard]).flat_map(|shard| network.seats(shard));
            let known = near
                .filter_map(|seat| places.get(&seat))
                .map(|entry| &entry.addr)
                .chain(bootnodes.iter().map(|entry| &entry.addr));
            Arc::new(Names::new(known.chain(addresses.announced())))
        };
        names.clone().look_up().await;

        let is_loopback =
            |entry: &Multiaddr| names.of(entry).iter().any(|at| at.ip().is_loopback());
        let is_on_loopback = if node.is_follower() {
            // A follower announces no address, so decide by its peers. If it has bootnodes, one
            // bootnode with a loopback address is enough. If it has none, all entries of the
            // address book must have loopback addresses.
            //
            // So a follower with neither bootnodes nor an address book counts as on loopback too.
            // This is harmless, because the node then uses only stored address records, which were
            // checked when they arrived.
            (bootnodes.is_empty() && places.values().all(|entry| is_loopback(&entry.addr)))
                || bootnodes.iter().any(|entry| is_loopback(&entry.addr))
        } else {
            addresses.reachable_at(&addresses.listen).iter().any(is_loopback)
        };
        let allows_loopback =
            is_on_loopback || places.values().any(|entry| is_loopback(&entry.addr));
        KnownPeers { places, bootnodes, names, is_on_loopback, allows_loopback }
    }
}

fn network_view(
    genesis: Genesis,
    genesis_hash: Digest,
    network: Network,
    operators: BTreeMap<NodeId, String>,
    peers: &KnownPeers,
    clock: Clock,
) -> Arc<NetworkView> {
    let network = Arc::new(network);
    let peer_book =
        Arc::new(PeerBook::new(peers.places.iter().map(|(node, entry)| (*node, entry.peer))));
    let listed = peers.places.iter().map(|(node, entry)| (*node, entry.peer_addr())).collect();
    let roster = Roster::new(&network);
    let records =
        Records::new(genesis_hash, network.clone(), peers.is_on_loopback).sharing(roster.clone());
    Arc::new(NetworkView {
        about: About { operators, addresses: listed, ..About::default() },
        proof_key: Default::default(),
        genesis: Arc::new(genesis),
        genesis_hash,
        network,
        peer_book,
        records: Arc::new(records),
        roster,
        clock,
    })
}

/// Opens or creates the store and recovers the replica from it. Then deletes the file with which
/// `smt-node init --first-start` has permitted a new store, so that the permission cannot be used
/// again after a store is lost.
async fn open_store(replica: StartReplica, state: &Path) -> anyhow::Result<Opened> {
    // A store's two write buffers each take a quarter of the cache, so together at most half.
    let context = StoreContext::new(replica.caches.store, replica.caches.store);
    let opened = tokio::task::spawn_blocking(move || start::open(replica, &context))
        .await?
        .map_err(with_advice)?;
    first_start::use_up(state)
        .with_context(|| format!("cannot delete {}", state.join(first_start::FILE).display()))?;
    // Remove half-written files of a crashed run. We hold the store's lock, so nobody is writing.
    if let Err(error) = durable::sweep(state) {
        tracing::warn!(%error, "cannot remove temporary files from {}", state.display());
    }
    Ok(opened)
}

/// Adds an explanation if the store belongs to another node, because the store's own error names
/// its owner only in hex.
fn with_advice(error: StartError) -> anyhow::Error {
    let is_foreign = matches!(error, StartError::Store { source: StoreError::Identity { .. }, .. });
    let error = anyhow::Error::new(error);
    if !is_foreign {
        return error;
    }
    error.context(
        "the state directory is in use for another network, shard or seat: give this node its own \
         with --state",
    )
}

/// Sets up the node's faucet. It pays with `own_key` from `--faucet-key` if there is one, and
/// otherwise with `development_key` from the replica's key file. Without either, the node can only
/// refer clients to another faucet.
fn open_faucet(
    settings: &RunSettings,
    own_key: Option<SecretKey>,
    development_key: Option<SecretKey>,
    genesis: &Genesis,
    state: &Path,
) -> anyhow::Result<Faucet> {
    Ok(match (own_key, development_key) {
        (Some(key), _) => {
            let allowance = faucet::allowance(settings, &genesis.limits);
            Faucet::Paying(Box::new(Purse::open(key, allowance, state)?))
        }
        (None, Some(key)) => Faucet::Paying(Box::new(Purse::development(key, genesis))),
        (None, None) => Faucet::None { url: settings.faucet_url.as_ref().map(ToString::to_string) },
    })
}

/// Writes a new token for the operator's commands to the state directory, and makes the endpoint
/// accept it. The caller must hold the store's lock, so that no running node's token is replaced.
fn add_admin_token(listener: Listener, state: &Path) -> anyhow::Result<Listener> {
    let admin = Admin::create(state, format!("http://{}", listener.local_addr()))?;
    Ok(listener.with_admin(admin))
}

/// Returns how much history the node keeps. Warns if there is no limit on a network with prices,
/// because strangers can use such a network and could fill the disk.
fn choose_retention(settings: &RunSettings, genesis: &Genesis) -> Retention {
    let keeps_everything = (settings.retain_epochs, settings.retain_bytes) == (0, 0);
    if genesis.limits.prices.is_some() && keeps_everything {
        tracing::warn!(
            "this node keeps its whole history, so strangers can fill its disk; set \
             --retain-bytes, with --archive if it should keep old payments"
        );
    }
    Retention { epochs: settings.retain_epochs, bytes: settings.retain_bytes }
}

/// Announces the node's address and starts the discovery task. Returns the task, and the first
/// address at which peers reach the node. Fails if a follower knows no replica to connect to.
fn start_discovery(
    member: &Member,
    node: NodeId,
    secrets: ReplicaSecrets,
    view: &Arc<NetworkView>,
    peers: KnownPeers,
    addresses: &Addresses,
    state: PathBuf,
) -> anyhow::Result<(DiscoveryTask, PeerAddr)> {
    let KnownPeers { places, bootnodes, names, is_on_loopback, .. } = peers;
    let swarm = member.replica().swarm().clone();
    // Load the address records of earlier runs. The result counts the invalid ones.
    match view.records.load(&state) {
        Ok(0) => {}
        Ok(bad) => tracing::warn!(bad, "ignoring invalid address records"),
        Err(error) => tracing::warn!(%error, "cannot read address records; asking other replicas"),
    }
    // Ask the swarm for the listen address, because the system may have chosen the port.
    let reachable = addresses.reachable_at(swarm.listen_addr());
    let first = reachable.first().cloned().context("the swarm listens at no address")?;
    let peer = swarm.local_peer();
    let announce = announcer(node, peer, reachable, secrets, view.clone(), names.clone());
    announce();

    let partners = BTreeSet::from_iter(if node.is_follower() {
        follower_partners(node, &view.network, peer)
    } else {
        view.network.partners(node)
    });
    let listed = partners.iter().filter_map(|other| places.get(other)).map(Place::peer_addr);
    let fixed: Vec<PeerAddr> = listed.chain(bootnodes.iter().cloned()).collect();
    let has_stored_partner = partners.iter().any(|other| view.records.of(*other).is_some());
    let knows_no_peer = fixed.is_empty() && !has_stored_partner;
    ensure!(
        !(node.is_follower() && knows_no_peer),
        "a follower must know a replica: add --bootnode or --address-book"
    );
    let has_remote_peer =
        fixed.iter().any(|entry| names.of(&entry.addr).iter().any(|at| !at.ip().is_loopback()));
    for warning in connection_warnings(is_on_loopback, has_remote_peer, knows_no_peer) {
        tracing::warn!("{warning}");
    }
    if node.is_follower() && view.genesis.is_closed() {
        output::say(&admission::reminder(peer));
    }

    let replica = member.replica().clone();
    let discovery = Discovery {
        node,
        swarm,
        view: view.clone(),
        dir: state,
        fixed,
        names,
        bootnodes: bootnodes.iter().map(|entry| entry.peer).collect(),
        partners,
        announce,
        contacts: member.replica().contacts(),
        // Called if a peer proves that it holds this replica's consensus key. `step_back` stops
        // this replica's voting until it restarts.
        doubled: Box::new(move || {
            replica.step_back(
                "another running node uses this replica's consensus key: stop one of the two and \
                 restart the other",
            )
        }),
    };
    Ok((discovery.spawn(), PeerAddr { peer, addr: first }))
}

/// Returns a callback that signs and publishes this replica's address record. Each call uses the
/// current IP addresses of any host names in `reachable`. For a follower, the callback does
/// nothing.
fn announcer(
    node: NodeId,
    peer: PeerId,
    reachable: Vec<Multiaddr>,
    secrets: ReplicaSecrets,
    view: Arc<NetworkView>,
    names: Arc<Names>,
) -> Box<dyn Fn() + Send + Sync> {
    Box::new(move || {
        let resolved: Vec<SocketAddr> =
            reachable.iter().flat_map(|entry| names.of(entry)).collect();
        // The list is empty while the replica's host name does not resolve.
        if !node.is_follower() && !resolved.is_empty() {
            // The time in milliseconds numbers the record, so that it supersedes earlier ones.
            view.records.announce(node, peer, &resolved, view.clock.now() / 1_000, &secrets);
        }
    })
}

/// Returns the replicas that a follower connects to: all replicas of its own shard, and half of the
/// replicas of each other shard in its [`district`]. The follower's peer id selects the half, so
/// that followers spread over the replicas.
fn follower_partners(node: NodeId, network: &Network, peer: PeerId) -> Vec<NodeId> {
    let offset = peer.to_bytes().last().copied().unwrap_or_default();
    let chosen_seats = |shard| {
        let seats: Vec<NodeId> = network.seats(shard).collect();
        let count = if shard == node.shard { seats.len() } else { seats.len().div_ceil(2) };
        seats.into_iter().cycle().skip(offset.into()).take(count)
    };
    district(node.shard).shards(network.level).flat_map(chosen_seats).collect()
}

/// Returns warnings about settings that may keep replicas from connecting to each other.
///
/// `has_remote_peer` means that a configured peer is on another machine. `knows_no_peer` means that
/// no peer is configured, and none is known from an earlier run.
fn connection_warnings(
    is_on_loopback: bool,
    has_remote_peer: bool,
    knows_no_peer: bool,
) -> Vec<&'static str> {
    let alone = knows_no_peer.then_some(
        "neither --address-book nor --bootnode is given: this replica waits for others to connect",
    );
    let hidden = (is_on_loopback && has_remote_peer).then_some(
        "this replica announces a loopback address, which other machines cannot reach: set \
         --listen or --announce",
    );
    alone.into_iter().chain(hidden).collect()
}

/// Reports that the node is ready, with one line for people on standard error and the line
/// `ready {…}` for programs on standard output.
fn report_ready(
    node: NodeId,
    rpc: SocketAddr,
    peer: &PeerAddr,
    genesis_hash: Digest,
    started: Instant,
) {
    let rpc = format!("http://{rpc}");
    let peer = peer.to_string();
    let ms = started.elapsed().as_millis();
    let kind = if node.is_follower() { "" } else { "replica " };
    output::say(&format!(
        "smt-node: {kind}{node} serves {rpc}, peers at {peer}, genesis {genesis_hash}, {ms} ms \
         after start"
    ));
    let line = json!({
        "rpc": rpc,
        "peer": peer,
        "shard": node.shard.to_string(),
        "replica": node.replica.0,
        "genesis": genesis_hash.to_hex(),
    });
    // Print from another thread and ignore errors. Standard output may be the log's pipe, and the
    // node must neither block on it nor exit if it is closed.
    std::thread::spawn(move || drop(output::print(&format!("ready {line}"))));
}
