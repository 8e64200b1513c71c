//! Runs a witness program in Node, some fifty times as fast as in the interpreter. Node is there
//! where circuits were compiled; without it the interpreter is used.

use super::WitnessError;
use crate::Inputs;
use ark_bn254::Fr;
use smt_types::crypto::Field;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

const SCRIPT: &str = include_str!("node.mjs");
/// What the script adds to the program's own codes.
const STOPPED: i32 = 10;

/// All signals, or `None` where there is no Node that runs this.
///
/// # Errors
/// As of the interpreter: [`WitnessError::False`] for a false statement.
pub(super) fn signals(program: &Path, inputs: &Inputs) -> Option<Result<Vec<Fr>, WitnessError>> {
    let mut node = Command::new("node");
    node.args(["--input-type=module", "-e", SCRIPT]).arg(program);
    let mut child =
        node.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().ok()?;
    // The script reads all of it before it writes anything.
    let given = child.stdin.take().map(|mut stdin| stdin.write_all(json(inputs).as_bytes()));
    let ended = child.wait_with_output().ok()?;
    match ended.status.code() {
        Some(0) if matches!(given, Some(Ok(()))) => {
            Some(ended.stdout.as_chunks().0.iter().map(element).collect())
        }
        Some(code) if code == STOPPED.saturating_add(super::ASSERTION) => {
            Some(Err(WitnessError::False))
        }
        Some(code) if code > STOPPED => {
            Some(Err(WitnessError::Stopped(code.saturating_sub(STOPPED))))
        }
        Some(2) => {
            Some(Err(WitnessError::Inputs(String::from_utf8_lossy(&ended.stderr).into_owned())))
        }
        // Too old, killed, or out of memory.
        _ => None,
    }
}

fn element(bytes: &[u8; 32]) -> Result<Fr, WitnessError> {
    let mut bytes = *bytes;
    bytes.reverse();
    Ok(Field::from_bytes(bytes).map_err(|_| WitnessError::Element)?.to_ark())
}

/// Names and hex numbers need no escapes.
fn json(inputs: &Inputs) -> String {
    let quoted = |value: &Field| {
        let digits: Vec<String> =
            value.as_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
        format!("\"{}\"", digits.concat())
    };
    let given = inputs.0.iter().filter(|(_, values)| !values.is_empty());
    let fields = given.map(|(name, values)| {
        let values: Vec<String> = values.iter().map(quoted).collect();
        format!("\"{name}\":[{}]", values.join(","))
    });
    format!("{{{}}}", fields.collect::<Vec<_>>().join(","))
}
