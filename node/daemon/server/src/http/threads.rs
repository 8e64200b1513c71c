//! The threads that serve clients: a separate runtime with a lower priority than the rest of the
//! process.
//!
//! A busy tokio runtime polls its sockets only once every 61 tasks. If clients and peers shared a
//! runtime, an overloaded replica that is busy refusing calls of a thousand payments each would
//! receive its peers' messages seconds late. Then nothing would be certified, and the overload
//! would never end.

use crate::lock;
use smt_base::process::{half_of_cores, lower_priority};
use std::io;
use std::sync::Mutex;
use std::time::Duration;
use tokio::runtime::{Builder, Handle, Runtime};

/// How long the shutdown waits for store reads that are still running.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(1);

/// The maximum number of blocking threads besides the workers. During a long read of the store, a
/// worker hands its other tasks to such a thread. If none is free, those tasks wait.
const READERS_MAX: usize = 8;

static RUNTIME: Mutex<Option<Runtime>> = Mutex::new(None);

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

/// Shuts the runtime down. Call it before the process exits, or RocksDB may be destroyed while a
/// subscription is still reading from it.
pub fn end() {
    if let Some(runtime) = lock(&RUNTIME).take() {
        runtime.shutdown_timeout(SHUTDOWN_TIMEOUT);
    }
}
