//! Measurements of a running replica, kept in atomics. Health checks and `/metrics` read them
//! without involving the core thread, so both still work if that thread is stuck.

use smt_api::stage::{STAGES_FOLLOWED, Stage};
use smt_consensus::Replica;
use smt_ledger::ShardLedger;
use smt_types::Epoch;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// The measurements of a replica. All times are in microseconds.
#[derive(Debug)]
pub struct Gauges {
    started: Instant,
    /// The time from the replica's start until it executed its newest cut, or `u64::MAX` before the
    /// first cut.
    executed_us: AtomicU64,
    /// The core thread's heartbeat: the wall-clock time at which it last finished a group of
    /// inputs. An idle thread still updates it twice a second.
    beat_us: AtomicU64,
    behind: AtomicU64,
    uncertified: AtomicU64,
    rows: AtomicU64,
    cut_us: AtomicU64,
    has_ended: AtomicBool,
    programs_us: AtomicU64,
    gas: AtomicU64,
    held_bytes: AtomicU64,
    needed_from: AtomicU64,
    quiet_until_us: AtomicU64,
    stages: [AtomicU64; STAGES_FOLLOWED.len()],
}

/// A snapshot of the values in [`Gauges`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Pulse {
    /// Time since the replica started, by the monotonic clock.
    pub uptime_us: u64,
    /// The time since the replica executed its newest cut, by the monotonic clock. `None` if it has
    /// executed none since it started.
    pub since_cut_us: Option<u64>,
    /// When the core thread last finished a group of inputs.
    pub beat_us: u64,
    /// The number of epochs that the shard has certified, but that this replica has not decided.
    pub behind: u64,
    /// The number of cuts that this replica has decided since the newest certified header.
    pub uncertified: u64,
    /// The size of the state: the number of its accounts and of its objects' rows.
    pub rows: u64,
    /// The timestamp of the newest cut, or 0 before the first.
    pub cut_us: u64,
    /// Whether the shard has ended for a restart, so that no further cut will come.
    pub has_ended: bool,
    /// The total time that the programs thread has worked since the start.
    pub programs_us: u64,
    /// The total gas that programs have charged since the start.
    pub gas: u64,
    /// The memory held for serving a cut's state to other nodes, in bytes.
    pub held_bytes: u64,
    /// The epoch of the oldest state that other nodes have recently downloaded from this replica.
    /// Those nodes need all later cuts in order to catch up.
    pub needed_from: Option<Epoch>,
    /// The number of payments that have reached each stage in `STAGES_FOLLOWED` since the start.
    pub stages: [u64; STAGES_FOLLOWED.len()],
}

impl Pulse {
    /// Returns the time since the newest cut, or since the start if there has been no cut.
    pub fn idle_us(&self) -> u64 {
        self.since_cut_us.unwrap_or(self.uptime_us)
    }

    /// Returns the number of payments that have reached `stage` since the start.
    pub fn reached(&self, stage: Stage) -> u64 {
        let counts = STAGES_FOLLOWED.iter().zip(self.stages);
        counts.into_iter().find(|(followed, _)| **followed == stage).map_or(0, |(_, count)| count)
    }
}

impl Gauges {
    pub(crate) fn start() -> Gauges {
        Gauges {
            started: Instant::now(),
            executed_us: AtomicU64::new(u64::MAX),
            beat_us: AtomicU64::default(),
            behind: AtomicU64::default(),
            uncertified: AtomicU64::default(),
            rows: AtomicU64::default(),
            cut_us: AtomicU64::default(),
            has_ended: AtomicBool::default(),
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

    pub(crate) fn executed(&self) {
        self.executed_us.store(self.uptime_us(), Ordering::Relaxed);
    }

    pub(crate) fn beat(&self, now_us: u64, replica: &Replica<ShardLedger>) {
        self.beat_us.store(now_us, Ordering::Relaxed);
        self.behind.store(replica.behind(), Ordering::Relaxed);
        self.uncertified.store(replica.uncertified(), Ordering::Relaxed);
        self.rows.store(replica.ledger().row_count() as u64, Ordering::Relaxed);
        self.cut_us.store(replica.cut_time_us(), Ordering::Relaxed);
        if self.has_ended.swap(replica.has_ended(), Ordering::Relaxed) != replica.has_ended() {
            let node = replica.me();
            tracing::warn!(%node, "the shard has ended for a restart, and serves only reads");
        }
    }

    pub(crate) fn ran_programs(&self, time: Duration, gas: u64) {
        self.gas.fetch_add(gas, Ordering::Relaxed);
        self.programs_us.fetch_add(u64::try_from(time.as_micros()).unwrap_or(0), Ordering::Relaxed);
    }

    pub(crate) fn set_serving(&self, held_bytes: usize, needed_from: Option<Epoch>) {
        self.held_bytes.store(u64::try_from(held_bytes).unwrap_or(u64::MAX), Ordering::Relaxed);
        self.needed_from.store(needed_from.map_or(0, |epoch| epoch.0), Ordering::Relaxed);
    }

    pub(crate) fn quiet_until(&self, time_us: u64) {
        self.quiet_until_us.store(time_us, Ordering::Relaxed);
    }

    pub(crate) fn is_streaming(&self, now_us: u64) -> bool {
        now_us < self.quiet_until_us.load(Ordering::Relaxed)
    }

    pub(crate) fn reached(&self, stage: Stage, payments: usize) {
        let counters = STAGES_FOLLOWED.iter().zip(&self.stages);
        if let Some((_, counter)) = counters.into_iter().find(|(followed, _)| **followed == stage) {
            counter.fetch_add(u64::try_from(payments).unwrap_or(u64::MAX), Ordering::Relaxed);
        }
    }

    /// Returns a snapshot of the current values.
    #[must_use]
    pub fn read(&self) -> Pulse {
        let read = |gauge: &AtomicU64| gauge.load(Ordering::Relaxed);
        // Read `executed_us` before the uptime. In the opposite order, a cut between the two reads
        // would seem to lie in the future.
        let (executed_us, uptime_us) = (read(&self.executed_us), self.uptime_us());
        Pulse {
            uptime_us,
            since_cut_us: uptime_us.checked_sub(executed_us),
            beat_us: read(&self.beat_us),
            behind: read(&self.behind),
            uncertified: read(&self.uncertified),
            rows: read(&self.rows),
            cut_us: read(&self.cut_us),
            has_ended: self.has_ended.load(Ordering::Relaxed),
            programs_us: read(&self.programs_us),
            gas: read(&self.gas),
            held_bytes: read(&self.held_bytes),
            needed_from: Some(Epoch(read(&self.needed_from))).filter(|epoch| epoch.0 > 0),
            stages: self.stages.each_ref().map(read),
        }
    }
}
