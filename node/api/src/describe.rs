//! Types that describe themselves. One declaration of a request or reply results in the Rust struct, its JSON form, its
//! JSON schema (for `rpc.discover`) and its description in `RPC.md`.
//!
//! Our own macro suffices instead of a schema library: we only need structs with required and optional fields, and
//! enums of names. The field comments must appear in both documents.

use serde_json::{Value, json};
use std::collections::BTreeMap;

/// A named type in both documents.
#[derive(Clone, Debug)]
pub struct TypeDoc {
    /// Its description.
    pub doc: String,
    /// Its fields in order; empty for an enum.
    pub fields: Vec<FieldDoc>,
    /// The values of an enum, with their meanings.
    pub words: Vec<(&'static str, String)>,
    /// Its JSON schema.
    pub schema: Value,
}

/// A field of a struct.
#[derive(Clone, Debug)]
pub struct FieldDoc {
    /// Name in JSON.
    pub name: &'static str,
    /// Its type in documents.
    pub label: String,
    /// Whether it is optional.
    pub optional: bool,
    /// Its description.
    pub doc: String,
}

/// All named types that a description uses, by name.
pub type Types = BTreeMap<&'static str, TypeDoc>;

/// A type with a documented JSON form.
pub trait Describe {
    /// The type's name in `RPC.md`.
    fn label() -> String;
    /// Its JSON schema, inline or as a reference to a named type.
    fn schema() -> Value;
    /// An example in JSON form.
    fn example() -> Value;
    /// Adds the named types it uses.
    fn collect(_into: &mut Types) {}
    /// The first field of `value` that cannot be decoded, for error messages.
    fn culprit(_value: &Value) -> Option<&'static str> {
        None
    }
    /// Its fields, if it is a struct.
    fn fields() -> Vec<FieldDoc> {
        Vec::new()
    }
}

/// Joins the lines of a doc comment.
pub(crate) fn join_doc(lines: &[&str]) -> String {
    lines.iter().map(|line| line.trim()).collect::<Vec<_>>().join(" ").trim().to_owned()
}

/// A reference to a named schema.
pub(crate) fn reference(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

impl<T: Describe> Describe for Vec<T> {
    fn label() -> String {
        format!("array of {}", T::label())
    }
    fn schema() -> Value {
        json!({ "type": "array", "items": T::schema() })
    }
    fn example() -> Value {
        json!([T::example()])
    }
    fn collect(into: &mut Types) {
        T::collect(into);
    }
}

impl<T: Describe> Describe for Option<T> {
    fn label() -> String {
        format!("{} or null", T::label())
    }
    fn schema() -> Value {
        json!({ "oneOf": [T::schema(), { "type": "null" }] })
    }
    fn example() -> Value {
        T::example()
    }
    fn collect(into: &mut Types) {
        T::collect(into);
    }
}

impl Describe for String {
    fn label() -> String {
        "string".into()
    }
    fn schema() -> Value {
        json!({ "type": "string" })
    }
    fn example() -> Value {
        json!("text")
    }
}

impl Describe for bool {
    fn label() -> String {
        "boolean".into()
    }
    fn schema() -> Value {
        json!({ "type": "boolean" })
    }
    fn example() -> Value {
        json!(true)
    }
}

macro_rules! describe_number {
    ($($ty:ty),*) => {$(
        impl Describe for $ty {
            fn label() -> String {
                concat!("number (", stringify!($ty), ")").into()
            }
            fn schema() -> Value {
                json!({ "type": "integer", "minimum": 0, "maximum": <$ty>::MAX })
            }
            fn example() -> Value {
                json!(3)
            }
        }
    )*};
}
describe_number!(u8, u16, u32);

/// Declares a struct of a request (`params`: unknown fields are refused; `checked`: it has rules too, in `schema/rules.rs`) or of a reply (`reply`: unknown fields are
/// ignored, so that an older client reads a newer server).
macro_rules! dto {
    ($(#[doc = $doc:literal])* params $name:ident $($rest:tt)*) => {
        impl $crate::check::Check for $name {}
        dto! { @build [#[serde(deny_unknown_fields)]] [$($doc),*] $name $($rest)* }
    };
    ($(#[doc = $doc:literal])* checked $($rest:tt)*) => {
        dto! { @build [#[serde(deny_unknown_fields)]] [$($doc),*] $($rest)* }
    };
    ($(#[doc = $doc:literal])* reply $($rest:tt)*) => {
        dto! { @build [] [$($doc),*] $($rest)* }
    };
    (@build [$(#[$attr:meta])*] [$($doc:literal),*] $name:ident {
        $($(#[doc = $fdoc:literal])* $field:ident : $ty:ty,)*
    } $(optional {
        $($(#[doc = $odoc:literal])* $ofield:ident : $oty:ty,)*
    })?) => {
        $(#[doc = $doc])*
        #[derive(Clone, Debug, PartialEq, Eq, ::serde::Serialize, ::serde::Deserialize)]
        $(#[$attr])*
        pub struct $name {
            $($(#[doc = $fdoc])* pub $field: $ty,)*
            $($(
                $(#[doc = $odoc])*
                #[serde(default, skip_serializing_if = "Option::is_none")]
                pub $ofield: Option<$oty>,
            )*)?
        }

        impl $crate::describe::Describe for $name {
            fn label() -> String {
                stringify!($name).into()
            }
            fn schema() -> ::serde_json::Value {
                $crate::describe::reference(stringify!($name))
            }
            fn example() -> ::serde_json::Value {
                #[allow(unused_mut, reason = "a struct may have no field")]
                let mut map = ::serde_json::Map::new();
                $(map.insert(stringify!($field).into(), <$ty as $crate::describe::Describe>::example());)*
                $($(map.insert(stringify!($ofield).into(), <$oty as $crate::describe::Describe>::example());)*)?
                ::serde_json::Value::Object(map)
            }
            fn culprit(_value: &::serde_json::Value) -> Option<&'static str> {
                $(if let Some(field) = _value.get(stringify!($field))
                    && <$ty as ::serde::Deserialize>::deserialize(field).is_err()
                {
                    return Some(stringify!($field));
                })*
                $($(if let Some(field) = _value.get(stringify!($ofield))
                    && <Option<$oty> as ::serde::Deserialize>::deserialize(field).is_err()
                {
                    return Some(stringify!($ofield));
                })*)?
                None
            }
            fn fields() -> Vec<$crate::describe::FieldDoc> {
                vec![
                    $($crate::describe::FieldDoc {
                        name: stringify!($field),
                        label: <$ty as $crate::describe::Describe>::label(),
                        optional: false,
                        doc: $crate::describe::join_doc(&[$($fdoc),*]),
                    },)*
                    $($($crate::describe::FieldDoc {
                        name: stringify!($ofield),
                        label: <$oty as $crate::describe::Describe>::label(),
                        optional: true,
                        doc: $crate::describe::join_doc(&[$($odoc),*]),
                    },)*)?
                ]
            }
            fn collect(into: &mut $crate::describe::Types) {
                if into.contains_key(stringify!($name)) {
                    return;
                }
                #[allow(unused_mut, reason = "a struct may have no field")]
                let mut properties = ::serde_json::Map::new();
                #[allow(unused_mut, reason = "a struct may have no required field")]
                let mut required: Vec<&str> = Vec::new();
                $(
                    properties.insert(
                        stringify!($field).into(),
                        $crate::describe::with_description(
                            <$ty as $crate::describe::Describe>::schema(), &[$($fdoc),*]),
                    );
                    required.push(stringify!($field));
                )*
                $($(properties.insert(
                    stringify!($ofield).into(),
                    $crate::describe::with_description(
                        <$oty as $crate::describe::Describe>::schema(), &[$($odoc),*]),
                );)*)?
                let schema = ::serde_json::json!({
                    "type": "object",
                    "description": $crate::describe::join_doc(&[$($doc),*]),
                    "properties": properties,
                    "required": required,
                });
                into.insert(stringify!($name), $crate::describe::TypeDoc {
                    doc: $crate::describe::join_doc(&[$($doc),*]),
                    fields: <Self as $crate::describe::Describe>::fields(),
                    words: Vec::new(),
                    schema,
                });
                $(<$ty as $crate::describe::Describe>::collect(into);)*
                $($(<$oty as $crate::describe::Describe>::collect(into);)*)?
            }
        }
    };
}
pub(crate) use dto;

/// Declares an enum whose values are strings in JSON.
macro_rules! words {
    ($(#[doc = $doc:literal])* $name:ident {
        $($(#[doc = $vdoc:literal])* $variant:ident = $word:literal,)*
    }) => {
        $(#[doc = $doc])*
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, ::serde::Serialize, ::serde::Deserialize,
        )]
        pub enum $name {
            $($(#[doc = $vdoc])* #[serde(rename = $word)] $variant,)*
        }

        impl $name {
            /// All values, in order.
            pub const ALL: &'static [$name] = &[$($name::$variant,)*];

            /// The value in JSON.
            #[must_use]
            pub const fn word(self) -> &'static str {
                match self { $($name::$variant => $word,)* }
            }

            /// Finds a value by its JSON form.
            #[must_use]
            pub fn from_word(word: &str) -> Option<$name> {
                match word { $($word => Some($name::$variant),)* _ => None }
            }

            /// The meaning of the value.
            #[must_use]
            pub fn meaning(self) -> String {
                match self { $($name::$variant => $crate::describe::join_doc(&[$($vdoc),*]),)* }
            }
        }

        impl ::std::fmt::Display for $name {
            fn fmt(&self, f: &mut ::std::fmt::Formatter<'_>) -> ::std::fmt::Result {
                f.write_str(self.word())
            }
        }

        impl $crate::describe::Describe for $name {
            fn label() -> String {
                stringify!($name).into()
            }
            fn schema() -> ::serde_json::Value {
                $crate::describe::reference(stringify!($name))
            }
            fn example() -> ::serde_json::Value {
                Self::ALL.first().map_or(::serde_json::Value::Null, |first| first.word().into())
            }
            fn collect(into: &mut $crate::describe::Types) {
                let doc = $crate::describe::join_doc(&[$($doc),*]);
                into.entry(stringify!($name)).or_insert_with(|| $crate::describe::TypeDoc {
                    doc: doc.clone(),
                    fields: Vec::new(),
                    words: Self::ALL.iter().map(|v| (v.word(), v.meaning())).collect(),
                    schema: ::serde_json::json!({
                        "type": "string",
                        "description": doc,
                        "enum": Self::ALL.iter().map(|v| v.word()).collect::<Vec<_>>(),
                    }),
                });
            }
        }
    };
}
pub(crate) use words;

/// Adds a field's description to its schema (JSON schema 2020-12 permits one beside `$ref`).
pub(crate) fn with_description(mut schema: Value, doc: &[&str]) -> Value {
    if let Some(object) = schema.as_object_mut() {
        object.insert("description".into(), join_doc(doc).into());
    }
    schema
}
