//! The command line of `smt-node dev`, which starts a development network of some [`Shape`] in this
//! process, and runs it until it is interrupted.

use smt_base::config::Settings as _;
use smt_base::config::{ConfigError, Layered};
use smt_base::process::{self, Interrupts};
use smt_consensus::prune::Retention;
use smt_daemon::dev::network::{DevNetwork, DevOptions};
use smt_daemon::dev::origin;
use smt_daemon::dev::proofs::Proofs;
use smt_daemon::dev::settings::DevSettings;
use smt_daemon::dev::state::StateDir;
use smt_genesis::limits::explain;
use smt_genesis::shape::{ACCOUNT_AMOUNT, Shape};

use anyhow::Context;
use clap::Args;
use figment::value::Value;
use serde_json::json;
use smt_base::output::{print, say};
use smt_server::http::pages::WALLET_HOST;
use smt_types::address::Hrp;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// How long the network may take to become ready.
const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// Run a whole network in one process, for development: shards, replicas, JSON-RPC endpoints and a
/// faucet.
///
/// INSECURE: anybody can derive all keys. The funded ones are called dev0 to dev9.
///
/// Settings come from defaults, the file of --config, environment variables and flags; later ones
/// win. In the file, keys are the flags' names with underscores, and the endpoints' limits are in
/// the table `rpc`. Environment variables are SMT_SHARDS, SMT_EPOCH_MS, SMT_RPC_BATCH_CALLS_MAX, …
/// --print-config shows each value and its source.
#[derive(Debug, Args)]
pub struct DevCommand {
    /// Read settings from this TOML file.
    #[arg(long, value_name = "FILE", env = "SMT_CONFIG")]
    config: Option<PathBuf>,
    /// Print all settings with their sources, in the format of --config, and exit.
    #[arg(long)]
    print_config: bool,
    /// Number of shards: 1, 3, 9, 27 or 81. 81 shards need 7 GB of memory and idle cores [default:
    /// 3]
    #[arg(long, value_name = "N")]
    shards: Option<u16>,
    /// Replicas per shard: 3, 4, 9 or 27. Three survive one crash but no dishonest replica. Four
    /// survive one replica that crashes or lies, nine survive two, and 27 survive eight [default:
    /// 3]
    #[arg(long, value_name = "N")]
    replicas: Option<u8>,
    /// Seed of all keys but dev0 to dev9. The network's number is random [default: 1]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Keep the network's state in this directory and continue from it at the next start. Without
    /// it, state is temporary.
    #[arg(long, value_name = "DIR")]
    state: Option<PathBuf>,
    /// Delete the network in --state and create a new one.
    #[arg(long)]
    fresh: bool,
    /// Start from a copy of another network, given as its exports (`smt-node genesis export`) or as
    /// directories that hold them. The copy has that network's accounts, objects and prices, and
    /// the same number of shards unless --shards asks for more. It gets a new shielded pool.
    #[arg(long, value_name = "PATH", num_args = 1..)]
    from: Vec<PathBuf>,
    /// Length of an epoch, 100 to 60000 milliseconds. 0 chooses one second, or longer if this
    /// machine needs more time for this many replicas [default: 0]
    #[arg(long, value_name = "MS")]
    epoch_ms: Option<u32>,
    /// Number of funded accounts per shard for load tests, derived from the seed [default: 0]
    #[arg(long, value_name = "N")]
    accounts: Option<u32>,
    /// Balance of each of these accounts, in base units [default: 1000000000]
    #[arg(long, value_name = "B")]
    balance: Option<u64>,
    /// Behave like a public network: payments cost a fee, calls cost gas, storage locks a deposit,
    /// and objects get a fifth of the fuel and bytes per second [default: false]
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true
    )]
    public_limits: Option<bool>,
    /// Run a closed network: only an object's owner sees its state, log and events [default: false]
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true
    )]
    closed: Option<bool>,
    /// The name and decimals with which the explorer shows money, such as GOLD:6 [default: plain
    /// base units]
    #[arg(long, value_name = "NAME:DECIMALS")]
    currency: Option<smt_types::Currency>,
    /// Address that the endpoints listen on; 0.0.0.0 for all, as in a container. Anybody who can
    /// reach it controls the network, so expose it only to machines you trust [default: 127.0.0.1]
    #[arg(long, value_name = "ADDRESS")]
    host: Option<IpAddr>,
    /// Port of the first JSON-RPC endpoint; each replica has one. 0 lets the system choose
    /// [default: 9100]
    #[arg(long, value_name = "PORT")]
    rpc_port: Option<u16>,
    /// Fail when a port is in use, instead of taking the next free one [default: false]
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true
    )]
    exact_ports: Option<bool>,
    /// Delete payments older than N epochs; at least 64. 0 keeps all [default: 0]
    #[arg(long, value_name = "N")]
    retain_epochs: Option<u64>,
    /// Keep about SIZE of history, such as 12GiB, but at least 64 epochs.
    /// 0 sets no limit [default: 0]
    #[arg(long, value_name = "SIZE", value_parser = smt_base::text::size)]
    retain_bytes: Option<u64>,
    /// Keep the history of all shards in this directory, for `smt-node archive`
    #[arg(long, value_name = "DIR")]
    archive: Option<PathBuf>,
    /// Stop accepting payments when less than N MiB of disk space is free [default: 1024]
    #[arg(long, value_name = "N")]
    disk_reserve_mib: Option<u32>,
    /// Prove the network's state in a second process, which has the lowest priority and needs some
    /// gigabytes of memory [default: true]
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true
    )]
    prove: Option<bool>,
    /// Directory for the prover's keys. Compiled circuits in it take precedence over the installed
    /// ones. If a circuit is in neither place, proving starts once it appears in this directory
    /// [default: $XDG_CACHE_HOME/smt-node]
    #[arg(long, value_name = "DIR")]
    circuits: Option<PathBuf>,
    /// Print nothing but one JSON line on standard output, when the network is ready for payments.
    /// It lists all endpoints, and the funded keys with their secrets.
    #[arg(long)]
    json: bool,
    /// Stop when standard input is closed, so that the network ends with the process that has
    /// started it.
    #[arg(long, hide = true)]
    child: bool,
}

impl DevCommand {
    /// Loads the settings from all sources. `log` is the value of the global flag --log.
    ///
    /// # Errors
    /// [`ConfigError`].
    pub fn settings(&self, log: Option<&str>) -> Result<Layered<DevSettings>, ConfigError> {
        let path = |path: &PathBuf| Value::from(path.to_string_lossy().into_owned());
        let flags = [
            ("--shards", "shards", self.shards.map(Value::from)),
            ("--replicas", "replicas", self.replicas.map(Value::from)),
            ("--seed", "seed", self.seed.map(Value::from)),
            ("--state", "state", self.state.as_ref().map(path)),
            ("--epoch-ms", "epoch_ms", self.epoch_ms.map(Value::from)),
            ("--accounts", "accounts", self.accounts.map(Value::from)),
            ("--balance", "balance", self.balance.map(Value::from)),
            ("--public-limits", "public_limits", self.public_limits.map(Value::from)),
            ("--closed", "closed", self.closed.map(Value::from)),
            ("--currency", "currency", self.currency.map(|currency| currency.to_string().into())),
            ("--host", "host", self.host.map(|host| Value::from(host.to_string()))),
            ("--rpc-port", "rpc_port", self.rpc_port.map(Value::from)),
            ("--exact-ports", "exact_ports", self.exact_ports.map(Value::from)),
            ("--retain-epochs", "retain_epochs", self.retain_epochs.map(Value::from)),
            (
                "--archive",
                "archive",
                self.archive.as_ref().map(|dir| Value::from(dir.to_string_lossy().into_owned())),
            ),
            ("--retain-bytes", "retain_bytes", self.retain_bytes.map(Value::from)),
            ("--disk-reserve-mib", "disk_reserve_mib", self.disk_reserve_mib.map(Value::from)),
            ("--prove", "prove", self.prove.map(Value::from)),
            ("--circuits", "circuits", self.circuits.as_ref().map(path)),
            ("--log", "log", log.map(Value::from)),
        ];
        let given = flags.into_iter().filter_map(|(flag, key, value)| Some((flag, key, value?)));
        Layered::load(self.config.as_deref(), std::env::vars_os(), given.collect())
    }

    /// Runs the network until it is interrupted. With `--print-config`, only prints the settings.
    ///
    /// # Errors
    /// Anything that prevents the start, or a store that fails later.
    pub fn run(self, layered: &Layered<DevSettings>) -> anyhow::Result<ExitCode> {
        let started = Instant::now();
        if self.print_config {
            print(&layered.print(true)).context("writing to standard output")?;
            return Ok(ExitCode::SUCCESS);
        }
        let settings = layered.settings();
        anyhow::ensure!(
            !self.fresh || settings.state.is_some(),
            "--fresh needs --state: it deletes the network in that directory"
        );
        // `None` gives the runtime one thread for each core.
        let ended = process::block_on(None, self.serve(layered, started));
        // Shut the endpoints' runtime down, so that nothing reads from RocksDB during the exit.
        smt_server::http::end();
        ended
    }

    /// Creates or resumes the network, waits until it is ready, starts the prover, and prints the
    /// endpoints. `started` is when the command began, for reporting the startup time.
    async fn serve(
        self,
        layered: &Layered<DevSettings>,
        started: Instant,
    ) -> anyhow::Result<ExitCode> {
        let settings = layered.settings();
        let DevSettings {
            shards,
            replicas,
            seed,
            host,
            rpc_port,
            exact_ports,
            accounts,
            public_limits,
            closed,
            currency,
            ..
        } = *settings;
        let epoch_ms = settings.epoch_ms();
        let balance = if accounts > 0 { settings.balance } else { 0 };
        let nonce = getrandom::u32()
            .map_err(|error| anyhow::anyhow!("cannot get random bytes from the system: {error}"))?;
        let shape = Shape {
            shards,
            replicas,
            seed,
            epoch_ms,
            accounts,
            balance,
            // The nonce tells apart networks with the same flags. 0 is for reproducible networks.
            nonce: nonce.max(1),
            public_limits,
            closed,
            currency,
        };
        // With `--from`, compute the final state of the network to copy. The copy's number of
        // shards may differ from the settings, so check them again.
        let original = origin::last_cut(&self.from)?;
        if let Some(cut) = &original {
            let list = crate::genesis::words::not_carried(cut).unwrap_or_default();
            smt_base::output::say(&(list + &crate::genesis::words::restart(cut)));
        }
        let asked_shards = (layered.origin("shards") != "default").then_some(shards);
        let shape = original
            .as_ref()
            .map_or(shape, |cut| origin::shape_of_copy(shape, asked_shards, cut.old_genesis()));
        DevSettings { shards: shape.shards, ..settings.clone() }
            .check()
            .map_err(|broken| anyhow::anyhow!(broken.rule))?;
        process::raise_open_files();
        // If the epoch length is chosen automatically (0), an existing network keeps its own.
        let state = StateDir::prepare(
            settings.state.as_deref(),
            &shape,
            settings.epoch_ms == 0,
            self.fresh,
        )?;
        let genesis = origin::prepare(&state, original.as_ref())?;
        drop(original);
        let DevSettings { retain_epochs, retain_bytes, disk_reserve_mib, .. } = *settings;
        let retention = Retention { epochs: retain_epochs, bytes: retain_bytes };
        let rpc = settings.rpc.clone();
        let archive = settings.archive.clone();
        let options = DevOptions {
            host,
            rpc_port,
            next_port: !exact_ports,
            rpc,
            retention,
            archive,
            disk_reserve_mib,
        };
        let mut interrupts = Interrupts::new()?;
        if self.child {
            std::thread::spawn(stop_with_parent);
        }
        let mut network = tokio::select! {
            network = DevNetwork::start(genesis, options, state) => network?,
            // 130 is the conventional exit code after Ctrl-C.
            () = interrupts.next() => return Ok(ExitCode::from(130)),
        };
        let timeout = READY_TIMEOUT.max(Duration::from_secs(network.endpoints().len() as u64));
        let ended = tokio::select! {
            ready = network.wait_ready(timeout) => ready.err().map(Err),
            () = interrupts.next() => Some(Ok(ExitCode::SUCCESS)),
        };
        if let Some(ended) = ended {
            // The stores have to be closed before the process exits, even after an error.
            // `process::end` runs that shutdown with a time limit, and aborts on another signal.
            process::end(network.stop(), &mut interrupts).await;
            return Ok(ended?);
        }
        let endpoint = network
            .endpoints()
            .first()
            .map(|(_, addr)| url(*addr))
            .context("no replica has started")?;
        let mut proofs = Proofs::start(&network, settings, &endpoint);
        for note in notes(&network, settings) {
            say(&note);
        }
        if self.json {
            print_json(&network, &proofs)?
        } else {
            print_human(&network, settings, &endpoint, started, &proofs)?
        }
        let mut poll = tokio::time::interval(Duration::from_millis(500));
        let failure = loop {
            tokio::select! {
                () = interrupts.next() => break None,
                _ = poll.tick() => {
                    if let Some((node, reason)) = network.failure() {
                        break Some(anyhow::anyhow!("replica {node} has stopped: {reason}"));
                    }
                    if let Err(error) = network.follow_clock().await {
                        break Some(
                            anyhow::Error::new(error)
                                .context("cannot restart after the system clock was set back")
                        );
                    }
                    if proofs.can_start() {
                        proofs = Proofs::start(&network, settings, &endpoint);
                        say(&format!("proofs   {proofs}"));
                    }
                }
            }
        };
        drop(proofs);
        if let Some(failure) = failure {
            process::end(network.stop(), &mut interrupts).await;
            return Err(failure);
        }
        if !self.json {
            say("stopping (a second Ctrl-C aborts)");
        }
        process::end(network.stop(), &mut interrupts).await;
        Ok(ExitCode::SUCCESS)
    }
}

/// Waits until standard input is closed, and then stops the network as SIGTERM does.
fn stop_with_parent() {
    // Both end of file and a read error mean that the parent is gone.
    drop(std::io::copy(&mut std::io::stdin(), &mut std::io::sink()));
    rustix::process::kill_process(rustix::process::getpid(), rustix::process::Signal::TERM).ok();
}

/// Returns an endpoint's URL for clients on this machine, with loopback in place of a wildcard
/// address.
fn url(addr: SocketAddr) -> String {
    let ip = match addr.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    format!("http://{}", SocketAddr::new(ip, addr.port()))
}

fn notes(network: &DevNetwork, settings: &DevSettings) -> Vec<String> {
    let endpoints = network.endpoints();
    let Some((_, first)) = endpoints.first() else { return Vec::new() };
    let wanted = settings.rpc_port;
    let is_moved = wanted != 0 && first.port() != wanted;
    let moved = is_moved.then(|| {
        format!(
            "note: port {wanted} is in use, perhaps by another network. This network starts at \
             port {}. Use --rpc {} with other commands",
            first.port(),
            url(*first)
        )
    });
    let open = (!settings.host.is_loopback()).then(|| {
        format!(
            "warning: anybody who can reach {} controls this network: its keys are public, the \
             faucet pays everybody, and nothing is encrypted. Clients that come by a host name \
             need it in SMT_RPC_ALLOWED_HOSTS",
            settings.host
        )
    });
    let epoch_ms = network.shape().epoch_ms;
    let is_slow = settings.epoch_ms == 0 && epoch_ms > 1000;
    let slow = is_slow.then(|| {
        format!(
            "note: epochs of {epoch_ms} ms, so that this machine keeps up with so many replicas. \
             --epoch-ms changes that"
        )
    });
    let unoptimised = (env!("BUILD_PROFILE") != "release").then(|| {
        "note: this is a development build, which is several times slower than a release. To \
         measure or to put load on it, use `./scripts/run --release` or `cargo run --release -- \
         dev`"
            .to_owned()
    });
    moved.into_iter().chain(open).chain(slow).chain(unoptimised).collect()
}

fn print_json(network: &DevNetwork, proofs: &Proofs) -> anyhow::Result<()> {
    let rpc: Vec<_> = network
        .endpoints()
        .iter()
        .map(|(node, addr)| {
            json!({
                "shard": node.shard.to_string(),
                "replica": node.replica.0,
                "url": url(*addr)
            })
        })
        .collect();
    let keys: Vec<_> = network
        .shape()
        .accounts()
        .iter()
        .map(|account| {
            json!({
                "address": account.key.public().address().to_bech32(Hrp::Dev),
                "seed": hex::encode(account.seed),
                "shard": account.shard.to_string(),
                "balance": ACCOUNT_AMOUNT.to_string(),
            })
        })
        .collect();
    let line = json!({
        "network": network.genesis().network.0,
        "genesis": network.genesis_hash().to_hex(),
        "resumed": network.state().is_resumed(),
        "state": network.state().path(),
        "rpc": rpc,
        "keys": keys,
        "circuit": proofs.circuit(),
    });
    print(&line.to_string()).context("writing to standard output")
}

/// Prints the startup banner. Its commands name the endpoint `url`, so that they work whichever
/// network is the wallet's default.
fn print_human(
    network: &DevNetwork,
    settings: &DevSettings,
    url: &str,
    started: Instant,
    proofs: &Proofs,
) -> anyhow::Result<()> {
    let (shape, genesis, hash) = (network.shape(), network.genesis(), network.genesis_hash());
    let resumed = if network.state().is_resumed() { "resumed" } else { "new" };
    let mut lines = vec![
        format!("\nsmt-node dev: {shape} ({resumed})"),
        format!("genesis  {hash}"),
        format!("network  {}", genesis.network),
        format!("state    {}", network.state().path().display()),
        format!("proofs   {proofs}"),
        format!("rpc      {url}, which serves all shards"),
        format!(
            "keys     dev0 to dev9, which start with {ACCOUNT_AMOUNT} each. Anybody can sign \
             with them\n"
        ),
    ];
    if shape.public_limits {
        lines.push(format!("limits\n{}", explain(&genesis.limits, genesis.supply()?)));
    }
    lines.push(format!("in your browser: {url}"));
    if settings.rpc.local_pages {
        let port = url.rsplit(':').next().unwrap_or_default();
        lines.push(format!("web wallet:      http://{WALLET_HOST}:{port}"));
    }
    lines.push(format!(
        "to pay:\n  smt-node wallet send --from dev0 --to dev1 --amount 250 --rpc {url}"
    ));
    // A closed network admits no foreign follower.
    if !shape.closed {
        lines.push(format!(
            "to join with a node of your own:\n  smt-node join {url} --genesis-hash {hash}"
        ));
    }
    let took_ms = started.elapsed().as_millis();
    lines.push(format!("\ntakes payments, {took_ms} ms after start. Ctrl-C stops.\n"));
    print(&lines.join("\n")).context("writing to standard output")
}
