//! Converts a key to its [path](crate#key-path), the sequence of trits that leads to the key in the
//! ternary trie.
//!
//! The path is the first 162 trits of the fraction key / 2^256. Multiplying a fraction by 3^n moves
//! its next n trits into the integer part. So the conversion needs only exact integer
//! multiplications, and never divides big numbers.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel on fixed-size arrays; every index and width is bounded by a \
              constant"
)]

use crate::Key;

/// The number of trits in a key path. With fewer, two keys could share a path, because
/// `3^162 > 2^256 > 3^161`.
pub const PATH_TRITS: u8 = 162;

/// The number of trits that [`leading_trits`] returns. No more fit into a u64, because
/// `3^40 < 2^64 < 3^41`.
pub const LEADING_TRITS: u8 = 40;
/// The length of an encoded path, in bytes.
pub const PATH_BYTES: usize = 48;

const STEP_TRITS: u32 = LEADING_TRITS as u32;
const STEP: u64 = 3u64.pow(STEP_TRITS);
const LAST_TRITS: u32 = PATH_TRITS as u32 - 4 * STEP_TRITS;

/// Maps each five-trit number to its trits at two bits each, with the first trit in the highest
/// bits.
const FIVE_TRITS: [u16; 243] = {
    let mut table = [0; 243];
    let mut n = 0;
    while n < 243 {
        let (a, b, c, d, e) = (n / 81, n / 27 % 3, n / 9 % 3, n / 3 % 3, n % 3);
        table[n] = (a << 8 | b << 6 | c << 4 | d << 2 | e) as u16;
        n += 1;
    }
    table
};

/// Converts a number of forty trits to a form with two bits per trit. The number is split into
/// halves recursively. Unlike taking off one digit after another, this keeps the divisions
/// independent, so the processor can overlap them.
fn forty_trits(number: u64) -> u128 {
    let ten = |number: u32| {
        u64::from(FIVE_TRITS[(number / 243) as usize]) << 10
            | u64::from(FIVE_TRITS[(number % 243) as usize])
    };
    let twenty = |number: u32| ten(number / 3u32.pow(10)) << 20 | ten(number % 3u32.pow(10));
    let half = 3u64.pow(20);
    u128::from(twenty((number / half) as u32)) << 40 | u128::from(twenty((number % half) as u32))
}

/// The 162 trits of a key, most significant first. Paths sort in the same order as their keys.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KeyPath {
    /// The trits, at two bits each and 32 to a word. The first trit is in the highest bits, and the
    /// unused bits at the end are zero.
    words: [u64; 6],
}

/// Returns the first 40 trits of the path of `key` as one number: `floor(key * 3^40 / 2^256)`,
/// which is below `3^40`.
///
/// These numbers sort like their keys, so most work on paths can use them instead. Costs four
/// multiplications.
#[inline]
pub fn leading_trits(key: &Key) -> u64 {
    take_whole(&mut limbs(key), STEP)
}

impl KeyPath {
    /// Computes the path of `key`, which is `floor(key * 3^162 / 2^256)` in base 3, 40 trits at a
    /// time.
    pub fn new(key: &Key) -> Self {
        let mut fraction = limbs(key);
        let [a, b, c, d] = [(); 4].map(|()| forty_trits(take_whole(&mut fraction, STEP)));
        let last = take_whole(&mut fraction, 3u64.pow(LAST_TRITS));
        // Repack the four pieces of 80 bits into five words of 64. The last two trits go into the
        // sixth word.
        let words = [
            (a >> 16) as u64,
            (a << 48) as u64 | (b >> 32) as u64,
            (b << 32) as u64 | (c >> 48) as u64,
            (c << 16) as u64 | (d >> 64) as u64,
            d as u64,
            (last / 3) << 62 | (last % 3) << 60,
        ];
        Self { words }
    }

    /// Returns the trit (0, 1 or 2) at `index`. Index 0 is the most significant trit.
    ///
    /// Returns 0 for indices from [`PATH_TRITS`] on.
    pub fn trit(&self, index: u8) -> u8 {
        let index = usize::from(index);
        self.words.get(index / 32).map_or(0, |word| (word >> (62 - 2 * (index % 32)) & 3) as u8)
    }

    /// Returns how many leading trits two paths share, which is [`PATH_TRITS`] if they are equal.
    pub fn common_trits(&self, other: &Self) -> u8 {
        for (i, (a, b)) in self.words.iter().zip(&other.words).enumerate() {
            if a != b {
                return (i * 32) as u8 + ((a ^ b).leading_zeros() / 2) as u8;
            }
        }
        PATH_TRITS
    }

    /// Keeps the first `len` trits and sets the rest to zero. The result is the smallest path with
    /// that prefix.
    #[must_use]
    pub fn prefix(&self, len: u8) -> Self {
        let mut words = self.words;
        for (i, word) in (0u8..).zip(&mut words) {
            *word &= match len.saturating_sub(i * 32) {
                0 => 0,
                used @ 1..32 => u64::MAX << (64 - 2 * used),
                _ => u64::MAX,
            };
        }
        Self { words }
    }

    /// Returns this path with the trit at `index` set to `trit`, which is 0, 1 or 2. An index from
    /// [`PATH_TRITS`] on changes nothing.
    #[must_use]
    pub fn with_trit(mut self, index: u8, trit: u8) -> Self {
        if index < PATH_TRITS {
            let (word, shift) = (&mut self.words[usize::from(index / 32)], 62 - 2 * (index % 32));
            *word = *word & !(3 << shift) | u64::from(trit.min(2)) << shift;
        }
        self
    }

    /// Encodes the path at two bits per trit, with the first trit in the highest bits of the first
    /// byte.
    pub fn to_bytes(&self) -> [u8; PATH_BYTES] {
        let mut bytes = [0; PATH_BYTES];
        for (part, word) in bytes.as_chunks_mut().0.iter_mut().zip(&self.words) {
            *part = word.to_be_bytes();
        }
        bytes
    }

    /// Decodes the output of [`KeyPath::to_bytes`], and returns `None` for any other bytes. A
    /// decoded path need not belong to any key, because there are more paths than keys.
    pub fn from_bytes(bytes: &[u8; PATH_BYTES]) -> Option<Self> {
        let mut words = [0u64; 6];
        for (word, part) in words.iter_mut().zip(bytes.as_chunks().0) {
            *word = u64::from_be_bytes(*part);
        }
        let path = Self { words };
        // No pair of bits may be 0b11, and the padding after the last trit must be zero.
        let are_trits = words.iter().all(|word| word & (word >> 1) & 0x5555_5555_5555_5555 == 0);
        (are_trits && path.prefix(PATH_TRITS) == path).then_some(path)
    }

    /// Whether trits `from..to` of two paths are equal.
    pub fn agrees(&self, other: &Self, from: u8, to: u8) -> bool {
        (from..to).all(|i| self.trit(i) == other.trit(i))
    }
}

impl core::fmt::Debug for KeyPath {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        (0..PATH_TRITS).try_for_each(|i| write!(f, "{}", self.trit(i)))
    }
}

/// Reads the big-endian key into little-endian limbs. They represent a fraction, in units of
/// 2^-256.
#[inline]
fn limbs(key: &Key) -> [u64; 4] {
    let mut fraction = [0u64; 4];
    for (limb, bytes) in fraction.iter_mut().rev().zip(key.as_chunks().0) {
        *limb = u64::from_be_bytes(*bytes);
    }
    fraction
}

/// Multiplies `fraction` by `factor`. Returns the product's integer part, and leaves its fractional
/// part in `fraction`.
#[inline]
fn take_whole(fraction: &mut [u64; 4], factor: u64) -> u64 {
    let mut carry = 0u64;
    for limb in fraction {
        let product = u128::from(*limb) * u128::from(factor) + u128::from(carry);
        *limb = product as u64;
        carry = (product >> 64) as u64;
    }
    carry
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::vec;
    use alloc::vec::Vec;
    use proptest::prelude::*;

    /// One trit at a time by tripling the bytes: the definition, with no 40-trit steps.
    fn trits_by_tripling(key: &Key) -> Vec<u8> {
        let mut rest = *key;
        let mut trits = Vec::new();
        for _ in 0..PATH_TRITS {
            let mut carry = 0u16;
            for byte in rest.iter_mut().rev() {
                let tripled = u16::from(*byte) * 3 + carry;
                *byte = tripled as u8;
                carry = tripled >> 8;
            }
            trits.push(carry as u8);
        }
        trits
    }

    fn trits(path: &KeyPath) -> Vec<u8> {
        (0..PATH_TRITS).map(|i| path.trit(i)).collect()
    }

    #[test]
    fn smallest_and_largest_key() {
        assert_eq!(trits(&KeyPath::new(&[0; 32])), vec![0; 162]);
        let largest = KeyPath::new(&[255; 32]);
        assert_eq!(trits(&largest), trits_by_tripling(&[255; 32]));
        assert_eq!(largest.trit(0), 2);
        assert_eq!(largest.trit(PATH_TRITS), 0);
        assert_eq!(largest.trit(255), 0);
    }

    #[test]
    fn bytes_that_are_no_path_are_refused() {
        let largest = KeyPath::new(&[255; 32]).to_bytes();
        assert_eq!(KeyPath::from_bytes(&largest), Some(KeyPath::new(&[255; 32])));
        for (at, byte) in [(0, 0xc0), (20, 0x0c), (40, 0x08), (47, 1)] {
            let mut bytes = [0; PATH_BYTES];
            bytes[at] = byte;
            assert_eq!(KeyPath::from_bytes(&bytes), None, "byte {at} is {byte}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None,
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            ..ProptestConfig::default()
        })]

        #[test]
        fn heads_trits_and_bytes(key: Key, len in 0u8..200, trit in 0u8..3) {
            let path = KeyPath::new(&key);
            prop_assert_eq!(KeyPath::from_bytes(&path.to_bytes()), Some(path));
            let prefix = trits(&path)
                .into_iter()
                .enumerate()
                .map(|(i, t)| if i < usize::from(len) { t } else { 0 });
            prop_assert_eq!(trits(&path.prefix(len)), prefix.collect::<Vec<_>>());
            let mut changed = trits(&path);
            if let Some(position) = changed.get_mut(usize::from(len)) {
                *position = trit;
            }
            prop_assert_eq!(trits(&path.with_trit(len, trit)), changed);
        }

        #[test]
        fn path_is_the_base_3_expansion(key: Key) {
            prop_assert_eq!(trits(&KeyPath::new(&key)), trits_by_tripling(&key));
        }

        #[test]
        fn order_and_common_trits(a: Key, cut in 0usize..32, b: Key) {
            let mut b = b;
            b[..cut].copy_from_slice(&a[..cut]);
            let (pa, pb) = (KeyPath::new(&a), KeyPath::new(&b));
            prop_assert_eq!(pa.cmp(&pb), a.cmp(&b));
            let (ta, tb) = (trits(&pa), trits(&pb));
            let shared = ta.iter().zip(&tb).take_while(|(x, y)| x == y).count();
            prop_assert_eq!(usize::from(pa.common_trits(&pb)), shared);
        }
    }
}
