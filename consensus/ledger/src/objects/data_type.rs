//! The data types of a program's arguments, answers and stored values, as its
//! [`Description`](super::Description) declares them.
//!
//! A primitive type is a string such as `"u64"`, and any other type is a JSON object such as
//! `{"list": "u64"}` or `{"array": "u64", "len": 4}`.
//!
//! The ledger compares types to check upgrades, and clients use them to encode values.
//! `docs/reference/data-types.md` specifies the JSON and binary forms of values.

use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use std::fmt;

/// A name with a type: an argument of a method, or a field of a struct or variant.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Named {
    /// The name of the argument or field.
    pub name: String,
    /// The type of the argument or field.
    #[serde(rename = "type")]
    pub of: Type,
}

/// A primitive type, which contains no other types.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
#[expect(missing_docs, reason = "each is the Rust type of that name")]
pub enum Plain {
    Unit,
    Bool,
    U8,
    U16,
    U32,
    U64,
    U128,
    I8,
    I16,
    I32,
    I64,
    I128,
    F32,
    F64,
    Char,
    String,
    Bytes,
    Address,
}

/// A type of data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Type {
    /// A primitive type.
    Plain(Plain),
    /// A value, or null.
    Option {
        /// Type of the value.
        option: Box<Type>,
    },
    /// An array.
    List {
        /// The type of the items.
        list: Box<Type>,
    },
    /// A string of bytes of a fixed length.
    Bytes {
        /// The length in bytes.
        bytes: usize,
    },
    /// An array of a fixed length.
    Array {
        /// The type of the items.
        array: Box<Type>,
        /// The number of items.
        len: usize,
    },
    /// An array of distinct items.
    Set {
        /// The type of the items.
        set: Box<Type>,
    },
    /// An array of pairs with distinct keys.
    Map {
        /// The type of the keys.
        key: Box<Type>,
        /// The type of the values.
        map: Box<Type>,
    },
    /// A tuple, encoded as an array with its own type at each position.
    Tuple {
        /// The types.
        tuple: Vec<Type>,
    },
    /// A struct, encoded as an array of its fields.
    Record {
        /// The name of the struct.
        record: String,
        /// The fields, in order.
        fields: Vec<Named>,
    },
    /// An enum, encoded as the number of a variant, or as an array of that number and the variant's
    /// fields.
    Choice {
        /// The name of the enum.
        choice: String,
        /// The variants, in order.
        cases: Vec<Case>,
    },
}

/// A variant of an enum. In JSON, a variant without fields is just a string with its name.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
pub struct Case {
    /// The name of the variant.
    pub name: String,
    /// The variant's fields. Unnamed fields are called `0`, `1` and so on.
    pub fields: Vec<Named>,
}

impl Case {
    /// Returns whether the variant has no fields.
    #[must_use]
    pub fn is_unit(&self) -> bool {
        self.fields.is_empty()
    }

    /// Returns whether the variant's fields are unnamed.
    #[must_use]
    pub fn is_tuple(&self) -> bool {
        self.fields.iter().enumerate().all(|(place, field)| field.name == place.to_string())
    }
}

impl<'de> Deserialize<'de> for Case {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Case, D::Error> {
        deserializer.deserialize_any(CaseVisitor)
    }
}

struct CaseVisitor;

impl<'de> Visitor<'de> for CaseVisitor {
    type Value = Case;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a variant")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Case, E> {
        Ok(Case { name: name.to_owned(), fields: Vec::new() })
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Case, A::Error> {
        // Because of `remote = "Self"`, this calls the derived inherent function and does not
        // recurse.
        Case::deserialize(MapAccessDeserializer::new(map))
    }
}

/// This is implemented by hand for speed. With serde's untagged enums, a nested type would be
/// copied and parsed again at each level of nesting.
impl<'de> Deserialize<'de> for Type {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Type, D::Error> {
        deserializer.deserialize_any(TypeVisitor)
    }
}

struct TypeVisitor;

impl<'de> Visitor<'de> for TypeVisitor {
    type Value = Type;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a type")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Type, E> {
        Plain::deserialize(name.into_deserializer()).map(Type::Plain)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Type, A::Error> {
        let mut properties = [Property::next(&mut map)?, None];
        if let [Some(_), second] = &mut properties {
            *second = Property::next(&mut map)?;
        }
        let is_too_long = matches!(properties, [_, Some(_)]) && Property::next(&mut map)?.is_some();
        // Put the property that names the kind of type first, such as `array` before `len`.
        if let [
            Some(Property::Len(_) | Property::Key(_) | Property::Fields(_) | Property::Cases(_)),
            _,
        ] = properties
        {
            properties.reverse();
        }
        Ok(match properties {
            _ if is_too_long => return Err(Error::custom(KINDS_OF_TYPES)),
            [Some(Property::Whole(of)), None] => of,
            [Some(Property::Array(array)), Some(Property::Len(len))] => Type::Array { array, len },
            [Some(Property::Map(map)), Some(Property::Key(key))] => Type::Map { key, map },
            [Some(Property::Record(record)), Some(Property::Fields(fields))] => {
                Type::Record { record, fields: fields.into() }
            }
            [Some(Property::Choice(choice)), Some(Property::Cases(cases))] => {
                Type::Choice { choice, cases: cases.into() }
            }
            _ => return Err(Error::custom(KINDS_OF_TYPES)),
        })
    }
}

const KINDS_OF_TYPES: &str = "a type is one of option, list, set, tuple, bytes, array with len, \
                              map with key, record with fields, and choice with cases";

enum Property {
    /// A property that describes a type on its own, such as `list`. All other variants come in
    /// pairs.
    Whole(Type),
    Array(Box<Type>),
    Len(usize),
    Map(Box<Type>),
    Key(Box<Type>),
    Record(String),
    Fields(Box<[Named]>),
    Choice(String),
    Cases(Box<[Case]>),
}

impl Property {
    fn next<'de, A: MapAccess<'de>>(map: &mut A) -> Result<Option<Property>, A::Error> {
        let Some(key) = map.next_key()? else { return Ok(None) };
        Ok(Some(match key {
            "option" => Property::Whole(Type::Option { option: map.next_value()? }),
            "list" => Property::Whole(Type::List { list: map.next_value()? }),
            "set" => Property::Whole(Type::Set { set: map.next_value()? }),
            "tuple" => {
                Property::Whole(Type::Tuple { tuple: map.next_value::<Box<[Type]>>()?.into() })
            }
            "bytes" => Property::Whole(Type::Bytes { bytes: map.next_value()? }),
            "array" => Property::Array(map.next_value()?),
            "len" => Property::Len(map.next_value()?),
            "map" => Property::Map(map.next_value()?),
            "key" => Property::Key(map.next_value()?),
            "record" => Property::Record(map.next_value()?),
            "fields" => Property::Fields(map.next_value()?),
            "choice" => Property::Choice(map.next_value()?),
            "cases" => Property::Cases(map.next_value()?),
            _ => return Err(Error::custom(format!("a type has no `{key}`"))),
        }))
    }
}

impl Type {
    pub(super) fn depth(&self) -> usize {
        self.max_over_parts(Type::depth).saturating_add(1)
    }

    /// Returns the number of items in the largest fixed-length array within this type, at least
    /// one. Nested lengths are multiplied, so 3 arrays of 4 items count as 12.
    pub(super) fn array_items(&self) -> usize {
        let own =
            if let Type::Bytes { bytes: len } | Type::Array { len, .. } = self { *len } else { 1 };
        self.max_over_parts(Type::array_items).max(1).saturating_mul(own.max(1))
    }

    fn max_over_parts(&self, measure: fn(&Type) -> usize) -> usize {
        self.parts().into_iter().map(measure).max().unwrap_or(0)
    }

    /// Returns the types that this type directly contains, such as the types of a struct's fields.
    #[must_use]
    pub fn parts(&self) -> Vec<&Type> {
        match self {
            Type::Plain(_) | Type::Bytes { .. } => Vec::new(),
            Type::Option { option: of }
            | Type::List { list: of }
            | Type::Array { array: of, .. }
            | Type::Set { set: of } => vec![of],
            Type::Map { key, map } => vec![key, map],
            Type::Tuple { tuple } => tuple.iter().collect(),
            Type::Record { fields, .. } => fields.iter().map(|field| &field.of).collect(),
            Type::Choice { cases, .. } => {
                cases.iter().flat_map(|case| &case.fields).map(|field| &field.of).collect()
            }
        }
    }
}

impl Plain {
    /// Returns the minimum and maximum of an integer type, or `None` for any other type.
    #[must_use]
    pub fn integers(self) -> Option<(i128, u128)> {
        macro_rules! range {
            ($of:ty) => {
                i128::try_from(<$of>::MIN).ok().zip(u128::try_from(<$of>::MAX).ok())
            };
        }
        match self {
            Plain::U8 => range!(u8),
            Plain::U16 => range!(u16),
            Plain::U32 => range!(u32),
            Plain::U64 => range!(u64),
            Plain::U128 => range!(u128),
            Plain::I8 => range!(i8),
            Plain::I16 => range!(i16),
            Plain::I32 => range!(i32),
            Plain::I64 => range!(i64),
            Plain::I128 => range!(i128),
            _ => None,
        }
    }
}

impl fmt::Display for Plain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&format!("{self:?}").to_lowercase())
    }
}

impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Type::Plain(plain) => plain.fmt(f),
            Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => {
                f.write_str(name)
            }
            Type::Option { option } => write!(f, "{option} or null"),
            Type::List { list } => write!(f, "list of {list}"),
            Type::Bytes { bytes } => write!(f, "string of {bytes} bytes"),
            Type::Array { array, len } => write!(f, "list of {len} {array}"),
            Type::Set { set } => write!(f, "set of {set}"),
            Type::Map { key, map } => write!(f, "map from {key} to {map}"),
            Type::Tuple { tuple } => {
                let parts: Vec<String> = tuple.iter().map(Type::to_string).collect();
                write!(f, "({})", parts.join(", "))
            }
        }
    }
}
