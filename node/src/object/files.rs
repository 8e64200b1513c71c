//! Paths in the files that commands write.

use std::path::{Component, Path, PathBuf};

/// The way from a folder to another path. Both are absolute.
pub(super) fn relative(folder: &Path, other: &Path) -> PathBuf {
    let common =
        folder.components().zip(other.components()).take_while(|(own, other)| own == other).count();
    let up = folder.components().skip(common).map(|_| Component::ParentDir);
    up.chain(other.components().skip(common)).collect()
}
