//! What each compiled unit in a target folder was made of.
//!
//! Cargo reuses a unit unless one of its sources is newer. So it misses an older file that was
//! moved into place, and it takes the units of another checkout that shares the target folder. We
//! record the hashes of the sources, and let cargo reuse a unit only if they are still the same.
//!
//! A unit without an entry counts as stale. The record's file is empty while cargo runs, so a build
//! that is killed leaves no wrong entry.

use crate::cargo::{Run, Unit};
use crate::files::{changed_at, walk};
use anyhow::{Context, Result};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};

/// Hashes of files and folders. A path within the unit's package is relative to it.
type Hashes = BTreeMap<PathBuf, String>;

/// The record of a target folder. No other build uses the folder until it is dropped.
pub(crate) struct Record {
    file: File,
    /// By the unit's file.
    units: BTreeMap<PathBuf, Hashes>,
    /// The units that cargo has compiled since the record was taken.
    compiled: BTreeSet<PathBuf>,
    /// When it was taken, by the clock that dates files.
    since: (i64, i64),
}

impl Record {
    /// Waits for other builds in the target folder, and takes the entries out of its file.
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

    /// The packages of which a run has reused a unit that may be made of other sources.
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

    /// Writes the record back, with the units of the last run if that has succeeded. `settings`:
    /// further files that the module depends on.
    pub(crate) fn keep(&mut self, run: &Run, settings: &[PathBuf]) -> Result<()> {
        for unit in run
            .units
            .iter()
            .filter(|unit| run.module.is_some() && self.compiled.contains(&unit.file))
        {
            // The module stands for the whole build, because cargo gives it the same path whatever
            // it was linked with.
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
            // The compiler may have read such a file before it changed.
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

/// The hash of a file, of all files in a folder, or of the absence of both.
fn hash(package: &Path, path: &Path) -> String {
    let mut hasher = blake3::Hasher::new();
    if path.is_absolute() {
        // In another checkout, the package may reach another file by the same relative path.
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
