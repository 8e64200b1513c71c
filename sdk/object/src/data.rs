//! Types of arguments, answers and stored values. All have one byte form, [`crate::cbor`].

use core::fmt;

pub use crate::cbor::Malformed;
use crate::cbor::{self, Reader, Writer};
use crate::description::Type;

/// A value that can be an argument, an answer, or stored.
///
/// These types are: integers up to 64 bits, `f64`, `bool`, `String`, [`Address`], `Option`, `Vec`, tuples, and your own structs and enums
/// with `#[derive(Data)]`. A struct is written as the array of its fields. New fields can be added at its end if they are `Option`s; in
/// older bytes they are `None`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be stored, taken as an argument or returned",
    label = "this type is not `Data`",
    note = "write `#[derive(Data)]` on your own types",
    note = "instead of `usize` use `u32` or `u64`, instead of `f32` use `f64`, instead of `&str` use `String`",
    note = "instead of `HashMap` use a `Map` as a field of the object, or a `Vec` of pairs",
    note = "`Map`, `List`, `Value` and `Event` can only be fields of the object itself"
)]
pub trait Data: Sized {
    /// The type in the program's description.
    const TYPE: &'static Type;

    /// Appends the value.
    fn write(&self, to: &mut Writer);

    /// Reads the next value. Fails if it has another type.
    fn read(from: &mut Reader) -> Result<Self, Malformed>;

    /// The value of a field that is missing, as the record was written before the field was added.
    fn missing() -> Result<Self, Malformed> {
        Err(Malformed)
    }

    /// Reads the next field of a record that has `left` more fields.
    #[doc(hidden)]
    fn field(from: &mut Reader, left: &mut usize) -> Result<Self, Malformed> {
        let Some(rest) = left.checked_sub(1) else { return Self::missing() };
        *left = rest;
        Self::read(from)
    }

    /// The value's bytes.
    fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer::default();
        self.write(&mut writer);
        writer.0
    }

    /// The value with exactly these bytes.
    fn from_bytes(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader(bytes);
        let value = Self::read(&mut reader)?;
        reader.end()?;
        Ok(value)
    }
}

/// The address of an account or an object. Its text is 64 hex digits, so no two addresses have the same.
///
/// A program does not know its network's prefix. To give people the form `smt1…`, store and return the `Address` itself: clients and the
/// command line add the prefix.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(transparent)]
pub struct Address(pub [u8; 32]);

impl Address {
    /// The first 8 hex digits, as a label for people. Never use it as a key or to compare callers: anybody can make a key with the same label.
    pub fn short(&self) -> String {
        hex(&self.0[..4])
    }
}

impl fmt::Display for Address {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        to.write_str(&hex(&self.0))
    }
}

/// By hand, because `{:02x}` takes several times the fuel.
fn hex(bytes: &[u8]) -> String {
    let digit = |half: u8| char::from(b"0123456789abcdef"[usize::from(half)]);
    bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
}

impl fmt::Debug for Address {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        fmt::Display::fmt(self, to)
    }
}

macro_rules! integers {
    ($($type:ident)+: $write:expr, $read:expr) => { $(
        impl Data for $type {
            const TYPE: &'static Type = &Type::Plain(stringify!($type));
            fn write(&self, to: &mut Writer) {
                $write(to, (*self).into());
            }
            fn read(from: &mut Reader) -> Result<Self, Malformed> {
                $read(from)?.try_into().map_err(|_| Malformed)
            }
        }
    )+ };
}

integers!(u8 u16 u32 u64: |to: &mut Writer, number| to.head(cbor::UNSIGNED, number), |from: &mut Reader| from.number(cbor::UNSIGNED));
integers!(i8 i16 i32 i64: Writer::signed, Reader::signed);

impl Data for f64 {
    const TYPE: &'static Type = &Type::Plain("f64");
    fn write(&self, to: &mut Writer) {
        to.0.push(cbor::FLOAT);
        // "Not a number" has many bit patterns. One is used.
        to.0.extend_from_slice(&if self.is_nan() { f64::NAN } else { *self }.to_be_bytes());
    }
    /// Also takes an integer that a float holds exactly: in JavaScript, 1.0 is written as 1.
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        if from.peek() != Some(cbor::FLOAT) {
            let number = from.signed()?;
            return if number.unsigned_abs() <= 1 << f64::MANTISSA_DIGITS { Ok(number as f64) } else { Err(Malformed) };
        }
        let bytes = from.take(9)?[1..].try_into().map_err(|_| Malformed)?;
        let number = f64::from_be_bytes(bytes);
        if number.is_nan() && bytes != f64::NAN.to_be_bytes() { Err(Malformed) } else { Ok(number) }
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
        let text = core::str::from_utf8(from.string(cbor::TEXT)?).map_err(|_| Malformed)?;
        Ok(text.to_owned())
    }
}

impl Data for Address {
    const TYPE: &'static Type = &Type::Plain("address");
    fn write(&self, to: &mut Writer) {
        to.string(cbor::BYTES, &self.0);
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        Ok(Address(from.string(cbor::BYTES)?.try_into().map_err(|_| Malformed)?))
    }
}

impl<T: Data> Data for Option<T> {
    const TYPE: &'static Type = {
        assert!(!T::TYPE.can_be_null(), "`Option<Option<T>>` and `Option<()>` have two values with the same bytes");
        &Type::Option(T::TYPE)
    };
    fn write(&self, to: &mut Writer) {
        match self {
            Some(value) => value.write(to),
            None => to.0.push(cbor::NULL),
        }
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        if from.peek() == Some(cbor::NULL) { from.take(1).map(|_| None) } else { T::read(from).map(Some) }
    }
    fn missing() -> Result<Self, Malformed> {
        Ok(None)
    }
}

impl<T: Data> Data for Vec<T> {
    const TYPE: &'static Type = &Type::List(T::TYPE);
    fn write(&self, to: &mut Writer) {
        to.array(self.len());
        self.iter().for_each(|item| item.write(to));
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        (0..from.array()?).map(|_| T::read(from)).collect()
    }
}

macro_rules! tuple {
    ($len:literal: $($part:ident $place:tt),+) => {
        impl<$($part: Data),+> Data for ($($part,)+) {
            const TYPE: &'static Type = &Type::Tuple(&[$($part::TYPE),+]);
            fn write(&self, to: &mut Writer) {
                to.array($len);
                $(self.$place.write(to);)+
            }
            fn read(from: &mut Reader) -> Result<Self, Malformed> {
                if from.array()? != $len {
                    return Err(Malformed);
                }
                Ok(($($part::read(from)?,)+))
            }
        }
    };
}

tuple!(1: A 0);
tuple!(2: A 0, B 1);
tuple!(3: A 0, B 1, C 2);
tuple!(4: A 0, B 1, C 2, D 3);
tuple!(5: A 0, B 1, C 2, D 3, E 4);
tuple!(6: A 0, B 1, C 2, D 3, E 4, F 5);

#[cfg(test)]
mod tests {
    use super::*;

    fn check<T: Data + PartialEq + fmt::Debug>(value: T, bytes: &[u8]) {
        assert_eq!(value.to_bytes(), bytes);
        assert_eq!(T::from_bytes(bytes), Ok(value));
    }

    /// Most are from RFC 8949, appendix A.
    #[test]
    fn values_have_the_bytes_of_the_standard() {
        check(0u8, &[0]);
        check(23u16, &[0x17]);
        check(24u32, &[0x18, 24]);
        check(1000u64, &[0x19, 3, 0xe8]);
        check(1_000_000u32, &[0x1a, 0, 0x0f, 0x42, 0x40]);
        check(u64::MAX, &[0x1b, 255, 255, 255, 255, 255, 255, 255, 255]);
        check(-1i8, &[0x20]);
        check(-1000i64, &[0x39, 3, 0xe7]);
        check(i64::MIN, &[0x3b, 127, 255, 255, 255, 255, 255, 255, 255]);
        check(1.1f64, &[0xfb, 0x3f, 0xf1, 0x99, 0x99, 0x99, 0x99, 0x99, 0x9a]);
        check("ü".to_owned(), &[0x62, 0xc3, 0xbc]);
        check((false, true, ()), &[0x83, 0xf4, 0xf5, 0xf6]);
        check(vec![Some(1u8), None], &[0x82, 1, 0xf6]);
        check(Address([7; 32]), &[&[0x58, 32], [7; 32].as_slice()].concat());
    }

    #[test]
    fn the_text_of_an_address_has_all_its_bytes() {
        let address = Address(core::array::from_fn(|place| place as u8 * 8 + 1));
        let text = "0109111921293139414951596169717981899199a1a9b1b9c1c9d1d9e1e9f1f9";
        assert_eq!([address.to_string(), format!("{address:?}"), address.short()], [text, text, "01091119"]);
    }

    #[test]
    fn other_forms_of_a_value_are_refused() {
        assert_eq!(u32::from_bytes(&[0x18, 5]), Err(Malformed), "a head longer than necessary");
        assert_eq!(u32::from_bytes(&[5, 5]), Err(Malformed), "a byte after the end");
        assert_eq!(u32::from_bytes(&[]), Err(Malformed), "nothing");
        assert_eq!(u8::from_bytes(&300u32.to_bytes()), Err(Malformed), "too large a number");
        assert_eq!(u8::from_bytes(&[0x20]), Err(Malformed), "a negative number");
        assert_eq!(String::from_bytes(&[0x61, 255]), Err(Malformed), "not UTF-8");
        assert_eq!(String::from_bytes(&[0x41, b'a']), Err(Malformed), "bytes instead of text");
        assert_eq!(Vec::<u8>::from_bytes(&[0x9f, 0xff]), Err(Malformed), "an array of unknown length");
        let long = [0x9b, 255, 255, 255, 255, 255, 255, 255, 255];
        assert_eq!(Vec::<u8>::from_bytes(&long), Err(Malformed), "an array longer than its bytes");
        assert!(f64::from_bytes(&[0xfb, 0x7f, 0xf8, 0, 0, 0, 0, 0, 1]).is_err(), "another bit pattern of NaN");
        assert!(f64::from_bytes(&(-f64::NAN).to_bytes()).is_ok_and(f64::is_nan));
    }

    #[test]
    fn a_float_can_be_written_as_an_integer_by_clients() {
        assert_eq!(f64::from_bytes(&[0x20]), Ok(-1.0));
        assert_eq!(f64::from_bytes(&(1u64 << 53).to_bytes()), Ok(9_007_199_254_740_992.0));
        assert_eq!(f64::from_bytes(&((1u64 << 53) + 1).to_bytes()), Err(Malformed));
    }
}
