//! Limits the payments that a gateway has sent and that are not final yet (protocol.md 5.9).
//!
//! Peers handle messages in order, so a cut's messages wait behind these payments. The limit
//! follows the time that batches take to become final, as in delay-based congestion control
//! (Brakmo and Peterson, "TCP Vegas", 1995). All times are in microseconds, and `target` is
//! [`Wait::Final`](crate::timeouts::Wait::Final).
//!
//! The same times show how long batches wait in the replicas' queues, which [`pacing`] needs.

use crate::pacing;
use smt_types::Digest;
use std::collections::VecDeque;

/// The limit after a start. Even a slow shard finishes so many payments before its next cut.
const INITIAL: u64 = 256;

/// The lowest limit. A smaller batch would spend more on its votes and syncs than on its payments.
const MIN: u64 = 64;

/// A batch stops counting after this many targets, because it may never become final.
const TARGETS_MAX: u64 = 4;

/// A shard counts as at its capacity for this many targets after a batch was late.
const TARGETS_AT_CAPACITY: u64 = 10;

#[derive(Clone, Debug)]
struct Sent {
    batch: Digest,
    at: u64,
    count: u64,
    /// The payments that were in flight with this batch, including its own.
    flight: u64,
}

/// A gateway's batches in flight, and their limit.
#[derive(Clone, Debug)]
pub(crate) struct Flight {
    /// The number of payments that may be in flight.
    pub(super) limit: u64,
    /// Set while `limit` is all that the shard can carry, to the time when that was last seen: a
    /// batch was late although at least half of the limit was in use.
    pub(super) at_capacity: Option<u64>,
    /// The batches, oldest first.
    sent: VecDeque<Sent>,
    /// The time of the quickest batch. It rises slowly, because the peers may move further away.
    quickest: u64,
    /// How much longer than that the recent batches have taken, on average.
    queued: u64,
    /// Whether a payment has arrived while the newest batch was in flight.
    is_crowded: bool,
}

impl Default for Flight {
    fn default() -> Flight {
        let (at_capacity, sent, queued, is_crowded) = Default::default();
        Flight { limit: INITIAL, at_capacity, sent, quickest: u64::MAX, queued, is_crowded }
    }
}

impl Flight {
    fn payments(&self) -> u64 {
        self.sent.iter().map(|sent| sent.count).sum()
    }

    /// Returns whether the next batch has to wait. It waits until half of the limit is free,
    /// because otherwise each small batch would be followed by an equally small one.
    pub(crate) fn is_full(&self) -> bool {
        self.payments() > self.limit / 2
    }

    /// Returns how many payments may be sent now.
    pub(super) fn room(&self) -> usize {
        let free = self.limit.saturating_sub(self.payments());
        if self.is_full() { 0 } else { usize::try_from(free).unwrap_or(usize::MAX) }
    }

    pub(super) fn note_arrival(&mut self) {
        self.is_crowded |= !self.sent.is_empty();
    }

    /// Returns how long after the newest batch the next one may leave. A lone client that awaits
    /// each `final` gets no pause, because nothing would join its batch.
    pub(super) fn pause(&self) -> u64 {
        if self.is_crowded { pacing::for_queues_us(self.queued) } else { 0 }
    }

    pub(super) fn begin(&mut self, batch: Digest, count: u64, now: u64) {
        self.is_crowded = false;
        let flight = self.payments().saturating_add(count);
        self.sent.push_back(Sent { batch, at: now, count, flight });
    }

    /// Records that a quorum has finished with a batch, and returns whether it was in flight. The
    /// earlier batches end too, because they are lost or stuck, and occupy no peer.
    pub(super) fn end(&mut self, batch: &Digest, now: u64, target: u64) -> bool {
        let found = self.sent.iter().position(|sent| sent.batch == *batch);
        found.inspect(|at| self.end_oldest(at.saturating_add(1), now, target)).is_some()
    }

    /// Ends the batches that are overdue, and forgets an overload that is over.
    pub(crate) fn expire(&mut self, now: u64, target: u64) {
        let is_older = |at: u64, targets| now.saturating_sub(at) > target.saturating_mul(targets);
        self.end_oldest(self.sent.partition_point(|it| is_older(it.at, TARGETS_MAX)), now, target);
        self.at_capacity.take_if(|at| is_older(*at, TARGETS_AT_CAPACITY));
    }

    /// Each full limit of payments scales the limit by `target` over the time that they took. It
    /// grows only to a few times the payments in flight, because the speed of a small batch says
    /// little about a large one.
    fn end_oldest(&mut self, batches: usize, now: u64, target: u64) {
        for Sent { at, count, flight, .. } in self.sent.drain(..batches) {
            let took = now.saturating_sub(at);
            self.quickest = took.min(self.quickest.saturating_add(self.quickest.div_ceil(256)));
            // With this limit, one stall is soon forgotten.
            let queued = took.saturating_sub(self.quickest).min(pacing::WAIT_US_MAX);
            self.queued = self.queued.saturating_mul(7).saturating_add(queued) / 8;
            let scaled = |n: u64| n.saturating_mul(target).checked_div(took).unwrap_or(u64::MAX);
            if took <= target {
                self.limit = scaled(flight).min(flight.saturating_mul(4)).max(self.limit);
            } else {
                self.at_capacity = (flight >= self.limit / 2).then_some(now).or(self.at_capacity);
                self.limit =
                    self.limit.saturating_add(scaled(count)).saturating_sub(count).max(MIN);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TARGET: u64 = 500_000;

    /// Sends all that the limit allows for a minute, to peers that finish `rate` payments a second
    /// after `delay`. Returns the payments a second, and the time that the last batch has taken.
    fn saturate(flight: &mut Flight, rate: u64, delay: u64, target: u64) -> (u64, u64) {
        let (mut busy_until, mut done, mut took) = (0, 0, 0);
        let mut open: VecDeque<(Digest, u64, u64, u64)> = VecDeque::new();
        for now in (0..60_000_000u64).step_by(1_000) {
            while let Some((batch, count, at, _)) = open.pop_front_if(|(.., end)| *end <= now) {
                flight.end(&batch, now, target);
                (done, took) = (done + count, now - at);
            }
            let mut room = flight.room() as u64;
            while let count @ 1.. = room.min(1_024) {
                busy_until = now.max(busy_until) + count * 1_000_000 / rate;
                let mut batch = Digest::ZERO;
                batch.0[..8].copy_from_slice(&busy_until.to_le_bytes());
                flight.begin(batch, count, now);
                open.push_back((batch, count, now, busy_until + delay));
                room -= count;
            }
        }
        flight.sent.clear();
        (done / 60, took)
    }

    #[test]
    fn the_limit_keeps_the_peers_busy_and_batches_within_their_target() {
        // One limit lives through all changes of speed and distance.
        let mut flight = Flight::default();
        for (rate, delay, target) in [
            (250, 2_000, TARGET),
            (30_000, 2_000, TARGET),
            (5_000, 2_000, TARGET),
            (10_000, 600_000, 1_200_000),
        ] {
            let (reached, took) = saturate(&mut flight, rate, delay, target);
            assert!(reached >= rate * 8 / 10, "{reached} of {rate} a second");
            assert!(took <= target * 5 / 4, "{took} µs at {rate} a second");
        }
    }

    #[test]
    fn lone_payments_neither_inflate_nor_use_up_the_limit() {
        let mut flight = Flight::default();
        for second in 0..1_000 {
            let (now, took) = (second * 1_000_000, if second == 500 { 900_000 } else { 500 });
            flight.begin(Digest::ZERO, 1, now);
            assert!(flight.end(&Digest::ZERO, now + took, TARGET));
        }
        assert_eq!((flight.limit, flight.at_capacity), (INITIAL - 1, None));
    }

    /// Returns the pause after batches that take these times, if others pay meanwhile.
    fn pause_after(flight: &mut Flight, times: impl IntoIterator<Item = u64>, others: bool) -> u64 {
        for took in times {
            flight.begin(Digest::ZERO, 1, 0);
            if others {
                flight.note_arrival();
            }
            flight.end(&Digest::ZERO, took, TARGET);
            flight.note_arrival();
        }
        flight.pause()
    }

    #[test]
    fn batches_pause_for_queues_and_not_for_distance() {
        for delay in [2_000, 300_000] {
            let mut flight = Flight::default();
            assert_eq!(pause_after(&mut flight, [delay; 100], true), 0);
            let busy = [delay + 16_000, delay + 16_000, delay + 16_000, delay].repeat(10);
            let pause = pause_after(&mut flight, busy.clone(), true);
            assert!((20_000..30_000).contains(&pause), "{pause}");
            assert_eq!(pause_after(&mut flight, busy, false), 0, "a lone client");
            assert!(pause_after(&mut flight, [delay; 30], true) < 1_000, "the queues are gone");
            assert!(pause_after(&mut flight, [delay + 9_000_000], true) < 25_000, "one stall");
            assert_eq!(pause_after(&mut flight, [2 * delay; 400], true), 0, "peers have moved");
        }
    }

    #[test]
    fn a_batch_that_never_becomes_final_stops_counting() {
        let mut flight = Flight::default();
        flight.begin(Digest([1; 32]), 100, 0);
        flight.begin(Digest([2; 32]), 100, 0);
        assert_eq!(flight.room(), 0);
        assert!(flight.end(&Digest([2; 32]), TARGET, TARGET));
        assert_eq!(flight.room(), 256, "the first has ended with the second");
        flight.begin(Digest([3; 32]), 256, TARGET);
        flight.expire(5 * TARGET, TARGET);
        assert_eq!(flight.room(), 0);
        flight.expire(5 * TARGET + 1, TARGET);
        assert_eq!((flight.room(), flight.at_capacity.is_some()), (64, true));
    }
}
