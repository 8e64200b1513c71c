//! The source files of a program, as builds and `object dev` look at them.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

/// The file at a path, or all files below it in the order of their names; none if there is nothing.
/// Within a folder it leaves out hidden files, editors' backups, the folders of build tools, and
/// links to folders.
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

/// When a file was last written or moved, in seconds and nanoseconds. Unlike the time of
/// modification, no tool can set it back.
pub fn changed_at(file: &Metadata) -> (i64, i64) {
    (file.ctime(), file.ctime_nsec())
}
