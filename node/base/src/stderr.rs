//! Standard error, for a process that must keep running even if nobody reads it.
//!
//! After [`detach`], a separate thread writes the lines. Lines that do not fit into its queue are
//! dropped and counted.

use std::io::{self, Write};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::{Duration, Instant};

/// The maximum number of lines that may wait to be written to standard error.
const QUEUE_LINES: usize = 4_096;

/// The longest wait for the queue in [`flush`].
const FLUSH_MAX: Duration = Duration::from_millis(500);

static QUEUE: OnceLock<SyncSender<Vec<u8>>> = OnceLock::new();
static QUEUED: AtomicU64 = AtomicU64::new(0);
static DROPPED: AtomicU64 = AtomicU64::new(0);

/// Starts the thread that writes to standard error. Afterwards, neither the log nor
/// [`say`](crate::output::say) blocks on standard error.
///
/// # Errors
/// The thread cannot be started.
pub fn detach() -> io::Result<()> {
    let (queue, lines) = sync_channel::<Vec<u8>>(QUEUE_LINES);
    std::thread::Builder::new().name("log".to_owned()).spawn(move || {
        for line in lines {
            if io::stderr().write_all(&line).is_err() {
                DROPPED.fetch_add(1, Ordering::Relaxed);
            }
            QUEUED.fetch_sub(1, Ordering::Relaxed);
        }
    })?;
    QUEUE.get_or_init(|| queue);
    Ok(())
}

/// Gives the lines in the queue a moment to be written. Call it before the process ends.
pub fn flush() {
    let began = Instant::now();
    while QUEUED.load(Ordering::Relaxed) > 0 && began.elapsed() < FLUSH_MAX {
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// The number of lines that have been dropped since the start.
pub fn dropped() -> u64 {
    DROPPED.load(Ordering::Relaxed)
}

/// Standard error, or the queue for it. Each write has to be a whole line.
pub(crate) struct Stderr;

impl Write for Stderr {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let Some(queue) = QUEUE.get() else {
            return io::stderr().write_all(line).map(|()| line.len());
        };
        QUEUED.fetch_add(1, Ordering::Relaxed);
        if queue.try_send(line.to_vec()).is_err() {
            QUEUED.fetch_sub(1, Ordering::Relaxed);
            DROPPED.fetch_add(1, Ordering::Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        flush();
        Ok(())
    }
}
