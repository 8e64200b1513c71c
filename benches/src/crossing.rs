//! What a payment costs that leaves its shard, and what each further hop costs, beside a payment that stays.
//!
//! Three shards of a network of 81 run: the payers', the payees', and the relay between them. In alternating rounds, all payments stay in the
//! payers' shard, or two thirds of them cross. One full batch is in flight at a time. A round counts the CPU time of all replicas until the last
//! credit is indexed, less what they use when they are idle. So headers and acknowledgements count as costs of crossing.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use rayon::prelude::*;
use smt_api::Client;
use smt_api::methods::{GetAccount, GetNodeInfo, SubmitTransactions};
use smt_api::schema::{self, ByAddress, Empty, WaitFor};
use smt_genesis::{Shape, load_account};
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount, Canonical as _, Domain, NetworkId, Payment, Seq, ShardAddress, hash};

use crate::measure::procfs::Reading;
use crate::measure::quantile;
use crate::network::processes::{Layout, Processes, Spec, program};
use crate::network::target::client;

/// The shards of the payers, of the relay and of the payees.
const ROUTE: [&str; 3] = ["0.0.0.0", "1.0.0.0", "1.0.0.1"];

/// Payments in a batch, each by another key. It is a multiple of three.
const BATCH: u32 = 999;

/// Payees in each of the two shards.
const PAYEES: usize = 10_000;

/// How long the replicas get to index the last cut of a round.
const INDEXING: Duration = Duration::from_millis(1_500);

/// The most that a payment may cost if two thirds of all cross, and the most that a further hop may cost, over a payment that stays.
const BOUNDS: [f64; 2] = [1.10, 0.03];

/// Flags of `smt-bench crossing`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Pairs of rounds. One more comes first, to warm the replicas up.
    #[arg(long, value_name = "N", default_value_t = 9, value_parser = clap::value_parser!(u8).range(1..=50))]
    pairs: u8,
    /// Batches in a round.
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=1_000))]
    batches: u16,
    /// The smt-node program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    node: Option<PathBuf>,
}

/// The three shards, and what has been paid so far.
struct Route {
    processes: Processes,
    network: NetworkId,
    /// An endpoint of the payers' shard, and one of the payees'.
    endpoints: [Client; 2],
    payers: Vec<SecretKey>,
    /// Accounts of the same two shards.
    payees: [Vec<Address>; 2],
    seq: u64,
}

/// Runs the benchmark and prints its figures. A missed bound is no error.
///
/// # Errors
/// The network does not start, or a payment is refused or does not arrive.
pub fn run(options: &Options) -> Result<()> {
    let dir = tempfile::tempdir().context("making a directory")?;
    let mut route = Route::start(program(options.node.as_deref())?, dir.path())?;
    let (payments, mut pairs) = (f64::from(options.batches) * f64::from(BATCH), Vec::new());
    for pair in 0..=options.pairs {
        let idle = route.cores(|| {
            std::thread::sleep(Duration::from_secs(3));
            Ok(())
        })?;
        let mut round = |crosses| {
            let (cores, seconds) = route.round(options.batches, crosses)?;
            let mut shards = cores.into_iter().zip(idle.0).map(|(busy, idle)| (busy - idle) * seconds * 1e6 / payments);
            anyhow::Ok([(); 3].map(|()| shards.next().unwrap_or(0.0)))
        };
        let ([local, ..], [payers, relay, payees]) = (round(false)?, round(true)?);
        // Two thirds of the payments have crossed.
        let figures =
            [local, (payers - local) * 1.5, payees * 1.5, relay * 1.5, (payers + payees) / local, relay * 1.5 / local];
        eprintln!(
            "pair {pair} of {}: {:.2} with crossing, {:.3} for a hop",
            options.pairs,
            (payers + payees) / local,
            relay * 1.5 / local
        );
        pairs.extend((pair > 0).then_some(figures));
    }
    let spread = |column: usize| {
        [0.5, 0.0, 0.999].map(|at| quantile(pairs.iter().filter_map(|pair| pair.get(column).copied()).collect(), at))
    };
    println!(
        "CPU time of a shard's three replicas in batches of {BATCH}: the median of {} pairs, and their range",
        options.pairs
    );
    let costs = [
        "a payment that stays",
        "crossing, more for the payer's shard",
        "crossing, for the payee's shard",
        "a further hop",
    ];
    for (column, name) in costs.into_iter().enumerate() {
        let [median, least, most] = spread(column);
        println!("  {name:38} {median:5.1} µs ({least:.1} to {most:.1})");
    }
    let ratios = ["with two thirds crossing, over staying", "a further hop, over a payment"];
    for ((column, name), bound) in (costs.len()..).zip(ratios).zip(BOUNDS) {
        let [median, least, most] = spread(column);
        let verdict = if median <= bound { "held" } else { "MISSED" };
        println!("  {name:38} {median:5.3} ({least:.3} to {most:.3}; bound {bound:.2}): {verdict}");
    }
    Ok(())
}

impl Route {
    fn start(node: PathBuf, dir: &Path) -> Result<Route> {
        let [from, relay, to] = ROUTE.map(str::parse::<ShardAddress>);
        let shards @ [from, _, to] = [from?, relay?, to?];
        eprintln!("founding 81 shards, and starting {}", ROUTE.join(", "));
        let shape = Shape { accounts: BATCH, balance: 1_000_000, ..Shape::new(81, 3, 1, 1_000) };
        let spec = Spec { node, shape, layout: Layout::Processes, genesis_flags: "" };
        // Under a steady load, the allocator keeps its memory. Between two rounds it would return it, and pay for fetching it again.
        let keep = ["env", "MIMALLOC_PURGE_DELAY=-1"].map(OsString::from);
        let processes =
            Processes::start_shards(&spec, &shards, dir, &|words| keep.iter().cloned().chain(words).collect())?;
        let all = processes.endpoints();
        let endpoints = [all.first(), all.last()].map(|endpoint| endpoint.map(|endpoint| client(endpoint.rpc)));
        let [Some(first), Some(last)] = endpoints else { anyhow::bail!("no endpoints") };
        let network = NetworkId(first.call::<GetNodeInfo>(&Empty {})?.network);
        let payers = (0..BATCH).into_par_iter().map(|index| load_account(1, from, index)).collect();
        let addresses = (0u32..).map(|number| Address(hash::hash_of(Domain::DevelopmentSeed, &number).0));
        let payees = [from, to].map(|shard| addresses.clone().filter(|it| shard.contains(it)).take(PAYEES).collect());
        Ok(Route { processes, network, endpoints: [first, last], payers, payees, seq: 0 })
    }

    /// Makes a round of payments. Returns the cores that each shard has used until they were indexed, and for how many seconds.
    fn round(&mut self, batches: u16, crosses: bool) -> Result<([f64; 3], f64)> {
        let seqs = self.seq..self.seq.saturating_add(batches.into());
        self.seq = seqs.end;
        let sign = |seq: u64| {
            let pay = |(index, payer): (usize, &SecretKey)| {
                let payees = self.payees.get(usize::from(crosses && !index.is_multiple_of(3)))?;
                let payee =
                    payees.get(usize::try_from(seq).ok()?.wrapping_mul(BATCH as usize).wrapping_add(index) % PAYEES)?;
                Some(Payment::new(self.network, payer.public(), Seq(seq), *payee, Amount(1)).sign(payer))
            };
            self.payers.iter().enumerate().filter_map(pay).collect::<Vec<_>>()
        };
        let batches: Vec<_> = seqs.into_par_iter().map(sign).collect();
        let last = batches.last().and_then(|batch| batch.last()).context("no payments")?.payment.payee;
        let paid = batches.iter().flatten().filter(|signed| signed.payment.payee == last).count() as u64;
        let [gateway, far] = &self.endpoints;
        let balance = || {
            let account = if crosses { far } else { gateway }
                .call::<GetAccount>(&ByAddress { address: last.to_bech32(Hrp::Dev).into() });
            account.map_or(0, |account| account.snapshot.balance.0)
        };
        let wanted = balance().saturating_add(paid);
        self.cores(|| {
            for batch in &batches {
                let payments = batch.iter().map(|signed| signed.to_bytes().into()).collect();
                let request =
                    schema::SubmitTransactions { payments, wait: Some(WaitFor::Certified), timeout_ms: Some(60_000) };
                let outcomes = gateway.call::<SubmitTransactions>(&request)?.outcomes;
                outcomes.into_iter().try_for_each(|outcome| outcome.into_result().map(drop))?;
            }
            let sent = Instant::now();
            while balance() < wanted {
                ensure!(sent.elapsed() < Duration::from_secs(60), "the last payment has not arrived within a minute");
                std::thread::sleep(Duration::from_millis(250));
            }
            std::thread::sleep(INDEXING);
            Ok(())
        })
    }

    /// The cores that the replicas of each shard use during some work, and how many seconds that takes.
    fn cores(&self, work: impl FnOnce() -> Result<()>) -> Result<([f64; 3], f64)> {
        let read = || self.processes.pids().into_iter().map(|(_, pid)| Reading::of(pid)).collect::<Result<Vec<_>, _>>();
        let (before, started) = (read()?, Instant::now());
        work()?;
        let (after, seconds) = (read()?, started.elapsed().as_secs_f64());
        let used: Vec<f64> = after.iter().zip(&before).map(|(now, then)| now.cpu_since(then).as_secs_f64()).collect();
        let mut shards = used.chunks(3).map(|replicas| replicas.iter().sum::<f64>() / seconds);
        Ok(([(); 3].map(|()| shards.next().unwrap_or(0.0)), seconds))
    }
}
