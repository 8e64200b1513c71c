//! The queue that carries incoming network events to the *application*, the code that uses this
//! crate. It is bounded both by the number of events and by their bytes.
//!
//! Two kinds of task fill the queue. Each connection's task delivers its one-way messages through a
//! `Delivery`. The swarm's task, which owns libp2p, delivers all other events through the `Inbox`.
//!
//! An event that does not fit into the queue is *held* until there is room. A one-way message is
//! held by its connection, which stops reading and so slows the sender down. All other events are
//! held by the swarm's task, up to a limit.

use std::{
    collections::VecDeque,
    fmt,
    future::Future,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    task::{Context, Poll},
};

use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use crate::config::Limits;
use crate::event::SwarmEvent;

/// The overhead charged for each event, in bytes, so that empty messages are not free.
const EVENT_BYTES: usize = 128;
/// The limit on held events, as a multiple of the capacity of the application's queue.
const HELD_FACTOR: usize = 16;

/// Receives the swarm's events. Dropping it stops the swarm.
#[derive(Debug)]
pub struct EventReceiver {
    queue: mpsc::Receiver<Queued>,
}

impl EventReceiver {
    /// Waits for the next event. Returns `None` once the swarm has stopped. This is cancel-safe.
    pub async fn recv(&mut self) -> Option<SwarmEvent> {
        Some(self.queue.recv().await?.event)
    }

    /// Returns the next event without waiting, or `None` if the queue is empty.
    pub fn try_recv(&mut self) -> Option<SwarmEvent> {
        Some(self.queue.try_recv().ok()?.event)
    }
}

/// An event in the application's queue.
#[derive(Debug)]
pub(crate) struct Queued {
    event: SwarmEvent,
    /// The event's share of the queue's byte limit, which is released when the application receives
    /// it.
    _room: OwnedSemaphorePermit,
}

/// Reserved room in the application's queue.
#[derive(Debug)]
pub(crate) struct Reservation {
    room: OwnedSemaphorePermit,
    slot: mpsc::OwnedPermit<Queued>,
}

impl Reservation {
    /// Puts `event` into the reserved place in the queue.
    pub(crate) fn fill(self, event: SwarmEvent) {
        self.slot.send(Queued { event, _room: self.room });
    }
}

/// The sending end of the application's queue. Clones share its limits.
#[derive(Debug, Clone)]
pub(crate) struct Delivery {
    queue: mpsc::Sender<Queued>,
    /// The queue's free bytes, as one permit per byte.
    room: Arc<Semaphore>,
    /// The queue's byte limit.
    room_max: u32,
    /// Events and bytes held because there was no room.
    held: Arc<HeldTotals>,
    held_count_max: usize,
    held_bytes_max: usize,
}

/// The number and the total bytes of the events that all tasks are holding.
#[derive(Debug, Default)]
struct HeldTotals {
    count: AtomicUsize,
    bytes: AtomicUsize,
}

/// A guard that counts events as held until it is dropped.
#[derive(Debug)]
pub(crate) struct Holding {
    held: Arc<HeldTotals>,
    count: usize,
    bytes: usize,
}

impl Drop for Holding {
    fn drop(&mut self) {
        self.held.count.fetch_sub(self.count, Ordering::Relaxed);
        self.held.bytes.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

impl Delivery {
    /// Creates the queue and returns both its ends. The limits are clamped to sizes that tokio's
    /// channel and semaphore support.
    pub(crate) fn new(limits: &Limits) -> (Self, EventReceiver) {
        let count = limits.inbox_count_max.clamp(1, 1 << 20);
        let bytes = limits.inbox_bytes_max.clamp(EVENT_BYTES, 1 << 30);
        let (sender, receiver) = mpsc::channel(count);
        let delivery = Self {
            queue: sender,
            room: Arc::new(Semaphore::new(bytes)),
            room_max: u32::try_from(bytes).unwrap_or(u32::MAX),
            held: Arc::default(),
            held_count_max: count.saturating_mul(HELD_FACTOR),
            held_bytes_max: bytes,
        };
        (delivery, EventReceiver { queue: receiver })
    }

    /// Returns how many of the queue's bytes `event` takes. The cost is capped at the byte limit,
    /// so that even the largest event fits into an empty queue.
    fn cost(&self, event: &SwarmEvent) -> u32 {
        u32::try_from(held_bytes(event)).unwrap_or(u32::MAX).min(self.room_max)
    }

    /// Queues an event for the application, or returns it if the queue is full.
    #[must_use]
    pub(crate) fn offer(&self, event: SwarmEvent) -> Option<SwarmEvent> {
        let Ok(slot) = self.queue.try_reserve() else {
            return Some(event);
        };
        let Ok(room) = Arc::clone(&self.room).try_acquire_many_owned(self.cost(&event)) else {
            return Some(event);
        };
        slot.send(Queued { event, _room: room });
        None
    }

    /// Returns a future that waits until the queue has enough bytes and a free place for `event`,
    /// and reserves both.
    pub(crate) fn reserve(&self, event: &SwarmEvent) -> PendingReservation {
        let (queue, room, cost) = (self.queue.clone(), Arc::clone(&self.room), self.cost(event));
        PendingReservation(Box::pin(async move {
            if let Ok(room) = room.acquire_many_owned(cost).await
                && let Ok(slot) = queue.reserve_owned().await
            {
                return Reservation { room, slot };
            }
            // The application has dropped its end of the queue.
            std::future::pending().await
        }))
    }

    /// Counts events as held until the returned guard is dropped. The application is considered
    /// behind while any event is held.
    pub(crate) fn hold(&self, count: usize, bytes: usize) -> Holding {
        self.held.count.fetch_add(count, Ordering::Relaxed);
        self.held.bytes.fetch_add(bytes, Ordering::Relaxed);
        Holding { held: Arc::clone(&self.held), count, bytes }
    }

    /// Waits until the application has dropped its end.
    pub(crate) async fn closed(&self) {
        self.queue.closed().await;
    }
}

/// A future that waits for room in the application's queue. It never resolves if the application is
/// gone, which [`Delivery::closed`] reports instead.
pub(crate) struct PendingReservation(Pin<Box<dyn Future<Output = Reservation> + Send>>);

impl Future for PendingReservation {
    type Output = Reservation;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Reservation> {
        self.0.as_mut().poll(cx)
    }
}

impl fmt::Debug for PendingReservation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PendingReservation")
    }
}

/// Returns the number of bytes that an event is charged against the limits.
fn held_bytes(event: &SwarmEvent) -> usize {
    event.body_bytes().saturating_add(EVENT_BYTES)
}

/// An event that the swarm's task holds, with the guard that accounts for its memory.
#[derive(Debug)]
struct Held {
    event: SwarmEvent,
    _holding: Holding,
}

/// The events that the swarm's task holds until the application's queue has room.
#[derive(Debug)]
pub(crate) struct Inbox {
    delivery: Delivery,
    held: VecDeque<Held>,
    /// The pending reservation for the first held event. It is kept between polls, because a new
    /// reservation would queue up behind the reservations of all connections.
    wait: Option<PendingReservation>,
}

impl Inbox {
    pub(crate) fn new(delivery: Delivery) -> Self {
        Self { delivery, held: VecDeque::new(), wait: None }
    }

    pub(crate) fn delivery(&self) -> &Delivery {
        &self.delivery
    }

    /// Returns whether the application keeps up: no events are held.
    pub(crate) fn is_clear(&self) -> bool {
        self.held.is_empty() && self.delivery.held.count.load(Ordering::Relaxed) == 0
    }

    /// Returns whether another event with a body of `bytes` may be held. If none is held, any event
    /// is accepted, however large.
    pub(crate) fn has_room(&self, bytes: usize) -> bool {
        let held = &self.delivery.held;
        let count = held.count.load(Ordering::Relaxed);
        let bytes =
            held.bytes.load(Ordering::Relaxed).saturating_add(bytes).saturating_add(EVENT_BYTES);
        count == 0
            || (count < self.delivery.held_count_max && bytes <= self.delivery.held_bytes_max)
    }

    /// Holds an event until [`Self::pump`] moves it to the application's queue. This enforces no
    /// limit, so callers check `has_room` or `is_clear` first for events that peers can cause.
    pub(crate) fn push(&mut self, event: SwarmEvent) {
        let holding = self.delivery.hold(1, held_bytes(&event));
        self.held.push_back(Held { event, _holding: holding });
    }

    /// Moves held events to the application's queue until it is full.
    pub(crate) fn pump(&mut self) {
        // The first event is already waiting for room, and no other may overtake it.
        if self.wait.is_some() {
            return;
        }
        while let Some(next) = self.held.pop_front() {
            let Held { event, _holding } = next;
            if let Some(event) = self.delivery.offer(event) {
                self.held.push_front(Held { event, _holding });
                break;
            }
        }
        if self.held.is_empty() && self.held.capacity() > 4_096 {
            // Free the memory that a burst of events has left allocated.
            self.held = VecDeque::new();
        }
    }

    /// Waits until the queue has room for the next held event, and delivers it. Never resolves
    /// while no event is held. It is cancel-safe, because the pending reservation is kept in
    /// `self`.
    pub(crate) async fn deliver_next(&mut self) {
        let Some(next) = self.held.front() else {
            return std::future::pending().await;
        };
        let reserved = self.wait.get_or_insert_with(|| self.delivery.reserve(&next.event)).await;
        self.wait = None;
        if let Some(next) = self.held.pop_front() {
            reserved.fill(next.event);
        }
    }

    /// Returns whether any event is held, in which case the caller should await
    /// [`Self::deliver_next`].
    pub(crate) fn has_held_events(&self) -> bool {
        !self.held.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use libp2p::PeerId;

    #[tokio::test]
    async fn the_tasks_own_events_have_their_turn_among_waiting_connections() {
        let limits = Limits { inbox_count_max: 1, ..Limits::default() };
        let (delivery, mut receiver) = Delivery::new(&limits);
        let noise = || SwarmEvent::Connected(PeerId::random());
        assert!(delivery.offer(noise()).is_none());
        let connections: Vec<_> = (0..3)
            .map(|_| {
                let delivery = delivery.clone();
                tokio::spawn(async move {
                    loop {
                        let event = SwarmEvent::Connected(PeerId::random());
                        delivery.reserve(&event).await.fill(event);
                    }
                })
            })
            .collect();
        // They wait before the task does.
        tokio::task::yield_now().await;
        let mut inbox = Inbox::new(delivery);
        inbox.push(SwarmEvent::Listening("/memory/1".parse().unwrap()));
        let mut received = 0;
        let found = loop {
            inbox.pump();
            // As in the task's loop: whatever else happens first ends this round's wait.
            tokio::select! {
                biased;
                () = tokio::task::yield_now() => {}
                () = inbox.deliver_next(), if inbox.has_held_events() => {}
            }
            match receiver.try_recv() {
                Some(SwarmEvent::Listening(_)) => break true,
                Some(_) => received += 1,
                None => {}
            }
            if received > 100 {
                break false;
            }
        };
        connections.iter().for_each(tokio::task::JoinHandle::abort);
        assert!(found, "overtaken by {received} events of connections");
    }
}
