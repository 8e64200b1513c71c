//! Keeps an application's generated clients and its web page up to date during `object dev`.

use crate::client::{Client, write_for_folder};
use crate::session::usage;
use clap::ValueEnum as _;
use serde_json::Value;
use smt_base::output::{Exit, Failure, say};
use smt_codegen::Language;
use smt_ledger::objects::Description;
use std::fs::read_to_string;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// Generates typed clients from `description`, the interface of the program in `folder`. The table
/// `package.metadata.smt.clients` in its `Cargo.toml` maps each wanted language to an output
/// folder.
pub fn write_clients(folder: &Path, description: &Description) -> Result<(), Failure> {
    let manifest: Option<Value> =
        read_to_string(folder.join("Cargo.toml")).ok().and_then(|text| toml::from_str(&text).ok());
    let Some(clients) =
        manifest.as_ref().and_then(|manifest| manifest.pointer("/package/metadata/smt/clients"))
    else {
        return Ok(());
    };
    let malformed = || {
        usage(
            r#"`clients` in Cargo.toml gives a folder for typescript, python or rust: { typescript = "web/generated" }"#,
        )
    };
    for (language, out) in clients.as_object().ok_or_else(malformed)? {
        let (language, out) =
            Language::from_str(language, false).ok().zip(out.as_str()).ok_or_else(malformed)?;
        let source = folder.to_string_lossy().into_owned();
        // Detect whether the library has to be copied, and replace an old client without asking.
        write_for_folder(
            &Client { source, out: folder.join(out), language, library: None, yes: true },
            description,
        )?;
    }
    Ok(())
}

/// A shell that runs `npm run watch`, and stops it when the shell's standard input is closed. The
/// system closes that pipe when this process exits, even by SIGKILL.
pub struct Bundler(Child);

impl Bundler {
    /// Installs the page's packages if they are missing, and starts the `watch` script. Returns
    /// `None` if the folder has no such script.
    pub fn start(folder: &Path) -> Result<Option<Bundler>, Failure> {
        let Ok(text) = read_to_string(folder.join("package.json")) else { return Ok(None) };
        let manifest: Value = serde_json::from_str(&text)
            .map_err(|error| failed(format!("package.json: {error}")))?;
        if manifest.pointer("/scripts/watch").is_none() {
            return Ok(None);
        }
        if Command::new("npm").arg("--version").output().is_err() {
            return Err(failed(
                "cannot run npm; install Node.js 26 or later from https://nodejs.org",
            ));
        }
        if !folder.join("node_modules").exists() {
            install(folder)?;
        }
        // Bundlers exit if they have no standard input, so the shell passes its own standard input
        // on to the script. The shell gets its own process group, so that `kill 0` does not reach
        // this process.
        let mut shell = Command::new("sh");
        shell
            .args(["-c", "exec 3<&0; npm run --silent watch <&3 >&2 & read -r line; kill 0"])
            .process_group(0);
        Ok(Some(Bundler(shell.current_dir(folder).stdin(Stdio::piped()).spawn().map_err(failed)?)))
    }
}

impl Drop for Bundler {
    fn drop(&mut self) {
        // `wait` first closes the shell's standard input, which makes it stop.
        drop(self.0.wait());
    }
}

fn install(folder: &Path) -> Result<(), Failure> {
    say("Installing the page's packages with `npm install`.");
    let mut npm = Command::new("npm");
    match npm
        .current_dir(folder)
        .args(["install", "--no-audit", "--no-fund"])
        .stdout(std::io::stderr())
        .status()
    {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(failed(format!("`npm install` has failed ({status})"))),
        Err(error) => Err(failed(format!("cannot run npm: {error}"))),
    }
}

fn failed(cause: impl std::fmt::Display) -> Failure {
    Failure::text(Exit::Failed, "build", format!("the page cannot be built: {cause}"))
}
