//! Builds a program for `object dev`, and detects by polling when an input of that build changes.

use crate::build::compile_with_trace;
use smt_base::output::Failure;
use smt_compile::Trace;
use smt_compile::files::{changed_at, walk};
use smt_ledger::objects::Description;
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// What reveals a change of each file: its ctime, in seconds and nanoseconds, and its inode number.
type Stamps = BTreeMap<PathBuf, ((i64, i64), u64)>;

/// The sources of a program: its own, those of its path dependencies, included files, manifests and
/// cargo's settings.
pub struct Sources {
    folder: PathBuf,
    /// The files and folders that any build so far has read, and the last build's errors.
    trace: Trace,
    /// The stamps of the file versions that the last build used.
    built: Stamps,
}

impl Sources {
    /// Watches the program in `folder`, which has not been built yet.
    pub fn new(folder: &Path) -> Sources {
        Sources { folder: folder.to_owned(), trace: Trace::default(), built: Stamps::new() }
    }

    /// Compiles the sources, and returns the WebAssembly module and the description of its
    /// interface. A file that is saved during the build counts as changed afterwards.
    pub fn build(&mut self) -> Result<(Vec<u8>, Description), Failure> {
        let (before, started) = (self.stamps(), SystemTime::now());
        let built = compile_with_trace(&self.folder, &mut self.trace);
        let was_saved = |file: &Path| {
            file.metadata().and_then(|data| data.modified()).is_ok_and(|time| time > started)
        };
        let mut after = self.stamps();
        // Remember the stamps from before the build, so that a file saved during the build counts
        // as changed. Two kinds of file use their stamp from after the build instead. One is
        // `Cargo.lock`, which cargo writes itself. The other is an input that this build has newly
        // discovered, unless it was saved during the build.
        after.retain(|file, _| {
            file.ends_with("Cargo.lock") || !(before.contains_key(file) || was_saved(file))
        });
        self.built = before.into_iter().chain(after).collect();
        built
    }

    /// Returns the compiler's errors of the last build.
    pub fn errors(&self) -> &str {
        &self.trace.errors
    }

    /// Returns whether a file has been changed, added or removed since the last build began.
    pub fn have_changed(&self) -> bool {
        self.stamps() != self.built
    }

    fn stamps(&self) -> Stamps {
        let stamp = |file: PathBuf| {
            file.metadata().ok().map(|data| (file, (changed_at(&data), data.ino())))
        };
        self.trace.inputs.iter().flat_map(|input| walk(input)).filter_map(stamp).collect()
    }
}
