//! Chooses the addresses that peer discovery dials for each peer. They come from the node's
//! configuration and from *address records*, in which each replica states and signs its own peer id
//! and addresses.

use smt_gossip::{Multiaddr, PeerAddr, PeerId};
use std::collections::BTreeMap;

/// Maximum number of addresses per peer.
pub(super) const ADDRESSES_MAX: usize = 16;

/// The peer id and addresses that a replica claims in its address record.
pub(super) struct Claim {
    /// Whether the replica has proven in a handshake that it is this peer.
    pub(super) is_proven: bool,
    pub(super) peer: PeerId,
    pub(super) addrs: Vec<Multiaddr>,
}

/// Returns the addresses to dial for each peer, at most [`ADDRESSES_MAX`] each.
///
/// A Byzantine replica may put another replica's peer id into its record. So a claim can only add
/// addresses to a peer, and never replaces any. The list is filled in this order:
///
/// 1. The `fixed` addresses from the configuration.
/// 2. The addresses claimed by a replica that has proven to be that peer.
/// 3. The unproven claims, which take turns to add one address each. So false claims cannot crowd
///    out the true owner's first address.
pub(super) fn addresses(fixed: &[PeerAddr], claims: &[Claim]) -> BTreeMap<PeerId, Vec<Multiaddr>> {
    let mut wanted: BTreeMap<PeerId, Vec<Multiaddr>> = BTreeMap::new();
    let mut add = |peer: PeerId, addr: &Multiaddr| {
        let known = wanted.entry(peer).or_default();
        if !known.contains(addr) && known.len() < ADDRESSES_MAX {
            known.push(addr.clone());
        }
    };
    fixed.iter().for_each(|entry| add(entry.peer, &entry.addr));
    for claim in claims.iter().filter(|claim| claim.is_proven) {
        claim.addrs.iter().for_each(|addr| add(claim.peer, addr));
    }
    let rounds = claims.iter().map(|claim| claim.addrs.len()).max().unwrap_or_default();
    for round in 0..rounds {
        for claim in claims.iter().filter(|claim| !claim.is_proven) {
            claim.addrs.get(round).into_iter().for_each(|addr| add(claim.peer, addr));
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

    fn claim(is_proven: bool, peer: PeerId, host: u8) -> Claim {
        Claim { is_proven, peer, addrs: (1..=4).map(|port| addr(host, port)).collect() }
    }

    #[test]
    fn whoever_else_claims_a_peer_id_crowds_out_neither_its_owner_nor_the_book() {
        let [peer, other] = [PeerId::random(), PeerId::random()];
        let fixed = [PeerAddr { peer, addr: addr(200, 1) }];
        // The owner is the last of sixteen claimants with four addresses each.
        let mut claims: Vec<Claim> = (1..=15).map(|host| claim(false, peer, host)).collect();
        claims.push(claim(false, other, 100));
        let wanted = addresses(&fixed, &claims);
        assert_eq!((wanted[&peer].len(), wanted[&peer][0].clone()), (ADDRESSES_MAX, addr(200, 1)));
        assert!((1..=15).all(|host| wanted[&peer].contains(&addr(host, 1))));
        assert_eq!(wanted[&other], claim(false, other, 100).addrs);
        // After its proof, all its addresses come before those of others.
        claims.push(claim(true, peer, 99));
        let wanted = addresses(&fixed, &claims);
        assert_eq!(wanted[&peer][1..5], claim(true, peer, 99).addrs[..]);
        assert_eq!(wanted[&peer].len(), ADDRESSES_MAX);
        // Duplicates count once.
        claims = vec![claim(false, peer, 200), claim(true, peer, 200)];
        assert_eq!(addresses(&fixed, &claims)[&peer].len(), 4);
        assert!(addresses(&[], &[]).is_empty());
    }
}
