//! Why an archive cannot be read or written.

use crate::span::Span;
use smt_types::header::HeaderError;
use smt_types::seat::SeatError;
use std::io;
use std::path::{Path, PathBuf};

/// What is wrong with the content of a file, or of a peer's answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Flaw {
    /// The bytes are not in the format.
    #[error("{0}")]
    Malformed(&'static str),
    /// The mark names a format that this release does not know.
    #[error("it has format version {0}, but this release reads version 1: install a newer release")]
    Newer(u32),
    /// It holds other epochs than its name says, or than were requested.
    #[error("it holds {0}")]
    OtherSpan(Span),
    /// A hand-over does not follow from the genesis.
    #[error("a hand-over is invalid: {0}")]
    HandOver(SeatError),
    /// The last header is not certified.
    #[error("the last header is not certified: {0}")]
    Certificate(HeaderError),
    /// The signers had lost their seats before.
    #[error("the header of epoch {0} is signed by a committee that did not serve then")]
    OtherCommittee(u64),
    /// Only a closed committee vouches for it, whose keys may have leaked.
    #[error("its committee has closed, and no header here continues its epoch {0}")]
    Unanchored(u64),
    /// The header of this epoch does not continue the one before it, or does not commit to what
    /// comes with it.
    #[error("the header of epoch {0} does not fit the chain of headers")]
    Chain(u64),
    /// The header of this epoch is certified, but is not the one that the node has.
    #[error(
        "its epoch {0} differs from this node's. Is it left over from an earlier network with the \
         same genesis?"
    )]
    OtherChain(u64),
    /// The body of this epoch is not the one that its header commits to.
    #[error("the payments or operations of epoch {0} are not those that the shard has certified")]
    Body(u64),
    /// A payment of this epoch has a false signature.
    #[error("a payment of epoch {0} is not signed by its payer")]
    Payer(u64),
    /// The accounts at this epoch are not those that its header commits to.
    #[error("the accounts at epoch {0} are not those that the shard has certified")]
    Accounts(u64),
    /// A statement does not prove what it lists, or leaves something out.
    #[error("{0}")]
    Statement(&'static str),
}

/// Readers return a flaw inside an I/O error. [`ArchiveError::file`] and [`ArchiveError::fetch`]
/// tell the two apart again.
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
        /// Its path.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// A web server or a peer does not deliver.
    #[error("cannot fetch {origin}")]
    Fetch {
        /// The URL or the peer.
        origin: String,
        /// The cause.
        source: io::Error,
    },
    /// Data does not verify.
    #[error("{origin} {}: {flaw}", if matches!(flaw, Flaw::Newer(_)) { "cannot be read" } else { "is damaged or forged" })]
    Invalid {
        /// The file, the URL or the peer.
        origin: String,
        /// What is wrong with it.
        flaw: Flaw,
    },
    /// No file has these epochs.
    #[error("the archive lacks {0}")]
    Missing(Span),
    /// The caller no longer wants the result.
    #[error("the work was interrupted")]
    Interrupted,
}

impl ArchiveError {
    /// Names `path` in an error of the file system, or in a [`Flaw`] of the file's content.
    pub fn file(path: &Path) -> impl Fn(io::Error) -> ArchiveError {
        |error| match error.downcast() {
            Ok(flaw) => ArchiveError::invalid(path.display())(flaw),
            Err(source) => ArchiveError::File { path: path.to_owned(), source },
        }
    }

    /// Names a URL or a peer in an error of its connection, or in a [`Flaw`] of what it has sent.
    pub fn fetch(origin: &str) -> impl Fn(io::Error) -> ArchiveError {
        move |error| match error.downcast() {
            Ok(flaw) => ArchiveError::invalid(origin)(flaw),
            Err(source) => ArchiveError::Fetch { origin: origin.to_owned(), source },
        }
    }

    /// Names the origin of invalid data.
    pub fn invalid(origin: impl ToString) -> impl Fn(Flaw) -> ArchiveError {
        move |flaw| ArchiveError::Invalid { origin: origin.to_string(), flaw }
    }

    /// No file has this epoch.
    #[must_use]
    pub fn missing(epoch: u64) -> ArchiveError {
        ArchiveError::Missing(Span { first: epoch, last: epoch })
    }
}
