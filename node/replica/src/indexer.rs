//! The thread that writes the index of payments ([`smt_consensus::index`]).
//!
//! With three rows for each payment, the index is most of what a replica writes. The core's thread
//! only queues the rows, because nothing waits for them and the next start rewrites any that are
//! missing.

use smt_store::{Durability, Store, StoreError, WriteSet};
use smt_types::message::NodeId;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread::JoinHandle;

/// The most write sets that may be queued. The core blocks while the queue is full.
const WAITING_MAX: usize = 64;

enum Order {
    Write(WriteSet),
    /// A barrier that is acknowledged once all earlier sets are written.
    Mark(SyncSender<()>),
    Stop,
}

/// The core's handle to the index thread. Dropping it waits until everything is written.
pub(crate) struct Indexer {
    orders: SyncSender<Order>,
    thread: Option<JoinHandle<Result<(), StoreError>>>,
}

impl Indexer {
    /// Starts the index thread.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub(crate) fn start(node: NodeId, store: Arc<Store>) -> std::io::Result<Indexer> {
        let (orders, queue) = sync_channel(WAITING_MAX);
        let run = move || {
            for order in queue {
                match order {
                    Order::Write(writes) => store.commit(writes, Durability::Buffered)?,
                    Order::Mark(reached) => reached.send(()).unwrap_or_default(),
                    Order::Stop => break,
                }
            }
            Ok(())
        };
        let thread = std::thread::Builder::new().name(format!("index {node}")).spawn(run)?;
        Ok(Indexer { orders, thread: Some(thread) })
    }

    /// Queues writes as one atomic set.
    ///
    /// # Errors
    /// The error with which an earlier set failed. The store accepts no further commits after that.
    pub(crate) fn write(&mut self, writes: WriteSet) -> Result<(), StoreError> {
        if writes.is_empty() || self.orders.send(Order::Write(writes)).is_ok() {
            Ok(())
        } else {
            self.join()
        }
    }

    /// Waits until all queued sets are written.
    ///
    /// # Errors
    /// As [`Self::write`].
    pub(crate) fn flush(&mut self) -> Result<(), StoreError> {
        let (mark, reached) = sync_channel(0);
        if self.orders.send(Order::Mark(mark)).is_ok() && reached.recv().is_ok() {
            Ok(())
        } else {
            self.join()
        }
    }

    fn join(&mut self) -> Result<(), StoreError> {
        let ended = self.thread.take().map_or(Ok(Ok(())), JoinHandle::join);
        ended.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

impl Drop for Indexer {
    fn drop(&mut self) {
        // Wait for the thread, because it holds the store open. Its error can be ignored, because
        // the core's own commits have already reported it.
        self.orders.send(Order::Stop).ok();
        drop(self.thread.take().map(JoinHandle::join));
    }
}
