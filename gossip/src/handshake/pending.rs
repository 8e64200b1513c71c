//! Limits the number of inbound connections that have not finished the handshake. Anybody can open
//! such connections, and each takes memory.
//!
//! An *origin* is an IPv4 address or an IPv6 /48 network. The *address book* lists the known peers
//! that this node stays connected to.

use std::{
    collections::HashMap,
    net::{IpAddr, Ipv6Addr},
};

use libp2p::{Multiaddr, multiaddr::Protocol, swarm::ConnectionId};

/// Too many handshakes are under way.
#[derive(Debug, thiserror::Error)]
#[error("too many handshakes with {from} are under way")]
pub(crate) struct Crowded {
    /// Describes which limit was reached: the total, or that of one address.
    from: &'static str,
}

/// The number of handshakes that an address in the address book may have even when the limits are
/// reached.
const RESERVED_EACH: usize = 4;

/// The inbound handshakes in progress. They are limited in total and per origin, so that one
/// address cannot lock others out. Addresses in the address book may exceed the limits slightly, so
/// that an attacker with many addresses cannot lock out known peers.
#[derive(Debug)]
pub(crate) struct Pending {
    /// The connections that are in their handshake, each with its remote IP address.
    waiting: HashMap<ConnectionId, Option<IpAddr>>,
    max: usize,
    per_address_max: usize,
}

impl Pending {
    pub(crate) fn new(max: usize, per_address_max: usize) -> Self {
        Self { waiting: HashMap::new(), max, per_address_max }
    }

    /// Registers a new handshake from `remote`. `is_known` tells whether an address is in the
    /// address book, and is called only when a limit is reached.
    ///
    /// # Errors
    /// [`Crowded`] if a limit is reached. The connection is not registered in that case.
    pub(crate) fn enter(
        &mut self,
        connection: ConnectionId,
        remote: &Multiaddr,
        is_known: impl FnOnce(IpAddr) -> bool,
    ) -> Result<(), Crowded> {
        let ip = ip(remote);
        if let Err(crowded) = self.check(ip) {
            let same = self.waiting.values().filter(|other| **other == ip).count();
            if same >= RESERVED_EACH || !ip.is_some_and(is_known) {
                return Err(crowded);
            }
        }
        self.waiting.insert(connection, ip);
        Ok(())
    }

    /// Checks that another handshake from `ip` fits both the total limit and the limit for its
    /// origin.
    fn check(&self, ip: Option<IpAddr>) -> Result<(), Crowded> {
        if self.waiting.len() >= self.max {
            return Err(Crowded { from: "everywhere" });
        }
        let same_origin =
            self.waiting.values().filter(|other| other.map(origin) == ip.map(origin)).count();
        if same_origin >= self.per_address_max {
            Err(Crowded { from: "one address" })
        } else {
            Ok(())
        }
    }

    /// Unregisters a connection whose handshake has finished or failed.
    pub(crate) fn leave(&mut self, connection: ConnectionId) {
        self.waiting.remove(&connection);
    }
}

/// Returns the IP address in `addr`, if it has one.
pub(crate) fn ip(addr: &Multiaddr) -> Option<IpAddr> {
    addr.iter().find_map(|part| match part {
        Protocol::Ip4(ip) => Some(ip.into()),
        Protocol::Ip6(ip) => Some(ip.into()),
        _ => None,
    })
}

/// Maps an address to the range that one host usually controls, which is a single IPv4 address or
/// an IPv6 /48 network.
pub(crate) fn origin(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V4(_) => ip,
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 80 << 80).into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn enter(pending: &mut Pending, number: usize, remote: &str) -> bool {
        let known: [IpAddr; 2] = ["10.0.0.9".parse().unwrap(), "2001:db8::9".parse().unwrap()];
        let is_known = |ip| known.contains(&ip);
        pending
            .enter(ConnectionId::new_unchecked(number), &remote.parse().unwrap(), is_known)
            .is_ok()
    }

    #[test]
    fn an_address_and_a_network_of_addresses_have_their_share_and_no_more() {
        let mut pending = Pending::new(5, 2);
        assert!(
            enter(&mut pending, 1, "/ip4/10.0.0.1/tcp/1")
                && enter(&mut pending, 2, "/ip4/10.0.0.1/tcp/2")
        );
        assert!(!enter(&mut pending, 3, "/ip4/10.0.0.1/tcp/3"));
        assert!(
            enter(&mut pending, 4, "/ip6/2001:db8::1/tcp/1")
                && enter(&mut pending, 5, "/ip6/2001:db8::2/tcp/1")
        );
        assert!(!enter(&mut pending, 6, "/ip6/2001:db8:0:ffff::3/tcp/1"), "the same 48 bits");
        assert!(enter(&mut pending, 7, "/ip6/2001:db8:1::1/tcp/1"));
        assert!(!enter(&mut pending, 8, "/ip4/10.0.0.2/tcp/1"), "full");
        pending.leave(ConnectionId::new_unchecked(1));
        pending.leave(ConnectionId::new_unchecked(3));
        assert!(
            enter(&mut pending, 9, "/ip4/10.0.0.1/tcp/4")
                && !enter(&mut pending, 10, "/ip4/10.0.0.2/tcp/1")
        );
    }

    #[test]
    fn known_addresses_may_exceed_the_bounds_a_little() {
        let mut pending = Pending::new(3, 2);
        let unknown = ["/ip6/2001:db8::1/tcp/1", "/ip6/2001:db8::2/tcp/1", "/ip4/10.0.0.2/tcp/1"];
        assert!(unknown.iter().enumerate().all(|(number, from)| enter(&mut pending, number, from)));
        for (number, from) in [(10, "/ip4/10.0.0.9/tcp/1"), (20, "/ip6/2001:db8::9/tcp/1")] {
            assert!((0..RESERVED_EACH).all(|n| enter(&mut pending, number + n, from)));
            assert!(!enter(&mut pending, 30, from), "and no more");
        }
        assert!(!enter(&mut pending, 31, "/ip4/10.0.0.3/tcp/1"), "unknown addresses may not");
        pending.leave(ConnectionId::new_unchecked(10));
        assert!(enter(&mut pending, 32, "/ip4/10.0.0.9/tcp/1"));
    }
}
