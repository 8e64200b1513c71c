//! Deletes epochs that are older than configured and data that no payment needs, in small slices beside the core's
//! thread.
//!
//! [`smt_consensus::prune`] decides what to delete in which order. After a crash at any point, the rest is found again.

use super::local::Local;
use smt_consensus::prune::{Horizon, Pruner};
use smt_store::disk::Disk;
use smt_store::{Durability, StoreError};
use smt_types::{Epoch, ShardAddress};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::block_in_place;
use tracing::{debug, warn};

/// Interval between checks for old epochs.
const LOOK: Duration = Duration::from_secs(1);

/// Pause between two slices, in which the core can commit. It waits for one slice at most.
const PACE: Duration = Duration::from_millis(5);

/// Runs until the replica ends and keeps the store open until then. `retained`: number of epochs to keep; 0 for all
/// payments.
pub(crate) async fn run(local: Arc<Local>, retained: u64) {
    let (node, store) = (local.handle.node(), local.handle.store().clone());
    let epoch_us = u64::from(local.view.genesis.epoch_ms).saturating_mul(1_000);
    let (mut disk, mut pruner) = (Disk::new(store), Pruner::new(node.shard).for_provers(epoch_us));
    loop {
        tokio::time::sleep(LOOK).await;
        let status = local.handle.status();
        if status.stopped.is_some() {
            return;
        }
        let horizon = block_in_place(|| Horizon::new(&disk, node.shard, Epoch(status.epoch), retained));
        let horizon = sparing(horizon, node.shard, local.handle.pulse().needed_from);
        let mut rows = 0usize;
        loop {
            match block_in_place(|| slice(&mut disk, &mut pruner, &horizon)) {
                Ok(0) => break,
                Ok(deleted) => rows = rows.saturating_add(deleted),
                Err(error) => {
                    // A damaged block or a failed store. The remaining old data does no harm.
                    warn!(%node, error = &error as &dyn std::error::Error, "cannot delete old epochs any more");
                    return;
                }
            }
            tokio::time::sleep(PACE).await;
        }
        if rows > 0 {
            debug!(%node, first = horizon.epoch.0, rows, "deleted old epochs");
        }
    }
}

/// The horizon, but not beyond a cut that other nodes have fetched here: they need all later epochs to catch up.
fn sparing(mut horizon: Horizon, here: ShardAddress, needed_from: Option<Epoch>) -> Horizon {
    if let Some(needed_from) = needed_from {
        for first in [&mut horizon.epoch, &mut horizon.whole].into_iter().chain(horizon.headers.get_mut(&here)) {
            *first = needed_from.min(*first);
        }
    }
    horizon
}

/// Deletes the next slice. Returns the number of rows, 0 if nothing is left to delete.
///
/// # Errors
/// [`StoreError`]. Nothing is deleted then.
pub fn slice(disk: &mut Disk, pruner: &mut Pruner, horizon: &Horizon) -> Result<usize, StoreError> {
    let writes = pruner.next(disk, horizon);
    // An unreadable row looks like a missing one, and related rows would be treated wrongly.
    if let Some(failure) = disk.failure() {
        return Err(failure);
    }
    let rows = writes.len();
    disk.push(writes);
    disk.commit(Durability::Buffered)?;
    Ok(rows)
}
