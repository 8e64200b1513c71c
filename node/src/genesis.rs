//! The command line of `smt-node genesis`.

use anyhow::{Context, bail, ensure};
use clap::Args;
use smt_base::durable;
use smt_base::host::is_place;
use smt_genesis::address_book::{AddressBook, Place};
use smt_genesis::limits::{Bounds, Wanted, explain, explain_bounds};
use smt_genesis::plan::{DEVELOPMENT_NUMBERS, LOAD_ACCOUNTS_MAX, Made, Origin, Plan};
use smt_genesis::shape::check_size;
use smt_genesis::{FEES_DIR, GENESIS_FILE, KEYS_DIR, KeyFile, LIGHT_KEY_FILE, NETWORK_FILE};
use smt_types::address::Hrp;
use smt_types::genesis::VERIFYING_KEY_BYTES;
use smt_types::{Address, Amount, Canonical, NetworkId, Purpose, Rules};
use std::collections::BTreeMap;
use std::fs;
use std::io::{IsTerminal, Write};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Interval between progress reports on a terminal, and elsewhere, where each report adds a line.
const PROGRESS: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(5)];

/// Create a network of separate processes: a genesis file, an address book and one key file per replica.
///
/// With --seed it is a development network: INSECURE, because anybody can derive all keys from the seed. Each replica
/// has a faucet account, and --accounts adds accounts for load tests. Without --seed, keys are random, and --account
/// distributes the money. Such a network has public limits: payments cost a fee, and storage locks a deposit. Existing files are never overwritten.
#[derive(Debug, Args)]
pub struct GenesisCommand {
    /// Directory for the new files: genesis.bin, network.toml, keys/SHARD-REPLICA.key, with prices the keys of the
    /// fee accounts fees/SHARD.key and, if the network has its own key for state proofs, light.key.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Number of shards: 1, 3, 9 or 27.
    #[arg(long, value_name = "N", default_value_t = 3)]
    shards: u16,
    /// Replicas per shard. 3 tolerate one crash (2 must sign), 9 tolerate two Byzantine replicas (7 must sign), 27
    /// tolerate eight (19 must sign).
    #[arg(long, value_name = "N", default_value_t = 3)]
    replicas: u8,
    /// Create a development network and derive all keys from this number. INSECURE: anybody can do the same.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Length of an epoch, 100 to 60000 milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 1000)]
    epoch_ms: u32,
    /// Number of accounts per shard for load tests, derived from --seed; at most 1000000.
    #[arg(long, value_name = "N", default_value_t = 0)]
    accounts: u32,
    /// Balance of each of these accounts, in base units.
    #[arg(long, value_name = "B", default_value_t = 1_000_000_000)]
    balance: u64,
    /// Give this account a balance in base units. May be repeated. Without --seed, take the address from `wallet list --main`.
    #[arg(long = "account", value_name = "ADDRESS=AMOUNT")]
    named: Vec<String>,
    /// The network's number, 1 to 2147483647; random by default. Not with --seed.
    #[arg(long, value_name = "N", conflicts_with = "seed")]
    network_id: Option<u32>,
    /// The key for proofs of the network's state: NAME.vk of `smt-node zk import`, from a ceremony. Without it, only
    /// development networks have proofs.
    #[arg(long, value_name = "FILE", conflicts_with = "seed")]
    verifying_key: Option<PathBuf>,
    /// Create a network without shared objects.
    #[arg(long)]
    payments_only: bool,
    /// Give the network the limits and prices of a public one. This is the default without --seed.
    #[arg(long)]
    public_limits: bool,
    /// Charge nothing, which is safe only among people who trust each other. This is the default with --seed.
    #[arg(long, conflicts_with = "public_limits")]
    free: bool,
    /// The fee of each payment, in base units [default: a hundredth of --unit-price]
    #[arg(long, value_name = "B")]
    fee: Option<u64>,
    /// The deposit for 64 KiB of storage in an empty shard, in base units [default: so high that the whole supply cannot
    /// buy all units of a shard; with --seed at most 2000000]
    #[arg(long, value_name = "B")]
    unit_price: Option<u64>,
    /// Units of 64 KiB that each shard has for programs and objects. Replicas keep them in memory [default: 32768]
    #[arg(long, value_name = "N")]
    units: Option<u32>,
    /// Fuel that the objects of a shard may use in a second [default: 100000000; five times as much without prices]
    #[arg(long, value_name = "N")]
    fuel_per_second: Option<u64>,
    /// Bytes that they may store in a second [default: 4194304; five times as much without prices]
    #[arg(long, value_name = "N")]
    bytes_per_second: Option<u64>,
    /// Address or host name of all replicas, or a list with one for each, shard by shard. A replica with a host name
    /// listens on all addresses of its machine.
    #[arg(long, value_name = "HOST,…", value_delimiter = ',', default_value = "127.0.0.1")]
    host: Vec<String>,
    /// Port of the first replica. Each replica takes two ports: one for peers and the next one for JSON-RPC.
    #[arg(long, value_name = "P", default_value_t = 9400)]
    base_port: u16,
}

impl GenesisCommand {
    /// Creates the network and writes its files.
    ///
    /// # Errors
    /// Invalid flags, and files that exist or cannot be written.
    pub fn run(&self) -> anyhow::Result<()> {
        let started = Instant::now();
        let plan = self.plan()?;
        let nodes = plan.nodes();
        let ports = usize::from(self.base_port).saturating_add(nodes.len().saturating_mul(2));
        ensure!(
            self.base_port > 0 && ports <= 65_536,
            "--base-port {}: {} replicas need two ports each, between 1 and 65535",
            self.base_port,
            nodes.len()
        );
        ensure!(
            [1, nodes.len()].contains(&self.host.len()),
            "--host: {} addresses given; give one for all or one for each of the {} replicas",
            self.host.len(),
            nodes.len()
        );
        let [genesis_file, network_file, keys] = [GENESIS_FILE, NETWORK_FILE, KEYS_DIR].map(|name| self.out.join(name));
        let [light_key, fees] = [LIGHT_KEY_FILE, FEES_DIR].map(|name| self.out.join(name));
        for path in [&genesis_file, &network_file, &light_key, &keys, &fees] {
            ensure!(fs::symlink_metadata(path).is_err(), "{} already exists and is not overwritten", path.display());
        }
        let made = plan.make(progress(started))?;
        let book = self.book(&made)?;
        durable::make_dir(&keys).with_context(|| format!("making {}", keys.display()))?;
        for (node, member) in &made.members {
            let file = KeyFile {
                joins: None,
                node: *node,
                development: made.genesis.is_development(),
                seeds: member.seeds.clone(),
                faucet: member.faucet.clone(),
            };
            file.create(&keys.join(KeyFile::name(*node)))?;
        }
        made.write_fee_keys(&fees).with_context(|| format!("writing the keys in {}", fees.display()))?;
        if let Purpose::Proven(key) = &made.genesis.purpose {
            publish(&light_key, key.as_slice())?;
        }
        publish(&genesis_file, &made.genesis.to_bytes())?;
        publish(&network_file, book.to_toml().as_bytes())?;
        self.print(&made, started)
    }

    fn plan(&self) -> anyhow::Result<Plan> {
        if let Err(broken) = check_size(self.shards, self.replicas, self.epoch_ms) {
            bail!("--{} {}: {}", broken.key.replace('_', "-"), broken.value, broken.rule);
        }
        ensure!(
            self.accounts <= LOAD_ACCOUNTS_MAX,
            "--accounts {}: at most {LOAD_ACCOUNTS_MAX} per shard",
            self.accounts
        );
        let origin = match self.seed {
            Some(seed) => Origin::Seed { seed, accounts: self.accounts, balance: Amount(self.balance) },
            None => {
                let verifying_key = self.verifying_key.as_deref().map(read_key).transpose()?;
                ensure!(
                    self.accounts == 0,
                    "--accounts needs --seed; without a seed, add each account with --account ADDRESS=AMOUNT"
                );
                Origin::System { network: NetworkId(self.number()?), verifying_key }
            }
        };
        let wanted = if self.seed.is_some() { Hrp::Dev } else { Hrp::Main };
        let mut named = BTreeMap::new();
        for text in &self.named {
            let (address, amount) = named_account(text, wanted).with_context(|| format!("--account {text}"))?;
            ensure!(named.insert(address, amount).is_none(), "--account {text}: this account is given twice");
        }
        // Floating-point numbers have been compared on x86-64 processors alone: not for money yet.
        let rules = match self.seed {
            _ if self.payments_only => Rules::PAYMENTS,
            Some(_) => Rules::FLOATS,
            None => Rules::OBJECTS,
        };
        let limits = self.limits()?;
        Ok(Plan { shards: self.shards, replicas: self.replicas, epoch_ms: self.epoch_ms, named, origin, rules, limits })
    }

    fn limits(&self) -> anyhow::Result<Wanted> {
        let GenesisCommand { fuel_per_second, bytes_per_second, fee, unit_price, units: units_max, .. } = *self;
        let is_public = self.public_limits || (self.seed.is_none() && !self.free);
        ensure!(
            is_public || (fee, unit_price, units_max) == (None, None, None),
            "--fee, --unit-price and --units are for a network with prices: use --public-limits"
        );
        Ok(Wanted { is_public, fuel_per_second, bytes_per_second, fee, unit_price, units_max })
    }

    fn number(&self) -> anyhow::Result<u32> {
        let allowed = 1..DEVELOPMENT_NUMBERS;
        if let Some(number) = self.network_id {
            ensure!(
                allowed.contains(&number),
                "--network-id {number}: must be between 1 and {}",
                DEVELOPMENT_NUMBERS.saturating_sub(1)
            );
            return Ok(number);
        }
        let mut bytes = [0u8; 4];
        getrandom::fill(&mut bytes)
            .map_err(|error| anyhow::anyhow!("cannot get random bytes from the system: {error}"))?;
        Ok(smt_types::NetworkKind::Value.number_from(u32::from_le_bytes(bytes)).0)
    }

    fn book(&self, made: &Made) -> anyhow::Result<AddressBook> {
        let mut places = BTreeMap::new();
        let mut port = self.base_port;
        for ((node, member), host) in made.members.iter().zip(self.host.iter().cycle()) {
            let secrets = smt_genesis::keys::ReplicaSecrets::new(&member.seeds);
            let peer = secrets.peer_id().with_context(|| format!("making the identity of replica {node}"))?;
            let ip = host.parse::<IpAddr>().ok();
            let text = match ip {
                Some(IpAddr::V4(ip)) => format!("/ip4/{ip}/tcp/{port}"),
                Some(IpAddr::V6(ip)) => format!("/ip6/{ip}/tcp/{port}"),
                None => format!("/dns/{host}/tcp/{port}"),
            };
            let addr = Some(text).filter(|text| is_place(text)).and_then(|text| text.parse().ok());
            let addr = addr.with_context(|| format!("--host {host}: this is neither an IP address nor a host name"))?;
            let rpc = SocketAddr::new(ip.unwrap_or(Ipv4Addr::UNSPECIFIED.into()), port.saturating_add(1));
            places.insert(*node, Place { peer, addr, rpc });
            port = port.saturating_add(2);
        }
        Ok(AddressBook { genesis_hash: made.genesis_hash, development: made.genesis.is_development(), places })
    }

    fn print(&self, made: &Made, started: Instant) -> anyhow::Result<()> {
        let Made { genesis, genesis_hash, members, fee_seeds } = made;
        let dir = self.out.display();
        let first = members.keys().next().map(|node| KeyFile::name(*node)).unwrap_or_default();
        let insecure = if genesis.is_development() {
            "\nINSECURE: anybody can derive all keys from the seed. For development only.\n"
        } else {
            ""
        };
        let supply = genesis.supply().unwrap_or(Amount::ZERO);
        let mut bounds = explain(&genesis.limits, supply) + &explain_bounds(genesis);
        if !fee_seeds.is_empty() {
            bounds += &format!(
                "\nThe keys of the fee accounts are in {dir}/{FEES_DIR}, not encrypted. No replica needs them. Move each into a wallet:\n  \
                 smt-node wallet import --key-file {dir}/{FEES_DIR}/SHARD.key\n"
            );
        }
        let retain =
            Bounds::of(genesis).map(|bounds| format!(" --retain-bytes {}", bounds.retention())).unwrap_or_default();
        let text = format!(
            "genesis  {genesis_hash}\nnetwork  {}\nreplicas {} in {} shards, epochs of {} ms\naccounts {}, {} base units in all\n\
             made in  {} ms\n\nlimits\n{bounds}{insecure}\nstart each replica with its own key file and state directory:\n  \
             smt-node run --genesis {dir}/{GENESIS_FILE} --address-book {dir}/{NETWORK_FILE} --keys {dir}/{KEYS_DIR}/{first} --state STATE{retain}\n",
            genesis.network,
            members.len(),
            self.shards,
            genesis.epoch_ms,
            genesis.accounts.len(),
            supply,
            started.elapsed().as_millis(),
        );
        let mut out = std::io::stdout().lock();
        out.write_all(text.as_bytes()).and_then(|()| out.flush()).context("writing to standard output")
    }
}

/// `ADDRESS=AMOUNT`
fn named_account(text: &str, wanted: Hrp) -> anyhow::Result<(Address, Amount)> {
    let (address, amount) = text.split_once('=').context("expected ADDRESS=AMOUNT")?;
    let (hrp, address) = Address::parse(address)?;
    let flag = if wanted == Hrp::Main { " --main" } else { "" };
    ensure!(
        hrp == wanted,
        "addresses of this network begin with \"{}1\", not \"{}1\". `smt-node wallet list{flag}` shows your keys in that form",
        wanted.as_str(),
        hrp.as_str()
    );
    let amount = amount.parse().context("the amount must be a whole number of base units")?;
    Ok((address, Amount(amount)))
}

fn read_key(file: &Path) -> anyhow::Result<Box<[u8; VERIFYING_KEY_BYTES]>> {
    let bytes = durable::read(file, VERIFYING_KEY_BYTES).with_context(|| format!("reading {}", file.display()))?;
    let key = bytes.try_into().map_err(|bytes: Vec<u8>| bytes.len());
    let key = key.map_err(|got| {
        anyhow::anyhow!("{} has {got} bytes instead of {VERIFYING_KEY_BYTES}: it is no verifying key", file.display())
    })?;
    Ok(Box::new(key))
}

/// Writes a new file that everybody can read.
fn publish(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let written =
        durable::create(path, bytes).and_then(|()| fs::set_permissions(path, fs::Permissions::from_mode(0o644)));
    written.with_context(|| format!("writing {}", path.display()))
}

/// Reports progress with the load accounts on standard error: on a terminal, one line that changes.
fn progress(started: Instant) -> impl FnMut(u64, u64) {
    let terminal = std::io::stderr().is_terminal();
    let [short, long] = PROGRESS;
    let every = if terminal { short } else { long };
    let mut reported = started;
    move |done, total| {
        let last = done >= total && reported > started;
        if reported.elapsed() < every && !last {
            return;
        }
        reported = Instant::now();
        let line = format!("load accounts: {done} of {total}, {} s", started.elapsed().as_secs());
        if terminal {
            eprint!("\r{line}{}", if last { "\n" } else { "" });
        } else {
            eprintln!("{line}");
        }
    }
}
