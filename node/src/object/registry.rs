//! Calls the registry of the node's shard, and asks the user before a call that cannot be undone.

use super::operate::{PATIENCE, Signing};
use super::session::{Session, usage};
use smt_base::output::{Exit, Failure};
use smt_ledger::objects::RegistryMethod;
use std::io::{IsTerminal, Write};

pub(super) fn call(
    session: &Session,
    signer: &Signing,
    method: RegistryMethod,
    arguments: &impl serde::Serialize,
) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    ciborium::into_writer(arguments, &mut bytes).map_err(|error| usage(error.to_string()))?;
    let done = session.operate(signer, (session.registry()?, method as u32, bytes), PATIENCE)?;
    Ok(done.answer.0)
}

/// A hash, an address or a part as an argument.
pub(super) fn bytes(bytes: &[u8]) -> ciborium::Value {
    ciborium::Value::Bytes(bytes.to_vec())
}

/// Asks on the terminal unless the user has said `--yes`, and fails if the answer is no.
pub(super) fn confirm(question: &str, yes: bool) -> Result<(), Failure> {
    if yes {
        return Ok(());
    }
    if !std::io::stdin().is_terminal() {
        return Err(usage("there is no terminal to ask: add --yes"));
    }
    let failed = |error: std::io::Error| Failure::text(Exit::Failed, "terminal", error.to_string());
    eprint!("{question} [y/N] ");
    std::io::stderr().flush().map_err(failed)?;
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer).map_err(failed)?;
    let is_confirmed = ["y", "yes"].contains(&answer.trim().to_lowercase().as_str());
    if is_confirmed { Ok(()) } else { Err(Failure::text(Exit::Failed, "not_confirmed", "nothing was changed")) }
}
