//! Network namespaces with delay and loss between them, made by `benches/shaper`: one for each
//! replica. The generator stays outside and reaches all of them without delay. Packets go through
//! [`super::router`].

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use smt_harness::{Process, Signal};

/// What happens to packets between two replicas.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Links {
    /// One way, milliseconds.
    pub delay_ms: f64,
    /// Added to it, uniform, milliseconds.
    pub jitter_ms: f64,
    /// Share of packets lost.
    pub loss: f64,
    /// Of jitter and loss.
    pub seed: u64,
}

impl Links {
    /// Starts `shaper` and waits until its namespaces exist. It removes them when it ends.
    pub(super) fn start(&self, shaper: &Path, nodes: usize, log: &Path) -> Result<Process> {
        let Links { delay_ms, jitter_ms, loss, seed } = self;
        let flags = format!(
            "--nodes {nodes} --delay-ms {delay_ms} --jitter-ms {jitter_ms} --loss {loss} --seed \
             {seed}"
        );
        let mut command = Command::new(shaper);
        command.args(flags.split(' ')).arg("--router").arg(std::env::current_exe()?);
        let process =
            Process::spawn_ending_with(Signal::TERM, "benches/shaper", command, Some(log))?;
        process.wait_for(Duration::from_secs(120), |line| (line == "ready").then_some(()))?;
        Ok(process)
    }
}

/// The address of the namespace at `index`.
pub(super) fn host(index: usize) -> String {
    format!("10.77.0.{}", index.saturating_add(1))
}

/// Runs the program and arguments of `command` in the namespace at `index`, under the same process
/// id.
pub(super) fn inside(index: usize, command: &Command) -> Command {
    let mut inside = Command::new("ip");
    inside
        .args(["netns", "exec", &format!("smt{index}")])
        .arg(command.get_program())
        .args(command.get_args());
    inside
}
