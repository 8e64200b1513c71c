//! Reads the process's resource use from `/proc`, if it exists.

use procfs_core::FromRead as _;
use procfs_core::process::Stat;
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

/// A size in the text of `/proc/PID/status` or `/proc/meminfo`. The library's parsers demand fields that sandboxes such as gVisor leave out.
#[must_use]
pub fn size_bytes(text: &str, field: &str) -> Option<u64> {
    let line = text.lines().find_map(|line| line.strip_prefix(field))?;
    line.split_whitespace().next()?.parse::<u64>().ok()?.checked_mul(1024)
}

impl Process {
    /// The present values.
    #[must_use]
    pub fn read() -> Process {
        let stat = Stat::from_file("/proc/self/stat").ok();
        let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
        Process {
            cpu_s: stat.as_ref().map(|stat| (stat.utime as f64 + stat.stime as f64) / TICKS_PER_S),
            children_cpu_s: stat.map(|stat| (stat.cutime as f64 + stat.cstime as f64) / TICKS_PER_S),
            resident_bytes: size_bytes(&status, "VmRSS:"),
            resident_max_bytes: size_bytes(&status, "VmHWM:"),
            // Without the descriptor used to read the directory.
            open_fds: fs::read_dir("/proc/self/fd").ok().map(|fds| (fds.count() as u64).saturating_sub(1)),
            max_fds: rlimit::getrlimit(rlimit::Resource::NOFILE).ok().map(|(soft, _)| soft),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::size_bytes;

    #[test]
    fn a_size_is_found_whatever_else_is_missing() {
        assert_eq!(size_bytes("Name:\tsmt-node\nVmRSS:\t  12 kB\n", "VmRSS:"), Some(12 << 10));
        assert_eq!(size_bytes("MemTotal:  2048 kB\nMemFree:  1 kB\n", "MemTotal:"), Some(2 << 20));
        assert_eq!(size_bytes("VmRSS:\t12 kB\n", "VmHWM:"), None);
    }
}
