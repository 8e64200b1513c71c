//! The epoch cut: once per epoch, the replicas agree on the set of payments in the shard's state,
//! without holding up payments (protocol.md 4).
//!
//! A cut takes four steps:
//!
//! 1. Each replica signs a [`Report`] of what it has applied.
//! 2. The proposer of the current [`View`] merges a quorum (q) of reports into a [`CutValue`].
//! 3. Two rounds of votes, prepare and commit, turn that value into a [`Decision`].
//! 4. Each replica executes the decision and signs the resulting snapshot header.
//!
//! The *cut in progress* is the cut after the newest executed cut. Reports and values name batches,
//! credits and log entries by their digests, so a replica may have to fetch that data.
//!
//! A cut can announce a [`Reconfiguration`], which takes effect after the following cut. With new
//! keys, that following cut is the committee's last, its closing cut.

pub(crate) mod agree;
pub(crate) mod close;
pub(crate) mod execute;
pub(crate) mod header;
pub(crate) mod report;
pub mod union;
pub(crate) mod unlock;
pub(crate) mod value;
pub(crate) mod views;
pub mod vote_keeper;

use crate::certify::Certify;
use crate::channels::{Named, is_source};
use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Identity, Timer};
use crate::effect::{Event, Ignored};
use crate::fetch::{Fetcher, Missing};
use crate::index::CutContents;
use crate::planted::{Bug, planted};
use crate::ports::CutError;
use crate::stored;
use crate::timeouts::Wait;
use smt_types::cut::{CutVote, Decision, Phase, Proposal};
use smt_types::evidence::SignedHeader;
use smt_types::header::ChannelChanges;
use smt_types::hierarchy::is_ahead;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::report::{BatchBits, Report};
use smt_types::{
    CutValue, Digest, Epoch, Excerpt, LogPoint, PaymentId, Reconfiguration, ReplicaIndex,
    SnapshotHeader, View,
};
use std::collections::{BTreeMap, BTreeSet};
use vote_keeper::VoteKeeper;

/// The maximum number of headers of ours without a quorum that are kept and retransmitted. A shard
/// that is further behind has lost its quorum anyway.
const OPEN_HEADERS_MAX: usize = 256;

#[derive(Clone, Copy, Debug, Default)]
struct ViewTimer {
    /// When a quorum reached the view. The timeout starts then, because no proposal was possible
    /// before.
    quorum_at: Option<u64>,
    sent_at: u64,
    /// When [`Timer::View`] is due. A view timer that fires earlier is stale.
    due: u64,
}

/// A header that this replica has computed, and that lacks a quorum of signatures so far.
#[derive(Clone, Debug)]
pub(crate) struct OpenHeader {
    pub(crate) header: SnapshotHeader,
    pub(crate) changes: ChannelChanges,
    /// The header with our signature, or `None` if this replica was not allowed to sign.
    pub(crate) signed: Option<SignedHeader>,
    /// The payments of the header's cut, each with its batch's digest and its index in that batch.
    pub(crate) joined: Vec<(PaymentId, (Digest, u16))>,
    /// When the header's cut was executed. Signatures are not requested right after that, because
    /// they are probably in flight.
    pub(crate) since: u64,
}

impl From<stored::StoredHeader> for OpenHeader {
    fn from(stored: stored::StoredHeader) -> Self {
        OpenHeader {
            header: stored.header,
            changes: stored.changes,
            signed: stored.signed,
            joined: Vec::new(),
            since: 0,
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct EpochState {
    /// The epoch of the newest executed cut.
    pub(crate) decided: Epoch,
    /// The digest of its value.
    pub(crate) base: Digest,
    pub(crate) header: SnapshotHeader,
    /// When this replica last signed its first report of an epoch, or when it started.
    pub(crate) last_report_at: u64,
    /// Rate-limits *early cuts*, which start before their epoch is due in order to replace the
    /// sequencer. Each early cut adds to a leaky bucket, and this is when that bucket is empty
    /// again.
    early_cuts_drained_at: u64,
    view_timer: ViewTimer,
    pub(crate) keeper: VoteKeeper,
    pub(crate) reports: BTreeMap<ReplicaIndex, Report>,
    /// The reports for the cut after the one in progress, from replicas that are ahead of us.
    pub(crate) early: BTreeMap<ReplicaIndex, Report>,
    /// The proposal of each view, which has not necessarily been validated.
    pub(crate) proposals: BTreeMap<View, Proposal>,
    pub(crate) values: BTreeMap<Digest, CutValue>,
    /// A decided value that is not executed yet.
    pub(crate) decision: Option<Decision>,
    /// The payments and credits of the decided cut, while the ledger is executing that cut. This is
    /// `None` while a decided cut still waits for missing data.
    executing: Option<CutContents>,
    /// The newest epoch that a peer claims to be decided. It is beyond the cut in progress only if
    /// a certified header proves that.
    pub(crate) claimed: Epoch,
    pub(crate) newest_certified: Epoch,
    pub(crate) propose_armed: bool,
    /// The time before which the proposer does not check the reports again, unless a new one
    /// arrives.
    pub(crate) propose_at: u64,
    /// The first batch in a view's proposal that this replica lacked when it last checked.
    pub(crate) lacking: Option<(View, BatchBits)>,
    /// The replicas whose reports are not *sound*: the ledger cannot execute their payments. Their
    /// lists cannot change in this epoch.
    unsound: BTreeSet<ReplicaIndex>,
    /// The last view whose value has been checked in full, so that a wrong one is not checked
    /// again.
    judged: Option<View>,
    pub(crate) open_headers: BTreeMap<Epoch, OpenHeader>,
    pub(crate) header_signatures: BTreeMap<Epoch, BTreeMap<ReplicaIndex, SignedHeader>>,
    pub(crate) unpublished: BTreeSet<Epoch>,
    pub(crate) approved: Vec<Reconfiguration>,
    /// The epoch and the approvals of each member's newest report.
    pub(crate) reported: BTreeMap<ReplicaIndex, (Epoch, Vec<Reconfiguration>)>,
    /// When each member, including this replica, last sent a report, even one that was too late for
    /// its cut. Members retransmit their reports until the cut is decided, so this tells which of
    /// them are still signing, even in a shard without a quorum.
    pub(crate) reported_at: BTreeMap<ReplicaIndex, u64>,
    /// When each peer last sent a report for a recent cut. A proposer waits only for these peers,
    /// because one that is replaying an outage cannot report for the current cut in time.
    kept_up_at: BTreeMap<ReplicaIndex, u64>,
    pub(crate) announced: Option<Reconfiguration>,
    pub(crate) forked: bool,
    /// Whether this replica's state differs from the one that a quorum has agreed on. If so, it
    /// signs no more headers.
    pub(crate) diverged: bool,
}

impl EpochState {
    pub(crate) fn genesis(header: SnapshotHeader, keeper: VoteKeeper, now: u64) -> EpochState {
        EpochState {
            decided: Epoch(0),
            base: Digest::ZERO,
            header,
            last_report_at: now,
            early_cuts_drained_at: 0,
            view_timer: ViewTimer::default(),
            keeper,
            reports: BTreeMap::new(),
            early: BTreeMap::new(),
            proposals: BTreeMap::new(),
            values: BTreeMap::new(),
            decision: None,
            executing: None,
            claimed: Epoch(0),
            newest_certified: Epoch(0),
            propose_armed: false,
            propose_at: 0,
            lacking: None,
            unsound: BTreeSet::new(),
            judged: None,
            open_headers: BTreeMap::new(),
            header_signatures: BTreeMap::new(),
            unpublished: BTreeSet::new(),
            approved: Vec::new(),
            reported: BTreeMap::new(),
            reported_at: BTreeMap::new(),
            kept_up_at: BTreeMap::new(),
            announced: None,
            forked: false,
            diverged: false,
        }
    }

    pub(crate) fn current(&self) -> Epoch {
        Epoch(self.decided.0.saturating_add(1))
    }

    fn open_epoch(&self, me: ReplicaIndex) -> Epoch {
        let is_closed = self.reports.contains_key(&me) && !planted(Bug::KeepEpochOpen);
        Epoch(self.current().0.saturating_add(u64::from(is_closed)))
    }

    fn begin_next(&mut self, id: &Identity) {
        self.keeper.clear();
        self.view_timer = ViewTimer::default();
        let mut reports = std::mem::take(&mut self.early);
        // Drop the reports that cannot be part of this cut, because they would invalidate our
        // proposal.
        reports.retain(|_, report| {
            report.base == self.base && self.admits(id, report) && !self.is_closed(id)
        });
        self.reports = BTreeMap::new();
        reports.into_values().for_each(|report| self.record_report(report));
        self.proposals.clear();
        self.values.clear();
        self.decision = None;
        self.propose_at = 0;
        self.lacking = None;
        self.unsound.clear();
        self.judged = None;
    }

    fn begin_committee(&mut self, cx: &mut Cx<'_>) {
        self.keeper = VoteKeeper::new(&cx.id.committee, cx.me().replica);
        self.early.clear();
        self.reported.clear();
        self.reported_at.clear();
        self.kept_up_at.clear();
        // Reload the announcement rather than clearing it. If this replica has fetched its state
        // from peers, its newest cut may be later than the closing cut, and may have announced
        // another reconfiguration.
        self.announced =
            stored::decision(cx.reader, self.decided).and_then(|decision| decision.value.announced);
        self.limit_signing(cx);
    }

    fn record_report(&mut self, report: Report) {
        self.reported.insert(report.replica, (report.epoch, report.approvals.to_vec()));
        self.reports.insert(report.replica, report);
    }

    fn stamp(&self) -> Stamp {
        Stamp::new(self.header.lamport, self.header.dense)
    }

    pub(crate) fn newest_vote(
        &self,
        id: &Identity,
        replica: ReplicaIndex,
        phase: Phase,
    ) -> Option<CutVote> {
        let (view, value, signature) = self.keeper.newest_vote(replica, phase)?;
        let (committee, epoch) = (id.committee.digest(), self.current());
        Some(CutVote { committee, epoch, view, phase, value, replica, signature })
    }

    pub(crate) fn newest_report(&self, replica: ReplicaIndex) -> Option<Report> {
        self.early.get(&replica).or_else(|| self.reports.get(&replica)).cloned()
    }

    /// Returns whether a record of `epoch` belongs to the cut in progress. If the record is older,
    /// this sends the decision to its sender. If it is newer, this replica requests the decisions
    /// that it has missed.
    fn is_current(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        from: NodeId,
        epoch: Epoch,
    ) -> bool {
        if epoch < self.current() {
            cx.ignore(Ignored::Decided);
            send_decision(cx, fetcher, from, epoch);
        } else if epoch > self.current() {
            cx.ignore(Ignored::Early);
            self.note_claimed_epoch(cx, Epoch(epoch.0.saturating_sub(1)));
        } else if self.is_closed(cx.id) {
            cx.ignore(Ignored::OtherCommittee);
        }
        epoch == self.current() && !self.is_closed(cx.id)
    }

    /// Records a peer's claim that the cuts up to `decided` are decided. Unless a certified header
    /// proves more, the claim only makes us request the cut in progress, so a lie has no lasting
    /// effect. If we really are further behind, the answer includes such a header.
    pub(crate) fn note_claimed_epoch(&mut self, cx: &mut Cx<'_>, decided: Epoch) {
        let decided = decided.min(self.current().max(self.newest_certified));
        if decided > self.claimed {
            self.claimed = decided;
            cx.ask_soon();
        }
    }

    fn is_proposer(&self, id: &Identity, view: View) -> bool {
        self.proposer(id, view) == id.node.replica
    }

    /// Returns the value and the reports that the cut in progress depends on.
    fn in_progress(&self, id: &Identity) -> (Option<&CutValue>, Vec<&Report>) {
        let view = self.keeper.view();
        if let Some(decision) = &self.decision {
            (Some(&decision.value), Vec::new())
        } else if let Some(proposal) = self.proposals.get(&view) {
            (Some(&proposal.value), proposal.reports.iter().collect())
        } else {
            let proposes = self.is_proposer(id, view);
            (None, self.reports.values().filter(|_| proposes).collect())
        }
    }

    /// Returns the proposer of the current view's proposal, while the cut is undecided. The
    /// proposer has everything that its value names, so missing data is requested from it first, no
    /// matter who reported it.
    pub(crate) fn supplier(&self) -> Option<ReplicaIndex> {
        self.proposals
            .get(&self.keeper.view())
            .filter(|_| self.decision.is_none())
            .map(|proposal| proposal.replica)
    }

    pub(crate) fn waits_for_log(&self) -> bool {
        self.decision.is_some() || !self.reports.is_empty()
    }

    pub(crate) fn named_entries(&self, cx: &Cx<'_>) -> impl Iterator<Item = LogPoint> + use<> {
        let (value, reports) = self.in_progress(cx.id);
        let value = value.map(|value| value.log.end);
        let all: Vec<LogPoint> =
            value.into_iter().chain(reports.iter().map(|report| report.log)).collect();
        all.into_iter()
    }

    pub(crate) fn wanted_entries(&self, cx: &Cx<'_>) -> Wanted {
        let last = self.named_entries(cx).map(|point| point.position).max().unwrap_or(0);
        let has_tried_all =
            usize::try_from(self.keeper.view().0).is_ok_and(|view| view >= cx.id.committee.size());
        Wanted { last, at_any_time: has_tried_all && cx.id.is_pair_enough() }
    }

    /// Returns the lists of payments that this replica needs for the cut in progress, each with the
    /// replica that must be able to supply it. A decided value comes with `None`, because any
    /// replica may have it.
    ///
    /// Lists of earlier views are included, so that fetching goes on when a view times out.
    fn lists(&self, id: &Identity) -> Vec<(Option<ReplicaIndex>, &[BatchBits])> {
        if let Some(decision) = &self.decision {
            return vec![(None, &decision.value.bits)];
        }
        let mut lists = Vec::new();
        for view in (0..=self.keeper.view().0).rev().take(id.committee.size()).map(View) {
            if self.is_proposer(id, view) {
                lists.extend(
                    self.reports.values().map(|report| (Some(report.replica), &*report.bits)),
                );
            } else if let Some(Proposal { replica, reports, .. }) = self.proposals.get(&view) {
                lists.extend(reports.iter().map(|report| (Some(*replica), &*report.bits)));
            }
        }
        lists
    }

    /// Returns the suppliers of those `lists` that name exactly the payments of `excerpt`.
    pub(crate) fn named_by(&self, id: &Identity, excerpt: &Excerpt) -> Vec<Option<ReplicaIndex>> {
        let Excerpt { header, bits, .. } = excerpt;
        let (gateway, number) = (header.gateway, header.number);
        let entry = BatchBits { gateway, number, header: header.digest(), bits: bits.clone() };
        let lists = self.lists(id).into_iter();
        lists.filter(|(_, list)| list.binary_search(&entry).is_ok()).map(|(by, _)| by).collect()
    }

    /// Returns the incoming credits that the cut in progress names. They come from the cut's value
    /// or, for a proposer that has no value yet, from the reports. Credits that the cut is not
    /// allowed to consume are left out.
    pub(crate) fn named_sources(&self, cx: &Cx<'_>) -> Vec<Named> {
        let (value, reports) = self.in_progress(cx.id);
        let mut named = Vec::new();
        for point in value.iter().flat_map(|value| value.consumed.iter()) {
            // Credits are *vouched* for if an honest replica is known to have verified them. We can
            // then accept them without a header of the shard that sent them.
            let is_vouched = self.decision.is_some() || union::is_attested(cx.id, &reports, point);
            named.push(Named { point: *point, by: None, is_vouched });
        }
        for report in reports.iter().filter(|_| value.is_none()) {
            named.extend(report.sources.iter().map(|point| Named {
                point: *point,
                by: Some(report.replica),
                is_vouched: false,
            }));
        }
        named.retain(|named| is_source(cx, &named.point));
        named
    }

    /// Appends to `missing` what this replica must fetch to advance the cut: decisions, payments
    /// with their votes, and signatures for its own headers.
    pub(crate) fn missing(&self, cx: &Cx<'_>, certify: &Certify, missing: &mut Vec<Missing>) {
        if self.decision.is_none() && self.claimed > self.decided && !self.is_closed(cx.id) {
            missing.push((Ask::Cut(self.current()), None));
        }
        for (by, list) in self.lists(cx.id) {
            let is_here = if by.is_some() { Certify::confirms } else { Certify::has };
            let lacking = list.iter().filter(|entry| !is_here(certify, entry));
            missing
                .extend(lacking.map(|entry| (Ask::Excerpt(entry.header, entry.bits.clone()), by)));
        }
        // The oldest header may never get its quorum, and state sync needs the newest.
        let ends = [self.open_headers.first_key_value(), self.open_headers.last_key_value()];
        for (epoch, open) in ends.into_iter().flatten() {
            if cx.now >= open.since.saturating_add(cx.wait_us(Wait::Signatures)) {
                missing.push((Ask::Headers(*epoch), None));
            }
        }
        // After our committee's last cut, we need the hand-over to continue with the next one.
        if self.is_closed(cx.id) && !self.header.is_end() {
            missing.push((cx.id.ask_hand_overs(), None));
        }
    }

    /// Stops the cuts if `error` is two payments at one slot, which proves a fork.
    fn note_fork(&mut self, cx: &mut Cx<'_>, error: &CutError) {
        if matches!(error, CutError::TwoAtSlot { .. }) {
            self.stop_cuts(cx, error.to_string());
        }
    }

    fn stop_cuts(&mut self, cx: &mut Cx<'_>, reason: String) {
        if !self.forked {
            self.forked = true;
            cx.event(Event::Forked(reason));
        }
    }

    /// Stops voting for good, because a quorum has agreed on something that contradicts this
    /// replica's state.
    fn diverge(&mut self, cx: &mut Cx<'_>, reason: &str) {
        self.diverged = true;
        cx.stop_voting(reason.to_owned());
    }

    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>, certify: &mut Certify) {
        let me = cx.me().replica;
        let decided = cx.ledger.epoch();
        if decided > Epoch(0)
            && let (Some(decision), Some(stored)) =
                (stored::decision(cx.reader, decided), stored::OWN_HEADERS.get(cx.reader, decided))
        {
            self.decided = decided;
            self.base = decision.value.digest();
            cx.clocks.execute(cx.now, &decision);
            self.header = stored.header.clone();
            // Normally the pending announcement is that of the newest cut. But if the newest cut
            // closed our committee, the previous cut's announcement still applies until the next
            // committee takes over.
            let is_closing = self.header.is_closing() && self.header.is_of(&cx.id.committee);
            let announcing = if is_closing {
                stored::decision(cx.reader, Epoch(decided.0.saturating_sub(1)))
            } else {
                Some(decision)
            };
            self.announced = announcing.and_then(|decision| decision.value.announced);
        }
        // Find out whether this replica is behind. It ignores messages of a later committee, so it
        // would not learn that from its peers. But a stored hand-over proves that the cuts up to
        // its epoch are decided.
        self.claimed = stored::hand_overs(cx.reader, cx.me().shard)
            .pop()
            .map_or(Epoch(0), |last| last.header.epoch);
        // Reload our recent headers that are not stored as certified. The last crash may have lost
        // the quorum's signatures for any of them.
        let oldest = decided.0.saturating_sub(OPEN_HEADERS_MAX as u64).saturating_add(1).max(1);
        for epoch in (oldest..=decided.0).map(Epoch) {
            if stored::HEADERS.get(cx.reader, (cx.me().shard, epoch)).is_some() {
                self.newest_certified = epoch;
            } else if let Some(stored) = stored::OWN_HEADERS.get(cx.reader, epoch) {
                self.open_headers.insert(epoch, OpenHeader::from(stored));
            }
        }
        let current = self.current();
        if let Some(report) = stored::reports(cx.reader, current).pop() {
            self.record_report(report);
        }
        self.limit_signing(cx);
        certify.open_epoch = self.open_epoch(me);
        let changes = stored::VIEW_CHANGES.scan(cx.reader).under(current).values().collect();
        let votes = stored::CUT_VOTES.scan(cx.reader).under(current).values().collect();
        let prepared = stored::PREPARED.get(cx.reader, current).map(|(value, certificate)| {
            self.values.insert(certificate.value, value);
            certificate
        });
        self.keeper.restore(changes, votes, prepared);
        // Reload our own newest proposal, so that we neither reuse its stamp nor propose another
        // value in its view. The clocks advance to that stamp, unless it is so far ahead
        // (`Limit::Own`) that our wall clock must have been wrong.
        if let Some(proposal) = stored::PROPOSAL.get(cx.reader, ()) {
            cx.clocks.merge_within(
                cx.now,
                Limit::Own,
                Stamp::new(proposal.value.lamport, proposal.value.dense),
            );
            if proposal.epoch == current {
                self.values.insert(proposal.value.digest(), proposal.value.clone());
                self.proposals.insert(proposal.view, proposal);
            }
        }
        if self.reports.contains_key(&me) {
            self.begin_view(cx);
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Wanted {
    /// The highest position that the cut names.
    pub(crate) last: u64,
    /// Whether to accept the entries however far in the future their stamps are.
    ///
    /// This is a last resort in a triad. A sequencer with a wrong clock may have made entries that
    /// we refuse, but that became final at the third replica. The sequencer's report names those
    /// entries. If the third replica is down, no cut is possible without that report. So once each
    /// replica has had a view as the proposer without success, we accept the entries.
    pub(crate) at_any_time: bool,
}

/// The longest epoch while the shard's time is ahead of the wall clock, in microseconds.
const AHEAD_EPOCH_US: u64 = 1_000_000;

/// Arms the timer for the next epoch. Epochs start at multiples of their length on the wall clock,
/// so all replicas start them together. The clock only paces the epochs, whose numbers are always
/// consecutive.
pub(crate) fn schedule(cx: &mut Cx<'_>) {
    // The [shard's time](crate::clocks) may be ahead of the wall clock. It then advances only with
    // cuts, so the objects' budget is refilled only once per epoch. The budget holds at most one
    // second's worth, so with longer epochs objects would get less than their rate.
    let longest = if is_ahead(cx.clocks.cut_us(), cx.now) { AHEAD_EPOCH_US } else { u64::MAX };
    let length = cx.id.params.epoch_us.clamp(1, longest);
    let next = cx.now.checked_div(length).unwrap_or(0).saturating_add(1).saturating_mul(length);
    cx.arm(next.saturating_sub(cx.now), Timer::Epoch);
}

/// Sends the decision of `epoch` to a peer that is behind, if the store has it. It is charged to
/// the peer's rate limit for answers, because a short vote can trigger a long decision.
fn send_decision(cx: &mut Cx<'_>, fetcher: &mut Fetcher, to: NodeId, epoch: Epoch) {
    if fetcher.may_answer(cx.now, to)
        && let Some(decision) = stored::decision(cx.reader, epoch)
    {
        fetcher.charge(cx.now, to, &decision);
        cx.send(to, Message::Decision(Box::new(decision)));
    }
}
