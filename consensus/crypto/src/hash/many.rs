//! Hashes many short values at once.
//!
//! One compression keeps the processor waiting for its own results, while sixteen side by side take
//! hardly longer. The `blake3` crate does that only for whole blocks, so the rest of each value is
//! compressed alone.

use super::{Digest, Domain, context_key, hash};
use blake3::platform::{Platform, le_bytes_from_words_32, words_from_le_bytes_32};
use blake3::{BLOCK_LEN, IncrementCounter};
use borsh::BorshSerialize;

// The flags of the BLAKE3 specification.
const CHUNK_START: u8 = 1;
const CHUNK_END_AND_ROOT: u8 = 2 | 8;
const KEYED_HASH: u8 = 16;
const DERIVE_KEY_MATERIAL: u8 = 64;

/// Returns [`hash_of`](super::hash_of) each value. It is fastest if neighbours have the same
/// length, of less than 192 bytes.
#[must_use]
pub fn hash_each<T: BorshSerialize>(
    domain: Domain,
    values: impl IntoIterator<Item = T>,
) -> Vec<Digest> {
    each(&context_key(domain), DERIVE_KEY_MATERIAL, values, |bytes| hash(domain, bytes))
}

/// The same with [`blake3::keyed_hash`].
#[must_use]
pub fn keyed_hash_each<T: BorshSerialize>(
    key: &[u8; 32],
    values: impl IntoIterator<Item = T>,
) -> Vec<Digest> {
    each(key, KEYED_HASH, values, |bytes| Digest(blake3::keyed_hash(key, bytes).into()))
}

fn each<T: BorshSerialize>(
    key: &[u8; 32],
    mode: u8,
    values: impl IntoIterator<Item = T>,
    alone: impl Fn(&[u8]) -> Digest,
) -> Vec<Digest> {
    let mut bytes = Vec::new();
    let append = |value: T| {
        let start = bytes.len();
        value.serialize(&mut bytes).expect("writing to a vector cannot fail");
        start..bytes.len()
    };
    let places = Vec::from_iter(values.into_iter().map(append));
    let inputs = Vec::from_iter(places.into_iter().filter_map(|place| bytes.get(place)));
    let mut digests = Vec::with_capacity(inputs.len());
    for run in inputs.chunk_by(|one, next| one.len() == next.len()) {
        let length = run.first().map_or(0, |input| input.len());
        let last = if length.is_multiple_of(BLOCK_LEN) { CHUNK_END_AND_ROOT } else { 0 };
        let states = match length {
            1..64 => vec![*key; run.len()],
            64..128 => whole_blocks::<64>(key, mode, last, run),
            128..192 => whole_blocks::<128>(key, mode, last, run),
            _ => {
                digests.extend(run.iter().map(|input| alone(input)));
                continue;
            }
        };
        digests.extend(states.iter().zip(run).map(|(state, input)| finish(state, mode, input)));
    }
    digests
}

/// Returns the state after the first `N` bytes of each input. The last block gets the flags `last`.
fn whole_blocks<const N: usize>(
    key: &[u8; 32],
    mode: u8,
    last: u8,
    inputs: &[&[u8]],
) -> Vec<[u8; 32]> {
    let heads = Vec::from_iter(inputs.iter().filter_map(|input| input.first_chunk::<N>()));
    let (key, mut states) = (words_from_le_bytes_32(key), vec![[0; 32]; heads.len()]);
    let out = states.as_flattened_mut();
    Platform::detect().hash_many(
        &heads,
        &key,
        0,
        IncrementCounter::No,
        mode,
        CHUNK_START,
        last,
        out,
    );
    states
}

/// Returns the hash of `input`, given the `state` after its whole blocks.
fn finish(state: &[u8; 32], mode: u8, input: &[u8]) -> Digest {
    let (blocks, rest) = input.as_chunks::<BLOCK_LEN>();
    let Ok(length @ 1..) = u8::try_from(rest.len()) else { return Digest(*state) };
    let (mut state, mut block) = (words_from_le_bytes_32(state), [0; BLOCK_LEN]);
    block.split_at_mut(rest.len()).0.copy_from_slice(rest);
    let flags = mode | CHUNK_END_AND_ROOT | if blocks.is_empty() { CHUNK_START } else { 0 };
    Platform::detect().compress_in_place(&mut state, &block, length, 0, flags);
    Digest(le_bytes_from_words_32(&state))
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Raw(Vec<u8>);

    impl BorshSerialize for Raw {
        fn serialize<W: std::io::Write>(&self, writer: &mut W) -> std::io::Result<()> {
            writer.write_all(&self.0)
        }
    }

    #[test]
    fn values_of_every_length_and_number_get_the_hashes_that_they_get_alone() {
        let raw = |length: usize, number: usize| {
            Raw((0..length).map(|at| (at * 7 + number * 13) as u8).collect())
        };
        let run = |length: usize| (0..=length % 37).map(move |number| raw(length, number));
        let values = Vec::from_iter((0..=260).chain([1_024, 1_025, 64, 128]).flat_map(run));
        let derived = |it: &Raw| Digest(blake3::derive_key(Domain::Payment.context(), &it.0));
        assert_eq!(hash_each(Domain::Payment, &values), Vec::from_iter(values.iter().map(derived)));
        let keyed = |it: &Raw| Digest(blake3::keyed_hash(&[9; 32], &it.0).into());
        assert_eq!(keyed_hash_each(&[9; 32], &values), Vec::from_iter(values.iter().map(keyed)));
    }
}
