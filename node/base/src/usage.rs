//! Measures what it costs to generate a zero-knowledge proof: the elapsed time of each stage, the
//! CPU time, and the peak memory.

use crate::resources::Process;
use serde::Serialize;
use std::fmt;
use std::time::Instant;

/// A running measurement, which times one stage after another.
#[derive(Debug)]
pub struct Usage {
    started: Instant,
    /// The CPU seconds that had already been used when the measurement started.
    cpu_s: f64,
    stages: Vec<Stage>,
}

/// A stage of the work.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Stage {
    /// The stage's name.
    pub name: &'static str,
    /// Elapsed seconds.
    pub seconds: f64,
}

/// The cost of some work.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Cost {
    /// Elapsed seconds.
    pub seconds: f64,
    /// CPU seconds of this process and of its child processes, which compute circuit witnesses.
    pub cpu_s: f64,
    /// The stages, in order.
    pub stages: Vec<Stage>,
    /// Peak memory of this process since its start.
    pub memory_max_bytes: u64,
}

fn cpu_s(process: &Process) -> f64 {
    process.cpu_s.unwrap_or_default() + process.children_cpu_s.unwrap_or_default()
}

impl Usage {
    /// Starts the first stage.
    #[must_use]
    pub fn start() -> Usage {
        Usage { started: Instant::now(), cpu_s: cpu_s(&Process::read()), stages: Vec::new() }
    }

    /// Ends the current stage, records it under `name`, and starts the next stage.
    pub fn stage(&mut self, name: &'static str) {
        let before: f64 = self.stages.iter().map(|stage| stage.seconds).sum();
        self.stages.push(Stage { name, seconds: self.started.elapsed().as_secs_f64() - before });
    }

    /// Ends the measurement and returns the cost since `start`.
    #[must_use]
    pub fn cost(self) -> Cost {
        let process = Process::read();
        Cost {
            seconds: self.started.elapsed().as_secs_f64(),
            cpu_s: cpu_s(&process) - self.cpu_s,
            stages: self.stages,
            memory_max_bytes: process.resident_max_bytes.unwrap_or_default(),
        }
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let stages: Vec<String> = self
            .stages
            .iter()
            .map(|Stage { name, seconds }| format!("{name} {seconds:.1}"))
            .collect();
        let (seconds, cpu_s, memory_mib) = (self.seconds, self.cpu_s, self.memory_max_bytes >> 20);
        write!(
            f,
            "{seconds:.1} s ({}), {cpu_s:.1} s of CPU, at most {memory_mib} MiB",
            stages.join(", ")
        )
    }
}
