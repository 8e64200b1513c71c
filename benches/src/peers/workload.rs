//! The workloads, and how one of them is measured and checked.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use serde::Serialize;
use smt_base::resources::size_bytes;

use super::generator::{Call, Generator, Phase};
use super::system::{Cluster, Role};
use crate::measure::procfs::Reading;
use crate::measure::quantile;

/// A system under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(super) enum System {
    Smt,
    Etcd,
    Postgres,
}

impl System {
    pub(super) fn name(self) -> &'static str {
        match self {
            System::Smt => "smt-node",
            System::Etcd => "etcd",
            System::Postgres => "PostgreSQL",
        }
    }
}

/// A workload. They run in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Row {
    /// One client at the leader appends message after message.
    Lone,
    /// The same with payments.
    LonePay,
    /// 64 clients append 1,000 messages a second.
    Steady,
    /// The same with payments.
    SteadyPay,
    /// 64 clients read the same number.
    Read,
    /// The same with other arguments each time, so that no evaluation is shared.
    ReadUnshared,
    /// 64 clients append as fast as they can.
    Clients64,
    /// 512 clients do.
    Clients512,
    /// 1,000 connections watch a counter that changes 5 times a second.
    Watch,
    /// A counter changes 100 times a second, without watchers.
    Unwatched,
    /// The same while 1,000 connections watch another counter.
    Elsewhere,
    /// 10,000 connections to one server watch a chat with 2 posts a second.
    Chat,
}

/// One measurement of one row.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Figures {
    pub(super) calls: usize,
    pub(super) per_second: f64,
    pub(super) median_ms: f64,
    pub(super) p99_ms: f64,
    /// CPU time of all servers for a call.
    pub(super) cpu_us: f64,
    pub(super) server_cores: f64,
    pub(super) generator_cores: f64,
    /// Proportional set size of all servers, with the connections still open.
    pub(super) memory_mb: f64,
    /// The same CPU time for a delivery.
    pub(super) delivery_cpu_us: f64,
    /// Median time from sending a write to its delivery.
    pub(super) delivery_ms: f64,
    /// Of all pairs of a write and a watcher. Writes that arrive as one update count once.
    pub(super) delivered_percent: f64,
    /// The largest share of a budget that the calls have used.
    pub(super) budget_share: f64,
    pub(super) retries: u32,
    pub(super) built_late: u32,
}

impl Row {
    /// Only smt-node has payments, and PostgreSQL would need a process for each of 10,000 watchers.
    pub(super) fn applies_to(self, system: System) -> bool {
        match self {
            Row::LonePay | Row::SteadyPay => system == System::Smt,
            Row::Chat => system != System::Postgres,
            _ => true,
        }
    }

    /// Whether watchers receive its writes.
    pub(super) fn is_watched(self) -> bool {
        matches!(self, Row::Watch | Row::Chat)
    }

    /// The clients' role, their number, and their requests a second.
    fn clients(self) -> (Role, u32, Option<f64>) {
        match self {
            Row::Lone => (Role::Append, 1, None),
            Row::LonePay => (Role::Pay, 1, None),
            Row::Steady => (Role::Append, 64, Some(1_000.0)),
            Row::SteadyPay => (Role::Pay, 64, Some(1_000.0)),
            Row::Read => (Role::Read, 64, None),
            Row::ReadUnshared => (Role::ReadUnshared, 64, None),
            Row::Clients64 => (Role::Append, 64, None),
            Row::Clients512 => (Role::Append, 512, None),
            Row::Watch => (Role::Increment, 1, Some(5.0)),
            Row::Unwatched | Row::Elsewhere => (Role::Increment, 1, Some(100.0)),
            Row::Chat => (Role::Append, 1, Some(2.0)),
        }
    }

    /// Warms up, measures for `seconds` and checks the answers. Clients and watchers are each
    /// limited to `connections_max`.
    pub(super) fn measure(
        self,
        cluster: &dyn Cluster,
        seconds: f64,
        connections_max: u32,
    ) -> Result<Figures> {
        let ports = cluster.ports()?;
        let make = |role, count: u32| cluster.clients(role, count.min(connections_max));
        let write = |role| Generator::new(make(role, 1)?, &ports)?.call();
        let (role, count, rate) = self.clients();
        let mut generator = Generator::new(make(role, count)?, &ports)?;
        let mut written = None;
        match self {
            Row::Read => written = Some(write(Role::Increment)?),
            Row::ReadUnshared => written = Some(write(Role::IncrementUnshared)?),
            Row::Watch => generator.connect(make(Role::WatchCounter, 1_000)?, &ports)?,
            Row::Elsewhere => generator.connect(make(Role::WatchOther, 1_000)?, &ports)?,
            Row::Chat => {
                // So that answers have their full length from the start.
                (0..20).try_for_each(|_| generator.call().map(drop))?;
                generator.connect(
                    make(Role::WatchChat, 10_000)?,
                    &[*ports.last().context("no ports")?],
                )?;
            }
            _ => {}
        }
        let warm_up = generator.run(rate, (seconds / 4.0).min(1.0), self.is_watched())?;
        generator.prepare(2.5 * seconds / warm_up.seconds)?;

        let (pids, budgets) = (cluster.pids()?, cluster.budgets_used()?);
        let (servers, own) = (Meter::start(&pids), Meter::start(&[std::process::id()]));
        let phase = generator.run(rate, seconds, self.is_watched())?;
        let (own_cpu, cpu) = (own.seconds(), servers.seconds());
        let memory_mb = pids.iter().filter_map(|pid| memory_bytes(*pid)).sum::<u64>() as f64 / 1e6;
        let used =
            cluster.budgets_used()?.into_iter().zip(budgets).map(|(after, before)| after - before);
        let budget_share = used.fold(0.0, f64::max) / phase.seconds;

        ensure!(
            budget_share < 0.5,
            "the load has used {budget_share:.2} of a budget, which may have slowed it down"
        );
        let calls = [warm_up.calls.as_slice(), &phase.calls].concat();
        match written {
            Some(written) => check_reads(&calls, written.number)?,
            None if role == Role::Pay => {}
            None => check_writes(&calls)?,
        }
        ensure!(
            self.is_watched() || phase.deliveries.iter().all(Vec::is_empty),
            "watchers of another object got updates"
        );
        generator.check()?;

        let latencies =
            || phase.calls.iter().map(|call| (call.answered - call.sent) * 1e3).collect();
        let delays = delays_ms(&phase);
        let (calls, deliveries) = (phase.calls.len() as f64, delays.len() as f64);
        Ok(Figures {
            calls: phase.calls.len(),
            per_second: calls / phase.seconds,
            median_ms: quantile(latencies(), 0.5),
            p99_ms: quantile(latencies(), 0.99),
            cpu_us: cpu * 1e6 / calls,
            server_cores: cpu / phase.seconds,
            generator_cores: own_cpu / phase.seconds,
            memory_mb,
            delivery_cpu_us: cpu * 1e6 / deliveries,
            delivery_ms: quantile(delays, 0.5),
            delivered_percent: 100.0 * deliveries / (calls * phase.deliveries.len() as f64),
            budget_share,
            retries: phase.retries,
            built_late: phase.built_late,
        })
    }
}

/// A server may lag at first, but has to end with the value that was written.
fn check_reads(calls: &[Call], written: u64) -> Result<()> {
    let wrong = calls.iter().skip(calls.len() / 2).find(|call| call.number != written);
    ensure!(wrong.is_none(), "{written} was written, but a read returned {wrong:?}");
    Ok(())
}

fn check_writes(calls: &[Call]) -> Result<()> {
    let mut numbers: Vec<u64> = calls.iter().map(|call| call.number).collect();
    numbers.sort_unstable();
    let consecutive = numbers.is_sorted_by(|a, b| a.checked_add(1) == Some(*b));
    ensure!(
        consecutive,
        "the numbers of {} writes are not consecutive: one was lost or ran twice",
        numbers.len()
    );
    Ok(())
}

/// For each delivery that brought its watcher a new write, the time since the newest of them was
/// sent.
fn delays_ms(phase: &Phase) -> Vec<f64> {
    let sent: BTreeMap<u64, f64> =
        phase.calls.iter().map(|call| (call.version, call.sent)).collect();
    let of_watcher = |deliveries: &Vec<(u64, f64)>| {
        let newest = |(version, at): &(u64, f64)| {
            sent.range(..=version).next_back().map(|(write, sent)| (write, at - sent))
        };
        let mut delays: Vec<_> = deliveries.iter().filter_map(newest).collect();
        delays.dedup_by_key(|(write, _)| **write);
        delays
    };
    phase.deliveries.iter().flat_map(of_watcher).map(|(_, delay)| delay * 1e3).collect()
}

/// Counts the CPU time of processes.
struct Meter(Vec<(u32, Reading)>);

impl Meter {
    fn start(pids: &[u32]) -> Meter {
        Meter(pids.iter().filter_map(|pid| Some((*pid, Reading::of(*pid).ok()?))).collect())
    }

    fn seconds(&self) -> f64 {
        self.0
            .iter()
            .filter_map(|(pid, before)| {
                Some(Reading::of(*pid).ok()?.cpu_since(before).as_secs_f64())
            })
            .sum()
    }
}

/// Shared pages are divided among their users, because PostgreSQL's many processes share most of
/// theirs.
fn memory_bytes(pid: u32) -> Option<u64> {
    size_bytes(&std::fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).ok()?, "Pss:")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn calls(numbers: &[u64]) -> Vec<Call> {
        numbers.iter().map(|&number| Call { number, version: number, ..Call::default() }).collect()
    }

    #[test]
    fn lost_or_repeated_writes_and_stale_reads_fail_the_run() {
        assert!(check_writes(&calls(&[8, 7, 9])).is_ok());
        assert!(check_writes(&calls(&[7, 9])).is_err());
        assert!(check_writes(&calls(&[7, 8, 8])).is_err());
        assert!(check_reads(&calls(&[6, 7, 7]), 7).is_ok());
        assert!(check_reads(&calls(&[7, 7, 6]), 7).is_err());
    }

    #[test]
    fn merged_and_repeated_updates_count_as_one_delivery() {
        let deliveries = vec![vec![(9, 0.5), (10, 1.0), (11, 2.0), (20, 3.0)], vec![(25, 4.0)]];
        assert_eq!(
            delays_ms(&Phase { calls: calls(&[10, 20]), deliveries, ..Phase::default() }),
            [1e3, 3e3, 4e3]
        );
    }
}
