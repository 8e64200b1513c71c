//! Measures the free disk space periodically, for the node's health and metrics, and warns the
//! operator when it runs low.

use smt_replica::disk_space::free_bytes;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The free disk space, in bytes, below which a node warns that its replica will soon pause.
pub(crate) const DISK_FREE_BYTES_MIN: u64 = 2048 << 20;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(crate) struct DiskWatch {
    /// The free disk space in bytes, or `u64::MAX` while it is unknown.
    disk_free_bytes: AtomicU64,
}

impl Default for DiskWatch {
    fn default() -> DiskWatch {
        DiskWatch { disk_free_bytes: AtomicU64::new(u64::MAX) }
    }
}

impl DiskWatch {
    pub(crate) fn disk_free_bytes(&self) -> Option<u64> {
        Some(self.disk_free_bytes.load(Ordering::Relaxed)).filter(|free| *free != u64::MAX)
    }

    /// Records the free space of the disk that contains `dir`. Logs an error only when the space
    /// drops below `DISK_FREE_BYTES_MIN`, and not again while it stays there.
    fn check_free_space(&self, dir: &Path) {
        let free = free_bytes(dir);
        let before = self.disk_free_bytes.swap(free.unwrap_or(u64::MAX), Ordering::Relaxed);
        if let Some(free) =
            free.filter(|free| *free < DISK_FREE_BYTES_MIN && before >= DISK_FREE_BYTES_MIN)
        {
            let free_mib = free >> 20;
            tracing::error!(
                dir = %dir.display(),
                free_mib,
                "the disk is nearly full; soon the replica will pause until there is space"
            );
        }
    }
}

pub(crate) async fn run(watch: Arc<DiskWatch>, dir: PathBuf) {
    loop {
        watch.check_free_space(&dir);
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn space_is_unknown_until_somebody_has_looked() {
        let dir = tempfile::tempdir().unwrap();
        let watch = DiskWatch::default();
        assert_eq!(watch.disk_free_bytes(), None);
        watch.check_free_space(dir.path());
        assert!(watch.disk_free_bytes().is_some());
    }
}
