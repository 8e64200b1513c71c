//! The built-in table: an object in every shard that maps strings to strings, and that anyone may
//! change.
//!
//! It serves benchmarks and first experiments. `key_value.json` describes its methods. Each value
//! is stored under the bytes of its key.

use super::built_in::{answer, read};
use super::call::Call;
use super::description::Description;
use super::failure::{refuse, unknown_method};
use super::program::Program;
use smt_types::operation::Outcome;

const LIST_MAX: u32 = 1_000;

/// The program of the built-in table.
#[derive(Clone, Copy, Debug)]
pub struct KeyValue;

impl KeyValue {
    pub(super) const DESCRIPTION: &str = include_str!("key_value.json");

    /// Returns the id of the method with this name.
    #[must_use]
    pub fn method(name: &str) -> Option<u32> {
        let description = Description::read(KeyValue.description()).ok()?;
        description.methods.iter().find(|method| method.name == name).map(|method| method.id)
    }
}

impl Program for KeyValue {
    fn call(&self, method: u32, arguments: &[u8], call: &mut Call) -> Outcome {
        match method {
            1 => {
                let (key, value): (String, String) =
                    read(arguments, 2, "put takes [key, value], two texts")?;
                call.write(key.as_bytes(), Some(value.as_bytes()))?;
                answer(&())
            }
            2 => {
                let (key,): (String,) = read(arguments, 1, "remove takes [key], a text")?;
                let was_there = call.read(key.as_bytes())?.is_some();
                call.write(key.as_bytes(), None)?;
                answer(&was_there)
            }
            3 => {
                let usage = "add takes [key, number], a text and a 64-bit integer";
                let (key, number): (String, i64) = read(arguments, 2, usage)?;
                let value = text(call.read(key.as_bytes())?);
                let before = value.map_or(Ok(0), |value| value.parse::<i64>());
                let before = before.map_err(|_| {
                    refuse("not_a_number", format!("the value of \"{key}\" is no number"))
                })?;
                let too_large =
                    || refuse("overflow", format!("{before} + {number} does not fit 64 bits"));
                let sum = before.checked_add(number).ok_or_else(too_large)?;
                call.write(key.as_bytes(), Some(sum.to_string().as_bytes()))?;
                answer(&sum)
            }
            4 => {
                let (key,): (String,) = read(arguments, 1, "get takes [key], a text")?;
                answer(&text(call.read(key.as_bytes())?))
            }
            5 => {
                let usage = "list takes [after, limit], a text and a number";
                let (mut after, limit): (String, u32) = read(arguments, 2, usage)?;
                let mut pairs = Vec::new();
                for _ in 0..limit.min(LIST_MAX) {
                    let Some((key, value)) = call.next(after.as_bytes(), 0)? else { break };
                    after = text(Some(key)).unwrap_or_default();
                    pairs.push((after.clone(), text(Some(value))));
                }
                answer(&pairs)
            }
            _ => Err(unknown_method(method)),
        }
    }

    fn description(&self) -> &str {
        KeyValue::DESCRIPTION
    }
}

/// Decodes a stored key or value. The lossy conversion changes nothing, because only valid UTF-8 is
/// ever written.
fn text(bytes: Option<Vec<u8>>) -> Option<String> {
    bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}
