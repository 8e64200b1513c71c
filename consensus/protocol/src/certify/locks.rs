//! Keeps a voter's locks, and retries the locked payments that get no certificate (protocol.md
//! 5.1).
//!
//! A [lock](crate::certify) cannot time out, because a certificate may exist that the voter has not
//! seen. It lasts until a cut passes the slot.
//!
//! Usually the certificate arrives at once. If it does not, the payment's gateway may have crashed.
//! The voter then *wakes* the payer. While a payer is *awake*, a timer (`Timer::Relock`) puts its
//! locked payments into the voter's own mempool, to be batched again.
//!
//! Some locked payments can never succeed. For example, a conflicting payment may have won an
//! earlier slot and spent the funds. So a lock must not keep its batch in memory. When the batch is
//! evicted, the lock moves to the store, and only the payer's address stays in memory. If the
//! payment cannot be retried, the payer *sleeps* until its seq or balance changes.
//!
//! The store holds at most 1,024 locks of a payer, which is the size of a batch. That is because a
//! vote accepts only consecutive seqs that begin at the payer's next seq.

use super::{BatchState, Certify, RETRY_DOUBLINGS};
use crate::context::{Cx, Timer};
use crate::fetch::Fetcher;
use crate::ports::Reader;
use crate::stored;
use crate::table::Table;
use crate::timeouts::Wait;
use smt_types::report::MAX_CONTESTED;
use smt_types::{Address, Bitmap, Digest, PaymentId, Seq, SignedPayment, Slot};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(crate) struct Locks {
    stored: Table<Address, ()>,
    /// The payers that are awake. The value is the payer's next seq when the retries began, so the
    /// distance from it is the number of payments that have succeeded since. It is reset when a cut
    /// voids a slot of the payer.
    awake: BTreeMap<Address, Seq>,
    /// The locked payments that have missed their quorum because voters refuse their request ids,
    /// each with its seq and the time at which we gave it up. Retrying them is useless, so their
    /// locks wait until the payer submits a payment for the slot.
    refused: BTreeMap<Address, (Seq, PaymentId, u64)>,
}

impl Locks {
    pub(super) fn restore(&mut self, cx: &mut Cx<'_>) {
        let mut from = Slot { payer: Address::default(), seq: Seq(0) };
        while let Some((Slot { payer, .. }, _)) = stored::LOCKS.scan(cx.reader).from(from).first() {
            self.stored.insert(payer, ());
            self.wake(cx, payer);
            // Locks are ordered by payer and seq, so this skips to the next payer.
            from = Slot { payer, seq: Seq(u64::MAX) };
        }
    }

    pub(super) fn stored_payment(&self, reader: &dyn Reader, slot: &Slot) -> Option<SignedPayment> {
        self.has_stored(&slot.payer).then(|| stored::LOCKS.get(reader, *slot)).flatten()
    }

    fn has_stored(&self, payer: &Address) -> bool {
        !self.stored.is_empty() && self.stored.contains_key(payer)
    }

    /// Moves the locks of an evicted batch to the store, in the same write as the eviction. Locks
    /// on slots that a cut has passed are dropped.
    pub(super) fn store(&mut self, cx: &mut Cx<'_>, state: &BatchState) {
        let open = state.locked.without(&state.passed);
        for (payment, _, slot) in open.iter().filter_map(|index| state.item(index)) {
            cx.write(stored::LOCKS.put(slot, payment));
            self.stored.insert(slot.payer, ());
            self.wake(cx, slot.payer);
        }
    }

    /// Wakes a payer that has locks in the store. Call this when its seq or balance changes,
    /// because a locked payment may then be ready.
    pub(crate) fn wake_if_sleeping(&mut self, cx: &mut Cx<'_>, payer: Address) {
        if self.has_stored(&payer) {
            self.wake(cx, payer);
        }
    }

    /// Goes back to retrying a payer's locked payments one at a time, because after a void slot its
    /// later slots are probably contested too.
    pub(crate) fn note_void(&mut self, payer: &Address, next: Seq) {
        if let Some(since) = self.awake.get_mut(payer) {
            *since = next;
        }
    }

    pub(super) fn refused_at(&self, payer: &Address, id: &PaymentId) -> Option<u64> {
        self.refused.get(payer).filter(|(_, refused, _)| refused == id).map(|(.., at)| *at)
    }

    fn wake(&mut self, cx: &mut Cx<'_>, payer: Address) {
        // One timer serves all awake payers.
        if self.awake.is_empty() {
            cx.arm(cx.id.jitter(&Digest(payer.0), cx.wait_us(Wait::Lock) / 2), Timer::Relock);
        }
        self.awake
            .entry(payer)
            .or_insert_with(|| cx.ledger.account(&payer).unwrap_or_default().next_seq);
    }

    /// Deletes a payer's locks on slots that cuts have passed. Returns the lowest seq that still
    /// has a lock in the store.
    fn delete_passed(&mut self, cx: &mut Cx<'_>, payer: Address) -> Option<Seq> {
        let mut from = self.has_stored(&payer).then_some(Slot { payer, seq: Seq(0) })?;
        while let Some((slot, _)) = stored::LOCKS.scan(cx.reader).under(payer).from(from).first() {
            if !cx.is_passed(&slot) {
                return Some(slot.seq);
            }
            cx.write(stored::LOCKS.delete(slot));
            from.seq = slot.seq.next()?;
        }
        self.stored.remove(&payer);
        None
    }
}

impl Certify {
    pub(crate) fn lock(&mut self, cx: &mut Cx<'_>, digest: &Digest, bits: &Bitmap) {
        let Some(state) = self.batches.get_mut(digest).filter(|_| !bits.is_empty()) else { return };
        state.locked.join(bits);
        for (index, id) in (0..).zip(&state.ids).filter(|(index, _)| bits.get(*index)) {
            self.slots.of_mut((state.page, index)).lock = Some(*id);
        }
        cx.arm(cx.id.jitter(digest, cx.wait_us(Wait::Lock)), Timer::Locks(*digest));
    }

    /// Requests the certificate if a locked payment of the batch still lacks one, and wakes the
    /// payers whose locked payments are not applied yet.
    pub(crate) fn on_locks_timer(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        digest: Digest,
    ) {
        self.rebroadcast_applied(cx, &digest);
        let Some(state) = self.batches.get(&digest) else { return };
        let open = state.locked.without(&state.applied_here).without(&state.passed);
        if !open.is_subset(&state.certified) {
            fetcher.hint(cx, cx.me().replica, digest);
        }
        open.iter()
            .filter_map(|index| state.item(index))
            .for_each(|(_, _, slot)| self.locks.wake(cx, slot.payer));
    }

    pub(crate) fn on_relock_timer(&mut self, cx: &mut Cx<'_>) {
        let mut awake = self.locks.awake.clone();
        awake.retain(|payer, since| self.retry_locked(cx, *payer, *since));
        if let Some(first) = awake.keys().next() {
            cx.arm(cx.id.jitter(&Digest(first.0), cx.wait_us(Wait::Lock)), Timer::Relock);
        }
        self.locks.awake = awake;
    }

    /// Puts one payer's locked payments into the mempool, starting at the payer's next seq and
    /// stopping at the first payment that is not funded. Returns whether the payer stays awake.
    /// `since` is the payer's value in `Locks::awake`.
    fn retry_locked(&mut self, cx: &mut Cx<'_>, payer: Address, since: Seq) -> bool {
        let live = cx.ledger.account(&payer).unwrap_or_default();
        if self.locks.refused.get(&payer).is_some_and(|(seq, ..)| *seq < live.next_seq) {
            self.locks.refused.remove(&payer);
        }
        // In two cases the payer stays awake even if none of its payments is ready:
        //
        // - The store has a lock on a slot that this replica has applied. We must come back after
        //   the next cut to delete that lock.
        // - The lock on the payer's next slot is in memory. Only payers with locks in the store are
        //   woken again, so this lock would never be retried.
        let has_applied_lock =
            self.locks.delete_passed(cx, payer).is_some_and(|lowest| lowest < live.next_seq);
        let next = Slot { payer, seq: live.next_seq };
        let has_lock_in_memory = self.slots.get(&next).is_some_and(|entry| entry.lock.is_some());
        let mut stays_awake = has_applied_lock || has_lock_in_memory;
        // Retry one payment at first, and twice as many after each success. If all were retried at
        // once, a payer who signs two payments at every seq could fill the replicas' batch windows
        // for free.
        let last = live.next_seq.0.saturating_add(live.next_seq.0.saturating_sub(since.0));
        let mut left = live.balance;
        for slot in (live.next_seq.0..=last).map(|seq| Slot { payer, seq: Seq(seq) }) {
            let Some((payment, id)) = self.locked_payment(cx.reader, &slot) else { break };
            let Some(rest) = left.after_paying(payment.payment.amount, cx.id.network.limits.fee())
            else {
                break;
            };
            // An account is gone if a cut has voided the payment that created it.
            if self.locks.refused_at(&payer, &id).is_some()
                || self.requests.refuses(cx, payer.into(), &payment.payment).is_some()
                || cx.ledger.account(&payer).is_none()
            {
                break;
            }
            (left, stays_awake) = (rest, true);
            if self.mempool.get(&slot).is_none() && self.admit(cx, &payment, &id, slot).is_ok() {
                self.enqueue(cx, payment, id, slot, 0);
                // Use the longest retry delay, because every voter retries this payment and no
                // client is waiting for it.
                self.mempool
                    .get_mut(&slot)
                    .into_iter()
                    .for_each(|pending| pending.tries = RETRY_DOUBLINGS);
            }
        }
        stays_awake
    }

    /// Stops retrying our lock at `slot` if a voter has refused its request id. Call it before the
    /// payment is given up.
    pub(super) fn stop_retrying_if_refused(&mut self, cx: &mut Cx<'_>, slot: Slot) {
        let refused = self.mempool.get(&slot).filter(|pending| !pending.refused_by.is_empty());
        if let Some(pending) = refused
            && self.locked_payment(cx.reader, &slot).is_some_and(|(_, id)| id == pending.id)
        {
            self.locks.refused.insert(slot.payer, (slot.seq, pending.id, cx.now));
            self.locks.wake(cx, slot.payer);
        }
    }

    /// Returns, for each slot in `contested`, how many consecutive seqs after it are locked here
    /// (`Report::runs`).
    pub(crate) fn runs(&self, reader: &dyn Reader, contested: &[Slot]) -> Vec<(Slot, u16)> {
        // A cut has room for only so many void slots, so counting further would be wasted.
        let longest = MAX_CONTESTED.checked_div(contested.len()).unwrap_or(0);
        let run = |slot: &Slot| {
            let locked = slot
                .following()
                .take(longest)
                .take_while(|later| self.locked_payment(reader, later).is_some());
            Some((*slot, u16::try_from(locked.count()).ok().filter(|run| *run > 0)?))
        };
        contested.iter().filter_map(run).collect()
    }

    fn locked_payment(
        &self,
        reader: &dyn Reader,
        slot: &Slot,
    ) -> Option<(SignedPayment, PaymentId)> {
        let payment = match self.slots.get(slot) {
            Some(entry) => self.payment_at(reader, slot, |id| entry.lock == Some(*id))?,
            None => self.locks.stored_payment(reader, slot)?,
        };
        let id = payment.payment.id();
        Some((payment, id))
    }
}
