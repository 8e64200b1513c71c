//! Runs steps over one network: signing ahead, measurements, progress, and a check that the network
//! still runs.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Result, bail, ensure};
use hdrhistogram::Histogram;

use super::calls::Caller;
use super::engine::{Engine, Load, Mark, Step, Watcher, nanos};
use super::figures::{Figures, quantile_ms};
use super::ledger::LoadLedger;
use super::meter::{Meter, Used};
use super::options::Options;
use super::parts::Peers;
use super::progress::Progress;
use super::schedule::to_f64;
use super::sockets::{Pressure, Sockets};
use super::steps::{Observed, judge};
use super::wire::Stage;
use crate::network::processes::Processes;
use crate::result::{Calls, Counts, Second, SweepPoint};

/// A generator later than this is the limit itself, milliseconds.
const LAG_MS_MAX: f64 = 20.0;
/// And so is one whose busiest thread uses more of a core.
const BUSY_MAX: f64 = 0.9;

/// A step that was run.
#[derive(Debug)]
pub struct Measured {
    /// What the generator wrote down.
    pub figures: Figures,
    /// What was used, if both marks could be taken.
    pub used: Option<Used>,
    /// Counts at the step's begin and end.
    pub counts: (Counts, Counts),
    /// Longest wait for a socket, as a share of the window.
    pub socket_wait: f64,
    /// When the window began.
    pub began: SystemTime,
    /// The calls of an object beside the payments, and their latencies.
    pub calls: Option<(Calls, Histogram<u32>)>,
}

impl Measured {
    /// The payments that became final in the window, in all shards.
    pub fn finals(&self) -> u64 {
        self.figures.finals.iter().fold(0, |sum, count| sum.saturating_add(*count))
    }

    /// The 99th percentile of their latencies in milliseconds, if there are any.
    pub fn p99_ms(&self) -> Option<f64> {
        self.figures.all().latencies().r#final.map(|latency| latency.p99)
    }

    /// Final payments a second, as the mean of the shards.
    pub fn per_second(&self) -> f64 {
        let shards = u64::try_from(self.figures.finals.len()).unwrap_or(1).max(1);
        to_f64(self.finals()) / self.figures.window_s() / to_f64(shards)
    }

    /// Whether the generator was the limit, and why, or how far it was from it.
    pub fn generator(&self) -> (bool, String) {
        let lag = quantile_ms(&self.figures.lag, 0.99);
        let busy = self.used.as_ref().and_then(|used| used.generator_thread);
        let not_sent = refusals(&self.counts.1, "not_sent")
            .saturating_sub(refusals(&self.counts.0, "not_sent"));
        let mut limits = Vec::new();
        if lag > LAG_MS_MAX {
            let idle = busy.filter(|busy| *busy < BUSY_MAX / 2.0);
            let why = idle.map_or(String::new(), |busy| {
                format!(
                    ", although its busiest thread used {:.0} % of a core: others had the cores",
                    busy * 100.0
                )
            });
            limits.push(format!("sends were late by {lag:.0} ms at p99{why}"));
        }
        if let Some(busy) = busy.filter(|busy| *busy > BUSY_MAX) {
            limits.push(format!("its busiest thread used {:.0} % of a core", busy * 100.0));
        }
        let limited = !limits.is_empty();
        if !limited {
            let busy = busy.map_or(String::new(), |busy| {
                format!(", busiest thread {:.0} % of a core", busy * 100.0)
            });
            limits.push(format!("sends late by {lag:.1} ms at p99{busy}"));
        }
        if self.figures.waited > 0 {
            limits.push(format!(
                "{} payments waited for a free account (their latency includes it)",
                self.figures.waited
            ));
        }
        if not_sent > 0 {
            limits.push(format!("{not_sent} times a gateway's connections were full"));
        }
        (limited, limits.join("; "))
    }
}

fn refusals(counts: &Counts, kind: &str) -> u64 {
    counts.refusals.get(kind).copied().unwrap_or(0)
}

/// The steps of one run.
pub struct Session<'a> {
    /// The other generators, which have to be ready before a step begins.
    pub peers: Option<Peers<'a>>,
    /// Calls an object during each step.
    pub caller: Option<Caller>,
    engine: Engine<Sockets>,
    pressure: Arc<Pressure>,
    eyes: Eyes<'a>,
    options: &'a Options,
    shards: f64,
}

/// Observes a step.
#[derive(Debug)]
struct Eyes<'a> {
    meter: Meter,
    progress: Progress,
    processes: Option<&'a mut Processes>,
    failure: Option<String>,
}

impl Watcher for Eyes<'_> {
    fn second(&mut self, second: &Second) -> bool {
        self.progress.second(second);
        if self.failure.is_none() {
            self.failure = self.processes.as_mut().and_then(|processes| processes.failure());
        }
        self.failure.is_none()
    }

    fn mark(&mut self, mark: Mark) {
        self.meter.mark(mark);
    }
}

impl<'a> Session<'a> {
    /// Steps over one network.
    pub fn new(
        engine: Engine<Sockets>,
        meter: Meter,
        progress: Progress,
        options: &'a Options,
        processes: Option<&'a mut Processes>,
    ) -> Session<'a> {
        let shards = engine
            .ledger
            .queues()
            .map(|(shard, _)| shard)
            .max()
            .map_or(1.0, |last| f64::from(last) + 1.0);
        let pressure = engine.wire().pressure();
        let eyes = Eyes { meter, progress, processes, failure: None };
        Session { peers: None, caller: None, engine, pressure, eyes, options, shards }
    }

    /// Number of shards.
    pub fn shards(&self) -> f64 {
        self.shards
    }

    /// Runs one step.
    ///
    /// # Errors
    /// A replica has ended, another generator has not come, or the run was interrupted before the
    /// step has measured anything.
    pub fn run(&mut self, step: &Step, name: &str) -> Result<Measured> {
        let span = step.warm_up.saturating_add(step.duration);
        ensure!(!self.stopped(), "interrupted");
        let pulse = match step.load {
            Load::Open { rate, .. } => self.options.pulse(Some(rate * self.shards)),
            Load::Closed { .. } => self.options.pulse(None),
            Load::Batches { .. } => Duration::ZERO,
        };
        // Request ids are dated, so payments can be signed in advance only if their times are
        // known. They are not in a closed loop, or while other generators may keep us waiting.
        if let Load::Open { rate, .. } = step.load
            && !self.options.live_signed
            && self.peers.is_none()
        {
            self.eyes.progress.begin(&format!("{name} (signing payments first)"));
            self.sign_ahead(rate, span);
        }
        if let Some(peers) = &self.peers {
            peers.meet(self.engine.ledger.accounts_mut(), &mut self.eyes.progress)?;
        }
        self.eyes.progress.begin(name);
        let (waited, before) = (self.pressure.worst(), self.engine.ledger.counts());
        let (mut figures, calls) = std::thread::scope(|scope| {
            let calls = self.caller.as_ref().map(|caller| scope.spawn(|| caller.run(step)));
            (
                self.engine.run(step, pulse, &mut self.eyes),
                calls.and_then(|calls| calls.join().ok()),
            )
        });
        if let Some(failure) = &self.eyes.failure {
            bail!("{failure}");
        }
        ensure!(figures.window_s() > 0.0, "interrupted");
        let used = self.eyes.meter.used();
        let origin = self.engine.instant(figures.window.0);
        let began =
            SystemTime::now().checked_sub(origin.elapsed()).unwrap_or(SystemTime::UNIX_EPOCH);
        self.eyes.meter.fill(&mut figures.seconds, origin);
        let waited = self.pressure.worst().saturating_sub(waited).as_secs_f64();
        let socket_wait = waited / span.as_secs_f64().max(1e-9);
        let counts = (before, self.engine.ledger.counts());
        Ok(Measured { figures, used, counts, socket_wait, began, calls })
    }

    /// Signs the payments of an open loop, and waits until their first is due.
    fn sign_ahead(&mut self, rate: f64, span: Duration) {
        let affordable_s = to_f64(self.options.pre_signed_max) / (rate * self.shards);
        let span = Duration::try_from_secs_f64(affordable_s).map_or(span, |most| most.min(span));
        let turns = self.engine.ledger.turns(rate);
        let start = self.engine.ledger.accounts_mut().sign_ahead(&turns, span);
        std::thread::sleep(start.saturating_duration_since(Instant::now()));
    }

    /// A step as a point of the load–latency curve.
    pub fn point(&self, rate: f64, measured: &Measured) -> SweepPoint {
        let all = measured.figures.all();
        let (before, after) = &measured.counts;
        let lost = |counts: &Counts| {
            counts.rejected_total().saturating_add(counts.expired).saturating_add(counts.timed_out)
        };
        let observed = Observed {
            rate,
            per_second: measured.per_second(),
            p99_ms: quantile_ms(all.of(Stage::Final), 0.99),
            backlog_middle: measured.figures.backlog_middle.unwrap_or(0),
            backlog_end: measured.figures.backlog_end.unwrap_or(0),
            lost: lost(after).saturating_sub(lost(before)),
        };
        let (held, reason) = judge(&observed, self.options.p99_bound);
        let growth = i64::try_from(observed.backlog_end).unwrap_or(i64::MAX);
        SweepPoint {
            rate,
            per_second: observed.per_second,
            p50_ms: quantile_ms(all.of(Stage::Final), 0.5),
            p99_ms: observed.p99_ms,
            backlog_growth: growth
                .saturating_sub(i64::try_from(observed.backlog_middle).unwrap_or(0)),
            held,
            reason,
            generator_limited: measured.generator().0,
        }
    }

    /// Says how a step went.
    pub fn tell(&self, point: &SweepPoint) {
        let SweepPoint { rate, per_second, p50_ms, p99_ms, reason, .. } = point;
        let verdict = if point.held { "held" } else { "missed" };
        let why = if reason.is_empty() { String::new() } else { format!(" ({reason})") };
        let limited = if point.generator_limited { "; the generator was the limit" } else { "" };
        self.eyes.progress.say(&format!(
            "  {rate:.0}/s: final {per_second:.0}/s, p50 {p50_ms:.1} ms, p99 \
             {p99_ms:.1} ms: {verdict}{why}{limited}"
        ));
    }

    /// Sets how long payments are tried from now on.
    pub fn set_give_up(&mut self, give_up: Duration) {
        self.engine.ledger.set_give_up(nanos(give_up));
    }

    /// The payments that have become final so far.
    pub fn finals(&self) -> u64 {
        self.engine.ledger.counts().r#final
    }

    /// Refusals so far, of all kinds.
    pub fn refusals(&self) -> u64 {
        self.engine
            .ledger
            .counts()
            .refusals
            .values()
            .fold(0, |sum, count| sum.saturating_add(*count))
    }

    /// Gaps in subscriptions so far.
    pub fn gaps(&self) -> Vec<String> {
        self.engine.gaps.clone()
    }

    /// Whether the run is to end.
    pub fn stopped(&self) -> bool {
        self.engine.stopped()
    }

    /// The replica that ended, if one did.
    pub fn failure(&self) -> Option<String> {
        self.eyes.failure.clone()
    }

    /// No more steps.
    pub fn end(self) -> (LoadLedger, Progress) {
        (self.engine.ledger, self.eyes.progress)
    }
}
