//! The queue that carries incoming network events to the application. It is a [`fair`] channel, so
//! no sender can use up another sender's room, or delay its events by more than a round.
//!
//! A one-way message that does not fit waits in its connection, which stops reading and so slows
//! the sender down. Any other event is dropped, because the swarm's task must never wait.

use std::sync::Arc;

use crate::config::Limits;
use crate::event::SwarmEvent;
use crate::fair;
use crate::handshake::Admission;

/// Receives the swarm's events. Dropping it stops the swarm.
#[derive(Debug)]
pub struct EventReceiver {
    queue: fair::Receiver<Portion, SwarmEvent>,
}

impl EventReceiver {
    /// Waits for the next event. Returns `None` once the swarm has stopped. This is cancel-safe.
    pub async fn recv(&mut self) -> Option<SwarmEvent> {
        self.queue.recv().await
    }

    /// Returns the next event without waiting, or `None` if the queue is empty.
    pub fn try_recv(&mut self) -> Option<SwarmEvent> {
        self.queue.try_recv()
    }
}

/// A portion of the queue. The number is a [sender's](Admission::sender_number), and all other
/// members share `None`. Peer ids would not do, because a member can make any number of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Portion {
    /// One-way messages. Under load they keep their portion full, so no other kind of event may
    /// share it.
    Messages(Option<usize>),
    Requests(Option<usize>),
    Connections(Option<usize>),
    OtherRequests,
    Swarm,
}

#[derive(Debug, Clone)]
pub(crate) struct Inbox {
    queue: fair::Sender<Portion, SwarmEvent>,
    admission: Arc<dyn Admission>,
}

impl Inbox {
    pub(crate) fn new(limits: &Limits, admission: Arc<dyn Admission>) -> (Self, EventReceiver) {
        let (queue, receiver) = fair::channel(limits.inbox_count_max, limits.inbox_bytes_max);
        (Self { queue, admission }, EventReceiver { queue: receiver })
    }

    pub(crate) fn offer(&self, event: SwarmEvent) -> bool {
        self.queue.offer(self.portion(&event), event.body_bytes(), event)
    }

    pub(crate) async fn send(&self, event: SwarmEvent) {
        self.queue.send(self.portion(&event), event.body_bytes(), event).await;
    }

    pub(crate) async fn closed(&self) {
        self.queue.closed().await;
    }

    fn portion(&self, event: &SwarmEvent) -> Portion {
        let sender = |peer| self.admission.sender_number(peer);
        match *event {
            SwarmEvent::Message { from, .. } => Portion::Messages(sender(from)),
            SwarmEvent::Request { from, .. } | SwarmEvent::Gossip { from, .. } => {
                Portion::Requests(sender(from))
            }
            SwarmEvent::Connected(peer) | SwarmEvent::Disconnected(peer) => {
                Portion::Connections(sender(peer))
            }
            SwarmEvent::OtherRequest { .. } => Portion::OtherRequests,
            SwarmEvent::Listening(_) | SwarmEvent::Refused { .. } => Portion::Swarm,
        }
    }
}
