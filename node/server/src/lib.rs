//! A node as its clients see it: the JSON-RPC endpoint, and the replica behind it.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`faucet`] | the kinds of faucet, their limits, and the book that keeps them across restarts |
//! | `getters` | the threads that run getters and replays |
//! | [`http`] | accepts connections, enforces limits and dispatches calls; it does not know the node behind it |
//! | `live` | the tables of live queries: cached answers, watchers, and who waits for which keys |
//! | [`metrics`] | the table of metrics, and their text |
//! | `router` | what each method does: answers it from the local replica or forwards it to another shard |
//! | `viewer` | the key that the running call has logged in with |
//! | [`member`] | starts and stops store, replica, swarm and endpoint together |
#![cfg_attr(test, allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests"))]

mod convert;
pub mod faucet;
mod forwarder;
mod freshness;
mod getters;
pub mod http;
mod live;
pub mod member;
pub mod metrics;
mod node;
mod objects;
mod payments;
mod peers;
mod proofs;
mod router;
mod status;
mod subscriptions;
pub mod tasks;
mod viewer;
