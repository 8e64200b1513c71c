//! What an object offers: the JSON text that its module carries.

use super::defect::Defect;
use super::structure::at_most;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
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

/// Most items of an array of fixed length, times those of the arrays in it. A client in Rust has them all on its stack.
const ARRAY_ITEMS_MAX: usize = 64 << 10;

/// Longest name of a field of the state or of an event, in bytes.
const MAX_NAME_BYTES: usize = 64;

/// An object pays in advance for its record, in which an upgrade lists the fields and indexes that it works on.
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

/// How a field is kept. A plain field and a value have one entry, a list and a table have one for each item.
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
    #[serde(alias = "map")]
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
    U128,
    I8,
    I16,
    I32,
    I64,
    I128,
    F32,
    F64,
    Char,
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
    /// A string of bytes of a fixed length.
    Bytes {
        /// Its length.
        bytes: usize,
    },
    /// An array of a fixed length.
    Array {
        /// Type of its items.
        array: Box<Type>,
        /// Its length.
        len: usize,
    },
    /// An array of distinct items.
    Set {
        /// Type of its items.
        set: Box<Type>,
    },
    /// An array of pairs with distinct keys.
    Map {
        /// Type of its keys.
        key: Box<Type>,
        /// Type of its values.
        map: Box<Type>,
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
    /// An enum: the number of a variant, or an array of that number and its fields.
    Choice {
        /// Its name.
        choice: String,
        /// Its variants.
        cases: Vec<Case>,
    },
}

/// A variant of an enum. One without fields is described by its name alone.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
pub struct Case {
    /// Its name.
    pub name: String,
    /// Its fields. Unnamed ones are called `0`, `1` and so on.
    pub fields: Vec<Named>,
}

impl Case {
    /// Whether it has no fields.
    #[must_use]
    pub fn is_unit(&self) -> bool {
        self.fields.is_empty()
    }

    /// Whether its fields are unnamed.
    #[must_use]
    pub fn is_tuple(&self) -> bool {
        self.fields.iter().enumerate().all(|(place, field)| field.name == place.to_string())
    }
}

impl<'de> Deserialize<'de> for Case {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Case, D::Error> {
        deserializer.deserialize_any(CaseVisitor)
    }
}

struct CaseVisitor;

impl<'de> Visitor<'de> for CaseVisitor {
    type Value = Case;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a variant")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Case, E> {
        Ok(Case { name: name.to_owned(), fields: Vec::new() })
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Case, A::Error> {
        // This is the derived function.
        Case::deserialize(MapAccessDeserializer::new(map))
    }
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
        let mut members = [Member::next(&mut map)?, None];
        if let [Some(_), second] = &mut members {
            *second = Member::next(&mut map)?;
        }
        let is_too_long = matches!(members, [_, Some(_)]) && Member::next(&mut map)?.is_some();
        if let [Some(Member::Len(_) | Member::Key(_) | Member::Fields(_) | Member::Cases(_)), _] = members {
            members.reverse();
        }
        Ok(match members {
            _ if is_too_long => return Err(Error::custom(KINDS_OF_TYPES)),
            [Some(Member::Whole(of)), None] => of,
            [Some(Member::Array(array)), Some(Member::Len(len))] => Type::Array { array, len },
            [Some(Member::Map(map)), Some(Member::Key(key))] => Type::Map { key, map },
            [Some(Member::Record(record)), Some(Member::Fields(fields))] => {
                Type::Record { record, fields: fields.into() }
            }
            [Some(Member::Choice(choice)), Some(Member::Cases(cases))] => Type::Choice { choice, cases: cases.into() },
            _ => return Err(Error::custom(KINDS_OF_TYPES)),
        })
    }
}

const KINDS_OF_TYPES: &str = "a type is one of option, list, set, tuple, bytes, array with len, map with key, record with fields, and choice with cases";

/// A member of the JSON object of a type. Boxed slices keep no spare room.
enum Member {
    Whole(Type),
    Array(Box<Type>),
    Len(usize),
    Map(Box<Type>),
    Key(Box<Type>),
    Record(String),
    Fields(Box<[Named]>),
    Choice(String),
    Cases(Box<[Case]>),
}

impl Member {
    fn next<'de, A: MapAccess<'de>>(map: &mut A) -> Result<Option<Member>, A::Error> {
        let Some(key) = map.next_key()? else { return Ok(None) };
        Ok(Some(match key {
            "option" => Member::Whole(Type::Option { option: map.next_value()? }),
            "list" => Member::Whole(Type::List { list: map.next_value()? }),
            "set" => Member::Whole(Type::Set { set: map.next_value()? }),
            "tuple" => Member::Whole(Type::Tuple { tuple: map.next_value::<Box<[Type]>>()?.into() }),
            "bytes" => Member::Whole(Type::Bytes { bytes: map.next_value()? }),
            "array" => Member::Array(map.next_value()?),
            "len" => Member::Len(map.next_value()?),
            "map" => Member::Map(map.next_value()?),
            "key" => Member::Key(map.next_value()?),
            "record" => Member::Record(map.next_value()?),
            "fields" => Member::Fields(map.next_value()?),
            "choice" => Member::Choice(map.next_value()?),
            "cases" => Member::Cases(map.next_value()?),
            _ => return Err(Error::custom(format!("a type has no `{key}`"))),
        }))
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
        at_most(found.indexes().count(), INDEXES_MAX, "indexes", "Split the program")?;
        at_most(found.prefix_bytes(), PREFIX_BYTES_MAX, "bytes for the names of fields and indexes", "Shorten them")?;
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
        if found.methods.iter().any(|method| (method.kind == MethodKind::Init) != (method.id == INIT)) {
            return Err(Defect::new(format!("the kind `init` and the id {INIT} belong together")));
        }
        let is_good = |name: &str| (1..=MAX_NAME_BYTES).contains(&name.len()) && name.bytes().all(|byte| byte >= b' ');
        let fields = found.state.iter().map(|field| (&field.name, "a field"));
        let bad = fields.chain(found.indexes().map(|index| (&index.name, "an index"))).find(|(name, _)| !is_good(name));
        match bad {
            Some((name, of)) => {
                Err(Defect::new(format!("\"{}\" cannot be {of}'s name", name.as_bytes().escape_ascii())))
            }
            None => Ok(found),
        }
    }

    /// The most that an upgrade stores to list all fields and indexes: their names, separators, and 4 bytes for each length.
    fn prefix_bytes(&self) -> usize {
        let of_field = |field: &Field| -> usize {
            let indexes = field.indexes.iter().flat_map(|index| [field.name.len(), index.name.len(), 7]);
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
        let stored = stored.chain(self.indexes().map(|index| &index.key));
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
        self.most_of_parts(Type::depth).saturating_add(1)
    }

    /// The greatest product of the lengths of arrays that lie inside each other.
    fn array_items(&self) -> usize {
        let own = if let Type::Bytes { bytes: len } | Type::Array { len, .. } = self { *len } else { 1 };
        self.most_of_parts(Type::array_items).max(1).saturating_mul(own.max(1))
    }

    /// The greatest measure of the types that lie directly in this one; 0 if there are none.
    fn most_of_parts(&self, measure: fn(&Type) -> usize) -> usize {
        let of_fields = |fields: &[Named]| fields.iter().map(|field| measure(&field.of)).max().unwrap_or(0);
        match self {
            Type::Plain(_) | Type::Bytes { .. } => 0,
            Type::Option { option: of }
            | Type::List { list: of }
            | Type::Array { array: of, .. }
            | Type::Set { set: of } => measure(of),
            Type::Map { key, map } => measure(key).max(measure(map)),
            Type::Tuple { tuple } => tuple.iter().map(measure).max().unwrap_or(0),
            Type::Record { fields, .. } => of_fields(fields),
            Type::Choice { cases, .. } => cases.iter().map(|case| of_fields(&case.fields)).max().unwrap_or(0),
        }
    }
}

impl Plain {
    /// The least and the greatest value of a type of integers.
    #[must_use]
    pub fn integers(self) -> Option<(i128, u128)> {
        macro_rules! range {
            ($of:ty) => {
                i128::try_from(<$of>::MIN).ok().zip(u128::try_from(<$of>::MAX).ok())
            };
        }
        match self {
            Plain::U8 => range!(u8),
            Plain::U16 => range!(u16),
            Plain::U32 => range!(u32),
            Plain::U64 => range!(u64),
            Plain::U128 => range!(u128),
            Plain::I8 => range!(i8),
            Plain::I16 => range!(i16),
            Plain::I32 => range!(i32),
            Plain::I64 => range!(i64),
            Plain::I128 => range!(i128),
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
            Type::Bytes { bytes } => write!(f, "string of {bytes} bytes"),
            Type::Array { array, len } => write!(f, "list of {len} {array}"),
            Type::Set { set } => write!(f, "set of {set}"),
            Type::Map { key, map } => write!(f, "map from {key} to {map}"),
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
    fn malformed_and_huge_types_are_refused() {
        let nest = |of, _| {
            format!(r#"{{"choice": "", "cases": [{{"name": "", "fields": [{{"name": "0", "type": {of}}}]}}]}}"#)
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
