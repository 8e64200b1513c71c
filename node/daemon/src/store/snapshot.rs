//! Writes a shard's state at one cut to a file, and creates a new node's store from such a file.
//!
//! An export reads either from running replicas, by state sync, or from the store of a stopped
//! node.

use crate::run::replica_files::ReplicaFiles;
use crate::run::settings::bootnode;
use anyhow::{Context, bail, ensure};
use smt_base::clock::Clock;
use smt_base::output::say;
use smt_base::process;
use smt_consensus::{Ledger as _, Roster, channels, stored};
use smt_gossip::{Multiaddr, PeerAddr, SwarmConfig, SwarmHandle, keypair_from_seed};
use smt_ledger::snapshot::{Coverage, Outbox};
use smt_replica::caches::{CACHE_MIB, CacheSizes};
use smt_replica::disk_space::DISK_RESERVE_MIB;
use smt_replica::peers::{self, Authenticator, Names, PeerBook};
use smt_replica::start::{self, StartReplica};
use smt_replica::sync::file::{Part, Writer};
use smt_replica::sync::search::{Search, Step};
use smt_replica::sync::state::ShardState;
use smt_replica::{first_start, hand_overs};
use smt_server::member::params;
use smt_store::disk::Disk;
use smt_store::{Durability, Store, StoreContext};
use smt_types::{Epoch, RealChecker, Succession};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How long to wait for the replicas given with --from to answer.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);

/// The size of a store's block cache and write buffers, in bytes.
const CACHE_BYTES: usize = 64 << 20;

/// A snapshot to write.
#[derive(Debug)]
pub struct Export {
    /// The file to create.
    pub file: PathBuf,
    /// The network's genesis file.
    pub genesis: PathBuf,
    /// The shard, unless `keys` determines it.
    pub shard: Option<String>,
    /// The addresses of running replicas to read from, if there is no `state`.
    pub from: Vec<String>,
    /// A directory with an identity that the replicas of a closed network admit.
    pub identity: Option<PathBuf>,
    /// The state directory of a stopped node to read from.
    pub state: Option<PathBuf>,
    /// The key file of that node, unless it is a follower.
    pub keys: Option<PathBuf>,
}

/// A store to create from a snapshot.
#[derive(Debug)]
pub struct Import {
    /// The snapshot.
    pub file: PathBuf,
    /// The network's genesis file.
    pub genesis: PathBuf,
    /// A state directory that has no store yet.
    pub state: PathBuf,
    /// The key file of the replica that will use the store.
    pub keys: Option<PathBuf>,
    /// The shard, if a follower will use the store.
    pub follow: Option<String>,
}

/// Reads the files of the replica with the key file `keys`, or of a follower of `shard` if there is
/// no key file.
fn read_node_files(
    genesis: &Path,
    keys: Option<&Path>,
    shard: Option<&str>,
    state: &Path,
) -> anyhow::Result<ReplicaFiles> {
    Ok(match keys {
        Some(keys) => ReplicaFiles::read(genesis, None, keys, state)?,
        None => ReplicaFiles::follow(genesis, None, shard.unwrap_or_default(), state)?,
    })
}

impl Export {
    /// Writes the snapshot, and returns a summary line.
    pub fn run(&self) -> anyhow::Result<String> {
        ensure!(
            fs::symlink_metadata(&self.file).is_err(),
            "{} already exists and is not overwritten",
            self.file.display()
        );
        let mut part = self.file.clone().into_os_string();
        part.push(".part");
        let part = PathBuf::from(part);
        let state = self.state.clone().or(self.identity.clone()).unwrap_or_default();
        let files =
            read_node_files(&self.genesis, self.keys.as_deref(), self.shard.as_deref(), &state)?;
        let (shard, epoch, accounts) = match &self.state {
            Some(_) => export_from_store(files, &state, &part)?,
            None => process::block_on(None, self.fetch(files, &part))?,
        };
        fs::rename(&part, &self.file).with_context(|| format!("naming {}", self.file.display()))?;
        let (bytes, file) = (fs::metadata(&self.file)?.len(), self.file.display());
        Ok(format!("shard {shard}, epoch {epoch}: {accounts} accounts, {bytes} bytes in {file}"))
    }

    /// Fetches a snapshot from running replicas into the file `part`. Returns its shard, epoch and
    /// number of accounts.
    async fn fetch(
        &self,
        files: ReplicaFiles,
        part: &Path,
    ) -> anyhow::Result<(String, u64, usize)> {
        let ReplicaFiles { genesis, network, genesis_hash, node, secrets, .. } = files;
        ensure!(
            !genesis.is_closed() || self.identity.is_some(),
            "this network is closed, so its replicas serve only admitted peers: add --identity DIR"
        );
        let (network, peer_book) = (Arc::new(network), Arc::new(PeerBook::default()));
        let signer = Box::new(secrets.clone());
        let read = |text: &String| {
            bootnode(text)
                .with_context(|| format!("--from {text}: expected /ip4/ADDRESS/tcp/PORT/p2p/PEER"))
        };
        let from: Vec<PeerAddr> = self.from.iter().map(read).collect::<Result<_, _>>()?;
        let roster = Roster::new(&network);
        let authenticator =
            Authenticator::new(node, signer, genesis_hash, network.clone(), peer_book.clone());
        // Admit the peers of `--from` even with keys that are not known yet, so that we can request
        // hand-overs from them.
        let authenticator = authenticator
            .sharing(roster.clone())
            .trusting(from.iter().map(|entry| entry.peer).collect());
        let keypair =
            keypair_from_seed(&mut secrets.identity_seed()).context("making an identity")?;
        let tag = peers::tag(network.id, genesis_hash);
        let mut config = SwarmConfig::loopback(keypair, tag, Arc::new(authenticator), &[]);
        // This process is in no committee, so it can only send requests.
        config.ask_only = true;
        let (swarm, mut events) = peers::spawn_swarm(config).await?;
        let names = Arc::new(Names::new(from.iter().map(|entry| &entry.addr)));
        names.clone().look_up().await;
        for entry in &from {
            swarm.set_peer(entry.peer, names.multiaddrs(&entry.addr));
        }
        // Drain the events, which would block the swarm otherwise.
        tokio::spawn(async move { while events.recv().await.is_some() {} });
        let is_shard_connected = || {
            swarm
                .connected()
                .iter()
                .filter_map(|peer| peer_book.node(peer))
                .any(|at| at.shard == node.shard)
        };
        let started = Instant::now();
        while !(learn_committees(&swarm, &peer_book, &roster).await && is_shard_connected()) {
            ensure!(
                started.elapsed() < CONNECT_TIMEOUT,
                "no replica of shard {} answers at {}",
                node.shard,
                self.from.join(", ")
            );
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        let search = Search {
            node,
            swarm: swarm.clone(),
            peer_book: peer_book.clone(),
            roster,
            is_for_seat: false,
        };
        let report = |step| match step {
            // This only announces that a fetch will begin.
            Step::Needed => {}
            Step::Progress(progress) => say(&progress.to_string()),
            Step::Credits(shard, missing) => {
                say(&format!("{missing} credits to shard {shard} are left"))
            }
        };
        // Accept any cut after genesis, even if a node could catch up cut by cut instead.
        let found = search.run(Epoch(0), None, part, &report).await?;
        swarm.shutdown().await;
        let Some(state) = found else { bail!("the shard has no certified cut yet") };
        Ok((node.shard.to_string(), state.epoch.0, state.accounts))
    }
}

/// Requests hand-overs from the connected peers, to learn the current committees. Returns `true` if
/// at least one peer is connected and none had a new hand-over.
async fn learn_committees(swarm: &SwarmHandle, peer_book: &PeerBook, roster: &Roster) -> bool {
    // `roster.ask()` builds a request that names the newest known committees, so it changes
    // whenever the roster learns a hand-over.
    let (known, peers) = (roster.ask(), swarm.connected());
    for peer in peers.iter().copied() {
        for hand_over in hand_overs::ask(swarm, peer, roster.ask()).await.unwrap_or_default() {
            // An invalid hand-over leaves the roster unchanged, so the error can be ignored.
            drop(roster.take(&hand_over, &smt_types::RealChecker));
        }
        if peer_book.node(&peer).is_none() {
            // This peer's key matched no known replica. Disconnect the peer, so that the next
            // handshake checks its key against the updated committees.
            swarm.hang_up(peer);
        }
    }
    !peers.is_empty() && roster.ask() == known
}

/// Writes a snapshot from the store of a stopped node into the file `part`. Returns its shard,
/// epoch and number of accounts.
fn export_from_store(
    files: ReplicaFiles,
    state: &Path,
    part: &Path,
) -> anyhow::Result<(String, u64, usize)> {
    ensure!(Store::exists(state), "there is no store in {}", state.display());
    let ReplicaFiles { genesis, genesis_hash, network, node, secrets, .. } = files;
    let network = Arc::new(network);
    let committee =
        network.committee(node.shard).cloned().context("the genesis has no such shard")?;
    // The replica is only opened and never started, so its network settings are placeholders.
    let replica = StartReplica {
        node,
        secrets,
        next_secrets: None,
        roster: Roster::new(&network),
        bootnodes: Vec::new(),
        admitted: Vec::new(),
        dir: state.to_owned(),
        genesis_dir: PathBuf::new(),
        is_first_start: first_start::is_permitted(state),
        network,
        params: params(genesis.epoch_ms),
        genesis: Arc::new(genesis),
        genesis_hash,
        listen: Multiaddr::empty(),
        loopback: false,
        peer_book: Arc::new(PeerBook::default()),
        clock: Clock::start(),
        disk_reserve_mib: DISK_RESERVE_MIB,
        caches: CacheSizes::new(CACHE_MIB, node.shard),
        wire_version_max: peers::PROTOCOL_VERSION,
        archive: None,
    };
    let opened = start::open(replica, &StoreContext::new(CACHE_BYTES, CACHE_BYTES / 2));
    let (mut replica, disk) =
        opened.context("to export from a running node, use --from")?.into_parts();
    // Pin the state of the newest cut, so that it can be read in chunks.
    replica.ledger_mut().hold();
    let (shard, epoch) = (node.shard, replica.decided());
    let signed = stored::HEADERS.get(&disk, (shard, epoch)).zip(stored::decision(&disk, epoch));
    disk.store().check_reads()?;
    let (header, decision) = signed.with_context(|| {
        format!(
            "the store has no certified header for its newest cut (epoch {}): run the node for a \
             few seconds, then try again",
            epoch.0
        )
    })?;
    let ledger = replica.ledger();
    let manifest = ledger.held().context("no cut is held")?.manifest(header, decision);
    let hand_overs = stored::hand_overs(&disk, shard)
        .into_iter()
        .filter(|hand_over| hand_over.header.epoch <= epoch);
    let succession = Succession::restore(committee, hand_overs);
    let mut output = Writer::begin(part, succession.hand_overs(), &manifest)?;
    let mut coverage = Coverage::new(manifest);
    while let Some((tree, path)) = coverage.first_missing() {
        let chunk = ledger.held_chunk(tree, &path).context("a held cut lacks a chunk")?;
        coverage.take(&chunk, Some((tree, path)))?;
        output.append(&Part::Chunk(chunk))?;
    }
    // For each channel, write the credits that its destination is not known to have consumed.
    for link in coverage.manifest().opening.channels.0.iter().filter(|link| link.sent.count > 0) {
        // This is our newest header that proves the outbox's end to its destination.
        let shown_by = channels::own_header_for(&disk, shard, link.peer);
        let outbox =
            Outbox { destination: link.peer, consumed: replica.consumed_by(link.peer), shown_by };
        let mut backlog = outbox.verify(coverage.manifest(), &succession, &RealChecker)?;
        output.append(&Part::Outbox(Box::new(outbox)))?;
        while let missing = backlog.missing()
            && !missing.is_empty()
        {
            let stretch =
                stored::stretch(&disk, stored::OUTBOX, link.peer, missing.start, missing.end);
            let Some(stretch) = stretch.filter(|stretch| backlog.take(stretch).is_ok()) else {
                say(&format!(
                    "the store lacks the credits {missing:?} to shard {}, so they are left out",
                    link.peer
                ));
                break;
            };
            output.append(&Part::Parcels(stretch))?;
        }
    }
    disk.store().check_reads()?;
    output.finish()?;
    Ok((shard.to_string(), epoch.0, ledger.account_count()))
}

impl Import {
    /// Creates the store, and returns a summary line.
    pub fn run(&self) -> anyhow::Result<String> {
        let state = &self.state;
        ensure!(
            !Store::exists(state),
            "{} already has a store, which is not overwritten",
            state.display()
        );
        let files =
            read_node_files(&self.genesis, self.keys.as_deref(), self.follow.as_deref(), state)?;
        let ReplicaFiles { network, genesis_hash, node, .. } = files;
        let snapshot = ShardState::read(&self.file, &network, &RealChecker)?;
        let found = snapshot.ledger.shard();
        ensure!(
            found == node.shard,
            "{} is a snapshot of shard {found}, but {node} belongs to another shard",
            self.file.display()
        );
        let context = StoreContext::new(CACHE_BYTES, CACHE_BYTES / 2);
        Store::create(state, &context, &start::identity(genesis_hash, node), |store| {
            // Write the accounts, objects and unconsumed credits. The callback never cancels that
            // work.
            snapshot.store_bulk(&store, &|| true)?;
            let mut disk = Disk::new(store);
            // One last commit activates that state, and adds its header, decision, outboxes and
            // hand-overs. `Epoch(0)` means that the store has had no cut so far.
            disk.push(snapshot.ledger.replacing());
            disk.push(snapshot.writes(node.replica, Epoch(0)));
            anyhow::Ok(disk.commit(Durability::Synced)?)
        })?;
        let (epoch, accounts) = (snapshot.ledger.epoch().0, snapshot.ledger.account_count());
        Ok(format!(
            "{node} continues from epoch {epoch} with {accounts} accounts, in {}",
            state.display()
        ))
    }
}
