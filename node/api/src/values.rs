//! Converts the arguments and return values of objects' methods between CBOR, which programs use,
//! and JSON, which users type and read.
//!
//! The object's interface description gives the [`Type`] of each value, which guides the
//! conversion.
//!
//! Each value has exactly one CBOR form. The head of a value is as short as possible. There are no
//! tags and no indefinite lengths. A float takes 8 bytes, and a record is the array of its fields.
//!
//! In JSON, integers of 64 bits or more are decimal strings, bytes are hex and addresses are
//! bech32m, as everywhere in the node's interface. `Infinity`, `-Infinity` and `NaN` are strings,
//! because JSON has no numbers for them.
//!
//! Errors never quote a value that may be a secret pasted in the wrong place.

use ciborium::Value as Cbor;
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};
use smt_base::output::one_line;
use smt_base::text::unless_secret;
use smt_ledger::objects::{Case, Method, Named, Plain, Type};
use smt_types::Address;
use smt_types::address::Hrp;
use std::collections::{BTreeMap, BTreeSet};

/// CBOR's major types, which are the first three bits of a value.
const UNSIGNED: u8 = 0;
const NEGATIVE: u8 = 1;
const BYTES: u8 = 2;
const TEXT: u8 = 3;
const ARRAY: u8 = 4;

const FALSE: u8 = 0xf4;
const TRUE: u8 = 0xf5;
const NULL: u8 = 0xf6;
const FLOAT_64: u8 = 0xfb;

const SHOWN_CHARS_MAX: usize = 200;

/// How a user may write an address in an argument.
#[derive(Clone, Copy)]
pub struct Addresses<'a> {
    /// The prefix that an address must have.
    pub hrp: Hrp,
    /// Returns the address of the key with this name, if there is one.
    pub named: &'a dyn Fn(&str) -> Option<Address>,
}

/// Encodes command-line arguments for `method` as a CBOR array. `given` has one string per
/// parameter. Texts, addresses, bytes and the names of enum variants are taken literally, and
/// everything else is parsed as JSON. Optional parameters at the end may be left out.
pub fn arguments(
    method: &Method,
    given: &[String],
    addresses: Addresses<'_>,
) -> Result<Vec<u8>, String> {
    let missing = method.arguments.get(given.len()..);
    if !missing
        .is_some_and(|missing| missing.iter().all(|named| matches!(named.of, Type::Option { .. })))
    {
        let wanted: Vec<String> =
            method.arguments.iter().map(|named| format!("{}: {}", named.name, named.of)).collect();
        let wanted = match wanted.as_slice() {
            [] => "no arguments".to_owned(),
            [one] => format!("1 argument ({one})"),
            all => format!("{} arguments ({})", all.len(), all.join(", ")),
        };
        return Err(format!("{} takes {wanted}, not {}", method.name, given.len()));
    }
    let mut bytes = Vec::new();
    write_head(ARRAY, method.arguments.len(), &mut bytes);
    let given = given.iter().map(String::as_str).chain(std::iter::repeat("null"));
    for (named, text) in method.arguments.iter().zip(given) {
        let value = parse(&named.of, text).map_err(|error| format!("{}: {error}", named.name))?;
        write(&named.of, &value, addresses, &mut bytes)
            .map_err(|error| format!("{}: {error}", named.name))?;
    }
    Ok(bytes)
}

fn parse(of: &Type, text: &str) -> Result<Value, String> {
    match of {
        // A float stays text, because `Infinity` and `NaN` are not JSON.
        Type::Plain(Plain::String | Plain::Char | Plain::Address | Plain::F32 | Plain::F64) => {
            Ok(text.into())
        }
        Type::Plain(Plain::Bytes) | Type::Bytes { .. } | Type::Choice { .. }
            if !text.trim_start().starts_with(['[', '{', '"']) =>
        {
            Ok(text.into())
        }
        Type::Option { option } if text != "null" => parse(option, text),
        _ => exact_json(text).map_err(|_| {
            let hint = if let Type::Record { fields, .. } = of {
                record_hint(fields)
            } else {
                String::new()
            };
            // Hide the text if it may be a secret, and escape its control characters.
            format!(
                "expected {of}{hint}, but `{}` is not JSON",
                shortened(&one_line(unless_secret(text)))
            )
        }),
    }
}

fn record_hint(fields: &[Named]) -> String {
    let field = |Named { name, of }: &Named| match of {
        Type::Option { .. } => None,
        Type::Plain(plain) if plain.integers().is_some() => Some(format!(r#""{name}":20"#)),
        _ => Some(format!(r#""{name}":<{of}>"#)),
    };
    format!(", such as '{{{}}}'", fields.iter().filter_map(field).collect::<Vec<_>>().join(","))
}

/// Truncates a long text for display, and appends its full length.
pub fn shortened(text: &str) -> String {
    let start: String = text.chars().take(SHOWN_CHARS_MAX).collect();
    if start.len() == text.len() {
        start
    } else {
        format!("{start}… ({} characters)", text.chars().count())
    }
}

/// Parses JSON, but parses each float again from its text, because `serde_json` can round the last
/// digit wrongly. Integers that exceed 64 bits become strings.
fn exact_json(text: &str) -> serde_json::Result<Value> {
    match serde_json::from_str(text)? {
        Value::Array(_) => serde_json::from_str::<Vec<&RawValue>>(text)?
            .into_iter()
            .map(|item| exact_json(item.get()))
            .collect(),
        Value::Object(_) => {
            let fields: BTreeMap<String, &RawValue> = serde_json::from_str(text)?;
            fields.into_iter().map(|(name, value)| Ok((name, exact_json(value.get())?))).collect()
        }
        Value::Number(number) if number.is_f64() && !text.contains(['.', 'e', 'E']) => {
            Ok(text.trim().into())
        }
        Value::Number(number) if number.is_f64() => {
            Ok(parse_float(text.trim()).map_or(Value::Number(number), Value::from))
        }
        other => Ok(other),
    }
}

fn write_head(kind: u8, number: usize, to: &mut Vec<u8>) {
    write_head_u64(kind, u64::try_from(number).unwrap_or(u64::MAX), to);
}

/// Appends a CBOR head with the major type `kind` and the argument `number`, in the shortest form.
fn write_head_u64(kind: u8, number: u64, to: &mut Vec<u8>) {
    let bytes = number.to_be_bytes();
    // The low five bits of the first byte hold a number below 24 directly. The values 24 to 27 mean
    // that the number follows in 1, 2, 4 or 8 bytes.
    let (low_bits, length) = match number {
        0..24 => (u8::try_from(number).unwrap_or_default(), 0),
        24..0x100 => (24, 1),
        0x100..0x1_0000 => (25, 2),
        0x1_0000..0x1_0000_0000 => (26, 4),
        _ => (27, 8),
    };
    to.push(kind << 5 | low_bits);
    to.extend(bytes.iter().skip(bytes.len().saturating_sub(length)));
}

fn write_string(kind: u8, bytes: &[u8], to: &mut Vec<u8>) {
    write_head(kind, bytes.len(), to);
    to.extend(bytes);
}

/// Appends the CBOR form of the JSON `value`, which must have the type `of`.
fn write(
    of: &Type,
    value: &Value,
    addresses: Addresses<'_>,
    to: &mut Vec<u8>,
) -> Result<(), String> {
    let wrong = || match of {
        Type::Plain(Plain::Address) => {
            format!("this is no address of the network ({}1…)", addresses.hrp.as_str())
        }
        Type::Plain(Plain::Bytes) => {
            "bytes are hex digits, two for each, or a list of numbers".into()
        }
        _ => format!("this is no {of}"),
    };
    let items = |count: Option<usize>| {
        value
            .as_array()
            .filter(|items| count.is_none_or(|count| count == items.len()))
            .ok_or_else(wrong)
    };
    match of {
        Type::Plain(of) => write_plain(*of, value, addresses, to).ok_or_else(wrong)?,
        Type::Option { .. } if value.is_null() => to.push(NULL),
        Type::Option { option } => write(option, value, addresses, to)?,
        Type::Bytes { bytes: len } => write_string(
            BYTES,
            &parse_bytes(value).filter(|bytes| bytes.len() == *len).ok_or_else(wrong)?,
            to,
        ),
        Type::List { list } => write_items(list, items(None)?, addresses, to)?,
        Type::Array { array, len } => write_items(array, items(Some(*len))?, addresses, to)?,
        Type::Set { set } => {
            write_items(set, items(None)?, addresses, to)?;
            check_distinct(set, items(None)?.iter(), addresses)?;
        }
        // `map` is the type of the values. The JSON is an object, or a list of pairs.
        Type::Map { key, map } => {
            let pairs = match value {
                Value::Object(entries) => entries.iter().map(|entry| json!(entry)).collect(),
                _ => items(None)?.clone(),
            };
            write_items(&entry_type(key, map), &pairs, addresses, to)?;
            check_distinct(key, pairs.iter().filter_map(|pair| pair.get(0)), addresses)?;
        }
        Type::Tuple { tuple } => {
            let items = items(Some(tuple.len()))?;
            write_head(ARRAY, items.len(), to);
            tuple
                .iter()
                .zip(items)
                .try_for_each(|(part, item)| write(part, item, addresses, to))?;
        }
        Type::Record { record, fields } => {
            write_head(ARRAY, fields.len(), to);
            write_fields(record, fields, value, addresses, to)?;
        }
        Type::Choice { cases, .. } => write_variant(cases, value, addresses, to)?,
    }
    Ok(())
}

/// Returns the type of a map's entries. A map is encoded as a list of (key, value) tuples.
fn entry_type(key: &Type, value: &Type) -> Type {
    Type::Tuple { tuple: vec![key.clone(), value.clone()] }
}

fn write_items(
    of: &Type,
    items: &[Value],
    addresses: Addresses<'_>,
    to: &mut Vec<u8>,
) -> Result<(), String> {
    write_head(ARRAY, items.len(), to);
    let write = |(index, item)| {
        write(of, item, addresses, to).map_err(|error| format!("[{index}] {error}"))
    };
    items.iter().enumerate().try_for_each(write)
}

fn check_distinct<'a>(
    of: &Type,
    keys: impl Iterator<Item = &'a Value>,
    addresses: Addresses<'_>,
) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    for (index, key) in keys.enumerate() {
        let mut bytes = Vec::new();
        write(of, key, addresses, &mut bytes)?;
        if !seen.insert(bytes) {
            return Err(format!("[{index}] this key comes twice"));
        }
    }
    Ok(())
}

/// Appends the CBOR form of each of `fields`, taken from the JSON object `value`. `whole` is the
/// name of the record or variant, for errors.
fn write_fields(
    whole: &str,
    fields: &[Named],
    value: &Value,
    addresses: Addresses<'_>,
    to: &mut Vec<u8>,
) -> Result<(), String> {
    let given =
        value.as_object().ok_or_else(|| format!("expected {whole}{}", record_hint(fields)))?;
    if let Some(name) = given.keys().find(|name| fields.iter().all(|field| field.name != **name)) {
        return Err(format!("{whole} has no field {}", unless_secret(name)));
    }
    fields.iter().try_for_each(|Named { name, of }| {
        write(of, given.get(name).unwrap_or(&Value::Null), addresses, to).map_err(|error| {
            match given.contains_key(name) {
                true => format!("{name}: {error}"),
                false => format!("{name} is missing; it is a {of}"),
            }
        })
    })
}

/// Appends the CBOR form of an enum's variant. In JSON, a variant is its name, or
/// `{"Name": fields}`, as in serde. In CBOR, a variant without fields is its index, and any other
/// variant is an array of its index followed by its fields.
fn write_variant(
    cases: &[Case],
    value: &Value,
    addresses: Addresses<'_>,
    to: &mut Vec<u8>,
) -> Result<(), String> {
    let entry = value
        .as_object()
        .filter(|entries| entries.len() == 1)
        .and_then(|entries| entries.iter().next());
    let (name, given) =
        entry.map_or((value.as_str(), None), |(name, given)| (Some(name), Some(given)));
    let Some((index, case)) =
        cases.iter().enumerate().find(|(_, case)| Some(case.name.as_str()) == name)
    else {
        let names: Vec<_> = cases.iter().map(|case| case.name.as_str()).collect();
        return Err(format!("this is none of {}", names.join(", ")));
    };
    let Case { name, fields } = case;
    if !case.is_unit() {
        write_head(ARRAY, fields.len().saturating_add(1), to);
    }
    write_head(UNSIGNED, index, to);
    let parts = match (fields.len(), given) {
        (0, None) => return Ok(()),
        (0, Some(_)) => return Err(format!("{name} has no fields: write \"{name}\"")),
        (_, None) => return Err(format!("{name} has fields: write {{\"{name}\": …}}")),
        (_, Some(given)) if !case.is_tuple() => {
            return write_fields(name, fields, given, addresses, to);
        }
        (1, Some(given)) => std::slice::from_ref(given),
        (count, Some(Value::Array(parts))) if parts.len() == count => parts,
        (count, _) => return Err(format!("{name} takes a list of {count} values")),
    };
    let written = fields
        .iter()
        .zip(parts)
        .try_for_each(|(field, part)| write(&field.of, part, addresses, to));
    written.map_err(|error| format!("{name}: {error}"))
}

fn parse_bytes(value: &Value) -> Option<Vec<u8>> {
    match value {
        Value::String(digits) => hex::decode(smt_base::text::without_0x(digits)).ok(),
        _ => value.as_array()?.iter().map(|byte| byte.as_u64()?.try_into().ok()).collect(),
    }
}

fn write_plain(of: Plain, value: &Value, addresses: Addresses<'_>, to: &mut Vec<u8>) -> Option<()> {
    match of {
        Plain::Unit => value.as_null().map(|()| to.push(NULL)),
        Plain::Bool => value.as_bool().map(|is| to.push(if is { TRUE } else { FALSE })),
        Plain::String => value.as_str().map(|text| write_string(TEXT, text.as_bytes(), to)),
        Plain::Char => value
            .as_str()
            .filter(|text| text.chars().count() == 1)
            .map(|text| write_string(TEXT, text.as_bytes(), to)),
        Plain::Bytes => parse_bytes(value).map(|bytes| write_string(BYTES, &bytes, to)),
        Plain::Address => {
            let text = value.as_str()?;
            let address = match Address::parse(text) {
                Ok((found, address)) => (found == addresses.hrp).then_some(address),
                Err(_) => (addresses.named)(text),
            }?;
            write_string(BYTES, &address.0, to);
            Some(())
        }
        Plain::F32 | Plain::F64 => {
            let given = value.as_f64().or_else(|| parse_float(value.as_str()?))?;
            to.push(FLOAT_64);
            to.extend(given.to_be_bytes());
            // For an `f32`, refuse a finite number that would overflow to infinity.
            (of == Plain::F64 || to_f32(given).is_finite() == given.is_finite()).then_some(())
        }
        // All remaining plain types are integers, given as a JSON number or a decimal string.
        _ => {
            write_integer(of, &value.as_str().map_or_else(|| value.to_string(), str::to_owned), to)
        }
    }
}

/// Appends the integer `digits` as CBOR, or returns `None` if it is outside the range of `of`. An
/// integer that CBOR's 64 bits cannot hold is written as 16 big-endian bytes.
fn write_integer(of: Plain, digits: &str, to: &mut Vec<u8>) -> Option<()> {
    let (min, max) = of.integers()?;
    let (kind, number, wide) = match digits.parse::<i128>() {
        // CBOR encodes the negative number −1 − n as n, which is its bitwise complement.
        Ok(number @ ..0) if number >= min => {
            (NEGATIVE, u64::try_from(!number), number.to_be_bytes())
        }
        _ => {
            let number = digits.parse::<u128>().ok().filter(|number| *number <= max)?;
            (UNSIGNED, u64::try_from(number), number.to_be_bytes())
        }
    };
    match number {
        Ok(number) => write_head_u64(kind, number, to),
        Err(_) => write_string(BYTES, &wide, to),
    }
    Some(())
}

#[expect(clippy::cast_possible_truncation, reason = "a program rounds in the same way")]
fn to_f32(number: f64) -> f32 {
    number as f32
}

const NOT_FINITE: [(&str, f64); 3] =
    [("Infinity", f64::INFINITY), ("-Infinity", f64::NEG_INFINITY), ("NaN", f64::NAN)];

/// Parses a float from digits, or from one of the names in `NOT_FINITE`. Digits that overflow to
/// infinity are refused.
fn parse_float(text: &str) -> Option<f64> {
    let named = NOT_FINITE.iter().find(|(name, _)| *name == text).map(|(_, number)| *number);
    named.or_else(|| text.parse().ok().filter(|number: &f64| number.is_finite()))
}

/// Converts the CBOR `bytes` of a value of type `of` to JSON. Bytes that do not match the type are
/// returned as `{"hex": …}`.
pub fn read(of: &Type, bytes: &[u8], hrp: Hrp) -> Value {
    let mut rest = bytes;
    let value: Option<Cbor> = ciborium::from_reader(&mut rest).ok().filter(|_| rest.is_empty());
    value
        .and_then(|value| to_json(of, &value, hrp))
        .unwrap_or_else(|| json!({ "hex": hex::encode(bytes) }))
}

/// Converts the CBOR arguments of `method` to a JSON array.
pub fn read_arguments(method: &Method, bytes: &[u8], hrp: Hrp) -> Value {
    read(
        &Type::Tuple { tuple: method.arguments.iter().map(|named| named.of.clone()).collect() },
        bytes,
        hrp,
    )
}

fn to_json(of: &Type, value: &Cbor, hrp: Hrp) -> Option<Value> {
    match of {
        Type::Plain(of) => plain_to_json(*of, value, hrp),
        Type::Bytes { .. } => plain_to_json(Plain::Bytes, value, hrp),
        Type::Option { .. } if value.is_null() => Some(Value::Null),
        Type::Option { option } => to_json(option, value, hrp),
        Type::List { list: of } | Type::Array { array: of, .. } | Type::Set { set: of } => {
            value.as_array()?.iter().map(|item| to_json(of, item, hrp)).collect()
        }
        // `map` is the type of the values. The result is a list of pairs.
        Type::Map { key, map } => {
            to_json(&Type::List { list: entry_type(key, map).into() }, value, hrp)
        }
        Type::Tuple { tuple } => {
            let items = value.as_array().filter(|items| items.len() == tuple.len())?;
            tuple.iter().zip(items).map(|(part, item)| to_json(part, item, hrp)).collect()
        }
        Type::Record { fields, .. } => {
            Some(by_name(fields, fields_to_json(fields, value.as_array()?, hrp)?))
        }
        Type::Choice { cases, .. } => {
            let (index, items) =
                value.as_array().and_then(|items| items.split_first()).unwrap_or((value, &[]));
            let case = cases.get(usize::try_from(index.as_integer()?).ok()?)?;
            let mut parts = fields_to_json(&case.fields, items, hrp)?;
            let fields = match parts.len() {
                0 => return Some(case.name.as_str().into()),
                _ if !case.is_tuple() => by_name(&case.fields, parts),
                1 => parts.pop()?,
                _ => parts.into(),
            };
            Some(json!({ &case.name: fields }))
        }
    }
}

/// Converts the fields of a record or variant to JSON. Missing fields at the end become null,
/// because a value that was stored before a field was added has fewer items.
fn fields_to_json(fields: &[Named], items: &[Cbor], hrp: Hrp) -> Option<Vec<Value>> {
    let missing = std::iter::repeat_n(Some(Value::Null), fields.len().checked_sub(items.len())?);
    fields
        .iter()
        .zip(items)
        .map(|(field, item)| to_json(&field.of, item, hrp))
        .chain(missing)
        .collect()
}

fn by_name(fields: &[Named], values: Vec<Value>) -> Value {
    fields.iter().map(|field| field.name.clone()).zip(values).collect::<Map<_, _>>().into()
}

/// Converts a CBOR value of the plain type `of` to JSON, or returns `None` if it cannot be
/// converted. A 128-bit integer arrives as 16 big-endian bytes if CBOR's 64 bits cannot hold it.
fn plain_to_json(of: Plain, value: &Cbor, hrp: Hrp) -> Option<Value> {
    Some(match (of, value) {
        (Plain::Unit, Cbor::Null) => Value::Null,
        (Plain::Bool, Cbor::Bool(is)) => (*is).into(),
        (Plain::String | Plain::Char, Cbor::Text(text)) => text.as_str().into(),
        (Plain::Bytes, Cbor::Bytes(bytes)) => hex::encode(bytes).into(),
        (Plain::Address, Cbor::Bytes(bytes)) => {
            Address(bytes.as_slice().try_into().ok()?).to_bech32(hrp).into()
        }
        (Plain::F32 | Plain::F64, Cbor::Float(number)) => {
            match NOT_FINITE
                .iter()
                .find(|(_, other)| other == number || other.is_nan() && number.is_nan())
            {
                Some((name, _)) => (*name).into(),
                // Print only the digits of an `f32`: 0.1, not 0.10000000149011612.
                None if of == Plain::F32 => parse_float(&to_f32(*number).to_string())?.into(),
                None => (*number).into(),
            }
        }
        (Plain::U128, Cbor::Bytes(bytes)) => {
            u128::from_be_bytes(bytes.as_slice().try_into().ok()?).to_string().into()
        }
        (Plain::I128, Cbor::Bytes(bytes)) => {
            i128::from_be_bytes(bytes.as_slice().try_into().ok()?).to_string().into()
        }
        (Plain::U64 | Plain::I64 | Plain::U128 | Plain::I128, Cbor::Integer(number)) => {
            i128::from(*number).to_string().into()
        }
        (_, Cbor::Integer(number)) => i64::try_from(i128::from(*number)).ok()?.into(),
        _ => return None,
    })
}

/// Formats a method's return value for display, on one line. A string is shown without quotes, and
/// a method without a return value as `done`.
pub fn text(of: &Type, answer: &Value) -> String {
    match answer {
        Value::Null if *of == Type::Plain(Plain::Unit) => "done".into(),
        Value::String(text) => one_line(text),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STAGE: &str = r#"{"choice": "Stage", "cases": ["Waiting", {"name": "Leased", "fields": [{"name": "by", "type": "u8"}]},
        {"name": "Done", "fields": [{"name": "0", "type": "bytes"}]},
        {"name": "Moved", "fields": [{"name": "0", "type": "i8"}, {"name": "1", "type": "i8"}]}]}"#;

    const DEV: Addresses<'_> = Addresses { hrp: Hrp::Dev, named: &|_| None };

    fn of(json: &str) -> Type {
        serde_json::from_str(json).unwrap()
    }

    #[test]
    fn floats_within_json_keep_their_last_digit() {
        for number in (1..200).map(|number| 1.0 / f64::from(number)) {
            let text = format!(r#"[{{"x": {number:?} }}, 1, "a"]"#);
            assert_eq!(exact_json(&text).unwrap(), json!([{ "x": number }, 1, "a"]));
        }
    }

    #[test]
    fn values_come_back() {
        let address = Address([7; 32]).to_bech32(Hrp::Dev);
        for (name, value, bytes) in [
            (r#""u8""#, json!(255), "18ff"),
            (r#""u64""#, json!("18446744073709551615"), "1bffffffffffffffff"),
            (r#""i64""#, json!("-9223372036854775808"), "3b7fffffffffffffff"),
            (r#""i32""#, json!(-25), "3818"),
            (r#""string""#, json!("é"), "62c3a9"),
            (r#""bytes""#, json!("0102"), "420102"),
            (r#"{"bytes": 2}"#, json!("0102"), "420102"),
            (r#""char""#, json!("é"), "62c3a9"),
            (r#""f32""#, json!(0.1), "fb3fb999999999999a"),
            (r#""u128""#, json!(u128::MAX.to_string()), "50ffffffffffffffffffffffffffffffff"),
            (r#""i128""#, json!("-18446744073709551616"), "3bffffffffffffffff"),
            (r#""i128""#, json!("-18446744073709551617"), "50fffffffffffffffeffffffffffffffff"),
            (r#"{"array": {"set": "i8"}, "len": 1}"#, json!([[-1, 1]]), "81822001"),
            (r#"{"map": "bool", "key": "u8"}"#, json!([[1, true]]), "818201f5"),
            (STAGE, json!("Waiting"), "00"),
            (STAGE, json!({"Leased": {"by": 7}}), "820107"),
            (STAGE, json!({"Done": "ff"}), "820241ff"),
            (STAGE, json!({"Moved": [1, -1]}), "83030120"),
            (r#""f64""#, json!(1.5), "fb3ff8000000000000"),
            (r#""f64""#, json!("-Infinity"), "fbfff0000000000000"),
            (
                r#"{"list": "f64"}"#,
                json!(["NaN", "Infinity"]),
                "82fb7ff8000000000000fb7ff0000000000000",
            ),
            (r#"{"option": "bool"}"#, json!(null), "f6"),
            (r#"{"list": {"tuple": ["u8", "string"]}}"#, json!([[1, "a"]]), "8182016161"),
            (r#"{"choice": "Mark", "cases": ["Nought", "Cross"]}"#, json!("Cross"), "01"),
            (
                r#"{"record": "M", "fields": [{"name": "x", "type": {"option": "u8"}}]}"#,
                json!({"x": null}),
                "81f6",
            ),
        ] {
            let mut written = Vec::new();
            write(&of(name), &value, DEV, &mut written).unwrap();
            assert_eq!(
                (hex::encode(&written).as_str(), read(&of(name), &written, Hrp::Dev)),
                (bytes, value),
                "{name}"
            );
        }
        let mut written = Vec::new();
        write(&of(r#""address""#), &json!(address), DEV, &mut written).unwrap();
        assert_eq!(read(&of(r#""address""#), &written, Hrp::Dev), json!(address));
    }

    #[test]
    fn arguments_have_other_forms_too() {
        for (name, text, bytes) in [
            (r#""bytes""#, "[1, 2]", "420102"),
            (r#"{"bytes": 1}"#, "10", "4110"),
            (
                r#"{"list": "u128"}"#,
                "[18446744073709551617]",
                "815000000000000000010000000000000001",
            ),
            (r#"{"map": "bool", "key": "u8"}"#, r#"{"1": true}"#, "818201f5"),
            (STAGE, "Waiting", "00"),
            (STAGE, r#"{"Done": [255]}"#, "820241ff"),
        ] {
            let mut written = Vec::new();
            write(&of(name), &parse(&of(name), text).unwrap(), DEV, &mut written).unwrap();
            assert_eq!(hex::encode(written), bytes);
        }
    }

    #[test]
    fn only_a_method_without_an_answer_is_done() {
        let shown = |name, answer| text(&of(name), &answer);
        assert_eq!(shown(r#""unit""#, json!(null)), "done");
        assert_eq!(shown(r#"{"option": "string"}"#, json!(null)), "null");
        assert_eq!(shown(r#""string""#, json!("a\npaid")), "a\\npaid");
    }

    #[test]
    fn wrong_values_are_refused() {
        for (name, value) in [
            (r#""u8""#, json!(256)),
            (r#""u8""#, json!(-1)),
            (r#""i8""#, json!(128)),
            (r#""string""#, json!(5)),
            (r#""f64""#, json!("1e999")),
            (r#""bytes""#, json!("0")),
            (r#""bytes""#, json!([256])),
            (r#"{"bytes": 2}"#, json!("01")),
            (r#""char""#, json!("ab")),
            (r#""f32""#, json!(1e39)),
            (r#""i128""#, json!(u128::MAX.to_string())),
            (r#"{"array": "i8", "len": 2}"#, json!([1])),
            (r#"{"set": "i8"}"#, json!([1, "1"])),
            (r#"{"map": "u8", "key": "u8"}"#, json!([[1, 2], [1, 3]])),
            (STAGE, json!("Done")),
            (STAGE, json!({"Waiting": 1})),
            (STAGE, json!({"Moved": [1]})),
            (STAGE, json!({"Done": "", "Moved": [1, 1]})),
            (r#"{"tuple": ["u8"]}"#, json!([1, 2])),
            (r#"{"choice": "Mark", "cases": ["Nought"]}"#, json!("Cross")),
            (r#"{"record": "M", "fields": []}"#, json!({"x": 1})),
        ] {
            assert!(write(&of(name), &value, DEV, &mut Vec::new()).is_err(), "{name} {value}");
        }
    }

    #[test]
    fn trailing_options_may_be_missing_and_errors_show_what_to_type() {
        let method = r#"{"id": 1, "name": "mine", "kind": "getter", "text": "", "returns": "unit", "arguments": [
            {"name": "range", "type": {"record": "PageRange", "fields": [{"name": "limit", "type": "u32"}]}},
            {"name": "tag", "type": {"option": "string"}}]}"#;
        let method: Method = serde_json::from_str(method).unwrap();
        let call = |text: &str| arguments(&method, &[text.to_owned()], DEV);
        assert_eq!(hex::encode(call(r#"{"limit":20}"#).unwrap()), "828114f6");
        assert_eq!(call("10").unwrap_err(), r#"range: expected PageRange, such as '{"limit":20}'"#);
        assert!(call("x1").unwrap_err().contains("`x1`"));
        assert!(!call(&"ab".repeat(32)).unwrap_err().contains("abab"));
        assert!(arguments(&method, &[], DEV).unwrap_err().contains("takes 2 arguments"));
    }

    #[test]
    fn only_long_texts_are_shortened() {
        let most = "é".repeat(SHOWN_CHARS_MAX);
        assert_eq!(shortened(&most), most);
        assert_eq!(shortened(&most.repeat(2)), format!("{most}… (400 characters)"));
    }
}
