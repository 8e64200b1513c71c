//! The command line of `smt-node run`.

use super::replica_files::{ReplicaFiles, read_genesis};
use super::settings::{RunSettings, bootnode};
use super::{admission, faucet};
use crate::prove::child;
use smt_base::clock::{self, Clock};
use smt_base::config::{ConfigError, Layered};
use smt_base::durable;
use smt_base::host::{multiaddr, socket_addr};
use smt_base::process::{self, Interrupts};
use smt_consensus::prune::Retention;
use smt_genesis::address_book::Place;
use smt_replica::first_start;
use smt_replica::peers::{About, Discovery, Names, NetworkView, PeerBook, Records};
use smt_replica::start::{self, StartError, StartReplica};
use smt_server::member::{Front, Member, params};

use anyhow::{Context, bail, ensure};
use clap::Args;
use figment::value::Value;
use serde_json::json;
use smt_api::admin::Admin;
use smt_base::output;
use smt_consensus::topology::{adjacent, district};
use smt_consensus::{Network, Params, Roster};
use smt_gossip::{Multiaddr, PeerAddr, PeerId};
use smt_replica::seat::Approvals;
use smt_server::faucet::{Faucet, Purse};
use smt_server::http::server;
use smt_store::{Store, StoreContext, StoreError};
use smt_types::Genesis;
use smt_types::message::NodeId;
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;

/// Address to listen on if neither the settings nor the address book have one.
const LISTEN_DEFAULT: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9400);
/// Address for clients, likewise.
pub(crate) const RPC_DEFAULT: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9401);

/// Block cache and write buffers of the store, bytes. Unflushed writes fill at most half of it.
const CACHE_BYTES: usize = 128 << 20;
/// Limit for unflushed writes, bytes.
const WRITE_BUFFER_BYTES: usize = 128 << 20;

/// Interval between checks that the replica still runs, in which role, and whether the system clock
/// was set back.
const LOOK: Duration = Duration::from_millis(200);

/// Run one replica of a network, or a follower of one shard.
///
/// A replica finds the others through --address-book, or through any running replica given with
/// --bootnode. Replicas sign their addresses and pass them on. --listen and --announce set this
/// replica's address. If `smt-node init` has created an identity in the state directory, it
/// replaces that of the key file.
///
/// A replica with keys of the genesis refuses to start without its store. Before its very first
/// start, run `smt-node init --first-start --state DIR`.
///
/// A follower (--follow) needs no key file. It fetches the shard's state from replicas, checks each
/// cut, answers queries, serves proofs and forwards payments. It does not vote.
///
/// When the JSON-RPC endpoint is ready, one line `ready {"rpc":…,"peer":…}` appears on standard
/// output. Ctrl-C or SIGTERM stops the node within five seconds. The exit code is 1 if it stops by
/// itself.
///
/// Settings come from defaults, the file of --config, environment variables and flags; later ones
/// win. In the file, keys are the flags' names with underscores; --rpc is `rpc_addr`, and the
/// endpoint's limits are in the table `rpc`. Environment variables are SMT_GENESIS, SMT_RPC_ADDR,
/// SMT_RPC_BATCH_CALLS_MAX, … `smt-node config show --origin` with the same flags shows each value
/// and its source.
#[derive(Debug, Args)]
pub struct RunCommand {
    /// Read settings from this TOML file.
    #[arg(long, value_name = "FILE", env = "SMT_CONFIG")]
    config: Option<PathBuf>,
    /// The network's genesis file.
    #[arg(long, value_name = "FILE")]
    genesis: Option<PathBuf>,
    /// The network's address book. Not needed with --bootnode.
    #[arg(long, value_name = "FILE")]
    address_book: Option<PathBuf>,
    /// Address of a running replica, through which the others are found:
    /// /ip4/ADDRESS/tcp/PORT/p2p/PEER or /dns4/NAME/tcp/PORT/p2p/PEER. May be repeated.
    #[arg(long = "bootnode", value_name = "MULTIADDR")]
    bootnodes: Vec<String>,
    /// On a closed network: serve the node with this peer id although it has no seat, such as a
    /// follower. It can then read everything. May be repeated.
    #[arg(long, value_name = "PEER")]
    admit: Vec<String>,
    /// Address that peers reach this replica at, if it differs from --listen. May be repeated.
    #[arg(long, value_name = "MULTIADDR")]
    announce: Vec<String>,
    /// This replica's key file.
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// New keys for this replica's seat, made by `smt-node seat request`. The node changes to them
    /// when the committee has approved them.
    #[arg(long, value_name = "FILE")]
    next_keys: Option<PathBuf>,
    /// Follow this shard (0.2.1, or root) without keys and without voting: answer queries, serve
    /// proofs and forward payments.
    #[arg(long, value_name = "SHARD")]
    follow: Option<String>,
    /// State directory. It belongs to one replica of one network.
    #[arg(long, value_name = "DIR")]
    state: Option<PathBuf>,
    /// Address for JSON-RPC clients. Port 0 lets the system choose [default: from the address book,
    /// or 127.0.0.1:9401]
    #[arg(long, value_name = "ADDRESS:PORT")]
    rpc: Option<SocketAddr>,
    /// Address for peers [default: from the address book, or /ip4/127.0.0.1/tcp/9400; a free port
    /// for a follower]
    #[arg(long, value_name = "MULTIADDR")]
    listen: Option<String>,
    /// Delete payments older than N epochs; at least 64. 0 keeps all. Balances, proofs and votes do
    /// not need old payments [default: 0]
    #[arg(long, value_name = "N")]
    retain_epochs: Option<u64>,
    /// Keep about SIZE of history, such as 12GiB, but at least 64 epochs.
    /// 0 sets no limit [default: 0]
    #[arg(long, value_name = "SIZE", value_parser = smt_base::text::size)]
    retain_bytes: Option<u64>,
    /// Keep the shard's whole history in this directory, as files that anybody can copy and verify.
    /// The node deletes nothing from its store before it is in there, and fetches the epochs that
    /// it has missed.
    #[arg(long, value_name = "DIR")]
    archive: Option<PathBuf>,
    /// A published archive, from which the node fetches the epochs that its peers do not have. May
    /// be repeated.
    #[arg(long = "archive-url", value_name = "URL")]
    archive_urls: Vec<String>,
    /// Pause when less than N MiB of disk space is free. A paused replica does not vote, and soon
    /// refuses reads. It resumes when there is space [default: 1024]
    #[arg(long, value_name = "N")]
    disk_reserve_mib: Option<u32>,
    /// Use no wire version newer than N. During an upgrade, set it to that of the previous release,
    /// so that you can still roll back [default: 14]
    #[arg(long, value_name = "N")]
    wire_version_max: Option<u16>,
    /// Directory with the network's proving keys. With it, a second process proves the network's
    /// state. One prover is enough for a network.
    #[arg(long, value_name = "DIR")]
    circuits: Option<PathBuf>,
    /// Serve a faucet with this key, made by `smt-node faucet new`. Without --keys and --follow,
    /// the node follows the shard of the faucet's account. Use a key on one node only.
    #[arg(long, value_name = "FILE")]
    faucet_key: Option<PathBuf>,
    /// What the faucet pays a client that names no amount [default: the deposit for 200 units of
    /// storage]
    #[arg(long, value_name = "N")]
    faucet_amount: Option<u64>,
    /// The most that the faucet pays one client in a day [default: 10 times --faucet-amount]
    #[arg(long, value_name = "N")]
    faucet_client_daily: Option<u64>,
    /// The most that the faucet pays all clients in a day [default: 1000 times
    /// --faucet-client-daily]
    #[arg(long, value_name = "N")]
    faucet_daily: Option<u64>,
    /// The endpoint of the network's faucet, to which this node refers its clients.
    #[arg(long, value_name = "URL")]
    faucet_url: Option<String>,
}

impl RunCommand {
    /// The settings from all sources. `log` is the value of the global flag --log.
    ///
    /// # Errors
    /// [`ConfigError`].
    pub fn settings(&self, log: Option<&str>) -> Result<Layered<RunSettings>, ConfigError> {
        let path = |path: &Option<PathBuf>| {
            path.as_ref().map(|path| Value::from(path.to_string_lossy().into_owned()))
        };
        let texts = |texts: &Vec<String>| (!texts.is_empty()).then(|| Value::from(texts.clone()));
        let flags = [
            ("--genesis", "genesis", path(&self.genesis)),
            ("--address-book", "address_book", path(&self.address_book)),
            ("--keys", "keys", path(&self.keys)),
            ("--next-keys", "next_keys", path(&self.next_keys)),
            ("--follow", "follow", self.follow.clone().map(Value::from)),
            ("--bootnode", "bootnodes", texts(&self.bootnodes)),
            ("--admit", "admit", texts(&self.admit)),
            ("--announce", "announce", texts(&self.announce)),
            ("--state", "state", path(&self.state)),
            ("--rpc", "rpc_addr", self.rpc.map(|addr| Value::from(addr.to_string()))),
            ("--listen", "listen", self.listen.clone().map(Value::from)),
            ("--retain-epochs", "retain_epochs", self.retain_epochs.map(Value::from)),
            ("--retain-bytes", "retain_bytes", self.retain_bytes.map(Value::from)),
            ("--archive", "archive", path(&self.archive)),
            ("--archive-url", "archive_urls", texts(&self.archive_urls)),
            ("--disk-reserve-mib", "disk_reserve_mib", self.disk_reserve_mib.map(Value::from)),
            ("--wire-version-max", "wire_version_max", self.wire_version_max.map(Value::from)),
            ("--circuits", "circuits", path(&self.circuits)),
            ("--faucet-key", "faucet_key", path(&self.faucet_key)),
            ("--faucet-amount", "faucet_amount", self.faucet_amount.map(Value::from)),
            (
                "--faucet-client-daily",
                "faucet_client_daily",
                self.faucet_client_daily.map(Value::from),
            ),
            ("--faucet-daily", "faucet_daily", self.faucet_daily.map(Value::from)),
            ("--faucet-url", "faucet_url", self.faucet_url.clone().map(Value::from)),
            ("--log", "log", log.map(Value::from)),
        ];
        let given = flags.into_iter().filter_map(|(flag, key, value)| Some((flag, key, value?)));
        Layered::load(self.config.as_deref(), std::env::vars_os(), given.collect())
    }

    /// Runs until interrupted.
    ///
    /// # Errors
    /// Anything that prevents the start, or a store that fails later.
    pub fn run(self, layered: &Layered<RunSettings>) -> anyhow::Result<ExitCode> {
        run_observed(layered.settings(), &mut |_| {})
    }
}

/// Looks at the running node, several times a second.
type Observer<'a> = &'a mut dyn FnMut(&Member);

/// Runs a node until it is interrupted.
pub(crate) fn run_observed(
    settings: &RunSettings,
    observe: Observer<'_>,
) -> anyhow::Result<ExitCode> {
    let ended =
        process::block_on(Some(process::half_of_cores()), serve(settings, Instant::now(), observe));
    smt_server::http::end();
    ended
}

async fn serve(
    settings: &RunSettings,
    started: Instant,
    observe: Observer<'_>,
) -> anyhow::Result<ExitCode> {
    process::raise_open_files();
    let mut interrupts = Interrupts::of_service()?;
    let (mut settings, mut started, mut prover) = (settings.clone(), started, None);
    loop {
        let (member, discovery, genesis) = tokio::select! {
            running = start(&settings, started) => running?,
            // Nothing has been signed yet.
            () = interrupts.next() => return Ok(ExitCode::from(130)),
        };
        prover = prover.or_else(|| start_prover(&settings, &genesis, member.rpc()));
        let end = watch(&member, discovery, &mut interrupts, observe).await;
        if let End::NewRole | End::ClockSetBack = end {
            // Clients keep their endpoint, also if the system has chosen its port.
            (settings.rpc_addr, started) = (Some(member.rpc()), Instant::now());
            member.stop().await;
            if let End::ClockSetBack = end {
                clock::set_back();
            }
            continue;
        }
        if let Some(prover) = prover {
            prover.abort();
        }
        process::end(member.stop(), &mut interrupts).await;
        return match end {
            End::Failed(why) => bail!("{why}"),
            End::Interrupted | End::NewRole | End::ClockSetBack => Ok(ExitCode::SUCCESS),
        };
    }
}

fn start_prover(
    settings: &RunSettings,
    genesis: &Genesis,
    rpc: SocketAddr,
) -> Option<JoinHandle<()>> {
    // Without it, another node may prove.
    let circuits = settings.circuits.as_deref()?;
    match child::provable(genesis, Some(circuits)) {
        Ok(_) => Some(child::spawn(Some(circuits.to_owned()), format!("http://{rpc}"))),
        Err(why) => {
            tracing::warn!("this node makes no proofs: {why}");
            None
        }
    }
}

/// Why a member has to stop.
enum End {
    Interrupted,
    Failed(String),
    /// It has got its seat or lost it. Followers and replicas connect in different ways, so it
    /// starts anew.
    NewRole,
    /// The system clock was set back. A running replica's time cannot go back, so it starts anew.
    ClockSetBack,
}

/// Waits until the member has to stop, and ends its search for other replicas.
async fn watch(
    member: &Member,
    discovery: JoinHandle<Option<String>>,
    interrupts: &mut Interrupts,
    observe: Observer<'_>,
) -> End {
    let mut discovery = Some(discovery);
    let mut look = tokio::time::interval(LOOK);
    let end = loop {
        tokio::select! {
            () = interrupts.next() => break End::Interrupted,
            why = given_up(&mut discovery) => break End::Failed(why),
            _ = look.tick() => {
                let status = member.replica().status();
                if let Some(reason) = status.stopped {
                    break End::Failed(format!("replica {} has stopped: {reason}", member.replica().node()));
                }
                if status.has_new_role {
                    break End::NewRole;
                }
                if clock::is_far_ahead() {
                    break End::ClockSetBack;
                }
                observe(member);
            }
        }
    };
    if let Some(discovery) = &discovery {
        discovery.abort();
    }
    end
}

/// Ends with the reason if the search for other replicas fails for good. Cancel-safe.
async fn given_up(discovery: &mut Option<JoinHandle<Option<String>>>) -> String {
    if let Some(search) = discovery {
        let end = search.await;
        *discovery = None;
        match end {
            Ok(Some(why)) => return why,
            Ok(None) => {}
            // Existing connections stay, but replicas that move are no longer found.
            Err(error) => {
                tracing::error!(%error, "the search for other replicas has failed; restart the node")
            }
        }
    }
    std::future::pending().await
}

/// Addresses of this replica.
struct Addresses {
    listen: Multiaddr,
    /// Empty: the listen address, once the port is known.
    announce: Vec<Multiaddr>,
    rpc: SocketAddr,
}

impl Addresses {
    /// From the settings, else from the address book, else on this machine alone.
    fn of(
        settings: &RunSettings,
        entry: Option<&Place>,
        node: NodeId,
    ) -> anyhow::Result<Addresses> {
        let listen = match (&settings.listen, entry) {
            (Some(text), _) => socket_addr(text).with_context(|| format!("listen is {text:?}"))?,
            // A replica known by name, or by the address of a router in front of it, may have any
            // address: it listens on all.
            (None, Some(entry)) => {
                own(&entry.addr).or_else(|| everywhere(&entry.addr)).context("the address book")?
            }
            // Nobody connects to a follower.
            (None, None) if node.is_follower() => {
                SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0)
            }
            (None, None) => LISTEN_DEFAULT,
        };
        let mut announce: Vec<Multiaddr> =
            settings.announce.iter().filter_map(|text| text.parse().ok()).collect();
        // Without `listen`, the book is all that the operator has said. With it, the book only
        // fills in an unspecified address.
        let is_right = |entry: &&Place| {
            settings.listen.is_none()
                || (listen.ip().is_unspecified() && leads_to(&entry.addr, listen))
        };
        if let Some(entry) = entry.filter(is_right).filter(|_| announce.is_empty()) {
            if !leads_to(&entry.addr, listen) {
                tracing::warn!(
                    "announcing {} from the address book, which is no address of this machine. \
                     Set --announce if the replica has moved",
                    entry.addr
                );
            }
            announce.push(entry.addr.clone());
        }
        ensure!(
            node.is_follower() || !announce.is_empty() || !listen.ip().is_unspecified(),
            "listen is {}, which is no address that peers can reach: add --announce \
             /ip4/ADDRESS/tcp/PORT",
            multiaddr(listen)
        );
        let rpc = settings.rpc_addr.or(entry.map(|entry| entry.rpc)).unwrap_or(RPC_DEFAULT);
        Ok(Addresses { listen: multiaddr(listen), announce, rpc })
    }

    /// Addresses that peers reach the replica at when it listens at `listen`.
    fn found(&self, listen: &Multiaddr) -> Vec<Multiaddr> {
        if self.announce.is_empty() { vec![listen.clone()] } else { self.announce.clone() }
    }
}

/// The socket address, unless it is a name or no address of this machine.
fn own(entry: &Multiaddr) -> Option<SocketAddr> {
    socket_addr(&entry.to_string())
        .filter(|addr| std::net::TcpListener::bind((addr.ip(), 0)).is_ok())
}

/// Whether an entry of the address book can mean a replica that listens on this machine at this
/// port. A name may lead anywhere.
fn leads_to(entry: &Multiaddr, listen: SocketAddr) -> bool {
    let is_here = socket_addr(&entry.to_string()).is_none() || own(entry).is_some();
    is_here && everywhere(entry).is_some_and(|any| any.port() == listen.port())
}

/// All addresses of this machine, with this port.
fn everywhere(entry: &Multiaddr) -> Option<SocketAddr> {
    let port = entry.to_string().rsplit('/').next()?.parse().ok()?;
    let any = if entry.to_string().starts_with("/ip6/") {
        IpAddr::from([0u16; 8])
    } else {
        Ipv4Addr::UNSPECIFIED.into()
    };
    Some(SocketAddr::new(any, port))
}

/// A running node, its search for other replicas, and the genesis.
type Started = (Member, JoinHandle<Option<String>>, Arc<Genesis>);

/// Reads the files and starts the node.
async fn start(settings: &RunSettings, started: Instant) -> anyhow::Result<Started> {
    let genesis = required(&settings.genesis, "genesis")?.to_owned();
    let genesis_dir = genesis.with_file_name("");
    let faucet_key = settings.faucet_key.as_deref().map(crate::faucet::read_key).transpose()?;
    let follow = match (&settings.follow, &settings.keys, &faucet_key) {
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
    let bootnodes: Vec<PeerAddr> =
        settings.bootnodes.iter().filter_map(|text| bootnode(text)).collect();
    let clock = Clock::start();
    // Both block: they compute a hash for each account. Signals are still handled.
    let read = move || match follow {
        Some(shard) => ReplicaFiles::follow(&genesis, book.as_deref(), &shard, &dir),
        None => ReplicaFiles::read(&genesis, book.as_deref(), &keys, &dir),
    };
    let files = tokio::task::spawn_blocking(read).await??;
    let next_secrets =
        settings.next_keys.as_deref().map(|file| files.next_keys(file, &state)).transpose()?;
    let ReplicaFiles {
        genesis,
        genesis_hash,
        network,
        book,
        node,
        place,
        secrets,
        is_successor,
        faucet,
    } = files;
    admission::check(settings, &genesis, &state)?;
    if let Some(key) = &faucet_key {
        faucet::check(key.public().address(), &genesis, node.shard)?;
    }
    // New keys may run on another machine.
    let place = place.filter(|_| !is_successor || settings.listen.is_none());
    let addresses = Addresses::of(settings, place.as_ref(), node)?;
    let is_first_start = first_start::is_permitted(&state);
    // Later keys may be waiting for their seat. If they have it already, the core does not vote
    // from a new store.
    ensure!(
        is_first_start || node.is_follower() || is_successor || Store::exists(&state),
        "there is no store in {dir}, and replica {node} must not forget what it has signed. If it \
         has run before, mount its volume or correct --state. If its store is lost, give the seat \
         new keys with `smt-node seat request` (see \"A lost disk\" in the book). Only if these \
         keys have never run, permit their first start with `smt-node init --first-start --state \
         {dir}`",
        dir = std::path::absolute(&state).unwrap_or_else(|_| state.clone()).display()
    );
    // Bind the port first, so that a busy port is reported before a store is created.
    let listener = server::bind(addresses.rpc)?;
    let network = Arc::new(network);
    let holders = book.iter().flat_map(|book| &book.holders);
    let operators = holders.map(|(node, holder)| (*node, holder.operator.to_string())).collect();
    let book = book.map(|book| book.places).unwrap_or_default();
    let peer_book = Arc::new(PeerBook::new(book.iter().map(|(node, entry)| (*node, entry.peer))));
    let near = adjacent(node.shard).chain([node.shard]).flat_map(|shard| network.seats(shard));
    let known = near
        .filter_map(|seat| book.get(&seat))
        .map(|entry| &entry.addr)
        .chain(bootnodes.iter().map(|entry| &entry.addr));
    let names = Arc::new(Names::new(known.chain(&addresses.announce)));
    names.clone().look_up().await;
    let is_loopback = |entry: &Multiaddr| names.of(entry).iter().any(|at| at.ip().is_loopback());
    // A follower accepts loopback addresses if its bootnode has one, or its address book has no
    // others.
    let is_found_on_loopback = if node.is_follower() {
        // Without any address given, only stored records are used, which were checked on arrival.
        (bootnodes.is_empty() && book.values().all(|entry| is_loopback(&entry.addr)))
            || bootnodes.iter().any(|entry| is_loopback(&entry.addr))
    } else {
        addresses.found(&addresses.listen).iter().any(is_loopback)
    };
    let loopback = is_found_on_loopback || book.values().any(|entry| is_loopback(&entry.addr));
    let listed = book.iter().map(|(node, entry)| (*node, entry.peer_addr())).collect();
    let roster = Roster::new(&network);
    let view = Arc::new(NetworkView {
        about: About { operators, addresses: listed, ..About::default() },
        proof_key: Default::default(),
        genesis: Arc::new(genesis),
        genesis_hash,
        network: network.clone(),
        peer_book: peer_book.clone(),
        records: Arc::new(
            Records::new(genesis_hash, network.clone(), is_found_on_loopback)
                .sharing(roster.clone()),
        ),
        roster: roster.clone(),
        clock,
    });
    let replica = StartReplica {
        node,
        secrets,
        next_secrets,
        roster,
        bootnodes: bootnodes.iter().map(|entry| entry.peer).collect(),
        admitted: settings.admit.iter().filter_map(|text| text.parse().ok()).collect(),
        dir: state.clone(),
        genesis_dir,
        is_first_start,
        network: network.clone(),
        genesis: view.genesis.clone(),
        genesis_hash,
        params: Params {
            account_histories: settings.account_histories,
            ..params(view.genesis.epoch_ms)
        },
        listen: addresses.listen.clone(),
        loopback,
        peer_book,
        clock,
        disk_reserve_mib: settings.disk_reserve_mib,
        wire_version_max: settings.wire_version_max,
        archive: settings.archive(&state).map_err(|broken| anyhow::anyhow!(broken.rule))?,
    };
    let context = StoreContext::new(CACHE_BYTES, WRITE_BUFFER_BYTES);
    let opened = tokio::task::spawn_blocking(move || start::open(replica, &context))
        .await?
        .map_err(with_advice)?;
    first_start::use_up(&state)
        .with_context(|| format!("cannot delete {}", state.join(first_start::FILE).display()))?;
    let (node, secrets, candidate) = (opened.node(), opened.secrets().clone(), opened.candidate());
    // Remove half-written files of a crashed run. We hold the store's lock, so nobody is writing.
    if let Err(error) = durable::sweep(&state) {
        tracing::warn!(%error, "cannot remove temporary files from {}", state.display());
    }
    let faucet = match (faucet_key, faucet) {
        (Some(key), _) => Faucet::Paying(Box::new(Purse::open(
            key,
            faucet::allowance(settings, &view.genesis.limits),
            &state,
        )?)),
        (None, Some(key)) => Faucet::Paying(Box::new(Purse::development(key, &view.genesis))),
        (None, None) => Faucet::None { url: settings.faucet_url.clone() },
    };
    // We hold the store's lock, so no other running node's token is replaced.
    let admin = Admin::create(&state, format!("http://{}", listener.local_addr()))?;
    let listener = listener.with_admin(admin);
    let front = Front { listener, config: settings.rpc.clone(), faucet };
    let retention = Retention { epochs: settings.retain_epochs, bytes: settings.retain_bytes };
    if view.genesis.limits.prices.is_some()
        && (settings.retain_epochs, settings.retain_bytes) == (0, 0)
    {
        tracing::warn!(
            "this node keeps its whole history, so strangers can fill its disk; set \
             --retain-bytes, with --archive if it should keep old payments"
        );
    }
    let mut member = Member::start(opened, view.clone(), front, retention).await?;
    member.attend(Approvals::of(&state), candidate);
    let swarm = member.replica().swarm().clone();
    match view.records.load(&state) {
        Ok(0) => {}
        Ok(bad) => tracing::warn!(bad, "ignoring invalid address records"),
        Err(error) => tracing::warn!(%error, "cannot read address records; asking other replicas"),
    }
    // With the port that the system chose.
    let found = addresses.found(swarm.listen_addr());
    let first = found.first().cloned().context("the swarm listens at no address")?;
    let (of, peer, by_name) = (view.clone(), swarm.local_peer(), names.clone());
    let announce = Box::new(move || {
        let found: Vec<SocketAddr> = found.iter().flat_map(|entry| by_name.of(entry)).collect();
        // Without an address there is nothing to announce yet.
        if !node.is_follower() && !found.is_empty() {
            of.records.announce(node, peer, &found, of.clock.now() / 1_000, &secrets);
        }
    });
    announce();
    let partners = BTreeSet::from_iter(if node.is_follower() {
        hosts(node, &network, peer)
    } else {
        network.partners(node)
    });
    let known = partners.iter().filter_map(|other| book.get(other)).map(Place::peer_addr);
    let fixed: Vec<PeerAddr> = known.chain(bootnodes.iter().cloned()).collect();
    let is_kept = partners.iter().any(|other| view.records.of(*other).is_some());
    ensure!(
        !node.is_follower() || !fixed.is_empty() || is_kept,
        "a follower must know a replica: add --bootnode or --address-book"
    );
    let is_far =
        fixed.iter().any(|entry| names.of(&entry.addr).iter().any(|at| !at.ip().is_loopback()));
    for doubt in doubts(is_found_on_loopback, is_far, fixed.is_empty() && !is_kept) {
        tracing::warn!("{doubt}");
    }
    if node.is_follower() && view.genesis.is_closed() {
        output::say(&admission::reminder(peer));
    }
    let twin = member.replica().clone();
    let discovery = Discovery {
        node,
        swarm: swarm.clone(),
        view: view.clone(),
        dir: state,
        fixed,
        names,
        bootnodes: bootnodes.iter().map(|entry| entry.peer).collect(),
        partners,
        announce,
        contacts: member.replica().contacts(),
        doubled: Box::new(move || {
            twin.step_back(
                "another running node uses this replica's consensus key: stop one of the two and \
                 restart the other",
            )
        }),
    };
    let discovery = discovery.spawn();
    let rpc = format!("http://{}", member.rpc());
    let peer = PeerAddr { peer, addr: first }.to_string();
    // For people. Programs read the line on standard output. Standard error may be closed.
    let ms = started.elapsed().as_millis();
    let kind = if node.is_follower() { "" } else { "replica " };
    let said = format!(
        "smt-node: {kind}{node} serves {rpc}, peers at {peer}, genesis {genesis_hash}, {ms} ms \
         after start"
    );
    output::say(&said);
    let line = json!({
        "rpc": rpc,
        "peer": peer,
        "shard": node.shard.to_string(),
        "replica": node.replica.0,
        "genesis": genesis_hash.to_hex(),
    });
    // Standard output may be the log's pipe, so the node must neither wait for it nor end if it is
    // closed.
    std::thread::spawn(move || drop(output::print(&format!("ready {line}"))));
    Ok((member, discovery, view.genesis.clone()))
}

/// The store names its owner only in hex.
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

/// Warnings about settings that may keep replicas apart. `is_far`: a given peer is on another
/// machine. `is_alone`: no peer is given, and none is known from an earlier run.
fn doubts(is_found_on_loopback: bool, is_far: bool, is_alone: bool) -> Vec<&'static str> {
    let alone = is_alone.then_some(
        "neither --address-book nor --bootnode is given: this replica waits for others to connect",
    );
    let hidden = (is_found_on_loopback && is_far).then_some(
        "this replica announces a loopback address, which other machines cannot reach: set \
         --listen or --announce",
    );
    alone.into_iter().chain(hidden).collect()
}

/// Replicas that a follower connects to: all of its shard, and half of each other shard of its
/// district, chosen by its peer id.
fn hosts(node: NodeId, network: &Network, peer: PeerId) -> Vec<NodeId> {
    let lot = peer.to_bytes().last().copied().unwrap_or_default();
    let some = |shard| {
        let seats: Vec<NodeId> = network.seats(shard).collect();
        let count = if shard == node.shard { seats.len() } else { seats.len().div_ceil(2) };
        seats.into_iter().cycle().skip(lot.into()).take(count)
    };
    district(node.shard).shards(network.level).flat_map(some).collect()
}

fn required<'a>(path: &'a Option<PathBuf>, key: &str) -> anyhow::Result<&'a Path> {
    let upper = key.to_uppercase();
    path.as_deref().with_context(|| {
        format!("{key} is not set: use --{key}, SMT_{upper} or {key} in the file of --config")
    })
}
