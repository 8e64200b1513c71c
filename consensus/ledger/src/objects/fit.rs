//! Checks whether a new version of a program is compatible with the old version.
//!
//! The check compares the two [`Description`]s. The new version must be able to
//! read the stored data, and old clients' calls must keep their meaning. A change that breaks
//! either rule is a *misfit*.
//!
//! Encoded data identifies fields and arguments by position, not by name. So moving a name to
//! another position is a misfit, even if all types still match. Renaming an argument or a method is
//! harmless, and only produces a remark for the developer.
//!
//! Variables named `was` belong to the old version, and those named `now` to the new version.

use super::data_type::{Case, Named, Plain, Type};
use super::description::{Description, Event, Field, FieldKind, Method, MethodKind, UPGRADE};
use std::collections::{BTreeMap, BTreeSet};

/// The party that must decode data that the other version has encoded.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reader {
    /// The new program reads stored data and arguments. It must know every field of the old
    /// version, because the data in an unknown field would be lost.
    NewProgram,
    /// An old client reads answers and events. Clients ignore unknown fields at the end of a
    /// struct, and can represent unknown variants of an enum.
    OldClient,
    /// A new client reads events from before the upgrade.
    NewClient,
}

impl Reader {
    /// Orders the old and the new version of a value so that the reader's version comes first and
    /// the writer's second.
    fn order<T>(self, old: T, new: T) -> (T, T) {
        if self == Reader::OldClient { (old, new) } else { (new, old) }
    }
}

enum Misfit {
    /// An incompatible change. The remedy depends on where it occurs, so the location is added to
    /// the text.
    Change(String),
    /// A struct or enum has new fields or variants before its old ones. Moving them to the end
    /// fixes every use of the type, so the text names no location.
    Insertion(String),
}

impl Misfit {
    fn within(self, place: impl FnOnce(String) -> String) -> Misfit {
        if let Misfit::Change(text) = self { Misfit::Change(place(text)) } else { self }
    }
}

impl Description {
    /// Returns the reasons why this version cannot replace `old`, each with a remedy. The list is
    /// empty if the versions are compatible.
    #[must_use]
    pub fn against(&self, old: &Description) -> Vec<String> {
        let fields = old.state.iter().filter_map(|was| {
            let change = field_misfit(was, self.state.iter().find(|now| now.name == was.name)?)?;
            let name = &was.name;
            let advice = format!(
                "give the object's field `{name}` a new name, and convert its data in `upgrade`"
            );
            Some(change.within(|change| {
                format!("field `{name}`: {change}. To make this change, {advice}")
            }))
        });
        let old_ids: BTreeMap<&str, u32> =
            old.methods.iter().map(|was| (was.name.as_str(), was.id)).collect();
        // Clients call neither the upgrade method nor `init`, so these may change freely.
        let methods = old
            .methods
            .iter()
            .filter(|was| was.id != UPGRADE && was.kind != MethodKind::Init)
            .filter_map(|was| {
                let (id, now) = (was.id, self.method(was.id)?);
                if let Some(other) = old_ids.get(now.name.as_str()).filter(|_| now.name != was.name)
                {
                    return Some(Misfit::Change(format!(
                        "method `{}` has moved from id {other} to id {id}, which old clients call \
                         for `{}`: give it its old id or an unused one",
                        now.name, was.name
                    )));
                }
                let change = method_misfit(was, now)?;
                Some(change.within(|change| {
                    format!(
                        "method {id} `{}`: {change}. To make this change, give it a new id",
                        now.name
                    )
                }))
            });
        let events = old.events.iter().filter_map(|was| {
            let Event { name, of, .. } = self.event(&was.name)?;
            let change = misfit(&was.of, of, Reader::OldClient)
                .or_else(|| misfit(&was.of, of, Reader::NewClient))?;
            Some(change.within(|change| {
                format!("event `{name}`: {change}. To make this change, give it a new name")
            }))
        });
        let texts = fields
            .chain(methods)
            .chain(events)
            .map(|(Misfit::Change(text) | Misfit::Insertion(text))| text);
        let mut seen = BTreeSet::new();
        texts.filter(|text| seen.insert(text.clone())).collect()
    }

    /// Describes the compatible changes that still affect old clients, namely what this version
    /// removes or renames.
    #[must_use]
    pub fn remarks(&self, old: &Description) -> Vec<String> {
        let mut remarks = Vec::new();
        for was in old.methods.iter().filter(|was| was.is_listed()) {
            let method = format!("Method {} `{}`", was.id, was.name);
            let Some(now) = self.method(was.id) else {
                remarks.push(format!(
                    "{method} is removed, so old clients' calls of it fail. Never use its id \
                     again."
                ));
                continue;
            };
            if now.name != was.name {
                remarks.push(format!(
                    "{method} is renamed to `{}`. Old clients still call it.",
                    now.name
                ));
            }
            for (was, now) in
                was.arguments.iter().zip(&now.arguments).filter(|(was, now)| was.name != now.name)
            {
                remarks.push(format!(
                    "{method}: what old clients pass as `{}` arrives as `{}`.",
                    was.name, now.name
                ));
            }
        }
        let gone = old.events.iter().filter(|was| self.event(&was.name).is_none());
        remarks.extend(gone.map(|was| format!("Event `{}` is removed.", was.name)));
        remarks
    }

    /// Fields of `old` that this version does not have.
    pub fn dropped<'a>(&'a self, old: &'a Description) -> impl Iterator<Item = &'a str> {
        let is_gone = |was: &&Field| self.state.iter().all(|now| now.name != was.name);
        old.state.iter().filter(is_gone).map(|field| field.name.as_str())
    }
}

fn field_misfit(old: &Field, new: &Field) -> Option<Misfit> {
    let is_single = |field: &Field| matches!(field.kind, FieldKind::Plain | FieldKind::Value);
    let is_kept_alike = old.kind == new.kind || (is_single(old) && is_single(new));
    if !is_kept_alike || old.key.is_some() != new.key.is_some() {
        return Some(Misfit::Change(format!("it was {old} and is {new}")));
    }
    match misfit(&old.of, &new.of, Reader::NewProgram) {
        found @ Some(Misfit::Insertion(_)) => found,
        found => new.key_misfit(old).map(Misfit::Change).or(found),
    }
}

fn method_misfit(old: &Method, new: &Method) -> Option<Misfit> {
    if old.kind != new.kind {
        let word = |method: &Method| match method.kind {
            MethodKind::Getter => "getter",
            MethodKind::Mutator => "mutator",
            MethodKind::Receiver => "receiver",
            MethodKind::Reply => "reply",
            MethodKind::Init => "init",
        };
        return Some(Misfit::Change(format!("it was a {} and is a {}", word(old), word(new))));
    }
    let [was, now] = [old, new].map(|method| names(&method.arguments));
    if was.len() != now.len() || moved(&was, &now).is_some() {
        return Some(Misfit::Change(format!(
            "argument {}, but old clients pass ({})",
            difference(&was, &now)?,
            was.join(", ")
        )));
    }
    let argument = old.arguments.iter().zip(&new.arguments).find_map(|(was, now)| {
        Some(
            misfit(&was.of, &now.of, Reader::NewProgram)?
                .within(|change| format!("in argument `{}`, {change}", now.name)),
        )
    });
    argument.or_else(|| {
        Some(
            misfit(&old.returns, &new.returns, Reader::OldClient)?
                .within(|change| format!("in its answer, {change}")),
        )
    })
}

/// Returns the first change of a type that keeps `reader` from decoding it.
fn misfit(old: &Type, new: &Type, reader: Reader) -> Option<Misfit> {
    let is_old_client = reader == Reader::OldClient;
    match (old, new) {
        (Type::Plain(_) | Type::Bytes { .. }, _)
            if old == new || is_wider(reader.order(old, new)) =>
        {
            None
        }
        (Type::Option { option: was }, Type::Option { option: now }) => misfit(was, now, reader),
        // A present `Option` is encoded like the bare value. So the reader's type can be optional
        // where the writer's is not.
        (Type::Option { option: was }, _) if is_old_client => misfit(was, new, reader),
        (_, Type::Option { option: now }) if !is_old_client => misfit(old, now, reader),
        (
            Type::List { list: was } | Type::Set { set: was } | Type::Array { array: was, .. },
            Type::List { list: now } | Type::Set { set: now } | Type::Array { array: now, .. },
        ) if accepts_collection(reader.order(old, new)) => misfit(was, now, reader),
        (Type::Map { key: old_key, map: was }, Type::Map { key, map: now }) => {
            misfit(old_key, key, reader).or_else(|| misfit(was, now, reader))
        }
        (Type::Tuple { tuple: was }, Type::Tuple { tuple: now }) if was.len() == now.len() => {
            was.iter().zip(now).find_map(|(was, now)| misfit(was, now, reader))
        }
        (Type::Record { fields: was, .. }, Type::Record { record, fields: now }) => {
            fields_misfit(format_args!("struct `{record}`"), was, now, reader)
        }
        (Type::Choice { cases: was, .. }, Type::Choice { choice, cases: now }) => {
            choice_misfit(choice, was, now, reader)
        }
        _ if is_old_client => {
            Some(Misfit::Change(format!("{old} has become {new}, which old clients cannot read")))
        }
        _ => Some(Misfit::Change(format!("{old} has become {new}"))),
    }
}

/// Returns the first incompatible change in the enum named `choice`. Variants must keep their names
/// and positions, but new variants can be appended. The last variants can be removed only if the
/// reader is an old client, which then simply never receives them.
fn choice_misfit(choice: &str, old: &[Case], new: &[Case], reader: Reader) -> Option<Misfit> {
    let [was, now] =
        [old, new].map(|cases| cases.iter().map(|case| case.name.as_str()).collect::<Vec<_>>());
    if !(now.starts_with(&was) || reader == Reader::OldClient && was.starts_with(&now)) {
        let change = difference(&was, &now)?;
        let text = format!(
            "enum `{choice}`: variant {change}, but variants must keep their names and places"
        );
        return Some(match inserted(&was, &now) {
            Some(added) => {
                Misfit::Insertion(format!("{text}: move `{added}` to the end of `{choice}`"))
            }
            None => Misfit::Change(text),
        });
    }
    old.iter().zip(new).find_map(|(was, now)| {
        fields_misfit(
            format_args!("variant `{choice}::{}`", now.name),
            &was.fields,
            &now.fields,
            reader,
        )
    })
}

/// Returns the first incompatible change among the fields of the struct or variant that `whole`
/// names. Fields must keep their names and positions. If the reader has additional fields at the
/// end, they must be optional. If the writer has additional fields, a client ignores them, but the
/// new program would lose their data.
fn fields_misfit(
    whole: std::fmt::Arguments<'_>,
    old: &[Named],
    new: &[Named],
    reader: Reader,
) -> Option<Misfit> {
    let (reads, writes) = reader.order(old, new);
    let is_optional = |field: &Named| matches!(field.of, Type::Option { .. });
    // This is `None` if the writer has more fields than the reader. In all other cases it holds the
    // first required field that the writer lacks, if any.
    let missing =
        reads.get(writes.len()..).map(|rest| rest.iter().find(|field| !is_optional(field)));
    let is_renamed = old.iter().zip(new).any(|(was, now)| was.name != now.name);
    if is_renamed || (missing.is_none() && reader == Reader::NewProgram) {
        let change = difference(&names(old), &names(new))?;
        let text = format!("{whole}: field {change}, but fields must keep their names and places");
        return Some(match inserted(&names(old), &names(new)) {
            Some(added) => {
                Misfit::Insertion(format!("{text}: move `{added}` to the end, as an `Option`"))
            }
            None => Misfit::Change(text),
        });
    }
    if let Some(Some(Named { name, .. })) = missing {
        return Some(Misfit::Change(match reader {
            Reader::OldClient => {
                format!("{whole}: field `{name}` is removed, but old clients need it")
            }
            _ => format!("{whole}: field `{name}` is new, so it must be an `Option`"),
        }));
    }
    old.iter().zip(new).find_map(|(was, now)| {
        Some(
            misfit(&was.of, &now.of, reader)?
                .within(|change| format!("field `{}` of {whole}: {change}", now.name)),
        )
    })
}

fn names(list: &[Named]) -> Vec<&str> {
    list.iter().map(|named| named.name.as_str()).collect()
}

fn inserted(old: &[&str], new: &[&str]) -> Option<String> {
    let mut kept = old.iter().copied().peekable();
    let added: Vec<&str> =
        new.iter().copied().filter(|name| kept.next_if(|was| was == name).is_none()).collect();
    kept.next().is_none().then(|| added.join("`, `"))
}

fn moved<'a>(old: &[&'a str], new: &[&str]) -> Option<(&'a str, usize, usize)> {
    let places: BTreeMap<&str, usize> = new.iter().copied().zip(1..).collect();
    // Skip `_`, because several arguments can have that name.
    let mut changed =
        old.iter().zip(new).zip(1..).filter(|((was, now), _)| was != now && **was != "_");
    changed.find_map(|((was, _), from)| Some((*was, from, *places.get(was)?)))
}

fn difference(old: &[&str], new: &[&str]) -> Option<String> {
    let place = (0..old.len().max(new.len())).find(|place| old.get(*place) != new.get(*place))?;
    let removed = old.get(place).filter(|was| !new.contains(was));
    let added = new.get(place).filter(|now| !old.contains(now));
    Some(match (removed, added, moved(old, new)) {
        (Some(was), Some(now), None) => format!("`{was}` is renamed to `{now}`"),
        (None, Some(now), _) => format!("`{now}` is new"),
        (Some(was), None, _) => format!("`{was}` is removed"),
        (_, _, Some((name, from, to))) => format!("`{name}` has moved from place {from} to {to}"),
        (None, None, None) => format!("number {} has changed", place.saturating_add(1)),
    })
}

fn is_wider(types: (&Type, &Type)) -> bool {
    match types {
        (Type::Plain(Plain::F64), Type::Plain(Plain::F32))
        | (Type::Plain(Plain::String), Type::Plain(Plain::Char))
        | (Type::Plain(Plain::Bytes), Type::Bytes { .. }) => true,
        (Type::Plain(reader), Type::Plain(writer)) => {
            let both = reader.integers().zip(writer.integers());
            both.is_some_and(|((min, max), (from, to))| min <= from && to <= max)
        }
        _ => false,
    }
}

/// Returns whether the reader's collection accepts whatever the writer's can hold. `types` is
/// (reader, writer). A list accepts any collection, a set only a set, and an array only an array of
/// the same length.
fn accepts_collection(types: (&Type, &Type)) -> bool {
    match types {
        (Type::List { .. }, _) | (Type::Set { .. }, Type::Set { .. }) => true,
        (Type::Array { len: read, .. }, Type::Array { len: written, .. }) => read == written,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    /// `a b:u16 c?`: the type is `u8` unless it is named, and `?` makes it an option.
    fn named(list: &str) -> Vec<Value> {
        let one = |word: &str| {
            let (name, of) = word
                .trim_end_matches('?')
                .split_once(':')
                .unwrap_or((word.trim_end_matches('?'), "u8"));
            json!({
                "name": name,
                "type": if word.ends_with('?') { json!({ "option": of }) } else { json!(of) }
            })
        };
        list.split_whitespace().map(one).collect()
    }

    fn record(fields: &str) -> Value {
        json!({ "list": { "record": "Post", "fields": named(fields) } })
    }

    fn choice(cases: &str) -> Value {
        json!({ "choice": "Status", "cases": cases.split(' ').collect::<Vec<_>>() })
    }

    fn variant(fields: &str) -> Value {
        json!({
            "choice": "Status",
            "cases": ["Open", { "name": "Closed", "fields": named(fields) }]
        })
    }

    fn method(id: u32, name: &str, arguments: &str, returns: Value) -> Value {
        json!({
            "id": id, "name": name, "kind": "mutator", "text": "",
            "arguments": named(arguments), "returns": returns
        })
    }

    fn program(part: &str, items: &[Value]) -> Description {
        let mut program =
            json!({ "abi": 1, "name": "App", "text": "", "state": [], "methods": [] });
        program[part] = items.into();
        Description::read(&program.to_string()).unwrap()
    }

    /// An empty `words` means that the change fits.
    fn check(old: &Description, new: &Description, words: &str) {
        let found = new.against(old).join("; ");
        assert!(
            found.contains(words) && found.is_empty() == words.is_empty(),
            "{found:?} instead of {words:?}"
        );
    }

    #[test]
    fn a_changed_type_fits_or_the_refusal_names_the_change() {
        let stored =
            |of: &Value| program("state", &[json!({ "name": "x", "kind": "value", "type": of })]);
        let answered = |of: &Value| program("methods", &[method(1, "get", "", of.clone())]);
        for (old, new, in_state, in_answer) in [
            (record("a b"), record("a b c?"), "", ""),
            (
                record("a b"),
                record("a b c"),
                "struct `Post`: field `c` is new, so it must be an `Option`",
                "",
            ),
            (record("a b"), record("a b:u16"), "", "field `b` of struct `Post`: u8 has become u16"),
            (record("a b"), record("c? a b"), "field `c` is new", "field `c` is new"),
            (record("a b"), record("b a"), "`a` has moved from place 1 to 2", "`a` has moved"),
            (record("a b"), record("a c"), "`b` is renamed to `c`", "`b` is renamed to `c`"),
            (
                record("a b"),
                record("a"),
                "`b` is removed",
                "`b` is removed, but old clients need it",
            ),
            (record("a b?"), record("a"), "`b` is removed", ""),
            (
                choice("Open Closed"),
                choice("Open Done"),
                "enum `Status`: variant `Closed` is renamed to `Done`",
                "`Done`",
            ),
            (choice("Open Closed"), choice("Open Closed Paused"), "", ""),
            (choice("Open"), variant("a"), "", ""),
            (choice("Open Closed"), variant("a?"), "", ""),
            (
                choice("Open Closed"),
                variant("a"),
                "variant `Status::Closed`: field `a` is new, so it must be",
                "",
            ),
            (
                variant("0"),
                variant("0:u16 1?"),
                "",
                "field `0` of variant `Status::Closed`: u8 has become u16",
            ),
            (variant("a b"), variant("b a"), "`a` has moved", "`a` has moved"),
            (variant("a"), choice("Open Closed"), "`a` is removed", "old clients need it"),
            (json!("u64"), json!("i128"), "", "has become"),
            (json!("u128"), json!("i128"), "has become", "has become"),
            (json!("f32"), json!("f64"), "", "has become"),
            (json!("string"), json!("char"), "has become", ""),
            (json!({ "bytes": 4 }), json!("bytes"), "", "has become"),
            (json!({ "bytes": 4 }), json!({ "bytes": 5 }), "has become", "has become"),
            (json!("bytes"), json!({ "list": "u8" }), "has become", "has become"),
            (json!({ "list": "u8" }), json!({ "set": "u8" }), "has become", ""),
            (json!({ "array": "i8", "len": 2 }), json!({ "list": "i8" }), "", "has become"),
            (
                json!({ "array": "i8", "len": 2 }),
                json!({ "array": "i8", "len": 3 }),
                "has become",
                "has become",
            ),
            (
                json!({ "map": "i16", "key": "u8" }),
                json!({ "map": "i8", "key": "u16" }),
                "i16 has",
                "u8 has",
            ),
            (choice("Open Closed"), choice("Closed Open"), "`Open` has moved", "`Open` has moved"),
            (choice("Open Closed"), choice("Open"), "`Closed` is removed", ""),
            (json!("u32"), json!("i64"), "", "u32 has become i64"),
            (json!("i32"), json!("u32"), "i32 has become u32", "i32 has become u32"),
            (json!("i32"), json!("f64"), "i32 has become f64", "i32 has become f64"),
            (json!("u8"), json!({ "option": "u8" }), "", "u8 has become u8 or null"),
            (json!({ "option": "u8" }), json!("u8"), "u8 or null has become u8", ""),
        ] {
            check(&stored(&old), &stored(&new), in_state);
            check(&answered(&old), &answered(&new), in_answer);
        }
    }

    #[test]
    fn an_old_call_keeps_its_meaning() {
        let methods = |list: &[(u32, &str, &str)]| {
            let each = list
                .iter()
                .map(|(id, name, arguments)| method(*id, name, arguments, json!("unit")));
            program("methods", &each.collect::<Vec<_>>())
        };
        let old = methods(&[(1, "give", "from to"), (2, "take", "from to")]);
        for (new, words) in [
            (
                &[(1, "give", "to from")][..],
                "method 1 `give`: argument `from` has moved from place 1 to 2",
            ),
            (&[(1, "give", "to giver")], "argument `from` is removed"),
            (&[(1, "give", "taker from")], "argument `taker` is new"),
            (
                &[(1, "give", "from to note?")],
                "argument `note` is new, but old clients pass (from, to)",
            ),
            (&[(1, "give", "from to:bool")], "in argument `to`, u8 has become bool"),
            (
                &[(2, "give", "from to"), (1, "take", "from to")],
                "`give` has moved from id 1 to id 2",
            ),
            (&[(1, "give_old", "from to"), (3, "give", "to from")], ""),
            (&[(1, "give", "giver to:u16")], ""),
        ] {
            check(&old, &methods(new), words);
        }
        let remarks = methods(&[(1, "hand", "giver to")]).remarks(&old).join("\n");
        for words in
            ["`give` is renamed to `hand`", "`from` arrives as `giver`", "`take` is removed"]
        {
            assert!(remarks.contains(words), "{remarks}");
        }
    }

    #[test]
    fn an_inserted_variant_is_reported_once() {
        let version = |cases| {
            program(
                "methods",
                &[method(1, "a", "", choice(cases)), method(2, "b", "", choice(cases))],
            )
        };
        let found = version("Open Waiting Closed").against(&version("Open Closed"));
        assert!(
            found.len() == 1 && found[0].ends_with("move `Waiting` to the end of `Status`"),
            "{found:?}"
        );
        check(&version("Open Closed"), &version("Waiting Open"), "give it a new id");
    }
}
