//! Creates, locks and deletes the directory in which `smt-node dev` keeps a network's genesis and
//! the stores of its replicas.
//!
//! The directory records the network's [`Shape`], so that a later start can check that its flags
//! describe the same network.

use smt_base::version::{Format, FormatError, optional};
use smt_genesis::shape::Shape;
use smt_store::{LOCK_FILE, LockFile, StoreError};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The file with the network's shape. It also marks the directory as ours.
const SHAPE_FILE: &str = "dev-network.json";
/// The name that the shape file has while the network is being deleted.
const DELETED_FILE: &str = "dev-network.deleted.json";

const FORMAT: Format = Format::new("shape of a network", 1);

const GENESIS_DIR: &str = "genesis";

const TEMPORARY: &str = "smt-dev-";

/// Why a state directory cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StateError {
    /// Another process is using the directory.
    #[error("{dir} is in use by {holder}", dir = dir.display())]
    InUse {
        /// The directory.
        dir: PathBuf,
        /// A description of the process that holds the lock.
        holder: String,
    },
    /// The directory cannot be locked.
    #[error("cannot lock {dir}", dir = dir.display())]
    Lock {
        /// The directory.
        dir: PathBuf,
        /// The cause.
        #[source]
        source: StoreError,
    },
    /// The directory holds a network with a different shape.
    #[error(
        "{dir} has a network of {kept}, but the flags ask for {asked}. Use another --state, or \
         --fresh to replace it",
        dir = dir.display()
    )]
    OtherShape {
        /// The directory.
        dir: PathBuf,
        /// The existing shape.
        kept: Shape,
        /// The requested shape.
        asked: Shape,
    },
    /// The directory holds files that do not belong to a development network.
    #[error(
        "{dir} has other files and no development network; use an empty directory",
        dir = dir.display()
    )]
    Foreign {
        /// The directory.
        dir: PathBuf,
    },
    /// The shape file cannot be read or written.
    #[error(transparent)]
    Shape(#[from] FormatError),
    /// A file operation failed.
    #[error("{operation} {path}", path = path.display())]
    Io {
        /// What failed.
        operation: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        #[source]
        source: io::Error,
    },
}

/// A locked state directory. Dropping a temporary one deletes it.
#[derive(Debug)]
pub struct StateDir {
    dir: PathBuf,
    shape: Shape,
    temporary: bool,
    resumed: bool,
    /// Held while the network runs, so that no other process uses or deletes the directory.
    _lock: LockFile,
}

impl StateDir {
    /// Creates and locks `dir` for a network of `shape`, or checks that the existing network has
    /// this shape.
    ///
    /// With `fresh`, an existing network is deleted first. With `any_epoch`, an existing network
    /// may have a different epoch length. Without `dir`, this creates a temporary directory, and
    /// deletes the temporary directories that killed networks have left behind.
    ///
    /// # Errors
    /// [`StateError`]. Nothing has changed then, unless a file operation failed.
    pub fn prepare(
        dir: Option<&Path>,
        shape: &Shape,
        any_epoch: bool,
        fresh: bool,
    ) -> Result<StateDir, StateError> {
        let shape = *shape;
        let Some(dir) = dir else {
            remove_abandoned(&std::env::temp_dir());
            let dir = new_temporary()?;
            let lock = lock(&dir)?;
            let state = StateDir { dir, shape, temporary: true, resumed: false, _lock: lock };
            write_shape(&state.dir, &shape)?;
            return Ok(state);
        };
        if is_foreign(dir) {
            return Err(StateError::Foreign { dir: dir.to_owned() });
        }
        let lock = lock(dir)?;
        let dir = dir.to_owned();
        if let Some(kept) = optional(FORMAT.json::<Shape>(&dir.join(SHAPE_FILE)))? {
            if !fresh {
                // Ignore the nonce in the comparison, because it is random and no flag sets it.
                let epoch_ms = if any_epoch { kept.epoch_ms } else { shape.epoch_ms };
                if kept != (Shape { nonce: kept.nonce, epoch_ms, ..shape }) {
                    return Err(StateError::OtherShape { dir, kept, asked: shape });
                }
                return Ok(StateDir {
                    dir,
                    shape: kept,
                    temporary: false,
                    resumed: true,
                    _lock: lock,
                });
            }
            let (from, to) = (dir.join(SHAPE_FILE), dir.join(DELETED_FILE));
            fs::rename(&from, to).map_err(|source| StateError::Io {
                operation: "renaming",
                path: from,
                source,
            })?;
        }
        // Delete the old network. This also finishes a deletion that was interrupted.
        if let Some(deleted) = optional(FORMAT.json(&dir.join(DELETED_FILE)))? {
            for name in replica_dirs(&deleted).into_iter().chain([GENESIS_DIR.to_owned()]) {
                remove(&dir.join(name))?;
            }
            let file = dir.join(DELETED_FILE);
            fs::remove_file(&file).map_err(|source| StateError::Io {
                operation: "deleting",
                path: file,
                source,
            })?;
        }
        write_shape(&dir, &shape)?;
        Ok(StateDir { dir, shape, temporary: false, resumed: false, _lock: lock })
    }

    /// The shape of the network.
    #[must_use]
    pub fn shape(&self) -> &Shape {
        &self.shape
    }

    /// The directory.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.dir
    }

    /// Whether the directory already held a network when it was opened.
    #[must_use]
    pub fn is_resumed(&self) -> bool {
        self.resumed
    }

    /// Returns the directory with the genesis file. If the network is a copy of another network,
    /// the shards' initial states are there too.
    #[must_use]
    pub fn genesis_dir(&self) -> PathBuf {
        self.dir.join(GENESIS_DIR)
    }

    /// The store directory of a replica.
    #[must_use]
    pub fn replica(&self, node: smt_types::message::NodeId) -> PathBuf {
        self.dir.join(replica_dir(node))
    }
}

impl Drop for StateDir {
    fn drop(&mut self) {
        if self.temporary
            && let Err(error) = fs::remove_dir_all(&self.dir)
        {
            tracing::warn!(
                dir = %self.dir.display(),
                %error,
                "cannot delete the temporary state; the next start deletes it"
            );
        }
    }
}

/// Deletes the temporary directories in `parent` that killed networks have left behind. Such a
/// directory has our name prefix and a shape file, but no process holds its lock.
fn remove_abandoned(parent: &Path) {
    let Ok(entries) = fs::read_dir(parent) else { return };
    for entry in entries.filter_map(Result::ok) {
        let (name, dir) = (entry.file_name(), entry.path());
        let is_ours = name.to_string_lossy().starts_with(TEMPORARY)
            && entry.file_type().is_ok_and(|kind| kind.is_dir());
        // A starting network locks its directory before it writes the shape file, so a directory
        // without that file may be about to be used.
        if !is_ours || !dir.join(SHAPE_FILE).is_file() {
            continue;
        }
        if let Ok(_lock) = LockFile::acquire(&dir)
            && let Err(error) = fs::remove_dir_all(&dir)
        {
            tracing::debug!(
                dir = %dir.display(),
                %error,
                "cannot delete the state of a killed network"
            );
        }
    }
}

fn replica_dir(node: smt_types::message::NodeId) -> String {
    format!("shard-{}-replica-{}", node.shard, node.replica)
}

fn replica_dirs(shape: &Shape) -> Vec<String> {
    shape.nodes().into_iter().map(replica_dir).collect()
}

fn remove(path: &Path) -> Result<(), StateError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(StateError::Io { operation: "deleting", path: path.to_owned(), source: error })
        }
        _ => Ok(()),
    }
}

/// Creates a temporary directory that only this user can access.
fn new_temporary() -> Result<PathBuf, StateError> {
    let made = tempfile::Builder::new()
        .prefix(TEMPORARY)
        .permissions(fs::Permissions::from_mode(0o700))
        .tempdir();
    made.map(tempfile::TempDir::keep).map_err(|source| StateError::Io {
        operation: "creating a directory in",
        path: std::env::temp_dir(),
        source,
    })
}

fn lock(dir: &Path) -> Result<LockFile, StateError> {
    LockFile::acquire(dir).map_err(|error| match error {
        StoreError::Locked { dir, pid } => {
            let holder =
                pid.map_or_else(|| "another process".to_owned(), |pid| format!("process {pid}"));
            StateError::InUse { dir, holder }
        }
        source => StateError::Lock { dir: dir.to_owned(), source },
    })
}

/// Returns whether the directory holds other files and no development network. A lock file and
/// temporary files do not count, because an interrupted start leaves them behind.
fn is_foreign(dir: &Path) -> bool {
    let Ok(entries) = fs::read_dir(dir) else { return false };
    let names: Vec<_> = entries.filter_map(Result::ok).map(|entry| entry.file_name()).collect();
    let ours = |name: &str| name == LOCK_FILE || name.starts_with(smt_base::durable::TEMPORARY);
    let shape = names.iter().any(|name| name == SHAPE_FILE || name == DELETED_FILE);
    !shape && !names.iter().all(|name| name.to_str().is_some_and(ours))
}

/// Writes the shape file atomically, which marks `dir` as holding a development network.
fn write_shape(dir: &Path, shape: &Shape) -> Result<(), FormatError> {
    FORMAT.replace(&dir.join(SHAPE_FILE), &serde_json::to_vec_pretty(shape).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_that_nobody_holds_are_removed_and_others_stay() {
        let parent = tempfile::tempdir().unwrap();
        let shape = Shape::new(1, 3, 1, 1000);
        let make = |name: &str| {
            let dir = parent.path().join(name);
            fs::create_dir(&dir).unwrap();
            dir
        };
        let [dead, held, young, foreign] =
            ["smt-dev-dead", "smt-dev-held", "smt-dev-young", "other"].map(make);
        for dir in [&dead, &held, &foreign] {
            write_shape(dir, &shape).unwrap();
        }
        let lock = lock(&held).unwrap();
        remove_abandoned(parent.path());
        assert_eq!(
            [&dead, &held, &young, &foreign].map(|dir| dir.exists()),
            [false, true, true, true]
        );
        drop(lock);
        remove_abandoned(parent.path());
        assert!(!held.exists());
    }
}
