//! Stores of earlier versions open whole, also if their conversion is interrupted.

use crate::support::dropsync::Disk;
use crate::support::net::copy;
use smt_consensus::index::COLUMNS as INDEX;
use smt_store::{
    Column, Durability, FORMAT_VERSION, KeyRange, Order, Store, StoreContext, StoreError, WriteSet,
};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

const VERSION_1: &str = include_str!("../vectors/store/version-1.txt");
const UNRELEASED: &str = include_str!("../vectors/store/unreleased.txt");
const VERSION_2: &str = include_str!("../vectors/store/version-2.txt");
/// For each column, the number of frozen rows that it gets, and a hash of what they mean.
const DECODED: &str = include_str!("../vectors/store/decoded.txt");

const IDENTITY: &[u8] = b"an old store";

/// The rows that opening adds, to index the frozen cuts that have no index yet.
const ADDED: usize = 26;

type Row = (Column, Vec<u8>, Vec<u8>);

fn context() -> StoreContext {
    // Small, so that a conversion flushes and compacts.
    StoreContext::new(4 << 20, 2 << 20)
}

fn open(dir: &Path) -> Result<Store, StoreError> {
    Store::open(dir, &context(), IDENTITY)
}

fn parse(text: &str) -> Vec<Row> {
    let row = |line: &str| {
        let [column, key, value] = Vec::from_iter(line.split(' ')).try_into().unwrap();
        let column = Column::ALL.iter().find(|known| (**known as u8).to_string() == column);
        let [key, value] = [key, value].map(|it| hex::decode(it.trim_matches('-')).unwrap());
        (*column.unwrap(), key, value)
    };
    text.lines().filter(|line| !line.starts_with('#')).map(row).collect()
}

/// Creates a store that says that it has version 1. Half of its rows are only in its log.
fn create_old(dir: &Path, rows: &[Row]) {
    for half in rows.chunks(rows.len().div_ceil(2)) {
        let mut set = WriteSet::new();
        half.iter().for_each(|(column, key, value)| set.put(*column, key, value));
        open(dir).unwrap().commit(set, Durability::Synced).unwrap();
    }
    let text = version_file(dir).replace(&format!("version {FORMAT_VERSION}"), "version 1");
    fs::write(dir.join("store/VERSION"), text).unwrap();
}

fn version_file(dir: &Path) -> String {
    fs::read_to_string(dir.join("store/VERSION")).unwrap()
}

fn rows_of(store: &Store) -> Vec<Row> {
    let rows = |column: &Column| {
        let (column, all) = (*column, KeyRange::all());
        let rows = store.scan(column, &all, Order::Ascending, usize::MAX).unwrap();
        rows.into_iter().map(move |(key, value)| (column, key, value))
    };
    Column::ALL.iter().flat_map(rows).collect()
}

fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let entries = ["store", "store/db"].map(|folder| fs::read_dir(dir.join(folder)).unwrap());
    let paths = entries.into_iter().flatten().map(|entry| entry.unwrap().path());
    paths
        .filter(|path| path.is_file())
        .map(|path| (path.clone(), fs::read(path).unwrap()))
        .collect()
}

#[test]
fn each_column_declares_its_types_once() {
    let mut columns = Vec::from_iter(smt_replica::all_rows().iter().map(|rows| rows.column()));
    columns.sort();
    assert_eq!(columns, Column::ALL);
}

/// The hash is that of the decoded rows as text. So it also changes if a type reads the same bytes
/// differently, as when two fields of one size are swapped.
#[test]
fn every_kind_of_row_of_version_1_still_means_the_same() {
    const ADVICE: &str = "A stored type has changed. Raise FORMAT_VERSION and add a step to \
                          migration.rs of smt-store. Only then, or if nothing but a name has \
                          changed, correct the column's line in vectors/store/decoded.txt";
    let (dir, old) = (tempfile::tempdir().unwrap(), parse(VERSION_1));
    create_old(dir.path(), &old);
    let store = open(dir.path()).unwrap();
    assert_eq!(rows_of(&store).len(), old.len() + ADDED);
    let mut new = WriteSet::new();
    parse(VERSION_2).iter().for_each(|(column, key, value)| new.put(*column, key, value));
    store.commit(new, Durability::Synced).unwrap();
    let mut lines = BTreeSet::new();
    for typed in smt_replica::all_rows() {
        let column = typed.column();
        let mut rows = store.scan(column, &KeyRange::all(), Order::Ascending, usize::MAX).unwrap();
        if column == Column::CutBatch || INDEX.contains(&column) {
            rows.retain(|(key, value)| old.contains(&(column, key.clone(), value.clone())));
        }
        assert!(!rows.is_empty(), "no frozen row becomes one of column {column:?}");
        let decode = |(key, value): &(Vec<u8>, Vec<u8>)| {
            typed.decode(key, value).unwrap_or_else(|row| panic!("{row}. {ADVICE}"))
        };
        let text = format!("{:?}", Vec::from_iter(rows.iter().map(decode)));
        let hash = blake3::hash(text.as_bytes()).to_hex();
        lines.insert(format!("{column:?} {} {}", rows.len(), &hash[..16]));
    }
    let changed =
        Vec::from_iter(lines.iter().filter(|line| !DECODED.lines().any(|it| it == *line)));
    assert!(changed.is_empty(), "{changed:?}. {ADVICE}");
}

#[test]
fn examining_an_old_store_reads_it_converted_and_changes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    create_old(dir.path(), &parse(VERSION_1));
    let before = files(dir.path());
    let examined = rows_of(&Store::examine(dir.path(), &context()).unwrap().store);
    assert!(files(dir.path()) == before);
    assert!(examined == rows_of(&open(dir.path()).unwrap()));
    assert!(version_file(dir.path()).contains(&format!("\nversion {FORMAT_VERSION}\n")));
}

#[test]
fn a_store_that_changes_its_owner_is_still_converted() {
    let [moved, plain] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    [&moved, &plain].iter().for_each(|dir| create_old(dir.path(), &parse(VERSION_1)));
    Store::transfer(moved.path(), &context(), [IDENTITY, b"a seat"]).unwrap();
    let store = Store::open(moved.path(), &context(), b"a seat").unwrap();
    assert!(rows_of(&store) == rows_of(&open(plain.path()).unwrap()));
}

#[test]
fn a_store_from_before_the_first_release_is_refused_untouched() {
    let dir = tempfile::tempdir().unwrap();
    create_old(dir.path(), &parse(UNRELEASED));
    let before = files(dir.path());
    let examined = Store::examine(dir.path(), &context()).map(drop);
    let moved = Store::transfer(dir.path(), &context(), [IDENTITY, b"a seat"]);
    let foreign = Store::open(dir.path(), &context(), b"another network").map(drop);
    for error in [open(dir.path()).map(drop), examined, moved, foreign].map(Result::unwrap_err) {
        let text = error.to_string();
        assert!(text.contains("before release 0.1.0") && text.contains("--from"), "{text}");
    }
    assert!(files(dir.path()) == before);
}

#[test]
fn a_damaged_store_of_version_1_is_not_called_unreleased() {
    for damaged in [Column::Cut, Column::Report, Column::Prepared] {
        let (dir, mut rows) = (tempfile::tempdir().unwrap(), parse(VERSION_1));
        rows.iter_mut().filter(|row| row.0 == damaged).for_each(|row| row.2.truncate(9));
        create_old(dir.path(), &rows);
        assert_eq!(rows_of(&open(dir.path()).unwrap()).len(), rows.len() + ADDED);
    }
}

/// Without `STORE_DIR`, it does nothing.
#[test]
#[ignore = "started by another test as a process of its own"]
fn child_process_converts_a_store() {
    if let Some(dir) = std::env::var_os("STORE_DIR") {
        open(Path::new(&dir)).unwrap();
    }
}

/// Kills a conversion before each of its syncs in turn, once with a loss of power and once without.
#[test]
fn a_conversion_survives_a_kill_and_a_power_loss_at_every_sync() {
    // Enough outputs of operations for several commits and flushes.
    let outputs = |n: u32| {
        let id = blake3::hash(&n.to_le_bytes());
        (Column::Outcome, [&id.as_bytes()[..], &[1]].concat(), id.as_bytes().repeat(30))
    };
    let rows = Vec::from_iter(parse(VERSION_1).into_iter().chain((0..5_000).map(outputs)));
    let old = tempfile::tempdir().unwrap();
    create_old(old.path(), &rows);
    let expected = rows_of(&Store::examine(old.path(), &context()).unwrap().store);
    assert_eq!(expected.len(), rows.len() + ADDED);

    let (mut half_done, mut has_finished) = (0, false);
    for sync in 1.. {
        for loses_power in [false, true] {
            let disk = Disk::new();
            let dir = disk.dir().join("node");
            copy(old.path(), &dir);
            let mut child = Command::new(std::env::current_exe().unwrap());
            child.args(["--exact", "store_migration::child_process_converts_a_store", "--ignored"]);
            child.env("STORE_DIR", &dir).env("DROPSYNC_KILL_AT", sync.to_string());
            disk.attach(&mut child);
            let status = child.output().unwrap().status;
            assert!(status.success() || status.signal() == Some(9), "{status}");
            has_finished = status.success();
            if loses_power {
                disk.lose_power();
            }
            half_done += u32::from(version_file(&dir).contains("\nrows 1\n"));
            // Release 0.1.0 would open a store that says version 1, so that must have its rows.
            if version_file(&dir).contains("\nversion 1\n") {
                let text = version_file(&dir);
                let as_current = text.replace("version 1", &format!("version {FORMAT_VERSION}"));
                fs::write(dir.join("store/VERSION"), as_current).unwrap();
                let mut found = rows_of(&Store::examine(&dir, &context()).unwrap().store);
                found.retain(|row| !INDEX.contains(&row.0) || rows.contains(row));
                assert!(BTreeSet::from_iter(&found) == BTreeSet::from_iter(&rows), "sync {sync}");
                fs::write(dir.join("store/VERSION"), text).unwrap();
            }
            assert!(rows_of(&open(&dir).unwrap()) == expected, "sync {sync}, {loses_power}");
        }
        if has_finished {
            break;
        }
    }
    assert!(half_done >= 4, "only {half_done} kills have hit the conversion");
}
