//! `smt-node log-level`: changes the log filter of a running node.

use clap::Args;
use smt_api::admin::Admin;
use smt_api::client::Client;
use smt_api::methods::SetLogLevel;
use smt_api::schema::LogFilter;
use smt_base::output;
use std::path::PathBuf;
use std::process::ExitCode;

/// Change the log filter of a running node until it stops.
#[derive(Debug, Args)]
pub struct LogLevelCommand {
    /// The new filter, as for --log: `info` or `smt_node=debug,info`
    #[arg(value_name = "FILTER")]
    filter: String,
    /// The node's state directory. The token in its admin.toml authorises the change
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
}

impl LogLevelCommand {
    /// Sends the filter to the node.
    ///
    /// # Errors
    /// The node does not answer, or refuses.
    pub fn run(&self) -> anyhow::Result<ExitCode> {
        let admin = Admin::read(&self.state)?;
        let client = Client::new(admin.rpc.parse()?).with_token(&admin.token);
        let set = client.call::<SetLogLevel>(&LogFilter { filter: self.filter.clone() })?;
        output::print(&format!("{} (it was {})", self.filter, output::one_line(&set.before)))?;
        Ok(ExitCode::SUCCESS)
    }
}
