//! The memory and disk of replicas over time, and what their shard uses of its budget.

use std::net::SocketAddr;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::Instant;

use anyhow::{Context, Result};
use smt_harness::probe;
use smt_types::Limits;

use crate::load::schedule::to_f64;
use crate::measure::procfs::Reading;

/// What a replica has at one moment, in bytes.
#[derive(Clone, Copy, Debug, serde::Serialize)]
pub(super) struct Usage {
    pub(super) memory: u64,
    /// The most memory so far, also between two readings.
    pub(super) memory_peak: u64,
    pub(super) disk: u64,
}

impl Usage {
    /// Reads it from the replica's process and state directory.
    pub(super) fn of(pid: u32, state: &Path) -> Result<Usage> {
        let reading = Reading::of(pid)?;
        Ok(Usage {
            memory: reading.resident,
            memory_peak: reading.resident_max,
            disk: disk_bytes(state),
        })
    }
}

/// What a shard's objects have used up to one moment.
#[derive(Clone, Copy, Debug)]
pub(super) struct BudgetUse {
    at: Instant,
    /// In seconds of the budgets of fuel and of bytes.
    fuel_s: f64,
    bytes_s: f64,
}

impl BudgetUse {
    /// Reads it from a replica's metrics.
    pub(super) fn of(rpc: SocketAddr, limits: &Limits) -> Result<BudgetUse> {
        let metrics = probe::metrics(&format!("http://{rpc}"), "smt_budget_used_total")?;
        let seconds = |of: &str, per_second| {
            let used = metrics.iter().find(|(name, _)| name.contains(of));
            used.map(|(_, used)| used / to_f64(per_second))
                .with_context(|| format!("{rpc} reports no budget of {of}"))
        };
        let (fuel_s, bytes_s) =
            (seconds("fuel", limits.fuel_per_second)?, seconds("bytes", limits.bytes_per_second)?);
        Ok(BudgetUse { at: Instant::now(), fuel_s, bytes_s })
    }

    pub(super) fn seconds_since(&self, earlier: &BudgetUse) -> f64 {
        self.at.saturating_duration_since(earlier.at).as_secs_f64()
    }

    /// The share of the fuel or of the bytes that was used in between, whichever is higher.
    pub(super) fn share_since(&self, earlier: &BudgetUse) -> f64 {
        (self.fuel_s - earlier.fuel_s).max(self.bytes_s - earlier.bytes_s)
            / self.seconds_since(earlier)
    }
}

/// What a file or directory takes. Files may disappear meanwhile.
fn disk_bytes(path: &Path) -> u64 {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|entry| disk_bytes(&entry.path())).sum(),
        Err(_) => path.metadata().map_or(0, |file| file.blocks().saturating_mul(512)),
    }
}
