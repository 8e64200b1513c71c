//! A liar of four can fill only its own share of memory, and keeps only the disk space that it pays
//! for.

use super::cuts::{LIAR, certify, payment, votes_on, with_liar};
use super::liars::{next_proposal, report_after, signed};
use super::*;
use smt_consensus::prune::{Horizon, Pruner};
use smt_consensus::replica::Voting;
use smt_consensus::{Column, Write};
use smt_sim::keys::sign_payment;
use smt_sim::random::Random;
use smt_sim::shape::START_US;
use smt_types::RequestId;
use smt_types::batch::BatchPath;
use smt_types::message::NodeId;
use smt_types::payment::call_memo;
use smt_types::report::MAX_CONTESTED;
use smt_types::{Address, Batch, Bitmap, Excerpt, Payment, SignedPayment};

/// The liar's batch of one real payment, and 200 kB of payments that cannot be applied.
fn padded(lab: &Lab, number: u64, real: SignedPayment) -> Batch {
    let long = |seq| {
        let memo = Bounded::truncated(vec![7; 1_000]);
        sign_payment(Payment { memo, ..payment(lab, 8, seq, 1).payment })
    };
    forge::batch(lab, LIAR, number, [real].into_iter().chain((1..200).map(long)).collect())
}

fn stored_bytes(lab: &Lab, node: usize) -> usize {
    let batches = lab.places[node].store.rows().filter(|(column, ..)| *column == Column::Batch);
    batches.map(|(.., row)| row.len()).sum()
}

#[test]
fn a_real_payment_keeps_no_junk_on_disk() {
    let mut lab = with_liar();
    let batches = Vec::from_iter((0..4).map(|n| padded(&lab, n, payment(&lab, 0, n, 1))));
    for batch in &batches {
        let votes = votes_on(&mut lab, batch, &[0, 1, 2]);
        certify(&mut lab, batch, &votes, 0);
    }
    lab.live(2 * SECOND, |_| true);
    lab.restart(0);
    lab.live(13 * SECOND, |_| true);

    // What is left suffices for receipts, and for a node that replays the cuts.
    for Batch { header, payments, .. } in &batches {
        let store = &lab.places[0].store;
        let (excerpt, vote) = stored::BATCHES.get(store, header.digest()).unwrap();
        let path = excerpt.tree().unwrap().path(0).unwrap();
        assert_eq!(path.root(payments[0].leaf(), header.count), Some(header.root));
        assert!(vote.is_some() && stored::applied(store, &header.digest()).len() == 3);
    }
    let follower = lab.add(NodeId::follower(lab.places[0].id.shard));
    lab.live(3 * SECOND, |_| true);
    assert_eq!(lab.balance(follower, &lab.owner(0, 0).address), 396);
    assert!([0, 1, follower].iter().all(|node| stored_bytes(&lab, *node) < 5_000));
}

/// Deletes what a replica that retains all payments deletes within a day.
fn thin_all(lab: &mut Lab, node: usize) {
    let horizon = Horizon { whole: lab.replica(node).decided(), ..Horizon::default() };
    let (mut pruner, store) = (Pruner::new(lab.shape.shards[0]), &mut lab.places[node].store);
    for _ in 0..100 {
        let writes = pruner.next(store, &horizon);
        store.write(&writes);
    }
}

#[test]
fn a_change_of_seat_keeps_no_junk_on_disk() {
    let mut lab = with_liar();
    let batches = Vec::from_iter((0..4).map(|n| padded(&lab, n, payment(&lab, 0, n, 1))));
    let votes = Vec::from_iter(batches.iter().map(|batch| votes_on(&mut lab, batch, &[0, 1, 2])));
    certify(&mut lab, &batches[0], &votes[0], 0);
    let change = lab.places[LIAR].machine.change_to(40);
    (0..3).for_each(|node| lab.approve(node, std::slice::from_ref(&change)));
    lab.live(30 * SECOND, |_| true);
    assert!(lab.replica(0).committee().since() > Epoch(0));
    assert!(stored_bytes(&lab, 0) < 5_000, "{} bytes", stored_bytes(&lab, 0));

    thin_all(&mut lab, 0);
    let stored = |n: usize| stored::BATCHES.get(&lab.places[0].store, batches[n].header.digest());
    assert_eq!(stored(0).unwrap().0.payment(0), Some(&batches[0].payments[0]));
    assert!(stored(1).is_none());
}

/// The liar lets a batch grow old at replica 2 before the others certify it. The cut then comes
/// while the pruner of that replica is between reading and writing.
#[test]
fn a_slice_of_the_pruner_is_dropped_if_a_cut_has_taken_from_its_batch() {
    let mut lab = with_liar();
    // Replica 2 cannot vote for this payment yet, so it holds no lock that would bring it back.
    let batch = forge::batch(&lab, LIAR, 0, vec![payment(&lab, 0, 1, 1)]);
    votes_on(&mut lab, &batch, &[2]);
    // A gateway's newest batch is never pruned.
    let newest = forge::batch(&lab, LIAR, 1, vec![payment(&lab, 1, 9, 1)]);
    votes_on(&mut lab, &newest, &[2]);
    lab.live(20 * SECOND, |_| true);
    lab.submit(0, &payment(&lab, 0, 0, 1));
    lab.live(3 * SECOND, |_| true);
    let (shard, decided) = (lab.places[2].id.shard, lab.replica(2).decided());
    let store = &mut lab.places[2].store;
    let (horizon, mut pruner) = (Horizon::new(&*store, shard, decided, 3), Pruner::new(shard));
    let deletes_batches = |slice: &[Write]| slice.iter().any(|it| it.column == Column::Batch);
    loop {
        let slice = pruner.next(&*store, &horizon);
        assert!(!slice.is_empty(), "the old batch is not pruned");
        if deletes_batches(&slice) {
            break;
        }
        store.write(&slice);
    }
    assert!(pruner.is_current(&*store));

    let votes = votes_on(&mut lab, &batch, &[0, 1]);
    certify(&mut lab, &batch, &votes, 0);
    lab.live(2 * SECOND, |_| true);
    let (store, digest) = (&mut lab.places[2].store, batch.header.digest());
    assert!(!pruner.is_current(&*store));
    pruner.start_again();
    while let slice @ [_, ..] = pruner.next(&*store, &horizon).as_slice() {
        store.write(slice);
    }
    assert!(stored::BATCHES.has(&*store, digest));
    assert!(stored::APPLIED.get(&*store, (digest, ReplicaIndex(2))).is_some());
}

/// A client sends each gateway another list of long payments with the same seqs.
#[test]
fn void_payments_take_little_disk_and_not_for_long() {
    let mut lab = Lab::with(0, 4);
    let long = |lab: &Lab, gateway: usize, seq| {
        let (payee, memo) = (Address::of_object([1; 32]), call_memo(0, &[7; 1_000]).unwrap());
        let short = payment(lab, 0, seq, 1).payment;
        let request = RequestId::new(START_US + 1_000 * seq, [gateway as u8; 10]);
        sign_payment(Payment { payee, memo, request, ..short })
    };
    // A gateway that has just started sends 256 payments at once.
    for (gateway, seq) in (0..4).flat_map(|gateway| (0..256).rev().map(move |seq| (gateway, seq))) {
        lab.submit(gateway, &long(&lab, gateway, seq));
    }
    lab.live(3 * SECOND, |_| true);
    let [first, last] = [0, 255].map(|seq| long(&lab, 1, seq));
    let bytes = |lab: &Lab| lab.places[0].store.rows().map(|(.., row)| row.len()).sum::<usize>();
    assert!(bytes(&lab) < 682_000, "{} bytes", bytes(&lab));
    let stored = stored::void_payment(&lab.places[0].store, &first.payment.id());
    assert_eq!(stored, Some((first, Epoch(1))));

    thin_all(&mut lab, 0);
    assert!(bytes(&lab) < 170_000, "{} bytes", bytes(&lab));
    let void = stored::VOIDS.get(&lab.places[0].store, last.payment.id());
    assert_eq!(void, Some((last.payment.slot(), Epoch(1))), "its wallet can still get a proof");
}

#[test]
fn copies_of_a_payment_are_pruned_without_costing_a_vote() {
    let mut lab = with_liar();
    let copies =
        Vec::from_iter((0..8).map(|n| forge::batch(&lab, LIAR, n, vec![payment(&lab, 0, 0, 1)])));
    let votes = Vec::from_iter(copies.iter().map(|batch| votes_on(&mut lab, batch, &[0, 1])));
    copies.iter().zip(&votes).for_each(|(batch, votes)| certify(&mut lab, batch, votes, 0));
    let applied = Vec::from_iter(lab.mail.iter().filter(|mail| mail.from == 0).cloned());
    lab.live(25 * SECOND, |_| true);
    assert_eq!(stored::decision(&lab.places[0].store, Epoch(1)).unwrap().value.bits.len(), 1);

    // All payments are retained, so only the paid batch and the gateway's newest one stay.
    thin_all(&mut lab, 0);
    assert_eq!(lab.places[0].store.len(Column::Batch), 2);

    applied.into_iter().for_each(|mail| lab.hand(LIAR, 0, mail.message));
    copies.iter().zip(&votes).for_each(|(batch, votes)| certify(&mut lab, batch, votes, 0));
    let twin = forge::batch(&lab, LIAR, 3, vec![payment(&lab, 1, 0, 1)]);
    assert!(votes_on(&mut lab, &twin, &[0]).is_empty());
    assert_eq!(*lab.replica(0).voting(), Voting::Yes);
}

#[test]
fn a_batch_of_passed_slots_costs_no_search_of_the_index() {
    let mut lab = with_liar();
    let (paid, rival) = (payment(&lab, 0, 0, 1), payment(&lab, 0, 0, 2));
    lab.submit(0, &paid);
    lab.live(4 * SECOND, |_| true);
    for (number, old) in (0..).zip([paid, rival]) {
        // The simulator panics if a replica reads this row.
        let row = stored::PAYMENTS.delete(old.payment.id());
        lab.places[0].store.write(&[Write { value: Some(Vec::new()), ..row }]);
        let batch = forge::batch(&lab, LIAR, number, vec![old]);
        let votes = votes_on(&mut lab, &batch, &[0]);
        assert!(matches!(&votes[..], [vote] if vote.bits.is_empty()));
    }
}

#[test]
fn a_copy_that_is_certified_after_its_cut_gets_an_applied_record() {
    let mut lab = with_liar();
    let paid = payment(&lab, 0, 0, 1);
    let copy = forge::batch(&lab, LIAR, 0, vec![paid.clone()]);
    let votes = votes_on(&mut lab, &copy, &[1, 2]);
    lab.submit(0, &paid);
    lab.live(4 * SECOND, |_| true);

    votes_on(&mut lab, &copy, &[0]);
    let record = |lab: &Lab| {
        stored::APPLIED.get(&lab.places[0].store, (copy.header.digest(), ReplicaIndex(0)))
    };
    assert_eq!(record(&lab), None);
    let votes = [votes, vec![forge::vote(LIAR, &copy, |_| true)]].concat();
    lab.hand(LIAR, 0, Message::Certificate(Box::new(forge::certificate(&votes))));
    assert!(record(&lab).is_some_and(|record| record.bits.is_full()));
    assert_eq!(lab.balance(0, &lab.owner(0, 0).address), 399);
}

#[test]
fn a_flood_of_requests_uses_up_only_its_sender_s_answers() {
    let mut lab = with_liar();
    let batch = padded(&lab, 0, payment(&lab, 0, 0, 1));
    votes_on(&mut lab, &batch, &[0]);
    let ask = Ask::Excerpt(batch.header.digest(), Bitmap::from_fn(200, |index| index == 0));
    let mut is_answered = |from| {
        lab.mail.clear();
        lab.hand(from, 0, Message::Ask(ask.clone()));
        !lab.mail.is_empty()
    };
    assert!((100..200).contains(&(0..400).filter(|_| is_answered(LIAR)).count()));
    assert!(is_answered(1));

    lab.mail.clear();
    lab.hand(2, 0, Message::Ask(Ask::Excerpt(batch.header.digest(), Bitmap::zeros(200))));
    assert!(lab.mail.is_empty(), "an empty excerpt would be malformed");
}

#[test]
fn old_reports_get_no_more_decisions_than_requests_do() {
    let mut lab = with_liar();
    let report = signed(report_after(&next_proposal(&mut lab), LIAR));
    lab.live(2 * SECOND, |_| true);
    let is_answered = |lab: &mut Lab| {
        lab.mail.clear();
        lab.hand(LIAR, 0, report.clone());
        !lab.mail.is_empty()
    };
    assert!(is_answered(&mut lab));
    assert!((0..200_000).any(|_| !is_answered(&mut lab)));
}

#[test]
fn a_flood_of_rivals_displaces_only_its_sender_s_own() {
    let mut lab = with_liar();
    for (from, seq) in (1..1_000).map(|seq| (LIAR, seq)).chain([(1, 1_000)]) {
        lab.hand(from, 0, Message::Contested(Box::new([1, 2].map(|n| payment(&lab, 0, seq, n)))));
    }
    assert_eq!(lab.replica(0).contested(), MAX_CONTESTED / 4 + 1);
    assert!(lab.mail.is_empty(), "nothing is passed on in our name");
}

#[test]
fn excerpts_of_any_payments_verify_and_join() {
    let (lab, mut random) = (with_liar(), Random::new(1));
    for count in (1..40).chain([1_023, 1_024]) {
        let batch = forge::batch(
            &lab,
            LIAR,
            0,
            (0..count).map(|seq| payment(&lab, 0, seq.into(), 1)).collect(),
        );
        let leaves = Vec::from_iter(batch.payments.iter().map(SignedPayment::leaf));
        let whole = Excerpt::from(batch.clone());
        let [mut bits, more] =
            [50, 400].map(|share| Bitmap::from_fn(count, |_| random.chance(share)));
        let mut part = whole.clone().only(&bits).unwrap();
        assert_eq!(part.is_consistent(), !bits.is_empty());
        for index in bits.iter() {
            assert_eq!(part.payment(index), batch.payments.get(usize::from(index)));
            assert_eq!(part.tree().unwrap().path(index), BatchPath::of(&leaves, index));
        }
        let shifted = Bitmap::from_fn(count, |index| bits.get((index + 1) % count));
        assert!(shifted == bits || !Excerpt { bits: shifted, ..part.clone() }.is_consistent());
        let siblings = Bounded::truncated([&part.siblings[..], &[Digest::ZERO]].concat());
        assert!(!Excerpt { siblings, ..part.clone() }.is_consistent());

        part.join(&whole.clone().only(&more).unwrap());
        bits.join(&more);
        assert_eq!(Some(part), whole.only(&bits), "{count} payments");
    }
}
