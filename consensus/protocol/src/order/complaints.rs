//! The log's failure detector (protocol.md 9.3). Complaints spread as in Bracha's reliable
//! broadcast (Information and Computation, 1987).
//!
//! A member *complains* while work waits too long or the sequencer ignores pings. That stops no
//! vote, so a false complaint is harmless. A member also echoes the complaints of more peers than
//! can be Byzantine. Once a quorum complains, it *suspects* the sequencer in its reports, and a cut
//! ends the term (`failover.rs`).
//!
//! Members do not judge whether the sequencer is fair, because a Byzantine sequencer controls most
//! of what they could observe. Instead, every deadline has a fixed cap, and a new sequencer has a
//! *tenure* in which it can work however impatient its peers are.
//!
//! All times are in microseconds.

use super::{HEADROOM_NS, Order, WAIT_US_MAX};
use crate::context::Cx;
use crate::effect::Ignored;
use crate::epoch::EpochState;
use crate::planted::{Bug, planted};
use crate::timeouts::Wait;
use smt_types::ReplicaIndex;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::evidence::TWO_ENTRIES;
use smt_types::message::{Message, NodeId, Standing};
use std::collections::BTreeMap;

const TENURE_US: u64 = 5_000_000;

/// How long work may wait, unless other work that runs meanwhile *excuses* the sequencer.
const WAIT_US: u64 = 3_000_000;

/// Work that has run excuses a wait of this many times its cost, so a shard that uses a sixteenth
/// of its [budget](crate::budget) counts as busy. A slow machine may be unable to use much more.
const EXCUSE_FACTOR: u64 = 16;

/// The sequencer is pinged this many times per [`Wait::Sequencer`] while it is quiet.
const PINGS: u64 = 5;

const REPEAT_US: u64 = 250_000;

/// How long a complaint counts unless it is repeated. If it lasted for the term, a member could be
/// left suspecting alone after its peers have restarted, and would keep forcing early cuts.
const LAPSE_US: u64 = 2_000_000;

/// What a member has observed during the current term. None of it is stored.
#[derive(Clone, Debug, Default)]
pub(super) struct Term {
    /// Whether the sequencer has yet to list the oldest work (the rule "oldest" in protocol.md).
    pub(super) owes_oldest: bool,
    /// Waits count from this time at the earliest.
    starts_at: u64,
    /// When the tenure ends. It is 0 if the term began before this replica started.
    tenure_ends_at: u64,
    /// The time up to which the work that has run excuses the wait of other work.
    excused_to: u64,
    answered_at: u64,
    first_ping_at: u64,
    last_ping_at: u64,
    complaints: BTreeMap<ReplicaIndex, u64>,
}

impl Term {
    /// Begins a term. Waits count only once the budget covers any item, so that the previous
    /// sequencer cannot spoil the tenure by emptying the budget.
    pub(super) fn begin(cx: &Cx<'_>) -> Term {
        let (budget, budgets) = (cx.ledger.budget(), cx.ledger.budgets());
        let debt_us = budget.taken(&budgets).time_ns(&budgets).saturating_sub(HEADROOM_NS) / 1_000;
        // `debt_us` is bounded by the overdraft limit. Bound the log's time too, which can be far
        // ahead after a quorum's clocks were wrong.
        let charged_at = budget.time_us.min(cx.now.saturating_add(MAX_DRIFT_US));
        let starts_at = charged_at.saturating_add(debt_us).max(cx.now);
        let tenure_ends_at = starts_at.saturating_add(TENURE_US);
        let owes_oldest = !planted(Bug::ForgetOldest);
        Term { owes_oldest, starts_at, tenure_ends_at, ..Term::default() }
    }
}

impl Order {
    /// Returns whether this replica suspects the sequencer, because a quorum complains.
    ///
    /// Reports can overtake complaints, so it also suspects if more reports do than can be
    /// Byzantine. And it suspects after a cut has announced new keys, rules or budgets, because
    /// such a change takes effect at the end of a term.
    pub(crate) fn suspects(&self, cx: &Cx<'_>, epoch: &EpochState) -> bool {
        let suspecting = epoch.reports.values().filter(|report| report.doubt).count();
        self.term.complaints.len() >= cx.id.committee.quorum()
            || suspecting > cx.id.committee.liars()
            || epoch.announced.is_some()
    }

    pub(crate) fn complains(&self, member: ReplicaIndex) -> bool {
        self.term.complaints.contains_key(&member)
    }

    pub(crate) fn on_standing(&mut self, cx: &mut Cx<'_>, from: NodeId, standing: Standing) {
        let Standing { term, complains, asks } = standing;
        if term != self.log.cut().term || !cx.id.committee.has(from.replica) {
            return cx.ignore(Ignored::Unfit);
        }
        if from.replica == self.log.cut().sequencer {
            self.term.answered_at = cx.now;
        }
        // A sequencer that must not sign stays silent, so that it is replaced quickly.
        if asks && cx.is_working() {
            cx.send(from, Message::Standing(Standing { term, complains: false, asks: false }));
        }
        if complains {
            self.term.complaints.insert(from.replica, cx.now);
            self.update_complaints(cx, false);
            self.arm_waiting_check_timer(cx);
        }
    }

    pub(super) fn watch_sequencer(&mut self, cx: &mut Cx<'_>) {
        if !cx.is_working() {
            // The work may be waiting for our own votes, so this time does not count.
            self.term.starts_at = self.term.starts_at.max(cx.now);
        }
        let since = self.waiting_in_term_since(cx);
        let has_failed = since.is_some_and(|at| self.ignores_pings(cx, at) || self.is_late(cx, at));
        let is_past_tenure = cx.now >= self.term.tenure_ends_at || planted(Bug::NoTenure);
        self.update_complaints(cx, (has_failed && is_past_tenure) || self.has_equivocated(cx));
    }

    pub(super) fn is_disputed(&self, cx: &Cx<'_>) -> bool {
        !self.term.complaints.is_empty() || self.has_equivocated(cx)
    }

    /// Extends the sequencer's excuse, because work that has cost `cost_us` of the budget has run.
    /// Excuses cannot be saved up beyond the time in which the budget regains that cost.
    pub(super) fn excuse(&mut self, cx: &Cx<'_>, cost_us: u64) {
        let from = self.waiting_in_term_since(cx).unwrap_or(cx.now).max(self.term.excused_to);
        let earned_to = from.saturating_add(cost_us.saturating_mul(EXCUSE_FACTOR));
        self.term.excused_to = earned_to.min(cx.now.saturating_add(cost_us)).max(from);
    }

    fn waiting_in_term_since(&self, cx: &Cx<'_>) -> Option<u64> {
        self.waiting_since(cx).map(|since| since.max(self.term.starts_at))
    }

    fn is_late(&self, cx: &Cx<'_>, since: u64) -> bool {
        let deadline = since.max(self.term.excused_to).saturating_add(WAIT_US);
        self.caught_up_at(cx) >= deadline.min(since.saturating_add(WAIT_US_MAX))
            && !planted(Bug::ExcuseEveryWait)
    }

    /// Pings a quiet sequencer, and returns whether it has been quiet for [`Wait::Sequencer`].
    fn ignores_pings(&mut self, cx: &mut Cx<'_>, since: u64) -> bool {
        let (head, term) = (self.log.cut(), &mut self.term);
        let pause_us = cx.wait_us(Wait::Sequencer) / PINGS;
        let quiet_since = since.max(self.final_at).max(term.answered_at);
        if self.log.is_sequencer() || cx.now < quiet_since.saturating_add(pause_us) {
            return false;
        }
        // Count from our first ping, so that a pause of our own is not blamed on the sequencer.
        if term.first_ping_at <= quiet_since {
            term.first_ping_at = cx.now;
        }
        if cx.now >= term.last_ping_at.saturating_add(pause_us) {
            term.last_ping_at = cx.now;
            let ping = Standing { term: head.term, complains: false, asks: true };
            cx.send(cx.id.peer(head.sequencer), Message::Standing(ping));
        }
        cx.now.saturating_sub(term.first_ping_at) >= pause_us.saturating_mul(PINGS - 1)
    }

    /// Returns whether the sequencer has signed two entries at one position. That can keep one
    /// replica busy replacing entries, while the others notice no delay.
    fn has_equivocated(&self, cx: &Cx<'_>) -> bool {
        cx.misbehaviour.contains(&(self.log.cut().sequencer, TWO_ENTRIES))
    }

    /// Forgets the complaints that have lapsed, and broadcasts ours if we have a cause of our own
    /// or an honest peer must be complaining. The sequencer does so too, because it is needed for
    /// the quorum if only q replicas are up.
    fn update_complaints(&mut self, cx: &mut Cx<'_>, has_cause: bool) {
        let (me, complaints) = (cx.me().replica, &mut self.term.complaints);
        complaints.retain(|_, at| cx.now < at.saturating_add(LAPSE_US));
        let peers = complaints.keys().filter(|member| **member != me).count();
        let echoes = peers > cx.id.committee.liars();
        let is_due = complaints.get(&me).is_none_or(|at| cx.now >= at.saturating_add(REPEAT_US));
        if (has_cause || echoes) && is_due && cx.is_working() {
            complaints.insert(me, cx.now);
            let complaint = Standing { term: self.log.cut().term, complains: true, asks: false };
            cx.broadcast(Message::Standing(complaint));
        }
    }
}
