//! Basic types of the JSON interface: decimal strings, hex strings, addresses and shards.
//!
//! Numbers of 64 bits and more are decimal strings, because common JSON parsers round above 2^53.

use crate::describe::inline_schema;
use serde::de::{Error as _, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use smt_types::RequestId;
use std::fmt;
use std::str::FromStr;

/// An unsigned number as a decimal string without sign, spaces or leading zeros.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Decimal<T>(pub T);

impl<T: fmt::Display> fmt::Display for Decimal<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<T: fmt::Display> Serialize for Decimal<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'de, T: FromStr> Deserialize<'de> for Decimal<T> {
    /// Parses a decimal string. Signs and leading zeros are refused, so each number has one form.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let plain = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let canonical = plain && (text.len() == 1 || !text.starts_with('0'));
        match text.parse() {
            Ok(value) if canonical => Ok(Decimal(value)),
            _ => Err(D::Error::custom(format_args!(
                "{text:.40?} is no decimal string in the allowed range"
            ))),
        }
    }
}

const DECIMAL: &str = "^(0|[1-9][0-9]*)$";
inline_schema!(Decimal<u64>, |_| {
    "title": "decimal string (u64)", "type": "string", "pattern": DECIMAL, "examples": ["1000"]
});
inline_schema!(Decimal<u128>, |_| {
    "title": "decimal string (u128)", "type": "string", "pattern": DECIMAL, "examples": ["1000"]
});

/// Bytes as lower-case hex without prefix.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct HexBytes(pub Vec<u8>);

impl fmt::Debug for HexBytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(&self.0))
    }
}

impl From<Vec<u8>> for HexBytes {
    fn from(bytes: Vec<u8>) -> Self {
        HexBytes(bytes)
    }
}

impl Serialize for HexBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&const_hex::encode(&self.0))
    }
}

/// A serde visitor that passes a string to a function, without allocating a copy of the string.
struct StrVisitor<F>(F);

impl<T, F: FnOnce(&str) -> Result<T, String>> Visitor<'_> for StrVisitor<F> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string")
    }

    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<T, E> {
        (self.0)(text).map_err(E::custom)
    }
}

/// Refuses hex that begins with `0x`, because the interface allows only one form for bytes.
fn refuse_0x(text: &str) -> Result<(), String> {
    if smt_base::text::without_0x(text).len() < text.len() {
        return Err(format!("{} characters are not hex: leave out the prefix 0x", text.len()));
    }
    Ok(())
}

impl<'de> Deserialize<'de> for HexBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_str(StrVisitor(|text: &str| {
            // Refuse `0x` first, because `const_hex` would silently skip it.
            refuse_0x(text)?;
            let decoded = const_hex::decode(text).map(HexBytes);
            decoded.map_err(|error| format!("{} characters are not hex: {error}", text.len()))
        }))
    }
}

inline_schema!(HexBytes, |_| {
    "title": "hex string", "type": "string", "pattern": "^([0-9a-f]{2})*$", "examples": ["00ff"]
});

/// 32 bytes as 64 hex characters: an id, a digest, a root or a key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Hex32(pub [u8; 32]);

impl fmt::Display for Hex32 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Debug for Hex32 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Hex32 {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(const_hex::Buffer::<32>::new().format(&self.0))
    }
}

impl<'de> Deserialize<'de> for Hex32 {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_str(StrVisitor(|text: &str| {
            refuse_0x(text)?;
            let mut bytes = [0u8; 32];
            let decoded = hex::decode_to_slice(text, &mut bytes).map(|()| Hex32(bytes));
            decoded.map_err(|_| {
                let found = match text.parse::<RequestId>() {
                    Ok(_) => "a request id. If you mean its payment, ask smt_getRequests".into(),
                    Err(_) => format!("{} characters", text.chars().count()),
                };
                format!("expected 64 hex characters, got {found}")
            })
        }))
    }
}

inline_schema!(Hex32, |_| {
    "title": "hex string (32 bytes)", "type": "string", "pattern": "^[0-9a-f]{64}$",
    "examples": ["8f".repeat(32)],
});

/// A request id in the usual form of a UUID. It is never nil.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Uuid(pub RequestId);

impl Uuid {
    /// Wraps a payment's request id, or returns `None` if the payment has none.
    #[must_use]
    pub fn of(id: RequestId) -> Option<Uuid> {
        (!id.is_nil()).then_some(Uuid(id))
    }
}

impl Serialize for Uuid {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Uuid {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let read =
            |text: &str| text.parse().map(Uuid).map_err(|error| format!("{text:.40?}: {error}"));
        deserializer.deserialize_str(StrVisitor(read))
    }
}

inline_schema!(Uuid, |_| {
    "title": "request id (UUIDv7)", "type": "string",
    "pattern": "^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$",
    "examples": [crate::example::REQUEST_ID.to_string()],
});

/// Text that a program has chosen, such as the name of an event. Its control characters are written
/// as escapes such as `\n` and `\u0000`, so that any database can store it and any terminal show
/// it. Receipts have the exact text.
///
/// Decoding escapes too, because a node passes on the replies of replicas that it does not trust.
/// Escaping twice changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String")]
pub struct SafeText(String);

impl<T: AsRef<str>> From<T> for SafeText {
    fn from(text: T) -> SafeText {
        SafeText(smt_base::output::one_line(text.as_ref()))
    }
}

impl std::ops::Deref for SafeText {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for SafeText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self)
    }
}

inline_schema!(SafeText, |_| { "title": "escaped text", "type": "string" });

/// Defines a wrapper around a string that is not validated during decoding. `$label` and `$example`
/// are its title and example in the JSON schema.
macro_rules! text {
    ($(#[$doc:meta])* $name:ident, $label:literal, $example:expr) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub String);

        /// Prints the text on one line, because an untrusted endpoint may have put any characters
        /// into it.
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&smt_base::output::one_line(&self.0))
            }
        }

        impl From<String> for $name {
            fn from(text: String) -> Self {
                $name(text)
            }
        }

        impl From<&str> for $name {
            fn from(text: &str) -> Self {
                $name(text.to_owned())
            }
        }

        inline_schema!($name, |_| { "title": $label, "type": "string", "examples": [$example] });
    };
}

text! {
    /// An account address in bech32m. The node validates it only after decoding the request, when
    /// the network's prefix is known. So a mistyped address and an address of another network
    /// result in different errors.
    AddressText, "address (bech32m)", crate::example::address()
}
text! {
    /// The name of a shard: its trits joined by dots (`0.2`), or `root` if the network has only one
    /// shard.
    ShardWord, "shard word", "0"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_id_in_place_of_a_hash_is_named() {
        let error = |text: &str| serde_json::from_value::<Hex32>(text.into()).unwrap_err();
        let id = crate::example::REQUEST_ID.to_string();
        assert!(error(&id).to_string().contains("smt_getRequests"));
        assert!(error("abc").to_string().ends_with("got 3 characters"));
    }
}
