//! Reads the process's resource use from `/proc`, if it exists.

use std::fs;

/// The unit of CPU time in `/proc` on Linux is a hundredth of a second.
const TICKS_PER_S: f64 = 100.0;

/// The resource use; unavailable values are `None`.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Process {
    /// User and system time of all threads, in seconds.
    pub cpu_s: Option<f64>,
    /// The same for ended child processes.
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

impl Process {
    /// The present values.
    #[must_use]
    pub fn read() -> Process {
        let text = |file| fs::read_to_string(file).unwrap_or_default();
        let (stat, status) = (text("/proc/self/stat"), text("/proc/self/status"));
        Process {
            cpu_s: cpu_s(&stat, 0),
            children_cpu_s: cpu_s(&stat, 2),
            resident_bytes: memory_bytes(&status, "VmRSS:"),
            resident_max_bytes: memory_bytes(&status, "VmHWM:"),
            // Without the descriptor used to read the directory.
            open_fds: fs::read_dir("/proc/self/fd").ok().map(|fds| (fds.count() as u64).saturating_sub(1)),
            max_fds: rlimit::getrlimit(rlimit::Resource::NOFILE).ok().map(|(soft, _)| soft),
        }
    }
}

/// CPU time from fields 14 and 15 of `stat`, or from two later ones. The second field, the program's name in brackets,
/// may have any content.
fn cpu_s(stat: &str, after: usize) -> Option<f64> {
    let (_, rest) = stat.rsplit_once(')')?;
    let mut fields = rest.split_ascii_whitespace().skip(after.saturating_add(11));
    let mut ticks = || fields.next()?.parse::<u64>().ok();
    Some((ticks()? as f64 + ticks()? as f64) / TICKS_PER_S)
}

fn memory_bytes(status: &str, name: &str) -> Option<u64> {
    let line = status.lines().find_map(|line| line.strip_prefix(name))?;
    line.trim().strip_suffix(" kB")?.parse::<u64>().ok()?.checked_mul(1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_found_behind_any_name() {
        let stat = "7 (a) b (c) S 1 7 7 0 -1 4194560 900 0 3 0 250 50 70 30 20 0 9 0 100 1 2";
        assert_eq!((cpu_s(stat, 0), cpu_s(stat, 2)), (Some(3.0), Some(1.0)));
        assert_eq!(cpu_s("7 (a) S 1", 0), None);
        assert_eq!(memory_bytes("Name:\tx\nVmRSS:\t    2048 kB\n", "VmRSS:"), Some(2 << 20));
        assert_eq!(memory_bytes("VmRSS:\tmuch\n", "VmRSS:"), None);
    }
}
