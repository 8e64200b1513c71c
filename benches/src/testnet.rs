//! `smt-bench testnet`, which `scripts/test testnet` calls and documents: processes that find each
//! other through one bootnode, under the load of `smt-bench tps`.
//!
//! | module | holds |
//! | --- | --- |
//! | [`network`] | the processes |
//! | [`scenarios`] | what happens to them under load: kills, a late replica, an upgrade, a replaced seat |
//! | [`checks`] | the cost at rest, and the checks that `tps` does not make |
#![expect(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    reason = "numbers and indices come from checked options, and a panic only fails the test"
)]

mod checks;
mod network;
mod scenarios;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::{Args, value_parser};
use smt_harness::{Process, eventually, output};

use crate::report::json;
use crate::result::Outcome;
use network::Network;

/// Longest wait for a replica.
const LONG: Duration = Duration::from_secs(60);

/// The options of `scripts/test testnet`; see its `--help`.
#[derive(Debug, Args)]
pub struct Options {
    #[arg(long, default_value_t = 3)]
    shards: u16,
    #[arg(long, default_value_t = 3)]
    replicas: u8,
    #[arg(long, default_value_t = 60, value_parser = value_parser!(u64).range(1..))]
    seconds: u64,
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(1..))]
    rate: u32,
    #[arg(long, default_value_t = 0)]
    accounts: u32,
    #[arg(long)]
    epoch_ms: Option<u32>,
    #[arg(long, group = "scenario")]
    kill_random: bool,
    #[arg(long, group = "scenario")]
    late: bool,
    #[arg(long, group = "scenario")]
    upgrade: bool,
    #[arg(long, requires = "upgrade")]
    from: Option<PathBuf>,
    #[arg(long, group = "scenario", requires = "circuits")]
    replace: bool,
    #[arg(long)]
    shape: bool,
    #[arg(long, default_value_t = 0.0, default_value_if("shape", "true", "20"))]
    delay_ms: f64,
    #[arg(long, default_value_t = 0.0, default_value_if("shape", "true", "0.01"))]
    loss: f64,
    #[arg(long, default_value_t = 9700)]
    base_port: u16,
    #[arg(long)]
    state: Option<PathBuf>,
    /// The compiled circuits, for --replace.
    #[arg(long)]
    circuits: Option<PathBuf>,
    /// The smt-node program [default: the one beside this program]
    #[arg(long)]
    node: Option<PathBuf>,
    #[arg(long, env = "BENCH_SHAPER", default_value = "benches/shaper")]
    shaper: PathBuf,
}

/// Runs a test network to its end.
///
/// # Errors
/// A check fails, a replica ends by itself, or the network does not come up.
pub fn run(options: &Options) -> Result<()> {
    let Options { seconds, replace, .. } = *options;
    ensure!(
        !options.kill_random || seconds >= 20,
        "--kill-random with --seconds {seconds}: 20 or more"
    );
    ensure!(
        !(options.late || replace) || seconds >= 60,
        "--late or --replace with --seconds {seconds}: 60 or more"
    );
    ensure!(
        !replace || (options.shards, options.replicas) == (3, 3),
        "--replace needs three shards of three replicas"
    );
    ensure!((0.0..1.0).contains(&options.loss), "--loss {}: a share, such as 0.01", options.loss);
    ensure!(options.from.as_ref().is_none_or(|from| from.is_file()), "--from: no such program");
    if let Some(dir) = &options.state {
        ensure!(!dir.exists(), "--state {} exists", dir.display());
        return run_in(options, dir);
    }
    let dir = tempfile::Builder::new().prefix("smt-testnet-").tempdir()?.keep();
    run_in(options, &dir).inspect_err(|_| eprintln!("logs are kept in {}", dir.display()))?;
    Ok(std::fs::remove_dir_all(dir)?)
}

fn run_in(options: &Options, dir: &Path) -> Result<()> {
    let mut network = Network::start(options, dir)?;
    match options {
        Options { kill_random: true, .. } => scenarios::kill_random(&mut network),
        Options { late: true, .. } => scenarios::late(&mut network),
        Options { upgrade: true, .. } => scenarios::upgrade(&mut network),
        Options { replace: true, .. } => scenarios::replace(&mut network),
        _ => under_load(&mut network, options.seconds, "", |_, _| Ok(())).map(drop),
    }?;
    network.urls().iter().try_for_each(|rpc| smt_harness::probe::check_blames_nobody(rpc))?;
    checks::same_cuts(&network.urls())?;
    eprintln!(
        "all {} replicas are ready and connected; {} kills, checks passed",
        network.count, network.kills
    );
    Ok(())
}

/// Measures the network at rest, then runs `smt-bench tps` with more `flags`, which checks money,
/// state roots, receipts and balances. Meanwhile it watches the global cuts and calls `scenario`
/// with the time at which the load will end.
fn under_load(
    network: &mut Network<'_>,
    seconds: u64,
    flags: &str,
    scenario: impl FnOnce(&mut Network<'_>, Instant) -> Result<()>,
) -> Result<Outcome> {
    let Options { shards, rate, .. } = *network.options;
    let (urls, result) = (network.urls(), network.home.path("result.json"));
    checks::cost_at_rest(&urls, network.epoch_ms)?;

    // Elsewhere the generator has a machine of its own, so it gets priority where that is allowed.
    let may_go_first = output(Command::new("nice").args(["-n", "-10", "nice"]))
        .is_ok_and(|now| now.trim() == "-10");
    let mut tps = Command::new("nice");
    tps.args(["-n", if may_go_first { "-10" } else { "0" }]).arg(std::env::current_exe()?);
    let (endpoints, accounts) = (urls.join(","), network.payers());
    let cross = if shards > 1 { 0.2 } else { 0.0 };
    let flags = format!(
        "tps --endpoints {endpoints} --seed 1 --accounts {accounts} --rate {rate} --duration \
         {seconds} --warm-up 5 --cross-share {cross} {flags}"
    );
    tps.args(flags.split_whitespace()).arg("--genesis").arg(network.home.path("net/genesis.bin"));
    tps.arg("--json").arg(&result);
    let mut load = Process::spawn("the load", tps, Some(&network.home.path("load.log")))?;
    let (stop, stopped) = std::sync::mpsc::channel();
    let watch = std::thread::spawn(move || checks::watch_cuts(&urls, &stopped));

    // A replica that is killed while the generator still connects would end the run.
    eventually("the load begins", 10 * LONG, || match load.check_running() {
        Ok(()) if !load.errors().contains("\nmeasuring") => Err(load.errors()),
        running => Ok(running),
    })??;
    eprintln!("{seconds} s of load");
    let length = Duration::from_secs(5 + seconds);
    scenario(network, Instant::now() + length)?;
    let status = load.wait(length + 10 * LONG)?;
    eprint!("{}", load.errors());
    println!("{}", load.stop().join("\n"));
    drop(stop);
    watch.join().ok().context("watching the global cuts")??;
    network.wait_all()?;
    ensure!(status.success(), "the load or its checks failed ({status})");
    json::load(&result)
}
