//! Verifies, copies and exports a whole [archive](smt_archive), with all its shards and the
//! networks from before its restarts.

pub mod export;
pub mod fetch;
pub mod folders;
pub mod restart;
pub mod verify;
