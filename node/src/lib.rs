//! The commands of `smt-node`. A command parses its flags, calls a library and prints the result.
//! Most of the work is in [`smt_daemon`], [`smt_wallet`] and [`smt_workbench`]. `main.rs` lists the
//! commands.
//!
//! | module | commands |
//! | --- | --- |
//! | [`genesis`], [`init`] | create or restart a network, and prepare a node's state directory |
//! | [`run`], [`dev`] | run one replica; run a whole network in one process |
//! | [`join`], [`faucet`] | join a network through any endpoint; make the key of a test network's faucet |
//! | [`admin`] | what a node operator does beside a node: `status`, `seat`, `db`, `config`, `log-level` |
//! | [`archive`] | verify, copy, prune and export a shard's history; statements for auditors |
//! | [`verify`] | verify a receipt |
//! | [`wallet`], [`object`] | payments; programs and shared objects |
//! | [`network`], [`completions`] | names for networks; completions for shells |
//! | [`explorer`] | writes the explorer as static files |
//! | [`prove`], [`light`], [`zk`] | make proofs, verify them offline, and manage their keys |
//! | [`reference`](mod@reference) | generates the reference pages of the book |

// Print only through `smt_base::output`, which escapes terminal control characters.
#![deny(clippy::print_stdout, clippy::print_stderr)]

pub mod admin;
pub mod archive;
pub mod completions;
pub mod dev;
pub mod explorer;
pub mod faucet;
pub mod genesis;
pub mod help;
pub mod init;
pub mod join;
pub mod light;
pub mod network;
pub mod object;
pub mod prove;
pub mod reference;
pub mod run;
pub mod verify;
pub mod wallet;
pub mod zk;
