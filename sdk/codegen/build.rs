//! Lists the files of `smt-client` and of the crates that it needs, for the copy that
//! `smt-node object client` writes.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Each crate's folder in this project, and in the copy.
const CRATES: [(&str, &str); 4] = [
    ("sdk/rust", "smt-client"),
    ("consensus/types", "smt-client/smt-types"),
    ("consensus/crypto", "smt-client/smt-crypto"),
    ("trie/proof", "smt-client/smt-trie-proof"),
];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut list = String::new();
    for (from, to) in CRATES {
        let folder = Path::new("../..").join(from);
        println!("cargo::rerun-if-changed={}", folder.join("src").display());
        for file in [folder.join("Cargo.toml")].into_iter().chain(files(&folder.join("src"))?) {
            let name = file.strip_prefix(&folder)?.to_string_lossy().replace('\\', "/");
            let path = format!(r#"concat!(env!("CARGO_MANIFEST_DIR"), "/../../{from}/{name}")"#);
            writeln!(list, r#"("{to}/{name}", include_bytes!({path})),"#)?;
        }
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("crates.rs"), format!("&[\n{list}]\n"))?)
}

/// The sources in and below a folder, in order: Rust files, and the tables that they embed.
fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            found.extend(files(&path)?);
        } else if path.extension().is_some_and(|extension| extension == "rs" || extension == "bin")
        {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}
