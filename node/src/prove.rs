//! `smt-node prove`: makes recursive proofs of a running network's state.
//!
//! | module | does |
//! | --- | --- |
//! | [`source`] | gets genesis, headers and proofs from a node; submits proofs |
//! | [`cli`] | the command's loop |
//! | [`child`] | keeps a prover running beside a node |
//!
//! [`smt_proofs::Worker`] decides what to prove. It continues from the proofs that nodes have, so a
//! prover can be killed at any time, moved, or run twice. It is a process of its own with the
//! lowest priority and leaves one core free: payments come first.

pub mod child;
pub mod cli;
pub mod source;

pub use cli::ProveCommand;
