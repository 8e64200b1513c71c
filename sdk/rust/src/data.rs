//! Converts between a client's Rust values and the CBOR in which the methods of shared objects
//! receive their arguments and return their answers.

use crate::{Address, Cbor, Error, Prefix, Result};
use ciborium::value::Integer;
use std::collections::{BTreeMap, BTreeSet};

/// A value that can be an argument or an answer. In both methods, `prefix` is the network's address
/// prefix, such as `smt`. An `Address` includes that prefix but its CBOR does not, so writing
/// checks the prefix and reading adds it.
pub trait Data: Send + Sync + 'static {
    /// Converts the value to CBOR.
    fn write(&self, prefix: Prefix) -> Result<Cbor>;

    /// Converts CBOR to a value. Fails if it has another type.
    fn read(value: Cbor, prefix: Prefix) -> Result<Self>
    where
        Self: Sized;
}

/// A byte string, which corresponds to a program's `Vec<u8>`. In this crate, a bare `Vec<u8>` would
/// be encoded as a list of numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Bytes(pub Vec<u8>);

/// A byte string of a fixed length: a program's `[u8; LEN]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ByteArray<const LEN: usize>(pub [u8; LEN]);

fn or_invalid<T>(found: Option<T>, what: &str) -> Result<T> {
    found.ok_or_else(|| Error::new("invalid_value", format!("the value is no {what}")))
}

/// Implements `Data` for scalar types. `$write` converts `$value` for CBOR, and `$read` converts
/// the CBOR `$value` to an `Option` of the type.
macro_rules! plain {
    ($($type:ty),+ => |$value:ident| $write:expr, $read:expr) => { $(
        impl Data for $type {
            fn write(&self, _: Prefix) -> Result<Cbor> {
                let $value = self;
                Ok($write.into())
            }
            fn read($value: Cbor, _: Prefix) -> Result<Self> {
                or_invalid($read, stringify!($type))
            }
        }
    )+ };
}

fn integer<T: TryFrom<Integer>>(value: &Cbor) -> Option<T> {
    value.as_integer()?.try_into().ok()
}

plain!(u8, u16, u32, u64, i8, i16, i32, i64 => |value| *value, integer(&value));
plain!(f64 => |value| *value, value.as_float());
plain!(bool => |value| *value, value.as_bool());
plain!(String => |value| value.as_str(), value.into_text().ok());
plain!(Bytes => |value| value.0.as_slice(), value.into_bytes().ok().map(Bytes));
plain!(char => |value| value.to_string(), value.as_text().and_then(|text| text.parse().ok()));
plain!(f32 => |value| f64::from(*value), value.as_float().map(|wide| wide as f32));
// A number outside CBOR's integer range is encoded as a big-endian string of 16 bytes.
plain!(
    u128, i128 => |value| Integer::try_from(*value)
        .map_or_else(|_| Cbor::Bytes(value.to_be_bytes().into()), Cbor::Integer),
    match value {
        Cbor::Bytes(bytes) => bytes.try_into().ok().map(Self::from_be_bytes),
        other => integer(&other),
    }
);
plain!(() => |_value| Cbor::Null, _value.is_null().then_some(()));

impl<const LEN: usize> Data for ByteArray<LEN> {
    fn write(&self, _: Prefix) -> Result<Cbor> {
        Ok(self.0.as_slice().into())
    }
    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        or_invalid(
            Bytes::read(value, prefix)?.0.try_into().ok().map(ByteArray),
            "byte string of this length",
        )
    }
}

impl Data for Address {
    fn write(&self, prefix: Prefix) -> Result<Cbor> {
        Ok(Cbor::Bytes(self.within(prefix)?.0.into()))
    }
    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        let bytes =
            or_invalid(value.into_bytes().ok().and_then(|bytes| bytes.try_into().ok()), "address")?;
        Ok(Address::new(prefix, smt_types::Address(bytes)))
    }
}

impl<T: Data> Data for Option<T> {
    fn write(&self, prefix: Prefix) -> Result<Cbor> {
        self.as_ref().map_or(Ok(Cbor::Null), |value| value.write(prefix))
    }
    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        (!value.is_null()).then(|| T::read(value, prefix)).transpose()
    }
}

impl<T: Data> Data for Vec<T> {
    fn write(&self, prefix: Prefix) -> Result<Cbor> {
        array(self, prefix)
    }
    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        or_invalid(value.into_array().ok(), "list")?
            .into_iter()
            .map(|item| T::read(item, prefix))
            .collect()
    }
}

impl<T: Data, const LEN: usize> Data for [T; LEN] {
    fn write(&self, prefix: Prefix) -> Result<Cbor> {
        array(self, prefix)
    }
    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        or_invalid(Vec::read(value, prefix)?.try_into().ok(), "list of this length")
    }
}

impl<T: Data + Ord> Data for BTreeSet<T> {
    fn write(&self, prefix: Prefix) -> Result<Cbor> {
        array(self, prefix)
    }
    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        Vec::<T>::read(value, prefix).map(Self::from_iter)
    }
}

impl<K: Data + Ord, V: Data> Data for BTreeMap<K, V> {
    fn write(&self, prefix: Prefix) -> Result<Cbor> {
        self.iter()
            .map(|(key, value)| array([key as &dyn Data, value], prefix))
            .collect::<Result<_>>()
            .map(Cbor::Array)
    }
    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        Vec::<(K, V)>::read(value, prefix).map(Self::from_iter)
    }
}

fn array<'a, T: Data + ?Sized>(
    items: impl IntoIterator<Item = &'a T>,
    prefix: Prefix,
) -> Result<Cbor> {
    items.into_iter().map(|item| item.write(prefix)).collect::<Result<_>>().map(Cbor::Array)
}

macro_rules! tuple {
    ($count:literal: $($part:ident $place:tt),+) => {
        impl<$($part: Data),+> Data for ($($part,)+) {
            fn write(&self, prefix: Prefix) -> Result<Cbor> {
                Ok(Cbor::Array(vec![$(self.$place.write(prefix)?),+]))
            }
            fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
                or_invalid(
                    value.as_array().filter(|parts| parts.len() == $count),
                    concat!("list of ", $count)
                )?;
                let mut next = fields(value)?;
                Ok(($($part::read(next(), prefix)?,)+))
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
tuple!(7: A 0, B 1, C 2, D 3, E 4, F 5, G 6);
tuple!(8: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7);
tuple!(9: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8);
tuple!(10: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9);
tuple!(11: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9, K 10);
tuple!(12: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9, K 10, L 11);

/// Returns a function that yields the items of a CBOR array, such as a struct's fields, one by one.
/// After the last item it yields null, so that a missing optional field is read as `None`.
#[doc(hidden)]
pub fn fields(record: Cbor) -> Result<impl FnMut() -> Cbor> {
    let mut fields = or_invalid(record.into_array().ok(), "record")?.into_iter();
    Ok(move || fields.next().unwrap_or(Cbor::Null))
}

/// Decodes a variant into its number and its [`fields`].
#[doc(hidden)]
pub fn read_variant(value: Cbor, prefix: Prefix) -> Result<(u32, impl FnMut() -> Cbor)> {
    let mut next = fields(if value.is_array() { value } else { Cbor::Array(vec![value]) })?;
    Ok((u32::read(next(), prefix)?, next))
}

/// Encodes a variant as its number, or, if it has fields, as an array of its number and its fields.
#[doc(hidden)]
pub fn write_variant(number: u32, fields: &[&dyn Data], prefix: Prefix) -> Result<Cbor> {
    if fields.is_empty() {
        number.write(prefix)
    } else {
        array([&[&number as &dyn Data], fields].concat(), prefix)
    }
}

/// Declares a struct or an enum that implements [`Data`] and tolerates other versions of the
/// program. A struct reads missing fields as `None`, and skips extra ones. An enum ends with
/// `_ => Unknown`, which names the variant for values that only a newer program knows.
#[macro_export]
macro_rules! data {
    (pub struct $name:ident { $(pub $field:ident: $type:ty,)* }) => {
        #[derive(Clone, Debug, PartialEq)]
        pub struct $name { $(pub $field: $type,)* }

        impl $crate::Data for $name {
            fn write(&self, _prefix: $crate::Prefix) -> $crate::Result<$crate::Cbor> {
                Ok($crate::Cbor::Array(vec![$($crate::Data::write(&self.$field, _prefix)?),*]))
            }
            fn read(value: $crate::Cbor, _prefix: $crate::Prefix) -> $crate::Result<Self> {
                let mut _next = $crate::fields(value)?;
                Ok(Self { $($field: $crate::Data::read(_next(), _prefix)?,)* })
            }
        }
    };
    ($(#[$more:meta])* pub enum $name:ident {
        $(
            $case:ident $({ $($field:ident: $type:ty),* })? $(($($part:ident: $of:ty),*))?
                = $place:literal,
        )*
        _ => $unknown:ident,
    }) => {
        #[derive(Clone, Debug, PartialEq)]
        $(#[$more])*
        pub enum $name {
            $($case $({ $($field: $type),* })? $(($($of),*))?,)*
            /// A variant of a newer program. It cannot be sent.
            $unknown,
        }

        impl $crate::Data for $name {
            fn write(&self, _prefix: $crate::Prefix) -> $crate::Result<$crate::Cbor> {
                match self {
                    $(Self::$case $({ $($field),* })? $(($($part),*))? => {
                        $crate::write_variant($place, &[$($($field),*)? $($($part),*)?], _prefix)
                    })*
                    Self::$unknown => Err($crate::Error::new(
                        "invalid_value",
                        "an unknown variant cannot be sent"
                    )),
                }
            }
            fn read(value: $crate::Cbor, prefix: $crate::Prefix) -> $crate::Result<Self> {
                let (place, mut _next) = $crate::read_variant(value, prefix)?;
                Ok(match place {
                    $($place => Self::$case
                        $({ $($field: $crate::Data::read(_next(), prefix)?),* })?
                        $(($(<$of as $crate::Data>::read(_next(), prefix)?),*))?,)*
                    _ => Self::$unknown,
                })
            }
        }
    };
}

/// Decodes a method's answer or an event's value from CBOR bytes. Fails with `unexpected_answer` if
/// it is not a `T`.
pub(crate) fn decode<T: Data>(bytes: &[u8], prefix: Prefix) -> Result<T> {
    let other = |why: String| {
        let text =
            format!("the value is of another type; is this client that of the program? {why}");
        Error::new("unexpected_answer", text)
    };
    let value = ciborium::from_reader(bytes).map_err(|error| other(error.to_string()))?;
    T::read(value, prefix).map_err(|error| other(error.message))
}

pub(crate) fn arguments(values: &[&dyn Data], prefix: Prefix) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    encode(&array(values.iter().copied(), prefix)?, &mut bytes);
    Ok(bytes)
}

/// Appends the CBOR of `value`. Floats are written by hand, because ciborium would shorten them,
/// and programs accept only eight bytes and one bit pattern for NaN.
fn encode(value: &Cbor, to: &mut Vec<u8>) {
    match value {
        Cbor::Float(number) => {
            to.push(0xfb);
            to.extend(if number.is_nan() { f64::NAN } else { *number }.to_be_bytes());
        }
        Cbor::Array(items) => {
            // Arrays can contain floats, so they are written by hand too. Write the length as an
            // integer, and then change its CBOR major type to that of an array.
            let head = to.len();
            encode(&(items.len() as u64).into(), to);
            to[head] |= 0x80;
            items.iter().for_each(|item| encode(item, to));
        }
        other => ciborium::into_writer(other, to).expect("a vector takes all bytes"),
    }
}
