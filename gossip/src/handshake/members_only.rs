//! Restricts a libp2p behaviour to connections of committee members.

use std::{
    collections::VecDeque,
    net::IpAddr,
    sync::Arc,
    task::{Context, Poll},
};

use either::Either;
use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    swarm::{
        CloseConnection, ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler,
        THandlerInEvent, THandlerOutEvent, ToSwarm, behaviour::ConnectionEstablished, dummy,
    },
};

use super::{
    Admission, Greeted, HandshakeResults, PeerRole,
    pending::{self, Pending},
};
use crate::handle::Shared;

/// Connections that a member keeps: both sides may dial at once, and one more may be dead and not
/// yet noticed.
const STAYING_MAX: usize = 3;
/// Connections of a member, those included that we close and the peer does not.
const OF_MEMBER_MAX: usize = 12;

/// Why a connection is refused after its hello.
#[derive(Debug, thiserror::Error)]
enum Denied {
    #[error("no hello is known of this connection")]
    NoHello,
    #[error("the dialled peer is no committee member")]
    NoMember,
    #[error("another peer uses the peer id of a connected member")]
    InTheWay,
    #[error("the member has too many connections that do not end")]
    Crowd,
}

/// A member's connection.
struct Member {
    connection: ConnectionId,
    peer: PeerId,
    key: Vec<u8>,
    version: u16,
    leaving: bool,
}

/// A connection of a peer that is no committee member.
struct OtherPeer {
    connection: ConnectionId,
    peer: PeerId,
    /// Where it comes from.
    from: Option<IpAddr>,
}

/// Removes the oldest connection of the address that has most of them, if there are more than
/// `max`. Refusing the newest instead would let the first ones keep everybody else out.
fn make_room(others: &mut Vec<OtherPeer>, max: usize) -> Option<OtherPeer> {
    if others.len() <= max {
        return None;
    }
    let near = |from: Option<IpAddr>| others.iter().filter(|other| other.from == from).count();
    let most = others.iter().map(|other| near(other.from)).max()?;
    let oldest = others.iter().position(|other| near(other.from) == most)?;
    Some(others.remove(oldest))
}

/// Runs `B` on the connections of committee members only, and bounds the number of other
/// connections and of handshakes under way.
pub(crate) struct MembersOnly<B> {
    pub(crate) inner: B,
    shared: Arc<Shared>,
    pending: Pending,
    admission: Arc<dyn Admission>,
    /// Oldest first; few, see [`OF_MEMBER_MAX`].
    members: Vec<Member>,
    /// Inbound connections of other peers, oldest first.
    others: Vec<OtherPeer>,
    others_max: usize,
    /// Connections to close.
    leaving: VecDeque<(ConnectionId, PeerId)>,
    /// We are no committee member ourselves: `B` runs on no connection at all.
    ask_only: bool,
}

impl<B> MembersOnly<B> {
    /// `others_max`: inbound connections of other peers.
    pub(crate) fn new(
        inner: B,
        shared: Arc<Shared>,
        admission: Arc<dyn Admission>,
        others_max: usize,
        ask_only: bool,
    ) -> Self {
        let (members, others, leaving) = Default::default();
        let pending =
            Pending::new(shared.limits.pending_max, shared.limits.pending_per_address_max);
        Self { inner, shared, admission, pending, members, others, others_max, leaving, ask_only }
    }

    /// Whether this is a member's connection.
    pub(crate) fn is_member(&self, connection: ConnectionId) -> bool {
        self.members.iter().any(|member| member.connection == connection)
    }

    /// Where a peer that is no committee member comes from. An IPv6 address is cut to its /48.
    pub(crate) fn origin(&self, connection: ConnectionId) -> Option<IpAddr> {
        self.others.iter().find(|other| other.connection == connection)?.from
    }

    /// Whether `B` runs on this connection.
    fn is_heard(&self, connection: ConnectionId) -> bool {
        !self.ask_only && self.is_member(connection)
    }

    /// Connections of a peer as a member.
    pub(crate) fn connections(&self, peer: PeerId) -> usize {
        self.members.iter().filter(|member| member.peer == peer).count()
    }

    /// The wire version of a member's newest connection. Older ones may be left from before its
    /// restart.
    pub(crate) fn version(&self, peer: PeerId) -> Option<u16> {
        self.members.iter().rfind(|member| member.peer == peer).map(|member| member.version)
    }

    fn handshakes(&self) -> &HandshakeResults {
        &self.shared.handshakes
    }

    /// # Errors
    /// [`Denied::Crowd`].
    fn room_for(&self, key: &[u8]) -> Result<(), ConnectionDenied> {
        let count = self.members.iter().filter(|member| member.key == key).count();
        if count < OF_MEMBER_MAX { Ok(()) } else { Err(ConnectionDenied::new(Denied::Crowd)) }
    }

    /// A member's connection is open. Its connections under other peer ids are closed: one key
    /// could otherwise appear as any number of peers. So are other peers with its peer id, which
    /// may use a copy of its identity.
    fn enter(&mut self, connection: ConnectionId, peer: PeerId, key: Vec<u8>, version: u16) {
        self.admission.enter(&key, peer);
        let mut staying = 1usize;
        for member in
            self.members.iter_mut().rev().filter(|member| member.key == key && !member.leaving)
        {
            if member.peer == peer && staying < STAYING_MAX {
                staying = staying.saturating_add(1);
            } else {
                member.leaving = true;
                self.leaving.push_back((member.connection, member.peer));
            }
        }
        self.members.push(Member { connection, peer, key, version, leaving: false });
        let left = self.others.extract_if(.., |other| other.peer == peer);
        self.leaving.extend(left.map(|other| (other.connection, other.peer)));
    }

    fn forget(&mut self, connection: ConnectionId) -> bool {
        self.pending.leave(connection);
        self.others.retain(|other| other.connection != connection);
        self.leaving.retain(|(id, _)| *id != connection);
        let before = self.members.len();
        self.members.retain(|member| member.connection != connection);
        self.members.len() < before
    }
}

impl<B: NetworkBehaviour> NetworkBehaviour for MembersOnly<B> {
    type ConnectionHandler = Either<THandler<B>, dummy::ConnectionHandler>;
    type ToSwarm = B::ToSwarm;

    fn handle_pending_inbound_connection(
        &mut self,
        connection: ConnectionId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<(), ConnectionDenied> {
        let shared = &self.shared;
        let is_known = |ip| {
            shared
                .book()
                .peers
                .values()
                .flat_map(|peer| &peer.addrs)
                .any(|addr| pending::ip(addr) == Some(ip))
        };
        self.pending.enter(connection, remote, is_known).map_err(ConnectionDenied::new)?;
        self.inner.handle_pending_inbound_connection(connection, local, remote)
    }

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.pending.leave(connection);
        match self.handshakes().take(peer, remote) {
            Some(Greeted { role: PeerRole::Member(key), version }) => {
                self.room_for(&key)?;
                if self.ask_only {
                    self.enter(connection, peer, key, version);
                    return Ok(Either::Right(dummy::ConnectionHandler));
                }
                let handler = self
                    .inner
                    .handle_established_inbound_connection(connection, peer, local, remote)?;
                self.enter(connection, peer, key, version);
                Ok(Either::Left(handler))
            }
            Some(Greeted { role: PeerRole::Other, .. }) if self.connections(peer) > 0 => {
                Err(ConnectionDenied::new(Denied::InTheWay))
            }
            Some(Greeted { role: PeerRole::Other, .. }) => {
                self.others.push(OtherPeer {
                    connection,
                    peer,
                    from: pending::ip(remote).map(pending::origin),
                });
                let left = make_room(&mut self.others, self.others_max);
                self.leaving.extend(left.map(|other| (other.connection, other.peer)));
                Ok(Either::Right(dummy::ConnectionHandler))
            }
            None => Err(ConnectionDenied::new(Denied::NoHello)),
        }
    }

    fn handle_pending_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: Option<PeerId>,
        addresses: &[Multiaddr],
        role: Endpoint,
    ) -> Result<Vec<Multiaddr>, ConnectionDenied> {
        self.inner.handle_pending_outbound_connection(connection, peer, addresses, role)
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        addr: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        match self.handshakes().take(peer, addr) {
            Some(Greeted { role: PeerRole::Member(key), version }) => {
                self.room_for(&key)?;
                if self.ask_only {
                    self.enter(connection, peer, key, version);
                    return Ok(Either::Right(dummy::ConnectionHandler));
                }
                let handler = self
                    .inner
                    .handle_established_outbound_connection(connection, peer, addr, role, port)?;
                self.enter(connection, peer, key, version);
                Ok(Either::Left(handler))
            }
            // We dial only members. Another peer at a member's address does not count as found.
            Some(Greeted { role: PeerRole::Other, .. }) => {
                Err(ConnectionDenied::new(Denied::NoMember))
            }
            None => Err(ConnectionDenied::new(Denied::NoHello)),
        }
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match event {
            // `B` counts only the connections that it knows.
            FromSwarm::ConnectionEstablished(event) if self.is_heard(event.connection_id) => {
                let other_established = self.connections(event.peer_id).saturating_sub(1);
                let event = ConnectionEstablished { other_established, ..event };
                self.inner.on_swarm_event(FromSwarm::ConnectionEstablished(event));
            }
            FromSwarm::ConnectionClosed(mut event) => {
                if self.forget(event.connection_id) && !self.ask_only {
                    event.remaining_established = self.connections(event.peer_id);
                    self.inner.on_swarm_event(FromSwarm::ConnectionClosed(event));
                }
            }
            FromSwarm::AddressChange(event) if self.is_heard(event.connection_id) => {
                self.inner.on_swarm_event(FromSwarm::AddressChange(event));
            }
            FromSwarm::ConnectionEstablished(_) | FromSwarm::AddressChange(_) => {}
            other => {
                // Another behaviour may have refused the connection after we accepted it.
                match &other {
                    FromSwarm::ListenFailure(failure) => drop(self.forget(failure.connection_id)),
                    FromSwarm::DialFailure(failure) => drop(self.forget(failure.connection_id)),
                    _ => {}
                }
                self.inner.on_swarm_event(other);
            }
        }
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match event {
            Either::Left(event) => self.inner.on_connection_handler_event(peer, connection, event),
            Either::Right(never) => match never {},
        }
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        if let Some((connection, peer_id)) = self.leaving.pop_front() {
            let connection = CloseConnection::One(connection);
            return Poll::Ready(ToSwarm::CloseConnection { peer_id, connection });
        }
        self.inner.poll(cx).map(|event| event.map_in(Either::Left))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_peers_from_one_address_push_out_none_from_others() {
        let mut others = Vec::new();
        let mut left = Vec::new();
        for (number, from) in [1, 2, 9, 9, 9, 9, 9].into_iter().enumerate() {
            let from = Some(IpAddr::from([10, 0, 0, from]));
            others.push(OtherPeer {
                connection: ConnectionId::new_unchecked(number),
                peer: PeerId::random(),
                from,
            });
            left.extend(make_room(&mut others, 4).map(|other| other.connection));
        }
        assert_eq!(left, [2, 3, 4].map(ConnectionId::new_unchecked));
    }
}
