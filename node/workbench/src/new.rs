//! `smt-node object new`: creates the folder of a new program.
//!
//! A standalone program gets its own copy of the SDK. Inside a Cargo workspace, the program becomes
//! a member and all members share one SDK, because cargo refuses two packages with the same name.

use super::files::relative;
use super::session::usage;
use super::template::{Template, sources, write};
use serde::Deserialize;
use serde_json::{Value, json};
use smt_base::output::{Exit, Failure, Report};
use smt_compile::toolchain;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The content of `.gitignore`, which lists what builds and `object dev` leave in the folder.
const IGNORED: &str = "target\nnode_modules\ndist\ngenerated\n__pycache__\n.venv\n";

/// The name of the SDK's package, and of its folder in a workspace.
const PACKAGE: &str = "smt-object";

/// The `Cargo.toml` of a workspace's root. Parsing fails for a manifest without `[workspace]`.
#[derive(Deserialize)]
struct Manifest {
    workspace: Workspace,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Workspace {
    members: Vec<String>,
    exclude: Vec<PathBuf>,
    dependencies: toml::Table,
}

/// Creates a program from a template. The folder's name becomes that of the program.
pub fn create(folder: &Path, template: Template) -> Result<Report, Failure> {
    let name = folder.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let is_good = name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || ['-', '_'].contains(&letter));
    if !is_good {
        return Err(usage(
            "a program's name has letters, digits, - and _, and begins with a letter",
        ));
    }
    if name.replace('_', "-").starts_with(PACKAGE) {
        return Err(usage(format!(
            "names that begin with {PACKAGE} belong to the SDK: choose another name"
        )));
    }
    if folder.exists() {
        return Err(usage(format!(
            "the folder {} exists already: choose another name",
            folder.display()
        )));
    }
    let above = Path::new(".").join(folder).with_file_name("");
    let real = std::fs::create_dir_all(&above).and_then(|()| above.canonicalize());
    let real = real.map_err(|error| Failure::file(&above, &error))?.join(name);

    let (shown, word) = (folder.display(), shell_word(&folder.to_string_lossy()));
    // This example uses zero-knowledge proofs, whose keys the user has to generate first.
    let keys = match template {
        Template::Vote => format!("(cd {word} && npm install && npm run keys) && "),
        _ => String::new(),
    };
    let mut human =
        format!("{shown}/src/lib.rs is your program. Next: {keys}smt-node object dev {word}");
    // `end` is appended to the manifest. An empty `[workspace]` makes a standalone program the root
    // of its own workspace.
    let (sdk, end) = if let Some((root, workspace)) = workspace_around(&real) {
        human.insert_str(
            0,
            &format!(
                "{name} is a member of the workspace in {}, and shares its SDK.\n",
                root.display()
            ),
        );
        (join(root, &workspace, &real)?, "")
    } else {
        copy_sdk(&real.join("sdk"))?;
        (r#"path = "sdk""#.to_owned(), "\n[workspace]\n")
    };
    for (path, text) in sources(&format!("examples/{template:?}").to_lowercase()) {
        let text =
            if path == "Cargo.toml" { manifest(text, name, &sdk) + end } else { text.to_owned() };
        write(folder, path, &text)?;
    }
    write(folder, ".gitignore", IGNORED)?;
    Ok(Report::new(human, json!({ "folder": folder })))
}

/// Rewrites an example's `Cargo.toml` for the user's package `name`. `sdk` is the part of the
/// dependency that locates the SDK, such as `path = "sdk"`.
fn manifest(example: &str, name: &str, sdk: &str) -> String {
    let line = |line: &str| match line.split(" = ").next() {
        Some("name") => format!("name = {}\n", quoted(name)),
        Some(PACKAGE) => line.replace(r#"path = "../../object""#, sdk) + "\n",
        Some("license" | "publish") => String::new(),
        _ => format!("{line}\n"),
    };
    example.lines().map(line).collect()
}

fn copy_sdk(to: &Path) -> Result<(), Failure> {
    sources("object").try_for_each(|(path, text)| write(to, path, text))
}

/// Finds the workspace that a new package in `folder` should join, and returns it with its root.
fn workspace_around(folder: &Path) -> Option<(&Path, Workspace)> {
    let read = |root: &Path| {
        toml::from_str::<Manifest>(&std::fs::read_to_string(root.join("Cargo.toml")).ok()?).ok()
    };
    let (root, Manifest { workspace }) =
        folder.ancestors().find_map(|root| Some((root, read(root)?)))?;
    let is_excluded =
        workspace.exclude.iter().any(|excluded| folder.starts_with(root.join(excluded)));
    // Never join the node's own workspace. Readers of the README create their first program inside
    // it, and it must stay unchanged.
    let is_ours = workspace.members.iter().any(|member| member == "sdk/object/macros");
    (!is_excluded && !is_ours).then_some((root, workspace))
}

/// Adds the package in `folder` to a workspace, and copies the SDK there unless the workspace has
/// one. Returns the part of the dependency that locates the SDK.
fn join(root: &Path, workspace: &Workspace, folder: &Path) -> Result<String, Failure> {
    let known = if workspace.dependencies.contains_key(PACKAGE) {
        Some("workspace = true".to_owned())
    } else {
        sdk_of_members(root, folder)
    };
    // Let `cargo new` add the package to the workspace. It knows whether the list of members
    // already covers the folder, and edits the list only if it does not.
    let failed = |cause: &str| {
        Failure::text(Exit::Failed, "build", format!("cargo new fails: {}", cause.trim_end()))
    };
    let output = Command::new("cargo")
        .current_dir(root)
        .args(["new", "--quiet", "--lib", "--vcs=none"])
        .arg(folder)
        .output();
    let output =
        output.map_err(|_| Failure::text(Exit::Failed, "build", toolchain::missing("cargo")))?;
    if !output.status.success() {
        return Err(failed(&String::from_utf8_lossy(&output.stderr)));
    }
    let copy = root.join(PACKAGE);
    if known.is_none() && !copy.join("Cargo.toml").exists() {
        copy_sdk(&copy)?;
    }
    Ok(known.unwrap_or_else(|| by_path(folder, &copy)))
}

/// Finds how an existing member of the workspace depends on the SDK, and rewrites that dependency
/// for a package in `folder`.
fn sdk_of_members(root: &Path, folder: &Path) -> Option<String> {
    let output = Command::new("cargo")
        .current_dir(root)
        .args(["metadata", "--no-deps", "--format-version=1"])
        .output()
        .ok()?;
    let metadata: Value = serde_json::from_slice(&output.stdout).ok()?;
    let packages = metadata.get("packages")?.as_array()?;
    let mut dependencies =
        packages.iter().filter_map(|package| package.get("dependencies")?.as_array()).flatten();
    let sdk = dependencies
        .find(|dependency| dependency.get("name").is_some_and(|name| name == PACKAGE))?;
    let text = |key: &str| sdk.get(key)?.as_str();
    match text("path") {
        Some(path) => Some(by_path(folder, path.as_ref())),
        None => text("req")
            .filter(|_| text("source").is_some_and(|source| source.starts_with("registry+")))
            .map(|version| format!("version = {}", quoted(version))),
    }
}

fn by_path(folder: &Path, other: &Path) -> String {
    format!("path = {}", quoted(&relative(folder, other).to_string_lossy()))
}

fn quoted(text: &str) -> String {
    toml::Value::from(text).to_string()
}

/// Formats a text as one argument for a POSIX shell, with quotes only if necessary.
fn shell_word(text: &str) -> String {
    let is_plain = text.chars().all(|letter| letter.is_alphanumeric() || "/._-".contains(letter));
    if is_plain { text.to_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Creates programs below a manifest, and returns the packages that cargo then finds there.
    fn members(manifest: &str, programs: &[&str]) -> Vec<String> {
        let root = tempfile::tempdir().unwrap();
        write(root.path(), "Cargo.toml", manifest).unwrap();
        programs
            .iter()
            .for_each(|program| _ = create(&root.path().join(program), Template::Counter).unwrap());
        let output = Command::new("cargo")
            .current_dir(&root)
            .args(["metadata", "--no-deps", "--format-version=1"])
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
        let packages = metadata["packages"].as_array().unwrap().iter();
        let mut names: Vec<String> =
            packages.map(|package| package["name"].as_str().unwrap().to_owned()).collect();
        names.sort();
        names
    }

    #[test]
    fn programs_of_one_workspace_share_one_sdk() {
        let all = ["a", "b", "smt-object", "smt-object-macros"];
        assert_eq!(members("[workspace]", &["a", "deep/er/b"]), all);
        assert_eq!(
            members("[workspace]\nmembers = ['programs/*']", &["programs/a", "programs/b"]),
            all
        );
        assert_eq!(
            members("[workspace]\nmembers = ['a', 'b']\nexclude = ['c']", &["a", "b", "c"]),
            all
        );
        assert_eq!(
            members("[workspace.dependencies]\nsmt-object = '0.1'", &["a", "b"]),
            ["a", "b"]
        );
    }

    #[test]
    fn each_template_has_a_page_and_tests_and_needs_nothing_outside_its_folder() {
        for template in [Template::Chat, Template::Arena, Template::Queue, Template::Cards] {
            let root = tempfile::tempdir().unwrap();
            create(&root.path().join("mine"), template).unwrap();
            let read =
                |name: &str| std::fs::read_to_string(root.path().join("mine").join(name)).unwrap();
            for name in
                ["Cargo.toml", "src/lib.rs", "src/tests.rs", "package.json", "web/index.html"]
            {
                assert!(!read(name).contains("../"), "{template:?}: {name}");
            }
            let manifest: Value = toml::from_str(&read("Cargo.toml")).unwrap();
            assert_eq!(manifest["package"]["name"], "mine");
            assert_eq!(
                manifest["package"]["metadata"]["smt"]["clients"]["typescript"],
                "web/generated"
            );
            assert_eq!(manifest["dependencies"][PACKAGE]["path"], "sdk");
        }
    }

    #[test]
    fn a_template_keeps_its_lockfile_and_the_features_of_its_sdk() {
        let root = tempfile::tempdir().unwrap();
        create(&root.path().join("poll"), Template::Vote).unwrap();
        let manifest = std::fs::read_to_string(root.path().join("poll/Cargo.toml")).unwrap();
        assert!(manifest.contains(r#"{ path = "sdk", features = ["zk"] }"#), "{manifest}");
        assert!(root.path().join("poll/package-lock.json").exists());
    }

    #[test]
    fn the_next_command_quotes_its_folder() {
        let root = tempfile::tempdir().unwrap();
        let hint = create(&root.path().join("Bob's apps/poll"), Template::Vote).unwrap().human;
        let word = format!(r"'{}/Bob'\''s apps/poll'", root.path().display());
        assert!(hint.contains(&format!("(cd {word} && ")) && hint.ends_with(&word), "{hint}");
    }

    #[test]
    fn a_program_within_a_program_uses_its_sdk() {
        let root = tempfile::tempdir().unwrap();
        ["a", "a/b"]
            .iter()
            .for_each(|program| _ = create(&root.path().join(program), Template::Counter).unwrap());
        assert!(
            std::fs::read_to_string(root.path().join("a/b/Cargo.toml"))
                .unwrap()
                .contains(r#"{ path = "../sdk" }"#)
        );
    }
}
