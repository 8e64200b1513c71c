//! Small files that survive a power cut completely or not at all, and locks that end with their process. Or the same in memory.
//!
//! A file is written and synced under a temporary name in `tmp`, gets its name, and then its directory is synced. [`Store::create`]
//! names it with a hard link, which fails if the name exists, so two processes never overwrite each other.

use crate::durable::{make_dir, sync_dir};
use crate::key::random;
use crate::lock;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// A temporary file of this age was left by a crash. If its writer lives after all, the write fails.
const ABANDONED: Duration = Duration::from_secs(3_600);

/// A directory. Names are paths relative to it.
#[derive(Clone, Debug)]
pub(crate) struct Store {
    dir: PathBuf,
    memory: Option<Arc<Mutex<Memory>>>,
}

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
        // Closing the file is not enough, because a child that another thread is just starting has a copy of it.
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

    /// A directory in this one. The first write creates it.
    pub(crate) fn within(&self, name: &str) -> Store {
        Store { dir: self.path(name), memory: self.memory.clone() }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    pub(crate) fn has(&self, name: &str) -> io::Result<bool> {
        match &self.memory {
            Some(memory) => Ok(lock(memory).files.contains_key(&self.path(name))),
            None => self.path(name).try_exists(),
        }
    }

    /// A file of at most `max` bytes, if it exists.
    pub(crate) fn read(&self, name: &str, max: usize) -> io::Result<Option<Vec<u8>>> {
        if let Some(memory) = &self.memory {
            return Ok(lock(memory).files.get(&self.path(name)).cloned());
        }
        let Some(file) = existing(File::open(self.path(name)))? else { return Ok(None) };
        let mut bytes = Vec::new();
        file.take(max as u64 + 1).read_to_end(&mut bytes)?;
        if bytes.len() > max {
            return Err(io::Error::new(ErrorKind::FileTooLarge, format!("longer than {max} bytes")));
        }
        Ok(Some(bytes))
    }

    /// The names of the files in a directory.
    pub(crate) fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        let dir = self.path(dir);
        if let Some(memory) = &self.memory {
            let memory = lock(memory);
            let names = memory.files.range(dir.clone()..).map_while(|(path, _)| path.strip_prefix(&dir).ok());
            return Ok(names.map(|name| name.to_string_lossy().into_owned()).collect());
        }
        let entries = existing(fs::read_dir(dir))?.into_iter().flatten();
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    /// Writes a file unless the name exists, and tells whether it did. Either way the name is durable afterwards.
    pub(crate) fn create(&self, name: &str, bytes: &[u8]) -> io::Result<bool> {
        let path = self.path(name);
        if let Some(memory) = &self.memory {
            let files = &mut lock(memory).files;
            return Ok(!files.contains_key(&path) && files.insert(path, bytes.to_vec()).is_none());
        }
        let is_new = !path.try_exists()? && {
            let temporary = self.prepare(&path, bytes)?;
            let linked = fs::hard_link(&temporary, &path);
            crash::point()?;
            fs::remove_file(&temporary)?;
            match linked {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => false,
                linked => linked.map(|()| true)?,
            }
        };
        self.sync(name).map(|()| is_new)
    }

    /// Writes a file, or replaces it.
    pub(crate) fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let path = self.path(name);
        match &self.memory {
            Some(memory) => drop(lock(memory).files.insert(path, bytes.to_vec())),
            None => fs::rename(self.prepare(&path, bytes)?, &path)?,
        }
        self.sync(name)
    }

    /// Removes a file, if it exists.
    pub(crate) fn remove(&self, name: &str) -> io::Result<()> {
        match &self.memory {
            Some(memory) => drop(lock(memory).files.remove(&self.path(name))),
            None => drop(existing(fs::remove_file(self.path(name)))?),
        }
        self.sync(name)
    }

    /// Makes a name durable, or its removal.
    pub(crate) fn sync(&self, name: &str) -> io::Result<()> {
        crash::point()?;
        if self.memory.is_some() { Ok(()) } else { sync_dir(self.path(name).parent().unwrap_or(&self.dir)) }
    }

    /// Locks a file. `None` if it is locked, also by this process, or if it does not exist.
    pub(crate) fn try_lock(&self, name: &str) -> io::Result<Option<Lock>> {
        let path = self.path(name);
        let held = match &self.memory {
            Some(memory) => {
                let is_free = lock(memory).locked.insert(path.clone());
                is_free.then(|| Lock { file: None, in_memory: Some((memory.clone(), path)) })
            }
            // Some network file systems lock only files that are open for writing.
            None => match existing(OpenOptions::new().read(true).write(true).open(path))?.map(|f| (f.try_lock(), f)) {
                Some((Ok(()), file)) => Some(Lock { file: Some(file), in_memory: None }),
                Some((Err(TryLockError::Error(error)), _)) => return Err(error),
                Some((Err(TryLockError::WouldBlock), _)) | None => None,
            },
        };
        // The last holder may have removed it.
        Ok(if self.has(name)? { held } else { None })
    }

    /// Removes what crashes have left.
    pub(crate) fn sweep(&self) -> io::Result<()> {
        for path in self.list("tmp")?.iter().map(|name| self.path("tmp").join(name)) {
            let written = fs::metadata(&path).and_then(|metadata| metadata.modified());
            if written.is_ok_and(|written| written.elapsed().is_ok_and(|age| age > ABANDONED)) {
                existing(fs::remove_file(path))?;
            }
        }
        Ok(())
    }

    /// Creates the directory of `path`, and a temporary file that only the owner can read.
    fn prepare(&self, path: &Path, bytes: &[u8]) -> io::Result<PathBuf> {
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

fn existing<T>(outcome: io::Result<T>) -> io::Result<Option<T>> {
    match outcome {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        outcome => outcome.map(Some),
    }
}

/// Simulated crashes, for tests.
pub(crate) mod crash {
    #[cfg(test)]
    thread_local! {
        /// This thread's writes fail after so many more points.
        pub(crate) static AFTER: std::cell::Cell<Option<u32>> = const { std::cell::Cell::new(None) };
    }

    pub(super) fn point() -> std::io::Result<()> {
        #[cfg(test)]
        if let Some(left) = AFTER.get() {
            AFTER.set(Some(left.checked_sub(1).ok_or_else(|| std::io::Error::other("crash"))?));
        }
        Ok(())
    }
}
