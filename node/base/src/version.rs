//! Checks the format version of a TOML or JSON file. Code that loads such a file checks the version
//! before it parses the rest, because a file from a later release can have different fields and
//! must not be reported as damaged.

use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// A file has a version that this release cannot read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{} has format version {found}, but this release reads version {known}{}",
    path.display(),
    self.advice()
)]
pub struct Unsupported {
    /// The file or directory.
    pub path: PathBuf,
    /// The version that the file or directory has.
    pub found: u32,
    /// The version that this release reads.
    pub known: u32,
}

impl Unsupported {
    /// Creates the error for the file or directory at `path`.
    #[must_use]
    pub fn new(path: &Path, found: u32, known: u32) -> Unsupported {
        Unsupported { path: path.to_owned(), found, known }
    }

    fn advice(&self) -> &'static str {
        if self.found > self.known { ": install a newer release" } else { "" }
    }
}

/// The `version` field of a file that a program creates with `Default`. A new file has version `N`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Version<const N: u32>(u32);

impl<const N: u32> Default for Version<N> {
    fn default() -> Self {
        Version(N)
    }
}

#[derive(Deserialize)]
struct Versioned {
    version: u32,
}

/// Checks the field `version` of a TOML file. Any other problem, including a missing `version`, is
/// left for the file's parser to report.
///
/// # Errors
/// The file names a version other than `known`.
pub fn check_toml(path: &Path, bytes: &[u8], known: u32) -> Result<(), Unsupported> {
    check(path, crate::text::decode(bytes).ok().and_then(|text| toml::from_str(text).ok()), known)
}

/// Checks the field `version` of a JSON file. Any other problem is left for the file's parser to
/// report.
///
/// # Errors
/// The file names a version other than `known`.
pub fn check_json(path: &Path, bytes: &[u8], known: u32) -> Result<(), Unsupported> {
    check(path, serde_json::from_slice(bytes).ok(), known)
}

/// Fails if the version `found` could be read and differs from `known`.
fn check(path: &Path, found: Option<Versioned>, known: u32) -> Result<(), Unsupported> {
    match found {
        Some(Versioned { version }) if version != known => {
            Err(Unsupported::new(path, version, known))
        }
        _ => Ok(()),
    }
}
