//! View timeouts and view changes, which replace a proposer that fails to get the cut decided
//! (protocol.md 4.4).
//!
//! Each view gets twice the time of the previous view, because the network may be slow. But long
//! timeouts must not delay recovery once a fault has ended. Three rules ensure that:
//!
//! - The timeout is capped.
//! - Within a view, a replica retransmits its messages at a steady pace.
//! - A view whose proposer seems to be down gets only the timeout of the first view.
//!
//! A replica does not advance through views without a quorum, so replicas that come back after an
//! outage meet in the same view.

use super::{EpochState, ViewTimer};
use crate::context::{Cx, Timer};
use crate::effect::Ignored;
use crate::parts::Parts;
use crate::planted::{Bug, planted};
use crate::timeouts::Wait;
use crate::{invariant, stored};
use smt_types::cut::ViewChange;
use smt_types::message::{Message, NodeId};
use smt_types::{Canonical as _, CutValue, Epoch, Signature, View};

/// The cap on a view's timeout, as a multiple of `view_timeout_us`. It limits how much time a
/// Byzantine proposer can waste.
const TIMEOUT_FACTOR_MAX: u64 = 16;

/// If `TIMEOUT_FACTOR_MAX` gives a lower cap than this, in microseconds, this is the cap instead.
/// That happens with short epochs, which have a short `view_timeout_us` although the network is no
/// faster.
const TIMEOUT_CAP_US_MIN: u64 = 8_000_000;

/// The pause between two retransmissions, in microseconds per byte. It limits them to one megabit
/// per second on each connection.
const REPEAT_US_PER_BYTE: u64 = 8;

impl EpochState {
    pub(super) fn begin_view(&mut self, cx: &mut Cx<'_>) {
        self.view_timer = ViewTimer { sent_at: cx.now, ..ViewTimer::default() };
        self.arm_view_timer(cx);
    }

    /// Arms the view timer. It fires at intervals of the first view's timeout, so that
    /// `on_view_timer` can retransmit long before a later view times out.
    fn arm_view_timer(&mut self, cx: &mut Cx<'_>) {
        let wait = if planted(Bug::LongBackOff) { self.view_us(cx) } else { first_view_us(cx) };
        self.view_timer.due = cx.now.saturating_add(wait);
        cx.arm(wait, Timer::View(self.current(), self.keeper.view()));
    }

    /// Starts the view's timeout once this replica has reported and a quorum has reached the view.
    /// No proposal is possible before then. View 0 has no view changes, so a quorum of reports
    /// counts there.
    pub(super) fn start_view_timeout(&mut self, cx: &mut Cx<'_>) {
        if self.view_timer.quorum_at.is_none()
            && self.reports.contains_key(&cx.me().replica)
            && (self.keeper.view() > View(0) || self.reports.len() >= cx.id.committee.quorum())
            && self.keeper.has_quorum()
        {
            self.view_timer.quorum_at = Some(cx.now);
            self.arm_view_timer(cx);
        }
    }

    /// Returns the timeout of the current view, in microseconds.
    fn view_us(&self, cx: &Cx<'_>) -> u64 {
        let view = self.keeper.view();
        let first = first_view_us(cx);
        let doubled = first.saturating_mul(1 << view.0.min(6));
        match self.keeper.is_present(self.proposer(cx.id, view)) {
            _ if planted(Bug::LongBackOff) => doubled,
            true => doubled.min(
                cx.id
                    .params
                    .view_timeout_us
                    .saturating_mul(TIMEOUT_FACTOR_MAX)
                    .max(TIMEOUT_CAP_US_MIN),
            ),
            false => first,
        }
    }

    fn own_messages(&self, cx: &Cx<'_>) -> Vec<Message> {
        let (epoch, view, me) = (self.current(), self.keeper.view(), cx.me().replica);
        let change =
            self.keeper.own_change().map(|change| self.view_change_message(change.clone()));
        let report = self.reports.get(&me).map(|report| Message::Report(Box::new(report.clone())));
        let proposal = self.proposals.get(&view).filter(|proposal| proposal.replica == me);
        let proposal = proposal.map(|proposal| Message::Proposal(Box::new(proposal.clone())));
        let votes = stored::CUT_VOTES
            .scan(cx.reader)
            .under(epoch)
            .values()
            .filter(|vote| vote.view == view);
        let votes = votes.map(|vote| Message::CutVote(Box::new(vote)));
        [change, report, proposal].into_iter().flatten().chain(votes).collect()
    }

    pub(crate) fn repeat(&mut self, cx: &mut Cx<'_>) {
        self.view_timer.sent_at = cx.now;
        self.own_messages(cx).into_iter().for_each(|message| cx.broadcast(message));
    }

    /// Returns whether even a slow connection has had time to deliver this replica's last
    /// transmission.
    fn is_repeat_due(&self, cx: &Cx<'_>) -> bool {
        let bytes: usize =
            self.own_messages(cx).iter().map(|message| message.to_bytes().len()).sum();
        cx.now.saturating_sub(self.view_timer.sent_at)
            >= (bytes as u64).saturating_mul(REPEAT_US_PER_BYTE)
    }

    fn view_change_message(&self, change: ViewChange) -> Message {
        let value = change.prepared.as_ref().and_then(|prepared| self.values.get(&prepared.value));
        let value = value.cloned().map(Box::new);
        Message::ViewChange(Box::new(change), value)
    }
}

/// The timeout follows the round trip under load, because a view change would only add to the work
/// of replicas that are slow already.
fn first_view_us(cx: &Cx<'_>) -> u64 {
    cx.id.params.view_timeout_us.max(cx.round_trips.under_load().wait_us(Wait::View))
}

impl Parts {
    /// Moves to a higher view if the current view has timed out or, in a triad, if a peer is ahead.
    /// Otherwise retransmits.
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
        epoch.start_view_timeout(cx);
    }

    /// Enters `view`, and broadcasts a view change and a new report. The view change is a durable
    /// promise not to vote in lower views, and carries the highest prepared value that this replica
    /// knows.
    fn enter_view(&mut self, cx: &mut Cx<'_>, view: View) {
        let epoch = self.epoch.current();
        invariant!(view > self.epoch.keeper.view(), "view {view} of epoch {epoch} is not new");
        let mut change = ViewChange {
            committee: cx.id.committee.digest(),
            epoch,
            view,
            prepared: self.epoch.keeper.enter(view),
            replica: cx.me().replica,
            signature: Signature([0; 64]),
        };
        change.signature = cx.id.signer.sign(&change.digest());
        cx.write(stored::VIEW_CHANGES.put((epoch, view), &change));
        cx.sync();
        cx.broadcast(self.epoch.view_change_message(change.clone()));
        self.record_view_change(change);
        self.sign_report(cx);
        self.epoch.begin_view(cx);
        self.poll_epoch(cx);
    }

    pub(crate) fn on_view_change(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        change: ViewChange,
        value: Option<CutValue>,
    ) {
        if change.replica == cx.me().replica {
            // A peer has sent our own view change back. If the store lacks it and has not pruned
            // it, the store has lost data.
            cx.ignore(Ignored::Own);
            let is_missing = !stored::VIEW_CHANGES
                .scan(cx.reader)
                .under(change.epoch)
                .values()
                .any(|c| c.view == change.view);
            if is_missing && !stored::was_deleted(cx.reader, change.epoch) {
                cx.lost_record("a view change");
            }
            return;
        }
        if !self.epoch.is_current(cx, &mut self.fetcher, from, change.epoch) {
            return;
        }
        if let Some(value) = value {
            self.epoch.values.insert(value.digest(), value);
        }
        self.record_view_change(change);
        self.follow_views(cx);
        self.poll_epoch(cx);
    }

    pub(super) fn record_view_change(&mut self, change: ViewChange) {
        if change.epoch == self.epoch.current() {
            self.epoch.keeper.take(change);
        }
    }

    /// Enters a higher view if so many replicas are there that one of them is honest.
    pub(super) fn follow_views(&mut self, cx: &mut Cx<'_>) {
        if let Some(view) = self.epoch.keeper.ahead().filter(|_| cx.is_voting()) {
            self.enter_view(cx, view);
        }
    }
}
