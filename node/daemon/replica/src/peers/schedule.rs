//! Decides when to ask which replica for address records, and when to save the records to their
//! file. This is the bookkeeping for [`super::discovery`], and it uses no clock, network or disk.
//!
//! A replica is asked when it connects. It gets one request at a time, and at most one per
//! [`REQUEST_INTERVAL_MIN`]. Requests to different replicas are independent, so a replica that
//! keeps reconnecting, answers slowly or always has new records does not delay the others.
//!
//! In addition, a random replica is asked from time to time, and more often while a
//! [partner](smt_consensus::topology) is missing. Events can bring this random request forward, but
//! never delay it.
//!
//! The parameter `random` is always a random byte for jitter.

use smt_types::message::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

pub(super) const REQUEST_INTERVAL_MIN: Duration = Duration::from_secs(1);
pub(super) const SAVE_INTERVAL_MIN: Duration = Duration::from_secs(2);
const BACKOFF_MIN: Duration = Duration::from_millis(500);
const BACKOFF_MAX: Duration = Duration::from_secs(15);
const SETTLED_INTERVAL: Duration = Duration::from_secs(60);

/// The pending requests and saves. Its size is bounded by the number of replicas.
pub(super) struct Schedule {
    wanted: BTreeSet<NodeId>,
    in_flight: BTreeSet<NodeId>,
    asked: BTreeMap<NodeId, Instant>,
    wait: Duration,
    random_request_at: Instant,
    save_at: Option<Instant>,
    saved: Option<Instant>,
}

impl Schedule {
    pub(super) fn new(now: Instant, random: u8) -> Schedule {
        Schedule {
            wanted: BTreeSet::new(),
            in_flight: BTreeSet::new(),
            asked: BTreeMap::new(),
            wait: BACKOFF_MIN,
            random_request_at: later(now, jitter(BACKOFF_MIN, random)),
            save_at: None,
            saved: None,
        }
    }

    /// Schedules a request to a replica that has just connected, and soon afterwards one to a
    /// random replica, which may know more.
    pub(super) fn on_connected(&mut self, node: NodeId, now: Instant, random: u8) {
        self.enqueue(node);
        self.reset_backoff(now, random);
    }

    pub(super) fn reset_backoff(&mut self, now: Instant, random: u8) {
        self.wait = BACKOFF_MIN;
        self.random_request_at =
            self.random_request_at.min(later(now, jitter(BACKOFF_MIN, random)));
    }

    pub(super) fn enqueue(&mut self, node: NodeId) {
        self.wanted.insert(node);
    }

    fn due(&self, node: &NodeId) -> Option<Instant> {
        self.asked.get(node).map(|at| later(*at, REQUEST_INTERVAL_MIN))
    }

    /// Returns a replica that is due for a request, and marks the request as running. The caller
    /// must call [`Schedule::done`] when it ends.
    pub(super) fn next(&mut self, now: Instant) -> Option<NodeId> {
        let is_ready = |node: &&NodeId| {
            !self.in_flight.contains(*node) && self.due(node).is_none_or(|due| due <= now)
        };
        let node = *self.wanted.iter().find(is_ready)?;
        self.wanted.remove(&node);
        self.in_flight.insert(node);
        self.asked.insert(node, now);
        Some(node)
    }

    pub(super) fn done(&mut self, node: NodeId) {
        self.in_flight.remove(&node);
    }

    pub(super) fn poll_random_request(
        &mut self,
        now: Instant,
        random: u8,
        is_settled: impl FnOnce() -> bool,
    ) -> bool {
        if now < self.random_request_at {
            return false;
        }
        self.wait = if is_settled() {
            SETTLED_INTERVAL
        } else {
            self.wait.saturating_mul(2).min(BACKOFF_MAX)
        };
        self.random_request_at = later(now, jitter(self.wait, random));
        true
    }

    pub(super) fn schedule_save(&mut self, now: Instant) {
        let soonest = self.saved.map_or(now, |saved| later(saved, SAVE_INTERVAL_MIN).max(now));
        self.save_at.get_or_insert(soonest);
    }

    pub(super) fn poll_save(&mut self, now: Instant) -> bool {
        let due = self.save_at.is_some_and(|at| at <= now);
        if due {
            self.save_at = None;
            self.saved = Some(now);
        }
        due
    }

    /// Returns when the next request or write is due. Replicas with a running request are left out,
    /// because the end of that request wakes the caller anyway.
    pub(super) fn next_deadline(&self) -> Instant {
        let waiting = self.wanted.iter().filter(|node| !self.in_flight.contains(*node));
        let due = waiting.filter_map(|node| self.due(node));
        due.chain(self.save_at).fold(self.random_request_at, Instant::min)
    }
}

fn later(at: Instant, by: Duration) -> Instant {
    at.checked_add(by).unwrap_or(at)
}

/// Returns a random duration between half of `whole` and all of it, so that nodes that start
/// together do not send their requests together.
fn jitter(whole: Duration, random: u8) -> Duration {
    let half = whole.checked_div(2).unwrap_or_default();
    half.saturating_add(half.saturating_mul(u32::from(random)).checked_div(255).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{ReplicaIndex, ShardAddress};

    fn node(replica: u8) -> NodeId {
        NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(replica) }
    }

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    #[test]
    fn one_that_is_met_without_end_is_asked_once_a_second_and_others_at_once() {
        let start = Instant::now();
        let mut schedule = Schedule::new(start, 255);
        let mut asked = 0;
        for step in 0..1000u64 {
            let now = start + ms(10 * step);
            schedule.on_connected(node(1), now, 255);
            while let Some(next) = schedule.next(now) {
                assert_eq!(next, node(1));
                asked += 1;
                schedule.done(next);
            }
        }
        assert_eq!(asked, 10, "in ten seconds");
        let now = start + ms(9_999);
        schedule.on_connected(node(2), now, 255);
        assert_eq!((schedule.next(now), schedule.next(now)), (Some(node(2)), None));
    }

    #[test]
    fn one_that_does_not_answer_is_not_asked_again_and_holds_up_nobody() {
        let start = Instant::now();
        let mut schedule = Schedule::new(start, 0);
        schedule.enqueue(node(1));
        assert_eq!(schedule.next(start), Some(node(1)));
        let late = start + ms(60_000);
        schedule.enqueue(node(1));
        schedule.enqueue(node(2));
        assert_eq!((schedule.next(late), schedule.next(late)), (Some(node(2)), None));
        schedule.done(node(1));
        assert_eq!(schedule.next(late), Some(node(1)), "what was wanted meanwhile is not lost");
        // Scheduled again at once, it determines the wake-up, but not before it may be asked.
        schedule.poll_random_request(late, 255, || true);
        schedule.enqueue(node(1));
        assert_eq!(schedule.next_deadline(), late + ms(60_000), "its answer comes first");
        schedule.done(node(1));
        assert_eq!(schedule.next_deadline(), late + REQUEST_INTERVAL_MIN);
        assert_eq!(
            (schedule.next(late + ms(999)), schedule.next(late + REQUEST_INTERVAL_MIN)),
            (None, Some(node(1)))
        );
    }

    #[test]
    fn a_draw_comes_whatever_happens_and_more_rarely_when_it_brings_nothing() {
        let start = Instant::now();
        let mut schedule = Schedule::new(start, 255);
        // An event every 10 ms does not delay the random request.
        let mut drawn = 0;
        for step in 0..100u64 {
            let now = start + ms(10 * step);
            schedule.on_connected(node(1), now, 255);
            drawn += u32::from(schedule.poll_random_request(now, 255, || false));
        }
        assert!((1..=2).contains(&drawn), "{drawn} draws in a second");
        let mut schedule = Schedule::new(start, 255);
        let (mut now, mut waits) = (start, Vec::new());
        for settled in [false, false, false, false, false, false, true] {
            let wake = schedule.next_deadline();
            assert!(
                !schedule.poll_random_request(wake - ms(1), 255, || settled)
                    && schedule.poll_random_request(wake, 255, || settled)
            );
            waits.push((wake - now).as_millis());
            now = wake;
        }
        assert_eq!(waits, [500, 1_000, 2_000, 4_000, 8_000, 15_000, 15_000]);
        assert_eq!(schedule.next_deadline(), now + SETTLED_INTERVAL);
        schedule.on_connected(node(1), now, 0);
        assert_eq!(schedule.next_deadline(), now + BACKOFF_MIN / 2, "somebody new: sooner again");
    }

    #[test]
    fn news_without_end_is_written_once_in_a_while_and_the_last_of_it_too() {
        let start = Instant::now();
        let mut schedule = Schedule::new(start, 255);
        let mut saved = 0;
        for step in 0..1000u64 {
            let now = start + ms(10 * step);
            schedule.schedule_save(now);
            saved += u32::from(schedule.poll_save(now));
        }
        assert_eq!(saved, 5, "in ten seconds");
        assert!(!schedule.poll_save(start + ms(9_999)) && schedule.poll_save(start + ms(10_000)));
        assert!(!schedule.poll_save(start + ms(90_000)), "nothing new");
    }
}
