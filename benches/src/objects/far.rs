//! Payments and operations among replicas that are far apart and have default settings: their
//! latency in round trips, and whether a sequencer is replaced without a fault.
//!
//! Busy and quiet phases alternate. Many calls fill the windows of the log and of the connections.
//! Only a lone call meets the timeouts, because nothing else becomes final while it waits.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::value_parser;
use serde_json::json;
use smt_harness::probe;

use super::{Answered, Bench, Kind, median_ms, metric};
use crate::network::namespaces::Links;
use crate::network::processes::{Layout, program};

/// The longest median, as a multiple of the round trips that the protocol needs.
const RATIO_MAX: f64 = 1.3;

/// A busy phase and a quiet one together take at most so long.
const ROUND_SECONDS: u32 = 60;

/// Flags of `smt-bench far`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// How long the load lasts.
    #[arg(long, value_name = "T", default_value_t = 600, value_parser = value_parser!(u32).range(20..))]
    pub seconds: u32,
    /// Payments a second in busy phases, and as many operations. Quiet phases have one of each.
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = value_parser!(u32).range(1..))]
    pub rate: u32,
    /// Replicas of the one shard: 3, 4 or 9.
    #[arg(long, value_name = "R", default_value_t = 9)]
    pub replicas: u8,
    /// One way, between all replicas.
    #[arg(long, value_name = "MS", default_value_t = 75, value_parser = value_parser!(u32).range(1..))]
    pub delay_ms: u32,
    /// Share of packets lost.
    #[arg(long, value_name = "SHARE", default_value_t = 0.01)]
    pub loss: f64,
    /// The smt-node program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    pub node: Option<PathBuf>,
    /// The program that makes namespaces, benches/shaper of the source tree.
    #[arg(long, value_name = "FILE", env = "BENCH_SHAPER", default_value = "benches/shaper")]
    pub shaper: PathBuf,
    /// Write the figures to this file.
    #[arg(long, value_name = "FILE", value_parser = crate::report::json::writable)]
    pub json: Option<PathBuf>,
}

/// What one replica's metrics have shown of the sequencer. A network starts with term 0.
#[derive(Debug, Default)]
struct Sequencers {
    current: f64,
    changes: u32,
}

impl Sequencers {
    /// Looks twice a second, which is far less than a sequencer's tenure.
    fn watch(&mut self, rpc: SocketAddr, seconds: f64) -> Result<()> {
        let start = Instant::now();
        while start.elapsed().as_secs_f64() < seconds {
            std::thread::sleep(Duration::from_millis(500));
            self.look(rpc)?;
        }
        Ok(())
    }

    fn look(&mut self, rpc: SocketAddr) -> Result<()> {
        // A core that is busy for a second leaves its values out.
        for (name, value) in probe::metrics(&format!("http://{rpc}"), "smt_log_")? {
            if name == "smt_log_term" && value != self.current {
                (self.current, self.changes) = (value, self.changes.saturating_add(1));
            }
        }
        Ok(())
    }
}

/// Runs the benchmark and prints its figures.
///
/// # Errors
/// The sequencer has changed, a ratio is above its bound, or what the network or a check says.
pub fn run(options: &Options) -> Result<()> {
    let Options { seconds, rate, replicas, delay_ms, loss, .. } = *options;
    ensure!(matches!(replicas, 3 | 4 | 9), "--replicas {replicas}: 3, 4 or 9");
    ensure!((0.0..1.0).contains(&loss), "--loss {loss}: a share, such as 0.01");
    let dir = tempfile::tempdir().context("making a directory")?;
    let links = Links { delay_ms: delay_ms.into(), jitter_ms: 0.0, loss, seed: 1 };
    let (node, layout) =
        (program(options.node.as_deref())?, Layout::Namespaces(options.shaper.clone(), links));
    // The number of replicas is odd, so each gets a client of either kind.
    let mut bench =
        Bench::start(node, dir.path(), replicas, u32::from(replicas).saturating_mul(2), layout)?;
    let rpc = *bench.endpoints().first().context("no endpoints")?;
    println!(
        "{replicas} replicas, {delay_ms} ms one way, a share of {loss} of the packets lost, \
         {seconds} s"
    );

    let rounds = seconds.div_ceil(ROUND_SECONDS);
    let phase_s = f64::from(seconds) / f64::from(rounds) / 2.0;
    let mut sequencers = Sequencers::default();
    let mut phases = [("busy", rate, Vec::new()), ("quiet", 1, Vec::new())];
    for round in 1..=rounds {
        for (name, rate, all) in &mut phases {
            let (kinds, both) = ([Kind::Payment, Kind::Operation], rate.saturating_mul(2));
            let (answered, ()) =
                bench.run_mixed(&kinds, both, phase_s, |_| sequencers.watch(rpc, phase_s))?;
            let (calls, median, changes) =
                (answered.len(), median_ms(&answered), sequencers.changes);
            eprintln!(
                "{round} of {rounds}, {name}: {calls} calls, median {median:.0} ms, {changes} \
                 changes so far"
            );
            all.extend(answered);
        }
    }
    sequencers.look(rpc)?;

    // Four message delays, or two in a triad (protocol.md 3.2, 9.1).
    let needed_ms = f64::from(delay_ms) * if replicas == 3 { 2.0 } else { 4.0 };
    let (mut figures, mut is_quick) = (serde_json::Map::new(), true);
    for (phase, rate, answered) in phases {
        let (operations, payments): (Vec<_>, Vec<_>) =
            answered.into_iter().partition(|call| call.sum.is_some());
        for (kind, calls) in [("payment", payments), ("operation", operations)] {
            let (median, longest) =
                (median_ms(&calls), calls.iter().map(Answered::latency_ms).fold(0.0, f64::max));
            let (ratio, count) = (median / needed_ms, calls.len());
            println!(
                "{kind}s at {rate} a second: median {median:.0} ms, longest {longest:.0} ms, of \
                 {count}"
            );
            println!(
                "  ratio {ratio:.2} to the {needed_ms} ms that the protocol needs (bound \
                 {RATIO_MAX})"
            );
            figures.insert(
                format!("{phase}_{kind}"),
                json!({ "median_ms": median, "ratio": ratio, "calls": count }),
            );
            is_quick &= ratio <= RATIO_MAX;
        }
    }
    let changes = sequencers.changes;
    println!("changes of the sequencer: {changes} (bound 0)");
    if let Some(path) = &options.json {
        figures.insert("sequencer_changes".into(), changes.into());
        crate::report::json::save(path, &serde_json::to_string_pretty(&figures)?)?;
    }
    println!(
        "replica 0 measures a round trip of {:.0} ms",
        metric(rpc, "smt_committee_round_trip_seconds")? * 1e3
    );
    println!(
        "{} operations were answered; each has run once, in the same order on all replicas",
        bench.check()?
    );
    println!("packets: {}", bench.processes.stop().unwrap_or_default());
    ensure!(changes == 0, "a sequencer was replaced without a fault");
    ensure!(
        is_quick,
        "a median is above {RATIO_MAX} times the round trips that the protocol needs"
    );
    Ok(())
}
