//! The interface that the node implements: an async method per row of the table, and subscriptions.

use crate::error::RpcError;
use crate::for_each_method;
use crate::memory::{Charge, Share};
use crate::schema::{self, Event, Readiness, Subscribe};
use crate::traffic::TrafficSample;
use std::future::Future;
use std::sync::{Arc, OnceLock};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

/// The node's health.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Health {
    /// Its state.
    pub readiness: Readiness,
    /// Reasons, for people; empty if ready.
    pub reasons: Vec<String>,
    /// `false` if only a restart can help, because a part of the node does not answer any more.
    pub live: bool,
}

macro_rules! backend_trait {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $forwarding:ident, $needs:ident, $params:ty => $reply:ty,
              $permission:ident, $cost:literal, $per_item:expr, $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        /// The node behind the interface. Each method returns a reply, or an error of a kind listed in its row. A panic
        /// in a method is logged and answered as `internal`.
        ///
        /// A future is dropped at any await if its client disconnects or the call takes too long. Work that must
        /// continue, such as an accepted payment, must not live in it.
        pub trait Backend: Send + Sync + 'static {
            $(
                #[doc = $summary]
                fn $call(&self, params: $params) -> impl Future<Output = Result<$reply, RpcError>> + Send;
            )*

            /// Sends events of a topic to `sink` until [`EventSink::send`] returns `false`, or drops the sink when no
            /// more events can come. For `transaction`, the first event is the current stage, so that nothing is missed
            /// between a query and the subscription.
            fn subscribe(&self, request: Subscribe, sink: EventSink) -> impl Future<Output = Result<(), RpcError>> + Send;

            /// The node's health. Must not block, because it is called on the connection's task.
            fn health(&self) -> Health;

            /// The text of `/metrics`, with what the endpoint has counted.
            fn metrics(&self, traffic: TrafficSample) -> impl Future<Output = String> + Send;
        }
    };
}
for_each_method!(backend_trait);

/// The sending end of a subscription. Its queue is bounded in events and bytes, and sending never blocks. A subscriber
/// that falls behind is told so and loses the subscription.
#[derive(Clone, Debug)]
pub struct EventSink {
    events: mpsc::Sender<Queued>,
    memory: Share,
    end: Arc<End>,
}

/// The end of a subscription that still has a sink.
#[derive(Debug, Default)]
struct End {
    /// The word for the subscriber.
    reason: OnceLock<&'static str>,
    signal: CancellationToken,
}

/// A waiting event with the memory held for it.
type Queued = (Event, Charge);

/// The receiving end.
#[derive(Debug)]
pub struct EventSource {
    events: mpsc::Receiver<Queued>,
    end: Arc<End>,
}

impl EventSink {
    /// A queue for at most `capacity` events, and as many bytes as `memory` permits.
    pub fn new(capacity: usize, memory: Share) -> (EventSink, EventSource) {
        let (sender, receiver) = mpsc::channel(capacity.max(1));
        let end = Arc::new(End::default());
        (EventSink { events: sender, memory, end: end.clone() }, EventSource { events: receiver, end })
    }

    /// Queues an event. Returns `false` if the subscription has ended (unsubscribed, disconnected or queue full): then
    /// drop the sink.
    #[must_use]
    pub fn send(&self, event: Event) -> bool {
        if self.is_closed() {
            return false;
        }
        let Some(charge) = self.hold(event.bytes()) else { return false };
        match self.events.try_send((event, charge)) {
            Ok(()) => true,
            Err(mpsc::error::TrySendError::Full(_)) => {
                self.end("slow_reader");
                false
            }
            Err(mpsc::error::TrySendError::Closed(_)) => false,
        }
    }

    /// The same, but waits for space in the queue: for events that can be read again and must not be lost. Use one task
    /// per sink.
    pub async fn send_in_turn(&self, event: Event) -> bool {
        self.until_free().await;
        self.send(event)
    }

    /// Waits until the queue has space for an event. That takes as long as the client likes.
    pub async fn until_free(&self) {
        // The permit is returned at once; nobody else can take it.
        drop(self.events.reserve().await);
    }

    /// Counts `bytes` that are kept for the subscription as memory of its connection. Ends the subscription if that has no more.
    #[must_use]
    pub fn hold(&self, bytes: usize) -> Option<Charge> {
        self.memory.take(bytes).inspect_err(|_| self.end("slow_reader")).ok()
    }

    /// Ends the subscription after the queued events. The first reason counts.
    pub fn end(&self, reason: &'static str) {
        self.end.reason.get_or_init(|| reason);
        self.end.signal.cancel();
    }

    /// Returns when the subscription has ended.
    pub async fn closed(&self) {
        self.end.signal.run_until_cancelled(self.events.closed()).await;
    }

    /// Whether the subscription has ended.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.end.reason.get().is_some() || self.events.is_closed()
    }
}

impl EventSource {
    /// The next event, or why there is none: the reason of [`EventSink::end`] after all queued events, `finished` if the
    /// back end has dropped its sink.
    pub async fn next(&mut self) -> Result<Queued, &'static str> {
        let next = self.end.signal.run_until_cancelled(self.events.recv()).await;
        let next = next.unwrap_or_else(|| self.events.try_recv().ok());
        next.ok_or_else(|| self.end.reason.get().copied().unwrap_or("finished"))
    }
}
