//! Measures a proof's cost: time by stage, CPU time, memory.

use crate::resources::Process;
use serde::Serialize;
use std::fmt;
use std::time::Instant;

/// A running measurement, which times one stage after another.
#[derive(Debug)]
pub struct Usage {
    started: Instant,
    cpu_s: f64,
    stages: Vec<Stage>,
}

/// A stage of the work.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Stage {
    /// Its name.
    pub name: &'static str,
    /// Elapsed seconds.
    pub seconds: f64,
}

/// The cost of some work.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Cost {
    /// Elapsed seconds.
    pub seconds: f64,
    /// CPU seconds of this process and the witness programs it ran.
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

    /// Ends a stage.
    pub fn stage(&mut self, name: &'static str) {
        let before: f64 = self.stages.iter().map(|stage| stage.seconds).sum();
        self.stages.push(Stage { name, seconds: self.started.elapsed().as_secs_f64() - before });
    }

    /// The cost since the start.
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
