//! Private transfers: the time to prove one, how many a shard runs, and what they do to payments
//! beside them.
//!
//! A few transfers are really proven. One machine cannot prove as fast as a shard verifies, so the
//! load has proofs that are forged under the development key. They cost a replica the same. Each
//! transfer is signed by a new key, as wallets do.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use serde_json::json;
use smt_pool::{Prover, Transfer};
use smt_types::crypto::SecretKey;
use smt_types::{NetworkId, ShardAddress};

use super::{Answered, Bench, CLIENTS, Kind, median};
use crate::hostile::pool::{self, Founder};
use crate::hostile::user::{User, join};
use crate::load::schedule::to_u64;
use crate::measure::quantile;
use crate::network::processes::{Layout, program};

/// Transfers that wait at once.
const SENDERS: usize = 12;

/// Flags of `smt-bench private`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// A smoke test of some seconds.
    #[arg(long)]
    pub short: bool,
    /// Also measure payments beside so many transfers a second, to compare programs whose highest
    /// rates differ.
    #[arg(long, value_name = "N")]
    pub beside: Vec<u16>,
    /// The smt-node program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    pub node: Option<PathBuf>,
    /// Write the figures to this file.
    #[arg(long, value_name = "FILE", value_parser = crate::report::json::writable)]
    pub json: Option<PathBuf>,
}

/// A pool, and somebody with money in it.
struct Payer {
    founder: Founder,
    network: NetworkId,
    endpoints: Vec<SocketAddr>,
}

impl Payer {
    fn new(bench: &Bench) -> Result<Payer> {
        let (network, endpoints) =
            (bench.clients.first().context("no clients")?.network, bench.endpoints());
        let account = smt_genesis::load_account(1, ShardAddress::ROOT, 3 * CLIENTS);
        let user = User::new(account, network, *endpoints.first().context("no endpoints")?);
        let mut founder = Founder::new(user, None)?;
        founder.deposit()?;
        Ok(Payer { founder, network, endpoints })
    }

    /// Proves a payment as a wallet does, with a new prover, and submits it. Returns the seconds
    /// for the key and for the proof.
    fn prove(&self, entries: usize) -> Result<(f64, f64)> {
        let (draft, start) = (self.founder.forger(entries)?.draft, Instant::now());
        let (prover, ready) = (Prover::development()?, Instant::now());
        let (transfer, proof_s) = (prover.prove(&draft)?, ready.elapsed().as_secs_f64());
        self.submit(&[transfer], f64::INFINITY)?;
        Ok((ready.duration_since(start).as_secs_f64(), proof_s))
    }

    /// Submits `rate` transfers a second, and waits for their answers. Returns when each was
    /// answered, from the start.
    fn submit(&self, transfers: &[Transfer], rate: f64) -> Result<Vec<Duration>> {
        let start = Instant::now();
        let send = |first: usize, rpc: SocketAddr| {
            let calls = transfers.iter().enumerate().skip(first).step_by(SENDERS).map(
                |(number, transfer)| {
                    std::thread::sleep(
                        Duration::from_secs_f64(number as f64 / rate)
                            .saturating_sub(start.elapsed()),
                    );
                    let [seed, _] = transfer.spend.nullifiers;
                    let (address, arguments) =
                        (self.founder.pool.address, pool::arguments(transfer)?);
                    let stranger = User::new(SecretKey::from_seed(seed), self.network, rpc);
                    stranger.call(address, smt_pool::TRANSFER, &arguments).map(|_| start.elapsed())
                },
            );
            calls.collect::<Result<Vec<_>>>()
        };
        std::thread::scope(|scope| {
            let senders = (0..SENDERS).zip(self.endpoints.iter().cycle());
            let threads: Vec<_> =
                senders.map(|(first, rpc)| scope.spawn(move || send(first, *rpc))).collect();
            Ok(threads.into_iter().map(join).collect::<Result<Vec<_>>>()?.concat())
        })
    }
}

/// The median and the 99th percentile.
fn latencies_ms(answered: &[Answered]) -> [f64; 2] {
    [0.5, 0.99].map(|share| quantile(answered.iter().map(Answered::latency_ms).collect(), share))
}

/// Runs the benchmark and prints its figures.
///
/// # Errors
/// A transfer was refused, lost, or has run twice.
pub fn run(options: &Options) -> Result<()> {
    let (proofs, burst, seconds, rounds) =
        if options.short { (1usize, 48, 1.0, 1) } else { (5, 2_000, 5.0, 3) };
    let dir = tempfile::tempdir().context("making a directory")?;
    let mut bench = Bench::start(
        program(options.node.as_deref())?,
        dir.path(),
        3,
        3 * CLIENTS,
        Layout::Processes,
    )?;
    let payer = Payer::new(&bench)?;
    let (key_s, proof_s) =
        (1..=proofs).map(|entries| payer.prove(entries)).collect::<Result<(Vec<_>, Vec<_>)>>()?;
    let (key_s, proof_s, threads) = (median(key_s), median(proof_s), rayon::current_num_threads());
    println!(
        "time to prove a transfer on {threads} threads: {proof_s:.2} s, after {key_s:.2} s for \
         the development key"
    );

    let mut forger = payer.founder.forger(proofs.saturating_add(1))?;
    let mut forge =
        |count| std::iter::repeat_with(|| forger.make()).take(count).collect::<Vec<_>>();
    let transfers = forge(burst);
    let (start, cpu) = (Instant::now(), Bench::cpu(&bench.processes));
    payer.submit(&transfers, f64::INFINITY)?;
    let most = burst as f64 / start.elapsed().as_secs_f64();
    let cpu_ms =
        Bench::cpu(&bench.processes).saturating_sub(cpu).as_secs_f64() * 1e3 / burst as f64 / 3.0;
    println!(
        "private transfers a second and shard: {most:.0}, at {cpu_ms:.1} ms of each replica's CPU \
         time"
    );

    let (all, ()) = bench.run(Kind::Payment, 0, seconds, |_| Ok(()))?;
    let rate = u32::try_from(to_u64(all.len() as f64 / seconds / 4.0))?.max(1);
    let loads =
        [0.0, most / 4.0, most].into_iter().chain(options.beside.iter().copied().map(f64::from));
    let mut loads: Vec<_> = loads.map(|load| (load, 0.0, Vec::new())).collect();
    // In turn, so that all see the same machine.
    for _ in 0..rounds {
        for (load, reached, answered) in &mut loads {
            let transfers = forge(usize::try_from(to_u64(*load * seconds))?);
            let (payments, times) =
                bench.run(Kind::Payment, rate, seconds, |_| payer.submit(&transfers, *load))?;
            answered.extend(payments);
            // Transfers that fall behind are answered after the payments have ended.
            let in_time = times.iter().filter(|time| time.as_secs_f64() <= seconds).count();
            *reached += in_time as f64 / seconds / f64::from(rounds);
        }
    }
    let latencies: Vec<_> = loads
        .iter()
        .map(|(load, reached, answered)| (*load, *reached, latencies_ms(answered)))
        .collect();
    let (_, _, [alone, _]) = latencies.first().context("no loads")?;
    println!("payments at {rate} a second, a quarter of their highest rate with one a call:");
    for (load, reached, [p50, p99]) in &latencies {
        println!(
            "  beside {reached:3.0} of {load:3.0} transfers a second: median {p50:.1} ms ({:.2} \
             times), p99 {p99:.1} ms",
            p50 / alone
        );
    }
    payer.founder.head(forger.entries)?;
    if let Some(path) = &options.json {
        let figures = json!({
            "key_s": key_s, "proof_s": proof_s, "transfers_per_second": most, "transfer_cpu_ms": cpu_ms,
            "payments_per_second": rate, "payment_ms_by_transfer_rate": latencies,
        });
        crate::report::json::save(path, &serde_json::to_string_pretty(&figures)?)?;
    }
    Ok(())
}
