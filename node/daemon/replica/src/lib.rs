//! A running replica: the protocol's core on its own thread, and the tasks that feed it and carry
//! out its effects.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`start`](mod@start) | opens a store and starts a replica from it |
//! | [`first_start`] | the operator's permission to vote from a new store |
//! | [`exported`] | the file that keeps an exported store from voting again |
//! | [`handle`] | the replica's interface for the rest of the process |
//! | [`core`], [`job`] | the core's thread and its inputs: it steps, commits one write set, and then sends messages |
//! | `programs` | the threads that run the programs of shared objects |
//! | [`ingress`], `signature_cache` | verify the messages of peers |
//! | [`payments`], [`operations`] | queue and verify clients' payments and operations |
//! | `batcher` | verifies clients' calls in groups |
//! | [`watches`] | returns the outcomes of payments to waiting calls |
//! | [`events`] | passes the core's events to watches and subscribers |
//! | `slow_steps` | log what a slow step of the core has waited for |
//! | `indexer`, [`history`] | write the index of payments, and read account histories from it |
//! | `gossip` | validates gossiped snapshots |
//! | [`hierarchy`], [`folded`] | combine the snapshots of all shards into global cuts, and keep the results |
//! | [`peers`] | discovers and authenticates other replicas |
//! | [`hand_overs`] | learns the committees that have followed those of genesis |
//! | [`seat`] | handles the node operator's approvals, and nodes that wait for a seat |
//! | [`sync`], `fetch` | serve a shard's state, and fetch it when the replica is too far behind |
//! | [`stream`] | fetches decided cuts for a follower, and for a replica that is behind |
//! | `follower` | sends the other requests of a follower's core |
//! | [`past`], [`lineage`], [`archiver`] | read old epochs from the store and the archive, and keep the archive complete |
//! | [`caches`] | divides the operator's memory setting among the caches |
//! | [`disk_space`] | pauses the replica before its disk is full |
//! | [`recent`] | the newest payments and operations, their rates, and times to `final` |
//! | [`gauges`] | the thread's measurements, for health checks and `/metrics` |
//!
//! All queues are bounded. While the core's queue is full, the swarm is not read. While the queue
//! of payments is full, clients get `overloaded`. The swarm limits the outgoing messages for each
//! peer.
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")
)]

pub mod archiver;
mod batcher;
pub mod caches;
pub mod core;
pub mod disk_space;
pub mod events;
pub mod exported;
mod fetch;
pub mod first_start;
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
pub mod lineage;
pub mod operations;
pub mod past;
pub mod payments;
pub mod peers;
mod programs;
pub mod recent;
pub mod seat;
mod signature_cache;
mod slow_steps;
pub mod start;
pub mod stream;
pub mod sync;
pub mod watches;

pub use handle::{ReplicaHandle, Status};
pub use start::{StartError, StartReplica, start};

/// Returns the types of all columns of a store.
#[must_use]
pub fn all_rows() -> Vec<&'static dyn smt_consensus::stored::AnyRows> {
    [smt_consensus::stored::ALL_ROWS, &smt_ledger::all_rows(), past::ALL_ROWS].concat()
}
