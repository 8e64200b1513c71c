//! Makes an object's raw state readable, for `object state`, `object replay` and previews of
//! upgrades.
//!
//! The state is a map from byte strings to byte strings. Each field that the program's
//! [`Description`] lists is stored in one or more entries, whose keys begin with the field's name
//! and a zero byte. The rest of the key depends on the kind of field:
//!
//! - A single value has nothing more in its key.
//! - A list has an entry for each position.
//! - A presence field has an entry for each user who is currently online.
//! - A table has an entry for each row, under the row's key. The entries of its secondary indexes
//!   are marked by the byte `INDEX`. `sdk/object/src/table` documents these keys.
//!
//! The last three kinds also store their length, under the key that ends after the zero byte.

use ciborium::Value;
use smt_api::values;
use smt_ledger::objects::{
    Description, Field, FieldKind, INDEX, MAX_KEY_BYTES, Named, Plain, Type,
};
use smt_types::address::Hrp;

/// In the key of a user's value in a presence field, this byte follows the field's name and
/// precedes the user's address.
const PRESENT: u8 = b'v';

/// The readable name of an entry, and the type of its value, both decoded from the entry's key.
pub struct DecodedKey {
    /// The name, such as `jobs[7]` or `jobs.by_due[[1500,7]]`.
    pub name: String,
    content: Content,
}

/// How an entry's value is encoded.
enum Content {
    /// CBOR of this type.
    Data(Type),
    /// An index entry, whose value is the key of a row.
    Key(Type),
    /// The entry matches no declared field, so its value is printed raw.
    Unknown,
}

impl DecodedKey {
    /// Decodes an entry's key. If `key` matches no field of the program, the raw key serves as the
    /// name.
    pub fn of(key: &[u8], description: &Description, hrp: Hrp) -> DecodedKey {
        let known =
            description.state.iter().find_map(|field| DecodedKey::in_field(field, key, hrp));
        known.unwrap_or_else(|| DecodedKey { name: raw(key), content: Content::Unknown })
    }

    /// Formats the value that is stored under this key, or its raw bytes if its type is unknown.
    pub fn show(&self, value: &[u8], hrp: Hrp) -> String {
        match &self.content {
            Content::Data(of) => values::read(of, value, hrp).to_string(),
            Content::Key(of) => show_key(of, value, hrp).unwrap_or_else(|| raw(value)),
            Content::Unknown => raw(value),
        }
    }

    /// Decodes `key` as an entry of `field`. Returns `None` if it belongs to another field or is
    /// malformed.
    fn in_field(field: &Field, key: &[u8], hrp: Hrp) -> Option<DecodedKey> {
        let (number, item) = (Type::Plain(Plain::U32), || Content::Data(field.of.clone()));
        let (suffix, content) = match (field.kind, within(field, key)?) {
            (FieldKind::Plain | FieldKind::Value, []) => (String::new(), item()),
            (FieldKind::List | FieldKind::Presence, []) => {
                (".len()".to_owned(), Content::Data(number))
            }
            (FieldKind::List, rest) => (format!("[{}]", values::read(&number, rest, hrp)), item()),
            (FieldKind::Presence, [PRESENT, user @ ..]) => {
                (format!("[{}]", show(&Type::Plain(Plain::Address), &user.into(), hrp)?), item())
            }
            (FieldKind::Table, []) => (String::new(), Content::Data(counters())),
            (FieldKind::Table, [INDEX, ..]) => {
                let (index, rest) = field.indexes.iter().find_map(|index| {
                    Some((index, key.strip_prefix(&field.prefix_of(index)[..])?))
                })?;
                (
                    format!(".{}[{}]", index.name, show_key(&index.key, rest, hrp)?),
                    Content::Key(field.key.clone()?),
                )
            }
            (FieldKind::Table, rest) => {
                (format!("[{}]", show_key(field.key.as_ref()?, rest, hrp)?), item())
            }
            _ => return None,
        };
        Some(DecodedKey { name: format!("{}{suffix}", field.name), content })
    }
}

/// Returns the part of `key` after the field's name, or `None` if the key belongs to another field.
pub fn within<'a>(field: &Field, key: &'a [u8]) -> Option<&'a [u8]> {
    key.strip_prefix(field.name.as_bytes())?.strip_prefix(&[0])
}

/// Returns whether the state entry at `key` holds one of the field's values. The field's other
/// entries are bookkeeping, such as its length or an index.
pub(crate) fn is_value(field: &Field, key: &[u8]) -> bool {
    within(field, key).is_some_and(|rest| match field.kind {
        FieldKind::Plain | FieldKind::Value => true,
        FieldKind::List | FieldKind::Table => rest.first().is_some_and(|first| *first != INDEX),
        FieldKind::Presence => rest.first() == Some(&PRESENT),
    })
}

/// Returns the type of a table's counters, which are stored under the table's name alone.
fn counters() -> Type {
    let fields = ["len", "highest_auto_key"]
        .map(|name| Named { name: name.to_owned(), of: Type::Plain(Plain::U64) });
    Type::Record { record: "Counters".to_owned(), fields: fields.into() }
}

/// Formats bytes of an unknown type as text if possible, because built-in objects store text.
fn raw(bytes: &[u8]) -> String {
    str::from_utf8(bytes).map_or_else(|_| bytes.escape_ascii().to_string(), str::to_owned)
}

fn show(of: &Type, value: &Value, hrp: Hrp) -> Option<String> {
    let mut cbor = Vec::new();
    ciborium::into_writer(value, &mut cbor).ok()?;
    Some(values::read(of, &cbor, hrp).to_string())
}

/// Decodes and formats the key at the start of `bytes`. The input is cut to the maximum key length,
/// which bounds the recursion of `decode`.
fn show_key(of: &Type, bytes: &[u8], hrp: Hrp) -> Option<String> {
    show(of, &decode(&mut bytes.get(..MAX_KEY_BYTES).unwrap_or(bytes))?, hrp)
}

/// Decodes one key of a table or an index, and advances `from` past it. Returns `None` if the key
/// is malformed.
///
/// Keys have an order-preserving encoding, which `sdk/object/src/table/order.rs` specifies. The
/// first byte gives the kind of value.
fn decode(from: &mut &[u8]) -> Option<Value> {
    Some(match *from.split_off_first()? {
        1 => Value::Null,
        first @ (2 | 3) => Value::Bool(first == 3),
        4 => Value::Bytes(until_zero(from, unescape)?),
        5 => Value::Text(String::from_utf8(until_zero(from, unescape)?).ok()?),
        // An address or a byte array of fixed size, preceded by its length.
        6 => from.split_off_first().and_then(|len| from.split_off(..usize::from(*len)))?.into(),
        // A sequence (7), or an enum variant (8) as its number followed by its fields. A variant
        // without fields becomes just its number.
        first @ (7 | 8) => match until_zero(from, decode)? {
            mut variant if first == 8 && variant.len() == 1 => variant.pop()?,
            parts => Value::Array(parts),
        },
        // A 128-bit integer below or above CBOR's range, which is kept as bytes.
        0x63 | 0x9c => from.split_off(..16)?.into(),
        // A negative integer n, encoded like −1 − n with all bits inverted.
        first @ 0x64..0x80 => {
            Value::Integer((!i128::from(magnitude(first, 0xff, from)?)).try_into().ok()?)
        }
        // A non-negative integer.
        first @ 0x80..0x9c => magnitude(first, 0, from)?.into(),
        _ => return None,
    })
}

/// Reads an unsigned integer whose first byte, `first`, has already been consumed.
///
/// As in CBOR, the low five bits of that byte are the value itself if they are below 24. The values
/// 24 to 27 mean that 1, 2, 4 or 8 big-endian bytes follow. Every byte is XORed with `mask`, which
/// is `0xff` to undo the inversion of a negative integer and 0 otherwise.
fn magnitude(first: u8, mask: u8, from: &mut &[u8]) -> Option<u64> {
    Some(match (first ^ mask) & 31 {
        short @ 0..24 => short.into(),
        long => from
            .split_off(..1usize << (long & 3))?
            .iter()
            .fold(0, |number, byte| number << 8 | u64::from(byte ^ mask)),
    })
}

/// Reads one byte of a string in a key. A zero byte terminates the string, so the bytes 0 and 1 are
/// escaped as `01 01` and `01 02`.
fn unescape(from: &mut &[u8]) -> Option<u8> {
    match *from.split_off_first()? {
        1 => from.split_off_first()?.checked_sub(1),
        byte => Some(byte),
    }
}

/// Reads items with `read` up to a terminating zero byte, and consumes that byte too.
fn until_zero<T>(from: &mut &[u8], read: fn(&mut &[u8]) -> Option<T>) -> Option<Vec<T>> {
    let mut items = Vec::new();
    while *from.first()? != 0 {
        items.push(read(from)?);
    }
    from.split_off_first().map(|_| items)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_key_from_the_test_of_the_sdk_is_decoded() {
        let key = b"\x07\x66\xfe\xd4\x98\x18\x05a\x01\x01\0\x06\x01\x09\x01\x03\
            \x08\x81\0\x08\x82\x04\x01\x02\0\0\0";
        assert_eq!(
            json!(decode(&mut &key[..])),
            json!([-300, 24, "a\0", [9], null, true, 1, [2, [1]]])
        );
        assert!((0..key.len()).all(|end| decode(&mut &key[..end]).is_none()));
    }

    #[test]
    fn rows_indexes_and_foreign_entries_are_shown() {
        let index =
            json!({ "name": "by_name", "fields": ["name"], "key": "string", "unique": false });
        let field = json!({
            "name": "t", "kind": "table", "key": "i8", "type": "bool", "indexes": [index]
        });
        let description =
            json!({ "abi": 1, "name": "", "text": "", "state": [field], "methods": [] });
        let description = Description::read(&description.to_string()).unwrap();
        for (key, value, shown) in [
            (&b"t\0\x7f\0"[..], &b"\xf5"[..], "t[-1] true"),
            (b"t\0\xffby_name\0\x05ann\0\x7f\0", b"\x7f", "t.by_name[\"ann\"] -1"),
            (b"t\0\xffgone\0", b"x", "t\\x00\\xffgone\\x00 x"),
        ] {
            let place = DecodedKey::of(key, &description, Hrp::Dev);
            assert_eq!(format!("{} {}", place.name, place.show(value, Hrp::Dev)), shown);
            assert_eq!(is_value(&description.state[0], key), shown.starts_with("t["));
        }
    }
}
