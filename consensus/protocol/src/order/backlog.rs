//! Final entries that have not run yet: jobs for the executor, and how far the log may be ahead of
//! it (protocol.md 9.4).

use super::Order;
use super::log::OPEN_MAX;
use crate::context::Cx;
use crate::executor::{Job, JobId};
use crate::planted::{Bug, planted};
use smt_types::log::{Entry, Item};
use std::collections::VecDeque;

/// Final entries that have not run, from which on a member votes for no more.
pub const BACKLOG_MAX: u64 = 32;

/// Most entries of a job.
const JOB_MAX: u64 = 256;

/// What waits for the executor.
#[derive(Clone, Debug, Default)]
pub(super) struct Backlog {
    /// The job whose results are awaited.
    pub(super) job: Option<JobId>,
    /// Up to which position the log became ready at which time, ascending. Only positions that have
    /// not run.
    ready: VecDeque<(u64, u64)>,
}

impl Order {
    /// Hands the next final entries to the executor, unless it is busy.
    pub(super) fn run(&mut self, cx: &mut Cx<'_>) {
        let (ran, ready) = (cx.ledger.ran(), self.log.ready().position);
        let times = &mut self.backlog.ready;
        times.drain(..times.partition_point(|(position, _)| *position <= ran));
        if ready > times.back().map_or(ran, |(position, _)| *position) {
            times.push_back((ready, cx.now));
            self.final_at = cx.now;
        }
        if self.is_running() {
            return;
        }
        let first = ran.saturating_add(1);
        let positions = first..=ready.min(ran.saturating_add(JOB_MAX));
        let runnable = |position| {
            self.entries.get(&position).filter(|entry| !waits_for_cut(cx, entry)).cloned()
        };
        let entries: Vec<_> = positions.map_while(runnable).collect();
        let Some(last) = entries.last().map(|entry| entry.signed.header.position) else { return };
        let runner = cx.ledger.lend_objects();
        let id = JobId { epoch: cx.ledger.epoch(), first, last };
        self.backlog.job = Some(id);
        cx.effects.run = Some(Job { id, runner, entries });
    }

    /// Whether the executor has a job.
    pub(crate) fn is_running(&self) -> bool {
        self.backlog.job.is_some()
    }

    /// The time up to which this replica has run all that was final here. The sequencer is judged
    /// as of that time: an operation that still waits may be in the backlog, and a slow executor
    /// must not look like a dead sequencer.
    pub(super) fn caught_up_at(&self, cx: &Cx<'_>) -> u64 {
        self.backlog.ready.front().map_or(cx.now, |(_, at)| *at)
    }

    /// Whether the sequencer has to wait for its executor. Longer queues belong in the pool, which
    /// is bounded and fair.
    pub(super) fn is_far_ahead(&self, cx: &Cx<'_>) -> bool {
        self.log.end().position >= cx.ledger.ran().saturating_add(OPEN_MAX)
    }

    /// Whether this member's votes have to wait for its executor. So the log keeps to the pace of a
    /// quorum, whose cuts wait for the backlog.
    pub(super) fn is_far_behind(&self, cx: &Cx<'_>) -> bool {
        self.is_running()
            && self.log.ready().position >= cx.ledger.ran().saturating_add(BACKLOG_MAX)
    }

    /// Whether the entries that have not run here fill their share of memory. Then a member takes
    /// only those that the cut under way names.
    pub(super) fn is_full(&self, cx: &Cx<'_>) -> bool {
        let entries = self.entries.range(cx.ledger.ran().saturating_add(1)..);
        let arguments =
            |item: &Item| item.signed().map_or(0, |signed| signed.operation.arguments.len());
        let sizes = entries.flat_map(|(_, entry)| entry.items.iter().map(arguments));
        sizes.map(|bytes| bytes.saturating_add(size_of::<Item>())).sum::<usize>()
            >= cx.id.params.backlog_bytes
    }
}

/// Whether an entry delivers from a cut that this replica has not executed (rule cut-first).
pub(super) fn waits_for_cut(cx: &Cx<'_>, entry: &Entry) -> bool {
    entry.needs_cut_after(cx.ledger.epoch()) && !planted(Bug::DeliverBeforeCut)
}
