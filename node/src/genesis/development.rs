//! `smt-node genesis --seed`: writes the files of a development network whose replicas run as
//! separate processes. All keys are derived from the seed.

use super::{print, publish, words};
use anyhow::{Context, bail, ensure};
use clap::Args;
use smt_base::durable;
use smt_base::output::{overwrite, say};
use smt_genesis::address_book::{AddressBook, Host, Place};
use smt_genesis::description::key_address;
use smt_genesis::limits::Wanted;
use smt_genesis::plan::{LOAD_ACCOUNTS_MAX, Made, Plan};
use smt_genesis::shape::check_size;
use smt_genesis::shape::development_key;
use smt_genesis::{FEES_DIR, GENESIS_FILE, KEYS_DIR, KeyFile, NETWORK_FILE};
use smt_types::{Access, Address, Amount, Canonical, Currency, NetworkKind};
use std::collections::BTreeMap;
use std::fs;
use std::io::IsTerminal;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The intervals between progress reports: the first for a terminal, and the second for a log,
/// where each report adds a line.
const PROGRESS: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(5)];

/// The maximum number of replicas that share one IP address. Each takes two ports.
const PER_HOST_MAX: usize = 6_561;

#[derive(Debug, Args)]
pub(super) struct Development {
    /// Directory for the files of a development network: genesis.bin, network.toml,
    /// keys/SHARD-REPLICA.key and, with prices, the keys of the fee accounts fees/SHARD.key.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Number of shards: a power of three from 1 to 19683.
    #[arg(long, value_name = "N", default_value_t = 3)]
    shards: u16,
    /// Replicas per shard: 3, 4, 9 or 27. Three survive one crash but no dishonest replica. Four
    /// survive one replica that crashes or lies, nine survive two, and 27 survive eight.
    #[arg(long, value_name = "N", default_value_t = 3)]
    replicas: u8,
    /// Create a development network and derive all keys from this number. INSECURE: anybody can do
    /// the same.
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
    /// Give this account, or one of dev0 to dev9, a balance in base units. May be repeated.
    #[arg(long = "account", value_name = "ADDRESS=AMOUNT")]
    named: Vec<String>,
    /// Create a closed network: only an object's owner sees its state, log and events, and
    /// followers must be admitted.
    #[arg(long)]
    closed: bool,
    /// The name and decimals with which the explorer shows money, such as GOLD:6 [default: plain
    /// base units]
    #[arg(long, value_name = "NAME:DECIMALS")]
    currency: Option<Currency>,
    /// Give the network the limits and prices of a public one.
    #[arg(long)]
    public_limits: bool,
    /// The fee of each payment, in base units [default: a hundredth of --unit-price]
    #[arg(long, value_name = "B")]
    fee: Option<u64>,
    /// The deposit for 64 KiB of storage in an empty shard, in base units [default: so high that
    /// the whole supply cannot buy all units of a shard, but at most 2000000]
    #[arg(long, value_name = "B")]
    unit_price: Option<u64>,
    /// Units of 64 KiB that each shard has for programs and objects. Replicas keep them in memory
    /// [default: 32768]
    #[arg(long, value_name = "N")]
    units: Option<u32>,
    /// Fuel that the objects of a shard may use in a second [default: 100000000; five times as much
    /// without prices]
    #[arg(long, value_name = "N")]
    fuel_per_second: Option<u64>,
    /// Bytes that the objects of a shard may store in a second [default: 4194304; five times as
    /// much without prices]
    #[arg(long, value_name = "N")]
    bytes_per_second: Option<u64>,
    /// Address or host name of all replicas, or a list with one for each, shard by shard. A replica
    /// with a host name listens on all addresses of its machine. After every 6561 replicas the
    /// ports start over, and a single IPv4 address is incremented.
    #[arg(long, value_name = "HOST,…", value_delimiter = ',', default_value = "127.0.0.1")]
    host: Vec<String>,
    /// Port of the first replica. Each replica takes two ports: one for peers and the next one for
    /// JSON-RPC.
    #[arg(long, value_name = "P", default_value_t = 9400)]
    base_port: u16,
}

impl Development {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let started = Instant::now();
        let plan = self.plan()?;
        let out =
            self.out.as_deref().context("--out DIR is missing: the directory for the new files")?;
        let nodes = plan.nodes();
        let ports = usize::from(self.base_port)
            .saturating_add(nodes.len().min(PER_HOST_MAX).saturating_mul(2));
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
        let [genesis_file, network_file, keys, fees] =
            [GENESIS_FILE, NETWORK_FILE, KEYS_DIR, FEES_DIR].map(|name| out.join(name));
        for path in [&genesis_file, &network_file, &keys, &fees] {
            ensure!(
                fs::symlink_metadata(path).is_err(),
                "{} already exists and is not overwritten",
                path.display()
            );
        }
        let hosts = self.hosts(nodes.len())?;
        let made = plan.make(progress(started))?;
        let book = address_book(&made, hosts)?;
        durable::make_dir(&keys).with_context(|| format!("making {}", keys.display()))?;
        for (node, member) in &made.members {
            let file = KeyFile {
                // Only keys that replace a seat's keys after the genesis set this field.
                joins: None,
                node: Some(*node),
                development: true,
                seeds: member.seeds.clone(),
                faucet: Some(member.faucet.clone()),
            };
            file.create(&keys.join(KeyFile::name(*node)))?;
        }
        made.write_fee_keys(&fees)
            .with_context(|| format!("writing the keys in {}", fees.display()))?;
        publish(&genesis_file, &made.genesis.to_bytes())?;
        publish(&network_file, book.to_toml().as_bytes())?;
        print(&report(&made, out)?)
    }

    fn plan(&self) -> anyhow::Result<Plan> {
        let seed = self.seed.context(
            "a development network needs --seed N. For a network with secret keys, each operator \
             runs `smt-node genesis operator`, and then `smt-node genesis build`",
        )?;
        if let Err(broken) = check_size(self.shards, self.replicas, self.epoch_ms) {
            bail!("--{} {}: {}", broken.key.replace('_', "-"), broken.value, broken.rule);
        }
        ensure!(
            self.accounts <= LOAD_ACCOUNTS_MAX,
            "--accounts {}: at most {LOAD_ACCOUNTS_MAX} per shard",
            self.accounts
        );
        let mut named = BTreeMap::new();
        for text in &self.named {
            let (address, amount) =
                named_account(text, self.shards).with_context(|| format!("--account {text}"))?;
            ensure!(
                named.insert(address, amount).is_none(),
                "--account {text}: this account is given twice"
            );
        }
        let limits = self.limits()?;
        Ok(Plan {
            shards: self.shards,
            replicas: self.replicas,
            epoch_ms: self.epoch_ms,
            named,
            seed,
            accounts: self.accounts,
            balance: Amount(self.balance),
            limits,
            access: Access::closed_if(self.closed),
            currency: self.currency,
        })
    }

    /// Returns the budgets and prices that the flags request. Prices require `--public-limits`.
    fn limits(&self) -> anyhow::Result<Wanted> {
        let Development {
            fuel_per_second,
            bytes_per_second,
            fee,
            unit_price,
            units: units_max,
            ..
        } = *self;
        let is_public = self.public_limits;
        ensure!(
            is_public || (fee, unit_price, units_max) == (None, None, None),
            "--fee, --unit-price and --units are for a network with prices: use --public-limits"
        );
        Ok(Wanted { is_public, fuel_per_second, bytes_per_second, fee, unit_price, units_max })
    }

    /// Assigns a host and a port to each of `count` replicas. The ports start over after every lap
    /// of `PER_HOST_MAX` replicas. If the user gave a single IPv4 address, each lap uses the next
    /// higher address.
    fn hosts(&self, count: usize) -> anyhow::Result<Vec<Host>> {
        let ports = |lap: u32| {
            (self.base_port..u16::MAX).step_by(2).take(PER_HOST_MAX).map(move |port| (lap, port))
        };
        let places = (0..u32::MAX).flat_map(ports).zip(self.host.iter().cycle()).take(count);
        let hosts = places.map(|((lap, port), host)| {
            let machine = if lap == 0 || self.host.len() > 1 {
                host.clone()
            } else {
                let next = host
                    .parse::<Ipv4Addr>()
                    .ok()
                    .and_then(|first| first.to_bits().checked_add(lap));
                let rule = || {
                    format!(
                        "--host {host}: {count} replicas need an IPv4 address to count up, or one \
                         host each"
                    )
                };
                Ipv4Addr::from_bits(next.with_context(rule)?).to_string()
            };
            Host::new(&machine, port).map_err(|rule| anyhow::anyhow!("--host {host}: {rule}"))
        });
        hosts.collect()
    }
}

fn address_book(made: &Made, hosts: Vec<Host>) -> anyhow::Result<AddressBook> {
    let mut places = BTreeMap::new();
    for ((node, member), host) in made.members.iter().zip(hosts) {
        let identity = smt_gossip::keypair_from_seed(&mut member.seeds.identity.clone());
        let peer = identity
            .with_context(|| format!("making the identity of replica {node}"))?
            .public()
            .to_peer_id();
        let rpc =
            SocketAddr::new(host.ip().unwrap_or(Ipv4Addr::UNSPECIFIED.into()), host.rpc_port());
        places.insert(*node, Place { peer, addr: host.multiaddr(), rpc });
    }
    Ok(AddressBook {
        genesis_hash: made.genesis_hash,
        development: true,
        places,
        // A development network names no operators for its seats.
        assignments: BTreeMap::new(),
    })
}

fn report(
    Made { genesis, genesis_hash, members, fee_seeds }: &Made,
    out: &Path,
) -> anyhow::Result<String> {
    let (dir, mut text) =
        (out.display(), words::network(genesis, genesis_hash)? + &words::limits(genesis));
    if !fee_seeds.is_empty() {
        text += &format!(
            "\nThe keys of the fee accounts are in {dir}/{FEES_DIR}. No replica needs them. To \
             spend the fees:\n  smt-node wallet recover --key-file {dir}/{FEES_DIR}/SHARD.key\n"
        );
    }
    let first = members.keys().next().map(|node| KeyFile::name(*node)).unwrap_or_default();
    Ok(text + &words::start(genesis, out, &format!("{dir}/{KEYS_DIR}/{first}")))
}

/// Parses `ADDRESS=AMOUNT`.
fn named_account(text: &str, shards: u16) -> anyhow::Result<(Address, Amount)> {
    let (address, amount) = text.split_once('=').context("expected ADDRESS=AMOUNT")?;
    let address = match development_key(address, shards.ilog(3).try_into()?) {
        Some(account) => account.key.public().address(),
        None => key_address(address, NetworkKind::Development).map_err(anyhow::Error::msg)?,
    };
    let amount = amount.parse().context("the amount must be a whole number of base units")?;
    Ok((address, Amount(amount)))
}

fn progress(started: Instant) -> impl FnMut(&str, u64, u64) {
    let terminal = std::io::stderr().is_terminal();
    let [short, long] = PROGRESS;
    let every = if terminal { short } else { long };
    let mut reported = started;
    move |what, done, total| {
        let last = done >= total && reported > started;
        if reported.elapsed() < every && !last {
            return;
        }
        reported = Instant::now();
        let line = format!("{what}: {done} of {total}, {} s", started.elapsed().as_secs());
        let is_transient = terminal && !last;
        if terminal {
            overwrite(if is_transient { &line } else { "" });
        }
        if !is_transient {
            say(&line);
        }
    }
}
