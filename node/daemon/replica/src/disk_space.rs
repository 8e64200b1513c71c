//! Tells the core thread when to pause the replica because disk space is running low.
//!
//! A failed write stops a replica, because the replica cannot know what has reached the disk. To
//! avoid that, the replica pauses when the free space falls below a reserve.

use std::path::Path;

/// The default disk space to keep free, in MiB. It is enough for the store's background writes,
/// which flush memtables and write compacted tables next to the old ones.
pub const DISK_RESERVE_MIB: u32 = 1024;

/// The interval between checks, in microseconds. No disk can fill the reserve in that time.
const CHECK_INTERVAL_US: u64 = 100_000;

/// The extra space that a paused replica needs in order to resume, so that it does not flap between
/// the two states.
const MARGIN_BYTES: u64 = 64 << 20;

#[derive(Debug)]
pub(crate) struct DiskSpace {
    reserve: u64,
    due: u64,
    /// The free bytes at the last check if the replica is paused, and `None` otherwise.
    short: Option<u64>,
}

impl DiskSpace {
    pub(crate) fn new(reserve_mib: u32) -> DiskSpace {
        DiskSpace { reserve: u64::from(reserve_mib) << 20, due: 0, short: None }
    }

    /// Measures the free bytes with `free` if a check is due at `now` (in microseconds). Returns
    /// `true` if the replica has to switch between running and paused.
    pub(crate) fn check(&mut self, now: u64, free: impl FnOnce() -> Option<u64>) -> bool {
        if now < self.due {
            return false;
        }
        self.due = now.saturating_add(CHECK_INTERVAL_US);
        let wanted = self.reserve.saturating_add(if self.is_short() { MARGIN_BYTES } else { 0 });
        // If the free space cannot be determined, the replica runs until a write fails.
        let short = free().filter(|free| *free < wanted);
        let has_changed = short.is_some() != self.is_short();
        self.short = short;
        has_changed
    }

    pub(crate) fn is_short(&self) -> bool {
        self.short.is_some()
    }

    pub(crate) fn reason(&self) -> Option<String> {
        let mib = |bytes: u64| bytes >> 20;
        let reserve = mib(self.reserve);
        let text = |free| {
            format!(
                "only {} MiB of disk space left, and {reserve} MiB must stay free: accepting \
                 nothing until there is more",
                mib(free)
            )
        };
        self.short.map(text)
    }
}

/// Returns the bytes that an unprivileged process can still write to the file system of `dir`.
pub fn free_bytes(dir: &Path) -> Option<u64> {
    let found = rustix::fs::statvfs(dir).ok()?;
    found.f_bavail.checked_mul(found.f_frsize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_below_the_reserve_and_goes_on_a_margin_above() {
        let mut disk_space = DiskSpace::new(100);
        let steps = [
            (100, false, false),
            (99, true, true),
            (120, false, true),
            (164, true, false),
            (100, false, false),
        ];
        for (step, (free_mib, has_changed, is_short)) in (1u64..).zip(steps) {
            let now = step.saturating_mul(CHECK_INTERVAL_US);
            assert_eq!(
                disk_space.check(now, || Some(free_mib << 20)),
                has_changed,
                "{free_mib} MiB"
            );
            assert_eq!(
                (disk_space.is_short(), disk_space.reason().is_some()),
                (is_short, is_short),
                "{free_mib} MiB"
            );
            // The next check is not due yet.
            assert!(!disk_space.check(now, || Some(0)));
        }
        assert!(!disk_space.check(u64::MAX, || None) && !disk_space.is_short());
    }

    #[test]
    fn space_is_seen_where_there_is_a_directory() {
        let dir = tempfile::tempdir().unwrap();
        assert!(free_bytes(dir.path()).is_some());
        assert_eq!(free_bytes(&dir.path().join("none")), None);
    }
}
