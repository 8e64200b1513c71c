//! The circuits that a network can be proven with, and their keys.
//!
//! `keys/NAME.vk` is written by `scripts/circuits --keys`: ark-groth16's compressed form, then the 32 bytes of its hash.

use crate::groth16::KEY_BYTES;
use crate::shard::Levels;

/// A circuit, by the shape of the networks it is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Circuit {
    /// Its name in `circuits/main`.
    pub name: &'static str,
    /// There are 3^level shards.
    pub level: u8,
    /// Replicas of each committee.
    pub replicas: u8,
    /// The verifying key.
    pub key: &'static [u8; KEY_BYTES],
    /// Its hash, as the circuit itself computes it.
    pub vk_hash: [u8; 32],
}

const fn circuit_of(name: &'static str, level: u8, replicas: u8, file: &'static [u8; KEY_BYTES + 32]) -> Circuit {
    let (Some(key), Some(vk_hash)) = (file.first_chunk(), file.last_chunk()) else { panic!("both are shorter") };
    Circuit { name, level, replicas, key, vk_hash: *vk_hash }
}

/// All circuits. Their keys are **insecure**: made from a fixed seed.
pub static CIRCUITS: &[Circuit] = &[
    circuit_of("recursive-1-3-2", 1, 3, include_bytes!("../keys/recursive-1-3-2.vk")),
    circuit_of("recursive-2-3-2", 2, 3, include_bytes!("../keys/recursive-2-3-2.vk")),
    circuit_of("recursive-3-3-2", 3, 3, include_bytes!("../keys/recursive-3-3-2.vk")),
    circuit_of("recursive-1-9-7", 1, 9, include_bytes!("../keys/recursive-1-9-7.vk")),
];

/// Levels of the networks that there are circuits for.
pub(crate) const LEVELS: Levels = 1..=3;

/// The circuit for networks of 3^`level` shards with `replicas` each.
#[must_use]
pub fn circuit(level: u8, replicas: usize) -> Option<&'static Circuit> {
    CIRCUITS.iter().find(|circuit| circuit.level == level && usize::from(circuit.replicas) == replicas)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_are_those_of_the_circuits() {
        assert!(LEVELS.into_iter().all(|level| CIRCUITS.iter().any(|circuit| circuit.level == level)));
        assert!(CIRCUITS.iter().all(|circuit| LEVELS.contains(&circuit.level)));
    }
}
