//! The commands `smt-node wallet`, with which users manage keys and pay, and `smt-node receipt`,
//! which verifies receipts offline. Both are built on the library [`smt_wallet`].
//!
//! `cli` declares the flags, `choice` selects the wallet and the network, and `commands` does the
//! work.

pub mod choice;
pub mod cli;
pub mod commands;
mod input;

pub use cli::{ReceiptCommand, WalletCommand};
