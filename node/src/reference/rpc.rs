//! Generates the book's pages about the JSON-RPC interface and the byte formats, for
//! `smt-node reference`.
//!
//! Each page has a Markdown template in `rpc/`. Its `{{name}}` placeholders are filled with values
//! from the code, so that the page stays up to date.
//!
//! Methods and types are read from the API's OpenRPC document. The parameter `types` is always that
//! document's map from type names to JSON schemas.

#![allow(clippy::indexing_slicing, reason = "a missing key of a JSON value reads as null")]

use serde_json::{Value, json};
use smt_api::config::RpcConfig;
use smt_api::convert::MEMO_LENGTH_OFFSET;
use smt_api::describe::{Describe as _, label, required};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::example;
use smt_api::methods::{
    COMMON_ERRORS, CUT_AGE_EPOCHS, CUT_AGE_SECONDS, METHODS, MethodSpec, Needs,
};
use smt_api::openrpc::{self, API_VERSION};
use smt_api::schema::{
    HISTORY_LIMIT_MAX, IDS_PER_CALL_MAX, PAYMENTS_PER_CALL_MAX, TIMEOUT_MS_DEFAULT, TIMEOUT_MS_MAX,
};
use smt_api::stage::{GIVEN_UP_KEPT, GIVEN_UP_MAX};
use smt_consensus::{BURST_MAX, Params, RESERVE, ROOM_MIN};
use smt_ledger::history::MAX_SEQ_PROOF_BYTES;
use smt_ledger::objects::{MAX_FUEL, MAX_KEY_BYTES, MAX_REGISTRY_FUEL, PART_BYTES};
use smt_ledger::{MAX_ACCOUNT_PROOF_BYTES, MAX_OBJECT_PROOF_BYTES};
use smt_trie::{
    NODE_BYTES, PATH_TRITS, ROOT_DEPTH_MAX, SKIP_TRITS_MAX, TAG_INNER, TAG_LEAF, VALUE_BYTES_MAX,
    VALUE_INLINE_MAX,
};
use smt_types::address::Hrp;
use smt_types::batch::{MAX_BATCH_PATH, MAX_BATCH_PAYMENTS};
use smt_types::committee::MAX_REPLICAS;
use smt_types::operation::MAX_ARGUMENT_BYTES;
use smt_types::payment::{MAX_MEMO_BYTES, MAX_PAYMENT_BYTES};
use smt_types::receipt::MAX_RECEIPT_BYTES;
use smt_types::seat::MAX_HAND_OVERS;
use smt_types::{Canonical, Domain, ShardAddress};
use std::collections::BTreeMap;

type Placeholders = BTreeMap<&'static str, String>;

/// The cursor in examples. It follows epoch 5 of a network with one shard.
const EXAMPLE_CURSOR: &str = "00000000000000000005ffffffffffffffffff0000000000000000006f1c9be27d4a08\
                              35c2e190b7a45d3f68";

const TEMPLATES: [(&str, &str); 5] = [
    ("rpc.md", include_str!("rpc/rpc.md")),
    ("rpc-methods.md", include_str!("rpc/rpc-methods.md")),
    ("rpc-types.md", include_str!("rpc/rpc-types.md")),
    ("errors.md", include_str!("rpc/errors.md")),
    ("formats.md", include_str!("rpc/formats.md")),
];

/// Renders all pages, and returns the file name and the text of each.
///
/// # Panics
/// If a template has an unknown placeholder. A test generates all pages.
#[must_use]
pub fn pages() -> Vec<(&'static str, String)> {
    let values = [constants(), limits(&RpcConfig::default()), tables(), worked_example()];
    let values: Placeholders = values.into_iter().flatten().collect();
    TEMPLATES.iter().map(|(name, template)| (*name, fill(template, &values))).collect()
}

fn fill(template: &str, values: &Placeholders) -> String {
    let mut parts = template.split("{{");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (name, rest) = part.split_once("}}").expect("a placeholder ends with two braces");
        text.push_str(values.get(name).unwrap_or_else(|| panic!("unknown placeholder {name}")));
        text.push_str(rest);
    }
    text
}

/// Builds a map from the name of each listed constant to its value as text.
macro_rules! constants {
    ($($name:ident),* $(,)?) => { [$((stringify!($name), $name.to_string())),*].into() };
}

/// Returns the placeholders that are named after a Rust constant, such as `{{MAX_FUEL}}`.
fn constants() -> Placeholders {
    const MAX_LEVEL: u8 = ShardAddress::MAX_LEVEL;
    constants!(
        API_VERSION,
        BURST_MAX,
        CUT_AGE_EPOCHS,
        CUT_AGE_SECONDS,
        GIVEN_UP_MAX,
        HISTORY_LIMIT_MAX,
        IDS_PER_CALL_MAX,
        MAX_ACCOUNT_PROOF_BYTES,
        MAX_ARGUMENT_BYTES,
        MAX_BATCH_PATH,
        MAX_BATCH_PAYMENTS,
        MAX_FUEL,
        MAX_HAND_OVERS,
        MAX_KEY_BYTES,
        MAX_LEVEL,
        MAX_MEMO_BYTES,
        MAX_OBJECT_PROOF_BYTES,
        MAX_PAYMENT_BYTES,
        MAX_RECEIPT_BYTES,
        MAX_REGISTRY_FUEL,
        MAX_REPLICAS,
        MAX_SEQ_PROOF_BYTES,
        MEMO_LENGTH_OFFSET,
        NODE_BYTES,
        PART_BYTES,
        PATH_TRITS,
        PAYMENTS_PER_CALL_MAX,
        RESERVE,
        ROOM_MIN,
        ROOT_DEPTH_MAX,
        SKIP_TRITS_MAX,
        TAG_INNER,
        TAG_LEAF,
        TIMEOUT_MS_DEFAULT,
        TIMEOUT_MS_MAX,
        VALUE_BYTES_MAX,
        VALUE_INLINE_MAX,
    )
}

/// Returns the placeholders for the endpoint's limits in `config` and the protocol's default
/// limits, converted to the units that the pages use.
fn limits(config: &RpcConfig) -> Placeholders {
    let (kib, core) = (|bytes: usize| (bytes >> 10).to_string(), Params::default());
    [
        ("connections_max", config.connections_max.to_string()),
        ("connections_per_address_max", config.connections_per_address_max.to_string()),
        ("request_kib", kib(config.request_bytes_max)),
        ("response_kib", kib(config.response_bytes_max)),
        ("memory_kib", kib(config.memory_bytes_max)),
        ("batch_calls_max", config.batch_calls_max.to_string()),
        ("subscriptions_max", config.subscriptions_max.to_string()),
        ("subscription_queue_max", config.subscription_queue_max.to_string()),
        ("wills_max", smt_api::schema::WILLS_MAX.to_string()),
        ("will_bytes_max", smt_api::schema::WILL_BYTES_MAX.to_string()),
        ("socket_calls_max", config.socket_calls_max.to_string()),
        ("rate_per_s", config.rate_per_s.to_string()),
        ("rate_burst_ms", config.rate_burst_ms.to_string()),
        ("header_timeout_ms", config.header_timeout_ms.to_string()),
        ("body_timeout_ms", config.body_timeout_ms.to_string()),
        ("call_timeout_ms", config.call_timeout_ms.to_string()),
        ("write_timeout_ms", config.write_timeout_ms.to_string()),
        ("ping_ms", config.ping_ms.to_string()),
        ("hold_per_payer", core.hold_per_payer.to_string()),
        ("hold_s", (core.hold_us / 1_000_000).to_string()),
        ("expire_s", (core.expire_us / 1_000_000).to_string()),
        ("given_up_minutes", (GIVEN_UP_KEPT.as_secs() / 60).to_string()),
    ]
    .into()
}

fn tables() -> Placeholders {
    let document = openrpc::document();
    let types = &document["components"]["schemas"];
    let error = json!({ "jsonrpc": "2.0", "id": 1, "error": RpcError::example() });
    let name = |method: &MethodSpec| {
        format!("[`{0}`](rpc-methods.md#{1})", method.name, anchor(method.name))
    };
    let method = |method: &MethodSpec| {
        row(&[
            &name(method),
            method.permission.word(),
            method.audience.word(),
            &cost(method),
            method.summary,
        ])
    };
    let needing = |needs| {
        METHODS
            .iter()
            .filter(|method| method.needs == needs)
            .map(name)
            .collect::<Vec<_>>()
            .join(", ")
    };
    let kind = |kind: &ErrorKind| {
        let retryable = if kind.retryable() { "yes" } else { "no" };
        row(&[&format!("`{kind}`"), &kind.code().to_string(), retryable, kind.meaning()])
    };
    let domain =
        |domain: &Domain| row(&[&format!("`{domain:?}`"), &format!("`{}`", domain.context())]);
    let methods = METHODS.iter().zip(list(&document["methods"]));
    // `Error` has a page of its own.
    let named = types.as_object().into_iter().flatten().filter(|(name, _)| *name != "Error");
    [
        ("stages", type_table(&types["Stage"], types).unwrap_or_default()),
        ("domains", lines(Domain::ALL.iter().map(domain))),
        ("errors", lines(ErrorKind::ALL.iter().map(kind))),
        ("common_errors", kinds(COMMON_ERRORS)),
        ("error_example", format!("{error:#}")),
        // A node that is behind refuses the methods that need the current state. It answers those
        // about the past if it has the data.
        ("needs_present", needing(Needs::Present)),
        ("needs_past", needing(Needs::Past)),
        ("method_table", lines(METHODS.iter().map(method))),
        (
            "methods",
            methods
                .map(|(row, described)| method_section(row, described, types))
                .collect::<Vec<_>>()
                .join("\n\n"),
        ),
        (
            "types",
            named
                .map(|(name, schema)| type_section(name, schema, types))
                .collect::<Vec<_>>()
                .join("\n\n"),
        ),
    ]
    .into()
}

fn worked_example() -> Placeholders {
    let signed = example::signed_payment();
    let (payment, called) = (&signed.payment, example::signed_operation());
    let (payer, payee) = (payment.payer.address(), payment.payee);
    let shards = [0, 1, 2, 9].map(|level| payer.shard(level).to_string());
    let (committee, receipt) = (example::committee(), example::receipt());
    let keys = committee
        .indices()
        .filter_map(|index| Some((index.to_string(), committee.keys(index)?.to_bytes())));
    let replicas: Value = keys.map(|(index, keys)| (index, json!(hex::encode(keys)))).collect();
    let (state, present, absent) = example::account_proofs();
    let (seq_state, paid, void) = example::seq_proofs();
    let (genesis, genesis_state) = example::genesis();
    let header = |shard: usize| {
        genesis_state.headers.get(shard).map(|header| hex::encode(header.to_bytes()))
    };
    [
        ("payer_key", hex::encode(payment.payer.as_bytes())),
        ("payer", hex::encode(payer.0)),
        ("payer_text", payer.to_bech32(Hrp::Dev)),
        ("payer_main", payer.to_bech32(Hrp::Main)),
        ("payer_shards", shards.join(", ")),
        ("payee", hex::encode(payee.0)),
        ("payee_text", payee.to_bech32(Hrp::Dev)),
        ("payment", hex::encode(payment.to_bytes())),
        ("id", payment.id().to_string()),
        ("signature", hex::encode(signed.signature.0)),
        ("signed_payment", hex::encode(signed.to_bytes())),
        ("object", called.operation.object.to_bech32(Hrp::Dev)),
        ("operation", hex::encode(called.operation.to_bytes())),
        ("operation_id", called.operation.id().0.to_hex()),
        ("operation_signature", hex::encode(called.signature.0)),
        ("committee", committee.digest().to_hex()),
        ("leaf", signed.leaf().to_hex()),
        ("batch_root", receipt.header.root.to_hex()),
        ("batch_header", receipt.header.digest().to_hex()),
        ("receipt", hex::encode(receipt.to_bytes())),
        ("replicas", format!("{replicas:#}")),
        ("state_root", state.digest().to_hex()),
        ("account_proof", hex::encode(present.to_bytes())),
        ("absence_proof", hex::encode(absent.to_bytes())),
        ("seq_state_root", seq_state.digest().to_hex()),
        ("seq_proof_paid", hex::encode(paid.to_bytes())),
        ("seq_proof_void", hex::encode(void.to_bytes())),
        ("genesis", hex::encode(genesis.to_bytes())),
        ("header_0", header(0).unwrap_or_default()),
        ("header_1", header(1).unwrap_or_default()),
        ("header_2", header(2).unwrap_or_default()),
        ("global_root", hex::encode(genesis_state.global_root.as_bytes())),
        ("genesis_hash", hex::encode(genesis_state.genesis_hash.as_bytes())),
    ]
    .into()
}

/// Renders one method's section, with its parameters, reply, errors and an example call.
/// `described` is the method's entry in the OpenRPC document.
fn method_section(method: &MethodSpec, described: &Value, types: &Value) -> String {
    let mut text = format!("## `{}`\n\n{}\n\n", method.name, method.summary);
    let params = list(&described["params"])
        .map(|param| (string(&param["name"]), &param["schema"], param["required"] == true));
    text.push_str(
        &field_table("parameter", params, types).unwrap_or_else(|| "No parameters.".into()),
    );
    let reply = string(&described["result"]["name"]);
    text.push_str(&format!("\n\nReply: {}\n", link(reply, types)));
    if let Some(fields) = type_table(&types[reply], types) {
        text.push_str(&format!("\n{fields}\n"));
    }
    if !method.errors.is_empty() {
        text.push_str(&format!("\nSpecific [errors](errors.md): {}.\n", kinds(method.errors)));
    }
    let call = json!({
        "jsonrpc": "2.0", "id": 1, "method": method.name, "params": call_example(method),
    });
    let reply =
        json!({ "jsonrpc": "2.0", "id": 1, "result": realistic("", (method.reply.example)()) });
    text.push_str(&format!("\n```json\n{call:#}\n```\n\n```json\n{reply:#}\n```"));
    text
}

/// Returns the parameters of an example call. They are written by hand for methods whose generated
/// example would not be valid or helpful, such as `smt_subscribe`, whose topics need different
/// parameters.
fn call_example(method: &MethodSpec) -> Value {
    match method.name {
        "smt_subscribe" => {
            json!({
                "topic": "transaction",
                "id": hex::encode(example::signed_payment().payment.id().0.0)
            })
        }
        "smt_submitTransaction" => {
            let payment = hex::encode(example::signed_payment().to_bytes());
            json!({ "payment": payment, "wait": "final", "timeout_ms": TIMEOUT_MS_DEFAULT })
        }
        "smt_submitOperation" => {
            let operation = hex::encode(example::signed_operation().to_bytes());
            json!({ "operation": operation, "timeout_ms": TIMEOUT_MS_DEFAULT })
        }
        "smt_setWill" => {
            json!({
                "name": "lobby", "operation": hex::encode(example::signed_operation().to_bytes())
            })
        }
        "smt_readObject" => {
            let object = example::signed_operation().operation.object.to_bech32(Hrp::Dev);
            json!({
                "object": object, "method": 4, "arguments": "8166636f6c6f7572", "read": "confirmed",
                "after": "1024"
            })
        }
        "smt_getAccountHistory" => {
            json!({
                "address": example::payer().public().address().to_bech32(Hrp::Dev), "after": "",
                "limit": 10
            })
        }
        "smt_getOperation" => {
            json!({ "id": hex::encode(example::signed_operation().operation.id().0.0) })
        }
        "smt_getEpochs" => json!({ "cursor": EXAMPLE_CURSOR, "timeout_ms": TIMEOUT_MS_DEFAULT }),
        _ => realistic("", (method.params.example)()),
    }
}

fn type_section(name: &str, schema: &Value, types: &Value) -> String {
    let table = type_table(schema, types).unwrap_or_default();
    format!("## {name}\n\n{}\n\n{table}", string(&schema["description"])).trim_end().to_owned()
}

fn type_table(schema: &Value, types: &Value) -> Option<String> {
    if schema["oneOf"].is_array() {
        let value = |value: &Value| {
            row(&[&format!("`{}`", string(&value["const"])), string(&value["description"])])
        };
        return Some(format!(
            "| value | meaning |\n| --- | --- |\n{}",
            lines(list(&schema["oneOf"]).map(value))
        ));
    }
    let (fields, required) = (&schema["properties"], required(schema));
    let optional =
        fields.as_object()?.keys().map(String::as_str).filter(|name| !required.contains(name));
    let names = required.iter().copied().chain(optional);
    field_table("field", names.map(|name| (name, &fields[name], required.contains(&name))), types)
}

/// Renders a table of fields, each given as its name, its schema and whether it is required.
/// Returns `None` if there are no fields.
fn field_table<'a>(
    heading: &str,
    fields: impl Iterator<Item = (&'a str, &'a Value, bool)>,
    types: &Value,
) -> Option<String> {
    let rows = lines(fields.map(|(name, schema, required)| {
        let presence = if required { "always" } else { "optional" };
        row(&[
            &format!("`{name}`"),
            &link(&label(schema), types),
            presence,
            string(&schema["description"]),
        ])
    }));
    (!rows.is_empty()).then(|| {
        format!("| {heading} | type | present | meaning |\n| --- | --- | --- | --- |\n{rows}")
    })
}

fn string(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn lines(rows: impl Iterator<Item = String>) -> String {
    rows.collect::<Vec<_>>().join("\n")
}

/// Renders one row of a table. The cells are our own text without line breaks, so only `|` needs
/// escaping.
fn row(cells: &[&str]) -> String {
    let cells: Vec<String> = cells.iter().map(|cell| cell.replace('|', "\\|")).collect();
    format!("| {} |", cells.join(" | "))
}

fn kinds(kinds: &[ErrorKind]) -> String {
    kinds.iter().map(|kind| format!("`{kind}`")).collect::<Vec<_>>().join(", ")
}

fn cost(method: &MethodSpec) -> String {
    match method.cost_per_item {
        Some(field) => format!("{} per item of `{field}`", method.cost),
        None => method.cost.to_string(),
    }
}

/// Turns each type name in `label`, the text that describes a field's type, into a link to that
/// type's section.
fn link(label: &str, types: &Value) -> String {
    let word = |word: &str| match word {
        "Error" => "[Error](errors.md)".to_owned(),
        name if types.get(name).is_some() => format!("[{name}](rpc-types.md#{})", anchor(name)),
        word => word.to_owned(),
    };
    label.split(' ').map(word).collect::<Vec<_>>().join(" ")
}

fn anchor(heading: &str) -> String {
    heading
        .to_ascii_lowercase()
        .chars()
        .filter(|c| c.is_ascii_alphanumeric() || "-_".contains(*c))
        .collect()
}

/// Replaces the generic bytes and texts in a generated example with values from the worked example.
/// `key` is the name of the field that holds `value`.
fn realistic(key: &str, value: Value) -> Value {
    let payment = example::signed_payment();
    match (key, value) {
        // An outcome holds either a result or an error, never both, so drop the error.
        ("outcomes", Value::Object(mut map)) => {
            map.remove("error");
            map.into_iter().map(|(key, value)| (key.clone(), realistic(&key, value))).collect()
        }
        // Leave an error unchanged. Its message mentions the value of its field `stage`, so
        // replacing that value would make the two disagree.
        ("error", error) => error,
        (_, Value::Object(map)) => {
            map.into_iter().map(|(key, value)| (key.clone(), realistic(&key, value))).collect()
        }
        (key, Value::Array(items)) => items.into_iter().map(|item| realistic(key, item)).collect(),
        // Replace only encoded payments. Other fields named `payments` are counts.
        ("payments", Value::String(text)) if text.parse::<u64>().is_err() => {
            hex::encode(payment.to_bytes()).into()
        }
        ("receipt", Value::String(_)) => hex::encode(example::receipt().to_bytes()).into(),
        ("id" | "ids", Value::String(text)) if text.len() == 64 => {
            hex::encode(payment.payment.id().0.0).into()
        }
        ("payer" | "counterparty", Value::String(text)) if text.starts_with("smt") => {
            payment.payment.payer.address().to_bech32(Hrp::Dev).into()
        }
        ("payer_key", Value::String(_)) => hex::encode(payment.payment.payer.as_bytes()).into(),
        ("memo", Value::String(_)) => hex::encode(example::MEMO).into(),
        ("seq" | "next_seq", Value::String(_)) => "0".into(),
        ("epoch" | "credited_epoch", Value::String(_)) => "5".into(),
        ("stage", Value::String(_)) => "final".into(),
        ("wait", Value::String(_)) => "final".into(),
        ("timeout_ms", _) => TIMEOUT_MS_DEFAULT.into(),
        ("address_prefix", Value::String(_)) => Hrp::Dev.as_str().into(),
        ("trust", Value::String(_)) => smt_genesis::Trust::Everybody.as_str().into(),
        ("reason", Value::String(_)) => ErrorKind::InsufficientFunds.word().into(),
        ("subscription", Value::String(_)) => "1".into(),
        ("time", Value::String(text)) if text == "text" => "2027-01-04T09:30:00.000000Z".into(),
        ("cursor" | "next", Value::String(text)) if text == "text" => EXAMPLE_CURSOR.into(),
        (_, value) => value,
    }
}

#[cfg(test)]
mod tests;
