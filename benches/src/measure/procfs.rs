//! One process as the kernel accounts for it.
//!
//! **CPU time.** `/proc/PID/stat` counts the whole process, threads that have ended included, and
//! since the kernel scales user and kernel time to the scheduler's own nanosecond count their sum
//! is right to a tick or two (10 ms) however short the threads' turns were.
//! `/proc/PID/task/TID/schedstat` counts one living thread in nanoseconds. A thread's part that no
//! reading saw, because it ended in between, is the difference of the two and shows as
//! [`ENDED`](super::recorder::ENDED). Kernels without `schedstat` leave ticks for threads too.
//!
//! **Written bytes** are those of `/proc/PID/io`: pages that the process made dirty in the page
//! cache and bytes past it. The file system's own journal is not among them.
//!
//! **Without `/proc`**, as on macOS, a reading has the whole process but none of its threads.

use procfs_core::process::{Io, Schedstat, Stat};
use procfs_core::{ExplicitSystemInfo, FromRead, FromReadSI, KernelStats};
use rustix::param::clock_ticks_per_second;
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::path::Path;
use std::time::Duration;
use sysinfo::{Pid, ProcessesToUpdate, System};

/// Threads of one process that are read; the time of the rest counts as that of ended ones.
const THREADS_MAX: usize = 4096;

/// What the kernel has counted for one process since it started.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reading {
    /// All threads, user and kernel time.
    pub cpu: Duration,
    /// The living threads.
    pub threads: BTreeMap<ThreadKey, ThreadReading>,
    /// Resident memory in bytes.
    pub resident: u64,
    /// Most resident memory so far in bytes.
    pub resident_max: u64,
    /// Bytes sent towards storage; `None` where the kernel does not tell (no task accounting, or
    /// another user's process).
    pub written: Option<u64>,
}

/// A thread for as long as it lives: ids are used again, an id with its start is not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ThreadKey {
    /// The kernel's id.
    pub id: u32,
    /// When it started, in ticks since boot.
    pub start: u64,
}

/// One living thread.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ThreadReading {
    /// Its name, which the kernel cuts to 15 bytes.
    pub name: String,
    /// User and kernel time.
    pub cpu: Duration,
}

impl Reading {
    /// Reads process `pid`.
    ///
    /// # Errors
    /// Of kind `NotFound` if there is no such process (any more).
    pub fn of(pid: u32) -> io::Result<Reading> {
        if !cfg!(target_os = "linux") {
            return Reading::without_threads(pid);
        }
        // Threads first: what they have by then is surely in the process's count, which is read
        // after them.
        let threads = threads(pid)?;
        let stat: Stat = read(format!("/proc/{pid}/stat"))?;
        let status = std::fs::read_to_string(format!("/proc/{pid}/status"))?;
        let bytes = |field| smt_base::resources::size_bytes(&status, field).unwrap_or(0);
        Ok(Reading {
            cpu: cpu(&stat),
            threads,
            resident: bytes("VmRSS:"),
            resident_max: bytes("VmHWM:"),
            written: read::<Io>(format!("/proc/{pid}/io")).ok().map(|io| io.write_bytes),
        })
    }

    /// Reads what every system tells of process `pid`. Its present memory stands in for the peak.
    fn without_threads(pid: u32) -> io::Result<Reading> {
        let (mut system, pid) = (System::new().map_err(io::Error::other)?, Pid::from_u32(pid));
        system.refresh_processes(ProcessesToUpdate::Some(&[pid]), true);
        let process = system.process(pid).ok_or(io::ErrorKind::NotFound)?;
        Ok(Reading {
            cpu: Duration::from_millis(process.accumulated_cpu_time()),
            threads: BTreeMap::new(),
            resident: process.memory(),
            resident_max: process.memory(),
            written: Some(process.disk_usage().total_written_bytes),
        })
    }

    /// CPU time between `earlier` and this reading: exact, or right to a few ticks if a thread has
    /// ended in between.
    #[must_use]
    pub fn cpu_since(&self, earlier: &Reading) -> Duration {
        let at_least =
            self.cpu.saturating_sub(earlier.cpu).saturating_sub(tick().saturating_mul(2));
        at_least.max(self.threads_since(earlier).values().sum())
    }

    /// CPU time by thread name between `earlier` and this reading, of the threads that live at its
    /// moment.
    #[must_use]
    pub fn threads_since(&self, earlier: &Reading) -> BTreeMap<String, Duration> {
        let mut by_name: BTreeMap<String, Duration> = BTreeMap::new();
        for (name, cpu) in self.each_thread_since(earlier) {
            let sum = by_name.entry(name.to_owned()).or_default();
            *sum = sum.saturating_add(cpu);
        }
        by_name
    }

    /// The same for each single thread.
    pub fn each_thread_since(&self, earlier: &Reading) -> impl Iterator<Item = (&str, Duration)> {
        self.threads.iter().map(|(key, thread)| {
            let before = earlier.threads.get(key).map_or(Duration::ZERO, |thread| thread.cpu);
            (thread.name.as_str(), thread.cpu.saturating_sub(before))
        })
    }
}

/// Processor time that neighbours of this machine took while something here wanted to run, since
/// boot, all cores; `None` where the kernel does not tell. A machine of its own has none.
#[must_use]
pub fn stolen() -> Option<Duration> {
    kernel_stats()?.total.steal_duration()
}

/// How long the machine's mean core has had nothing to do, since boot.
#[must_use]
pub fn idle() -> Option<Duration> {
    let KernelStats { total, cpu_time, .. } = kernel_stats()?;
    let idle = total.idle_duration().saturating_add(total.iowait_duration().unwrap_or_default());
    idle.checked_div(u32::try_from(cpu_time.len()).ok()?)
}

fn kernel_stats() -> Option<KernelStats> {
    // Of these values, the parser needs only the ticks.
    let system = ExplicitSystemInfo {
        ticks_per_second: clock_ticks_per_second(),
        boot_time_secs: 0,
        page_size: 0,
        is_little_endian: true,
    };
    KernelStats::from_file("/proc/stat", &system).ok()
}

/// Length of a tick of `/proc/PID/stat`.
pub(super) fn tick() -> Duration {
    Duration::from_nanos(
        1_000_000_000_u64.checked_div(clock_ticks_per_second()).unwrap_or(10_000_000),
    )
}

/// User and kernel time of a process or a thread.
fn cpu(stat: &Stat) -> Duration {
    tick().saturating_mul(u32::try_from(stat.utime.saturating_add(stat.stime)).unwrap_or(u32::MAX))
}

fn threads(pid: u32) -> io::Result<BTreeMap<ThreadKey, ThreadReading>> {
    let mut threads = BTreeMap::new();
    for entry in std::fs::read_dir(format!("/proc/{pid}/task"))?.take(THREADS_MAX) {
        let path = entry?.path();
        // A thread that ends while it is read is not there.
        let Ok(stat) = read::<Stat>(path.join("stat")) else { continue };
        let exact = read::<Schedstat>(path.join("schedstat"));
        let cpu =
            exact.map_or_else(|_| cpu(&stat), |exact| Duration::from_nanos(exact.sum_exec_runtime));
        threads.insert(
            ThreadKey { id: stat.pid.cast_unsigned(), start: stat.starttime },
            ThreadReading { name: stat.comm, cpu },
        );
    }
    Ok(threads)
}

/// Parses a file of `/proc`. A missing file is an error of kind `NotFound`.
fn read<T: FromRead>(path: impl AsRef<Path>) -> io::Result<T> {
    T::from_read(File::open(path)?).map_err(io::Error::other)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use std::sync::mpsc;
    use std::time::Instant;

    pub(in crate::measure) fn burn(time: Duration) {
        let start = Instant::now();
        while start.elapsed() < time {
            std::hint::black_box(blake3::hash(&[0; 1024]));
        }
    }

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's /proc")]
    fn a_living_threads_time_is_found_under_its_name() {
        let (go, wait) = mpsc::channel::<()>();
        let (done, finished) = mpsc::channel();
        let before = Reading::of(std::process::id()).unwrap();
        let thread = std::thread::Builder::new().name("core 0/1".into()).spawn(move || {
            // By the wall clock, a busy machine could leave it almost no time.
            while crate::measure::calibrate::cpu().unwrap() < Duration::from_millis(80) {
                burn(Duration::from_millis(10));
            }
            done.send(()).unwrap();
            wait.recv().unwrap();
        });
        finished.recv().unwrap();
        let spent = Reading::of(std::process::id()).unwrap().threads_since(&before);
        let core = spent["core 0/1"];
        assert!(core >= Duration::from_millis(5) && core <= Duration::from_secs(2), "{spent:?}");
        go.send(()).unwrap();
        thread.unwrap().join().unwrap();
    }

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's /proc")]
    fn this_process_has_memory_and_a_dead_one_is_not_found() {
        let reading = Reading::of(std::process::id()).unwrap();
        assert!(reading.resident > 0 && reading.resident_max >= reading.resident);
        assert_eq!(Reading::of(u32::MAX).unwrap_err().kind(), io::ErrorKind::NotFound);
        assert!(stolen().is_some());
        assert!(tick() >= Duration::from_millis(1) && tick() <= Duration::from_millis(20));
    }

    #[test]
    fn the_reading_for_other_systems_agrees() {
        while crate::measure::calibrate::cpu().unwrap() < Duration::from_millis(80) {
            burn(Duration::from_millis(10));
        }
        let [before, other, after] = [Reading::of, Reading::without_threads, Reading::of]
            .map(|read| read(std::process::id()).unwrap());
        assert!((before.cpu..=after.cpu).contains(&other.cpu) && !other.cpu.is_zero(), "{other:?}");
        assert!(other.resident > before.resident / 2, "{other:?}");
        assert_eq!(Reading::without_threads(1 << 30).unwrap_err().kind(), io::ErrorKind::NotFound);
    }
}
