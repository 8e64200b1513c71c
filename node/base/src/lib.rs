//! What every part of the node needs from its machine: files, addresses, time, the log, settings and output.

pub mod clock;
pub mod config;
pub mod durable;
pub mod host;
pub mod logging;
pub mod output;
pub mod process;
pub mod resources;
pub mod text;
pub mod usage;
pub mod version;
