//! The state machines of a shard's protocol: certifying payments, ordering operations, epoch cuts
//! and evidence. `docs/internals/protocol.md` specifies them, and a reference such as "protocol.md
//! 4.2" in a comment means a section of that page. Comments also cite its rules by their names,
//! such as "one-vote".
//!
//! Everything here is a function `(state, now, input) → effects`. It uses no clock, sockets, disk
//! or unseeded randomness, and no iteration order that differs between runs. So the node and the
//! simulator, the two [drivers](effect), run the same [`Replica`].
//!
//! The modules, from the lowest layer to the highest:
//!
//! | module | contains |
//! | --- | --- |
//! | [`config`], [`table`], [`planted`] | a replica's network and parameters; a hash map without iteration; deliberate bugs that tests must catch |
//! | [`timeouts`] | how long to wait for peers, given the measured round trip |
//! | `pacing` | when the next batch or log entry may be sent |
//! | [`budget`] | the fuel and bytes that a shard's objects may use |
//! | [`ports`] | the interfaces to the ledger and the store |
//! | [`topology`] | which replicas stay connected to each other |
//! | [`roster`] | the committees of all shards, as proven by hand-overs |
//! | [`verify`] | the signature checks that turn a peer's [`smt_types::message::Message`] into a [`Verified`] one |
//! | [`stored`] | the types of the store's rows, and how to read them |
//! | [`executor`] | the jobs by which the driver runs programs outside the core thread |
//! | [`effect`] | the inputs and effects of a step |
//! | `clocks`, `context` | the state that all parts of a replica share |
//! | [`requests`] | the request ids that payers have used |
//! | `remote_headers`, `fetch`, [`index`] | headers of other shards; requests for missing data; look-ups of old payments |
//! | [`channels`], [`certify`], [`epoch`] | credits between shards; payments until they are final; the cut |
//! | [`channel_ends`] | the comparison of cursors with outboxes, which exposes forged credits |
//! | [`order`] | the ordered log of operations on shared objects |
//! | `parts`, `right_to_vote` | logic that spans several of the parts above |
//! | [`replica`], `queries`, [`verdicts`] | one replica: `step`, and the driver's queries |
//! | [`follow`], [`adopt`], [`prune`] | work on the store alone: serving followers, adopting a fetched state, deleting old epochs |
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")
)]

pub mod adopt;
pub mod budget;
pub mod certify;
pub mod channel_ends;
pub mod channels;
mod clocks;
pub mod config;
mod context;
pub mod effect;
pub mod epoch;
pub mod executor;
mod fetch;
pub mod follow;
pub mod index;
mod invariant;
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
pub mod requests;
mod right_to_vote;
pub mod roster;
pub mod routes;
pub mod stored;
pub mod table;
mod time_exchange;
pub mod timeouts;
pub mod topology;
pub mod verdicts;
pub mod verify;

pub use certify::mempool::{BURST_MAX, RESERVE, ROOM_MIN};
pub use config::{Config, Network, Params};
pub use effect::{
    Done, Effect, Effects, Event, Ignored, IncomingPayment, Input, Reject, Stage, Unordered,
};
pub use ports::{Column, Ledger, Reader, Snapshot, Unreadable, Write};
pub use queries::Found;
pub use replica::Replica;
pub use roster::Roster;
pub use verify::Verified;
