//! The queue between the producer of a subscription's events and the connection that sends them to
//! the client.
//!
//! Ordinary events are queued in order. A subscription that watches a getter is different: only the
//! newest answer is kept, and all subscriptions to that getter share one copy of it.

use crate::error::RpcError;
use crate::memory::{Charge, Share};
use crate::schema::Event;
use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Waker;
use tokio::sync::Notify;

/// An answer of a watched getter.
#[derive(Debug)]
pub struct Version {
    /// Identifies the answer: versions with the same number have the same answer.
    pub number: u64,
    /// The answer.
    pub outcome: Result<Vec<u8>, RpcError>,
    /// The number of an earlier answer, and the patch that turns the earlier answer into this
    /// answer.
    pub patch: Option<(u64, Vec<u8>)>,
}

impl Version {
    /// Creates a version with a new, unique number and no patch.
    #[must_use]
    pub fn new(outcome: Result<Vec<u8>, RpcError>) -> Version {
        static ISSUED: AtomicU64 = AtomicU64::new(0);
        Version { number: ISSUED.fetch_add(1, Ordering::Relaxed), outcome, patch: None }
    }

    /// Estimates the maximum memory that this version takes, in bytes. The answer counts twice,
    /// because its patch can be as long.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.outcome.as_ref().map_or_else(|error| error.message.len(), Vec::len).saturating_mul(2)
    }
}

/// A lock that all subscriptions of one connection share. While a producer holds it, the connection
/// takes no answers from their queues. So a producer can update several getters' answers without
/// the client seeing only some of them.
#[derive(Clone, Debug, Default)]
pub struct Outlet(Arc<Mutex<()>>);

impl Outlet {
    /// Returns an id that differs from that of every other live outlet.
    #[must_use]
    pub fn id(&self) -> usize {
        Arc::as_ptr(&self.0).addr()
    }

    /// Locks the outlet. Answers that are sent while the lock is held reach the client together, as
    /// one change. Ending a subscription takes this lock too.
    pub fn lock(&self) -> MutexGuard<'_, ()> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What a connection sends next for a subscription.
#[derive(Debug)]
pub enum Delivery {
    /// An event, with the memory held for it.
    Event(Event, Charge),
    /// A getter's answer, with the ordinal of the last operation that it reflects.
    Answer(u64, Arc<Version>),
    /// The subscription has ended, with the reason that was given to [`EventSink::end`], or
    /// `finished` if all sinks were dropped.
    End(&'static str),
}

/// The sending end of a subscription. Its queue is bounded in events and bytes, and sending never
/// blocks. A subscriber that falls behind loses the subscription, which ends with the reason
/// `slow_reader`.
#[derive(Clone, Debug)]
pub struct EventSink(Arc<Sender>);

/// The receiving end. Dropping it ends the subscription.
#[derive(Debug)]
pub struct EventSource(Arc<Queue>);

/// When the last clone of an `EventSink` is dropped, the subscription ends.
#[derive(Debug)]
struct Sender {
    queue: Arc<Queue>,
    memory: Share,
}

#[derive(Debug)]
struct Queue {
    state: Mutex<State>,
    capacity: usize,
    outlet: Outlet,
    /// Signals that a full queue has room again, or has ended.
    senders: Notify,
}

#[derive(Debug, Default)]
struct State {
    events: VecDeque<(Event, Charge)>,
    answer: Option<(u64, Arc<Version>)>,
    end: Option<&'static str>,
    receiver: Option<Waker>,
}

impl Queue {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Applies `change` to the state and wakes the receiver, unless the subscription has already
    /// ended. Returns whether the subscription is still open afterwards.
    fn update(&self, change: impl FnOnce(&mut State)) -> bool {
        let mut state = self.lock();
        if state.end.is_some() {
            return false;
        }
        change(&mut state);
        let (receiver, is_open) = (state.receiver.take(), state.end.is_none());
        drop(state);
        if let Some(receiver) = receiver {
            receiver.wake();
        }
        if !is_open {
            self.senders.notify_waiters();
        }
        is_open
    }

    /// Ends the subscription with `reason`, unless it has already ended. It takes the outlet's
    /// lock, so the end cannot fall in the middle of a change to several getters' answers.
    fn end(&self, reason: &'static str) {
        let _together = self.outlet.lock();
        // Drop any answer that has not been sent. Once the subscription has ended, no client would
        // be charged for that answer's memory.
        self.update(|state| (state.end, state.answer) = (Some(reason), None));
    }

    async fn wait_until(&self, condition: impl Fn(&State) -> bool) {
        loop {
            let changed = self.senders.notified();
            if condition(&self.lock()) {
                return;
            }
            changed.await;
        }
    }
}

impl EventSink {
    /// Creates a queue that holds at most `capacity` events, and only as many bytes as `memory`
    /// permits.
    pub fn new(capacity: usize, memory: Share, outlet: Outlet) -> (EventSink, EventSource) {
        let (state, senders) = Default::default();
        let queue = Arc::new(Queue { state, capacity: capacity.max(1), outlet, senders });
        (EventSink(Arc::new(Sender { queue: queue.clone(), memory })), EventSource(queue))
    }

    /// Returns the outlet of this subscription's connection.
    #[must_use]
    pub fn outlet(&self) -> &Outlet {
        &self.0.queue.outlet
    }

    /// Queues an event. Returns `false` if the subscription has ended, because the client has
    /// unsubscribed or disconnected, or the queue is full. The caller should then drop the sink.
    #[must_use]
    pub fn send(&self, event: Event) -> bool {
        let Some(charge) = self.hold(event.bytes()) else { return false };
        self.0.queue.update(|state| match state.events.len() < self.0.queue.capacity {
            true => state.events.push_back((event, charge)),
            false => state.end = Some("slow_reader"),
        })
    }

    /// Queues an event like `send`, but waits until the queue has room instead of ending the
    /// subscription when it is full. This suits a producer that reads stored events, and so can go
    /// at the client's pace. Only one task may use a sink in this way.
    pub async fn send_in_turn(&self, event: Event) -> bool {
        self.0
            .queue
            .wait_until(|state| state.events.len() < self.0.queue.capacity || state.end.is_some())
            .await;
        self.send(event)
    }

    /// Queues a getter's answer, replacing any answer that has not been sent yet.
    pub fn send_answer(&self, ordinal: u64, version: Arc<Version>) {
        self.0.queue.update(|state| state.answer = Some((ordinal, version)));
    }

    /// Charges `bytes` that are kept for this subscription to its connection's memory. If the
    /// connection has no room, ends the subscription as `slow_reader` and returns `None`.
    #[must_use]
    pub fn hold(&self, bytes: usize) -> Option<Charge> {
        self.0.memory.take(bytes).inspect_err(|_| self.end("slow_reader")).ok()
    }

    /// Ends the subscription once the queued events are delivered. If it has already ended, the
    /// first reason is kept.
    pub fn end(&self, reason: &'static str) {
        self.0.queue.end(reason);
    }

    /// Waits until the subscription has ended.
    pub async fn closed(&self) {
        self.0.queue.wait_until(|state| state.end.is_some()).await;
    }

    /// Returns whether the subscription has ended.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.0.queue.lock().end.is_some()
    }
}

impl EventSource {
    /// Takes the next event, or else the waiting answer, or else the subscription's end. If there
    /// is none of these, returns `None` and wakes `waker` once something arrives.
    pub fn take(&self, waker: &Waker) -> Option<Delivery> {
        let mut state = self.0.lock();
        if state.events.len() == self.0.capacity {
            // The queue is about to have room again, so wake a producer in `send_in_turn`.
            self.0.senders.notify_waiters();
        }
        if let Some((event, charge)) = state.events.pop_front() {
            return Some(Delivery::Event(event, charge));
        }
        if let Some((ordinal, version)) = state.answer.take() {
            return Some(Delivery::Answer(ordinal, version));
        }
        state.events.shrink_to_fit();
        state.receiver = state.end.is_none().then(|| waker.clone());
        state.end.map(Delivery::End)
    }
}

impl Drop for Sender {
    fn drop(&mut self) {
        self.queue.end("finished");
    }
}

impl Drop for EventSource {
    fn drop(&mut self) {
        *self.0.lock() = State { end: Some("finished"), ..State::default() };
        self.0.senders.notify_waiters();
    }
}
