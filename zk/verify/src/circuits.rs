//! Lists the circuits with which a network can be proven, and embeds the verifying keys that
//! development networks use. So the light client needs no key file for such a network.
//!
//! `scripts/generate circuits --keys` writes the files `keys/NAME.vk`. Each holds a verifying key
//! in ark-groth16's compressed form, followed by the key's 32-byte hash.

use crate::groth16::KEY_BYTES;
use crate::poseidon::Poseidon;
use crate::read::element;

/// A circuit with its development key. That key is **insecure**, because it is derived from a
/// public seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Circuit {
    /// The circuit's name in `circuits/main`.
    pub name: &'static str,
    /// The verifying key.
    pub key: &'static [u8; KEY_BYTES],
    /// The hash of the verifying key, as the circuit itself computes it.
    pub vk_hash: [u8; 32],
}

const fn circuit_of(name: &'static str, file: &'static [u8; KEY_BYTES + 32]) -> Circuit {
    let (Some(key), Some(vk_hash)) = (file.first_chunk(), file.last_chunk()) else {
        panic!("both are shorter")
    };
    Circuit { name, key, vk_hash: *vk_hash }
}

static STEP_OF_THREE: Circuit = circuit_of("step-3-3-2", include_bytes!("../keys/step-3-3-2.vk"));
static STEP_OF_FOUR: Circuit = circuit_of("step-2-4-3", include_bytes!("../keys/step-2-4-3.vk"));
static STEP_OF_NINE: Circuit = circuit_of("step-2-9-7", include_bytes!("../keys/step-2-9-7.vk"));

/// `Join`, which combines three proofs at any height, for committees of any size.
pub static JOIN: Circuit = circuit_of("join", include_bytes!("../keys/join.vk"));

/// All circuits.
pub static CIRCUITS: &[Circuit] = &[STEP_OF_THREE, STEP_OF_FOUR, STEP_OF_NINE, JOIN];

/// Returns the `Step` circuit for committees of `replicas` members, or `None` for an unsupported
/// size.
#[must_use]
pub fn step_circuit(replicas: usize) -> Option<&'static Circuit> {
    match replicas {
        3 => Some(&STEP_OF_THREE),
        4 => Some(&STEP_OF_FOUR),
        9 => Some(&STEP_OF_NINE),
        _ => None,
    }
}

/// Returns the circuit that makes a development network's global proof: `Join`, or `Step` if one
/// `Step` covers the network.
///
/// `keys` is the hash over the hashes of the network's two verifying keys, with 0 for a missing
/// `Join` key. This tries every combination of built-in keys, and returns `None` if none matches.
#[must_use]
pub fn top_circuit(keys: &[u8; 32]) -> Option<&'static Circuit> {
    let (keys, mut poseidon) = (element(keys).ok()?, Poseidon::default());
    for step in [&STEP_OF_THREE, &STEP_OF_FOUR, &STEP_OF_NINE] {
        for (top, join_hash) in [(step, [0; 32]), (&JOIN, JOIN.vk_hash)] {
            if poseidon.hash(&[element(&step.vk_hash).ok()?, element(&join_hash).ok()?]) == keys {
                return Some(top);
            }
        }
    }
    None
}
