//! The hierarchy that folds the snapshots of all shards into one cut per round (protocol.md 4.8).
//!
//! **A cut is a number.** Cut n has, of every shard, the newest header stamped up to n times a round's length. A header is stamped above those
//! whose credits it consumes, so a cut with the receiver's header has the sender's too.
//!
//! **Snapshots climb.** The three shards of a triad gossip their headers on the triad's topic. Whoever has all three folds them into one
//! [`Summary`] and signs it on the topic of the triangle above. There, whoever has the summaries of all three parts folds those; and so on
//! up to the root. So a replica hears of three parts for each level, however many shards there are.
//!
//! **Two replicas decide.** A triangle's summary is settled if at least two of its replicas say it, and more than say any other ([`Claims`]).
//! Nobody signs a fold as a committee. Payments, credits and proofs never rest on summaries, only on certified headers.
//!
//! **Nobody is waited for without end.** A shard that is silent stands in the cut with its newest header, a silent triangle with its newest
//! settled summary. [`Summary::open`] counts them. Any set of headers folds: what was received before it was sent is in [`Summary::early`].
//!
//! **One question repairs everything** ([`Message::Ask`]): lost messages, late starts, restarts, healed partitions.
//!
//! Cost for a replica and round: some five messages a level.

mod claims;
mod fold;
mod summary;
mod triad;

pub use claims::{Claims, SAID_MAX, Settled, summary_of};
pub use fold::{Hierarchy, Params};
pub use summary::{SignedSummary, Summary};

use crate::verify::verified::Verified;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::ShardAddress;
use smt_types::header::CertifiedHeader;
use smt_types::message::NodeId;

/// What replicas tell each other about the hierarchy, by gossip and in answers.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Message {
    /// A shard's header. Gossiped on the topic of its triad.
    Header(Box<CertifiedHeader>),
    /// What a replica says of a triangle that it is in. Gossiped on the topic of the triangle above.
    Summary(Box<SignedSummary>),
    /// How does this shard or triangle stand in this round? The answer: the shard's header and the next one, or who says the same of the
    /// triangle; of that round, or the newest.
    Ask(ShardAddress, u64),
    /// Two replicas or more say the same of a triangle.
    Settled(Settled),
}

/// What drives a replica's part in the hierarchy.
#[derive(Clone, Debug)]
pub enum Input {
    /// A message of another replica, or a certified header of the own shard.
    Message(NodeId, Verified<Message>),
    /// Time has passed.
    Tick,
}

/// What follows from a step.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Send to one replica.
    Send(NodeId, Message),
    /// Gossip on the topic of this triangle.
    Publish(ShardAddress, Message),
    /// A triangle that this replica is in, and its three parts; again if they have changed. The root is the cut. In a network of one shard it has
    /// no parts.
    Folded(Box<(Summary, Vec<Summary>)>),
    /// No more is heard of a round. Whether its money adds up to the genesis supply; if not, what there is.
    Checked(u64, Result<(), u128>),
}

/// Whether a shard or triangle is in `triangle`.
#[must_use]
pub fn is_in(word: &ShardAddress, triangle: &ShardAddress) -> bool {
    word.prefix(triangle.level()) == Some(*triangle)
}
