//! Lists the explorer's built files for `src/http/pages.rs`, which embeds them.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

const DIST: &str = "../explorer/dist";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed={DIST}");
    let mut rows = Vec::new();
    for entry in fs::read_dir(DIST)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        let kind = match Path::new(&name).extension().and_then(|ending| ending.to_str()) {
            Some("js") => "text/javascript",
            Some("css") => "text/css",
            Some("wasm") => "application/wasm",
            Some("txt") => "text/plain; charset=utf-8",
            _ => continue,
        };
        rows.push(format!("embed!({name:?}, {kind:?}, \"{DIST}/{name}\")"));
    }
    rows.sort();
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(out.join("dist.rs"), format!("[{}]", rows.join(", ")))
}
