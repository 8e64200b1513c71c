//! Checks that the installed Rust can compile shared objects' programs to WebAssembly, and tells
//! the user what to install if it cannot.

use anyhow::{Context, Result, ensure};
use std::path::Path;
use std::process::Command;

/// The target that programs are compiled for.
pub const TARGET: &str = "wasm32-unknown-unknown";

/// The oldest Rust that compiles the SDK.
const OLDEST: &str = env!("CARGO_PKG_RUST_VERSION");

/// Returns the error message for a machine on which `tool`, a part of Rust, cannot be started.
pub fn missing(tool: &str) -> String {
    format!("cannot run {tool}; {}", how_to_install())
}

fn how_to_install() -> String {
    format!(
        "install Rust {OLDEST} or later from https://rustup.rs, then run `rustup target add \
         {TARGET}`"
    )
}

/// Runs `rustc` in `folder`, because rustup chooses the toolchain by the working directory.
pub(crate) fn run_rustc(folder: &Path, args: &[&str]) -> Result<String> {
    let rustc = std::env::var("RUSTC").unwrap_or_else(|_| "rustc".to_owned());
    let output = Command::new(&rustc).current_dir(folder).args(args).output().ok();
    let output = output.with_context(|| missing(&rustc))?;
    ensure!(output.status.success(), "{rustc} fails: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}

/// Checks that the compiler is new enough, and has the standard library for WebAssembly.
///
/// # Errors
/// Either check fails. The message explains what to install.
pub fn check(folder: &Path) -> Result<()> {
    let answer = run_rustc(folder, &["--version"])?;
    let version = answer.split(' ').nth(1).unwrap_or_default();
    let is_old = major_minor(version).is_some_and(|found| Some(found) < major_minor(OLDEST));
    ensure!(!is_old, "Rust {version} is too old; {}", how_to_install());
    let library = run_rustc(folder, &["--print", "target-libdir", "--target", TARGET])?;
    ensure!(
        Path::new(&library).exists(),
        "this Rust cannot compile for WebAssembly yet. Run: rustup target add {TARGET}"
    );
    Ok(())
}

/// Fails if the compiler's messages report a missing linker. Rust needs a linker for the SDK's
/// macros, which run on the host.
pub(crate) fn check_linker(messages: &str) -> Result<()> {
    ensure!(
        !messages.contains("linker `cc` not found"),
        "Rust needs a C compiler as its linker; on Debian, run `apt-get install gcc libc6-dev`"
    );
    Ok(())
}

fn major_minor(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.split('.').map_while(|number| number.parse().ok());
    numbers.next().zip(numbers.next())
}
