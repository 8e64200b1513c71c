//! The client-facing part of a node: the JSON-RPC endpoint, and the services behind it.
//!
//! Each module uses only those above it in this table.
//!
//! | module | purpose |
//! | --- | --- |
//! | `clients`, `context` | charge clients for memory and time; carry a request's login, deadline and the party that is charged for it |
//! | [`http`] | accepts connections and dispatches calls; it does not know the node behind it |
//! | `freshness`, `node`, `convert` | the local replica, whether it is too far behind to answer, and its types in the API |
//! | `queue`, `forwarder` | forward calls to other replicas |
//! | `proofs` | headers, cuts and proofs |
//! | `payments` | accounts, payments and receipts |
//! | [`faucet`] | pays from the node's faucet, within its limits |
//! | `getters`, `live`, `objects` | shared objects, the threads that run their getters, and the tables of live queries |
//! | `majority` | chooses among several replicas' replies |
//! | `feeds` | tells subscriptions when a shard has changed |
//! | [`tasks`], [`metrics`], `status` | prune the store, watch the disk, and report on the node |
//! | `router` | decides which node and which service answers a request |
//! | `subscriptions`, `peers` | serve subscriptions, and the requests of other nodes |
//! | `backend`, [`member`] | put it all together; start and stop store, replica, swarm and endpoint |
//!
//! The entry points of this crate must be neither generic nor `async`. Rust compiles such functions
//! in the calling crate, `smt-node`, which is only lightly optimised even in a release build.
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")
)]

mod backend;
mod clients;
mod context;
mod convert;
pub mod faucet;
mod feeds;
mod forwarder;
mod freshness;
mod getters;
pub mod http;
mod live;
mod majority;
pub mod member;
pub mod metrics;
mod node;
mod objects;
mod payments;
mod peers;
mod proofs;
mod queue;
mod router;
mod signing;
mod status;
mod subscriptions;
pub mod tasks;

use smt_base::lock;
