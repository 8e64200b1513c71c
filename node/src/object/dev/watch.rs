//! Builds a program, and notices when an input of that build changes.

use crate::object::build::{Inputs, described_with_inputs};
use crate::object::files::{changed_at, walk};
use smt_base::output::Failure;
use smt_ledger::objects::Description;
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// For each file, when it was changed and its inode.
type Stamps = BTreeMap<PathBuf, ((i64, i64), u64)>;

/// The sources of a program: its own, those of its path dependencies, included files, manifests and cargo's settings.
pub(super) struct Sources {
    folder: PathBuf,
    /// Those of all builds so far, because one that fails names only some.
    inputs: Inputs,
    built: Stamps,
}

impl Sources {
    pub(super) fn new(folder: &Path) -> Sources {
        Sources { folder: folder.to_owned(), inputs: Inputs::new(), built: Stamps::new() }
    }

    /// Compiles them. A file that is saved meanwhile counts as changed afterwards.
    pub(super) fn build(&mut self) -> Result<(Vec<u8>, Description), Failure> {
        let (before, started) = (self.stamps(), SystemTime::now());
        let built = described_with_inputs(&self.folder, &mut self.inputs);
        let was_saved = |file: &Path| file.metadata().and_then(|data| data.modified()).is_ok_and(|time| time > started);
        let mut after = self.stamps();
        // Cargo writes the lock file itself. Of other files, the build tells us something new only if we did not know them.
        after.retain(|file, _| file.ends_with("Cargo.lock") || !(before.contains_key(file) || was_saved(file)));
        self.built = before.into_iter().chain(after).collect();
        built
    }

    /// Whether a file has been changed, added or removed since the last build began.
    pub(super) fn have_changed(&self) -> bool {
        self.stamps() != self.built
    }

    fn stamps(&self) -> Stamps {
        let stamp = |file: PathBuf| file.metadata().ok().map(|data| (file, (changed_at(&data), data.ino())));
        self.inputs.iter().flat_map(|input| walk(input)).filter_map(stamp).collect()
    }
}
