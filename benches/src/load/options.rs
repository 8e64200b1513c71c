//! The command line of `smt-bench tps`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::{ArgAction, Args, ValueEnum};
use serde::Serialize;
use smt_genesis::Shape;

use super::part::Part;
use super::schedule::{to_f64, to_u64};
use crate::network::access::Access;
use crate::network::namespaces::Links;
use crate::network::processes::Layout;
use crate::report::json::writable;
use crate::report::require::Requirement;

/// Final payments a second and their latencies, through JSON-RPC.
///
/// Starts a network with prices, by default four replica processes on loopback, or uses a running
/// one (--network, --endpoints). Pays random accounts of all shards, counts what another replica
/// than the gateway reports, and checks money, roots, receipts and balances at the end.
///
/// --capacity finds what a shard can sustain. --rate, --closed, --sweep and --find-max offer a load
/// of your choice.
///
/// Exit code 1 if the run was cut short or a check failed, and 99 if a threshold of --require was
/// missed.
#[derive(Clone, Debug, Args, Serialize)]
pub struct Options {
    /// Measure --costs, then --find-max, and last the highest sustained rate in a closed loop.
    #[arg(long, conflicts_with_all = ["rate", "sweep", "find_max", "overload", "flood", "prove", "soak", "call"])]
    pub capacity: bool,
    /// Keep one batch in flight, to measure the CPU time of a batch, that of a payment in full
    /// batches, and the busiest thread.
    #[arg(long, conflicts_with_all = ["capacity", "rate", "closed", "sweep", "find_max", "overload", "flood", "prove", "soak", "call"])]
    pub costs: bool,
    /// Open loop: payments a second and shard, on a schedule that does not wait for the network
    /// [default: 1000]
    #[arg(long, value_name = "R", conflicts_with_all = ["closed", "sweep"])]
    pub rate: Option<f64>,
    /// Closed loop: always so many payments in flight per shard. Its latencies hide what waits
    /// outside. On a network of its own, it has a million accounts and lasts five minutes, after two
    /// million payments [default with --capacity: 4000]
    #[arg(long, value_name = "N", conflicts_with = "find_max")]
    pub closed: Option<u64>,
    /// Open loop at several rates, one after another: the load–latency curve.
    #[arg(long, value_name = "R,R,…", value_delimiter = ',', conflicts_with_all = ["closed", "find_max"])]
    pub sweep: Vec<f64>,
    /// Find the highest rate with a p99 under --p99-bound and no growing backlog, then
    /// measure there. Starts from --rate. That rate is below the capacity, often by far.
    #[arg(long)]
    pub find_max: bool,
    /// Bound on the 99th percentile of the time to `final` for --find-max, milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 200.0)]
    pub p99_bound: f64,
    /// After the measurement offer this many times its rate, then look how the network recovers.
    #[arg(long, value_name = "FACTOR")]
    pub overload: Option<f64>,
    /// After the measurement again at its rate, while a hostile peer sends the replicas so many
    /// frames a second.
    #[arg(long, value_name = "N", conflicts_with_all = ["closed", "running"])]
    pub flood: Option<f64>,
    /// After the measurement again at its rate, beside a prover with the compiled circuits in DIR.
    /// For shapes that have a circuit, as --shards 3.
    #[arg(long, value_name = "DIR", conflicts_with = "closed")]
    pub prove: Option<PathBuf>,
    /// A long run: at 70 % of what --find-max finds, at --rate without; ten minutes unless
    /// --duration says otherwise.
    #[arg(long)]
    pub soak: bool,
    /// Measured seconds [default: 30; 10 with --short; 600 with --soak; see --closed]
    #[arg(long, value_name = "S")]
    pub duration: Option<f64>,
    /// Seconds before, not measured [default: 5; 2 with --short; 180 with --soak; see --closed]
    #[arg(long, value_name = "S")]
    pub warm_up: Option<f64>,
    /// Measure a burst: few accounts, and steps of at most ten seconds.
    #[arg(long)]
    pub short: bool,

    /// Number of shards: 1, 3, 9 or 27.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub shards: u16,
    /// Replicas per shard: 3, 4, 9 or 27.
    #[arg(long, value_name = "N", default_value_t = 4)]
    pub replicas: u8,
    /// Length of an epoch, milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 1_000)]
    pub epoch_ms: u32,
    /// Funded accounts per shard. Each has one payment in flight, so rate × time to final is the
    /// least [default: 50000; 20000 with --short; see --closed]
    #[arg(long, value_name = "N")]
    pub accounts: Option<u32>,
    /// Base units of each account at genesis.
    #[arg(long, value_name = "B", default_value_t = 1_000_000_000)]
    pub balance: u64,
    /// Keys, accounts and the choice of payees follow from this.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,

    /// Share of payments to another shard, 0 to 1 [default: that of random payees]
    #[arg(long, value_name = "SHARE")]
    pub cross_share: Option<f64>,
    /// Share of payments whose payee is a hot account, 0 to 1.
    #[arg(long, value_name = "SHARE", default_value_t = 0.0)]
    pub hot_share: f64,
    /// Hot accounts per shard.
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub hot_accounts: u32,
    /// Date each payment's request id so many seconds earlier. Replicas refuse ids from before
    /// they had their state.
    #[arg(long, value_name = "S", default_value_t = 0)]
    pub id_age: u64,
    /// Exponential gaps between payments instead of even ones.
    #[arg(long)]
    pub poisson: bool,
    /// Beside the payments, call this method of an object. Arguments are written as for
    /// `smt-node object call`.
    #[arg(long, num_args = 2.., value_names = ["OBJECT", "METHOD"], allow_negative_numbers = true, requires = "running")]
    pub call: Vec<String>,
    /// Calls a second.
    #[arg(long, value_name = "R", default_value_t = 100.0, requires = "call")]
    pub call_rate: f64,
    /// Sign while the clock runs, instead of before. Closed loops and runs with --part always do.
    #[arg(long)]
    pub live_signed: bool,
    /// Most signatures made in advance for one step, 72 bytes each; payments beyond are signed
    /// live.
    #[arg(long, value_name = "N", default_value_t = 8_000_000)]
    pub pre_signed_max: u64,

    /// Give every payment to this one of its shard's endpoints, counted from 0 in the order of the
    /// replicas, instead of all in turn.
    #[arg(long, value_name = "I")]
    pub gateway: Option<u8>,
    /// Read each payment back from all replicas but its gateway; the first report counts. For runs
    /// in which replicas restart.
    #[arg(long)]
    pub all_readers: bool,
    /// Connections to each gateway.
    #[arg(long, value_name = "N", default_value_t = 2)]
    pub connections: usize,
    /// What is due is sent every so many milliseconds, as one call to the next gateway; 0: each
    /// payment at once [default: 0 up to 2000/s in all, else 4]
    #[arg(long, value_name = "MS")]
    pub pulse_ms: Option<f64>,
    /// Seconds after its intended time at which a payment is given up.
    #[arg(long, value_name = "S", default_value_t = 10.0)]
    pub give_up: f64,
    /// Fetch and verify the receipt of every n-th final payment (the last 2000); 0: none [default:
    /// 1000; 100 with --short]
    #[arg(long, value_name = "N")]
    pub every_receipt: Option<u64>,

    /// Where replicas run: each in a process of its own on loopback, all in one process (smt-node
    /// dev), or each in a network namespace of its own with delay and loss between them (needs
    /// root)
    #[arg(long, value_enum, default_value_t, conflicts_with = "running")]
    pub layout: ReplicaLayout,
    /// Delay between namespaces, one way, milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 20.0)]
    pub delay_ms: f64,
    /// Uniform delay added to it, milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 0.0)]
    pub jitter_ms: f64,
    /// Share of packets lost between namespaces, 0 to 1.
    #[arg(long, value_name = "SHARE", default_value_t = 0.01)]
    pub loss: f64,
    /// The program that makes namespaces, benches/shaper of the source tree.
    #[serde(skip)]
    #[arg(long, value_name = "FILE", env = "BENCH_SHAPER", default_value = "benches/shaper")]
    pub shaper: PathBuf,
    /// Give the network the limits and prices of a public one.
    #[arg(long, conflicts_with = "running", action = ArgAction::Set, default_value_t = true)]
    #[arg(num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub public_limits: bool,
    /// The `smt-node` program to measure [default: beside this one]
    #[arg(long, value_name = "FILE")]
    pub node: Option<PathBuf>,
    /// Keep the network's files in a new directory in this one [default: a temporary directory,
    /// deleted at the end]
    #[arg(long, value_name = "DIR")]
    pub state: Option<PathBuf>,

    /// The running network and its key.
    #[serde(flatten)]
    #[command(flatten)]
    pub access: Access,
    /// With a key: fund the accounts for so many payments per shard [default: what --rate or
    /// --sweep offers; otherwise 1000000]
    #[arg(long, value_name = "N")]
    pub budget: Option<u64>,
    /// Spend money on a network of value.
    #[serde(skip)]
    #[arg(long)]
    pub yes: bool,
    /// Be generator I of N. Give all the same flags: each takes its share of the accounts and the
    /// load, and they start together. `smt-bench merge` joins their --json files.
    #[serde(skip)]
    #[arg(long, value_name = "I/N", requires = "running")]
    #[arg(conflicts_with_all = ["capacity", "costs", "sweep", "find_max", "overload", "prove"])]
    pub part: Option<Part>,

    /// What becomes of the outcome.
    #[serde(skip)]
    #[command(flatten)]
    pub output: Output,
}

/// What becomes of an outcome.
#[derive(Clone, Debug, Args)]
pub struct Output {
    /// Also print all tables: counts, latencies, costs, processes, checks and the machine.
    #[arg(long, short)]
    pub verbose: bool,
    /// Also judge the run by the bounds that this project's developers hold it to.
    #[arg(long, hide_short_help = true)]
    pub bounds: bool,
    /// Write what was found to this file. With `-`, it is one line of standard output, and the
    /// report goes to standard error.
    #[arg(long, value_name = "FILE", value_parser = writable)]
    pub json: Option<PathBuf>,
    /// Write a report with plots to this file.
    #[arg(long, value_name = "FILE", value_parser = writable)]
    pub html: Option<PathBuf>,
    /// Exit with code 99 unless these thresholds hold, such as 'rate>=5000,p99<=200'. Figures: rate
    /// (per shard), p50 and p99 (ms to final), failed (payments and calls), call_rate,
    /// call_p99.
    #[arg(long, value_name = "THRESHOLD,…", value_delimiter = ',')]
    pub require: Vec<Requirement>,
}

/// Where replicas run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReplicaLayout {
    /// Each in a process of its own on loopback.
    #[default]
    Processes,
    /// All in one process.
    OneProcess,
    /// Each in a process and a network namespace of its own.
    Namespaces,
}

impl Options {
    /// Most accounts per shard.
    pub const ACCOUNTS_MAX: u32 = 1_000_000;

    /// The shortest measurement that counts as sustained. Shorter ones miss the store's compactions.
    pub const SUSTAINED: Duration = Duration::from_secs(300);

    /// The payments before a sustained measurement, so that the stores are no longer small.
    const PAYMENTS_BEFORE: u64 = 2_000_000;

    /// Refuses what makes no sense.
    ///
    /// # Errors
    /// What is wrong.
    pub fn check(&self) -> Result<()> {
        let rates =
            [self.sweep.as_slice(), &[self.rate(), self.call_rate], self.flood.as_slice()].concat();
        for (flags, values, least, most) in [
            ("--rate, --sweep, --call-rate and --flood", rates.as_slice(), 0.001, 1e7),
            ("--closed", self.closed.map(to_f64).as_slice(), 1.0, 1e6),
            ("--cross-share and --hot-share", &[self.cross_share(), self.hot_share], 0.0, 1.0),
            ("--delay-ms and --jitter-ms", &[self.delay_ms, self.jitter_ms], 0.0, 60_000.0),
            ("--loss", &[self.loss], 0.0, 0.99),
            (
                "--duration and --give-up",
                &[self.duration().as_secs_f64(), self.give_up],
                0.001,
                86_400.0,
            ),
            ("--warm-up", self.warm_up.as_slice(), 0.0, 86_400.0),
            ("--pulse-ms", self.pulse_ms.as_slice(), 0.0, 1_000.0),
            ("--overload", self.overload.as_slice(), 1.0, 100.0),
        ] {
            ensure!(
                values.iter().all(|value| (least..=most).contains(value)),
                "{flags} must be {least} to {most}"
            );
        }
        ensure!(
            self.cross_share() <= 0.0 || self.access.is_running() || self.shards > 1,
            "--cross-share needs --shards 3"
        );
        ensure!(
            self.own_accounts() >= 2 && self.accounts() <= Options::ACCOUNTS_MAX,
            "--accounts: at least 2 for each generator, and at most 1000000"
        );
        ensure!(
            self.flood.is_none() || self.layout == ReplicaLayout::Processes,
            "--flood needs --layout processes"
        );
        Ok(())
    }

    /// The network to make.
    pub fn shape(&self) -> Shape {
        let Options { shards, replicas, seed, epoch_ms, balance, public_limits, .. } = *self;
        Shape {
            accounts: self.accounts(),
            balance,
            public_limits,
            ..Shape::new(shards, replicas, seed, epoch_ms)
        }
    }

    /// Where its replicas run.
    ///
    /// # Errors
    /// No program that makes namespaces.
    pub fn layout(&self) -> Result<Layout> {
        Ok(match self.layout {
            ReplicaLayout::Processes => Layout::Processes,
            ReplicaLayout::OneProcess => Layout::OneProcess,
            ReplicaLayout::Namespaces => {
                let Options { delay_ms, jitter_ms, loss, seed, .. } = *self;
                let shaper = std::fs::canonicalize(&self.shaper).with_context(|| {
                    format!("--shaper {}: benches/shaper of the source tree", self.shaper.display())
                })?;
                Layout::Namespaces(shaper, Links { delay_ms, jitter_ms, loss, seed })
            }
        })
    }

    /// Measured time.
    pub fn duration(&self) -> Duration {
        let otherwise = match (self.soak, self.short) {
            (true, _) => 600.0,
            (_, true) => 10.0,
            _ if self.is_full_size() => Options::SUSTAINED.as_secs_f64(),
            _ => 30.0,
        };
        seconds(self.duration.unwrap_or(otherwise))
    }

    /// Measured time of the longer steps with which --capacity begins.
    pub fn long_step(&self) -> Duration {
        let is_bounded = self.capacity && self.is_full_size();
        let longest = if is_bounded { Duration::from_secs(30) } else { Duration::MAX };
        self.duration().min(longest)
    }

    /// Whether the run seeks the highest rate of a network of its own, and not that of a burst.
    fn is_full_size(&self) -> bool {
        (self.capacity || self.closed.is_some()) && !self.short && !self.access.is_running()
    }

    /// How many payments have to be final before the measurement begins.
    pub fn payments_before(&self) -> u64 {
        let is_sustained = self.is_full_size() && self.duration() >= Options::SUSTAINED;
        if is_sustained && self.warm_up.is_none() { Options::PAYMENTS_BEFORE } else { 0 }
    }

    /// The share of payments that go to another shard.
    pub fn cross_share(&self) -> f64 {
        self.cross_share.unwrap_or(1.0 - 1.0 / f64::from(self.shards.max(1)))
    }

    /// Time before it.
    pub fn warm_up(&self) -> Duration {
        // A replica's bounded memories (earlier cuts, the store's cache) fill for three minutes:
        // that is no growth.
        let otherwise = match (self.soak, self.short) {
            (true, _) => 180.0,
            (_, true) => 2.0,
            _ => 5.0,
        };
        seconds(self.warm_up.unwrap_or(otherwise))
    }

    /// Measured time of a step of --find-max or --sweep.
    pub fn step(&self) -> Duration {
        if self.short { Duration::from_secs(4) } else { Duration::from_secs(10) }
    }

    /// Accounts per shard.
    pub fn accounts(&self) -> u32 {
        self.accounts.unwrap_or(match self.short {
            true => 20_000,
            false if self.is_full_size() => {
                Options::ACCOUNTS_MAX.div_ceil(self.shards.max(1).into())
            }
            false => 50_000,
        })
    }

    /// Those of this generator.
    pub fn own_accounts(&self) -> u32 {
        self.accounts().checked_div(self.part().of).unwrap_or(0)
    }

    /// Which generator this is.
    pub fn part(&self) -> Part {
        self.part.unwrap_or(Part { number: 1, of: 1 })
    }

    /// Payments per shard that the accounts of all generators are funded for.
    pub fn budget(&self) -> u64 {
        let is_known = !(self.capacity || self.costs || self.find_max) && self.closed.is_none();
        let highest = self.sweep.iter().copied().fold(self.rate(), f64::max);
        let main = highest * self.warm_up().saturating_add(self.duration()).as_secs_f64();
        let sweep = self.sweep.iter().sum::<f64>()
            * self.warm_up().saturating_add(self.step()).as_secs_f64();
        let is_all = is_known && self.overload.is_none() && self.prove.is_none();
        self.budget.unwrap_or(if is_all { to_u64(main + sweep) } else { 1_000_000 })
    }

    /// Every n-th receipt.
    pub fn every_receipt(&self) -> u64 {
        self.every_receipt.unwrap_or(if self.short { 100 } else { 1_000 })
    }

    /// When a payment is given up.
    pub fn give_up(&self) -> Duration {
        seconds(self.give_up)
    }

    /// The first rate.
    pub fn rate(&self) -> f64 {
        self.rate.unwrap_or(1_000.0)
    }

    /// Pulse for a total rate.
    pub fn pulse(&self, total_rate: Option<f64>) -> Duration {
        let otherwise = if total_rate.is_some_and(|rate| rate <= 2_000.0) { 0.0 } else { 4.0 };
        seconds(self.pulse_ms.unwrap_or(otherwise) / 1_000.0)
    }

    /// Every option, defaults filled in, as the report shows it.
    pub fn parameters(&self) -> BTreeMap<String, String> {
        let mut all = BTreeMap::new();
        if let Ok(serde_json::Value::Object(fields)) = serde_json::to_value(self) {
            let apart = self.layout == ReplicaLayout::Namespaces;
            for (name, value) in fields {
                if !apart && ["delay_ms", "jitter_ms", "loss"].contains(&name.as_str()) {
                    continue;
                }
                let text = match value {
                    serde_json::Value::Null => continue,
                    serde_json::Value::String(text) => text,
                    serde_json::Value::Array(items) if items.is_empty() => continue,
                    other => other.to_string(),
                };
                all.insert(name, text);
            }
        }
        all.extend(self.part.map(|Part { number, of }| ("part".into(), format!("{number}/{of}"))));
        all.insert("duration".into(), self.duration().as_secs_f64().to_string());
        all.insert("warm_up".into(), self.warm_up().as_secs_f64().to_string());
        all.insert("accounts".into(), self.accounts().to_string());
        all.insert("cross_share".into(), format!("{:?}", self.cross_share()));
        all.insert("every_receipt".into(), self.every_receipt().to_string());
        all
    }
}

/// Out of range is 0, which [`Options::check`] refuses where it matters.
fn seconds(value: f64) -> Duration {
    Duration::try_from_secs_f64(value).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        options: Options,
    }

    fn parse(line: &str) -> Result<Options, String> {
        let words = std::iter::once("tps").chain(line.split_whitespace());
        let options = Line::try_parse_from(words).map_err(|error| error.to_string())?.options;
        options.check().map_err(|error| error.to_string())?;
        Ok(options)
    }

    #[test]
    fn defaults_depend_on_the_kind_of_run() {
        assert_eq!(parse("").unwrap().duration().as_secs(), 30);
        assert_eq!(parse("--short").unwrap().duration().as_secs(), 10);
        assert_eq!(parse("--soak --rate 7000").unwrap().duration().as_secs(), 600);
        assert_eq!(parse("--soak --rate 7000").unwrap().warm_up().as_secs(), 180);
        assert_eq!(parse("--soak --duration 20").unwrap().duration().as_secs(), 20);
        assert_eq!(parse("--sweep 100,200").unwrap().sweep, [100.0, 200.0]);
        assert!(parse("--short").unwrap().pulse(Some(100.0)).is_zero());
        let remote = parse(
            "--network aurora --endpoints a.example:1,https://b.example --rate 10 --part 2/4",
        )
        .unwrap();
        assert_eq!(
            remote.access.endpoints,
            ["http://a.example:1", "https://b.example"].map(|url| url.parse().unwrap())
        );
        assert_eq!(
            (remote.budget(), remote.own_accounts(), remote.part().account(2)),
            (350, 12_500, 9)
        );
        let parameters = parse("--short --rate 5").unwrap().parameters();
        assert_eq!((parameters["duration"].as_str(), parameters["rate"].as_str()), ("10", "5.0"));
    }

    #[test]
    fn a_network_of_its_own_is_one_that_people_run() {
        let own = parse("--shards 3").unwrap();
        assert!(own.replicas == 4 && own.shape().public_limits);
        assert!((own.cross_share() - 2.0 / 3.0).abs() < 1e-9);
        assert_eq!(parse("").unwrap().cross_share(), 0.0);
        assert_eq!(parse("--shards 3 --cross-share 0").unwrap().cross_share(), 0.0);
        assert!(parse("--public-limits --rate 5").unwrap().public_limits);
        assert!(!parse("--public-limits=false").unwrap().public_limits);
    }

    #[test]
    fn its_capacity_is_sustained_with_a_million_accounts() {
        for (line, accounts, payments_before, seconds) in [
            ("--capacity", 1_000_000, 2_000_000, 300),
            ("--closed 4000 --shards 3", 333_334, 2_000_000, 300),
            ("--closed 4000 --duration 600", 1_000_000, 2_000_000, 600),
            ("--closed 4000 --duration 20", 1_000_000, 0, 20),
            ("--closed 4000 --warm-up 9", 1_000_000, 0, 300),
            ("--capacity --short", 20_000, 0, 10),
            ("--rate 100", 50_000, 0, 30),
            ("--capacity --network aurora", 50_000, 0, 30),
        ] {
            let it = parse(line).unwrap();
            let found = (it.accounts(), it.payments_before(), it.duration().as_secs());
            assert_eq!(found, (accounts, payments_before, seconds), "{line}");
        }
        assert_eq!(parse("--capacity").unwrap().long_step().as_secs(), 30);
    }

    #[test]
    fn nonsense_is_refused() {
        for line in [
            "--rate 0",
            "--rate nan",
            "--closed 0",
            "--pulse-ms 100000 --duration 1",
            "--give-up 0",
            "--cross-share 0.5",
            "--cross-share 2 --shards 3",
            "--rate 5 --closed 5",
            "--duration 0",
            "--duration -1",
            "--accounts 1",
            "--overload 0.5",
            "--endpoints nowhere",
            "--endpoints 127.0.0.1:1 --layout one-process",
            "--layout namespaces --loss 1",
            "--layout namespaces --delay-ms -1",
            "--closed 5 --find-max",
            "--capacity --rate 5",
            "--part 1/2",
            "--key-file key",
            "--network aurora --layout one-process",
            "--network aurora --part 0/2",
            "--network aurora --part 3/2",
            "--network aurora --part 1/2 --find-max",
            "--network aurora --part 1/2 --accounts 3",
            "--network aurora --call object",
            "--endpoints ftp://host",
            "--require p99",
            "--json /no/such/folder/run.json",
            "--html /",
            "--flood 0",
            "--flood 5 --layout one-process",
        ] {
            assert!(parse(line).is_err(), "{line}");
        }
    }
}
