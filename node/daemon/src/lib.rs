//! Starts and runs nodes, and maintains their files. It puts together the crates in the folders
//! beside this one, and `smt-node` adds the command line.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`run`] | the settings, the start and the supervision of one replica or follower |
//! | [`join`] | completes those settings from an endpoint and a genesis hash |
//! | [`dev`] | a whole network in one process |
//! | [`prove`] | the prover's process |
//! | [`seat`] | approves changes of a shard at a running replica |
//! | [`store`] | checks, prunes, exports and creates stores |
//! | [`archive`] | verifies, copies and exports archives |
//! | [`installation`] | finds the program and its circuits |

// Print only through `smt_base::output`, which escapes terminal control characters.
#![deny(clippy::print_stdout, clippy::print_stderr)]

pub mod archive;
pub mod dev;
pub mod installation;
pub mod join;
pub mod prove;
pub mod run;
pub mod seat;
pub mod store;
