//! Workers whose proofs take simulated time.

use crate::model::{MINUTE, Network};
use smt_proofs::{Action, Circuit, Job, Settings, Worker};
use smt_types::ShardAddress;
use smt_types::hierarchy::root_over;
use std::collections::BTreeMap;
use std::time::Duration;

/// Seconds between two looks of a worker.
const TICK: u64 = 5;
/// Minutes after which an unchanged triangle is proven again.
pub const REST: u64 = 120;

struct Process {
    worker: Worker,
    /// The job in progress, and when it began.
    job: Option<(Job, u64)>,
}

pub struct Crew {
    processes: BTreeMap<String, Process>,
    /// Seconds for a `Step`. A `Join` takes 1.8 times as long.
    pub step_seconds: u64,
}

/// What the circuit demands of a `Step`, but for signatures.
fn check(job: &Job) {
    let Circuit::Step(step) = &job.circuit else { return };
    let start = step.previous.as_ref().map_or(job.claim.origin, |previous| previous.claim.root);
    assert_eq!(root_over(&step.old), Some(start));
    for update in &step.updates {
        let old = step.old.iter().find(|old| old.shard == update.header.shard).unwrap();
        assert!(update.header.epoch > old.epoch);
        assert_eq!([update.header.committee, update.committee.element()], [old.next; 2]);
    }
}

impl Crew {
    /// A worker for each triangle of this level.
    pub fn new(network: &Network, level: u8) -> Crew {
        let mut crew = Crew { processes: BTreeMap::new(), step_seconds: 25 };
        ShardAddress::all(level).for_each(|home| crew.start(network, &home.to_string()));
        crew
    }

    /// A network that is proven and at rest, with a worker for each `Step`.
    pub fn settled(level: u8) -> (Network, Crew) {
        let mut network = Network::new(level);
        let mut crew = Crew::new(&network, level - 3);
        crew.run(&mut network, 4);
        (network, crew)
    }

    pub fn start(&mut self, network: &Network, home: &str) {
        let [patience, rest] = [3, REST].map(|minutes| Duration::from_secs(minutes * MINUTE));
        let worker = Worker::new(Settings {
            tiling: network.tiling,
            home: home.parse().unwrap(),
            patience,
            rest,
        });
        self.processes.insert(home.to_owned(), Process { worker, job: None });
    }

    pub fn kill(&mut self, home: &str) {
        self.processes.remove(home).unwrap();
    }

    /// Lets each worker look once, while no time passes.
    pub fn look(&mut self, network: &mut Network) {
        self.processes.values_mut().for_each(|process| process.look(network));
    }

    /// Lets minutes pass. Returns the finished proofs, each as "TRIANGLE by WORKER".
    pub fn run(&mut self, network: &mut Network, minutes: u64) -> Vec<String> {
        self.run_beside(network, minutes, |_| {})
    }

    /// The same while somebody else acts before each look of the workers.
    pub fn run_beside(
        &mut self,
        network: &mut Network,
        minutes: u64,
        mut other: impl FnMut(&mut Network),
    ) -> Vec<String> {
        let mut proofs = Vec::new();
        for _ in 0..minutes * MINUTE / TICK {
            other(network);
            for (home, process) in &mut self.processes {
                proofs.extend(
                    process
                        .finish(network.now, self.step_seconds)
                        .map(|triangle| format!("{triangle} by {home}")),
                );
                process.look(network);
            }
            network.pass(TICK);
        }
        proofs
    }
}

impl Process {
    fn finish(&mut self, now: u64, step_seconds: u64) -> Option<ShardAddress> {
        let seconds = |job: &Job| {
            if matches!(job.circuit, Circuit::Step(_)) {
                step_seconds
            } else {
                step_seconds * 9 / 5
            }
        };
        let (job, began) = self.job.take_if(|(job, began)| now >= *began + seconds(job))?;
        let triangle = job.triangle;
        self.worker.proved(job, [0; 128], Duration::from_secs(now - began));
        Some(triangle)
    }

    fn look(&mut self, network: &mut Network) {
        while self.job.is_none() {
            match self.worker.next(network, Duration::from_secs(network.now)) {
                Ok(Action::Prove(job)) => {
                    check(&job);
                    self.job = Some((*job, network.now));
                }
                Ok(Action::Submit(proof)) if network.submit(&proof) == Ok(true) => {}
                _ => return,
            }
        }
    }
}
