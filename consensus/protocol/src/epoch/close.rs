//! Reconfigures a running shard: new keys for a seat, new rules, new budgets, or its end
//! (protocol.md 10).
//!
//! 1. Node operators approve a [`Reconfiguration`], and their replicas list it in their reports.
//! 2. A cut with a quorum (q) of such reports announces the reconfiguration.
//! 3. The reconfiguration takes effect after the following cut.
//!
//! New keys make a new committee. The cut of step 3 is then the old committee's
//! [closing](crate::epoch) cut, and its certified header and the new keys form the hand-over. A
//! shard *ends* with such a cut too, but no committee follows.
//!
//! All replicas must switch to new rules at the same log entry, but they normally run entries ahead
//! of the cuts. So every report for the cut of step 3 suspects the sequencer (`Report::doubt`).
//! That ends the sequencer's term, and no replica runs an entry beyond that cut under the old
//! rules.

use super::EpochState;
use crate::context::{Cx, Identity, Timer};
use crate::effect::{Event, Ignored};
use crate::parts::Parts;
use crate::planted::{Bug, planted};
use crate::stored;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::crypto::Field;
use smt_types::cut::{PhaseCertificate, ViewChange};
use smt_types::header::CertifiedHeader;
use smt_types::hierarchy::round_us;
use smt_types::message::{Message, NodeId};
use smt_types::report::Report;
use smt_types::{
    Bounded, Canonical, Committee, Epoch, HandOver, Reconfiguration, ReplicaIndex, Rules,
    Succession, View,
};

/// How long before the end of a closing header's round replicas may report for the next cut, in
/// microseconds. That cut must be [stamped](crate::clocks) in a later round of the global cut (see
/// `closing_round_end`), so this limits how far its stamp is ahead of the wall clock.
const REPORT_LEAD_US: u64 = 1_000_000;

impl EpochState {
    /// Returns whether `approval` can be announced now: no other reconfiguration is in progress,
    /// and `approval` has not taken effect already.
    fn applies(&self, cx: &Cx<'_>, approval: &Reconfiguration) -> bool {
        if self.announced.is_some() {
            return false;
        }
        match approval {
            Reconfiguration::Seat(change) => cx.id.succession.after(change, self.current()).is_ok(),
            Reconfiguration::Rules(rules) => *rules > self.header.rules,
            Reconfiguration::Budgets(budgets) => budgets.follow(&cx.ledger.budgets()),
            Reconfiguration::End(_) => true,
        }
    }

    pub(super) fn approvals(&self, cx: &Cx<'_>) -> Vec<Reconfiguration> {
        let open = self.approved.iter().filter(|approval| self.applies(cx, approval));
        let mut approvals: Vec<Reconfiguration> = open.cloned().collect();
        approvals.sort_by_key(Canonical::to_bytes);
        approvals.dedup();
        approvals
    }

    /// Returns the reconfiguration that a cut of `reports` announces, which needs the approval of q
    /// reports. If several qualify, the one whose encoding sorts first is chosen, so that all
    /// replicas agree.
    pub(super) fn announcement<'a>(
        &self,
        cx: &Cx<'_>,
        reports: impl Iterator<Item = &'a Report> + Clone,
    ) -> Option<Reconfiguration> {
        let id = cx.id;
        let has_quorum = |approval: &&Reconfiguration| {
            let left_out = approval.left_out(&id.committee);
            let approves = |report: &&Report| {
                Some(report.replica) != left_out && report.approvals.contains(approval)
            };
            reports.clone().filter(approves).count() >= id.committee.quorum()
        };
        let named = reports.clone().flat_map(|report| report.approvals.iter());
        let passed = named.filter(has_quorum).filter(|approval| self.applies(cx, approval));
        passed.min_by_key(|approval| approval.to_bytes()).cloned()
    }

    /// Returns the seat that is being replaced, from the announcement until the next committee
    /// takes over.
    pub(super) fn replaced(&self) -> Option<ReplicaIndex> {
        self.announced.as_ref()?.seat()
    }

    pub(super) fn closes(&self) -> bool {
        self.announced.as_ref().is_some_and(Reconfiguration::closes)
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.header.is_end() && !self.open_headers.contains_key(&self.decided)
    }

    /// Returns the *left-out* seat, whose signatures do not count in this epoch. Only a triad has
    /// one: the seat that is being replaced. If it counted, a thief of that seat's key could form a
    /// quorum with a replica that has been offline (rule "left-out" in protocol.md).
    pub(super) fn left_out(&self, id: &Identity) -> Option<ReplicaIndex> {
        if planted(Bug::LeaveOutOfNine) {
            self.replaced()
        } else {
            self.announced.as_ref()?.left_out(&id.committee)
        }
    }

    /// Returns whether this replica's committee has made its last cut.
    pub(crate) fn is_closed(&self, id: &Identity) -> bool {
        self.header.next != id.committee.element()
    }

    /// Returns the proposer of `view`. If that would be the seat that is being replaced, the next
    /// view's proposer stands in.
    pub(super) fn proposer(&self, id: &Identity, view: View) -> ReplicaIndex {
        let usual = id.committee.proposer(self.current(), view);
        let next = || id.committee.proposer(self.current(), View(view.0.saturating_add(1)));
        if Some(usual) == self.replaced() { next() } else { usual }
    }

    /// Returns whether a report may be part of this epoch's cut. It must list no more payments of a
    /// gateway than a window holds. After an announcement, every report must suspect the sequencer,
    /// so that no log entry beyond that cut can become final.
    pub(super) fn admits(&self, id: &Identity, report: &Report) -> bool {
        let fits_log = report.doubt || self.announced.is_none();
        let fits_window =
            report.bits.chunk_by(|one, next| one.gateway == next.gateway).all(|batches| {
                batches.iter().map(|entry| entry.bits.ones() as usize).sum::<usize>()
                    <= id.gateway_payments_max()
            });
        fits_log
            && fits_window
            && (Some(report.replica) != self.left_out(id) || planted(Bug::JoinForgetfulReport))
    }

    /// Returns whether a message relies on a vote or a view change that the left-out seat has
    /// signed for this epoch.
    pub(crate) fn relies_on_left_out(&self, id: &Identity, message: &Message) -> bool {
        let (Some(seat), epoch) = (self.left_out(id), self.current()) else { return false };
        let in_quorum =
            |quorum: &PhaseCertificate| quorum.votes.iter().any(|(voter, _)| *voter == seat);
        let in_change = |change: &ViewChange| {
            change.replica == seat || change.prepared.as_ref().is_some_and(in_quorum)
        };
        match message {
            Message::CutVote(vote) => vote.epoch == epoch && vote.replica == seat,
            Message::ViewChange(change, _) => change.epoch == epoch && in_change(change),
            Message::Proposal(proposal) => {
                proposal.epoch == epoch && proposal.view_changes.iter().any(in_change)
            }
            Message::Decision(decision) => {
                decision.value.epoch == epoch && in_quorum(&decision.commits)
            }
            _ => false,
        }
    }

    pub(super) fn unknown_rules(&self) -> Option<Rules> {
        match self.announced {
            Some(Reconfiguration::Rules(rules)) if rules > Rules::NEWEST => Some(rules),
            _ => None,
        }
    }

    /// Updates what this replica may still sign during a reconfiguration, and stops voting if this
    /// release lacks the announced rules. Call it at startup, after signing a report, and after
    /// executing a cut.
    pub(super) fn limit_signing(&self, cx: &mut Cx<'_>) {
        let me = cx.me().replica;
        cx.right.is_left_out = self.left_out(cx.id) == Some(me);
        cx.right.is_closing =
            self.is_closed(cx.id) || (self.closes() && self.reports.contains_key(&me));
        if let Some(rules) = self.unknown_rules() {
            let (release, newest) = (env!("CARGO_PKG_VERSION"), Rules::NEWEST);
            cx.step_back(format!(
                "the shard moves to rules {rules}, and release {release} knows rules up to \
                 {newest}: install a release that knows rules {rules}"
            ));
        }
    }

    pub(super) fn successor(&self, id: &Identity, closing: Epoch) -> Option<Committee> {
        let Some(Reconfiguration::Seat(change)) = &self.announced else { return None };
        id.succession.after(change, closing.next()?).ok()
    }

    pub(super) fn next_signer(&self, id: &Identity, epoch: Epoch) -> Field {
        match self.announced {
            Some(Reconfiguration::End(_)) => Field::ZERO,
            _ => self.successor(id, epoch).map_or(self.header.next, |next| next.element()),
        }
    }

    /// Returns the end of the global cut's round that contains the newest header's stamp, in
    /// microseconds. Returns `None` unless that header is a closing header.
    ///
    /// A global cut contains only each shard's newest header of the round. Proofs need the closing
    /// header to follow the change of committee, so the next header must be stamped after this
    /// time.
    pub(super) fn closing_round_end(&self, id: &Identity) -> Option<u64> {
        let round = round_us(id.params.epoch_us);
        let is_closing = self.header.is_closing() && !planted(Bug::SkipClosingHeader);
        is_closing.then(|| self.header.dense.time_us.div_ceil(round).saturating_mul(round))
    }

    /// Returns whether this replica may sign its first report of this epoch now.
    pub(super) fn may_report(&self, cx: &Cx<'_>) -> bool {
        // The cut after a closing header must be stamped in the next round of the global cut. Wait
        // until that round is near, or the stamp would be far ahead of the wall clock. Do not wait
        // if the wall clock has been set back, because waiting does not help then.
        let is_set_back = self.header.dense.time_us > cx.now.saturating_add(2 * MAX_DRIFT_US);
        let is_due = is_set_back
            || self
                .closing_round_end(cx.id)
                .is_none_or(|end| end <= cx.now.saturating_add(REPORT_LEAD_US));
        cx.is_voting()
            && !self.forked
            && !self.is_closed(cx.id)
            && !self.reports.contains_key(&cx.me().replica)
            && is_due
    }
}

impl Parts {
    pub(crate) fn on_hand_over(&mut self, cx: &mut Cx<'_>, from: NodeId, hand_over: HandOver) {
        let (me, shard, epoch) = (cx.me(), hand_over.header.shard, hand_over.header.epoch);
        if stored::HAND_OVERS.has(cx.reader, (shard, epoch)) {
            cx.ignore(Ignored::Known);
            return;
        }
        if shard == me.shard {
            // The hand-over proves that the cuts up to `epoch` are decided.
            self.epoch.newest_certified = self.epoch.newest_certified.max(epoch);
            self.epoch.note_claimed_epoch(cx, epoch);
            // Arm a timer only to trigger another `Replica::step`. That step can read the hand-over
            // from the store, and switch to the next committee.
            cx.arm(1, Timer::Certify(epoch));
            let seat = hand_over.members.get(usize::from(me.replica.0));
            if epoch > self.epoch.decided
                && seat.is_some_and(|keys| keys.ed25519 != cx.id.signer.key())
            {
                cx.step_back(replaced_with(epoch));
            }
        } else if cx.id.network.level > cx.id.network.routes.district_levels && !from.is_follower()
        {
            // In a large network, not all shards are adjacent to the shard that handed over, so
            // pass the hand-over on. A hand-over whose sender has a follower's id is not passed on.
            // It was fetched on request, so the other shards have it already.
            send_hand_over(cx, &hand_over);
        } else if from.shard != me.shard {
            // Each replica of the other shard sends the hand-over to its partner in our committee,
            // but the replaced seat sends nothing. Broadcast the hand-over, so that this seat's
            // partner gets it too.
            cx.broadcast(Message::HandOver(Box::new(hand_over.clone())));
        }
        store_hand_over(cx, hand_over);
    }

    /// Sends the hand-over out after our committee's last cut, and returns the shard's committees
    /// including the next one. Returns `None` if the hand-over is not available yet.
    pub(crate) fn hand_over(&mut self, cx: &mut Cx<'_>) -> Option<Succession> {
        let (here, closing) = (cx.me().shard, self.epoch.decided);
        let mut hand_overs = stored::hand_overs(cx.reader, here);
        hand_overs.retain(|hand_over| hand_over.header.epoch <= closing);
        let certified = stored::HEADERS.get(cx.reader, (here, closing));
        match (hand_overs.last().filter(|last| last.header.epoch == closing), certified) {
            // The hand-over arrived first, and its signatures certify our closing header.
            (Some(HandOver { header, signatures, .. }), None) => {
                let changes = stored::OWN_HEADERS.get(cx.reader, closing)?.changes;
                let certified = CertifiedHeader {
                    header: header.clone(),
                    changes,
                    signatures: signatures.clone(),
                };
                self.header_is_certified(cx, certified);
            }
            (None, Some(CertifiedHeader { header, signatures, .. })) => {
                // A replica that has fetched this state from peers does not know the new keys, and
                // requests the hand-over instead.
                if let Some(next) = self.epoch.successor(cx.id, closing) {
                    let members = Bounded::truncated(next.members().to_vec());
                    let hand_over = HandOver { header, signatures, members };
                    store_hand_over(cx, hand_over.clone());
                    hand_overs.push(hand_over);
                }
            }
            _ => {}
        }
        let succession = Succession::restore(cx.id.succession.at(Epoch(0)).clone(), hand_overs);
        if succession.newest().since() <= cx.id.committee.since() {
            return None;
        }
        send_hand_over(cx, succession.hand_overs().next_back()?);
        Some(succession)
    }

    /// Resets the state for the committee that has just taken over. The old committee's votes and
    /// locks no longer count, but waiting payments and operations are kept.
    pub(crate) fn open_committee(&mut self, cx: &mut Cx<'_>) {
        cx.ledger.drop_live();
        cx.restore_misbehaviour();
        self.epoch.begin_committee(cx);
        self.certify.begin_committee(cx, self.epoch.current());
        self.order.begin_committee(cx);
        self.fetcher = Default::default();
        cx.ask_within(0);
    }
}

pub(crate) fn replaced_with(closing: Epoch) -> String {
    format!("its key was replaced after epoch {closing}; it follows the shard")
}

fn store_hand_over(cx: &mut Cx<'_>, hand_over: HandOver) {
    cx.write(stored::put_hand_over(&hand_over));
    cx.sync();
    cx.event(Event::HandOver(Box::new(hand_over)));
}

fn send_hand_over(cx: &mut Cx<'_>, hand_over: &HandOver) {
    let (id, message) = (cx.id, Message::HandOver(Box::new(hand_over.clone())));
    if id.node.is_follower() {
        return;
    }
    for committee in
        id.network.routes.adjacent(id.node.shard).filter_map(|shard| id.network.committee(shard))
    {
        cx.send(id.counterpart(committee), message.clone());
    }
    cx.broadcast(message);
}
