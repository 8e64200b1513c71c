//! Declares the subcommands of `smt-node zk`, which manage proving and verifying keys, and
//! dispatches to them.

use super::exchange::{Export, Import};
use super::setup::Setup;
use clap::{Args, Subcommand};
use smt_base::output::finish;
use std::process::ExitCode;

/// Make, import and export the keys that proofs are made with.
///
/// Exit codes: 0 done; 1 refused or failed, with the reason; 2 wrong command line.
#[derive(Debug, Args)]
pub struct ZkCommand {
    /// Print one line of JSON instead of text
    #[arg(long, global = true)]
    json: bool,
    /// What to do.
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    Setup(Setup),
    Import(Import),
    Export(Export),
}

impl ZkCommand {
    /// Runs the command and prints its outcome.
    pub fn run(self) -> ExitCode {
        let outcome = match &self.action {
            Action::Setup(flags) => flags.run(),
            Action::Import(flags) => flags.run(),
            Action::Export(flags) => flags.run(),
        };
        finish(outcome, self.json).into()
    }
}
