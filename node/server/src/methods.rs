//! The node behind the JSON interface.
//!
//! Each endpoint answers for all shards. [`route`] answers a request from the local replica ([`local`]) or forwards
//! it as the same JSON to a replica of the right shard ([`forward`]), which answers from its own data and never
//! forwards again. `freshness` judges whether this node is behind, and `guard` then keeps it from answering with its old state.
//!
//! Payments go through [`bulk`] (sorts them by shard) and [`submit`] (in their home shard). [`lookup`] and [`receipts`]
//! read them from `batches`; `past` reports deleted data. `objects` answers for shared objects, `cuts` for the hierarchy. `epochs` and `subscribe` serve
//! subscriptions. [`local::proven`] holds the newest proof of the network's state, and `link` connects two such states.
//!
//! For operators, [`health`] judges the node's state, [`measure`] collects metrics, [`local::watch`] checks the disk,
//! `seats` shows changes of the committee, and `prune` deletes old epochs.

mod batches;
pub mod bulk;
pub mod convert;
mod cuts;
mod epochs;
pub mod forward;
mod freshness;
mod guard;
pub mod health;
mod info;
mod link;
pub mod local;
pub mod lookup;
pub mod measure;
mod objects;
pub mod prune;
mod queues;
pub mod receipts;
pub mod route;
mod seats;
mod seq;
mod shuffle;
mod state;
pub mod submit;
mod subscribe;

pub use local::{FaucetKey, Local};
pub use route::NodeBackend;
