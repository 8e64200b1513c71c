//! Compiles a program to a WebAssembly module.
//!
//! | module | what |
//! | --- | --- |
//! | `toolchain` | whether Rust is installed, and what to install if not |
//! | `cargo` | runs cargo and reads its messages |
//! | `flags` | the compiler's flags: the project's, and those that make a build reproducible |
//! | `record` | what each compiled unit was made of, so that a stale one is never used |
//! | `metering` | rewrites the module so that skipped code costs no fuel |
//! | `advice` | what a network will refuse, and what to do about it |

mod advice;
mod cargo;
mod flags;
mod metering;
mod record;
pub(super) mod toolchain;

use anyhow::{Context, Result, ensure};
use cargo::{Cargo, Run};
use record::Record;
use smt_base::output::{Exit, Failure, say};
use smt_ledger::objects::{Description, describe};
use std::collections::BTreeSet;
use std::io::{IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};

/// Files and folders that a build depends on. Some may not exist.
pub(super) type Inputs = BTreeSet<PathBuf>;

/// What builds leave behind, whether or not they succeed.
#[derive(Default)]
pub(super) struct Trace {
    /// What all of them have read, because one that fails names only some.
    pub(super) inputs: Inputs,
    /// The compiler's messages if the last one has not compiled, without colours.
    pub(super) errors: String,
}

/// The module of the program in `folder`, and its description. Prints the compiler's messages and our warnings.
///
/// The module is always made of the sources that the folder has now. Equal sources give equal modules in any folder, as long as the compiler is
/// the same.
pub(super) fn described(folder: &Path) -> Result<(Vec<u8>, Description), Failure> {
    described_with_trace(folder, &mut Trace::default())
}

/// The same, and updates `trace`.
pub(super) fn described_with_trace(folder: &Path, trace: &mut Trace) -> Result<(Vec<u8>, Description), Failure> {
    let module = compile(folder, trace).map_err(|error| Failure::text(Exit::Failed, "build", format!("{error:#}")))?;
    let description = describe(&module)
        .map_err(|refusal| Failure::text(Exit::Failed, &refusal.kind, advice::refused(&module, &refusal.text)))?;
    advice::warnings(&module).for_each(|warning| say(&format!("warning: {warning}")));
    let refined = metering::refine(&module).ok().filter(|refined| describe(refined).is_ok());
    if refined.is_none() {
        say(
            "warning: the module is too close to its limits for finer metering, so code that it skips may cost fuel too",
        );
    }
    Ok((refined.unwrap_or(module), description))
}

fn compile(folder: &Path, Trace { inputs, errors }: &mut Trace) -> Result<Vec<u8>> {
    errors.clear();
    ensure!(folder.join("Cargo.toml").exists(), "no program in {}: it has no Cargo.toml", folder.display());
    if std::io::stderr().is_terminal() {
        say(&format!("Compiling {} …", folder.display()));
    }
    let cargo = Cargo::new(folder)?;
    // Other builds wait until the module has been read, because it has the same path in all checkouts.
    let mut record = Record::take(&cargo.out)?;
    let run = without_stale_units(&cargo, &mut record)?;
    inputs.extend(cargo.settings.iter().chain(run.sources()).cloned());
    inputs.extend(
        run.packages.iter().flat_map(|package| ["Cargo.toml", "build.rs", "src"].map(|name| package.join(name))),
    );
    record.keep(&run, &cargo.settings)?;

    toolchain::check_linker(&run.messages)?;
    // They are about the user's own sources, and keep their colours.
    drop(std::io::stderr().write_all(run.messages.as_bytes()));
    if run.module.is_none() {
        *errors = anstream::adapter::strip_str(&run.messages).to_string();
    }
    let failed = || format!("the program in {} does not compile{}", folder.display(), advice::failed(&run.messages));
    let module = run.module.as_ref().with_context(failed)?;
    std::fs::read(module).with_context(|| format!("cannot read {}", module.display()))
}

/// Runs cargo until it reuses nothing that was compiled from other sources. A stale unit can also be why a run fails.
fn without_stale_units(cargo: &Cargo, record: &mut Record) -> Result<Run> {
    let mut cleaned = BTreeSet::new();
    loop {
        let run = cargo.build()?;
        let stale = record.stale(&run);
        if stale.is_empty() {
            return Ok(run);
        }
        ensure!(stale.is_disjoint(&cleaned), "cargo keeps files of other sources: delete {}", cargo.out.display());
        cargo.clean(&stale)?;
        cleaned.extend(stale);
    }
}
