//! Keeps a program's build from reusing a stale [`Unit`].
//!
//! Cargo reuses a unit unless one of its sources is newer than the output. It therefore misses an
//! older file that was moved into place, and it reuses the units of another checkout that shares
//! the target folder. So we store the hashes of the sources in `sources.json`, and accept a reused
//! unit only if these hashes still match.
//!
//! A unit without an entry counts as stale. That file is empty while cargo runs, so a build that is
//! killed leaves no wrong entry.

use crate::cargo::{Run, Unit};
use crate::files::{changed_at, walk};
use anyhow::{Context, Result};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};

/// The hashes of a unit's source files and folders, by path. Paths inside the unit's package are
/// relative to the package.
type Hashes = BTreeMap<PathBuf, String>;

/// The record of a target folder. It holds a lock that keeps other builds out of the folder until
/// the record is dropped.
pub(crate) struct Record {
    file: File,
    units: BTreeMap<PathBuf, Hashes>,
    /// The output files of the units that cargo has compiled since the call of `take`.
    compiled: BTreeSet<PathBuf>,
    /// The time of the call of `take` by the file system's clock, in seconds and nanoseconds.
    since: (i64, i64),
}

impl Record {
    /// Locks the target folder `out`, waiting for other builds, then reads the record and empties
    /// its file.
    pub(crate) fn take(out: &Path) -> Result<Record> {
        let path = out.join("sources.json");
        let take = || {
            std::fs::create_dir_all(out)?;
            let mut file =
                File::options().create(true).truncate(false).read(true).write(true).open(&path)?;
            file.lock()?;
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes)?;
            file.set_len(0)?;
            file.rewind()?;
            file.sync_all()?;
            let (units, since) =
                (serde_json::from_slice(&bytes).unwrap_or_default(), changed_at(&file.metadata()?));
            std::io::Result::Ok(Record { file, units, compiled: BTreeSet::new(), since })
        };
        take().with_context(|| format!("cannot use {}", path.display()))
    }

    /// Returns the packages for which `run` reused a unit that may have been built from different
    /// sources.
    pub(crate) fn stale(&mut self, run: &Run) -> BTreeSet<String> {
        for unit in run.units.iter().filter(|unit| !unit.is_reused) {
            self.units.remove(&unit.file);
            self.compiled.insert(unit.file.clone());
        }
        let is_current = |unit: &Unit| {
            let is_same = |hashes: &Hashes| {
                hashes.iter().all(|(path, known)| hash(&unit.folder, path) == *known)
            };
            self.compiled.contains(&unit.file) || self.units.get(&unit.file).is_some_and(is_same)
        };
        run.units.iter().filter(|unit| !is_current(unit)).map(|unit| unit.package.clone()).collect()
    }

    /// Writes the record back, with the newly compiled units if `run` succeeded. `settings` lists
    /// the configuration files, such as `Cargo.lock`, that the final WebAssembly module also
    /// depends on.
    pub(crate) fn save(&mut self, run: &Run, settings: &[PathBuf]) -> Result<()> {
        for unit in run
            .units
            .iter()
            .filter(|unit| run.module.is_some() && self.compiled.contains(&unit.file))
        {
            // For the final module, record the sources of the whole build and not only its own.
            // Cargo writes the module to the same path whichever dependencies it was linked with,
            // so a changed dependency must make the module stale.
            let is_module = run.module.as_ref() == Some(&unit.file);
            let sources: Vec<_> =
                if is_module { run.sources().collect() } else { unit.sources.iter().collect() };
            let manifest = unit.folder.join("Cargo.toml");
            let paths = sources
                .iter()
                .copied()
                .chain([&manifest])
                .chain(settings.iter().filter(|_| is_module));
            let paths = paths.map(|path| path.strip_prefix(&unit.folder).unwrap_or(path));
            let hashes = paths.map(|path| (path.to_owned(), hash(&unit.folder, path))).collect();
            // Do not record a unit if one of its sources changed during the build, because the
            // compiler may have read the old contents.
            let has_changed =
                |file: PathBuf| file.metadata().is_ok_and(|data| changed_at(&data) >= self.since);
            if !sources.iter().flat_map(|source| walk(source)).any(has_changed) {
                self.units.insert(unit.file.clone(), hashes);
            }
        }
        self.units.retain(|file, _| file.exists());
        self.file
            .write_all(&serde_json::to_vec(&self.units)?)
            .context("cannot record the sources of the build")
    }
}

/// Hashes the file at `path`, or all files below it if it is a folder. A missing path is hashed
/// like an empty folder.
fn hash(package: &Path, path: &Path) -> String {
    let mut hasher = blake3::Hasher::new();
    if path.is_absolute() {
        // The source is outside the package, so include the package's location. In another
        // checkout, a reference such as `../shared.rs` could lead to a different file, so the hash
        // must not match there.
        hasher.update(package.as_os_str().as_encoded_bytes());
    }
    let top = package.join(path);
    for file in walk(&top) {
        let name = file.strip_prefix(&top).unwrap_or(&file).as_os_str().as_encoded_bytes();
        hasher.update(blake3::hash(name).as_bytes());
        hasher.update(blake3::hash(&std::fs::read(&file).unwrap_or_default()).as_bytes());
    }
    hasher.finalize().to_hex().to_string()
}
