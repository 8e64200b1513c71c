//! The thread that writes the index by which queries find payments ([`smt_consensus::index`]).
//!
//! The index has three key-value pairs for each payment, which is most of what a replica writes.
//! The core thread only queues these writes and does not wait for them. That is safe, because the
//! protocol does not depend on them, and the next start redoes any that a crash has lost.

use smt_store::{Durability, Store, StoreError, WriteSet};
use smt_types::message::NodeId;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread::JoinHandle;

/// The core blocks while this many write sets are queued.
const WAITING_MAX: usize = 64;

enum Command {
    Write(WriteSet),
    /// A barrier that is acknowledged once all earlier sets are written.
    Barrier(SyncSender<()>),
    Stop,
}

/// The core's handle to the index thread. Dropping it waits until everything is written.
pub(crate) struct Indexer {
    commands: SyncSender<Command>,
    thread: Option<JoinHandle<Result<(), StoreError>>>,
}

impl Indexer {
    pub(crate) fn start(node: NodeId, store: Arc<Store>) -> std::io::Result<Indexer> {
        let (commands, queue) = sync_channel(WAITING_MAX);
        let run = move || {
            for command in queue {
                match command {
                    Command::Write(writes) => store.commit(writes, Durability::Buffered)?,
                    Command::Barrier(reached) => reached.send(()).unwrap_or_default(),
                    Command::Stop => break,
                }
            }
            Ok(())
        };
        let thread = std::thread::Builder::new().name(format!("index {node}")).spawn(run)?;
        Ok(Indexer { commands, thread: Some(thread) })
    }

    pub(crate) fn write(&mut self, writes: WriteSet) -> Result<(), StoreError> {
        if writes.is_empty() || self.commands.send(Command::Write(writes)).is_ok() {
            Ok(())
        } else {
            self.join()
        }
    }

    pub(crate) fn flush(&mut self) -> Result<(), StoreError> {
        let (barrier, reached) = sync_channel(0);
        if self.commands.send(Command::Barrier(barrier)).is_ok() && reached.recv().is_ok() {
            Ok(())
        } else {
            self.join()
        }
    }

    /// Joins the index thread, which has exited early, and returns its error or propagates its
    /// panic. Returns `Ok` if the thread was joined before.
    fn join(&mut self) -> Result<(), StoreError> {
        let ended = self.thread.take().map_or(Ok(Ok(())), JoinHandle::join);
        ended.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

impl Drop for Indexer {
    fn drop(&mut self) {
        // Wait for the thread, because it holds the store open. Its error can be ignored, because
        // the core's own commits have already reported it.
        self.commands.send(Command::Stop).ok();
        drop(self.thread.take().map(JoinHandle::join));
    }
}
