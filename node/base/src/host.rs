//! Parses and formats host names, IP addresses, networks and multiaddrs.

use ipnet::IpNet;
use smt_gossip::Multiaddr;
use std::net::{IpAddr, SocketAddr};

/// Whether `text` is a valid host name, without a port, for the HTTP header `Host`.
#[must_use]
pub fn is_host(text: &str) -> bool {
    !text.is_empty()
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
}

/// Whether `text` is a value that a browser could send in the header `Origin`, such as
/// `https://wallet.example`. Browsers omit the scheme's default port.
#[must_use]
pub fn is_origin(text: &str) -> bool {
    let Some((scheme, host)) = text.split_once("://") else { return text == "null" };
    let usual = match scheme {
        "http" => ":80",
        "https" => ":443",
        _ => "/",
    };
    let port = host.rsplit_once(':').map_or("1", |(_, port)| port);
    !host.ends_with(usual)
        && !port.is_empty()
        && port.bytes().all(|byte| byte.is_ascii_digit())
        && is_host(without_port(host))
}

/// Removes the port from `name:80` or `[::1]:80`.
#[must_use]
pub fn without_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port))
            if port.bytes().all(|byte| byte.is_ascii_digit()) && !name.contains(':') =>
        {
            name
        }
        Some((name, port))
            if port.bytes().all(|byte| byte.is_ascii_digit()) && name.ends_with(']') =>
        {
            name
        }
        _ => host,
    }
}

/// Parses `10.0.0.1` or `10.0.0.0/8`.
#[must_use]
pub fn network(text: &str) -> Option<IpNet> {
    text.parse::<IpNet>().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from))
}

/// Returns the networks in which a client's usage is counted, from the narrowest to the widest.
/// Each comes with its limit, as a multiple of a single client's limit.
///
/// An IPv4 address is a client. With IPv6, a /64 is usually one machine, a /56 a household, and a
/// /48 a site. Anybody can get a /48, so the wider networks are bounded too. Their limits are
/// higher, so that one machine cannot lock out its neighbours.
pub fn client_networks(ip: IpAddr) -> impl DoubleEndedIterator<Item = (IpNet, u32)> + Clone {
    let ip = ip.to_canonical();
    let levels: &[(u8, u32)] = if ip.is_ipv4() { &[(32, 1)] } else { &[(64, 1), (56, 2), (48, 4)] };
    levels
        .iter()
        .filter_map(move |&(bits, multiple)| Some((IpNet::new(ip, bits).ok()?.trunc(), multiple)))
}

/// Formats a client's network for people: a single address is written without a prefix length.
#[must_use]
pub fn network_name(network: IpNet) -> String {
    if network.prefix_len() == network.max_prefix_len() {
        network.addr().to_string()
    } else {
        network.to_string()
    }
}

/// Converts a socket address to the multiaddr `/ip4/…/tcp/…` or `/ip6/…/tcp/…`.
#[must_use]
pub fn multiaddr(addr: SocketAddr) -> Multiaddr {
    let family = if addr.is_ipv4() { "ip4" } else { "ip6" };
    // An IP address and a port are always valid in a multiaddr.
    format!("/{family}/{}/tcp/{}", addr.ip(), addr.port())
        .parse()
        .unwrap_or_else(|_| Multiaddr::empty())
}

/// Parses `/ip4/…/tcp/…` or `/ip6/…/tcp/…`, the only forms the swarm uses.
#[must_use]
pub fn socket_addr(multiaddr: &str) -> Option<SocketAddr> {
    let mut parts = multiaddr.split('/');
    let (before, family, ip, tcp, port) =
        (parts.next()?, parts.next()?, parts.next()?, parts.next()?, parts.next()?);
    let ip: IpAddr = ip.parse().ok()?;
    let fits =
        before.is_empty() && tcp == "tcp" && family == if ip.is_ipv4() { "ip4" } else { "ip6" };
    (fits && parts.next().is_none()).then_some(SocketAddr::new(ip, port.parse().ok()?))
}

/// A host name and port.
pub struct Named<'a> {
    /// The name to resolve.
    pub host: &'a str,
    /// The TCP port.
    pub port: u16,
    /// Whether a resolved address is of the wanted family (IPv4, IPv6 or either).
    pub fits: fn(&SocketAddr) -> bool,
}

impl Named<'_> {
    /// Parses `/dns/NAME/tcp/PORT`; `dns4` and `dns6` select one kind of address.
    pub fn read(text: &str) -> Option<Named<'_>> {
        let mut parts = text.split('/');
        let (before, kind, host, tcp, port) =
            (parts.next()?, parts.next()?, parts.next()?, parts.next()?, parts.next()?);
        let fits: fn(&SocketAddr) -> bool = match kind {
            "dns" => |_| true,
            "dns4" => SocketAddr::is_ipv4,
            "dns6" => SocketAddr::is_ipv6,
            _ => return None,
        };
        let is_whole = before.is_empty() && tcp == "tcp" && parts.next().is_none();
        (is_whole && is_host(host)).then_some(Named { host, port: port.parse().ok()?, fits })
    }
}

/// Whether a text is the multiaddr of a machine, by address or name, with a port to dial.
#[must_use]
pub fn is_place(text: &str) -> bool {
    socket_addr(text)
        .map(|addr| addr.port())
        .or_else(|| Some(Named::read(text)?.port))
        .is_some_and(|port| port != 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_are_addresses_or_names_with_a_port() {
        for good in [
            "/ip4/10.0.0.1/tcp/1",
            "/dns4/node.example.com/tcp/9400",
            "/dns/smt-0.smt/tcp/1",
            "/dns6/x/tcp/1",
        ] {
            assert!(is_place(good), "{good}");
        }
        for bad in [
            "/dns4/x/tcp/0",
            "/dns4//tcp/1",
            "/dns5/x/tcp/1",
            "/dns4/x/udp/1",
            "/dns4/x/tcp/1/p2p/y",
            "x:1",
            "",
        ] {
            assert!(!is_place(bad), "{bad}");
        }
    }
}
