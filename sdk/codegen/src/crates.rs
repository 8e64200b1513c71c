//! Produces a copy of the Rust client library, for projects that cannot fetch it from a package
//! registry.
//!
//! `smt-client` verifies receipts with some of the node's own crates, so the copy includes those
//! crates in subfolders. The original manifests inherit settings from this project's workspace. The
//! copy's manifests must be self-contained, because the copy may become part of the user's
//! workspace.

use toml::{Table, Value};

/// The source files and manifests to copy, each as its path in the copy and its content. `build.rs`
/// generates this list.
const FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/crates.rs"));

const LICENCES: [(&str, &[u8]); 2] = [
    ("smt-client/LICENSE-APACHE", include_bytes!("../../../LICENSE-APACHE")),
    ("smt-client/LICENSE-MIT", include_bytes!("../../../LICENSE-MIT")),
];

const WORKSPACE: &str = include_str!("../../../Cargo.toml");

/// Manifest settings that turn off tests, because the copy lacks their dependencies.
const SETTINGS: &str = "[lib]\ntest = false\ndoctest = false\n";

/// Returns the path and content of each file of the copy. All are in the folder `smt-client`.
#[must_use]
pub fn rust_library() -> Vec<(String, Vec<u8>)> {
    let workspace = table(&parse(WORKSPACE), "workspace");
    let copy = |&(path, content): &(&str, &[u8])| match path.strip_suffix("/Cargo.toml") {
        Some(folder) => (
            path.to_owned(),
            standalone(&parse(&String::from_utf8_lossy(content)), &workspace, folder).into_bytes(),
        ),
        None => (path.to_owned(), content.to_owned()),
    };
    FILES.iter().chain(&LICENCES).map(copy).collect()
}

/// Rewrites the manifest of the crate in `folder` of the copy, resolving workspace inheritance and
/// dropping tests and benchmarks.
fn standalone(manifest: &Table, workspace: &Table, folder: &str) -> String {
    let inherited = |section: &str| -> Table {
        let (own, common) = (table(manifest, section), table(workspace, section));
        own.into_iter()
            .map(|(name, value)| (name.clone(), inherit(value, common.get(&name))))
            .collect()
    };
    let (mut package, mut dependencies) = (inherited("package"), inherited("dependencies"));
    package.remove("include");
    package.insert("publish".into(), false.into());
    // `smt-client` is at the root of the copy, and every other crate is in a subfolder that has the
    // crate's name. Point the path dependencies at those subfolders.
    let up = if folder.contains('/') { "../" } else { "" };
    for (name, dependency) in &mut dependencies {
        if let Some(path) = dependency.get_mut("path") {
            *path = format!("{up}{name}").into();
        }
    }
    let sections = [
        ("package", package),
        ("dependencies", dependencies),
        ("features", table(manifest, "features")),
    ];
    let sections = sections
        .map(|(name, section)| Table::from_iter([(name.to_owned(), section.into())]).to_string());
    format!("{}\n{SETTINGS}", sections.join("\n"))
}

/// Replaces `workspace = true` in `own` with the workspace's value, `common`. Returns `own`
/// unchanged if it inherits nothing. If `own` is a dependency with features of its own, they are
/// added to the workspace's features.
fn inherit(own: Value, common: Option<&Value>) -> Value {
    let Some(common) = common.filter(|_| own.get("workspace").is_some()) else { return own };
    let features =
        |of: &Value| of.get("features").and_then(Value::as_array).cloned().unwrap_or_default();
    if features(&own).is_empty() {
        return common.clone();
    }
    let mut merged = common
        .as_table()
        .cloned()
        .unwrap_or_else(|| Table::from_iter([("version".into(), common.clone())]));
    merged.insert("features".into(), [features(common), features(&own)].concat().into());
    merged.into()
}

fn parse(manifest: &str) -> Table {
    manifest.parse().expect("cargo has read this manifest")
}

fn table(of: &Table, name: &str) -> Table {
    of.get(name).and_then(Value::as_table).cloned().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_copy_has_every_crate_that_it_names_and_inherits_nothing() {
        let files = rust_library();
        let has = |path: String| files.iter().any(|(found, _)| *found == path);
        for (folder, text) in
            files.iter().filter_map(|(path, text)| Some((path.strip_suffix("/Cargo.toml")?, text)))
        {
            let text = str::from_utf8(text).unwrap();
            assert!(has(format!("{folder}/src/lib.rs")) && !text.contains("workspace"), "{text}");
            for (name, _) in table(&parse(text), "dependencies")
                .iter()
                .filter(|(_, of)| of.get("path").is_some())
            {
                assert!(has(format!("smt-client/{name}/Cargo.toml")), "add {name} to build.rs");
            }
        }
    }

    #[test]
    fn the_copy_has_every_file_that_its_sources_embed() {
        let files = rust_library();
        for (path, content) in &files {
            let (folder, source) =
                (path.rsplit_once('/').unwrap().0, String::from_utf8_lossy(content));
            for rest in ["include_bytes!(\"", "include_str!(\""]
                .iter()
                .flat_map(|call| source.split(call).skip(1))
            {
                let embedded = format!("{folder}/{}", rest.split('"').next().unwrap());
                assert!(
                    files.iter().any(|(found, _)| *found == embedded),
                    "let build.rs copy {embedded}"
                );
            }
        }
    }
}
