//! Counts connections by client address, and chooses which one to close when the endpoint is full.
//!
//! A connection counts against each of the client's [networks](client_networks).

use crate::lock;
use ipnet::IpNet;
use smt_base::host::client_networks;
use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use tokio_util::sync::CancellationToken;

#[derive(Debug)]
pub(crate) struct Places {
    table: Mutex<Table>,
    per_address_max: usize,
}

#[derive(Debug, Default)]
struct Table {
    counts: HashMap<IpNet, usize>,
    /// For each place, the token whose cancellation closes its connection. The key is the client's
    /// address and the place's serial number.
    tokens: BTreeMap<(IpAddr, u64), CancellationToken>,
    issued: u64,
}

/// Each connection occupies one *place*.
#[derive(Debug)]
pub(crate) struct Place {
    of: Arc<Places>,
    key: (IpAddr, u64),
}

impl Places {
    pub(crate) fn new(per_address_max: usize) -> Arc<Places> {
        Arc::new(Places { table: Mutex::default(), per_address_max })
    }

    /// Gives `ip` one more place. The token `evicted` is cancelled if `ip` later loses the place to
    /// another client.
    ///
    /// # Errors
    /// A network that contains `ip` is at its limit.
    pub(crate) fn enter(
        self: &Arc<Self>,
        ip: IpAddr,
        evicted: CancellationToken,
    ) -> Result<Place, (IpNet, usize)> {
        let mut table = lock(&self.table);
        for (network, multiple) in client_networks(ip) {
            let max = self.per_address_max.saturating_mul(multiple as usize);
            if table.count(&network) >= max {
                return Err((network, max));
            }
        }
        for (network, _) in client_networks(ip) {
            let count = table.counts.entry(network).or_default();
            *count = count.saturating_add(1);
        }
        table.issued = table.issued.wrapping_add(1);
        let key = (ip.to_canonical(), table.issued);
        table.tokens.insert(key, evicted);
        Ok(Place { of: self.clone(), key })
    }

    /// Evicts one connection to make room for `newcomer`, whose own place is already counted.
    /// `newcomer` is `None` for a client that is not counted by address, which is treated as
    /// holding one place.
    ///
    /// It picks the IP network that holds the most places, then the address in it that holds the
    /// most, and evicts that address's newest connection. Nothing is evicted unless the picked
    /// network holds more places than the newcomer's network.
    pub(crate) fn evict_for(&self, newcomer: Option<IpAddr>) -> bool {
        let mut table = lock(&self.table);
        let own = newcomer
            .and_then(|ip| client_networks(ip).next_back())
            .map_or(1, |(widest, _)| table.count(&widest));
        // If two networks hold equally many places, choose the wider one.
        let heaviest =
            table.counts.iter().max_by_key(|(network, count)| (**count, !network.prefix_len()));
        let Some((heaviest, _)) = heaviest.filter(|(_, count)| **count > own) else { return false };
        let held = table.tokens.range((heaviest.network(), 0)..=(heaviest.broadcast(), u64::MAX));
        let of_address =
            |ip| client_networks(ip).next().map(|(narrowest, _)| table.count(&narrowest));
        let newest =
            held.map(|(key, _)| *key).max_by_key(|(ip, number)| (of_address(*ip), *number));
        newest.and_then(|key| table.remove(key)).inspect(CancellationToken::cancel).is_some()
    }
}

impl Table {
    fn count(&self, network: &IpNet) -> usize {
        self.counts.get(network).copied().unwrap_or(0)
    }

    fn remove(&mut self, key: (IpAddr, u64)) -> Option<CancellationToken> {
        let token = self.tokens.remove(&key)?;
        for (network, _) in client_networks(key.0) {
            let left = self.counts.remove(&network).unwrap_or(0).saturating_sub(1);
            self.counts.extend((left > 0).then_some((network, left)));
        }
        Some(token)
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        lock(&self.of.table).remove(self.key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_network_has_so_many_places_and_gets_them_back() {
        let places = Places::new(2);
        let enter = |subnet: u16| {
            places.enter([0x2001, 0xdb8, 0, subnet, 0, 0, 0, 1].into(), CancellationToken::new())
        };
        let fill = |subnet| std::iter::from_fn(|| enter(subnet).ok()).collect::<Vec<_>>();
        let held = [0, 1, 2, 0x100, 0x200, 0x300].map(fill);
        assert_eq!(held.each_ref().map(Vec::len), [2, 2, 0, 2, 2, 0]);
        assert_eq!(enter(0x300).unwrap_err(), ("2001:db8::/48".parse().unwrap(), 8));
        drop(held);
        assert!(lock(&places.table).counts.is_empty() && lock(&places.table).tokens.is_empty());
    }

    #[test]
    fn the_busiest_address_of_the_heaviest_network_loses_its_newest_place_until_all_are_equal() {
        let places = Places::new(64);
        let ips = [
            "192.0.2.1",
            "192.0.2.1",
            "2001:db8::1",
            "2001:db8::2",
            "2001:db8:0:1::1",
            "198.51.100.1",
        ];
        let ips = ips.map(|ip| ip.parse::<IpAddr>().unwrap());
        let tokens = ips.map(|_| CancellationToken::new());
        let _held: Vec<_> =
            ips.iter().zip(&tokens).map(|(ip, token)| places.enter(*ip, token.clone())).collect();
        let evicted = || {
            (0..)
                .zip(&tokens)
                .filter_map(|(at, token)| token.is_cancelled().then_some(at))
                .collect::<Vec<_>>()
        };
        assert!(!places.evict_for(Some(ips[4])) && places.evict_for(Some(ips[5])));
        assert_eq!(evicted(), [3]);
        while places.evict_for(None) {}
        assert_eq!(evicted(), [1, 3, 4]);
    }
}
