//! Converts the keys of a program's tables between CBOR and an order-preserving encoding. The
//! ledger sorts an object's state by bytes, but CBOR does not sort like the values that it encodes.
//! In this encoding, the keys of one type sort as a derived `Ord` would sort them.
//!
//! | first byte | value | what follows |
//! | --- | --- | --- |
//! | `01`, `02`, `03` | `None` or `()`, `false`, `true` | |
//! | `04`, `05` | bytes, text | the bytes, with `01 01` for 0 and `01 02` for 1; then `00` |
//! | `06` | an address or `[u8; N]` | the length in one byte, and the bytes |
//! | `07` | a tuple, struct or collection | its parts; then `00` |
//! | `08` | a variant | its number and its fields; then `00` |
//! | `80` to `9b` | a non-negative integer | the encoding is the integer's CBOR with the first bit set |
//! | `64` to `7f` | a negative integer n | the encoding is that of −1 − n with all bits inverted |
//! | `63`, `9c` | an integer below or above CBOR's range | 16 bytes, big-endian |
//!
//! No encoded key is a prefix of another. An integer has the same bytes whatever the width of its
//! type. Tools can decode a key without knowing its type. The idea comes from FoundationDB's tuple
//! layer.
//!
//! Because the conversion starts from CBOR, no [`Data`](crate::Data) type needs extra code to be a
//! key. Each `encode_` function reads one CBOR value from `from`, and appends its ordered encoding
//! to `to`. The `decode_` functions do the reverse.
//!
//! The WebAssembly engine charges fuel for the whole body of a function, even for branches that are
//! not taken. So each case has a function of its own.

use crate::cbor::{self, Malformed, Reader, Writer};
use crate::description::{Case, Named, Type};

/// The byte that ends a string or a sequence. It is less than the first byte of any value.
pub(super) const END: u8 = 0;
/// A byte that is greater than the first byte of any value.
pub(super) const BEYOND: u8 = 0xff;
/// The CBOR bytes of the values that are encoded as `01`, `02` and `03`.
const SIMPLE: [u8; 3] = [cbor::NULL, cbor::FALSE, cbor::TRUE];
/// The byte that escapes a 0 or a 1 within a string.
const ESCAPE: u8 = 1;

// The first bytes of values, as in the table above.
const BYTES: u8 = 4;
const TEXT: u8 = 5;
const FIXED: u8 = 6;
pub(super) const SEQUENCE: u8 = 7;
const VARIANT: u8 = 8;
const ZERO: u8 = 0x80;
const WIDE: u8 = 0x9c;
const WIDE_NEGATIVE: u8 = !WIDE;

type Done = Result<(), Malformed>;

/// Returns whether a type can be a key. It must contain no float, and the discriminants of each
/// enum must ascend. The reason is that a derived `Ord` compares discriminants, whereas a key
/// stores the variant's position.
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

pub(super) fn encode(of: &Type, cbor: &[u8], to: &mut Writer) {
    // A native unit test cannot count instructions, so it is charged an estimate of the fuel.
    #[cfg(not(target_arch = "wasm32"))]
    crate::host::charge(crate::host::limits::CONVERSION_FUEL);
    encode_value(of, &mut Reader(cbor), to)
        .expect("a key does not have the type that describes it");
}

/// Encodes one value of the type `of`. Dispatches on the CBOR major type, which is the top three
/// bits of the first byte. Major type 7 holds null and the booleans.
fn encode_value(of: &Type, from: &mut Reader, to: &mut Writer) -> Done {
    match (of, from.peek().ok_or(Malformed)? >> 5) {
        (Type::Plain(_), cbor::UNSIGNED | cbor::NEGATIVE) => encode_integer(from, to),
        (Type::Plain(name), cbor::BYTES) => encode_bytes(name, from, to),
        (_, cbor::TEXT) => encode_escaped(TEXT, cbor::TEXT, from, to),
        (_, 7) => encode_simple(from, to),
        _ => encode_composite(of, from, to),
    }
}

#[inline(never)]
fn encode_composite(of: &Type, from: &mut Reader, to: &mut Writer) -> Done {
    match *of {
        Type::Plain(_) => Err(Malformed),
        Type::Bytes(_) => encode_fixed(from, to),
        Type::Option(inner) => encode_value(inner, from, to),
        Type::List(item) | Type::Array(item, _) | Type::Set(item) => {
            encode_sequence(from, to, |_, from, to| encode_value(item, from, to))
        }
        Type::Map(key, of) => {
            encode_sequence(from, to, |_, from, to| encode_tuple(&[key, of], from, to))
        }
        Type::Tuple(parts) => encode_tuple(parts, from, to),
        Type::Record { fields, .. } => {
            encode_sequence(from, to, |place, from, to| encode_value(fields[place].of, from, to))
        }
        Type::Choice { cases, .. } => encode_variant(cases, from, to),
    }
}

fn encode_tuple(parts: &[&Type], from: &mut Reader, to: &mut Writer) -> Done {
    encode_sequence(from, to, |place, from, to| encode_value(parts[place], from, to))
}

/// Encodes a CBOR array as `SEQUENCE`, its items, and `END`. `part` encodes one item, given its
/// index.
#[inline(never)]
fn encode_sequence(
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
fn encode_variant(cases: &[Case], from: &mut Reader, to: &mut Writer) -> Done {
    let (number, _) = from.variant()?;
    to.put(&[VARIANT]);
    let start = to.0.len();
    to.unsigned(number.into());
    to.0[start] |= ZERO;
    cases[number as usize]
        .fields
        .iter()
        .try_for_each(|Named { of, .. }| encode_value(of, from, to))?;
    to.put(&[END]);
    Ok(())
}

#[inline(never)]
fn encode_simple(from: &mut Reader, to: &mut Writer) -> Done {
    let [first] = from.chunk()?;
    to.put(&[SIMPLE.iter().position(|byte| byte == first).ok_or(Malformed)? as u8 + 1]);
    Ok(())
}

/// Encodes an integer within CBOR's range. A negative integer has all bits inverted, so that a
/// larger magnitude sorts first.
#[inline(never)]
fn encode_integer(from: &mut Reader, to: &mut Writer) -> Done {
    let [first] = *from.chunk()?;
    let (short, mask) = (first & 31, if first >> 5 == cbor::NEGATIVE { 0xff } else { 0 });
    to.put(&[(ZERO | short) ^ mask]);
    copy_integer_bytes(short, mask, from, to)
}

/// Copies the bytes that follow the first byte of an integer, XORed with `mask`. `short` is the low
/// five bits of the integer's first byte in CBOR. Below 24 it is the value itself, and 24 to 27
/// mean that 1, 2, 4 or 8 bytes follow.
#[inline(always)]
fn copy_integer_bytes(short: u8, mask: u8, from: &mut Reader, to: &mut Writer) -> Done {
    if short >= 24 {
        from.take(1 << (short & 3))?.iter().for_each(|byte| to.put(&[byte ^ mask]));
    }
    Ok(())
}

/// Encodes a value that CBOR writes as a byte string: an `address`, `bytes`, or a 128-bit integer.
/// Only the first letter of the type's name is matched, because comparing whole names would cost
/// more fuel than the encoding itself.
#[inline(never)]
fn encode_bytes(name: &str, from: &mut Reader, to: &mut Writer) -> Done {
    match name.as_bytes() {
        [b'a', ..] => encode_fixed(from, to),
        [b'b', ..] => encode_escaped(BYTES, cbor::BYTES, from, to),
        _ => encode_wide(name, from, to),
    }
}

/// Encodes a `u128` or `i128` outside CBOR's integer range, which arrives as 16 big-endian bytes.
/// The first byte sorts the number below or above all integers within that range.
#[inline(never)]
fn encode_wide(name: &str, from: &mut Reader, to: &mut Writer) -> Done {
    let bytes = from.string(cbor::BYTES)?;
    to.put(&[if name == "i128" && bytes[0] >= 0x80 { WIDE_NEGATIVE } else { WIDE }]);
    to.put(bytes);
    Ok(())
}

/// Encodes an address or a byte array. All values of such a type have the same length, so they need
/// no end marker and no escaping.
#[inline(never)]
fn encode_fixed(from: &mut Reader, to: &mut Writer) -> Done {
    let bytes = from.string(cbor::BYTES)?;
    // One byte suffices for the length, because a longer array is too long for a key anyway.
    to.put(&[FIXED, bytes.len() as u8]);
    to.put(bytes);
    Ok(())
}

/// Encodes a text or byte string of the CBOR major type `major`: the byte `first`, the contents,
/// and `END`. The bytes 0 and 1 are escaped, so that `END` cannot occur within the contents.
#[inline(never)]
fn encode_escaped(first: u8, major: u8, from: &mut Reader, to: &mut Writer) -> Done {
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

/// Decodes null, a boolean or an integer whose first byte, `first`, has already been read.
#[inline(never)]
fn decode_scalar(first: u8, from: &mut Reader, to: &mut Writer) -> Done {
    if let Some(simple) = SIMPLE.get(usize::from(first.wrapping_sub(1))) {
        to.put(&[*simple]);
        return Ok(());
    }
    let (major, mask) = if first < ZERO { (cbor::NEGATIVE, 0xff) } else { (cbor::UNSIGNED, 0) };
    let short = (first ^ mask) & 31;
    to.put(&[major << 5 | short]);
    copy_integer_bytes(short, mask, from, to)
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

/// Decodes the parts of a sequence or variant up to its `END`, and writes them as a CBOR array. A
/// variant without fields is the exception: its CBOR is only its number.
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
