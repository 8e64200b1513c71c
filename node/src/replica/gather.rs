//! Gathers clients' calls, so that their signatures are checked together and they go out in one batch or entry.
//!
//! Most of what a batch costs does not depend on its size: signatures of replicas, syncs, messages. So calls wait for each other. They wait
//! here and not again in the core: one wait gives larger batches than two do, at the same latency.
//!
//! The wait counts from the last group. A call that comes alone does not wait.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::Thread;
use std::time::{Duration, Instant};

/// With this many signatures a group waits no longer.
const ENOUGH: usize = 256;

/// Most signatures in a group: larger ones are checked no faster.
const GROUP_MAX: usize = 1_024;

/// Shortest time between two groups that are not full, microseconds.
const PERIOD_MIN_US: u64 = 2_000;

/// The time between two groups exceeds the core's wait by this much at most, microseconds.
const EXTRA_MAX_US: u64 = 12_000;

/// What decides when a group is complete.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    /// Signatures that are queued or being checked.
    queued: AtomicUsize,
    period_us: AtomicU64,
}

impl Pace {
    /// Takes over how long the core would let a call wait, microseconds. Here a call waits half a period on average.
    pub(crate) fn set(&self, wait_us: u64) {
        self.period_us.store(wait_us.saturating_add(wait_us.min(EXTRA_MAX_US)), Ordering::Relaxed);
    }

    fn period(&self) -> Duration {
        Duration::from_micros(self.period_us.load(Ordering::Relaxed).max(PERIOD_MIN_US))
    }

    /// Signatures that are queued or being checked.
    pub(crate) fn queued(&self) -> usize {
        self.queued.load(Ordering::Relaxed)
    }
}

/// The entry of a queue with a thread behind it. Callers bound its length.
#[derive(Debug)]
pub(crate) struct Gatherer<T> {
    calls: Sender<(T, usize)>,
    pub(crate) pace: Arc<Pace>,
    thread: Thread,
}

impl<T: Send + 'static> Gatherer<T> {
    /// Starts a thread that gives groups of calls to `work`. It ends when that returns false, or when this is dropped.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub(crate) fn start(name: String, work: impl Fn(Vec<T>) -> bool + Send + 'static) -> std::io::Result<Self> {
        let (calls, queue) = channel();
        let pace = Arc::new(Pace::default());
        let shared = pace.clone();
        let thread = std::thread::Builder::new().name(name).spawn(move || run(&queue, &shared, work))?;
        Ok(Gatherer { calls, pace, thread: thread.thread().clone() })
    }

    /// Queues a call with so many signatures. `None` if the thread has ended.
    pub(crate) fn push(&self, call: T, signatures: usize) -> Option<()> {
        let before = self.pace.queued.fetch_add(signatures, Ordering::Relaxed);
        self.calls.send((call, signatures)).ok()?;
        if before.saturating_add(signatures) >= ENOUGH {
            self.thread.unpark();
        }
        Some(())
    }
}

fn run<T>(queue: &Receiver<(T, usize)>, pace: &Pace, work: impl Fn(Vec<T>) -> bool) {
    let mut last: Option<Instant> = None;
    let mut held = None;
    while let Some((first, mut count)) = held.take().or_else(|| queue.recv().ok()) {
        // Waiting on the queue instead would wake this thread for each call.
        while pace.queued() < ENOUGH
            && let Some(left) = last.and_then(|last| pace.period().checked_sub(last.elapsed()))
        {
            std::thread::park_timeout(left);
        }
        last = Some(Instant::now());
        let mut calls = vec![first];
        for (call, signatures) in queue.try_iter() {
            if count.saturating_add(signatures) > GROUP_MAX {
                held = Some((call, signatures));
                break;
            }
            count = count.saturating_add(signatures);
            calls.push(call);
        }
        if !work(calls) {
            return;
        }
        pace.queued.fetch_sub(count, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    const PATIENCE: Duration = Duration::from_secs(20);

    fn start(wait_us: u64) -> (Gatherer<u8>, Receiver<Vec<u8>>) {
        let (done, groups) = channel();
        let gatherer = Gatherer::start("test".into(), move |calls| done.send(calls).is_ok()).unwrap();
        gatherer.pace.set(wait_us);
        (gatherer, groups)
    }

    #[test]
    fn a_lone_call_and_a_full_group_do_not_wait_and_others_do() {
        let (gatherer, groups) = start(3_600_000_000);
        gatherer.push(1, 1).unwrap();
        assert_eq!(groups.recv_timeout(PATIENCE).unwrap(), [1]);
        gatherer.push(2, 1).unwrap();
        gatherer.push(3, 1).unwrap();
        assert!(groups.recv_timeout(Duration::from_millis(50)).is_err());
        gatherer.push(4, GROUP_MAX).unwrap();
        assert_eq!(groups.recv_timeout(PATIENCE).unwrap(), [2, 3]);
        assert_eq!(groups.recv_timeout(PATIENCE).unwrap(), [4]);
    }

    #[test]
    fn a_group_that_never_fills_goes_after_one_period() {
        let (gatherer, groups) = start(10_000);
        let begin = Instant::now();
        for call in [1, 2] {
            gatherer.push(call, 1).unwrap();
            assert_eq!(groups.recv_timeout(PATIENCE).unwrap(), [call]);
        }
        assert!(begin.elapsed() >= Duration::from_millis(20));
    }
}
