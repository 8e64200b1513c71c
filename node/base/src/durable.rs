//! Writes files atomically and durably: after a crash or a power cut, a file has either its
//! complete new content or its previous state.
//!
//! A file is written under a temporary name in the same directory, and synced. It then gets its
//! final name, and the directory is synced. To give the file its name, [`create`] uses a hard link.
//! That fails if the name exists, so two processes never overwrite each other's file. [`replace`]
//! uses a rename. A crash leaves at most a temporary file, which [`sweep`] removes.

use crash::step;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// Prefix of temporary files.
pub const TEMPORARY: &str = ".tmp-";

const FILE_MODE: u32 = 0o600;

/// Creates `path` and its missing parents, accessible only to the owner, and syncs the parent
/// directory.
///
/// # Errors
/// An error of the file system.
pub fn make_dir(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    if let Some(parent) = path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
        make_dir(parent)?;
    }
    match DirBuilder::new().mode(0o700).create(path) {
        Ok(()) => sync_dir(parent_of(path)),
        Err(error) if error.kind() == ErrorKind::AlreadyExists && path.is_dir() => Ok(()),
        Err(error) => Err(error),
    }
}

/// Like [`make_dir`], but also checks the owner. Use it for a directory that a service works in,
/// such as its state or archive directory.
///
/// # Errors
/// An error of the file system or of [`check_owner`].
pub fn make_own_dir(path: &Path) -> io::Result<()> {
    make_dir(path).and_then(|()| check_owner(path))
}

/// If this process runs as root, transfers `file` to the owner of its directory, so that a service
/// which runs as that user can use the file.
///
/// # Errors
/// An error of the file system.
pub fn give_to_owner(file: &Path) -> io::Result<()> {
    let owner =
        rustix::process::geteuid().is_root().then(|| fs::metadata(parent_of(file))).transpose()?;
    std::os::unix::fs::lchown(file, owner.map(|dir| dir.uid()), None)
}

/// Fails if this process runs as root and `dir` belongs to another user. That user could not use
/// the files that root would write there.
///
/// # Errors
/// [`ErrorKind::PermissionDenied`], with the command that would work. A directory that does not
/// exist is not an error.
pub fn check_owner(dir: &Path) -> io::Result<()> {
    match fs::metadata(dir).map(|metadata| metadata.uid()) {
        Ok(owner) if owner != 0 && rustix::process::geteuid().is_root() => {
            let text = format!(
                "it belongs to user {owner}, who could not use the files that root writes. Run \
                 this command as that user: `sudo -u '#{owner}' smt-node …`"
            );
            Err(io::Error::new(ErrorKind::PermissionDenied, text))
        }
        _ => Ok(()),
    }
}

/// Writes a new file.
///
/// # Errors
/// [`ErrorKind::AlreadyExists`] if the name exists; otherwise an error of the file system.
pub fn create(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = write_temporary(path, bytes)?;
    let linked = fs::hard_link(&temporary, path);
    step(Step::Named)?;
    let removed = fs::remove_file(&temporary);
    linked?;
    removed?;
    step(Step::Cleaned)?;
    sync_dir(parent_of(path))?;
    step(Step::Synced)
}

/// Like [`create`], but without a sync, so a power cut may damage the file. Use it to write
/// thousands of files that can be generated again.
///
/// # Errors
/// An error of the file system.
pub fn create_unsynced(path: &Path, bytes: &[u8]) -> io::Result<()> {
    OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?.write_all(bytes)
}

/// Writes a file or replaces an existing one.
///
/// # Errors
/// An error of the file system. The old file is then unchanged, unless only the final sync of the
/// directory has failed.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = write_temporary(path, bytes)?;
    fs::rename(&temporary, path)?;
    step(Step::Named)?;
    sync_dir(parent_of(path))?;
    step(Step::Synced)
}

/// Syncs a directory, so that its file names survive a power cut.
///
/// # Errors
/// An error of the file system.
pub fn sync_dir(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Reads a file of at most `max` bytes.
///
/// # Errors
/// [`ErrorKind::FileTooLarge`] if the file is longer; otherwise an error of the file system.
pub fn read(path: &Path, max: usize) -> io::Result<Vec<u8>> {
    read_from(File::open(path)?, max)
}

/// Reads `source` to its end, at most `max` bytes.
///
/// # Errors
/// [`ErrorKind::FileTooLarge`] if the source has more bytes; otherwise an error of the source.
pub fn read_from(source: impl Read, max: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let limit = u64::try_from(max).unwrap_or(u64::MAX).saturating_add(1);
    source.take(limit).read_to_end(&mut bytes)?;
    if bytes.len() > max {
        return Err(io::Error::new(ErrorKind::FileTooLarge, format!("longer than {max} bytes")));
    }
    Ok(bytes)
}

/// Returns whether `error` means that a path does not exist.
#[must_use]
pub fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

/// Returns the sorted paths in a directory, without hidden and temporary files. A directory that
/// does not exist is empty.
///
/// # Errors
/// Any other error of the file system, because a directory that cannot be read is not empty.
pub fn list(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = match fs::read_dir(dir) {
        Err(error) if is_absent(&error) => Vec::new(),
        entries => entries?.map(|entry| Ok(entry?.path())).collect::<io::Result<_>>()?,
    };
    paths.retain(|path| !name_of(path).starts_with('.'));
    paths.sort();
    Ok(paths)
}

/// Returns the last part of a path, or an empty text if that is not UTF-8.
#[must_use]
pub fn name_of(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

/// The name of an environment variable. If it is `true`, the node accepts secret files that other
/// users can read. Containers mount secrets with such permissions on a read-only file system, so
/// the operator cannot fix them with `chmod`.
pub const MOUNTED_SECRETS: &str = "SMT_MOUNTED_SECRETS";

/// Returns the permission bits that a file or directory grants to users other than its owner, or 0
/// for pipes and terminals. With [`MOUNTED_SECRETS`], a file's read permission is ignored.
///
/// # Errors
/// An error of the file system.
pub fn foreign_mode(path: &Path) -> io::Result<u32> {
    let metadata = fs::metadata(path)?;
    let is_file_or_dir = metadata.is_file() || metadata.is_dir();
    let is_mounted = metadata.is_file()
        && std::env::var_os(MOUNTED_SECRETS).is_some_and(|value| value == "true" || value == "1");
    let foreign = if is_mounted { 0o033 } else { 0o077 };
    Ok(if is_file_or_dir { metadata.mode() & foreign } else { 0 })
}

/// Removes temporary files left by crashes. The caller must hold a lock that keeps other writers
/// out of `dir`, because their temporary files would be removed too.
///
/// # Errors
/// An error of the file system.
pub fn sweep(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with(TEMPORARY) {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

fn parent_of(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    }
}

fn write_temporary(path: &Path, bytes: &[u8]) -> io::Result<PathBuf> {
    let mut nonce = [0u8; 8];
    getrandom::fill(&mut nonce).map_err(io::Error::other)?;
    let temporary = parent_of(path).join(format!("{TEMPORARY}{}", hex::encode(nonce)));
    let mut file =
        OpenOptions::new().write(true).create_new(true).mode(FILE_MODE).open(&temporary)?;
    step(Step::Opened)?;
    // Write in two halves, so that tests can simulate a crash that leaves a partial file.
    let (first, rest) = bytes.split_at(bytes.len() / 2);
    file.write_all(first)?;
    step(Step::HalfWritten)?;
    file.write_all(rest)?;
    file.sync_all()?;
    step(Step::Written)?;
    Ok(temporary)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Opened,
    HalfWritten,
    Written,
    Named,
    Cleaned,
    Synced,
}

/// Simulated crashes, for the tests of this crate and of the crates that depend on it.
#[doc(hidden)]
pub mod crash {
    use super::Step;
    use std::cell::Cell;
    use std::io;

    thread_local! {
        static COUNTDOWN: Cell<Option<u32>> = const { Cell::new(None) };
    }

    /// Lets this thread pass `steps` more crash points, and makes all later ones fail. `None` turns
    /// the simulation off.
    pub fn after(steps: Option<u32>) {
        COUNTDOWN.set(steps);
    }

    /// Marks the crash point `at`. Returns an error if a test's countdown has run out, so that the
    /// caller abandons its write as if the process had crashed.
    pub(super) fn step(at: Step) -> io::Result<()> {
        match COUNTDOWN.get() {
            Some(0) => Err(io::Error::other(format!("crash at {at:?}"))),
            Some(left) => {
                COUNTDOWN.set(left.checked_sub(1));
                Ok(())
            }
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn taken_name_is_never_written_over() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a");
        create(&path, b"first").unwrap();
        assert_eq!(create(&path, b"second").unwrap_err().kind(), ErrorKind::AlreadyExists);
        assert_eq!(fs::read(&path).unwrap(), b"first");
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
        assert_eq!(foreign_mode(&path).unwrap(), 0);
    }

    #[test]
    fn crash_leaves_the_old_file_or_the_new_one() {
        for steps in 0..8 {
            let dir = tempfile::tempdir().unwrap();
            let path = dir.path().join("a");
            create(&path, b"old file").unwrap();
            crash::after(Some(steps));
            let done = replace(&path, b"new one");
            crash::after(None);
            let held = fs::read(&path).unwrap();
            assert!(held == b"old file" || held == b"new one");
            assert!(done.is_err() || held == b"new one");
            sweep(dir.path()).unwrap();
            assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
        }
    }

    #[test]
    fn read_is_bounded() {
        assert_eq!(read_from(&b"abc"[..], 3).unwrap(), b"abc");
        assert_eq!(read_from(&b"abcd"[..], 3).unwrap_err().kind(), ErrorKind::FileTooLarge);
    }
}
