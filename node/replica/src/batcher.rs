//! Groups clients' calls, so that their signatures are verified together and they go out in one batch or log entry.
//!
//! Most of a batch's cost (signatures of replicas, syncs, messages) does not depend on its size, so calls wait for each other. They wait
//! here and not again in the core, because one wait gives larger batches than two at the same latency.
//!
//! A group's deadline counts from its first call. The group leaves with the last call that is expected before the deadline, judging by
//! the recent gaps between calls, because waiting longer would only add latency. A call that follows a gap of a full wait leaves at once.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// With this many signatures a group waits no longer.
const ENOUGH: usize = 384;

/// Most signatures in a group: larger ones are checked no faster.
const GROUP_MAX: usize = 1_024;

/// Shortest time from a group's first call to its deadline, microseconds.
const PATIENCE_MIN_US: u64 = 2_000;

/// That time exceeds the core's wait by this much at most, microseconds.
const EXTRA_MAX_US: u64 = 22_000;

/// What decides when a group is complete.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    /// Signatures that are queued or being checked.
    queued: AtomicUsize,
    patience_us: AtomicU64,
}

impl Pace {
    /// Takes over how long the core would let a call wait, microseconds. Here a call waits half as long as the first of its group on average.
    pub(crate) fn set(&self, wait_us: u64) {
        let extra_us = wait_us.saturating_add(wait_us / 4).min(EXTRA_MAX_US);
        self.patience_us.store(wait_us.saturating_add(extra_us), Ordering::Relaxed);
    }

    fn patience(&self) -> Duration {
        Duration::from_micros(self.patience_us.load(Ordering::Relaxed).max(PATIENCE_MIN_US))
    }

    /// Signatures that are queued or being checked.
    pub(crate) fn queued(&self) -> usize {
        self.queued.load(Ordering::Relaxed)
    }
}

/// Waiting calls, and when they leave. It has no clock of its own.
#[derive(Debug)]
struct Queue<T> {
    /// Each with the number of its signatures.
    calls: VecDeque<(T, usize)>,
    signatures: usize,
    /// When the waiting calls leave.
    due: Option<Instant>,
    last_call: Option<Instant>,
    /// The time between two calls, smoothed.
    gap: Duration,
    /// When the thread wakes by itself. `None` while it sleeps without a limit.
    alarm: Option<Instant>,
    is_closed: bool,
}

impl<T> Queue<T> {
    fn new() -> Queue<T> {
        Queue {
            calls: VecDeque::new(),
            signatures: 0,
            due: None,
            last_call: None,
            gap: Duration::ZERO,
            alarm: None,
            is_closed: false,
        }
    }

    /// Adds a call. Returns whether the thread must be woken.
    fn push(&mut self, call: T, signatures: usize, now: Instant, patience: Duration) -> bool {
        let gap = self.last_call.replace(now).map_or(Duration::MAX, |last| now.saturating_duration_since(last));
        // A long silence counts for little, so that a few calls are enough to show that others come.
        self.gap = self.gap.saturating_mul(3).saturating_add(gap.min(patience.saturating_mul(2))).div_f32(4.0);
        self.calls.push_back((call, signatures));
        self.signatures = self.signatures.saturating_add(signatures);
        let deadline = self.due.or(now.checked_add(patience)).unwrap_or(now);
        let is_last =
            self.signatures >= ENOUGH || gap >= patience || deadline.saturating_duration_since(now) <= self.gap;
        let due = if is_last { deadline.min(now) } else { deadline };
        self.due.replace(due) != Some(due) && self.alarm.is_none_or(|alarm| due < alarm)
    }

    /// Takes the next group, with the number of its signatures.
    fn pop(&mut self) -> (Vec<T>, usize) {
        let (mut group, mut count) = (Vec::new(), 0usize);
        while let Some((call, signatures)) =
            self.calls.pop_front_if(|(_, more)| count == 0 || count.saturating_add(*more) <= GROUP_MAX)
        {
            count = count.saturating_add(signatures);
            group.push(call);
        }
        self.signatures = self.signatures.saturating_sub(count);
        self.due = self.due.filter(|_| !self.calls.is_empty());
        (group, count)
    }
}

#[derive(Debug)]
struct Shared<T> {
    queue: Mutex<Queue<T>>,
    changed: Condvar,
}

impl<T> Shared<T> {
    fn queue(&self) -> MutexGuard<'_, Queue<T>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for the next group. `None` once the queue is closed.
    fn next(&self, patience: Duration) -> Option<(Vec<T>, usize)> {
        let mut queue = self.queue();
        // About the deadline of the next group. If the alarm is set for then, its first call need not wake the thread.
        let mut guess =
            queue.last_call.and_then(|last| last.checked_add(patience.saturating_add(queue.gap.mul_f32(0.9))));
        while !queue.is_closed {
            let now = Instant::now();
            if queue.due.is_some_and(|due| due <= now) {
                return Some(queue.pop());
            }
            queue.alarm = queue.due.or(guess.take().filter(|_| queue.gap < patience));
            let left = queue.alarm.map_or(Duration::MAX, |alarm| alarm.saturating_duration_since(now));
            queue = self.changed.wait_timeout(queue, left).unwrap_or_else(PoisonError::into_inner).0;
        }
        None
    }
}

/// Closes the queue when it is dropped. Waiting calls are dropped too, which tells their clients.
#[derive(Debug)]
struct Open<T>(Arc<Shared<T>>);

impl<T> Drop for Open<T> {
    fn drop(&mut self) {
        *self.0.queue() = Queue { is_closed: true, ..Queue::new() };
        self.0.changed.notify_one();
    }
}

/// The entry of a queue with a thread behind it. Callers bound its length.
#[derive(Debug)]
pub(crate) struct Batcher<T> {
    shared: Open<T>,
    pub(crate) pace: Arc<Pace>,
}

impl<T: Send + 'static> Batcher<T> {
    /// Starts a thread that gives groups of calls to `work`. It ends when that returns false, or when this is dropped.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub(crate) fn start(name: String, work: impl Fn(Vec<T>) -> bool + Send + 'static) -> std::io::Result<Self> {
        let shared = Arc::new(Shared { queue: Mutex::new(Queue::new()), changed: Condvar::new() });
        let batcher = Batcher { shared: Open(shared.clone()), pace: Arc::default() };
        let pace = batcher.pace.clone();
        std::thread::Builder::new().name(name).spawn(move || {
            let open = Open(shared);
            while let Some((calls, signatures)) = open.0.next(pace.patience())
                && work(calls)
            {
                pace.queued.fetch_sub(signatures, Ordering::Relaxed);
            }
        })?;
        Ok(batcher)
    }

    /// Queues a call with so many signatures. `None` if the thread has ended.
    pub(crate) fn push(&self, call: T, signatures: usize) -> Option<()> {
        let mut queue = Some(self.shared.0.queue()).filter(|queue| !queue.is_closed)?;
        self.pace.queued.fetch_add(signatures, Ordering::Relaxed);
        let must_wake = queue.push(call, signatures, Instant::now(), self.pace.patience());
        drop(queue);
        if must_wake {
            self.shared.0.changed.notify_one();
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Calls at these times with so many signatures, and a patience of 30. Returns when each group leaves, and its calls.
    fn groups(calls: impl IntoIterator<Item = (u64, usize)>) -> Vec<(u64, Vec<u64>)> {
        let (begin, mut queue, mut groups) = (Instant::now(), Queue::new(), Vec::new());
        let mut leave = |queue: &mut Queue<u64>, until: u64| {
            while let Some(due) = queue.due.map(|due| (due - begin).as_secs()).filter(|due| *due <= until) {
                groups.push((due, queue.pop().0));
            }
        };
        for (at, signatures) in calls {
            leave(&mut queue, at);
            queue.push(at, signatures, begin + Duration::from_secs(at), Duration::from_secs(30));
        }
        leave(&mut queue, u64::MAX);
        groups
    }

    #[test]
    fn calls_that_come_alone_do_not_wait() {
        for gap in [31, 60, 1_000] {
            let left = groups((0..20).map(|n| (n * gap, 1)));
            assert!(left.iter().all(|(at, calls)| *calls == [*at]), "{left:?}");
        }
        let after_a_burst = groups((0..20).chain([51]).map(|at| (at, 1)));
        assert_eq!(after_a_burst.last(), Some(&(51, vec![51])));
    }

    #[test]
    fn a_group_leaves_with_the_last_call_before_its_deadline() {
        let left = groups((0..60).map(|n| (n * 12, 1)));
        let steady: Vec<_> = left.iter().filter(|(at, _)| (200..600).contains(at)).collect();
        assert!(steady.len() > 5 && steady.iter().all(|(at, calls)| *calls == [at - 24, at - 12, *at]), "{left:?}");
    }

    #[test]
    fn a_group_leaves_at_its_deadline_if_expected_calls_do_not_come() {
        let (at, calls) = groups((0..10).map(|at| (at, 1))).pop().unwrap();
        assert!(calls.len() > 1 && calls.first() == Some(&(at - 30)), "{at} {calls:?}");
    }

    #[test]
    fn a_full_group_does_not_wait_and_none_is_too_large() {
        let left = groups((0..10).map(|at| (at, 1)).chain([(10, GROUP_MAX)]));
        let [.., (10, small), (10, full)] = left.as_slice() else { panic!("{left:?}") };
        assert_eq!((small.last(), full.as_slice()), (Some(&9), &[10][..]));
    }

    #[test]
    fn the_thread_keeps_deadlines_and_its_end_refuses_calls() {
        let (done, left) = std::sync::mpsc::channel();
        let work = move |calls: Vec<u8>| calls.iter().all(|call| done.send(*call).is_ok() && *call < 19);
        let batcher = Batcher::start("test".into(), work).unwrap();
        batcher.pace.set(10_000);
        (0..20).for_each(|call| batcher.push(call, 1).unwrap());
        assert!(left.iter().eq(0..20));
        while batcher.push(0, 1).is_some() {
            std::thread::yield_now();
        }
    }
}
