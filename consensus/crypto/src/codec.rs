//! The canonical byte encoding of everything that is hashed or signed. It is borsh, with bounds on
//! the lengths of lists.
//!
//! Borsh uses a fixed field order, fixed widths and little endian, and has one encoding per value.
//! Decoding refuses trailing bytes, any list that is longer than its bound (before allocating for
//! it), and any value that breaks its type's own rules. So `to_bytes(from_bytes(b)) == b` for every
//! accepted `b`.
//!
//! A length in untrusted bytes may be false, so memory must grow only as the data arrives. Borsh's
//! own decoders for `Vec<u8>` and `String` allocate up to 1 MiB before they read anything. In a
//! value that comes from another party, decode such fields with [`read_bytes`] and [`read_text`]
//! instead.

use borsh::{BorshDeserialize, BorshSerialize};
use std::io::{Error, ErrorKind, Read, Write};
use std::ops::Deref;

/// Why decoding failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum DecodeError {
    /// More bytes than this kind of value may have.
    #[error("{got} bytes, at most {max} are allowed")]
    TooLong {
        /// Bytes given.
        got: usize,
        /// Bytes allowed.
        max: usize,
    },
    /// Not the canonical form.
    #[error("not a canonical encoding: {0}")]
    Malformed(String),
    /// A key of small order: anyone could sign for it.
    #[error("weak key: a public key of small order")]
    WeakKey,
    /// The value's [`Label`] states a later version than this release reads.
    #[error(transparent)]
    Newer(Newer),
}

/// A later release has written the value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "it has format version {found}, but this release reads version {known}: install a newer \
     release"
)]
pub struct Newer {
    /// The version that the value states.
    pub found: u8,
    /// The version that this release reads.
    pub known: u8,
}

/// The first bytes of a value that users keep as a file. They let a decoder tell a later format
/// from damage.
#[derive(Debug, Clone, Copy, BorshSerialize)]
pub struct Label {
    /// Four letters that identify the kind of value.
    pub mark: [u8; 4],
    /// The version of the format that follows.
    pub version: u8,
}

impl Label {
    /// The size of an encoded label, in bytes.
    pub const BYTES: usize = 5;

    /// Reads a label, which must equal this one.
    ///
    /// # Errors
    /// The label differs. `from_bytes` reports a later version as [`DecodeError::Newer`].
    pub fn check(self, reader: &mut impl Read) -> std::io::Result<()> {
        let (mark, found) = <([u8; 4], u8)>::deserialize_reader(reader)?;
        if mark != self.mark || found < self.version {
            return Err(invalid("wrong first bytes"));
        }
        if found > self.version {
            return Err(Error::new(ErrorKind::InvalidData, Newer { found, known: self.version }));
        }
        Ok(())
    }
}

pub(crate) const WEAK_KEY: &str = "weak_key";

/// A value that has exactly one byte encoding.
pub trait Canonical: BorshSerialize + BorshDeserialize {
    /// Returns the canonical bytes.
    #[must_use]
    fn to_bytes(&self) -> Vec<u8> {
        to_bytes(self)
    }

    /// Decodes a value from its canonical encoding, which must be at most `max` bytes long.
    ///
    /// # Errors
    /// [`DecodeError`] for anything but one whole canonical value.
    fn from_bytes(bytes: &[u8], max: usize) -> Result<Self, DecodeError> {
        if bytes.len() > max {
            return Err(DecodeError::TooLong { got: bytes.len(), max });
        }
        borsh::from_slice(bytes).map_err(|e| {
            if let Some(newer) = e.get_ref().and_then(|cause| cause.downcast_ref::<Newer>()) {
                return DecodeError::Newer(*newer);
            }
            let text = e.to_string();
            if text.contains(WEAK_KEY) {
                DecodeError::WeakKey
            } else {
                DecodeError::Malformed(text)
            }
        })
    }
}

impl<T: BorshSerialize + BorshDeserialize> Canonical for T {}

/// Returns the canonical bytes of `value`. Unlike `Canonical::to_bytes`, this also accepts types
/// that cannot be decoded, such as tuples of references.
#[must_use]
pub fn to_bytes<T: BorshSerialize + ?Sized>(value: &T) -> Vec<u8> {
    // Computing the length first is cheaper than growing the vector. It is also cheaper than
    // allocating too much, which would waste space in the CPU's caches.
    let mut bytes = Vec::with_capacity(borsh::object_length(value).unwrap_or(0));
    // Writing to a vector fails only for a list over 2^32 items, which no bounded type can hold.
    if value.serialize(&mut bytes).is_err() {
        unreachable!("a bounded value encodes into memory");
    }
    bytes
}

/// Creates the error that a decoder returns when a value breaks its type's `rule`.
#[must_use]
pub fn invalid(rule: &'static str) -> Error {
    Error::new(ErrorKind::InvalidData, rule)
}

/// Returns whether `items` ascend strictly by `key`, as the lists in canonical records do.
#[must_use]
pub fn ascends<T, K: Ord>(items: &[T], key: impl Fn(&T) -> K) -> bool {
    items.windows(2).all(|pair| matches!(pair, [a, b] if key(a) < key(b)))
}

/// A list of at most `MAX` items. Decoding checks the length before it reads any item.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Bounded<T, const MAX: usize>(Vec<T>);

impl<T, const MAX: usize> Bounded<T, MAX> {
    /// Wraps `items`, or gives them back if there are more than `MAX`.
    ///
    /// # Errors
    /// The items, if there are too many.
    pub fn new(items: Vec<T>) -> Result<Self, Vec<T>> {
        if items.len() > MAX { Err(items) } else { Ok(Bounded(items)) }
    }

    /// Keeps the first `MAX` items.
    #[must_use]
    pub fn truncated(mut items: Vec<T>) -> Self {
        items.truncate(MAX);
        Bounded(items)
    }

    /// Returns the items.
    #[must_use]
    pub fn into_inner(self) -> Vec<T> {
        self.0
    }
}

impl<T, const MAX: usize> Default for Bounded<T, MAX> {
    fn default() -> Self {
        Bounded(Vec::new())
    }
}

impl<T, const MAX: usize> Deref for Bounded<T, MAX> {
    type Target = [T];
    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<T: BorshSerialize, const MAX: usize> BorshSerialize for Bounded<T, MAX> {
    fn serialize<W: Write>(&self, writer: &mut W) -> std::io::Result<()> {
        self.0.serialize(writer)
    }
}

impl<T: BorshDeserialize, const MAX: usize> BorshDeserialize for Bounded<T, MAX> {
    fn deserialize_reader<R: Read>(reader: &mut R) -> std::io::Result<Self> {
        read_list(reader, MAX, T::deserialize_reader).map(Bounded)
    }
}

/// Decodes a list of at most `max` items, each with `read_item`.
///
/// # Errors
/// The list is longer than `max`, or an item is missing or malformed.
pub fn read_list<R: Read, T>(
    reader: &mut R,
    max: usize,
    read_item: impl Fn(&mut R) -> std::io::Result<T>,
) -> std::io::Result<Vec<T>> {
    let count = read_length(reader)?;
    if count > max {
        return Err(invalid("list longer than its bound"));
    }
    // The count is untrusted, so reserve little and grow as items are actually decoded. A false
    // count then costs at most this first allocation.
    let mut items = Vec::with_capacity(count.min(64));
    for _ in 0..count {
        items.push(read_item(reader)?);
    }
    Ok(items)
}

const FIRST_READ_BYTES: usize = 16 << 10;

/// Decodes a byte string without trusting its length. The buffer starts at no more than 16 KiB and
/// at most doubles each time that the input has filled it. The result has no spare capacity.
///
/// # Errors
/// The input ends before the string does.
pub fn read_bytes<R: Read>(reader: &mut R) -> std::io::Result<Vec<u8>> {
    let (length, mut bytes) = (read_length(reader)?, Vec::new());
    while bytes.len() < length {
        let more = length.saturating_sub(bytes.len()).min(bytes.len().max(FIRST_READ_BYTES));
        bytes.reserve_exact(more);
        if reader.take(more as u64).read_to_end(&mut bytes)? < more {
            return Err(invalid("the input ends within a string"));
        }
    }
    Ok(bytes)
}

/// Decodes a text without trusting its length, as [`read_bytes`] does for bytes.
///
/// # Errors
/// The input ends before the text does, or the text is not UTF-8.
pub fn read_text<R: Read>(reader: &mut R) -> std::io::Result<String> {
    String::from_utf8(read_bytes(reader)?).map_err(|_| invalid("a text is not UTF-8"))
}

fn read_length(reader: &mut impl Read) -> std::io::Result<usize> {
    usize::try_from(u32::deserialize_reader(reader)?).map_err(|_| invalid("list count"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_over_its_bound_is_refused() {
        let bytes = vec![1u8, 2, 3].to_bytes();
        assert!(Bounded::<u8, 2>::from_bytes(&bytes, 100).is_err());
        assert_eq!(&*Bounded::<u8, 3>::from_bytes(&bytes, 100).unwrap(), [1, 2, 3]);
    }

    #[test]
    fn byte_strings_are_read_as_borsh_writes_them() {
        for length in [0, 1, FIRST_READ_BYTES, FIRST_READ_BYTES + 1, 5 * FIRST_READ_BYTES] {
            let string: Vec<u8> = (0..=250).cycle().take(length).collect();
            let encoded = to_bytes(&(&string, 7u8));
            let mut rest = encoded.as_slice();
            let read = read_bytes(&mut rest).unwrap();
            assert_eq!((&read, read.capacity(), rest), (&string, length, &[7][..]));
            assert!(read_bytes(&mut &encoded[..encoded.len() - 2]).is_err());
        }
    }

    #[test]
    fn a_text_must_be_utf8() {
        assert_eq!(read_text(&mut to_bytes("café").as_slice()).unwrap(), "café");
        assert!(read_text(&mut vec![0xffu8].to_bytes().as_slice()).is_err());
    }

    #[test]
    fn trailing_bytes_are_refused() {
        assert!(u16::from_bytes(&[1, 2, 3], 10).is_err());
        assert_eq!(u16::from_bytes(&[1; 11], 10), Err(DecodeError::TooLong { got: 11, max: 10 }));
    }
}
