//! The thread that runs the programs of shared objects ([`smt_consensus::executor`]), so that the core's thread never does.
//!
//! It has the lower priority of the threads for clients, so that payments go first on a busy machine. It must not get the lowest one,
//! because cuts wait for it.

use crate::gauges::Gauges;
use crate::job::Job;
use crate::recent::Recent;
use smt_base::process::lower_priority;
use smt_consensus::executor;
use smt_types::message::NodeId;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::Instant;

/// Maximum number of waiting jobs. A replica has one out at a time, and each state that it has replaced may have left another.
const WAITING_MAX: usize = 16;

/// The core's end of the thread. When it is dropped, the thread ends after its job.
pub(crate) struct Programs(SyncSender<executor::Job>);

impl Programs {
    /// Starts the thread. `hand_on` gives a job to the core; false if that has ended.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub(crate) fn start(
        node: NodeId,
        gauges: Arc<Gauges>,
        recent: Arc<Recent>,
        hand_on: impl Fn(Job) -> bool + Send + 'static,
    ) -> std::io::Result<Programs> {
        let (jobs, queue) = sync_channel::<executor::Job>(WAITING_MAX);
        let work = move || {
            lower_priority();
            // A job holds the state that its results replace. It is kept for one more turn, so that this thread frees that state, not the core.
            let mut last = None;
            for job in queue {
                let begin = Instant::now();
                let outcome = catch_unwind(AssertUnwindSafe(|| job.run()));
                gauges.ran_programs(begin.elapsed());
                for (entry, executed) in outcome.iter().flat_map(executor::Results::entries) {
                    recent.operations().note(entry, executed);
                }
                if !hand_on(outcome.map_or_else(|panic| Job::Fail(panicked(&job, panic.as_ref())), Job::Ran)) {
                    return;
                }
                drop(last.replace(job));
            }
        };
        std::thread::Builder::new().name(format!("programs {node}")).spawn(work)?;
        Ok(Programs(jobs))
    }

    /// Queues a job. Its results come back as [`Job::Ran`].
    pub(crate) fn run(&self, job: executor::Job) {
        // The thread ends only after the core.
        drop(self.0.send(job));
    }
}

/// Why the replica stops.
fn panicked(job: &executor::Job, panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<String>().map(String::as_str).or_else(|| panic.downcast_ref::<&str>().copied());
    let executor::JobId { first, last, .. } = job.id();
    let text = text.unwrap_or("no message");
    format!(
        "the thread that runs programs panicked in entries {first} to {last} of the log ({text}); the store is intact"
    )
}
