//! Signs this replica's [`Report`]s, and handles the reports of its peers (protocol.md 4.1).
//!
//! A report also states whether its signer [suspects](crate::order::complaints) that the log's
//! sequencer has failed (the field `doubt`). Only a cut can replace the sequencer, so a suspicion
//! triggers an early cut, which does not wait for the end of the epoch.

use super::execute::PACE_US;
use super::value::Held;
use super::{EpochState, schedule};
use crate::certify::Certify;
use crate::clocks::Stamp;
use crate::context::{Cx, Timer};
use crate::effect::Ignored;
use crate::order::log::LogReport;
use crate::parts::Parts;
use crate::planted::{Bug, planted};
use crate::{invariant, stored};
use smt_types::batch::BatchPath;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::evidence::{Evidence, Omission};
use smt_types::message::{Message, NodeId};
use smt_types::report::{CONTESTED_BYTES, Report};
use smt_types::{Bounded, Canonical as _, Digest, Signature, SignedPayment};

/// The maximum number of early cuts in a row. That is enough to skip several dead sequencers.
const EARLY_CUTS: u64 = 4;

/// After a burst of `EARLY_CUTS`, one more early cut is allowed per this interval, in microseconds.
const EARLY_CUT_US: u64 = 2_000_000;

impl EpochState {
    /// Returns whether the rate limit allows an early cut now, and if so counts the cut against the
    /// limit. The limit exists because much data is retained for a fixed number of epochs. If a
    /// lasting suspicion made epochs pass many times faster, that data would be deleted too soon.
    fn take_early_cut(&mut self, now: u64) -> bool {
        let drained_at = self.early_cuts_drained_at.max(now).saturating_add(EARLY_CUT_US);
        let is_allowed = drained_at <= now.saturating_add(EARLY_CUTS * EARLY_CUT_US);
        if is_allowed {
            self.early_cuts_drained_at = drained_at;
        }
        is_allowed
    }
}

impl Parts {
    pub(crate) fn on_epoch_timer(&mut self, cx: &mut Cx<'_>) {
        if self.epoch.executing.is_some()
            || (self.epoch.decision.is_some() && self.order.is_running())
        {
            // A decided cut is being executed, or waits for log entries that are running. The next
            // report has to wait until that cut is done.
            cx.arm(PACE_US, Timer::Epoch);
            return;
        }
        schedule(cx);
        if self.epoch.reports.contains_key(&cx.me().replica) {
            // We have reported already, so the cut is late. Evict batches now, so that it does not
            // stall eviction too.
            cx.arm(0, Timer::Forget);
        } else if self.epoch.may_report(cx) {
            self.sign_report(cx);
        }
        self.poll_epoch(cx);
    }

    /// Signs our report for the current view, or resends a stored one, because a replica must never
    /// sign two reports for one view.
    pub(super) fn sign_report(&mut self, cx: &mut Cx<'_>) {
        let Parts { certify, epoch, channels, order, .. } = self;
        let (number, view, me) = (epoch.current(), epoch.keeper.view(), cx.me().replica);
        epoch.reported_at.insert(me, cx.now);
        if let Some(stored) = stored::REPORTS.get(cx.reader, (number, view)) {
            cx.broadcast(Message::Report(Box::new(stored.clone())));
            epoch.record_report(stored);
            epoch.limit_signing(cx);
            certify.open_epoch = epoch.open_epoch(me);
            return;
        }
        // Later views repeat the payments of our first report, so that peers can finish fetching
        // them (rule "one-list" in protocol.md).
        let first = epoch.reports.get(&me).filter(|_| !planted(Bug::RenewList));
        let bits = first.map_or_else(|| certify.unjoined_bits(), |first| first.bits.to_vec());
        let bits = Bounded::new(bits)
            .expect("only batches in the window are listed, and it is no larger than a report");
        // Once it has reported a suspicion, this replica signs nothing for the log until it has
        // executed the cut.
        let suspects = order.suspects(cx, epoch);
        let LogReport { log, doubt } = order.log.report(suspects);
        // Give the report a recent stamp. The cut's value must be stamped above the report, so a
        // Byzantine proposer cannot hold the shard's time back by more than the allowed clock
        // drift.
        let recent = Stamp::at(cx.now.saturating_sub(MAX_DRIFT_US));
        // The stamp must also cover the listed batches, the log entry and the previous cut.
        let causes = Held { certify, order }.causes(&bits, log);
        let Stamp { lamport, dense } = causes.join(epoch.stamp()).join(recent);
        let committee = &cx.id.committee;
        let mut report = Report {
            network: cx.id.network.id,
            shard: cx.me().shard,
            committee: committee.digest(),
            epoch: number,
            view,
            replica: me,
            base: epoch.base,
            bits,
            contested: Bounded::default(),
            runs: Bounded::default(),
            sources: Bounded::default(),
            lamport,
            dense,
            log,
            doubt,
            approvals: Bounded::truncated(epoch.approvals(cx)),
            signature: Signature([0; 64]),
        };
        report.sources =
            Bounded::truncated(channels.offer(cx, epoch.header.supply, |_, held| held.last()));
        // Contested slots may take half of the report's remaining space. A committee's last cut
        // decides no contested slots, so list none while a seat is being replaced.
        let room = Report::bytes_max(committee.quorum()).saturating_sub(report.to_bytes().len());
        let slots = if epoch.closes() { 0 } else { room / 2 / CONTESTED_BYTES };
        if let Some(first) = first {
            (report.contested, report.runs) = (first.contested.clone(), first.runs.clone());
        } else {
            report.contested = Bounded::truncated(certify.contested_slots(cx, epoch.base, slots));
            report.runs = Bounded::truncated(certify.runs(cx.reader, &report.contested));
        }
        // Raise the stamp to that of the other shards' headers that prove the listed credits.
        let headers = report.sources.iter().filter_map(|point| channels.stamp(cx, point));
        Stamp { lamport: report.lamport, dense: report.dense } =
            headers.fold(Stamp::new(lamport, dense), Stamp::join);
        invariant!(
            report.is_well_formed() && epoch.admits(cx.id, &report),
            "peers would refuse the report for epoch {number}"
        );
        report.signature = cx.id.signer.sign(&report.digest());
        certify.freeze(&report);
        cx.write(stored::REPORTS.put((number, view), &report));
        cx.sync();
        cx.broadcast(Message::Report(Box::new(report.clone())));
        if !epoch.reports.contains_key(&me) {
            epoch.last_report_at = cx.now;
            epoch.begin_view(cx);
        }
        epoch.record_report(report);
        epoch.limit_signing(cx);
        certify.open_epoch = epoch.open_epoch(me);
    }

    /// Reports ahead of time if a reconfiguration is announced, or if this replica suspects the
    /// sequencer.
    pub(crate) fn report_early(&mut self, cx: &mut Cx<'_>) {
        let may_report = self.epoch.may_report(cx) && self.epoch.decision.is_none();
        let suspects = |parts: &mut Parts| {
            parts.order.suspects(cx, &parts.epoch) && parts.epoch.take_early_cut(cx.now)
        };
        if may_report && (self.epoch.announced.is_some() || suspects(self)) {
            self.sign_report(cx);
            self.poll_epoch(cx);
        }
    }

    /// Records a peer's report, which may prompt this replica to report too.
    pub(crate) fn on_report(&mut self, cx: &mut Cx<'_>, from: NodeId, report: Report) {
        let Parts { certify, epoch, fetcher, .. } = self;
        if report.replica == cx.me().replica {
            // A peer has sent our own report back. If the store lacks the report and has not pruned
            // it, the store has lost data.
            cx.ignore(Ignored::Own);
            let is_missing = stored::REPORTS.get(cx.reader, (report.epoch, report.view)).is_none();
            if is_missing && !stored::was_deleted(cx.reader, report.epoch) {
                cx.lost_record("a report");
            }
            return;
        }
        epoch.note_report(cx, from.replica, report.epoch);
        // Keep the report of a peer that is one cut ahead, until we get there.
        if report.epoch.0 == epoch.current().0.saturating_add(1) {
            epoch.early.insert(report.replica, report.clone());
        }
        if !epoch.is_current(cx, fetcher, from, report.epoch) {
            return;
        }
        if report.base != epoch.base {
            cx.ignore(Ignored::OtherBase);
            // Comparing our header with the peer's reveals who signed both.
            if let Some(header) = stored::HEADERS.get(cx.reader, (cx.me().shard, epoch.decided)) {
                cx.send(from, Message::Header(Box::new(header)));
            }
            return;
        }
        if !epoch.admits(cx.id, &report) {
            cx.ignore(if Some(report.replica) == epoch.left_out(cx.id) {
                Ignored::LeftOut
            } else {
                Ignored::Unfit
            });
            return;
        }
        certify.check_omission(cx, &report);
        if !certify.contested.is_empty() {
            certify.send_unlisted(cx, &report);
        }
        let newer = epoch
            .reports
            .get(&report.replica)
            .is_none_or(|known| known.view < report.view && known.has_list_of(&report));
        if newer {
            epoch.record_report(report);
            epoch.propose_at = 0;
        } else {
            cx.ignore(Ignored::Known);
        }
        // Peers' reports can make us report before our own timer fires, in two cases:
        //
        // - Their clocks are slightly ahead of ours. We then report along with them rather than
        //   make them wait, unless our last report is less than half an epoch old.
        // - They suspect the sequencer. We then report at once.
        //
        // In both cases, the reports must come from more peers than can be Byzantine.
        let liars = cx.id.committee.liars();
        let is_near = cx.now.saturating_sub(epoch.last_report_at) >= cx.id.params.epoch_us / 2;
        let joins = is_near && epoch.reports.len() > liars;
        let suspects = epoch.reports.values().filter(|report| report.doubt).count() > liars
            && epoch.decision.is_none();
        if epoch.may_report(cx) && (joins || (suspects && epoch.take_early_cut(cx.now))) {
            self.sign_report(cx);
        }
        self.poll_epoch(cx);
    }
}

impl Certify {
    /// Records evidence if a report omits a payment that it must list. A report must list a payment
    /// if no cut contains it yet, and the report's signer applied it before reporting. The signer's
    /// applied record proves that order: its `open_epoch` is the first epoch for which the signer
    /// had not reported when it signed the record.
    fn check_omission(&self, cx: &mut Cx<'_>, report: &Report) {
        let omission = self.batches.iter().find_map(|(digest, state)| {
            let applied =
                state.applied.get(&report.replica).filter(|a| a.open_epoch <= report.epoch)?;
            // Search the report's whole list of batches, because a Byzantine replica may list a
            // batch twice. The code that verifies the evidence does the same.
            let lists = |batch: &Digest, index| {
                report.bits.iter().any(|e| e.header == *batch && e.bits.get(index))
            };
            let listed = report.bits.iter().filter(|entry| entry.header == *digest);
            let open = listed
                .fold(applied.bits.without(&state.passed), |open, entry| open.without(&entry.bits));
            open.iter().find_map(|index| {
                let (payment, id, slot) = state.item(index)?;
                if cx.is_passed(&slot) || lists(digest, index) {
                    return None;
                }
                let is_elsewhere = self.slots.get(&slot).is_some_and(|entry| {
                    entry
                        .positions
                        .iter()
                        .any(|(other, batch, index)| *other == id && lists(batch, *index))
                });
                if is_elsewhere {
                    return None;
                }
                let leaves: Vec<Digest> =
                    state.batch.payments.iter().map(SignedPayment::leaf).collect();
                Some(Omission {
                    applied: applied.clone(),
                    header: state.batch.header.clone(),
                    payment: payment.clone(),
                    path: BatchPath::of(&leaves, index)?,
                    report: report.clone(),
                })
            })
        });
        if let Some(omission) = omission {
            cx.record_misbehaviour(Evidence::Omission(Box::new(omission)), report.replica);
        }
    }
}
