//! The threads that run getters, trials, replays and scans of the log for clients.
//!
//! A getter may run for 50 ms and take 128 MiB, so the process has a fixed number of threads for
//! them, with a low priority. Objects share the threads by the time that their calls have taken
//! (start-time fair queueing). So a cheap getter does not wait for the queue of an expensive one.
//! Trials take turns by client instead, so that a flood of them does not delay the other callers of
//! its object.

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

/// Most calls that wait. A watch whose call is dropped tries again.
const WAITING_MAX: usize = 8_192;

/// A call that waits. Answers how long it has run.
type Job = Box<dyn FnOnce() -> Duration + Send>;

/// Whose line a call joins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Turn {
    /// The getters of an object.
    Getters(Address),
    /// The search for an object's operations or scheduled calls. The first reads those of all
    /// objects, so it must not delay its getters.
    Scans(Address),
    /// A look-up by ordinal reads a whole entry of the log, and knows its object only then.
    Ordinals,
    /// A replay runs the calls of all objects before it, so all replays share a line.
    Replays,
    /// A history receipt may read a whole epoch.
    Receipts,
    /// A query of the archive reads and verifies whole epochs.
    Archive,
    /// Indexers read epoch after epoch, and must not delay the other queries of the archive.
    Epochs,
    /// The simulations and guests' trials of a client, or of all clients of a node that forwards
    /// them.
    Trials(Party),
}

impl Turn {
    /// The line for the trials of the running request.
    pub(crate) fn trials() -> Turn {
        Turn::Trials(context::payer().widest_party())
    }
}

/// The calls of one [`Turn`].
#[derive(Default)]
struct Line {
    /// In the order of their ranks, and then of their arrival.
    jobs: VecDeque<(u32, Job)>,
    running: usize,
    /// Its position in virtual time: where it entered, plus the time that its calls have taken.
    served: Duration,
}

/// All calls that wait.
#[derive(Default)]
struct Queue {
    lines: BTreeMap<Turn, Line>,
    waiting: usize,
    /// The position of the line that was served last.
    now: Duration,
}

impl Queue {
    /// Adds a call. If too many wait, the last of the longest line is dropped.
    fn push(&mut self, turn: Turn, rank: u32, job: Job) {
        let line = self.lines.entry(turn).or_default();
        line.served = line.served.max(self.now);
        line.jobs.insert(line.jobs.partition_point(|(other, _)| *other <= rank), (rank, job));
        if self.waiting < WAITING_MAX {
            self.waiting = self.waiting.saturating_add(1);
        } else if let Some(longest) =
            self.lines.values_mut().max_by_key(|line| (line.jobs.len(), line.served))
        {
            longest.jobs.pop_back();
        }
    }

    /// The next call. An object runs at most `running_max` at once.
    fn pop(&mut self, running_max: usize) -> Option<(Turn, Job)> {
        // An idle line is kept while it is ahead, or a pause would wipe out its debt.
        let (now, is_crowded) = (self.now, self.lines.len() > WAITING_MAX.saturating_mul(2));
        self.lines.retain(|_, line| {
            !line.jobs.is_empty() || line.running > 0 || (line.served > now && !is_crowded)
        });
        let ready = self
            .lines
            .iter_mut()
            .filter(|(_, line)| !line.jobs.is_empty() && line.running < running_max);
        let Some((turn, line)) = ready.min_by_key(|(_, line)| line.served) else {
            // Nobody has had to wait for them.
            self.lines.retain(|_, line| line.running > 0);
            return None;
        };
        line.running = line.running.saturating_add(1);
        (self.now, self.waiting) = (now.max(line.served), self.waiting.saturating_sub(1));
        Some((*turn, line.jobs.pop_front()?.1))
    }

    fn finish(&mut self, turn: &Turn, took: Duration) {
        if let Some(line) = self.lines.get_mut(turn) {
            (line.running, line.served) =
                (line.running.saturating_sub(1), line.served.saturating_add(took));
        }
    }
}

#[derive(Default)]
struct Pool {
    queue: Mutex<Queue>,
    has_work: Condvar,
}

/// One pool for all replicas of the process. It starts with the first call.
static POOL: LazyLock<Pool> = LazyLock::new(|| {
    let threads = half_of_cores().clamp(2, 4);
    for _ in 0..threads {
        // One thread is always left for other objects.
        let work = move || POOL.work(threads.saturating_sub(1));
        if let Err(error) =
            std::thread::Builder::new().name("getters".into()).stack_size(STACK_BYTES).spawn(work)
        {
            tracing::error!(%error, "cannot start a thread for getters");
        }
    }
    Pool::default()
});

/// A chain of calls between objects nests on the stack.
const STACK_BYTES: usize = 8 << 20;

impl Pool {
    fn lock(&self) -> MutexGuard<'_, Queue> {
        crate::lock(&self.queue)
    }

    fn work(&self, running_max: usize) {
        lower_priority();
        let mut queue = self.lock();
        loop {
            let Some((turn, job)) = queue.pop(running_max) else {
                queue = self.has_work.wait(queue).unwrap_or_else(PoisonError::into_inner);
                continue;
            };
            drop(queue);
            let took = job();
            queue = self.lock();
            queue.finish(&turn, took);
        }
    }
}

/// Runs `work` in the pool, in its turn, and charges its time. It does not run if the future is
/// dropped before.
///
/// # Errors
/// `overloaded` if too many calls wait; `rate_limited` if the payer's earlier calls have taken too
/// long.
pub(crate) async fn run<T: Send + 'static>(
    turn: Turn,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, RpcError> {
    let (payer, (reply, answer)) = (context::payer(), oneshot::channel());
    // A node's clients share its line, so those that have little under way go first.
    let rank =
        if let (Turn::Trials(_), Payer::Peer(remote)) = (turn, &payer) { remote.load } else { 0 };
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
    POOL.lock().push(turn, rank, Box::new(job));
    POOL.has_work.notify_one();
    let Ok(result) = answer.await else {
        let text = format!(
            "{WAITING_MAX} reads wait at this node, most of them for this object or client: try \
             again in a moment"
        );
        return Err(RpcError::new(ErrorKind::Overloaded, text).with("max", WAITING_MAX));
    };
    Ok(result?.unwrap_or_else(|panic| resume_unwind(panic)))
}

/// The number of calls that wait.
pub(crate) fn waiting() -> usize {
    POOL.lock().waiting
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clients::Remote;
    use std::collections::BTreeSet;

    const HONEST: Turn = Turn::Getters(Address([255; 32]));

    fn taking(micros: u64) -> Job {
        Box::new(move || Duration::from_micros(micros))
    }

    /// Runs the next call, and names its object.
    fn serve(queue: &mut Queue) -> Turn {
        let (object, job) = queue.pop(1).unwrap();
        queue.finish(&object, job());
        object
    }

    #[test]
    fn cheap_getter_passes_the_queues_of_expensive_ones() {
        let mut queue = Queue::default();
        (0..1_000).for_each(|number| {
            queue.push(Turn::Getters(Address([number as u8 % 10; 32])), 0, taking(5_000))
        });
        (0..40).for_each(|_| queue.push(HONEST, 0, taking(100)));
        let served: Vec<Turn> = (0..50).map(|_| serve(&mut queue)).collect();
        assert_eq!(served.iter().filter(|object| **object == HONEST).count(), 40);
    }

    #[test]
    fn a_quiet_client_passes_the_trials_of_a_busy_one_of_the_same_node() {
        let mut queue = Queue::default();
        (1..=100).for_each(|load| queue.push(Turn::Trials(1), load, taking(5_000)));
        queue.push(Turn::Trials(1), 1, taking(100));
        serve(&mut queue);
        assert_eq!(queue.pop(1).unwrap().1(), Duration::from_micros(100));
    }

    #[test]
    fn full_queue_drops_calls_of_the_longest_line() {
        let mut queue = Queue::default();
        (0..2 * WAITING_MAX)
            .for_each(|_| queue.push(Turn::Getters(Address([1; 32])), 0, taking(5_000)));
        queue.push(HONEST, 0, taking(100));
        assert_eq!(queue.lines.values().map(|line| line.jobs.len()).sum::<usize>(), WAITING_MAX);
        assert_eq!(
            (queue.waiting, serve(&mut queue), serve(&mut queue)),
            (WAITING_MAX, Turn::Getters(Address([1; 32])), HONEST)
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
            run(Turn::Getters(Address([number; 32])), || {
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
