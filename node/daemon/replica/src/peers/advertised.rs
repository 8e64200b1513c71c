//! Chooses the addresses that peer discovery dials for each peer. They come from the node's
//! configuration and from [address records](super::record::AddressRecord).

use smt_gossip::{Multiaddr, PeerAddr, PeerId};
use std::collections::BTreeMap;

pub(super) const ADDRESSES_MAX: usize = 16;

/// The peer id and addresses that a replica advertises in its address record.
pub(super) struct Advertisement {
    /// Whether the replica has proven in a handshake that it is this peer.
    pub(super) is_proven: bool,
    pub(super) peer: PeerId,
    pub(super) addrs: Vec<Multiaddr>,
}

/// Returns the addresses to dial for each peer, at most [`ADDRESSES_MAX`] each.
///
/// A Byzantine replica may put another replica's peer id into its record. So an advertisement can
/// only add addresses to a peer, and never replaces any. The list is filled in this order:
///
/// 1. The `fixed` addresses from the configuration.
/// 2. The addresses advertised by a replica that has proven to be that peer.
/// 3. The unproven advertisements, which take turns to add one address each. So false ones cannot
///    crowd out the true owner's first address.
pub(super) fn addresses(
    fixed: &[PeerAddr],
    advertisements: &[Advertisement],
) -> BTreeMap<PeerId, Vec<Multiaddr>> {
    let mut wanted: BTreeMap<PeerId, Vec<Multiaddr>> = BTreeMap::new();
    let mut add = |peer: PeerId, addr: &Multiaddr| {
        let known = wanted.entry(peer).or_default();
        if !known.contains(addr) && known.len() < ADDRESSES_MAX {
            known.push(addr.clone());
        }
    };
    fixed.iter().for_each(|entry| add(entry.peer, &entry.addr));
    for advertisement in advertisements.iter().filter(|advertisement| advertisement.is_proven) {
        advertisement.addrs.iter().for_each(|addr| add(advertisement.peer, addr));
    }
    let rounds = advertisements
        .iter()
        .map(|advertisement| advertisement.addrs.len())
        .max()
        .unwrap_or_default();
    for round in 0..rounds {
        for advertisement in advertisements.iter().filter(|advertisement| !advertisement.is_proven)
        {
            advertisement
                .addrs
                .get(round)
                .into_iter()
                .for_each(|addr| add(advertisement.peer, addr));
        }
    }
    wanted
}

#[cfg(test)]
mod tests {
    use super::*;

    fn addr(host: u8, port: u16) -> Multiaddr {
        format!("/ip4/10.0.0.{host}/tcp/{port}").parse().unwrap()
    }

    fn advertisement(is_proven: bool, peer: PeerId, host: u8) -> Advertisement {
        Advertisement { is_proven, peer, addrs: (1..=4).map(|port| addr(host, port)).collect() }
    }

    #[test]
    fn whoever_else_advertises_a_peer_id_crowds_out_neither_its_owner_nor_the_book() {
        let [peer, other] = [PeerId::random(), PeerId::random()];
        let fixed = [PeerAddr { peer, addr: addr(200, 1) }];
        // The owner is the last of sixteen claimants with four addresses each.
        let mut advertisements: Vec<Advertisement> =
            (1..=15).map(|host| advertisement(false, peer, host)).collect();
        advertisements.push(advertisement(false, other, 100));
        let wanted = addresses(&fixed, &advertisements);
        assert_eq!((wanted[&peer].len(), wanted[&peer][0].clone()), (ADDRESSES_MAX, addr(200, 1)));
        assert!((1..=15).all(|host| wanted[&peer].contains(&addr(host, 1))));
        assert_eq!(wanted[&other], advertisement(false, other, 100).addrs);
        // After its proof, all its addresses come before those of others.
        advertisements.push(advertisement(true, peer, 99));
        let wanted = addresses(&fixed, &advertisements);
        assert_eq!(wanted[&peer][1..5], advertisement(true, peer, 99).addrs[..]);
        assert_eq!(wanted[&peer].len(), ADDRESSES_MAX);
        // Duplicates count once.
        advertisements = vec![advertisement(false, peer, 200), advertisement(true, peer, 200)];
        assert_eq!(addresses(&fixed, &advertisements)[&peer].len(), 4);
        assert!(addresses(&[], &[]).is_empty());
    }
}
