//! Finds the installed `smt-node` executable, its compiled circuits, and a directory for proving
//! keys.
//!
//! The executable is `PREFIX/bin/smt-node`, and its files are in `PREFIX/share/smt-node`. The
//! prefix is the unpacked release archive, or `/usr` for the Debian package. The prefix can be
//! read-only, so nothing is written there.

use smt_zk::artefacts;
use std::path::{Path, PathBuf};
use std::{env, io};

#[derive(Debug, thiserror::Error)]
#[error(
    "the compiled circuit {name} is not in {searched}; install the whole archive or the Debian \
     package of smt-node"
)]
/// The error for a compiled circuit that is not installed.
pub struct NoCircuit {
    name: String,
    searched: String,
}

/// Finds the directory that holds the compiled circuit `name`. It tries `given` (from `--circuits`)
/// first, and then the installation.
pub fn find_circuit(given: Option<&Path>, name: &str) -> Result<PathBuf, NoCircuit> {
    let installed = prefix().join("share/smt-node/circuits");
    let folders = || given.into_iter().chain([installed.as_path()]);
    folders().find(|folder| artefacts::is_there(folder, name)).map(Path::to_owned).ok_or_else(
        || {
            let searched: Vec<String> =
                folders().map(|folder| folder.display().to_string()).collect();
            NoCircuit { name: name.to_owned(), searched: searched.join(" or ") }
        },
    )
}

/// Returns the directory for proving keys: `given` (from `--circuits`), or else a folder in the
/// user's cache. Only a development network's keys go into the cache, and they can be regenerated.
pub fn key_folder(given: Option<&Path>) -> PathBuf {
    given.map_or_else(|| cache().join("smt-node"), Path::to_owned)
}

fn cache() -> PathBuf {
    let choices = [
        env::var_os("XDG_CACHE_HOME").map(PathBuf::from),
        env::home_dir().map(|home| home.join(".cache")),
    ];
    choices
        .into_iter()
        .flatten()
        .find(|folder| folder.is_absolute())
        .unwrap_or_else(|| "/var/cache".into())
}

/// Returns the path of the installed program, with symbolic links resolved. If the installation was
/// upgraded while this process ran, the path leads to the new program. That is intended, because
/// the circuits installed beside it are new too.
pub fn program() -> io::Result<PathBuf> {
    let running = env::current_exe()?;
    // Linux appends " (deleted)" to the path of a running program whose file has been replaced.
    let replaced = running.to_str().and_then(|name| name.strip_suffix(" (deleted)"));
    replaced.map_or_else(|| running.canonicalize(), |name| Ok(PathBuf::from(name)))
}

/// Returns the installation's prefix. Falls back to `/usr`, the Debian package's prefix, if the
/// program's path is unknown.
fn prefix() -> PathBuf {
    program().unwrap_or_default().ancestors().nth(2).unwrap_or(Path::new("/usr")).to_owned()
}
