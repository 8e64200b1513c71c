//! The hierarchy that combines the snapshots of all shards into one global cut per round
//! (protocol.md 4.8).
//!
//! **The round's number defines the global cut.** Global cut n contains each shard's newest header
//! whose timestamp is at most n times the length of a round. Such a cut is consistent: the header
//! that receives a credit has a later timestamp than the header that sent it. So if the cut shows a
//! credit as received, it also shows the credit as sent.
//!
//! **Summaries move up.** The three shards of a triangle gossip their headers on the triangle's
//! topic. Once a replica has all three, it [folds](Summary::fold) them into a [`Summary`], signs
//! that and publishes it to the parent triangle. The same happens there with three summaries, and
//! so on up to the root. So a replica receives three parts per level, however many shards there
//! are.
//!
//! **Two replicas decide.** A summary is accepted once it is settled ([`Attestations`]). No
//! committee certifies a summary, so payments, credits and proofs rely only on certified headers.
//!
//! **Waiting is bounded.** A silent shard is represented in the cut by its newest header, and a
//! silent triangle by its newest settled summary. Such parts are [open](Summary::open). Any set of
//! headers can be folded: if the cut shows money as received but not yet as sent, that money is
//! counted in [`Summary::early`].
//!
//! **A shard whose clock is ahead is open too.** If a header's timestamp is more than 5 s in the
//! future, its arrival time is used instead. Shards cut right after a round has ended, so replicas
//! usually still assign the header to the same round.
//!
//! **Missing data is requested.** A single kind of request ([`Message::Ask`]) recovers from lost
//! messages, late starts, restarts and partitions.
//!
//! Each round costs a replica six messages per level.
#![cfg_attr(test, allow(clippy::arithmetic_side_effects, reason = "tests"))]

mod attestations;
mod fold;
mod message;
mod summary;
mod triangle;

pub use attestations::{ATTESTATIONS_MAX, Attestations, Settled, summary_of};
pub use fold::{Effect, Hierarchy, Input, Params};
pub use message::{Message, Verified, verify};
pub use summary::{SignedSummary, Summary, is_in};
