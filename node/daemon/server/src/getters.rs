//! A thread pool for the expensive reads that clients request: getters,
//! [trials](crate::objects::admission), replays of past operations, and scans of the shard's log.
//!
//! A getter can run for 50 ms and use 128 MiB, so the process has a fixed number of low-priority
//! threads for this work.
//!
//! A cheap getter should not wait behind all the calls of an expensive getter. So calls wait in
//! separate queues, called *lines*, for example one for each object. Each line has a virtual time,
//! which grows by the running time of its calls. The line with the lowest virtual time is served
//! next (start-time fair queueing).
//!
//! Trials have a line per client instead of per object, so that one client's flood of trials does
//! not delay the object's other callers.

use crate::clients::{Party, Payer};
use crate::context;
use smt_api::error::{ErrorKind, RpcError};
use smt_base::process::{half_of_cores, lower_priority};
use smt_types::Address;
use std::collections::{BTreeMap, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Condvar, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

/// Beyond this many waiting calls in all lines together, calls are dropped.
const WAITING_MAX: usize = 8_192;

/// Running a job returns the time that it took.
type Job = Box<dyn FnOnce() -> Duration + Send>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LineId {
    Getters(Address),
    /// Searches for an object's operations or scheduled calls. They are kept apart from the
    /// object's getters, because a search is slow: it reads the operations of all objects.
    Scans(Address),
    /// Look-ups of operations by [ordinal](smt_types::log::ordinal). They share one line, because
    /// the object is known only after a whole entry of the log has been read.
    Ordinals,
    /// Replays. They share one line, because a replay also runs the preceding calls of all other
    /// objects.
    Replays,
    /// History receipts, each of which may read a whole epoch.
    Receipts,
    /// Queries of the archive, which read and verify whole epochs.
    Archive,
    /// Reads of whole epochs. External indexers request epoch after epoch, and must not delay the
    /// other queries of the archive.
    Epochs,
    /// The trials of one client: the simulations that it requests, and the trial runs of operations
    /// that it submits as a [guest](smt_types::gas::Role::Guest). All clients of a forwarding node
    /// share one such line.
    Trials(Party),
}

impl LineId {
    pub(crate) fn trials() -> LineId {
        LineId::Trials(context::payer().widest_party())
    }
}

#[derive(Default)]
struct Line {
    jobs: VecDeque<(u32, Job)>,
    running: usize,
    /// When a call is added, this is raised to at least `Queue::now`, so that a line cannot save up
    /// time while it is idle.
    virtual_time: Duration,
}

#[derive(Default)]
struct Queue {
    lines: BTreeMap<LineId, Line>,
    waiting: usize,
    /// The highest virtual time at which any line has been served. New lines start from this value.
    now: Duration,
}

impl Queue {
    /// Adds a call to its line, ahead of the calls with a higher `rank`. If too many calls are
    /// waiting, the last call of the longest line is dropped.
    fn push(&mut self, line_id: LineId, rank: u32, job: Job) {
        let line = self.lines.entry(line_id).or_default();
        line.virtual_time = line.virtual_time.max(self.now);
        line.jobs.insert(line.jobs.partition_point(|(other, _)| *other <= rank), (rank, job));
        if self.waiting < WAITING_MAX {
            self.waiting = self.waiting.saturating_add(1);
        } else if let Some(longest) =
            self.lines.values_mut().max_by_key(|line| (line.jobs.len(), line.virtual_time))
        {
            longest.jobs.pop_back();
        }
    }

    fn pop(&mut self, running_max: usize) -> Option<(LineId, Job)> {
        // Remove idle lines, but keep those whose virtual time is still above `now`. If those were
        // removed too, a line could erase the time that it has used by pausing briefly. They are
        // removed only if there are too many lines.
        let (now, is_crowded) = (self.now, self.lines.len() > WAITING_MAX.saturating_mul(2));
        self.lines.retain(|_, line| {
            !line.jobs.is_empty() || line.running > 0 || (line.virtual_time > now && !is_crowded)
        });
        let ready = self
            .lines
            .iter_mut()
            .filter(|(_, line)| !line.jobs.is_empty() && line.running < running_max);
        let Some((line_id, line)) = ready.min_by_key(|(_, line)| line.virtual_time) else {
            // This thread has nothing to run, so the lines are not competing for threads. Their
            // past usage matters only under competition, so forget the idle lines.
            self.lines.retain(|_, line| line.running > 0);
            return None;
        };
        line.running = line.running.saturating_add(1);
        (self.now, self.waiting) = (now.max(line.virtual_time), self.waiting.saturating_sub(1));
        Some((*line_id, line.jobs.pop_front()?.1))
    }

    fn finish(&mut self, line_id: &LineId, took: Duration) {
        if let Some(line) = self.lines.get_mut(line_id) {
            (line.running, line.virtual_time) =
                (line.running.saturating_sub(1), line.virtual_time.saturating_add(took));
        }
    }
}

#[derive(Default)]
struct ThreadPool {
    queue: Mutex<Queue>,
    has_work: Condvar,
}

/// The thread pool, shared by all replicas of the process.
static THREAD_POOL: LazyLock<ThreadPool> = LazyLock::new(|| {
    let threads = half_of_cores().clamp(2, 4);
    for _ in 0..threads {
        // One line may use all threads but one, so that a thread is always left for other objects.
        let work = move || THREAD_POOL.work(threads.saturating_sub(1));
        if let Err(error) =
            std::thread::Builder::new().name("getters".into()).stack_size(STACK_BYTES).spawn(work)
        {
            tracing::error!(%error, "cannot start a thread for getters");
        }
    }
    ThreadPool::default()
});

/// A getter thread's stack is large, because calls between objects nest on it.
const STACK_BYTES: usize = 8 << 20;

impl ThreadPool {
    fn lock(&self) -> MutexGuard<'_, Queue> {
        crate::lock(&self.queue)
    }

    fn work(&self, running_max: usize) {
        lower_priority();
        let mut queue = self.lock();
        loop {
            let Some((line_id, job)) = queue.pop(running_max) else {
                queue = self.has_work.wait(queue).unwrap_or_else(PoisonError::into_inner);
                continue;
            };
            drop(queue);
            let took = job();
            queue = self.lock();
            queue.finish(&line_id, took);
        }
    }
}

/// Queues `work` in the line `line_id`, runs it on a getter thread, and charges its CPU time to the
/// client of the current request. The work is skipped if the future is dropped before the work
/// starts.
///
/// # Errors
/// `overloaded` if too many calls are waiting, and `rate_limited` if the client's earlier calls
/// have used too much CPU time.
pub(crate) async fn run<T: Send + 'static>(
    line_id: LineId,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, RpcError> {
    let (payer, (reply, answer)) = (context::payer(), oneshot::channel());
    // All clients of a forwarding node share one line for trials, so serve those with the least
    // work in progress first.
    let rank = if let (LineId::Trials(_), Payer::Peer(remote)) = (line_id, &payer) {
        remote.load
    } else {
        0
    };
    let job = move || {
        if reply.is_closed() {
            return Duration::ZERO;
        }
        let began = Instant::now();
        drop(
            reply.send(payer.check().map(|()| payer.run(|| catch_unwind(AssertUnwindSafe(work))))),
        );
        began.elapsed()
    };
    THREAD_POOL.lock().push(line_id, rank, Box::new(job));
    THREAD_POOL.has_work.notify_one();
    let Ok(result) = answer.await else {
        let text = format!(
            "{WAITING_MAX} reads wait at this node, most of them for this object or client: try \
             again in a moment"
        );
        return Err(RpcError::new(ErrorKind::Overloaded, text).with("max", WAITING_MAX));
    };
    Ok(result?.unwrap_or_else(|panic| resume_unwind(panic)))
}

pub(crate) fn waiting() -> usize {
    THREAD_POOL.lock().waiting
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clients::Remote;
    use std::collections::BTreeSet;

    const HONEST: LineId = LineId::Getters(Address([255; 32]));

    fn taking(micros: u64) -> Job {
        Box::new(move || Duration::from_micros(micros))
    }

    /// Runs the next call, and names its object.
    fn serve(queue: &mut Queue) -> LineId {
        let (object, job) = queue.pop(1).unwrap();
        queue.finish(&object, job());
        object
    }

    #[test]
    fn cheap_getter_passes_the_queues_of_expensive_ones() {
        let mut queue = Queue::default();
        (0..1_000).for_each(|number| {
            queue.push(LineId::Getters(Address([number as u8 % 10; 32])), 0, taking(5_000))
        });
        (0..40).for_each(|_| queue.push(HONEST, 0, taking(100)));
        let served: Vec<LineId> = (0..50).map(|_| serve(&mut queue)).collect();
        assert_eq!(served.iter().filter(|object| **object == HONEST).count(), 40);
    }

    #[test]
    fn a_quiet_client_passes_the_trials_of_a_busy_one_of_the_same_node() {
        let mut queue = Queue::default();
        (1..=100).for_each(|load| queue.push(LineId::Trials(1), load, taking(5_000)));
        queue.push(LineId::Trials(1), 1, taking(100));
        serve(&mut queue);
        assert_eq!(queue.pop(1).unwrap().1(), Duration::from_micros(100));
    }

    #[test]
    fn full_queue_drops_calls_of_the_longest_line() {
        let mut queue = Queue::default();
        (0..2 * WAITING_MAX)
            .for_each(|_| queue.push(LineId::Getters(Address([1; 32])), 0, taking(5_000)));
        queue.push(HONEST, 0, taking(100));
        assert_eq!(queue.lines.values().map(|line| line.jobs.len()).sum::<usize>(), WAITING_MAX);
        assert_eq!(
            (queue.waiting, serve(&mut queue), serve(&mut queue)),
            (WAITING_MAX, LineId::Getters(Address([1; 32])), HONEST)
        );
    }

    #[test]
    fn one_object_does_not_take_all_threads_and_idle_lines_are_forgotten() {
        let mut queue = Queue::default();
        (0..2).for_each(|_| queue.push(HONEST, 0, taking(100)));
        let (object, job) = queue.pop(1).unwrap();
        assert!(queue.pop(1).is_none());
        queue.finish(&object, job());
        serve(&mut queue);
        assert!(queue.pop(1).is_none() && queue.lines.is_empty());
    }

    #[tokio::test]
    async fn many_calls_run_on_few_threads_and_their_time_is_counted() {
        let call = |number: u8| {
            run(LineId::Getters(Address([number; 32])), || {
                std::hint::black_box(blake3::hash(&[0; 1 << 16]));
                std::thread::current().id()
            })
        };
        let remote = std::sync::Arc::<Remote>::default();
        let context = context::Context { payer: Payer::Peer(remote.clone()), ..Default::default() };
        let threads = context.scope(futures::future::join_all((0..100).map(call))).await;
        let threads: BTreeSet<String> =
            threads.into_iter().map(|thread| format!("{:?}", thread.unwrap())).collect();
        assert!(
            threads.len() <= 4 && remote.spent.read() >= Duration::from_micros(100),
            "{threads:?} {remote:?}"
        );
    }
}
