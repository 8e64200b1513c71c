//! Reads how much CPU time, memory and file descriptors this process uses. The values come from
//! `/proc`, so most of them are available only on Linux.

use procfs_core::FromRead as _;
use procfs_core::process::Stat;
use std::collections::BTreeMap;
use std::fs;
use std::sync::{Mutex, PoisonError};

/// The unit of CPU time in `/proc` on Linux is a hundredth of a second.
const TICKS_PER_S: f64 = 100.0;

/// A reading of this process's resource use. Unavailable values are `None`.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Process {
    /// User and system time of all threads, in seconds.
    pub cpu_s: Option<f64>,
    /// User and system time of child processes that have exited, in seconds.
    pub children_cpu_s: Option<f64>,
    /// Resident memory, bytes.
    pub resident_bytes: Option<u64>,
    /// Peak resident memory, bytes.
    pub resident_max_bytes: Option<u64>,
    /// Open files and sockets.
    pub open_fds: Option<u64>,
    /// Limit for open files and sockets.
    pub max_fds: Option<u64>,
}

/// Reads the size `field`, such as `VmRSS:`, from the text of `/proc/PID/status` or
/// `/proc/meminfo`, and returns it in bytes. The text is parsed by hand, because the parsers of
/// `procfs_core` require fields that sandboxes such as gVisor omit.
#[must_use]
pub fn size_bytes(text: &str, field: &str) -> Option<u64> {
    let line = text.lines().find_map(|line| line.strip_prefix(field))?;
    line.split_whitespace().next()?.parse::<u64>().ok()?.checked_mul(1024)
}

impl Process {
    /// Reads the current values.
    #[must_use]
    pub fn read() -> Process {
        let stat = Stat::from_file("/proc/self/stat").ok();
        let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
        Process {
            cpu_s: stat.as_ref().map(|stat| (stat.utime as f64 + stat.stime as f64) / TICKS_PER_S),
            children_cpu_s: stat
                .map(|stat| (stat.cutime as f64 + stat.cstime as f64) / TICKS_PER_S),
            resident_bytes: size_bytes(&status, "VmRSS:"),
            resident_max_bytes: size_bytes(&status, "VmHWM:"),
            // Subtract the descriptor that is used to read the directory.
            open_fds: fs::read_dir("/proc/self/fd")
                .ok()
                .map(|fds| (fds.count() as u64).saturating_sub(1)),
            max_fds: rlimit::getrlimit(rlimit::Resource::NOFILE).ok().map(|(soft, _)| soft),
        }
    }
}

/// Returns the CPU seconds of each thread of this process, by label. A label is the first word of
/// the thread's name, and further threads of that name get a number: `rpc`, `rpc-2`.
///
/// Thread pools replace their threads over time. A new thread therefore inherits the label and the
/// CPU time of an exited thread with the same name. This keeps the number of labels small, and the
/// time under a label never decreases.
pub fn thread_cpu_s() -> Vec<(String, f64)> {
    static COUNTS: Mutex<ThreadCounts> = Mutex::new(ThreadCounts(BTreeMap::new()));
    // Lock before reading `/proc`, so that concurrent callers record their readings in order.
    let mut counts = COUNTS.lock().unwrap_or_else(PoisonError::into_inner);
    let mut running = Running::new();
    for task in fs::read_dir("/proc/self/task").into_iter().flatten().flatten() {
        let Ok(stat) = Stat::from_file(task.path().join("stat")) else { continue };
        let name = stat
            .comm
            .chars()
            .take_while(|letter| letter.is_ascii_alphanumeric() || "-_:".contains(*letter));
        let threads = running.entry(name.collect()).or_default();
        threads.insert((stat.starttime, stat.pid), stat.utime.saturating_add(stat.stime));
    }
    counts.update(running)
}

/// A thread's start time and id. The id alone is not unique, because the kernel reuses ids.
type Thread = (u64, i32);

type Running = BTreeMap<String, BTreeMap<Thread, u64>>;

#[derive(Default)]
struct ThreadCounts(BTreeMap<String, Vec<ThreadCount>>);

struct ThreadCount {
    thread: Thread,
    ticks: u64,
    /// The total ticks of the earlier threads that had this label.
    earlier_ticks: u64,
}

impl ThreadCounts {
    fn update(&mut self, running: Running) -> Vec<(String, f64)> {
        for (name, mut threads) in running {
            let (counts, mut ended) = (self.0.entry(name).or_default(), Vec::new());
            for count in counts.iter_mut() {
                match threads.remove(&count.thread) {
                    Some(ticks) => count.ticks = count.ticks.max(ticks),
                    None => ended.push(count),
                }
            }
            let mut new = threads.into_iter();
            for (count, (thread, ticks)) in ended.into_iter().zip(&mut new) {
                *count = ThreadCount {
                    thread,
                    ticks,
                    earlier_ticks: count.earlier_ticks.saturating_add(count.ticks),
                };
            }
            counts.extend(new.map(|(thread, ticks)| ThreadCount {
                thread,
                ticks,
                earlier_ticks: 0,
            }));
        }
        let labelled = self.0.iter().flat_map(|(name, counts)| {
            counts.iter().zip(1_u32..).map(move |(count, number)| {
                let label = if number == 1 { name.clone() } else { format!("{name}-{number}") };
                (label, count.earlier_ticks.saturating_add(count.ticks) as f64 / TICKS_PER_S)
            })
        });
        labelled.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_thread_continues_the_count_of_one_that_has_ended() {
        let mut counts = ThreadCounts::default();
        let mut read = |threads: &[(i32, u64)]| {
            let threads = threads.iter().map(|(id, ticks)| ((0, *id), *ticks)).collect();
            let found = counts.update([("rpc".to_owned(), threads)].into());
            found.iter().map(|(label, seconds)| format!("{label} {seconds}")).collect::<Vec<_>>()
        };
        assert_eq!(read(&[(1, 100), (2, 200)]), ["rpc 1", "rpc-2 2"]);
        assert_eq!(read(&[(2, 300)]), ["rpc 1", "rpc-2 3"]);
        assert_eq!(read(&[(2, 400), (3, 50), (4, 700)]), ["rpc 1.5", "rpc-2 4", "rpc-3 7"]);
    }

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's /proc")]
    fn a_busy_thread_is_found_by_the_first_word_of_its_name() {
        let has_worked =
            || thread_cpu_s().iter().any(|(label, seconds)| label == "busy" && *seconds > 0.0);
        let thread = std::thread::Builder::new().name("busy 0.1/2".into());
        assert!(
            thread.spawn(move || (0..1_000_000).any(|_| has_worked())).unwrap().join().unwrap()
        );
    }

    #[test]
    fn a_size_is_found_whatever_else_is_missing() {
        assert_eq!(size_bytes("Name:\tsmt-node\nVmRSS:\t  12 kB\n", "VmRSS:"), Some(12 << 10));
        assert_eq!(size_bytes("MemTotal:  2048 kB\nMemFree:  1 kB\n", "MemTotal:"), Some(2 << 20));
        assert_eq!(size_bytes("VmRSS:\t12 kB\n", "VmHWM:"), None);
    }
}
