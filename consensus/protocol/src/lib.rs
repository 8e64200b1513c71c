//! The protocol: certification, epoch cut, evidence. `docs/internals/protocol.md` specifies it;
//! "protocol.md 4.2" in comments is a section of it.
//!
//! Everything here is `(state, now, input) → effects`: no clock, no sockets, no disk, no unseeded
//! randomness, no iteration order that differs between runs. The daemon and the simulator drive the
//! same [`Replica`].
//!
//! Modules, from low to high:
//!
//! | module | holds |
//! | --- | --- |
//! | [`config`], [`table`], [`planted`] | a replica's network and parameters; a hash map without iteration; known bugs for tests |
//! | [`timeouts`] | how long to wait for peers, by the measured round trip |
//! | `pacing` | when the next batch or entry may leave |
//! | [`budget`] | the fuel and bytes that a shard's objects may use |
//! | [`ports`] | what the core asks of a ledger and of a store |
//! | [`topology`] | which replicas stay connected to each other |
//! | [`roster`] | the committees of all shards, as hand-overs have shown them |
//! | [`verify`] | the gate: signature checks that turn a foreign [`smt_types::message::Message`] into a [`Verified`] one |
//! | [`stored`] | keys and values of stored records |
//! | [`executor`] | jobs by which the driver runs programs outside the core |
//! | [`effect`] | what goes into a step and comes out of it |
//! | `clocks`, `context` | what all parts of a replica share |
//! | `remote_headers`, `fetch`, [`index`] | headers of other shards; what is asked of others; look-ups of old payments |
//! | [`links`], [`certify`], [`epoch`] | credits between shards; payments until they are final; the cut |
//! | [`order`] | the ordered log of operations on shared objects |
//! | `parts`, `right_to_vote` | what needs several parts |
//! | [`replica`], `queries` | one replica: `step`, and what the driver may ask |
//! | [`follow`], [`adopt`], [`prune`] | apart from a running replica: answers to followers, fetched states, deleting old epochs |
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")
)]

pub mod adopt;
pub mod budget;
pub mod certify;
mod clocks;
pub mod config;
mod context;
pub mod effect;
pub mod epoch;
pub mod executor;
mod fetch;
pub mod follow;
pub mod index;
pub mod links;
pub mod order;
mod pacing;
mod parts;
mod peer_clocks;
pub mod planted;
pub mod ports;
pub mod prune;
mod queries;
mod remote_headers;
pub mod replica;
mod right_to_vote;
pub mod roster;
pub mod routes;
pub mod stored;
pub mod table;
mod time_exchange;
pub mod timeouts;
pub mod topology;
pub mod verify;

pub use certify::pool::{BURST_MAX, RESERVE, ROOM_MIN};
pub use config::{Config, Network, Params};
pub use effect::{Done, Effect, Effects, Event, Ignored, Input, Reject, Stage, Unordered};
pub use ports::{Column, Ledger, Reader, Snapshot, Write};
pub use queries::Found;
pub use replica::Replica;
pub use roster::Roster;
pub use verify::Verified;
