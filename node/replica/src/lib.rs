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
//! | `follower` | how a follower, to whom nobody speaks unasked, hears of what goes on |
//! | `hand_overs` | learns which committees have followed those of genesis |
//! | [`history`] | the account history, written with the cut it belongs to |
//! | `indexer` | the thread that writes the index of payments |
//! | [`events`] | who waits for which payment, who follows stages and epochs |
//! | [`gauges`] | what the thread shows of itself, for health checks and `/metrics` |
//! | `batcher` | lets clients' calls wait for each other |
//! | [`payments`] | clients' payments: a bounded queue, checked in batches |
//! | [`operations`] | clients' operations on shared objects, checked in batches |
//! | [`handle`] | how the rest of the process talks to it |
//! | [`disk_space`] | whether the disk has room: a replica rests before a write fails |
//! | [`peers`] | which peer is which replica; discovery |
//! | [`sync`] | serves, fetches and verifies the whole state of a shard |
//! | [`seat`] | the node operator's approvals, and nodes that wait for a seat |
//! | [`start`](mod@start) | opening a store into a replica |
//!
//! Bounded queues: inputs of the core (while full, the swarm is not read), client payments (while full, clients get
//! `overloaded`), and outgoing messages (per peer, in the swarm).

mod batcher;
pub mod core;
pub mod disk_space;
pub mod events;
mod fetch;
pub mod folded;
mod follower;
pub mod gauges;
mod gossip;
pub mod hand_overs;
pub mod handle;
pub mod hierarchy;
pub mod history;
mod indexer;
pub mod ingress;
pub mod job;
pub mod operations;
pub mod payments;
pub mod peers;
pub mod seat;
mod signature_cache;
pub mod start;
pub mod sync;
pub mod watches;

pub use handle::{ReplicaHandle, Status};
pub use start::{StartError, StartReplica, start};
