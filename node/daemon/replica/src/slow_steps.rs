//! Times each pass through the core thread's loop, and logs what a slow pass has waited for.
//! Payments wait for as long as a pass lasts, so the log explains the outliers of their latency.

use smt_base::process::thread_cpu_time;
use smt_types::message::NodeId;
use std::time::{Duration, Instant};

const SLOW: Duration = Duration::from_millis(100);

/// The shortest time between two lines of the log, because all steps can be slow under overload.
const LOG_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// The time by which the thread has woken later than it asked for.
    Waking,
    Jobs,
    /// The store writes the results, after any commit of another thread.
    Commit,
    Sending,
    /// The core wakes the index thread, and blocks while that thread is far behind.
    Index,
    Queries,
}

/// The times of one pass through the loop, which handles a group of jobs.
#[derive(Debug)]
pub(crate) struct Stopwatch {
    took: Duration,
    longest: (Phase, Duration),
    since: Instant,
    cpu_before: Duration,
}

impl Stopwatch {
    /// Starts timing when the thread has woken, which should have been by `due`.
    pub(crate) fn begin(due: Instant) -> Stopwatch {
        let since = Instant::now();
        let late = since.saturating_duration_since(due);
        Stopwatch {
            took: late,
            longest: (Phase::Waking, late),
            since,
            cpu_before: thread_cpu_time(),
        }
    }

    pub(crate) fn end(&mut self, phase: Phase) {
        let began = std::mem::replace(&mut self.since, Instant::now());
        let time = self.since.saturating_duration_since(began);
        self.took = self.took.saturating_add(time);
        if time > self.longest.1 {
            self.longest = (phase, time);
        }
    }

    /// Names what has taken most of the pass. `cpu` is the CPU time that the thread has used in it.
    fn waited_for(&self, cpu: Duration) -> &'static str {
        match self.longest.0 {
            _ if cpu.saturating_mul(2) >= self.took => "its own work",
            Phase::Commit => "the disk",
            Phase::Index => "the index thread",
            Phase::Waking | Phase::Sending => "a processor",
            Phase::Jobs | Phase::Queries => "a processor, or a read from the disk",
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct SlowSteps {
    logged_at: Option<Instant>,
}

impl SlowSteps {
    pub(crate) fn report(&mut self, node: NodeId, step: &Stopwatch) {
        if step.took < SLOW || self.logged_at.is_some_and(|at| at.elapsed() < LOG_INTERVAL) {
            return;
        }
        self.logged_at = Some(step.since);
        let cpu = thread_cpu_time().saturating_sub(step.cpu_before);
        let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        tracing::info!(
            %node,
            took_ms = millis(step.took),
            cpu_ms = millis(cpu),
            phase = ?step.longest.0,
            waited_for = step.waited_for(cpu),
            "a step was slow"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{ReplicaIndex, ShardAddress};

    /// Returns a step that has slept in `slow`.
    fn slow_in(slow: Phase) -> Stopwatch {
        let mut step = Stopwatch::begin(Instant::now());
        for phase in [Phase::Jobs, Phase::Commit, Phase::Sending, Phase::Index, Phase::Queries] {
            std::thread::sleep(if phase == slow { SLOW * 3 } else { Duration::ZERO });
            step.end(phase);
        }
        step
    }

    #[test]
    fn a_round_names_its_longest_wait_unless_it_was_busy() {
        let late = Stopwatch::begin(Instant::now() - SLOW);
        assert_eq!(late.waited_for(Duration::ZERO), "a processor");
        assert_eq!(slow_in(Phase::Index).waited_for(Duration::ZERO), "the index thread");
        let step = slow_in(Phase::Commit);
        assert_eq!(step.waited_for(Duration::ZERO), "the disk");
        assert_eq!(step.waited_for(step.took), "its own work");
    }

    #[test]
    fn only_the_first_of_several_slow_rounds_is_logged() {
        let node = NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(0) };
        let mut log = SlowSteps::default();
        log.report(node, &Stopwatch::begin(Instant::now() + SLOW));
        assert_eq!(log.logged_at, None);
        let steps = [(); 2].map(|()| Stopwatch::begin(Instant::now() - SLOW));
        steps.iter().for_each(|step| log.report(node, step));
        assert_eq!(log.logged_at, Some(steps[0].since));
    }
}
