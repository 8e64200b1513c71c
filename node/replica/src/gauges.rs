//! Gauges of the core's thread. Health checks and `/metrics` read them without asking the thread,
//! so they work even if it is stuck.

use smt_api::stage::{STAGES_FOLLOWED, Stage};
use smt_types::Epoch;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// Written by the core's thread, but for the time and the gas of programs. Times are microseconds
/// of the process's clock.
#[derive(Debug)]
pub struct Gauges {
    /// When the replica started.
    started: Instant,
    /// Time from then until it executed its newest cut; `u64::MAX` before the first.
    executed_us: AtomicU64,
    /// When the thread last finished a group of inputs. When idle, it does so twice a second.
    beat_us: AtomicU64,
    /// Number of epochs that have a certified header but are not decided here.
    behind: AtomicU64,
    /// Time of the newest cut; 0 before the first.
    cut_us: AtomicU64,
    /// Time that the thread for programs has worked since the start.
    programs_us: AtomicU64,
    /// Gas that those programs have taken from balances.
    gas: AtomicU64,
    /// Memory of old versions of the tries, for a cut that is served to other nodes.
    held_bytes: AtomicU64,
    /// The oldest cut that nodes may have fetched here and are catching up from; 0 if there is
    /// none.
    needed_from: AtomicU64,
    /// Until this time, the stream of cuts is delivering what the core would request. The stream's
    /// task writes it.
    quiet_until_us: AtomicU64,
    /// Number of payments that have reached each of [`STAGES_FOLLOWED`] since the start.
    stages: [AtomicU64; STAGES_FOLLOWED.len()],
}

/// A copy of [`Gauges`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Pulse {
    /// Time since the replica started, by the monotonic clock.
    pub uptime_us: u64,
    /// Time since it executed its newest cut, by that clock; `None` if it has executed none since
    /// its start.
    pub since_cut_us: Option<u64>,
    /// See [`Gauges`].
    pub beat_us: u64,
    /// See [`Gauges`].
    pub behind: u64,
    /// See [`Gauges`].
    pub cut_us: u64,
    /// See [`Gauges`].
    pub programs_us: u64,
    /// See [`Gauges`].
    pub gas: u64,
    /// See [`Gauges`].
    pub held_bytes: u64,
    /// See [`Gauges`].
    pub needed_from: Option<Epoch>,
    /// See [`Gauges`].
    pub stages: [u64; STAGES_FOLLOWED.len()],
}

impl Pulse {
    /// Time without a cut, at most since the start.
    pub fn idle_us(&self) -> u64 {
        self.since_cut_us.unwrap_or(self.uptime_us)
    }

    /// Payments that have reached a stage.
    pub fn reached(&self, stage: Stage) -> u64 {
        let counts = STAGES_FOLLOWED.iter().zip(self.stages);
        counts.into_iter().find(|(followed, _)| **followed == stage).map_or(0, |(_, count)| count)
    }
}

impl Gauges {
    /// For a replica that starts now.
    pub(crate) fn start() -> Gauges {
        Gauges {
            started: Instant::now(),
            executed_us: AtomicU64::new(u64::MAX),
            beat_us: AtomicU64::default(),
            behind: AtomicU64::default(),
            cut_us: AtomicU64::default(),
            programs_us: AtomicU64::default(),
            gas: AtomicU64::default(),
            held_bytes: AtomicU64::default(),
            needed_from: AtomicU64::default(),
            quiet_until_us: AtomicU64::default(),
            stages: Default::default(),
        }
    }

    fn uptime_us(&self) -> u64 {
        u64::try_from(self.started.elapsed().as_micros()).unwrap_or(0)
    }

    /// Called after each cut.
    pub(crate) fn executed(&self) {
        self.executed_us.store(self.uptime_us(), Ordering::Relaxed);
    }

    /// Called after each group of inputs.
    pub(crate) fn beat(&self, now_us: u64, behind: u64, cut_us: u64) {
        self.beat_us.store(now_us, Ordering::Relaxed);
        self.behind.store(behind, Ordering::Relaxed);
        self.cut_us.store(cut_us, Ordering::Relaxed);
    }

    /// Called after each job of the thread for programs.
    pub(crate) fn ran_programs(&self, time: Duration, gas: u64) {
        self.gas.fetch_add(gas, Ordering::Relaxed);
        self.programs_us.fetch_add(u64::try_from(time.as_micros()).unwrap_or(0), Ordering::Relaxed);
    }

    /// Called after each group of inputs, with what serving the state takes.
    pub(crate) fn serves(&self, held_bytes: usize, needed_from: Option<Epoch>) {
        self.held_bytes.store(u64::try_from(held_bytes).unwrap_or(u64::MAX), Ordering::Relaxed);
        self.needed_from.store(needed_from.map_or(0, |epoch| epoch.0), Ordering::Relaxed);
    }

    /// Called by the stream of cuts whenever it delivers, and with 0 when it stops.
    pub(crate) fn quiet_until(&self, time_us: u64) {
        self.quiet_until_us.store(time_us, Ordering::Relaxed);
    }

    /// Whether the stream of cuts is delivering.
    pub(crate) fn is_streaming(&self, now_us: u64) -> bool {
        now_us < self.quiet_until_us.load(Ordering::Relaxed)
    }

    /// Counts payments that have reached a stage.
    pub(crate) fn reached(&self, stage: Stage, payments: usize) {
        let counters = STAGES_FOLLOWED.iter().zip(&self.stages);
        if let Some((_, counter)) = counters.into_iter().find(|(followed, _)| **followed == stage) {
            counter.fetch_add(u64::try_from(payments).unwrap_or(u64::MAX), Ordering::Relaxed);
        }
    }

    /// The current values.
    #[must_use]
    pub fn read(&self) -> Pulse {
        let read = |gauge: &AtomicU64| gauge.load(Ordering::Relaxed);
        // In this order: a cut in between would seem to lie in the future.
        let (executed_us, uptime_us) = (read(&self.executed_us), self.uptime_us());
        Pulse {
            uptime_us,
            since_cut_us: uptime_us.checked_sub(executed_us),
            beat_us: read(&self.beat_us),
            behind: read(&self.behind),
            cut_us: read(&self.cut_us),
            programs_us: read(&self.programs_us),
            gas: read(&self.gas),
            held_bytes: read(&self.held_bytes),
            needed_from: Some(Epoch(read(&self.needed_from))).filter(|epoch| epoch.0 > 0),
            stages: self.stages.each_ref().map(read),
        }
    }
}
