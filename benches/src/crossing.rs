//! What a payment costs that leaves its shard, and what each further hop costs, beside a payment
//! that stays.
//!
//! Three shards of a network of 81 run: the payers', the payees', and the relay between them. In
//! alternating rounds, all payments stay in the payers' shard, or two thirds of them cross. One
//! full batch is in flight at a time. A round counts the CPU time of all replicas until the last
//! credit is indexed, less what they use when they are idle. So headers and acknowledgements count
//! as costs of crossing.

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
use smt_types::{
    Address, Amount, Canonical as _, Domain, NetworkId, Payment, Seq, ShardAddress, hash,
};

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

/// How long the idle replicas are measured.
const IDLE: Duration = Duration::from_secs(3);

/// How long the replicas get to index the last cut of a round.
const INDEXING: Duration = Duration::from_millis(1_500);

/// The share of payments that cross in every other round.
const CROSSING: f64 = 2.0 / 3.0;

/// The most that a payment may cost in such a round, over one that stays.
const CROSSING_MAX: f64 = 1.10;

/// The most that a further hop may cost, over a payment that stays.
const HOP_MAX: f64 = 0.03;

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

/// What one pair of rounds has measured, in microseconds of a shard's three replicas.
struct Costs {
    /// A payment that stays in its shard.
    local: f64,
    /// What the payer's shard spends more on one that leaves.
    payer: f64,
    /// What the payee's shard spends on that.
    payee: f64,
    /// What the relay spends on it.
    hop: f64,
}

impl Costs {
    fn crossing_ratio(&self) -> f64 {
        1.0 + CROSSING * (self.payer + self.payee) / self.local
    }

    fn hop_ratio(&self) -> f64 {
        self.hop / self.local
    }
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
    let mut pairs = Vec::new();
    for number in 0..=options.pairs {
        let pair = route.pair(options.batches)?;
        eprintln!(
            "pair {number} of {}: {:.2} with crossing, {:.3} for a hop",
            options.pairs,
            pair.crossing_ratio(),
            pair.hop_ratio()
        );
        pairs.extend((number > 0).then_some(pair));
    }
    let spread = |of: fn(&Costs) -> f64| {
        [0.5, 0.0, 0.999].map(|at| quantile(pairs.iter().map(of).collect(), at))
    };
    let print_time = |name: &str, of| {
        let [median, least, most] = spread(of);
        println!("  {name:38} {median:5.1} µs ({least:.1} to {most:.1})");
    };
    let print_ratio = |name: &str, of, bound: f64| {
        let [median, least, most] = spread(of);
        let verdict = if median <= bound { "held" } else { "MISSED" };
        println!("  {name:38} {median:5.3} ({least:.3} to {most:.3}; bound {bound:.2}): {verdict}");
    };
    println!(
        "CPU time of a shard's three replicas in batches of {BATCH}: the median of {} pairs, and \
         their range",
        options.pairs
    );
    print_time("a payment that stays", |costs| costs.local);
    print_time("crossing, more for the payer's shard", |costs| costs.payer);
    print_time("crossing, for the payee's shard", |costs| costs.payee);
    print_time("a further hop", |costs| costs.hop);
    print_ratio("with two thirds crossing, over staying", Costs::crossing_ratio, CROSSING_MAX);
    print_ratio("a further hop, over a payment", Costs::hop_ratio, HOP_MAX);
    Ok(())
}

impl Route {
    fn start(node: PathBuf, dir: &Path) -> Result<Route> {
        let [from, relay, to] = ROUTE.map(str::parse::<ShardAddress>);
        let shards @ [from, _, to] = [from?, relay?, to?];
        eprintln!("founding 81 shards, and starting {}", ROUTE.join(", "));
        let shape = Shape { accounts: BATCH, balance: 1_000_000, ..Shape::new(81, 3, 1, 1_000) };
        let spec = Spec { node, shape, layout: Layout::Processes, genesis_flags: "" };
        // Under a steady load, the allocator keeps its memory. Between two rounds it would return
        // it, and pay for fetching it again.
        let keep = ["env", "MIMALLOC_PURGE_DELAY=-1"].map(OsString::from);
        let processes = Processes::start_shards(&spec, &shards, dir, &|words| {
            keep.iter().cloned().chain(words).collect()
        })?;
        let all = processes.endpoints();
        let endpoints =
            [all.first(), all.last()].map(|endpoint| endpoint.map(|endpoint| client(endpoint.rpc)));
        let [Some(first), Some(last)] = endpoints else { anyhow::bail!("no endpoints") };
        let network = NetworkId(first.call::<GetNodeInfo>(&Empty {})?.network);
        let payers = (0..BATCH).into_par_iter().map(|index| load_account(1, from, index)).collect();
        let addresses =
            (0u32..).map(|number| Address(hash::hash_of(Domain::DevelopmentSeed, &number).0));
        let payees = [from, to]
            .map(|shard| addresses.clone().filter(|it| shard.contains(it)).take(PAYEES).collect());
        Ok(Route { processes, network, endpoints: [first, last], payers, payees, seq: 0 })
    }

    /// Measures the idle replicas, a round in which all payments stay, and one in which some cross.
    fn pair(&mut self, batches: u16) -> Result<Costs> {
        let (idle, _) = self.cores(|| {
            std::thread::sleep(IDLE);
            Ok(())
        })?;
        let payments = f64::from(batches) * f64::from(BATCH);
        let mut us_per_payment = |crosses| {
            let (mut cores, seconds) = self.round(batches, crosses)?;
            cores.iter_mut().zip(idle).for_each(|(busy, idle)| *busy -= idle);
            anyhow::Ok(cores.map(|cores| cores * seconds * 1e6 / payments))
        };
        let ([local, ..], [payers, relay, payees]) =
            (us_per_payment(false)?, us_per_payment(true)?);
        Ok(Costs {
            local,
            payer: (payers - local) / CROSSING,
            payee: payees / CROSSING,
            hop: relay / CROSSING,
        })
    }

    /// Makes a round of payments. Returns the cores that each shard has used until they were
    /// indexed, and for how many seconds.
    fn round(&mut self, batches: u16, crosses: bool) -> Result<([f64; 3], f64)> {
        let seqs = self.seq..self.seq.saturating_add(batches.into());
        self.seq = seqs.end;
        let sign = |seq: u64| {
            let pay = |(index, payer): (usize, &SecretKey)| {
                let payees = self.payees.get(usize::from(crosses && !index.is_multiple_of(3)))?;
                let payee = payees.get(
                    usize::try_from(seq).ok()?.wrapping_mul(BATCH as usize).wrapping_add(index)
                        % PAYEES,
                )?;
                let payment =
                    Payment::new(self.network, payer.public(), Seq(seq), *payee, Amount(1));
                Some(Payment { request: smt_client::new_id(), ..payment }.sign(payer))
            };
            self.payers.iter().enumerate().filter_map(pay).collect::<Vec<_>>()
        };
        let batches: Vec<_> = seqs.into_par_iter().map(sign).collect();
        let last =
            batches.last().and_then(|batch| batch.last()).context("no payments")?.payment.payee;
        let paid =
            batches.iter().flatten().filter(|signed| signed.payment.payee == last).count() as u64;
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
                let request = schema::SubmitTransactions {
                    payments,
                    wait: Some(WaitFor::Certified),
                    timeout_ms: Some(60_000),
                };
                let outcomes = gateway.call::<SubmitTransactions>(&request)?.outcomes;
                outcomes.into_iter().try_for_each(|outcome| outcome.into_result().map(drop))?;
            }
            let sent = Instant::now();
            while balance() < wanted {
                ensure!(
                    sent.elapsed() < Duration::from_secs(60),
                    "the last payment has not arrived within a minute"
                );
                std::thread::sleep(Duration::from_millis(250));
            }
            std::thread::sleep(INDEXING);
            Ok(())
        })
    }

    /// The cores that the replicas of each shard use during some work, and how many seconds that
    /// takes.
    fn cores(&self, work: impl FnOnce() -> Result<()>) -> Result<([f64; 3], f64)> {
        let read = || {
            self.processes
                .pids()
                .into_iter()
                .map(|(_, pid)| Reading::of(pid))
                .collect::<Result<Vec<_>, _>>()
        };
        let (before, started) = (read()?, Instant::now());
        work()?;
        let (after, seconds) = (read()?, started.elapsed().as_secs_f64());
        let used: Vec<f64> = after
            .iter()
            .zip(&before)
            .map(|(now, then)| now.cpu_since(then).as_secs_f64())
            .collect();
        let mut shards = used.chunks(3).map(|replicas| replicas.iter().sum::<f64>() / seconds);
        Ok(([(); 3].map(|()| shards.next().unwrap_or(0.0)), seconds))
    }
}
