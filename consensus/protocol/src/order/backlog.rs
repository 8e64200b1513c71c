//! The *backlog*: the log entries that are final but have not run yet (protocol.md 9.4).
//!
//! This module passes them to the [executor](crate::executor), one job at a time. It also applies
//! backpressure, so that the log cannot get far ahead of the executor.

use super::Order;
use super::log::OPEN_MAX;
use crate::context::Cx;
use crate::executor::{Job, JobId};
use crate::planted::{Bug, planted};
use smt_types::log::{Entry, Item};
use std::collections::VecDeque;

/// A member stops voting while this many final entries have not run.
pub const BACKLOG_MAX: u64 = 32;

const JOB_MAX: u64 = 256;

#[derive(Clone, Debug, Default)]
pub(super) struct Backlog {
    pub(super) job: Option<JobId>,
    /// Pairs of a log position and the time at which all entries up to that position were final and
    /// present here.
    ready: VecDeque<(u64, u64)>,
}

impl Order {
    /// Passes the next entries to the executor, up to the first that has to wait for a cut.
    pub(super) fn execute_final_entries(&mut self, cx: &mut Cx<'_>) {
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

    pub(crate) fn is_running(&self) -> bool {
        self.backlog.job.is_some()
    }

    /// Returns the time up to which this replica has caught up: it has run every entry that was
    /// final by then.
    ///
    /// The sequencer is judged as of that time rather than now. An operation that seems to be
    /// waiting may be in a final entry that we have not run yet, and our own slow executor must not
    /// make us complain.
    pub(super) fn caught_up_at(&self, cx: &Cx<'_>) -> u64 {
        self.backlog.ready.front().map_or(cx.now, |(_, at)| *at)
    }

    /// Returns whether the sequencer must wait for its executor before it makes another entry.
    /// Excess operations then queue in the mempool, which is bounded and fair.
    pub(super) fn is_far_ahead(&self, cx: &Cx<'_>) -> bool {
        self.log.end().position >= cx.ledger.ran().saturating_add(OPEN_MAX)
    }

    /// Returns whether this member must wait for its executor before it votes again. This keeps the
    /// log to a pace that a quorum can run, which matters because cuts wait for the backlog.
    pub(super) fn is_far_behind(&self, cx: &Cx<'_>) -> bool {
        self.is_running()
            && self.log.ready().position >= cx.ledger.ran().saturating_add(BACKLOG_MAX)
    }

    /// Returns whether the entries that have not run here have reached their memory limit. A member
    /// then accepts only entries that the cut in progress needs.
    pub(super) fn is_full(&self, cx: &Cx<'_>) -> bool {
        let entries = self.entries.range(cx.ledger.ran().saturating_add(1)..);
        let arguments =
            |item: &Item| item.signed().map_or(0, |signed| signed.operation.arguments.len());
        let sizes = entries.flat_map(|(_, entry)| entry.items.iter().map(arguments));
        sizes.map(|bytes| bytes.saturating_add(size_of::<Item>())).sum::<usize>()
            >= cx.id.params.backlog_bytes
    }
}

/// Returns whether an entry delivers messages from a cut that this replica has not executed yet.
/// Such an entry cannot run until that cut has put the messages into the state (rule "cut-first" in
/// protocol.md).
pub(super) fn waits_for_cut(cx: &Cx<'_>, entry: &Entry) -> bool {
    entry.needs_cut_after(cx.ledger.epoch()) && !planted(Bug::DeliverBeforeCut)
}
