//! The types that table methods accept in place of a key: references, `&str`, the leading parts of
//! a tuple, and ranges of these.
//!
//! A key has two encodings here. It is first written as CBOR. [`order::encode`] then converts the
//! CBOR into the ordered encoding, whose bytes sort like the keys and which tables store.
//!
//! The type parameter `How` exists only to keep the trait implementations from overlapping. The
//! compiler infers it.

use core::ops::{
    Bound, Range, RangeBounds, RangeFrom, RangeFull, RangeInclusive, RangeTo, RangeToInclusive,
};

use super::order::{self, SEQUENCE};
use crate::cbor::{self, Writer};
use crate::data::Data;
use crate::description::Type;

/// A key of the type `K`: by value, by reference, as a `&str` or slice, or as a tuple of up to four
/// of these.
#[diagnostic::on_unimplemented(message = "`{Self}` is not a key of the type `{K}`")]
pub trait AsKey<K, How> {
    /// Appends the key's CBOR.
    fn write_key(&self, to: &mut Writer);
}

/// A whole key of the type `K`, its first part, or a tuple of its first parts.
#[diagnostic::on_unimplemented(
    message = "a key of the type `{K}` does not begin with a `{Self}`",
    note = "each condition starts at the key's first part: write `starts_with((a, text))`, not \
            `prefix(a).starts_with(text)`"
)]
pub trait KeyPrefix<K, How> {
    /// The type of the parts that the prefix consists of.
    const PARTS: &'static Type;
    /// Appends the prefix in the ordered encoding. A key begins with these bytes if and only if it
    /// has these leading parts.
    fn write_prefix(&self, to: &mut Writer);
}

/// A range whose ends are keys of the type `K`, or their leading parts.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a range of keys of the type `{K}`, or of their leading parts",
    note = "each condition starts at the key's first part: write `range((a, 1)..(a, 5))`, not \
            `prefix(a).range(1..5)`"
)]
pub trait KeyRange<K, How> {
    /// Returns the lower and the upper bound as prefixes in the ordered encoding.
    fn ends(&self) -> [Bound<Vec<u8>>; 2];
}

/// The `How` marker for a key that is passed by value.
pub struct Owned;
/// The `How` marker for a key that is passed by reference.
pub struct Borrowed;
/// The `How` marker for a prefix of `COUNT` parts. 0 means the whole key.
pub struct Parts<const COUNT: usize>;

/// Returns a buffer that is large enough for most keys, so that it rarely has to grow.
pub(super) fn buffer() -> Writer {
    Writer(Vec::with_capacity(96))
}

pub(super) fn cbor_of<K, How>(key: &impl AsKey<K, How>) -> Vec<u8> {
    let mut cbor = buffer();
    key.write_key(&mut cbor);
    cbor.0
}

pub(super) fn bytes_of<K, How>(prefix: &impl KeyPrefix<K, How>) -> Vec<u8> {
    let mut bytes = buffer();
    prefix.write_prefix(&mut bytes);
    bytes.0
}

impl<K: Data> AsKey<K, Owned> for K {
    fn write_key(&self, to: &mut Writer) {
        self.write(to);
    }
}

impl<K: Data> AsKey<K, Borrowed> for &K {
    fn write_key(&self, to: &mut Writer) {
        K::write(self, to);
    }
}

impl AsKey<String, Borrowed> for &str {
    fn write_key(&self, to: &mut Writer) {
        to.string(cbor::TEXT, self.as_bytes());
    }
}

impl<T: Data> AsKey<Vec<T>, Borrowed> for &[T] {
    fn write_key(&self, to: &mut Writer) {
        T::write_many(self, to);
    }
}

impl<T: Data, const LEN: usize> AsKey<Vec<T>, Borrowed> for &[T; LEN] {
    fn write_key(&self, to: &mut Writer) {
        T::write_many(*self, to);
    }
}

/// Implements `AsKey` for tuples with borrowed parts. There is one implementation for each position
/// of the first borrowed part, so that exactly one applies to any tuple.
///
/// Each line of input begins with the tuple's length. For each part it then lists the type in the
/// key, the type that the caller passes, the position and the `How` marker. The markers in brackets
/// are generic.
macro_rules! borrowing {
    ($(
        $len:literal: $($part:ident $given:ident $place:tt $how:ident),+ [$($free:ident)*];
    )+) => { $(
        impl<$($part, $given: AsKey<$part, $how>,)+ $($free),*> AsKey<($($part,)+), ($($how,)+)>
            for ($($given,)+)
        {
            fn write_key(&self, to: &mut Writer) {
                to.array($len);
                $(self.$place.write_key(to);)+
            }
        }
    )+ };
}

borrowing! {
    2: A W 0 Borrowed, B X 1 H [H];
    2: A W 0 Owned, B X 1 Borrowed [];
    3: A W 0 Borrowed, B X 1 H, C Y 2 I [H I];
    3: A W 0 Owned, B X 1 Borrowed, C Y 2 I [I];
    3: A W 0 Owned, B X 1 Owned, C Y 2 Borrowed [];
    4: A W 0 Borrowed, B X 1 H, C Y 2 I, D Z 3 J [H I J];
    4: A W 0 Owned, B X 1 Borrowed, C Y 2 I, D Z 3 J [I J];
    4: A W 0 Owned, B X 1 Owned, C Y 2 Borrowed, D Z 3 J [J];
    4: A W 0 Owned, B X 1 Owned, C Y 2 Owned, D Z 3 Borrowed [];
}

impl<K: Data, How, Q: AsKey<K, How>> KeyPrefix<K, (Parts<0>, How)> for Q {
    const PARTS: &'static Type = K::TYPE;
    fn write_prefix(&self, to: &mut Writer) {
        order::encode(K::TYPE, &cbor_of(self), to);
    }
}

/// Implements `KeyPrefix` for the leading parts of tuples. Each line of input has a tuple's parts,
/// and then the length and type of each of its prefixes.
macro_rules! leading {
    ($($key:tt: $($count:literal $parts:ty),+;)+) => { $($(leading!(@one $key $count $parts);)+)+ };
    (@one ($($part:ident)+) $count:literal $parts:ty) => {
        impl<$($part: Data,)+ How, Q: AsKey<$parts, How>>
            KeyPrefix<($($part,)+), (Parts<$count>, How)> for Q
        {
            const PARTS: &'static Type = <$parts>::TYPE;
            fn write_prefix(&self, to: &mut Writer) {
                write_parts($count, <$parts>::TYPE, &cbor_of(self), to);
            }
        }
    };
}

leading! {
    (A B): 1 A;
    (A B C): 1 A, 2 (A, B);
    (A B C D): 1 A, 2 (A, B), 3 (A, B, C);
    (A B C D E): 1 A, 2 (A, B), 3 (A, B, C), 4 (A, B, C, D);
    (A B C D E F): 1 A, 2 (A, B), 3 (A, B, C), 4 (A, B, C, D), 5 (A, B, C, D, E);
}

/// Appends the bytes with which the ordered encoding of a tuple begins, given the CBOR and the type
/// `of` of its first `count` parts.
///
/// A tuple is encoded as `SEQUENCE`, its parts, and an end marker. A single part is not a tuple, so
/// `SEQUENCE` has to be added. Several parts are a tuple, whose end marker has to be removed.
fn write_parts(count: usize, of: &Type, cbor: &[u8], to: &mut Writer) {
    if count == 1 {
        to.put(&[SEQUENCE]);
        order::encode(of, cbor, to);
    } else {
        order::encode(of, cbor, to);
        to.0.pop();
    }
}

macro_rules! ranges {
    ($($range:ty),+) => { $(
        impl<K, How, Q: KeyPrefix<K, How>> KeyRange<K, How> for $range {
            fn ends(&self) -> [Bound<Vec<u8>>; 2] {
                [self.start_bound(), self.end_bound()].map(|end: Bound<&Q>| end.map(bytes_of))
            }
        }
    )+ };
}

ranges!(
    Range<Q>,
    RangeInclusive<Q>,
    RangeFrom<Q>,
    RangeTo<Q>,
    RangeToInclusive<Q>,
    (Bound<Q>, Bound<Q>)
);

impl<K> KeyRange<K, Owned> for RangeFull {
    fn ends(&self) -> [Bound<Vec<u8>>; 2] {
        [Bound::Unbounded, Bound::Unbounded]
    }
}
