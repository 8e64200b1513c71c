//! Non-blocking output to standard error, for the log and for messages to the user.
//!
//! A write to standard error blocks if it goes to a pipe that nobody reads, and that must not stall
//! a node. So after [`detach`] has been called, lines go into a queue, and a separate thread writes
//! them. If the queue is full, lines are dropped and counted.

use std::io::{self, Write};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::{Duration, Instant};

const QUEUE_LINES: usize = 4_096;

const FLUSH_MAX: Duration = Duration::from_millis(500);

static QUEUE: OnceLock<SyncSender<Vec<u8>>> = OnceLock::new();
static QUEUED: AtomicU64 = AtomicU64::new(0);
static DROPPED: AtomicU64 = AtomicU64::new(0);

/// Starts the thread that writes to standard error.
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

/// Waits until the queued lines are written, for at most `FLUSH_MAX`. Call this before the process
/// exits.
pub fn flush() {
    let began = Instant::now();
    while QUEUED.load(Ordering::Relaxed) > 0 && began.elapsed() < FLUSH_MAX {
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// Returns the number of lines that have been dropped since the process started.
pub fn dropped() -> u64 {
    DROPPED.load(Ordering::Relaxed)
}

/// A writer that goes directly to standard error until `detach` is called, and to the queue
/// afterwards. Each write must be a whole line, because any single write can be dropped.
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
