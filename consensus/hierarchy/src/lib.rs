//! The hierarchy that folds the snapshots of all shards into one cut per round (protocol.md 4.8).
//!
//! **A cut is a number.** Cut n has, of every shard, the newest header stamped up to n times a
//! round's length. A header is stamped above those whose credits it consumes, so a cut with the
//! receiver's header has the sender's too.
//!
//! **Summaries move up.** The three shards of a triad gossip their headers on the triad's topic.
//! Once a replica has all three, it folds them into a [`Summary`], signs that and publishes it to
//! the parent triangle. The same happens there with three summaries, and so on up to the root. So a
//! replica receives three parts per level, however many shards there are.
//!
//! **Two replicas decide.** A triangle's summary is settled if at least two of its replicas have
//! signed it, and no other has as many ([`Claims`]). No committee certifies a summary, so payments,
//! credits and proofs rely only on certified headers.
//!
//! **Waiting is bounded.** A silent shard is represented in the cut by its newest header, and a
//! silent triangle by its newest settled summary. [`Summary::open`] counts them. Any set of headers
//! can be folded: money that was received before it was sent is in [`Summary::early`].
//!
//! **A shard whose time is ahead is open too.** If a header is stamped more than 5 s ahead, it
//! counts from the moment when it arrives. Shards cut right after a round has ended, so replicas
//! usually still agree on which round that is.
//!
//! **One request** ([`Message::Ask`]) recovers from lost messages, late starts, restarts and
//! partitions.
//!
//! Cost for a replica and round: six messages a level.
#![cfg_attr(test, allow(clippy::arithmetic_side_effects, reason = "tests"))]

mod claims;
mod fold;
mod message;
mod summary;
mod triad;

pub use claims::{CLAIMS_MAX, Claims, Settled, summary_of};
pub use fold::{Effect, Hierarchy, Input, Params};
pub use message::{Message, Verified, verify};
pub use summary::{SignedSummary, Summary, is_in};
