//! The flags that the `smt-node archive` commands share.

use clap::Args;
use smt_daemon::archive::folders::{self, Moment, moment};
use smt_types::Digest;
use std::path::PathBuf;

/// The genesis hash, which is the only thing that the archive commands trust.
#[derive(Debug, Args)]
pub(super) struct Pinned {
    /// The hash of the network's genesis, from a source that you trust
    #[arg(long, value_name = "HASH", env = "SMT_GENESIS_HASH", value_parser = digest)]
    pub(super) genesis_hash: Digest,
}

pub(super) fn digest(text: &str) -> Result<Digest, &'static str> {
    Digest::from_hex(smt_base::text::without_0x(text)).ok_or("expected 64 hex digits")
}

/// An archive on this machine, or one of its shards.
#[derive(Debug, Args)]
pub(super) struct Local {
    /// The archive's directory
    pub(super) dir: PathBuf,
    #[command(flatten)]
    pub(super) pinned: Pinned,
    /// Only this shard (0.2.1, or root) [default: all that the archive has]
    #[arg(long, value_name = "SHARD")]
    shard: Option<String>,
}

/// A range of dates.
#[derive(Debug, Args)]
pub(super) struct Dates {
    /// The first day, such as 2026-03-01, or a time such as 2026-03-01T12:00:00+02:00. Days are in
    /// UTC [default: the archive's beginning]
    #[arg(long, value_name = "DATE", value_parser = moment)]
    from: Option<Moment>,
    /// The last day, which is included, or the time at which to end [default: the archive's end]
    #[arg(long, value_name = "DATE", value_parser = moment)]
    to: Option<Moment>,
}

impl Pinned {
    pub(super) fn chosen(&self) -> folders::Pinned {
        folders::Pinned { genesis_hash: self.genesis_hash }
    }
}

impl Local {
    pub(super) fn chosen(&self) -> folders::Local {
        folders::Local {
            dir: self.dir.clone(),
            pinned: self.pinned.chosen(),
            shard: self.shard.clone(),
        }
    }
}

impl Dates {
    pub(super) fn chosen(&self) -> folders::Dates {
        folders::Dates { from: self.from, to: self.to }
    }
}
