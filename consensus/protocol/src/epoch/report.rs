//! Reports: what each replica has applied that is in no cut (protocol.md 4.1).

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
use crate::ports::Column;
use crate::stored;
use smt_types::batch::BatchPath;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::evidence::{Evidence, Omission};
use smt_types::message::{Message, NodeId};
use smt_types::report::{CONTESTED_BYTES, Report};
use smt_types::{Bounded, Canonical as _, Digest, Signature, SignedPayment};

/// Early cuts that suspicions may bring about in a row: enough to get past several dead sequencers.
const EARLY_CUTS: u64 = 4;

/// Time in which one more early cut becomes possible, microseconds.
const EARLY_CUT_US: u64 = 2_000_000;

impl EpochState {
    /// Whether a suspicion may bring the next cut forward now; if so, that is counted. Much is kept
    /// for a number of epochs, so a suspicion that lasts must not make them pass many times faster.
    fn take_early_cut(&mut self, now: u64) -> bool {
        let paid_at = self.early_cuts_paid_at.max(now).saturating_add(EARLY_CUT_US);
        let is_allowed = paid_at <= now.saturating_add(EARLY_CUTS * EARLY_CUT_US);
        if is_allowed {
            self.early_cuts_paid_at = paid_at;
        }
        is_allowed || planted(Bug::StormOfCuts)
    }
}

impl Parts {
    pub(crate) fn on_epoch_timer(&mut self, cx: &mut Cx<'_>) {
        if self.epoch.executing.is_some()
            || (self.epoch.decision.is_some() && self.order.is_running())
        {
            // The report for the next cut can only follow this one. It must not wait for another
            // epoch to begin.
            cx.arm(PACE_US, Timer::Epoch);
            return;
        }
        schedule(cx);
        if self.epoch.reports.contains_key(&cx.me().replica) {
            // The last cut is late, and what each cut clears away must not wait for it.
            cx.arm(0, Timer::Forget);
        } else if self.epoch.may_report(cx) {
            self.sign_report(cx);
        }
        self.poll_epoch(cx);
    }

    /// Signs a report for the current epoch and view. One per (epoch, view), synced before it
    /// leaves.
    pub(super) fn sign_report(&mut self, cx: &mut Cx<'_>) {
        let Parts { certify, epoch, links, order, .. } = self;
        let (number, view, me) = (epoch.current(), epoch.keeper.view(), cx.me().replica);
        epoch.reported_at.insert(me, cx.now);
        if let Some(stored) = stored::report(cx.reader, number, view) {
            cx.broadcast(Message::Report(Box::new(stored.clone())));
            epoch.take_report(stored);
            epoch.limit_signing(cx);
            certify.open_epoch = epoch.open_epoch(me);
            return;
        }
        let bits = Bounded::new(certify.unjoined_bits())
            .expect("only batches in the window are listed, and it is no larger than a report");
        // From a suspicion on, this replica signs nothing for the log until the cut has been
        // executed.
        let suspects = order.suspects(cx, epoch);
        let LogReport { log, doubt } = order.log.report(suspects);
        // The value will be stamped above this report. So a lying proposer cannot hold the time
        // back by more than clocks may differ.
        let recent = Stamp::at(cx.now.saturating_sub(MAX_DRIFT_US));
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
            sources: Bounded::default(),
            lamport,
            dense,
            log,
            doubt,
            approvals: Bounded::truncated(epoch.approvals(cx)),
            signature: Signature([0; 64]),
        };
        report.sources =
            Bounded::truncated(links.offer(cx, epoch.header.supply, |_, held| held.last()));
        // Contested slots may take half of the room that is left. A closing cut decides none of
        // them.
        let room = Report::bytes_max(committee.quorum()).saturating_sub(report.to_bytes().len());
        let slots = if epoch.replaced().is_some() { 0 } else { room / 2 / CONTESTED_BYTES };
        report.contested = Bounded::truncated(certify.contested_slots(cx, slots));
        let headers = report.sources.iter().filter_map(|point| links.stamp(cx, point));
        Stamp { lamport: report.lamport, dense: report.dense } =
            headers.fold(Stamp::new(lamport, dense), Stamp::join);
        report.signature = cx.id.signer.sign(&report.digest());
        certify.freeze(&report);
        cx.write(stored::put(Column::Report, stored::view_key(number, view), &report));
        cx.sync();
        cx.broadcast(Message::Report(Box::new(report.clone())));
        if !epoch.reports.contains_key(&me) {
            epoch.last_report_at = cx.now;
            epoch.begin_view(cx);
        }
        epoch.take_report(report);
        epoch.limit_signing(cx);
        certify.open_epoch = epoch.open_epoch(me);
    }

    /// The first report of an epoch is signed at once after an announcement, and if this replica
    /// suspects the log's sequencer: the cut may appoint another.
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

    /// A peer's report.
    pub(crate) fn on_report(&mut self, cx: &mut Cx<'_>, from: NodeId, report: Report) {
        let Parts { certify, epoch, .. } = self;
        if report.replica == cx.me().replica {
            cx.ignore(Ignored::Own);
            let is_missing = stored::report(cx.reader, report.epoch, report.view).is_none();
            if is_missing && !stored::was_deleted(cx.reader, report.epoch) {
                cx.lost_record("a report");
            }
            return;
        }
        epoch.reported_at.insert(from.replica, cx.now);
        if report.epoch.0 == epoch.current().0.saturating_add(1) {
            epoch.early.insert(report.replica, report.clone());
        }
        if !epoch.is_current(cx, from, report.epoch) {
            return;
        }
        if report.base != epoch.base {
            cx.ignore(Ignored::OtherBase);
            // The two headers of the last epoch name who signed both.
            if let Some(header) = stored::header(cx.reader, cx.me().shard, epoch.decided) {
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
        let newer = epoch.reports.get(&report.replica).is_none_or(|known| known.view < report.view);
        if newer {
            epoch.take_report(report);
            epoch.propose_at = 0;
        } else {
            cx.ignore(Ignored::Known);
        }
        // The clocks of peers may be a little ahead: report with them rather than make them wait,
        // but never half an epoch early. If they suspect the sequencer, the cut comes at once. Both
        // take more peers than may lie.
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
    /// A report must contain what its signer has signed as applied with an open epoch up to the
    /// report's.
    fn check_omission(&self, cx: &mut Cx<'_>, report: &Report) {
        let omission = self.batches.iter().find_map(|(digest, state)| {
            let applied =
                state.applied.get(&report.replica).filter(|a| a.open_epoch <= report.epoch)?;
            // As the evidence is judged: a liar may list a batch twice.
            let lists = |batch: &Digest, index| {
                report.bits.iter().any(|e| e.header == *batch && e.bits.get(index))
            };
            let listed = report.bits.iter().filter(|entry| entry.header == *digest);
            let open = listed
                .fold(applied.bits.without(&state.passed), |open, entry| open.without(&entry.bits));
            open.iter().find_map(|index| {
                let (payment, id, slot) = state.item(index)?;
                if slot.seq < cx.ledger.cut_seq(&slot.payer) || lists(digest, index) {
                    return None;
                }
                // The payment may be listed through another batch.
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
