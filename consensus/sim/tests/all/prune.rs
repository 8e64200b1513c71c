//! Old epochs are deleted: all of them, at any moment, and without harm to who goes on.

use smt_consensus::ports::Column;
use smt_consensus::prune::{Horizon, Pruner};
use smt_consensus::replica::Voting;
use smt_consensus::stored::Key as _;
use smt_consensus::{Ledger as _, index, stored};
use smt_ledger::objects::built_in;
use smt_sim::callers::{COUNT, add};
use smt_sim::lab::{Lab, pay};
use smt_sim::random::Random;
use smt_sim::store::Store;
use smt_sim::{forge, keys};
use smt_types::cut::Phase;
use smt_types::message::{Message, Records};
use smt_types::{
    Address, BatchNumber, Bitmap, Bounded, Digest, Epoch, PaymentId, ReplicaIndex, Seq,
    ShardAddress, View,
};
use std::collections::BTreeMap;

/// Epochs that are kept here.
const RETAINED: u64 = 3;

/// Three shards with payments inside and between them in their first epochs, and quiet ones after
/// that.
fn aged() -> (Lab, Vec<PaymentId>) {
    let mut lab = Lab::new(1);
    let (a, b, far) = (lab.owner(0, 0), lab.owner(0, 1), lab.owner(3, 0));
    let payments = [pay(&a, 0, b.address, 5), pay(&a, 1, far.address, 6), pay(&b, 0, a.address, 7)];
    for payment in &payments {
        lab.submit(0, payment);
        lab.live(50_000, |_| true);
    }
    lab.submit(3, &pay(&far, 0, a.address, 8));
    lab.live(16_000_000, |_| true);
    assert_eq!(lab.balance(0, &a.address), 400 - 5 - 6 + 7 + 8);
    (lab, payments.iter().map(|payment| payment.payment.id()).collect())
}

/// As the daemon works it out, but for headers, of which it keeps a thousand.
fn horizon(lab: &Lab, node: usize) -> Horizon {
    let (at, decided) = (&lab.places[node], lab.replica(node).decided());
    let mut horizon = Horizon::new(&at.store, at.id.shard, decided, RETAINED);
    assert!(horizon.epoch > Epoch(6), "{horizon:?} at epoch {decided}");
    assert!(horizon.epoch.0 <= decided.0 - RETAINED);
    let known = stored::remote_shards(&at.store);
    for (shard, first) in &mut horizon.headers {
        *first = known.get(shard).map_or(decided, |other| other.newest);
    }
    horizon
}

/// Deletes what is old of the first shard in at most so many steps; how many it took.
fn prune(store: &mut Store, horizon: &Horizon, steps: usize) -> usize {
    let mut pruner = Pruner::new(ShardAddress::new(1, 0).unwrap());
    for step in 0..steps {
        let writes = pruner.next(&*store, horizon);
        if writes.is_empty() {
            return step;
        }
        store.write(&writes);
    }
    steps
}

#[test]
fn everything_old_goes_but_what_somebody_may_still_ask_for() {
    let (mut lab, payments) = aged();
    let (horizon, shard) = (horizon(&lab, 0), lab.places[0].id.shard);
    let store = &mut lab.places[0].store;
    let before = store.clone();
    assert!(payments.iter().all(|id| stored::payment(store, id).is_some()));
    assert!(
        [Column::History, Column::Credited, Column::Indexed, Column::Outbox, Column::Inbox]
            .iter()
            .all(|column| store.len(*column) > 0)
    );
    prune(store, &horizon, usize::MAX);

    assert_eq!(stored::first_kept(store), horizon.epoch);
    // The rows of the index are still there, but no look-up finds them.
    assert!(payments.iter().all(|id| stored::payment(store, id).is_none()));
    assert!(stored::CREDITED.scan(store).keys().all(|id| {
        stored::credited(&before, id).is_some() && stored::credited(store, id).is_none()
    }));
    for column in [Column::CutBatch, Column::Indexed, Column::Outbox, Column::Inbox] {
        assert_eq!(store.len(column), 0, "{column:?}");
    }
    // The gateway's newest batch, with all that belongs to it.
    let newest = stored::newest_number(store, smt_types::Epoch(0), ReplicaIndex(0)).unwrap();
    let newest =
        stored::NUMBERS.get(store, (smt_types::Epoch(0), ReplicaIndex(0), newest)).unwrap();
    assert!(before.len(Column::Batch) > 1 && stored::BATCHES.get(store, newest).is_some());
    for (column, rows) in [
        (Column::Batch, 1),
        (Column::Certificate, 1),
        (Column::Forgotten, 1),
        (Column::LastForgotten, 1),
        (Column::Applied, 3),
    ] {
        assert_eq!(store.len(column), rows, "{column:?}");
    }
    assert_eq!([Column::Number, Column::Watermark].map(|column| store.len(column)), [1, 1]);
    for column in [Column::Cut, Column::OwnHeader, Column::Report, Column::Prepared] {
        let old = store
            .rows()
            .filter(|(of, key, _)| *of == column && *key < horizon.epoch.to_key().as_slice());
        assert_eq!(old.count(), 0, "{column:?}");
        assert!(store.len(column) > 0, "{column:?}");
    }
    // Headers that show credits stay: their shards may ask for them again.
    let headers = store
        .rows()
        .filter(|(column, key, _)| *column == Column::Header && key[..5] == shard.to_key());
    let old: Vec<u64> = headers
        .map(|(_, key, _)| u64::from_be_bytes(key[5..].try_into().unwrap()))
        .filter(|epoch| *epoch < horizon.headers[&shard].0)
        .collect();
    assert_eq!(old.len(), 1, "{old:?}");
}

/// Who keeps all payments keeps of old epochs what payments need, and of those without any nothing.
#[test]
fn without_a_limit_payments_stay_and_empty_epochs_go() {
    let (mut lab, payments) = aged();
    let old = horizon(&lab, 0);
    let horizon = Horizon { epoch: Epoch(0), ..old };
    let store = &mut lab.places[0].store;
    let before = store.clone();
    prune(store, &horizon, usize::MAX);
    assert_eq!((stored::first_kept(store), stored::thinned(store)), (Epoch(0), horizon.whole));
    let of_payments = [
        Column::Payment,
        Column::CutBatch,
        Column::History,
        Column::Credited,
        Column::Indexed,
        Column::Batch,
        Column::Applied,
    ];
    for column in of_payments.into_iter().chain([Column::Inbox, Column::Certificate]) {
        assert_eq!(store.len(column), before.len(column), "{column:?}");
    }
    assert_eq!(store.len(Column::Outbox), 0, "no history points to consumed credits of the outbox");
    for id in &payments {
        let (_, _, epoch) = stored::payment(store, id).unwrap();
        assert!(
            index::contents(store, epoch).is_some() && stored::decision(store, epoch).is_some()
        );
    }
    for column in
        [Column::Cut, Column::OwnHeader, Column::Report, Column::Prepared, Column::CutVote]
    {
        let end = horizon.whole.to_key();
        let left = store.rows().filter(|(of, key, _)| *of == column && **key < end[..]).count();
        // Payments were made, or credited, in the first epochs alone.
        let wanted = if column == Column::Cut { store.len(Column::Indexed) } else { 0 };
        assert!(left == wanted && wanted < horizon.whole.0 as usize / 2, "{column:?}: {left}");
    }

    // Its own records of long ago are not missed, and it goes on from what is left.
    let report = stored::REPORTS.get(&before, (Epoch(2), View(0))).unwrap();
    lab.hand(1, 0, Message::Report(Box::new(report)));
    lab.restart(0);
    lab.live(3_000_000, |_| true);
    assert_eq!(*lab.replica(0).voting(), Voting::Yes);
}

#[test]
fn a_crash_between_any_two_slices_changes_nothing_in_the_end() {
    let (lab, _) = aged();
    let horizon = horizon(&lab, 0);
    let mut whole = lab.places[0].store.clone();
    let steps = prune(&mut whole, &horizon, usize::MAX);
    assert!(steps > 8, "{steps} steps");
    for done in 0..steps {
        let mut store = lab.places[0].store.clone();
        store.sync();
        prune(&mut store, &horizon, done);
        store.crash(&mut Random::new(done as u64));
        prune(&mut store, &horizon, usize::MAX);
        assert!(store.rows().eq(whole.rows()), "after a crash behind step {done}");
    }
}

#[test]
fn what_was_deleted_is_not_taken_for_lost() {
    let (mut lab, _) = aged();
    let (me, old) = (ReplicaIndex(0), lab.places[0].store.clone());
    let horizon = horizon(&lab, 0);
    prune(&mut lab.places[0].store, &horizon, usize::MAX);

    // A peer that is far behind returns, and repeats, what this replica has signed long ago.
    let first =
        stored::NUMBERS.get(&old, (smt_types::Epoch(0), me, smt_types::BatchNumber(0))).unwrap();
    let (batch, vote) = stored::BATCHES.get(&old, first).unwrap();
    let applied = stored::APPLIED.get(&old, (first, me)).unwrap();
    let report = stored::REPORTS.get(&old, (Epoch(2), View(0))).unwrap();
    let cut_vote = stored::CUT_VOTES.get(&old, (Epoch(2), View(0), Phase::Prepare)).unwrap();
    let records = Records {
        votes: Bounded::truncated(vec![vote.clone().unwrap()]),
        applied: Some(applied.clone()),
        report: Some(report.clone()),
        cut_votes: Bounded::truncated(vec![cut_vote.clone()]),
        view_change: None,
        batch: Some(smt_types::evidence::SignedBatchHeader {
            header: batch.header.clone(),
            signature: batch.signature,
        }),
        log_vote: None,
        entry: None,
    };
    let certificate = stored::CERTIFICATES.get(&old, first).unwrap();
    let repeated = [
        Message::Records(Box::new(records)),
        Message::Applied(Box::new(applied)),
        Message::Report(Box::new(report)),
        Message::CutVote(Box::new(cut_vote)),
        Message::Certificate(Box::new(certificate)),
        Message::Batch(Box::new(batch.into_batch().unwrap()), None),
    ];
    for message in repeated {
        lab.hand(1, 0, message);
        assert_eq!(*lab.replica(0).voting(), Voting::Yes);
    }
    // Nothing is asked for that would come again and again.
    lab.deliver(|_| true);

    // It starts from what is left, votes, and goes on.
    lab.restart(0);
    lab.live(3_000_000, |_| true);
    assert_eq!(*lab.replica(0).voting(), Voting::Yes);
    let (a, b) = (lab.owner(0, 0), lab.owner(0, 1));
    lab.submit(0, &pay(&a, 2, b.address, 9));
    lab.live(3_000_000, |_| true);
    for node in 0..3 {
        assert_eq!(lab.replica(node).ledger().cut_seq(&a.address), Seq(3));
    }
}

/// Whether a replica that has just deleted old epochs retires when a peer shows it an applied
/// record of its own that it does not have. The record names the epoch `after` epochs after the
/// first one that is kept.
fn retires_for_a_missing_record(after: u64) -> bool {
    let (mut lab, _) = aged();
    let horizon = horizon(&lab, 0);
    prune(&mut lab.places[0].store, &horizon, usize::MAX);
    let committee = lab.shape.network.committee(lab.places[0].id.shard).unwrap().digest();
    let (bits, open_epoch) = (Bitmap::from_fn(1, |_| true), Epoch(horizon.epoch.0 + after));
    lab.hand(
        1,
        0,
        Message::Applied(Box::new(forge::applied(0, committee, Digest([9; 32]), bits, open_epoch))),
    );
    matches!(lab.replica(0).voting(), Voting::No(_))
}

/// While a cut is late, a record names the second epoch after the newest cut. Its batch may be
/// forgotten meanwhile, and is then deleted together with that cut.
#[test]
fn a_replayed_record_retires_a_replica_only_if_it_cannot_have_been_deleted() {
    assert!(!retires_for_a_missing_record(1));
    assert!(retires_for_a_missing_record(2));
}

#[test]
fn a_deleted_number_gets_no_second_vote() {
    let (mut lab, _) = aged();
    let horizon = horizon(&lab, 1);
    let (since, gateway) = (Epoch(0), ReplicaIndex(0));
    let store = &mut lab.places[1].store;
    let first = stored::NUMBERS.get(store, (since, gateway, BatchNumber(0))).unwrap();
    let (batch, _) = stored::BATCHES.get(store, first).unwrap();
    prune(store, &horizon, usize::MAX);
    assert_eq!(stored::NUMBERS.get(store, (since, gateway, BatchNumber(0))), None);
    store.sync();
    lab.restart(1);
    lab.live(1_000_000, |_| true);
    let (a, b) = (lab.owner(0, 0), lab.owner(0, 1));
    let rival = forge::batch(&lab, 0, 0, vec![pay(&a, 2, b.address, 9)]);
    for batch in [batch.into_batch().unwrap(), rival] {
        let digest = batch.header.digest();
        lab.hand(0, 1, Message::Batch(Box::new(batch), None));
        assert!(!lab.mail.iter().any(|mail| matches!(mail.message, Message::Vote(..))));
        assert!(!stored::BATCHES.has(&lab.places[1].store, digest));
    }
}

/// Payments inside and between shards, to nobody and at void slots, and operations, in every epoch.
#[test]
fn under_steady_traffic_only_the_history_grows() {
    let mut lab = Lab::new(1);
    let (here, there) = (lab.places[0].id.shard, lab.places[3].id.shard);
    let (a, b, far, cheat) = (lab.owner(0, 0), lab.owner(0, 1), lab.owner(3, 0), lab.owner(0, 2));
    let stray = |shard: ShardAddress| {
        (0..=255).map(|byte| Address::of_object([byte; 32])).find(|to| shard.contains(to))
    };
    let mut pruner = Pruner::new(here);
    let mut sizes: Vec<BTreeMap<Column, (usize, usize)>> = Vec::new();
    for round in 0..60 {
        lab.submit(0, &pay(&a, round, far.address, 1));
        lab.submit(
            1,
            &pay(&b, round, stray(if round % 2 == 0 { here } else { there }).unwrap(), 1),
        );
        lab.submit(3, &pay(&far, round, a.address, 1));
        lab.operate(2, round, &add(keys::public_key(4, 0), built_in(here), round, COUNT, 1));
        // Each replica locks another payment, so that none is certified.
        let seq = lab.replica(0).ledger().cut_seq(&cheat.address).0;
        (0..3).for_each(|node| lab.submit(node, &pay(&cheat, seq, a.address, 1 + node as u64)));
        lab.live(1_000_000, |_| true);
        let (decided, store) = (lab.replica(0).decided(), &mut lab.places[0].store);
        let horizon = Horizon::new(store, here, decided, RETAINED);
        let horizon = Horizon { headers: horizon.credits.clone(), ..horizon };
        while let writes @ [_, ..] = pruner.next(&*store, &horizon).as_slice() {
            store.write(writes);
        }
        let mut size = BTreeMap::<Column, (usize, usize)>::new();
        for (column, key, value) in store.rows() {
            let (rows, bytes) = size.entry(column).or_default();
            (*rows, *bytes) = (*rows + 1, *bytes + key.len() + value.len());
        }
        sizes.push(size);
    }
    let most = |rounds: std::ops::Range<usize>, column: &Column| {
        let sizes = sizes[rounds].iter().filter_map(|size| size.get(column));
        sizes.fold((0, 0), |most, size| (size.0.max(most.0), size.1.max(most.1)))
    };
    // A node's store drops the rows of the index itself.
    let may_grow = [&index::COLUMNS[..], &[Column::HistoryNode]].concat();
    for column in Column::ALL.iter().filter(|column| !may_grow.contains(column)) {
        let (early, late) = (most(20..36, column), most(44..60, column));
        // One row an epoch would be 24 more.
        assert!(
            late.0 <= early.0 + 4 && late.1 <= early.1 + early.1 / 8,
            "{column:?}: {early:?}, and then {late:?}"
        );
    }
    for column in [
        Column::Void,
        Column::Outbox,
        Column::Inbox,
        Column::Outcome,
        Column::ObjectLog,
        Column::Number,
        Column::CutBatch,
    ] {
        assert!(most(44..60, &column).0 > 0, "{column:?}");
    }
    let nodes = sizes[59][&Column::HistoryNode];
    assert!(
        nodes.0 as u64 <= 2 * lab.replica(0).decided().0 && nodes.1 == 41 * nodes.0,
        "{nodes:?}"
    );
    assert_eq!(*lab.replica(0).voting(), Voting::Yes);
}
