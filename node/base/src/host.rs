//! Parses and formats host names, IP addresses, IP networks and libp2p multiaddrs.

use ipnet::IpNet;
use smt_gossip::Multiaddr;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

/// Returns whether `text` is a valid host name, without a port, for the HTTP header `Host`.
#[must_use]
pub fn is_host(text: &str) -> bool {
    !text.is_empty()
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
}

/// Returns whether `text` is a value that a browser could send in the header `Origin`, such as
/// `https://wallet.example`. Browsers omit the scheme's default port.
#[must_use]
pub fn is_origin(text: &str) -> bool {
    // Browsers send `null` for a page without an origin of its own, such as a local file.
    let Some((scheme, host)) = text.split_once("://") else { return text == "null" };
    let forbidden_suffix = match scheme {
        "http" => ":80",
        "https" => ":443",
        // No default port is known for other schemes, so only a trailing slash is refused.
        _ => "/",
    };
    let name = without_port(host);
    let in_brackets = name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    !host.ends_with(forbidden_suffix)
        && !host.ends_with(':')
        && (is_host(name) || in_brackets.is_some_and(|ip| ip.parse::<Ipv6Addr>().is_ok()))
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

/// Parses a network such as `10.0.0.0/8`, or a single address such as `10.0.0.1`.
#[must_use]
pub fn network(text: &str) -> Option<IpNet> {
    text.parse::<IpNet>().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from))
}

/// Returns the networks under which the usage of the client at `ip` is counted for rate and
/// connection limits, from the narrowest to the widest. Each comes with its limit, as a multiple of
/// a single client's limit.
///
/// With IPv4, each address counts as one client. With IPv6, a /64 is usually one machine, a /56 a
/// household, and a /48 a site. Anybody can get a /48 and pose as 65,536 machines, so the wider
/// networks have limits too. Their limits are higher, so that one machine cannot lock out its
/// neighbours.
pub fn client_networks(ip: IpAddr) -> impl DoubleEndedIterator<Item = (IpNet, u32)> + Clone {
    let ip = ip.to_canonical();
    let levels: &[(u8, u32)] = if ip.is_ipv4() { &[(32, 1)] } else { &[(64, 1), (56, 2), (48, 4)] };
    levels
        .iter()
        .filter_map(move |&(bits, multiple)| Some((IpNet::new(ip, bits).ok()?.trunc(), multiple)))
}

/// Formats a client's network for display: a single address is written without a prefix length.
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

/// Parses `/ip4/…/tcp/…` or `/ip6/…/tcp/…` as a socket address. These are the only forms that the
/// node's libp2p transport uses.
#[must_use]
pub fn socket_addr(multiaddr: &str) -> Option<SocketAddr> {
    let mut parts = multiaddr.split('/');
    let (before, family, ip, tcp, port) =
        (parts.next()?, parts.next()?, parts.next()?, parts.next()?, parts.next()?);
    let ip: IpAddr = ip.parse().ok()?;
    let is_valid =
        before.is_empty() && tcp == "tcp" && family == if ip.is_ipv4() { "ip4" } else { "ip6" };
    (is_valid && parts.next().is_none()).then_some(SocketAddr::new(ip, port.parse().ok()?))
}

/// The parts of a multiaddr that identifies a machine by its DNS name.
pub struct Named<'a> {
    /// The name to resolve.
    pub host: &'a str,
    /// The TCP port.
    pub port: u16,
    /// Whether a resolved address is of the wanted family (IPv4, IPv6 or either).
    pub fits: fn(&SocketAddr) -> bool,
}

impl Named<'_> {
    /// Parses `/dns/NAME/tcp/PORT`. With `dns4` or `dns6` in place of `dns`, only IPv4 or only IPv6
    /// addresses are wanted.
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
        let is_well_formed = before.is_empty() && tcp == "tcp" && parts.next().is_none();
        (is_well_formed && is_host(host)).then_some(Named { host, port: port.parse().ok()?, fits })
    }
}

/// Returns whether `text` is a multiaddr that a peer could dial: an IP address or a DNS name, with
/// a TCP port other than 0.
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
    fn an_origin_may_have_an_ipv6_address() {
        for good in ["http://[::1]:3000", "http://[::80]", "https://[2001:db8::1]"] {
            assert!(is_origin(good), "{good}");
        }
        for bad in ["[::1]:80", "[::1]:", "[::1]:x", "[::1]/", "::1", "[a]", "a:x", "a:1:2"] {
            assert!(!is_origin(&format!("http://{bad}")), "{bad}");
        }
    }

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
