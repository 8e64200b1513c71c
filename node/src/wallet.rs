//! The commands `smt-node wallet`, with which users manage keys and pay, and `smt-node receipt`,
//! which verifies receipts offline. Both are built on the library [`smt_wallet`].

pub mod choice;
pub mod cli;
pub mod commands;
mod input;

pub use cli::{ReceiptCommand, WalletCommand};
