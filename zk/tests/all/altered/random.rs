//! Numbers out of a seed, the same on every machine.

use ark_bn254::{Fq, Fr};
use ark_ff::PrimeField as _;

/// A stream of numbers: BLAKE3 of a seed and a name.
pub(crate) struct Random(blake3::OutputReader);

impl Random {
    pub(crate) fn new(seed: u64, name: &str, index: u64) -> Random {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&seed.to_le_bytes()).update(&index.to_le_bytes()).update(name.as_bytes());
        Random(hasher.finalize_xof())
    }

    fn bytes(&mut self) -> [u8; 48] {
        let mut out = [0; 48];
        self.0.fill(&mut out);
        out
    }

    /// Below `limit`.
    pub(crate) fn below(&mut self, limit: usize) -> usize {
        let number = u64::from_le_bytes(self.bytes()[..8].try_into().unwrap());
        (number % limit as u64) as usize
    }

    pub(crate) fn of<T: Clone>(&mut self, list: &[T]) -> T {
        list[self.below(list.len())].clone()
    }

    pub(crate) fn fr(&mut self) -> Fr {
        Fr::from_le_bytes_mod_order(&self.bytes())
    }

    pub(crate) fn fq(&mut self) -> Fq {
        Fq::from_le_bytes_mod_order(&self.bytes())
    }
}
