//! The error type of a replica's store, and the conversions from RocksDB's errors, which separate
//! damaged data from other failures.

use std::io;
use std::path::{Path, PathBuf};

use rocksdb::ErrorKind;

/// Why a store could not be opened, read or written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// Another process, or another handle in this process, uses the directory.
    #[error("store {} is in use by {}", dir.display(), holder(*pid))]
    Locked {
        /// The store's directory.
        dir: PathBuf,
        /// The id of the process that holds the lock, if the lock file has it.
        pid: Option<u32>,
    },
    /// The store has a format version that this release cannot read.
    #[error(transparent)]
    Version(#[from] smt_base::version::Unsupported),
    /// The store belongs to another replica or network.
    #[error("store {} belongs to {found}, not to {expected}", dir.display())]
    Identity {
        /// The store's directory.
        dir: PathBuf,
        /// The store's identity, hexadecimal.
        found: String,
        /// The expected identity, hexadecimal.
        expected: String,
    },
    /// There is no store.
    #[error("there is no store in {}", dir.display())]
    Missing {
        /// The directory.
        dir: PathBuf,
    },
    /// The identity is too long.
    #[error("the store's identity has {got} bytes; at most {max} are allowed")]
    IdentityTooLong {
        /// The identity's length in bytes.
        got: usize,
        /// The limit.
        max: usize,
    },
    /// Stored data is damaged.
    #[error("store {} is damaged: {operation}: {detail}", dir.display())]
    Corrupt {
        /// The store's directory.
        dir: PathBuf,
        /// What failed.
        operation: String,
        /// The file, and what is wrong.
        detail: String,
    },
    /// A commit from before the first release has written the store.
    #[error(
        "store {0} is from a version before release 0.1.0, whose signed bytes differ. It is \
         unchanged. To keep its money and objects, export it with the program that has written it, \
         and pass the exports to `smt-node genesis build --from`, as the changelog describes"
    )]
    Unreleased(PathBuf),
    /// A row could not be read or decoded. The store accepts no further writes.
    #[error("store {} accepts no writes, because {cause}", dir.display())]
    Unreadable {
        /// The store's directory.
        dir: PathBuf,
        /// The first failure, which names the column.
        cause: String,
    },
    /// A file operation failed.
    #[error("cannot {operation} {}", path.display())]
    Io {
        /// What failed.
        operation: &'static str,
        /// The file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// A RocksDB operation other than a commit has failed.
    #[error("store {}: cannot {operation}", dir.display())]
    Database {
        /// The store's directory.
        dir: PathBuf,
        /// What failed.
        operation: String,
        /// The cause.
        source: rocksdb::Error,
    },
    /// A commit has failed. The store accepts no further writes.
    #[error(
        "store {}: {operation} failed; it accepts no writes until it is reopened",
        dir.display()
    )]
    Write {
        /// The store's directory.
        dir: PathBuf,
        /// The operation that failed, such as "write and sync".
        operation: &'static str,
        /// The cause.
        source: rocksdb::Error,
    },
    /// An earlier commit has failed.
    #[error(
        "store {} accepts no writes until it is reopened, because an earlier one failed: {cause}",
        dir.display()
    )]
    Failed {
        /// The store's directory.
        dir: PathBuf,
        /// The first failure.
        cause: String,
    },
    /// A write set is too large.
    #[error("the write set has {got} bytes; at most {max} are allowed")]
    TooLarge {
        /// The write set's size in bytes.
        got: usize,
        /// The limit.
        max: usize,
    },
}

impl StoreError {
    pub(super) fn database(
        dir: &Path,
        operation: impl Into<String>,
        source: rocksdb::Error,
    ) -> Self {
        let (dir, operation) = (dir.to_path_buf(), operation.into());
        if source.kind() == ErrorKind::Corruption {
            let detail = source.into_string();
            StoreError::Corrupt { dir, operation, detail }
        } else {
            StoreError::Database { dir, operation, source }
        }
    }

    /// Wraps an error that occurred while opening or reading an existing store. Missing files and
    /// unreadable options count as corruption too.
    pub(super) fn reading(
        dir: &Path,
        operation: impl Into<String>,
        source: rocksdb::Error,
    ) -> Self {
        let damaged = match source.kind() {
            ErrorKind::InvalidArgument | ErrorKind::NotFound => true,
            ErrorKind::IOError => source.as_ref().contains("No such file"),
            _ => false,
        };
        if damaged {
            StoreError::Corrupt {
                dir: dir.to_path_buf(),
                operation: operation.into(),
                detail: source.into_string(),
            }
        } else {
            Self::database(dir, operation, source)
        }
    }

    pub(super) fn io(operation: &'static str, path: &Path, source: io::Error) -> Self {
        StoreError::Io { operation, path: path.to_path_buf(), source }
    }
}

fn holder(pid: Option<u32>) -> String {
    match pid {
        Some(pid) => format!("process {pid}"),
        None => "another process".to_owned(),
    }
}
