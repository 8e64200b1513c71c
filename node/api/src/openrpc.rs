//! Describes all RPC methods and their types in an OpenRPC document, which is generated from the
//! method table in `methods.rs`. The server returns it for `rpc.discover` and `GET /openrpc.json`.

use crate::check::{ARGUMENTS, ARGUMENTS_ALIAS};
use crate::describe::{self, referenced, required, tidy};
use crate::methods::{COMMON_ERRORS, Discover, METHODS, MethodDef as _, MethodSpec};
use crate::schema::{Notification, OPENRPC_VERSION};
use schemars::SchemaGenerator;
use serde_json::{Value, json};
use std::sync::OnceLock;

/// Version of this interface. It changes when a method or field changes its meaning.
pub const API_VERSION: &str = "1.0.0";

/// Builds the OpenRPC document.
#[must_use]
pub fn document() -> Value {
    let mut generator = describe::generator();
    let methods: Vec<Value> = METHODS.iter().map(|spec| method(spec, &mut generator)).collect();
    // Add the schema of subscriptions' notifications explicitly, because no method refers to it.
    generator.subschema_for::<Notification>();
    // The argument `false` skips the generator's own transforms.
    let schemas: Value = generator
        .take_definitions(false)
        .into_iter()
        .map(|(name, schema)| (name, tidy(schema)))
        .collect();
    json!({
        "openrpc": OPENRPC_VERSION,
        "info": {
            "title": "smt-node JSON-RPC",
            "description": "Payments and queries of a sharded ledger. The chapter Byte formats of \
                            smt-node's book describes byte layouts and signing.",
            "version": API_VERSION,
            "license": { "name": "MIT OR Apache-2.0" },
        },
        "methods": methods,
        "components": { "schemas": schemas },
    })
}

/// Returns the document that nodes serve as JSON text, which is built once and then cached.
#[must_use]
pub fn text() -> &'static str {
    static TEXT: OnceLock<String> = OnceLock::new();
    TEXT.get_or_init(|| for_generators(document()).to_string())
}

/// Adapts the document so that OpenRPC's generator turns it into a client that compiles and works.
fn for_generators(mut document: Value) -> Value {
    /// Removes formats such as `uint32`, which the client's validator refuses, and renames the
    /// parameter whose name JavaScript reserves.
    fn adapt(value: &mut Value) {
        match value {
            Value::Array(items) => items.iter_mut().for_each(adapt),
            Value::Object(fields) => {
                fields.retain(|key, value| key != "format" || !value.is_string());
                if let Some(name) = fields.get_mut("name").filter(|name| *name == ARGUMENTS) {
                    *name = ARGUMENTS_ALIAS.into();
                }
                fields.values_mut().for_each(adapt);
            }
            _ => {}
        }
    }
    adapt(&mut document);
    // OpenRPC itself defines `rpc.discover`, and no function can have that name.
    if let Some(Value::Array(methods)) = document.get_mut("methods") {
        methods.retain(|method| method["name"] != Discover::NAME);
    }
    // The generator names a type after its title.
    let types = document.pointer_mut("/components/schemas").and_then(Value::as_object_mut);
    for (name, schema) in types.into_iter().flatten() {
        if let Value::Object(fields) = schema {
            fields.insert("title".into(), name.as_str().into());
        }
    }
    document
}

fn method(spec: &MethodSpec, generator: &mut SchemaGenerator) -> Value {
    // A request's schema is a `$ref` to a named type. Look that type up, because OpenRPC lists each
    // of its fields as a separate parameter.
    let (request, reply) =
        ((spec.params.schema)(generator).to_value(), (spec.reply.schema)(generator).to_value());
    let request = referenced(&request).and_then(|name| generator.definitions().get(name));
    let request = request.cloned().map(tidy).unwrap_or_default();
    let param = |name: &&str| {
        let schema = request.get("properties").and_then(|fields| fields.get(name));
        let description = schema.and_then(|schema| schema.get("description"));
        json!({
            "name": name,
            "description": description,
            "required": required(&request).contains(name),
            "schema": schema
        })
    };
    let params: Vec<Value> = (spec.params.fields)().iter().map(param).collect();
    let errors: Vec<Value> = spec
        .errors
        .iter()
        .chain(COMMON_ERRORS)
        .map(|kind| {
            json!({
                "code": kind.code(),
                "message": kind.meaning(),
                "data": { "kind": kind.word(), "retryable": kind.retryable() },
            })
        })
        .collect();
    json!({
        "name": spec.name,
        "summary": spec.summary,
        "paramStructure": "either",
        "params": params,
        "result": { "name": describe::label(&reply), "schema": reply },
        "errors": errors,
        "x-permission": spec.permission.word(),
        "x-audience": spec.audience.word(),
        "x-cost": spec.cost,
        "x-websocket-only": spec.websocket_only,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn references(value: &Value, found: &mut Vec<String>) {
        match value {
            Value::Object(map) => {
                for (key, value) in map {
                    match value.as_str() {
                        Some(target) if key == "$ref" => found.push(target.to_owned()),
                        _ => references(value, found),
                    }
                }
            }
            Value::Array(list) => list.iter().for_each(|value| references(value, found)),
            _ => {}
        }
    }

    #[test]
    fn every_reference_resolves() {
        let document = document();
        let mut found = Vec::new();
        references(&document, &mut found);
        assert!(found.len() > 20);
        for target in found {
            let pointer = target.strip_prefix('#').unwrap();
            assert!(document.pointer(pointer).is_some(), "{target}");
        }
    }

    #[test]
    fn required_members_of_openrpc_are_there() {
        let document = document();
        for pointer in [
            "/openrpc",
            "/info/title",
            "/info/version",
            "/methods/0/name",
            "/methods/0/result/schema",
        ] {
            assert!(document.pointer(pointer).is_some(), "{pointer}");
        }
        assert_eq!(document.get("methods").and_then(Value::as_array).unwrap().len(), METHODS.len());
    }

    #[test]
    fn required_parameters_come_first() {
        for method in document().get("methods").and_then(Value::as_array).unwrap() {
            let params = method["params"].as_array().unwrap();
            assert!(
                params.is_sorted_by_key(|param| param["required"] == false),
                "{}",
                method["name"]
            );
        }
    }
}
