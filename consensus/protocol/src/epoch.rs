//! The epoch cut: which payments are in, agreed on once per epoch, off the payment path
//! (protocol.md 4).
//!
//! | file | holds |
//! | --- | --- |
//! | [`report`] | what each replica has applied |
//! | [`union`], [`value`] | the value that reports give, and whether a proposed one is valid |
//! | [`vote_keeper`] | votes and views |
//! | [`agree`] | proposals and the two phases |
//! | [`views`] | when a view has taken too long, and view changes |
//! | [`unlock`] | contested slots |
//! | [`execute`] | a decided cut moves the ledger |
//! | [`header`] | the snapshot header that follows from it |
//! | [`close`] | new keys for a seat, new rules |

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

use crate::certify::{Certify, Need};
use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Identity, Timer};
use crate::effect::{Event, Ignored};
use crate::fetch::Missing;
use crate::index::Owed;
use crate::links::{Named, is_source};
use crate::planted::{Bug, planted};
use crate::ports::CutError;
use crate::stored;
use crate::timeouts::Wait;
use smt_types::cut::{CutVote, Decision, Phase, Proposal};
use smt_types::evidence::SignedHeader;
use smt_types::header::LinkChanges;
use smt_types::hierarchy::is_ahead;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::report::{BatchBits, Report};
use smt_types::{
    BatchNumber, CutValue, Digest, Epoch, LogPoint, PaymentId, Reconfiguration, ReplicaIndex,
    SnapshotHeader, View,
};
use std::collections::{BTreeMap, BTreeSet};
use vote_keeper::VoteKeeper;

/// Own headers without a quorum that are kept and repeated. A shard that far behind has lost its
/// quorum anyway.
const OPEN_HEADERS_MAX: usize = 256;

/// The times of the current view.
#[derive(Clone, Copy, Debug, Default)]
struct ViewTimer {
    /// Since when a quorum has been in the view. Until then nobody could have proposed.
    quorum_at: Option<u64>,
    /// When this replica last sent its messages for the view.
    sent_at: u64,
    /// When [`Timer::View`] is due. Earlier ones are stale.
    due: u64,
}

/// A header of ours that has no quorum yet.
#[derive(Clone, Debug)]
pub(crate) struct OpenHeader {
    pub(crate) header: SnapshotHeader,
    pub(crate) changes: LinkChanges,
    pub(crate) signed: Option<SignedHeader>,
    /// Payments of its cut, reported as snapshotted when it is certified.
    pub(crate) joined: Vec<(PaymentId, (Digest, u16))>,
    /// When its cut was executed: at first signatures are on their way.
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

/// All state of the epoch cut.
#[derive(Clone, Debug)]
pub(crate) struct EpochState {
    /// The newest cut executed.
    pub(crate) decided: Epoch,
    /// Digest of its value.
    pub(crate) base: Digest,
    /// Its header.
    pub(crate) header: SnapshotHeader,
    /// When the last first report was signed, or the replica started.
    pub(crate) last_report_at: u64,
    /// When the early cuts so far no longer count against further ones.
    early_cuts_paid_at: u64,
    view_timer: ViewTimer,
    /// Votes and views of epoch `decided` + 1.
    pub(crate) keeper: VoteKeeper,
    /// Newest report per replica for epoch `decided` + 1.
    pub(crate) reports: BTreeMap<ReplicaIndex, Report>,
    /// Reports for the epoch after, from replicas that are ahead.
    pub(crate) early: BTreeMap<ReplicaIndex, Report>,
    pub(crate) proposals: BTreeMap<View, Proposal>,
    pub(crate) values: BTreeMap<Digest, CutValue>,
    /// A decided value that is not executed yet.
    pub(crate) decision: Option<Decision>,
    /// What its cut owes the index. There while it is executed; before that, batches or credits are
    /// missing here.
    executing: Option<Owed>,
    /// Newest epoch that anybody has claimed to be decided.
    pub(crate) claimed: Epoch,
    /// Newest epoch of which a header with its quorum has been seen.
    pub(crate) shown: Epoch,
    /// [`Timer::Propose`] is armed.
    pub(crate) propose_armed: bool,
    /// Do not look at the reports before this time, unless another one comes.
    pub(crate) propose_at: u64,
    /// The first entry of a view's proposal that was not held here when last looked at.
    pub(crate) lacking: Option<(View, BatchBits)>,
    /// Own headers without quorum.
    pub(crate) open_headers: BTreeMap<Epoch, OpenHeader>,
    /// Header signatures of the other members, by epoch.
    pub(crate) header_signatures: BTreeMap<Epoch, BTreeMap<ReplicaIndex, SignedHeader>>,
    /// Certified headers waiting to be published if nobody else does.
    pub(crate) unpublished: BTreeSet<Epoch>,
    /// What this replica's operator approves.
    pub(crate) approved: Vec<Reconfiguration>,
    /// Epoch and approvals of each member's newest report. Only operators read this.
    pub(crate) reported: BTreeMap<ReplicaIndex, (Epoch, Vec<Reconfiguration>)>,
    /// When each member last sent a report here, in time for its cut or not. A member repeats its
    /// report until the cut is made, so this shows who still signs even in a shard without a
    /// quorum. It includes this replica.
    pub(crate) reported_at: BTreeMap<ReplicaIndex, u64>,
    /// What a cut has announced and does not hold yet.
    pub(crate) announced: Option<Reconfiguration>,
    /// The shard's cuts have stopped.
    pub(crate) forked: bool,
    /// This replica has computed another state for an agreed value: it signs no more headers.
    pub(crate) diverged: bool,
}

impl EpochState {
    pub(crate) fn genesis(header: SnapshotHeader, keeper: VoteKeeper, now: u64) -> EpochState {
        EpochState {
            decided: Epoch(0),
            base: Digest::ZERO,
            header,
            last_report_at: now,
            early_cuts_paid_at: 0,
            view_timer: ViewTimer::default(),
            keeper,
            reports: BTreeMap::new(),
            early: BTreeMap::new(),
            proposals: BTreeMap::new(),
            values: BTreeMap::new(),
            decision: None,
            executing: None,
            claimed: Epoch(0),
            shown: Epoch(0),
            propose_armed: false,
            propose_at: 0,
            lacking: None,
            open_headers: BTreeMap::new(),
            header_signatures: BTreeMap::new(),
            unpublished: BTreeSet::new(),
            approved: Vec::new(),
            reported: BTreeMap::new(),
            reported_at: BTreeMap::new(),
            announced: None,
            forked: false,
            diverged: false,
        }
    }

    /// The epoch to be cut next.
    pub(crate) fn current(&self) -> Epoch {
        Epoch(self.decided.0.saturating_add(1))
    }

    /// The lowest epoch for which replica `me`, this one, has signed no report.
    fn open_epoch(&self, me: ReplicaIndex) -> Epoch {
        let is_closed = self.reports.contains_key(&me) && !planted(Bug::KeepEpochOpen);
        Epoch(self.current().0.saturating_add(u64::from(is_closed)))
    }

    /// Forgets everything about the epoch that has just been decided.
    fn begin_next(&mut self, id: &Identity) {
        self.keeper.clear();
        self.view_timer = ViewTimer::default();
        let mut reports = std::mem::take(&mut self.early);
        // A report that cannot join would spoil a proposal.
        reports.retain(|_, report| {
            report.base == self.base && self.admits(id, report) && !self.is_closed(id)
        });
        self.reports = BTreeMap::new();
        reports.into_values().for_each(|report| self.take_report(report));
        self.proposals.clear();
        self.values.clear();
        self.decision = None;
        self.propose_at = 0;
        self.lacking = None;
    }

    /// The next committee has taken over.
    fn begin_committee(&mut self, cx: &mut Cx<'_>) {
        self.keeper = VoteKeeper::new(&cx.id.committee, cx.me().replica);
        self.early.clear();
        self.reported.clear();
        self.reported_at.clear();
        // A fetched state may be later than the closing cut, and have an announcement of its own.
        self.announced =
            stored::decision(cx.reader, self.decided).and_then(|decision| decision.value.announced);
        self.limit_signing(cx);
    }

    fn take_report(&mut self, report: Report) {
        self.reported.insert(report.replica, (report.epoch, report.approvals.to_vec()));
        self.reports.insert(report.replica, report);
    }

    /// The stamp of the newest cut.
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

    /// Whether a record of `epoch` matters now. If not, its sender gets the decision that it lacks,
    /// or this replica asks for those that it lacks itself.
    fn is_current(&mut self, cx: &mut Cx<'_>, from: NodeId, epoch: Epoch) -> bool {
        if epoch < self.current() {
            cx.ignore(Ignored::Decided);
            send_decision(cx, from, epoch);
        } else if epoch > self.current() {
            cx.ignore(Ignored::Early);
            self.fell_behind(cx, Epoch(epoch.0.saturating_sub(1)));
        } else if self.is_closed(cx.id) {
            cx.ignore(Ignored::OtherCommittee);
        }
        epoch == self.current() && !self.is_closed(cx.id)
    }

    /// Somebody claims that cuts up to `decided` are decided. An unproven claim costs a request and
    /// decides nothing.
    pub(crate) fn fell_behind(&mut self, cx: &mut Cx<'_>, decided: Epoch) {
        if decided > self.claimed {
            self.claimed = decided;
            cx.ask_soon();
        }
    }

    fn is_proposer(&self, id: &Identity, view: View) -> bool {
        self.proposer(id, view) == id.node.replica
    }

    /// What decides the cut now: the decided value, or the one proposed in this view with its
    /// reports. Before that all reports, for the proposer.
    fn under_way(&self, id: &Identity) -> (Option<&CutValue>, Vec<&Report>) {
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

    /// The proposer of the value under way. It holds all that the value names, so it is asked
    /// first, whoever has reported that.
    pub(crate) fn holder(&self) -> Option<ReplicaIndex> {
        self.proposals
            .get(&self.keeper.view())
            .filter(|_| self.decision.is_none())
            .map(|proposal| proposal.replica)
    }

    /// Whether the cut under way may wait for entries of the log.
    pub(crate) fn waits_for_log(&self) -> bool {
        self.decision.is_some() || !self.reports.is_empty()
    }

    /// Points of the log that the cut under way names.
    pub(crate) fn named_entries(&self, cx: &Cx<'_>) -> impl Iterator<Item = LogPoint> + use<> {
        let (value, reports) = self.under_way(cx.id);
        let value = value.map(|value| value.log.end);
        let all: Vec<LogPoint> =
            value.into_iter().chain(reports.iter().map(|report| report.log)).collect();
        all.into_iter()
    }

    /// What the cut under way needs of the log.
    pub(crate) fn wanted_entries(&self, cx: &Cx<'_>) -> Wanted {
        let last = self.named_entries(cx).map(|point| point.position).max().unwrap_or(0);
        let has_tried_all =
            usize::try_from(self.keeper.view().0).is_ok_and(|view| view >= cx.id.committee.size());
        Wanted { last, at_any_time: has_tried_all && cx.id.is_pair_enough() }
    }

    /// Whether the cut under way names a batch, by its [key](BatchBits::key).
    pub(crate) fn need_for(&self, id: &Identity, key: (ReplicaIndex, BatchNumber, Digest)) -> Need {
        let (value, reports) = self.under_way(id);
        let mut lists = value
            .map(|value| &*value.bits)
            .into_iter()
            .chain(reports.iter().map(|report| &*report.bits));
        match lists.any(|bits| bits.binary_search_by_key(&key, BatchBits::key).is_ok()) {
            true if self.decision.is_some() => Need::Decided,
            true => Need::Claimed,
            false => Need::None,
        }
    }

    /// Credits that the cut under way names: those of its value, or before there is one, those that
    /// the proposer finds in reports.
    pub(crate) fn named_sources(&self, cx: &Cx<'_>) -> Vec<Named> {
        let (value, reports) = self.under_way(cx.id);
        let proposal = self.proposals.get(&self.keeper.view());
        let mut named = Vec::new();
        for point in value.iter().flat_map(|value| value.consumed.iter()) {
            let is_vouched = self.decision.is_some()
                || proposal.is_some_and(|proposal| self.vouches(cx.id, proposal, point));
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

    /// What this replica lacks to go on with the cut: decisions, batches as far as they are
    /// certified elsewhere, and signatures for its own headers.
    pub(crate) fn missing(&self, cx: &Cx<'_>, certify: &Certify, missing: &mut Vec<Missing>) {
        let (value, reports) = self.under_way(cx.id);
        if let Some(decision) = &self.decision {
            let lacking = decision
                .value
                .bits
                .iter()
                .filter(|entry| !certify.batches.contains_key(&entry.header));
            missing.extend(lacking.map(|entry| (Ask::Batch(entry.header), None)));
        } else {
            if self.claimed > self.decided && !self.is_closed(cx.id) {
                missing.push((Ask::Cut(self.current()), None));
            }
            let proposed = value.into_iter().map(|value| (&*value.bits, None));
            let reported = reports.iter().map(|report| (&*report.bits, Some(report.replica)));
            for (bits, by) in reported.chain(proposed) {
                let lacking: Vec<&BatchBits> =
                    bits.iter().filter(|entry| !certify.holds_entry(entry)).collect();
                // Old payments are not requested, because others may have forgotten them.
                if !lacking.iter().any(|entry| certify.is_stale(cx, entry)) {
                    missing.extend(lacking.iter().map(|entry| (Ask::Batch(entry.header), by)));
                }
            }
        }
        let open = self.open_headers.first_key_value();
        let open = open
            .filter(|(_, open)| cx.now >= open.since.saturating_add(cx.wait_us(Wait::Signatures)));
        missing.extend(open.map(|(epoch, _)| (Ask::Headers(*epoch), None)));
        if self.is_closed(cx.id) {
            missing.push((cx.id.ask_hand_overs(), None));
        }
    }

    /// A union with two payments at one slot: the shard's cuts stop.
    fn note_fork(&mut self, cx: &mut Cx<'_>, error: &CutError) {
        if matches!(error, CutError::TwoAtSlot { .. }) {
            self.stop_cuts(cx, error.to_string());
        }
    }

    /// The shard is forked: its cuts stop.
    fn stop_cuts(&mut self, cx: &mut Cx<'_>, reason: String) {
        if !self.forked {
            self.forked = true;
            cx.event(Event::Forked(reason));
        }
    }

    /// A quorum has agreed on what does not fit this replica's state: it never votes again.
    fn diverge(&mut self, cx: &mut Cx<'_>, reason: &str) {
        self.diverged = true;
        cx.stop_voting(reason.to_owned());
    }

    /// After a start: reads the newest cut, own headers without quorum, and what this replica has
    /// signed for the open epoch.
    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>, certify: &mut Certify) {
        let me = cx.me().replica;
        let decided = cx.ledger.epoch();
        if decided > Epoch(0)
            && let (Some(decision), Some(stored)) =
                (stored::decision(cx.reader, decided), stored::own_header(cx.reader, decided))
        {
            self.decided = decided;
            self.base = decision.value.digest();
            cx.clocks.execute(cx.now, &decision);
            self.header = stored.header.clone();
            // After a closing cut, the announcement before it holds until the next committee takes
            // over.
            let is_closing = self.header.is_closing() && self.header.is_of(&cx.id.committee);
            let announcing = if is_closing {
                stored::decision(cx.reader, Epoch(decided.0.saturating_sub(1)))
            } else {
                Some(decision)
            };
            self.announced = announcing.and_then(|decision| decision.value.announced);
        }
        // Records of a later committee are ignored, so they do not show that this replica is
        // behind.
        self.claimed = stored::hand_overs(cx.reader, cx.me().shard)
            .pop()
            .map_or(Epoch(0), |last| last.header.epoch);
        // The last crash may have taken certificates of any of these.
        let oldest = decided.0.saturating_sub(OPEN_HEADERS_MAX as u64).saturating_add(1).max(1);
        for epoch in (oldest..=decided.0).map(Epoch) {
            if stored::header(cx.reader, cx.me().shard, epoch).is_some() {
                self.shown = epoch;
            } else if let Some(stored) = stored::own_header(cx.reader, epoch) {
                self.open_headers.insert(epoch, OpenHeader::from(stored));
            }
        }
        let current = self.current();
        if let Some(report) = stored::reports(cx.reader, current).pop() {
            self.take_report(report);
        }
        self.limit_signing(cx);
        certify.open_epoch = self.open_epoch(me);
        let (changes, votes) =
            (stored::view_changes(cx.reader, current), stored::cut_votes(cx.reader, current));
        let prepared = stored::prepared(cx.reader, current).map(|(value, certificate)| {
            self.values.insert(certificate.value, value);
            certificate
        });
        self.keeper.restore(changes, votes, prepared);
        if let Some(proposal) = stored::proposal(cx.reader) {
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

/// The entries that the cut under way names.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wanted {
    /// The last position among them.
    pub(crate) last: u64,
    /// Whether they are taken however far ahead their stamps are. A triad's sequencer reports
    /// entries that may be final at a replica that is down, and its clock may have been wrong when
    /// it made them. If no proposer has managed a cut without that report, they have to count.
    pub(crate) at_any_time: bool,
}

/// The longest epoch of a shard whose time is ahead, microseconds.
const AHEAD_EPOCH_US: u64 = 1_000_000;

/// Epochs start together: at multiples of their length on the wall clock. The clock only paces
/// them; their numbers are consecutive.
pub(crate) fn schedule(cx: &mut Cx<'_>) {
    // While the shard's time is ahead, only cuts advance it, and the budget holds no more than a
    // second.
    let longest = if is_ahead(cx.clocks.cut_us(), cx.now) { AHEAD_EPOCH_US } else { u64::MAX };
    let length = cx.id.params.epoch_us.clamp(1, longest);
    let next = cx.now.checked_div(length).unwrap_or(0).saturating_add(1).saturating_mul(length);
    cx.arm(next.saturating_sub(cx.now), Timer::Epoch);
}

fn send_decision(cx: &mut Cx<'_>, to: NodeId, epoch: Epoch) {
    if let Some(decision) = stored::decision(cx.reader, epoch) {
        cx.send(to, Message::Decision(Box::new(decision)));
    }
}
