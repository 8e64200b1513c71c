//! Agreement on the value of a cut: proposal and two phases (protocol.md 4.2, 4.3).
//! [`super::vote_keeper`] says which votes and views allow what; here values are judged, and
//! records signed, stored and sent.

use super::EpochState;
use super::value::{Held, check};
use super::vote_keeper::{Counted, Opening};
use crate::clocks::Stamp;
use crate::context::{Cx, Timer};
use crate::effect::Ignored;
use crate::order::failover::PATIENCE_MAX;
use crate::parts::Parts;
use crate::planted::{Bug, planted};
use crate::ports::Column;
use crate::stored;
use crate::timeouts::Wait;
use smt_types::cut::{CutVote, Decision, Phase, PhaseCertificate, Proposal};
use smt_types::evidence::Evidence;
use smt_types::message::{Message, NodeId};
use smt_types::report::Report;
use smt_types::{Bounded, CutValue, Digest, LogHead, ReplicaIndex, Signature, View};

/// How long a proposer waits for more than q reports, microseconds.
const REPORT_GRACE_US: u64 = 10_000;

/// The same while missing reports could complete a quorum for something that its own report asks
/// for.
const QUORUM_GRACE_US: u64 = 2_000_000;

/// A replica counts as up if it has reported within this time before the last epoch, microseconds.
const UP_US: u64 = 5_000_000;

impl EpochState {
    /// Whether the proposer's report asks for something that takes q reports, and those still
    /// missing could complete them: another sequencer, a reconfiguration, or a void slot. Liars may
    /// be the fastest, so the first q reports must not decide that.
    fn awaits_quorum(&self, cx: &Cx<'_>, backed: &[&Report], log: &LogHead) -> bool {
        let Some(own) = self.reports.get(&cx.me().replica) else { return false };
        let committee = &cx.id.committee;
        let is_up = |replica| {
            let reported_at = self
                .reported_at
                .get(&replica)
                .filter(|_| Some(replica) != self.left_out(cx.id) && replica != cx.me().replica);
            reported_at.is_some_and(|at| {
                cx.now.saturating_sub(*at) <= UP_US.saturating_add(cx.id.params.epoch_us)
            })
        };
        let awaits = |agrees: &dyn Fn(&Report) -> bool, unlikely: Option<ReplicaIndex>| {
            let may_agree = |replica: &ReplicaIndex| match self.reports.get(replica) {
                Some(report) => agrees(report),
                None => Some(*replica) != unlikely && is_up(*replica),
            };
            backed.iter().filter(|report| agrees(report)).count() < committee.quorum()
                && committee.indices().filter(may_agree).count() >= committee.quorum()
        };
        // A sequencer that has just died must not hold up the cut. It is the last to suspect itself
        // anyway.
        let sequencer =
            Some(log.sequencer).filter(|_| self.announced.is_none() && log.patience < PATIENCE_MAX);
        let lists_all = |report: &Report| own.contested.iter().all(|slot| report.lists(slot));
        (own.doubt && awaits(&|report| report.doubt, sequencer))
            || (!own.contested.is_empty() && awaits(&lists_all, None))
            || own.approvals.iter().any(|approval| {
                let left_out = approval.left_out(committee);
                awaits(
                    &|report| {
                        Some(report.replica) != left_out && report.approvals.contains(approval)
                    },
                    left_out,
                )
            })
    }
}

impl Parts {
    /// Takes whatever step of the cut has become possible.
    pub(crate) fn poll_epoch(&mut self, cx: &mut Cx<'_>) {
        if self.order.log.is_forked() {
            self.epoch.stop_cuts(cx, "there are two entries at one position of the log".to_owned());
        }
        if self.epoch.decision.is_some() {
            self.try_execute(cx);
            return;
        }
        self.epoch.time_view(cx);
        self.try_propose(cx);
        self.try_prepare(cx);
    }

    /// Proposes if it is our turn, q reports are here and their certificates too.
    fn try_propose(&mut self, cx: &mut Cx<'_>) {
        let (epoch, view, me) = (self.epoch.current(), self.epoch.keeper.view(), cx.me().replica);
        if !cx.is_voting()
            || self.epoch.forked
            || !self.epoch.is_proposer(cx.id, view)
            || self.epoch.proposals.contains_key(&view)
            || !self.epoch.reports.contains_key(&me)
            || stored::cut_vote(cx.reader, epoch, view, Phase::Prepare).is_some()
        {
            return;
        }
        let view_changes =
            self.epoch.keeper.changes(view, |value| self.epoch.values.contains_key(value));
        let (value, reports) = match self.epoch.keeper.opening(view, &view_changes) {
            None => return,
            Some(Opening::Bound(prepared)) => {
                let Some(value) = self.epoch.values.get(&prepared).cloned() else { return };
                // What it names may be missing here: whoever prepared it has it.
                cx.ask_soon();
                (value, Vec::new())
            }
            Some(Opening::Free) => match self.own_value(cx) {
                Some(found) => found,
                None => return,
            },
        };
        let mut proposal = Proposal {
            committee: cx.id.committee.digest(),
            epoch,
            view,
            value,
            reports: Bounded::truncated(reports),
            view_changes: Bounded::truncated(view_changes),
            replica: me,
            signature: Signature([0; 64]),
        };
        proposal.signature = cx.id.signer.sign(&proposal.digest());
        // Durable: a restarted proposer repeats it, and never gives its stamp to another value.
        cx.write(stored::put(Column::Proposal, Vec::new(), &proposal));
        cx.sync();
        cx.broadcast(Message::Proposal(Box::new(proposal.clone())));
        self.epoch.values.insert(proposal.value.digest(), proposal.value.clone());
        self.epoch.proposals.insert(view, proposal);
    }

    /// A new value, with the reports it is the union of. More than q are welcome: each puts more
    /// payments into this cut.
    fn own_value(&mut self, cx: &mut Cx<'_>) -> Option<(CutValue, Vec<Report>)> {
        let Parts { certify, epoch, links, order, .. } = self;
        let quorum = cx.id.committee.quorum();
        if epoch.reports.len() < quorum || (epoch.propose_armed && cx.now < epoch.propose_at) {
            return None;
        }
        let held = Held { certify, order };
        let backed: Vec<&Report> =
            epoch.reports.values().filter(|report| held.backs(cx, report)).collect();
        let all = backed.len().saturating_add(usize::from(epoch.left_out(cx.id).is_some()))
            >= cx.id.committee.size();
        let awaits =
            epoch.awaits_quorum(cx, &backed, order.log.cut()) && !planted(Bug::FirstQuorumDecides);
        // Credits that this replica has missed can be fetched in a round trip, and would otherwise
        // wait for the next cut.
        let lacks_credits = links.lacks_reported(cx, &backed);
        let fetching = if lacks_credits {
            cx.wait_us(Wait::Answer).saturating_add(cx.id.params.ask_us / 4)
        } else {
            0
        };
        let grace = if awaits { QUORUM_GRACE_US } else { REPORT_GRACE_US.max(fetching) };
        let waited = cx.now.saturating_sub(epoch.last_report_at) >= grace;
        if backed.len() < quorum || ((!all || lacks_credits) && !waited) {
            // Looked at again then, or when another report is here, and not with every payment.
            epoch.propose_at = cx.now.saturating_add(REPORT_GRACE_US / 2);
            if !epoch.propose_armed {
                epoch.propose_armed = true;
                cx.arm(REPORT_GRACE_US / 2, Timer::Propose);
            }
            cx.ask_soon();
            return None;
        }
        let (own, others): (Vec<&Report>, Vec<&Report>) =
            backed.into_iter().partition(|report| report.replica == cx.me().replica);
        let reports: Vec<Report> = own.into_iter().chain(others).cloned().collect();
        let Some((mut value, chosen)) = epoch.best_value(cx, certify, links, &order.log, &reports)
        else {
            if let Some(Err(error)) = epoch
                .value_of(cx, certify, &order.log, &reports)
                .map(|value| check(cx, certify, links, &value))
            {
                epoch.note_fork(cx, &error);
            }
            return None;
        };
        let causes = epoch.causes(cx, held, &value).join(Stamp::new(value.lamport, value.dense));
        let causes = value
            .consumed
            .iter()
            .filter_map(|point| links.stamp(cx, point))
            .fold(causes, Stamp::join)
            .join(cx.clocks.least_next_cut(cx.now));
        Stamp { lamport: value.lamport, dense: value.dense } =
            cx.clocks.stamp_above(cx.now, causes)?;
        Some((value, chosen))
    }

    /// A proposal for the current epoch.
    pub(crate) fn on_proposal(&mut self, cx: &mut Cx<'_>, from: NodeId, proposal: Proposal) {
        if !self.epoch.is_current(cx, from, proposal.epoch) {
            return;
        }
        let keeper = &self.epoch.keeper;
        let right = proposal.replica == self.epoch.proposer(cx.id, proposal.view);
        let near = proposal.view >= keeper.view() && keeper.is_near(proposal.view);
        // The proposer's signature does not cover the reports and view changes in a proposal.
        // Anybody else who passes it on could leave some out, and such a copy must not replace the
        // whole one.
        if !right
            || !near
            || proposal.replica == cx.me().replica
            || proposal.replica != from.replica
        {
            cx.ignore(Ignored::OtherView);
            return;
        }
        for change in proposal.view_changes.iter() {
            self.take_view_change(change.clone());
        }
        self.follow_views(cx);
        let Parts { certify, epoch, order, .. } = self;
        let known = epoch.proposals.get(&proposal.view);
        if known.is_none_or(|known| !epoch.is_valid(cx, Held { certify, order }, known)) {
            if let Some(old) = known.map(|old| old.value.digest())
                && !epoch.keeper.is_voted(&old)
            {
                epoch.values.remove(&old);
            }
            epoch.values.insert(proposal.value.digest(), proposal.value.clone());
            epoch.proposals.insert(proposal.view, proposal);
            epoch.lacking = None;
        } else {
            cx.ignore(Ignored::Known);
        }
        cx.ask_soon();
        self.poll_epoch(cx);
    }

    /// Prepares the proposal of the current view if it is valid and everything it names is held
    /// here.
    fn try_prepare(&mut self, cx: &mut Cx<'_>) {
        let Parts { certify, epoch, links, order, .. } = self;
        let (number, view) = (epoch.current(), epoch.keeper.view());
        if !cx.is_voting() || epoch.forked {
            return;
        }
        let voted = epoch.keeper.has_cast(view, Phase::Prepare);
        let Some(proposal) = epoch.proposals.get(&view).filter(|_| !voted) else { return };
        // Every message of a payment leads here. While something is missing that costs one look-up;
        // the rest is computed when all is here.
        if let Some((of, lacking)) = &epoch.lacking
            && *of == view
            && !certify.holds_entry(lacking)
        {
            return;
        }
        if stored::cut_vote(cx.reader, number, view, Phase::Prepare).is_some() {
            return;
        }
        let lacking = proposal.value.bits.iter().find(|entry| !certify.holds_entry(entry));
        epoch.lacking = lacking.map(|entry| (view, entry.clone()));
        // What is vouched for must not depend on this replica's own header, because a source could
        // give each replica another one.
        let stamp = Stamp::new(proposal.value.lamport, proposal.value.dense);
        let has_credits = |point| match epoch.vouches(cx.id, proposal, point) {
            true => links.has_fetched(point),
            false => {
                links.holds(point)
                    && links.stamp(cx, point).is_none_or(|header| stamp.is_above(header))
            }
        };
        if epoch.lacking.is_some()
            || !proposal.value.consumed.iter().all(has_credits)
            || !links.keeps_within_supply(cx, epoch.header.supply, &proposal.value)
            // Also one that is proposed again, without reports. All that is held here is stored
            // before the vote leaves.
            || order.log.missing(proposal.value.log.end).is_some()
            || !epoch.is_valid(cx, Held { certify, order }, proposal)
        {
            return;
        }
        let value = proposal.value.digest();
        if let Err(error) = check(cx, certify, links, &proposal.value) {
            epoch.note_fork(cx, &error);
            return;
        }
        // The value may have to be proposed again. Who then holds other entries takes these only
        // with the proof that they are fixed.
        if proposal.value.log.end != order.log.cut().end && !planted(Bug::PrepareWithoutProof) {
            order.store_proof(cx);
        }
        self.cast(cx, view, Phase::Prepare, value);
    }

    /// Signs, stores and sends a cut vote; one per (epoch, view, phase), ever.
    fn cast(&mut self, cx: &mut Cx<'_>, view: View, phase: Phase, value: Digest) {
        let (epoch, me) = (self.epoch.current(), cx.me().replica);
        let mut vote = CutVote {
            committee: cx.id.committee.digest(),
            epoch,
            view,
            phase,
            value,
            replica: me,
            signature: Signature([0; 64]),
        };
        vote.signature = cx.id.signer.sign(&vote.digest());
        cx.write(stored::put(Column::CutVote, stored::phase_key(epoch, view, phase), &vote));
        cx.write(stored::put(Column::Seen, vec![me.0], &vote));
        cx.sync();
        cx.broadcast(Message::CutVote(Box::new(vote.clone())));
        self.count_cut_vote(cx, vote);
    }

    /// A peer's cut vote.
    pub(crate) fn on_cut_vote(&mut self, cx: &mut Cx<'_>, from: NodeId, vote: CutVote) {
        if vote.replica == cx.me().replica {
            cx.ignore(Ignored::Own);
            let is_missing =
                stored::cut_vote(cx.reader, vote.epoch, vote.view, vote.phase).is_none();
            if is_missing && !stored::was_deleted(cx.reader, vote.epoch) {
                cx.lost_record("a cut vote");
            }
            return;
        }
        if !self.epoch.is_current(cx, from, vote.epoch) {
            return;
        }
        if !self.epoch.keeper.is_near(vote.view) {
            cx.ignore(Ignored::OtherView);
            return;
        }
        self.count_cut_vote(cx, vote);
        self.poll_epoch(cx);
    }

    fn count_cut_vote(&mut self, cx: &mut Cx<'_>, vote: CutVote) {
        let replica = vote.replica;
        match self.epoch.keeper.count(vote) {
            Counted::Open => {}
            Counted::Twice(pair) => cx.record_misbehaviour(Evidence::CutVotes(pair), replica),
            Counted::Quorum(certificate) => match certificate.phase {
                Phase::Prepare => self.on_prepared(cx, certificate),
                Phase::Commit => self.on_committed(cx, certificate),
            },
        }
    }

    /// q prepares: remember the value as prepared, and commit to it if still in that view.
    fn on_prepared(&mut self, cx: &mut Cx<'_>, certificate: PhaseCertificate) {
        let (epoch, view, value) = (self.epoch.current(), certificate.view, certificate.value);
        let Some(content) = self.epoch.values.get(&value) else { return };
        let prepared = self.epoch.keeper.prepare(certificate.clone());
        if prepared.is_highest {
            cx.write(stored::put(
                Column::Prepared,
                stored::epoch_key(epoch),
                &(content, &certificate),
            ));
            cx.sync();
        }
        if prepared.has_moved {
            self.epoch.begin_view(cx);
        }
        if prepared.may_commit
            && cx.is_voting()
            && stored::cut_vote(cx.reader, epoch, view, Phase::Commit).is_none()
        {
            self.cast(cx, view, Phase::Commit, value);
        }
    }

    /// q commits: decided.
    fn on_committed(&mut self, cx: &mut Cx<'_>, commits: PhaseCertificate) {
        let Some(value) = self.epoch.values.get(&commits.value).cloned() else {
            // The value itself was lost on the way: ask for the decision.
            self.epoch.fell_behind(cx, commits.epoch);
            return;
        };
        if self.epoch.decision.is_none() {
            self.decide(cx, Decision { value, commits });
        }
    }
}
