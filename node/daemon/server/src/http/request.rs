//! Splits the body of a JSON-RPC request into its calls, for the dispatcher.
//!
//! A call's parameters stay JSON text until the method, and so their type, is known. That way large
//! parameters, such as a thousand payments, are copied only once. Nothing is decoded into a
//! `serde_json::Value`, which could take a hundred times the memory of its text.

use serde::Deserialize;
use serde::de::{DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;
use std::fmt;

/// The fields of a call, as unvalidated JSON text. If a field appears twice, the last value counts.
#[derive(Default)]
pub(crate) struct Call<'a> {
    pub(crate) jsonrpc: Option<&'a RawValue>,
    /// The id as written, so that long numbers are returned unchanged.
    pub(crate) id: Option<&'a RawValue>,
    pub(crate) method: Option<&'a RawValue>,
    pub(crate) params: Option<&'a RawValue>,
    pub(crate) login: Option<&'a RawValue>,
}

pub(crate) fn string(field: Option<&RawValue>) -> Option<String> {
    serde_json::from_str(field.filter(|field| field.get().starts_with('"'))?.get()).ok()
}

/// A request's body: one call or a batch. An item that is not a JSON object is `None`.
pub(crate) enum Request<'a> {
    One(Option<Call<'a>>),
    Many { calls: Vec<Option<Call<'a>>>, count: usize },
}

/// Keeps at most `calls_max` calls of a batch, and only counts the rest.
pub(crate) fn parse(body: &[u8], calls_max: usize) -> Result<Request<'_>, serde_json::Error> {
    // Skip a byte order mark. The body may have one if it comes from a file, as with
    // `curl -d @FILE`.
    let body = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    let mut reader = serde_json::Deserializer::from_slice(body);
    let request = RequestSeed(calls_max).deserialize(&mut reader)?;
    reader.end()?;
    Ok(request)
}

/// Implements the visitor methods for JSON scalars, each returning `$value`. Accepting them lets
/// the parser read on to the end, so that malformed JSON is always reported as such.
macro_rules! scalars {
    ($value:expr) => {
        fn visit_bool<E>(self, _: bool) -> Result<Self::Value, E> {
            Ok($value)
        }
        fn visit_i64<E>(self, _: i64) -> Result<Self::Value, E> {
            Ok($value)
        }
        fn visit_u64<E>(self, _: u64) -> Result<Self::Value, E> {
            Ok($value)
        }
        fn visit_f64<E>(self, _: f64) -> Result<Self::Value, E> {
            Ok($value)
        }
        fn visit_str<E>(self, _: &str) -> Result<Self::Value, E> {
            Ok($value)
        }
        fn visit_unit<E>(self) -> Result<Self::Value, E> {
            Ok($value)
        }
        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("JSON")
        }
    };
}

/// Deserialises a `Request`, and keeps at most this many calls of a batch.
struct RequestSeed(usize);

impl<'de> DeserializeSeed<'de> for RequestSeed {
    type Value = Request<'de>;
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Request<'de>, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for RequestSeed {
    type Value = Request<'de>;
    scalars!(Request::One(None));

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Request<'de>, A::Error> {
        call(map).map(|call| Request::One(Some(call)))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Request<'de>, A::Error> {
        let (mut calls, mut count) = (Vec::new(), 0usize);
        while calls.len() < self.0
            && let Some(Item(call)) = list.next_element()?
        {
            calls.push(call);
            count = count.saturating_add(1);
        }
        while list.next_element::<IgnoredAny>()?.is_some() {
            count = count.saturating_add(1);
        }
        Ok(Request::Many { calls, count })
    }
}

struct Item<'a>(Option<Call<'a>>);

impl<'de> Deserialize<'de> for Item<'de> {
    /// Accepts any JSON value, so that one invalid element does not fail the whole batch.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct One;
        impl<'de> Visitor<'de> for One {
            type Value = Item<'de>;
            scalars!(Item(None));

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Item<'de>, A::Error> {
                call(map).map(|call| Item(Some(call)))
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Item<'de>, A::Error> {
                while list.next_element::<IgnoredAny>()?.is_some() {}
                Ok(Item(None))
            }
        }
        deserializer.deserialize_any(One)
    }
}

fn call<'de, A: MapAccess<'de>>(mut map: A) -> Result<Call<'de>, A::Error> {
    let mut call = Call::default();
    while let Some(name) = map.next_key::<String>()? {
        match name.as_str() {
            "jsonrpc" => call.jsonrpc = Some(map.next_value()?),
            "id" => call.id = Some(map.next_value()?),
            "method" => call.method = Some(map.next_value()?),
            "params" => call.params = Some(map.next_value()?),
            "login" => call.login = map.next_value()?,
            _ => drop(map.next_value::<IgnoredAny>()?),
        }
    }
    Ok(call)
}
