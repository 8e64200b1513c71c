//! The types that programs take and answer.

use crate::{Address, Cbor, Error, Prefix, Result};

/// An argument or an answer. `prefix` is that of the network's addresses.
pub trait Data: Send + Sync + 'static {
    /// Turns it into CBOR.
    fn write(&self, prefix: Prefix) -> Result<Cbor>;

    /// Fails if the value has another type.
    fn read(value: Cbor, prefix: Prefix) -> Result<Self>
    where
        Self: Sized;
}

/// A byte string. A `Vec<u8>` is a list of numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bytes(pub Vec<u8>);

fn need<T>(found: Option<T>, what: &str) -> Result<T> {
    found.ok_or_else(|| Error::new("invalid_value", format!("the value is no {what}")))
}

macro_rules! plain {
    ($($type:ty),+ => |$value:ident| $write:expr, $read:expr) => { $(
        impl Data for $type {
            fn write(&self, _: Prefix) -> Result<Cbor> {
                let $value = self;
                Ok($write.into())
            }
            fn read($value: Cbor, _: Prefix) -> Result<Self> {
                need($read, stringify!($type))
            }
        }
    )+ };
}

plain!(u8, u16, u32, u64, i8, i16, i32, i64 => |value| *value, value.as_integer().and_then(|whole| whole.try_into().ok()));
plain!(f64 => |value| *value, value.as_float());
plain!(bool => |value| *value, value.as_bool());
plain!(String => |value| value.as_str(), value.into_text().ok());
plain!(Bytes => |value| value.0.as_slice(), value.into_bytes().ok().map(Bytes));
plain!(() => |_value| Cbor::Null, _value.is_null().then_some(()));

impl Data for Address {
    fn write(&self, prefix: Prefix) -> Result<Cbor> {
        Ok(Cbor::Bytes(self.within(prefix)?.0.into()))
    }
    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        let bytes = need(value.into_bytes().ok().and_then(|bytes| bytes.try_into().ok()), "address")?;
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
        self.iter().map(|item| item.write(prefix)).collect::<Result<_>>().map(Cbor::Array)
    }
    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        need(value.into_array().ok(), "list")?.into_iter().map(|item| T::read(item, prefix)).collect()
    }
}

macro_rules! tuple {
    ($count:literal: $($part:ident $place:tt),+) => {
        impl<$($part: Data),+> Data for ($($part,)+) {
            fn write(&self, prefix: Prefix) -> Result<Cbor> {
                Ok(Cbor::Array(vec![$(self.$place.write(prefix)?),+]))
            }
            fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
                need(value.as_array().filter(|parts| parts.len() == $count), concat!("list of ", $count))?;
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

/// Gives the fields of a record one by one, and then null.
#[doc(hidden)]
pub fn fields(record: Cbor) -> Result<impl FnMut() -> Cbor> {
    let mut fields = need(record.into_array().ok(), "record")?.into_iter();
    Ok(move || fields.next().unwrap_or(Cbor::Null))
}

/// Declares a struct or an enum that is [`Data`]. A struct reads fields that an older writer lacks as `None`, and skips those of a newer one.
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
    (pub enum $name:ident { $($case:ident = $place:literal,)* }) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $name { $($case,)* }

        impl $crate::Data for $name {
            fn write(&self, _: $crate::Prefix) -> $crate::Result<$crate::Cbor> {
                match *self { $(Self::$case => Ok($place.into()),)* }
            }
            fn read(value: $crate::Cbor, prefix: $crate::Prefix) -> $crate::Result<Self> {
                match <u32 as $crate::Data>::read(value, prefix)? {
                    $($place => Ok(Self::$case),)*
                    other => Err($crate::Error::new("invalid_value", format!("{} has no case {other}", stringify!($name)))),
                }
            }
        }
    };
}

/// Reads an answer or the value of an event.
pub(crate) fn decode<T: Data>(bytes: &[u8], prefix: Prefix) -> Result<T> {
    let other = |why: String| {
        let text = format!("the value is of another type; is this client that of the program? {why}");
        Error::new("unexpected_answer", text)
    };
    let value = ciborium::from_reader(bytes).map_err(|error| other(error.to_string()))?;
    T::read(value, prefix).map_err(|error| other(error.message))
}

/// The arguments of a call: one CBOR array.
pub(crate) fn arguments(values: &[&dyn Data], prefix: Prefix) -> Result<Vec<u8>> {
    let values = values.iter().map(|value| value.write(prefix)).collect::<Result<_>>()?;
    let mut bytes = Vec::new();
    encode(&Cbor::Array(values), &mut bytes);
    Ok(bytes)
}

/// Appends a value. ciborium alone would shorten floats, but programs take eight bytes, and one pattern of "not a number".
fn encode(value: &Cbor, to: &mut Vec<u8>) {
    match value {
        Cbor::Float(number) => {
            to.push(0xfb);
            to.extend(if number.is_nan() { f64::NAN } else { *number }.to_be_bytes());
        }
        Cbor::Array(items) => {
            let head = to.len();
            encode(&(items.len() as u64).into(), to);
            to[head] |= 0x80;
            items.iter().for_each(|item| encode(item, to));
        }
        other => ciborium::into_writer(other, to).expect("a vector takes all bytes"),
    }
}
