//! `smt-node verify`: verifies a receipt or a statement, whichever the file holds.

use crate::archive::VerifyStatement;
use crate::wallet::cli::VerifyReceipt;
use crate::wallet::commands;
use clap::Args;
use smt_archive::statement::Statement;
use smt_base::output::{Exit, Failure, finish};
use smt_types::Digest;
use std::process::ExitCode;

/// Verify a receipt or a statement offline, and print what it proves.
///
/// A receipt from before a restart proves nothing, because the old keys may have leaked. The
/// command exchanges it at a node for one that the new genesis proves. Keep that with --out.
///
/// A statement is valid if every line is proven and none is left out. Give --account, --from and
/// --to, because a statement of another account or of a shorter period is valid too.
///
/// For a proof of a network's state, use `smt-node light verify`.
///
/// Exit codes: 0 the file is valid; 1 it is not, with the reason; 2 wrong command line.
#[derive(Debug, Args)]
pub struct VerifyCommand {
    /// The file and its network.
    #[command(flatten)]
    pub flags: VerifyReceipt,
    /// Print one line of JSON instead of text
    #[arg(long)]
    json: bool,
    #[command(flatten, next_help_heading = "Options for a statement")]
    statement: VerifyStatement,
}

impl VerifyCommand {
    /// Runs the command and prints its outcome.
    ///
    /// # Errors
    /// The file is an invalid statement.
    pub fn run(&self) -> anyhow::Result<ExitCode> {
        let VerifyReceipt { file, choice, .. } = &self.flags;
        // With any flag for statements, treat the file as a statement, so that a receipt cannot
        // pass for one.
        if !self.statement.is_given() && !Statement::is_in(file) {
            return Ok(finish(commands::verify(&self.flags), self.json).into());
        }
        match self.genesis_of_statement() {
            Ok(hash) => self.statement.run(file, hash, choice.wallet_dir.clone(), self.json)?,
            Err(failure) => return Ok(finish(Err(failure), self.json).into()),
        }
        Ok(ExitCode::SUCCESS)
    }

    /// Returns the trusted genesis hash. A statement contains its genesis, so the hash is enough.
    fn genesis_of_statement(&self) -> Result<Digest, Failure> {
        if self.flags.out.is_some() {
            return Err(Failure::text(Exit::Usage, "usage", "--out is only for a receipt"));
        }
        match (&self.flags.genesis, self.flags.genesis_hash) {
            (None, Some(hash)) => Ok(hash),
            _ => Ok(commands::trusted_network(&self.flags)?.hash()),
        }
    }
}
