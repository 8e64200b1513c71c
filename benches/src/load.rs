//! Load: payments that are due on a schedule, sent, read back and accounted for.
//!
//! | module | holds |
//! | --- | --- |
//! | [`options`] | the command line of `tps` |
//! | [`schedule`] | when payments are due |
//! | [`accounts`] | who pays whom, signatures made in advance, expected balances |
//! | [`funding`] | accounts that one key funds, and their refund |
//! | [`part`], [`parts`] | several generators of one run |
//! | [`calls`] | calls of an object beside the payments |
//! | [`ledger`], [`pending`] | every payment of the run and its outcome; no I/O |
//! | [`figures`] | figures of a step: latencies, seconds, the generator's delay |
//! | [`wire`], [`ids`] | calls as text, ids out of text |
//! | [`sockets`] | WebSockets to gateways and readers |
//! | [`engine`] | one step of load: the generator's thread |
//! | [`session`] | runs steps: signing, marks, progress |
//! | [`meter`] | processes and counters at the ends of a window |
//! | [`steps`] | the search for the highest rate within a bound on latency; figures of overloaded and long runs |
//! | [`checks`] | checks after the run |
//! | [`progress`] | the terminal while it runs |
//! | [`report`] | builds the [`Outcome`](crate::result::Outcome) |
//! | [`tps`] | the whole run |
//!
//! Two threads do the work: `generator` ([`engine`], plain blocking code) and `sockets` (a tokio
//! worker). Only the generator uses the ledger; the sockets send it what they read through a
//! channel.

pub mod accounts;
pub mod calls;
pub mod checks;
pub mod engine;
pub mod figures;
pub mod funding;
pub mod ids;
pub mod ledger;
pub mod meter;
pub mod options;
pub mod part;
pub mod parts;
pub mod pending;
pub mod progress;
pub mod report;
pub mod schedule;
pub mod session;
pub mod sockets;
pub mod steps;
pub mod tps;
pub mod wire;
