//! Locks that get no certificate (protocol.md 5.1).
//!
//! A voter has one lock for each slot. It must keep that lock until a cut passes the slot, because
//! a certificate may exist that it has not seen. But a payment behind a lost race may never be
//! funded, so a lock must not keep its batch in the window. When the batch leaves, the lock moves
//! to the store. There it *sleeps*, and costs nothing but its payer's address in memory, until the
//! payer's seq or balance changes.
//!
//! A payer is *awake* while its next payment is locked and could go. The gateway of that payment
//! may be gone, so this replica queues it itself.
//!
//! A voter accepts only seqs that continue from the payer's next one, within one batch. So a payer
//! has at most 1,024 sleeping locks.

use super::{BatchState, Certify, RETRY_DOUBLINGS};
use crate::context::{Cx, Timer};
use crate::fetch::Fetcher;
use crate::planted::{Bug, planted};
use crate::ports::{Column, Reader};
use crate::stored;
use crate::table::Table;
use crate::timeouts::Wait;
use smt_types::{Address, Bitmap, Digest, PaymentId, Seq, SignedPayment, Slot};
use std::collections::BTreeMap;

/// The payers of such locks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Locks {
    /// Payers that have locks in the store.
    stored: Table<Address, ()>,
    /// Payers that are awake, each with its next seq at the time when it woke or last had a void
    /// slot.
    awake: BTreeMap<Address, Seq>,
}

impl Locks {
    /// After a start: finds the payers with locks in the store, and wakes them.
    pub(super) fn restore(&mut self, cx: &mut Cx<'_>) {
        let mut from = Slot { payer: Address::default(), seq: Seq(0) };
        while let Some(Slot { payer, .. }) = stored::next_lock(cx.reader, &from) {
            self.stored.insert(payer, ());
            self.wake(cx, payer);
            from = Slot { payer, seq: Seq(u64::MAX) };
        }
    }

    /// The payment that the store holds as the lock of a slot. Other payers than those with such
    /// locks cost no read.
    pub(super) fn sleeping(&self, reader: &dyn Reader, slot: &Slot) -> Option<SignedPayment> {
        self.has_stored(&slot.payer).then(|| stored::lock(reader, slot)).flatten()
    }

    fn has_stored(&self, payer: &Address) -> bool {
        !self.stored.is_empty() && self.stored.contains_key(payer)
    }

    /// A batch leaves memory: its locks on open slots move to the store, in the same write.
    pub(super) fn store(&mut self, cx: &mut Cx<'_>, state: &BatchState) {
        let open = state.locked.without(&state.passed);
        for (payment, _, slot) in open.iter().filter_map(|index| state.item(index)) {
            if !planted(Bug::DropLocksWithBatches) {
                cx.write(stored::put(Column::Lock, stored::slot_key(&slot), payment));
            }
            self.stored.insert(slot.payer, ());
            self.wake(cx, slot.payer);
        }
    }

    /// The seq or the balance of an account has changed, so a sleeping lock of it may be able to
    /// go.
    pub(crate) fn stir(&mut self, cx: &mut Cx<'_>, payer: Address) {
        if self.has_stored(&payer) {
            self.wake(cx, payer);
        }
    }

    /// A cut has voided a slot of this payer. Its later locks are likely to be contested too, so
    /// they are tried one at a time again.
    pub(crate) fn note_void(&mut self, payer: &Address, next: Seq) {
        if let Some(since) = self.awake.get_mut(payer) {
            *since = next;
        }
    }

    fn wake(&mut self, cx: &mut Cx<'_>, payer: Address) {
        if self.awake.is_empty() {
            cx.arm(cx.id.jitter(&Digest(payer.0), cx.wait_us(Wait::Lock) / 2), Timer::Relock);
        }
        self.awake
            .entry(payer)
            .or_insert_with(|| cx.ledger.account(&payer).unwrap_or_default().next_seq);
    }

    /// Deletes a payer's locks on slots that cuts have passed. Returns the lowest seq that still
    /// has one in the store.
    fn delete_passed(&mut self, cx: &mut Cx<'_>, payer: Address) -> Option<Seq> {
        let mut from = self.has_stored(&payer).then_some(Slot { payer, seq: Seq(0) })?;
        while let Some(slot) =
            stored::next_lock(cx.reader, &from).filter(|slot| slot.payer == payer)
        {
            if slot.seq >= cx.ledger.cut_seq(&payer) {
                return Some(slot.seq);
            }
            cx.write(stored::delete(Column::Lock, stored::slot_key(&slot)));
            from.seq = slot.seq.next()?;
        }
        self.stored.remove(&payer);
        None
    }
}

impl Certify {
    /// Locks the slots that a vote of ours accepts, and arms a timer for those that get no
    /// certificate.
    pub(crate) fn lock(&mut self, cx: &mut Cx<'_>, digest: &Digest, bits: &Bitmap) {
        let Some(state) = self.batches.get_mut(digest).filter(|_| !bits.is_empty()) else { return };
        state.locked.join(bits);
        for (_, id, slot) in bits.iter().filter_map(|index| state.item(index)) {
            self.slots.entry(slot).or_default().lock = Some(id);
        }
        cx.arm(cx.id.jitter(digest, cx.wait_us(Wait::Lock)), Timer::Locks(*digest));
    }

    /// If locks of a batch have no certificate yet, this replica requests one and wakes their
    /// payers.
    pub(crate) fn on_locks_timer(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        digest: Digest,
    ) {
        self.spread_applied(cx, &digest);
        let Some(state) = self.batches.get(&digest) else { return };
        let open = state.locked.without(&state.applied_here).without(&state.passed);
        if !open.is_subset(&state.certified) {
            fetcher.hint(cx, cx.me().replica, digest);
        }
        open.iter()
            .filter_map(|index| state.item(index))
            .for_each(|(_, _, slot)| self.locks.wake(cx, slot.payer));
    }

    /// Queues the locked payments that can go. Payers that have none fall asleep.
    pub(crate) fn on_relock_timer(&mut self, cx: &mut Cx<'_>) {
        let mut awake = self.locks.awake.clone();
        awake.retain(|payer, since| self.relock(cx, *payer, *since));
        if let Some(first) = awake.keys().next() {
            cx.arm(cx.id.jitter(&Digest(first.0), cx.wait_us(Wait::Lock)), Timer::Relock);
        }
        self.locks.awake = awake;
    }

    /// Does that for one payer, and returns whether it stays awake.
    fn relock(&mut self, cx: &mut Cx<'_>, payer: Address, since: Seq) -> bool {
        let live = cx.ledger.account(&payer).unwrap_or_default();
        // A lock on a slot that is applied here can be deleted after the next cut, and one in
        // memory has no row by which it would be woken.
        let mut stays_awake =
            self.locks.delete_passed(cx, payer).is_some_and(|lowest| lowest < live.next_seq)
                || self
                    .slots
                    .get(&Slot { payer, seq: live.next_seq })
                    .is_some_and(|entry| entry.lock.is_some());
        // The run doubles with each success. All at once, the locks of a payer who races at every
        // seq would fill the windows for free.
        let last = live.next_seq.0.saturating_add(live.next_seq.0.saturating_sub(since.0));
        let mut left = live.balance;
        for slot in (live.next_seq.0..=last).map(|seq| Slot { payer, seq: Seq(seq) }) {
            let Some((payment, id)) = self.locked_payment(cx.reader, &slot) else { break };
            let Some(rest) = left.after_paying(payment.payment.amount, cx.id.network.limits.fee())
            else {
                break;
            };
            (left, stays_awake) = (rest, true);
            if self.pool.get(&slot).is_none() && self.admit(cx, &payment, &id, slot).is_ok() {
                self.enqueue(cx, payment, id, slot, 0);
                // Every voter does this, and no client waits for it, so it is retried at the
                // slowest pace.
                self.pool
                    .get_mut(&slot)
                    .into_iter()
                    .for_each(|pending| pending.tries = RETRY_DOUBLINGS);
            }
        }
        stays_awake
    }

    /// The payment that is locked at a slot, in memory or in the store.
    fn locked_payment(
        &self,
        reader: &dyn Reader,
        slot: &Slot,
    ) -> Option<(SignedPayment, PaymentId)> {
        let payment = match self.slots.get(slot) {
            Some(entry) => self.payment_at(reader, slot, |id| entry.lock == Some(*id))?,
            None => self.locks.sleeping(reader, slot)?,
        };
        let id = payment.payment.id();
        Some((payment, id))
    }
}
