//! Sends and receives the one-way messages of one connection, within the connection's own task.
//!
//! Each side opens one long-lived stream and writes its messages to it. The handler reads the
//! peer's stream, writes ours, and reopens ours when it fails.

use std::{
    convert::Infallible,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use futures::{FutureExt, future::BoxFuture};
use libp2p::{
    PeerId, StreamProtocol,
    core::upgrade::ReadyUpgrade,
    swarm::{
        ConnectionHandler, ConnectionHandlerEvent, ConnectionId, Stream, SubstreamProtocol,
        handler::ConnectionEvent,
    },
};
use tokio::time::sleep;

use super::{Parts, inbound, outbound};
use crate::outbox::Outbox;

/// Shortest time between opening two streams, so that a peer that refuses them does not keep us
/// busy.
const REOPEN_INTERVAL: Duration = Duration::from_secs(1);

/// The libp2p connection handler for one-way messages.
pub(crate) struct Handler {
    /// The protocol name, limits and queues that all connections share.
    parts: Arc<Parts>,
    connection: ConnectionId,
    peer: PeerId,
    /// The messages that wait to be sent to the peer.
    outbox: Arc<Outbox>,
    /// The future that reads the peer's newest stream.
    receiving: Option<BoxFuture<'static, ()>>,
    /// The future that writes our stream and resolves when a new stream should be opened. It is
    /// `None` while the new stream is being opened.
    sending: Option<BoxFuture<'static, ()>>,
}

impl Handler {
    /// Creates a handler that requests its outbound stream when it is first polled.
    pub(super) fn new(
        parts: Arc<Parts>,
        connection: ConnectionId,
        peer: PeerId,
        outbox: Arc<Outbox>,
    ) -> Self {
        // Open the first stream at once, even with nothing to send. The peer discards messages that
        // a stalled link has delayed, but it can detect only stalls that begin after the stream has
        // opened.
        let sending = Some(std::future::ready(()).boxed());
        Self { parts, connection, peer, outbox, receiving: None, sending }
    }

    /// Returns a future that delivers the messages from the peer's `stream` until the stream fails.
    fn receive(&self, stream: Stream) -> BoxFuture<'static, ()> {
        let (parts, peer) = (Arc::clone(&self.parts), self.peer);
        Box::pin(async move {
            let Err(error) = inbound::receive(stream, peer, &parts).await;
            tracing::debug!(%peer, %error, "inbound stream of messages ended");
        })
    }

    /// Returns a future that writes the outbox's messages to `stream` until the stream fails. The
    /// future runs for at least `REOPEN_INTERVAL`, because its completion opens the next stream.
    fn send(&self, stream: Stream) -> BoxFuture<'static, ()> {
        let (shared, outbox) = (Arc::clone(&self.parts.shared), Arc::clone(&self.outbox));
        let (connection, peer) = (self.connection, self.peer);
        Box::pin(async move {
            let next_stream = sleep(REOPEN_INTERVAL);
            let error = outbound::send(stream, connection, &outbox, &shared).await;
            tracing::debug!(%peer, %error, "outbound stream of messages ended");
            next_stream.await;
        })
    }

    fn protocol(&self) -> SubstreamProtocol<ReadyUpgrade<StreamProtocol>> {
        SubstreamProtocol::new(ReadyUpgrade::new(self.parts.protocol.clone()), ())
    }
}

impl ConnectionHandler for Handler {
    type FromBehaviour = Infallible;
    type ToBehaviour = Infallible;
    type InboundProtocol = ReadyUpgrade<StreamProtocol>;
    type OutboundProtocol = ReadyUpgrade<StreamProtocol>;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = ();

    fn listen_protocol(&self) -> SubstreamProtocol<Self::InboundProtocol> {
        self.protocol()
    }

    /// Drives both futures, and drops each when it completes. When `sending` completes, asks libp2p
    /// for a new outbound stream.
    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<Self::OutboundProtocol, (), Self::ToBehaviour>> {
        self.receiving.take_if(|receiving| receiving.poll_unpin(cx).is_ready());
        if self.sending.take_if(|sending| sending.poll_unpin(cx).is_ready()).is_some() {
            return Poll::Ready(ConnectionHandlerEvent::OutboundSubstreamRequest {
                protocol: self.protocol(),
            });
        }
        Poll::Pending
    }

    /// Stops sending, so that another connection to the peer can take over the outbox. libp2p calls
    /// this instead of [`Self::poll`] once the connection is closing.
    fn poll_close(&mut self, _: &mut Context<'_>) -> Poll<Option<Self::ToBehaviour>> {
        self.sending = None;
        Poll::Ready(None)
    }

    fn on_behaviour_event(&mut self, event: Self::FromBehaviour) {
        match event {}
    }

    /// Starts reading or writing a stream that has just opened. A new inbound stream replaces the
    /// previous inbound stream. If our stream could not be opened, schedules another attempt.
    fn on_connection_event(
        &mut self,
        event: ConnectionEvent<'_, Self::InboundProtocol, Self::OutboundProtocol>,
    ) {
        match event {
            ConnectionEvent::FullyNegotiatedInbound(stream) => {
                self.receiving = Some(self.receive(stream.protocol))
            }
            ConnectionEvent::FullyNegotiatedOutbound(stream) => {
                self.sending = Some(self.send(stream.protocol))
            }
            ConnectionEvent::DialUpgradeError(failure) => {
                tracing::debug!(
                    peer = %self.peer,
                    error = %failure.error,
                    "stream of messages not opened"
                );
                self.sending = Some(sleep(REOPEN_INTERVAL).boxed());
            }
            _ => {}
        }
    }
}
