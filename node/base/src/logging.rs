//! Sets up the process's diagnostic log, which goes to standard error. The log is plain text on a
//! terminal, and otherwise has one JSON object per line. Operators can change its filter while the
//! process runs.

use crate::output::{escaped, one_line};
use crate::stderr::Stderr;
use std::io::{self, IsTerminal, Write};
use std::sync::{Mutex, OnceLock, PoisonError};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::ParseError;
use tracing_subscriber::fmt::format::debug_fn;
use tracing_subscriber::reload::{Error, Handle};

type ReloadFilter = Box<dyn Fn(EnvFilter) -> Result<(), Error> + Send + Sync>;

static LOG: OnceLock<(ReloadFilter, Mutex<String>)> = OnceLock::new();

/// Why the filter cannot be changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FilterError {
    /// The filter is invalid.
    #[error("{0:?} is no valid log filter: {1}")]
    Parse(String, #[source] ParseError),
    /// This process has not called `set_up`.
    #[error("this process has no log")]
    NoLog,
}

/// Starts the log. Call it only once per process. Control characters in logged values are escaped,
/// so that text from peers or clients cannot control a terminal.
///
/// # Errors
/// `filter` is invalid. Examples of valid filters are `info` and `smt_node=debug,info`.
pub fn set_up(filter: &str) -> Result<(), ParseError> {
    let logger = tracing_subscriber::fmt().with_env_filter(parse(filter)?);
    if io::stderr().is_terminal() {
        // Escape each value separately, because escaping the whole line would also escape the
        // logger's own colour codes.
        let fields = debug_fn(|to, field, value| match field.name() {
            "message" => to.write_str(&one_line(&format!("{value:?}"))),
            // Libraries that use the `log` crate add these fields to name a record's origin. Skip
            // them, because the line already shows the origin.
            name if name.starts_with("log.") => Ok(()),
            name => write!(to, " {name}={}", one_line(&format!("{value:?}"))),
        });
        let logger = logger.fmt_fields(fields).with_writer(|| Stderr).with_filter_reloading();
        store_reload_handle(logger.reload_handle(), filter);
        logger.init();
    } else {
        let logger = logger.json().with_writer(|| Escaped).with_filter_reloading();
        store_reload_handle(logger.reload_handle(), filter);
        logger.init();
    }
    Ok(())
}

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

fn store_reload_handle<S: 'static>(handle: Handle<EnvFilter, S>, filter: &str)
where
    Handle<EnvFilter, S>: Send + Sync,
{
    let change: ReloadFilter = Box::new(move |filter| handle.reload(filter));
    // `init` panics if a log is set up twice, so `LOG` cannot be set already.
    drop(LOG.set((change, Mutex::new(filter.to_owned()))));
}

fn parse(filter: &str) -> Result<EnvFilter, ParseError> {
    // gossipsub warns whenever several replicas publish the same header, which is normal. The other
    // libraries log a line for each excess stream or frame, which would let any peer fill the disk.
    let quiet = if filter.contains("libp2p") {
        ""
    } else {
        "libp2p_gossipsub=error,libp2p_request_response=error,libp2p_yamux=error,yamux=off,"
    };
    // These modules log whole requests, with an endpoint's password or the admin token. They come
    // last, so that no filter turns them on.
    let secret = "tungstenite::handshake::client=off,ureq_proto::util=off";
    EnvFilter::try_new(format!("{quiet}{},{secret}", with_node_crates(filter)))
}

/// The crates of the node besides `smt_node`. A filter for `smt_node` covers them too, so that
/// operators need not know their names.
const NODE_CRATES: [&str; 9] = [
    "smt_api",
    "smt_base",
    "smt_daemon",
    "smt_genesis",
    "smt_replica",
    "smt_server",
    "smt_store",
    "smt_wallet",
    "smt_workbench",
];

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
