//! Reads the values of a vector file.

use serde_json::Value;

pub(crate) fn rows<'a>(value: &'a Value, name: &str) -> &'a [Value] {
    let rows = value[name].as_array().unwrap();
    assert!(!rows.is_empty(), "{name}");
    rows
}

pub(crate) fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value[name].as_str().unwrap()
}

pub(crate) fn data(value: &Value, name: &str) -> Vec<u8> {
    hex::decode(text(value, name)).unwrap()
}
