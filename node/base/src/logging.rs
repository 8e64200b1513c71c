//! The log on standard error: text on a terminal, otherwise one JSON object per line. Its filter
//! can be changed while the process runs.
//!
//! A node must go on even if nobody reads its log. So after [`detach`], a thread of its own writes
//! the lines, and those that do not fit into its queue are dropped and counted.

use crate::output::{escaped, one_line};
use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::ParseError;
use tracing_subscriber::fmt::format::debug_fn;
use tracing_subscriber::reload::{Error, Handle};

/// Sets another filter.
type Change = Box<dyn Fn(EnvFilter) -> Result<(), Error> + Send + Sync>;

static LOG: OnceLock<(Change, Mutex<String>)> = OnceLock::new();

/// Why the filter cannot be changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FilterError {
    /// The filter is invalid.
    #[error("{0:?} is no valid log filter: {1}")]
    Parse(String, #[source] ParseError),
    /// This process has no log.
    #[error("this process has no log")]
    NoLog,
}

/// Starts the log, once per process.
///
/// # Errors
/// `filter` is invalid. Valid are `info` or `smt_node=debug,info`.
pub fn set_up(filter: &str) -> Result<(), ParseError> {
    let logger = tracing_subscriber::fmt().with_env_filter(parse(filter)?);
    if io::stderr().is_terminal() {
        // Each value is escaped by itself, so that the log keeps its colours.
        let fields = debug_fn(|to, field, value| match field.name() {
            "message" => to.write_str(&one_line(&format!("{value:?}"))),
            // The origin of a library's record, which the line shows already.
            name if name.starts_with("log.") => Ok(()),
            name => write!(to, " {name}={}", one_line(&format!("{value:?}"))),
        });
        let logger = logger.fmt_fields(fields).with_writer(|| Stderr).with_filter_reloading();
        keep(logger.reload_handle(), filter);
        logger.init();
    } else {
        let logger = logger.json().with_writer(|| Escaped).with_filter_reloading();
        keep(logger.reload_handle(), filter);
        logger.init();
    }
    Ok(())
}

/// The most lines that wait for standard error.
const QUEUE_LINES: usize = 4_096;

/// The longest wait for the queue in [`flush`].
const FLUSH_MAX: Duration = Duration::from_millis(500);

static QUEUE: OnceLock<SyncSender<Vec<u8>>> = OnceLock::new();
static QUEUED: AtomicU64 = AtomicU64::new(0);
static DROPPED: AtomicU64 = AtomicU64::new(0);

/// From now on, neither the log nor [`say`](crate::output::say) waits for standard error.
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

/// Standard error, for whole lines of JSON.
struct Escaped;

impl Write for Escaped {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        Stderr.write_all(escaped(&String::from_utf8_lossy(line)).as_bytes()).map(|()| line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Changes the filter and returns the previous one.
///
/// # Errors
/// [`FilterError`]. The filter is unchanged then.
pub fn change(filter: &str) -> Result<String, FilterError> {
    let (change, current) = LOG.get().ok_or(FilterError::NoLog)?;
    let parsed = parse(filter).map_err(|source| FilterError::Parse(filter.to_owned(), source))?;
    let mut current = current.lock().unwrap_or_else(PoisonError::into_inner);
    change(parsed).map_err(|_| FilterError::NoLog)?;
    Ok(std::mem::replace(&mut current, filter.to_owned()))
}

fn keep<S: 'static>(handle: Handle<EnvFilter, S>, filter: &str)
where
    Handle<EnvFilter, S>: Send + Sync,
{
    let change: Change = Box::new(move |filter| handle.reload(filter));
    // `init` panics for a second log, so this is the first.
    drop(LOG.set((change, Mutex::new(filter.to_owned()))));
}

fn parse(filter: &str) -> Result<EnvFilter, ParseError> {
    // gossipsub warns whenever several replicas publish the same header, which is normal. The
    // others write a line for each stream or frame in excess, so any peer could fill the disk.
    let quiet = if filter.contains("libp2p") {
        ""
    } else {
        "libp2p_gossipsub=error,libp2p_request_response=error,libp2p_yamux=error,yamux=off,"
    };
    EnvFilter::try_new(format!("{quiet}{}", with_node_crates(filter)))
}

/// The crates of the node besides `smt_node`. A node operator need not know them.
const NODE_CRATES: [&str; 7] =
    ["smt_api", "smt_base", "smt_genesis", "smt_replica", "smt_server", "smt_store", "smt_wallet"];

/// Extends a directive for `smt_node` to all crates of the node, except those that have a directive
/// of their own.
fn with_node_crates(filter: &str) -> String {
    let level_of = |name: &str| {
        let mut rests =
            filter.split(',').filter_map(|directive| directive.trim().strip_prefix(name));
        rests.rfind(|rest| rest.is_empty() || rest.starts_with('='))
    };
    let Some(level) = level_of("smt_node") else { return filter.to_owned() };
    let others = NODE_CRATES.into_iter().filter(|name| level_of(name).is_none());
    others.map(|name| format!("{name}{level},")).chain([filter.to_owned()]).collect()
}

#[cfg(test)]
mod tests {
    use super::with_node_crates;

    #[test]
    fn a_directive_for_the_node_covers_its_crates() {
        let filter = with_node_crates("warn,smt_node=debug,smt_store=off");
        assert!(
            filter.contains("smt_replica=debug,") && !filter.contains("smt_store=debug"),
            "{filter}"
        );
        assert_eq!(with_node_crates("smt_node::dev=debug"), "smt_node::dev=debug");
    }
}
