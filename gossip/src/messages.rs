//! The libp2p protocol for one-way messages between committee members. Each connection has one
//! long-lived stream in each direction.
//!
//! The application puts messages into the peer's send queue, its [`crate::outbox::Outbox`]. The
//! connection's own task (a libp2p `ConnectionHandler`) writes them to the stream, and passes
//! incoming messages directly to the application. So a small message costs one task wake-up and at
//! most one packet. Opening a stream for each message would cost a dozen of both.
//!
//! Nothing is acknowledged or sent twice, because the application retransmits what it still needs.
//!
//! TCP and Yamux provide order and flow control, but their buffers keep old messages while a
//! receiver or a link stalls. So each message carries the time at which it was written. A receiver
//! that finds a message delayed by seconds drops the stream with all that is buffered. The sender
//! then clears its outbox and opens a new stream.

use std::{
    convert::Infallible,
    sync::Arc,
    task::{Context, Poll},
};

use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    swarm::{
        ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent,
        THandlerOutEvent, ToSwarm,
    },
};

mod handler;
mod header;
mod inbound;
mod outbound;
mod parts;

#[cfg(test)]
pub(super) mod tests;

use handler::Handler;
pub(crate) use parts::{Parts, ReadingBudget};

/// Creates the [`Handler`] of each connection. The handlers do all the work, so this behaviour
/// neither receives nor emits events.
///
/// It must come after all behaviours that can deny a connection. It adds the peer to the shared
/// peer table, and a denied connection would leave that entry behind.
#[derive(Debug)]
pub(crate) struct Behaviour {
    parts: Arc<Parts>,
}

impl Behaviour {
    pub(crate) fn new(parts: Parts) -> Self {
        Self { parts: Arc::new(parts) }
    }

    /// Creates the handler for a new connection. All connections to one peer share its outbox.
    fn handler(&self, connection: ConnectionId, peer: PeerId) -> Handler {
        Handler::new(Arc::clone(&self.parts), connection, peer, self.parts.shared.outbox(peer))
    }
}

impl NetworkBehaviour for Behaviour {
    type ConnectionHandler = Handler;
    type ToSwarm = Infallible;

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        _: &Multiaddr,
        _: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(self.handler(connection, peer))
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        _: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(self.handler(connection, peer))
    }

    fn on_swarm_event(&mut self, _: FromSwarm<'_>) {}

    fn on_connection_handler_event(
        &mut self,
        _: PeerId,
        _: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match event {}
    }

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        Poll::Pending
    }
}
