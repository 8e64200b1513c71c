//! Crash-safe storage of small files, in which the client keeps its journals and the hand-overs
//! that it has verified. Several processes can share a store, and a file lock is released when its
//! process exits. A store can also be kept in memory.
//!
//! Writes are atomic and durable. A file is first written and synced under a temporary name in
//! `tmp`. It then gets its real name, and its directory is synced. [`Store::create`] assigns the
//! name with a hard link, which fails if the name exists, so two processes never overwrite each
//! other.
//!
//! # Packs
//!
//! Syncing each of many files would be slow. So [`Store::create_all`] writes all their contents
//! into one file in `packs`, a *pack*. It then writes one small pointer file that contains the
//! pack's name. Each of the requested names becomes a hard link to that pointer file. A reader
//! follows the pointer, and looks its file's name up in the pack.
//!
//! A pack begins with an index, and the contents follow. The index has one *row* for each file: 16
//! bytes of the hash of its name, and the offset and length of its content (u32, little endian).

use crate::durable::{make_dir, sync_dir};
use crate::key::random;
use crate::lock;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The age at which a temporary file is assumed to be left over from a crash, and is removed. If
/// its writer is in fact still running, that write fails.
const ABANDONED_AFTER: Duration = Duration::from_secs(3_600);

/// The maximum number of hard links to one file. NTFS allows 1,024.
const LINKS_MAX: usize = 1_000;

/// The first bytes of a file that points to a pack. The pack's name follows, as 16 bytes.
const POINTER: &[u8] = b"this is in pack ";

/// The length of one row of a pack's index.
const ROW_BYTES: usize = 24;

/// A directory, on disk or in memory. File names are paths relative to it.
#[derive(Clone, Debug)]
pub(crate) struct Store {
    dir: PathBuf,
    memory: Option<Arc<Mutex<Memory>>>,
}

/// The files and locks of a store that is kept in memory.
#[derive(Debug, Default)]
struct Memory {
    files: BTreeMap<PathBuf, Vec<u8>>,
    locked: BTreeSet<PathBuf>,
}

/// An exclusive lock. Dropping it releases it.
#[derive(Debug)]
pub(crate) struct Lock {
    file: Option<File>,
    in_memory: Option<(Arc<Mutex<Memory>>, PathBuf)>,
}

impl Drop for Lock {
    fn drop(&mut self) {
        // Unlock explicitly. Closing the file is not enough, because a child process that another
        // thread is just spawning holds a copy of the descriptor.
        if let Some(file) = &self.file {
            drop(file.unlock());
        }
        if let Some((memory, path)) = &self.in_memory {
            lock(memory).locked.remove(path);
        }
    }
}

impl Store {
    pub(crate) fn on_disk(dir: &Path) -> Store {
        Store { dir: dir.to_owned(), memory: None }
    }

    pub(crate) fn in_memory() -> Store {
        Store { dir: PathBuf::new(), memory: Some(Arc::default()) }
    }

    /// Returns the store for a subdirectory, which the first write creates.
    pub(crate) fn within(&self, name: &str) -> Store {
        Store { dir: self.path(name), memory: self.memory.clone() }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// Returns whether the file `name` exists.
    pub(crate) fn has(&self, name: &str) -> io::Result<bool> {
        match &self.memory {
            Some(memory) => Ok(lock(memory).files.contains_key(&self.path(name))),
            None => self.path(name).try_exists(),
        }
    }

    /// Reads a file, or returns `None` if it does not exist. Fails if a file on disk has more than
    /// `max` bytes.
    pub(crate) fn read(&self, name: &str, max: usize) -> io::Result<Option<Vec<u8>>> {
        if let Some(memory) = &self.memory {
            return Ok(lock(memory).files.get(&self.path(name)).cloned());
        }
        let Some(file) = none_if_missing(File::open(self.path(name)))? else { return Ok(None) };
        let mut bytes = read_up_to(&file, max + 1)?;
        if let Some(pack) = bytes.strip_prefix(POINTER) {
            bytes = unpack(&File::open(self.path(&pack_file(pack)))?, name, max + 1)?;
        }
        if bytes.len() > max {
            return Err(io::Error::new(
                ErrorKind::FileTooLarge,
                format!("longer than {max} bytes"),
            ));
        }
        Ok(Some(bytes))
    }

    /// Returns the names of the files in the subdirectory `dir`. A missing directory counts as
    /// empty.
    pub(crate) fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        let dir = self.path(dir);
        if let Some(memory) = &self.memory {
            let memory = lock(memory);
            let names = memory
                .files
                .range(dir.clone()..)
                .map_while(|(path, _)| path.strip_prefix(&dir).ok());
            return Ok(names.map(|name| name.to_string_lossy().into_owned()).collect());
        }
        let entries = none_if_missing(fs::read_dir(dir))?.into_iter().flatten();
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    /// Writes a file unless the name exists, and returns whether it wrote the file. Either way, the
    /// name is durable afterwards.
    pub(crate) fn create(&self, name: &str, bytes: &[u8]) -> io::Result<bool> {
        Ok(self.create_all(&[(name.to_owned(), bytes)])?.is_empty())
    }

    /// Creates many files in one directory like [`create`](Self::create), but with only a few syncs
    /// in total. Returns the names that already existed.
    ///
    /// After a crash, the first few of `files` may exist without the rest, but each existing file
    /// is complete. Files that were written together are hard links to one file, so locking one of
    /// them locks them all.
    pub(crate) fn create_all(
        &self,
        files: &[(String, impl AsRef<[u8]>)],
    ) -> io::Result<BTreeSet<String>> {
        let (mut absent, mut existed) = (Vec::new(), BTreeSet::new());
        for (name, bytes) in files {
            let is_new = match &self.memory {
                Some(memory) => {
                    let (files, path) = (&mut lock(memory).files, self.path(name));
                    !files.contains_key(&path)
                        && files.insert(path, bytes.as_ref().to_vec()).is_none()
                }
                None => !self.has(name)?,
            };
            absent.extend(is_new.then_some((name.as_str(), bytes.as_ref())));
            existed.extend((!is_new).then(|| name.clone()));
        }
        let Some((first, _)) = files.first().filter(|_| self.memory.is_none()) else {
            return Ok(existed);
        };
        for part in absent.chunks(LINKS_MAX) {
            // Files with identical content need no pack, because they can all link to that content.
            let are_equal = part.iter().all(|(_, bytes)| *bytes == part[0].1);
            let content = if are_equal { part[0].1.to_vec() } else { self.pack(part)? };
            let temporary = self.write_temporary(&self.path(first), &content)?;
            let linked = part.iter().try_for_each(|(name, _)| {
                match fs::hard_link(&temporary, self.path(name)) {
                    Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                        existed.insert(name.to_string());
                        Ok(())
                    }
                    linked => linked.and_then(|()| crash::point()),
                }
            });
            fs::remove_file(&temporary)?;
            linked?;
        }
        self.sync(first).map(|()| existed)
    }

    /// Writes a pack durably, and returns the content of a file that points to it.
    fn pack(&self, files: &[(&str, &[u8])]) -> io::Result<Vec<u8>> {
        let (mut rows, mut contents, id) = (Vec::new(), Vec::new(), random::<16>());
        for (name, bytes) in files {
            let place = [ROW_BYTES * files.len() + contents.len(), bytes.len()];
            rows.extend(&blake3::hash(name.as_bytes()).as_bytes()[..16]);
            for number in place {
                rows.extend(u32::try_from(number).map_err(io::Error::other)?.to_le_bytes());
            }
            contents.extend_from_slice(bytes);
        }
        self.replace(&pack_file(&id), &[rows, contents].concat())?;
        Ok([POINTER, &id].concat())
    }

    /// Writes a file atomically and durably, replacing any existing file of that name.
    pub(crate) fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let path = self.path(name);
        match &self.memory {
            Some(memory) => drop(lock(memory).files.insert(path, bytes.to_vec())),
            None => fs::rename(self.write_temporary(&path, bytes)?, &path)?,
        }
        self.sync(name)
    }

    /// Removes the files durably, ignoring any that do not exist. All must be in the same
    /// directory, because only one directory is synced.
    pub(crate) fn remove(&self, names: &[String]) -> io::Result<()> {
        for path in names.iter().map(|name| self.path(name)) {
            match &self.memory {
                Some(memory) => drop(lock(memory).files.remove(&path)),
                None => drop(none_if_missing(fs::remove_file(path))?),
            }
        }
        names.first().map_or(Ok(()), |name| self.sync(name))
    }

    /// Makes the creation or removal of `name` durable, by syncing its directory.
    pub(crate) fn sync(&self, name: &str) -> io::Result<()> {
        crash::point()?;
        if self.memory.is_some() {
            Ok(())
        } else {
            sync_dir(self.path(name).parent().unwrap_or(&self.dir))
        }
    }

    /// Tries to lock a file. Returns `None` if it does not exist or is already locked, even by this
    /// process.
    pub(crate) fn try_lock(&self, name: &str) -> io::Result<Option<Lock>> {
        let path = self.path(name);
        let held = match &self.memory {
            Some(memory) => {
                let is_free = lock(memory).locked.insert(path.clone());
                is_free.then(|| Lock { file: None, in_memory: Some((memory.clone(), path)) })
            }
            // Some network file systems lock only files that are open for writing.
            None => match none_if_missing(OpenOptions::new().read(true).write(true).open(path))?
                .map(|f| (f.try_lock(), f))
            {
                Some((Ok(()), file)) => Some(Lock { file: Some(file), in_memory: None }),
                Some((Err(TryLockError::Error(error)), _)) => return Err(error),
                Some((Err(TryLockError::WouldBlock), _)) | None => None,
            },
        };
        // Check that the file still exists, because the previous holder of the lock may have
        // removed it.
        Ok(if self.has(name)? { held } else { None })
    }

    /// Removes the temporary files that crashes have left behind.
    pub(crate) fn sweep(&self) -> io::Result<()> {
        for path in self.list("tmp")?.iter().map(|name| self.path("tmp").join(name)) {
            let written = fs::metadata(&path).and_then(|metadata| metadata.modified());
            if written.is_ok_and(|written| written.elapsed().is_ok_and(|age| age > ABANDONED_AFTER))
            {
                none_if_missing(fs::remove_file(path))?;
            }
        }
        Ok(())
    }

    /// Creates the parent directory of `path`, then writes and syncs `bytes` to a temporary file
    /// that only the owner can read. Returns the temporary file's path.
    fn write_temporary(&self, path: &Path, bytes: &[u8]) -> io::Result<PathBuf> {
        make_dir(path.parent().unwrap_or(&self.dir))?;
        make_dir(&self.path("tmp"))?;
        let temporary = self.path("tmp").join(hex::encode(random::<8>()));
        let mut options = OpenOptions::new();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let mut file = options.write(true).create_new(true).open(&temporary)?;
        crash::point()?;
        file.write_all(bytes)?;
        file.sync_all()?;
        Ok(temporary)
    }
}

fn pack_file(id: &[u8]) -> String {
    format!("packs/{}", hex::encode(id))
}

/// Reads up to `max` bytes of the content that `pack` holds for `name`.
fn unpack(mut pack: &File, name: &str, max: usize) -> io::Result<Vec<u8>> {
    let (rows, hash) = (read_up_to(pack, LINKS_MAX * ROW_BYTES)?, blake3::hash(name.as_bytes()));
    let row = rows.chunks_exact(ROW_BYTES).find(|row| row[..16] == hash.as_bytes()[..16]);
    let row =
        row.ok_or_else(|| io::Error::new(ErrorKind::InvalidData, "its pack does not contain it"))?;
    let number = |at: usize| u32::from_le_bytes([row[at], row[at + 1], row[at + 2], row[at + 3]]);
    pack.seek(SeekFrom::Start(number(16).into()))?;
    read_up_to(pack, max.min(number(20) as usize))
}

fn read_up_to(file: &File, max: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.take(max as u64).read_to_end(&mut bytes).map(|_| bytes)
}

/// Converts a `NotFound` error into `Ok(None)`.
fn none_if_missing<T>(outcome: io::Result<T>) -> io::Result<Option<T>> {
    match outcome {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        outcome => outcome.map(Some),
    }
}

/// Simulated crashes, for tests.
pub(crate) mod crash {
    #[cfg(test)]
    thread_local! {
        /// The number of crash points that this thread may still pass before its writes fail.
        pub(crate) static AFTER: std::cell::Cell<Option<u32>> =
            const { std::cell::Cell::new(None) };
    }

    /// Marks a point in a write at which a test can simulate a crash. It fails once the countdown
    /// `AFTER` has reached zero. Outside tests it does nothing.
    pub(super) fn point() -> std::io::Result<()> {
        #[cfg(test)]
        if let Some(left) = AFTER.get() {
            AFTER.set(Some(left.checked_sub(1).ok_or_else(|| std::io::Error::other("crash"))?));
        }
        Ok(())
    }
}
