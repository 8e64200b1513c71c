//! Converts verifying keys and proofs from the JSON of the prover snarkjs into the bytes that
//! `groth16_verify` accepts. The program does this itself, so that the node needs no text parser as
//! part of consensus.
//!
//! All coordinates are decimal strings, so it is enough to collect the strings that follow each
//! field's name. A JSON parser would double the size of a program, and the node checks the points
//! anyway.

use super::elements::parse_decimal;
use crate::call::{Refusal, Result};
use crate::data::Bytes;

/// The third projective coordinate of a finite point, which is 1, as snarkjs writes it in G1 and in
/// G2.
const G1: &[&str] = &["1"];
const G2: &[&str] = &["1", "0"];

/// Reads the text of `verification_key.json`, or refuses with `bad_verifying_key`. To save fuel,
/// call this once in the object's constructor, `init`, and store the result.
pub fn key_from_json(json: &str) -> Result<Bytes> {
    let fields =
        [("vk_alpha_1", G1), ("vk_beta_2", G2), ("vk_gamma_2", G2), ("vk_delta_2", G2), ("IC", G1)];
    read(json, &fields, "bad_verifying_key")
}

/// Reads the text of `proof.json`, or of `JSON.stringify(proof)`. Refuses with `bad_proof`.
pub fn proof_from_json(json: &str) -> Result<Bytes> {
    read(json, &[("pi_a", G1), ("pi_b", G2), ("pi_c", G1)], "bad_proof")
}

/// Returns the concatenated coordinates of the points in the JSON's `fields`. Each field is given
/// by its name and by `G1` or `G2`. `kind` is the kind of the error for a missing or malformed
/// field.
fn read(json: &str, fields: &[(&str, &[&str])], kind: &str) -> Result<Bytes> {
    let strings: Vec<&str> = json.split('"').skip(1).step_by(2).collect();
    let mut bytes = Bytes::new();
    for (name, one) in fields {
        let refusal = || {
            Refusal::new(kind, format!("`{name}` is not as snarkjs writes it for groth16 on bn128"))
        };
        bytes.extend_from_slice(points(&strings, name, one).ok_or_else(refusal)?.as_flattened());
    }
    Ok(bytes)
}

/// Returns the x and y coordinates of the points in the field `name`. `strings` holds all quoted
/// strings of the JSON, so the field ends at the next string that begins with a letter. `one` is
/// the third coordinate that each point must have.
fn points(strings: &[&str], name: &str, one: &[&str]) -> Option<Vec<[u8; 32]>> {
    let rest = strings.splitn(2, |string| *string == name).nth(1)?;
    let numbers = rest
        .split(|string| string.starts_with(|first: char| first.is_ascii_alphabetic()))
        .next()?;
    let mut coordinates = Vec::with_capacity(numbers.len());
    for point in numbers.chunks(3 * one.len()) {
        for text in point.strip_suffix(one).filter(|affine| affine.len() == 2 * one.len())? {
            coordinates.push(parse_decimal(text)?);
        }
    }
    (!coordinates.is_empty()).then_some(coordinates)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::zk::elements::element;

    #[test]
    fn fields_may_come_in_any_order_but_points_must_be_whole_and_finite() {
        let json = r#"{"pi_c":["8","9","1"],"curve":"bn128", "pi_a": ["2", "3", "1"],"pi_b":[["4","5"],["6","7"],["1","0"]]}"#;
        assert_eq!(proof_from_json(json).unwrap(), (2..=9).flat_map(element).collect::<Bytes>());
        for (from, to) in
            [("pi_a", "A"), (r#""9","1""#, r#""9","0""#), (r#""8","#, ""), ("5", "-5"), ("0", "1")]
        {
            assert_eq!(
                proof_from_json(&json.replace(from, to)).unwrap_err().kind,
                "bad_proof",
                "{from}"
            );
        }
        assert_eq!(key_from_json(json).unwrap_err().kind, "bad_verifying_key");
    }
}
