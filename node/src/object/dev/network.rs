//! The network that `object dev` starts if none runs on this machine.

use crate::object::cli::Dev;
use smt_base::output::{Exit, Failure};
use smt_daemon::installation;
use std::io::{BufRead as _, BufReader};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

/// A child process that runs `smt-node dev` until its standard input is closed. The system closes
/// that pipe when this process exits, even by SIGKILL.
pub(super) struct Network(Child);

impl Network {
    pub(super) fn start(flags: &Dev) -> Result<Network, Failure> {
        let mut command = Command::new(installation::program().map_err(failed)?);
        command.args(["dev", "--shards", "1", "--prove=false", "--json", "--child"]);
        command
            .args(flags.public_limits.then_some("--public-limits"))
            .args(flags.closed.then_some("--closed"));
        // Keep Ctrl-C from reaching the child. In our process group, the child would see two
        // interrupts, the Ctrl-C and then our exit, and a second interrupt makes it abort without
        // deleting its files.
        command.process_group(0);
        let mut network =
            Network(command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().map_err(failed)?);
        // Wait for the line that the child prints when it is ready. Polling its endpoints would not
        // do, because they answer before the network is ready. The child exits if getting ready
        // takes too long.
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
        // `wait` first closes the child's standard input, which makes it stop.
        drop(self.0.wait());
    }
}

fn failed(cause: impl std::fmt::Display) -> Failure {
    Failure::text(Exit::Failed, "network", format!("smt-node dev: {cause}"))
}
