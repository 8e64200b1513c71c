//! The send queue of one peer, shared by its connections. No I/O and no clock: the caller passes the time.
//!
//! One connection at a time is the *carrier*. It takes frames in order; the queue keeps each until it is acknowledged. When the carrier fails,
//! the next one sends all unacknowledged frames again, in the same order and before anything new.

use std::{
    collections::VecDeque,
    sync::{Mutex, MutexGuard, PoisonError},
    task::Waker,
    time::{Duration, Instant},
};

use bytes::Bytes;
use libp2p::swarm::ConnectionId;

use crate::config::Limits;
use crate::outbox::{Frame, Outbox};

/// Frames under way to a near peer without an acknowledgement. More would only make frames smaller.
pub(crate) const WINDOW_FRAMES: usize = 14;
/// Most frames that the window of a distant peer has beyond these.
const DISTANT_FRAMES_MAX: usize = 500;
/// Bytes of such frames after which no further frame starts.
pub(crate) const WINDOW_BYTES: usize = 512 << 10;

/// Shared by the application's handle and the connections to the peer.
#[derive(Debug)]
pub(crate) struct SendQueue(Mutex<State>);

#[derive(Debug)]
struct State {
    outbox: Outbox,
    /// Taken from the outbox and not acknowledged, oldest first.
    window: VecDeque<Frame>,
    window_bytes: usize,
    /// Frames that the window may hold.
    window_frames_max: usize,
    /// How many of the window's frames, oldest first, the carrier has taken.
    taken: usize,
    carrier: Option<ConnectionId>,
    /// The connections' tasks.
    tasks: Vec<(ConnectionId, Waker)>,
    /// A frame has been acknowledged since the last [`SendQueue::has_carried`].
    carried: bool,
}

/// What a carrier gets when it asks for the next frame.
#[derive(Debug, Default)]
pub(crate) struct Next {
    pub(crate) frame: Option<Bytes>,
    /// The frame was sent before.
    pub(crate) again: bool,
    /// Messages that became too old for sending.
    pub(crate) expired: u64,
}

impl SendQueue {
    pub(crate) fn new(limits: &Limits) -> Self {
        Self(Mutex::new(State {
            outbox: Outbox::new(limits.outbox_count_max, limits.outbox_bytes_max),
            window: VecDeque::new(),
            window_bytes: 0,
            window_frames_max: WINDOW_FRAMES,
            taken: 0,
            carrier: None,
            tasks: Vec::new(),
            carried: false,
        }))
    }

    /// Code under this lock only moves bytes, so the queue stays usable after a panic.
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    #[cfg(test)]
    pub(crate) fn push(&self, now: Instant, message: Bytes) -> u64 {
        self.push_all(now, vec![message])
    }

    /// Adds messages and wakes the carrier; returns how many older messages were dropped for them.
    pub(crate) fn push_all(&self, now: Instant, messages: Vec<Bytes>) -> u64 {
        let mut state = self.state();
        // If messages wait already, the carrier has been woken or waits for an acknowledgement.
        let wake = if state.outbox.len() > 0 { Vec::new() } else { state.wakers() };
        let dropped = messages.into_iter().map(|message| state.outbox.push(now, message)).sum();
        drop(state);
        wake.iter().for_each(Waker::wake_by_ref);
        dropped
    }

    #[cfg(test)]
    pub(crate) fn carrier(&self) -> Option<ConnectionId> {
        self.state().carrier
    }

    /// Widens the window by a frame for each millisecond of the peer's round trip. Otherwise messages to a distant peer would wait for
    /// acknowledgements. A peer that feigns distance gains nothing, because [`WINDOW_BYTES`] still holds.
    pub(crate) fn set_round_trip(&self, round_trip: Duration) {
        let distant = usize::try_from(round_trip.as_millis()).unwrap_or(usize::MAX).min(DISTANT_FRAMES_MAX);
        self.state().window_frames_max = WINDOW_FRAMES.saturating_add(distant);
    }

    /// See [`Outbox::expire`].
    pub(crate) fn expire(&self, now: Instant, age_max: Duration) -> u64 {
        self.state().outbox.expire(now, age_max)
    }

    /// Messages waiting for their first sending.
    pub(crate) fn waiting(&self) -> usize {
        self.state().outbox.len()
    }

    /// Whether a frame has been acknowledged since the last call.
    pub(crate) fn has_carried(&self) -> bool {
        std::mem::take(&mut self.state().carried)
    }

    /// Makes `connection` the carrier if there is something to send and no other carrier; true if it is the carrier now. From the first call
    /// on, `task` is woken when that may have changed, and for every message that finds the outbox empty.
    pub(crate) fn claim(&self, connection: ConnectionId, task: &Waker) -> bool {
        let mut state = self.state();
        match state.tasks.iter_mut().find(|(id, _)| *id == connection) {
            Some((_, known)) => known.clone_from(task),
            None => state.tasks.push((connection, task.clone())),
        }
        if state.carrier.is_none() && (state.outbox.len() > 0 || !state.window.is_empty()) {
            state.carrier = Some(connection);
        }
        state.carrier == Some(connection)
    }

    /// The next frame for `connection` to write; unacknowledged frames of the last carrier come first.
    pub(crate) fn next(&self, connection: ConnectionId, now: Instant, limits: &Limits) -> Next {
        let mut next = Next::default();
        let mut state = self.state();
        if state.carrier != Some(connection) {
            return next;
        }
        while let Some(frame) = state.window.get(state.taken) {
            if now.saturating_duration_since(frame.first_sent) <= limits.frame_age_max {
                break;
            }
            let at = state.taken;
            if let Some(frame) = state.window.remove(at) {
                state.window_bytes = state.window_bytes.saturating_sub(frame.bytes.len());
                next.expired = next.expired.saturating_add(frame.count);
            }
        }
        let full = state.window.len() >= state.window_frames_max || state.window_bytes >= WINDOW_BYTES;
        if state.taken >= state.window.len() && !full && state.outbox.len() > 0 {
            let (frame, stale) = state.outbox.frame(now, limits.message_age_max);
            next.expired = next.expired.saturating_add(stale);
            if let Some(frame) = frame {
                state.window_bytes = state.window_bytes.saturating_add(frame.bytes.len());
                state.window.push_back(frame);
            }
        }
        let at = state.taken;
        if let Some(frame) = state.window.get_mut(at) {
            next.again = frame.attempts > 0;
            frame.attempts = frame.attempts.saturating_add(1);
            next.frame = Some(frame.bytes.clone());
            state.taken = at.saturating_add(1);
        }
        next
    }

    /// The peer has acknowledged `frames` more frames of `connection`. Returns their number of messages, or `None` if it took fewer frames.
    pub(crate) fn acknowledged(&self, connection: ConnectionId, frames: usize) -> Option<u64> {
        let mut state = self.state();
        if state.carrier != Some(connection) || frames > state.taken {
            return None;
        }
        let mut messages = 0u64;
        for frame in state.window.drain(..frames).collect::<Vec<_>>() {
            state.window_bytes = state.window_bytes.saturating_sub(frame.bytes.len());
            messages = messages.saturating_add(frame.count);
        }
        state.taken = state.taken.saturating_sub(frames);
        state.carried = true;
        Some(messages)
    }

    /// `connection` is no longer the carrier.
    pub(crate) fn release(&self, connection: ConnectionId) {
        let mut state = self.state();
        if state.carrier != Some(connection) {
            return;
        }
        state.carrier = None;
        state.taken = 0;
        let wake = state.wakers();
        drop(state);
        wake.iter().for_each(Waker::wake_by_ref);
    }

    /// `connection` is closed: as [`Self::release`], and it is not woken any more.
    pub(crate) fn leave(&self, connection: ConnectionId) {
        self.state().tasks.retain(|(id, _)| *id != connection);
        self.release(connection);
    }
}

impl State {
    /// Tasks to wake for new messages: the carrier's, or all while there is none.
    fn wakers(&self) -> Vec<Waker> {
        let concerned = |id: ConnectionId| self.carrier.is_none_or(|carrier| carrier == id);
        self.tasks.iter().filter(|(id, _)| concerned(*id)).map(|(_, task)| task.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::{
        sync::{
            Arc,
            atomic::{AtomicUsize, Ordering},
        },
        task::Wake,
    };

    use super::*;
    use crate::frames::wire::{PREFIX_BYTES, decode_messages};

    #[derive(Default)]
    struct Task(AtomicUsize);

    impl Wake for Task {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn connection(id: usize) -> ConnectionId {
        ConnectionId::new_unchecked(id)
    }

    struct Fixture {
        queue: SendQueue,
        limits: Limits,
        now: Instant,
    }

    impl Fixture {
        fn new() -> Self {
            let limits = Limits::default();
            Self { queue: SendQueue::new(&limits), limits, now: Instant::now() }
        }

        fn claim(&self, id: usize) -> bool {
            self.queue.claim(connection(id), Waker::noop())
        }

        /// The single messages of the frames that can be taken now.
        fn take(&self, id: usize) -> Vec<u8> {
            let next = || self.queue.next(connection(id), self.now, &self.limits).frame;
            std::iter::from_fn(next).map(|frame| decode_messages(&frame.slice(PREFIX_BYTES..)).unwrap()[0][0]).collect()
        }

        /// Each message in a frame of its own.
        fn push_and_take(&self, id: usize, messages: &[u8]) -> Vec<u8> {
            let each = messages.iter().flat_map(|&message| {
                self.queue.push(self.now, Bytes::copy_from_slice(&[message]));
                assert!(self.claim(id));
                self.take(id)
            });
            each.collect()
        }
    }

    #[test]
    fn window_is_bounded_and_what_waits_shares_the_next_frame() {
        let t = Fixture::new();
        let all: Vec<u8> = (0..100).collect();
        assert_eq!(t.push_and_take(1, &all), all[..WINDOW_FRAMES]);
        assert_eq!(t.queue.waiting(), 100 - WINDOW_FRAMES);
        assert_eq!(t.queue.acknowledged(connection(1), 2), Some(2));
        assert_eq!(t.take(1), [14]);
        assert_eq!(t.queue.waiting(), 0);
        assert_eq!(t.queue.acknowledged(connection(1), 13), Some(12 + 86));
        assert!(t.queue.has_carried() && !t.queue.has_carried());

        let t = Fixture::new();
        for _ in 0..10 {
            t.queue.push(t.now, Bytes::from(vec![7; WINDOW_BYTES / 2]));
        }
        assert!(t.claim(1));
        assert_eq!(t.take(1).len(), 2);
    }

    #[test]
    fn window_grows_with_the_round_trip_up_to_a_bound() {
        for (round_trip, frames) in [(Duration::from_millis(150), 150), (Duration::MAX, DISTANT_FRAMES_MAX)] {
            let t = Fixture::new();
            t.queue.set_round_trip(round_trip);
            assert_eq!(t.push_and_take(1, &[7; 1_000]).len(), WINDOW_FRAMES + frames);
        }
    }

    #[test]
    fn next_carrier_sends_again_in_order_and_before_anything_new() {
        let t = Fixture::new();
        assert_eq!(t.push_and_take(1, &[1, 2, 3]), [1, 2, 3]);
        assert_eq!(t.queue.acknowledged(connection(1), 1), Some(1));
        // Only the carrier may take and acknowledge.
        assert!(!t.claim(2));
        assert_eq!(t.take(2), [0; 0]);
        assert_eq!(t.queue.acknowledged(connection(2), 1), None);
        t.queue.release(connection(2));
        assert!(!t.claim(2));
        t.queue.push(t.now, Bytes::from_static(&[4]));
        t.queue.leave(connection(1));
        assert_eq!(t.take(1), [0; 0]);
        assert!(t.claim(2));
        let again = t.queue.next(connection(2), t.now, &t.limits);
        assert!(again.again && again.frame.is_some());
        assert_eq!(t.take(2), [3, 4]);
        // The last carrier may not, and nobody may acknowledge more than was taken.
        assert_eq!(t.queue.acknowledged(connection(1), 1), None);
        assert_eq!(t.queue.acknowledged(connection(2), 4), None);
        assert_eq!(t.queue.acknowledged(connection(2), 3), Some(3));
        t.queue.release(connection(2));
        assert!(!t.claim(1), "there is nothing to carry");
    }

    #[test]
    fn frames_too_old_are_not_sent_again_and_messages_too_old_not_at_all() {
        let mut t = Fixture::new();
        assert_eq!(t.push_and_take(1, &[1, 2]), [1, 2]);
        t.queue.push(t.now, Bytes::from_static(&[3]));
        t.queue.release(connection(1));
        t.now += t.limits.frame_age_max + Duration::from_secs(1);
        t.queue.push(t.now, Bytes::from_static(&[4]));
        assert!(t.claim(1));
        let next = t.queue.next(connection(1), t.now, &t.limits);
        assert_eq!((next.expired, next.again), (3, false));
        assert_eq!(decode_messages(&next.frame.unwrap().slice(PREFIX_BYTES..)).unwrap(), [[4].as_slice()]);
        assert_eq!(t.queue.acknowledged(connection(1), 1), Some(1));
    }

    #[test]
    fn the_carrier_is_woken_once_for_many_messages_and_all_without_a_carrier() {
        let t = Fixture::new();
        let tasks: Vec<Arc<Task>> = (0..2).map(|_| Arc::default()).collect();
        let woken = || tasks.iter().map(|task| task.0.load(Ordering::Relaxed)).collect::<Vec<_>>();
        for (id, task) in tasks.iter().enumerate() {
            assert!(!t.queue.claim(connection(id), &Waker::from(Arc::clone(task))));
        }
        for message in 0..10 {
            t.queue.push(t.now, Bytes::copy_from_slice(&[message]));
        }
        assert_eq!(woken(), [1, 1]);
        assert!(t.queue.claim(connection(0), &Waker::from(Arc::clone(&tasks[0]))));
        assert_eq!(t.take(0), [0]);
        t.queue.push(t.now, Bytes::new());
        assert_eq!(woken(), [2, 1]);
        t.queue.leave(connection(0));
        assert_eq!(woken(), [2, 2]);
    }
}
