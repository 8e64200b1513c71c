//! Certificates, applying payments, applied records and finality (protocol.md 3.1, 5.1).

use super::{BatchState, Certify, Need, Place, SlotState};
use crate::context::Cx;
use crate::effect::{Event, Ignored, Stage};
use crate::fetch::Fetcher;
use crate::planted::{Bug, planted};
use crate::ports::{ApplyError, Column};
use crate::stored;
use smallvec::SmallVec;
use smt_types::batch::Batch;
use smt_types::evidence::Evidence;
use smt_types::message::{Message, NodeId};
use smt_types::vote::{Applied, Certificate, Vote, VotePart};
use smt_types::{
    Address, Bitmap, Bounded, Digest, Epoch, PaymentId, ReplicaIndex, Signature, Slot,
};
use std::collections::BTreeMap;

impl Certify {
    /// Votes for a batch, from anyone. Returns whether the cut may go on.
    pub(crate) fn on_certificate(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        from: NodeId,
        certificate: Certificate,
        need: Need,
    ) -> bool {
        let digest = certificate.header;
        if let Some(state) = self.batches.get(&digest) {
            let known = state.certified.clone();
            self.merge_certificate(cx, certificate);
            self.settle(cx);
            if self.batches.get(&digest).is_none_or(|state| state.certified == known) {
                cx.ignore(Ignored::Known);
                send_applied(cx, from, &digest);
            }
            return true;
        }
        let is_named = need != Need::None || planted(Bug::TakeEveryCertifiedBatch);
        match stored::batch(cx.reader, &digest) {
            // Only a liar names a batch of a closed committee under the present one.
            Some((batch, _)) if batch.header.committee != cx.id.committee.digest() => {
                cx.ignore(Ignored::Unfit)
            }
            Some((batch, _)) if is_named && self.certifies_open(cx, &batch, &certificate) => {
                self.take_guest(cx, digest, batch);
                self.merge_certificate(cx, certificate);
                self.settle(cx);
                return true;
            }
            Some(_) => {
                cx.ignore(Ignored::Decided);
                send_applied(cx, from, &digest);
            }
            None => {
                cx.ignore(Ignored::NoBatch);
                let count = certificate.votes.first().map_or(0, |part| part.bits.count());
                // Never asked for at once: the answer to the answer would go round as fast as the
                // network carries it.
                let early = match is_named {
                    _ if certificate.certified(count, cx.id.committee.quorum()).is_empty() => None,
                    true => Some(fetcher.expect(cx.now, from.replica, digest)),
                    false => fetcher.hint(cx, from.replica, digest),
                };
                if let Some(early) = early {
                    early.certificate = Some(certificate);
                }
            }
        }
        false
    }

    /// Whether a certificate proves a payment of a batch whose slot no cut has passed.
    pub(super) fn certifies_open(
        &self,
        cx: &Cx<'_>,
        batch: &Batch,
        certificate: &Certificate,
    ) -> bool {
        self.names_open(
            cx,
            batch,
            &certificate.certified(batch.header.count, cx.id.committee.quorum()),
        )
    }

    /// Whether one of the slots that `bits` of a batch name is in no cut.
    pub(crate) fn names_open(&self, cx: &Cx<'_>, batch: &Batch, bits: &Bitmap) -> bool {
        let slots = bits.iter().filter_map(|index| batch.payments.get(usize::from(index)));
        slots
            .map(|signed| signed.payment.slot())
            .any(|slot| slot.seq >= cx.ledger.cut_seq(&slot.payer))
    }

    /// Adds votes to a known batch.
    pub(crate) fn merge_certificate(&mut self, cx: &mut Cx<'_>, certificate: Certificate) {
        let digest = certificate.header;
        for vote in certificate.votes() {
            self.merge_vote(cx, vote);
        }
        self.keep_proof(cx, &certificate);
        self.recount(cx, digest);
    }

    /// Some voters may have sent this replica other votes than those in a certificate. If it proves
    /// what the votes here do not, it is kept beside them, and handed on with them. So such voters
    /// cannot keep a certificate from counting here.
    pub(crate) fn keep_proof(&mut self, cx: &mut Cx<'_>, certificate: &Certificate) {
        let (quorum, me) = (cx.id.committee.quorum(), cx.me().replica);
        let Some(state) = self.batches.get_mut(&certificate.header) else { return };
        let (count, header) = (state.count(), &state.batch.header);
        let same_batch =
            (header.gateway, header.number) == (certificate.gateway, certificate.number);
        let differs = |part: &&VotePart| {
            let known = state.votes.get(&part.replica);
            part.replica != me
                && part.bits.count() == count
                && known.is_some_and(|known| known.bits != part.bits)
        };
        let others: Vec<VotePart> = certificate.votes.iter().filter(differs).cloned().collect();
        if !same_batch || others.is_empty() {
            return;
        }
        let proves = |votes: &BTreeMap<ReplicaIndex, VotePart>| {
            Bitmap::at_least(count, quorum, votes.values().map(|part| &part.bits))
        };
        let mut votes = state.votes.clone();
        votes.extend(others.into_iter().map(|part| (part.replica, part)));
        let new = proves(&votes).without(&proves(&state.votes)).without(&state.proved);
        if new.is_empty() {
            return;
        }
        let proof = Certificate {
            votes: Bounded::truncated(votes.into_values().collect()),
            ..certificate.clone()
        };
        let key = stored::proof_key(&certificate.header, state.proofs.len());
        cx.write(stored::put(Column::Certificate, key, &proof));
        state.proved.join(&new);
        state.proofs.push(proof);
    }

    /// Adds one vote to a known batch. A second, different one is evidence against the voter and is
    /// not counted.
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
        match state.votes.get(&vote.replica) {
            None => {
                let part =
                    VotePart { replica: vote.replica, bits: vote.bits, signature: vote.signature };
                state.votes.insert(vote.replica, part);
            }
            Some(part) if part.bits == vote.bits => {}
            Some(part) => {
                let first =
                    Vote { bits: part.bits.clone(), signature: part.signature, ..vote.clone() };
                let replica = vote.replica;
                cx.record_misbehaviour(Evidence::Votes(Box::new([first, vote])), replica);
            }
        }
    }

    /// Counts the votes of a batch again: bit by bit.
    pub(crate) fn recount(&mut self, cx: &mut Cx<'_>, digest: Digest) {
        let quorum = cx.id.committee.quorum();
        let Some(state) = self.batches.get_mut(&digest) else { return };
        let mut certified = count_bits(state, quorum);
        certified.join(&state.decided);
        certified.join(&state.proved);
        let fresh = certified.without(&state.certified);
        state.certified.join(&fresh);
        if fresh.is_empty() {
            return;
        }
        if let Some(certificate) = self.certificate(&digest) {
            cx.write(stored::put(Column::Certificate, digest.0.to_vec(), &certificate));
        }
        self.dirty.insert(digest);
        self.on_certified(cx, digest, &fresh);
    }

    fn on_certified(&mut self, cx: &mut Cx<'_>, digest: Digest, fresh: &Bitmap) {
        let Certify { batches, slots, work, .. } = self;
        // Nothing is applied through a guest.
        let Some(state) = batches.get(&digest).filter(|state| state.place == Place::Window) else {
            return;
        };
        if state.since < cx.now {
            state.prefetch(slots, cx.ledger);
        }
        let (mut payments, mut forks) = (Vec::with_capacity(state.slots.len()), Vec::new());
        for index in fresh.iter() {
            let Some((_, id, slot)) = state.item(index) else { continue };
            let entry = slots.entry(slot).or_default();
            match entry.certified {
                None => (entry.certified, entry.certified_at) = (Some(id), Some((digest, index))),
                Some(other) if other == id => {
                    entry.certified_at = entry.certified_at.or(Some((digest, index)))
                }
                Some(other) => {
                    // Only beyond the fault bound. Both are kept as evidence; nothing is voted or
                    // applied here any more.
                    entry.forked = true;
                    forks.push((slot, other, id));
                    continue;
                }
            }
            if work.back() != Some(&slot.payer) {
                work.push_back(slot.payer);
            }
            payments.push((id, index));
        }
        if !payments.is_empty() {
            cx.event(Event::Stages {
                stage: Stage::Certified,
                batch: digest,
                epoch: Epoch(0),
                payments,
            });
        }
        for (slot, first, second) in forks {
            self.two_certificates(cx, slot, first, second);
        }
    }

    /// Applies whatever has become applicable, then signs what is new as applied. What becomes
    /// final by that funds more payments.
    pub(crate) fn settle(&mut self, cx: &mut Cx<'_>) {
        loop {
            while let Some(payer) = self.work.pop_front() {
                while self.apply_next(cx, payer) {}
                self.line_up(cx, payer);
            }
            if self.dirty.is_empty() {
                return;
            }
            for digest in std::mem::take(&mut self.dirty) {
                self.sign_applied(cx, &digest);
            }
        }
    }

    /// Applies the payer's next payment if it is certified and funded. Returns whether it did.
    fn apply_next(&mut self, cx: &mut Cx<'_>, payer: Address) -> bool {
        let live = cx.ledger.account(&payer).unwrap_or_default();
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
                // Its funding is final somewhere, or voters would not have accepted it. This
                // replica hears of it, or the cut brings it.
                self.unfunded.insert(payer);
                return false;
            }
            Err(ApplyError::Seq { .. }) => return false,
        }
        self.mark_applied(&slot, id);
        self.done_in_pool(cx, &slot, &id);
        if is_final {
            self.credit(cx, &digest, index);
        }
        true
    }

    /// A payment that is applied here is final: its payee may spend the money.
    fn credit(&mut self, cx: &mut Cx<'_>, digest: &Digest, index: u16) {
        let Certify { batches, slots, .. } = self;
        let Some(payment) = batches.get(digest).and_then(|state| state.known(index)) else {
            return;
        };
        let payee = payment.payment.payee;
        if !cx.me().shard.contains(&payee) {
            return;
        }
        let Some(entry) =
            slots.get_mut(&payment.slot).filter(|e| !e.credited && e.applied == Some(payment.id))
        else {
            return;
        };
        entry.credited = true;
        cx.ledger.credit(payment);
        if self.unfunded.remove(&payee) {
            self.look_at(payee);
        }
        self.line_up(cx, payee);
    }

    fn sign_applied(&mut self, cx: &mut Cx<'_>, digest: &Digest) {
        let me = cx.me().replica;
        let Some(state) = self.batches.get(digest) else { return };
        let (mut bits, gateway) = (state.applied_bits(), state.batch.header.gateway);
        if cx.right.is_closing && !planted(Bug::ApplyAfterClosing) {
            // Any other payment could become final without being in the committee's last cut.
            bits = bits.both(&state.passed);
        }
        let grown = state.applied.get(&me).is_none_or(|before| !bits.is_subset(&before.bits));
        if bits.is_empty() || !grown || state.is_final_without_us(cx.id) || !cx.is_voting() {
            return;
        }
        // What was signed stays signed, also where a cut has voided the slot since.
        if let Some(before) = state.applied.get(&me) {
            bits.join(&before.bits);
        }
        let mut applied = Applied {
            committee: cx.id.committee.digest(),
            header: *digest,
            replica: me,
            bits,
            open_epoch: self.open_epoch,
            signature: Signature([0; 64]),
        };
        applied.signature = cx.id.signer.sign(&applied.digest());
        cx.write(stored::put(Column::Applied, stored::applied_key(digest, me), &applied));
        if !planted(Bug::SkipAppliedSync) {
            cx.sync();
        }
        let message = Message::Applied(Box::new(applied.clone()));
        // Where two are a quorum, the gateway's own record makes a payment final for each voter.
        if cx.id.is_pair_enough() && gateway != me {
            cx.send(cx.id.peer(gateway), message);
        } else {
            cx.broadcast(message);
        }
        self.merge_applied(cx, applied);
    }

    /// Sends our applied record of a batch that is not final yet to all: its gateway may be gone.
    pub(crate) fn spread_applied(&self, cx: &mut Cx<'_>, digest: &Digest) {
        let Some(state) = self.batches.get(digest) else { return };
        if let Some(own) =
            state.applied.get(&cx.me().replica).filter(|own| !own.bits.is_subset(&state.finals))
        {
            cx.broadcast(Message::Applied(Box::new(own.clone())));
        }
    }

    /// A peer's applied record.
    pub(crate) fn on_applied(&mut self, cx: &mut Cx<'_>, fetcher: &mut Fetcher, applied: Applied) {
        if applied.replica == cx.me().replica {
            cx.ignore(Ignored::Own);
            check_own_applied(cx, &applied);
            return;
        }
        if let Some(state) = self.batches.get(&applied.header) {
            if state.lacks(&applied.bits) {
                // Certified elsewhere, and neither certified nor applied here.
                fetcher.hint(cx, applied.replica, applied.header);
            }
            self.answer_told(cx, &applied);
            self.merge_applied(cx, applied);
            if !self.work.is_empty() {
                self.settle(cx);
            }
            return;
        }
        match stored::batch(cx.reader, &applied.header) {
            Some((batch, _)) if batch.header.committee != cx.id.committee.digest() => {
                cx.ignore(Ignored::Unfit)
            }
            Some(_) => {
                cx.ignore(Ignored::Decided);
                keep_applied(cx, &applied);
            }
            None => {
                cx.ignore(Ignored::NoBatch);
                if applied.open_epoch > stored::pruned(cx.reader)
                    && let Some(early) = fetcher.hint(cx, applied.replica, applied.header)
                {
                    early.applied.insert(applied.replica, applied);
                }
            }
        }
    }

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
            let key = stored::applied_key(&digest, applied.replica);
            cx.write(stored::put(Column::Applied, key, &applied));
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
            self.slots.prefetch_values(&state.slots, SlotState::touch);
            cx.ledger.prefetch(
                &state.batch.payments.iter().map(|signed| signed.payment.payee).collect::<Vec<_>>(),
            );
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
        self.tell_spared(cx, digest);
    }

    /// All votes known for a live batch.
    pub(crate) fn certificate(&self, digest: &Digest) -> Option<Certificate> {
        let state = self.batches.get(digest)?;
        let header = &state.batch.header;
        Some(Certificate {
            committee: header.committee,
            gateway: header.gateway,
            number: header.number,
            header: *digest,
            votes: Bounded::truncated(state.votes.values().cloned().collect()),
        })
    }

    /// Sends a batch with all certificates known for it.
    pub(crate) fn send_certificate(&self, cx: &mut Cx<'_>, to: NodeId, digest: &Digest) {
        let (batch, certificates) = match self.batches.get(digest) {
            Some(state) => {
                let proofs = state.proofs.iter().cloned();
                (
                    state.batch.clone(),
                    self.certificate(digest).into_iter().chain(proofs).collect::<Vec<_>>(),
                )
            }
            None => match stored::batch(cx.reader, digest) {
                Some((batch, _)) => (batch, stored::certificates(cx.reader, digest)),
                None => return,
            },
        };
        cx.send(to, Message::Batch(Box::new(batch), None));
        for certificate in certificates {
            cx.send(to, Message::Certificate(Box::new(certificate)));
        }
    }

    /// A vote with our signature that somebody else holds: the store must have it.
    pub(crate) fn check_own_vote(&self, cx: &mut Cx<'_>, vote: &Vote) {
        let stored = stored::batch(cx.reader, &vote.header).and_then(|(_, own)| own);
        if stored.is_none() && cx.is_number_deleted(vote.gateway, vote.number) {
            // Vote and number are deleted together. The batch may have come again since.
            return;
        }
        let live = self.batches.get(&vote.header).and_then(|s| s.votes.get(&cx.me().replica));
        let same = live.is_some_and(|part| part.bits == vote.bits)
            || stored.is_some_and(|own| own.bits == vote.bits);
        if !same {
            cx.lost_record("a vote");
        }
    }
}

/// An applied record with our signature that somebody else holds: the store must have it.
pub(crate) fn check_own_applied(cx: &mut Cx<'_>, applied: &Applied) {
    let mine = stored::applied_by(cx.reader, &applied.header, cx.me().replica);
    let is_deleted = if planted(Bug::RetireForDeletedRecord) {
        mine.is_none() && applied.open_epoch <= stored::pruned(cx.reader)
    } else {
        // A record that is here now says nothing of an older one, because a deleted batch can come
        // back and be signed anew.
        stored::was_applied_deleted(cx.reader, applied.open_epoch)
    };
    if !is_deleted && mine.is_none_or(|mine| !applied.bits.is_subset(&mine.bits)) {
        cx.lost_record("an applied record");
    }
}

/// Stores an applied record of a batch that is not live, for receipts: the larger one if two come.
/// Returns whether it did.
pub(super) fn keep_applied(cx: &mut Cx<'_>, applied: &Applied) -> bool {
    let known = stored::applied_by(cx.reader, &applied.header, applied.replica);
    let is_new = known.is_none_or(|known| extends(applied, &known));
    if is_new {
        cx.write(stored::put(
            Column::Applied,
            stored::applied_key(&applied.header, applied.replica),
            applied,
        ));
        cx.event(Event::LateRecord);
    }
    is_new
}

fn send_applied(cx: &mut Cx<'_>, to: NodeId, digest: &Digest) {
    if let Some(applied) = stored::applied_by(cx.reader, digest, cx.me().replica) {
        cx.send(to, Message::Applied(Box::new(applied)));
    }
}

/// Bits with a quorum of votes.
fn count_bits(state: &BatchState, quorum: usize) -> Bitmap {
    let count = state.count();
    let enough = state.votes.len() >= quorum;
    if planted(Bug::AndInsteadOfCount) {
        Bitmap::from_fn(count, |index| {
            enough && state.votes.values().all(|part| part.bits.get(index))
        })
    } else if planted(Bug::CountVotesPerBatch) {
        Bitmap::from_fn(count, |index| {
            enough && state.votes.values().any(|part| part.bits.get(index))
        })
    } else {
        Bitmap::at_least(count, quorum, state.votes.values().map(|part| &part.bits))
    }
}

/// Whether an applied record names all that `before` does, and more. Any other one is ignored: what
/// it lacks was signed, and may have made payments final.
fn extends(applied: &Applied, before: &Applied) -> bool {
    before.bits.is_subset(&applied.bits) && applied.bits != before.bits
}

/// The epoch in whose cut a final payment must be: the largest open epoch among the q smallest. A
/// receipt is made of those records.
fn final_epoch<'a>(records: impl Iterator<Item = &'a Applied>, index: u16, quorum: usize) -> Epoch {
    let mut epochs: SmallVec<[Epoch; 9]> =
        records.filter(|record| record.bits.get(index)).map(|r| r.open_epoch).collect();
    epochs.sort_unstable();
    quorum.checked_sub(1).and_then(|nth| epochs.get(nth).copied()).unwrap_or_default()
}
