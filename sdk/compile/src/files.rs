//! Lists the source files of a program.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

/// Returns `path` if it is a file, or else all files below it, sorted by name. The list is empty if
/// the path does not exist.
///
/// Inside a folder, the walk skips hidden files, editors' backups, the output folders of build
/// tools, and symbolic links to folders.
pub fn walk(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return vec![path.to_owned()];
    }
    let is_source = |entry: &std::fs::DirEntry| {
        let (name, path) = (entry.file_name().to_string_lossy().into_owned(), entry.path());
        let is_built = name == "node_modules" || path.join("CACHEDIR.TAG").exists();
        let is_target = name == "target" && path.with_file_name("Cargo.toml").exists();
        !(name.starts_with('.')
            || name.ends_with('~')
            || is_built
            || is_target
            || path.is_symlink() && path.is_dir())
    };
    let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
    let mut entries: Vec<PathBuf> = entries.filter(is_source).map(|entry| entry.path()).collect();
    entries.sort();
    entries.iter().flat_map(|entry| walk(entry)).collect()
}

/// Returns when a file was last written or moved (its ctime), in seconds and nanoseconds. Unlike
/// the modification time, this time cannot be set back by a tool.
pub fn changed_at(file: &Metadata) -> (i64, i64) {
    (file.ctime(), file.ctime_nsec())
}
