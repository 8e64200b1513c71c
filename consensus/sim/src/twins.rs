//! Twins: replicas whose key runs twice, under partitions (Bano et al., "Twins: BFT Systems Made
//! Robust", 2021).
//!
//! A twin is two correct nodes with one key. Each is honest by itself, and together they sign
//! everything that a Byzantine replica could sign without inventing anything. All nodes run the
//! core that decides in the real replica ([`smt_consensus::epoch::vote_keeper`]); the network
//! around them ([`net`]) is a few rounds long, so that a schedule costs microseconds and all of
//! them can be tried.
//!
//! **The space.** One epoch. A schedule is a list of rounds, and a round is a partition of the
//! nodes into two sides (one of them may be empty): 2^(nodes − 1) of them. All messages of a round
//! reach the sender's side, until no node sends any more; only commits travel in the next round, so
//! that values get prepared without being decided. A new round is a new view for everybody who has
//! not decided, and so a new proposer.
//!
//! **The claim.** If two honest nodes decide differently, the records that honest nodes hold are
//! evidence against the twin (or, in a committee of nine, against at least five replicas); so
//! nothing forks without a double signature.

mod evidence;
pub mod net;
mod search;

pub use evidence::misbehaving;
pub use net::Net;
pub use search::{Found, every, replay, some};
