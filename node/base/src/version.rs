//! The envelope through which stored files are read. `docs/reference/stored-formats.md` lists them.
//!
//! A file states its version in one of two ways:
//!
//! - JSON and TOML have the field `version`.
//! - Any file may begin with a line such as `smt-journal 2`.
//!
//! A file that states neither has version 1. The version is checked before the rest is parsed,
//! because a file from a later release can have other fields and must not be reported as damaged.
//!
//! A reader that can do without its file says so with [`optional`] or [`cached`]. Neither of them
//! hides a later version.

use crate::durable::{self, MOUNTED_SECRETS};
use crate::output::{Exit, Failure};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use zeroize::Zeroizing;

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

/// Why a stored file cannot be read or written. A `&str` in a variant is the [`Format`]'s name.
#[derive(Debug, thiserror::Error)]
pub enum FormatError {
    /// The file has a version that this release cannot read.
    #[error(transparent)]
    Version(#[from] Unsupported),
    /// The file cannot be read.
    #[error("cannot read the {0} {path}", path = .1.display())]
    Read(&'static str, PathBuf, #[source] io::Error),
    /// The file cannot be written.
    #[error("cannot write the {0} {path}", path = .1.display())]
    Write(&'static str, PathBuf, #[source] io::Error),
    /// A new file was to be written, but its name is taken.
    #[error("{} already exists and is not overwritten", .0.display())]
    Exists(PathBuf),
    /// Other users can access a secret file.
    #[error(
        "others can read the {0} {path}; run: chmod 600 {path}. If it is mounted read-only, set \
         {MOUNTED_SECRETS}=true",
        path = .1.display()
    )]
    TooOpen(&'static str, PathBuf),
    /// The file is damaged, or is another kind of file. The text says what is wrong.
    #[error("{path} is not a valid {0}: {2}", path = .1.display())]
    Invalid(&'static str, PathBuf, String),
}

impl From<FormatError> for Failure {
    fn from(error: FormatError) -> Failure {
        let kind = match error {
            FormatError::Version(_) => "newer_version",
            FormatError::Read(..) | FormatError::Write(..) | FormatError::Exists(_) => "file",
            FormatError::TooOpen(..) => "too_open",
            FormatError::Invalid(..) => "damaged",
        };
        Failure::new(Exit::Failed, kind, &error)
    }
}

/// A kind of stored file.
#[derive(Clone, Copy, Debug)]
pub struct Format {
    /// What messages and the reference call such a file.
    name: &'static str,
    /// The version that this release writes, and the latest that it reads.
    pub version: u32,
    oldest: u32,
    bytes_max: usize,
    is_secret: bool,
}

impl Format {
    /// Declares a format whose files have at most 1 MiB. Even tiny files get that limit, so that a
    /// larger file of a later version is still recognised.
    #[must_use]
    pub const fn new(name: &'static str, version: u32) -> Format {
        Format { name, version, oldest: version, bytes_max: 1 << 20, is_secret: false }
    }

    /// Also accepts the earlier versions from `oldest` on, which the reader has to tell apart.
    #[must_use]
    pub const fn since(self, oldest: u32) -> Format {
        Format { oldest, ..self }
    }

    /// Sets the maximum size of a file, in bytes.
    #[must_use]
    pub const fn up_to(self, bytes_max: usize) -> Format {
        Format { bytes_max, ..self }
    }

    /// Refuses files to which other users have access.
    #[must_use]
    pub const fn secret(self) -> Format {
        Format { is_secret: true, ..self }
    }

    /// Checks the version that `bytes` state. Any other problem is left for the parser to report.
    ///
    /// # Errors
    /// They state a version that this format does not accept.
    pub fn check(self, path: &Path, bytes: &[u8]) -> Result<(), Unsupported> {
        match of_line(bytes).or_else(|| of_field(bytes)).unwrap_or(1) {
            found if (self.oldest..=self.version).contains(&found) => Ok(()),
            found => Err(Unsupported::new(path, found, self.version)),
        }
    }

    /// Reads a file and checks its version. The bytes are wiped after use, because any path may
    /// name a secret key by mistake.
    ///
    /// # Errors
    /// [`FormatError`].
    pub fn read(self, path: &Path) -> Result<Zeroizing<Vec<u8>>, FormatError> {
        let failed = |source| FormatError::Read(self.name, path.to_owned(), source);
        if self.is_secret && durable::foreign_mode(path).map_err(failed)? != 0 {
            return Err(FormatError::TooOpen(self.name, path.to_owned()));
        }
        let bytes = Zeroizing::new(durable::read(path, self.bytes_max).map_err(failed)?);
        self.check(path, &bytes)?;
        Ok(bytes)
    }

    /// Reads a JSON file.
    ///
    /// # Errors
    /// [`FormatError`].
    pub fn json<T: DeserializeOwned>(self, path: &Path) -> Result<T, FormatError> {
        serde_json::from_slice(&self.read(path)?).map_err(|error| self.invalid(path, error))
    }

    /// Reads a TOML file.
    ///
    /// # Errors
    /// [`FormatError`].
    pub fn toml<T: DeserializeOwned>(self, path: &Path) -> Result<T, FormatError> {
        let bytes = self.read(path)?;
        let text = crate::text::decode(&bytes).map_err(|error| self.invalid(path, error))?;
        // Report only the line's number. The full error quotes the line, which may hold a secret.
        toml::from_str(text).map_err(|error| {
            let start = error.span().map(|span| span.start).filter(|start| *start > 0);
            let line = start.and_then(|start| Some(text.get(..start)?.split('\n').count()));
            let line = line.map(|line| format!("line {line}: ")).unwrap_or_default();
            self.invalid(path, line + error.message())
        })
    }

    /// Checks that the file at `path` may be replaced or deleted.
    ///
    /// # Errors
    /// The file has another version.
    pub fn may_replace(self, path: &Path) -> Result<(), Unsupported> {
        cached(self.read(path)).map(drop)
    }

    /// Writes a file durably, unless that would replace one of another version.
    ///
    /// # Errors
    /// [`FormatError::Version`] or [`FormatError::Write`].
    pub fn replace(self, path: &Path, bytes: &[u8]) -> Result<(), FormatError> {
        self.may_replace(path)?;
        let made = path.parent().map_or(Ok(()), durable::make_dir);
        made.and_then(|()| durable::replace(path, bytes)).map_err(self.unwritable(path))
    }

    /// Returns a function that converts the error of writing the file at `path`.
    pub fn unwritable(self, path: &Path) -> impl Fn(io::Error) -> FormatError {
        move |source| match source.kind() {
            ErrorKind::AlreadyExists => FormatError::Exists(path.to_owned()),
            _ => FormatError::Write(self.name, path.to_owned(), source),
        }
    }

    /// Returns the error for a file whose content is wrong. Control characters in `detail` are
    /// removed, because it may quote a stranger's file.
    pub fn invalid(self, path: &Path, detail: impl ToString) -> FormatError {
        let detail = detail.to_string().replace(char::is_control, " ");
        FormatError::Invalid(self.name, path.to_owned(), detail)
    }
}

/// Turns a missing file into `None`.
///
/// # Errors
/// Any other error of `read`, because a file that cannot be read is not absent.
pub fn optional<T>(read: Result<T, FormatError>) -> Result<Option<T>, FormatError> {
    match read {
        Err(FormatError::Read(_, _, error)) if durable::is_absent(&error) => Ok(None),
        read => read.map(Some),
    }
}

/// Turns a missing or damaged file into `None`. Use it only for a cache, which can be rebuilt.
///
/// # Errors
/// The file has another version.
pub fn cached<T>(read: Result<T, FormatError>) -> Result<Option<T>, Unsupported> {
    match read {
        Err(FormatError::Version(error)) => Err(error),
        read => Ok(read.ok()),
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

/// Returns the version in a first line such as `smt-journal 2` or `smt segment 1`.
#[must_use]
pub fn of_line(bytes: &[u8]) -> Option<u32> {
    let rest = bytes.strip_prefix(b"smt-").or(bytes.strip_prefix(b"smt "))?;
    let line = str::from_utf8(rest.split(|byte| *byte == b'\n').next()?).ok()?;
    line.trim_end().split_once(' ')?.1.parse().ok()
}

fn of_field(bytes: &[u8]) -> Option<u32> {
    #[derive(Deserialize)]
    struct Versioned {
        version: u32,
    }
    let text = crate::text::decode(bytes).ok()?;
    // Bare keys and phrases reach neither parser, which might leave copies of them in memory.
    let found: Versioned = match text.trim_start().starts_with('{') {
        true => serde_json::from_str(text).ok()?,
        false => text.contains('=').then(|| toml::from_str(text).ok())??,
    };
    Some(found.version)
}
