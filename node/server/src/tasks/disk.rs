//! Checks the disk space regularly.

use crate::payments::accounts::Local;
use crate::status::health::DISK_FREE_BYTES_MIN;
use smt_replica::disk_space::free_bytes;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Interval between checks.
const LOOK: Duration = Duration::from_secs(5);

/// The last result.
#[derive(Debug)]
pub(crate) struct Watch {
    /// `u64::MAX` while it is not known.
    disk_free_bytes: AtomicU64,
}

impl Default for Watch {
    fn default() -> Watch {
        Watch { disk_free_bytes: AtomicU64::new(u64::MAX) }
    }
}

impl Watch {
    /// Bytes available to an unprivileged process.
    pub(crate) fn disk_free_bytes(&self) -> Option<u64> {
        Some(self.disk_free_bytes.load(Ordering::Relaxed)).filter(|free| *free != u64::MAX)
    }

    fn look_at_disk(&self, dir: &Path) {
        let free = free_bytes(dir);
        let before = self.disk_free_bytes.swap(free.unwrap_or(u64::MAX), Ordering::Relaxed);
        if let Some(free) = free.filter(|free| *free < DISK_FREE_BYTES_MIN && before >= DISK_FREE_BYTES_MIN) {
            let free_mib = free >> 20;
            tracing::error!(dir = %dir.display(), free_mib, "the disk is nearly full; soon the replica will pause until there is space");
        }
    }
}

/// Runs until the task is aborted.
pub(crate) async fn run(local: Arc<Local>) {
    loop {
        local.watch.look_at_disk(local.handle.store().dir());
        tokio::time::sleep(LOOK).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn space_is_unknown_until_somebody_has_looked() {
        let dir = tempfile::tempdir().unwrap();
        let watch = Watch::default();
        assert_eq!(watch.disk_free_bytes(), None);
        watch.look_at_disk(dir.path());
        assert!(watch.disk_free_bytes().is_some());
    }
}
