//! Chooses which of the connections that anybody can open has to make room for a new one.
//!
//! One party can have many IP addresses, but they usually lie in few networks. So networks are
//! compared before addresses: /16 and /24 with IPv4, and /32, /48 and /56 with IPv6, where a /64
//! counts as one address.

use std::{
    cmp::Reverse,
    net::{IpAddr, Ipv6Addr},
};

use libp2p::{Multiaddr, multiaddr::Protocol};

pub(super) fn ip(addr: &Multiaddr) -> Option<IpAddr> {
    addr.iter().find_map(|part| match part {
        Protocol::Ip4(ip) => Some(ip.into()),
        Protocol::Ip6(ip) => Some(ip.to_canonical()),
        _ => None,
    })
}

/// Maps an address to the range that one host usually controls, which is a single IPv4 address or
/// an IPv6 /48 network.
pub(super) fn subnet(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V4(_) => ip,
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 80 << 80).into(),
    }
}

/// Returns the prefixes of an address, from the widest network to the address itself.
fn prefixes(ip: Option<IpAddr>) -> [u128; 4] {
    match ip {
        Some(IpAddr::V4(ip)) => {
            let bits = ip.to_ipv6_mapped().to_bits();
            [bits >> 16, bits >> 8, bits, bits]
        }
        Some(IpAddr::V6(ip)) => {
            let bits = ip.to_bits();
            [bits >> 96, bits >> 80, bits >> 72, bits >> 64]
        }
        None => [0; 4],
    }
}

/// Finds the widest network with the most connections, then the network within it that has the
/// most, and so on down to one address. Returns the lowest rank of that address's connections. The
/// lowest rank also decides between equally crowded networks.
pub(super) fn most_crowded<Rank: Copy + Ord>(
    connections: impl Iterator<Item = (Rank, Option<IpAddr>)>,
) -> Option<Rank> {
    let mut sorted: Vec<_> = connections.map(|(rank, ip)| (prefixes(ip), rank)).collect();
    sorted.sort_unstable();
    let lowest_rank = |group: &[([u128; 4], Rank)]| group.iter().map(|(_, rank)| *rank).min();
    let mut crowd = sorted.as_slice();
    for level in 0..4usize {
        crowd = crowd
            .chunk_by(|a, b| a.0.get(level) == b.0.get(level))
            .max_by_key(|&group| (group.len(), Reverse(lowest_rank(group))))?;
    }
    lowest_rank(crowd)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_addresses_of_one_network_displace_only_each_other() {
        for (honest, crowd) in [
            ("192.0.2.1", "10.0.N.1"),
            ("10.0.0.1", "10.0.1.N"),
            ("192.0.2.1", "2001:db8:N::1"),
            ("2001:db8::1", "2001:db8:1:N00::1"),
            ("2001:db8::1", "2001:db8:0:10N::1"),
        ] {
            let crowd = ["1", "2", "3"].map(|number| crowd.replace('N', number));
            let all = [honest, honest].into_iter().chain(crowd.iter().map(String::as_str));
            let all = all.map(|ip| Some(ip.parse::<IpAddr>().unwrap()));
            assert_eq!(most_crowded(all.enumerate()), Some(2), "{crowd:?}");
        }
    }
}
