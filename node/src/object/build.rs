//! Compiles a program to a WebAssembly module.

use std::env;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use smt_base::output::{Exit, Failure};
use smt_ledger::objects::Description;

const TARGET: &str = "wasm32-unknown-unknown";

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

/// The module of the program in `folder`, compiled with cargo, which prints errors to the terminal.
///
/// Equal sources give equal modules in any folder, as long as the compiler is the same.
pub(crate) fn build(folder: &Path) -> Result<Vec<u8>> {
    ensure!(folder.join("Cargo.toml").exists(), "no program in {}: it has no Cargo.toml", folder.display());
    let rustc = env::var("RUSTC").unwrap_or_else(|_| "rustc".to_owned());
    let ask = |question: &[&str]| {
        let output = Command::new(&rustc).current_dir(folder).args(question).output();
        let output = output.with_context(|| format!("cannot run {rustc}; is Rust installed? See https://rustup.rs"))?;
        ensure!(output.status.success(), "{rustc} fails: {}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?.trim().to_owned())
    };
    let library = ask(&["--print", "target-libdir", "--target", TARGET])?;
    let hint = "this Rust cannot compile for WebAssembly yet. Run: rustup target add";
    ensure!(Path::new(&library).exists(), "{hint} {TARGET}");

    // Panics name source files. These names must not depend on who compiles, nor on whether Rust's own sources are installed.
    let home = env::var("CARGO_HOME").or_else(|_| env::var("HOME").map(|home| home + "/.cargo")).unwrap_or_default();
    let (sysroot, version) = (ask(&["--print", "sysroot"])?, ask(&["-vV"])?);
    let commit = version.lines().find_map(|line| line.strip_prefix("commit-hash: ")).unwrap_or_default();
    let flags = [
        format!("--remap-path-prefix={home}=/cargo"),
        format!("--remap-path-prefix={sysroot}/lib/rustlib/src/rust=/rustc/{commit}"),
    ];

    let mut cargo = Command::new("cargo");
    cargo.current_dir(folder).env("CARGO_ENCODED_RUSTFLAGS", flags.join("\x1f"));
    cargo.args(["rustc", "--quiet", "--release", "--lib", "--crate-type", "cdylib", "--target", TARGET]);
    cargo.arg("--message-format=json-render-diagnostics");
    PROFILE.iter().for_each(|setting| _ = cargo.args(["--config", &format!("profile.release.{setting}")]));
    // Each call begins with fresh memory, so a large stack would cost time.
    cargo.args(["--", "-Clink-arg=-zstack-size=65536"]);

    let output = cargo.stderr(Stdio::inherit()).output().context("cannot run cargo")?;
    ensure!(output.status.success(), "the program in {} does not compile", folder.display());
    // Cargo names the files that it made, the module last.
    let messages = String::from_utf8(output.stdout)?;
    let module = messages.split('"').rfind(|text| text.ends_with(".wasm")).context("cargo made no module")?;
    std::fs::read(module).with_context(|| format!("cannot read {module}"))
}

/// The description of a program in a folder.
pub(super) fn described(folder: &Path) -> Result<(Vec<u8>, Description), Failure> {
    let module = build(folder).map_err(|error| Failure::text(Exit::Failed, "build", format!("{error:#}")))?;
    let description = smt_ledger::objects::describe(&module)
        .map_err(|error| Failure::text(Exit::Failed, &error.kind, error.text.clone()))?;
    Ok((module, description))
}
