//! Mutates inputs, determined by a seed.

pub use crate::fuzz_bodies::Random;

impl Random {
    fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }
}

/// An input of `pool`, which is not empty, altered in one to six places; at most `bytes_max` long.
pub fn mutate(random: &mut Random, pool: &[Vec<u8>], bytes_max: usize) -> Vec<u8> {
    let mut bytes = random.pick(pool).clone();
    // Mostly few: what is altered in many places is refused at the first.
    for _ in 0..=random.below(2) * random.below(6) {
        let other = random.pick(pool);
        alter(random, &mut bytes, other);
    }
    bytes.truncate(bytes_max);
    bytes
}

fn alter(random: &mut Random, bytes: &mut Vec<u8>, other: &[u8]) {
    let at = random.below(bytes.len());
    let piece = |random: &mut Random, of: &[u8]| {
        let from = random.below(of.len());
        let most = if random.below(4) == 0 { of.len() } else { 40 };
        of[from..of.len().min(from + 1 + random.below(most))].to_vec()
    };
    if bytes.is_empty() {
        bytes.push(random.next() as u8);
        return;
    }
    match random.below(11) {
        0 | 1 => bytes[at] ^= 1 << random.below(8),
        2 => bytes[at] = random.next() as u8,
        3 | 4 => number(random, bytes, at),
        5 => bytes.truncate(at),
        6 => {
            let end = bytes.len().min(at + 1 + random.below(16));
            bytes.drain(at..end);
        }
        7 => {
            let again = piece(random, bytes);
            bytes.splice(at..at, again).for_each(drop);
        }
        8 if !other.is_empty() => {
            let foreign = piece(random, other);
            bytes.splice(at..at, foreign).for_each(drop);
        }
        9 if !other.is_empty() => {
            // In its place, as one record's field in another's.
            let end = bytes.len().min(other.len()).min(at + 1 + random.below(64));
            if at < end {
                bytes[at..end].copy_from_slice(&other[at..end]);
            }
        }
        _ => bytes.splice(at.., other.get(at..).unwrap_or_default().iter().copied()).for_each(drop),
    }
}

/// Writes a number over one, two, four or eight bytes: one at some border, or one near what stands
/// there, as a length is.
fn number(random: &mut Random, bytes: &mut [u8], at: usize) {
    let width = *random.pick(&[1usize, 2, 4, 4, 8, 8]);
    let Some(place) = bytes.get_mut(at..at + width) else { return };
    let mut old = [0; 8];
    old[..width].copy_from_slice(place);
    let borders = [
        0,
        1,
        0x7f,
        0x80,
        0xff,
        0x100,
        0x7fff,
        0xffff,
        1 << 20,
        1 << 24,
        0x7fff_ffff,
        0xffff_ffff,
        u64::MAX >> 1,
        u64::MAX,
    ];
    let near = u64::from_le_bytes(old).wrapping_add(random.below(7) as u64).wrapping_sub(3);
    let new = if random.below(2) == 0 { *random.pick(&borders) } else { near };
    place.copy_from_slice(&new.to_le_bytes()[..width]);
}
