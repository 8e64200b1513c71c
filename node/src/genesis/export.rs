//! The command line of `smt-node genesis export`.

use clap::Args;
use smt_daemon::store::export::{export, old_network};
use smt_restart::RECENT_CREDIT_BYTES;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(super) struct ExportCommand {
    /// The state directory of a stopped replica or follower. You can list several. A replica then
    /// refuses to start, until you delete the file `exported` there
    #[arg(long, value_name = "DIR", required = true, num_args = 1..)]
    state: Vec<PathBuf>,
    /// The genesis file of the network that has stopped
    #[arg(long, value_name = "FILE")]
    genesis: PathBuf,
    /// Directory for the exports. Each is named SHARD-SEAT-HASH.export
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Also add the stores' history to the archive in this directory, for the new nodes to serve
    #[arg(long, value_name = "DIR")]
    archive: Option<PathBuf>,
    /// Export all credits between shards that the store has, and not only those of about the last
    /// 100,000 payments. Use it if the surviving store of another shard is far behind
    #[arg(long)]
    all_credits: bool,
}

impl ExportCommand {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let old = old_network(&self.genesis)?;
        let credit_bytes = if self.all_credits { usize::MAX } else { RECENT_CREDIT_BYTES };
        for state in &self.state {
            export(state, &old, credit_bytes, &self.out, self.archive.as_deref())?;
        }
        Ok(())
    }
}
