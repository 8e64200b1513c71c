//! Finds out which client is behind a proxy.

use axum::http::HeaderMap;
use ipnet::IpNet;
use smt_base::host::network;
use std::net::IpAddr;

/// The header in which a proxy names its client.
const FORWARDED_FOR: &str = "x-forwarded-for";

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

    /// The client of a request from a proxy. Each proxy appends the address of its caller, so the last address that is no proxy is the
    /// client's. The client may have invented everything before it.
    pub(crate) fn client(&self, proxy: IpAddr, headers: &HeaderMap) -> IpAddr {
        let lines: Vec<&str> =
            headers.get_all(FORWARDED_FOR).iter().map(|line| line.to_str().unwrap_or_default()).collect();
        let named = lines.iter().flat_map(|line| line.split(',')).rev().map(|text| text.trim().parse::<IpAddr>());
        // Stop at an unreadable address: earlier ones may be invented.
        let client = named.map_while(Result::ok).map(|ip| ip.to_canonical()).find(|ip| !self.has(*ip));
        client.unwrap_or(proxy)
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
            proxies.client(peer.parse().unwrap(), &headers).to_string()
        };
        assert!(!proxies.has([192, 0, 2, 9].into()) && proxies.has("::ffff:127.0.0.1".parse().unwrap()));
        assert_eq!(of("127.0.0.1", &["192.0.2.1"]), "192.0.2.1");
        assert_eq!(of("127.0.0.1", &["192.0.2.66, 192.0.2.1", "10.1.1.1"]), "192.0.2.1");
        assert_eq!(of("127.0.0.1", &["192.0.2.66, unknown, 10.1.1.1"]), "127.0.0.1");
        assert_eq!(of("127.0.0.1", &[]), "127.0.0.1");
    }
}
