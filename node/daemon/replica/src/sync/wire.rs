//! The requests and answers with which a node catches up from a replica: state sync, the stream of
//! cuts, a follower's queries and archive downloads. All are encoded as canonical bytes, and a
//! request begins with a tag byte.
//!
//! [`super::serve`] explains what it means that a replica holds a cut.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_archive::Span;
use smt_gossip::{Bytes, RESPONSE_BYTES_MAX};
use smt_ledger::snapshot::{Manifest, Outbox, StateChunk, Tree};
use smt_trie::{KeyPath, PATH_BYTES};
use smt_types::codec::read_bytes;
use smt_types::credit::Stretch;
use smt_types::header::CertifiedHeader;
use smt_types::limits::MAX_SOURCES;
use smt_types::message::{self, Message};
use smt_types::{Bounded, Canonical, Epoch, ShardAddress};

/// The first byte of a state sync request, which distinguishes it from other requests between
/// nodes.
pub const TAG: u8 = 1;

const ASK_BYTES_MAX: usize = 16 << 10;

/// A request to a replica about its shard's state.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Ask {
    /// Requests the replica's progress and its held cut.
    Standing,
    /// Asks the replica to hold the future cut of this epoch.
    Hold(Epoch),
    /// Requests the manifest of the held cut's snapshot.
    Manifest(Epoch),
    /// Requests the held cut's accounts or objects around a key path.
    Chunk(Epoch, Tree, [u8; PATH_BYTES]),
    /// Requests, for each outbox, the number of consumed credits and the newest header that records
    /// a change of the outbox.
    Outboxes,
    /// Carries a query of the consensus protocol, such as for a missing batch or for hand-overs.
    /// Followers use it because they cannot send protocol messages.
    Follow(message::Ask),
    /// Requests the credits to a shard between two credit numbers, beginning with the newest.
    Parcels(ShardAddress, u64, u64),
    /// Requests the decided cuts from a position on. The replica waits a while if it has none yet.
    Cuts(Position),
    /// Requests an archive [segment](smt_archive::Segment) with the newest epochs of this span that
    /// the replica has. With an offset, it requests the rest of a segment.
    Segment(Span, Option<u64>),
}

/// A position in the stream of cuts: an epoch, and the number of its messages that have been
/// received.
pub type Position = (Epoch, u32);

/// The messages of one cut, or some of them if the cut is larger than an answer.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CutPart {
    /// The messages, in the order of [`follow::cut`](smt_consensus::follow::cut).
    pub messages: Vec<Message>,
    /// Whether these are the last messages of the cut.
    pub is_last: bool,
}

/// A replica's status for state sync: which cuts it has, and which state it offers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Standing {
    /// Its newest cut.
    pub decided: Epoch,
    /// The oldest cut whose decision the replica still has.
    pub oldest: Epoch,
    /// The cut whose state the replica offers.
    pub held: Option<Epoch>,
}

/// A replica's answer to an `Ask`.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Answer {
    /// The answer to `Standing` and `Hold`.
    Standing(Standing),
    /// The answer to `Manifest`.
    Manifest(Box<Manifest>),
    /// The answer to `Chunk`.
    Chunk(StateChunk),
    /// The answer to `Outboxes`.
    Outboxes(Bounded<Outbox, MAX_SOURCES>),
    /// The answer to `Follow`, with the protocol messages that answer the query.
    Messages(Vec<Message>),
    /// The replica does not have the requested data, or no longer has it.
    Gone,
    /// The answer to `Parcels`.
    Parcels(Stretch),
    /// The answer to `Cuts`, with consecutive cuts, and the newest header if more cuts follow.
    Cuts(Vec<CutPart>, Option<Box<CertifiedHeader>>),
    /// The answer to `Segment`, with the segment's next bytes (its checksum is never sent), and the
    /// span and offset to request next if more bytes follow.
    Segment(#[borsh(deserialize_with = "read_bytes")] Vec<u8>, Option<(Span, u64)>),
}

impl Ask {
    /// Creates a request for the chunk around `path` in the trie `tree` of the cut of `epoch`.
    #[must_use]
    pub fn chunk(epoch: Epoch, tree: Tree, path: &KeyPath) -> Ask {
        Ask::Chunk(epoch, tree, path.to_bytes())
    }

    /// Encodes the request.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let mut bytes = vec![TAG];
        bytes.extend(self.to_bytes());
        Bytes::from(bytes)
    }

    /// Decodes a request. Returns `None` if it is malformed or of another kind.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Ask> {
        let (tag, rest) = bytes.split_first()?;
        if *tag == TAG { Ask::from_bytes(rest, ASK_BYTES_MAX).ok() } else { None }
    }
}

impl Answer {
    /// Decodes an answer.
    ///
    /// # Errors
    /// The answer is malformed.
    pub fn decode(bytes: &[u8]) -> Result<Answer, smt_types::DecodeError> {
        Answer::from_bytes(bytes, RESPONSE_BYTES_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn questions_are_told_from_calls_and_read_whole() {
        let path = KeyPath::new(&[7; 32]);
        let root = ShardAddress::ROOT;
        for ask in [
            Ask::Standing,
            Ask::chunk(Epoch(9), Tree::Objects, &path),
            Ask::Parcels(root, 0, u64::MAX),
        ] {
            let bytes = ask.encode();
            assert!(bytes.len() <= ASK_BYTES_MAX);
            assert_eq!(Ask::decode(&bytes), Some(ask));
            assert_eq!(Ask::decode(&bytes[1..]), None);
            assert_eq!(Ask::decode(&[&bytes[..], &[0]].concat()), None);
        }
        assert_eq!(Ask::decode(b"{\"method\":\"addresses\"}"), None);
        assert_eq!(Ask::decode(&[]), None);
    }
}
