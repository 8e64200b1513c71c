//! Implements `Data` for integers and floats.
//!
//! An integer's encoding depends only on its value, not on the width of its type, and the same
//! holds for floats. So a new version of a program can widen a stored type, say from `u32` to
//! `u64`.

use super::Data;
use crate::cbor::{self, Malformed, Reader, Writer};
use crate::description::Type;

/// Implements `Data` for integers of up to 64 bits. `$method` is the method of both `Reader` and
/// `Writer` that handles them. Items in braces after a type are added to its `impl`.
macro_rules! integers {
    ($($type:ident $({ $($more:tt)* })?),+ => $method:ident) => { $(
        impl Data for $type {
            const TYPE: &'static Type = &Type::Plain(stringify!($type));
            #[inline]
            fn write(&self, to: &mut Writer) {
                to.$method((*self).into());
            }
            #[inline]
            fn read(from: &mut Reader) -> Result<Self, Malformed> {
                from.$method()?.try_into().map_err(|_| Malformed)
            }
            $($($more)*)?
        }
    )+ };
}

integers!(u16, u32, u64 => unsigned);
integers!(i8, i16, i32, i64 => signed);
integers!(u8 {
    const IS_BYTE: bool = true;
    fn write_many(items: &[u8], to: &mut Writer) {
        to.string(cbor::BYTES, items);
    }
    fn read_many(from: &mut Reader) -> Result<Vec<u8>, Malformed> {
        from.string(cbor::BYTES).map(<[u8]>::to_vec)
    }
} => unsigned);

/// Returns the major type and the number of an integer's [CBOR head](crate::cbor). Returns `None`
/// if the integer is outside CBOR's range of −2⁶⁴ to 2⁶⁴ − 1.
fn head(number: impl TryInto<i128>) -> Option<(u8, u64)> {
    let number = number.try_into().ok()?;
    let (major, number) =
        if number < 0 { (cbor::NEGATIVE, !number) } else { (cbor::UNSIGNED, number) };
    Some((major, number.try_into().ok()?))
}

macro_rules! wide_integers {
    ($($type:ident),+) => { $(
        /// A number outside CBOR's integer range is encoded as a big-endian string of 16 bytes.
        impl Data for $type {
            const TYPE: &'static Type = &Type::Plain(stringify!($type));
            fn write(&self, to: &mut Writer) {
                match head(*self) {
                    Some((major, number)) => to.head(major, number),
                    None => to.string(cbor::BYTES, &self.to_be_bytes()),
                }
            }
            fn read(from: &mut Reader) -> Result<Self, Malformed> {
                let number = match from.head()? {
                    (cbor::UNSIGNED, number) => Some(number.into()),
                    (cbor::NEGATIVE, number) => Self::checked_sub(0, Self::from(number) + 1),
                    // Refuse this form for a number that fits a head, so that each number has only
                    // one encoding.
                    (cbor::BYTES, 16) => Some(Self::from_be_bytes(*from.chunk()?))
                        .filter(|wide| head(*wide).is_none()),
                    _ => None,
                };
                number.ok_or(Malformed)
            }
        }
    )+ };
}

wide_integers!(u128, i128);

impl Data for f64 {
    const TYPE: &'static Type = &Type::Plain("f64");
    fn write(&self, to: &mut Writer) {
        // NaN has many bit patterns, so always write the canonical one.
        to.put_number::<8>(cbor::FLOAT, if self.is_nan() { f64::NAN } else { *self }.to_bits());
    }
    /// Reads a float. Also accepts an integer of up to 2⁵³ in magnitude, because JavaScript writes
    /// 1.0 as 1.
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        if from.peek() != Some(cbor::FLOAT) {
            return read_integer_as_float(from);
        }
        let [_, bytes @ ..] = from.chunk::<9>()?;
        let number = f64::from_be_bytes(*bytes);
        if number.is_nan() && *bytes != f64::NAN.to_be_bytes() {
            Err(Malformed)
        } else {
            Ok(number)
        }
    }
}

/// Fails if the integer's magnitude exceeds 2⁵³, because an `f64` cannot hold every larger integer
/// exactly.
#[inline(never)]
fn read_integer_as_float(from: &mut Reader) -> Result<f64, Malformed> {
    let number = from.signed()?;
    if number.unsigned_abs() <= 1 << f64::MANTISSA_DIGITS {
        Ok(number as f64)
    } else {
        Err(Malformed)
    }
}

impl Data for f32 {
    const TYPE: &'static Type = &Type::Plain("f32");
    fn write(&self, to: &mut Writer) {
        f64::from(*self).write(to);
    }
    /// Reads an `f64` and rounds it, because most clients have no `f32`. A number that is too large
    /// is refused.
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        let wide = f64::read(from)?;
        let number = wide as f32;
        if number.is_infinite() && wide.is_finite() { Err(Malformed) } else { Ok(number) }
    }
}
