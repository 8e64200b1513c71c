//! Runs cargo to compile a shared object's program to a WebAssembly module, and reads from its JSON
//! messages which [`Unit`]s it compiled or reused.

use crate::flags;
use crate::toolchain::{self, TARGET};
use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Settings of the release profile, so that a program's `Cargo.toml` needs none.
const PROFILE: [&str; 7] = [
    "opt-level = 's'",
    "lto = true",
    "codegen-units = 1",
    "panic = 'abort'",
    "strip = true",
    "overflow-checks = true",
    "debug = false",
];

pub(crate) struct Cargo {
    folder: PathBuf,
    root: PathBuf,
    flags: Vec<String>,
    /// The output folder. It is a separate subfolder of the project's target folder, so the user's
    /// own cargo builds do not write to it.
    pub(crate) out: PathBuf,
    /// All paths at which a configuration file would affect the build, such as `.cargo/config.toml`
    /// in each parent folder. Most of these files do not exist.
    pub(crate) settings: Vec<PathBuf>,
}

/// The result of one run of cargo. It lists only packages in local folders, because packages from a
/// registry or a git commit cannot change.
#[derive(Default)]
pub(crate) struct Run {
    /// `None` if the run failed.
    pub(crate) module: Option<PathBuf>,
    pub(crate) messages: String,
    pub(crate) units: Vec<Unit>,
    /// The folders of all local packages, including those that failed to compile.
    pub(crate) packages: BTreeSet<PathBuf>,
}

/// A *unit* is one thing that cargo compiles: a library, a macro crate or a build script.
pub(crate) struct Unit {
    pub(crate) package: String,
    pub(crate) folder: PathBuf,
    /// The file that the unit is compiled to.
    pub(crate) file: PathBuf,
    /// Whether cargo reused the output of an earlier build instead of compiling the unit.
    pub(crate) is_reused: bool,
    /// The files that the compiler read for this unit. For a build script, this includes the files
    /// and folders that the script declares as its inputs.
    pub(crate) sources: BTreeSet<PathBuf>,
}

#[derive(Deserialize)]
struct Metadata {
    target_directory: PathBuf,
    workspace_root: PathBuf,
}

#[derive(Deserialize)]
#[serde(tag = "reason", rename_all = "kebab-case")]
enum CargoMessage {
    CompilerArtifact {
        package_id: String,
        manifest_path: PathBuf,
        filenames: Vec<PathBuf>,
        fresh: bool,
    },
    CompilerMessage {
        package_id: String,
        manifest_path: PathBuf,
        message: Diagnostic,
    },
    BuildScriptExecuted {
        package_id: String,
        out_dir: PathBuf,
    },
}

#[derive(Deserialize)]
struct Diagnostic {
    rendered: Option<String>,
}

impl Cargo {
    /// Checks the Rust installation, and prepares to build the program in `folder`. Notes for the
    /// user are passed to `say`.
    pub(crate) fn new(folder: &Path, say: fn(&str)) -> Result<Cargo> {
        let folder =
            folder.canonicalize().with_context(|| format!("cannot open {}", folder.display()))?;
        toolchain::check(&folder)?;
        let flags = flags::of(&folder, say)?;
        let metadata = run_for_output(Command::new("cargo").current_dir(&folder).args([
            "metadata",
            "--no-deps",
            "--format-version=1",
        ]))?;
        let Metadata { target_directory, workspace_root } = serde_json::from_slice(&metadata)
            .context("cannot read the output of `cargo metadata`")?;
        let mut settings =
            vec![workspace_root.join("Cargo.toml"), workspace_root.join("Cargo.lock")];
        let names =
            [".cargo/config.toml", ".cargo/config", "rust-toolchain.toml", "rust-toolchain"];
        settings.extend(folder.ancestors().flat_map(|above| names.map(|name| above.join(name))));
        Ok(Cargo {
            folder,
            root: workspace_root,
            flags,
            out: target_directory.join("smt-object"),
            settings,
        })
    }

    fn command(&self, verb: &str) -> Command {
        let mut cargo = Command::new("cargo");
        cargo.current_dir(&self.folder).args([verb, "--quiet", "--release"]);
        cargo.env("CARGO_TARGET_DIR", &self.out).env("CARGO_BUILD_BUILD_DIR", &self.out);
        cargo.env("CARGO_ENCODED_RUSTFLAGS", self.flags.join("\x1f"));
        cargo
    }

    /// Compiles the program. A compile error is not an `Err`: the returned run then has no module.
    pub(crate) fn build(&self) -> Result<Run> {
        let mut cargo = self.command("rustc");
        cargo.args(["--lib", "--crate-type", "cdylib", "--target", TARGET, "--message-format"]);
        let has_colours = std::io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none();
        cargo.arg(if has_colours { "json-diagnostic-rendered-ansi" } else { "json" });
        PROFILE.iter().for_each(|setting| {
            _ = cargo.args(["--config", &format!("profile.release.{setting}")])
        });
        // Limit the stack to 64 KiB. Each call of a program starts with newly allocated memory, so
        // a large stack would make every call slower.
        cargo.args(["--", "-Clink-arg=-zstack-size=65536"]);
        // Make only this crate export its shared object. A dependency's shared object provides only
        // the handles of its methods.
        cargo.args(["--cfg", "smt_program"]);
        let output = cargo.output().context("cannot run cargo")?;

        let mut run = Run { packages: [self.folder.clone()].into(), ..Run::default() };
        let lines = output.stdout.split(|byte| *byte == b'\n');
        lines
            .filter_map(|line| serde_json::from_slice(line).ok())
            .for_each(|cargo_message| run.record_message(cargo_message));
        run.messages.push_str(&String::from_utf8_lossy(&output.stderr));
        let out = self.out.canonicalize()?;
        for unit in &mut run.units {
            // If the compiler's list of sources is unreadable, assume that the unit depends on its
            // whole package.
            let read = compiled_from(&unit.file).unwrap_or_else(|| vec![unit.folder.clone()]);
            unit.sources.extend(read.iter().map(|path| self.root.join(path)));
            // Ignore files that build scripts generate, because the scripts' own inputs determine
            // them.
            unit.sources.retain(|path| !path.starts_with(&self.out) && !path.starts_with(&out));
        }
        if output.status.success() {
            let mut files = run.units.iter().map(|unit| &unit.file);
            run.module =
                Some(files.rfind(|file| is_module(file)).context("cargo made no module")?.clone());
        }
        Ok(run)
    }

    pub(crate) fn clean(&self, packages: &BTreeSet<String>) -> Result<()> {
        let packages = || packages.iter().flat_map(|package| ["--package", package]);
        // Clean the output for the host as well as for WebAssembly, because macros and build
        // scripts are compiled for the host.
        run_for_output(self.command("clean").args(packages()))?;
        run_for_output(self.command("clean").args(packages()).args(["--target", TARGET])).map(drop)
    }
}

impl Run {
    /// Returns the sources of all units. The list is incomplete if the run failed.
    pub(crate) fn sources(&self) -> impl Iterator<Item = &PathBuf> {
        self.units.iter().flat_map(|unit| &unit.sources)
    }

    /// Records one of cargo's messages. A build script's sources include the paths in its
    /// `rerun-if-changed` directives.
    fn record_message(&mut self, cargo_message: CargoMessage) {
        let is_local = |package: &str| package.starts_with("path+");
        match cargo_message {
            CargoMessage::CompilerArtifact {
                package_id: package,
                manifest_path,
                filenames,
                fresh,
            } if is_local(&package) => {
                let folder = manifest_path.parent().map(Path::to_owned).unwrap_or_default();
                self.packages.insert(folder.clone());
                let file = filenames.into_iter().next();
                self.units.extend(file.map(|file| Unit {
                    package,
                    folder,
                    file,
                    is_reused: fresh,
                    sources: BTreeSet::new(),
                }));
            }
            CargoMessage::CompilerArtifact { .. } => {}
            CargoMessage::CompilerMessage { package_id, manifest_path, message } => {
                self.packages.extend(
                    manifest_path.parent().filter(|_| is_local(&package_id)).map(Path::to_owned),
                );
                self.messages.extend(message.rendered);
            }
            CargoMessage::BuildScriptExecuted { package_id, out_dir } => {
                let Some(script) = self.units.iter_mut().find(|unit| unit.package == package_id)
                else {
                    return;
                };
                let printed = out_dir.with_file_name("run").join("stdout");
                let printed = std::fs::read_to_string(printed).unwrap_or_default();
                let directives = || {
                    printed
                        .lines()
                        .filter_map(|line| line.trim().strip_prefix("cargo:"))
                        .map(|directive| directive.trim_start_matches(':'))
                };
                let named = directives()
                    .filter_map(|directive| directive.strip_prefix("rerun-if-changed="));
                script.sources.extend(named.map(|path| script.folder.join(path)));
                // A script that names no inputs depends on its whole package.
                if !directives().any(|directive| directive.starts_with("rerun-if-")) {
                    script.sources.insert(script.folder.clone());
                }
            }
        }
    }
}

fn run_for_output(cargo: &mut Command) -> Result<Vec<u8>> {
    let output = cargo.output().ok().with_context(|| toolchain::missing("cargo"))?;
    ensure!(
        output.status.success(),
        "cargo fails:\n{}",
        String::from_utf8_lossy(&output.stderr).trim_end()
    );
    Ok(output.stdout)
}

fn is_module(file: &Path) -> bool {
    file.extension() == Some("wasm".as_ref())
}

/// Returns the source files that the compiler read to produce `file`. Paths inside the workspace
/// are relative to its root.
///
/// This parses the dependency list (`.d` file) that rustc writes, and returns `None` if that list
/// is unreadable. Cargo writes such a list too, but it is unsuitable. It does not record which unit
/// read a file, and it resolves symbolic links, so we would miss a link whose target changes.
fn compiled_from(file: &Path) -> Option<Vec<PathBuf>> {
    let original = if is_module(file) { original_of(file)? } else { file.to_owned() };
    // Each unit has a folder of its own.
    let list = paths_in(original.parent()?).find(|path| path.extension() == Some("d".as_ref()))?;
    // The list consists of rules for `make`, in which a backslash escapes a space.
    let rules = std::fs::read_to_string(list).ok()?.replace("\\ ", "\0");
    let (_, paths) = rules.lines().next()?.split_once(": ")?;
    Some(paths.split(' ').map(|path| path.replace('\0', " ").into()).collect())
}

/// Finds the file of which `module` is cargo's copy, in `build/PACKAGE/HASH/out`. Builds with other
/// flags have left modules of the same name there.
fn original_of(module: &Path) -> Option<PathBuf> {
    let (name, bytes) = (module.file_name()?, std::fs::read(module).ok()?);
    let units = paths_in(&module.with_file_name("build")).flat_map(|package| paths_in(&package));
    units
        .map(|unit| unit.join("out").join(name))
        .filter(|file| std::fs::read(file).is_ok_and(|found| found == bytes))
        .max_by_key(|file| file.metadata().and_then(|it| it.modified()).ok())
}

fn paths_in(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    folder.read_dir().into_iter().flatten().flatten().map(|entry| entry.path())
}
