//! Starts, kills and awaits networks of `smt-node` processes, for the node's tests, the benchmarks
//! and `scripts/test testnet`.
//!
//! | module | holds |
//! | --- | --- |
//! | [`home`] | a network's files, and the commands that use them |
//! | [`process`] | one running program: its output, signals and end |
//! | [`ports`] | ports that no other user of the harness gets |
//! | [`probe`] | a running node's readiness, peers and metrics |
//!
//! The harness takes the path of the program and does not link the node.

pub mod home;
pub mod ports;
pub mod probe;
pub mod process;

use anyhow::{Result, bail};
use std::fmt::Display;
use std::time::{Duration, Instant};

pub use home::Home;
pub use process::{Process, Ready, output};
pub use rustix::process::Signal;

/// Retries `attempt` until it succeeds.
///
/// # Errors
/// It still fails after `limit`. The message has `what` and the last error.
pub fn eventually<T, E: Display>(
    what: &str,
    limit: Duration,
    mut attempt: impl FnMut() -> Result<T, E>,
) -> Result<T> {
    let begin = Instant::now();
    loop {
        match attempt() {
            Ok(found) => return Ok(found),
            Err(seen) if begin.elapsed() > limit => {
                bail!("expected within {limit:?}: {what}; seen: {seen:#}")
            }
            Err(_) => std::thread::sleep(Duration::from_millis(15)),
        }
    }
}
