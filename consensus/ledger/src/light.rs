//! Paths from a proven global root to an account, a payment or a value in an object's state, in the
//! bytes that light clients read. Also links between two states of a shard. `smt-verify` reads them
//! and shares no code with this module, so two programs have to agree.

use crate::account::StateParts;
use crate::{AccountProof, ObjectProof, history::SlotProof};
use smt_trie::{ConsistencyProof, HistoryNodes};
use smt_types::crypto::Field;
use smt_types::hierarchy::GlobalPath;
use smt_types::{
    Address, Canonical as _, Epoch, ReplicaKeys, ShardAddress, SignedPayment, SnapshotHeader,
    Succession,
};

/// First byte of a path to an account.
const ACCOUNT: u8 = 1;
/// First byte of a path to a payment.
const PAYMENT: u8 = 2;
/// First byte of a path to a value in an object's state.
const OBJECT: u8 = 3;
/// First byte of a link.
const LINK: u8 = 5;

/// Where a shard stands under a global root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// Its header.
    pub header: SnapshotHeader,
    /// For each level, from the header upwards, the two siblings in order.
    pub siblings: Vec<[Field; 2]>,
}

impl Place {
    /// Under the root over `headers`. `None` unless there is one for each shard.
    #[must_use]
    pub fn among(headers: &[SnapshotHeader], shard: ShardAddress) -> Option<Place> {
        let leaves: Vec<Field> = headers.iter().map(SnapshotHeader::poseidon).collect();
        let siblings = GlobalPath::of(&leaves, shard)?.siblings.into_inner();
        Some(Place { header: headers.get(usize::try_from(shard.index()).ok()?)?.clone(), siblings })
    }
}

/// From the global root to the parts of a shard's state.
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

/// To an account, or to its absence. `sums`: what shows that balances add up on the way there.
/// `None` if a part is too long.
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

/// To a value in an object's state, or to its absence. `None` if a part is too long.
#[must_use]
pub fn object(place: &Place, object: &Address, key: &[u8], proof: &ObjectProof) -> Option<Vec<u8>> {
    let mut path = state(OBJECT, place, &proof.parts);
    path.extend(object.0);
    path.extend(u16::try_from(key.len()).ok()?.to_le_bytes());
    path.extend(key);
    // 0, or 1 with the length in 32 bits and the value.
    path.extend(proof.value.to_bytes());
    path.extend(proof.trie.iter());
    Some(path)
}

/// To a payment that the shard has kept. `None` if a part is too long.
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

/// Shows that a shard's state at the end of `history` continues its state of the earlier epoch
/// `from`. It stands between a proof and a path. Empty if both epochs are the same; `None` if nodes
/// of the history are missing.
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
    // A closing header of epoch `from` or `to` is in the reader's files already.
    for (committee, hand_over) in
        closed.filter(|(_, last)| from < last.header.epoch && last.header.epoch < to)
    {
        link.extend(hand_over.header.to_bytes());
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
