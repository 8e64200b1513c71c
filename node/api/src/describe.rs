//! Generates and inspects the JSON schemas of RPC requests and replies.
//!
//! Structs and enums derive [`JsonSchema`], which takes its descriptions from their doc comments.
//! The basic types in [`wire`](crate::wire) have hand-written schemas. In such a schema, `title` is
//! the name that the reference shows for the type, and `examples` has one sample value.

use schemars::generate::SchemaSettings;
use schemars::transform::{RecursiveTransform, Transform as _};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::{self, DeserializeOwned, Deserializer, Visitor};
use serde_json::{Map, Value, json};

/// A type with a JSON schema.
pub trait Describe: JsonSchema {
    /// Returns an example in JSON form, with every optional field present.
    #[must_use]
    fn example() -> Value {
        let mut generator = generator();
        example(generator.subschema_for::<Self>().as_value(), generator.definitions())
    }
}

impl<T: JsonSchema> Describe for T {}

/// Implements [`JsonSchema`] for a type whose schema is inlined wherever it is used, instead of
/// being referenced by name.
macro_rules! inline_schema {
    ($type:ty, |$generator:pat_param| $schema:tt) => {
        impl schemars::JsonSchema for $type {
            fn inline_schema() -> bool {
                true
            }
            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($type).into()
            }
            fn json_schema($generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
                schemars::json_schema!($schema)
            }
        }
    };
}
pub(crate) use inline_schema;

/// Returns a schema generator whose references point to `/components/schemas`, where OpenRPC keeps
/// named types.
pub(crate) fn generator() -> SchemaGenerator {
    let settings = SchemaSettings::draft2020_12().for_serialize();
    settings
        .with(|settings| settings.definitions_path = "/components/schemas".into())
        .into_generator()
}

/// Converts a derived schema to the form that `rpc.discover` publishes.
pub(crate) fn tidy(mut schema: Value) -> Value {
    let mut transform = RecursiveTransform(|schema: &mut Schema| {
        let required: Vec<String> =
            required(schema.as_value()).into_iter().map(str::to_owned).collect();
        let Some(schema) = schema.as_object_mut() else { return };
        if let Some(Value::String(text)) = schema.get_mut("description") {
            *text = text.replace('\n', " ");
        }
        if schema.get("format").is_some_and(|format| format == "uint32") {
            schema.insert("maximum".into(), u32::MAX.into());
        }
        let fields =
            schema.get_mut("properties").and_then(Value::as_object_mut).into_iter().flatten();
        fields
            .filter(|(name, _)| !required.contains(name))
            .filter_map(|(_, field)| field.as_object_mut())
            .for_each(forbid_null);
    });
    if let Ok(schema) = <&mut Schema>::try_from(&mut schema) {
        transform.transform(schema);
        schema.remove("additionalProperties");
    }
    schema
}

/// Removes null from the schema of an optional field, because a field without a value is left out.
fn forbid_null(field: &mut Map<String, Value>) {
    // The derived schema of `Option<T>` has either `"anyOf": [T, null]` or `"type": [T, "null"]`.
    // In both cases, keep only `T`.
    if let Some(Value::Object(inner)) =
        field.remove("anyOf").and_then(|choices| choices.get(0).cloned())
    {
        field.extend(inner);
    }
    if let Some(kind) = field.get("type").and_then(|kinds| kinds.get(0).cloned()) {
        field.insert("type".into(), kind);
    }
}

/// Returns the name of the type that the schema's `$ref` points to, if it has a `$ref`.
#[must_use]
pub fn referenced(schema: &Value) -> Option<&str> {
    schema.get("$ref")?.as_str()?.rsplit('/').next()
}

/// Returns the names of the required fields in a struct's schema, in order.
#[must_use]
pub fn required(schema: &Value) -> Vec<&str> {
    schema
        .get("required")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .collect()
}

/// Returns a human-readable name for the schema's type, such as `array of hex string`.
#[must_use]
pub fn label(schema: &Value) -> String {
    let text = |key| schema.get(key).and_then(Value::as_str);
    if let Some(Value::Array(choices)) = schema.get("oneOf").or(schema.get("anyOf")) {
        return choices.iter().map(label).collect::<Vec<_>>().join(" or ");
    }
    let name = match (schema.get("items"), text("format")) {
        (Some(item), _) => format!("array of {}", label(item)),
        // A format such as `uint32` is shown as `u32`.
        (_, Some(format)) => format!("number ({})", format.replace("int", "")),
        _ => referenced(schema).or(text("title")).or(text("type")).unwrap_or_default().to_owned(),
    };
    // A list of types is the derived schema of an `Option`.
    if schema.get("type").is_some_and(Value::is_array) { format!("{name} or null") } else { name }
}

/// Builds an example value that matches `schema`, whose `$ref`s point into `types`.
fn example(schema: &Value, types: &Map<String, Value>) -> Value {
    let first = |key| schema.get(key)?.get(0);
    if let Some(value) = first("examples").or(schema.get("const")) {
        return value.clone();
    }
    if let Some(inner) =
        referenced(schema).and_then(|name| types.get(name)).or(first("oneOf")).or(first("anyOf"))
    {
        return example(inner, types);
    }
    match first("type").or(schema.get("type")).and_then(Value::as_str) {
        Some("string") => json!("text"),
        Some("integer") => json!(3),
        Some("boolean") => json!(true),
        Some("array") => schema.get("items").map(|item| example(item, types)).into_iter().collect(),
        _ => {
            let fields = schema.get("properties").and_then(Value::as_object).into_iter().flatten();
            fields.map(|(name, field)| (name.as_str(), example(field, types))).collect()
        }
    }
}

/// Returns the JSON names of a struct's fields or an enum's values, in the order of their
/// declaration. The names come from serde, because a schema does not keep that order.
pub(crate) fn names<T: DeserializeOwned>() -> NameList {
    T::deserialize(Names(&[])).err().map_or(&[], |names| names.0)
}

type NameList = &'static [&'static str];

/// A deserializer that exists only to capture field or variant names. It fails at once, and is its
/// own error type, which carries the names that serde passed to it.
#[derive(Debug, thiserror::Error)]
#[error("{0:?}")]
struct Names(NameList);

impl de::Error for Names {
    fn custom<T>(_: T) -> Names {
        Names(&[])
    }
}

impl<'de> Deserializer<'de> for Names {
    type Error = Names;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Names> {
        Err(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: NameList,
        _: V,
    ) -> Result<V::Value, Names> {
        Err(Names(fields))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        values: NameList,
        _: V,
    ) -> Result<V::Value, Names> {
        Err(Names(values))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map identifier ignored_any
    }
}
