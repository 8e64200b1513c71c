//! The threads that run the programs of shared objects ([`smt_consensus::executor`]), so that the
//! core thread never has to.
//!
//! Programs usually run at a low priority, like the threads that serve clients, so that payments go
//! first on a busy machine. But a replica that is behind must run programs faster than the rest of
//! its shard, so it runs them at the core thread's priority. A thread cannot raise its priority
//! again without privileges, so there is one thread for each priority.

use crate::gauges::Gauges;
use crate::job::Job;
use crate::recent::Recent;
use smt_base::clock;
use smt_base::process::lower_priority;
use smt_consensus::executor;
use smt_types::message::NodeId;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

/// Maximum number of queued jobs. A replica normally has one job outstanding at a time. But when it
/// switches to a state fetched from peers, it can issue a new job while the old job is still
/// queued.
const WAITING_MAX: usize = 16;

/// The core's handle to the threads. When it is dropped, they finish their jobs and exit.
pub(crate) struct Programs<J = executor::Job> {
    usual: SyncSender<J>,
    urgent: SyncSender<J>,
}

impl Programs {
    /// Starts the threads, which pass each job's results to `send_to_core`. That function returns
    /// `false` if the core has exited. A panic in a job is reported to the core, and stops the
    /// replica.
    pub(crate) fn start(
        node: NodeId,
        gauges: Arc<Gauges>,
        recent: Arc<Recent>,
        send_to_core: impl Fn(Job) -> bool + Send + 'static,
    ) -> std::io::Result<Programs> {
        // Keep each job alive until the next one has run. A job holds a reference to the old state
        // of the objects, which the core drops when it applies the job's results. Holding the last
        // reference here means that this thread, and not the core, pays for freeing that state.
        let mut last = None;
        Programs::spawn(&format!("programs {node}"), move |job: executor::Job| {
            let begin = Instant::now();
            let outcome = catch_unwind(AssertUnwindSafe(|| job.run()));
            let used = outcome
                .iter()
                .flat_map(executor::Results::entries)
                .flat_map(|(_, executed)| &executed.used);
            gauges.ran_programs(
                begin.elapsed(),
                used.map(|used| used.gas).fold(0, u64::saturating_add),
            );
            for (entry, executed) in outcome.iter().flat_map(executor::Results::entries) {
                recent.operations().record(entry, executed, clock::now_us());
            }
            let should_continue = send_to_core(
                outcome
                    .map_or_else(|panic| Job::Fail(describe_panic(&job, panic.as_ref())), Job::Ran),
            );
            drop(last.replace(job));
            should_continue
        })
    }
}

impl<J: Send + 'static> Programs<J> {
    /// Spawns a thread for each priority. Only one of the two works at a time, and each exits when
    /// `work` returns `false`.
    fn spawn(name: &str, work: impl FnMut(J) -> bool + Send + 'static) -> std::io::Result<Self> {
        let work = Arc::new(Mutex::new(work));
        let thread = |set_priority: fn()| {
            let ((jobs, queue), work) = (sync_channel::<J>(WAITING_MAX), work.clone());
            let serve = move || {
                set_priority();
                for job in queue {
                    let mut work = work.lock().unwrap_or_else(PoisonError::into_inner);
                    if !(*work)(job) {
                        return;
                    }
                }
            };
            std::thread::Builder::new().name(name.to_owned()).spawn(serve).map(|_| jobs)
        };
        Ok(Programs { usual: thread(lower_priority)?, urgent: thread(|| ())? })
    }

    /// Queues a job. `behind` is the number of epochs by which the replica lags its shard, and any
    /// lag selects the higher priority.
    pub(crate) fn run(&self, job: J, behind: u64) {
        let thread = if behind == 0 { &self.usual } else { &self.urgent };
        // The send does not fail in practice, because the threads outlive the core.
        drop(thread.send(job));
    }
}

fn describe_panic(job: &executor::Job, panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic
        .downcast_ref::<String>()
        .map(String::as_str)
        .or_else(|| panic.downcast_ref::<&str>().copied());
    let executor::JobId { first, last, .. } = job.id();
    let text = text.unwrap_or("no message");
    format!(
        "the thread that runs programs panicked in entries {first} to {last} of the log ({text}); \
         the store is intact"
    )
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn programs_have_the_normal_priority_only_while_the_replica_is_behind() {
        let niceness = || rustix::process::getpriority_process(None).unwrap();
        let (report, reports) = sync_channel(1);
        let programs =
            Programs::spawn("programs", move |(): ()| report.send(niceness()).is_ok()).unwrap();
        let (normal, low) = (niceness(), (niceness() + 5).min(19));
        for (behind, expected) in [(0, low), (40, normal), (1, normal), (0, low)] {
            programs.run((), behind);
            assert_eq!(reports.recv().unwrap(), expected, "{behind} epochs behind");
        }
    }
}
