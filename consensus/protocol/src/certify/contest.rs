//! Contested slots: a payer signed two payments at one seq (protocol.md 5.2). Here replicas learn
//! of them, tell each other, and freeze them. The cut decides them (`epoch::unlock`).

use super::Certify;
use crate::context::Cx;
use crate::effect::Ignored;
use crate::planted::{Bug, planted};
use crate::ports::Reader;
use smt_types::batch::BatchPath;
use smt_types::evidence::{Acceptance, Evidence};
use smt_types::message::Message;
use smt_types::report::{MAX_CONTESTED, Report};
use smt_types::vote::VotePart;
use smt_types::{Digest, PaymentId, ReplicaIndex, SignedPayment, Slot};
use std::collections::BTreeSet;

/// Slots whose two payments are sent again to a peer, for each report that does not list them.
const SENT_AGAIN_MAX: usize = 16;

/// Seqs between the payer's next one and a slot that no cut has passed.
fn ahead(cx: &Cx<'_>, slot: &Slot) -> u64 {
    slot.seq.0.saturating_sub(cx.ledger.cut_seq(&slot.payer).0)
}

/// Whether a cut can decide the slot, now or later. A payer without an account has locked nothing
/// anywhere, and a void slot would give it one.
fn is_open(cx: &Cx<'_>, slot: &Slot) -> bool {
    slot.seq >= cx.ledger.cut_seq(&slot.payer) && cx.ledger.account(&slot.payer).is_some()
}

/// Whether the next cut can decide the slot. Reports list no others, because the slots before them
/// may never be filled.
fn is_due(cx: &Cx<'_>, slot: &Slot) -> bool {
    is_open(cx, slot)
        && cx.ledger.account(&slot.payer).is_some_and(|live| slot.seq <= live.next_seq)
}

impl Certify {
    /// From a report that lists a slot until its cut is executed, this replica neither votes nor
    /// applies there.
    pub(crate) fn is_frozen(&self, slot: &Slot) -> bool {
        !self.frozen.is_empty() && self.frozen.contains(slot) && !planted(Bug::IgnoreFreeze)
    }

    /// The different payments known for a slot.
    pub(crate) fn known_at(&self, slot: &Slot) -> BTreeSet<PaymentId> {
        let entry = self.slots.get(slot);
        let batched =
            entry.into_iter().flat_map(|e| e.positions.iter().map(|(id, _, _)| *id).chain(e.lock));
        let rivals =
            self.rivals.get(slot).into_iter().flatten().map(|payment| payment.payment.id());
        batched.chain(rivals).collect()
    }

    /// A payment known for a slot that `fits`.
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
        let rivals = || {
            self.rivals
                .get(slot)
                .into_iter()
                .flatten()
                .find(|payment| fits(&payment.payment.id()))
                .cloned()
        };
        batched.or_else(rivals).or_else(|| {
            self.locks.sleeping(reader, slot).filter(|payment| fits(&payment.payment.id()))
        })
    }

    fn contested_pair(&self, reader: &dyn Reader, slot: &Slot) -> Option<[SignedPayment; 2]> {
        let known = self.known_at(slot);
        let mut found =
            known.iter().filter_map(|id| self.payment_at(reader, slot, |other| other == id));
        Some([found.next()?, found.next()?])
    }

    /// Two payments at one slot of this shard: both are sent to the peers, once.
    pub(crate) fn note_contested(&mut self, cx: &mut Cx<'_>, slot: Slot) {
        if slot.seq < cx.ledger.cut_seq(&slot.payer)
            || !cx.me().shard.contains(&slot.payer)
            || !self.contested.insert(slot)
        {
            return;
        }
        if let Some(pair) = self.contested_pair(cx.reader, &slot) {
            cx.broadcast(Message::Contested(Box::new(pair)));
        }
    }

    /// Whether there is room for one more slot that peers name. If not, the furthest ahead makes
    /// room for a nearer one, so that one payer cannot keep out the others.
    fn make_room(&mut self, cx: &Cx<'_>, slot: &Slot) -> bool {
        if self.rivals.len() < MAX_CONTESTED || self.slots.contains_key(slot) {
            return true;
        }
        let furthest = self.rivals.keys().map(|other| (ahead(cx, other), *other)).max();
        let Some((_, furthest)) = furthest.filter(|(distance, _)| *distance > ahead(cx, slot))
        else {
            return false;
        };
        self.rivals.remove(&furthest);
        if self.known_at(&furthest).len() < 2 {
            self.contested.remove(&furthest);
        }
        true
    }

    /// A peer knows two payments of one slot.
    pub(crate) fn on_contested(&mut self, cx: &mut Cx<'_>, pair: [SignedPayment; 2]) {
        let [first, _] = &pair;
        let slot = first.payment.slot();
        // Peers must not fill memory with slots of their own making: only near ones, of accounts
        // that exist, and a bounded number.
        if ahead(cx, &slot) > cx.id.params.hold_per_payer || !is_open(cx, &slot) {
            cx.ignore(Ignored::FarSlot);
            return;
        }
        if !self.rivals.contains_key(&slot) && !self.make_room(cx, &slot) {
            cx.ignore(Ignored::Full);
            return;
        }
        for payment in pair {
            self.learn_rival(cx, payment);
        }
    }

    /// A payment seen outside a batch, at a slot where another is known or will be in a moment.
    pub(crate) fn learn_rival(&mut self, cx: &mut Cx<'_>, payment: SignedPayment) {
        let (slot, id) = (payment.payment.slot(), payment.payment.id());
        if slot.seq < cx.ledger.cut_seq(&slot.payer)
            || slot.payer.shard(cx.id.network.level) != cx.me().shard
        {
            return;
        }
        let known = self.known_at(&slot);
        if known.len() < 2 && !known.contains(&id) {
            self.rivals.entry(slot).or_default().push(payment);
        }
        if self.known_at(&slot).len() > 1 {
            self.note_contested(cx, slot);
        }
    }

    /// Drops the contested slots that no cut will decide soon. If a payer gets as far as one, the
    /// locks there bring the conflict up again.
    pub(super) fn forget_contests(&mut self, cx: &Cx<'_>) {
        let mut contested = std::mem::take(&mut self.contested);
        let matters =
            |slot: &Slot| is_due(cx, slot) || (is_open(cx, slot) && self.slots.contains_key(slot));
        contested.retain(|slot| matters(slot) && self.known_at(slot).len() > 1);
        self.rivals.retain(|slot, _| contested.contains(slot));
        self.contested = contested;
    }

    /// The contested slots that a report lists, ascending. If there are more than `room`, the
    /// nearest ones are listed.
    pub(crate) fn contested_slots(&self, cx: &Cx<'_>, room: usize) -> Vec<Slot> {
        let mut slots: Vec<Slot> =
            self.contested.iter().copied().filter(|slot| is_due(cx, slot)).collect();
        slots.sort_by_cached_key(|slot| ahead(cx, slot));
        slots.truncate(room.min(MAX_CONTESTED));
        slots.sort_unstable();
        slots
    }

    /// Sends a peer both payments of slots that its report does not list: a slot is freed when all
    /// reports list it.
    pub(crate) fn send_unlisted(&self, cx: &mut Cx<'_>, report: &Report) {
        let is_listed = |slot: &Slot| report.lists(slot);
        let unlisted = self.contested.iter().filter(|slot| is_due(cx, slot) && !is_listed(slot));
        let pairs: Vec<_> = unlisted
            .take(SENT_AGAIN_MAX)
            .filter_map(|slot| self.contested_pair(cx.reader, slot))
            .collect();
        for pair in pairs {
            cx.send(cx.id.peer(report.replica), Message::Contested(Box::new(pair)));
        }
    }

    /// Two certificates at one slot, which takes more faulty replicas than the committee bears:
    /// evidence against whoever voted for both.
    pub(crate) fn two_certificates(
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

    /// Votes that accept a certified payment, each with what proves it.
    fn acceptances(&self, slot: &Slot, id: PaymentId) -> Vec<(ReplicaIndex, Acceptance)> {
        let Some((digest, index)) = self.certified_position(slot, &id) else { return Vec::new() };
        let Some(state) = self.batches.get(&digest) else { return Vec::new() };
        let leaves: Vec<Digest> = state.batch.payments.iter().map(SignedPayment::leaf).collect();
        let (Some(path), Some((payment, _, _))) =
            (BatchPath::of(&leaves, index), state.item(index))
        else {
            return Vec::new();
        };
        let proofs = state.proofs.iter().flat_map(|proof| proof.votes.iter());
        let accepting = state.votes.values().chain(proofs).filter(|part| part.bits.get(index));
        let acceptance = |part: &VotePart| Acceptance {
            vote: state.vote_of(digest, part),
            header: state.batch.header.clone(),
            payment: payment.clone(),
            path: path.clone(),
        };
        accepting.map(|part| (part.replica, acceptance(part))).collect()
    }
}
