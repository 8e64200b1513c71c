//! A store with endless writes and as many deletions does not grow.

use smt_store::{Column, Durability, Store, StoreContext, StoreError, WriteSet};

/// Rows of an epoch: small ones under keys without order, and one long one, as a batch is.
const ROWS: u64 = 400;
const LONG: usize = 60 << 10;
/// Bytes that they take, about.
const EPOCH_BYTES: u64 = LONG as u64 + ROWS * (33 + 60);
/// Epochs that are kept.
const KEPT: u64 = 100;

/// A key that follows from two numbers and has no order.
fn key(epoch: u64, row: u64) -> [u8; 32] {
    *blake3::hash(&[epoch.to_be_bytes(), row.to_be_bytes()].concat()).as_bytes()
}

/// Bytes that cannot be packed.
fn noise(epoch: u64, row: u64, length: usize) -> Vec<u8> {
    let mut bytes = vec![0; length];
    blake3::Hasher::new().update(&key(epoch, row)).finalize_xof().fill(&mut bytes);
    bytes
}

#[test]
fn deleted_epochs_give_their_place_back() {
    let dir = tempfile::tempdir().unwrap();
    // Small buffers, so that a little data goes the way of much.
    let context = StoreContext::new(8 << 20, 2 << 20);
    let store = Store::open(dir.path(), &context, b"space").unwrap();
    let mut largest = 0;
    for epoch in 0..12 * KEPT {
        let mut set = WriteSet::new();
        for row in 0..ROWS {
            set.put(Column::Payment, &key(epoch, row), noise(epoch, row, 60));
        }
        set.put(Column::Batch, &key(epoch, ROWS), noise(epoch, ROWS, LONG));
        if let Some(old) = epoch.checked_sub(KEPT) {
            (0..ROWS).for_each(|row| set.delete(Column::Payment, &key(old, row)));
            set.delete(Column::Batch, &key(old, ROWS));
        }
        store.commit(set, Durability::Buffered).unwrap();
        if epoch >= 4 * KEPT {
            largest = largest.max(store.table_bytes().unwrap());
        }
    }
    let kept = KEPT * EPOCH_BYTES;
    println!(
        "kept {} KiB, the tables took up to {} KiB, all written {} KiB",
        kept >> 10,
        largest >> 10,
        (12 * kept) >> 10
    );
    assert!(largest < 4 * kept, "{largest} bytes for {kept}");
    store.compact();
    let compact = store.table_bytes().unwrap();
    assert!(compact < kept + kept / 4, "{compact} bytes for {kept} after compaction");
}

#[test]
fn a_copy_changes_alone_and_takes_the_place_of_its_store_or_goes() {
    let dir = tempfile::tempdir().unwrap();
    let context = StoreContext::new(8 << 20, 2 << 20);
    let open = || Store::open(dir.path(), &context, b"copy").unwrap();
    let set = |store: &Store, value: &[u8]| {
        let mut set = WriteSet::new();
        set.put(Column::Payment, b"key", value);
        store.commit(set, Durability::Synced).unwrap();
    };
    let get = |store: &Store| store.get(Column::Payment, b"key").unwrap().unwrap();
    let store = open();
    set(&store, b"old");
    // Whatever happens before the exchange: the store is as it was, and the copy goes.
    let copy = store.copy(&context, b"copy").unwrap();
    assert_eq!(get(&copy), b"old");
    set(&copy, b"new");
    copy.compact();
    let place = copy.dir().to_path_buf();
    assert_eq!((get(&store), get(&copy)), (b"old".to_vec(), b"new".to_vec()));
    drop((store, copy));
    let store = open();
    assert!(get(&store) == b"old" && !place.exists());
    // One that is open cannot move, and neither can one that does not exist.
    let copy = store.copy(&context, b"copy").unwrap();
    set(&copy, b"new");
    assert!(matches!(store.replace_by_copy(), Err(StoreError::Locked { .. })));
    drop(copy);
    assert_eq!(get(&open()), b"old");
    assert!(matches!(open().replace_by_copy(), Err(StoreError::Io { .. })));
    let store = open();
    set(&store.copy(&context, b"copy").unwrap(), b"new");
    store.replace_by_copy().unwrap();
    assert!(get(&open()) == b"new" && !place.exists());
}
