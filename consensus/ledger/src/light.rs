//! Encodes the Merkle proofs that a node sends to light clients.
//!
//! A light client first verifies a recursive proof of the root of a global cut. The file that holds
//! this proof can have two more parts, which are encoded here:
//!
//! - A path leads from the global root to an account, a payment or a value in an object's state.
//! - A [`link()`] proves that a shard's state continues an earlier state that the client has
//!   verified.
//!
//! `smt-verify` decodes both. It shares no code with this module, so that it is an independent
//! check of the format.

use crate::account::StateParts;
use crate::{AccountProof, ObjectProof, history::SlotProof};
use smt_trie::{ConsistencyProof, HistoryNodes};
use smt_types::crypto::Field;
use smt_types::hierarchy::GlobalPath;
use smt_types::{
    Address, Canonical as _, Epoch, ReplicaKeys, ShardAddress, SignedPayment, SnapshotHeader,
    Succession,
};

const ACCOUNT: u8 = 1;
const PAYMENT: u8 = 2;
const OBJECT: u8 = 3;
const LINK: u8 = 5;

/// A shard's header with its Merkle path to a global root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// The shard's header.
    pub header: SnapshotHeader,
    /// For each level, from the header upwards, the two siblings in order.
    pub siblings: Vec<[Field; 2]>,
}

impl Place {
    /// Returns the header of `shard` with its Merkle path in the tree over `headers`. Returns
    /// `None` unless there is one header for each shard.
    #[must_use]
    pub fn among(headers: &[SnapshotHeader], shard: ShardAddress) -> Option<Place> {
        let leaves: Vec<Field> = headers.iter().map(SnapshotHeader::poseidon).collect();
        let siblings = GlobalPath::of(&leaves, shard)?.siblings.into_inner();
        Some(Place { header: headers.get(usize::try_from(shard.index()).ok()?)?.clone(), siblings })
    }
}

/// Encodes the prefix that all kinds of path share. The prefix leads from the global root to
/// `parts`, the components of a shard's state root. `kind` is the path's first byte.
fn state(kind: u8, place: &Place, parts: &StateParts) -> Vec<u8> {
    let mut path = vec![kind];
    path.extend(place.header.to_bytes());
    path.extend(place.siblings.iter().flatten().flat_map(|sibling| *sibling.as_bytes()));
    path.extend(
        [parts.accounts, parts.outbox, parts.cursors, parts.history, parts.objects]
            .iter()
            .flat_map(|root| root.0),
    );
    path.extend(parts.log.to_bytes());
    path
}

/// Encodes the path to an account, or to its absence. `sums` is the encoded proof that the balances
/// along the path add up. Returns `None` if a part is too long for its length prefix.
#[must_use]
pub fn account(
    place: &Place,
    address: &Address,
    proof: &AccountProof,
    sums: &[u8],
) -> Option<Vec<u8>> {
    let mut path = state(ACCOUNT, place, &proof.parts);
    path.extend(address.0);
    path.extend(u16::try_from(proof.trie.len()).ok()?.to_le_bytes());
    path.extend(proof.trie.iter());
    path.extend(sums);
    Some(path)
}

/// Encodes the path to a value in an object's state, or to its absence. Returns `None` if a part is
/// too long for its length prefix.
#[must_use]
pub fn object(place: &Place, object: &Address, key: &[u8], proof: &ObjectProof) -> Option<Vec<u8>> {
    let mut path = state(OBJECT, place, &proof.parts);
    path.extend(object.0);
    path.extend(u16::try_from(key.len()).ok()?.to_le_bytes());
    path.extend(key);
    // An absent value is encoded as 0, and a present one as 1, its 32-bit length and its bytes.
    path.extend(proof.value.to_bytes());
    path.extend(proof.trie.iter());
    Some(path)
}

/// Encodes the path to a payment in the shard's history. Returns `None` if a part is too long for
/// its length prefix.
#[must_use]
pub fn payment(
    place: &Place,
    parts: &StateParts,
    payment: &SignedPayment,
    proof: &SlotProof,
) -> Option<Vec<u8>> {
    let mut path = state(PAYMENT, place, parts);
    path.extend(payment.to_bytes());
    path.extend(proof.epoch.0.to_le_bytes());
    path.extend(proof.count.to_le_bytes());
    path.extend(proof.transactions.0);
    path.extend(u16::try_from(proof.history.len()).ok()?.to_le_bytes());
    path.extend(proof.history.iter());
    path.extend(proof.trie.iter());
    Some(path)
}

/// Encodes a link, which proves that a shard's state at the end of `history` continues its state at
/// the earlier epoch `from`. In a proof file, the link comes between the recursive proof and the
/// path.
///
/// The link has a Merkle consistency proof between the two histories, followed by each hand-over in
/// between with the committee that signed it.
///
/// The link is empty if both epochs are the same. Returns `None` if nodes of the history are
/// missing.
#[must_use]
pub fn link(history: &impl HistoryNodes, succession: &Succession, from: Epoch) -> Option<Vec<u8>> {
    let to = Epoch(history.size());
    if from == to {
        return Some(Vec::new());
    }
    let proof = ConsistencyProof::new(history, from.0, to.0).ok()?.encode();
    let mut link = [history.root_at(from.0)?.hash, history.root_at(to.0)?.hash].concat();
    link.extend(u16::try_from(proof.len()).ok()?.to_le_bytes());
    link.extend(proof);
    let closed = succession.committees().zip(succession.hand_overs());
    // Include only the hand-overs strictly between the two epochs. The client already has the
    // headers of `from` and `to` in its proof files.
    for (committee, hand_over) in
        closed.filter(|(_, last)| from < last.header.epoch && last.header.epoch < to)
    {
        link.extend(hand_over.header.to_bytes());
        // The committee is encoded as its first epoch, its size, its members' keys, and the
        // coordinates of their BabyJubJub keys (`jub`).
        link.extend(committee.since().to_bytes());
        link.extend(u32::try_from(committee.size()).ok()?.to_le_bytes());
        link.extend(committee.members().iter().flat_map(ReplicaKeys::to_bytes));
        for keys in committee.members() {
            let (x, y) = keys.jub.coordinates().unwrap_or_default();
            link.extend(x.as_bytes().iter().chain(y.as_bytes()));
        }
        link.extend(
            hand_over
                .signatures
                .iter()
                .flat_map(|signature| (signature.replica, signature.ed25519).to_bytes()),
        );
    }
    Some([&[LINK][..], &u32::try_from(link.len()).ok()?.to_le_bytes(), &link].concat())
}
