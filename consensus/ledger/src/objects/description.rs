//! What an object offers: the JSON text that its module carries.

use super::defect::Defect;
use super::structure::at_most;
use serde::de::{Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use std::collections::BTreeSet;
use std::fmt;
use std::ops::RangeInclusive;

/// The only interface between node and module so far.
const ABI: u32 = 1;

/// Longest description, in bytes.
const MAX_BYTES: usize = 32 << 10;

const FIELDS_MAX: usize = 64;
const METHODS_MAX: usize = 256;
const EVENTS_MAX: usize = 64;

/// Most types inside each other.
const NESTING_MAX: usize = 16;

/// Longest name of a field of the state or of an event, in bytes.
const MAX_NAME_BYTES: usize = 64;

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

/// A declared event.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Event {
    /// The name that it is emitted with: 1 to 64 ASCII letters, digits and `_`.
    pub name: String,
    /// For people.
    pub text: String,
    /// Type of its values. Only the program vouches for it: the network does not check what is emitted.
    #[serde(rename = "type")]
    pub of: Type,
}

/// How a field is kept. A plain field and a value have one entry, a list and a map have one for each item.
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
    /// Values by key.
    Map,
}

/// A field of the state.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Field {
    /// Its name, which its keys begin with.
    pub name: String,
    /// How it is kept.
    pub kind: FieldKind,
    /// Type of a map's keys.
    pub key: Option<Type>,
    /// Type of its values.
    #[serde(rename = "type")]
    pub of: Type,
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
}

/// An argument, or a field of a record.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Named {
    /// Its name.
    pub name: String,
    /// Its type.
    #[serde(rename = "type")]
    pub of: Type,
}

/// A type without parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
#[expect(missing_docs, reason = "each is the Rust type of that name")]
pub enum Plain {
    Unit,
    Bool,
    U8,
    U16,
    U32,
    U64,
    I8,
    I16,
    I32,
    I64,
    F64,
    String,
    Bytes,
    Address,
}

/// A type of data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Type {
    /// A type without parts.
    Plain(Plain),
    /// A value, or null.
    Option {
        /// Type of the value.
        option: Box<Type>,
    },
    /// An array.
    List {
        /// Type of its items.
        list: Box<Type>,
    },
    /// An array with a type for each place.
    Tuple {
        /// The types.
        tuple: Vec<Type>,
    },
    /// An array of named fields.
    Record {
        /// Its name.
        record: String,
        /// Its fields.
        fields: Vec<Named>,
    },
    /// One of several words, as its number.
    Choice {
        /// Its name.
        choice: String,
        /// The words.
        cases: Vec<String>,
    },
}

/// By hand, because serde's untagged enums copy and read a nested type once more at each level.
impl<'de> Deserialize<'de> for Type {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Type, D::Error> {
        deserializer.deserialize_any(TypeVisitor)
    }
}

struct TypeVisitor;

impl<'de> Visitor<'de> for TypeVisitor {
    type Value = Type;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a type")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Type, E> {
        Plain::deserialize(name.into_deserializer()).map(Type::Plain)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Type, A::Error> {
        let (mut option, mut list, mut tuple) = (None, None, None::<Box<[Type]>>);
        let (mut record, mut fields, mut choice, mut cases) = (None, None::<Box<[Named]>>, None, None);
        while let Some(key) = map.next_key()? {
            let is_repeated = match key {
                "option" => option.replace(map.next_value()?).is_some(),
                "list" => list.replace(map.next_value()?).is_some(),
                "tuple" => tuple.replace(map.next_value()?).is_some(),
                "record" => record.replace(map.next_value()?).is_some(),
                "fields" => fields.replace(map.next_value()?).is_some(),
                "choice" => choice.replace(map.next_value()?).is_some(),
                "cases" => cases.replace(map.next_value()?).is_some(),
                _ => return Err(Error::custom(format!("a type has no `{key}`"))),
            };
            if is_repeated {
                return Err(Error::custom(format!("a type has `{key}` twice")));
            }
        }
        match (option, list, tuple, (record, fields), (choice, cases)) {
            (Some(option), None, None, (None, None), (None, None)) => Ok(Type::Option { option }),
            (None, Some(list), None, (None, None), (None, None)) => Ok(Type::List { list }),
            (None, None, Some(tuple), (None, None), (None, None)) => Ok(Type::Tuple { tuple: tuple.into() }),
            (None, None, None, (Some(record), Some(fields)), (None, None)) => {
                Ok(Type::Record { record, fields: fields.into() })
            }
            (None, None, None, (None, None), (Some(choice), Some(cases))) => Ok(Type::Choice { choice, cases }),
            _ => Err(Error::custom("a type is one of option, list, tuple, record with fields, and choice with cases")),
        }
    }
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
        at_most(text.len(), MAX_BYTES, "bytes of description", "Shorten the doc comments of its methods")?;
        let found: Description =
            serde_json::from_str(text).map_err(|error| Defect::found("the description cannot be read", error))?;
        if found.abi != ABI {
            return Err(Defect::new(format!("the module is made for interface {}; this network has {ABI}", found.abi)));
        }
        at_most(found.state.len(), FIELDS_MAX, "fields", "Group some of them in a struct")?;
        at_most(found.methods.len(), METHODS_MAX, "methods", "Split the program")?;
        at_most(found.events.len(), EVENTS_MAX, "events", "Let one event carry an enum")?;
        found.check_event_names()?;
        let depth = found.types().map(Type::depth).max().unwrap_or(0);
        at_most(depth, NESTING_MAX, "types inside each other", "Flatten the type")?;
        let ids: BTreeSet<u32> = found.methods.iter().map(|method| method.id).collect();
        if ids.len() < found.methods.len() {
            return Err(Defect::new("two methods have the same id"));
        }
        if found.methods.iter().any(|method| (method.kind == MethodKind::Init) != (method.id == INIT)) {
            return Err(Defect::new(format!("the kind `init` and the id {INIT} belong together")));
        }
        let is_good = |name: &str| (1..=MAX_NAME_BYTES).contains(&name.len()) && name.bytes().all(|byte| byte >= b' ');
        match found.state.iter().find(|field| !is_good(&field.name)) {
            Some(field) => {
                Err(Defect::new(format!("\"{}\" cannot be a field's name", field.name.as_bytes().escape_ascii())))
            }
            None => Ok(found),
        }
    }

    fn check_event_names(&self) -> Result<(), Defect> {
        let mut names = BTreeSet::new();
        for Event { name, .. } in &self.events {
            let is_word = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
            if !is_word || !(1..=MAX_NAME_BYTES).contains(&name.len()) {
                let text = format!("the name of an event has 1 to {MAX_NAME_BYTES} ASCII letters, digits and `_`");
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
        let arguments = self.methods.iter().flat_map(|method| &method.arguments).map(|argument| &argument.of);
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

impl Type {
    /// How many types lie inside each other, this one included.
    fn depth(&self) -> usize {
        let inner = match self {
            Type::Plain(_) | Type::Choice { .. } => None,
            Type::Option { option: inner } | Type::List { list: inner } => Some(inner.depth()),
            Type::Tuple { tuple } => tuple.iter().map(Type::depth).max(),
            Type::Record { fields, .. } => fields.iter().map(|field| field.of.depth()).max(),
        };
        inner.unwrap_or(0).saturating_add(1)
    }
}

impl Plain {
    /// The integers of the type, if it is one of integers.
    #[must_use]
    pub fn integers(self) -> Option<RangeInclusive<i128>> {
        macro_rules! range {
            ($of:ty) => {
                Some(<$of>::MIN.into()..=<$of>::MAX.into())
            };
        }
        match self {
            Plain::U8 => range!(u8),
            Plain::U16 => range!(u16),
            Plain::U32 => range!(u32),
            Plain::U64 => range!(u64),
            Plain::I8 => range!(i8),
            Plain::I16 => range!(i16),
            Plain::I32 => range!(i32),
            Plain::I64 => range!(i64),
            _ => None,
        }
    }
}

impl fmt::Display for Plain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&format!("{self:?}").to_lowercase())
    }
}

/// As people write it: `list of Message`.
impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Type::Plain(plain) => plain.fmt(f),
            Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => f.write_str(name),
            Type::Option { option } => write!(f, "{option} or null"),
            Type::List { list } => write!(f, "list of {list}"),
            Type::Tuple { tuple } => {
                let parts: Vec<String> = tuple.iter().map(Type::to_string).collect();
                write!(f, "({})", parts.join(", "))
            }
        }
    }
}

impl fmt::Display for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.key, self.kind) {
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
        let event = |(name, of): &(&str, &str)| format!(r#"{{"name": "{name}", "text": "", "type": {of}}}"#);
        let events = events.iter().map(event).collect::<Vec<_>>().join(",");
        Description::read(&format!(
            r#"{{"abi": 1, "name": "", "text": "", "state": [], "methods": [], "events": [{events}]}}"#
        ))
    }

    #[test]
    fn events_have_distinct_plain_names_and_bounded_types() {
        let (byte, long) = (r#""u8""#, "a".repeat(65));
        assert!(with_events(&[("Rang_2", byte), (&long[1..], byte)]).unwrap().event("Rang_2").is_some());
        for name in ["", "a b", "é", "\\\"", &long] {
            assert!(with_events(&[(name, byte)]).unwrap_err().contains("the name of an event"), "{name}");
        }
        assert!(with_events(&[("a", byte), ("a", byte)]).unwrap_err().contains("two events"));
        let deep = format!("{}{byte}{}", r#"{"list":"#.repeat(NESTING_MAX), "}".repeat(NESTING_MAX));
        assert!(with_events(&[("a", &deep)]).unwrap_err().contains("inside each other"));
    }

    #[test]
    fn clients_of_both_versions_read_the_events_of_both() {
        let record = |more: &str| format!(r#"{{"record": "M", "fields": [{{"name": "a", "type": "u8"}}{more}]}}"#);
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
