//! Three replica processes with public limits under all attacks at once, beside payments, a chat, a
//! shielded pool and a new replica that fetches the state. Strangers also attack a follower, whose
//! honest client must be served all the same.
//!
//! The attackers get gas for as long as the honest users work. Then they go on without refills, and
//! the shard must become idle.

mod attacks;
mod chat;
mod crowds;
mod honest;
pub(crate) mod pool;
pub mod remote;
mod strangers;
mod treasury;
mod usage;
pub(crate) mod user;
mod victim;

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{Scope, ScopedJoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::{Args as _, FromArgMatches as _};
use serde_json::json;
use smt_genesis::Shape;
use smt_genesis::limits::Bounds;
use smt_genesis::shape::faucet_default;
use smt_harness::{Home, Process, Ready, ports, probe};
use smt_types::ShardAddress;

use crate::load::schedule::{to_f64, to_u64};
use crate::load::{self, tps};
use crate::network::processes::{Layout, Processes, Spec, example, program};
use crate::network::target::{PROXY, Target};
use crate::result::{Outcome, Verdict};
use attacks::Armed;
use crowds::{Answers, Tally};
use honest::{Call, Honest, NEWCOMER, OUTSIDER, REGULARS};
use treasury::Treasury;
use usage::{BudgetUse, Usage};
use user::{User, join};
use victim::Victim;

/// Accounts that pay. Those behind them belong to the owner of the honest objects and the
/// attackers, and later ones have no money.
const PAYERS: u32 = 20_000;
const FUNDED: u32 = PAYERS + 32;

/// Attackers crowd the first one. The sequencer can hardly tell the second from the attackers' new
/// objects.
const CHATS: [&str; 3] = [
    "members of a crowded chat",
    "a member of a chat whose first post comes with the attacks",
    "a member of the crowded chat who also pays, through a follower",
];

/// Payments a second with `--short`.
const SHORT_RATE: u32 = 100;

/// Longest measurement of payments without attacks, in seconds.
const CALM_SECONDS: u32 = 30;

/// The attackers must have gas for so many seconds.
const PAID_SECONDS_MIN: f64 = 60.0;

/// The share of the honest transfers that the pool must run.
const TRANSFERS_MIN: f64 = 0.95;

/// A shard is idle if it uses at most this share of its budget during so many seconds.
const IDLE_SHARE: f64 = 0.01;
const IDLE_SECONDS: usize = 10;

/// Time for the public follower to start and to catch up.
const FOLLOWER_START: Duration = Duration::from_secs(120);

/// What each replica keeps of old epochs.
const RETAIN_BYTES: u64 = 512 << 20;

/// Flags of `smt-bench hostile`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// A smoke test of some seconds at a low rate, in which latencies and idleness are not judged.
    #[arg(long)]
    pub short: bool,
    /// Seconds of honest work, during which the attackers get gas [default: 90, with --short 8].
    #[arg(long, value_name = "S", value_parser = clap::value_parser!(u32).range(4..86_400))]
    pub duration: Option<u32>,
    /// Payments a second [default: a quarter of the highest rate, with --short 100].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub rate: Option<u32>,
    /// The smt-node program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    pub node: Option<PathBuf>,
    /// Keep the replicas' states and logs in this directory.
    #[arg(long, value_name = "DIR")]
    pub state: Option<PathBuf>,
    /// Write the figures to this file, with memory and disk for each second.
    #[arg(long, value_name = "FILE", value_parser = crate::report::json::writable)]
    pub json: Option<PathBuf>,
}

impl Options {
    fn seconds(&self) -> u32 {
        self.duration.unwrap_or(if self.short { 8 } else { 90 })
    }

    /// The word for a bound.
    fn judged(&self, is_held: bool) -> &'static str {
        match is_held {
            _ if self.short => "not judged",
            true => "held",
            false => "MISSED",
        }
    }
}

/// The network under attack.
struct Bench<'a> {
    options: &'a Options,
    home: Home,
    /// The process and the state directory of each replica.
    replicas: Vec<(u32, PathBuf)>,
    victim: Victim,
}

/// The attacks before they begin.
struct Siege {
    attacks: Vec<Armed>,
    treasury: Treasury,
    tally: Tally,
}

/// What honest users have seen.
struct Served {
    payments: Outcome,
    /// The calls of each of [`CHATS`].
    chats: [Vec<Call>; 3],
    transfers: Vec<Call>,
    /// How long a new replica took to catch up, and the most memory that it had.
    fetch: Result<(Duration, u64)>,
}

/// What the attacks have achieved and cost.
#[derive(serde::Serialize)]
struct Attacked {
    /// How long they got refills. The next four figures are about that time.
    paid_s: f64,
    /// The share of its budget that the shard has used.
    busy_share: f64,
    /// The share of the payers that waited for a refill, on average.
    dry_share: f64,
    /// Their gas and fees, in base units.
    spent_per_minute: f64,
    answers: Answers,
    /// When the last measurement of the budget began, counted from the last refill, and the share
    /// that was used in it.
    idle_after_s: f64,
    idle_share: f64,
    /// The keys and objects that pay for attacks, and those of them that have run dry in the end.
    payers: usize,
    dry_payers: usize,
}

impl Bench<'_> {
    fn start<'a>(
        options: &'a Options,
        node: PathBuf,
        dir: &Path,
    ) -> Result<(Bench<'a>, Processes)> {
        let shape = Shape::new(1, 3, 1, 1_000);
        let shape = Shape { accounts: FUNDED, balance: 1 << 44, public_limits: true, ..shape };
        // Clients that do not come through the proxy share the loopback address, and so its
        // connections.
        let settings = dir.join("settings.toml");
        std::fs::create_dir_all(dir)?;
        std::fs::write(
            &settings,
            format!("[rpc]\nconnections_per_address_max = 256\nproxies = [\"{PROXY}\"]\n"),
        )?;
        let flags = [
            "--retain-bytes".into(),
            RETAIN_BYTES.to_string().into(),
            "--config".into(),
            settings.into(),
        ];
        let spec = Spec { node, shape, layout: Layout::Processes, genesis_flags: "" };
        let processes = Processes::start(&spec, dir, &|words| [words, flags.to_vec()].concat())?;
        let genesis = Target::of(&processes)?.genesis;
        let endpoints = processes.endpoints().iter().map(|endpoint| endpoint.rpc).collect();
        let home = Home { program: spec.node, dir: dir.to_owned() };
        let state = |((_, pid), replica)| (pid, home.state(format!("root/{replica}")));
        let replicas = processes.pids().into_iter().zip(0..3).map(state).collect();
        let victim =
            Victim { genesis, shard: ShardAddress::ROOT, endpoints, first_account: PAYERS };
        Ok((Bench { options, home, replicas, victim }, processes))
    }

    /// Runs `smt-bench tps` with these flags.
    fn pay(&self, flags: &str) -> Result<Outcome> {
        let endpoints: Vec<String> =
            self.victim.endpoints.iter().map(ToString::to_string).collect();
        let endpoints = endpoints.join(",");
        let few = self.options.rate.unwrap_or(SHORT_RATE).saturating_mul(5).min(PAYERS);
        let payers = if self.options.short { few } else { PAYERS };
        let line = format!("tps --short --accounts {payers} --endpoints {endpoints} {flags}");
        let matches = load::options::Options::augment_args(clap::Command::new("tps"))
            .try_get_matches_from(line.split(' '))?;
        let mut options = load::options::Options::from_arg_matches(&matches)?;
        options.access.genesis = Some(self.home.path("net/genesis.bin"));
        // The receipts of the last seconds: the replicas soon delete older ones.
        options.every_receipt = Some(5);
        let outcome = tps::run(&options)?;
        ensure!(outcome.complete, "payments have stopped: {}", outcome.stopped.unwrap_or_default());
        Ok(outcome)
    }

    fn rate(&self) -> Result<f64> {
        let Options { rate, short, .. } = *self.options;
        if let Some(rate) = rate.or(short.then_some(SHORT_RATE)) {
            return Ok(rate.into());
        }
        let search = self.pay("--find-max --rate 4000")?;
        passed(&search)?;
        let highest = search.rate();
        println!("the highest rate of payments is {highest:.0} a second");
        Ok((highest / 4.0).round())
    }

    /// Starts a follower that takes this machine for a proxy. Returns it with its endpoint.
    fn follower(&self, name: &str, patience: Duration) -> Result<(Process, String)> {
        let (home, listen) = (&self.home, format!("/ip4/127.0.0.1/tcp/{}", ports::reserve(1)?));
        let mut command =
            home.node(name, &format!("--follow root --rpc 127.0.0.1:0 --listen {listen}"));
        command
            .arg("--address-book")
            .arg(home.path("net/network.toml"))
            .env("SMT_RPC_PROXIES", "127.0.0.1");
        command.args(["--retain-bytes", &RETAIN_BYTES.to_string()]);
        let follower = Process::spawn(name, command, Some(&home.path(&format!("log/{name}.log"))))?;
        let rpc = follower.ready::<Ready>(patience)?.rpc;
        Ok((follower, rpc))
    }

    /// Starts a follower after `delay`, and waits until it has caught up.
    fn fetch(&self, delay: Duration) -> Result<(Duration, u64)> {
        std::thread::sleep(delay);
        let (home, began, patience) =
            (&self.home, Instant::now(), delay.div_f64(2.0).max(Duration::from_secs(60)));
        let (follower, own) = self.follower("follower", patience)?;
        let epoch = |rpc: &str| {
            probe::metrics(rpc, "smt_epoch ")?.first().map(|(_, epoch)| *epoch).context("no epoch")
        };
        let other = self.victim.endpoints.first().context("no replica")?;
        smt_harness::eventually("the new replica has caught up", patience, || {
            let (newest, own) = (epoch(&format!("http://{other}"))?, epoch(&own)?);
            ensure!(own + 2.0 >= newest, "it is at epoch {own} of {newest}");
            Ok(())
        })?;
        Ok((began.elapsed(), Usage::of(follower.pid(), &home.state("follower"))?.memory_peak))
    }

    fn budget_use(&self) -> Result<BudgetUse> {
        BudgetUse::of(
            *self.victim.endpoints.first().context("no replica")?,
            &self.victim.genesis.limits,
        )
    }

    /// Runs payments, the chats and the pool together. `public` is the endpoint of a follower.
    fn serve(&self, honest: &mut Honest, public: SocketAddr, rate: f64) -> Result<Served> {
        let Honest { chats: [used, new], ref mut forger, ref owner } = *honest;
        let (victim, is_over, seconds) =
            (&self.victim, &AtomicBool::new(false), self.options.seconds());
        let regulars =
            REGULARS.into_iter().map(|number| victim.user(number)).collect::<Result<Vec<_>>>()?;
        let (newcomer, outsider) = (victim.user(NEWCOMER)?, victim.user(OUTSIDER)?.at(public));
        std::thread::scope(|scope| {
            let start = Instant::now();
            let chatter = |mut user: User, chat, payee| {
                every(scope, is_over, Duration::from_millis(500), move |number| {
                    Ok(Call::chat(&mut user, chat, payee, number, start))
                })
            };
            let regulars: Vec<_> =
                regulars.into_iter().map(|user| chatter(user, used, None)).collect();
            let (newcomer, outsider) =
                (chatter(newcomer, new, None), chatter(outsider, used, Some(owner.address())));
            // Each transfer has a thread of its own, so a slow pool does not get fewer.
            let wallets = every(scope, is_over, Duration::from_secs(1), move |number| {
                let (address, arguments) = (forger.pool.address, pool::arguments(&forger.make())?);
                Ok(scope
                    .spawn(move || Ok(Call::transfer(victim, address, &arguments, number, start))))
            });
            let delay = Duration::from_secs((seconds / 2).into());
            let fetch = scope.spawn(move || self.fetch(delay));
            let payments = self.pay(&format!("--live-signed --rate {rate} --duration {seconds}"));
            let fetch = join(fetch);
            is_over.store(true, Ordering::Relaxed);
            let regulars = regulars.into_iter().map(join).collect::<Result<Vec<_>>>()?.concat();
            let chats = [regulars, join(newcomer)?, join(outsider)?];
            let transfers = join(wallets)?.into_iter().map(join).collect::<Result<_>>()?;
            Ok(Served { payments: payments?, chats, transfers, fetch })
        })
    }

    /// The same under attack, with refills for the attackers. Afterwards it waits until the shard
    /// is idle, while they keep trying.
    fn besiege(
        &self,
        honest: &mut Honest,
        public: SocketAddr,
        rate: f64,
        siege: Siege,
    ) -> Result<(Served, Attacked)> {
        let Siege { attacks, mut treasury, tally } = siege;
        let (victim, is_over) = (&self.victim, &AtomicBool::new(false));
        let (worth, before) = (treasury.worth()?, self.budget_use()?);
        std::thread::scope(|scope| {
            let attack = |(Armed { name, pause, mut round, .. }, index)| {
                every(scope, is_over, pause, move |number| {
                    round(&victim.stranger(index, number)?, number).context(name)
                })
            };
            let attackers: Vec<_> = attacks.into_iter().zip(0..).map(attack).collect();
            let mut watch = || {
                // A round of refills that fails counts as one in which all payers have waited.
                let payers = treasury.payers.len();
                let (served, dry) = beside(
                    treasury::PAUSE,
                    || Ok(treasury.refill().unwrap_or(payers)),
                    || self.serve(honest, public, rate),
                )?;
                let (after, answers) = (self.budget_use()?, tally.answers());
                let (paid_s, spent) =
                    (after.seconds_since(&before), worth.saturating_sub(treasury.worth()?));
                println!("the attackers get no more gas");
                let (idle_after_s, idle_share) = self.wait_until_idle()?;
                let attacked = Attacked {
                    paid_s,
                    busy_share: after.share_since(&before),
                    dry_share: dry.iter().sum::<usize>() as f64
                        / dry.len().saturating_mul(payers) as f64,
                    spent_per_minute: to_f64(spent) * 60.0 / paid_s,
                    answers,
                    idle_after_s,
                    idle_share,
                    payers,
                    dry_payers: treasury.dry()?,
                };
                anyhow::Ok((served, attacked))
            };
            let seen = watch();
            is_over.store(true, Ordering::Relaxed);
            attackers.into_iter().try_for_each(|thread| join(thread).map(drop)).and(seen)
        })
    }

    /// Waits until the shard is idle, at most twice as long as the payments have run. Returns how
    /// many seconds have passed before the last [`IDLE_SECONDS`], and the share of the budget that
    /// was used during those.
    fn wait_until_idle(&self) -> Result<(f64, f64)> {
        let (first, patience_s) = (self.budget_use()?, 2.0 * f64::from(self.options.seconds()));
        let mut window = VecDeque::from([first]);
        loop {
            std::thread::sleep(Duration::from_secs(1));
            let newest = self.budget_use()?;
            window.push_back(newest);
            let Some(oldest) = (window.len() > IDLE_SECONDS).then(|| window.pop_front()).flatten()
            else {
                continue;
            };
            let share = newest.share_since(&oldest);
            if share <= IDLE_SHARE || newest.seconds_since(&first) > patience_s {
                return Ok((oldest.seconds_since(&first), share));
            }
        }
    }

    /// Prepares all attacks, and gives them their first gas.
    fn arm(&self, honest: &Honest, follower: SocketAddr) -> Result<Siege> {
        let (mut attacks, tally, [chat, _]) = (self.victim.arm()?, Tally::default(), honest.chats);
        let crowds = crowds::arm(&self.victim, chat, Some(&honest.forger), &tally)?;
        let strangers = strangers::arm(&self.victim, follower, chat)?;
        let names = |attacks: &[Armed]| {
            attacks.iter().map(|attack| attack.name).collect::<Vec<_>>().join(", ")
        };
        println!("attacks on the shard: {}", names(&attacks));
        println!("attacks on honest objects: {}", names(&crowds));
        println!("attacks on a follower: {}", names(&strangers));
        attacks.extend(crowds.into_iter().chain(strangers));
        Ok(Siege { treasury: self.victim.fund(&attacks)?, attacks, tally })
    }
}

/// Calls `round` after each `pause` on a new thread, until `is_over` is set. A round that fails
/// ends the thread.
fn every<'scope, T: Send + 'scope>(
    scope: &'scope Scope<'scope, '_>,
    is_over: &'scope AtomicBool,
    pause: Duration,
    mut round: impl FnMut(u32) -> Result<T> + Send + 'scope,
) -> ScopedJoinHandle<'scope, Result<Vec<T>>> {
    scope.spawn(move || {
        let numbers = (0..).take_while(|_| !is_over.load(Ordering::Relaxed));
        let paced = |number| {
            let began = Instant::now();
            let done = round(number);
            std::thread::sleep(pause.saturating_sub(began.elapsed()));
            done
        };
        numbers.map(paced).collect()
    })
}

/// Calls `round` after each `pause` for as long as `work` runs.
fn beside<T, R: Send>(
    pause: Duration,
    mut round: impl FnMut() -> Result<R> + Send,
    work: impl FnOnce() -> Result<T>,
) -> Result<(T, Vec<R>)> {
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let rounds = every(scope, &is_over, pause, |_| round());
        let done = work();
        is_over.store(true, Ordering::Relaxed);
        Ok((done?, join(rounds)?))
    })
}

fn p99_ms(payments: &Outcome) -> f64 {
    payments.latency_ms.r#final.as_ref().map_or(f64::NAN, |latency| latency.p99)
}

fn mib(bytes: u64) -> f64 {
    to_f64(bytes) / f64::from(1 << 20)
}

/// Sorts calls, the slowest first. Returns the median and the longest time.
fn sort_by_time(calls: &mut [Call]) -> [f64; 2] {
    calls.sort_by(|one, other| other.took_s.total_cmp(&one.took_s));
    [calls.len() / 2, 0].map(|index| calls.get(index).map_or(f64::NAN, |call| call.took_s))
}

fn report_chat(options: &Options, name: &str, calls: &mut [Call]) {
    let [median, longest] = sort_by_time(calls);
    let (count, slow) = (calls.len(), calls.partition_point(|call| call.took_s > 1.0));
    println!(
        "{name}: {count} calls, median {median:.3} s, longest {longest:.3} s, {slow} over 1 s: {}",
        options.judged(longest <= 1.0)
    );
    for Call { method, at_s, took_s, .. } in calls.iter().take(slow.min(10)) {
        println!("  `{method}` at {at_s:.0} s took {took_s:.3} s");
    }
}

/// Returns the share of the transfers that have run.
fn report_pool(options: &Options, transfers: &mut [Call]) -> f64 {
    let ([median, longest], count) = (sort_by_time(transfers), transfers.len());
    let ran = transfers.iter().filter(|call| call.error.is_none()).count();
    let share = ran as f64 / count as f64;
    println!(
        "the pool has run {ran} of {count} honest transfers (bound {:.0} %), median {median:.3} \
         s, longest {longest:.3} s: {}",
        100.0 * TRANSFERS_MIN,
        options.judged(share >= TRANSFERS_MIN)
    );
    for (at_s, error) in
        transfers.iter().filter_map(|call| Some((call.at_s, call.error.as_ref()?))).take(10)
    {
        println!("  the transfer at {at_s:.0} s has failed: {error}");
    }
    share
}

fn report_attacks(bench: &Bench<'_>, attacked: &Attacked) {
    let Attacked { paid_s, spent_per_minute, idle_after_s, payers, dry_payers, .. } = *attacked;
    let (options, limits) = (bench.options, &bench.victim.genesis.limits);
    let [busy, dry, idle, bound] =
        [attacked.busy_share, attacked.dry_share, attacked.idle_share, IDLE_SHARE]
            .map(|share| 100.0 * share);
    println!(
        "the attackers got gas for {paid_s:.0} s (at least {PAID_SECONDS_MIN}): {}",
        options.judged(paid_s >= PAID_SECONDS_MIN)
    );
    println!(
        "  the shard used {busy:.0} % of its budget; on average {dry:.1} % of their {payers} \
         payers waited for a refill"
    );
    for (flood, kinds) in &attacked.answers {
        let kinds: Vec<_> = kinds.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
        println!("  {flood}: {}", kinds.join(", "));
    }
    let [faucets, fees] =
        [faucet_default(limits), limits.fee().0].map(|unit| spent_per_minute / to_f64(unit));
    println!(
        "a minute of attack has cost {faucets:.2} payments of the faucet, or {fees:.0} fees, not \
         counting deposits"
    );
    println!(
        "{idle_after_s:.0} s after the last refill, the shard used {idle:.2} % of its budget for \
         {IDLE_SECONDS} s (bound {bound} %): {}",
        options.judged(attacked.idle_share <= IDLE_SHARE)
    );
    println!(
        "  the attackers were still trying, and {dry_payers} of their {payers} payers had run dry"
    );
}

/// Prints the figures. `usage` is that of the replicas in each second.
fn report(
    bench: &Bench<'_>,
    calm: Option<&Outcome>,
    (served, attacked): (Served, Attacked),
    usage: &[Vec<Usage>],
) -> Result<()> {
    let (Served { payments, mut chats, mut transfers, fetch }, options) = (served, bench.options);
    let judged = |is_held| options.judged(is_held);
    let of_replica =
        |replica| usage.iter().filter_map(|second| second.get(replica).copied()).collect();
    let usage: Vec<Vec<Usage>> = (0..bench.replicas.len()).map(of_replica).collect();
    let (counts, p99) = (&payments.counts, p99_ms(&payments));
    println!("payments: {} of {} are final, p99 {p99:.1} ms", counts.r#final, counts.offered);
    if let Some(calm) = calm.map(p99_ms) {
        println!(
            "  {:.2} times the {calm:.1} ms without attacks (bound 2): {}",
            p99 / calm,
            judged(p99 <= 2.0 * calm)
        );
    }
    CHATS.iter().zip(&mut chats).for_each(|(name, calls)| report_chat(options, name, calls));
    let transferred = report_pool(options, &mut transfers);
    report_attacks(bench, &attacked);
    let fetched = fetch.as_ref().ok().copied();
    if let Some((time, memory)) = fetched {
        println!(
            "a new replica has caught up after {:.0} s, with at most {:.0} MiB",
            time.as_secs_f64(),
            mib(memory)
        );
    }
    let bounds = Bounds::of(&bench.victim.genesis).context("the network has no prices")?;
    let peak = |of: fn(&Usage) -> u64| usage.iter().flatten().map(of).max().unwrap_or(0);
    let peaks = [peak(|usage| usage.memory_peak), peak(|usage| usage.disk)];
    let disk_max = bounds.disk_bytes(RETAIN_BYTES, to_u64(payments.rate()));
    let limits = [bounds.memory_bytes(), disk_max];
    for ((name, peak), limit) in ["memory", "disk"].into_iter().zip(peaks).zip(limits) {
        println!("{name} of a replica: at most {:.0} MiB (bound {:.0})", mib(peak), mib(limit));
        ensure!(
            peak <= limit,
            "the {name} of a replica has passed the bound that follows from the genesis"
        );
    }
    if let Some(path) = &bench.options.json {
        let figures = json!({
            "p99_ms": p99, "calm_p99_ms": calm.map(p99_ms), "chats": chats, "payments": payments.seconds,
            "fetch_s": fetched.map(|(time, _)| time.as_secs_f64()), "usage": usage, "transfers": transfers,
            "attacks": attacked,
        });
        crate::report::json::save(path, &serde_json::to_string_pretty(&figures)?)?;
    }
    fetch?;
    if let Some(Call { method, at_s, error: Some(error), .. }) =
        chats.iter().flatten().find(|call| call.error.is_some())
    {
        anyhow::bail!("a chat's `{method}` at {at_s:.0} s has failed: {error}");
    }
    ensure!(
        transferred >= TRANSFERS_MIN || (options.short && transferred > 0.0),
        "the pool has run too few transfers"
    );
    ensure!(options.short || attacked.idle_share <= IDLE_SHARE, "the shard has not become idle");
    ensure!(counts.r#final == counts.offered, "not all payments have become final: {counts:?}");
    calm.into_iter().chain([&payments]).try_for_each(passed)
}

/// Fails if a check of money, roots, receipts or balances has.
fn passed(payments: &Outcome) -> Result<()> {
    let checks = payments.checks.all().into_iter();
    let failed: Vec<_> = checks.filter(|(_, check)| check.verdict == Verdict::Fail).collect();
    ensure!(failed.is_empty(), "checks of the payments have failed: {failed:?}");
    Ok(())
}

/// Runs the benchmark and prints its figures. A missed bound on latency is no error.
///
/// # Errors
/// A replica has ended or passed its bounds, a payment or a call of the chat has failed, the pool
/// has run too few transfers, the new replica has not caught up, or the shard has not become idle.
pub fn run(options: &Options) -> Result<()> {
    let temporary = tempfile::tempdir().context("making a directory")?;
    let node = program(options.node.as_deref())?;
    let module = std::fs::read(example(&node, "example-chat")?)?;
    let (bench, mut processes) =
        Bench::start(options, node, options.state.as_deref().unwrap_or(temporary.path()))?;
    let seconds = options.seconds();
    let mut honest = Honest::create(&bench.victim, &module, seconds)?;
    let rate = bench.rate()?;
    let (mut follower, public) = bench.follower("public", FOLLOWER_START)?;
    probe::wait_ready(&public, FOLLOWER_START)?;
    let public = public.trim_start_matches("http://").parse()?;
    let siege = bench.arm(&honest, public)?;
    let flags = format!("--live-signed --rate {rate} --duration {}", seconds.min(CALM_SECONDS));
    let calm = (!options.short).then(|| bench.pay(&flags)).transpose()?;
    println!("{rate:.0} payments a second for {seconds} s");
    let meter = || {
        bench.replicas.iter().map(|(pid, state)| Usage::of(*pid, state)).collect::<Result<Vec<_>>>()
    };
    let besiege = || bench.besiege(&mut honest, public, rate, siege);
    let seen = beside(Duration::from_secs(1), meter, besiege);
    follower.check_running()?;
    if let Some(failure) = processes.failure() {
        anyhow::bail!(failure);
    }
    let (seen, usage) = seen?;
    report(&bench, calm.as_ref(), seen, &usage)
}
