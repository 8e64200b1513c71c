//! The gateway's mempool: the payments that it has admitted and not yet applied, by payer and seq.
//!
//! The *line* is a FIFO queue of the payers that may have payments ready for a batch.
//!
//! A payer's *funded run* is its payments here from its next seq on, as far as they have no gap and
//! its balance covers them all. Every other payment is *held*. Held payments may never pay a fee,
//! so they have a limit of their own and cannot crowd out the funded runs.
//!
//! The mempool's capacity follows the limit on the payments in [`Flight`]. In all methods, `max` is
//! the configured upper limit of that capacity.

use super::flight::Flight;
use crate::planted::{Bug, planted};
use crate::table::{Table, capacity_after_cut};
use crate::timeouts::{RoundTrip, Wait};
use smallvec::SmallVec;
use smt_types::{Address, Amount, PaymentId, ReplicaIndex, Seq, SignedPayment, Slot};
use std::collections::{BTreeSet, VecDeque};

#[derive(Clone, Debug)]
pub(crate) struct Pending {
    pub(crate) payment: SignedPayment,
    pub(crate) id: PaymentId,
    /// When the payment arrived, or was last found waiting behind other payments of its payer.
    pub(crate) since: u64,
    pub(crate) not_before: u64,
    pub(crate) tries: u32,
    pub(crate) in_batch: bool,
    pub(crate) refused_by: BTreeSet<ReplicaIndex>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Funds {
    pub(crate) next_seq: Seq,
    pub(crate) balance: Amount,
    pub(crate) fee: Amount,
    /// Whether two payments compete for the next seq. The run then ends there, because a payer can
    /// stall its later payments in this way at no cost.
    pub(crate) is_disputed: bool,
}

/// The number of payments in a funded run, and the sum of their amounts.
#[derive(Clone, Copy, Debug, Default)]
struct Run {
    count: usize,
    sum: u64,
}

impl Run {
    fn is_funded(self, funds: Funds) -> bool {
        let fees = funds.fee.0.checked_mul(self.count as u64).map(Amount);
        let rest = fees.and_then(|fees| funds.balance.after_paying(Amount(self.sum), fees));
        (rest.is_some() || planted(Bug::FundEveryRun)) && (self.count <= 1 || !funds.is_disputed)
    }

    /// Returns the run with one more payment, unless that leaves a gap or is not funded.
    fn with(self, SignedPayment { payment, .. }: &SignedPayment, funds: Funds) -> Option<Run> {
        let follows = payment.seq.0.checked_sub(funds.next_seq.0)? == self.count as u64;
        let (count, sum) = (self.count.checked_add(1)?, self.sum.checked_add(payment.amount.0)?);
        Some(Run { count, sum }).filter(|run| follows && run.is_funded(funds))
    }

    fn without(self, pending: &Pending) -> Run {
        let sum = self.sum.saturating_sub(pending.payment.payment.amount.0);
        Run { count: self.count.saturating_sub(1), sum }
    }
}

/// One payer's payments, in ascending order of seq.
#[derive(Clone, Debug, Default)]
struct Queue {
    waiting: SmallVec<[(Seq, Pending); 1]>,
    /// The funded run, which is a prefix of `waiting`.
    run: Run,
    in_line: bool,
}

impl Queue {
    fn position(&self, seq: Seq) -> Result<usize, usize> {
        self.waiting.binary_search_by_key(&seq, |(seq, _)| *seq)
    }

    fn set_run(&mut self, run: Run, funded: &mut usize) {
        *funded = funded.saturating_sub(self.run.count).saturating_add(run.count);
        self.run = run;
    }

    fn shortened(&self, fits: impl Fn(Run) -> bool) -> Run {
        let (mut run, mut last) = (self.run, self.waiting.iter().take(self.run.count).rev());
        while let Some((_, pending)) = last.next().filter(|_| !fits(run)) {
            run = run.without(pending);
        }
        run
    }
}

/// The mempool's minimum capacity, unless the shard has shown that it is too slow for so many.
pub const ROOM_MIN: usize = 1_024;

/// Replaces `ROOM_MIN` as the minimum capacity if the mempool was empty a moment ago. This admits a
/// short burst of payments, which does not delay anybody yet.
pub const BURST_MAX: usize = 8_192;

/// The number of extra payments that a full mempool admits from payers who have not paid recently.
/// These extra places are called the reserve.
pub const RESERVE: usize = 256;

#[derive(Clone, Debug, Default)]
pub(crate) struct Mempool {
    /// The number of payments that have arrived since the last batch and are not held.
    pub(crate) fresh: usize,
    pub(crate) flight: Flight,
    /// The committee's round trip. It affects the capacity, because payments stay in the mempool
    /// while their votes are in flight.
    pub(crate) round_trip: RoundTrip,
    payers: Table<Address, Queue>,
    payments: usize,
    funded: usize,
    /// The start and the end of the current busy period. It starts when a payment arrives and the
    /// mempool has only held payments or none. It ends with the newest arrival.
    busy: (u64, u64),
    line: VecDeque<Address>,
    /// When each payment's initial wait ends, after which the gateway first checks whether to retry
    /// it or give it up. The times ascend, because all payments wait equally long. Some of these
    /// payments may have left the mempool already.
    waits: VecDeque<(u64, Slot)>,
}

impl Mempool {
    /// Frees the memory that an earlier burst has left behind.
    pub(crate) fn shrink(&mut self) {
        self.payers.shrink_to(capacity_after_cut(self.payers.len()));
        self.line.shrink_to(capacity_after_cut(self.line.len()));
        self.waits.shrink_to(capacity_after_cut(self.waits.len()));
    }

    /// Returns how many more payments the mempool admits. It admits only as many as may be in
    /// flight, because a longer queue only delays everybody (Nichols and Jacobson,
    /// "Controlling Queue Delay", ACM Queue 2012).
    pub(crate) fn room(&self, max: usize) -> usize {
        self.room_beyond(max, 0)
    }

    pub(crate) fn has_reserve_for(&self, payer: &Address, max: usize) -> bool {
        !self.has(payer) && self.room_beyond(max, RESERVE) > 0
    }

    /// Returns whether there is room for another held payment.
    pub(crate) fn may_hold(&self, max: usize) -> bool {
        self.payments.saturating_sub(self.funded) < max / 2
    }

    pub(crate) fn has(&self, payer: &Address) -> bool {
        self.payers.get(payer).is_some_and(|queue| !queue.waiting.is_empty())
    }

    pub(crate) fn is_funded(&self, slot: &Slot) -> bool {
        let is_in_run =
            |queue: &Queue| queue.position(slot.seq).is_ok_and(|at| at < queue.run.count);
        self.payers.get(&slot.payer).is_some_and(is_in_run)
    }

    pub(crate) fn would_hold(&self, payer: &Address, new: &SignedPayment, funds: Funds) -> bool {
        let run = self.payers.get(payer).map(|queue| queue.run).unwrap_or_default();
        run.with(new, funds).is_none()
    }

    /// Fits a payer's run to its `funds`, with one step for each payment that enters or leaves the
    /// run. If too many payments are held then, returns the slots of this payer's last held ones,
    /// which the caller must drop.
    pub(crate) fn update_run(&mut self, payer: Address, funds: Funds, max: usize) -> Vec<Slot> {
        let Some(queue) = self.payers.get_mut(&payer) else { return Vec::new() };
        let has_next = queue.waiting.first().is_some_and(|(seq, _)| *seq == funds.next_seq);
        let mut run = queue.shortened(|run| has_next && run.is_funded(funds));
        while let Some((_, next)) = queue.waiting.get(run.count)
            && let Some(longer) = run.with(&next.payment, funds)
        {
            run = longer;
        }
        queue.set_run(run, &mut self.funded);
        let surplus = self.payments.saturating_sub(self.funded).saturating_sub(max / 2);
        let held = queue.waiting.iter().skip(run.count);
        held.rev().take(surplus).map(|(seq, _)| Slot { payer, seq: *seq }).collect()
    }

    fn room_beyond(&self, max: usize, more: usize) -> usize {
        let wait_us = self.round_trip.wait_us(Wait::Queue);
        // There are two limits. The first follows how fast payments become final, and ignores held
        // payments because they delay nobody. The second is `max`, which counts all payments.
        let (since, newest) = self.busy;
        let min_capacity = if self.flight.at_capacity.is_some() {
            0
        } else if self.funded == 0 || newest.saturating_sub(since) < wait_us {
            BURST_MAX
        } else {
            ROOM_MIN
        };
        let limit = usize::try_from(self.flight.limit).unwrap_or(max).max(min_capacity).min(max);
        limit
            .saturating_add(more)
            .saturating_sub(self.funded)
            .min(max.saturating_add(more).saturating_sub(self.payments))
    }

    pub(crate) fn len(&self) -> usize {
        self.payments
    }

    pub(crate) fn get(&self, slot: &Slot) -> Option<&Pending> {
        let queue = self.payers.get(&slot.payer)?;
        queue
            .position(slot.seq)
            .ok()
            .and_then(|at| queue.waiting.get(at))
            .map(|(_, pending)| pending)
    }

    pub(crate) fn get_mut(&mut self, slot: &Slot) -> Option<&mut Pending> {
        let queue = self.payers.get_mut(&slot.payer)?;
        let at = queue.position(slot.seq).ok()?;
        queue.waiting.get_mut(at).map(|(_, pending)| pending)
    }

    /// Adds a payment at a free slot. It is held until the next `update_run`. Its initial wait ends
    /// at `wait_until`, which must not be earlier than that of any previous call.
    pub(crate) fn insert(&mut self, slot: Slot, pending: Pending, wait_until: u64) {
        if self.funded == 0 {
            self.busy.0 = pending.since;
        }
        self.busy.1 = pending.since;
        let queue = self.payers.entry(slot.payer).or_default();
        let Err(at) = queue.position(slot.seq) else { return };
        queue.set_run(queue.shortened(|run| run.count <= at), &mut self.funded);
        queue.waiting.insert(at, (slot.seq, pending));
        self.payments = self.payments.saturating_add(1);
        self.waits.push_back((wait_until, slot));
    }

    /// Removes the payment at `slot`. If the payer is in the line, its empty queue stays until
    /// `next_payer` reaches it.
    pub(crate) fn remove(&mut self, slot: &Slot) -> Option<Pending> {
        let queue = self.payers.get_mut(&slot.payer)?;
        let at = queue.position(slot.seq).ok()?;
        // The first payment usually leaves because it is applied, so the rest of the run stays.
        let run = match queue.waiting.first().filter(|_| at == 0 && queue.run.count > 0) {
            Some((_, first)) => queue.run.without(first),
            None => queue.shortened(|run| run.count <= at),
        };
        queue.set_run(run, &mut self.funded);
        let (_, pending) = queue.waiting.remove(at);
        self.payments = self.payments.saturating_sub(1);
        if queue.waiting.is_empty() && !queue.in_line {
            self.payers.remove(&slot.payer);
        }
        Some(pending)
    }

    pub(crate) fn line_up(&mut self, payer: Address) -> bool {
        let Some(queue) =
            self.payers.get_mut(&payer).filter(|queue| !queue.in_line && !queue.waiting.is_empty())
        else {
            return false;
        };
        queue.in_line = true;
        self.line.push_back(payer);
        true
    }

    pub(crate) fn next_payer(&mut self) -> Option<Address> {
        let payer = self.line.pop_front()?;
        if let Some(queue) = self.payers.get_mut(&payer) {
            queue.in_line = false;
            if queue.waiting.is_empty() {
                self.payers.remove(&payer);
            }
        }
        Some(payer)
    }

    pub(crate) fn first_wait(&self) -> Option<u64> {
        self.waits.front().map(|(at, _)| *at)
    }

    pub(crate) fn pop_ended_wait(&mut self, now: u64) -> Option<Slot> {
        let (at, _) = self.waits.front()?;
        if *at > now {
            return None;
        }
        self.waits.pop_front().map(|(_, slot)| slot)
    }

    /// Visits all payments in arbitrary order, so callers must sort their results.
    pub(crate) fn for_each(&self, mut visit: impl FnMut(&Pending)) {
        self.payers.for_each(|queue| queue.waiting.iter().for_each(|(_, pending)| visit(pending)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::crypto::SecretKey;
    use smt_types::{NetworkId, Payment};

    const MAX: usize = 10_000;
    const WAIT_US: u64 = 250_000;

    /// Payments that come at `now`.
    fn fill(mempool: &mut Mempool, count: u64, held: bool, now: u64) {
        let key = SecretKey::from_seed([u8::from(held) + 1; 32]);
        for seq in 0..count {
            let body =
                Payment::new(NetworkId(1), key.public(), Seq(seq), Address([7; 32]), Amount(1));
            let (slot, id) = (body.slot(), body.id());
            let payment = SignedPayment { payment: body, signature: smt_types::Signature([0; 64]) };
            let (since, not_before, tries, in_batch) = (now, 0, 0, false);
            let refused_by = BTreeSet::new();
            mempool.insert(
                slot,
                Pending { payment, id, since, not_before, tries, in_batch, refused_by },
                0,
            );
        }
        mempool.update_run(key.public().address(), funds(0, if held { 0 } else { 1 << 20 }), MAX);
    }

    fn funds(next_seq: u64, balance: u64) -> Funds {
        let (next_seq, balance) = (Seq(next_seq), Amount(balance));
        Funds { next_seq, balance, fee: Amount(2), is_disputed: false }
    }

    #[test]
    fn a_run_ends_at_a_gap_a_dispute_or_the_end_of_the_money() {
        let (mut mempool, payer) =
            (Mempool::default(), SecretKey::from_seed([1; 32]).public().address());
        let slot = |seq| Slot { payer, seq: Seq(seq) };
        fill(&mut mempool, 10, false, 0);
        // Each payment costs 3 with its fee.
        for (removed, funds, funded) in [
            (None, funds(0, 29), 9),
            (None, Funds { is_disputed: true, ..funds(0, 30) }, 1),
            (None, funds(0, 30), 10),
            (Some(0), funds(1, 27), 9),
            (Some(1), funds(2, 0), 0),
            (None, funds(2, 99), 8),
            (Some(6), funds(2, 99), 4),
            (Some(2), funds(2, 99), 0),
            (None, funds(3, 9), 3),
        ] {
            removed.and_then(|seq| mempool.remove(&slot(seq)));
            assert_eq!(mempool.update_run(payer, funds, MAX), []);
            assert_eq!(mempool.funded, funded, "{removed:?} {funds:?}");
        }
        assert_eq!(mempool.update_run(payer, funds(3, 9), 2), [9, 8].map(slot));
    }

    #[test]
    fn what_is_held_takes_no_room_from_what_moves() {
        let mut mempool = Mempool::default();
        assert_eq!(mempool.room(MAX), BURST_MAX);
        fill(&mut mempool, 1_024, true, 0);
        assert_eq!(
            mempool.room(MAX),
            BURST_MAX,
            "payments that wait for an earlier seq shut nobody out"
        );
        fill(&mut mempool, 23, false, 0);
        assert_eq!(mempool.room(MAX), BURST_MAX - 23, "nobody waits behind them yet");
        fill(&mut mempool, 24, false, WAIT_US);
        assert_eq!(mempool.room(MAX), ROOM_MIN - 24);
        assert_eq!(mempool.room(1_050), 2, "held or not, there are no more than so many");
        let first = SecretKey::from_seed([2; 32]).public().address();
        assert!(mempool.remove(&Slot { payer: first, seq: Seq(0) }).is_some());
        assert_eq!((mempool.room(MAX), mempool.room(1_050)), (ROOM_MIN - 24, 3));
    }

    #[test]
    fn a_full_queue_has_a_reserve_for_other_payers() {
        let (mut mempool, other) = (Mempool::default(), Address([9; 32]));
        fill(&mut mempool, 100, true, 0);
        let flooder = SecretKey::from_seed([2; 32]).public().address();
        assert_eq!(
            (
                mempool.room(100),
                mempool.has_reserve_for(&flooder, 100),
                mempool.has_reserve_for(&other, 100)
            ),
            (0, false, true)
        );
        fill(&mut mempool, RESERVE as u64, false, 0);
        assert!(!mempool.has_reserve_for(&other, 100));
    }

    #[test]
    fn room_follows_the_limit_on_payments_in_flight() {
        let mut mempool = Mempool::default();
        fill(&mut mempool, 1, false, 0);
        fill(&mut mempool, 2, false, WAIT_US);
        for (size, is_at_capacity, capacity) in
            [(100, false, ROOM_MIN), (100, true, 100), (5_000, false, 5_000), (50_000, true, MAX)]
        {
            (mempool.flight.limit, mempool.flight.at_capacity) =
                (size, is_at_capacity.then_some(0));
            assert_eq!(mempool.room(MAX), capacity - 2, "{size}");
        }
    }
}
