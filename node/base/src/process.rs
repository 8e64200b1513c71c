//! Shared by all commands that run until they are stopped: threads, file limit, signals, shutdown.

use anyhow::Context;
use std::future::Future;
use std::io::Write as _;
use std::time::Duration;

/// Wanted limit for open files; the system's hard limit may be lower.
const OPEN_FILES_WANTED: u64 = 65_536;
/// Longest regular shutdown.
const STOP: Duration = Duration::from_secs(5);
/// Extra time before the process is ended by force.
const LAST_RESORT: Duration = Duration::from_secs(2);

/// Threads of a runtime that shares the machine with a replica's other threads. A second one is woken for nearly every task of the first,
/// only to look for work.
pub fn half_of_cores() -> usize {
    std::thread::available_parallelism().map_or(1, |cores| cores.get().div_ceil(2))
}

/// Lowers the priority of this thread and of those that it starts. If the CPU is busy, each gets a third of another thread's share.
pub fn lower_priority() {
    // Applies to this thread alone, on Linux. If the system refuses, the shares are equal.
    // Relative to the main thread: a thread inherits the priority of the one that starts it, which may be lowered already.
    let main = rustix::process::getpriority_process(Some(rustix::process::getpid()));
    if let Err(error) = main.and_then(|main| rustix::process::setpriority_process(None, main.saturating_add(5))) {
        tracing::debug!(%error, "cannot lower the priority of a thread");
    }
}

/// Runs `work`, and also returns the CPU time that it has taken on this thread. Time in which the thread had to wait does not count.
pub fn cpu_timed<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let now = || Duration::try_from(rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime));
    let began = now().unwrap_or_default();
    let result = work();
    (result, now().unwrap_or_default().saturating_sub(began))
}

/// Runs `serve` on a new runtime and abandons tasks that are still running afterwards. `workers`: its threads; by default one for each core.
///
/// # Errors
/// Those of `serve`, or the runtime cannot start.
pub fn block_on<T>(workers: Option<usize>, serve: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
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

/// Raises the limit for open files. A replica needs about 25, so the usual limit of 1,024 ends at 40 replicas or a few
/// hundred clients.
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

/// Runs `stop` with a time limit. A second interrupt aborts at once, which is as safe as a power cut.
pub async fn end(stop: impl Future<Output = ()>, interrupts: &mut Interrupts) {
    // End the process even if something blocks the regular shutdown.
    std::thread::spawn(|| {
        std::thread::sleep(STOP.saturating_add(LAST_RESORT));
        // Standard error may be closed.
        drop(writeln!(
            std::io::stderr(),
            "the shutdown took too long and was cut short; all confirmed data is on disk"
        ));
        std::process::abort();
    });
    tokio::select! {
        () = stop => {}
        () = tokio::time::sleep(STOP) => tracing::warn!("the shutdown took too long and was cut short; all confirmed data is on disk"),
        () = interrupts.next() => {
            drop(writeln!(std::io::stderr(), "aborted"));
            std::process::abort();
        }
    }
}

/// Ctrl-C, SIGTERM and the end of the terminal. Signals are collected from the start, so none is lost.
pub struct Interrupts {
    #[cfg(unix)]
    interrupt: tokio::signal::unix::Signal,
    #[cfg(unix)]
    terminate: tokio::signal::unix::Signal,
    #[cfg(unix)]
    hangup: Option<tokio::signal::unix::Signal>,
}

/// Whether the process ignores SIGHUP, as with `nohup`: listening would undo that. Known only on Linux.
#[cfg(unix)]
fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    // SIGHUP is signal 1, the lowest bit.
    ignored.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).is_none_or(|mask| mask & 1 != 0)
}

impl Interrupts {
    /// Starts listening.
    #[cfg(unix)]
    pub fn new() -> anyhow::Result<Interrupts> {
        use tokio::signal::unix::{SignalKind, signal};
        let listen = |kind| signal(kind).context("cannot listen for signals");
        Ok(Interrupts {
            interrupt: listen(SignalKind::interrupt())?,
            terminate: listen(SignalKind::terminate())?,
            hangup: if ignores_hangup() { None } else { Some(listen(SignalKind::hangup())?) },
        })
    }

    /// Starts listening.
    #[cfg(not(unix))]
    pub fn new() -> anyhow::Result<Interrupts> {
        Ok(Interrupts {})
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) {
        #[cfg(unix)]
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
            Some(_) = async { self.hangup.as_mut()?.recv().await } => {}
        }
        #[cfg(not(unix))]
        drop(tokio::signal::ctrl_c().await);
    }
}
