//! Runs a [witness program](super::WitnessProgram) in Node.js.
//!
//! Node.js is about fifty times as fast as the interpreter in `witness.rs`, and is installed on
//! every machine that has compiled the circuits.

use super::WitnessError;
use crate::Inputs;
use ark_bn254::Fr;
use smt_types::crypto::Field;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

/// The script that runs the program. It reads the inputs as JSON from stdin, and writes 32 bytes
/// per signal to stdout. It exits with code 2 if the inputs do not fit the circuit.
const SCRIPT: &str = include_str!("node.mjs");
/// The offset that the script adds to a witness program's error code to form its exit code.
const STOPPED: i32 = 10;

/// Computes all signals in Node. Returns `None` if Node is missing or cannot run the program.
///
/// # Errors
/// As in the interpreter, [`WitnessError::False`] means that the statement is false.
pub(super) fn signals(program: &Path, inputs: &Inputs) -> Option<Result<Vec<Fr>, WitnessError>> {
    let mut node = Command::new("node");
    node.args(["--input-type=module", "-e", SCRIPT]).arg(program);
    let mut child =
        node.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().ok()?;
    // Writing cannot deadlock, because the script reads all its input before it writes anything.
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
        // Node is too old, was killed, or ran out of memory.
        _ => None,
    }
}

fn element(bytes: &[u8; 32]) -> Result<Fr, WitnessError> {
    let mut bytes = *bytes;
    bytes.reverse();
    Ok(Field::from_bytes(bytes).map_err(|_| WitnessError::Element)?.to_ark())
}

/// Encodes the inputs as a JSON object. Nothing is escaped, because it contains only input names
/// and hex numbers.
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
