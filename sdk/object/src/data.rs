//! Defines the trait [`Data`] for the types that a program can use as arguments, answers and stored
//! values. All of them are encoded as CBOR by [`crate::cbor`].

mod containers;
mod numbers;

use core::fmt;

pub use crate::cbor::Malformed;
use crate::cbor::{self, Reader, Writer};
use crate::description::Type;

/// The maximum number of items for which decoding a list reserves memory up front, whatever length
/// the input claims.
const RESERVED_ITEMS_MAX: usize = 1024;

/// The initial capacity of the buffer for encoding a value, in bytes. Growing the buffer costs more
/// fuel than writing a small value.
const RESERVED_BYTES: usize = 64;

/// A string of bytes. It is copied as a whole, so it costs no more fuel than a `String`.
pub type Bytes = Vec<u8>;

/// A value that can be an argument, an answer, or stored.
///
/// The trait is implemented for integers, floats, `bool`, `char`, `String`, [`Bytes`], [`Address`],
/// `Option`, `Box`, `Vec`, `VecDeque`, arrays, `BTreeMap`, `BTreeSet`, tuples of up to 12 parts,
/// and your own structs and enums with `#[derive(Data)]`.
///
/// A struct is encoded as the array of its fields, and a newtype as its only field. A variant is
/// encoded as its position in the enum, or as an array of its position and its fields. You can add
/// new variants at the end. You can also add new fields at the end if they are `Option`s, which
/// decode as `None` from older bytes.
///
/// A type cannot contain itself:
///
/// ```compile_fail
/// #[derive(smt_object::Data)]
/// enum Tree { Leaf, Fork(Box<(Self, Self)>) }
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be stored, taken as an argument or returned",
    label = "this type is not `Data`",
    note = "write `#[derive(Data)]` on your own types",
    note = "instead of `usize` and `isize`, whose size depends on the machine, use `u32` or \
            `i32`; instead of `&str` use `String`",
    note = "instead of `HashMap` and `HashSet`, whose order is random, use `BTreeMap` and \
            `BTreeSet`",
    note = "`Map`, `List`, `Value` and `Event` can only be fields of the object itself"
)]
pub trait Data: Sized {
    /// How this type appears in the program's description, the JSON from which clients are
    /// generated.
    const TYPE: &'static Type;

    /// Whether vectors and arrays of this type are encoded as byte strings.
    #[doc(hidden)]
    const IS_BYTE: bool = false;

    /// Appends the value's CBOR to `to`.
    fn write(&self, to: &mut Writer);

    /// Reads the next value. Fails if it has another type.
    fn read(from: &mut Reader) -> Result<Self, Malformed>;

    /// Reads a field of a struct. `is_written` tells whether the input contains the field. The
    /// input lacks it if the field was added to the type after the input was written. Such a field
    /// must be an `Option`, and is read as `None`.
    #[doc(hidden)]
    #[inline(always)]
    fn read_if(is_written: bool, from: &mut Reader) -> Result<Self, Malformed> {
        match is_written {
            true => Self::read(from),
            false if const { matches!(Self::TYPE, Type::Option(_)) } => {
                Self::read(&mut Reader(&[cbor::NULL]))
            }
            false => Err(Malformed),
        }
    }

    /// Appends a vector or an array of this type.
    #[doc(hidden)]
    fn write_many(items: &[Self], to: &mut Writer) {
        write_array(items.iter(), to);
    }

    /// Reads a vector or an array of this type.
    #[doc(hidden)]
    fn read_many(from: &mut Reader) -> Result<Vec<Self>, Malformed> {
        read_array(from)
    }

    /// Encodes the value.
    fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer(Vec::with_capacity(RESERVED_BYTES));
        self.write(&mut writer);
        writer.0
    }

    /// Decodes a value. Fails if any bytes are left over.
    fn from_bytes(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader(bytes);
        let value = Self::read(&mut reader)?;
        reader.end()?;
        Ok(value)
    }
}

fn write_array<'a, T: Data + 'a>(items: impl ExactSizeIterator<Item = &'a T>, to: &mut Writer) {
    to.array(items.len());
    items.for_each(|item| item.write(to));
}

/// Reads a CBOR array. The length that the input claims is untrusted, so the initial allocation is
/// capped.
fn read_array<T: Data>(from: &mut Reader) -> Result<Vec<T>, Malformed> {
    let len = from.array()?;
    let mut items = Vec::with_capacity(len.min(from.0.len()).min(RESERVED_ITEMS_MAX));
    for _ in 0..len {
        items.push(T::read(from)?);
    }
    Ok(items)
}

/// The address of an account or an object. It is displayed as 64 hex digits, without abbreviation.
///
/// A program does not know its network's prefix. To give people the form `smt1…`, store and return
/// the `Address` itself: clients and the command line add the prefix.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(transparent)]
pub struct Address(pub [u8; 32]);

impl Address {
    /// Returns the first 8 hex digits, as a label for people. Never use it as a key or to compare
    /// callers: anybody can make a key with the same label.
    pub fn short(&self) -> String {
        hex(&self.0[..4])
    }

    /// Returns whether the address belongs to an object rather than to a key. Note that an object
    /// that calls yours can see the answer and then undo the call.
    pub fn is_object(&self) -> bool {
        *self == Address::of_object(self.0)
    }

    /// Builds an object's address: the first half of `hash`, followed by the bitwise complement of
    /// that half. This pattern distinguishes objects from keys.
    pub(crate) fn of_object(hash: [u8; 32]) -> Address {
        Address(core::array::from_fn(|at| if at < 16 { hash[at] } else { !hash[at % 16] }))
    }
}

impl fmt::Display for Address {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        to.write_str(&hex(&self.0))
    }
}

/// Formats bytes as hex by hand, because `{:02x}` takes several times the fuel.
fn hex(bytes: &[u8]) -> String {
    let digit = |half: u8| char::from(b"0123456789abcdef"[usize::from(half)]);
    bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
}

impl fmt::Debug for Address {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        fmt::Display::fmt(self, to)
    }
}

impl Data for bool {
    const TYPE: &'static Type = &Type::Plain("bool");
    fn write(&self, to: &mut Writer) {
        to.0.push(if *self { cbor::TRUE } else { cbor::FALSE });
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        match from.take(1)? {
            [cbor::TRUE] => Ok(true),
            [cbor::FALSE] => Ok(false),
            _ => Err(Malformed),
        }
    }
}

impl Data for () {
    const TYPE: &'static Type = &Type::Plain("unit");
    fn write(&self, to: &mut Writer) {
        to.0.push(cbor::NULL);
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        if from.take(1)? == [cbor::NULL] { Ok(()) } else { Err(Malformed) }
    }
}

impl Data for String {
    const TYPE: &'static Type = &Type::Plain("string");
    fn write(&self, to: &mut Writer) {
        to.string(cbor::TEXT, self.as_bytes());
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        from.text().map(str::to_owned)
    }
}

impl Data for char {
    const TYPE: &'static Type = &Type::Plain("char");
    fn write(&self, to: &mut Writer) {
        to.string(cbor::TEXT, self.encode_utf8(&mut [0; 4]).as_bytes());
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        from.text()?.parse().map_err(|_| Malformed)
    }
}

/// The two bytes with which CBOR begins a byte string of length 32. The 24 means that the length
/// follows in one byte.
const ADDRESS_HEAD: [u8; 2] = [cbor::BYTES << 5 | 24, 32];

impl Data for Address {
    const TYPE: &'static Type = &Type::Plain("address");
    fn write(&self, to: &mut Writer) {
        to.put(&ADDRESS_HEAD);
        to.put(&self.0);
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        if *from.chunk()? == ADDRESS_HEAD { Ok(Address(*from.chunk()?)) } else { Err(Malformed) }
    }
}

#[cfg(test)]
mod tests;
