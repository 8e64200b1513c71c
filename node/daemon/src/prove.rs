//! Makes recursive proofs of a running network's state.
//!
//! [`smt_proofs::Worker`] decides what to prove. It continues from the proofs that nodes already
//! have, so a prover can be killed at any time, moved, or run twice. Payments take precedence over
//! proofs, so the prover is a separate process that has the lowest priority and leaves one core
//! free.

pub mod child;
pub mod session;
pub mod source;
