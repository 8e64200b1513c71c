//! `smt-node wallet`, with which users manage keys and pay. It is built on the library
//! [`smt_wallet`].

pub mod choice;
pub mod cli;
pub mod commands;
mod input;

pub use cli::WalletCommand;
