//! Sanitises a program's [`Description`] before a generator turns it into a TypeScript, Python or
//! Rust client.
//!
//! Anybody can publish a program, so its names and its documentation (`text`) are untrusted, and
//! must not be able to inject code. Every name becomes a valid identifier that is unique in its
//! scope, and every text becomes a single line.

use crate::library::Library;
use smt_ledger::objects::{
    self, Asset, Case, Description, FieldKind, Method, MethodKind, Named, Plain, Type,
};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use unicode_normalization::UnicodeNormalization as _;
use unicode_xid::UnicodeXID as _;

/// The naming and typing rules of a target language. Each string lists, separated by spaces, the
/// words that the language or the generated code reserves.
pub(super) struct Rules {
    /// Converts the name of a method, a parameter or a field to the language's convention.
    pub(super) spell: fn(&str) -> String,
    /// The words that no type may have as its name.
    pub(super) types: &'static str,
    /// The words that no enum variant may have as its name.
    pub(super) cases: &'static str,
    /// The words that no method, parameter or field may have as its name.
    pub(super) members: &'static str,
    /// Further words that are reserved for methods only.
    pub(super) methods: &'static str,
    /// Further words that are reserved for parameters only.
    pub(super) parameters: &'static str,
    /// The tuple lengths that the language supports. A tuple of any other length becomes a record.
    pub(super) tuples: RangeInclusive<usize>,
    /// Whether the language accepts values of any type as set elements and map keys. If not, a set
    /// or a map whose keys fail [`is_key`] becomes a list.
    pub(super) takes_any_key: bool,
}

/// A sanitised description. A generator still has to escape anything in a text that would end a
/// comment.
pub(super) struct Program {
    pub(super) name: String,
    pub(super) text: String,
    /// The records and choices, ordered so that each comes after the types that it uses.
    pub(super) types: Vec<Type>,
    /// The methods that clients can call.
    pub(super) methods: Vec<Method>,
    /// The id of an asset's `transfer_and_call`. Its calls wait for the messages that they cause by
    /// default, because only those tell whether the asset has changed hands.
    pub(super) waiting: Option<u32>,
    pub(super) events: Vec<Event>,
    /// The name of the client's function that creates an object, and the arguments of the program's
    /// `init` method, which sets a new object's state.
    pub(super) create: (String, Vec<Named>),
    /// The client's member for the object's `Presence` field, if there is one, and the type of that
    /// field's values.
    pub(super) presence: Option<Named>,
    pub(super) library: Library,
}

/// An event that the program declares, and to which clients can subscribe.
pub(super) struct Event {
    /// The event's name as the program emits it. It has only ASCII letters, digits and `_`, so it
    /// is safe inside a string literal.
    pub(super) name: String,
    /// The name of the client's method that subscribes to the event, such as `on_posted` or
    /// `onPosted`.
    pub(super) method: String,
    pub(super) text: String,
    /// The type of the event's value.
    pub(super) of: Type,
}

/// Sanitises the description `of` according to a language's `rules`.
///
/// Methods, event subscriptions, the presence member and the function that creates an object all
/// become members of one class, so they share one scope. The program's methods get their names
/// first.
pub(super) fn program(of: &Description, rules: &Rules, library: Library) -> Program {
    let mut types = Types { rules, names: Names::new(rules.types), declared: Vec::new() };
    let name = types.names.reserve(pascal(&of.name));
    let mut names = Names::new(&format!("{} {}", rules.members, rules.methods));
    // The generators add this parameter to a payable method.
    let paying = format!("{} pay", rules.parameters);
    let method = |method: &Method| Method {
        name: names.reserve((rules.spell)(&method.name)),
        text: line(&method.text),
        returns: types.clean(&method.returns),
        arguments: types
            .members(&method.arguments, if method.payable { &paying } else { rules.parameters }),
        payable: method.payable && method.kind == MethodKind::Mutator,
        ..*method
    };
    let methods = of.methods.iter().filter(|method| method.is_listed()).map(method).collect();
    let event = |event: &objects::Event| Event {
        name: event
            .name
            .chars()
            .filter(|letter| letter.is_ascii_alphanumeric() || *letter == '_')
            .collect(),
        method: names.reserve((rules.spell)(&format!("on_{}", event.name))),
        text: line(&event.text),
        of: types.clean(&event.of),
    };
    let events = of.events.iter().map(event).collect();
    let presence =
        of.state.iter().find(|field| field.kind == FieldKind::Presence).map(|field| Named {
            name: names.reserve_either(
                [field.name.clone(), format!("{}_presence", field.name)]
                    .map(|name| (rules.spell)(&name)),
            ),
            of: types.clean(&field.of),
        });
    // The generators add these parameters to the function that creates an object.
    let taken = format!("{} cls connection near program signer", rules.parameters);
    let init = of.init().map(|init| types.members(&init.arguments, &taken)).unwrap_or_default();
    let create = (names.reserve_either(["create", "create_object"].map(rules.spell)), init);
    let types = types.declared.into_iter().map(|(_, clean)| clean).collect();
    let waiting = Asset::of(of).map(|_| Asset::TRANSFER_AND_CALL);
    Program {
        name,
        text: line(&of.text),
        types,
        methods,
        waiting,
        events,
        create,
        presence,
        library,
    }
}

struct Types<'a> {
    rules: &'a Rules,
    names: Names,
    /// Each declared type, in its original and its sanitised form. Lookups compare the whole
    /// original type, because two modules of a program can have types of the same name.
    declared: Vec<(Type, Type)>,
}

impl Types<'_> {
    /// Returns the sanitised form of a type, in which any set, map or tuple that the language
    /// cannot express is replaced as `Rules` describes. Adds each new record or choice to
    /// `declared`, after the types that it uses.
    fn clean(&mut self, of: &Type) -> Type {
        if let Some((_, clean)) = self.declared.iter().find(|(known, _)| known == of) {
            return clean.clone();
        }
        let clean = match of {
            Type::Plain(_) | Type::Bytes { .. } => of.clone(),
            Type::Array { array, len } => {
                Type::Array { array: self.clean(array).into(), len: *len }
            }
            Type::Set { set } => match self.clean(set) {
                item if self.rules.takes_any_key || is_key(&item) => Type::Set { set: item.into() },
                item => Type::List { list: item.into() },
            },
            Type::Map { key, map } => match (self.clean(key), self.clean(map)) {
                (key, map) if self.rules.takes_any_key || is_key(&key) => {
                    Type::Map { key: key.into(), map: map.into() }
                }
                (key, map) => Type::List { list: Type::Tuple { tuple: vec![key, map] }.into() },
            },
            Type::Option { option } => Type::Option { option: self.clean(option).into() },
            Type::List { list } => Type::List { list: self.clean(list).into() },
            Type::Tuple { tuple } if self.rules.tuples.contains(&tuple.len()) => {
                Type::Tuple { tuple: tuple.iter().map(|part| self.clean(part)).collect() }
            }
            Type::Tuple { tuple } => {
                let part = |(place, of): (usize, &Type)| Named {
                    name: format!("part{place}"),
                    of: of.clone(),
                };
                self.record("Tuple", &tuple.iter().enumerate().map(part).collect::<Vec<_>>())
            }
            Type::Record { record, fields } => self.record(record, fields),
            Type::Choice { choice, cases } => {
                let mut names = Names::new(self.rules.cases);
                let cases = cases.iter().map(|case| self.case(case, &mut names)).collect();
                Type::Choice { choice: self.names.reserve(title(choice)), cases }
            }
        };
        if matches!(clean, Type::Record { .. } | Type::Choice { .. }) {
            self.declared.push((of.clone(), clean.clone()));
        }
        clean
    }

    /// Sanitises one variant of a choice. Unnamed fields keep their numbers as names.
    fn case(&mut self, case: &Case, names: &mut Names) -> Case {
        let fields = match case.is_tuple() {
            true => case
                .fields
                .iter()
                .map(|Named { name, of }| Named { name: name.clone(), of: self.clean(of) })
                .collect(),
            false => self.members(&case.fields, ""),
        };
        Case { name: names.reserve(pascal(&case.name)), fields }
    }

    fn record(&mut self, name: &str, fields: &[Named]) -> Type {
        Type::Record { record: self.names.reserve(title(name)), fields: self.members(fields, "") }
    }

    /// Sanitises the names and types of a list of fields or parameters. `taken` lists further names
    /// to avoid, separated by spaces.
    fn members(&mut self, members: &[Named], taken: &str) -> Vec<Named> {
        let types: Vec<_> = members.iter().map(|member| self.clean(&member.of)).collect();
        let mut names = Names::new(&format!("{} {taken}", self.rules.members));
        // Reserve the names of types too, because a parameter must not shadow a type.
        names.0.extend(self.names.0.iter().cloned());
        members
            .iter()
            .zip(types)
            .map(|(member, of)| Named { name: names.reserve((self.rules.spell)(&member.name)), of })
            .collect()
    }
}

/// Returns whether a type can be a set element or a map key in both Python, which has to hash its
/// values, and Rust, which has to order them.
fn is_key(of: &Type) -> bool {
    match of {
        Type::Plain(plain) => !matches!(plain, Plain::F32 | Plain::F64),
        Type::Bytes { .. } => true,
        Type::Option { option } => is_key(option),
        Type::Tuple { tuple } => tuple.iter().all(is_key),
        Type::Choice { cases, .. } => is_fieldless(cases),
        _ => false,
    }
}

pub(super) fn is_fieldless(cases: &[Case]) -> bool {
    cases.iter().all(Case::is_unit)
}

pub(super) struct Names(BTreeSet<String>);

impl Names {
    pub(super) fn new(taken: &str) -> Names {
        Names(taken.split_whitespace().map(str::to_owned).collect())
    }

    fn reserve_either(&mut self, [first, second]: [String; 2]) -> String {
        self.reserve(if self.0.contains(&first) { second } else { first })
    }

    /// Reserves and returns a unique identifier for `name`. If the name is taken, this appends `_`.
    /// If that name is taken too, it also appends a number.
    pub(super) fn reserve(&mut self, name: String) -> String {
        let mut name = identifier(&name);
        while !self.0.insert(name.clone()) {
            name += &if name.ends_with('_') { self.0.len().to_string() } else { "_".into() };
        }
        name
    }
}

/// Normalises a name to NFKC, the form in which compilers compare names, and drops characters that
/// a compiler would refuse. This has to run after the case conversion, which can introduce a letter
/// from a newer Unicode version or a sequence that is not normalised.
fn identifier(name: &str) -> String {
    let name: String = name.chars().filter(|letter| letter.is_xid_continue()).nfkc().collect();
    if name.starts_with(char::is_xid_start) { name } else { format!("X{name}") }
}

/// Splits a name into runs of letters and digits. The first word always begins with a letter: `x`
/// is prepended if necessary.
fn words(name: &str) -> Vec<String> {
    // Normalise first, because Python reads `ｉｆ` as the keyword `if`.
    let name: String = name.trim_start_matches("r#").nfkc().collect();
    let words = name.split(|letter: char| letter == '_' || !letter.is_xid_continue());
    let mut words: Vec<_> = words.filter(|word| !word.is_empty()).map(str::to_owned).collect();
    if !words.first().is_some_and(|first| first.starts_with(char::is_xid_start)) {
        words.insert(0, "x".into());
    }
    words
}

fn capital(word: String) -> String {
    word.chars().take(1).flat_map(char::to_uppercase).chain(word.chars().skip(1)).collect()
}

/// Converts `set_name` to `SetName`.
fn pascal(name: &str) -> String {
    words(name).into_iter().map(capital).collect()
}

/// Converts the name of a type to an identifier: `Pair<u8, Post>` becomes `PairOfU8AndPost`.
fn title(name: &str) -> String {
    pascal(&name.replace('<', " of ").replace(',', " and "))
}

/// Converts `set_name` to `setName`.
pub(super) fn camel(name: &str) -> String {
    words(name).into_iter().reduce(|all, word| all + &capital(word)).unwrap_or_default()
}

/// Converts `SetName` to `set_name`.
pub(super) fn snake(name: &str) -> String {
    let mut all = String::new();
    for letter in words(name).join("_").chars() {
        if letter.is_uppercase() && all.ends_with(char::is_lowercase) {
            all.push('_');
        }
        all.push(letter);
    }
    all.to_lowercase()
}

/// Collapses a text to one line with single spaces, and removes the characters that control a
/// terminal or the direction of writing.
fn line(text: &str) -> String {
    let is_gap = |letter: char| {
        letter.is_whitespace()
            || letter.is_control()
            || matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    text.split(is_gap).filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Returns whether these are the fields of `PageRange`, the SDK's type for requesting one page of a
/// long list. The client libraries define that type themselves, so that they can page through the
/// results of any program. A generated client must then use the library's type.
pub(super) fn is_page_range(fields: &[Named]) -> bool {
    matches!(fields, [after, until, Named { name, of: Type::Plain(Plain::U32) }]
        if is_cursor(after, "after") && is_cursor(until, "until") && name == "limit")
}

/// Returns the item type if these are the fields of `Page`, the SDK's type for one page of a long
/// list. Otherwise returns `None`.
pub(super) fn page_item(fields: &[Named]) -> Option<&Type> {
    match fields {
        [Named { name, of: Type::List { list } }, next]
            if name == "items" && is_cursor(next, "next") =>
        {
            Some(list)
        }
        _ => None,
    }
}

fn is_cursor(field: &Named, name: &str) -> bool {
    field.name == name
        && matches!(&field.of, Type::Option { option } if **option == Type::Plain(Plain::Bytes))
}

pub(super) fn map_join<T>(
    items: impl IntoIterator<Item = T>,
    separator: &str,
    write: impl Fn(T) -> String,
) -> String {
    items.into_iter().map(write).collect::<Vec<_>>().join(separator)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_become_identifiers() {
        let names = [
            "set_name",
            "r#type",
            "__proto__",
            "",
            "_1",
            "élan_vital",
            "SensorLog",
            "a();b",
            "ｉｆ",
        ];
        assert_eq!(
            names.map(camel),
            ["setName", "type", "proto", "x", "x1", "élanVital", "SensorLog", "aB", "if"]
        );
        assert_eq!(
            names.map(snake),
            ["set_name", "type", "proto", "x", "x_1", "élan_vital", "sensor_log", "a_b", "if"]
        );
    }

    #[test]
    fn names_have_only_what_every_compiler_takes() {
        let free = |name| Names::new("").reserve(pascal(name));
        // Alphabetic but in no identifier; a mark that cannot begin one; a joiner and a letter that
        // Python 3.11 does not take.
        let names = ["a\u{1f150}b", "\u{93e}a", "a\u{200d}b", "a\u{31350}b"];
        assert_eq!(names.map(free), ["AB", "X\u{93e}a", "AB", "AB"]);
        assert_eq!(free("\u{264}1"), "X1", "its capital came with Unicode 16");
        assert_eq!(free("नमस्ते"), "नमस्ते");

        let mut names = Names::new("");
        assert_eq!(["ı\u{301}", "í"].map(|name| names.reserve(pascal(name))), ["Í", "Í_"]);
    }
}
