//! Parses and validates a program's [`Description`].
//!
//! The SDK generates the description. The ledger uses it to decide who may call a method and
//! whether an upgrade is compatible, and tools generate typed clients from it. Modules are
//! untrusted, so every part of a description has a size limit.

use super::data_type::{Named, Type};
use super::defect::Defect;
use super::structure::at_most;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::fmt;

const ABI: u32 = 1;

const MAX_BYTES: usize = 32 << 10;

const FIELDS_MAX: usize = 64;
const INDEXES_MAX: usize = 64;
const METHODS_MAX: usize = 256;
const EVENTS_MAX: usize = 64;

const NESTING_MAX: usize = 16;

/// The maximum number of items in a fixed-length array. For nested arrays, the limit applies to the
/// product of their lengths. The limit exists because a Rust client holds all the items on its
/// stack.
const ARRAY_ITEMS_MAX: usize = 64 << 10;

const MAX_NAME_BYTES: usize = 64;

/// The maximum size of a list of the key prefixes of all fields and indexes, in bytes. During an
/// upgrade, the registry's record of the object holds such a list. The object pays for that space
/// in advance, so the size must be bounded.
const PREFIX_BYTES_MAX: usize = FIELDS_MAX * (MAX_NAME_BYTES + 5);

/// The id of the method that converts the state for a new version. Clients cannot call it.
pub const UPGRADE: u32 = 0;

/// The id of the method that runs when an object is created. This id and all higher ones are
/// reserved for the SDK.
pub const INIT: u32 = 0xFFFF_FF00;

/// A program's *description*: the JSON text in its WebAssembly module that declares its name,
/// state, methods and events.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Description {
    /// Version of the interface between node and module.
    pub abi: u32,
    /// The name of the struct that defines the object in the program's source.
    pub name: String,
    /// The program's documentation.
    pub text: String,
    /// Fields of the state.
    pub state: Vec<Field>,
    /// The program's methods.
    pub methods: Vec<Method>,
    /// The events whose types clients know. A program can emit others too.
    #[serde(default)]
    pub events: Vec<Event>,
}

#[derive(Deserialize)]
struct Interface {
    abi: u32,
}

/// A declared event.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Event {
    /// The name that it is emitted with: 1 to 64 ASCII letters, digits and `_`.
    pub name: String,
    /// The event's documentation.
    pub text: String,
    /// The type of the event's values. The network does not check that emitted values have this
    /// type.
    #[serde(rename = "type")]
    pub of: Type,
}

/// How a field is stored. `Plain` and `Value` fields occupy one key of the object's state, while
/// lists and tables occupy one key per item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FieldKind {
    /// A single value that is read before each call and written after it.
    Plain,
    /// A single value that is read on demand.
    Value,
    /// A value for each user who is online.
    Presence,
    /// A list of values, indexed by number.
    List,
    /// Rows in the order of their keys. A map is a table without indexes.
    Table,
}

/// A field of the state.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Field {
    /// The field's name, which is the prefix of its keys.
    pub name: String,
    /// How the field is stored.
    pub kind: FieldKind,
    /// Type of a table's keys.
    pub key: Option<Type>,
    /// The type of the field's values.
    #[serde(rename = "type")]
    pub of: Type,
    /// The fields of a table's rows that form the key. It is empty for a map.
    #[serde(default)]
    pub key_fields: Vec<String>,
    /// Whether the table numbers its rows itself.
    #[serde(default)]
    pub auto: bool,
    /// The indexes of a table.
    #[serde(default)]
    pub indexes: Vec<Index>,
}

/// An index of a table.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Index {
    /// The index's name.
    pub name: String,
    /// The fields by which the index orders the rows.
    pub fields: Vec<String>,
    /// The type of the index's key, which consists of `fields`.
    pub key: Type,
    /// Whether each row must have a different key in this index.
    pub unique: bool,
}

/// The kind of a method, which determines who calls it and whether it may change the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MethodKind {
    /// A method that only reads the state.
    Getter,
    /// A method that may change the state, so clients must call it with an operation.
    Mutator,
    /// A method that only the ledger calls, for each payment to the object.
    Receiver,
    /// A method that only the ledger calls, with the reply to a message that the object has sent.
    Reply,
    /// A method that only the ledger calls, once, when it creates the object.
    Init,
}

/// A method.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Method {
    /// The number by which operations call the method. An upgrade may rename a method, but must
    /// keep its id.
    pub id: u32,
    /// The method's name.
    pub name: String,
    /// The method's kind.
    pub kind: MethodKind,
    /// The method's documentation.
    pub text: String,
    /// The method's arguments.
    pub arguments: Vec<Named>,
    /// The type of the method's answer.
    pub returns: Type,
    /// Whether a message that calls this method is allowed to carry money.
    #[serde(default)]
    pub payable: bool,
    /// Whether the object never pays the gas for a call of this method.
    #[serde(default)]
    pub caller_pays: bool,
}

impl Description {
    /// Parses and validates the description that a module carries.
    ///
    /// # Errors
    /// Returns a text for developers, which includes the JSON parser's explanation.
    pub fn read(text: &str) -> Result<Description, String> {
        Description::parse(text).map_err(Defect::for_developer_tools)
    }

    /// Like `read`, but returns a `Defect`, which keeps our error text apart from the JSON
    /// parser's.
    pub(super) fn parse(text: &str) -> Result<Description, Defect> {
        at_most(
            text.len(),
            MAX_BYTES,
            "bytes of description",
            "Shorten the doc comments of its methods",
        )?;
        let parsed = serde_json::from_str::<Description>(text);
        // A later interface version may have other fields. So if parsing fails, read the version
        // alone and report a mismatch of versions first.
        let abi = parsed
            .as_ref()
            .map(|found| found.abi)
            .or_else(|_| serde_json::from_str(text).map(|Interface { abi }| abi));
        if let Some(abi) = abi.ok().filter(|abi| *abi != ABI) {
            return Err(Defect::new(format!(
                "the module is made for interface {abi}; this network has {ABI}"
            )));
        }
        let found =
            parsed.map_err(|error| Defect::found("the description cannot be read", error))?;
        at_most(found.state.len(), FIELDS_MAX, "fields", "Group some of them in a struct")?;
        at_most(found.indexes().count(), INDEXES_MAX, "indexes", "Split the program")?;
        at_most(
            found.prefix_bytes(),
            PREFIX_BYTES_MAX,
            "bytes for the names of fields and indexes",
            "Shorten them",
        )?;
        at_most(found.methods.len(), METHODS_MAX, "methods", "Split the program")?;
        at_most(found.events.len(), EVENTS_MAX, "events", "Let one event carry an enum")?;
        found.check_event_names()?;
        let depth = found.types().map(Type::depth).max().unwrap_or(0);
        at_most(depth, NESTING_MAX, "types inside each other", "Flatten the type")?;
        let items = found.types().map(Type::array_items).max().unwrap_or(0);
        at_most(items, ARRAY_ITEMS_MAX, "items in an array", "Use a `Vec`")?;
        let ids: BTreeSet<u32> = found.methods.iter().map(|method| method.id).collect();
        if ids.len() < found.methods.len() {
            return Err(Defect::new("two methods have the same id"));
        }
        if found
            .methods
            .iter()
            .any(|method| (method.kind == MethodKind::Init) != (method.id == INIT))
        {
            return Err(Defect::new(format!("the kind `init` and the id {INIT} belong together")));
        }
        if found.methods.iter().any(|method| {
            (method.payable || method.caller_pays)
                && (method.kind != MethodKind::Mutator || method.id == UPGRADE)
        }) {
            return Err(Defect::new(
                "only a mutator that clients call can be payable, or be paid by its caller",
            ));
        }
        let is_good = |name: &str| {
            (1..=MAX_NAME_BYTES).contains(&name.len()) && name.bytes().all(|byte| byte >= b' ')
        };
        let fields = found.state.iter().map(|field| (&field.name, "a field"));
        let bad = fields
            .chain(found.indexes().map(|index| (&index.name, "an index")))
            .find(|(name, _)| !is_good(name));
        match bad {
            Some((name, of)) => Err(Defect::new(format!(
                "\"{}\" cannot be {of}'s name",
                name.as_bytes().escape_ascii()
            ))),
            None => Ok(found),
        }
    }

    /// Returns the size that `PREFIX_BYTES_MAX` limits. A field's prefix has its name and one
    /// separator byte. An index's prefix has the field's name, the index's name and three separator
    /// bytes. Each prefix needs 4 more bytes for its length.
    fn prefix_bytes(&self) -> usize {
        let of_field = |field: &Field| -> usize {
            let indexes =
                field.indexes.iter().flat_map(|index| [field.name.len(), index.name.len(), 7]);
            indexes.chain([field.name.len(), 5]).sum()
        };
        self.state.iter().map(of_field).sum()
    }

    fn indexes(&self) -> impl Iterator<Item = &Index> {
        self.state.iter().flat_map(|field| &field.indexes)
    }

    fn check_event_names(&self) -> Result<(), Defect> {
        let mut names = BTreeSet::new();
        for Event { name, .. } in &self.events {
            let is_word = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
            if !is_word || !(1..=MAX_NAME_BYTES).contains(&name.len()) {
                let text = format!(
                    "the name of an event has 1 to {MAX_NAME_BYTES} ASCII letters, digits and `_`"
                );
                return Err(Defect::new(text));
            }
            if !names.insert(name) {
                return Err(Defect::new(format!("two events have the name `{name}`")));
            }
        }
        Ok(())
    }

    fn types(&self) -> impl Iterator<Item = &Type> {
        let stored = self.state.iter().flat_map(|field| field.key.iter().chain([&field.of]));
        let stored = stored.chain(self.indexes().map(|index| &index.key));
        let arguments =
            self.methods.iter().flat_map(|method| &method.arguments).map(|argument| &argument.of);
        let answers = self.methods.iter().map(|method| &method.returns);
        stored.chain(arguments).chain(answers).chain(self.events.iter().map(|event| &event.of))
    }

    /// Returns the declared event with this name.
    #[must_use]
    pub fn event(&self, name: &str) -> Option<&Event> {
        self.events.iter().find(|event| event.name == name)
    }

    /// Returns the method that runs when an object is created.
    #[must_use]
    pub fn init(&self) -> Option<&Method> {
        self.method(INIT)
    }

    /// Returns the method with this id.
    #[must_use]
    pub fn method(&self, id: u32) -> Option<&Method> {
        self.methods.iter().find(|method| method.id == id)
    }
}

impl Method {
    /// Returns whether clients and other objects can call the method.
    #[must_use]
    pub fn is_callable(&self) -> bool {
        self.id != UPGRADE && matches!(self.kind, MethodKind::Getter | MethodKind::Mutator)
    }

    /// Returns whether the method is callable and belongs to the program instead of the SDK. Tools
    /// list only such methods.
    #[must_use]
    pub fn is_listed(&self) -> bool {
        self.is_callable() && self.id < INIT
    }
}

impl fmt::Display for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.key, self.kind) {
            (Some(_), _) if !self.key_fields.is_empty() => write!(f, "a table of {}", self.of),
            (Some(key), _) => write!(f, "a map from {key} to {}", self.of),
            (None, FieldKind::List) => write!(f, "a list of {}", self.of),
            (None, FieldKind::Presence) => write!(f, "a presence with {}", self.of),
            (None, _) => self.of.fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_events(events: &[(&str, &str)]) -> Result<Description, String> {
        let event = |(name, of): &(&str, &str)| {
            format!(r#"{{"name": "{name}", "text": "", "type": {of}}}"#)
        };
        let events = events.iter().map(event).collect::<Vec<_>>().join(",");
        Description::read(&format!(
            r#"{{"abi": 1, "name": "", "text": "", "state": [], "methods": [], "events": [{events}]}}"#
        ))
    }

    #[test]
    fn a_later_interface_is_named_whatever_its_fields_are() {
        for fields in [r#""name": "", "text": "", "state": [], "methods": []"#, r#""novel": 1"#] {
            assert!(
                Description::read(&format!(r#"{{"abi": 2, {fields}}}"#))
                    .unwrap_err()
                    .contains("interface 2")
            );
        }
    }

    #[test]
    fn events_have_distinct_plain_names_and_bounded_types() {
        let (byte, long) = (r#""u8""#, "a".repeat(65));
        assert!(
            with_events(&[("Rang_2", byte), (&long[1..], byte)]).unwrap().event("Rang_2").is_some()
        );
        for name in ["", "a b", "é", "\\\"", &long] {
            assert!(
                with_events(&[(name, byte)]).unwrap_err().contains("the name of an event"),
                "{name}"
            );
        }
        assert!(with_events(&[("a", byte), ("a", byte)]).unwrap_err().contains("two events"));
        let deep =
            format!("{}{byte}{}", r#"{"list":"#.repeat(NESTING_MAX), "}".repeat(NESTING_MAX));
        assert!(with_events(&[("a", &deep)]).unwrap_err().contains("inside each other"));
    }

    #[test]
    fn malformed_and_huge_types_are_refused() {
        let nest = |of, _| {
            format!(
                r#"{{"choice": "", "cases": [{{"name": "", "fields": [{{"name": "0", "type": {of}}}]}}]}}"#
            )
        };
        for (of, words) in [
            ("{}", "a type is one of"),
            (r#"{"len": 1}"#, "a type is one of"),
            (r#"{"list": "u8", "list": "u8"}"#, "a type is one of"),
            (r#"{"map": "u8", "key": "u8", "len": 1}"#, "a type is one of"),
            (r#"{"choice": "", "cases": [{"name": ""}]}"#, "missing field `fields`"),
            (r#"{"len": 257, "array": {"bytes": 256}}"#, "items in an array"),
            (r#"{"array": {"bytes": 65537}, "len": 0}"#, "items in an array"),
            (&(0..NESTING_MAX).fold(r#""u8""#.to_owned(), nest), "inside each other"),
        ] {
            assert!(with_events(&[("a", of)]).unwrap_err().contains(words), "{of}");
        }
    }

    #[test]
    fn clients_of_both_versions_read_the_events_of_both() {
        let record = |more: &str| {
            format!(r#"{{"record": "M", "fields": [{{"name": "a", "type": "u8"}}{more}]}}"#)
        };
        let old = with_events(&[("rang", &record(""))]).unwrap();
        for (name, of, fits) in [
            ("rang", record(r#", {"name": "b", "type": {"option": "u8"}}"#), true),
            ("rang", record(r#", {"name": "b", "type": "u8"}"#), false),
            ("rang", record("").replace("u8", "u16"), false),
            ("rang_again", r#""string""#.to_owned(), true),
        ] {
            assert_eq!(with_events(&[(name, &of)]).unwrap().against(&old).is_empty(), fits, "{of}");
        }
    }
}
