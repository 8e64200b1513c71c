//! A running replica: the core on its own thread, and what executes its effects.
//!
//! | module | does |
//! | --- | --- |
//! | [`core`] | the thread: steps, one durable write set per burst, then the messages |
//! | [`ingress`] | from swarm events to verified inputs |
//! | [`gossip`] | which gossiped snapshots are passed on and taken in |
//! | [`hierarchy`] | its part in folding all shards' snapshots into one cut |
//! | [`folded`] | the triangles and cuts that have been folded |
//! | [`job`] | what the core's thread takes |
//! | `fetch` | takes a later cut's state from others when the replica is too far behind |
//! | `delivery` | how a follower, to whom nobody speaks unasked, hears of what goes on |
//! | `hand_overs` | learns which committees have followed those of genesis |
//! | [`history`] | the account history, written with the cut it belongs to |
//! | `indexer` | the thread that writes the index of payments |
//! | [`hub`] | who waits for which payment, who follows stages and epochs |
//! | [`gauges`] | what the thread shows of itself, for health checks and `/metrics` |
//! | `gather` | lets clients' calls wait for each other |
//! | [`verifier`] | clients' payments: a bounded queue, checked in batches |
//! | [`operations`] | clients' operations on shared objects, checked in batches |
//! | [`handle`] | how the rest of the process talks to it |
//! | [`space`] | whether the disk has room: a replica rests before a write fails |
//! | [`start`](mod@start) | opening a store into a replica |
//!
//! Bounded queues: inputs of the core (while full, the swarm is not read), client payments (while full, clients get
//! `overloaded`), and outgoing messages (per peer, in the swarm).

pub mod core;
mod delivery;
mod fetch;
pub mod folded;
mod gather;
pub mod gauges;
mod gossip;
pub(crate) mod hand_overs;
pub mod handle;
pub mod hierarchy;
pub mod history;
pub mod hub;
mod indexer;
pub mod ingress;
pub mod job;
pub mod operations;
mod remember;
pub mod space;
pub mod start;
pub mod verifier;

pub use handle::{ReplicaHandle, Status};
pub use start::{StartError, StartReplica, start};
