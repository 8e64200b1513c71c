//! The background task that prunes a node's store. It deletes the epochs that are older than the
//! configured [`Retention`]. Without a limit it only thins old epochs: it deletes the records that
//! no payment needs, so the store keeps growing.
//!
//! The task runs outside the core thread, and makes one pass per second. A pass deletes the rows
//! before the [`Horizon`], in small slices of one commit each.
//!
//! [`smt_consensus::prune`] decides what to delete and in which order.

use smt_consensus::prune::{Horizon, Pruner, Retention, Written};
use smt_consensus::stored;
use smt_replica::{ReplicaHandle, archiver};
use smt_store::disk::Disk;
use smt_store::{Reclaimer, StoreError};
use smt_types::{Epoch, ShardAddress};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::block_in_place;
use tracing::{debug, warn};

const PASS_INTERVAL: Duration = Duration::from_secs(1);

/// The pause between two slices, during which the core can commit. So the core never waits for more
/// than one slice.
const SLICE_PAUSE: Duration = Duration::from_millis(5);

/// The shorter pause between slices once a pass has taken longer than [`PASS_INTERVAL`], because
/// deleting has to keep up with any load.
const SLICE_PAUSE_HURRIED: Duration = Duration::from_millis(1);

/// The task counts the bytes written per epoch, to keep the store within a size limit. This is the
/// number of passes between two saves of those counts. A restart loses the bytes counted since the
/// last save, so the node keeps that much more data for a while.
const PASSES_PER_SAVE: u64 = 32;

/// The number of passes between two attempts to drop parts of the index, each of which can sync.
const PASSES_PER_INDEX: u64 = 8;

/// Prunes the store until the replica stops. The store stays open for as long as this task runs.
pub(crate) async fn run(handle: Arc<ReplicaHandle>, retention: Retention) {
    if let Err(error) = prune(&handle, retention).await {
        // The cause is a damaged block or a failed store. Only log it, because the remaining old
        // data does no harm.
        let node = handle.node();
        warn!(%node, error = &error as &dyn std::error::Error, "cannot delete old epochs any more");
    }
}

async fn prune(handle: &ReplicaHandle, retention: Retention) -> Result<(), StoreError> {
    let (node, store) = (handle.node(), handle.store().clone());
    let (mut disk, mut pruner) = (Disk::new(store.clone()), Pruner::new(node.shard));
    let (mut written, mut counted, mut reclaimer) = (None, 0, Reclaimer::default());
    for pass in 0u64.. {
        tokio::time::sleep(PASS_INTERVAL).await;
        let status = handle.status();
        if status.stopped.is_some() {
            break;
        }
        let (decided, began) = (Epoch(status.epoch), Instant::now());
        let restore = || {
            block_in_place(|| Written::restore(&disk, decided, store.table_bytes().unwrap_or(0)))
        };
        let written = written.get_or_insert_with(restore);
        let before = std::mem::replace(&mut counted, store.counters().bytes_written);
        written.add(decided, counted.saturating_sub(before));
        // If `retained` is 0, all epochs are kept.
        let retained = retention.epochs(written, decided);
        let horizon = block_in_place(|| Horizon::new(&disk, node.shard, decided, retained));
        // `horizon.whole` is the first epoch that is kept in full. The archive may still need
        // earlier ones.
        let unarchived = block_in_place(|| archiver::first_needed(&handle.past))
            .filter(|first| *first < horizon.whole);
        let horizon = spare_needed_epochs(
            horizon,
            node.shard,
            handle.pulse().needed_from.into_iter().chain(unarchived).min(),
        );
        if retained > 0 && pass.is_multiple_of(PASSES_PER_SAVE) {
            disk.push([written.write()]);
        } else if pass == 0 && stored::WRITTEN.has(&disk, ()) {
            // All epochs are kept now, so delete the counts that an earlier run has saved.
            disk.push([stored::WRITTEN.delete(())]);
        }
        let mut rows = 0usize;
        while let deleted @ 1.. = block_in_place(|| slice(&mut disk, &mut pruner, &horizon))? {
            rows = rows.saturating_add(deleted);
            tokio::time::sleep(if began.elapsed() < PASS_INTERVAL {
                SLICE_PAUSE
            } else {
                SLICE_PAUSE_HURRIED
            })
            .await;
        }
        if rows > 0 {
            debug!(%node, first = horizon.epoch.0, rows, "deleted old epochs");
        }
        if pass.is_multiple_of(PASSES_PER_INDEX) {
            block_in_place(|| store.prune_index())?;
        }
        if retained > 0 {
            block_in_place(|| reclaimer.reclaim(&store, written.forget(stored::pruned(&disk))))?;
        }
    }
    Ok(())
}

/// Moves `horizon` back so that the epochs from `needed_from` on are not deleted. Either the
/// archive still needs them, or another node has fetched the state of that epoch and needs the
/// later cuts to catch up.
fn spare_needed_epochs(
    mut horizon: Horizon,
    here: ShardAddress,
    needed_from: Option<Epoch>,
) -> Horizon {
    if let Some(needed_from) = needed_from {
        for first in [&mut horizon.epoch, &mut horizon.whole]
            .into_iter()
            .chain(horizon.headers.get_mut(&here))
        {
            *first = needed_from.min(*first);
        }
        // Also keep all credits, because those that were in flight at that epoch are needed too.
        horizon.credits.clear();
    }
    horizon
}

/// Deletes the next slice of the rows before `horizon`, in one commit. Returns the number of rows,
/// which is 0 if nothing is left to delete. If a new cut has made the slice outdated, a later call
/// deletes its rows instead.
///
/// # Errors
/// [`StoreError`]. Nothing is deleted then.
pub fn slice(disk: &mut Disk, pruner: &mut Pruner, horizon: &Horizon) -> Result<usize, StoreError> {
    if stored::pruned(disk) < horizon.epoch {
        disk.store().flush_index_if_due(horizon.epoch)?;
    }
    let writes = pruner.next(disk, horizon);
    let rows = writes.len();
    disk.push(writes);
    if !disk.commit_if(|disk| pruner.is_current(disk))? {
        pruner.start_again();
    }
    Ok(rows)
}
