//! Pauses the replica when disk space runs low.
//!
//! A failed write stops a replica, because it cannot know what has reached the disk. A paused
//! replica answers queries but accepts nothing that needs a write, and it resumes when there is
//! enough space. To its peers it looks offline.

use std::path::Path;

/// Default space to keep free. It suffices for the store's background writes: memory tables, and
/// merged tables beside the old ones.
pub const DISK_RESERVE_MIB: u32 = 1024;

/// Interval between checks, microseconds. No disk fills the reserve in that time.
const LOOK_US: u64 = 100_000;

/// A paused replica continues only with this much more space, so that it does not alternate.
const MARGIN_BYTES: u64 = 64 << 20;

/// The known disk space.
#[derive(Debug)]
pub(crate) struct DiskSpace {
    reserve: u64,
    /// When to check next.
    due: u64,
    /// The free space, if it was too little.
    short: Option<u64>,
}

impl DiskSpace {
    pub(crate) fn new(reserve_mib: u32) -> DiskSpace {
        DiskSpace { reserve: u64::from(reserve_mib) << 20, due: 0, short: None }
    }

    /// Checks the free space if it is time. Returns whether the replica must pause or can continue
    /// now.
    pub(crate) fn look(&mut self, now: u64, free: impl FnOnce() -> Option<u64>) -> bool {
        if now < self.due {
            return false;
        }
        self.due = now.saturating_add(LOOK_US);
        let wanted = self.reserve.saturating_add(if self.is_short() { MARGIN_BYTES } else { 0 });
        // If the system does not tell, the replica runs until a write fails.
        let short = free().filter(|free| *free < wanted);
        let is_news = short.is_some() != self.is_short();
        self.short = short;
        is_news
    }

    pub(crate) fn is_short(&self) -> bool {
        self.short.is_some()
    }

    /// Why the replica is paused, if it is.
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

/// Bytes available to an unprivileged process.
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
        for (step, (free_mib, is_news, is_short)) in (1u64..).zip(steps) {
            let now = step.saturating_mul(LOOK_US);
            assert_eq!(disk_space.look(now, || Some(free_mib << 20)), is_news, "{free_mib} MiB");
            assert_eq!(
                (disk_space.is_short(), disk_space.reason().is_some()),
                (is_short, is_short),
                "{free_mib} MiB"
            );
            // The next check is not due yet.
            assert!(!disk_space.look(now, || Some(0)));
        }
        assert!(!disk_space.look(u64::MAX, || None) && !disk_space.is_short());
    }

    #[test]
    fn space_is_seen_where_there_is_a_directory() {
        let dir = tempfile::tempdir().unwrap();
        assert!(free_bytes(dir.path()).is_some());
        assert_eq!(free_bytes(&dir.path().join("none")), None);
    }
}
