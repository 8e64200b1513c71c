//! Lists the files that `smt-node object new` copies: the SDK for programs, and the examples that
//! serve as templates.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Folders in `sdk/examples`.
const TEMPLATES: [&str; 14] = [
    "arena",
    "cards",
    "chat",
    "counter",
    "escrow",
    "exchange",
    "inscriptions",
    "passkey",
    "queue",
    "sensors",
    "todo",
    "token",
    "tournament",
    "vote",
];

/// The extensions of the files to copy. `zkey` is left out, because users of the template `vote`
/// make their own proving key.
const EXTENSIONS: [&str; 14] = [
    "rs", "toml", "md", "json", "html", "css", "js", "mjs", "ts", "tsx", "py", "txt", "circom",
    "sh",
];

/// The files and folders that tools generate, which are not copied.
const GENERATED: [&str; 6] =
    ["target", "node_modules", "dist", "generated", "venv", "package-lock.json"];

/// Lockfiles that belong to the sources. Any other is left from running an example, and must not
/// change the program.
const LOCKFILES: [&str; 1] = ["vote/package-lock.json"];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let (sdk, mut list) = (Path::new("../../sdk"), String::new());
    for folder in
        TEMPLATES.iter().map(|name| sdk.join("examples").join(name)).chain([sdk.join("object")])
    {
        // Skip integration tests, because they import their package by name, and `object new`
        // renames it.
        for file in
            files(&folder)?.into_iter().filter(|file| !file.starts_with(folder.join("tests")))
        {
            // Watch each file and not the whole folder, or running an example would make cargo
            // recompile the node.
            println!("cargo::rerun-if-changed={}", file.display());
            let name = file.strip_prefix(sdk)?.to_string_lossy();
            writeln!(
                list,
                r#"("{name}", include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../sdk/{name}"))),"#
            )?;
        }
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("sdk.rs"), format!("&[\n{list}]\n"))?)
}

/// The source files in and below a folder, in order.
fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten() {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_generated =
            GENERATED.contains(&&*name) && !LOCKFILES.iter().any(|kept| path.ends_with(kept));
        if name.starts_with('.') || name.starts_with("bench") || is_generated {
            continue;
        }
        if path.is_dir() {
            found.extend(files(&path)?);
        } else if path
            .extension()
            .is_some_and(|extension| EXTENSIONS.iter().any(|known| extension == *known))
        {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}
