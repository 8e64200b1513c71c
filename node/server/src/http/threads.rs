//! The threads for clients: a separate runtime with a lower priority than the rest of the process.
//!
//! A runtime polls for new messages once in 61 tasks. In a shared runtime, an overloaded replica
//! that refuses calls of a thousand payments would receive its peers' messages seconds late. Then
//! nothing would be certified, and the overload would never end.

use crate::lock;
use smt_base::process::{half_of_cores, lower_priority};
use std::io;
use std::sync::Mutex;
use std::time::Duration;
use tokio::runtime::{Builder, Handle, Runtime};

/// How long reads may take at the end.
const LAST_READS: Duration = Duration::from_secs(1);

/// Most threads beside the workers. A long read of the store hands its worker's other tasks to such
/// a thread, and they wait if none is free.
const READERS_MAX: usize = 8;

/// One runtime for all endpoints of the process. It starts with the first one and ends with the
/// process.
static RUNTIME: Mutex<Option<Runtime>> = Mutex::new(None);

/// The runtime for clients.
///
/// # Errors
/// The threads cannot be started.
pub(crate) fn handle() -> io::Result<Handle> {
    let mut runtime = lock(&RUNTIME);
    if let Some(runtime) = &*runtime {
        return Ok(runtime.handle().clone());
    }

    let new = Builder::new_multi_thread()
        .worker_threads(half_of_cores())
        .max_blocking_threads(READERS_MAX)
        .enable_all()
        .thread_name("rpc")
        .on_thread_start(lower_priority)
        .build()?;
    Ok(runtime.insert(new).handle().clone())
}

/// Ends the threads, before the process ends. Otherwise RocksDB may be taken apart while a
/// subscription reads from it.
pub fn end() {
    if let Some(runtime) = lock(&RUNTIME).take() {
        runtime.shutdown_timeout(LAST_READS);
    }
}
