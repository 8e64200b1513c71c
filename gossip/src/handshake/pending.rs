//! Limits the number of inbound connections that have not finished the handshake. Anybody can open
//! such connections, and each takes memory.

use std::{
    convert::Infallible,
    io,
    net::IpAddr,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
};

use futures::{FutureExt as _, future::BoxFuture};
use libp2p::{
    Multiaddr,
    core::{
        Transport,
        transport::{Boxed, DialOpts, ListenerId, TransportError, TransportEvent},
    },
};
use tokio::sync::oneshot;

use super::crowding::{self, most_crowded, subnet};
use crate::handle::Shared;

/// The number of handshakes that an address in the address book may have outside the limits.
const RESERVED_EACH: usize = 4;

struct Entry {
    ip: Option<IpAddr>,
    /// Dropping this sender ends the handshake. The sender reports that it is closed once the
    /// handshake is over.
    keep: oneshot::Sender<Infallible>,
}

/// The inbound handshakes in progress, which are limited in total and per
/// [subnet](crowding::subnet). At a limit, a new handshake displaces the oldest one of the most
/// crowded network. Refusing the new one instead would let silent sockets lock everybody out.
struct Pending {
    waiting: Vec<Entry>,
    /// Handshakes from addresses in the address book, which are never displaced.
    reserved: Vec<Entry>,
    max: usize,
    per_subnet_max: usize,
}

impl Pending {
    fn new(max: usize, per_subnet_max: usize) -> Self {
        Self { waiting: Vec::new(), reserved: Vec::new(), max, per_subnet_max }
    }

    /// Registers a handshake from `ip`, which is in the address book if `is_known` is set. The
    /// handshake counts towards the limits until the returned receiver is dropped. If the receiver
    /// completes, the handshake has been displaced, and the caller must end it.
    ///
    /// Returns `None`, which refuses the handshake, if it would only displace another from the same
    /// address.
    fn enter(
        &mut self,
        ip: Option<IpAddr>,
        is_known: bool,
    ) -> Option<oneshot::Receiver<Infallible>> {
        self.waiting.retain(|entry| !entry.keep.is_closed());
        self.reserved.retain(|entry| !entry.keep.is_closed());
        let (keep, displaced) = oneshot::channel();
        if is_known && self.reserved.iter().filter(|entry| entry.ip == ip).count() < RESERVED_EACH {
            self.reserved.push(Entry { ip, keep });
            return Some(displaced);
        }
        let all = self.waiting.iter().map(|entry| entry.ip).chain([ip]).enumerate();
        let same_subnet = all.clone().filter(|(_, other)| other.map(subnet) == ip.map(subnet));
        let loser = if same_subnet.clone().count() > self.per_subnet_max {
            most_crowded(same_subnet)
        } else if self.waiting.len() >= self.max {
            most_crowded(all)
        } else {
            None
        };
        if let Some(loser) = loser {
            if self.waiting.get(loser)?.ip == ip {
                return None;
            }
            self.waiting.remove(loser);
        }
        self.waiting.push(Entry { ip, keep });
        Some(displaced)
    }
}

/// A transport whose inbound handshakes are limited. The limits cannot be a libp2p behaviour,
/// because a behaviour has no way to end a handshake that it has once allowed.
pub(crate) struct LimitedHandshakes<O> {
    inner: Boxed<O>,
    shared: Arc<Shared>,
    pending: Pending,
}

impl<O> LimitedHandshakes<O> {
    pub(crate) fn new(inner: Boxed<O>, shared: Arc<Shared>) -> Self {
        let pending =
            Pending::new(shared.limits.pending_max, shared.limits.pending_per_address_max);
        Self { inner, shared, pending }
    }

    fn is_known(&self, ip: IpAddr) -> bool {
        let book = self.shared.book();
        book.peers.values().flat_map(|peer| &peer.addrs).any(|addr| crowding::ip(addr) == Some(ip))
    }
}

/// Runs `handshake`, but fails as soon as `displaced` completes. If `displaced` is `None`, the
/// handshake was refused, and its socket is closed at once.
fn until_displaced<O: Send + 'static>(
    handshake: BoxFuture<'static, io::Result<O>>,
    displaced: Option<oneshot::Receiver<Infallible>>,
) -> BoxFuture<'static, io::Result<O>> {
    let crowded = || io::Error::other("too many handshakes are under way");
    let Some(displaced) = displaced else { return std::future::ready(Err(crowded())).boxed() };
    Box::pin(async move {
        tokio::select! {
            biased;
            _ = displaced => Err(crowded()),
            result = handshake => result,
        }
    })
}

impl<O: Send + 'static> Transport for LimitedHandshakes<O> {
    type Output = O;
    type Error = io::Error;
    type ListenerUpgrade = BoxFuture<'static, io::Result<O>>;
    type Dial = BoxFuture<'static, io::Result<O>>;

    fn listen_on(
        &mut self,
        id: ListenerId,
        addr: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        self.inner.listen_on(id, addr)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.inner.remove_listener(id)
    }

    fn dial(
        &mut self,
        addr: Multiaddr,
        options: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        self.inner.dial(addr, options)
    }

    fn poll(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        let this = self.get_mut();
        let event = ready!(Transport::poll(Pin::new(&mut this.inner), cx));
        let TransportEvent::Incoming { send_back_addr, .. } = &event else {
            return Poll::Ready(event);
        };
        let ip = crowding::ip(send_back_addr);
        let is_known = ip.is_some_and(|ip| this.is_known(ip));
        let displaced = this.pending.enter(ip, is_known);
        Poll::Ready(event.map_upgrade(|handshake| until_displaced(handshake, displaced)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn enter(pending: &mut Pending, ip: &str) -> Option<oneshot::Receiver<Infallible>> {
        pending.enter(Some(ip.parse().unwrap()), ["10.0.0.9", "2001:db8::9"].contains(&ip))
    }

    fn is_displaced(handshake: &mut oneshot::Receiver<Infallible>) -> bool {
        handshake.try_recv() == Err(oneshot::error::TryRecvError::Closed)
    }

    #[test]
    fn an_address_and_a_network_of_addresses_have_their_share_and_no_more() {
        let mut pending = Pending::new(5, 2);
        let mut first = ["10.0.0.1", "10.0.0.1", "2001:db8::1", "2001:db8::2"]
            .map(|ip| enter(&mut pending, ip).unwrap());
        assert!(enter(&mut pending, "10.0.0.1").is_none());
        let _same_48_bits = enter(&mut pending, "2001:db8:0:ffff::3").unwrap();
        assert_eq!(first.each_mut().map(is_displaced), [false, false, true, false]);
        let _fifth_and_sixth = ["192.0.2.1", "10.0.0.2"].map(|ip| enter(&mut pending, ip).unwrap());
        assert_eq!(first.each_mut().map(is_displaced), [true, false, true, false]);
        assert_eq!(pending.waiting.len(), 5);
        drop(first);
        let _again = enter(&mut pending, "10.0.0.1").unwrap();
        assert_eq!(pending.waiting.len(), 4);
    }

    #[test]
    fn known_addresses_may_exceed_the_bounds_a_little() {
        for known in ["10.0.0.9", "2001:db8::9"] {
            let mut pending = Pending::new(1, 1);
            let mut reserved = [known; RESERVED_EACH].map(|ip| enter(&mut pending, ip).unwrap());
            let mut ordinary = enter(&mut pending, known).unwrap();
            assert!(enter(&mut pending, known).is_none(), "and no more");
            let mut stranger = enter(&mut pending, "192.0.2.1").unwrap();
            assert!(is_displaced(&mut ordinary) && !reserved.iter_mut().any(is_displaced));
            drop(reserved);
            assert!(enter(&mut pending, known).is_some() && !is_displaced(&mut stranger));
        }
    }
}
