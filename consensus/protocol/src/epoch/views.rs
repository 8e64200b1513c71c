//! When a view has taken too long, and the change to the next one (protocol.md 4.4).
//!
//! Later views get more time, because the network may be slow. But that back-off must not outlast a
//! fault. So it has a limit, a replica repeats its messages at a steady pace within a view, and
//! does not wait long for a proposer that is absent.

use super::{EpochState, ViewTimer};
use crate::context::{Cx, Timer};
use crate::effect::Ignored;
use crate::parts::Parts;
use crate::planted::{Bug, planted};
use crate::ports::Column;
use crate::stored;
use crate::timeouts::Wait;
use smt_types::cut::ViewChange;
use smt_types::message::{Message, NodeId};
use smt_types::{Canonical as _, CutValue, Epoch, Signature, View};

/// Each view gets twice the time of the one before, up to so many times that of the first among
/// near replicas. A lying proposer can waste all of it.
const TIMES_MAX: u64 = 16;

/// The longest view is at least this long, in microseconds: short epochs do not make links faster.
const LONGEST_US_MIN: u64 = 8_000_000;

/// Microseconds between two repetitions for each byte of them: they take at most a megabit a second
/// of each link.
const REPEAT_US_PER_BYTE: u64 = 8;

impl EpochState {
    /// This replica has entered a view, or has started in it.
    pub(super) fn begin_view(&mut self, cx: &mut Cx<'_>) {
        self.view_timer = ViewTimer { sent_at: cx.now, ..ViewTimer::default() };
        self.arm_view_timer(cx);
    }

    fn arm_view_timer(&mut self, cx: &mut Cx<'_>) {
        let wait = if planted(Bug::LongBackOff) { self.view_us(cx) } else { first_view_us(cx) };
        self.view_timer.due = cx.now.saturating_add(wait);
        cx.arm(wait, Timer::View(self.current(), self.keeper.view()));
    }

    /// Starts the view's time once a quorum is in it.
    pub(super) fn time_view(&mut self, cx: &mut Cx<'_>) {
        if self.view_timer.quorum_at.is_none()
            && self.reports.contains_key(&cx.me().replica)
            && (self.keeper.view() > View(0) || self.reports.len() >= cx.id.committee.quorum())
            && self.keeper.has_quorum()
        {
            self.view_timer.quorum_at = Some(cx.now);
            self.arm_view_timer(cx);
        }
    }

    /// How long the current view may take, in microseconds.
    fn view_us(&self, cx: &Cx<'_>) -> u64 {
        let view = self.keeper.view();
        let first = first_view_us(cx);
        let doubled = first.saturating_mul(1 << view.0.min(6));
        match self.keeper.is_present(self.proposer(cx.id, view)) {
            _ if planted(Bug::LongBackOff) => doubled,
            true => doubled
                .min(cx.id.params.view_timeout_us.saturating_mul(TIMES_MAX).max(LONGEST_US_MIN)),
            false => first,
        }
    }

    /// What this replica has signed for the open epoch and its newest view.
    fn own_messages(&self, cx: &Cx<'_>) -> Vec<Message> {
        let (epoch, view, me) = (self.current(), self.keeper.view(), cx.me().replica);
        let change =
            self.keeper.own_change().map(|change| self.view_change_message(change.clone()));
        let report = self.reports.get(&me).map(|report| Message::Report(Box::new(report.clone())));
        let proposal = self.proposals.get(&view).filter(|proposal| proposal.replica == me);
        let proposal = proposal.map(|proposal| Message::Proposal(Box::new(proposal.clone())));
        let votes =
            stored::cut_votes(cx.reader, epoch).into_iter().filter(|vote| vote.view == view);
        let votes = votes.map(|vote| Message::CutVote(Box::new(vote)));
        [change, report, proposal].into_iter().flatten().chain(votes).collect()
    }

    /// Sends all that again: it may never have left.
    pub(crate) fn repeat(&mut self, cx: &mut Cx<'_>) {
        self.view_timer.sent_at = cx.now;
        self.own_messages(cx).into_iter().for_each(|message| cx.broadcast(message));
    }

    /// Whether a slow link has had the time to carry this replica's messages.
    fn is_repeat_due(&self, cx: &Cx<'_>) -> bool {
        let bytes: usize =
            self.own_messages(cx).iter().map(|message| message.to_bytes().len()).sum();
        cx.now.saturating_sub(self.view_timer.sent_at)
            >= (bytes as u64).saturating_mul(REPEAT_US_PER_BYTE)
    }

    /// A view change with the value that it names, if that is known.
    fn view_change_message(&self, change: ViewChange) -> Message {
        let value = change.prepared.as_ref().and_then(|prepared| self.values.get(&prepared.value));
        let value = value.cloned().map(Box::new);
        Message::ViewChange(Box::new(change), value)
    }
}

/// How long the first view of a cut may take, in microseconds.
fn first_view_us(cx: &Cx<'_>) -> u64 {
    cx.id.params.view_timeout_us.max(cx.wait_us(Wait::View))
}

impl Parts {
    /// Leaves the view if it has taken too long, and otherwise repeats this replica's messages.
    pub(crate) fn on_view_timer(&mut self, cx: &mut Cx<'_>, number: Epoch, view: View) {
        let epoch = &mut self.epoch;
        let is_stale = (number, view) != (epoch.current(), epoch.keeper.view())
            || cx.now < epoch.view_timer.due;
        if is_stale || epoch.decision.is_some() {
            return;
        }
        if cx.is_voting() && !epoch.forked {
            let is_over = epoch
                .view_timer
                .quorum_at
                .is_some_and(|at| cx.now.saturating_sub(at) >= epoch.view_us(cx));
            if let Some(next) =
                if is_over { epoch.keeper.next_view() } else { epoch.keeper.peer_ahead() }
            {
                return self.enter_view(cx, next);
            }
            if epoch.is_repeat_due(cx) {
                epoch.reported_at.insert(cx.me().replica, cx.now);
                epoch.repeat(cx);
            }
        }
        epoch.arm_view_timer(cx);
        epoch.time_view(cx);
    }

    /// Leaves all lower views: a durable promise that carries the highest prepared value known.
    fn enter_view(&mut self, cx: &mut Cx<'_>, view: View) {
        let epoch = self.epoch.current();
        let mut change = ViewChange {
            committee: cx.id.committee.digest(),
            epoch,
            view,
            prepared: self.epoch.keeper.enter(view),
            replica: cx.me().replica,
            signature: Signature([0; 64]),
        };
        change.signature = cx.id.signer.sign(&change.digest());
        cx.write(stored::put(Column::ViewChange, stored::view_key(epoch, view), &change));
        cx.sync();
        cx.broadcast(self.epoch.view_change_message(change.clone()));
        self.take_view_change(change);
        self.sign_report(cx);
        self.epoch.begin_view(cx);
        self.poll_epoch(cx);
    }

    /// A peer has left lower views.
    pub(crate) fn on_view_change(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        change: ViewChange,
        value: Option<CutValue>,
    ) {
        if change.replica == cx.me().replica {
            cx.ignore(Ignored::Own);
            let is_missing = !stored::view_changes(cx.reader, change.epoch)
                .iter()
                .any(|c| c.view == change.view);
            if is_missing && !stored::was_deleted(cx.reader, change.epoch) {
                cx.lost_record("a view change");
            }
            return;
        }
        if !self.epoch.is_current(cx, from, change.epoch) {
            return;
        }
        if let Some(value) = value {
            self.epoch.values.insert(value.digest(), value);
        }
        self.take_view_change(change);
        self.follow_views(cx);
        self.poll_epoch(cx);
    }

    pub(super) fn take_view_change(&mut self, change: ViewChange) {
        if change.epoch == self.epoch.current() {
            self.epoch.keeper.take(change);
        }
    }

    /// Enough replicas are in higher views: follow, so that views meet again.
    pub(super) fn follow_views(&mut self, cx: &mut Cx<'_>) {
        if let Some(view) = self.epoch.keeper.ahead().filter(|_| cx.is_voting()) {
            self.enter_view(cx, view);
        }
    }
}
