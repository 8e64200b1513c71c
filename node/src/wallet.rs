//! `smt-node wallet` and `smt-node receipt`: the command line of [`smt_wallet`].

pub mod choice;
pub mod cli;
pub mod commands;
mod input;

pub use cli::{ReceiptCommand, WalletCommand};
