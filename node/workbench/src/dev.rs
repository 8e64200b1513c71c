//! The parts of `smt-node object dev`, which runs a program while its author writes it. The
//! *workbench* is the built-in page for inspecting and calling the object.

pub mod owner;
pub mod page;
pub mod remembered;
pub mod server;
pub mod watch;
