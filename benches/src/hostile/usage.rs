//! The memory and disk of replicas over time.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::load::schedule::to_f64;
use crate::measure::procfs::Reading;

/// The most that any replica has at one moment, in bytes.
#[derive(Clone, Copy, Debug, Default, serde::Serialize)]
pub(super) struct Usage {
    pub(super) memory: u64,
    /// The most memory so far, also between two readings.
    pub(super) memory_peak: u64,
    pub(super) disk: u64,
}

impl Usage {
    /// `replicas`: the process and the state directory of each.
    pub(super) fn of(replicas: &[(u32, PathBuf)]) -> Result<Usage> {
        replicas.iter().try_fold(Usage::default(), |most, (pid, dir)| {
            let reading = Reading::of(*pid)?;
            Ok(Usage {
                memory: most.memory.max(reading.resident),
                memory_peak: most.memory_peak.max(reading.resident_max),
                disk: most.disk.max(disk_bytes(dir)),
            })
        })
    }
}

/// What a file or directory takes. Files may disappear meanwhile.
fn disk_bytes(path: &Path) -> u64 {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|entry| disk_bytes(&entry.path())).sum(),
        Err(_) => path.metadata().map_or(0, |file| file.blocks().saturating_mul(512)),
    }
}

/// The mean of the last quarter of the values over that of the quarter before. Means, because a store grows and shrinks like a saw.
pub(super) fn growth(values: &[u64]) -> f64 {
    let mut quarters = values.rchunks((values.len() / 4).max(1));
    let mut sum = || quarters.next().map_or(f64::NAN, |quarter| to_f64(quarter.iter().sum()));
    sum() / sum()
}

#[cfg(test)]
mod tests {
    use super::growth;

    #[test]
    fn growth_is_that_of_the_second_half() {
        assert_eq!(growth(&[1, 2, 3, 9, 4, 6, 6, 4]), 1.0);
        assert_eq!(growth(&[1, 2, 3, 4, 5, 5, 10, 10]), 2.0);
    }
}
