//! Between the byte form of data, CBOR, and JSON, by the types of a description.
//!
//! Each value has one byte form: shortest heads, no tags, definite lengths, floats in 8 bytes, a record as the array of its fields. In JSON, 64-bit
//! integers are decimal strings, bytes are hex and addresses are bech32m, as everywhere in the node's interface. JSON has no numbers for
//! `Infinity`, `-Infinity` and `NaN`, so they are strings. Errors never repeat a value: it may be a secret in the wrong place.

use ciborium::Value as Cbor;
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};
use smt_base::output::one_line;
use smt_ledger::objects::{Method, Named, Plain, Type};
use smt_types::Address;
use smt_types::address::Hrp;
use std::collections::BTreeMap;

/// The first three bits of a CBOR value.
const UNSIGNED: u8 = 0;
const NEGATIVE: u8 = 1;
const BYTES: u8 = 2;
const TEXT: u8 = 3;
const ARRAY: u8 = 4;

/// Arguments as the command line has them, one for each of the method's. Texts, addresses, bytes and words are taken as they are, the rest is JSON.
pub(super) fn arguments(method: &Method, given: &[String], hrp: Hrp) -> Result<Vec<u8>, String> {
    if method.arguments.len() != given.len() {
        let wanted: Vec<String> =
            method.arguments.iter().map(|named| format!("{}: {}", named.name, named.of)).collect();
        return Err(format!(
            "{} takes {} arguments ({}), not {}",
            method.name,
            wanted.len(),
            wanted.join(", "),
            given.len()
        ));
    }
    let mut bytes = Vec::new();
    head(ARRAY, given.len(), &mut bytes);
    for (named, text) in method.arguments.iter().zip(given) {
        let value = parse(&named.of, text).map_err(|error| format!("{}: {error}", named.name))?;
        write(&named.of, &value, hrp, &mut bytes).map_err(|error| format!("{}: {error}", named.name))?;
    }
    Ok(bytes)
}

fn parse(of: &Type, text: &str) -> Result<Value, String> {
    match of {
        Type::Plain(Plain::String | Plain::Address | Plain::Bytes | Plain::F64) => Ok(text.into()),
        Type::Choice { .. } => Ok(text.into()),
        Type::Option { option } if text != "null" => parse(option, text),
        _ => exact_json(text).map_err(|_| format!("this is no JSON; {of} is wanted")),
    }
}

/// JSON with floats that are rounded correctly. Those of `serde_json` can be wrong in the last digit.
fn exact_json(text: &str) -> serde_json::Result<Value> {
    match serde_json::from_str(text)? {
        Value::Array(_) => {
            serde_json::from_str::<Vec<&RawValue>>(text)?.into_iter().map(|item| exact_json(item.get())).collect()
        }
        Value::Object(_) => {
            let fields: BTreeMap<String, &RawValue> = serde_json::from_str(text)?;
            fields.into_iter().map(|(name, value)| Ok((name, exact_json(value.get())?))).collect()
        }
        Value::Number(number) if number.is_f64() => Ok(float(text.trim()).map_or(Value::Number(number), Value::from)),
        other => Ok(other),
    }
}

fn head(kind: u8, number: usize, to: &mut Vec<u8>) {
    integer(kind, u64::try_from(number).unwrap_or(u64::MAX), to);
}

/// Kind and number, in the shortest form.
fn integer(kind: u8, number: u64, to: &mut Vec<u8>) {
    let bytes = number.to_be_bytes();
    let (small, length) = match number {
        0..24 => (u8::try_from(number).unwrap_or_default(), 0),
        24..0x100 => (24, 1),
        0x100..0x1_0000 => (25, 2),
        0x1_0000..0x1_0000_0000 => (26, 4),
        _ => (27, 8),
    };
    to.push(kind << 5 | small);
    to.extend(bytes.iter().skip(bytes.len().saturating_sub(length)));
}

fn run(kind: u8, bytes: &[u8], to: &mut Vec<u8>) {
    head(kind, bytes.len(), to);
    to.extend(bytes);
}

/// Writes a JSON value in its byte form. Fails with what is wanted.
fn write(of: &Type, value: &Value, hrp: Hrp, to: &mut Vec<u8>) -> Result<(), String> {
    let wrong = || match of {
        Type::Plain(Plain::Address) => format!("this is no address of the network ({}1…)", hrp.as_str()),
        _ => format!("this is no {of}"),
    };
    let items = |count: Option<usize>| {
        value.as_array().filter(|items| count.is_none_or(|count| count == items.len())).ok_or_else(wrong)
    };
    match of {
        Type::Plain(of) => plain(*of, value, hrp, to).ok_or_else(wrong)?,
        Type::Option { .. } if value.is_null() => to.push(0xf6),
        Type::Option { option } => write(option, value, hrp, to)?,
        Type::List { list } => {
            let items = items(None)?;
            head(ARRAY, items.len(), to);
            for (place, item) in items.iter().enumerate() {
                write(list, item, hrp, to).map_err(|error| format!("[{place}] {error}"))?;
            }
        }
        Type::Tuple { tuple } => {
            let items = items(Some(tuple.len()))?;
            head(ARRAY, items.len(), to);
            tuple.iter().zip(items).try_for_each(|(part, item)| write(part, item, hrp, to))?;
        }
        Type::Record { fields, .. } => {
            let given = value.as_object().ok_or_else(wrong)?;
            if let Some(name) = given.keys().find(|name| fields.iter().all(|field| field.name != **name)) {
                return Err(format!("{of} has no field {}", smt_base::text::unless_secret(name)));
            }
            head(ARRAY, fields.len(), to);
            for Named { name, of } in fields {
                let value = given.get(name).unwrap_or(&Value::Null);
                write(of, value, hrp, to).map_err(|error| match given.contains_key(name) {
                    true => format!("{name}: {error}"),
                    false => format!("{name} is missing; it is a {of}"),
                })?;
            }
        }
        Type::Choice { cases, .. } => {
            let place = cases.iter().position(|case| value == case.as_str());
            head(UNSIGNED, place.ok_or_else(|| format!("this is none of {}", cases.join(", ")))?, to);
        }
    }
    Ok(())
}

fn plain(of: Plain, value: &Value, hrp: Hrp, to: &mut Vec<u8>) -> Option<()> {
    match of {
        Plain::Unit => value.as_null().map(|()| to.push(0xf6)),
        Plain::Bool => value.as_bool().map(|is| to.push(if is { 0xf5 } else { 0xf4 })),
        Plain::String => value.as_str().map(|text| run(TEXT, text.as_bytes(), to)),
        Plain::Bytes => {
            hex::decode(smt_base::text::without_0x(value.as_str()?)).ok().map(|bytes| run(BYTES, &bytes, to))
        }
        Plain::Address => {
            let (_, address) = Address::parse(value.as_str()?).ok().filter(|(found, _)| *found == hrp)?;
            run(BYTES, &address.0, to);
            Some(())
        }
        Plain::F64 => {
            to.push(0xfb);
            to.extend(value.as_f64().or_else(|| float(value.as_str()?))?.to_be_bytes());
            Some(())
        }
        _ => {
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            let number: i128 =
                text.parse().ok().filter(|number| of.integers().is_some_and(|all| all.contains(number)))?;
            match u64::try_from(number) {
                Ok(number) => integer(UNSIGNED, number, to),
                // −1 − n is written as n.
                Err(_) => integer(NEGATIVE, u64::try_from(!number).ok()?, to),
            }
            Some(())
        }
    }
}

/// The floats that JSON has no numbers for.
const NOT_FINITE: [(&str, f64); 3] = [("Infinity", f64::INFINITY), ("-Infinity", f64::NEG_INFINITY), ("NaN", f64::NAN)];

/// A float in digits or by its name. Digits that are too large for it are refused.
fn float(text: &str) -> Option<f64> {
    let named = NOT_FINITE.iter().find(|(name, _)| *name == text).map(|(_, number)| *number);
    named.or_else(|| text.parse().ok().filter(|number: &f64| number.is_finite()))
}

/// Reads a value. What does not fit its type is shown as hex.
pub(super) fn read(of: &Type, bytes: &[u8], hrp: Hrp) -> Value {
    let mut rest = bytes;
    let value: Option<Cbor> = ciborium::from_reader(&mut rest).ok().filter(|_| rest.is_empty());
    value.and_then(|value| show(of, &value, hrp)).unwrap_or_else(|| json!({ "hex": hex::encode(bytes) }))
}

/// Reads the arguments of a method, in their order.
pub(super) fn read_arguments(method: &Method, bytes: &[u8], hrp: Hrp) -> Value {
    read(&Type::Tuple { tuple: method.arguments.iter().map(|named| named.of.clone()).collect() }, bytes, hrp)
}

fn show(of: &Type, value: &Cbor, hrp: Hrp) -> Option<Value> {
    match of {
        Type::Plain(of) => match (of, value) {
            (Plain::Unit, Cbor::Null) => Some(Value::Null),
            (Plain::Bool, Cbor::Bool(is)) => Some((*is).into()),
            (Plain::String, Cbor::Text(text)) => Some(text.as_str().into()),
            (Plain::Bytes, Cbor::Bytes(bytes)) => Some(hex::encode(bytes).into()),
            (Plain::Address, Cbor::Bytes(bytes)) => {
                Some(Address(bytes.as_slice().try_into().ok()?).to_bech32(hrp).into())
            }
            (Plain::F64, Cbor::Float(number)) => {
                let named = NOT_FINITE.iter().find(|(_, other)| other == number || other.is_nan() && number.is_nan());
                Some(named.map_or_else(|| (*number).into(), |(name, _)| (*name).into()))
            }
            (Plain::U64 | Plain::I64, Cbor::Integer(number)) => Some(i128::from(*number).to_string().into()),
            (_, Cbor::Integer(number)) => i64::try_from(i128::from(*number)).ok().map(Value::from),
            _ => None,
        },
        Type::Option { .. } if value.is_null() => Some(Value::Null),
        Type::Option { option } => show(option, value, hrp),
        Type::List { list } => value.as_array()?.iter().map(|item| show(list, item, hrp)).collect(),
        Type::Tuple { tuple } => {
            let items = value.as_array().filter(|items| items.len() == tuple.len())?;
            tuple.iter().zip(items).map(|(part, item)| show(part, item, hrp)).collect()
        }
        Type::Record { fields, .. } => {
            // Bytes from before a field was added are shorter.
            let items = value.as_array().filter(|items| items.len() <= fields.len())?;
            let items = items.iter().map(Some).chain(std::iter::repeat(None));
            let field = |(field, item): (&Named, Option<&Cbor>)| {
                Some((field.name.clone(), item.map_or(Some(Value::Null), |item| show(&field.of, item, hrp))?))
            };
            fields.iter().zip(items).map(field).collect::<Option<Map<String, Value>>>().map(Value::Object)
        }
        Type::Choice { cases, .. } => {
            let place: usize = value.as_integer()?.try_into().ok()?;
            cases.get(place).map(|case| case.as_str().into())
        }
    }
}

/// An answer for people, in one line: a text without quotes, and `done` if the method has no answer.
pub(super) fn text(of: &Type, answer: &Value) -> String {
    match answer {
        Value::Null if *of == Type::Plain(Plain::Unit) => "done".into(),
        Value::String(text) => one_line(text),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
            (r#""f64""#, json!(1.5), "fb3ff8000000000000"),
            (r#""f64""#, json!("-Infinity"), "fbfff0000000000000"),
            (r#"{"list": "f64"}"#, json!(["NaN", "Infinity"]), "82fb7ff8000000000000fb7ff0000000000000"),
            (r#"{"option": "bool"}"#, json!(null), "f6"),
            (r#"{"list": {"tuple": ["u8", "string"]}}"#, json!([[1, "a"]]), "8182016161"),
            (r#"{"choice": "Mark", "cases": ["Nought", "Cross"]}"#, json!("Cross"), "01"),
            (r#"{"record": "M", "fields": [{"name": "x", "type": {"option": "u8"}}]}"#, json!({"x": null}), "81f6"),
        ] {
            let mut written = Vec::new();
            write(&of(name), &value, Hrp::Dev, &mut written).unwrap();
            assert_eq!((hex::encode(&written).as_str(), read(&of(name), &written, Hrp::Dev)), (bytes, value), "{name}");
        }
        let mut written = Vec::new();
        write(&of(r#""address""#), &json!(address), Hrp::Dev, &mut written).unwrap();
        assert_eq!(read(&of(r#""address""#), &written, Hrp::Dev), json!(address));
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
            (r#"{"tuple": ["u8"]}"#, json!([1, 2])),
            (r#"{"choice": "Mark", "cases": ["Nought"]}"#, json!("Cross")),
            (r#"{"record": "M", "fields": []}"#, json!({"x": 1})),
        ] {
            assert!(write(&of(name), &value, Hrp::Dev, &mut Vec::new()).is_err(), "{name} {value}");
        }
    }
}
