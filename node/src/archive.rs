//! `smt-node archive`: the commands with which operators and auditors work on an
//! [archive](smt_archive).

mod audit;
mod common;
mod export;
mod fetch;
mod prune;
mod restart;
mod verify;

pub(crate) use audit::VerifyStatement;
pub(crate) use restart::{add_lost_payments, is_archive};

use clap::{Args, Subcommand};

/// Verify, copy, prune and export the history that a node keeps with `--archive`.
///
/// An archive is a directory of files that never change. These commands need no node, and trust
/// nothing but the genesis hash. They can run while a node is writing the archive.
#[derive(Debug, Args)]
pub struct ArchiveCommand {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    Verify(verify::Verify),
    Fetch(fetch::Fetch),
    Prune(prune::Prune),
    Export(export::Export),
    Receipt(audit::MakeReceipt),
    Statement(audit::MakeStatement),
}

impl ArchiveCommand {
    /// Runs the selected subcommand.
    ///
    /// # Errors
    /// Files that cannot be read or written, and data that is missing or fails a check.
    pub fn run(&self) -> anyhow::Result<()> {
        match &self.action {
            Action::Verify(verify) => verify.run(),
            Action::Fetch(fetch) => fetch.run(),
            Action::Prune(prune) => prune.run(),
            Action::Export(export) => export.run(),
            Action::Receipt(receipt) => receipt.run(),
            Action::Statement(statement) => statement.run(),
        }
    }
}
