//! The order-preserving encoding of keys. Compared as bytes, the keys of one type have the order of
//! a derived `Ord`.
//!
//! | first byte | value | what follows |
//! | --- | --- | --- |
//! | `01`, `02`, `03` | `None` or `()`, `false`, `true` | |
//! | `04`, `05` | bytes, text | the bytes, with `01 01` for 0 and `01 02` for 1; then `00` |
//! | `06` | an address or `[u8; N]` | the length in one byte, and the bytes |
//! | `07` | a tuple, struct or collection | its parts; then `00` |
//! | `08` | a variant | its number and its fields; then `00` |
//! | `80` to `9b` | an integer from 0 | the encoding is the integer's CBOR with the first bit set |
//! | `64` to `7f` | a negative integer n | the encoding is that of −1 − n with all bits inverted |
//! | `63`, `9c` | an integer below or above CBOR's range | 16 bytes, big-endian |
//!
//! No key is a prefix of another, a wider integer type has the same bytes, and tools can decode a
//! key without its type. The idea comes from FoundationDB's tuple layer. Keys are converted from
//! and to CBOR, so every [`Data`](crate::Data) works without code of its own.
//!
//! The engine charges fuel for the whole body of a function, so each case has a function of its
//! own.

use crate::cbor::{self, Malformed, Reader, Writer};
use crate::description::{Case, Named, Type};

/// Ends a string or a sequence. It is less than the first byte of any value.
pub(super) const END: u8 = 0;
/// A byte that is greater than the first byte of any value.
pub(super) const BEYOND: u8 = 0xff;
/// The CBOR bytes of the values that are encoded as `01`, `02` and `03`.
const SIMPLE: [u8; 3] = [cbor::NULL, cbor::FALSE, cbor::TRUE];
const ESCAPE: u8 = 1;
const BYTES: u8 = 4;
const TEXT: u8 = 5;
const FIXED: u8 = 6;
pub(super) const SEQUENCE: u8 = 7;
const VARIANT: u8 = 8;
const ZERO: u8 = 0x80;
const WIDE: u8 = 0x9c;
const WIDE_NEGATIVE: u8 = !WIDE;

type Done = Result<(), Malformed>;

/// Whether a type can be a key. It must contain no float, and the discriminants of each enum must
/// ascend. The reason is that a derived `Ord` compares discriminants, whereas a key stores the
/// variant's position.
pub const fn is_ordered(of: &Type) -> bool {
    macro_rules! all {
        ($items:expr, $item:ident => $holds:expr) => {{
            let mut rest = $items;
            while let [$item, others @ ..] = rest
                && $holds
            {
                rest = others;
            }
            rest.is_empty()
        }};
    }
    match *of {
        Type::Plain(name) => !matches!(name.as_bytes(), b"f32" | b"f64"),
        Type::Bytes(_) => true,
        Type::Option(item) | Type::List(item) | Type::Array(item, _) | Type::Set(item) => {
            is_ordered(item)
        }
        Type::Map(key, value) => is_ordered(key) && is_ordered(value),
        Type::Tuple(parts) => all!(parts, part => is_ordered(part)),
        Type::Record { fields, .. } => all!(fields, field => is_ordered(field.of)),
        Type::Choice { cases, ascends, .. } => {
            ascends && all!(cases, case => all!(case.fields, field => is_ordered(field.of)))
        }
    }
}

/// Converts a key of the type `of` from CBOR to the ordered encoding, and appends it to `to`.
pub(super) fn encode(of: &Type, cbor: &[u8], to: &mut Writer) {
    #[cfg(not(target_arch = "wasm32"))]
    crate::host::charge(crate::host::limits::CONVERSION_FUEL);
    value(of, &mut Reader(cbor), to).expect("a key does not have the type that describes it");
}

fn value(of: &Type, from: &mut Reader, to: &mut Writer) -> Done {
    match (of, from.peek().ok_or(Malformed)? >> 5) {
        (Type::Plain(_), cbor::UNSIGNED | cbor::NEGATIVE) => integer(from, to),
        (Type::Plain(name), cbor::BYTES) => bytes(name, from, to),
        (_, cbor::TEXT) => escaped(TEXT, cbor::TEXT, from, to),
        (_, 7) => simple(from, to),
        _ => composite(of, from, to),
    }
}

#[inline(never)]
fn composite(of: &Type, from: &mut Reader, to: &mut Writer) -> Done {
    match *of {
        Type::Plain(_) => Err(Malformed),
        Type::Bytes(_) => fixed(from, to),
        Type::Option(inner) => value(inner, from, to),
        Type::List(item) | Type::Array(item, _) | Type::Set(item) => {
            sequence(from, to, |_, from, to| value(item, from, to))
        }
        Type::Map(key, of) => sequence(from, to, |_, from, to| tuple(&[key, of], from, to)),
        Type::Tuple(parts) => tuple(parts, from, to),
        Type::Record { fields, .. } => {
            sequence(from, to, |place, from, to| value(fields[place].of, from, to))
        }
        Type::Choice { cases, .. } => variant(cases, from, to),
    }
}

fn tuple(parts: &[&Type], from: &mut Reader, to: &mut Writer) -> Done {
    sequence(from, to, |place, from, to| value(parts[place], from, to))
}

#[inline(never)]
fn sequence(
    from: &mut Reader,
    to: &mut Writer,
    part: impl Fn(usize, &mut Reader, &mut Writer) -> Done,
) -> Done {
    to.put(&[SEQUENCE]);
    (0..from.array()?).try_for_each(|place| part(place, from, to))?;
    to.put(&[END]);
    Ok(())
}

#[inline(never)]
fn variant(cases: &[Case], from: &mut Reader, to: &mut Writer) -> Done {
    let (number, _) = from.variant()?;
    to.put(&[VARIANT]);
    let start = to.0.len();
    to.unsigned(number.into());
    to.0[start] |= ZERO;
    cases[number as usize].fields.iter().try_for_each(|Named { of, .. }| value(of, from, to))?;
    to.put(&[END]);
    Ok(())
}

#[inline(never)]
fn simple(from: &mut Reader, to: &mut Writer) -> Done {
    let [first] = from.chunk()?;
    to.put(&[SIMPLE.iter().position(|byte| byte == first).ok_or(Malformed)? as u8 + 1]);
    Ok(())
}

#[inline(never)]
fn integer(from: &mut Reader, to: &mut Writer) -> Done {
    let [first] = *from.chunk()?;
    let (short, mask) = (first & 31, if first >> 5 == cbor::NEGATIVE { 0xff } else { 0 });
    to.put(&[(ZERO | short) ^ mask]);
    digits(short, mask, from, to)
}

/// Copies the bytes that follow the first byte of an integer, XORed with `mask`. `short` is the low
/// five bits of the CBOR head, which determine how many bytes there are.
#[inline(always)]
fn digits(short: u8, mask: u8, from: &mut Reader, to: &mut Writer) -> Done {
    if short >= 24 {
        from.take(1 << (short & 3))?.iter().for_each(|byte| to.put(&[byte ^ mask]));
    }
    Ok(())
}

/// Encodes a value that CBOR writes as a byte string: an `address`, `bytes`, or a 128-bit integer.
/// Only the first letter of the type's name is matched, because comparing whole names would cost
/// more fuel than the encoding itself.
#[inline(never)]
fn bytes(name: &str, from: &mut Reader, to: &mut Writer) -> Done {
    match name.as_bytes() {
        [b'a', ..] => fixed(from, to),
        [b'b', ..] => escaped(BYTES, cbor::BYTES, from, to),
        _ => wide(name, from, to),
    }
}

#[inline(never)]
fn wide(name: &str, from: &mut Reader, to: &mut Writer) -> Done {
    let bytes = from.string(cbor::BYTES)?;
    to.put(&[if name == "i128" && bytes[0] >= 0x80 { WIDE_NEGATIVE } else { WIDE }]);
    to.put(bytes);
    Ok(())
}

#[inline(never)]
fn fixed(from: &mut Reader, to: &mut Writer) -> Done {
    let bytes = from.string(cbor::BYTES)?;
    // One byte suffices for the length, because a longer array is too long for a key anyway.
    to.put(&[FIXED, bytes.len() as u8]);
    to.put(bytes);
    Ok(())
}

#[inline(never)]
fn escaped(first: u8, major: u8, from: &mut Reader, to: &mut Writer) -> Done {
    let mut rest = from.string(major)?;
    to.put(&[first]);
    while let Some(place) = rest.iter().position(|byte| *byte <= ESCAPE) {
        to.put(&rest[..place]);
        to.put(&[ESCAPE, rest[place] + 1]);
        rest = &rest[place + 1..];
    }
    to.put(rest);
    to.put(&[END]);
    Ok(())
}

/// Reads a key in the ordered encoding, and appends its CBOR to `to`.
pub(super) fn decode(from: &mut Reader, to: &mut Writer) -> Done {
    match from.chunk::<1>()?[0] {
        first @ (SEQUENCE | VARIANT) => decode_parts(first, from, to),
        first @ (BYTES | TEXT) => {
            decode_escaped(if first == TEXT { cbor::TEXT } else { cbor::BYTES }, from, to)
        }
        first @ (FIXED | WIDE | WIDE_NEGATIVE) => decode_fixed(first, from, to),
        first => decode_scalar(first, from, to),
    }
}

#[inline(never)]
fn decode_scalar(first: u8, from: &mut Reader, to: &mut Writer) -> Done {
    if let Some(simple) = SIMPLE.get(usize::from(first.wrapping_sub(1))) {
        to.put(&[*simple]);
        return Ok(());
    }
    let (major, mask) = if first < ZERO { (cbor::NEGATIVE, 0xff) } else { (cbor::UNSIGNED, 0) };
    let short = (first ^ mask) & 31;
    to.put(&[major << 5 | short]);
    digits(short, mask, from, to)
}

#[inline(never)]
fn decode_fixed(first: u8, from: &mut Reader, to: &mut Writer) -> Done {
    let len = if first == FIXED { from.chunk::<1>()?[0] } else { 16 };
    from.take(len.into()).map(|bytes| to.string(cbor::BYTES, bytes))
}

#[inline(never)]
fn decode_escaped(major: u8, from: &mut Reader, to: &mut Writer) -> Done {
    let mut bytes = Writer(Vec::with_capacity(from.0.len()));
    loop {
        bytes.put(from.take(from.0.iter().position(|byte| *byte <= ESCAPE).ok_or(Malformed)?)?);
        if from.chunk()? == &[END] {
            to.string(major, &bytes.0);
            return Ok(());
        }
        bytes.put(&[from.chunk::<1>()?[0].wrapping_sub(1)]);
    }
}

#[inline(never)]
fn decode_parts(first: u8, from: &mut Reader, to: &mut Writer) -> Done {
    let (mut parts, mut count) = (Writer(Vec::with_capacity(from.0.len())), 0);
    while from.peek() != Some(END) {
        decode(from, &mut parts)?;
        count += 1;
    }
    if first == SEQUENCE || count > 1 {
        to.array(count);
    }
    to.put(&parts.0);
    from.take(1).map(drop)
}
