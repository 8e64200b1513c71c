//! Finds the IP address of a client behind a trusted reverse proxy, so that the server can apply
//! its limits to that client instead of the proxy.

use axum::http::HeaderMap;
use ipnet::IpNet;
use smt_base::host::network;
use std::net::IpAddr;

const FORWARDED_FOR: &str = "x-forwarded-for";

#[derive(Debug)]
pub(crate) struct Networks(Vec<IpNet>);

impl Networks {
    pub(crate) fn new(texts: &[String]) -> Networks {
        Networks(texts.iter().filter_map(|text| network(text)).collect())
    }

    pub(crate) fn has(&self, ip: IpAddr) -> bool {
        let ip = ip.to_canonical();
        self.0.iter().any(|network| network.contains(&ip))
    }
}

/// Returns the client's address for a request that came from a proxy.
///
/// Each proxy appends the address of its caller to `X-Forwarded-For`, so the last address that is
/// not a proxy is the client's. The client may have forged everything before it. Without the
/// header, the caller itself is the client.
///
/// Returns `None` if the header is present, but yields no address other than those of `proxies`.
pub(crate) fn client(proxies: &Networks, caller: IpAddr, headers: &HeaderMap) -> Option<IpAddr> {
    let lines: Vec<&str> = headers
        .get_all(FORWARDED_FOR)
        .iter()
        .map(|line| line.to_str().unwrap_or_default())
        .collect();
    if lines.is_empty() {
        return Some(caller);
    }
    let named = lines
        .iter()
        .flat_map(|line| line.split(','))
        .rev()
        .map(|text| text.trim().parse::<IpAddr>());
    // Search from the end, and stop at an address that cannot be parsed, because the client may
    // have forged the addresses before it.
    named.map_while(Result::ok).map(|ip| ip.to_canonical()).find(|ip| !proxies.has(*ip))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_known_proxy_is_believed_and_only_what_it_says_itself() {
        let proxies = Networks::new(&["127.0.0.1".to_owned(), "10.0.0.0/8".to_owned()]);
        let of = |peer: &str, lines: &[&str]| {
            let mut headers = HeaderMap::new();
            for line in lines {
                headers.append(FORWARDED_FOR, line.parse().unwrap());
            }
            client(&proxies, peer.parse().unwrap(), &headers)
                .map_or("unknown".to_owned(), |ip| ip.to_string())
        };
        assert!(
            !proxies.has([192, 0, 2, 9].into()) && proxies.has("::ffff:127.0.0.1".parse().unwrap())
        );
        assert_eq!(of("127.0.0.1", &["192.0.2.1"]), "192.0.2.1");
        assert_eq!(of("127.0.0.1", &["192.0.2.66, 192.0.2.1", "10.1.1.1"]), "192.0.2.1");
        assert_eq!(of("127.0.0.1", &["192.0.2.66, unknown, 10.1.1.1"]), "unknown");
        assert_eq!(of("127.0.0.1", &[]), "127.0.0.1");
    }
}
