//! Decides when to ask which replica for address records, and when to save them. This is the
//! bookkeeping for [`super::discovery`], without clock, network or disk.
//!
//! Each replica gets one request at a time and at most one per [`ASKED_MIN`], and no request waits
//! for another replica. So a replica that keeps reconnecting, answers slowly or always has new
//! records does not delay the others. In addition, a random replica is asked at `draw_at`. Events
//! may bring that moment forward, but never delay it.
//!
//! A *partner* is a replica that this node stays connected to. The parameter `lot` is always a
//! random number for jitter.

use smt_types::message::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// Shortest time between two requests to one replica.
pub(super) const ASKED_MIN: Duration = Duration::from_secs(1);
/// Shortest time between two writes of the file.
pub(super) const SAVED_MIN: Duration = Duration::from_secs(2);
/// First wait before asking a random replica while partners are missing. It doubles up to
/// [`MISSING_MAX`].
const MISSING_MIN: Duration = Duration::from_millis(500);
/// The longest wait before asking a random replica while partners are missing.
const MISSING_MAX: Duration = Duration::from_secs(15);
/// Wait between random requests when no partner is missing.
const SETTLED: Duration = Duration::from_secs(60);

/// The schedule. Its size is bounded by the number of replicas.
pub(super) struct Schedule {
    wanted: BTreeSet<NodeId>,
    under_way: BTreeSet<NodeId>,
    /// When each replica was last asked.
    asked: BTreeMap<NodeId, Instant>,
    wait: Duration,
    draw_at: Instant,
    save_at: Option<Instant>,
    saved: Option<Instant>,
}

impl Schedule {
    /// Creates a schedule whose first random request is due soon.
    pub(super) fn new(now: Instant, lot: u8) -> Schedule {
        Schedule {
            wanted: BTreeSet::new(),
            under_way: BTreeSet::new(),
            asked: BTreeMap::new(),
            wait: MISSING_MIN,
            draw_at: later(now, jitter(MISSING_MIN, lot)),
            save_at: None,
            saved: None,
        }
    }

    /// Schedules a request to a replica that has just connected, and soon afterwards one to a
    /// random replica, which may know more.
    pub(super) fn met(&mut self, node: NodeId, now: Instant, lot: u8) {
        self.want(node);
        self.hurry(now, lot);
    }

    /// Resets the backoff, so that a random replica is asked soon.
    pub(super) fn hurry(&mut self, now: Instant, lot: u8) {
        self.wait = MISSING_MIN;
        self.draw_at = self.draw_at.min(later(now, jitter(MISSING_MIN, lot)));
    }

    /// Schedules a request to a replica.
    pub(super) fn want(&mut self, node: NodeId) {
        self.wanted.insert(node);
    }

    fn due(&self, node: &NodeId) -> Option<Instant> {
        self.asked.get(node).map(|at| later(*at, ASKED_MIN))
    }

    /// Returns a replica that is due for a request, and marks the request as running. The caller
    /// must call [`Schedule::done`] when it ends.
    pub(super) fn next(&mut self, now: Instant) -> Option<NodeId> {
        let may = |node: &&NodeId| {
            !self.under_way.contains(*node) && self.due(node).is_none_or(|due| due <= now)
        };
        let node = *self.wanted.iter().find(may)?;
        self.wanted.remove(&node);
        self.under_way.insert(node);
        self.asked.insert(node, now);
        Some(node)
    }

    /// Records that the request to `node` has ended.
    pub(super) fn done(&mut self, node: NodeId) {
        self.under_way.remove(&node);
    }

    /// Returns whether it is time to ask a random replica, and if so schedules the next such
    /// request. `is_settled` returns `true` if no partner is missing.
    pub(super) fn draw(
        &mut self,
        now: Instant,
        lot: u8,
        is_settled: impl FnOnce() -> bool,
    ) -> bool {
        if now < self.draw_at {
            return false;
        }
        self.wait =
            if is_settled() { SETTLED } else { self.wait.saturating_mul(2).min(MISSING_MAX) };
        self.draw_at = later(now, jitter(self.wait, lot));
        true
    }

    /// Schedules a write of the file, because new records have arrived.
    pub(super) fn news(&mut self, now: Instant) {
        let soonest = self.saved.map_or(now, |saved| later(saved, SAVED_MIN).max(now));
        self.save_at.get_or_insert(soonest);
    }

    /// Returns whether the file should be written now, and if so counts the write as done.
    pub(super) fn save(&mut self, now: Instant) -> bool {
        let due = self.save_at.is_some_and(|at| at <= now);
        if due {
            self.save_at = None;
            self.saved = Some(now);
        }
        due
    }

    /// Returns when the next request or write is due. Replicas with a running request are left out,
    /// because the end of that request wakes the caller anyway.
    pub(super) fn wake(&self) -> Instant {
        let waiting = self.wanted.iter().filter(|node| !self.under_way.contains(*node));
        let due = waiting.filter_map(|node| self.due(node));
        due.chain(self.save_at).fold(self.draw_at, Instant::min)
    }
}

/// Adds to an instant. This cannot overflow in practice.
fn later(at: Instant, by: Duration) -> Instant {
    at.checked_add(by).unwrap_or(at)
}

/// Returns a random duration between half of `whole` and all of it, so that nodes that start
/// together do not send their requests together.
fn jitter(whole: Duration, lot: u8) -> Duration {
    let half = whole.checked_div(2).unwrap_or_default();
    half.saturating_add(half.saturating_mul(u32::from(lot)).checked_div(255).unwrap_or_default())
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
            schedule.met(node(1), now, 255);
            while let Some(next) = schedule.next(now) {
                assert_eq!(next, node(1));
                asked += 1;
                schedule.done(next);
            }
        }
        assert_eq!(asked, 10, "in ten seconds");
        let now = start + ms(9_999);
        schedule.met(node(2), now, 255);
        assert_eq!((schedule.next(now), schedule.next(now)), (Some(node(2)), None));
    }

    #[test]
    fn one_that_does_not_answer_is_not_asked_again_and_holds_up_nobody() {
        let start = Instant::now();
        let mut schedule = Schedule::new(start, 0);
        schedule.want(node(1));
        assert_eq!(schedule.next(start), Some(node(1)));
        let late = start + ms(60_000);
        schedule.want(node(1));
        schedule.want(node(2));
        assert_eq!((schedule.next(late), schedule.next(late)), (Some(node(2)), None));
        schedule.done(node(1));
        assert_eq!(schedule.next(late), Some(node(1)), "what was wanted meanwhile is not lost");
        // Scheduled again at once, it determines the wake-up, but not before it may be asked.
        schedule.draw(late, 255, || true);
        schedule.want(node(1));
        assert_eq!(schedule.wake(), late + ms(60_000), "its answer comes first");
        schedule.done(node(1));
        assert_eq!(schedule.wake(), late + ASKED_MIN);
        assert_eq!(
            (schedule.next(late + ms(999)), schedule.next(late + ASKED_MIN)),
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
            schedule.met(node(1), now, 255);
            drawn += u32::from(schedule.draw(now, 255, || false));
        }
        assert!((1..=2).contains(&drawn), "{drawn} draws in a second");
        let mut schedule = Schedule::new(start, 255);
        let (mut now, mut waits) = (start, Vec::new());
        for settled in [false, false, false, false, false, false, true] {
            let wake = schedule.wake();
            assert!(
                !schedule.draw(wake - ms(1), 255, || settled)
                    && schedule.draw(wake, 255, || settled)
            );
            waits.push((wake - now).as_millis());
            now = wake;
        }
        assert_eq!(waits, [500, 1_000, 2_000, 4_000, 8_000, 15_000, 15_000]);
        assert_eq!(schedule.wake(), now + SETTLED);
        schedule.met(node(1), now, 0);
        assert_eq!(schedule.wake(), now + MISSING_MIN / 2, "somebody new: sooner again");
    }

    #[test]
    fn news_without_end_is_written_once_in_a_while_and_the_last_of_it_too() {
        let start = Instant::now();
        let mut schedule = Schedule::new(start, 255);
        let mut saved = 0;
        for step in 0..1000u64 {
            let now = start + ms(10 * step);
            schedule.news(now);
            saved += u32::from(schedule.save(now));
        }
        assert_eq!(saved, 5, "in ten seconds");
        assert!(!schedule.save(start + ms(9_999)) && schedule.save(start + ms(10_000)));
        assert!(!schedule.save(start + ms(90_000)), "nothing new");
    }
}
