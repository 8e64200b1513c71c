//! The queue of one-way messages that wait to be sent to one peer. It is unrelated to the outbox of
//! a channel between shards.
//!
//! A peer can have several connections, each with one outgoing stream, and the newest stream takes
//! the messages. The queue does no I/O and reads no clock, so callers pass the time.

use std::{
    collections::VecDeque,
    sync::{Mutex, MutexGuard, PoisonError},
    task::{Context, Poll, Waker},
    time::{Duration, Instant},
};

use bytes::Bytes;
use libp2p::swarm::ConnectionId;

use crate::config::Limits;

/// The maximum number of message bytes that share one write. A larger message is written alone.
const WRITE_BYTES_MAX: usize = 256 << 10;

/// A message queue that is bounded by count and bytes. When it is full, the oldest message is
/// dropped, because the newest is more useful to the peer.
#[derive(Debug)]
pub(crate) struct Outbox {
    count_max: usize,
    bytes_max: usize,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The messages, oldest first, each with the time at which it was queued.
    waiting: VecDeque<(Instant, Bytes)>,
    bytes: usize,
    /// The connections that have an outgoing stream, each with the waker of its task. The newest
    /// stream is last.
    writers: Vec<(ConnectionId, Waker)>,
}

impl Outbox {
    pub(crate) fn new(limits: &Limits) -> Self {
        Self {
            count_max: limits.outbox_count_max,
            bytes_max: limits.outbox_bytes_max,
            state: Mutex::default(),
        }
    }

    /// Adds messages, and returns how many of the oldest messages were dropped to stay within the
    /// limits.
    pub(crate) fn push(&self, now: Instant, messages: Vec<Bytes>) -> u64 {
        let mut state = self.state();
        // Wake the writer only if the queue was empty. If messages were already waiting, the writer
        // has been woken or is busy.
        let writer =
            state.writers.last().filter(|_| state.waiting.is_empty()).map(|(_, task)| task.clone());
        for message in messages {
            state.bytes = state.bytes.saturating_add(message.len());
            state.waiting.push_back((now, message));
        }
        let dropped = state.drop_while(|state| {
            state.waiting.len() > self.count_max || state.bytes > self.bytes_max
        });
        drop(state);
        if let Some(task) = writer {
            task.wake();
        }
        dropped
    }

    /// Drops the messages that have waited longer than `age_max`, and returns their number.
    pub(crate) fn expire(&self, now: Instant, age_max: Duration) -> u64 {
        let is_old =
            |(since, _): &(Instant, Bytes)| now.saturating_duration_since(*since) > age_max;
        self.state().drop_while(|state| state.waiting.front().is_some_and(is_old))
    }

    pub(crate) fn take(&self) -> Vec<Bytes> {
        let mut state = self.state();
        let (mut messages, mut bytes) = (Vec::new(), 0usize);
        while let Some((_, next)) = state.waiting.front() {
            bytes = bytes.saturating_add(next.len());
            if bytes > WRITE_BYTES_MAX && !messages.is_empty() {
                break;
            }
            messages.extend(state.pop());
        }
        messages
    }

    pub(crate) fn len(&self) -> usize {
        self.state().waiting.len()
    }

    pub(crate) fn writer(&self, connection: ConnectionId) -> Writer<'_> {
        self.state().writers.push((connection, Waker::noop().clone()));
        Writer { outbox: self, connection }
    }

    /// Locks the queue. Poisoning is ignored, because code under this lock only moves data and
    /// cannot leave the queue unusable.
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A stream's right to take messages from the outbox. Only the newest stream writes, so that two
/// connections do not interleave messages, and a peer that has reconnected need not wait until its
/// old connection times out.
#[derive(Debug)]
pub(crate) struct Writer<'a> {
    outbox: &'a Outbox,
    connection: ConnectionId,
}

impl Writer<'_> {
    pub(crate) fn poll_ready(&self, cx: &Context<'_>) -> Poll<()> {
        let mut state = self.outbox.state();
        if self.is_newest(&state) && !state.waiting.is_empty() {
            return Poll::Ready(());
        }
        if let Some((_, task)) = state.writers.iter_mut().find(|(id, _)| *id == self.connection) {
            task.clone_from(cx.waker());
        }
        Poll::Pending
    }

    /// Drops all messages if this is the newest stream, and returns their number. This is called
    /// when a stream has failed, because the backlog is then stale.
    pub(crate) fn clear(self) -> u64 {
        self.outbox.state().drop_while(|state| self.is_newest(state))
    }

    fn is_newest(&self, state: &State) -> bool {
        state.writers.last().is_some_and(|(id, _)| *id == self.connection)
    }
}

impl Drop for Writer<'_> {
    fn drop(&mut self) {
        let mut state = self.outbox.state();
        state.writers.retain(|(id, _)| *id != self.connection);
        if let Some((_, successor)) = state.writers.last() {
            successor.wake_by_ref();
        }
    }
}

impl State {
    fn drop_while(&mut self, condition: impl Fn(&Self) -> bool) -> u64 {
        let mut dropped = 0u64;
        while condition(self) && self.pop().is_some() {
            dropped = dropped.saturating_add(1);
        }
        dropped
    }

    fn pop(&mut self) -> Option<Bytes> {
        let (_, message) = self.waiting.pop_front()?;
        self.bytes = self.bytes.saturating_sub(message.len());
        if self.waiting.is_empty() && self.waiting.capacity() > 1_024 {
            // Free the memory of a large queue once it is empty.
            self.waiting = VecDeque::new();
        }
        Some(message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bounded(outbox_count_max: usize, outbox_bytes_max: usize) -> Outbox {
        Outbox::new(&Limits { outbox_count_max, outbox_bytes_max, ..Limits::default() })
    }

    #[test]
    fn oldest_is_dropped_when_count_or_bytes_run_out() {
        let now = Instant::now();
        let by_count = bounded(2, 100);
        assert_eq!(by_count.push(now, vec!["a".into(), "b".into()]), 0);
        assert_eq!(by_count.push(now, vec!["c".into()]), 1);
        assert_eq!(by_count.take(), ["b", "c"]);

        let by_bytes = bounded(10, 5);
        assert_eq!(by_bytes.push(now, vec!["xxx".into(), "y".into(), "zzzzz".into()]), 2);
        assert_eq!(by_bytes.take(), ["zzzzz"]);
    }

    #[test]
    fn small_messages_share_a_write_and_a_large_one_goes_alone() {
        let outbox = bounded(10, usize::MAX);
        let large = Bytes::from(vec![1; WRITE_BYTES_MAX + 1]);
        outbox.push(Instant::now(), vec!["1".into(), "2".into(), large, "3".into()]);
        assert_eq!([(); 4].map(|()| outbox.take().len()), [2, 1, 1, 0]);
    }

    #[test]
    fn what_waited_too_long_is_not_sent() {
        let (start, second) = (Instant::now(), Duration::from_secs(1));
        let outbox = bounded(10, 100);
        outbox.push(start, vec!["old".into()]);
        outbox.push(start + second, vec!["new".into()]);
        assert_eq!(outbox.expire(start + second * 2, second), 1);
        assert_eq!(outbox.take(), ["new"]);
    }

    #[test]
    fn only_the_newest_stream_writes_and_clears() {
        let outbox = bounded(10, 100);
        let cx = Context::from_waker(Waker::noop());
        let [oldest, older, newest] =
            [1, 2, 3].map(|id| outbox.writer(ConnectionId::new_unchecked(id)));
        outbox.push(Instant::now(), vec!["a".into()]);
        assert!(older.poll_ready(&cx).is_pending() && newest.poll_ready(&cx).is_ready());
        assert_eq!(oldest.clear(), 0);
        drop(newest);
        assert!(older.poll_ready(&cx).is_ready());
        assert_eq!((older.clear(), outbox.len()), (1, 0));
    }
}
