//! The command line of `smt-node run`.

use clap::Args;
use figment::value::Value;
use smt_base::config::{ConfigError, Layered};
use smt_daemon::run::RunSettings;
use smt_daemon::run::supervise::run_observed;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

/// Run one replica of a network, or a follower of one shard.
///
/// A replica finds the others through --address-book, or through any running replica given with
/// --bootnode. Replicas sign their addresses and pass them on. --listen and --announce set this
/// replica's address. If `smt-node init` has created an identity in the state directory, the node
/// uses it instead of the one in the key file.
///
/// A replica whose keys are in the genesis refuses to start without its store. Before its very
/// first start, run `smt-node init --first-start --state DIR`.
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
/// SMT_RPC_BATCH_CALLS_MAX, … `smt-node config --origin` with the same flags shows each value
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
    /// Always keep room for the follower with this peer id, so that strangers cannot crowd it out.
    /// A closed network serves only such followers, and they can read everything. May be repeated.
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
    /// Remember N request ids, which take about 70 bytes each. Older ids are refused as too old
    /// [default: 100000000]
    #[arg(long, value_name = "N")]
    retain_ids: Option<u64>,
    /// Keep the shard's whole history in this directory, as files that anybody can copy and verify.
    /// The node deletes an epoch from its store only after archiving it, and fetches the epochs
    /// that it has missed.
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
    /// Use N MiB of memory for all caches together: earlier cuts, the store, and the answers of
    /// getters [default: 432]
    #[arg(long, value_name = "N")]
    cache_mib: Option<u32>,
    /// Use no wire version newer than N. During an upgrade, set it to the previous release's
    /// version, so that you can still roll back [default: 2]
    #[arg(long, value_name = "N")]
    wire_version_max: Option<u16>,
    /// Directory with the network's proving keys. With it, a second process proves the network's
    /// state. One prover is enough for a network.
    #[arg(long, value_name = "DIR")]
    circuits: Option<PathBuf>,
    /// Serve a faucet with this key, made by `smt-node faucet --new`. Without --keys and --follow,
    /// the node follows the shard of the faucet's account. Use a key on one node only.
    #[arg(long, value_name = "FILE")]
    faucet_key: Option<PathBuf>,
    /// The amount that the faucet pays if a client does not ask for a specific one [default: the
    /// deposit for 200 units of storage]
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
    /// Loads the settings from all sources. `log` is the value of the global flag --log.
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
            ("--retain-ids", "retain_ids", self.retain_ids.map(Value::from)),
            ("--archive", "archive", path(&self.archive)),
            ("--archive-url", "archive_urls", texts(&self.archive_urls)),
            ("--disk-reserve-mib", "disk_reserve_mib", self.disk_reserve_mib.map(Value::from)),
            ("--cache-mib", "cache_mib", self.cache_mib.map(Value::from)),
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

    /// Runs the node until it is interrupted.
    ///
    /// # Errors
    /// Anything that prevents the start, or a store that fails later.
    pub fn run(self, layered: &Layered<RunSettings>) -> anyhow::Result<ExitCode> {
        run_observed(layered.settings(), &mut |_| {})
    }
}
