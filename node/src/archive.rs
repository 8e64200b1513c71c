//! `smt-node archive`: the commands with which operators and auditors work on an
//! [archive](smt_archive).

mod audit;
mod flags;
mod prune;

use clap::{Args, Subcommand};
use flags::{Dates, Local, Pinned};
use smt_archive::web::Mirror;
use smt_daemon::archive::export::{self, Format, Table};
use smt_daemon::archive::{fetch, verify};
use std::path::PathBuf;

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
    Verify(Verify),
    Fetch(Fetch),
    Prune(prune::Prune),
    Export(Export),
    Receipt(audit::MakeReceipt),
    Statement(audit::MakeStatement),
    VerifyStatement(audit::VerifyStatement),
}

impl ArchiveCommand {
    /// Runs the selected subcommand.
    ///
    /// # Errors
    /// Files that cannot be read or written, and data that is missing or fails a check.
    pub fn run(self) -> anyhow::Result<()> {
        match self.action {
            Action::Verify(Verify { archive, set_aside }) => {
                verify::Verify { archive: archive.chosen(), set_aside }.run()
            }
            Action::Fetch(Fetch { mirror, dir, pinned, shard }) => {
                fetch::Fetch { mirror, dir, pinned: pinned.chosen(), shard }.run()
            }
            Action::Prune(prune) => prune.run(),
            Action::Export(Export { table, archive, dates, format, out }) => {
                let (archive, dates) = (archive.chosen(), dates.chosen());
                export::Export { table, archive, dates, format, out }.run()
            }
            Action::Receipt(receipt) => receipt.run(),
            Action::Statement(statement) => statement.run(),
            Action::VerifyStatement(verify) => verify.run(),
        }
    }
}

/// Verify every segment and checkpoint of an archive, and name those that are damaged, forged or
/// missing.
///
/// It verifies the committees' signatures, the chain of headers, every payment and operation, and
/// the payers' signatures. The exit code is 1 if anything is wrong. An interrupted run continues
/// when you repeat the command.
#[derive(Debug, Args)]
struct Verify {
    #[command(flatten)]
    archive: Local,
    /// Rename each damaged file to NAME.damaged, so that the node or `archive fetch` gets it again
    #[arg(long)]
    set_aside: bool,
}

/// Copy the files that an archive lacks from a published one.
///
/// Each file is verified before it is kept, so you need not trust the web server. Repeat the
/// command to continue an interrupted run, or to get the newest epochs. The exit code is 1 if a gap
/// remains.
#[derive(Debug, Args)]
struct Fetch {
    /// The published archive
    #[arg(value_name = "URL", value_parser = |url: &str| url.parse().map(Mirror::new))]
    mirror: Mirror,
    /// The directory to copy to. It is created if it does not exist
    dir: PathBuf,
    #[command(flatten)]
    pinned: Pinned,
    /// Only this shard (0.2.1, or root) [default: all that are published]
    #[arg(long, value_name = "SHARD")]
    shard: Option<String>,
}

/// Write a table of an archive as CSV or JSON Lines.
///
/// Every row is verified against its shard's signed headers before it is written, and the command
/// fails at a gap, if a shard is missing, or if the archive ends before --to. Use --shard for an
/// archive of one shard. With --out, an interrupted run continues when you repeat the command.
#[derive(Debug, Args)]
struct Export {
    /// The table
    table: Table,
    #[command(flatten)]
    archive: Local,
    #[command(flatten)]
    dates: Dates,
    /// The format
    #[arg(long, value_enum, default_value = "csv")]
    format: Format,
    /// The file to write. An existing file is not overwritten [default: standard output]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}
