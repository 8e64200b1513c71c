//! The thread that makes the rows of each cut's [index](smt_consensus::index), and writes them.
//!
//! The core thread does not wait for it, and has a higher priority. A query that needs a cut's rows
//! earlier makes them itself, and the next start makes those that a crash has lost.

use smt_base::process::lower_priority;
use smt_store::{Store, StoreError};
use smt_types::Epoch;
use smt_types::message::NodeId;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread::JoinHandle;

/// The core blocks once the thread is this many cuts behind, which bounds the rows in memory.
const WAITING_MAX: usize = 16;

/// The core's handle to the index thread. Dropping it waits until the thread has ended.
pub(crate) struct Indexer(Option<(SyncSender<()>, Thread)>);

type Thread = JoinHandle<Result<(), StoreError>>;

impl Indexer {
    pub(crate) fn start(node: NodeId, store: Arc<Store>) -> std::io::Result<Indexer> {
        let (notices, queue) = sync_channel(WAITING_MAX);
        let run = move || {
            lower_priority();
            queue.iter().try_for_each(|()| store.flush_index_if_due(Epoch(0)))
        };
        let thread = std::thread::Builder::new().name(format!("index {node}")).spawn(run)?;
        Ok(Indexer(Some((notices, thread))))
    }

    /// Tells the thread that a cut has been committed. If the thread has exited, returns its error
    /// or propagates its panic.
    pub(crate) fn wake(&mut self) -> Result<(), StoreError> {
        let ended = self.0.take_if(|(notices, _)| notices.send(()).is_err());
        let joined = ended.map_or(Ok(Ok(())), |(_, thread)| thread.join());
        joined.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

impl Drop for Indexer {
    fn drop(&mut self) {
        // Wait for the thread, because it holds the store open. Its error can be ignored, because
        // the next start makes the same rows again.
        if let Some((notices, thread)) = self.0.take() {
            drop(notices);
            drop(thread.join());
        }
    }
}
