//! The whole run: a network, its accounts, the steps asked for, the checks, and the [`Outcome`].

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use tokio::runtime::Runtime;

use super::accounts::{Accounts, Plan};
use super::calls::Caller;
use super::engine::{Engine, Load, Step, nanos};
use super::ledger::LoadLedger;
use super::meter::Meter;
use super::options::Options;
use super::parts::Peers;
use super::pending::Rules;
use super::progress::Progress;
use super::report::Report;
use super::schedule::to_f64;
use super::session::{Measured, Session};
use super::sockets::Sockets;
use super::{checks, funding, steps};
use crate::interrupt::interrupted;
use crate::measure::{calibrate, machine};
use crate::network::hostile::HostilePeer;
use crate::network::processes::{Processes, Spec, program};
use crate::network::prover::Prover;
use crate::network::target::{Endpoint, Held, Target};
use crate::report::text::count;
use crate::result::{BesideProver, Calibration, Costs, Flood, Mode, Outcome, Overload};

/// Payments in a full batch.
const FULL_BATCH: u32 = 1_000;
/// Payments in flight per shard while `--capacity` measures the highest sustained rate.
const IN_FLIGHT: u64 = 4_000;
/// What a run at the maximum is compared with afterwards: the share of it that a soak and a
/// recovery run at.
const BELOW_MAXIMUM: f64 = 0.7;
/// How long the network is overloaded, and with --short.
const OVERLOADED: (Duration, Duration) = (Duration::from_secs(20), Duration::from_secs(10));
/// How long payments are tried meanwhile: kept shorter, so that accounts come back.
const GIVE_UP_OVERLOADED: Duration = Duration::from_secs(2);
/// How long it is watched afterwards.
const RECOVERY: Duration = Duration::from_secs(15);
/// Longest measurement beside a hostile peer.
const FLOODED: Duration = Duration::from_secs(30);

/// Runs `options` to an outcome. The outcome of a run that is interrupted or fails on the way is
/// returned too, marked as incomplete.
///
/// # Errors
/// What keeps the run from beginning.
pub fn run(options: &Options) -> Result<Outcome> {
    options.check()?;
    let started_unix_s =
        SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
    let running = options.access.is_running().then(|| options.access.target()).transpose()?;
    // Ask for a passphrase before progress is shown on the same terminal.
    let key = running.as_ref().map_or(Ok(None), |target| options.access.key(target))?;
    let stop = Arc::new(AtomicBool::new(false));
    let mut progress = Progress::new(Arc::clone(&stop));
    let runtime = runtime(&stop)?;

    let folder = RunFolder::new(options)?;
    // The generator's machine says nothing about a network that runs elsewhere.
    let calibrate = |progress: &mut Progress| {
        let measure = || {
            progress.begin("calibrating the machine");
            calibrate::primitives(folder.dir())
        };
        (!options.access.is_running()).then(measure).transpose()
    };
    let before = calibrate(&mut progress)?;
    let (mut processes, target) = match running {
        Some(target) => (None, target),
        None => start_network(options, &folder, &mut progress)?,
    };
    let (shards, replicas, epoch_ms) =
        (target.shards().try_into()?, target.replicas(), target.genesis.epoch_ms);
    let options = &Options { shards, replicas, epoch_ms, ..options.clone() };
    let rules = rules(options, &target)?;
    let mut report = Report { started_unix_s, commit: commit(), ..Report::default() };
    report.machine = machine::describe(folder.dir())?;
    report.mode = if processes.is_some() { options.layout()?.mode() } else { Mode::Endpoints };

    let (part, level) = (options.part(), target.genesis.level);
    let keys = |index| match &key {
        Some(key) => funding::load_accounts(key, level, index),
        None => smt_genesis::load_accounts(options.seed, level, index),
    };
    let first_of =
        |offset| keys(offset).first().map(|key| key.public().address()).unwrap_or_default();
    report.accounts = format!("{} in {}", first_of(0).to_bech32(target.hrp()), target.hash);
    progress.begin(&format!("deriving {} accounts per shard", options.own_accounts()));
    let Options { seed, hot_share, hot_accounts, .. } = *options;
    let plan = Plan {
        seed,
        cross_share: options.cross_share(),
        hot_share,
        hot_accounts,
        id_age: std::time::Duration::from_secs(options.id_age),
    };
    let own_keys = |index| keys(part.account(index));
    let mut accounts =
        Accounts::derive(target.genesis.network, level, options.own_accounts(), plan, own_keys);
    let caller = Caller::new(options, &target, &accounts, Arc::clone(&stop)).context("--call")?;
    let unused = Held { balance: options.balance, ..Held::default() };
    let initial = match &key {
        Some(key) => funding::fund(options, &target, key, &accounts, &mut progress)?,
        None if processes.is_some() => vec![unused; accounts.addresses().len()],
        None => target.accounts(accounts.addresses(), &mut progress)?,
    };
    ensure!(
        !initial.contains(&Held::default()),
        "this network has not funded {} accounts of seed {seed} in each shard. Name a key that \
         funds them, with --from or --key-file",
        options.accounts()
    );
    accounts.start_with(&initial, target.genesis.limits.fee().0);

    let (events, received) = mpsc::channel();
    let (gateways, readers) = roles(&target, &rules);
    let sockets =
        runtime.block_on(Sockets::open(&gateways, &readers, options.connections, &events))?;
    drop(events);
    let ledger = LoadLedger::new(accounts, target.shards(), rules);
    let engine = Engine::new(ledger, sockets, received, Arc::clone(&stop));
    let pids = processes.as_ref().map(Processes::pids).unwrap_or_default();
    let meter = Meter::start(&pids, target.replica_endpoints().cloned().collect())?;

    let mut session = Session::new(engine, meter, progress, options, processes.as_mut());
    let others = (1..=part.of).zip(0..).filter(|(number, _)| *number != part.number);
    let others = others.map(|(number, offset)| (number, first_of(offset))).collect();
    session.peers = (part.of > 1).then_some(Peers { target: &target, others });
    session.caller = caller;
    let driven = drive(options, folder.dir(), &target, &mut session, &mut report);
    report.gaps = session.gaps();
    let stopped = match (driven, session.failure()) {
        (_, Some(failure)) => Some(failure),
        (Err(error), None) => Some(format!("{error:#}")),
        (Ok(()), None) => stop.load(Ordering::Relaxed).then(|| "interrupted".to_owned()),
    };
    let (ledger, mut progress) = session.end();
    report.stopped = stopped;
    let checks = if report.stopped.is_none() {
        progress.begin("checking money, roots, receipts and balances");
        checks::all(&target, &ledger)
    } else {
        crate::result::Checks {
            accounting: checks::accounting(&ledger.counts(), false),
            ..Default::default()
        }
    };
    if let Some(processes) = &mut processes {
        progress.begin("stopping the network");
        report.packets = processes.stop();
    }
    let after = if report.stopped.is_none() { calibrate(&mut progress)? } else { None };
    report.calibration = before.map(|before| Calibration { before, after });
    runtime.shutdown_timeout(Duration::from_millis(200));
    let mut outcome = report.outcome(options, &ledger, checks);
    let has_prices = target.genesis.limits.prices.is_some();
    outcome.parameters.insert("prices".to_owned(), has_prices.to_string());
    let version = processes.and_then(|_| node_version(options));
    outcome.parameters.extend(version.map(|version| ("node_version".to_owned(), version)));
    Ok(outcome)
}

/// The version of the `smt-node` that we have started, which tells how it was built.
fn node_version(options: &Options) -> Option<String> {
    let mut node = std::process::Command::new(program(options.node.as_deref()).ok()?);
    Some(smt_harness::output(node.arg("--version")).ok()?.trim().to_owned())
}

/// The sockets' thread, and Ctrl-C or SIGTERM as an early end.
fn runtime(stop: &Arc<AtomicBool>) -> Result<Runtime> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .thread_name("sockets")
        .enable_all()
        .build()
        .context("starting the runtime")?;
    let stop = Arc::clone(stop);
    runtime.spawn(async move {
        if interrupted().await.is_ok() {
            stop.store(true, Ordering::Relaxed);
        }
    });
    Ok(runtime)
}

/// Folder of the run's files. A temporary one is deleted with the value.
#[derive(Debug)]
enum RunFolder {
    Temporary(tempfile::TempDir),
    Kept(PathBuf),
}

impl RunFolder {
    fn new(options: &Options) -> Result<RunFolder> {
        let name = tempfile::Builder::new().prefix("smt-bench-").to_owned();
        match &options.state {
            None => {
                Ok(RunFolder::Temporary(name.tempdir().context("making a temporary directory")?))
            }
            Some(parent) => {
                std::fs::create_dir_all(parent)
                    .with_context(|| format!("making {}", parent.display()))?;
                let made = name
                    .tempdir_in(parent)
                    .with_context(|| format!("making a directory in {}", parent.display()))?;
                Ok(RunFolder::Kept(made.keep()))
            }
        }
    }

    fn dir(&self) -> &Path {
        match self {
            RunFolder::Temporary(dir) => dir.path(),
            RunFolder::Kept(dir) => dir,
        }
    }
}

/// Starts a network of our own.
fn start_network(
    options: &Options,
    folder: &RunFolder,
    progress: &mut Progress,
) -> Result<(Option<Processes>, Target)> {
    let spec = Spec {
        node: program(options.node.as_deref())?,
        shape: options.shape(),
        layout: options.layout()?,
        genesis_flags: "",
    };
    progress.begin(&format!("starting {}", spec.shape));
    let processes = Processes::start(&spec, folder.dir(), &|words| words)?;
    let target = Target::of(&processes)?;
    Ok((Some(processes), target))
}

/// The rules of the run. They number each shard's endpoints from 0, and use as many as every shard
/// has.
fn rules(options: &Options, target: &Target) -> Result<Rules> {
    ensure!(
        options.cross_share() <= 0.0 || target.shards() > 1,
        "--cross-share needs several shards"
    );
    let width = u8::try_from(target.width())?;
    ensure!(options.gateway.is_none_or(|only| only < width), "--gateway must be below {width}");
    let rules =
        Rules::new(width, options.gateway, nanos(options.give_up()), options.every_receipt());
    // Each account pays through one gateway.
    let least = u32::try_from(rules.gateways.len())?.saturating_mul(
        match options.capacity || options.costs {
            true => FULL_BATCH,
            false => options.part().of,
        },
    );
    ensure!(options.accounts() >= least, "this run needs --accounts {least} or more");
    Ok(if options.all_readers { rules.with_all_readers(width) } else { rules })
}

/// The endpoints that take payments and those that are listened to, numbered as in the rules.
fn roles(target: &Target, rules: &Rules) -> (Vec<Endpoint>, Vec<Endpoint>) {
    let pick = |wanted: &[u8]| {
        let numbered =
            (0..target.shards()).flat_map(|shard| target.of_shard(shard).zip(0..=u8::MAX));
        let picked = numbered.filter(|(_, number)| wanted.contains(number));
        picked.map(|(endpoint, replica)| Endpoint { replica, ..endpoint.clone() }).collect()
    };
    (pick(&rules.gateways), pick(&rules.readers))
}

/// The steps that were asked for.
fn drive(
    options: &Options,
    dir: &Path,
    target: &Target,
    session: &mut Session<'_>,
    report: &mut Report,
) -> Result<()> {
    let (warm_up, duration) = (options.warm_up(), options.duration());
    let short_warm_up = warm_up.min(Duration::from_secs(2));
    let (mut rate, part) = (options.rate(), options.part());
    let poisson = options.poisson.then_some(options.seed.wrapping_add(part.offset().into()));
    let open = |rate| Load::Open { rate: rate / f64::from(part.of), poisson };
    // A header commits to a payment an epoch after it at the latest, the payee's shard takes it two
    // later.
    let settle = target.epochs(4).saturating_add(Duration::from_secs(3));
    let short = |load| Step {
        load,
        warm_up: short_warm_up,
        duration: options.step(),
        settle: None,
        drain: true,
    };
    let whole = |load| Step { load, warm_up, duration, settle: Some(settle), drain: true };
    let long = |load| Step { duration: options.long_step(), ..whole(load) };
    let probe = |session: &mut Session<'_>, step: &Step, rate: f64, name: &str| {
        let measured = session.run(step, &format!("{name}: {rate:.0}/s"))?;
        ensure!(!session.stopped(), "interrupted");
        let point = session.point(rate, &measured);
        session.tell(&point);
        Ok((point, measured))
    };

    if options.costs || options.capacity {
        let lone =
            session.run(&short(Load::Batches { size: 1 }), "measuring batches of one payment")?;
        let full = session
            .run(&long(Load::Batches { size: FULL_BATCH.into() }), "measuring full batches")?;
        report.costs = costs(&lone, &full);
        rate = (full.per_second() / 2.0).round().max(100.0);
        if options.costs {
            report.measured = Some(full);
            return Ok(());
        }
    }
    for point in &options.sweep {
        report.sweep.push(probe(session, &short(open(*point)), *point, "sweep")?.0);
    }
    // The run's own figures are those at the highest rate that was held.
    rate = report
        .sweep
        .iter()
        .filter(|point| point.held)
        .map(|point| point.rate)
        .reduce(f64::max)
        .unwrap_or(rate);
    let mut confirmed = None;
    if options.find_max || options.capacity {
        let (name, within) = (
            format!("looking for a p99 of {} ms", options.p99_bound),
            if options.short { 1.2 } else { 1.06 },
        );
        let measure = |rate| Ok(probe(session, &short(open(rate)), rate, &name)?.0);
        let (found, points) = steps::find_max(rate, options.p99_bound, within, measure)?;
        ensure!(
            found.is_some() || options.capacity,
            "no rate was held: no payment becomes final in time"
        );
        (report.sweep, rate) = (points, found.unwrap_or(rate));
        // A search by short steps is optimistic, so a long step has to confirm it.
        let lower = std::iter::successors(found.filter(|_| !options.soak), |rate| Some(rate * 0.9));
        for tried in lower.take(5) {
            let (point, measured) = probe(session, &long(open(tried)), tried, "measuring")?;
            (rate, confirmed) = (tried, Some(measured));
            if point.held {
                report.rate_within_p99 = Some(rate);
                break;
            }
            report.sweep.push(point);
        }
    }
    if options.soak && options.find_max {
        rate *= BELOW_MAXIMUM;
    }
    let closed = options.closed.or(options.capacity.then_some(IN_FLIGHT));
    let load =
        closed.map_or(open(rate), |all| Load::Closed { in_flight: all.div_ceil(part.of.into()) });
    let measured = match confirmed.filter(|_| closed.is_none()) {
        Some(measured) => measured,
        None => {
            fill(session, &Step { drain: false, ..short(load) }, options.payments_before())?;
            session.run(&whole(load), "measuring")?
        }
    };
    if options.soak {
        report.soak = steps::soak(&measured.figures.seconds);
    }
    report.rate = closed.is_none().then_some(rate);
    let again = Step { duration, ..short(load) };
    if let Some(frames) = options.flood {
        let step = Step { duration: duration.min(FLOODED), ..again };
        report.flood = Some(flood(dir, session, &step, measured.per_second(), frames)?);
    }
    if let Some(circuits) = &options.prove {
        let url = target.first(0)?.client.endpoint();
        let prover = Prover::start(&program(options.node.as_deref())?, url, circuits, dir)?;
        report.prover = Some(prove(prover, session, &again, &measured)?);
    }
    report.measured = Some(measured);
    if let Some(factor) = options.overload {
        report.overload = Some(overload(options, session, report, rate, factor)?);
    }
    Ok(())
}

/// Repeats `step` until the run has made so many `payments` final.
fn fill(session: &mut Session<'_>, step: &Step, payments: u64) -> Result<()> {
    while session.finals() < payments {
        let name =
            format!("warming up: {} of {} payments", count(session.finals()), count(payments));
        ensure!(session.run(step, &name)?.finals() > 0, "no payment becomes final");
    }
    Ok(())
}

/// What batches of one payment and full ones have cost. The multiple of signature checks is added
/// once the machine is calibrated again.
fn costs(lone: &Measured, full: &Measured) -> Option<Costs> {
    let cpu_us = |step: &Measured| step.used.as_ref()?.replica_cpu_us(step.finals());
    let usage = &full.used.as_ref().filter(|_| full.finals() > 0)?.usage;
    let busiest = usage.busiest.iter().max_by(|a, b| a.cores.total_cmp(&b.cores));
    Some(Costs {
        batch_cpu_us: cpu_us(lone).zip(cpu_us(full)).map(|(lone, payment)| lone - payment),
        payment_cpu_us: cpu_us(full),
        payment_over_signature_checks: None,
        busiest_thread: busiest
            .map(|busiest| format!("`{}` of {}", busiest.thread, busiest.process)),
        busiest_thread_us: busiest.map(|busiest| busiest.cores * 1e6 / full.per_second()),
        stages: usage.stages.clone(),
    })
}

/// Runs `step` beside a hostile peer.
fn flood(
    dir: &Path,
    session: &mut Session<'_>,
    step: &Step,
    without: f64,
    frames: f64,
) -> Result<Flood> {
    let peer = HostilePeer::start(dir, frames)?;
    let measured =
        session.run(step, &format!("measuring beside a hostile peer: {frames:.0} frames/s"))?;
    let harm = peer.stop()?;
    let per_second = measured.per_second();
    let ratio = per_second / without;
    Ok(Flood { per_second, ratio, p99_ms: measured.p99_ms(), harm })
}

/// Runs `step` beside a prover, which was not there when `without` was measured.
fn prove(
    prover: Prover,
    session: &mut Session<'_>,
    step: &Step,
    without: &Measured,
) -> Result<BesideProver> {
    let measured = session.run(step, "measuring beside a prover")?;
    let proofs = prover.stop()?;
    let cpu =
        without.used.as_ref().map_or(0.0, |used| used.usage.replica_cpu_s + used.usage.other_cpu_s);
    Ok(BesideProver {
        p99_without_ms: without.p99_ms().unwrap_or(0.0),
        p99_ms: measured.p99_ms().unwrap_or(0.0),
        per_second: measured.per_second(),
        cores_without: cpu / without.figures.window_s(),
        proofs,
    })
}

/// Offers `factor` times `maximum`, then looks how the network recovers.
fn overload(
    options: &Options,
    session: &mut Session<'_>,
    report: &Report,
    maximum: f64,
    factor: f64,
) -> Result<Overload> {
    let load = |rate| Load::Open { rate, poisson: None };
    let duration = if options.short { OVERLOADED.1 } else { OVERLOADED.0 };
    let step = Step {
        load: load(maximum * factor),
        warm_up: Duration::ZERO,
        duration,
        settle: None,
        drain: false,
    };
    session.set_give_up(GIVE_UP_OVERLOADED);
    let refused_before = session.refusals();
    let over = session.run(&step, &format!("overloading: {:.0}/s offered", maximum * factor))?;
    let refused = session.refusals().saturating_sub(refused_before);
    let rate = maximum * BELOW_MAXIMUM;
    let step = Step {
        load: load(rate),
        warm_up: Duration::ZERO,
        duration: RECOVERY,
        settle: None,
        drain: true,
    };
    // What the overload left in the generator's own queues is given up as soon as before: the
    // network is to recover from it.
    let after = session.run(&step, &format!("recovering: {rate:.0}/s"))?;
    session.set_give_up(options.give_up());
    let shards = session.shards();
    let per_second = over.per_second();
    let best = report.measured.as_ref().map_or(maximum, |measured| measured.per_second());
    // The last second of the load may be a part of one.
    let whole: Vec<_> =
        after.figures.seconds.iter().filter(|second| second.at_s < 15).cloned().collect();
    Ok(Overload {
        maximum_per_second: best,
        factor: to_f64(over.figures.sent) / over.figures.window_s() / shards / best,
        per_second,
        ratio: per_second / best,
        refused,
        recovered_after_s: steps::recovered_after_s(&whole, rate * shards, options.p99_bound),
        recovery: whole,
    })
}

/// The commit that `scripts/bench` has built, or else this program's version.
fn commit() -> String {
    // No `SMT_` name: replicas refuse those they do not know.
    let named = std::env::var("BENCH_COMMIT").ok().filter(|commit| !commit.is_empty());
    named.unwrap_or_else(|| concat!("smt-bench ", env!("CARGO_PKG_VERSION")).into())
}
