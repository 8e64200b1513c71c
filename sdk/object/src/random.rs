//! Random numbers for programs. Every replica that runs a call draws the same numbers.
//!
//! Each number is a SipHash-2-4 hash whose key comes from the call's [`seed`]. The hashed message
//! contains the object's address, and grows with each draw. SipHash is a pseudorandom function, so
//! knowing some of the numbers reveals nothing about the others.
//!
//! **Anyone who can read the shard's log can compute them all.** In an open network that is
//! everybody, and in a closed network only the node operators. The sequencer can also try many
//! seeds before it chooses one, and a program that calls yours can roll back a result that it
//! dislikes. So these numbers suit games, but not lotteries.

use core::hash::Hasher;
use core::ops::{Range, RangeInclusive};

use crate::context::{object, seed};
use crate::host::{self, Generator};

const EMPTY: &str = "`random` needs a range that is finite and not empty";

/// Returns a uniformly distributed number: `random(1..=6)`, `random(0..cards.len())`,
/// `random(-1.0..1.0)`. See [who can predict it](self).
///
/// # Panics
/// If the range is empty or infinite, or in a getter that a client calls.
#[track_caller]
pub fn random<T>(range: impl RandomRange<T>) -> T {
    range.draw().expect(EMPTY)
}

/// Puts the items into a random order, by the method of Fisher and Yates. See [who can predict
/// it](self).
pub fn shuffle<T>(items: &mut [T]) {
    for last in (1..items.len()).rev() {
        items.swap(last, random(0..=last));
    }
}

/// A range that `random` accepts: `a..b` or `a..=b`, of floats or of integers up to 64 bits.
#[diagnostic::on_unimplemented(
    message = "`random` takes `a..b` or `a..=b`, of floats or of integers up to 64 bits"
)]
pub trait RandomRange<T> {
    /// Draws a number from the range. Returns `None` if the range is empty or infinite.
    fn draw(self) -> Option<T>;
}

/// A type of number that [`random`] can draw.
pub trait Uniform: Sized {
    /// Draws a number between `low` and `high`. Returns `None` if that range is empty or infinite.
    fn between(low: Self, high: Self, is_inclusive: bool) -> Option<Self>;
}

impl<T: Uniform> RandomRange<T> for Range<T> {
    fn draw(self) -> Option<T> {
        T::between(self.start, self.end, false)
    }
}

impl<T: Uniform> RandomRange<T> for RangeInclusive<T> {
    fn draw(self) -> Option<T> {
        let (low, high) = self.into_inner();
        T::between(low, high, true)
    }
}

macro_rules! integers {
    ($($type:ty)+) => { $(
        impl Uniform for $type {
            fn between(low: Self, high: Self, is_inclusive: bool) -> Option<Self> {
                let last = if is_inclusive { high } else { high.checked_sub(1)? };
                (low <= last).then(|| low.wrapping_add(up_to(last.abs_diff(low) as u64) as Self))
            }
        }
    )+ };
}

integers!(u8 u16 u32 u64 usize i8 i16 i32 i64 isize);

macro_rules! floats {
    ($($type:ty)+) => { $(
        impl Uniform for $type {
            fn between(low: Self, high: Self, is_inclusive: bool) -> Option<Self> {
                let fits = |number: &Self|
                    low <= *number && (*number < high || is_inclusive && *number == high);
                let draw = || {
                    // `share` is uniformly distributed in [0, 1).
                    let share = (next_u64() >> (64 - Self::MANTISSA_DIGITS)) as Self
                        / (1u64 << Self::MANTISSA_DIGITS) as Self;
                    // Interpolate between the ends, because `high - low` could overflow.
                    (low * (1.0 - share) + high * share).clamp(low, high)
                };
                // Rounding can produce the excluded upper end, so draw until the number fits.
                (low.is_finite() && high.is_finite() && fits(&low))
                    .then(|| core::iter::repeat_with(draw).find(fits))?
            }
        }
    )+ };
}

floats!(f32 f64);

/// Draws a uniformly distributed number from `0..=last`, by rejection sampling.
fn up_to(last: u64) -> u64 {
    let Some(count) = last.checked_add(1) else { return next_u64() };
    // Reject the lowest 2^64 mod `count` values, which would make some remainders more likely than
    // others.
    let surplus = count.wrapping_neg() % count;
    loop {
        let bits = next_u64();
        if bits >= surplus {
            return bits % count;
        }
    }
}

/// Draws 64 random bits, by appending 8 zero bytes to the hashed message and hashing it again. The
/// hasher is kept until the call ends. A native unit test cannot count instructions, so it is
/// charged an estimate of the fuel.
fn next_u64() -> u64 {
    #[cfg(not(target_arch = "wasm32"))]
    host::charge(host::limits::RANDOM_FUEL);
    let mut generator =
        host::scratch(|scratch| scratch.generator.take()).unwrap_or_else(new_generator);
    generator.write(&[0; 8]);
    host::scratch(|scratch| scratch.generator.insert(generator).finish())
}

/// The first half of the seed is the hasher's key. The second half and the object's address begin
/// the hashed message.
#[cold]
fn new_generator() -> Generator {
    let seed = seed();
    let key = |half: usize| u64::from_le_bytes(seed.as_chunks().0[half]);
    #[expect(deprecated, reason = "see `Generator`")]
    let mut generator = Generator::new_with_keys(key(0), key(1));
    generator.write(&seed[16..]);
    generator.write(&object().0);
    generator
}
