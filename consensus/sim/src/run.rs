//! Running seeds: one at a time, or many on all cores.

use crate::adversary::{KINDS, Name};
use crate::options::Options;
use crate::watch::guarded;
use crate::world::{Counts, World};
use smt_types::Digest;
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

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
    let ran = guarded(|| world.run()).and_then(|()| {
        let readable = world.stores().try_for_each(|(_, store)| store.check_readable());
        readable.map_err(|row| ("rows are readable", row.to_string()))?;
        let differing = world.stores().find_map(|(_, store)| store.unrepeatable_cut());
        differing.map_or(Ok(()), |epoch| Err(("the index can be made again", epoch.to_string())))
    });
    let verdict = match ran {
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
