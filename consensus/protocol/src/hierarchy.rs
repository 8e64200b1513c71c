//! The hierarchy that folds the snapshots of all shards into one cut per round (protocol.md 4.8).
//!
//! **A cut is a number.** Cut n has, of every shard, the newest header stamped up to n times a round's length. A header is stamped above those
//! whose credits it consumes, so a cut with the receiver's header has the sender's too.
//!
//! **Summaries move up.** The three shards of a triad gossip their headers on the triad's topic. Once a replica has all three, it folds them
//! into a [`Summary`], signs that and publishes it to the parent triangle. The same happens there with three summaries, and so on up to the
//! root. So a replica receives three parts per level, however many shards there are.
//!
//! **Two replicas decide.** A triangle's summary is settled if at least two of its replicas have signed it, and no other has as many
//! ([`Claims`]). No committee certifies a summary, so payments, credits and proofs rely only on certified headers.
//!
//! **Waiting is bounded.** A silent shard is represented in the cut by its newest header, and a silent triangle by its newest settled summary.
//! [`Summary::open`] counts them. Any set of headers can be folded: money that was received before it was sent is in [`Summary::early`].
//!
//! **One request** ([`Message::Ask`]) recovers from lost messages, late starts, restarts and partitions.
//!
//! Cost for a replica and round: some five messages a level.

mod claims;
mod fold;
mod summary;
mod triad;

pub use claims::{CLAIMS_MAX, Claims, Settled, summary_of};
pub use fold::{Hierarchy, Params};
pub use summary::{SignedSummary, Summary, is_in};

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
    /// A replica's summary of a triangle that it is in. Gossiped on the topic of the triangle above.
    Summary(Box<SignedSummary>),
    /// Requests a shard's or triangle's state in a round. The response has the shard's header and the next one, or the triangle's settled
    /// claims: of that round, or else the newest.
    Ask(ShardAddress, u64),
    /// Agreeing claims of at least two replicas about a triangle.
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
    /// A round has ended. Whether its money adds up to the genesis supply; if not, what there is.
    Checked(u64, Result<(), u128>),
}
