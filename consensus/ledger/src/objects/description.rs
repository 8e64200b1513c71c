//! What an object offers: the JSON text that its module carries.

use super::data_type::{Named, Type};
use super::defect::Defect;
use super::structure::at_most;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::fmt;

/// The only interface between node and module so far.
const ABI: u32 = 1;

/// Longest description, in bytes.
const MAX_BYTES: usize = 32 << 10;

const FIELDS_MAX: usize = 64;
const INDEXES_MAX: usize = 64;
const METHODS_MAX: usize = 256;
const EVENTS_MAX: usize = 64;

/// Most types inside each other.
const NESTING_MAX: usize = 16;

/// Most items of an array of fixed length, times those of the arrays in it. A client in Rust has
/// them all on its stack.
const ARRAY_ITEMS_MAX: usize = 64 << 10;

/// Longest name of a field of the state or of an event, in bytes.
const MAX_NAME_BYTES: usize = 64;

/// An object pays in advance for its record, in which an upgrade lists the fields and indexes that
/// it works on.
const PREFIX_BYTES_MAX: usize = FIELDS_MAX * (MAX_NAME_BYTES + 5);

/// The method that converts the state for a new version. Clients cannot call it.
pub const UPGRADE: u32 = 0;

/// The method that runs when an object is created. The ids from here on belong to the SDK.
pub const INIT: u32 = 0xFFFF_FF00;

/// An object's name, state, methods and events.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Description {
    /// Version of the interface between node and module.
    pub abi: u32,
    /// Name of the type.
    pub name: String,
    /// For people.
    pub text: String,
    /// Fields of the state.
    pub state: Vec<Field>,
    /// What can be called.
    pub methods: Vec<Method>,
    /// The events whose types clients know. A program can emit others too.
    #[serde(default)]
    pub events: Vec<Event>,
}

/// What the descriptions of all interfaces have in common.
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
    /// For people.
    pub text: String,
    /// Type of its values. Only the program vouches for it: the network does not check what is
    /// emitted.
    #[serde(rename = "type")]
    pub of: Type,
}

/// How a field is kept. A plain field and a value have one entry, a list and a table have one for
/// each item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FieldKind {
    /// Read before each call and written after it.
    Plain,
    /// Read when it is asked for.
    Value,
    /// A value for each user who is online.
    Presence,
    /// Values by number.
    List,
    /// Rows in the order of their keys. A map is a table without indexes.
    Table,
}

/// A field of the state.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Field {
    /// Its name, which its keys begin with.
    pub name: String,
    /// How it is kept.
    pub kind: FieldKind,
    /// Type of a table's keys.
    pub key: Option<Type>,
    /// Type of its values.
    #[serde(rename = "type")]
    pub of: Type,
    /// The fields of a table's rows that form their key. None in a map.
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
    /// Its name.
    pub name: String,
    /// The fields by which it orders the rows.
    pub fields: Vec<String>,
    /// Their type.
    pub key: Type,
    /// Whether no two rows may agree in them.
    pub unique: bool,
}

/// Whether a method may change the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MethodKind {
    /// It only reads.
    Getter,
    /// It needs an operation.
    Mutator,
    /// The ledger calls it for each payment to the object. Nobody else can.
    Receiver,
    /// The ledger calls it with the reply to a message of the object. Nobody else can.
    Reply,
    /// The ledger calls it once, when it creates the object. Nobody else can.
    Init,
}

/// A method.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Method {
    /// What operations call it by. Names may change, ids may not.
    pub id: u32,
    /// Its name.
    pub name: String,
    /// Whether it may change the state.
    pub kind: MethodKind,
    /// For people.
    pub text: String,
    /// Its arguments.
    pub arguments: Vec<Named>,
    /// Type of its answer.
    pub returns: Type,
    /// Whether a message that calls it may carry money.
    #[serde(default)]
    pub payable: bool,
}

impl Description {
    /// Reads the text that a module carries.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn read(text: &str) -> Result<Description, String> {
        Description::parse(text).map_err(|defect| defect.to_string())
    }

    pub(super) fn parse(text: &str) -> Result<Description, Defect> {
        at_most(
            text.len(),
            MAX_BYTES,
            "bytes of description",
            "Shorten the doc comments of its methods",
        )?;
        let parsed = serde_json::from_str::<Description>(text);
        // A later interface may have other fields.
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
            method.payable && (method.kind != MethodKind::Mutator || method.id == UPGRADE)
        }) {
            return Err(Defect::new("only a mutator that clients call can be payable"));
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

    /// The most that an upgrade stores to list all fields and indexes: their names, separators, and
    /// 4 bytes for each length.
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

    /// The types of all fields, arguments, answers and events.
    fn types(&self) -> impl Iterator<Item = &Type> {
        let stored = self.state.iter().flat_map(|field| field.key.iter().chain([&field.of]));
        let stored = stored.chain(self.indexes().map(|index| &index.key));
        let arguments =
            self.methods.iter().flat_map(|method| &method.arguments).map(|argument| &argument.of);
        let answers = self.methods.iter().map(|method| &method.returns);
        stored.chain(arguments).chain(answers).chain(self.events.iter().map(|event| &event.of))
    }

    /// A declared event by its name.
    #[must_use]
    pub fn event(&self, name: &str) -> Option<&Event> {
        self.events.iter().find(|event| event.name == name)
    }

    /// The method that runs when an object is created.
    #[must_use]
    pub fn init(&self) -> Option<&Method> {
        self.method(INIT)
    }

    /// A method by its id.
    #[must_use]
    pub fn method(&self, id: u32) -> Option<&Method> {
        self.methods.iter().find(|method| method.id == id)
    }
}

impl Method {
    /// Whether clients and other objects can call it.
    #[must_use]
    pub fn is_callable(&self) -> bool {
        self.id != UPGRADE && matches!(self.kind, MethodKind::Getter | MethodKind::Mutator)
    }

    /// Whether it is also the program's own, and not the SDK's. Tools offer only these.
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
