//! What each JSON-RPC method does.
//!
//! Every endpoint serves all shards. It answers a request from the local replica, or forwards it to a replica of the right shard, which
//! answers from its own data and never forwards it again.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`route`], `homes` | find the shard of a request |
//! | [`local`] | answers from the local replica; holds the newest proof, the counters and the free disk space |
//! | [`forward`], `queues`, `shuffle`, `witnesses` | send requests to other replicas, weigh their answers, and serve theirs |
//! | `access` | decides who may see an answer on a closed network |
//! | `freshness`, `guard` | detect that this node is behind, and keep it from serving old state |
//! | [`bulk`], [`submit`] | sort payments by shard, and submit them in their own shard |
//! | [`lookup`], [`receipts`], `batches`, `seq` | look up payments, their receipts, and proofs of used seqs |
//! | `objects`, `storage` | operations and reads on shared objects; their quotas |
//! | `cuts`, `link` | global cuts and headers, and links between two states of a shard |
//! | `subscribe`, `answers`, `epochs`, `feeds` | subscriptions, and the news that wake them |
//! | `activity`, `reused` | the newest payments and operations, rates and times to `final`; clients share one answer for a moment |
//! | `genesis` | serves the genesis, a long one in parts |
//! | `faucet` | pays from the node's faucet |
//! | `state` | serves the shard's state to other nodes |
//! | `info`, `seats`, [`health`], [`measure`] | report on this node, its committee, its health and its metrics |
//! | [`prune`] | deletes old epochs |
//! | [`convert`] | converts the core's types to those of the API |

mod access;
mod activity;
mod answers;
mod batches;
pub mod bulk;
pub mod convert;
mod cuts;
mod epochs;
mod faucet;
mod feeds;
pub mod forward;
mod freshness;
mod genesis;
mod guard;
pub mod health;
mod homes;
mod info;
mod link;
pub mod local;
pub mod lookup;
pub mod measure;
mod objects;
pub mod prune;
mod queues;
pub mod receipts;
mod reused;
pub mod route;
mod seats;
mod seq;
mod shuffle;
mod state;
mod storage;
pub mod submit;
mod subscribe;
mod witnesses;

pub use local::Local;
pub use route::NodeBackend;
