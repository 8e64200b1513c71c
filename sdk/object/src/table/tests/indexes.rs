//! Rows, automatic keys and indexes.

use std::collections::BTreeMap;

use super::*;
use crate::{fuel_left, host};

#[derive(Row, Clone, Debug, PartialEq)]
#[index(by_due = due, by_seat = (seat, team))]
#[unique(by_name = name)]
struct Member {
    #[key]
    team: String,
    #[key]
    seat: u8,
    due: Option<i32>,
    name: Option<String>,
}

#[derive(Data, Debug, Default, PartialEq)]
struct Id(u8);

#[derive(Row, Debug, Default)]
#[index(by_due = (due, id))]
struct Job {
    #[key(auto)]
    id: Id,
    due: u64,
    tries: u8,
}

type Model = BTreeMap<(String, u8), Member>;

fn change(random: &mut Random, table: &mut Table<Member>, model: &mut Model) {
    let (team, seat) = (random.pick(&["", "a", "a\0", "ab"]), random.byte());
    let (due, name) =
        (random.maybe(|random| random.pick(&[-300, -1, 0, 5])), random.maybe(Random::text));
    let (key, row) = ((team.to_owned(), seat), Member { team: team.to_owned(), seat, due, name });
    assert_eq!(table.get((team, seat)).as_ref(), model.get(&key));
    let clashes = row.name.is_some()
        && model.iter().any(|(other, member)| *other != key && member.name == row.name);
    let (clash, exists) = (clashes.then_some("duplicate"), model.contains_key(&key));
    let (refusal, expected) = match random.below(4) {
        0 => (table.try_insert(row.clone()).err(), clash.or(exists.then_some("duplicate"))),
        1 => {
            let replace = |old: &mut Member| Ok(core::mem::replace(old, row.clone()));
            (table.try_update(&key, replace).err(), if exists { clash } else { Some("not_found") })
        }
        2 if !clashes => {
            assert_eq!(table.insert(row.clone()), key);
            (None, None)
        }
        _ => return assert_eq!(table.remove(&key), model.remove(&key)),
    };
    assert_eq!(refusal.map(|refusal| refusal.kind).as_deref(), expected);
    model.extend(expected.is_none().then_some((key, row)));
}

/// The rows for which `by` is something, by that and then by their keys.
fn sorted<K: Ord>(
    model: &Model,
    by: impl Fn(&Member) -> Option<K>,
) -> impl Iterator<Item = Member> {
    model
        .iter()
        .filter_map(|(key, row)| Some(((by(row)?, key), row.clone())))
        .collect::<BTreeMap<_, _>>()
        .into_values()
}

#[test]
fn indexes_agree_with_a_btree_map() {
    for seed in 0..100 {
        in_call(|| {
            let (random, mut table, mut model) =
                (&mut Random::new(seed), old::<Table<Member>>("members"), Model::new());
            (0..seed).for_each(|_| change(random, &mut table, &mut model));
            assert_eq!(table.len() as usize, model.len());
            check(table.range(..), model.values().cloned());
            check(table.prefix("a"), sorted(&model, |row| (row.team == "a").then_some(())));
            check(
                table.by_due().range(..=0),
                sorted(&model, |row| row.due.filter(|due| *due <= 0)),
            );
            check(
                table.by_due().equal_to(5),
                sorted(&model, |row| row.due.filter(|due| *due == 5)),
            );
            check(
                table.by_seat().keys(),
                sorted(&model, |row| Some(row.seat)).map(|row| (row.team, row.seat)),
            );
            check(table.by_name(), sorted(&model, |row| row.name.clone()));
            assert_eq!(
                table.by_name().get("").as_ref(),
                model.values().find(|row| row.name.as_deref() == Some(""))
            );
            for key in table.by_seat().keys() {
                table.remove(key);
            }
            assert_eq!(host::next(b"m", b"m"), None, "an empty table has no entries");
        });
    }
}

#[test]
fn automatic_keys_are_never_used_again() {
    in_call(|| {
        let mut jobs = old::<Table<Job>>("jobs");
        assert_eq!(jobs.insert(Job::default()), Id(1));
        assert_eq!(jobs.try_insert(jobs.get(Id(1)).unwrap()).unwrap_err().kind, "has_key");
        jobs.remove(Id(1));
        assert_eq!(jobs.insert(Job::default()), Id(2));
        jobs.insert_with_key(Job { id: Id(254), ..Job::default() });
        assert_eq!(jobs.insert(Job::default()), Id(255));
        assert_eq!(
            (&*jobs.try_insert(Job::default()).unwrap_err().kind, jobs.len()),
            ("table_full", 3)
        );
    });
}

#[test]
fn a_row_that_moves_ahead_of_a_query_comes_once() {
    in_call(|| {
        let mut jobs = old::<Table<Job>>("jobs");
        for due in [3, 2, 1, 0] {
            jobs.insert(Job { due, ..Job::default() });
        }
        for job in jobs.by_due().range(0..100) {
            jobs.update(job.id, |job| job.due += 2);
        }
        assert!(jobs.iter().map(|job| job.due).eq([5, 4, 3, 2]));
    });
}

#[test]
fn an_update_writes_only_the_indexes_that_change() {
    in_call(|| {
        let mut jobs = old::<Table<Job>>("jobs");
        let id = jobs.insert(Job::default());
        let mut cost = |change: fn(&mut Job)| {
            let before = fuel_left();
            jobs.update(&id, change);
            before - fuel_left()
        };
        assert!(cost(|job| job.tries += 1) + 10_000 < cost(|job| job.due += 1));
    });
}

#[test]
fn a_refused_change_leaves_the_table_as_it_was() {
    in_call(|| {
        let (mut table, row) = (
            old::<Table<Member>>("members"),
            Member { team: "a".into(), seat: 1, due: None, name: None },
        );
        table.insert(row.clone());
        for (seat, length, kind) in [(2, 1, "key_changed"), (1, 300, "too_long"), (1, 0, "empty")] {
            let refused: Result<()> = table.try_update(("a", 1), |row| {
                (row.seat, row.due, row.name) = (seat, Some(1), Some("x".repeat(length)));
                ensure!(length > 0, "empty", "no name");
                Ok(())
            });
            assert_eq!(refused.unwrap_err().kind, kind);
            assert!(table.iter().eq([row.clone()]) && table.by_due().next().is_none());
        }
    });
}

#[test]
fn a_long_row_or_index_key_is_refused_by_name() {
    #[derive(Row)]
    #[index(by_title = title)]
    struct File {
        #[key(auto)]
        id: u64,
        title: String,
        body: Vec<u8>,
    }
    in_call(|| {
        let mut files = old::<Table<File>>("files");
        let file = |id, title, body| File { id, title: "x".repeat(title), body: vec![0; body] };
        files.insert(file(0, 1, 65_529));
        for (title, body, words) in
            [(2, 65_529, "a row of `files` has 65537"), (300, 0, "index `by_title` of `files`")]
        {
            let updated =
                files.try_update(1, |row| Ok(core::mem::replace(row, file(1, title, body)).id));
            for refusal in [updated, files.try_insert(file(0, title, body))].map(Result::unwrap_err)
            {
                assert!(refusal.kind == "too_long" && refusal.text.contains(words), "{refusal:?}");
            }
            assert!(
                files.len() == 1
                    && files.by_title().keys().eq([1])
                    && files.by_title().get("x").is_some()
            );
        }
    });
}
