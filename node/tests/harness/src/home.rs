//! A network's directory: `net/` from `smt-node genesis`, and `state/` with a directory for each
//! node.

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A network's files, and the program that runs it.
#[derive(Debug)]
pub struct Home<D = PathBuf> {
    /// The `smt-node` program.
    pub program: PathBuf,
    /// The directory: a path, or a temporary directory.
    pub dir: D,
}

/// A node's name in paths: `0-1` for replica `0/1`.
pub fn name(node: impl Display) -> String {
    node.to_string().replace('/', "-")
}

impl<D: AsRef<Path>> Home<D> {
    /// A path in the directory.
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.as_ref().join(name)
    }

    /// A replica's key file.
    pub fn keys(&self, node: impl Display) -> PathBuf {
        self.path(&format!("net/keys/{}.key", name(node)))
    }

    /// A node's state directory.
    pub fn state(&self, node: impl Display) -> PathBuf {
        self.path("state").join(name(node))
    }

    /// `smt-node` with the words of `line`.
    pub fn command(&self, line: &str) -> Command {
        let mut command = Command::new(&self.program);
        command.args(line.split_whitespace());
        command
    }

    /// `smt-node genesis` with the words of `flags`.
    pub fn genesis(&self, flags: &str) -> Command {
        let mut command = self.command(&format!("genesis {flags}"));
        command.arg("--out").arg(self.path("net"));
        command
    }

    /// The command that permits the first start of the replica `node`.
    pub fn first_start(&self, node: impl Display) -> Command {
        let mut command = self.command("init --first-start --state");
        command.arg(self.state(node));
        command
    }

    /// `smt-node run` with the genesis, the state of `node` and the words of `flags`, but without
    /// keys.
    pub fn node(&self, node: impl Display, flags: &str) -> Command {
        let mut command = self.command(&format!("run {flags}"));
        command
            .arg("--genesis")
            .arg(self.path("net/genesis.bin"))
            .arg("--state")
            .arg(self.state(node));
        command
    }

    /// The same with the keys of `node`.
    pub fn replica(&self, node: impl Display, flags: &str) -> Command {
        let mut command = self.node(&node, flags);
        command.arg("--keys").arg(self.keys(node));
        command
    }

    /// A replica that takes its addresses and those of its peers from the address book.
    pub fn listed(&self, node: impl Display) -> Command {
        let mut command = self.replica(node, "");
        command.arg("--address-book").arg(self.path("net/network.toml"));
        command
    }
}
