//! Agreement on the value of a cut: the proposal, then the prepare and commit phases (protocol.md
//! 4.2, 4.3).
//!
//! [`super::vote_keeper`] tracks the votes and views of a [cut](crate::epoch), and decides what
//! they allow.
//!
//! A replica proposes or prepares a new value only once it has the data that the value names.

use super::EpochState;
use super::union::is_attested;
use super::value::{Held, check};
use super::vote_keeper::{Counted, Opening};
use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Timer};
use crate::effect::Ignored;
use crate::order::Order;
use crate::parts::Parts;
use crate::planted::{Bug, planted};
use crate::timeouts::Wait;
use crate::{invariant, stored};
use smt_types::cut::{CutVote, Decision, Phase, PhaseCertificate, Proposal};
use smt_types::evidence::Evidence;
use smt_types::message::{Message, NodeId};
use smt_types::report::Report;
use smt_types::{Bounded, CutValue, Digest, Epoch, ReplicaIndex, Signature, View};

/// How long a proposer waits for further reports beyond the first q, in microseconds.
const REPORT_GRACE_US: u64 = 10_000;

/// How long a proposer waits for further reports when they could complete a quorum (see
/// `awaits_quorum`), in microseconds.
const QUORUM_GRACE_US: u64 = 2_000_000;

/// A replica counts as up if it has sent a report within one epoch plus this time, in microseconds.
const UP_US: u64 = 5_000_000;

/// A peer is catching up if it is behind by more than `QUORUM_GRACE_US` and this many further cuts.
/// The margin allows for early cuts, which follow each other faster than epochs do.
const LAG_CUTS_MAX: u64 = 4;

impl EpochState {
    pub(super) fn note_report(&mut self, cx: &Cx<'_>, peer: ReplicaIndex, epoch: Epoch) {
        self.reported_at.insert(peer, cx.now);
        let lag_cuts = self.current().0.saturating_sub(epoch.0);
        let lag_us = lag_cuts.saturating_sub(LAG_CUTS_MAX).saturating_mul(cx.id.params.epoch_us);
        if lag_us <= QUORUM_GRACE_US {
            self.kept_up_at.insert(peer, cx.now);
        }
    }

    /// Returns whether the proposer should wait for more reports than those in `backed`.
    ///
    /// Three outcomes need q reports that call for them: a new sequencer, a reconfiguration and a
    /// void slot. The proposer waits if its own report calls for such an outcome, and the missing
    /// reports could complete that quorum. Without this wait, Byzantine replicas could block the
    /// outcome by always being among the first q to report.
    fn awaits_quorum(&self, cx: &Cx<'_>, backed: &[&Report], order: &Order) -> bool {
        let Some(own) = self.reports.get(&cx.me().replica) else { return false };
        let committee = &cx.id.committee;
        let is_up = |replica| {
            let kept_up_at =
                self.kept_up_at.get(&replica).filter(|_| Some(replica) != self.left_out(cx.id));
            kept_up_at.is_some_and(|at| {
                cx.now.saturating_sub(*at) <= UP_US.saturating_add(cx.id.params.epoch_us)
            })
        };
        // Whether the reports that satisfy `agrees` are short of a quorum, but could still reach
        // it. No report is expected from the replica `unlikely`.
        let awaits = |agrees: &dyn Fn(&Report) -> bool, unlikely: Option<ReplicaIndex>| {
            let may_agree = |replica: &ReplicaIndex| match self.reports.get(replica) {
                Some(report) => agrees(report) && !self.unsound.contains(replica),
                None => Some(*replica) != unlikely && is_up(*replica),
            };
            backed.iter().filter(|report| agrees(report)).count() < committee.quorum()
                && committee.indices().filter(may_agree).count() >= committee.quorum()
        };
        // The sequencer may just have crashed, so wait for its report only if it complains too, or
        // if a reconfiguration is announced, which makes all reports suspect it.
        let sequencer = Some(order.log.cut().sequencer)
            .filter(|sequencer| self.announced.is_none() && !order.complains(*sequencer));
        (own.doubt && awaits(&|report| report.doubt, sequencer))
            || own.contested.iter().any(|slot| awaits(&|report| report.lists(slot), None))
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
    /// Advances the cut in progress as far as possible.
    pub(crate) fn poll_epoch(&mut self, cx: &mut Cx<'_>) {
        if self.order.log.is_forked() {
            self.epoch.stop_cuts(cx, "there are two entries at one position of the log".to_owned());
        }
        if self.epoch.decision.is_some() {
            self.try_execute(cx);
            return;
        }
        self.epoch.start_view_timeout(cx);
        self.try_propose(cx);
        self.try_prepare(cx);
    }

    /// Proposes a value if it is our turn. If the view changes carry a prepared value, the proposer
    /// must repeat that value. Otherwise it builds a new value from at least q reports.
    fn try_propose(&mut self, cx: &mut Cx<'_>) {
        let (epoch, view, me) = (self.epoch.current(), self.epoch.keeper.view(), cx.me().replica);
        let may_sign = cx.is_voting() && !self.epoch.forked;
        if !may_sign || !self.epoch.is_proposer(cx.id, view) {
            return;
        }
        let has_proposed = self.epoch.proposals.contains_key(&view);
        let has_reported = self.epoch.reports.contains_key(&me);
        let has_prepared =
            || stored::CUT_VOTES.get(cx.reader, (epoch, view, Phase::Prepare)).is_some();
        if has_proposed || !has_reported || has_prepared() {
            return;
        }
        let view_changes =
            self.epoch.keeper.changes(view, |value| self.epoch.values.contains_key(value));
        let (value, reports) = match self.epoch.keeper.opening(view, &view_changes) {
            None => return,
            Some(Opening::Bound(prepared)) => {
                let Some(value) = self.epoch.values.get(&prepared).cloned() else { return };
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
        // Sync the proposal first, so that after a restart this replica resends the same proposal
        // and never gives its stamp to another value.
        cx.write(stored::PROPOSAL.put((), &proposal));
        cx.sync();
        cx.broadcast(Message::Proposal(Box::new(proposal.clone())));
        self.epoch.values.insert(proposal.value.digest(), proposal.value.clone());
        self.epoch.proposals.insert(view, proposal);
    }

    /// Builds a new value with the reports that it merges, or returns `None` if the proposer has to
    /// wait. It uses more than q reports if it can, because each may add payments to the cut.
    fn own_value(&mut self, cx: &mut Cx<'_>) -> Option<(CutValue, Vec<Report>)> {
        let Parts { certify, epoch, channels, order, .. } = self;
        let quorum = cx.id.committee.quorum();
        if epoch.reports.len() < quorum || (epoch.propose_armed && cx.now < epoch.propose_at) {
            return None;
        }
        let held = Held { certify, order };
        // A report is *backed* if we have its batches and log entries, and accept its stamp.
        let sound =
            epoch.reports.values().filter(|report| !epoch.unsound.contains(&report.replica));
        let mut backed: Vec<&Report> = sound.filter(|report| held.backs(cx, report)).collect();
        let has_all_reports =
            backed.len().saturating_add(usize::from(epoch.left_out(cx.id).is_some()))
                >= cx.id.committee.size();
        let awaits = epoch.awaits_quorum(cx, &backed, order);
        // Wait for reported credits that this replica lacks. Fetching them takes one round trip,
        // whereas leaving them out would delay them until the next cut.
        let lacks_credits = channels.lacks_reported(cx, &backed);
        let fetching = if lacks_credits {
            cx.wait_us(Wait::Answer).saturating_add(cx.id.params.ask_us / 4)
        } else {
            0
        };
        let grace = if awaits { QUORUM_GRACE_US } else { REPORT_GRACE_US.max(fetching) };
        let is_grace_over = cx.now.saturating_sub(epoch.last_report_at) >= grace;
        let expects_more = !has_all_reports || lacks_credits;
        if backed.len() < quorum || (expects_more && !is_grace_over) {
            // Check again when the timer fires or another report arrives, rather than after every
            // payment message.
            epoch.propose_at = cx.now.saturating_add(REPORT_GRACE_US / 2);
            if !epoch.propose_armed {
                epoch.propose_armed = true;
                cx.arm(REPORT_GRACE_US / 2, Timer::Propose);
            }
            cx.ask_soon();
            return None;
        }
        let mut value = epoch.fitting_value(cx, held, channels, &mut backed)?;
        let checked = check(cx, certify, channels, &value).or_else(|_| {
            // An honest report's payments never depend on the credits of the same cut, so try
            // without credits.
            value.consumed = Bounded::default();
            check(cx, certify, channels, &value)
        });
        if let Err(error) = checked {
            // Unless the shard has forked, some report cannot be executed even by itself. Find
            // those reports and leave them out (rule "sound" in protocol.md).
            value.voids = Bounded::default();
            backed.retain(|report| {
                value.bits = Bounded::truncated(report.bits.to_vec());
                check(cx, certify, channels, &value).is_err()
            });
            if backed.is_empty() {
                epoch.note_fork(cx, &error);
                return None;
            }
            epoch.unsound.extend(backed.iter().map(|report| report.replica));
            return self.own_value(cx);
        }
        invariant!(value.is_well_formed(), "the value for epoch {} is malformed", value.epoch);
        // Stamp the value above everything that it depends on, including its reports and the
        // headers that prove its credits. `least_next_cut` keeps the shard's time advancing even
        // while it is ahead of the wall clock.
        let causes = epoch.causes(cx, held, &value).join(Stamp::new(value.lamport, value.dense));
        let causes = value
            .consumed
            .iter()
            .filter_map(|point| channels.stamp(cx, point))
            .fold(causes, Stamp::join)
            .join(cx.clocks.least_next_cut(cx.now));
        Stamp { lamport: value.lamport, dense: value.dense } =
            cx.clocks.stamp_above(cx.now, causes)?;
        Some((value, backed.into_iter().cloned().collect()))
    }

    /// Handles a proposal from a peer. Each view keeps its first justified proposal.
    pub(crate) fn on_proposal(&mut self, cx: &mut Cx<'_>, from: NodeId, proposal: Proposal) {
        if !self.epoch.is_current(cx, &mut self.fetcher, from, proposal.epoch) {
            return;
        }
        let keeper = &self.epoch.keeper;
        let is_by_proposer = proposal.replica == self.epoch.proposer(cx.id, proposal.view);
        let is_relevant_view = proposal.view >= keeper.view() && keeper.is_near(proposal.view);
        // Accept a proposal only directly from its proposer. The signature does not cover the
        // reports and view changes inside it, so a relay could remove some, and such a copy must
        // not displace the complete one.
        let is_from_signer = proposal.replica == from.replica;
        let is_own = proposal.replica == cx.me().replica;
        if !is_by_proposer || !is_relevant_view || !is_from_signer || is_own {
            cx.ignore(Ignored::OtherView);
            return;
        }
        for change in proposal.view_changes.iter() {
            self.record_view_change(change.clone());
        }
        self.follow_views(cx);
        let epoch = &mut self.epoch;
        if epoch.proposals.contains_key(&proposal.view) {
            cx.ignore(Ignored::Known);
        } else if epoch.is_justified(cx, &proposal) {
            epoch.values.insert(proposal.value.digest(), proposal.value.clone());
            epoch.proposals.insert(proposal.view, proposal);
        } else {
            cx.ignore(Ignored::Unfit);
        }
        cx.ask_soon();
        self.poll_epoch(cx);
    }

    fn try_prepare(&mut self, cx: &mut Cx<'_>) {
        let (epoch, view) = (&self.epoch, self.epoch.keeper.view());
        let is_answered = epoch.keeper.has_cast(view, Phase::Prepare) || epoch.judged == Some(view);
        if !cx.is_voting() || epoch.forked || is_answered {
            return;
        }
        let Some(proposal) = epoch.proposals.get(&view) else { return };
        // A proposal without reports repeats a prepared value. A quorum has checked that value and
        // stored its data (rule "prepared-is-proof" in protocol.md).
        let value = if proposal.reports.is_empty() {
            let lacks_data = || !proposal.value.bits.iter().all(|it| self.certify.confirms(it));
            (!(planted(Bug::CheckPreparedAgain) && lacks_data())).then(|| proposal.value.digest())
        } else {
            self.validate(cx, view)
        };
        if let Some(value) = value {
            self.cast(cx, view, Phase::Prepare, value);
        }
    }

    /// Returns the digest of the new value of `view`, if this replica has everything that the
    /// proposal names, the value follows from the reports, and the ledger can execute it.
    fn validate(&mut self, cx: &mut Cx<'_>, view: View) -> Option<Digest> {
        let Parts { certify, epoch, channels, order, .. } = self;
        let Proposal { value, reports, .. } = epoch.proposals.get(&view)?;
        // This function runs after every batch, vote and certificate. So return early and cheaply
        // if the batch that was missing last time is still missing.
        if epoch.lacking.as_ref().is_some_and(|(of, entry)| *of == view && !certify.confirms(entry))
        {
            return None;
        }
        let reports: Vec<&Report> = reports.iter().collect();
        let mut listed = reports.iter().flat_map(|report| report.bits.iter());
        if let Some(entry) = listed.find(|entry| !certify.confirms(entry)) {
            epoch.lacking = Some((view, entry.clone()));
            return None;
        }
        // Normally we accept credits only if we have a header of the sending shard that proves
        // them. But a faulty shard could give each replica a different header, so it is enough to
        // have fetched attested credits.
        let stamp = Stamp::new(value.lamport, value.dense);
        let has_credits = |point| match is_attested(cx.id, &reports, point) {
            true => channels.has_fetched(point),
            false => {
                channels.holds(point)
                    && channels.stamp(cx, point).is_none_or(|header| stamp.is_above(header))
            }
        };
        let held = Held { certify, order };
        let causes = epoch.causes(cx, held, value);
        // The value must exceed its reports' stamps. Those cover every batch that the reports list,
        // even one that the value leaves out because another batch has the same payments.
        let listed = reports.iter().map(|report| held.causes(&report.bits, value.log.end));
        let limit = Limit::Value(listed.fold(causes, Stamp::join));
        let is_ready = value.consumed.iter().all(has_credits)
            && channels.keeps_within_supply(cx, epoch.header.supply, value)
            && order.log.missing(value.log.end).is_none()
            && epoch.log_of(&order.log, &reports).is_some()
            && cx.clocks.check(cx.now, limit, stamp).is_some();
        if !is_ready {
            return None;
        }
        // The remaining checks are expensive, and waiting cannot change their result.
        epoch.judged = Some(view);
        let union = epoch.value_of(cx, certify, &order.log, &reports)?;
        let is_above = stamp.is_above(causes.join(Stamp::new(union.lamport, union.dense)));
        let (consumed, Stamp { lamport, dense }) = (value.consumed.clone(), stamp);
        if !is_above || *value != (CutValue { consumed, lamport, dense, ..union }) {
            return None;
        }
        if let Err(error) = check(cx, certify, channels, value) {
            epoch.note_fork(cx, &error);
            return None;
        }
        // Store the quorum of votes that proves the value's log entries to be the only ones at
        // their positions. A replica that holds different entries accepts ours only with that
        // proof.
        if value.log.end != order.log.cut().end {
            order.store_proof(cx);
        }
        Some(value.digest())
    }

    /// Signs, stores and broadcasts a cut vote. A replica must never cast two votes for the same
    /// (epoch, view, phase).
    fn cast(&mut self, cx: &mut Cx<'_>, view: View, phase: Phase, value: Digest) {
        let (epoch, me) = (self.epoch.current(), cx.me().replica);
        let keeper = &self.epoch.keeper;
        invariant!(view == keeper.view(), "view {view} of epoch {epoch} is not the current one");
        invariant!(
            !keeper.has_cast(view, phase)
                && stored::CUT_VOTES.get(cx.reader, (epoch, view, phase)).is_none(),
            "view {view} of epoch {epoch} gets a second vote to {phase:?}"
        );
        invariant!(
            phase == Phase::Prepare || keeper.prepared().is_some_and(|quorum| quorum.view == view),
            "no value is prepared in view {view} of epoch {epoch}"
        );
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
        cx.write(stored::CUT_VOTES.put((epoch, view, phase), &vote));
        cx.write(stored::SEEN.put(me, &vote));
        cx.sync();
        cx.broadcast(Message::CutVote(Box::new(vote.clone())));
        self.count_cut_vote(cx, vote);
    }

    pub(crate) fn on_cut_vote(&mut self, cx: &mut Cx<'_>, from: NodeId, vote: CutVote) {
        if vote.replica == cx.me().replica {
            // A peer has sent our own vote back. If the store lacks the vote and has not pruned it,
            // the store has lost data.
            cx.ignore(Ignored::Own);
            let is_missing =
                stored::CUT_VOTES.get(cx.reader, (vote.epoch, vote.view, vote.phase)).is_none();
            if is_missing && !stored::was_deleted(cx.reader, vote.epoch) {
                cx.lost_record("a cut vote");
            }
            return;
        }
        if !self.epoch.is_current(cx, &mut self.fetcher, from, vote.epoch) {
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

    /// Handles a quorum of prepare votes. Stores the value as prepared, and commits to it unless
    /// this replica has left that view.
    fn on_prepared(&mut self, cx: &mut Cx<'_>, certificate: PhaseCertificate) {
        let (epoch, view, value) = (self.epoch.current(), certificate.view, certificate.value);
        let Some(content) = self.epoch.values.get(&value) else { return };
        let prepared = self.epoch.keeper.prepare(certificate.clone());
        // Only the quorum of the highest view is stored, because our view changes must carry it.
        if prepared.is_highest {
            cx.write(stored::PREPARED.put_pair(epoch, content, &certificate));
            cx.sync();
        }
        if prepared.has_moved {
            self.epoch.begin_view(cx);
        }
        let has_committed =
            || stored::CUT_VOTES.get(cx.reader, (epoch, view, Phase::Commit)).is_some();
        if prepared.may_commit && cx.is_voting() && !has_committed() {
            self.cast(cx, view, Phase::Commit, value);
        }
    }

    /// Decides the value that a quorum has committed to. If this replica lacks that value, it only
    /// notes that the cut is decided, which makes it request the decision from its peers.
    fn on_committed(&mut self, cx: &mut Cx<'_>, commits: PhaseCertificate) {
        let Some(value) = self.epoch.values.get(&commits.value).cloned() else {
            self.epoch.note_claimed_epoch(cx, commits.epoch);
            return;
        };
        if self.epoch.decision.is_none() {
            self.decide(cx, Decision { value, commits });
        }
    }
}
