//! The inputs in `corpus/`.

use std::fs;
use std::path::{Path, PathBuf};

/// What comes behind it was found by runs, and stays when the seeds are made anew.
const FOUND: &str = "# found";

fn file(target: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(target)
}

/// The inputs of a target.
///
/// # Panics
/// If there is no such file, or it is not hex.
#[must_use]
pub fn read(target: &str) -> Vec<Vec<u8>> {
    let text = fs::read_to_string(file(target))
        .unwrap_or_else(|error| panic!("the corpus of {target}: {error}"));
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines
        .map(|line| {
            hex::decode(line).unwrap_or_else(|error| panic!("the corpus of {target}: {error}"))
        })
        .collect()
}

/// Names of all files in the folder.
#[must_use]
pub fn names() -> Vec<String> {
    let entries = fs::read_dir(file(""))
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let mut names: Vec<String> = entries.collect();
    names.sort();
    names
}

/// Writes a target's seeds, in place of those that are there.
pub fn write(target: &str, seeds: &[Vec<u8>]) {
    let old = fs::read_to_string(file(target)).unwrap_or_default();
    let found = old.split_once(FOUND).map_or("\n", |(_, found)| found);
    let seeds: String = seeds.iter().map(|seed| format!("{}\n", hex::encode(seed))).collect();
    fs::write(file(target), format!("{seeds}{FOUND}{found}")).unwrap();
}
