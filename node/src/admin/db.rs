//! `smt-node db`: maintenance of a node's store.

use super::check::Check;
use super::prune::Prune;
use super::snapshot::{ExportCommand, ImportCommand};
use clap::{Args, Subcommand};
use std::process::ExitCode;

/// Check or prune a store, export a shard's state, or create a store from it.
#[derive(Debug, Args)]
pub struct DbCommand {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Check that a store is undamaged. Changes nothing.
    ///
    /// Exit code 0 if the store is sound. Otherwise the exit code is 1, and lines marked BAD show
    /// what is wrong and where. The check reads the whole store and takes some extra microseconds
    /// per account.
    Check(Check),
    /// Delete old epochs now and free their disk space.
    Prune(Prune),
    /// Write a snapshot to a file: from running replicas (--from) or from the store of a stopped
    /// node (--state).
    ///
    /// A snapshot holds the state at one cut: accounts, objects, credits on their way to other
    /// shards, history, and the changes of the shard's committee since genesis. Export and import
    /// verify all of it against a snapshot header that a quorum of the shard's committee has signed.
    Export(ExportCommand),
    /// Create a store from a snapshot, for `smt-node run`.
    ///
    /// A snapshot holds no keys, votes or locks. A replica therefore votes from an imported store
    /// only if its keys get their seat after the import, or if you ran `smt-node init --first-start`
    /// before the import.
    Import(ImportCommand),
}

impl DbCommand {
    /// Runs the subcommand, and prints the result.
    ///
    /// # Errors
    /// A file cannot be used, data fails a check, or a node is using the store.
    pub fn run(&self) -> anyhow::Result<ExitCode> {
        match &self.action {
            Action::Check(check) => check.run(),
            Action::Prune(prune) => prune.run(),
            Action::Export(export) => export.run().map(|()| ExitCode::SUCCESS),
            Action::Import(import) => import.run().map(|()| ExitCode::SUCCESS),
        }
    }
}
