//! The daemon: everything that touches sockets, disks, clocks and people.
//!
//! The floors, lowest first. A module uses those above its line in this table, never those below (`scripts/circles.py` keeps it so).
//!
//! | module | purpose |
//! | --- | --- |
//! | [`durable`], [`output`], [`host`], `process`, [`clock`], [`logging`] | writing files safely; exit codes and what commands print; machines by name; open files and signals; time; the log |
//! | [`keys`] | a replica's secrets |
//! | [`zk`] | the keys of recursive proofs: ceremonies, checks, exchange with snarkjs |
//! | [`rpc`] | JSON-RPC: method table, server, client, generated documents; it does not know the node behind it |
//! | [`config`] | settings in layers: defaults, file, environment, flags |
//! | [`genesis`] | what a network starts from: shape, genesis file, address book, key files |
//! | [`store`] | RocksDB behind one small interface |
//! | [`join`] | who is which replica, and how a node shows that |
//! | [`sync`] | a shard's whole state: shown to others, checked, kept in files |
//! | [`replica`] | one running replica: the core's thread and what carries its effects out |
//! | [`seat`] | requests for seats, the operator's approvals, and nodes that wait for a seat |
//! | [`metrics`] | the table of metrics, and their text |
//! | [`serve`] | who answers a client's request: the local replica or another shard's |
//! | [`member`] | store, replica, swarm and endpoint as one |
//! | [`prove`], [`light`], [`wallet`] | clients of a node: the prover, offline checks, payments |
//! | [`run`] | one replica of a network of processes |
//! | [`object`] | programs and shared objects on the command line |
//! | [`dev`] | a whole local network in one process |
//! | [`operate`] | commands of operators beside a node |

pub mod clock;
pub mod config;
pub mod dev;
pub mod durable;
pub mod genesis;
pub mod host;
pub mod join;
pub mod keys;
pub mod light;
pub mod logging;
pub mod member;
pub mod metrics;
pub mod object;
pub mod operate;
pub mod output;
mod process;
pub mod prove;
pub mod replica;
pub mod rpc;
pub mod run;
pub mod seat;
pub mod serve;
pub mod store;
pub mod sync;
pub mod wallet;
pub mod zk;
