//! Restricts a libp2p behaviour to connections of committee members.
//!
//! A member is identified by the committee key that it proves in the handshake, which is separate
//! from its libp2p peer id.
//!
//! Non-members can stay connected in limited numbers. Their connections get a dummy handler, so the
//! wrapped behaviour never sees them.

use std::{
    collections::{BTreeSet, HashMap, VecDeque},
    net::IpAddr,
    sync::{Arc, Mutex, PoisonError},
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
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::{
    Admission, Greeted, HandshakeResults, PeerRole,
    crowding::{self, most_crowded},
};
use crate::handle::Shared;

/// The maximum number of connections that we keep open to one member. Both sides may dial at once,
/// and a third connection may be dead without our having noticed.
const KEPT_PER_MEMBER_MAX: usize = 3;
/// The number of connections at which a member's new connections are refused. It is higher than
/// `KEPT_PER_MEMBER_MAX`, because it also counts connections that we are still closing.
const OPEN_PER_MEMBER_MAX: usize = 12;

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

struct Member {
    connection: ConnectionId,
    peer: PeerId,
    key: Vec<u8>,
    version: u16,
    closing: bool,
}

/// A connection of a peer that is no committee member.
struct OtherPeer {
    connection: ConnectionId,
    peer: PeerId,
    from: Option<IpAddr>,
    /// The lowest number that no other non-member's connection had when this connection arrived.
    place: usize,
}

/// The party under which requests on the protocol for non-members are counted.
#[derive(PartialEq, Eq, Hash)]
enum Requester {
    /// All connections that have had this [`OtherPeer::place`]. A request can outlive its
    /// connection, so a peer must not get a fresh allowance by reconnecting.
    Place(usize),
    Member(Vec<u8>),
}

/// Enforces the limit of `max` connections. If it is exceeded, this removes and returns a
/// connection of the most crowded network, which the caller must close.
///
/// Among equally crowded networks, it takes the oldest connection in the newer half of `others`. So
/// the earliest peers cannot lock everybody else out, and a stream of newcomers cannot displace all
/// who were there before.
///
/// The newest connection of each `reserved` peer is neither counted nor removed. Its older ones are
/// treated like a stranger's, because one peer could otherwise open any number of connections.
fn make_room(others: &mut Vec<OtherPeer>, max: usize, reserved: &[PeerId]) -> Option<OtherPeer> {
    let newest = |peer: &PeerId| others.iter().rposition(|other| other.peer == *peer);
    let exempt: BTreeSet<usize> = reserved.iter().filter_map(newest).collect();
    if others.len() <= max.saturating_add(exempt.len()) {
        return None;
    }
    let counted = others.iter().enumerate().filter(|(at, _)| !exempt.contains(at));
    let ranked = counted.enumerate().map(|(nth, (at, other))| ((nth < max / 2, at), other.from));
    let (_, loser) = most_crowded(ranked)?;
    Some(others.remove(loser))
}

pub(crate) struct MembersOnly<B> {
    pub(crate) inner: B,
    shared: Arc<Shared>,
    /// The permits of each party that has requests in progress on the protocol for non-members.
    requests: Mutex<HashMap<Requester, Arc<Semaphore>>>,
    admission: Arc<dyn Admission>,
    members: Vec<Member>,
    others: Vec<OtherPeer>,
    others_max: usize,
    reserved: Vec<PeerId>,
    closing: VecDeque<(ConnectionId, PeerId)>,
    /// Whether this node is itself outside every committee, in which case `B` runs on no
    /// connection.
    ask_only: bool,
}

impl<B> MembersOnly<B> {
    pub(crate) fn new(
        inner: B,
        shared: Arc<Shared>,
        admission: Arc<dyn Admission>,
        others_max: usize,
        reserved: Vec<PeerId>,
        ask_only: bool,
    ) -> Self {
        let (requests, members, others, closing) = Default::default();
        Self {
            inner,
            shared,
            admission,
            requests,
            members,
            others,
            others_max,
            reserved,
            closing,
            ask_only,
        }
    }

    pub(crate) fn is_member(&self, connection: ConnectionId) -> bool {
        self.members.iter().any(|member| member.connection == connection)
    }

    pub(crate) fn subnet(&self, connection: ConnectionId) -> Option<IpAddr> {
        self.others.iter().find(|other| other.connection == connection)?.from.map(crowding::subnet)
    }

    /// Returns a permit for a request that has arrived on the protocol for non-members. Returns
    /// `None` if its sender has too many in progress, or has been displaced.
    pub(crate) fn permit_request(&self, connection: ConnectionId) -> Option<OwnedSemaphorePermit> {
        let requester = match self.others.iter().find(|other| other.connection == connection) {
            Some(other) => Requester::Place(other.place),
            None => {
                let member = self.members.iter().find(|member| member.connection == connection)?;
                Requester::Member(member.key.clone())
            }
        };
        let mut requests = self.requests.lock().unwrap_or_else(PoisonError::into_inner);
        // Forget the parties without requests in progress. Each permit holds a reference to its
        // semaphore.
        requests.retain(|_, permits| Arc::strong_count(permits) > 1);
        let max = self.shared.limits.other_requests_max;
        let permits = requests.entry(requester).or_insert_with(|| Arc::new(Semaphore::new(max)));
        Arc::clone(permits).try_acquire_owned().ok()
    }

    fn runs_inner_on(&self, connection: ConnectionId) -> bool {
        !self.ask_only && self.is_member(connection)
    }

    pub(crate) fn connections(&self, peer: PeerId) -> usize {
        self.members.iter().filter(|member| member.peer == peer).count()
    }

    /// Returns the wire version of a member's newest connection. Older connections could date from
    /// before the member restarted with another version.
    pub(crate) fn version(&self, peer: PeerId) -> Option<u16> {
        self.members.iter().rfind(|member| member.peer == peer).map(|member| member.version)
    }

    fn handshakes(&self) -> &HandshakeResults {
        &self.shared.handshakes
    }

    fn check_room_for(&self, key: &[u8]) -> Result<(), ConnectionDenied> {
        let count = self.members.iter().filter(|member| member.key == key).count();
        if count < OPEN_PER_MEMBER_MAX { Ok(()) } else { Err(ConnectionDenied::new(Denied::Crowd)) }
    }

    /// Registers a member's new connection, and schedules the connections that it displaces for
    /// closing:
    ///
    /// - the member's connections under other peer ids, because one key could otherwise appear as
    ///   any number of peers;
    /// - the member's oldest connections beyond `KEPT_PER_MEMBER_MAX`;
    /// - non-member connections with the same peer id, which may use a copy of the member's
    ///   identity.
    fn register_member(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        key: Vec<u8>,
        version: u16,
    ) {
        self.admission.enter(&key, peer);
        let mut staying = 1usize;
        for member in
            self.members.iter_mut().rev().filter(|member| member.key == key && !member.closing)
        {
            if member.peer == peer && staying < KEPT_PER_MEMBER_MAX {
                staying = staying.saturating_add(1);
            } else {
                member.closing = true;
                self.closing.push_back((member.connection, member.peer));
            }
        }
        self.members.push(Member { connection, peer, key, version, closing: false });
        let evicted = self.others.extract_if(.., |other| other.peer == peer);
        self.closing.extend(evicted.map(|other| (other.connection, other.peer)));
    }

    fn forget(&mut self, connection: ConnectionId) -> bool {
        self.others.retain(|other| other.connection != connection);
        self.closing.retain(|(id, _)| *id != connection);
        let before = self.members.len();
        self.members.retain(|member| member.connection != connection);
        self.members.len() < before
    }
}

impl<B: NetworkBehaviour> NetworkBehaviour for MembersOnly<B> {
    type ConnectionHandler = Either<THandler<B>, dummy::ConnectionHandler>;
    type ToSwarm = B::ToSwarm;

    /// Delegates to `B`, because the transport limits the handshakes in progress.
    fn handle_pending_inbound_connection(
        &mut self,
        connection: ConnectionId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<(), ConnectionDenied> {
        self.inner.handle_pending_inbound_connection(connection, local, remote)
    }

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        match self.handshakes().take(peer, remote) {
            Some(Greeted { role: PeerRole::Member(key), version }) => {
                self.check_room_for(&key)?;
                if self.ask_only {
                    self.register_member(connection, peer, key, version);
                    return Ok(Either::Right(dummy::ConnectionHandler));
                }
                let handler = self
                    .inner
                    .handle_established_inbound_connection(connection, peer, local, remote)?;
                self.register_member(connection, peer, key, version);
                Ok(Either::Left(handler))
            }
            Some(Greeted { role: PeerRole::Other, .. }) if self.connections(peer) > 0 => {
                Err(ConnectionDenied::new(Denied::InTheWay))
            }
            Some(Greeted { role: PeerRole::Other, .. }) => {
                let place = (0..self.others.len())
                    .find(|place| self.others.iter().all(|other| other.place != *place))
                    .unwrap_or(self.others.len());
                self.others.push(OtherPeer { connection, peer, from: crowding::ip(remote), place });
                let evicted = make_room(&mut self.others, self.others_max, &self.reserved);
                self.closing.extend(evicted.map(|other| (other.connection, other.peer)));
                Ok(Either::Right(dummy::ConnectionHandler))
            }
            None => Err(ConnectionDenied::new(Denied::NoHello)),
        }
    }

    /// Delegates to `B`, because our own dials are not limited.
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
                self.check_room_for(&key)?;
                if self.ask_only {
                    self.register_member(connection, peer, key, version);
                    return Ok(Either::Right(dummy::ConnectionHandler));
                }
                let handler = self
                    .inner
                    .handle_established_outbound_connection(connection, peer, addr, role, port)?;
                self.register_member(connection, peer, key, version);
                Ok(Either::Left(handler))
            }
            // We dial only members, so a non-member that answers at a member's address counts as a
            // failed dial.
            Some(Greeted { role: PeerRole::Other, .. }) => {
                Err(ConnectionDenied::new(Denied::NoMember))
            }
            None => Err(ConnectionDenied::new(Denied::NoHello)),
        }
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match event {
            // Correct the connection counts in these events, because `B` knows only members'
            // connections.
            FromSwarm::ConnectionEstablished(event) if self.runs_inner_on(event.connection_id) => {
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
            FromSwarm::AddressChange(event) if self.runs_inner_on(event.connection_id) => {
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
        if let Some((connection, peer_id)) = self.closing.pop_front() {
            let connection = CloseConnection::One(connection);
            return Poll::Ready(ToSwarm::CloseConnection { peer_id, connection });
        }
        self.inner.poll(cx).map(|event| event.map_in(Either::Left))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the connections that lose one of four places when peers arrive from these hosts.
    /// The connections whose numbers are in `of_follower` belong to one reserved peer.
    fn evicted_by(hosts: [u8; 7], of_follower: &[usize]) -> Vec<ConnectionId> {
        let follower = PeerId::random();
        // An operator may name a peer twice, which must not add a place.
        let reserved = [follower, follower, PeerId::random()];
        let mut others = Vec::new();
        let mut evicted = Vec::new();
        for (number, from) in hosts.into_iter().enumerate() {
            let from = Some(IpAddr::from([10, 0, 0, from]));
            others.push(OtherPeer {
                connection: ConnectionId::new_unchecked(number),
                peer: if of_follower.contains(&number) { follower } else { PeerId::random() },
                from,
                place: number,
            });
            evicted.extend(make_room(&mut others, 4, &reserved).map(|other| other.connection));
        }
        evicted
    }

    #[test]
    fn many_peers_from_one_address_push_out_none_from_others() {
        assert_eq!(
            evicted_by([1, 2, 9, 9, 9, 9, 9], &[]),
            [2, 3, 4].map(ConnectionId::new_unchecked)
        );
        assert_eq!(
            evicted_by([1, 2, 3, 9, 9, 9, 9], &[]),
            [3, 4, 5].map(ConnectionId::new_unchecked)
        );
    }

    #[test]
    fn peers_from_ever_new_addresses_leave_the_older_half_connected() {
        assert_eq!(
            evicted_by([1, 2, 3, 4, 5, 6, 7], &[]),
            [2, 3, 4].map(ConnectionId::new_unchecked)
        );
    }

    #[test]
    fn a_reserved_peer_is_never_evicted_and_takes_no_place() {
        let (spread, crowded) = ([1, 2, 3, 4, 5, 6, 7], [1, 2, 9, 9, 9, 9, 9]);
        assert_eq!(evicted_by(spread, &[2]), [3, 4].map(ConnectionId::new_unchecked));
        assert_eq!(evicted_by(crowded, &[2]), [3, 4].map(ConnectionId::new_unchecked));
        // The follower arrives when all places are taken.
        assert_eq!(evicted_by(spread, &[4]), [2, 3].map(ConnectionId::new_unchecked));
        // The follower is no part of the older half, so two strangers still are.
        assert_eq!(evicted_by(spread, &[0]), [3, 4].map(ConnectionId::new_unchecked));
    }

    #[test]
    fn only_the_newest_connection_of_a_reserved_peer_is_exempt() {
        let evicted = evicted_by([1, 2, 9, 9, 9, 9, 9], &[2, 3, 4, 5, 6]);
        assert_eq!(evicted, [2, 3].map(ConnectionId::new_unchecked));
    }
}
