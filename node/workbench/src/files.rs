//! Computes the relative paths that commands put into generated files.

use std::path::{Component, Path, PathBuf};

/// Returns the relative path from `folder` to `other`. Both must be absolute.
pub(crate) fn relative(folder: &Path, other: &Path) -> PathBuf {
    let common =
        folder.components().zip(other.components()).take_while(|(own, other)| own == other).count();
    let up = folder.components().skip(common).map(|_| Component::ParentDir);
    up.chain(other.components().skip(common)).collect()
}
