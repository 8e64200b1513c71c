//! Identifies callers for limits by address.

use axum::http::HeaderMap;
use ipnet::IpNet;
use smt_base::host::network;
use std::collections::HashMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, PoisonError};

/// The header in which a proxy names its client.
const FORWARDED_FOR: &str = "x-forwarded-for";

/// A client's address, and whether limits apply to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Client {
    pub(crate) ip: IpAddr,
    /// Clients on this machine are free, so that load tests measure the node. Local proxies are not.
    pub(crate) is_free: bool,
}

tokio::task_local! {
    /// The address of the client whose call is running.
    static CURRENT: IpAddr;
}

impl Client {
    /// Runs a call of this client.
    pub(crate) fn calls<F: Future>(self, work: F) -> impl Future<Output = F::Output> {
        CURRENT.scope(self.ip, work)
    }
}

/// The address of the client whose call is running; `None` for a call that another node has forwarded.
pub(crate) fn current() -> Option<IpAddr> {
    CURRENT.try_with(|ip| *ip).ok()
}

/// The proxies in front of the endpoint.
#[derive(Debug)]
pub(crate) struct Proxies(Vec<IpNet>);

impl Proxies {
    /// Parses addresses and networks. Ignores invalid ones, see [`network`].
    pub(crate) fn new(texts: &[String]) -> Proxies {
        Proxies(texts.iter().filter_map(|text| network(text)).collect())
    }

    /// Whether `ip` is a proxy.
    pub(crate) fn has(&self, ip: IpAddr) -> bool {
        let ip = ip.to_canonical();
        self.0.iter().any(|network| network.contains(&ip))
    }

    /// The client of a request from `peer`. Each proxy appends the address of its caller, so the last address that is
    /// no proxy is the client's. The client may have invented everything before it.
    pub(crate) fn client(&self, peer: IpAddr, headers: &HeaderMap) -> Client {
        let peer = peer.to_canonical();
        if !self.has(peer) {
            return Client { ip: peer, is_free: peer.is_loopback() };
        }
        let lines: Vec<&str> =
            headers.get_all(FORWARDED_FOR).iter().map(|line| line.to_str().unwrap_or_default()).collect();
        let named = lines.iter().flat_map(|line| line.split(',')).rev().map(|text| text.trim().parse::<IpAddr>());
        // Stop at an unreadable address: earlier ones may be invented.
        let client = named.map_while(Result::ok).map(|ip| ip.to_canonical()).find(|ip| !self.has(*ip));
        Client { ip: client.unwrap_or(peer), is_free: false }
    }
}

/// The unit for limits: an IPv4 address, or the /64 of an IPv6 address, which usually belongs to one machine.
pub(crate) fn subnet(client: IpAddr) -> IpAddr {
    match client.to_canonical() {
        IpAddr::V6(address) => IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() & (u128::MAX << 64))),
        ipv4 => ipv4,
    }
}

/// Counts connections or subscriptions by address.
#[derive(Debug)]
pub(crate) struct Addresses {
    open: Mutex<HashMap<IpAddr, usize>>,
    max: usize,
}

/// One that is counted. Dropping it ends the count.
#[derive(Debug)]
pub(crate) struct Entry {
    of: Arc<Addresses>,
    key: IpAddr,
}

impl Addresses {
    /// Allows `max` per address.
    pub(crate) fn new(max: usize) -> Arc<Addresses> {
        Arc::new(Addresses { open: Mutex::default(), max })
    }

    /// Counts one more for `ip`; `None` if it has too many.
    pub(crate) fn enter(self: &Arc<Self>, ip: IpAddr) -> Option<Entry> {
        let key = subnet(ip);
        let mut open = self.open.lock().unwrap_or_else(PoisonError::into_inner);
        let count = open.get(&key).copied().unwrap_or(0);
        if count >= self.max {
            return None;
        }
        open.insert(key, count.saturating_add(1));
        Some(Entry { of: self.clone(), key })
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        let mut open = self.of.open.lock().unwrap_or_else(PoisonError::into_inner);
        match open.get_mut(&self.key) {
            Some(count) if *count > 1 => *count = count.saturating_sub(1),
            _ => drop(open.remove(&self.key)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_known_proxy_is_believed_and_only_what_it_says_itself() {
        let proxies = Proxies::new(&["127.0.0.1".to_owned(), "10.0.0.0/8".to_owned()]);
        let of = |peer: &str, lines: &[&str]| {
            let mut headers = HeaderMap::new();
            for line in lines {
                headers.append(FORWARDED_FOR, line.parse().unwrap());
            }
            let client = proxies.client(peer.parse().unwrap(), &headers);
            (client.ip.to_string(), client.is_free)
        };
        let (limited, free) = (|ip: &str| (ip.to_owned(), false), |ip: &str| (ip.to_owned(), true));
        assert_eq!(of("127.0.0.2", &[]), free("127.0.0.2"));
        assert_eq!(of("192.0.2.9", &["192.0.2.1"]), limited("192.0.2.9"));
        assert_eq!(of("127.0.0.1", &["192.0.2.1"]), limited("192.0.2.1"));
        assert_eq!(of("::ffff:127.0.0.1", &["192.0.2.66, 192.0.2.1", "10.1.1.1"]), limited("192.0.2.1"));
        assert_eq!(of("127.0.0.1", &["192.0.2.66, unknown, 10.1.1.1"]), limited("127.0.0.1"));
        assert_eq!(of("127.0.0.1", &[]), limited("127.0.0.1"));
    }

    #[test]
    fn an_address_has_so_many_connections_and_gets_them_back() {
        let addresses = Addresses::new(2);
        let enter = |ip: &str| addresses.enter(ip.parse().unwrap());
        let first = enter("2001:db8::1");
        let second = enter("2001:db8::2");
        assert!(first.is_some() && second.is_some() && enter("2001:db8::3").is_none());
        assert!(enter("2001:db8:0:1::1").is_some());
        drop(first);
        assert!(enter("2001:db8::3").is_some());
        drop(second);
        assert!(addresses.open.lock().unwrap().is_empty());
    }
}
