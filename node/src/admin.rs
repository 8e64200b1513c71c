//! The operators' commands other than `smt-node run`.
//!
//! The guides for node operators are in `docs/operate`.

pub mod config;
mod db;
pub mod log_level;
pub mod seat;
pub mod status;

pub use config::ConfigCommand;
pub use db::DbCommand;
pub use log_level::LogLevelCommand;
pub use seat::SeatCommand;
pub use status::StatusCommand;
