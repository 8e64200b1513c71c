//! `smt-node init`: creates a node's network identity, or permits a replica's first start.
//!
//! A first start needs permission because an empty state directory could also mean that the store
//! was lost, and a replica that has forgotten its votes could contradict them. The permission is a
//! file in the state directory, which `smt-node run` deletes once it has created the store.

use anyhow::{Context as _, ensure};
use clap::Args;
use smt_base::output;
use smt_replica::first_start;
use smt_replica::peers::identity::{FILE, Identity};
use smt_store::Store;
use std::path::PathBuf;

/// Prepare a state directory for `smt-node run`: create a network identity, or permit a replica's
/// first start.
///
/// The identity is a random key in identity.key (mode 0600). `smt-node run` uses it instead of the
/// identity in the key file. The peer id is printed. Existing files are never overwritten.
#[derive(Debug, Args)]
pub struct InitCommand {
    /// The state directory to create
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
    /// Instead of creating an identity, declare that the replica's keys have never run, so that it
    /// may vote from a new store. Do this once, by hand. Never do it after a store was lost, or in
    /// a script that runs at each start: the replica would contradict its earlier votes, and money
    /// could be spent twice
    #[arg(long)]
    first_start: bool,
}

impl InitCommand {
    /// Creates the identity and prints its peer id, or permits the first start.
    ///
    /// # Errors
    /// The file cannot be created, a first start finds a store, or standard output is closed.
    pub fn run(&self) -> anyhow::Result<()> {
        if self.first_start {
            let dir = self.state.display();
            ensure!(
                !Store::exists(&self.state),
                "{dir} already has a store, so this is not a first start: continue with `smt-node \
                 run`"
            );
            first_start::permit(&self.state).with_context(|| format!("cannot write to {dir}"))?;
            output::print(&format!(
                "The next `smt-node run` with --state {dir} is this replica's first start."
            ))?;
            return Ok(());
        }
        let identity = Identity::create(&self.state)?;
        output::print(&format!(
            "peer {}\nkept in {}",
            identity.peer,
            self.state.join(FILE).display()
        ))?;
        Ok(())
    }
}
