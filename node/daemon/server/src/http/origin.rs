//! Decides which web pages may use the endpoint: pages that it serves itself, and pages of
//! configured origins. On development networks, all pages served from this machine may use it too.
//!
//! A browser lets any page send requests to loopback, so a malicious site could reach a node on its
//! visitor's machine. Two headers reveal such requests, because pages cannot choose them. `Origin`
//! is sent with each cross-origin POST and each WebSocket. `Host` contains the attacker's host name
//! if that name was re-bound to a local address (DNS rebinding).
//!
//! Pages of configured origins can call the endpoint and read the answers (CORS). They cannot use
//! `admin_*` methods, because the preflight response does not allow the `Authorization` header,
//! which carries the admin token.

use super::pages::WALLET_HOST;
use axum::http::{HeaderMap, HeaderValue, header};
use std::net::IpAddr;

use smt_api::config::RpcConfig;
use smt_api::error::{ErrorKind, RpcError};
use smt_base::host::without_port;

pub(crate) const PREFLIGHT: [(header::HeaderName, HeaderValue); 3] = [
    (header::ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_static("POST, GET")),
    (header::ACCESS_CONTROL_ALLOW_HEADERS, HeaderValue::from_static("content-type")),
    // Without caching, browsers would send a preflight request before every call.
    (header::ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("600")),
];

/// The paths that any web page may call if `allowed_origins` contains `*`. Other paths, such as
/// `/metrics`, stay closed. A proxy may hide them from the internet, but a page could still reach
/// them through the browser of a visitor in the local network.
const PUBLIC_PATHS: [&str; 3] = ["/", "/ws", "/openrpc.json"];

/// Checks that a request's `Host` and `Origin` headers are allowed.
///
/// # Errors
/// `forbidden`, with the header and its value.
pub fn check(headers: &HeaderMap, path: &str, config: &RpcConfig) -> Result<(), RpcError> {
    let mut hosts = headers.get_all(header::HOST).iter();
    let host = hosts.next().map(|value| value.to_str().unwrap_or("(not text)"));
    match host {
        None => {
            return Err(RpcError::new(ErrorKind::Forbidden, "the request has no Host header"));
        }
        Some(_) if hosts.next().is_some() => {
            return Err(RpcError::new(ErrorKind::Forbidden, "the request has two Host headers"));
        }
        Some(host) if !host_allowed(host, &config.allowed_hosts) && !is_wallet(host, config) => {
            let name = without_port(host);
            return Err(RpcError::new(
                ErrorKind::Forbidden,
                format!(
                    "Host {name:.100?} is not served here: use an IP address or localhost, or add \
                     {name:.100?} to allowed_hosts"
                ),
            ));
        }
        Some(_) => {}
    }
    for value in headers.get_all(header::ORIGIN) {
        let origin = value.to_str().unwrap_or("(not text)");
        let is_listed =
            config.allowed_origins.iter().any(|allowed| allowed.eq_ignore_ascii_case(origin));
        let is_own = host.is_some_and(|host| {
            authority(origin).is_some_and(|authority| authority.eq_ignore_ascii_case(host))
        });
        let is_local_page = config.local_pages && is_local(origin);
        let is_public = PUBLIC_PATHS.contains(&path)
            && config.allowed_origins.iter().any(|allowed| allowed == "*");
        if !(is_listed || is_public || is_own || is_local_page) {
            return Err(RpcError::new(
                ErrorKind::Forbidden,
                format!(
                    "Origin {origin:.100?} may not use this endpoint: add {origin:.100?} to \
                     allowed_origins"
                ),
            ));
        }
    }
    Ok(())
}

pub(super) fn is_wallet(host: &str, config: &RpcConfig) -> bool {
    config.local_pages && without_port(host).eq_ignore_ascii_case(WALLET_HOST)
}

fn authority(origin: &str) -> Option<&str> {
    origin.strip_prefix("http://").or_else(|| origin.strip_prefix("https://"))
}

/// Names that end in `.localhost` count as local, because browsers resolve them to loopback (RFC
/// 6761).
fn is_local(origin: &str) -> bool {
    let name = authority(origin).map(|authority| without_port(authority).to_ascii_lowercase());
    name.is_some_and(|name| {
        name.ends_with(".localhost") || ["localhost", "127.0.0.1", "[::1]"].contains(&&*name)
    })
}

/// Returns whether the endpoint serves requests for `host`. IP addresses are always accepted,
/// because DNS rebinding cannot affect them.
fn host_allowed(host: &str, allowed: &[String]) -> bool {
    let name = without_port(host);
    let bare = name.strip_prefix('[').and_then(|inner| inner.strip_suffix(']')).unwrap_or(name);
    bare.parse::<IpAddr>().is_ok()
        || name.eq_ignore_ascii_case("localhost")
        || allowed.iter().any(|known| known.eq_ignore_ascii_case(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_base::host::{is_host, is_origin};

    #[test]
    fn names_must_be_known_addresses_pass() {
        let allowed = ["node.example".to_owned()];
        for good in [
            "localhost",
            "LOCALHOST:1",
            "127.0.0.1:80",
            "[::1]:80",
            "[::1]",
            "10.0.0.1",
            "node.example:443",
        ] {
            assert!(host_allowed(good, &allowed), "{good}");
        }
        for bad in [
            "",
            ":80",
            "evil.example",
            "evil.example:80",
            "127.0.0.1.evil.example",
            "localhost.evil",
            "1:2:3",
        ] {
            assert!(!host_allowed(bad, &allowed), "{bad}");
        }
    }

    #[test]
    fn own_pages_may_call_and_local_ones_if_that_is_set() {
        let call = |host: &str, origin: &str, local_pages| {
            let (host, origin) =
                (HeaderValue::from_str(host).unwrap(), HeaderValue::from_str(origin).unwrap());
            let headers = HeaderMap::from_iter([(header::HOST, host), (header::ORIGIN, origin)]);
            check(&headers, "/", &RpcConfig { local_pages, ..RpcConfig::default() }).is_ok()
        };
        assert!(
            call("10.0.0.1:9100", "http://10.0.0.1:9100", false)
                && call("localhost", "https://localhost", false)
        );
        for other in [
            "http://10.0.0.1:9101",
            "http://10.0.0.1",
            "null",
            "http://localhost:5173",
            "ftp://10.0.0.1:9100",
        ] {
            assert!(!call("10.0.0.1:9100", other, false), "{other}");
        }
        // A name that was re-bound to a local address.
        assert!(!call("evil.example:9100", "http://evil.example:9100", true));
        for (origin, is_local) in [
            ("http://localhost:5173", true),
            ("http://127.0.0.1:8080", true),
            ("http://[::1]:8080", true),
            ("http://0a1b.localhost:9200", true),
            ("http://notlocalhost:9200", false),
            ("https://localhost.evil.example", false),
            ("http://127.0.0.1.evil.example", false),
            ("null", false),
        ] {
            assert_eq!(call("localhost:9100", origin, true), is_local, "{origin}");
        }
    }

    #[test]
    fn the_star_opens_calls_to_all_pages_and_nothing_else() {
        let config = RpcConfig { allowed_origins: vec!["*".to_owned()], ..RpcConfig::default() };
        let call = |host, path| {
            let headers = [(header::HOST, host), (header::ORIGIN, "https://any.example")];
            let headers = HeaderMap::from_iter(
                headers.map(|(name, value)| (name, HeaderValue::from_static(value))),
            );
            check(&headers, path, &config).is_ok()
        };
        assert!(call("10.0.0.1", "/") && call("10.0.0.1", "/ws"));
        assert!(!call("10.0.0.1", "/metrics") && !call("any.example", "/"));
    }

    #[test]
    fn only_values_that_a_browser_sends_are_taken() {
        for good in ["https://a.example", "http://localhost:8080", "null", "chrome-extension://abc"]
        {
            assert!(is_origin(good), "{good}");
        }
        for bad in [
            "*",
            "a.example",
            "https://a.example/",
            "https://a.example:443",
            "http://a.example:80",
            "https://",
            "https://a:",
        ] {
            assert!(!is_origin(bad), "{bad}");
        }
        for bad in ["node.example:8443", "https://node.example", "*.example", ""] {
            assert!(!is_host(bad), "{bad}");
        }
    }
}
