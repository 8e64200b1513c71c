//! `smt-node init`.

use clap::Args;
use smt_base::output;
use smt_replica::peers::identity::{FILE, Identity};
use std::path::PathBuf;

/// Create a state directory with a network identity for `smt-node run`.
///
/// The identity is a random key in identity.key (mode 0600). `smt-node run` uses it instead of the identity in the key
/// file. The peer id is printed. Existing files are never overwritten.
#[derive(Debug, Args)]
pub struct InitCommand {
    /// The state directory to create
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
}

impl InitCommand {
    /// Creates the identity and prints its peer id.
    ///
    /// # Errors
    /// The identity cannot be created, or standard output is closed.
    pub fn run(&self) -> anyhow::Result<()> {
        let identity = Identity::create(&self.state)?;
        output::print(&format!("peer {}\nkept in {}", identity.peer, self.state.join(FILE).display()))?;
        Ok(())
    }
}
