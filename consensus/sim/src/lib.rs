//! Seeded simulator of whole networks: the same core and ledger as in the node, on a simulated
//! network and simulated disks.
//!
//! One thread, one event queue, one seed that draws everything: the shape of the network, which
//! faults this run uses at all ([`faults`]), delays, loss, repetition, overtaking, partitions,
//! crashes with loss of unsynced writes, slow replicas, clock offsets, sync times, lost stores and
//! new keys, what owners pay ([`clients`]), and what callers of objects do ([`callers`]).
//! Signatures are a stand-in ([`keys`]); everything else is the real thing: every message passes
//! the real gate, every write and every read goes through the one rule of the driver (writes, then
//! sync, then messages), every restart recovers from the store alone.
//!
//! Invariants ([`watch`]) are checked at every record, message, cut and header that *leaves* a
//! replica. Then faults end, all replicas are up, and everything must come to its end
//! ([`world::World::run`]).
//!
//! With [`Options::small`], a seed also draws limits that a run can fill, and opponents without a
//! script: members ([`adversary`]), owners ([`clients`]) and a whole shard ([`rogue`]).
//!
//! With [`Options::siege`], the attack never ends. The network is timely instead, and oracles bound
//! waits, memory and disk all along.
//!
//! With [`Options::ids`], replicas remember few request ids, and [`wallets`] sign each many times.
//!
//! With [`Options::routed`], districts have three shards, so that credits pass through other
//! shards, which may be dead or slow.
//!
//! | module | searches for |
//! | --- | --- |
//! | [`world`] | broken invariants in random runs |
//! | [`survivors`] | shards that stop although a quorum is up, while some replicas never come back |
//! | [`slots`] | contested slots that stay blocked, under every short schedule |
//! | [`closing`] | schedules that break a change of committee or rules |
//! | [`order`] | schedules that break the ordered log |
//! | [`twins`] | forks without evidence, with keys that run twice |
//! | [`hierarchy`] | global cuts that are missing or false while replicas are dead, late or lie; only headers are simulated |
//!
//! [`lab`] is a network under manual control, for tests. `examples/one_payment.rs` prints one
//! payment, message by message.
//!
//! Equal seeds give equal runs: the digest of all effects says so.

#![allow(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    clippy::cast_possible_truncation,
    clippy::unwrap_used,
    clippy::missing_panics_doc,
    reason = "a simulator is a test: a panic ends the seed and is reported with it"
)]

pub mod adversary;
pub mod callers;
pub mod clients;
pub mod closing;
pub mod club;
pub mod describe;
pub mod faults;
pub mod forge;
pub mod hierarchy;
pub mod keys;
pub mod lab;
pub mod machine;
mod options;
pub mod order;
pub mod random;
pub mod rogue;
pub mod run;
pub mod shape;
pub mod slots;
mod state_sync;
pub mod store;
pub mod survivors;
pub mod trader;
pub mod twins;
pub mod wallets;
pub mod watch;
pub mod world;

pub use options::Options;
pub use run::{Outcome, Verdict, simulate, sweep};
