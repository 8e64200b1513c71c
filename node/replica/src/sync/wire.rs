//! The requests and answers of state sync, as canonical bytes after a marker byte.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_archive::Span;
use smt_gossip::{Bytes, RESPONSE_BYTES_MAX};
use smt_ledger::snapshot::{Head, Outbox, StateChunk, Tree};
use smt_trie::{KeyPath, PATH_BYTES};
use smt_types::credit::Stretch;
use smt_types::header::CertifiedHeader;
use smt_types::limits::MAX_SOURCES;
use smt_types::message::{self, Message};
use smt_types::{Bounded, Canonical, Epoch, ShardAddress};

/// First byte of a request. Forwarded calls of clients are JSON, which begins with another byte.
pub const MARK: u8 = 1;

/// Longest request in bytes.
const ASK_BYTES_MAX: usize = 16 << 10;

/// A request to a replica about its shard's state.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Ask {
    /// How far are you, and which cut do you hold? Answer: `Standing`.
    Standing,
    /// Hold the coming cut of this epoch. Answer: `Standing`.
    Hold(Epoch),
    /// The head of the held cut's snapshot. Answer: `Head`.
    Head(Epoch),
    /// Accounts or objects of the held cut around a path. Answer: `Chunk`.
    Chunk(Epoch, Tree, [u8; PATH_BYTES]),
    /// How much of each of your outboxes is consumed, and which is your newest header that lists
    /// it? Answer: `Outboxes`.
    Outboxes,
    /// From followers: a replica's query after an absence. Answer: `Messages`.
    Follow(message::Ask),
    /// The last of the credits to a shard from the first number up to the second. Answer:
    /// `Parcels`.
    Parcels(ShardAddress, u64, u64),
    /// The decided cuts from a position on. The replica waits a while if it has none yet. Answer:
    /// `Cuts`.
    Cuts(Position),
    /// A segment of the archive with the newest epochs of this span that you have. With an offset:
    /// the rest of one. Answer: `Segment`.
    Segment(Span, Option<u64>),
}

/// A position in the stream of cuts: an epoch, and the number of its messages that have been
/// received.
pub type Position = (Epoch, u32);

/// The messages of one cut, or some of them if the cut is larger than an answer.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CutPart {
    /// In the order of [`follow::cut`](smt_consensus::follow::cut).
    pub messages: Vec<Message>,
    /// Whether the cut ends with them.
    pub is_last: bool,
}

/// A replica's progress and what it offers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Standing {
    /// Its newest cut.
    pub decided: Epoch,
    /// The oldest cut whose decision it still has.
    pub oldest: Epoch,
    /// The cut it holds.
    pub held: Option<Epoch>,
}

/// An answer.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Answer {
    /// To `Standing` and `Hold`.
    Standing(Standing),
    /// To `Head`.
    Head(Box<Head>),
    /// To `Chunk`.
    Chunk(StateChunk),
    /// To `Outboxes`.
    Outboxes(Bounded<Outbox, MAX_SOURCES>),
    /// To `Follow`: messages as a replica would get them.
    Messages(Vec<Message>),
    /// The requested data does not exist, or no longer.
    Gone,
    /// To `Parcels`.
    Parcels(Stretch),
    /// To `Cuts`: consecutive cuts, and the newest header if there are more.
    Cuts(Vec<CutPart>, Option<Box<CertifiedHeader>>),
    /// To `Segment`: its next bytes without the checksum, and what to request next unless they are
    /// the last.
    Segment(Vec<u8>, Option<(Span, u64)>),
}

impl Ask {
    /// A request for the chunk around a path.
    #[must_use]
    pub fn chunk(epoch: Epoch, tree: Tree, path: &KeyPath) -> Ask {
        Ask::Chunk(epoch, tree, path.to_bytes())
    }

    /// Encodes the request.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let mut bytes = vec![MARK];
        bytes.extend(self.to_bytes());
        Bytes::from(bytes)
    }

    /// Decodes a request; `None` for anything else.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Ask> {
        let (mark, rest) = bytes.split_first()?;
        if *mark == MARK { Ask::from_bytes(rest, ASK_BYTES_MAX).ok() } else { None }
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
