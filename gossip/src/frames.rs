//! One-way messages in frames, on one stream per connection and direction that stays open.
//!
//! The connection's own task (a libp2p `ConnectionHandler`) takes frames from the peer's [`queue::SendQueue`], writes them, and hands what it
//! reads to the application. So a message costs one wake-up and one packet. A stream for each frame would cost a dozen of both.

use std::{
    convert::Infallible,
    sync::Arc,
    task::{Context, Poll},
};

use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    swarm::{
        ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent, THandlerOutEvent,
        ToSwarm,
    },
};

mod handler;
mod inbound;
mod outbound;
mod parts;
pub(crate) mod queue;
mod timer;
pub(crate) mod wire;

#[cfg(test)]
pub(super) mod tests;

use handler::Handler;
pub(crate) use parts::Parts;

/// Creates the [`Handler`] of each connection. Must come after all behaviours that may deny a connection, since it creates the peer's entry in
/// the book.
#[derive(Debug)]
pub(crate) struct Behaviour {
    parts: Arc<Parts>,
}

impl Behaviour {
    pub(crate) fn new(parts: Parts) -> Self {
        Self { parts: Arc::new(parts) }
    }

    fn handler(&self, connection: ConnectionId, peer: PeerId) -> Handler {
        Handler::new(Arc::clone(&self.parts), connection, peer, self.parts.shared.queue(peer))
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

    fn on_connection_handler_event(&mut self, _: PeerId, _: ConnectionId, event: THandlerOutEvent<Self>) {
        match event {}
    }

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        Poll::Pending
    }
}
