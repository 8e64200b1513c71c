//! The handshake in which a peer proves which replica it is. On each new connection, both sides
//! send a proof. A replica signs its proof with the consensus key of its seat.
//!
//! ```text
//! proof    = 0                                       a follower, which has no seat
//!          | 1 · node · ed25519 signature            a replica whose key is in the genesis
//!          | 2 · node · epoch · ed25519 signature    a replica whose key has held the seat
//!                                                    since that epoch
//! signed   = BLAKE3 in the domain `Handshake` of (genesis hash, node, prover's peer id,
//!            verifier's peer id, verifier's nonce)
//! ```
//!
//! The connection authenticates both peer ids, and the nonce is fresh. So a recorded or forwarded
//! proof is useless on any other connection.
//!
//! A node whose key has been replaced is admitted like a follower, so that it can request the
//! hand-over and learn of its replacement. A closed network admits a node without a seat only if
//! the operator has listed it among the [`Guests`].

use super::PeerBook;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::{Network, Roster};
use smt_genesis::keys::ReplicaSecrets;
use smt_gossip::{Admission, Challenge, HandshakeError, PROOF_BYTES_MAX, PeerId, PeerRole};
use smt_types::hash::{self, Domain};
use smt_types::message::NodeId;
use smt_types::{Canonical, Digest, Epoch, PublicKey, ShardAddress, Signature, Signer};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use tracing::warn;

const DUPLICATE_KEY: &str = "two nodes run with one key";

pub(super) fn is_duplicate_key(refusal: &HandshakeError) -> bool {
    matches!(refusal, HandshakeError::Proof(why) if why.ends_with(DUPLICATE_KEY))
}

#[derive(Debug, BorshSerialize, BorshDeserialize)]
enum Proof {
    Follower,
    Replica(NodeId, Signature),
    Successor(NodeId, Epoch, Signature),
}

/// The peers that a node serves although they have no seat.
#[derive(Clone, Debug)]
pub enum Guests {
    /// Every peer is served, as on an open network.
    Anyone,
    /// Only the peers that the operator has admitted are served.
    Only(Vec<PeerId>),
}

impl Guests {
    pub(crate) fn has(&self, peer: &PeerId) -> bool {
        match self {
            Guests::Anyone => true,
            Guests::Only(admitted) => admitted.contains(peer),
        }
    }
}

/// Creates this node's proofs and verifies those of its peers, on behalf of the swarm.
pub struct Authenticator {
    node: NodeId,
    genesis_hash: Digest,
    roster: Roster,
    partners: Vec<NodeId>,
    trusted: Vec<PeerId>,
    guests: Guests,
    peer_book: Arc<PeerBook>,
    // The mutex is needed because a `Signer` need not be `Sync`.
    signer: Mutex<Box<dyn Signer>>,
}

impl fmt::Debug for Authenticator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Authenticator").field("node", &self.node).finish_non_exhaustive()
    }
}

impl Authenticator {
    /// Creates the authenticator for `node`, which signs with `signer` unless it is a follower.
    /// Peers that prove to be replicas are added to `peer_book` once they are connected.
    #[must_use]
    pub fn new(
        node: NodeId,
        signer: Box<dyn Signer>,
        genesis_hash: Digest,
        network: Arc<Network>,
        peer_book: Arc<PeerBook>,
    ) -> Authenticator {
        Authenticator {
            node,
            genesis_hash,
            roster: Roster::new(&network),
            partners: network.partners(node),
            trusted: Vec::new(),
            guests: Guests::Anyone,
            peer_book,
            signer: Mutex::new(signer),
        }
    }

    /// Creates the authenticator of a peer that has only the genesis. It claims no seat, so it
    /// signs nothing.
    #[must_use]
    pub fn stranger(genesis_hash: Digest, network: Network) -> Authenticator {
        let node = NodeId::follower(ShardAddress::ROOT);
        let signer = Box::new(ReplicaSecrets::development(0, node));
        Authenticator::new(node, signer, genesis_hash, Arc::new(network), Arc::default())
    }

    /// Uses the committees of the shared `roster` instead of only those of the genesis.
    #[must_use]
    pub fn sharing(self, roster: Roster) -> Authenticator {
        Authenticator { roster, ..self }
    }

    /// Admits these peers even if they claim a key that is not known here yet, so that we can
    /// request hand-overs from them. They do not count as replicas. Without this, a node could not
    /// join through a replica whose key is newer than every hand-over that the node knows.
    #[must_use]
    pub fn trusting(self, trusted: Vec<PeerId>) -> Authenticator {
        Authenticator { trusted, ..self }
    }

    /// Restricts the peers without a seat to `guests`.
    #[must_use]
    pub fn serving(self, guests: Guests) -> Authenticator {
        Authenticator { guests, ..self }
    }

    fn admit_guest(&self, peer: &PeerId) -> Result<PeerRole, String> {
        let refusal = || {
            format!("it has no seat in this closed network; if it is your node, add --admit {peer}")
        };
        self.guests.has(peer).then_some(PeerRole::Other).ok_or_else(refusal)
    }

    fn digest(&self, node: NodeId, challenge: &Challenge) -> Digest {
        let (speaker, listener) = (challenge.speaker.to_bytes(), challenge.listener.to_bytes());
        hash::hash_of(
            Domain::Handshake,
            &(self.genesis_hash, node, speaker, listener, challenge.nonce),
        )
    }

    /// Verifies that a peer has held the seat `node` since epoch `since`.
    ///
    /// `PeerRole::Member` carries bytes by which the swarm tells members apart. They are the
    /// encoded `node` if the claim is proven, and something else if the peer is admitted only so
    /// that we can request hand-overs from it.
    fn admit(
        &self,
        node: NodeId,
        since: Epoch,
        challenge: &Challenge,
        signature: &Signature,
    ) -> Result<PeerRole, String> {
        let known = self.roster.of(node.shard);
        let Some((known, keys)) =
            known.as_ref().and_then(|known| Some((known, known.at(since).keys(node.replica)?)))
        else {
            return Err(format!("the genesis has no replica {node}"));
        };
        let is_signed_by =
            |key: &PublicKey| key.verify(self.digest(node, challenge).as_bytes(), signature);
        if since > known.newest().since() {
            // The peer claims a key from a hand-over that we do not know yet. Admit the peer anyway
            // if a cut has announced that this key will get a seat. We could have missed the last
            // signature on the old committee's final header, and this peer could be the only one
            // that can supply the signature.
            let is_announced = self.peer_book.announced().is_some_and(|key| is_signed_by(&key));
            // Also admit a peer that the operator trusts, unless its peer id belongs to a known
            // replica. Without that exception, an attacker who had stolen that replica's libp2p key
            // could take over its connection.
            let is_trusted = self.trusted.contains(&challenge.speaker)
                && self.peer_book.node(&challenge.speaker).is_none();
            if is_announced {
                // Identify every holder of the announced key by the same empty bytes. The swarm
                // keeps only one peer id per member, so one key cannot be used to connect as many
                // peers.
                return Ok(PeerRole::Member(Vec::new()));
            }
            if is_trusted {
                return Ok(PeerRole::Member(challenge.speaker.to_bytes()));
            }
            return Err(format!(
                "it claims seat {node} from epoch {since} on, and that hand-over is not known \
                 here yet"
            ));
        }
        if !is_signed_by(&keys.ed25519) {
            return Err(format!("the proof is not signed by the consensus key of replica {node}"));
        }
        // The key held the seat once, but has been replaced since.
        if !known.newest().seats(node.replica, &keys.ed25519) {
            return self.admit_guest(&challenge.speaker);
        }
        if challenge.speaker == challenge.listener {
            return Err("it is this node itself".to_owned());
        }
        if node == self.node {
            // Two replicas with the same key would sign conflicting votes.
            return Err(format!(
                "it holds the consensus key of replica {node}, which is ours: {DUPLICATE_KEY}"
            ));
        }
        if let Some(left) = self.peer_book.remaining_ban(node) {
            let seconds = left.as_secs();
            return Err(format!(
                "replica {node} has sent invalid messages and is refused for {seconds} s"
            ));
        }
        Ok(PeerRole::Member(node.to_bytes()))
    }
}

impl Admission for Authenticator {
    /// Returns this node's proof. It names the epoch in which our key got its seat, so that the
    /// peer knows in which committee to look the key up.
    fn introduce(&self, challenge: &Challenge) -> Vec<u8> {
        if self.node.is_follower() {
            return Proof::Follower.to_bytes();
        }
        let digest = self.digest(self.node, challenge);
        let signer = self.signer.lock().unwrap_or_else(PoisonError::into_inner);
        let (key, signature) = (signer.key(), signer.sign(&digest));
        let first = |known: Arc<smt_types::Succession>| {
            known
                .committees()
                .find(|committee| committee.seats(self.node.replica, &key))
                .map(|first| first.since())
        };
        match self.roster.of(self.node.shard).and_then(first).unwrap_or_default() {
            Epoch(0) => Proof::Replica(self.node, signature).to_bytes(),
            since => Proof::Successor(self.node, since, signature).to_bytes(),
        }
    }

    /// Verifies a peer's proof, and returns its role or the reason for refusing it.
    fn judge(&self, challenge: &Challenge, proof: &[u8]) -> Result<PeerRole, String> {
        match Proof::from_bytes(proof, PROOF_BYTES_MAX) {
            Ok(Proof::Replica(node, signature)) => {
                self.admit(node, Epoch(0), challenge, &signature)
            }
            Ok(Proof::Successor(node, since, signature)) => {
                self.admit(node, since, challenge, &signature)
            }
            // Refuse a follower that has a replica's peer id. Without this rule, an attacker who
            // had stolen that replica's libp2p key could take over its connection.
            Ok(Proof::Follower) => match self.peer_book.node(&challenge.speaker) {
                Some(node) => Err(format!(
                    "it has the peer id of replica {node}, but does not prove to have its \
                     consensus key"
                )),
                None => self.admit_guest(&challenge.speaker),
            },
            Err(error) => Err(error.to_string()),
        }
    }

    fn enter(&self, member: &[u8], peer: PeerId) {
        // `member` holds the bytes that `judge` returned in `PeerRole::Member`. They encode a
        // replica's id, unless the peer was admitted only so that we can request hand-overs.
        let Ok(node) = NodeId::from_bytes(member, PROOF_BYTES_MAX) else {
            return self.peer_book.unbind(&peer);
        };
        if let Some(before) = self.peer_book.bind(node, peer) {
            warn!(%node, %peer, %before, "a replica has changed its peer id");
        }
    }

    /// Gives each [partner](smt_consensus::topology) its own sender number. The other replicas are
    /// too many for that, so those with the same index share a number. A Byzantine replica can then
    /// crowd out only replicas with its own index.
    fn sender_number(&self, peer: PeerId) -> Option<usize> {
        let node = self.peer_book.node(&peer)?;
        let as_partner = self.partners.iter().position(|partner| *partner == node);
        as_partner.or(self.partners.len().checked_add(node.replica.0.into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_genesis::{Shape, network_of};
    use smt_types::ReplicaIndex;

    struct Both {
        network: Arc<Network>,
        hash: Digest,
    }

    impl Both {
        fn new(seed: u64) -> Both {
            let shape = Shape::new(1, 3, seed, 500);
            let (network, hash) = network_of(&shape.genesis()).unwrap();
            Both { network: Arc::new(network), hash }
        }

        /// A handshake as `node`, signed with the key of replica `key`.
        fn keeper(&self, node: NodeId, key: NodeId, peer_book: &Arc<PeerBook>) -> Authenticator {
            let signer = Box::new(ReplicaSecrets::development(1, key));
            Authenticator::new(node, signer, self.hash, self.network.clone(), peer_book.clone())
        }
    }

    fn node(replica: u8) -> NodeId {
        NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(replica) }
    }

    fn challenge(nonce: u8) -> Challenge {
        Challenge { speaker: PeerId::random(), listener: PeerId::random(), nonce: [nonce; 32] }
    }

    /// Does what a swarm does after a valid proof.
    fn enter(keeper: &Authenticator, challenge: &Challenge, proof: &[u8]) {
        let Ok(PeerRole::Member(member)) = keeper.judge(challenge, proof) else {
            panic!("no member")
        };
        keeper.enter(&member, challenge.speaker);
    }

    #[test]
    fn replicas_that_are_no_partners_share_a_number_only_with_their_own_index() {
        let (network, hash) = network_of(&Shape::new(9, 4, 1, 500).genesis()).unwrap();
        let at = |shard, replica| NodeId {
            shard: ShardAddress::new(2, shard).unwrap(),
            replica: ReplicaIndex(replica),
        };
        let others = [at(0, 1), at(1, 0), at(2, 0), at(1, 1), at(1, 2), at(2, 2)];
        let peers = others.map(|other| (other, PeerId::random()));
        let net = Both { network: Arc::new(network), hash };
        let keeper = net.keeper(at(0, 0), at(0, 0), &Arc::new(PeerBook::new(peers)));
        let numbers = peers.map(|(_, peer)| keeper.sender_number(peer).unwrap());
        assert_eq!(numbers[4], numbers[5]);
        assert_eq!(std::collections::BTreeSet::from(numbers).len(), 5);
    }

    #[test]
    fn a_proof_is_for_one_replica_one_connection_and_one_network() {
        let net = Both::new(1);
        let peer_book = Arc::new(PeerBook::default());
        let (one, two) =
            (net.keeper(node(1), node(1), &peer_book), net.keeper(node(2), node(2), &peer_book));
        let now = challenge(1);
        let proof = one.introduce(&now);
        enter(&two, &now, &proof);
        assert_eq!(peer_book.node(&now.speaker), Some(node(1)));
        let before = peer_book.all();
        for (other, what) in [
            (Challenge { nonce: [2; 32], ..now }, "a later connection"),
            (Challenge { speaker: PeerId::random(), ..now }, "who overheard it"),
            (Challenge { listener: PeerId::random(), ..now }, "who received it"),
        ] {
            assert!(two.judge(&other, &proof).unwrap_err().contains("not signed"), "{what}");
        }
        let foreign = Authenticator {
            genesis_hash: Digest([1; 32]),
            ..net.keeper(node(2), node(2), &peer_book)
        };
        assert!(foreign.judge(&now, &proof).unwrap_err().contains("not signed"));
        // Every bit and the length count.
        for at in 0..proof.len() * 8 {
            let mut bad = proof.clone();
            bad[at / 8] ^= 1 << (at % 8);
            assert!(two.judge(&now, &bad).is_err(), "bit {at}");
        }
        assert!(two.judge(&now, &[&proof[..], &[0]].concat()).is_err());
        assert!(two.judge(&now, &proof[..proof.len() - 1]).is_err());
        assert!(two.judge(&now, &[]).is_err());
        assert_eq!(peer_book.all(), before, "what is refused changes nothing");
    }

    #[test]
    fn other_keys_other_seats_and_our_own_key_are_refused() {
        let net = Both::new(1);
        let peer_book = Arc::new(PeerBook::default());
        let two = net.keeper(node(2), node(2), &peer_book);
        let now = challenge(1);
        let refused = |liar: &Authenticator, text: &str| {
            let error = two.judge(&now, &liar.introduce(&now)).unwrap_err();
            assert!(error.contains(text), "{text:?} is not in: {error}");
        };
        refused(&net.keeper(node(0), node(1), &peer_book), "not signed");
        refused(&net.keeper(node(3), node(1), &peer_book), "no replica");
        refused(&net.keeper(node(2), node(2), &peer_book), "one key");
        while !peer_book.blame(node(1)) {}
        refused(&net.keeper(node(1), node(1), &peer_book), "is refused for");
        assert!(peer_book.all().is_empty());
    }

    #[test]
    fn a_key_of_an_unknown_committee_is_let_in_as_no_replica_if_it_is_announced_or_a_bootnode() {
        let (net, peer_book, now) = (Both::new(1), Arc::new(PeerBook::default()), challenge(1));
        let two = net.keeper(node(2), node(2), &peer_book);
        let new = ReplicaSecrets::development(2, node(1));
        let proof =
            Proof::Successor(node(1), Epoch(9), new.sign(&two.digest(node(1), &now))).to_bytes();
        assert!(two.judge(&now, &proof).unwrap_err().contains("not known here"));
        peer_book.announce(Some(ReplicaSecrets::development(3, node(1)).key()));
        assert!(two.judge(&now, &proof).is_err(), "another key is announced");
        peer_book.announce(Some(new.key()));
        enter(&two, &now, &proof);
        peer_book.announce(None);
        let two = two.trusting(vec![now.speaker]);
        enter(&two, &now, &proof);
        assert!(peer_book.all().is_empty());

        enter(&two, &now, &net.keeper(node(1), node(1), &peer_book).introduce(&now));
        assert!(two.judge(&now, &proof).is_err(), "a thief of a bootnode's identity");
    }

    #[test]
    fn a_new_identity_takes_the_place_and_a_stolen_one_takes_nothing() {
        let net = Both::new(1);
        let peer_book = Arc::new(PeerBook::default());
        let (one, two) =
            (net.keeper(node(1), node(1), &peer_book), net.keeper(node(2), node(2), &peer_book));
        let (old, new) = (challenge(1), challenge(2));
        let follower = Proof::Follower.to_bytes();
        assert_eq!(two.judge(&old, &follower), Ok(PeerRole::Other));
        let proof = one.introduce(&old);
        assert_eq!(two.judge(&old, &proof), Ok(PeerRole::Member(node(1).to_bytes())));
        assert!(peer_book.all().is_empty(), "no connection stands yet");
        enter(&two, &old, &proof);
        assert!(two.judge(&old, &follower).unwrap_err().contains("does not prove"));
        enter(&two, &new, &one.introduce(&new));
        assert_eq!(peer_book.all(), vec![(node(1), new.speaker)]);
        assert_eq!([old, new].map(|side| two.sender_number(side.speaker)), [None, Some(1)]);
        assert_eq!(two.judge(&old, &follower), Ok(PeerRole::Other));
    }
}
