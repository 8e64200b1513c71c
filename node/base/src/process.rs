//! Process setup for commands that run until they are stopped: threads, the file limit, signals and
//! shutdown.

use crate::output::say;
use anyhow::Context;
use std::future::Future;
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// The limit on open files that the process requests. The system's hard limit may be lower.
const OPEN_FILES_WANTED: u64 = 65_536;
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
const ABORT_DELAY: Duration = Duration::from_secs(2);

/// Returns half the number of cores, rounded up. This is the thread count for a runtime that shares
/// the machine with a replica's other threads.
///
/// More threads would waste CPU time: nearly every task that a busy tokio worker spawns wakes an
/// idle worker, which then searches for work and finds none.
pub fn half_of_cores() -> usize {
    std::thread::available_parallelism().map_or(1, |cores| cores.get().div_ceil(2))
}

/// Lowers the priority of this thread and of the threads that it starts. If the CPU is busy, each
/// of them gets a third of the time that a normal thread gets.
///
/// It does nothing outside Linux, where the same call would lower the whole process.
pub fn lower_priority() {
    if !cfg!(target_os = "linux") {
        return;
    }
    // If this fails, all threads keep the same priority. The new priority is relative to the main
    // thread's, because this thread may have inherited a priority that is already lowered.
    let main = rustix::process::getpriority_process(Some(rustix::process::getpid()));
    if let Err(error) =
        main.and_then(|main| rustix::process::setpriority_process(None, main.saturating_add(5)))
    {
        tracing::debug!(%error, "cannot lower the priority of a thread");
    }
}

/// Runs `work`, and also returns the CPU time that it has taken on this thread. Time in which the
/// thread had to wait does not count.
pub fn cpu_timed<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let began = thread_cpu_time();
    let result = work();
    (result, thread_cpu_time().saturating_sub(began))
}

/// Returns the CPU time that this thread has used since it started.
#[must_use]
pub fn thread_cpu_time() -> Duration {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    Duration::try_from(time).unwrap_or_default()
}

/// Runs `serve` on a new runtime, and abandons tasks that are still running afterwards. The runtime
/// has `workers` threads, by default one for each core.
///
/// # Errors
/// `serve` fails, or the runtime cannot start.
pub fn block_on<T>(
    workers: Option<usize>,
    serve: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<T> {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    if let Some(workers) = workers {
        builder.worker_threads(workers);
    }
    let runtime = builder.enable_all().build().context("cannot start the async runtime")?;
    let result = runtime.block_on(serve);
    // Tasks that wait for a peer or a client have nothing to save.
    runtime.shutdown_timeout(Duration::from_millis(200));
    result
}

/// Raises the limit for open files. A replica needs about 25, and one for each table of its index.
/// So the usual limit of 1,024 allows at most 40 replicas, or a few hundred clients.
pub fn raise_open_files() {
    if let Err(error) = rlimit::increase_nofile_limit(OPEN_FILES_WANTED) {
        tracing::warn!(%error, "cannot raise the limit for open files");
    }
}

/// Keeps a crash from writing this process's memory, and the secrets in it, to disk.
pub fn forbid_core_dumps() {
    if let Err(error) = rlimit::Resource::CORE.set(0, 0) {
        tracing::warn!(%error, "cannot turn core dumps off");
    }
}

/// Runs the graceful shutdown `stop` with a time limit. The caller must exit afterwards, because
/// the watchdog thread that is started here is never cancelled.
///
/// Another stop signal during the shutdown aborts the process at once. That is safe, because a node
/// recovers from an abort as it does from a power failure.
pub async fn end(stop: impl Future<Output = ()>, interrupts: &mut Interrupts) {
    std::thread::spawn(|| {
        std::thread::sleep(STOP_TIMEOUT.saturating_add(ABORT_DELAY));
        say("the shutdown took too long and was cut short; all confirmed data is on disk");
        std::process::abort();
    });
    tokio::select! {
        () = stop => {}
        () = tokio::time::sleep(STOP_TIMEOUT) => tracing::warn!(
            "the shutdown took too long and was cut short; all confirmed data is on disk"
        ),
        () = interrupts.next() => {
            say("aborted");
            std::process::abort();
        }
    }
}

/// A listener for the signals that stop a node: SIGINT (Ctrl-C), SIGTERM, and SIGHUP (the terminal
/// was closed). A signal that arrives before `next` is called is not lost.
///
/// Log rotation tools send SIGHUP, SIGUSR1 or SIGUSR2 to make a service reopen its log file. A node
/// has no log file, so it always ignores SIGUSR1 and SIGUSR2.
pub struct Interrupts {
    interrupt: Signal,
    terminate: Signal,
    hangup: Option<Signal>,
    is_service: bool,
}

/// Returns whether the process was started with SIGHUP ignored, as under `nohup`. In that case we
/// install no handler, because a handler would make the signal stop the process again.
fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    // SIGHUP is signal 1, the lowest bit.
    ignored
        .and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok())
        .is_some_and(|mask| mask & 1 != 0)
}

fn has_terminal() -> bool {
    std::fs::File::open("/dev/tty").is_ok()
}

impl Interrupts {
    /// Installs the signal handlers for a node of a real network. SIGHUP stops such a node only if
    /// it has lost its terminal.
    ///
    /// # Errors
    /// The system refuses a handler.
    pub fn of_service() -> anyhow::Result<Interrupts> {
        let interrupts = Interrupts::new()?;
        Ok(Interrupts {
            is_service: true,
            hangup: interrupts.hangup.filter(|_| has_terminal()),
            ..interrupts
        })
    }

    /// Installs the signal handlers for a program in the foreground, which any SIGHUP stops.
    ///
    /// # Errors
    /// The system refuses a handler.
    pub fn new() -> anyhow::Result<Interrupts> {
        let listen = |kind| signal(kind).context("cannot listen for signals");
        // A handler stays installed after its stream is dropped, so these signals are then ignored.
        drop((listen(SignalKind::user_defined1())?, listen(SignalKind::user_defined2())?));
        Ok(Interrupts {
            interrupt: listen(SignalKind::interrupt())?,
            terminate: listen(SignalKind::terminate())?,
            hangup: if ignores_hangup() { None } else { Some(listen(SignalKind::hangup())?) },
            is_service: false,
        })
    }

    /// Waits for the next signal that stops the process.
    pub async fn next(&mut self) {
        loop {
            tokio::select! {
                _ = self.interrupt.recv() => return,
                _ = self.terminate.recv() => return,
                Some(()) = async { self.hangup.as_mut()?.recv().await } => {
                    if !self.is_service || !has_terminal() {
                        return;
                    }
                }
            }
        }
    }
}
