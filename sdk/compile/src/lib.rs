//! Compiles a shared object's program from Rust to a WebAssembly module. It is used by the
//! `smt-node object` commands, and by tests that need an example program.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`toolchain`] | checks that Rust is installed, and explains what to install if not |
//! | `cargo` | runs cargo and reads its messages |
//! | `flags` | combines the project's compiler flags with those for a reproducible build |
//! | `record` | records the sources of each compiled unit, so that a stale one is never used |
//! | [`files`] | lists a program's source files |
//! | `metering` | rewrites the module so that skipped code costs no fuel |
//! | `advice` | explains why a network would refuse a module, and how to fix it |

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

/// The reason why a build produced no usable module.
#[derive(Debug, thiserror::Error)]
#[error("{text}")]
pub struct Failure {
    /// The machine-readable error kind. It is `build` if the program does not compile. Otherwise it
    /// is the error kind that a network would return when it refuses the module.
    pub kind: String,
    /// A message for the user that explains the problem and how to fix it.
    pub text: String,
}

/// Information that accumulates over successive builds of a program, whether or not they succeed.
#[derive(Default)]
pub struct Trace {
    /// The files and folders that any build so far has depended on. They accumulate because a
    /// failed build reports only some of its inputs. Some of the paths may not exist.
    pub inputs: BTreeSet<PathBuf>,
    /// The compiler's messages, without colours, if the last build failed to compile.
    pub errors: String,
}

/// Compiles the program in `folder`, updates `trace`, and returns the module with the description
/// of its interface. The compiler's messages go to standard error, and our own notes and warnings
/// to `say`.
///
/// The module is always built from the folder's current sources. With the same compiler, equal
/// sources give equal modules in any folder.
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
    // The rewrite for metering enlarges the module. If a network would refuse the rewritten module,
    // fall back to the original.
    let refined = metering::refine(&module).ok().filter(|refined| describe(refined).is_ok());
    if refined.is_none() {
        say("warning: the module is too close to its limits for finer metering, so code that it \
             skips may cost fuel too");
    }
    Ok((refined.unwrap_or(module), description))
}

/// Runs cargo on the program in `folder`, and returns the module as the compiler wrote it.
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
    // `Record::take` locks the target folder, and we keep the lock until we have read the module.
    // All checkouts that share the folder write their module to the same path, so another build
    // could otherwise overwrite ours.
    let mut record = Record::take(&cargo.out)?;
    let run = without_stale_units(&cargo, &mut record)?;
    inputs.extend(cargo.settings.iter().chain(run.sources()).cloned());
    inputs.extend(
        run.packages
            .iter()
            .flat_map(|package| ["Cargo.toml", "build.rs", "src"].map(|name| package.join(name))),
    );
    record.save(&run, &cargo.settings)?;

    toolchain::check_linker(&run.messages)?;
    // Print the compiler's messages unfiltered, including their colour codes. They can be trusted,
    // because they come from the user's own sources.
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

/// Runs cargo until it reuses no [`Unit`](cargo::Unit) that was compiled from other sources than
/// the current ones. Failed runs are checked too, because a stale unit can be the cause of the
/// failure.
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
