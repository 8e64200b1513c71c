//! `smt-node prove`: makes recursive proofs of a running network's state.
//!
//! | module | does |
//! | --- | --- |
//! | [`source`] | gets genesis, headers and the newest proof from a node; submits the next |
//! | [`cli`] | the command's loop |
//! | [`child`] | keeps a prover running beside a node |
//!
//! The prover is stateless. It continues from the newest proof and the headers of that cut, which every node has, so it
//! can be killed at any time, moved, or run twice. It always takes the newest cut, so no queue builds up. It is a
//! process of its own with the lowest priority and leaves one core free: payments come first.

pub mod child;
pub mod cli;
pub mod source;

pub use cli::ProveCommand;
