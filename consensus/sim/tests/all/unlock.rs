//! Contested slots: what frees them, and what must not be lost with them.

use smt_consensus::{Ledger as _, Stage, stored};
use smt_sim::lab::{Lab, pay};
use smt_types::cut::Phase;
use smt_types::message::{Message, VoteRefusal};
use smt_types::{Bounded, Epoch, Seq};

/// The payer goes on behind a void slot, the voided payment stays void, and everybody hears of it.
#[test]
fn a_void_slot_frees_its_payer() {
    let (mut lab, payer, payee) = Lab::triad();
    let rivals = [1, 2].map(|n| pay(&payer, 0, lab.owner(0, n).address, 5));
    // Replica 1 is away: each of the others locks another payment.
    lab.stop(1);
    lab.submit(0, &rivals[0]);
    lab.submit(2, &rivals[1]);
    lab.live(5_000_000, |_| true);
    lab.start(1);
    lab.live(2_000_000, |_| true);
    for node in 0..3 {
        assert_eq!(lab.replica(node).ledger().cut_seq(&payer.address), Seq(1));
        assert_eq!(lab.balance(node, &payer.address), 400);
    }
    for payment in &rivals {
        let (slot, id) = (payment.payment.slot(), payment.payment.id());
        assert!(lab.stages(0, Stage::Void).contains(&id));
        assert_eq!(lab.replica(0).stage(&lab.places[0].store, &slot, &id), Some(Stage::Void));
    }
    let next = pay(&payer, 1, payee.address, 7);
    lab.submit(1, &next);
    lab.live(2_000_000, |_| true);
    assert!(lab.stages(2, Stage::Snapshotted).contains(&next.payment.id()));
    // After a restart too.
    lab.restart(0);
    let (slot, id) = (rivals[0].payment.slot(), rivals[0].payment.id());
    assert_eq!(lab.replica(0).stage(&lab.places[0].store, &slot, &id), Some(Stage::Void));
}

/// Both replicas that are up freeze a slot before its certificate forms. Nobody has applied the
/// payment, so the cut may void it. One of them stops after that value is prepared, and the third,
/// which was away, finishes the cut.
#[test]
fn a_certificate_that_nobody_has_applied_stalls_no_cut() {
    let (mut lab, payer, payee) = Lab::triad();
    let rivals = [5, 6].map(|amount| pay(&payer, 0, payee.address, amount));
    let id = rivals[0].payment.id();
    // Replica 1 proposes first in epoch 1, and is away.
    lab.stop(1);
    lab.submit(0, &rivals[0]);
    lab.pass(2_000);
    lab.part_votes();
    lab.deliver(|mail| matches!(mail.message, Message::Batch(..)));
    for node in [0, 2] {
        lab.hand(1, node, Message::Contested(Box::new(rivals.clone())));
    }
    // Both freeze the slot; the certificate forms afterwards.
    lab.pass(1_000_000);
    assert!(!lab.stages(0, Stage::Certified).contains(&id));
    let is_commit = |message: &Message| matches!(message, Message::CutVote(vote) if vote.phase == Phase::Commit);
    lab.live(900_000, |mail| !is_commit(&mail.message));
    let (value, _) = stored::PREPARED.get(&lab.places[2].store, Epoch(1)).unwrap();
    assert_eq!(*value.voids, [rivals[0].payment.slot()]);
    lab.stop(0);
    lab.mail.clear();
    lab.start(1);
    lab.live(15_000_000, |_| true);
    for node in [1, 2] {
        assert!(
            lab.replica(node).decided() > Epoch(3),
            "node {node}: {:?}",
            lab.replica(node).decided()
        );
        assert_eq!(
            (lab.replica(node).ledger().cut_seq(&payer.address), lab.balance(node, &payer.address)),
            (Seq(1), 400)
        );
        assert!(lab.stages(node, Stage::Final).is_empty());
    }
}

/// A voter that refuses a payment may name the one it has locked at that slot. It cannot tell of
/// other slots that way, as many as it likes.
#[test]
fn a_refusal_tells_of_its_own_slot_alone() {
    let mut lab = Lab::new(0);
    let (payer, other, payee) = (lab.owner(0, 0), lab.owner(0, 1), lab.owner(0, 2));
    lab.submit(0, &pay(&payer, 0, payee.address, 5));
    lab.pass(2_000);
    lab.deliver(|mail| mail.to == 1 && matches!(mail.message, Message::Batch(..)));
    let vote = lab.mail.iter().find_map(|mail| match &mail.message {
        Message::Vote(vote, _) => Some(vote.clone()),
        _ => None,
    });
    let vote = vote.unwrap();
    lab.lose(|_| true);
    let mut is_reported = |owner, amounts: &[u64]| {
        let locked = amounts.iter().map(|amount| {
            (0, VoteRefusal::Locked(Box::new(pay(owner, 0, payee.address, *amount))))
        });
        lab.hand(1, 0, Message::Vote(vote.clone(), Bounded::truncated(locked.collect())));
        lab.mail.iter().any(|mail| matches!(mail.message, Message::Contested(_)))
    };
    assert!(!is_reported(&other, &[6, 7]));
    assert!(is_reported(&payer, &[6]));
}
