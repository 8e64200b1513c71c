//! Running seeds: one at a time, or many on all cores.

use crate::adversary::{KINDS, Name};
use crate::watch::Broken;
use crate::world::{Counts, World};
use smt_types::{Digest, ShardAddress};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

/// How to run a seed.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// Simulated seconds with faults.
    pub seconds: u64,
    /// Keep the event log and give its end with a failure.
    pub trace: bool,
    /// Committees of nine with so many Byzantine replicas, in one shard unless `level` is given; 0:
    /// networks of all shapes, and honest.
    pub liars: usize,
    /// 3^level shards of three replicas each, or of nine with `liars`; otherwise the seed draws a
    /// network of three to nine replicas.
    pub level: Option<u8>,
    /// Digest all effects, to tell whether two runs are the same. A sixth of a run's time.
    pub digest: bool,
    /// Whether seats are replaced; otherwise the seed draws that.
    pub seats: Option<bool>,
    /// The adversary attacks from start to end on a timely network, while oracles bound waits,
    /// memory and disk. The seed draws the network, so the options for that are ignored.
    pub siege: bool,
    /// The seed draws small limits, committees of three, four or nine, and opponents without a
    /// script. `liars` and `level` are ignored.
    pub small: bool,
    /// Districts have three shards, so that credits pass through other shards, and only partners
    /// are connected. There are nine shards unless `level` is given. `liars` and `small` are
    /// ignored.
    pub routed: bool,
    /// The network stops at a random moment, and a new genesis continues it. It may have lost
    /// stores by then, and it may grow.
    pub restart: bool,
    /// Pruning does not wait for late replicas, which fetch and adopt a later state instead.
    pub fetch: bool,
    /// Replicas remember few request ids, some owners pay through wallets that store nothing, and
    /// callers repeat calls with ids. A siege has none of that.
    pub ids: bool,
}

impl Options {
    /// A short siege. A wait that has begun is still followed to its end, so many short sieges find
    /// more than a few long ones.
    #[must_use]
    pub fn siege() -> Options {
        Options { siege: true, seconds: 8, ..Options::default() }
    }

    /// Payments that a run must certify to count: 500, or 30 with small limits. Fewer are enough if
    /// its faults last less than 30 s. A siege has its own probes, and needs none.
    pub(crate) fn certified_min(&self) -> u64 {
        let full = if self.siege {
            0
        } else if self.small {
            30
        } else {
            500
        };
        full * self.seconds.min(30) / 30
    }

    /// The command that runs a seed again.
    #[must_use]
    pub fn command(&self, seed: u64) -> String {
        let Options { seconds, liars, .. } = self;
        let fetch = if self.fetch { " --fetch" } else { "" };
        if self.siege {
            return format!("smt-sim --seed {seed} --seconds {seconds} --siege{fetch} --trace");
        }
        let shards = self
            .level
            .map_or(String::new(), |level| format!(" --shards {}", ShardAddress::count(level)));
        let seats = self.seats.map_or("", |seats| if seats { " --seats" } else { " --no-seats" });
        let small = if self.small { " --small" } else { "" };
        let routed = if self.routed { " --routed" } else { "" };
        let restart = if self.restart { " --restart" } else { "" };
        let ids = if self.ids { " --ids" } else { "" };
        let kind = format!("--liars {liars}{shards}{seats}{small}{routed}{restart}{fetch}{ids}");
        format!("smt-sim --seed {seed} --seconds {seconds} {kind} --trace")
    }
}

impl Default for Options {
    fn default() -> Self {
        Options {
            seconds: 30,
            trace: false,
            liars: 0,
            level: None,
            digest: false,
            seats: None,
            siege: false,
            small: false,
            routed: false,
            restart: false,
            fetch: false,
            ids: false,
        }
    }
}

/// What a run says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// All invariants held, and everything came to its end.
    Passed,
    /// The same, but no fault was injected, too little was paid, or no seat was replaced although
    /// that was asked for: it shows nothing.
    Vacuous,
    /// The invariant and what was seen.
    Failed(&'static str, String),
}

/// One run.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// The seed.
    pub seed: u64,
    /// What it says.
    pub verdict: Verdict,
    /// What happened.
    pub counts: Counts,
    /// Simulated seconds until the end.
    pub seconds: f64,
    /// Digest of all effects, if asked for.
    pub digest: Option<Digest>,
    /// The end of the event log, if asked for.
    pub log: Vec<String>,
}

/// Runs one seed.
#[must_use]
pub fn simulate(seed: u64, options: Options) -> Outcome {
    let mut world = World::new(seed, options);
    let verdict = match guarded(|| world.run()) {
        Err((name, what)) => Verdict::Failed(name, what),
        Ok(())
            if world.counts.faults.is_empty()
                || world.counts.certified < options.certified_min() =>
        {
            Verdict::Vacuous
        }
        Ok(()) if options.seats == Some(true) && world.counts.replaced == 0 => Verdict::Vacuous,
        Ok(()) => Verdict::Passed,
    };
    let log = if matches!(verdict, Verdict::Failed(..)) { world.log() } else { Vec::new() };
    Outcome {
        seed,
        verdict,
        seconds: world.seconds(),
        digest: world.digest(),
        counts: world.counts,
        log,
    }
}

/// A panic is a broken invariant like any other.
pub(crate) fn guarded(run: impl FnOnce() -> Result<(), Broken>) -> Result<(), Broken> {
    catch_unwind(AssertUnwindSafe(run))
        .unwrap_or_else(|panic| Err(("no panic", message(panic.as_ref()))))
}

fn message(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|s| (*s).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "a panic without text".into())
}

/// The totals of many runs.
#[derive(Clone, Debug, Default)]
pub struct Totals {
    /// Runs that count.
    pub passed: u64,
    /// Runs that show nothing.
    pub vacuous: Vec<u64>,
    /// Failures, by seed.
    pub failed: Vec<(u64, &'static str, String)>,
    /// Faults by kind, over all runs.
    pub faults: BTreeMap<&'static str, u64>,
    /// Forgeries that honest replicas have accepted, by kind of message.
    pub accepted: BTreeMap<Name, u64>,
    /// Payments certified.
    pub certified: u64,
    /// Payments credited in another shard.
    pub credited: u64,
    /// How often a shard has passed a credit on.
    pub relayed: u64,
    /// Contested slots voided.
    pub voided: u64,
    /// Operations on objects that have run, and hand-overs to another sequencer.
    pub operations: (u64, u64),
    /// Payments and messages that have reached objects.
    pub delivered: u64,
    /// Those that cuts have returned, because too many were waiting.
    pub overflowed: u64,
    /// Seats replaced, and shards that have changed their rules.
    pub changes: (u64, u64),
    /// Cuts agreed.
    pub cuts: u64,
    /// Rows of old epochs deleted.
    pub deleted: u64,
    /// Cursors that had to match.
    pub compared: u64,
    /// Runs by the size of their committees.
    pub committees: BTreeMap<usize, u64>,
    /// Steps.
    pub steps: u64,
    /// Simulated seconds.
    pub seconds: f64,
    /// The longest time in which a shard agreed on no cut, seconds, and the seed.
    pub standstill: (u64, u64),
    /// The longest recovery after the end of faults, seconds, and the seed.
    pub recovery: (u64, u64),
}

impl Totals {
    /// The kinds of messages of which no honest replica has accepted a forgery. After many sieges,
    /// such a kind means that its forger is broken. Hand-overs are left out, because only a quorum
    /// can make one, and a siege replaces no seats.
    #[must_use]
    pub fn never_accepted(&self) -> Vec<Name> {
        let is_missing = |kind: &Name| *kind != "HandOver" && !self.accepted.contains_key(kind);
        KINDS.iter().copied().filter(is_missing).collect()
    }

    fn add(&mut self, outcome: &Outcome) {
        match &outcome.verdict {
            Verdict::Passed => self.passed += 1,
            Verdict::Vacuous => self.vacuous.push(outcome.seed),
            Verdict::Failed(name, what) => self.failed.push((outcome.seed, name, what.clone())),
        }
        for (kind, count) in &outcome.counts.faults {
            *self.faults.entry(kind).or_default() += count;
        }
        for (kind, count) in &outcome.counts.accepted {
            *self.accepted.entry(kind).or_default() += count;
        }
        self.certified += outcome.counts.certified;
        self.credited += outcome.counts.credited;
        self.relayed += outcome.counts.relayed;
        self.deleted += outcome.counts.deleted;
        self.compared += outcome.counts.compared;
        self.voided += outcome.counts.voided;
        self.operations.0 += outcome.counts.operations;
        self.operations.1 += outcome.counts.handed_over;
        self.delivered += outcome.counts.delivered;
        self.overflowed += outcome.counts.overflowed;
        self.changes.0 += outcome.counts.replaced;
        self.changes.1 += outcome.counts.upgraded;
        self.cuts += outcome.counts.cuts;
        self.steps += outcome.counts.steps;
        *self.committees.entry(outcome.counts.replicas).or_default() += 1;
        self.seconds += outcome.seconds;
        self.standstill = self.standstill.max((outcome.counts.standstill_s, outcome.seed));
        self.recovery = self.recovery.max((outcome.counts.recovery_s, outcome.seed));
    }
}

/// Runs seeds from `first` on, on `threads` cores, until `wanted` of them count; vacuous ones are
/// replaced by further seeds. `tell` is called after each run, in no particular order. Stops early
/// after `failures_max` failures.
pub fn sweep(
    first: u64,
    wanted: u64,
    options: Options,
    threads: usize,
    failures_max: usize,
    tell: impl Fn(&Outcome, &Totals) + Sync,
) -> Totals {
    let totals = Mutex::new(Totals::default());
    let next = AtomicU64::new(first);
    let spare = wanted / 4 + 10;
    std::thread::scope(|scope| {
        for _ in 0..threads.max(1) {
            scope.spawn(|| {
                loop {
                    let seed = {
                        let totals = totals.lock().unwrap();
                        let done = totals.passed + totals.failed.len() as u64;
                        let started = next.load(Ordering::SeqCst) - first;
                        let enough =
                            started >= wanted + totals.vacuous.len() as u64 || done >= wanted;
                        if enough
                            || started >= wanted + spare
                            || totals.failed.len() >= failures_max
                        {
                            return;
                        }
                        next.fetch_add(1, Ordering::SeqCst)
                    };
                    let outcome = simulate(seed, options);
                    let mut totals = totals.lock().unwrap();
                    totals.add(&outcome);
                    tell(&outcome, &totals);
                }
            });
        }
    });
    totals.into_inner().unwrap()
}
