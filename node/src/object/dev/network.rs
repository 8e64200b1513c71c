//! The network that `object dev` starts if none runs on this machine.

use crate::installation;
use crate::object::cli::Dev;
use smt_base::output::{Exit, Failure};
use std::io::{BufRead as _, BufReader};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

/// A child process, which stops when its standard input is closed. The system closes that when we
/// end, even by SIGKILL.
pub(super) struct Network(Child);

impl Network {
    /// Returns when it is ready for calls.
    pub(super) fn start(flags: &Dev) -> Result<Network, Failure> {
        let mut command = Command::new(installation::program().map_err(failed)?);
        command.args(["dev", "--shards", "1", "--prove=false", "--json", "--child"]);
        command
            .args(flags.public_limits.then_some("--public-limits"))
            .args(flags.closed.then_some("--closed"));
        // Otherwise Ctrl-C would reach it too, and it would take our end for the second one, which
        // leaves its files behind.
        command.process_group(0);
        let mut network =
            Network(command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().map_err(failed)?);
        // Its endpoints answer earlier, but it prints a line only when it is ready. If that takes
        // too long, it ends.
        let is_ready = network
            .0
            .stdout
            .as_mut()
            .and_then(|out| BufReader::new(out).lines().next())
            .is_some_and(|line| line.is_ok());
        if is_ready {
            Ok(network)
        } else {
            Err(failed(format!("it has ended: {}", network.0.wait().map_err(failed)?)))
        }
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        // This closes its standard input first.
        drop(self.0.wait());
    }
}

fn failed(cause: impl std::fmt::Display) -> Failure {
    Failure::text(Exit::Failed, "network", format!("smt-node dev: {cause}"))
}
