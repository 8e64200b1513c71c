//! The parts of `smt-node object dev`, which runs a program while its author writes it.

pub mod owner;
pub mod page;
pub mod server;
pub mod watch;
