//! Compiles a program to a WebAssembly module, for `smt-node object` and for the tests that need an
//! example.
//!
//! | module | what |
//! | --- | --- |
//! | [`toolchain`] | whether Rust is installed, and what to install if not |
//! | `cargo` | runs cargo and reads its messages |
//! | `flags` | the compiler's flags: the project's, and those that make a build reproducible |
//! | `record` | what each compiled unit was made of, so that a stale one is never used |
//! | [`files`] | a program's source files |
//! | `metering` | rewrites the module so that skipped code costs no fuel |
//! | `advice` | what a network will refuse, and what to do about it |

mod advice;
mod cargo;
pub mod files;
mod flags;
mod metering;
mod record;
pub mod toolchain;

use anyhow::{Context, Result, ensure};
use cargo::{Cargo, Run};
use record::Record;
use smt_ledger::objects::{Description, describe};
use std::collections::BTreeSet;
use std::io::{IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};

/// Why there is no module.
#[derive(Debug, thiserror::Error)]
#[error("{text}")]
pub struct Failure {
    /// `build` if the program cannot be compiled, or else the kind of error with which a network
    /// would refuse its module.
    pub kind: String,
    /// What is wrong and what to do about it, for people.
    pub text: String,
}

/// What builds leave behind, whether or not they succeed.
#[derive(Default)]
pub struct Trace {
    /// The files and folders that any of them has depended on, because one that fails names only
    /// some. Some may not exist.
    pub inputs: BTreeSet<PathBuf>,
    /// The compiler's messages if the last one has not compiled, without colours.
    pub errors: String,
}

/// Returns the module of the program in `folder` and its description, and updates `trace`. The
/// compiler's messages go to standard error, and our own notes and warnings to `say`.
///
/// The module is always made of the sources that the folder has now. Equal sources give equal
/// modules in any folder, as long as the compiler is the same.
///
/// # Errors
/// Rust is missing, the program does not compile, or a network would refuse its module.
pub fn module(
    folder: &Path,
    trace: &mut Trace,
    say: fn(&str),
) -> Result<(Vec<u8>, Description), Failure> {
    let module = compile(folder, trace, say)
        .map_err(|error| Failure { kind: "build".into(), text: format!("{error:#}") })?;
    let description = describe(&module).map_err(|refusal| Failure {
        kind: refusal.kind.to_string(),
        text: advice::refused(&module, &refusal.text),
    })?;
    advice::warnings(&module).for_each(|warning| say(&format!("warning: {warning}")));
    let refined = metering::refine(&module).ok().filter(|refined| describe(refined).is_ok());
    if refined.is_none() {
        say("warning: the module is too close to its limits for finer metering, so code that it \
             skips may cost fuel too");
    }
    Ok((refined.unwrap_or(module), description))
}

fn compile(folder: &Path, Trace { inputs, errors }: &mut Trace, say: fn(&str)) -> Result<Vec<u8>> {
    errors.clear();
    ensure!(
        folder.join("Cargo.toml").exists(),
        "no program in {}: it has no Cargo.toml",
        folder.display()
    );
    if std::io::stderr().is_terminal() {
        say(&format!("Compiling {} …", folder.display()));
    }
    let cargo = Cargo::new(folder, say)?;
    // Other builds wait until the module has been read, because it has the same path in all
    // checkouts.
    let mut record = Record::take(&cargo.out)?;
    let run = without_stale_units(&cargo, &mut record)?;
    inputs.extend(cargo.settings.iter().chain(run.sources()).cloned());
    inputs.extend(
        run.packages
            .iter()
            .flat_map(|package| ["Cargo.toml", "build.rs", "src"].map(|name| package.join(name))),
    );
    record.keep(&run, &cargo.settings)?;

    toolchain::check_linker(&run.messages)?;
    // They are about the user's own sources, and keep their colours.
    drop(std::io::stderr().write_all(run.messages.as_bytes()));
    if run.module.is_none() {
        *errors = anstream::adapter::strip_str(&run.messages).to_string();
    }
    let failed = || {
        format!(
            "the program in {} does not compile{}",
            folder.display(),
            advice::failed(&run.messages)
        )
    };
    let module = run.module.as_ref().with_context(failed)?;
    std::fs::read(module).with_context(|| format!("cannot read {}", module.display()))
}

/// Runs cargo until it reuses nothing that was compiled from other sources. A stale unit can also
/// be why a run fails.
fn without_stale_units(cargo: &Cargo, record: &mut Record) -> Result<Run> {
    let mut cleaned = BTreeSet::new();
    loop {
        let run = cargo.build()?;
        let stale = record.stale(&run);
        if stale.is_empty() {
            return Ok(run);
        }
        ensure!(
            stale.is_disjoint(&cleaned),
            "cargo keeps files of other sources: delete {}",
            cargo.out.display()
        );
        cargo.clean(&stale)?;
        cleaned.extend(stale);
    }
}
