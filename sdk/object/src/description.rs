//! Builds a program's description: a JSON document that lists its state, methods and events with
//! their types. The node reads it, and typed clients are generated from it.
//!
//! The SDK's macros describe the program with constants of the types below, and `json` converts
//! those constants at compile time. The result is stored in the section `smt.object` of the
//! WebAssembly module. So the description adds no code to the module, and tools can read it without
//! running anything.

/// The type of a value.
#[derive(Debug)]
#[expect(missing_docs, reason = "the names explain them")]
pub enum Type {
    /// A built-in type, by name, such as `u32`, `string` or `address`.
    Plain(&'static str),
    Option(&'static Type),
    List(&'static Type),
    /// A byte array of this fixed length.
    Bytes(usize),
    Array(&'static Type, usize),
    Set(&'static Type),
    Map(&'static Type, &'static Type),
    Tuple(&'static [&'static Type]),
    /// A struct.
    Record {
        name: &'static str,
        parameters: &'static [&'static Type],
        fields: &'static [Named],
    },
    /// An enum.
    Choice {
        name: &'static str,
        parameters: &'static [&'static Type],
        cases: &'static [Case],
        /// Whether the variants are declared in the order of their discriminants. Only then can the
        /// enum be part of a table's key.
        ascends: bool,
    },
}

/// A variant of an enum.
#[derive(Debug)]
#[expect(missing_docs, reason = "the names explain them")]
pub struct Case {
    pub name: &'static str,
    pub fields: &'static [Named],
}

impl Type {
    /// Returns whether this is one of the integer types.
    pub const fn is_integer(&self) -> bool {
        matches!(
            self,
            Type::Plain(name) if matches!(name.as_bytes(), [b'u' | b'i', b'0'..=b'9', ..])
        )
    }

    pub(crate) const fn can_be_null(&self) -> bool {
        match self {
            Type::Option(_) => true,
            Type::Plain(name) => matches!(name.as_bytes(), b"unit"),
            _ => false,
        }
    }
}

/// A name with a type: an argument of a method, or a field of a struct or variant.
#[derive(Debug)]
#[expect(missing_docs, reason = "the names explain them")]
pub struct Named {
    pub name: &'static str,
    pub of: &'static Type,
}

/// How a field of the object is stored.
#[derive(Debug)]
#[expect(missing_docs, reason = "the types of `state` explain them")]
pub enum Kind {
    /// An ordinary value, which is read before every call.
    Plain(&'static Type),
    /// A value that is read only on demand.
    Value(&'static Type),
    List(&'static Type),
    /// A table or a map, with the type of its rows or values.
    Table(Keys, &'static Type),
    /// The users who are online, each with a value of this type.
    Presence(&'static Type),
    /// An event, which is not stored. The description lists it among the events instead of the
    /// state.
    Event(&'static Type),
}

/// The key and the indexes of a table.
#[derive(Debug)]
pub struct Keys {
    /// The type of the key.
    pub key: &'static Type,
    /// The fields of a row that form the key. The list is empty for a map.
    pub fields: &'static [&'static str],
    /// Whether the table assigns auto-incremented keys to its rows.
    pub is_auto: bool,
    /// The table's indexes.
    pub indexes: &'static [Index],
}

/// An index of a table.
#[derive(Debug)]
pub struct Index {
    /// The index's name.
    pub name: &'static str,
    /// The fields by which it orders the rows.
    pub fields: &'static [&'static str],
    /// The type of the index's key, which consists of the indexed fields.
    pub key: &'static Type,
    /// Whether two rows are forbidden to have the same values in the indexed fields.
    pub is_unique: bool,
    /// Whether the indexed fields include all fields of the row's key.
    pub includes_key: bool,
}

/// A field of the object.
#[derive(Debug)]
#[expect(missing_docs, reason = "the names explain them")]
pub struct Field {
    pub name: &'static str,
    /// The field's doc comment. The description includes it only for events.
    pub text: &'static str,
    pub kind: Kind,
}

impl Field {
    const fn is_event(&self) -> bool {
        matches!(self.kind, Kind::Event(_))
    }
}

/// Returns whether one of the fields is an event with this name. The macros use this to reject a
/// call of the untyped `emit` with the name of a declared event.
#[doc(hidden)]
pub const fn declares(fields: &[Field], name: &str) -> bool {
    const fn equal(left: &[u8], right: &[u8]) -> bool {
        match (left, right) {
            ([one, left @ ..], [other, right @ ..]) => *one == *other && equal(left, right),
            _ => left.is_empty() && right.is_empty(),
        }
    }
    let mut rest = fields;
    while let [field, others @ ..] = rest {
        if field.is_event() && equal(field.name.as_bytes(), name.as_bytes()) {
            return true;
        }
        rest = others;
    }
    false
}

/// A method that has an id, so that clients or the network can call it.
#[derive(Debug, Clone, Copy)]
#[expect(missing_docs, reason = "the names explain them")]
pub struct Method {
    pub id: u32,
    pub name: &'static str,
    /// The doc comment.
    pub text: &'static str,
    /// `getter`, `mutator`, `receiver`, `reply` or `init`.
    pub kind: &'static str,
    /// Whether a message that calls it may carry money.
    pub is_payable: bool,
    /// Whether the object never pays the gas for a call of it.
    pub caller_pays: bool,
    pub arguments: &'static [Named],
    pub returns: &'static Type,
}

/// The maximum size of a description, in bytes.
pub const DESCRIPTION_BYTES_MAX: usize = 32 * 1024;

/// A text buffer of fixed capacity for `const` code, which cannot use `String`.
#[derive(Debug)]
#[doc(hidden)]
pub struct Text {
    bytes: [u8; DESCRIPTION_BYTES_MAX],
    pub len: usize,
}

/// Copies the contents of `text` into an array of exactly its length, `LEN`.
#[doc(hidden)]
pub const fn exact<const LEN: usize>(text: &Text) -> [u8; LEN] {
    *text.bytes.first_chunk().expect("a text is no longer than its bytes")
}

/// Writes a JSON array. This is a macro because `const` code has neither `for` nor closures.
macro_rules! list {
    ($text:ident, $items:expr, $item:ident $(if $is_wanted:expr)? => $write:expr) => {
        $text.push(b'[');
        let (mut index, start) = (0, $text.len);
        while index < $items.len() {
            let $item = &$items[index];
            index += 1;
            $(if !$is_wanted {
                continue;
            })?
            if $text.len > start {
                $text.push(b',');
            }
            $write;
        }
        $text.push(b']');
    };
}

/// Returns the description of an object as JSON. `name` and `doc` are the name and the doc comment
/// of the object's struct.
pub(crate) const fn json(name: &str, doc: &str, fields: &[Field], methods: &[Method]) -> Text {
    let mut text = Text { bytes: [0; DESCRIPTION_BYTES_MAX], len: 0 };
    text.raw("{\"abi\":1,\"name\":");
    text.quoted(name);
    text.raw(",\"text\":");
    text.quoted(doc);
    text.raw(",\"state\":");
    list!(text, fields, field if !field.is_event() => text.field(field));
    text.raw(",\"methods\":");
    list!(text, methods, method => text.method(method));
    if has_events(fields) {
        text.raw(",\"events\":");
        list!(text, fields, field if field.is_event() => text.field(field));
    }
    text.raw("}");
    text
}

/// Aborts the compilation with a message that is the concatenation of `parts`.
pub(crate) const fn fail(mut parts: &[&str]) -> ! {
    let mut text = Text { bytes: [0; DESCRIPTION_BYTES_MAX], len: 0 };
    while let [part, rest @ ..] = parts {
        text.raw(part);
        parts = rest;
    }
    let Ok(message) = str::from_utf8(text.bytes.split_at(text.len).0) else { unreachable!() };
    panic!("{}", message)
}

const fn has_events(mut fields: &[Field]) -> bool {
    while let [field, others @ ..] = fields {
        if field.is_event() {
            return true;
        }
        fields = others;
    }
    false
}

impl Text {
    const fn push(&mut self, byte: u8) {
        assert!(
            self.len < DESCRIPTION_BYTES_MAX,
            "the program's description exceeds 32 KiB: shorten its doc comments"
        );
        self.bytes[self.len] = byte;
        self.len += 1;
    }

    const fn raw(&mut self, text: &str) {
        let mut index = 0;
        while index < text.len() {
            self.push(text.as_bytes()[index]);
            index += 1;
        }
    }

    /// Appends `text` as a JSON string. Control characters, such as line breaks, become spaces.
    const fn quoted(&mut self, text: &str) {
        self.push(b'"');
        let mut index = 0;
        while index < text.len() {
            match text.as_bytes()[index] {
                byte @ (b'"' | b'\\') => {
                    self.push(b'\\');
                    self.push(byte);
                }
                0..b' ' => self.push(b' '),
                byte => self.push(byte),
            }
            index += 1;
        }
        self.push(b'"');
    }

    const fn number(&mut self, number: u32) {
        if number >= 10 {
            self.number(number / 10);
        }
        self.push(b'0' + (number % 10) as u8);
    }

    /// Appends the JSON object for a field. A stored field has a `kind`, whereas an event has its
    /// doc comment as `text`.
    const fn field(&mut self, field: &Field) {
        self.raw("{\"name\":");
        self.quoted(field.name);
        let (label, value, of) = match &field.kind {
            Kind::Plain(of) => ("kind", "plain", of),
            Kind::Value(of) => ("kind", "value", of),
            Kind::Presence(of) => ("kind", "presence", of),
            Kind::List(of) => ("kind", "list", of),
            Kind::Table(keys, of) => {
                self.keys(keys);
                ("kind", "table", of)
            }
            Kind::Event(of) => {
                assert!(
                    field.name.is_ascii(),
                    "the name of an event has only ASCII letters, digits and `_`"
                );
                ("text", field.text, of)
            }
        };
        self.push(b',');
        self.quoted(label);
        self.push(b':');
        self.quoted(value);
        self.raw(",\"type\":");
        self.data_type(of);
        self.raw("}");
    }

    /// Appends the type of a table's key to the JSON object that is being written. Unless the table
    /// is a map, also appends the names of the key's fields and the indexes.
    const fn keys(&mut self, keys: &Keys) {
        self.raw(",\"key\":");
        self.data_type(keys.key);
        if !keys.fields.is_empty() {
            self.raw(",\"key_fields\":");
            list!(self, keys.fields, field => self.quoted(field));
            self.raw(if keys.is_auto { ",\"auto\":true" } else { "" });
            self.raw(",\"indexes\":");
            list!(self, keys.indexes, index => self.index(index));
        }
    }

    const fn index(&mut self, index: &Index) {
        self.raw("{\"name\":");
        self.quoted(index.name);
        self.raw(",\"fields\":");
        list!(self, index.fields, field => self.quoted(field));
        self.raw(",\"key\":");
        self.data_type(index.key);
        self.raw(if index.is_unique { ",\"unique\":true}" } else { ",\"unique\":false}" });
    }

    const fn method(&mut self, method: &Method) {
        self.raw("{\"id\":");
        self.number(method.id);
        self.raw(",\"name\":");
        self.quoted(method.name);
        self.raw(",\"kind\":");
        self.quoted(method.kind);
        self.raw(if method.is_payable { ",\"payable\":true" } else { "" });
        self.raw(if method.caller_pays { ",\"caller_pays\":true" } else { "" });
        self.raw(",\"text\":");
        self.quoted(method.text);
        self.raw(",\"arguments\":");
        list!(self, method.arguments, argument => self.named(argument));
        self.raw(",\"returns\":");
        self.data_type(method.returns);
        self.raw("}");
    }

    const fn named(&mut self, named: &Named) {
        self.raw("{\"name\":");
        self.quoted(named.name);
        self.raw(",\"type\":");
        self.data_type(named.of);
        self.raw("}");
    }

    /// Appends the JSON for a type. A built-in type is a string such as `"u32"`, and any other type
    /// is an object such as `{"list":"u32"}`.
    const fn data_type(&mut self, of: &Type) {
        match of {
            Type::Plain(name) => return self.quoted(name),
            Type::Option(of) => {
                self.raw("{\"option\":");
                self.data_type(of);
            }
            Type::List(of) => {
                self.raw("{\"list\":");
                self.data_type(of);
            }
            Type::Bytes(len) => {
                self.raw("{\"bytes\":");
                self.number(*len as u32);
            }
            Type::Array(of, len) => {
                self.raw("{\"array\":");
                self.data_type(of);
                self.raw(",\"len\":");
                self.number(*len as u32);
            }
            Type::Set(of) => {
                self.raw("{\"set\":");
                self.data_type(of);
            }
            Type::Map(key, of) => {
                self.raw("{\"map\":");
                self.data_type(of);
                self.raw(",\"key\":");
                self.data_type(key);
            }
            Type::Tuple(parts) => {
                self.raw("{\"tuple\":");
                list!(self, parts, part => self.data_type(part));
            }
            Type::Record { fields, .. } => {
                self.raw("{\"record\":\"");
                self.type_name(of);
                self.raw("\",\"fields\":");
                list!(self, fields, field => self.named(field));
            }
            Type::Choice { cases, .. } => {
                self.raw("{\"choice\":\"");
                self.type_name(of);
                self.raw("\",\"cases\":");
                list!(self, cases, case => self.case(case));
            }
        }
        self.raw("}");
    }

    /// Appends an enum's variant: only its name if it has no fields, and otherwise a JSON object.
    const fn case(&mut self, case: &Case) {
        if case.fields.is_empty() {
            return self.quoted(case.name);
        }
        self.raw("{\"name\":");
        self.quoted(case.name);
        self.raw(",\"fields\":");
        list!(self, case.fields, field => self.named(field));
        self.raw("}");
    }

    /// Writes the name of a type with its type parameters, such as `Page<Message>`.
    const fn type_name(&mut self, of: &Type) {
        let (name, parameters): (_, &[&Type]) = match *of {
            Type::Plain(name) => (name, &[]),
            Type::Bytes(_) => ("ByteArray", &[]),
            Type::Option(of) => ("Option", &[of]),
            Type::List(of) => ("List", &[of]),
            Type::Array(of, _) => ("Array", &[of]),
            Type::Set(of) => ("Set", &[of]),
            Type::Map(key, of) => ("Map", &[key, of]),
            Type::Tuple(parts) => ("Tuple", parts),
            Type::Record { name, parameters, .. } | Type::Choice { name, parameters, .. } => {
                (name, parameters)
            }
        };
        self.raw(name);
        let mut index = 0;
        while index < parameters.len() {
            self.raw(if index == 0 { "<" } else { ", " });
            self.type_name(parameters[index]);
            index += 1;
        }
        if index > 0 {
            self.raw(">");
        }
    }
}
