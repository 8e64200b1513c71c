//! Resolves host names in libp2p multiaddrs, because the swarm dials only IP addresses. Callers
//! resolve the names again while they cannot reach a replica, since its IP address can change.

use smt_base::host::{Named, multiaddr, socket_addr};
use smt_gossip::Multiaddr;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// The time limit for resolving the names. A resolver without network access would take longer to
/// fail.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(5);

/// Maps each multiaddr that contains a host name, as text, to its last resolved addresses.
#[derive(Debug, Default)]
pub struct Names(Mutex<BTreeMap<String, Vec<SocketAddr>>>);

impl Names {
    /// Collects the host names in these multiaddrs, without resolving them.
    #[must_use]
    pub fn new<'a>(addrs: impl IntoIterator<Item = &'a Multiaddr>) -> Names {
        let texts =
            addrs.into_iter().map(ToString::to_string).filter(|text| Named::read(text).is_some());
        Names(Mutex::new(texts.map(|text| (text, Vec::new())).collect()))
    }

    /// Returns the IP address in `addr`, or the last resolved addresses of its host name.
    #[must_use]
    pub fn of(&self, addr: &Multiaddr) -> Vec<SocketAddr> {
        let text = addr.to_string();
        match socket_addr(&text) {
            Some(addr) => vec![addr],
            None => self
                .0
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .get(&text)
                .cloned()
                .unwrap_or_default(),
        }
    }

    /// Returns the addresses of [`Names::of`] as multiaddrs.
    #[must_use]
    pub fn multiaddrs(&self, addr: &Multiaddr) -> Vec<Multiaddr> {
        self.of(addr).into_iter().map(multiaddr).collect()
    }

    /// Resolves all names. Returns whether an address has changed. A name that cannot be resolved
    /// keeps its addresses.
    pub async fn look_up(self: Arc<Self>) -> bool {
        let texts: Vec<String> =
            self.0.lock().unwrap_or_else(PoisonError::into_inner).keys().cloned().collect();
        let lookups = texts.into_iter().map(|text| async move {
            let Named { host, port, fits } = Named::read(&text)?;
            let found =
                tokio::time::timeout(RESOLVE_TIMEOUT, tokio::net::lookup_host((host, port))).await;
            let why = match found {
                Ok(Ok(found)) => {
                    let mut found: Vec<SocketAddr> = found.filter(fits).collect();
                    found.sort_unstable();
                    found.dedup();
                    if !found.is_empty() {
                        return Some((text.clone(), found));
                    }
                    "it has no address of this kind".to_owned()
                }
                Ok(Err(error)) => error.to_string(),
                Err(_) => "no answer".to_owned(),
            };
            tracing::warn!(name = host, why, "cannot resolve a host name");
            None
        });
        let found = futures::future::join_all(lookups).await;
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        found.into_iter().flatten().fold(false, |has_changed, (text, found)| {
            let before = known.insert(text, found.clone());
            has_changed || before != Some(found)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_name_is_looked_up_and_keeps_what_it_led_to() {
        let [name, nowhere, fixed] =
            ["/dns4/localhost/tcp/7", "/dns4/no.such.host.invalid/tcp/7", "/ip4/10.0.0.1/tcp/7"]
                .map(|text| text.parse::<Multiaddr>().unwrap());
        let names = Arc::new(Names::new([&name, &nowhere, &fixed]));
        assert!(names.of(&name).is_empty());
        assert!(names.clone().look_up().await);
        assert_eq!(names.of(&name), [SocketAddr::from(([127, 0, 0, 1], 7))]);
        assert_eq!(
            (names.of(&nowhere), names.of(&fixed)),
            (vec![], vec!["10.0.0.1:7".parse().unwrap()])
        );
        assert!(!names.clone().look_up().await, "nothing has moved");
    }
}
