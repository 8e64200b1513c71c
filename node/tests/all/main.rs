//! Tests of the node from outside. They form one program, because each further one would have to
//! link the node, RocksDB and libp2p again.
//!
//! | a test that is | belongs to |
//! | --- | --- |
//! | not ignored | the gate |
//! | ignored, and named `timed_…` | the suite `release`, which alone asserts upper bounds on time |
//! | ignored, and named `large_network_…` | the suite `release` too, because 27 unoptimised replicas overload two cores |
//! | in `leaks.rs` | the suite `release` too, because it needs a million payments |
//! | ignored, and named `real_prover_…` | the suite `circuits`, because it needs a compiled circuit |
//! | ignored, and named `child_process_…` | another test, which starts it |
//! | ignored otherwise | the suite `networks` |
//!
//! A test that starts more than a handful of replicas also needs its weight in
//! `.config/nextest.toml`.
//!
//! `cargo nextest run -p smt-node --run-ignored all network_sync` runs the tests of one file.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    unreachable_pub,
    missing_docs,
    reason = "tests"
)]

mod support;
#[allow(dead_code, reason = "the tests of smt-zk use the rest")]
#[path = "../../../zk/tests/all/trapdoor.rs"]
mod trapdoor;

mod bad_input;
mod crash_power_loss;
mod crash_restart;
mod deploy;
mod endpoint_fuzzer;
mod explorer_files;
mod first_start;
mod founding;
mod front_door;
mod hostile;
mod installation;
mod join_command;
mod leaks;
mod light_client;
mod network_activity;
mod network_assets;
mod network_bank;
mod network_bulk;
mod network_clocks;
mod network_end;
mod network_faults;
mod network_forwarding;
mod network_gas;
mod network_guests;
mod network_hierarchy;
mod network_histories;
mod network_join;
mod network_large;
mod network_liar;
mod network_login;
mod network_money;
mod network_objects;
mod network_payments;
mod network_privacy;
mod network_processes;
mod network_programs;
mod network_proofs;
mod network_requests;
mod network_seats;
mod network_storage;
mod network_sync;
mod network_watches;
mod object_cli;
mod object_messages;
mod objects_build;
mod objects_guide;
mod operate;
mod pruning;
mod reference;
mod rpc_server;
mod settings;
mod store_errors;
#[cfg(target_os = "linux")]
mod store_index;
#[cfg(target_os = "linux")]
mod store_migration;
#[cfg(target_os = "linux")]
mod store_power_loss;
mod store_space;
mod store_unreadable;
mod stored_formats;
mod testnet_guide;
mod two_networks;
mod upgrade;
mod verifying_keys;
#[path = "../version0/tests.rs"]
mod version0;
mod wallet_cli;
mod wallet_dev;
mod wallet_failover;
mod wallet_names;
mod wallet_network;
mod wallet_pins;
mod wallet_private;
