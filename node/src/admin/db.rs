//! `smt-node db`: maintenance of a stopped node's store.

use super::check::Check;
use super::prune::Prune;
use clap::{Args, Subcommand};
use std::process::ExitCode;

/// Check or prune the store of a stopped node.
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
}

impl DbCommand {
    /// Checks or prunes, and prints the result.
    ///
    /// # Errors
    /// The genesis file cannot be read, or a node is using the store.
    pub fn run(&self) -> anyhow::Result<ExitCode> {
        match &self.action {
            Action::Check(check) => check.run(),
            Action::Prune(prune) => prune.run(),
        }
    }
}
