//! The operators' commands other than `smt-node run`.
//!
//! The guides for node operators are in `docs/operate`.

pub mod check;
pub mod config;
mod db;
pub mod log_level;
mod prune;
pub mod seat;
mod snapshot;
pub mod status;
pub(crate) mod table;

pub use config::ConfigCommand;
pub use db::DbCommand;
pub use log_level::LogLevelCommand;
pub use seat::SeatCommand;
pub use status::StatusCommand;
