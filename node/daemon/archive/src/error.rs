//! The errors of reading, writing and downloading a shard's archive.

use crate::span::Span;
use smt_types::header::HeaderError;
use smt_types::seat::SeatError;
use std::io;
use std::path::{Path, PathBuf};

/// What is wrong with the content of a file, or of a peer's answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Flaw {
    /// The bytes are not in the expected format.
    #[error("{0}")]
    Malformed(&'static str),
    /// The file's first line names a format version that this release does not know.
    #[error("it has format version {0}, but this release reads version 1: install a newer release")]
    Newer(u32),
    /// The data is of [version 0](crate::version0).
    #[error("it {}", smt_genesis::restart::version0::REFUSAL)]
    Unreleased,
    /// The segment holds different epochs than its file name states or than were requested.
    #[error("it holds {0}")]
    OtherSpan(Span),
    /// The hand-overs do not form a valid chain from the genesis committee.
    #[error("a hand-over is invalid: {0}")]
    HandOver(SeatError),
    /// The segment's last header lacks valid signatures from a quorum.
    #[error("the last header is not certified: {0}")]
    Certificate(HeaderError),
    /// The header is signed by a committee that was not in office in its epoch.
    #[error("the header of epoch {0} is signed by a committee that did not serve then")]
    OtherCommittee(u64),
    /// Only a committee that has since been replaced vouches for the segment, and that committee's
    /// keys may have leaked.
    #[error("its committee has closed, and no header here continues its epoch {0}")]
    Unanchored(u64),
    /// The header of this epoch does not link to its predecessor, or does not commit to the data
    /// that accompanies it.
    #[error("the header of epoch {0} does not fit the chain of headers")]
    Chain(u64),
    /// The header of this epoch is certified, but is not the one that the node has.
    #[error(
        "its epoch {0} differs from this node's. Is it left over from an earlier network with the \
         same genesis?"
    )]
    OtherChain(u64),
    /// A restart has continued the shard from an earlier state than this epoch's.
    #[error("a restart of the network has lost its epoch {0}")]
    Lost(u64),
    /// The segment holds an old network's [last epoch](smt_types::genesis::LastHeader), for which
    /// only a later genesis vouches.
    #[error("a restart has written it, so give the genesis hash of the network after the restart")]
    Restarted,
    /// The body of this epoch is not the one that its header commits to.
    #[error("the payments or operations of epoch {0} are not those that the shard has certified")]
    Body(u64),
    /// A payment of this epoch has an invalid signature.
    #[error("a payment of epoch {0} is not signed by its payer")]
    Payer(u64),
    /// The accounts at this epoch are not those that its header commits to.
    #[error("the accounts at epoch {0} are not those that the shard has certified")]
    Accounts(u64),
    /// An account statement does not prove the payments that it lists, or leaves a payment out.
    #[error("{0}")]
    Statement(&'static str),
}

/// Wraps a flaw in an I/O error, so that a function that returns `io::Result` can report invalid
/// content too. [`ArchiveError::file`] and [`ArchiveError::fetch`] unwrap it again.
impl From<Flaw> for io::Error {
    fn from(flaw: Flaw) -> io::Error {
        io::Error::new(io::ErrorKind::InvalidData, flaw)
    }
}

/// Why an operation on an archive has failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ArchiveError {
    /// A file or folder cannot be read or written.
    #[error("cannot use {}", path.display())]
    File {
        /// The path of the file or folder.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// A download from a web server or a peer has failed.
    #[error("cannot fetch {origin}")]
    Fetch {
        /// The URL or the peer.
        origin: String,
        /// The cause.
        source: io::Error,
    },
    /// Data does not verify.
    #[error(
        "{origin} {}: {flaw}",
        if matches!(flaw, Flaw::Newer(_) | Flaw::Unreleased | Flaw::Lost(_) | Flaw::Restarted) { "cannot be read" } else { "is damaged or forged" }
    )]
    Invalid {
        /// The file, the URL or the peer.
        origin: String,
        /// What is wrong with the data.
        flaw: Flaw,
    },
    /// No file contains these epochs.
    #[error("the archive lacks {0}")]
    Missing(Span),
    /// The caller has cancelled the work.
    #[error("the work was interrupted")]
    Interrupted,
}

impl ArchiveError {
    /// Returns a function that converts a file system error, or a wrapped [`Flaw`], into an error
    /// that names `path`.
    pub fn file(path: &Path) -> impl Fn(io::Error) -> ArchiveError {
        |error| match error.downcast() {
            Ok(flaw) => ArchiveError::invalid(path.display())(flaw),
            Err(source) => ArchiveError::File { path: path.to_owned(), source },
        }
    }

    /// Returns a function that converts a connection error, or a wrapped [`Flaw`], into an error
    /// that names the URL or peer `origin`.
    pub fn fetch(origin: &str) -> impl Fn(io::Error) -> ArchiveError {
        move |error| match error.downcast() {
            Ok(flaw) => ArchiveError::invalid(origin)(flaw),
            Err(source) => ArchiveError::Fetch { origin: origin.to_owned(), source },
        }
    }

    /// Returns a function that converts a flaw into an error that names the data's `origin`.
    pub fn invalid(origin: impl ToString) -> impl Fn(Flaw) -> ArchiveError {
        move |flaw| ArchiveError::Invalid { origin: origin.to_string(), flaw }
    }

    /// Returns the error for a single epoch that no file contains.
    #[must_use]
    pub fn missing(epoch: u64) -> ArchiveError {
        ArchiveError::Missing(Span { first: epoch, last: epoch })
    }
}
