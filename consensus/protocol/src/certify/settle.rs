//! Counts votes, applies certified payments, and tracks their finality (protocol.md 3.1, 5.1). See
//! [`crate::certify`] for the states of batches and slots.
//!
//! Certificates and applied records can arrive before their batch.

use super::{BatchState, Certify};
use crate::context::Cx;
use crate::effect::{Event, Ignored, Stage};
use crate::fetch::Fetcher;
use crate::planted::{Bug, planted};
use crate::ports::{ApplyError, Known, Numbered};
use crate::{invariant, stored};
use smallvec::SmallVec;
use smt_types::evidence::Evidence;
use smt_types::message::{Message, NodeId};
use smt_types::vote::{Applied, Certificate, Vote};
use smt_types::{Bitmap, Digest, Epoch, PaymentId, Signature, Slot};
use std::collections::BTreeMap;

impl Certify {
    /// Handles a certificate, which any node may have sent.
    ///
    /// Returns `true` if the votes were added to a live batch, so that the cut in progress may have
    /// been waiting for them.
    pub(crate) fn on_certificate(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        from: NodeId,
        certificate: Certificate,
    ) -> bool {
        let digest = certificate.header;
        if let Some(state) = self.batches.get(&digest) {
            let known = state.certified.clone();
            self.merge_certificate(cx, certificate);
            self.settle(cx);
            if self.batches.get(&digest).is_none_or(|state| state.certified == known) {
                // A gateway retransmits a certificate until it has our applied record, so answer a
                // duplicate with that record.
                cx.ignore(Ignored::Known);
                send_applied(cx, from, &digest);
            }
            return true;
        }
        match stored::BATCHES.get(cx.reader, digest) {
            // The certificate is of the current committee but the batch is not, so its signers are
            // Byzantine.
            Some((batch, _)) if batch.header.committee != cx.id.committee.digest() => {
                cx.ignore(Ignored::Unfit)
            }
            // The batch was evicted, and the sender may still lack our applied record.
            Some(_) => {
                cx.ignore(Ignored::Decided);
                send_applied(cx, from, &digest);
            }
            None => {
                cx.ignore(Ignored::NoBatch);
                let count = certificate.votes.first().map_or(0, |part| part.bits.count());
                // Keep the certificate until its batch arrives, but do not request the batch at
                // once. The answer to such a request contains the certificate again. That could
                // trigger another request, in a loop as fast as the network.
                if !certificate.certified(count, cx.id.committee.quorum()).is_empty()
                    && let Some(early) = fetcher.hint(cx, from.replica, digest)
                {
                    early.certificate.get_or_insert_with(|| certificate.clone()).join(&certificate);
                }
            }
        }
        false
    }

    pub(crate) fn merge_certificate(&mut self, cx: &mut Cx<'_>, certificate: Certificate) {
        let digest = certificate.header;
        for vote in certificate.votes() {
            self.merge_vote(cx, vote);
        }
        self.recount(cx, digest);
    }

    /// Adds a vote to its live batch. A second, different vote of the same voter is recorded as
    /// evidence. It counts too, because peers may have certified payments with it.
    pub(crate) fn merge_vote(&mut self, cx: &mut Cx<'_>, vote: Vote) {
        if vote.replica == cx.me().replica {
            self.check_own_vote(cx, &vote);
            return;
        }
        let Some(state) = self.batches.get_mut(&vote.header) else { return };
        let header = &state.batch.header;
        if (header.gateway, header.number, header.count)
            != (vote.gateway, vote.number, vote.bits.count())
        {
            cx.ignore(Ignored::Unfit);
            return;
        }
        if let Some(first) = state.votes.by(vote.replica).filter(|first| first.bits != vote.bits) {
            let pair = [state.vote_of(vote.header, first), vote.clone()];
            cx.record_misbehaviour(Evidence::Votes(Box::new(pair)), vote.replica);
        }
        state.votes.add(vote.into());
    }

    pub(crate) fn recount(&mut self, cx: &mut Cx<'_>, digest: Digest) {
        let quorum = cx.id.committee.quorum();
        let Some(state) = self.batches.get_mut(&digest) else { return };
        let mut certified = count_bits(state, quorum);
        certified.join(&state.decided);
        let fresh = certified.without(&state.certified);
        state.certified.join(&fresh);
        if fresh.is_empty() {
            return;
        }
        cx.write(stored::CERTIFICATES.put(digest, &state.votes));
        let late = fresh.both(&state.passed).without(&state.applied_here);
        self.dirty.insert(digest);
        self.find_in_cuts(cx, digest, &late);
        self.on_certified(cx, digest, &fresh);
    }

    /// Looks for the payments `bits` of a live batch in the executed cuts, and marks those that it
    /// finds as applied.
    ///
    /// Each may cost a search of the whole index. So a new batch has to be certified first, or a
    /// Byzantine gateway could stall this replica with payments for passed slots.
    pub(super) fn find_in_cuts(&mut self, cx: &Cx<'_>, digest: Digest, bits: &Bitmap) {
        for index in bits.iter() {
            let Some(state) = self.batches.get_mut(&digest) else { return };
            let Some((_, id, slot)) = state.item(index) else { continue };
            let Some((batch, _, epoch)) = stored::payment(cx.reader, &id) else { continue };
            if batch == digest {
                state.decided.set(index);
                state.decided_at = state.decided_at.max(epoch);
            }
            self.slots.of_mut((state.page, index)).credited = true;
            self.mark_applied(&slot, id);
        }
    }

    /// Marks the slots of the newly certified payments `fresh`, and queues their payers for
    /// `settle`.
    fn on_certified(&mut self, cx: &mut Cx<'_>, digest: Digest, fresh: &Bitmap) {
        let Certify { batches, slots, work, .. } = self;
        let Some(state) = batches.get(&digest) else { return };
        cx.ledger.prefetch(&state.payees);
        cx.ledger.prefetch(&state.payers);
        let (mut payments, mut forks) = (Vec::with_capacity(state.slots.len()), Vec::new());
        for index in fresh.iter() {
            let Some(known @ Known { slot, id, .. }) = state.known(index) else { continue };
            let entry = slots.of_mut((state.page, index));
            match entry.certified {
                None => (entry.certified, entry.certified_at) = (Some(id), Some((digest, index))),
                Some(other) if other == id => {
                    entry.certified_at = entry.certified_at.or(Some((digest, index)))
                }
                Some(other) => {
                    // Two payments are certified at one slot, which is possible only with more
                    // faulty replicas than the committee tolerates.
                    entry.forked = true;
                    forks.push((slot, other, id));
                    continue;
                }
            }
            if work.back().is_none_or(|last| last.0 != slot.payer) {
                work.push_back(known.payer());
            }
            payments.push((id, index));
        }
        if !payments.is_empty() {
            // The epoch is a placeholder, because none is known yet.
            cx.event(Event::Stages {
                stage: Stage::Certified,
                batch: digest,
                epoch: Epoch(0),
                payments,
            });
        }
        for (slot, first, second) in forks {
            self.record_two_certificates(cx, slot, first, second);
        }
    }

    /// Applies every payment that has become applicable, and signs applied records for them. Those
    /// records may make payments final and so fund further ones, so it repeats until nothing
    /// changes.
    pub(crate) fn settle(&mut self, cx: &mut Cx<'_>) {
        loop {
            while let Some(payer) = self.work.pop_front() {
                while self.apply_next(cx, payer) {}
                self.line_up(cx, payer.0);
            }
            if self.dirty.is_empty() {
                return;
            }
            for digest in std::mem::take(&mut self.dirty) {
                self.sign_applied(cx, &digest);
            }
        }
    }

    /// Applies the payer's next payment if it is certified and funded, and returns whether it did.
    fn apply_next(&mut self, cx: &mut Cx<'_>, account: Numbered) -> bool {
        let (payer, live) = (account.0, cx.ledger.standing(account).live.unwrap_or_default());
        let slot = Slot { payer, seq: live.next_seq };
        let Some(entry) = self.slots.get(&slot) else { return false };
        let Some(id) = entry.certified.filter(|_| !entry.forked && entry.applied.is_none()) else {
            return false;
        };
        if self.is_frozen(&slot) {
            return false;
        }
        let is_final = self.is_final(&slot, &id);
        let Some((digest, index)) = self.certified_position(&slot, &id) else { return false };
        let Some(payment) = self.batches.get(&digest).and_then(|state| state.known(index)) else {
            return false;
        };
        match cx.ledger.apply(payment) {
            Ok(()) => {}
            Err(ApplyError::Unfunded { .. }) if planted(Bug::NegativeIntermediates) => {}
            Err(ApplyError::Unfunded { .. }) => {
                // The voters saw enough funds, or they would have refused this payment. So a
                // payment to this payer is final at other replicas, but not here yet. Try again
                // once applied records or a cut have credited the payer.
                self.unfunded.insert(payer);
                return false;
            }
            Err(ApplyError::Seq { .. }) => return false,
        }
        self.requests.add_applied(&payer, payment.payment.used_id(), id);
        self.mark_applied(&slot, id);
        self.remove_from_mempool(cx, &slot, &id);
        if is_final {
            self.credit(cx, &digest, index);
        }
        true
    }

    /// Credits the payee of a payment that is applied here and final, so that the payee can spend
    /// the money.
    fn credit(&mut self, cx: &mut Cx<'_>, digest: &Digest, index: u16) {
        let Certify { batches, slots, .. } = self;
        let Some(state) = batches.get(digest) else { return };
        let Some(payment) = state.known(index) else { return };
        let (payee, entry) = (payment.payment.payee, slots.of_mut((state.page, index)));
        if !cx.me().shard.contains(&payee) || entry.credited || entry.applied != Some(payment.id) {
            return;
        }
        entry.credited = true;
        cx.ledger.credit(payment);
        if self.unfunded.remove(&payee) {
            self.queue_for_apply(payee);
        }
        self.line_up(cx, payee);
    }

    /// Signs, syncs and sends a new applied record for a batch, if this replica has applied more of
    /// its payments than its last record names.
    fn sign_applied(&mut self, cx: &mut Cx<'_>, digest: &Digest) {
        let me = cx.me().replica;
        let Some(state) = self.batches.get(digest) else { return };
        let (mut bits, gateway) = (state.applied_bits(), state.batch.header.gateway);
        if cx.right.is_closing && !planted(Bug::ApplyAfterClosing) {
            // The committee is about to hand over to the next, so sign only for slots that a cut
            // has passed. Any other payment could become final without being in the committee's
            // last cut.
            bits = bits.both(&state.passed);
        }
        let grown = state.applied.get(&me).is_none_or(|before| !bits.is_subset(&before.bits));
        let has_new_bits = grown && !bits.is_empty();
        // No record is needed if the rest of a triad has made the batch final without our vote.
        if !has_new_bits || state.is_final_without_us(cx.id) || !cx.is_voting() {
            return;
        }
        for (_, id, slot) in bits.iter().filter_map(|index| state.item(index)) {
            invariant!(!self.frozen.contains(&slot), "{id} is applied at the frozen {slot:?}");
        }
        let applied = self.applied_record(cx, digest, bits, state.applied.get(&me));
        let message = Message::Applied(Box::new(applied.clone()));
        // In a triad, a voter sends its record only to the gateway. The other voter does not need
        // it, because that voter's own record and the gateway's are already a quorum.
        if cx.id.is_pair_enough() && gateway != me {
            cx.send(cx.id.peer(gateway), message);
        } else {
            cx.broadcast(message);
        }
        self.merge_applied(cx, applied);
    }

    /// Signs and syncs our applied record for the payments `bits` of a batch. `before` is our
    /// previous record.
    pub(super) fn applied_record(
        &self,
        cx: &mut Cx<'_>,
        digest: &Digest,
        mut bits: Bitmap,
        before: Option<&Applied>,
    ) -> Applied {
        // Keep all bits of our previous record, even where a cut has since voided the slot, because
        // that record may have made payments final (rule "applied-stays" in protocol.md).
        if let Some(before) = before {
            bits.join(&before.bits);
        }
        let (me, open_epoch) = (cx.me().replica, self.open_epoch);
        invariant!(open_epoch > cx.ledger.epoch(), "the open epoch {open_epoch} has its cut");
        let mut applied = Applied {
            committee: cx.id.committee.digest(),
            header: *digest,
            replica: me,
            bits,
            open_epoch,
            signature: Signature([0; 64]),
        };
        applied.signature = cx.id.signer.sign(&applied.digest());
        cx.write(stored::APPLIED.put((*digest, me), &applied));
        cx.sync();
        applied
    }

    /// Broadcasts our applied record of a batch if some of its payments are not final yet. In a
    /// triad the record first goes only to the gateway, which may have crashed.
    pub(crate) fn rebroadcast_applied(&self, cx: &mut Cx<'_>, digest: &Digest) {
        let Some(state) = self.batches.get(digest) else { return };
        if let Some(own) =
            state.applied.get(&cx.me().replica).filter(|own| !own.bits.is_subset(&state.finals))
        {
            cx.broadcast(Message::Applied(Box::new(own.clone())));
        }
    }

    /// Handles a peer's applied record. It counts towards finality if its batch is live, and is
    /// only stored for receipts if the batch was evicted. An unknown batch is requested.
    pub(crate) fn on_applied(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        from: NodeId,
        applied: Applied,
    ) {
        if applied.replica == cx.me().replica {
            cx.ignore(Ignored::Own);
            check_own_applied(cx, &applied);
            return;
        }
        if let Some(state) = self.batches.get(&applied.header) {
            if state.lacks(&applied.bits) {
                fetcher.hint(cx, from.replica, applied.header);
            }
            self.answer_spared(cx, &applied);
            self.merge_applied(cx, applied);
            // Payments that have become final may have funded other certified payments.
            if !self.work.is_empty() {
                self.settle(cx);
            }
            return;
        }
        if stored::BATCHES.has(cx.reader, applied.header) {
            cx.ignore(Ignored::Decided);
            self.on_late_applied(cx, applied);
        } else {
            cx.ignore(Ignored::NoBatch);
            if applied.open_epoch > stored::pruned(cx.reader)
                && let Some(early) = fetcher.hint(cx, from.replica, applied.header)
            {
                early.applied.insert(applied.replica, applied);
            }
        }
    }

    /// Adds an applied record to its live batch, and credits the payees of the payments that become
    /// final.
    pub(super) fn merge_applied(&mut self, cx: &mut Cx<'_>, applied: Applied) {
        let quorum = cx.id.committee.quorum();
        let digest = applied.header;
        let Some(state) = self.batches.get_mut(&digest) else { return };
        if applied.bits.count() != state.count() {
            cx.ignore(Ignored::Unfit);
            return;
        }
        let newer =
            state.applied.get(&applied.replica).is_none_or(|before| extends(&applied, before));
        if !newer {
            cx.ignore(Ignored::Known);
            return;
        }
        if applied.replica != cx.me().replica {
            cx.write(stored::APPLIED.put((digest, applied.replica), &applied));
        }
        state.applied.insert(applied.replica, applied);
        let finals = Bitmap::at_least(
            state.count(),
            quorum,
            state.applied.values().map(|record| &record.bits),
        );
        let fresh = finals.without(&state.finals);
        state.finals.join(&fresh);
        let credited = fresh.both(&state.applied_here);
        if !credited.is_empty() {
            cx.ledger.prefetch(&state.payees);
        }
        let mut by_epoch: BTreeMap<Epoch, Vec<(PaymentId, u16)>> = BTreeMap::new();
        for index in fresh.iter() {
            let Some((_, id, _)) = state.item(index) else { continue };
            let epoch = final_epoch(state.applied.values(), index, quorum);
            by_epoch.entry(epoch).or_default().push((id, index));
        }
        for (epoch, payments) in by_epoch {
            cx.event(Event::Stages { stage: Stage::Final, batch: digest, epoch, payments });
        }
        for index in credited.iter() {
            self.credit(cx, &digest, index);
        }
        if !fresh.is_empty() {
            self.end_flight(cx, &digest);
        }
        self.send_outcome_to_spared(cx, digest);
    }

    pub(crate) fn certificate(&self, digest: &Digest) -> Option<Certificate> {
        Some(self.batches.get(digest)?.votes.clone())
    }

    pub(crate) fn send_certificate(&self, cx: &mut Cx<'_>, to: NodeId, digest: &Digest) {
        let live = self.batches.get(digest).map(|state| state.batch.clone());
        let Some(batch) = live.or_else(|| stored::BATCHES.get(cx.reader, *digest)?.0.into_batch())
        else {
            return;
        };
        cx.send(to, Message::Batch(Box::new(batch), None));
        if let Some(votes) =
            self.certificate(digest).or_else(|| stored::CERTIFICATES.get(cx.reader, *digest))
        {
            cx.send(to, Message::Certificate(Box::new(votes)));
        }
    }

    /// Stops voting for good if the store lacks a vote of ours that a peer has sent back.
    pub(crate) fn check_own_vote(&self, cx: &mut Cx<'_>, vote: &Vote) {
        // Look in memory first, because the store has the vote in one row with the whole batch.
        let live = self.batches.get(&vote.header).and_then(|s| s.votes.by(cx.me().replica));
        if live.is_some_and(|part| part.bits == vote.bits) {
            return;
        }
        let stored = stored::BATCHES.get(cx.reader, vote.header).and_then(|(_, own)| own);
        if stored.is_none() && cx.is_number_deleted(vote.gateway, vote.number) {
            // The vote was pruned, not lost: pruning deletes a vote together with the stored record
            // of its batch number. The store may still have the batch, if the batch was received
            // again after the pruning.
            return;
        }
        if stored.is_none_or(|own| own.bits != vote.bits) {
            cx.lost_record("a vote");
        }
    }
}

/// Stops voting for good if the store lacks an applied record of ours that it has not pruned.
pub(crate) fn check_own_applied(cx: &mut Cx<'_>, applied: &Applied) {
    let mine = stored::APPLIED.get(cx.reader, (applied.header, cx.me().replica));
    // Check for pruning even if the store has a record for this batch. We may have pruned the
    // record that the peer holds, received the batch again, and signed a different record.
    let is_deleted = stored::was_applied_deleted(cx.reader, applied.open_epoch);
    if !is_deleted && mine.is_none_or(|mine| !applied.bits.is_subset(&mine.bits)) {
        cx.lost_record("an applied record");
    }
}

/// Stores an applied record of a batch that is not live, if it extends its signer's stored one.
/// Returns whether it did.
pub(super) fn keep_applied(cx: &mut Cx<'_>, applied: &Applied) -> bool {
    let known = stored::APPLIED.get(cx.reader, (applied.header, applied.replica));
    let is_new = known.is_none_or(|known| extends(applied, &known));
    if is_new {
        cx.write(stored::APPLIED.put((applied.header, applied.replica), applied));
        cx.event(Event::LateRecord);
    }
    is_new
}

fn send_applied(cx: &mut Cx<'_>, to: NodeId, digest: &Digest) {
    if let Some(applied) = stored::APPLIED.get(cx.reader, (*digest, cx.me().replica)) {
        cx.send(to, Message::Applied(Box::new(applied)));
    }
}

fn count_bits(state: &BatchState, quorum: usize) -> Bitmap {
    let count = state.count();
    if planted(Bug::CountVotesPerBatch) && state.votes.voters() >= quorum {
        Bitmap::from_fn(count, |index| state.votes.votes.iter().any(|part| part.bits.get(index)))
    } else {
        state.votes.certified(count, quorum)
    }
}

/// Returns whether `applied` has all bits of `before`, and more. Only such a record may replace
/// `before`, whose bits may have made payments final.
fn extends(applied: &Applied, before: &Applied) -> bool {
    before.bits.is_subset(&applied.bits) && applied.bits != before.bits
}

/// Returns the epoch by whose cut, at the latest, the final payment at `index` is in the shard's
/// state.
///
/// A signer's report for its [open epoch](Applied::open_epoch) will list the payment, unless an
/// earlier cut includes it. A receipt uses the q records with the lowest open epochs among those
/// that name the payment. The result is the highest of these q epochs.
fn final_epoch<'a>(records: impl Iterator<Item = &'a Applied>, index: u16, quorum: usize) -> Epoch {
    let mut epochs: SmallVec<[Epoch; 9]> =
        records.filter(|record| record.bits.get(index)).map(|r| r.open_epoch).collect();
    epochs.sort_unstable();
    quorum.checked_sub(1).and_then(|nth| epochs.get(nth).copied()).unwrap_or_default()
}
