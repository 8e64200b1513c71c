//! Sends and receives the one-way messages of one connection, within the connection's own task.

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

pub(crate) struct Handler {
    parts: Arc<Parts>,
    connection: ConnectionId,
    peer: PeerId,
    outbox: Arc<Outbox>,
    receiving: Option<BoxFuture<'static, ()>>,
    /// The future that writes our stream and resolves when a new stream should be opened. It is
    /// `None` while the new stream is being opened.
    sending: Option<BoxFuture<'static, ()>>,
}

impl Handler {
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
