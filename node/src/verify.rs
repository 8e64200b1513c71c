//! `smt-node verify`: verifies a receipt.

use crate::wallet::cli::VerifyReceipt;
use crate::wallet::commands;
use clap::Args;
use smt_base::output::finish;
use std::process::ExitCode;

/// Verify a receipt offline, and print what it proves.
///
/// A receipt from before a restart proves nothing, because the old keys may have leaked. The
/// command exchanges it at a node for one that the new genesis proves. Keep that with --out.
///
/// For a proof of a network's state, use `smt-node light verify`. For an account's statement, use
/// `smt-node archive verify-statement`.
///
/// Exit codes: 0 the receipt is valid; 1 it is not, with the reason; 2 wrong command line.
#[derive(Debug, Args)]
pub struct VerifyCommand {
    /// The receipt and its network.
    #[command(flatten)]
    pub flags: VerifyReceipt,
    /// Print one line of JSON instead of text
    #[arg(long)]
    json: bool,
}

impl VerifyCommand {
    /// Runs the command and prints its outcome.
    pub fn run(&self) -> ExitCode {
        finish(commands::verify(&self.flags), self.json).into()
    }
}
