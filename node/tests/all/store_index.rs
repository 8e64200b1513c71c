//! The index answers the same from memory and from its tables, survives crashes, and gives its
//! space back.

use crate::support::dropsync::Disk;
use crate::support::net::copy;
use smt_consensus::index::{COLUMNS, CutRows};
use smt_consensus::ports::RequestKey;
use smt_consensus::stored::{self, Key as _, Manifest};
use smt_store::{Column, Durability, KeyRange, Order, Store, StoreContext, StoreError, WriteSet};
use smt_types::batch::Batch;
use smt_types::crypto::SecretKey;
use smt_types::{
    Address, Amount, BatchHeader, BatchNumber, Bounded, Digest, Epoch, NetworkId, Payment,
    ReplicaIndex, RequestId, Seq, ShardAddress, Signature, SignedPayment,
};
use std::fs;
use std::ops::{Range, RangeInclusive};
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::Command;

const IDENTITY: &[u8] = b"an index";
const PAYERS: u8 = 20;
const PAYEE: Address = Address([7; 32]);
/// Stands for "flush now".
const ALL: Epoch = Epoch(u64::MAX);

/// Memory holds about 50 cuts.
fn context() -> StoreContext {
    StoreContext::new(4 << 20, 1 << 20)
}

fn open(dir: &Path) -> Result<Store, StoreError> {
    Store::open(dir, &context(), IDENTITY)
}

/// In each epoch, every payer pays once.
fn payments(epoch: u64) -> Vec<Payment> {
    static KEYS: std::sync::LazyLock<Vec<SecretKey>> = std::sync::LazyLock::new(|| {
        (1..=PAYERS).map(|payer| SecretKey::from_seed([payer; 32])).collect()
    });
    let payment = |key: &SecretKey| Payment {
        request: RequestId::new(epoch * 1_000_000, [1; 10]),
        ..Payment::new(NetworkId(1), key.public(), Seq(epoch), PAYEE, Amount(1))
    };
    KEYS.iter().map(payment).collect()
}

fn key_of(payment: &Payment) -> RequestKey {
    RequestKey::new(&payment.payer.address(), payment.request).unwrap()
}

fn execute(store: &Store, epoch: u64) -> WriteSet {
    execute_with(store, epoch, payments(epoch))
}

/// Returns what a cut commits, and adds its rows to the index, as the core does.
fn execute_with(store: &Store, epoch: u64, payments: Vec<Payment>) -> WriteSet {
    let count = u16::try_from(payments.len()).unwrap();
    let sign = |payment| SignedPayment { payment, signature: Signature([0; 64]) };
    let header = BatchHeader {
        network: NetworkId(1),
        shard: ShardAddress::ROOT,
        committee: Digest::ZERO,
        gateway: ReplicaIndex(0),
        number: BatchNumber(epoch),
        root: Digest::ZERO,
        count,
        lamport: Default::default(),
        dense: Default::default(),
    };
    let (digest, epoch) = (header.digest(), Epoch(epoch));
    let payments = Bounded::truncated(payments.into_iter().map(sign).collect());
    let batch = Batch { header, signature: Signature([0; 64]), payments };
    let stored = [stored::BATCHES.put(digest, &(batch.into(), None))];
    store.commit(stored.as_slice().into(), Durability::Buffered).unwrap();
    let manifest = Manifest {
        shard: ShardAddress::ROOT,
        batches: vec![digest],
        payments: (0..count).map(|index| (0, index)).collect(),
        parcels: Vec::new(),
        paid: Vec::new(),
        fees: None,
        has_histories: true,
    };
    let mut writes = Vec::from_iter(manifest.batch_rows(epoch));
    writes.push(stored::UNINDEXED.put(epoch, &manifest));
    store.add_to_index(CutRows::read(store, epoch, manifest));
    writes.as_slice().into()
}

fn run(store: &Store, epochs: RangeInclusive<u64>) {
    for epoch in epochs {
        store.commit(execute(store, epoch), Durability::Buffered).unwrap();
        store.flush_index_if_due(Epoch(0)).unwrap();
    }
}

/// Checks that the index has the rows of exactly the cuts of `epochs`, and the ids of `ids`.
fn check(store: &Store, epochs: Range<u64>, ids: Range<u64>) {
    for epoch in 0..epochs.end + 1 {
        for (payment, index) in payments(epoch).iter().zip(0..).step_by(7) {
            let found = stored::PAYMENTS.get(store, payment.id());
            assert_eq!(found, epochs.contains(&epoch).then_some((Epoch(epoch), 0, index)));
            let user = stored::REQUESTS.get(store, key_of(payment));
            assert_eq!(user, ids.contains(&epoch).then(|| payment.id()), "epoch {epoch}");
        }
    }
    let received = |epoch| (0..PAYERS.into()).map(move |nth| (PAYEE, Epoch(epoch), true, nth));
    let mut history = Vec::from_iter(epochs.flat_map(received));
    for order in [Order::Ascending, Order::Descending] {
        let range = KeyRange::prefix(&PAYEE.0);
        let all = store.select(stored::HISTORY, &range, order, usize::MAX).unwrap();
        assert!(all.iter().map(|(key, _)| key).eq(&history), "{order:?}");
        history.reverse();
        // The tables' filters must hide no row from a range that begins or ends between two rows.
        let rows = |range| store.select(stored::HISTORY, &range, order, usize::MAX).unwrap().len();
        let middle = (PAYEE, Epoch(60), false, 0u64).to_key();
        assert_eq!(rows(range.clone().before(&middle)) + rows(range.from(&middle)), all.len());
        assert_eq!(rows(KeyRange::all().from(&[0; 32]).before(&[0xff; 32])), 2 * all.len());
    }
    let keys = Vec::from_iter(stored::REQUESTS.scan(store).keys());
    assert!(keys.is_sorted() && keys.len() == ids.count() * usize::from(PAYERS));
    store.check_reads().unwrap();
}

/// Prunes the epochs before `first`, as far as the index is concerned.
fn prune(store: &Store, first: u64) {
    store.flush_index_if_due(Epoch(first)).unwrap();
    let old = stored::INDEXED.scan(store).keys().filter(|epoch| epoch.0 < first);
    let mut writes = Vec::from_iter(old.map(|epoch| stored::INDEXED.delete(epoch)));
    writes.push(stored::PRUNED.put((), &Epoch(first)));
    store.commit(writes.as_slice().into(), Durability::Buffered).unwrap();
    store.prune_index().unwrap();
}

#[test]
fn memory_tables_and_copies_give_the_same_rows() {
    let dir = tempfile::tempdir().unwrap();
    let store = open(dir.path()).unwrap();
    run(&store, 1..=130);
    let in_memory = stored::UNINDEXED.scan(&store).keys().count();
    assert!((1..64).contains(&in_memory), "{in_memory} cuts are not flushed");
    check(&store, 1..131, 1..131);
    check(&store.copy(&context(), IDENTITY).unwrap(), 1..131, 1..131);
    store.replace_by_copy().unwrap();
    check(&Store::examine(dir.path(), &context()).unwrap().store, 1..131, 1..131);
    check(&open(dir.path()).unwrap(), 1..131, 1..131);
}

/// A large table has its filter in several parts, and an account's rows can lie across two.
#[test]
fn large_tables_hide_no_row_of_any_account() {
    const PAYEES: u64 = 10_000;
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(dir.path(), &StoreContext::new(64 << 20, 64 << 20), IDENTITY).unwrap();
    let payee = |number: u64| Address(*blake3::hash(&(number % PAYEES).to_be_bytes()).as_bytes());
    let plain = payments(1).remove(0);
    for epoch in 1..=70 {
        let pay = |number| Payment { seq: Seq(number), payee: payee(number), ..plain.clone() };
        let payments = (epoch * 1_000..).take(1_000).map(pay).collect();
        store.commit(execute_with(&store, epoch, payments), Durability::Buffered).unwrap();
        if epoch % 35 == 0 {
            store.flush_index_if_due(ALL).unwrap();
        }
    }
    for order in [Order::Ascending, Order::Descending] {
        let rows = |account: Address| {
            store.select(stored::HISTORY, &KeyRange::prefix(&account.0), order, usize::MAX).unwrap()
        };
        assert_eq!(rows(plain.payer.address()).len(), 70_000);
        (0..PAYEES).for_each(|number| assert_eq!(rows(payee(number)).len(), 7, "payee {number}"));
    }
}

#[test]
fn the_seats_of_a_committee_flush_after_different_cuts() {
    for context in [context(), StoreContext::new(64 << 20, 64 << 20)] {
        let first_flush = |seat| {
            let dir = tempfile::tempdir().unwrap();
            let context = context.for_seat(smt_types::ReplicaIndex(seat));
            let store = Store::open(dir.path(), &context, IDENTITY).unwrap();
            (1..=80).find(|epoch| {
                run(&store, *epoch..=*epoch);
                !store.spans().is_empty()
            })
        };
        let epochs = [0, 1, 2, 3].map(|seat| first_flush(seat).unwrap());
        assert!(epochs.is_sorted_by(|one, next| one + 1 < *next), "{epochs:?}");
    }
}

#[test]
fn a_cut_that_was_never_committed_leaves_no_row() {
    let dir = tempfile::tempdir().unwrap();
    let store = open(dir.path()).unwrap();
    run(&store, 1..=3);
    drop(execute(&store, 4));
    store.flush_index_if_due(ALL).unwrap();
    check(&store, 1..5, 1..5);
    drop(store);
    check(&open(dir.path()).unwrap(), 1..4, 1..4);
}

#[test]
fn pruning_drops_whole_spans_and_keeps_the_request_ids() {
    let dir = tempfile::tempdir().unwrap();
    let store = open(dir.path()).unwrap();
    // A span ends with the first flush after pruning has reached it.
    for (epochs, pruned, kept) in
        [(1..=10, 5, 1), (11..=20, 10, 1), (21..=30, 12, 11), (31..=40, 35, 31), (41..=41, 42, 42)]
    {
        let end = epochs.end() + 1;
        run(&store, epochs);
        store.flush_index_if_due(ALL).unwrap();
        prune(&store, pruned);
        check(&store, kept..end, 1..end);
    }
    run(&store, 42..=50);
    prune(&store, 46);
    check(&store, 42..51, 1..51);
    store.rebuild_index().unwrap();
    drop(store);
    check(&open(dir.path()).unwrap(), 46..51, 1..51);
}

/// Version 1 has written its index there, and a planned restart its ids.
#[test]
fn rows_in_the_main_database_are_read_until_they_are_pruned_or_forgotten() {
    let [old, dir] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [old, store] = [&old, &dir].map(|dir| open(dir.path()).unwrap());
    run(&old, 1..=60);
    old.flush_index_if_due(ALL).unwrap();
    let mut set = WriteSet::new();
    for column in COLUMNS.into_iter().chain([Column::Indexed]) {
        let rows = old.scan(column, &KeyRange::all(), Order::Ascending, usize::MAX).unwrap();
        rows.iter().for_each(|(key, value)| set.put(column, key, value));
    }
    store.commit(set, Durability::Synced).unwrap();
    prune(&store, 30);
    run(&store, 61..=70);
    store.flush_index_if_due(ALL).unwrap();
    prune(&store, 60);
    check(&store, 1..71, 1..71);
    let last = payments(55).iter().map(key_of).max().unwrap();
    let forgotten = [stored::FORGOTTEN_IDS.put((), &last)];
    store.commit(forgotten.as_slice().into(), Durability::Buffered).unwrap();
    prune(&store, 61);
    store.commit([stored::REQUESTS.delete(last)].as_slice().into(), Durability::Synced).unwrap();
    drop(store);
    check(&open(dir.path()).unwrap(), 61..71, 56..71);
}

#[test]
fn the_tables_of_forgotten_ids_are_dropped() {
    let dir = tempfile::tempdir().unwrap();
    let store = open(dir.path()).unwrap();
    run(&store, 1..=1_500);
    let last = payments(1_400).iter().map(key_of).max().unwrap();
    let forgotten = [stored::FORGOTTEN_IDS.put((), &last)];
    store.commit(forgotten.as_slice().into(), Durability::Buffered).unwrap();
    // Only merged tables are dropped, and merges run in the background.
    let first = key_of(&payments(1)[0]);
    let waited = (0..600).find(|_| {
        std::thread::sleep(std::time::Duration::from_millis(50));
        store.prune_index().unwrap();
        !stored::REQUESTS.has(&store, first)
    });
    assert!(waited.is_some(), "the oldest id is still there");
    assert_eq!(stored::REQUESTS.scan(&store).after(last).keys().count(), 100 * usize::from(PAYERS));
}

#[test]
fn a_store_whose_index_has_lost_tables_is_refused() {
    let [dir, backup] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let (index, backup) = (dir.path().join("store/index"), backup.path().join("index"));
    run(&open(dir.path()).unwrap(), 1..=70);
    copy(&index, &backup);
    run(&open(dir.path()).unwrap(), 71..=140);
    fs::remove_dir_all(&index).unwrap();
    for is_restored in [false, true] {
        if is_restored {
            copy(&backup, &index);
        }
        let examined = Store::examine(dir.path(), &context()).map(drop);
        for error in [examined, open(dir.path()).map(drop)].map(Result::unwrap_err) {
            assert!(matches!(error, StoreError::Corrupt { .. }), "{error}");
            assert!(error.to_string().contains("store/index"), "{error}");
        }
    }
}

fn flush_after(dir: &Path, epochs: RangeInclusive<u64>) {
    let store = open(dir).unwrap();
    run(&store, epochs);
    store.flush_index_if_due(ALL).unwrap();
}

fn replace_index(dir: &Path, by: &Path) {
    fs::remove_dir_all(dir.join("store/index")).unwrap();
    copy(&by.join("store/index"), &dir.join("store/index"));
}

#[test]
fn the_index_of_an_interrupted_flush_does_not_pass_for_that_of_the_next() {
    let [first, parent] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let (first, crashed) = (first.path(), &parent.path().join("node"));
    flush_after(first, 1..=3);
    copy(first, crashed);
    run(&open(crashed).unwrap(), 4..=5);
    // The second flush has reached the index, but not the main database.
    flush_after(first, 4..=5);
    replace_index(crashed, first);
    flush_after(crashed, 6..=7);
    check(&open(crashed).unwrap(), 1..8, 1..8);
    replace_index(crashed, first);
    assert!(matches!(open(crashed), Err(StoreError::Corrupt { .. })));
}

#[test]
fn the_index_of_another_store_is_refused() {
    let [own, other] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    flush_after(own.path(), 1..=5);
    flush_after(other.path(), 1..=3);
    replace_index(own.path(), other.path());
    assert!(matches!(open(own.path()), Err(StoreError::Corrupt { .. })));
}

#[test]
fn a_damaged_vote_is_noticed_after_an_ingestion() {
    let dir = tempfile::tempdir().unwrap();
    let store = open(dir.path()).unwrap();
    let vote = b"a vote that was synced and sent";
    for epoch in 1..=3 {
        let mut set = execute(&store, epoch);
        set.put(Column::CutVote, &epoch.to_key(), vote);
        store.commit(set, Durability::Synced).unwrap();
        store.flush_index_if_due(ALL).unwrap();
    }
    drop(store);
    let files = fs::read_dir(dir.path().join("store/db")).unwrap().map(|it| it.unwrap().path());
    let log = files.filter(|path| path.extension().is_some_and(|it| it == "log")).max().unwrap();
    let mut bytes = fs::read(&log).unwrap();
    let at = bytes.windows(vote.len()).rposition(|window| window == vote).unwrap();
    bytes[at] ^= 1;
    fs::write(log, bytes).unwrap();
    assert!(matches!(open(dir.path()), Err(StoreError::Corrupt { .. })));
}

/// Without `STORE_DIR`, it does nothing.
#[test]
#[ignore = "started by another test as a process of its own"]
fn child_process_indexes_and_prunes() {
    let Some(dir) = std::env::var_os("STORE_DIR") else { return };
    let store = open(Path::new(&dir)).unwrap();
    for first in [1, 4] {
        run(&store, first..=first + 2);
        prune(&store, first + 1);
    }
}

#[test]
fn the_index_survives_a_kill_and_a_power_loss_at_every_sync() {
    let empty = tempfile::tempdir().unwrap();
    drop(open(empty.path()).unwrap());
    let mut flushed_twice = 0;
    for (sync, loses_power) in (1..).flat_map(|sync| [(sync, false), (sync, true)]) {
        let disk = Disk::new();
        let dir = disk.dir().join("node");
        copy(empty.path(), &dir);
        let mut child = Command::new(std::env::current_exe().unwrap());
        child.args(["--exact", "store_index::child_process_indexes_and_prunes", "--ignored"]);
        child.env("STORE_DIR", &dir).env("DROPSYNC_KILL_AT", sync.to_string());
        disk.attach(&mut child);
        let status = child.output().unwrap().status;
        assert!(status.success() || status.signal() == Some(9), "{status}");
        if loses_power {
            disk.lose_power();
        }
        let store = open(&dir).unwrap_or_else(|error| panic!("sync {sync}: {error}"));
        flushed_twice += u32::from(stored::INDEXED.has(&store, Epoch(6)));
        let end = stored::CUT_BATCHES.scan(&store).keys().count() as u64 + 1;
        let oldest = stored::PAYMENTS.scan(&store).values().map(|row| row.0.0).min().unwrap_or(1);
        assert!(oldest <= stored::pruned(&store).0.max(1), "sync {sync}");
        check(&store, oldest..end, 1..end);
        // The store goes on from there.
        run(&store, end..=end);
        store.flush_index_if_due(ALL).unwrap();
        check(&store, oldest..end + 1, 1..end + 1);
        if status.success() && loses_power {
            break;
        }
    }
    assert!(flushed_twice >= 2);
}
