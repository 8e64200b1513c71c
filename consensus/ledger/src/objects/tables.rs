//! Works out what an upgrade to a new version of a program means for the program's tables: whether
//! the stored keys stay readable, which indexes to build, and which data to delete.
//!
//! The program maintains its indexes as ordinary [entries](super::StateEntry) of its state. The
//! ledger knows only their key prefix, which is the field's name, a zero byte, [`INDEX`], the
//! index's name and another zero byte.
//!
//! The ledger finds the indexes to build by comparing the descriptions of the two versions. So an
//! index that stays the same costs an upgrade nothing. For this to work, the description must
//! define an index completely, which is why an index can consist only of a table's columns, not of
//! computed values.

use super::data_type::{Named, Type};
use super::description::{Description, Field, Index, UPGRADE};

/// The byte that follows the field's name and the zero byte in the key of an index entry. No key of
/// a table row begins with this byte, so rows and index entries cannot collide.
pub const INDEX: u8 = 0xff;

/// The id of the method that fills an index, with the signature
/// `(prefix: bytes, cursor: bytes) -> bytes or null`.
///
/// The ledger first calls it with an empty cursor. Each call returns the cursor for the next call,
/// or null when the index is complete. Descriptions do not list the method, so only the ledger can
/// call it.
pub(super) const FILL_INDEX: u32 = 0xFFFF_FF10;

impl Field {
    /// Returns the key prefix of all entries of `index`, which is an index of this table.
    #[must_use]
    pub fn prefix_of(&self, index: &Index) -> Vec<u8> {
        [self.name.as_bytes(), &[0, INDEX], index.name.as_bytes(), &[0]].concat()
    }

    fn index(&self, name: &str) -> Option<&Index> {
        self.indexes.iter().find(|index| index.name == name)
    }

    pub(super) fn key_misfit(&self, old: &Field) -> Option<String> {
        let (was, now) = (old.key.as_ref()?, self.key.as_ref()?);
        if old.key_fields != self.key_fields {
            let words = |field: &Field| match field.key_fields.is_empty() {
                true => "that of a `Map`".to_owned(),
                false => format!("`{}`", field.key_fields.join(", ")),
            };
            return Some(format!("its key was {} and is {}", words(old), words(self)));
        }
        if self.auto && !old.auto {
            return Some("its key has become `auto`, so it could repeat a stored key".to_owned());
        }
        let change = if was.to_string() == now.to_string() {
            "changed inside".to_owned()
        } else {
            format!("become {now}")
        };
        let rule =
            "in a key you can only widen integers, append variants, and change `T` to `Option<T>`";
        (!keeps_keys(was, now)).then(|| format!("its key {was} has {change}, but {rule}"))
    }
}

impl Description {
    /// Returns the indexes that an upgrade from `old` must build. These are the new and changed
    /// indexes of tables that both versions have.
    pub fn built_indexes<'a>(
        &'a self,
        old: &'a Description,
    ) -> impl Iterator<Item = (&'a Field, &'a Index)> {
        self.indexes_unless(old, |now, was| {
            now.fields == was.fields && now.unique == was.unique && keeps_keys(&was.key, &now.key)
        })
    }

    /// Returns the indexes of `old` that this version does not have, although it keeps their
    /// tables.
    pub fn dropped_indexes<'a>(
        &'a self,
        old: &'a Description,
    ) -> impl Iterator<Item = (&'a Field, &'a Index)> {
        old.indexes_unless(self, |_, _| true)
    }

    /// Returns whether an upgrade from `old` runs this version's code, to convert state or to build
    /// an index. Such code can fail, so the upgrade saves the state first.
    #[must_use]
    pub fn converts(&self, old: &Description) -> bool {
        self.method(UPGRADE).is_some() || self.built_indexes(old).next().is_some()
    }

    /// Returns the key prefixes of the fields and indexes that `old` has and this version lacks.
    /// The last step of an upgrade deletes their entries.
    pub(super) fn obsolete(&self, old: &Description) -> Vec<Vec<u8>> {
        let fields = self.dropped(old).map(|name| [name.as_bytes(), &[0]].concat());
        fields
            .chain(self.dropped_indexes(old).map(|(field, index)| field.prefix_of(index)))
            .collect()
    }

    /// Returns this version's indexes on tables that `other` has too. An index is left out if
    /// `other` has one of the same name for which `is_alike` holds.
    fn indexes_unless<'a>(
        &'a self,
        other: &'a Description,
        is_alike: fn(&Index, &Index) -> bool,
    ) -> impl Iterator<Item = (&'a Field, &'a Index)> {
        let all = self
            .state
            .iter()
            .flat_map(|field| field.indexes.iter().map(move |index| (field, index)));
        all.filter(move |(field, index)| {
            let table = other.state.iter().find(|table| table.name == field.name);
            table.is_some_and(|table| {
                !table.index(&index.name).is_some_and(|namesake| is_alike(index, namesake))
            })
        })
    }
}

/// Returns whether each key of the old type is also a key of the new type, with the same bytes.
///
/// This is stricter than the rule for values, which lets a struct gain optional fields. In a key,
/// such a field would change the bytes under which a stored row is looked up.
fn keeps_keys(old: &Type, new: &Type) -> bool {
    match (old, new) {
        (Type::Plain(was), Type::Plain(now)) => {
            let both = was.integers().zip(now.integers());
            was == now
                || both.is_some_and(|((from, to), (new_min, new_max))| {
                    new_min <= from && to <= new_max
                })
        }
        (Type::Option { option: was }, Type::Option { option: now })
        | (Type::Set { set: was }, Type::Set { set: now })
        | (Type::List { list: was }, Type::List { list: now }) => keeps_keys(was, now),
        (_, Type::Option { option: now }) => keeps_keys(old, now),
        (Type::Tuple { tuple: was }, Type::Tuple { tuple: now }) => {
            was.len() == now.len() && was.iter().zip(now).all(|(was, now)| keeps_keys(was, now))
        }
        (Type::Array { array: was, len }, Type::Array { array: now, len: new_len }) => {
            len == new_len && keeps_keys(was, now)
        }
        (Type::Map { key, map: was }, Type::Map { key: new_key, map: now }) => {
            keeps_keys(key, new_key) && keeps_keys(was, now)
        }
        (Type::Record { fields: was, .. }, Type::Record { fields: now, .. }) => {
            keeps_fields(was, now)
        }
        (Type::Choice { cases: was, .. }, Type::Choice { cases: now, .. }) => {
            was.len() <= now.len()
                && was.iter().zip(now).all(|(was, now)| {
                    was.name == now.name && keeps_fields(&was.fields, &now.fields)
                })
        }
        _ => old == new,
    }
}

fn keeps_fields(old: &[Named], new: &[Named]) -> bool {
    old.len() == new.len()
        && old
            .iter()
            .zip(new)
            .all(|(was, now)| was.name == now.name && keeps_keys(&was.of, &now.of))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    /// A program with one table, in which `part` has this value.
    fn table(part: &str, value: Value) -> Result<Description, String> {
        let mut field = json!({
            "name": "jobs",
            "kind": "table",
            "key": "u32",
            "key_fields": ["id"],
            "type": "u8"
        });
        field[part] = value;
        Description::read(
            &json!({ "abi": 1, "name": "", "text": "", "state": [field], "methods": [] })
                .to_string(),
        )
    }

    fn index(name: &str, field: &str, key: &str, unique: bool) -> Value {
        json!({ "name": name, "fields": [field], "key": key, "unique": unique })
    }

    #[test]
    fn a_changed_key_fits_or_is_refused_by_name() {
        let fields = [
            json!({ "name": "x", "type": "u8" }),
            json!({ "name": "y", "type": { "option": "u8" } }),
        ];
        let record = |count: usize| json!({ "record": "Cell", "fields": fields[..count] });
        let choice = |cases: &[&str]| json!({ "choice": "Suit", "cases": cases });
        for (part, old, new, words) in [
            ("key", json!("u32"), json!({ "option": "i64" }), ""),
            ("key", json!("u32"), json!("i32"), "field `jobs`: its key u32 has become i32"),
            ("key", record(1), record(2), "its key Cell has changed inside"),
            ("key", choice(&["A"]), choice(&["A", "B"]), ""),
            ("key", choice(&["A"]), choice(&["B", "A"]), "its key Suit has changed inside"),
            ("key_fields", json!(["id"]), json!(["due"]), "its key was `id` and is `due`"),
            ("key_fields", json!([]), json!(["id"]), "its key was that of a `Map`"),
            ("auto", json!(false), json!(true), "has become `auto`"),
            ("auto", json!(true), json!(false), ""),
        ] {
            let found = table(part, new).unwrap().against(&table(part, old).unwrap()).join("; ");
            assert!(
                found.contains(words) && found.is_empty() == words.is_empty(),
                "{found:?} instead of {words:?}"
            );
        }
    }

    #[test]
    fn an_index_is_built_again_if_its_entries_would_differ() {
        let old = table("indexes", json!([index("a", "x", "u8", false)])).unwrap();
        for (index, is_built, dropped) in [
            (index("a", "x", "u16", false), false, 0),
            (index("a", "y", "u8", false), true, 0),
            (index("a", "x", "u8", true), true, 0),
            (index("a", "x", "bytes", false), true, 0),
            (index("b", "x", "u8", false), true, 1),
        ] {
            let new = table("indexes", json!([index])).unwrap();
            assert_eq!(
                (new.converts(&old), new.obsolete(&old).len()),
                (is_built, dropped),
                "{index}"
            );
        }
    }

    #[test]
    fn indexes_are_few_and_have_plain_names() {
        assert!(
            table("indexes", json!([index("a\0", "x", "u8", false)])).unwrap_err().contains("name")
        );
        assert!(
            table("indexes", vec![index("a", "x", "u8", false); 65].into())
                .unwrap_err()
                .contains("indexes")
        );
        let long = vec![index(&"a".repeat(64), "x", "u8", false); 64];
        assert!(table("indexes", long.into()).unwrap_err().contains("names of fields and indexes"));
    }
}
