//! The rules from which the progress of cuts follows (protocol.md 4.9), each against a liar of
//! four.

use super::liars::{next_proposal, report_after, signed};
use super::*;
use smt_consensus::Column;
use smt_consensus::planted::{ARE_BUILT_IN, Bug, plant, plant_with_assertions};
use smt_consensus::ports::Known;
use smt_sim::lab::Mail;
use smt_sim::random::Random;
use smt_sim::shape::shape_with;
use smt_types::cut::Proposal;
use smt_types::report::{Report, SourceCount};
use smt_types::vote::Vote;
use smt_types::{Address, Batch, Bitmap, Excerpt, Limits, SignedPayment};

pub(super) const LIAR: usize = 3;

/// Four seats, of which the test plays the last.
pub(super) fn with_liar() -> Lab {
    let mut lab = Lab::with(0, 4);
    lab.stop(LIAR);
    lab
}

pub(super) fn payment(lab: &Lab, owner: usize, seq: u64, amount: u64) -> SignedPayment {
    pay(&lab.owner(0, owner), seq, lab.owner(0, 9).address, amount)
}

fn next_seq(lab: &Lab, node: usize, owner: usize) -> u64 {
    lab.replica(node).ledger().cut_seq(&lab.owner(0, owner).address).0
}

/// Sends the liar's batch to `voters`, and returns their votes.
pub(super) fn votes_on(lab: &mut Lab, batch: &Batch, voters: &[usize]) -> Vec<Vote> {
    for voter in voters {
        lab.hand(LIAR, *voter, Message::Batch(Box::new(batch.clone()), None));
    }
    let vote = |mail: Mail| match mail.message {
        Message::Vote(vote, _) => Some(*vote),
        _ => None,
    };
    lab.mail.extract_if(.., |mail| mail.to == LIAR).filter_map(vote).collect()
}

/// Sends the signers of `votes` a certificate in which the liar accepts only the payment at
/// `index`.
pub(super) fn certify(lab: &mut Lab, batch: &Batch, votes: &[Vote], index: u16) {
    let certificate =
        forge::certificate(&[votes, &[forge::vote(LIAR, batch, |at| at == index)]].concat());
    for vote in votes {
        lab.hand(LIAR, vote.replica.0.into(), Message::Certificate(Box::new(certificate.clone())));
    }
}

fn naming(batch: &Batch, index: u16) -> BatchBits {
    let header = &batch.header;
    let bits = Bitmap::from_fn(header.count, |at| at == index);
    BatchBits { gateway: header.gateway, number: header.number, header: header.digest(), bits }
}

/// Lets one cut pass, and returns an empty report of the liar for the next.
fn next_report(lab: &mut Lab) -> Report {
    let report = report_after(&next_proposal(lab), LIAR);
    lab.live(50_000, |_| true);
    report
}

/// Replicas 0 and 1 apply two payments, each on another vote of the liar. Replica 2 has another
/// batch with that number.
fn certify_behind_a_twin(lab: &mut Lab) {
    let payments = [0, 1, 2].map(|owner| payment(lab, owner, 0, 1));
    let batch = forge::batch(lab, LIAR, 0, payments.to_vec());
    let twin = forge::batch(lab, LIAR, 0, vec![payment(lab, 3, 7, 1)]);
    votes_on(lab, &twin, &[2]);
    let votes = votes_on(lab, &batch, &[0, 1]);
    (0..2).for_each(|index| certify(lab, &batch, &votes, index));
}

#[test]
fn a_report_is_obtainable_despite_a_twin_batch_and_a_double_vote() {
    let mut lab = with_liar();
    certify_behind_a_twin(&mut lab);
    lab.live(1_400_000, |_| true);
    assert_eq!([0, 1].map(|owner| next_seq(&lab, 2, owner)), [1, 1], "in the first view");
    assert_eq!((lab.replica(2).shelved(), lab.places[2].store.len(Column::Shelf)), (0, 0));
}

#[test]
fn a_preparer_serves_the_value_after_a_restart() {
    let mut lab = with_liar();
    certify_behind_a_twin(&mut lab);
    let named = next_proposal(&mut lab).value.bits[0].clone();
    lab.live(300_000, |mail| !matches!(mail.message, Message::CutVote(_)));
    assert!(
        stored::CUT_VOTES.get(&lab.places[2].store, (Epoch(1), View(0), Phase::Prepare)).is_some()
    );
    lab.restart(2);
    lab.hand(0, 2, Message::Ask(Ask::Excerpt(named.header, named.bits)));
    assert!(lab.mail.iter().any(|mail| matches!(mail.message, Message::Excerpt(_, Some(_)))));
}

/// A state sync skips the cut that would have cleared the shelf, and leaves its rows in the store.
#[test]
fn a_shelf_that_has_outlived_its_cut_pays_nothing_twice_and_is_cleared() {
    let mut lab = with_liar();
    certify_behind_a_twin(&mut lab);
    next_proposal(&mut lab);
    lab.live(300_000, |mail| !matches!(mail.message, Message::CutVote(_)));
    let row = |(key, value)| stored::SHELF.put(key, &value);
    let shelf = Vec::from_iter(stored::SHELF.scan(&lab.places[2].store).rows().map(row));
    lab.live(5 * SECOND, |_| true);
    lab.stop(2);
    lab.places[2].store.write(&shelf);
    lab.start(2);
    assert_eq!(lab.replica(2).shelved(), 2);
    lab.live(3 * SECOND, |_| true);
    assert_eq!([0, 1].map(|owner| next_seq(&lab, 2, owner)), [1, 1]);
    assert_eq!((lab.replica(2).shelved(), lab.places[2].store.len(Column::Shelf)), (0, 0));
    assert_works(&mut lab, &[0, 1]);
}

#[test]
fn a_prepared_value_is_decided_without_its_data() {
    let (mut lab, payer, payee) = Lab::triad();
    lab.submit(0, &pay(&payer, 0, payee.address, 5));
    let is_commit = |mail: &Mail| matches!(&mail.message, Message::CutVote(vote) if vote.phase == Phase::Commit);
    lab.live(1_100_000, |mail| mail.to != 2 && !is_commit(mail));
    lab.stop(1);
    lab.mail.clear();
    lab.live(3 * SECOND, |mail| !matches!(mail.message, Message::Batch(..) | Message::Excerpt(..)));
    let without_data = [0, 2].map(|node| next_seq(&lab, node, 0));
    lab.live(SECOND, |_| true);
    assert_eq!((without_data, next_seq(&lab, 2, 0)), ([1, 0], 1));
}

#[test]
fn the_shelf_takes_only_named_and_certified_payments() {
    let mut lab = with_liar();
    let report = next_report(&mut lab);
    let batch = forge::batch(&lab, LIAR, 0, (0..2).map(|seq| payment(&lab, 0, seq, 1)).collect());
    let votes =
        [votes_on(&mut lab, &batch, &[0, 1]), vec![forge::vote(LIAR, &batch, |_| true)]].concat();
    for index in 0..2 {
        let bits = Bounded::truncated(vec![naming(&batch, index)]);
        lab.hand(LIAR, 2, signed(Report { bits, view: View(index.into()), ..report.clone() }));
    }
    let mut offer = |index, votes: &[Vote]| {
        let excerpt = Excerpt::from(batch.clone()).only(&naming(&batch, index).bits).unwrap();
        lab.hand(
            LIAR,
            2,
            Message::Excerpt(Box::new(excerpt), Some(Box::new(forge::certificate(votes)))),
        );
        lab.replica(2).shelved()
    };
    assert_eq!(offer(1, &votes), 0, "only the first list counts");
    assert_eq!(offer(0, &votes[1..]), 0, "two votes are no quorum");
    assert_eq!(offer(0, &votes), 1);
}

#[test]
fn later_views_repeat_the_first_list() {
    let mut lab = with_liar();
    let is_passed_on = |mail: &Mail| !matches!(mail.message, Message::Proposal(_));
    lab.submit(0, &payment(&lab, 0, 0, 1));
    lab.live(1_100_000, is_passed_on);
    lab.submit(0, &payment(&lab, 0, 1, 1));
    lab.hand(LIAR, 0, Message::Contested(Box::new([1, 2].map(|n| payment(&lab, 1, 0, n)))));
    lab.restart(1);
    lab.live(3 * SECOND, is_passed_on);
    for place in &lab.places[..LIAR] {
        let reports = stored::reports(&place.store, Epoch(1));
        assert!(reports.len() > 1 && reports.iter().all(|report| report.has_list_of(&reports[0])));
    }
}

#[test]
fn an_unsound_report_displaces_no_honest_one() {
    let mut lab = with_liar();
    let report = next_report(&mut lab);
    lab.live(800_000, |_| true);
    // The liar reports a certified payment behind a slot that only it and the proposer list.
    let batch = forge::batch(&lab, LIAR, 0, (0..2).map(|seq| payment(&lab, 0, seq, 1)).collect());
    let votes = votes_on(&mut lab, &batch, &[1, 2]);
    certify(&mut lab, &batch, &votes, 1);
    lab.hand(LIAR, 2, Message::Contested(Box::new([1, 2].map(|n| payment(&lab, 0, 0, n)))));
    let bits = Bounded::truncated(vec![naming(&batch, 1)]);
    let contested = Bounded::truncated(vec![batch.payments[0].payment.slot()]);
    lab.hand(LIAR, 2, signed(Report { bits, contested, ..report }));
    lab.live(400_000, |_| true);
    assert_eq!(epoch(&lab, 0), 2);
}

/// Step 3 of the argument. Few messages find room, so the ledger refunds many in the same cut.
#[test]
fn any_union_of_sound_reports_can_be_executed() {
    let limits = Limits { arrivals_max: 8, ..Limits::DEVELOPMENT };
    let (mut lab, mut random) = (Lab::of(&shape_with(0, 4, limits)), Random::new(1));
    let empty = next_proposal(&mut lab).value;
    let objects = [1, 2, 3].map(|n| Address::of_object([n; 32]));
    let is_sound = |runs: [&[SignedPayment]; 2]| {
        let payments = Vec::from_iter(runs.into_iter().flatten().map(Known::from));
        lab.replica(0).ledger().check_cut(&empty, &payments, &[]).is_ok()
    };
    let mut unions = 0;
    for round in 0..5_000 {
        let [one, other] = [(round % 2, 1), (1 - round % 2, 10)].map(|(owner, count)| {
            let owner = lab.owner(0, owner);
            let half = lab.balance(0, &owner.address) / 2;
            let draw = |seq| pay(&owner, seq, random.pick(&objects), random.pick(&[1, 1, 1, half]));
            Vec::from_iter((0..count).map(draw))
        });
        for other in (6..=10).map(|count| &other[..count]).filter(|other| is_sound([other, &[]])) {
            assert!(is_sound([&one, other]), "round {round}: {} payments", other.len());
            unions += 1;
        }
    }
    assert!(unions > 1_000, "{unions}");
}

#[test]
fn one_cut_voids_two_colliding_lists() {
    for size in [3, 4] {
        let mut lab = Lab::with(0, size);
        lab.stop(usize::from(size) - 1);
        for seq in (0..100).rev() {
            (0..2).for_each(|gateway| {
                lab.submit(gateway, &payment(&lab, 0, seq, 1 + gateway as u64))
            });
        }
        lab.live(1_200_000, |_| true);
        assert_eq!((epoch(&lab, 0), next_seq(&lab, 0, 0)), (1, 100), "{size} seats");
        assert_eq!(lab.balance(0, &lab.owner(0, 0).address), 400);
        assert_works(&mut lab, &[0, 1]);
    }
}

#[test]
fn a_liar_cannot_stretch_a_run_over_another_payer_s_room_or_void_alone() {
    let mut lab = with_liar();
    let report = next_report(&mut lab);
    let mut slots = Vec::from_iter((0..3).map(|owner| payment(&lab, owner, 0, 1).payment.slot()));
    slots.sort();
    let runs = Bounded::truncated(slots.iter().map(|slot| (*slot, u16::MAX)).collect());
    lab.hand(LIAR, 2, signed(Report { contested: Bounded::truncated(slots), runs, ..report }));
    for (owner, node) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
        lab.hand(
            LIAR,
            node,
            Message::Contested(Box::new([1, 2].map(|n| payment(&lab, owner, 0, n)))),
        );
    }
    lab.live(1_200_000, |_| true);
    // A cut voids at most 1,024 seqs.
    assert_eq!([0, 1, 2].map(|owner| next_seq(&lab, 0, owner)), [512, 512, 0]);
}

#[test]
fn four_liars_of_nine_cannot_attest_a_credit() {
    let mut lab = Lab::with(1, 9);
    (9..27).for_each(|node| lab.stop(node));
    let mut proposal = next_proposal(&mut lab);
    let credit = forge::credit(lab.owner(9, 0).address, 0, [1; 32], lab.owner(0, 0).address, 7);
    let (source, parcels) = (lab.places[9].id.shard, forge::one_by_one(&[credit]));
    let point = SourceCount { source, count: 1, epoch: Epoch(1), chain: parcels[0].after().chain };
    proposal.value.consumed = Bounded::truncated(vec![point]);
    let mut reports = proposal.reports.to_vec();
    for report in reports.iter_mut().filter(|report| (1..5).contains(&report.replica.0)) {
        report.sources = proposal.value.consumed.clone();
        report.signature = StandIn::new(report.replica.0.into()).sign(&report.digest());
    }
    let signature = StandIn::new(1).sign(&proposal.digest());
    let proposal = Proposal { reports: Bounded::truncated(reports), signature, ..proposal };
    lab.hand(1, 0, Message::Proposal(Box::new(proposal)));
    let parcels = Stretch(Bounded::truncated(parcels));
    lab.hand(1, 0, Message::Chain(Box::new(ChainPart { source, parcels })));
    assert!(stored::CUT_VOTES.scan(&lab.places[0].store).under(Epoch(1)).first().is_none());
}

#[test]
fn a_bug_stops_the_replica_before_it_signs() {
    if !ARE_BUILT_IN {
        return;
    }
    plant_with_assertions(Bug::IgnoreLock);
    let outcome = std::panic::catch_unwind(|| {
        let mut lab = with_liar();
        for (number, amount) in [(0, 1), (1, 2)] {
            let batch = forge::batch(&lab, LIAR, number, vec![payment(&lab, 0, 0, amount)]);
            votes_on(&mut lab, &batch, &[0]);
        }
    });
    plant(None);
    assert!(outcome.unwrap_err().downcast::<String>().unwrap().contains("breaks the lock"));
}
