//! `object client`: generates the typed client of a program. The generated code needs the library
//! `smt-client`, so the command also writes a copy of that library, unless the user's project
//! already has it as a package.

use super::build::compile_program;
use super::files::relative;
use super::operate::CALL_TIMEOUT;
use super::session::{Session, usage};
use super::template::{library_files, write};
use serde_json::{Value, json};
use smt_base::output::{Failure, Report, confirm, one_line, say};
use smt_codegen::{Language, Library};
use smt_ledger::objects::Description;
use std::fs;
use std::path::{Path, PathBuf};

/// The library's name in npm, PyPI and crates.io.
const PACKAGE: &str = "smt-client";

/// A client to generate.
#[derive(Debug)]
pub struct Client {
    /// An object, or the folder of a program.
    pub source: String,
    /// The folder to write to.
    pub out: PathBuf,
    /// The client's language.
    pub language: Language,
    /// Where the client finds its library. With `None`, the project at `out` decides.
    pub library: Option<Library>,
    /// Whether to replace the client of another object or program without asking.
    pub yes: bool,
}

/// Runs `object client` for a program's folder or for an existing object. `session` connects to a
/// node, and is called only if the source is an object.
pub fn run(
    client: &Client,
    session: impl Fn() -> Result<Session, Failure>,
) -> Result<Report, Failure> {
    let folder = Path::new(&client.source);
    if folder.is_dir() {
        return write_for_folder(client, &compile_program(folder)?.1);
    }
    // Verify the description, because the generated client will sign calls based on it.
    let session = session()?;
    let (object, _) = session.verified(&client.source, CALL_TIMEOUT)?;
    write_client(
        client,
        &object.description,
        &format!("at {}", session.format_address(&object.address)),
    )
}

pub(crate) fn write_for_folder(
    client: &Client,
    description: &Description,
) -> Result<Report, Failure> {
    // Use a relative path, so that the generated file is the same in every checkout.
    let relative_path = relative(&resolved(&client.out), &resolved(client.source.as_ref()));
    write_client(client, description, &format!("in the folder ./{}", relative_path.display()))
}

/// Generates the client's file in `--out`, and copies the library there if necessary.
///
/// `place` tells where the program came from, such as `at ADDRESS`. It goes into a `Source:`
/// comment on the file's last line, by which a later run recognises a client of the same program.
fn write_client(
    client: &Client,
    description: &Description,
    place: &str,
) -> Result<Report, Failure> {
    let (out, language) = (client.out.as_path(), client.language);
    let library = client.library.unwrap_or(if has_package(out, language) {
        Library::Package
    } else {
        Library::Copy
    });
    let smt_codegen::Client { name, file, code } =
        smt_codegen::generate(language, description, library);
    let (path, source) =
        (out.join(&file), format!("{} {place}", description.name).escape_default().to_string());
    let label = if matches!(language, Language::Python) { "# Source: " } else { "// Source: " };
    if path.exists() {
        confirm_replacing(&path, &code, (label, &source), client.yes)?;
    }
    write(out, &file, format!("{code}{label}{source}\n"))?;
    if matches!(language, Language::Program) {
        let module = file.trim_end_matches(".rs");
        let human =
            format!("{} has the handles of {name}. Next, add `mod {module};`", path.display());
        return Ok(Report::new(human, json!({ "file": path })));
    }

    let (copy, is_copied) = (copy_in(out, language), matches!(library, Library::Copy));
    if is_copied {
        library_files(language).iter().try_for_each(|(path, text)| write(out, path, text))?;
    } else if copy.exists() {
        say(&format!(
            "The client uses the package {PACKAGE}. If {} is an old copy of it, delete that.",
            copy.display()
        ));
    }
    let next = match language {
        Language::Python if is_copied => {
            format!(". Next: pip install -r {}/requirements.txt", copy.display())
        }
        Language::Rust if is_copied => format!(". Next: cargo add --path {}", copy.display()),
        _ if is_copied => String::new(),
        _ => format!(". It imports the package {PACKAGE}"),
    };
    let json = json!({ "file": path, "library": if is_copied { "copy" } else { "package" } });
    Ok(Report::new(format!("{} is the client of {name}{next}", path.display()), json))
}

/// Checks that the existing file at `path` may be overwritten.
///
/// The program chooses the file's name, so the file may be one that the user wrote, which is an
/// error. It may also be the client of another program with different method ids, in which case the
/// user is asked.
///
/// `code` is the new client. `label` begins the comment on a client's last line, and `source` is
/// the rest of that line in the new client.
fn confirm_replacing(
    path: &Path,
    code: &str,
    (label, source): (&str, &str),
    yes: bool,
) -> Result<(), Failure> {
    let text = fs::read_to_string(path).unwrap_or_default().replace("\r\n", "\n");
    if !text.lines().next().is_some_and(|line| line.ends_with(smt_codegen::NOTICE)) {
        return Err(usage(format!(
            "{} exists and is no generated client: choose another --out",
            path.display()
        )));
    }
    let (old_code, old_source) = text.rsplit_once(label).unwrap_or((&text, "another source"));
    if old_code == code || old_source.trim_end() == source {
        return Ok(());
    }
    let old_source = one_line(old_source.trim_end());
    say(&format!(
        "{} is the client of {old_source}. The client of {source} would replace it.",
        path.display()
    ));
    confirm("Replace it?", yes)
}

fn copy_in(out: &Path, language: Language) -> PathBuf {
    out.join(if matches!(language, Language::Python) { "smt_client" } else { PACKAGE })
}

/// Makes `path` absolute, and resolves links and `..` in the part of it that exists.
fn resolved(path: &Path) -> PathBuf {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let real = |above: &Path| Some(above.canonicalize().ok()?.join(path.strip_prefix(above).ok()?));
    path.ancestors().find_map(real).unwrap_or_else(|| path.clone()).components().collect()
}

/// Returns whether the project around `out` has installed or declares the library's package. A
/// dependency on our copy of the library does not count, so that the copy gets updated.
fn has_package(out: &Path, language: Language) -> bool {
    let out = resolved(out);
    let copy = copy_in(&out, language);
    let found = out.ancestors().find_map(|folder| match language {
        Language::Typescript => npm_has(folder, &copy),
        Language::Python => python_has(folder),
        Language::Rust => cargo_has(folder, &copy),
        Language::Program => Some(true),
    });
    found.unwrap_or(false)
}

/// Checks whether the npm project in `folder` has the package. Returns `None` if the search for the
/// package should continue in the parent folder, as Node's own search does.
fn npm_has(folder: &Path, copy: &Path) -> Option<bool> {
    let manifest = fs::read(folder.join("package.json"))
        .ok()
        .and_then(|bytes| serde_json::from_slice(&bytes).ok());
    let manifest: Value = manifest.unwrap_or_default();
    let lists = ["dependencies", "devDependencies", "peerDependencies", "optionalDependencies"];
    match lists.iter().find_map(|list| manifest.get(list)?.get(PACKAGE)?.as_str()) {
        Some(wanted) => {
            Some(resolved(&folder.join(wanted.strip_prefix("file:").unwrap_or(wanted))) != copy)
        }
        None => folder.join("node_modules").join(PACKAGE).exists().then_some(true),
    }
}

/// Checks whether the `Cargo.toml` in `folder` depends on the package. Returns `None` if `folder`
/// has no manifest, so that the nearest one decides.
fn cargo_has(folder: &Path, copy: &Path) -> Option<bool> {
    let manifest = read_toml(&folder.join("Cargo.toml"))?;
    let wanted = ["dependencies", "dev-dependencies"]
        .iter()
        .find_map(|list| manifest.get(list)?.get(PACKAGE));
    let is_copy = |wanted: &Value| {
        wanted["path"].as_str().is_some_and(|path| resolved(&folder.join(path)) == copy)
    };
    Some(wanted.is_some_and(|wanted| !is_copy(wanted)))
}

/// Checks whether the Python project in `folder` has the package. Returns `None` if the folder has
/// no `pyproject.toml`, no requirements file, and no virtual environment with the package.
fn python_has(folder: &Path) -> Option<bool> {
    let entries = |folder: PathBuf| {
        fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
    };
    let mut pythons =
        [".venv/lib", "venv/lib"].into_iter().flat_map(|lib| entries(folder.join(lib)));
    if pythons.any(|python| python.join("site-packages/smt_client").exists()) {
        return Some(true);
    }
    let is_list = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.starts_with("requirements") && (name.ends_with(".txt") || name.ends_with(".in"))
    };
    let lists: Vec<String> = entries(folder.to_owned())
        .filter(is_list)
        .flat_map(|path| fs::read_to_string(path).ok())
        .collect();
    let project = read_toml(&folder.join("pyproject.toml"));
    if project.is_none() && lists.is_empty() {
        return None;
    }
    let places = [
        "/project/dependencies",
        "/project/optional-dependencies",
        "/dependency-groups",
        "/tool/poetry/dependencies",
    ];
    let declared =
        places.iter().filter_map(|place| project.as_ref()?.pointer(place)).map(Value::to_string);
    let listed =
        lists.iter().flat_map(|list| list.lines()).filter_map(|line| line.split('#').next());
    Some(declared.chain(listed.map(str::to_owned)).any(|text| names_package(&text)))
}

/// Returns whether Python requirements name the package, in any spelling or as a wheel's file name.
fn names_package(text: &str) -> bool {
    let text = text.to_ascii_lowercase().replace('_', "-");
    let words =
        text.split(|character: char| !character.is_ascii_alphanumeric() && character != '-');
    let is_version =
        |rest: &str| rest.strip_prefix('-').is_some_and(|rest| rest.starts_with(char::is_numeric));
    // A line such as `-r smt_client/requirements.txt` refers to the dependencies of our copy, not
    // to the package.
    !text.starts_with("-r")
        && words
            .filter_map(|word| word.strip_prefix(PACKAGE))
            .any(|rest| rest.is_empty() || is_version(rest))
}

fn read_toml(path: &Path) -> Option<Value> {
    toml::from_str(&fs::read_to_string(path).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use Language::{Python, Rust, Typescript};

    #[test]
    fn a_project_that_has_the_package_gets_no_copy() {
        for (language, file, text, has) in [
            (
                Typescript,
                "package.json",
                r#"{"dependencies": {"smt-client": "file:../smt-client-0.1.0.tgz"}}"#,
                true,
            ),
            (
                Typescript,
                "package.json",
                r#"{"dependencies": {"smt-client": "file:src/made/smt-client"}}"#,
                false,
            ),
            (Typescript, "package.json", r#"{"name": "smt-client"}"#, false),
            (Typescript, "node_modules/smt-client/package.json", "{}", true),
            (Rust, "Cargo.toml", "[dependencies]\nsmt-client = '0.1'", true),
            (Rust, "Cargo.toml", "[dependencies]\nsmt-client.path = 'src/made/smt-client'", false),
            (Rust, "Cargo.toml", "[workspace.dependencies]\nsmt-client = '0.1'", false),
            (Python, "pyproject.toml", "[project]\ndependencies = ['SMT_client>=0.1']", true),
            (
                Python,
                "pyproject.toml",
                "[project]\nname = 'smt-client'\ndependencies = ['smt-client-extra']",
                false,
            ),
            (Python, "requirements.txt", "wheels/smt_client-0.1.0-py3-none-any.whl", true),
            (
                Python,
                "requirements.txt",
                "# smt-client\n-r src/made/smt_client/requirements.txt",
                false,
            ),
            (Python, ".venv/lib/python3.11/site-packages/smt_client/py.typed", "", true),
        ] {
            let project = tempfile::tempdir().unwrap();
            write(project.path(), file, text).unwrap();
            assert_eq!(has_package(&project.path().join("src/made"), language), has, "{text}");
        }
    }
}
