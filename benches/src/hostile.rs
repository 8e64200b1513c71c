//! Three replica processes with public limits under all attacks at once, beside payments, a chat and a new replica that fetches the state.
//! Strangers also attack a follower, whose honest client must be served all the same.
//!
//! With `--steady` nobody attacks, and the run shows whether memory and disk stay flat under load.

mod attacks;
mod strangers;
mod usage;
pub(crate) mod user;
pub mod victim;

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
use smt_harness::{Home, Process, Ready, ports, probe};
use smt_ledger::objects::{KeyValue, built_in};
use smt_types::{Address, Amount, ShardAddress};

use crate::load::schedule::{to_f64, to_u64};
use crate::load::{self, tps};
use crate::network::processes::{Layout, Processes, Spec, example, program};
use crate::network::target::Target;
use crate::result::{Outcome, Verdict};
use attacks::{ATTACKS, Round};
use usage::{Usage, growth};
use user::{User, join};
use victim::Victim;

/// Accounts that pay. Those behind them belong to the chat's owner and the attackers, and later ones have no money.
const PAYERS: u32 = 20_000;
const FUNDED: u32 = PAYERS + 32;

/// The sequencer knows that the first one is cheap. It cannot tell the second from the attackers' new objects.
const CHATS: [&str; 3] = [
    "a chat in use",
    "a chat whose first call comes with the attacks",
    "the chat in use and payments, through a follower",
];

/// The funded account of the follower's honest client.
const FOLLOWERS_CLIENT: u32 = 31;

/// Units of storage of a chat, 16 MiB. They are also its weight when the shard is busy.
const CHAT_UNITS: u32 = 256;

/// Its methods.
const LATEST: u32 = 2;
const POST: u32 = 4;

/// Time for the public follower to start and to catch up.
const FOLLOWER_START: Duration = Duration::from_secs(120);

/// What each replica keeps of old epochs.
const RETAIN_BYTES: u64 = 512 << 20;

/// The same with `--steady`, where they have to reach it in the first quarter of the run.
const STEADY_RETAIN_BYTES: u64 = 128 << 20;

/// Flags of `smt-bench hostile`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// A smoke test of some seconds at a low rate, in which latencies and growth are not judged.
    #[arg(long)]
    pub short: bool,
    /// No attacks: payments and operations at a steady rate with epochs of 200 ms, to see whether memory and disk stay flat.
    #[arg(long)]
    pub steady: bool,
    /// Seconds [default: 600, with --steady 1200, with --short 8].
    #[arg(long, value_name = "S", value_parser = clap::value_parser!(u32).range(4..86_400))]
    pub duration: Option<u32>,
    /// Payments a second [default: a quarter of the highest rate, with --steady 1000, with --short 100].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub rate: Option<u32>,
    /// The smt-node program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    pub node: Option<PathBuf>,
    /// Keep the replicas' states and logs in this directory.
    #[arg(long, value_name = "DIR")]
    pub state: Option<PathBuf>,
    /// Write the figures to this file, with memory and disk for each second.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

impl Options {
    fn retain_bytes(&self) -> u64 {
        if self.steady { STEADY_RETAIN_BYTES } else { RETAIN_BYTES }
    }
}

/// A call of the chat.
#[derive(Clone, Debug, serde::Serialize)]
struct Call {
    method: &'static str,
    /// When it began, in seconds of the run.
    at_s: f64,
    took_s: f64,
    error: Option<String>,
}

impl Call {
    /// Posts or reads, in turn. With a `payee`, every third call pays.
    fn make(user: &mut User, chat: Address, payee: Option<Address>, number: u32, start: Instant) -> Call {
        let at_s = start.elapsed().as_secs_f64();
        let (method, answer) = match (payee.filter(|_| number % 3 == 2), number % 2) {
            (Some(payee), _) => ("pay", user.pay(payee, Amount(1), Vec::new())),
            (None, 0) => ("post", user.call(chat, POST, &["hello, how is everybody today?".into()]).map(drop)),
            (None, _) => ("latest", user.read(chat, LATEST, &[20.into()]).map(drop)),
        };
        let error = answer.err().map(|error| format!("{error:#}"));
        Call { method, at_s, took_s: start.elapsed().as_secs_f64() - at_s, error }
    }
}

/// The network under attack.
struct Bench<'a> {
    options: &'a Options,
    home: Home,
    /// The process and the state directory of each replica.
    replicas: Vec<(u32, PathBuf)>,
    victim: Victim,
    is_over: AtomicBool,
}

/// What honest users and operators have seen.
struct Seen {
    payments: Outcome,
    /// The calls of each of [`CHATS`].
    chats: [Vec<Call>; 3],
    /// How long a new replica took to catch up, and the most memory that it had.
    fetch: Result<Option<(Duration, u64)>>,
    /// For each replica and second.
    usage: Vec<Vec<Usage>>,
}

impl Bench<'_> {
    fn start<'a>(options: &'a Options, node: PathBuf, dir: &Path) -> Result<(Bench<'a>, Processes)> {
        let shape = Shape::new(1, 3, 1, if options.steady { 200 } else { 1_000 });
        let shape = Shape { accounts: FUNDED, balance: 1 << 44, public_limits: true, ..shape };
        // Attackers and honest users share the loopback address, and so its connections.
        let settings = dir.join("settings.toml");
        std::fs::create_dir_all(dir)?;
        std::fs::write(&settings, "[rpc]\nconnections_per_address_max = 256\n")?;
        let flags =
            ["--retain-bytes".into(), options.retain_bytes().to_string().into(), "--config".into(), settings.into()];
        let spec = Spec { node, shape, layout: Layout::Processes, genesis_flags: "" };
        let processes = Processes::start(&spec, dir, &|words| [words, flags.to_vec()].concat())?;
        let Target { genesis, endpoints, .. } = Target::of(&processes)?;
        let endpoints = endpoints.iter().map(|endpoint| endpoint.rpc).collect();
        let home = Home { program: spec.node, dir: dir.to_owned() };
        let state = |((_, pid), replica)| (pid, home.state(format!("root/{replica}")));
        let replicas = processes.pids().into_iter().zip(0..3).map(state).collect();
        let victim = Victim { genesis, shard: ShardAddress::ROOT, endpoints, first_account: PAYERS };
        Ok((Bench { options, home, replicas, victim, is_over: AtomicBool::new(false) }, processes))
    }

    /// Runs `smt-bench tps` with these flags.
    fn pay(&self, flags: &str) -> Result<Outcome> {
        let endpoints: Vec<String> = self.victim.endpoints.iter().map(ToString::to_string).collect();
        let (endpoints, epoch_ms) = (endpoints.join(","), self.victim.genesis.epoch_ms);
        let payers = if self.options.short { 500 } else { PAYERS };
        let line = format!("tps --short --accounts {payers} --endpoints {endpoints} --epoch-ms {epoch_ms} {flags}");
        let matches =
            load::options::Options::augment_args(clap::Command::new("tps")).try_get_matches_from(line.split(' '))?;
        let mut options = load::options::Options::from_arg_matches(&matches)?;
        options.genesis = Some(self.home.path("net/genesis.bin"));
        // The receipts of the last seconds: the replicas soon delete older ones.
        options.every_receipt = Some(5);
        let outcome = tps::run(&options)?;
        ensure!(outcome.complete, "payments have stopped: {}", outcome.stopped.unwrap_or_default());
        Ok(outcome)
    }

    fn rate(&self) -> Result<f64> {
        let Options { rate, short, steady, .. } = *self.options;
        if let Some(rate) = rate.or(short.then_some(100)).or(steady.then_some(1_000)) {
            return Ok(rate.into());
        }
        let search = self.pay("--find-max --rate 4000")?;
        passed(&search)?;
        let highest = search.certified_per_second;
        println!("the highest rate of payments is {highest:.0} a second");
        Ok((highest / 4.0).round())
    }

    /// Calls `round` after each `pause` on a new thread, until the run is over. A round that fails ends the thread.
    fn every<'scope, T: Send + 'scope>(
        &'scope self,
        scope: &'scope Scope<'scope, '_>,
        pause: Duration,
        mut round: impl FnMut(u32) -> Result<T> + Send + 'scope,
    ) -> ScopedJoinHandle<'scope, Result<Vec<T>>> {
        scope.spawn(move || {
            let numbers = (0..).take_while(|_| !self.is_over.load(Ordering::Relaxed));
            let paced = |number| {
                let began = Instant::now();
                let done = round(number);
                std::thread::sleep(pause.saturating_sub(began.elapsed()));
                done
            };
            numbers.map(paced).collect()
        })
    }

    /// Starts a follower that takes this machine for a proxy. Returns it with its endpoint.
    fn follower(&self, name: &str, patience: Duration) -> Result<(Process, String)> {
        let (home, listen) = (&self.home, format!("/ip4/127.0.0.1/tcp/{}", ports::reserve(1)?));
        let mut command = home.node(name, &format!("--follow root --rpc 127.0.0.1:0 --listen {listen}"));
        command.arg("--address-book").arg(home.path("net/network.toml")).env("SMT_RPC_PROXIES", "127.0.0.1");
        command.args(["--retain-bytes", &self.options.retain_bytes().to_string()]);
        let follower = Process::spawn(name, command, Some(&home.path(&format!("log/{name}.log"))))?;
        let rpc = follower.ready::<Ready>(patience)?.rpc;
        Ok((follower, rpc))
    }

    /// Starts a follower after `delay`, and waits until it has caught up.
    fn fetch(&self, delay: Duration) -> Result<(Duration, u64)> {
        std::thread::sleep(delay);
        let (home, began, patience) = (&self.home, Instant::now(), delay.div_f64(2.0).max(Duration::from_secs(60)));
        let (follower, own) = self.follower("follower", patience)?;
        let epoch = |rpc: &str| probe::metrics(rpc, "smt_epoch ")?.first().map(|(_, epoch)| *epoch).context("no epoch");
        let other = self.victim.endpoints.first().context("no replica")?;
        smt_harness::eventually("the new replica has caught up", patience, || {
            let (newest, own) = (epoch(&format!("http://{other}"))?, epoch(&own)?);
            ensure!(own + 2.0 >= newest, "it is at epoch {own} of {newest}");
            Ok(())
        })?;
        Ok((began.elapsed(), Usage::of(follower.pid(), &home.state("follower"))?.memory_peak))
    }

    /// Runs the attacks' rounds, payments and the chat together. `public` is the endpoint of a follower.
    fn watch(
        &self,
        rounds: Vec<Round>,
        public: SocketAddr,
        [used, new]: [Address; 2],
        rate: f64,
        seconds: u32,
    ) -> Result<Seen> {
        let users = (100..103).map(|number| self.victim.user(number)).collect::<Result<Vec<_>>>()?;
        let (newcomer, outsider) = (self.victim.user(103)?, self.victim.user(FOLLOWERS_CLIENT)?.at(public));
        std::thread::scope(|scope| {
            let attack = |((mut round, attack), index): ((Round, &'static attacks::Attack), u32)| {
                let stranger = move |number| self.victim.stranger(index, number);
                self.every(scope, attack.pause, move |number| round(&stranger(number)?, number).context(attack.name))
            };
            let mut others: Vec<_> = rounds.into_iter().zip(ATTACKS).zip(0..).map(attack).collect();
            if self.options.steady {
                others.push(self.every(scope, Duration::from_millis(250), |number| {
                    let add = (
                        built_in(ShardAddress::ROOT),
                        KeyValue::method("add").unwrap_or_default(),
                        vec!["n".into(), 1.into()],
                    );
                    self.victim.user(number.saturating_add(1_000))?.fire(std::iter::repeat_n(add, 50))
                }));
            } else {
                for ((_, request), number) in strangers::REQUESTS.into_iter().zip(1..) {
                    let stranger = self.victim.stranger(0, number)?;
                    let rounds = strangers::rounds(public, number, move || request(&stranger, used));
                    others.push(self.every(scope, Duration::from_millis(500), rounds));
                }
            }
            let start = Instant::now();
            let chatter = |mut user: User, chat, payee| {
                self.every(scope, Duration::from_millis(500), move |number| {
                    Ok(Call::make(&mut user, chat, payee, number, start))
                })
            };
            let chatters: Vec<_> = users.into_iter().map(|user| chatter(user, used, None)).collect();
            let newcomer = chatter(newcomer, new, None);
            let payee = smt_genesis::load_account(1, ShardAddress::ROOT, PAYERS).public().address();
            let outsider = chatter(outsider, used, Some(payee));
            let meter = |(pid, state): (u32, PathBuf)| {
                self.every(scope, Duration::from_secs(1), move |_| Usage::of(pid, &state))
            };
            let meters: Vec<_> = self.replicas.iter().cloned().map(meter).collect();
            let delay = Duration::from_secs((seconds / 2).into());
            let fetch = (!self.options.steady).then(|| scope.spawn(move || self.fetch(delay)));
            let payments = self.pay(&format!("--live-signed --rate {rate} --duration {seconds}"));
            let fetch = fetch.map(join).transpose();
            self.is_over.store(true, Ordering::Relaxed);
            others.into_iter().try_for_each(|thread| join(thread).map(drop))?;
            let chats = [
                chatters.into_iter().map(join).collect::<Result<Vec<_>>>()?.concat(),
                join(newcomer)?,
                join(outsider)?,
            ];
            Ok(Seen { payments: payments?, chats, fetch, usage: meters.into_iter().map(join).collect::<Result<_>>()? })
        })
    }
}

fn p99_ms(payments: &Outcome) -> f64 {
    payments.latency_ms.r#final.as_ref().map_or(f64::NAN, |latency| latency.p99)
}

fn mib(bytes: u64) -> f64 {
    to_f64(bytes) / f64::from(1 << 20)
}

fn report_chat(name: &str, calls: &mut [Call], judged: impl Fn(bool) -> &'static str) {
    calls.sort_by(|one, other| other.took_s.total_cmp(&one.took_s));
    let [median, longest] = [calls.len() / 2, 0].map(|index| calls.get(index).map_or(f64::NAN, |call| call.took_s));
    let (count, slow) = (calls.len(), calls.partition_point(|call| call.took_s > 1.0));
    println!(
        "{name}: {count} calls, median {median:.3} s, longest {longest:.3} s, {slow} over 1 s: {}",
        judged(longest <= 1.0)
    );
    for Call { method, at_s, took_s, .. } in calls.iter().take(slow.min(10)) {
        println!("  `{method}` at {at_s:.0} s took {took_s:.3} s");
    }
}

/// Prints the figures. Fails if a payment was lost, a check has failed, or a replica has passed the bounds of the genesis.
fn report(bench: &Bench<'_>, calm: Option<&Outcome>, seen: Seen) -> Result<()> {
    let Seen { payments, mut chats, fetch, usage } = seen;
    let judged = |is_held: bool| match is_held {
        _ if bench.options.short => "not judged",
        true => "held",
        false => "MISSED",
    };
    let (counts, p99) = (&payments.counts, p99_ms(&payments));
    println!("payments: {} of {} are final, p99 {p99:.1} ms", counts.r#final, counts.offered);
    if let Some(calm) = calm.map(p99_ms) {
        println!("  {:.2} times the {calm:.1} ms without attacks (bound 2): {}", p99 / calm, judged(p99 <= 2.0 * calm));
    }
    CHATS.iter().zip(&mut chats).for_each(|(name, calls)| report_chat(name, calls, judged));
    let fetched = fetch.as_ref().ok().copied().flatten();
    if let Some((time, memory)) = fetched {
        println!("a new replica has caught up after {:.0} s, with at most {:.0} MiB", time.as_secs_f64(), mib(memory));
    }
    let bounds = Bounds::of(&bench.victim.genesis).context("the network has no prices")?;
    let series =
        |of: fn(&Usage) -> u64| usage.iter().map(|replica| replica.iter().map(of).collect()).collect::<Vec<Vec<u64>>>();
    let (memory, disk) = (series(|usage| usage.memory), series(|usage| usage.disk));
    let peaks =
        [series(|usage| usage.memory_peak), disk.clone()].map(|values| values.into_iter().flatten().max().unwrap_or(0));
    let disk_max = bounds.disk_bytes(bench.options.retain_bytes(), to_u64(payments.certified_per_second));
    let limits = [bounds.memory_bytes(), disk_max];
    for (((name, values), peak), limit) in [("memory", memory), ("disk", disk)].into_iter().zip(peaks).zip(limits) {
        println!("{name} of a replica: at most {:.0} MiB (bound {:.0})", mib(peak), mib(limit));
        if bench.options.steady {
            let growth = growth(&values);
            println!(
                "  the last quarter has {growth:.3} times that of the third (bound 1.05): {}",
                judged(growth <= 1.05)
            );
        }
        ensure!(peak <= limit, "the {name} of a replica has passed the bound that follows from the genesis");
    }
    if let Some(path) = &bench.options.json {
        let figures = json!({
            "p99_ms": p99, "calm_p99_ms": calm.map(p99_ms), "chats": chats, "payments": payments.seconds,
            "fetch_s": fetched.map(|(time, _)| time.as_secs_f64()), "usage": usage,
        });
        crate::report::json::save(path, &serde_json::to_string_pretty(&figures)?)?;
    }
    fetch?;
    if let Some(Call { method, at_s, error: Some(error), .. }) =
        chats.iter().flatten().find(|call| call.error.is_some())
    {
        anyhow::bail!("a chat's `{method}` at {at_s:.0} s has failed: {error}");
    }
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

/// Runs the benchmark and prints its figures. A missed bound on latency or growth is no error.
///
/// # Errors
/// A replica has ended or passed its bounds, a payment or a call of the chat has failed, or the new replica has not caught up.
pub fn run(options: &Options) -> Result<()> {
    let temporary = tempfile::tempdir().context("making a directory")?;
    let node = program(options.node.as_deref())?;
    let module = std::fs::read(example(&node, "chat")?)?;
    let (bench, mut processes) = Bench::start(options, node, options.state.as_deref().unwrap_or(temporary.path()))?;
    let mut owner = bench.victim.user(0)?;
    owner.buy(2 * CHAT_UNITS + 32)?;
    let program = owner.publish(&module)?;
    let chats @ [used, _] = [owner.create(&program, CHAT_UNITS)?, owner.create(&program, CHAT_UNITS)?];
    (0..10).try_for_each(|_| owner.call(used, POST, &["welcome".into()]).map(drop))?;
    let rate = bench.rate()?;
    let usual = if options.steady { 1_200 } else { 600 };
    let seconds = options.duration.unwrap_or(if options.short { 8 } else { usual });
    let (mut follower, public) = bench.follower("public", FOLLOWER_START)?;
    probe::wait_ready(&public, FOLLOWER_START)?;
    let (mut rounds, mut calm) = (Vec::new(), None);
    if !options.steady {
        rounds = bench.victim.arm()?;
        let flags = format!("--live-signed --rate {rate} --duration {}", seconds.min(60));
        calm = (!options.short).then(|| bench.pay(&flags)).transpose()?;
        println!("attacks: {}", ATTACKS.iter().map(|attack| attack.name).collect::<Vec<_>>().join(", "));
        println!("attacks on a follower: {}", strangers::REQUESTS.map(|(name, _)| name).join(", "));
    }
    println!("{rate:.0} payments a second for {seconds} s");
    let seen = bench.watch(rounds, public.trim_start_matches("http://").parse()?, chats, rate, seconds);
    follower.check_running()?;
    if let Some(failure) = processes.failure() {
        anyhow::bail!(failure);
    }
    report(&bench, calm.as_ref(), seen?)
}
