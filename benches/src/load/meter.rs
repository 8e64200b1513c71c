//! Measures processes and the nodes' counters at the begin and end of a step's window.
//!
//! Each measurement has its own thread, since it takes milliseconds that the generator does not
//! have.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Instant;

use anyhow::Result;
use serde::Deserialize;
use serde_json::json;
use smt_base::output::one_line;

use super::engine::Mark;
use super::schedule::to_f64;
use crate::measure::recorder::{Recorder, Snapshot, Usage, Watched};
use crate::network::target::Endpoint;
use crate::result::{BusyThread, Second};

/// A replica's counters, those that the report uses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Counters {
    synced_commits: String,
    bytes_written: String,
    contested_slots: String,
    /// Batches held back until they could be judged; not every node counts them.
    held_batches: Option<String>,
}

/// The instruments of a run.
#[derive(Debug)]
pub struct Meter {
    recorder: Arc<Recorder>,
    endpoints: Vec<Endpoint>,
    /// Whether the replicas' processes can be read. Otherwise their metrics stand in.
    has_replicas: bool,
    begin: Option<JoinHandle<Moment>>,
    end: Option<JoinHandle<Moment>>,
}

#[derive(Debug)]
struct Moment {
    snapshot: Snapshot,
    counters: Vec<Counters>,
    /// For each endpoint, if its metrics were requested and could be read.
    threads: Vec<Option<Threads>>,
}

/// CPU seconds of a node's threads by their labels, and when they were read.
type Threads = (BTreeMap<String, f64>, Instant);

/// What a window used.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Used {
    /// Processes and stages.
    pub usage: Usage,
    /// Whether replicas were among the processes.
    pub has_replicas: bool,
    /// Share of a core that the generator's busiest thread used. [`Usage::busiest`] has only the
    /// replicas'.
    pub generator_thread: Option<f64>,
    /// How many replicas the following sums cover.
    pub replicas_read: u32,
    /// Synced commits of all replicas, as their stores count them.
    pub syncs: Option<u64>,
    /// Bytes that all replicas wrote.
    pub bytes_written: Option<u64>,
    /// Contested slots at the end, the most any replica knows.
    pub conflicts: Option<u64>,
    /// Batches held back in the window, all replicas.
    pub holds: Option<u64>,
}

impl Meter {
    /// Starts to watch the replicas' processes (name and id) and this one.
    ///
    /// # Errors
    /// A process that cannot be read.
    pub fn start(replicas: &[(String, u32)], endpoints: Vec<Endpoint>) -> Result<Meter> {
        let mut watched: Vec<Watched> = replicas
            .iter()
            .map(|(name, pid)| Watched { name: name.clone(), pid: *pid, replica: true })
            .collect();
        watched.push(Watched { name: GENERATOR.into(), pid: std::process::id(), replica: false });
        let recorder = Arc::new(Recorder::start(watched)?);
        Ok(Meter {
            recorder,
            endpoints,
            has_replicas: !replicas.is_empty(),
            begin: None,
            end: None,
        })
    }

    /// Takes a mark, without waiting for it.
    pub fn mark(&mut self, mark: Mark) {
        let (recorder, endpoints, has_replicas) =
            (Arc::clone(&self.recorder), self.endpoints.clone(), self.has_replicas);
        let taking = std::thread::spawn(move || {
            let snapshot = recorder.snapshot();
            let counters = endpoints.iter().filter_map(counters).collect();
            let threads = endpoints.iter().filter(|_| !has_replicas).map(threads).collect();
            Moment { snapshot, counters, threads }
        });
        match mark {
            Mark::Begin => self.begin = Some(taking),
            Mark::End => self.end = Some(taking),
        }
    }

    /// What was used between the last two marks; `None` if they were not both taken.
    pub fn used(&mut self) -> Option<Used> {
        let begin = self.begin.take()?.join().ok()?;
        let end = self.end.take()?.join().ok()?;
        let (mut usage, has_replicas) =
            (end.snapshot.usage_since(&begin.snapshot), self.has_replicas);
        let generator_thread =
            usage.busiest.pop_if(|thread| thread.process == GENERATOR).map(|thread| thread.cores);
        let remote = self.endpoints.iter().zip(begin.threads.iter().zip(&end.threads));
        usage.busiest.extend(
            remote.filter_map(|(endpoint, (a, b))| busiest(endpoint, a.as_ref()?, b.as_ref()?)),
        );
        let whole = begin.counters.len() == end.counters.len()
            && end.counters.len() == self.endpoints.len();
        let difference = |of: fn(&Counters) -> Option<u64>| {
            let pairs = begin.counters.iter().zip(&end.counters);
            let sum = |sum: u64, (a, b): (&Counters, &Counters)| {
                sum.checked_add(of(b)?.checked_sub(of(a)?)?)
            };
            pairs.filter(|_| whole).try_fold(0, sum).filter(|_| whole && !end.counters.is_empty())
        };
        let written = difference(|c| c.bytes_written.parse().ok());
        Some(Used {
            bytes_written: usage.replica_bytes_written.filter(|_| has_replicas).or(written),
            usage,
            has_replicas,
            generator_thread,
            replicas_read: u32::try_from(self.endpoints.len()).unwrap_or(u32::MAX),
            syncs: difference(|c| c.synced_commits.parse().ok()),
            conflicts: end.counters.iter().filter_map(|c| c.contested_slots.parse().ok()).max(),
            holds: difference(|c| c.held_batches.as_ref()?.parse().ok()),
        })
    }

    /// Puts CPU and memory of the replicas into the seconds of a step whose window began at
    /// `origin`.
    pub fn fill(&self, seconds: &mut [Second], origin: Instant) {
        self.recorder.fill(seconds, origin);
    }
}

/// The name of this process in reports.
const GENERATOR: &str = "generator";

impl Used {
    /// CPU of all replicas, microseconds per payment.
    pub fn replica_cpu_us(&self, payments: u64) -> Option<f64> {
        (self.has_replicas && payments > 0)
            .then(|| self.usage.replica_cpu_s * 1e6 / to_f64(payments))
    }

    /// CPU of the generator, microseconds per payment.
    pub fn generator_cpu_us(&self, payments: u64) -> Option<f64> {
        (payments > 0).then(|| self.usage.other_cpu_s * 1e6 / to_f64(payments))
    }
}

fn counters(endpoint: &Endpoint) -> Option<Counters> {
    let reply = endpoint.client.call_value("smt_getCounters", json!({})).ok()?;
    serde_json::from_value(reply).ok()
}

fn threads(endpoint: &Endpoint) -> Option<Threads> {
    let series = |line: &str| {
        let (labels, seconds) =
            line.strip_prefix("smt_thread_cpu_seconds_total{")?.split_once("} ")?;
        Some((labels.to_owned(), seconds.parse().ok().filter(|seconds: &f64| seconds.is_finite())?))
    };
    Some((endpoint.client.metrics()?.lines().filter_map(series).collect(), Instant::now()))
}

fn busiest(
    endpoint: &Endpoint,
    (before, began): &Threads,
    (after, ended): &Threads,
) -> Option<BusyThread> {
    let used =
        after.iter().filter_map(|(labels, seconds)| Some((labels, seconds - before.get(labels)?)));
    let (labels, seconds) = used.max_by(|a, b| a.1.total_cmp(&b.1))?;
    Some(BusyThread {
        process: format!("replica {}-{}", endpoint.shard, endpoint.replica),
        // The labels' values are between quotes.
        thread: one_line(&labels.split('"').skip(1).step_by(2).collect::<Vec<_>>().join(" ")),
        cores: seconds
            / ended.checked_duration_since(*began).filter(|wall| !wall.is_zero())?.as_secs_f64(),
    })
}
