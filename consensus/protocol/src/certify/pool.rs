//! The gateway's queue: payments by payer and seq, and the payers that may have something to batch.

use crate::table::Table;
use crate::timeouts::{RoundTrip, Wait};
use smallvec::SmallVec;
use smt_types::{Address, PaymentId, Seq, SignedPayment, Slot};
use std::collections::VecDeque;

/// A payment in the gateway's queue.
#[derive(Clone, Debug)]
pub(crate) struct Pending {
    pub(crate) payment: SignedPayment,
    pub(crate) id: PaymentId,
    /// When it came, or was last seen behind other payments of its payer.
    pub(crate) since: u64,
    /// Not batched again before this time.
    pub(crate) not_before: u64,
    pub(crate) tries: u32,
    /// In a batch of ours whose vote is open.
    pub(crate) in_batch: bool,
    /// An earlier seq or its funds are missing. Nobody waits behind it.
    pub(crate) held: bool,
    /// It came behind payments that could go, but its payer's queue has stopped before it. It
    /// counts as held.
    pub(crate) is_stuck: bool,
}

impl Pending {
    /// What it adds to the number of held payments.
    fn as_held(&self) -> usize {
        usize::from(self.held || self.is_stuck)
    }
}

/// One payer's payments, ascending by seq; few, and mostly added at the end.
#[derive(Clone, Debug, Default)]
struct Queue {
    waiting: SmallVec<[(Seq, Pending); 1]>,
    /// Its payer is in the line.
    in_line: bool,
}

impl Queue {
    fn position(&self, seq: Seq) -> Result<usize, usize> {
        self.waiting.binary_search_by_key(&seq, |(seq, _)| *seq)
    }
}

/// Payments that find room whatever the rate has been.
pub const ROOM_MIN: usize = 1_024;

/// Payments that find room where the queue was empty a moment ago: nobody waits behind them yet.
pub const BURST_MAX: usize = 8_192;

/// Payments beyond its room that a full queue takes from payers who have not paid lately.
pub const RESERVE: usize = 256;

/// Length of the windows in which a [`Rate`] counts, microseconds.
const WINDOW_US: u64 = 100_000;

/// How many payments a second, as the last few tenths of a second in which there were any show it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rate {
    /// Number of the window that is being counted.
    window: u64,
    counted: u64,
    /// Payments a second before it.
    rate: u64,
}

impl Rate {
    /// One more payment.
    pub(crate) fn count(&mut self, now: u64) {
        let window = now / WINDOW_US;
        if window != self.window {
            // Half of what was known, half of what is new; windows in which nothing came halve it
            // each.
            let gone = u32::try_from(window.saturating_sub(self.window).saturating_sub(1))
                .unwrap_or(u32::MAX);
            let seen = self.counted.saturating_mul(1_000_000 / WINDOW_US);
            self.rate = (self.rate.saturating_add(seen) / 2).checked_shr(gone).unwrap_or(0);
            (self.window, self.counted) = (window, 0);
        }
        self.counted = self.counted.saturating_add(1);
    }

    pub(crate) fn per_second(&self) -> u64 {
        self.rate
    }
}

/// The queue of one gateway.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pool {
    /// Payments that have come since the last batch.
    pub(crate) fresh: usize,
    /// Payments that left the queue because they are applied.
    pub(crate) departures: Rate,
    /// The committee's. The queue also holds the payments whose votes are on their way.
    pub(crate) round_trip: RoundTrip,
    payers: Table<Address, Queue>,
    payments: usize,
    /// Of these, how many are held.
    held: usize,
    /// When the queue was last empty but for held payments, and when the newest came.
    busy: (u64, u64),
    /// Payers to look at, first come first served.
    line: VecDeque<Address>,
    /// When the first wait of each payment ends, ascending, since all wait equally long. May name
    /// payments that are gone.
    waits: VecDeque<(u64, Slot)>,
}

impl Pool {
    /// Payments that may still come in, where the queue may hold `max` at most. At the rate at
    /// which payments leave, the queue must be empty within [`Wait::Queue`]: a longer one only
    /// makes everybody late (Nichols and Jacobson, "Controlling Queue Delay", ACM Queue 2012).
    pub(crate) fn room(&self, max: usize) -> usize {
        self.room_beyond(max, 0)
    }

    /// Whether a payer who has nothing in the queue finds a place in the reserve.
    pub(crate) fn has_reserve_for(&self, payer: &Address, max: usize) -> bool {
        self.payers.get(payer).is_none_or(|queue| queue.waiting.is_empty())
            && self.room_beyond(max, RESERVE) > 0
    }

    /// Whether another held payment finds a place. They may never pay a fee, so they get only half
    /// of `max`.
    pub(crate) fn may_hold(&self, max: usize) -> bool {
        self.held < max / 2
    }

    /// A payer's queue cannot go on at `slot`, so its payments from there on count as held. Returns
    /// those that find no place as such.
    pub(crate) fn stop_at(&mut self, slot: &Slot, max: usize) -> Vec<Slot> {
        let Some(queue) = self.payers.get_mut(&slot.payer) else { return Vec::new() };
        let first = queue.position(slot.seq).unwrap_or_else(|behind| behind);
        let mut surplus = Vec::new();
        for (seq, pending) in
            queue.waiting.iter_mut().skip(first).filter(|(_, pending)| pending.as_held() == 0)
        {
            if self.held >= max / 2 && !pending.in_batch && pending.tries == 0 {
                surplus.push(Slot { payer: slot.payer, seq: *seq });
            } else {
                (pending.is_stuck, self.held) = (true, self.held.saturating_add(1));
            }
        }
        surplus
    }

    fn room_beyond(&self, max: usize, more: usize) -> usize {
        let wait_us = self.round_trip.wait_us(Wait::Queue);
        let soon = self.departures.per_second().saturating_mul(wait_us) / 1_000_000;
        // Held payments keep nobody waiting. They have only a part of `max`, and cannot shut out
        // what could go at once.
        let moving = self.payments.saturating_sub(self.held);
        let (since, newest) = self.busy;
        let least = if moving == 0 || newest.saturating_sub(since) < wait_us {
            BURST_MAX
        } else {
            ROOM_MIN
        };
        let limit = usize::try_from(soon).unwrap_or(max).max(least).min(max);
        limit
            .saturating_add(more)
            .saturating_sub(moving)
            .min(max.saturating_add(more).saturating_sub(self.payments))
    }

    /// Number of payments.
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

    /// Adds a payment at a slot that has none; its first wait ends at `wait_until`, which never
    /// goes back.
    pub(crate) fn insert(&mut self, slot: Slot, pending: Pending, wait_until: u64) {
        if self.payments == self.held {
            self.busy.0 = pending.since;
        }
        self.busy.1 = pending.since;
        let queue = self.payers.entry(slot.payer).or_default();
        self.held = self.held.saturating_add(pending.as_held());
        match queue.position(slot.seq) {
            Ok(at) => {
                if let Some((_, known)) = queue.waiting.get_mut(at) {
                    self.held = self.held.saturating_sub(known.as_held());
                    *known = pending;
                }
            }
            Err(at) => {
                queue.waiting.insert(at, (slot.seq, pending));
                self.payments = self.payments.saturating_add(1);
            }
        }
        self.waits.push_back((wait_until, slot));
    }

    /// Notes whether a payment is held, and whether it is behind others of its payer. Returns since
    /// when it is not behind others.
    pub(crate) fn look(&mut self, slot: &Slot, held: bool, is_behind: bool, now: u64) -> u64 {
        let Some(pending) = self.get_mut(slot) else { return now };
        let before = pending.as_held();
        pending.held = held;
        if is_behind {
            pending.since = now;
        }
        let (since, after) = (pending.since, pending.as_held());
        self.held = self.held.saturating_sub(before).saturating_add(after);
        since
    }

    pub(crate) fn remove(&mut self, slot: &Slot) -> Option<Pending> {
        let queue = self.payers.get_mut(&slot.payer)?;
        let at = queue.position(slot.seq).ok()?;
        let (_, pending) = queue.waiting.remove(at);
        self.payments = self.payments.saturating_sub(1);
        self.held = self.held.saturating_sub(pending.as_held());
        if queue.waiting.is_empty() && !queue.in_line {
            self.payers.remove(&slot.payer);
        }
        Some(pending)
    }

    /// Puts a payer into the line if it has payments and is not there yet. Returns whether it did.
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

    /// Takes the next payer out of the line.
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

    /// When the first of the waits ends.
    pub(crate) fn first_wait(&self) -> Option<u64> {
        self.waits.front().map(|(at, _)| *at)
    }

    /// A payment whose first wait is over at `now`.
    pub(crate) fn waited(&mut self, now: u64) -> Option<Slot> {
        let (at, _) = self.waits.front()?;
        if *at > now {
            return None;
        }
        self.waits.pop_front().map(|(_, slot)| slot)
    }

    /// Visits all payments, in no order: for answers that are sorted afterwards.
    pub(crate) fn for_each(&self, mut visit: impl FnMut(&Pending)) {
        self.payers.for_each(|queue| queue.waiting.iter().for_each(|(_, pending)| visit(pending)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::crypto::SecretKey;
    use smt_types::{Amount, NetworkId, Payment};

    const MAX: usize = 10_000;
    const WAIT_US: u64 = 250_000;

    /// Payments that come at `now`.
    fn fill(pool: &mut Pool, count: u64, held: bool, now: u64) {
        let key = SecretKey::from_seed([u8::from(held) + 1; 32]);
        for seq in 0..count {
            let body =
                Payment::new(NetworkId(1), key.public(), Seq(seq), Address([7; 32]), Amount(1));
            let (slot, id) = (body.slot(), body.id());
            let payment = SignedPayment { payment: body, signature: smt_types::Signature([0; 64]) };
            let (since, not_before, tries, in_batch) = (now, 0, 0, false);
            pool.insert(
                slot,
                Pending { payment, id, since, not_before, tries, in_batch, held, is_stuck: false },
                0,
            );
        }
    }

    #[test]
    fn what_is_held_takes_no_room_from_what_moves() {
        let mut pool = Pool::default();
        assert_eq!(pool.room(MAX), BURST_MAX);
        fill(&mut pool, 1_024, true, 0);
        assert_eq!(
            pool.room(MAX),
            BURST_MAX,
            "payments that wait for an earlier seq shut nobody out"
        );
        fill(&mut pool, 23, false, 0);
        assert_eq!(pool.room(MAX), BURST_MAX - 23, "nobody waits behind them yet");
        fill(&mut pool, 24, false, WAIT_US);
        assert_eq!(pool.room(MAX), ROOM_MIN - 24);
        assert_eq!(pool.room(1_050), 2, "held or not, there are no more than so many");
        let first = SecretKey::from_seed([2; 32]).public().address();
        assert!(pool.remove(&Slot { payer: first, seq: Seq(0) }).unwrap().held);
        assert_eq!((pool.room(MAX), pool.room(1_050)), (ROOM_MIN - 24, 3));
    }

    #[test]
    fn a_full_queue_has_a_reserve_for_other_payers() {
        let (mut pool, other) = (Pool::default(), Address([9; 32]));
        fill(&mut pool, 100, true, 0);
        let flooder = SecretKey::from_seed([2; 32]).public().address();
        assert_eq!(
            (
                pool.room(100),
                pool.has_reserve_for(&flooder, 100),
                pool.has_reserve_for(&other, 100)
            ),
            (0, false, true)
        );
        fill(&mut pool, RESERVE as u64, false, 0);
        assert!(!pool.has_reserve_for(&other, 100));
    }

    #[test]
    fn room_follows_the_rate_at_which_payments_leave() {
        let mut pool = Pool::default();
        fill(&mut pool, 1, false, 0);
        fill(&mut pool, 2, false, WAIT_US);
        // 20,000 a second for a second.
        for n in 0..20_000 {
            pool.departures.count(n * 50);
        }
        let room = pool.room(MAX);
        assert!((3_998..=4_998).contains(&room), "{room} is a quarter of a second's worth");
        // Ten a second, for a while.
        for n in 0..30 {
            pool.departures.count(2_000_000 + n * 100_000);
        }
        assert_eq!(pool.room(MAX), ROOM_MIN - 2);
    }
}
