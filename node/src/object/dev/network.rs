//! The network that `object dev` starts if none runs on this machine.

use smt_base::output::{Exit, Failure};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

/// A child process, which stops when its standard input is closed. The system closes that when we end, even by SIGKILL.
pub(super) struct Network(Child);

impl Network {
    pub(super) fn start(public_limits: bool) -> Result<Network, Failure> {
        let mut command = Command::new(std::env::current_exe().map_err(failed)?);
        command.args(["dev", "--shards", "1", "--child"]).args(public_limits.then_some("--public-limits"));
        // Otherwise Ctrl-C would reach it too, and it would take our end for the second one, which leaves its files behind.
        command.process_group(0);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().map(Network).map_err(failed)
    }

    /// Fails if it has ended.
    pub(super) fn check(&mut self) -> Result<(), Failure> {
        let status = self.0.try_wait().map_err(failed)?;
        status.map_or(Ok(()), |status| Err(failed(format!("it has ended: {status}"))))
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
