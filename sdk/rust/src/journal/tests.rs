use super::*;
use crate::blocking::block_on;
use crate::store::crash;
use proptest::prelude::*;
use smt_types::crypto::SecretKey;
use smt_types::{Amount, Payment};
use std::collections::BTreeSet;
use std::fs;
use std::sync::{Arc, Barrier};

const NETWORK: NetworkId = NetworkId(7);

fn key() -> SecretKey {
    SecretKey::from_seed([1; 32])
}

fn signed(seq: u64, amount: u64) -> Entry {
    let payment = Payment::new(NETWORK, key().public(), Seq(seq), Address([9; 32]), Amount(amount));
    Entry { signed: payment.sign(&key()), key: None }
}

fn keyed(seq: u64, key: &str) -> Entry {
    Entry { key: Some(key.into()), ..signed(seq, 5) }
}

/// The limit against hangs, in seconds.
const LONG_S: u64 = 60;

fn open(dir: &Path) -> Journal {
    Journal::open(dir, NETWORK, key().public().address())
}

fn lock_within(journal: &Journal, seconds: u64) -> Result<LockedJournal> {
    block_on(journal.lock(Instant::now() + Duration::from_secs(seconds)))
}

fn lock(dir: &Path) -> LockedJournal {
    lock_within(&open(dir), LONG_S).unwrap()
}

/// Does what `send` does before the payment may leave the process.
fn sign_next(dir: &Path, amount: u64, key: Option<&str>) -> Result<Entry> {
    let journal = open(dir);
    let lock = lock_within(&journal, LONG_S)?;
    let entry = match key.map(|key| journal.by_key(key)).transpose()?.flatten() {
        Some(entry) => entry,
        None => {
            let seq = plan(Seq(0), None, &journal.recent()?).unwrap().sign_at;
            lock.record(Entry { key: key.map(str::to_owned), ..signed(seq.0, amount) })?
        }
    };
    journal.make_durable(slice::from_ref(&entry)).map(|()| entry)
}

#[test]
fn entry_reads_back_and_is_made_once() {
    let dir = tempfile::tempdir().unwrap();
    let lock = lock(dir.path());
    assert_eq!(lock.record(signed(3, 5)).unwrap(), signed(3, 5));
    assert_eq!(lock.record(signed(3, 5)).unwrap(), signed(3, 5));
    for other in [signed(3, 6), keyed(3, "a")] {
        assert!(matches!(lock.record(other), Err(JournalError::OtherPayment { seq: Seq(3), .. })));
    }
    assert_eq!(open(dir.path()).entry(Seq(3)).unwrap(), Some(signed(3, 5)));
    assert_eq!(open(dir.path()).entry(Seq(4)).unwrap(), None);
    let longest = keyed(4, &"\n".repeat(MAX_KEY_BYTES));
    lock.record(longest.clone()).unwrap();
    assert_eq!(open(dir.path()).entry(Seq(4)).unwrap(), Some(longest));
}

#[test]
fn payment_of_another_network_or_account_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let lock = lock(dir.path());
    let record = |signed| lock.record(Entry { signed, key: None });
    let other = Payment { network: NetworkId(8), ..signed(0, 5).signed.payment }.sign(&key());
    assert!(matches!(record(other), Err(JournalError::Foreign { network: NetworkId(8), .. })));
    let stranger = SecretKey::from_seed([2; 32]);
    let other = Payment { payer: stranger.public(), ..signed(0, 5).signed.payment }.sign(&stranger);
    assert!(matches!(record(other), Err(JournalError::Foreign { .. })));
    assert!(open(dir.path()).seqs().unwrap().is_empty());
}

#[test]
fn damaged_entry_still_holds_its_seq() {
    let dir = tempfile::tempdir().unwrap();
    let lock = lock(dir.path());
    lock.record(signed(0, 5)).unwrap();
    let path = open(dir.path()).path(Seq(0), "payment");
    let intact = fs::read(&path).unwrap();
    for at in 0..intact.len() - 1 {
        let mut bytes = intact.clone();
        bytes[at] ^= 1;
        fs::write(&path, &bytes).unwrap();
        assert!(open(dir.path()).entry(Seq(0)).is_err(), "byte {at}");
        assert!(lock.record(signed(0, 5)).is_err());
    }
    fs::write(&path, b"").unwrap();
    assert!(lock.record(signed(0, 6)).is_err());
    assert!(open(dir.path()).recent().unwrap().contains_key(&Seq(0)));
}

/// The same journal twice, as two calls see it: on disk, and in memory.
fn in_both_stores(test: impl Fn(Journal, Journal)) {
    let dir = tempfile::tempdir().unwrap();
    for store in [Store::on_disk(dir.path()), Store::in_memory()] {
        let journal = || Journal::within(&store, NETWORK, key().public().address());
        test(journal(), journal());
    }
}

#[test]
fn outcome_is_told_once_there_is_one() {
    in_both_stores(|journal, _| {
        lock_within(&journal, 0).unwrap().record(signed(0, 5)).unwrap();
        journal.reported(Seq(0)).unwrap();
        let on_its_way =
            Note { state: State::Signed, is_open: true, is_certified: false, is_accepted: true };
        assert_eq!(journal.note(Seq(0)).unwrap(), on_its_way);
        journal.finish(&[(Seq(0), b"first".to_vec())]).unwrap();
        journal.finish(&[(Seq(0), b"second".to_vec())]).unwrap();
        assert_eq!(journal.receipt(Seq(0)).unwrap().unwrap(), b"first");
        assert_eq!(journal.open_entries().unwrap(), [signed(0, 5)]);
        journal.reported(Seq(0)).unwrap();
        assert_eq!(
            journal.note(Seq(0)).unwrap(),
            Note { state: State::Paid, is_open: false, ..on_its_way }
        );
        // Submitting it again does not reopen it.
        lock_within(&journal, 0).unwrap().record(signed(0, 5)).unwrap();
        assert!(journal.open_entries().unwrap().is_empty());
    });
}

#[test]
fn payment_is_claimed_as_long_as_somebody_is_at_work_on_it() {
    in_both_stores(|first, second| {
        lock_within(&first, 0).unwrap().record(signed(0, 5)).unwrap();
        let clone = first.clone();
        drop(first);
        assert!(!second.is_left_over(Seq(0)).unwrap() && !second.claim(Seq(0)).unwrap());
        drop(clone);
        assert!(second.is_left_over(Seq(0)).unwrap());
        second.mark_dead(Seq(0), Fate::Void).unwrap();
        second.reported(Seq(0)).unwrap();
        assert!(!second.claim(Seq(0)).unwrap(), "its outcome was received");
    });
}

#[test]
fn paying_reads_only_the_newest_and_the_open_payments() {
    in_both_stores(|journal, _| {
        for seq in 0..8 {
            let entry = lock_within(&journal, 0)
                .unwrap()
                .record(keyed(seq, &format!("order {seq}")))
                .unwrap();
            journal.make_durable(&[entry]).unwrap();
            journal.finish(&[(Seq(seq), b"receipt".to_vec())]).unwrap();
            if seq != 2 {
                journal.reported(Seq(seq)).unwrap();
            }
        }
        assert_eq!(journal.recent().unwrap().into_keys().collect::<Vec<_>>(), [Seq(2), Seq(7)]);
        assert_eq!(journal.by_key("order 4").unwrap(), Some(keyed(4, "order 4")));
        assert_eq!(journal.by_key("order 8").unwrap(), None);
    });
}

/// Only a file system without working locks lets it come so far.
#[test]
fn second_payment_with_a_key_may_not_be_sent() {
    in_both_stores(|journal, _| {
        let lock = lock_within(&journal, 0).unwrap();
        let [first, second] = [0, 1].map(|seq| lock.record(keyed(seq, "order")).unwrap());
        journal.make_durable(&[first]).unwrap();
        assert!(journal.make_durable(&[second]).is_err());
    });
}

/// Crashes at every step of the file operations, then goes on as a new process would.
#[test]
fn no_crash_gives_a_seq_or_a_key_to_two_payments() {
    for steps in 0..16 {
        let dir = tempfile::tempdir().unwrap();
        let mut left: Vec<Entry> = Vec::new();
        for (round, key) in [(0, None), (1, Some("a")), (2, None), (3, Some("b"))] {
            crash::AFTER.set(Some(steps));
            let first = sign_next(dir.path(), 100 + round, key);
            crash::AFTER.set(None);
            assert!(steps < 15 || first.is_ok(), "a step is not tested");
            // Only these may have been sent. A different request after the crash is the worst case.
            left.extend(first);
            left.push(sign_next(dir.path(), 200 + round, key).unwrap());
        }
        for entry in &left {
            assert_eq!(
                open(dir.path()).entry(entry.seq()).unwrap().as_ref(),
                Some(entry),
                "{steps} steps"
            );
        }
        let all = open(dir.path()).open_entries().unwrap();
        assert_eq!(
            all.iter().filter_map(|entry| entry.key.as_deref()).collect::<Vec<_>>(),
            ["a", "b"]
        );
        // Seqs have no gap: a crash loses no number, and hides no payment.
        assert_eq!(
            open(dir.path()).seqs().unwrap(),
            (0..all.len() as u64).map(Seq).collect::<Vec<_>>()
        );
    }
}

/// Crashes at every step of recording a run, then records the rest as a new process would.
#[test]
fn crash_leaves_the_first_payments_of_a_run_with_their_keys() {
    let (keys, mut steps) = (["a", "b", "c", "d"], 0);
    let run: Vec<_> = (0..).zip(keys).map(|(seq, key)| keyed(seq, key)).collect();
    let receipts: Vec<_> = (0..4).map(|seq| (Seq(seq), vec![seq as u8; 100])).collect();
    let complete = |dir: &Path| {
        let journal = open(dir);
        let known = journal.by_keys(&keys)?;
        assert_eq!(known, run[..known.len()]);
        lock_within(&journal, 0)?.record_all(&run[known.len()..])?;
        journal.make_durable(&run)?;
        journal.finish(&receipts)?;
        journal.close(&[0, 1, 2, 3].map(Seq))
    };
    loop {
        let dir = tempfile::tempdir().unwrap();
        crash::AFTER.set(Some(steps));
        let first = complete(dir.path());
        crash::AFTER.set(None);
        complete(dir.path()).unwrap();
        let journal = open(dir.path());
        assert_eq!(
            (journal.by_keys(&keys).unwrap(), journal.open_entries().unwrap()),
            (run.clone(), vec![])
        );
        assert!(
            receipts
                .iter()
                .all(|(seq, receipt)| journal.receipt(*seq).unwrap().as_ref() == Some(receipt))
        );
        if first.is_ok() {
            break;
        }
        steps += 1;
    }
}

#[test]
fn another_genesis_with_the_same_number_has_a_directory_of_its_own() {
    let dir = tempfile::tempdir().unwrap();
    let of = |byte| {
        let pin = folder::Pin {
            hash: smt_types::Digest([byte; 32]),
            file: smt_types::Digest([byte; 32]),
        };
        pin.directory(dir.path(), NETWORK).unwrap()
    };
    assert_eq!(of(1), folder::network_dir(dir.path(), NETWORK));
    assert!(of(2) != of(1) && of(2) != of(3));
}

#[test]
fn racing_wallets_get_a_seq_each() {
    const WALLETS: u64 = 4;
    const PAYMENTS: u64 = 8;
    let dir = Arc::new(tempfile::tempdir().unwrap());
    let start = Arc::new(Barrier::new(WALLETS as usize));
    let threads: Vec<_> = (0..WALLETS)
        .map(|wallet| {
            let (dir, start) = (Arc::clone(&dir), Arc::clone(&start));
            std::thread::spawn(move || {
                start.wait();
                (0..PAYMENTS)
                    .map(|n| sign_next(dir.path(), 1 + wallet * PAYMENTS + n, None).unwrap())
                    .collect::<Vec<_>>()
            })
        })
        .collect();
    let all: Vec<_> = threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect();
    let seqs: BTreeSet<_> = all.iter().map(|entry| entry.seq().0).collect();
    assert_eq!(seqs, (0..WALLETS * PAYMENTS).collect());
}

/// Without a working lock, as on some network file systems, a file's name can still be used only
/// once.
#[test]
fn racing_records_at_one_seq_have_one_winner() {
    let dir = Arc::new(tempfile::tempdir().unwrap());
    for seq in 0..16 {
        let start = Arc::new(Barrier::new(3));
        let threads: Vec<_> = (1..=3)
            .map(|amount| {
                let (dir, start) = (Arc::clone(&dir), Arc::clone(&start));
                std::thread::spawn(move || {
                    let journal = open(dir.path());
                    let elsewhere = Journal::within(&Store::in_memory(), NETWORK, journal.payer);
                    let unlocked = LockedJournal { journal, ..lock_within(&elsewhere, 0).unwrap() };
                    start.wait();
                    unlocked.record(signed(seq, amount))
                })
            })
            .collect();
        let outcomes: Vec<_> = threads.into_iter().map(|thread| thread.join().unwrap()).collect();
        assert_eq!(outcomes.iter().filter(|outcome| outcome.is_ok()).count(), 1, "seq {seq}");
    }
}

#[test]
fn busy_lock_is_said_after_the_time_allowed() {
    let dir = tempfile::tempdir().unwrap();
    let held = lock(dir.path());
    assert!(matches!(lock_within(&open(dir.path()), 0), Err(JournalError::Busy)));
    // Outcomes are written while another process signs.
    open(dir.path()).finish(&[(Seq(0), b"receipt".to_vec())]).unwrap();
    drop(held);
    assert!(lock_within(&open(dir.path()), 0).is_ok());
}

#[test]
fn plans_by_hand() {
    use State::{Dead, Paid, Signed};
    let held =
        |entries: &[(u64, State)]| entries.iter().map(|(seq, state)| (Seq(*seq), *state)).collect();
    let yes = |next, entries: &[(u64, State)]| {
        let plan = plan(Seq(next), None, &held(entries)).unwrap();
        (plan.resend.into_iter().map(|seq| seq.0).collect::<Vec<_>>(), plan.sign_at.0)
    };
    assert_eq!(yes(0, &[]), (vec![], 0));
    assert_eq!(yes(5, &[]), (vec![], 5), "used elsewhere: go on from there");
    assert_eq!(yes(5, &[(0, Signed)]), (vec![], 5), "passed without us");
    assert_eq!(yes(0, &[(0, Signed), (1, Signed)]), (vec![0, 1], 2));
    assert_eq!(yes(0, &[(0, Dead), (1, Signed)]), (vec![1], 2));
    assert_eq!(
        yes(0, &[(0, Signed), (1, Paid)]),
        (vec![], 2),
        "a receipt outranks an endpoint that is behind"
    );
    let no = |next, entries: &[(u64, State)]| plan(Seq(next), None, &held(entries)).unwrap_err();
    assert_eq!(no(1, &[(3, Signed)]), PlanError::Gap { missing: Seq(1), held: Seq(3) });
    assert_eq!(no(u64::MAX, &[(u64::MAX, Signed)]), PlanError::Exhausted);
    assert_eq!(no(0, &[(u64::MAX, Paid)]), PlanError::Exhausted);
    let asked =
        |next, seq, entries: &[(u64, State)]| plan(Seq(next), Some(Seq(seq)), &held(entries));
    assert_eq!(asked(1, 1, &[(3, Signed)]).unwrap(), Plan { resend: vec![], sign_at: Seq(1) });
    assert_eq!(asked(1, 3, &[(3, Signed)]), Err(PlanError::Used { asked: Seq(3), next: Seq(1) }));
    assert_eq!(asked(4, 2, &[]), Err(PlanError::Used { asked: Seq(2), next: Seq(4) }));
}

fn any_state() -> impl Strategy<Value = State> {
    use State::{Dead, Paid, Signed};
    prop_oneof![Just(Signed), Just(Signed), Just(Dead), Just(Paid)]
}

proptest! {
    #[test]
    fn plan_never_gives_a_seq_twice(
        next in 0u64..12,
        asked in proptest::option::of(0u64..16),
        held in proptest::collection::btree_map(0u64..16, any_state(), 0..10),
    ) {
        let held: BTreeMap<Seq, State> = held.into_iter().map(|(seq, state)| (Seq(seq), state)).collect();
        let paid = held.iter().filter(|(_, state)| **state != State::Signed).map(|(seq, _)| *seq).max();
        match plan(Seq(next), asked.map(Seq), &held) {
            Ok(plan) => {
                prop_assert!(!held.contains_key(&plan.sign_at));
                prop_assert!(plan.sign_at >= Seq(next));
                prop_assert!(paid.is_none_or(|paid| plan.sign_at > paid));
                prop_assert!(plan.resend.iter().all(|seq| held[seq] == State::Signed));
                if asked.is_none() {
                    // Nothing unfinished is left out before the new payment.
                    let floor = paid.map_or(next, |paid| next.max(paid.0 + 1));
                    let open = held.range(Seq(floor)..plan.sign_at).filter(|(_, p)| **p == State::Signed);
                    prop_assert_eq!(open.map(|(seq, _)| *seq).collect::<Vec<_>>(), plan.resend);
                    prop_assert!(held.range(plan.sign_at..).next().is_none());
                }
            }
            Err(PlanError::Gap { missing, held: later }) => {
                prop_assert!(missing < later && !held.contains_key(&missing) && held.contains_key(&later));
            }
            Err(PlanError::Used { asked: seq, .. }) => {
                prop_assert!(held.contains_key(&seq) || seq < Seq(next) || paid.is_some_and(|paid| seq <= paid));
            }
            Err(error) => prop_assert!(false, "{error}"),
        }
    }
}
