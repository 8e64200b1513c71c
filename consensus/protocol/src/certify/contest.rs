//! Tracks [contested](smt_types::Slot) slots, at which a payer has signed two payments (protocol.md
//! 5.2).
//!
//! The votes for the two payments may stay split for ever, so a cut has to resolve the conflict:
//!
//! 1. A replica that learns of both payments broadcasts them.
//! 2. The replica lists the slot in its next report. From then on the slot is
//!    [frozen](crate::certify): the replica neither votes for nor applies a payment there.
//! 3. The cut either keeps one of the payments or declares the slot void (`epoch::unlock`).
//!
//! A *rival* is a conflicting payment that a peer has sent outside of any batch.

use super::Certify;
use crate::context::Cx;
use crate::effect::Ignored;
use crate::ports::Reader;
use smt_types::batch::BatchPath;
use smt_types::evidence::{Acceptance, Evidence};
use smt_types::message::Message;
use smt_types::report::{MAX_CONTESTED, Report};
use smt_types::vote::VotePart;
use smt_types::{Digest, Domain, PaymentId, ReplicaIndex, SignedPayment, Slot, hash};
use std::collections::BTreeSet;

/// The most contested slots whose payments are resent to a peer whose report omits them.
const RESENT_SLOTS_MAX: usize = 16;

fn seqs_ahead(cx: &Cx<'_>, slot: &Slot) -> u64 {
    slot.seq.0.saturating_sub(cx.ledger.cut_seq(&slot.payer).0)
}

/// Returns whether a future cut can decide the slot: no cut has decided it yet, and its payer has
/// an account. Without an account, no replica can have locked the slot, and voiding the slot would
/// create an account.
fn is_open(cx: &Cx<'_>, slot: &Slot) -> bool {
    !cx.is_passed(slot) && cx.ledger.account(&slot.payer).is_some()
}

/// Returns whether the very next cut can decide the slot. That requires that this replica has
/// applied all of the payer's earlier payments. Reports list only such slots, because the payer may
/// never reach a slot that is further ahead.
fn is_due(cx: &Cx<'_>, slot: &Slot) -> bool {
    is_open(cx, slot)
        && cx.ledger.account(&slot.payer).is_some_and(|live| slot.seq <= live.next_seq)
}

impl Certify {
    pub(crate) fn is_frozen(&self, slot: &Slot) -> bool {
        !self.frozen.is_empty() && self.frozen.contains(slot)
    }

    fn rivals_at(&self, slot: &Slot) -> impl Iterator<Item = &SignedPayment> {
        self.rivals.get(slot).into_iter().flat_map(|(_, payments)| payments)
    }

    pub(crate) fn known_at(&self, slot: &Slot) -> BTreeSet<PaymentId> {
        let entry = self.slots.get(slot);
        let batched =
            entry.into_iter().flat_map(|e| e.positions.iter().map(|(id, _, _)| *id).chain(e.lock));
        let rivals = self.rivals_at(slot).map(|payment| payment.payment.id());
        batched.chain(rivals).collect()
    }

    /// Returns a known payment for `slot` whose id satisfies `fits`.
    pub(crate) fn payment_at(
        &self,
        reader: &dyn Reader,
        slot: &Slot,
        fits: impl Fn(&PaymentId) -> bool,
    ) -> Option<SignedPayment> {
        let positions = self.slots.get(slot).into_iter().flat_map(|entry| &entry.positions);
        let batched = positions.filter(|(id, _, _)| fits(id)).find_map(|(_, digest, index)| {
            self.batches
                .get(digest)
                .and_then(|state| state.item(*index))
                .map(|(payment, _, _)| payment.clone())
        });
        let rivals = || self.rivals_at(slot).find(|payment| fits(&payment.payment.id())).cloned();
        batched.or_else(rivals).or_else(|| {
            self.locks.stored_payment(reader, slot).filter(|payment| fits(&payment.payment.id()))
        })
    }

    fn contested_pair(&self, reader: &dyn Reader, slot: &Slot) -> Option<[SignedPayment; 2]> {
        let known = self.known_at(slot);
        let mut found =
            known.iter().filter_map(|id| self.payment_at(reader, slot, |other| other == id));
        Some([found.next()?, found.next()?])
    }

    /// Marks a slot as contested and, the first time, broadcasts both of its payments.
    pub(crate) fn note_contested(&mut self, cx: &mut Cx<'_>, slot: Slot) {
        if cx.is_passed(&slot)
            || !cx.me().shard.contains(&slot.payer)
            || !self.contested.insert(slot)
        {
            return;
        }
        if let Some(pair) = self.contested_pair(cx.reader, &slot) {
            cx.broadcast(Message::Contested(Box::new(pair)));
        }
    }

    /// Makes room for the rivals of `slot`, and returns whether that succeeded.
    ///
    /// Each sender has an equal share of the slots with rivals, but a slot that occurs in a live
    /// batch is always accepted. At the limit, this evicts the sender's slot that is furthest ahead
    /// of its payer's next seq, provided that `slot` is less far ahead. So one payer cannot crowd
    /// out the others.
    fn make_room(&mut self, cx: &Cx<'_>, sender: ReplicaIndex, slot: &Slot) -> bool {
        let sent = self.rivals.iter().filter(|(_, (by, _))| *by == sender);
        if self.slots.contains_key(slot) || sent.clone().count() < cx.id.share_of(MAX_CONTESTED) {
            return true;
        }
        let furthest = sent.map(|(other, _)| (seqs_ahead(cx, other), *other)).max();
        let Some((_, furthest)) = furthest.filter(|(distance, _)| *distance > seqs_ahead(cx, slot))
        else {
            return false;
        };
        self.rivals.remove(&furthest);
        if self.known_at(&furthest).len() < 2 {
            self.contested.remove(&furthest);
        }
        true
    }

    pub(crate) fn on_contested(
        &mut self,
        cx: &mut Cx<'_>,
        sender: ReplicaIndex,
        pair: [SignedPayment; 2],
    ) {
        let [first, _] = &pair;
        let slot = first.payment.slot();
        // A peer must not be able to fill our memory with invented slots. So accept only a bounded
        // number of slots, and only if the payer has an account and the seq is not far ahead.
        if seqs_ahead(cx, &slot) > cx.id.params.hold_per_payer || !is_open(cx, &slot) {
            cx.ignore(Ignored::FarSlot);
            return;
        }
        if !self.rivals.contains_key(&slot) && !self.make_room(cx, sender, &slot) {
            cx.ignore(Ignored::Full);
            return;
        }
        for payment in pair {
            // Do not broadcast the pair, or its sender could fill our share at the other peers.
            if self.learn_rival(cx, sender, payment) {
                self.contested.insert(slot);
            }
        }
    }

    /// Records a payment that a peer has sent outside a batch, and returns whether two payments are
    /// now known at its slot. Two prove the conflict, so a third is not kept.
    pub(crate) fn learn_rival(
        &mut self,
        cx: &Cx<'_>,
        sender: ReplicaIndex,
        payment: SignedPayment,
    ) -> bool {
        let (slot, id) = (payment.payment.slot(), payment.payment.id());
        if cx.is_passed(&slot) || !cx.me().shard.contains(&slot.payer) {
            return false;
        }
        let known = self.known_at(&slot);
        if known.len() < 2 && !known.contains(&id) {
            self.rivals.entry(slot).or_insert((sender, Vec::new())).1.push(payment);
        }
        self.known_at(&slot).len() > 1
    }

    /// Drops the contested slots that no cut will decide soon. If the payer later reaches such a
    /// slot, the locks on it reveal the conflict again.
    pub(super) fn forget_contests(&mut self, cx: &Cx<'_>) {
        let mut contested = std::mem::take(&mut self.contested);
        let matters =
            |slot: &Slot| is_due(cx, slot) || (is_open(cx, slot) && self.slots.contains_key(slot));
        contested.retain(|slot| matters(slot) && self.known_at(slot).len() > 1);
        self.rivals.retain(|slot, _| contested.contains(slot));
        self.contested = contested;
    }

    /// Returns the contested slots for a report, in ascending order. If there are more than `room`,
    /// the slots nearest to their payers' next seqs are chosen. Ties are broken by hashing the
    /// payer with `base`, the digest of the newest cut, so that no choice of addresses keeps
    /// another payer out.
    pub(crate) fn contested_slots(&self, cx: &Cx<'_>, base: Digest, room: usize) -> Vec<Slot> {
        let mut slots: Vec<Slot> =
            self.contested.iter().copied().filter(|slot| is_due(cx, slot)).collect();
        slots.sort_by_cached_key(|slot| {
            (seqs_ahead(cx, slot), hash::hash_of(Domain::Report, &(base, slot.payer)))
        });
        slots.truncate(room.min(MAX_CONTESTED));
        slots.sort_unstable();
        slots
    }

    /// Sends the signer of `report` both payments of each contested slot that the report omits,
    /// because a cut voids a slot only if a quorum lists it.
    pub(crate) fn send_unlisted(&self, cx: &mut Cx<'_>, report: &Report) {
        let is_listed = |slot: &Slot| report.lists(slot);
        let unlisted = self.contested.iter().filter(|slot| is_due(cx, slot) && !is_listed(slot));
        let pairs: Vec<_> = unlisted
            .take(RESENT_SLOTS_MAX)
            .filter_map(|slot| self.contested_pair(cx.reader, slot))
            .collect();
        for pair in pairs {
            cx.send(cx.id.peer(report.replica), Message::Contested(Box::new(pair)));
        }
    }

    /// Records evidence against every replica that has voted for two payments that are both
    /// certified at one slot.
    pub(crate) fn record_two_certificates(
        &mut self,
        cx: &mut Cx<'_>,
        slot: Slot,
        first: PaymentId,
        second: PaymentId,
    ) {
        let (one, two) = (self.acceptances(&slot, first), self.acceptances(&slot, second));
        let mut named = BTreeSet::new();
        for (replica, a) in one {
            if let Some((_, b)) = two.iter().find(|(other, _)| *other == replica)
                && named.insert(replica)
            {
                cx.record_misbehaviour(Evidence::Acceptances(Box::new([a, b.clone()])), replica);
            }
        }
    }

    fn acceptances(&self, slot: &Slot, id: PaymentId) -> Vec<(ReplicaIndex, Acceptance)> {
        let Some((digest, index)) = self.certified_position(slot, &id) else { return Vec::new() };
        let Some(state) = self.batches.get(&digest) else { return Vec::new() };
        let leaves: Vec<Digest> = state.batch.payments.iter().map(SignedPayment::leaf).collect();
        let (Some(path), Some((payment, _, _))) =
            (BatchPath::of(&leaves, index), state.item(index))
        else {
            return Vec::new();
        };
        let accepting = state.votes.votes.iter().filter(|part| part.bits.get(index));
        let acceptance = |part: &VotePart| Acceptance {
            vote: state.vote_of(digest, part),
            header: state.batch.header.clone(),
            payment: payment.clone(),
            path: path.clone(),
        };
        accepting.map(|part| (part.replica, acceptance(part))).collect()
    }
}
