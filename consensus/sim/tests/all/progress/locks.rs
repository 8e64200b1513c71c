//! Locks that get no certificate, and batches that find no place in the window.

use super::*;
use smt_consensus::Column;
use smt_sim::lab::Mail;
use smt_types::SignedPayment;

/// Replica 0 locks a run of 100 payments whose first slot goes to a rival that empties the account.
/// Returns the run.
fn lose_a_race(lab: &mut Lab) -> Vec<SignedPayment> {
    let (payer, payee) = (lab.owner(0, 8), lab.owner(0, 9).address);
    let run: Vec<SignedPayment> = (0..100).map(|seq| pay(&payer, seq, payee, 1)).collect();
    run.iter().skip(1).for_each(|payment| lab.submit(0, payment));
    lab.submit(1, &pay(&payer, 0, payee, 400));
    lab.submit(0, &run[0]);
    lab.live(35 * SECOND, |_| true);
    assert_eq!(lab.balance(0, &payer.address), 0);
    run
}

#[test]
fn locks_behind_a_lost_race_sleep_on_disk_until_their_payments_can_go() {
    let mut lab = Lab::new(0);
    let run = lose_a_race(&mut lab);
    lab.restart(0);
    lab.live(5 * SECOND, |mail| {
        assert!(!matches!(mail.message, Message::Batch(..)), "nothing is batched again");
        true
    });
    assert_eq!(
        (lab.replica(0).live(), lab.replica(0).queued(), lab.places[0].store.len(Column::Lock)),
        ((0, 0), 0, 99)
    );
    assert_works(&mut lab, &[0, 1, 2]);

    // Money for sixty of them wakes the locks, although no client sends their payments again.
    lab.submit(2, &pay(&lab.owner(0, 7), 0, lab.owner(0, 8).address, 60));
    lab.live(15 * SECOND, |_| true);
    assert!(lab.stages(1, Stage::Snapshotted).contains(&run[60].payment.id()));
    assert_eq!(
        (lab.balance(0, &lab.owner(0, 8).address), lab.places[0].store.len(Column::Lock)),
        (0, 39)
    );
}

#[test]
fn a_sleeping_lock_refuses_a_rival_and_the_cut_frees_its_slot() {
    let mut lab = Lab::new(0);
    lose_a_race(&mut lab);
    let (payer, payee) = (lab.owner(0, 8), lab.owner(0, 6).address);
    lab.restart(0);
    lab.stop(2);
    lab.live(3 * SECOND, |_| true);
    lab.submit(1, &pay(&lab.owner(0, 7), 0, payer.address, 7));
    lab.live(10_000, |_| true);
    lab.submit(1, &pay(&payer, 1, payee, 7));
    lab.live(3 * SECOND, |_| true);
    assert_eq!(lab.balance(1, &payee), 400, "replica 0 has voted for another payment at this slot");
    assert!(lab.replica(1).ledger().cut_seq(&payer.address) > Seq(1));
}

/// A lying gateway fills its part of one replica's window with batches that nobody else gets, so
/// that its next batch finds no place there. That replica still has to check and execute the cut,
/// because the liar is silent and the quorum needs everybody else.
#[test]
fn a_cut_brings_a_batch_that_found_no_place() {
    const LIAR: usize = 3;
    let mut lab = Lab::with(0, 4);
    lab.stop(LIAR);
    let (payer, payee) = (lab.owner(0, 0), lab.owner(0, 1).address);
    let send = |lab: &mut Lab, number, payment, receivers: &[usize]| {
        let batch = forge::batch(lab, LIAR, number, vec![payment]);
        receivers
            .iter()
            .for_each(|to| lab.hand(LIAR, *to, Message::Batch(Box::new(batch.clone()), None)));
        batch
    };
    (0..512).for_each(|number| drop(send(&mut lab, number, pay(&payer, 9, payee, 1), &[2])));
    lab.mail.clear();
    let batch = send(&mut lab, 512, pay(&payer, 0, payee, 5), &[0, 1, 2]);
    let vote_of =
        |mail: Mail| if let Message::Vote(vote, _) = mail.message { Some(*vote) } else { None };
    let mut votes: Vec<_> = std::mem::take(&mut lab.mail).into_iter().filter_map(vote_of).collect();
    assert_eq!(votes.len(), 2);
    votes.push(forge::vote(LIAR, &batch, |_| true));
    (0..LIAR).for_each(|to| {
        lab.hand(LIAR, to, Message::Certificate(Box::new(forge::certificate(&votes))))
    });
    lab.live(SECOND / 2, |_| true);
    assert_eq!([0, 2].map(|node| lab.balance(node, &payer.address)), [395, 400]);
    lab.live(2 * SECOND, |_| true);
    for node in 0..LIAR {
        assert_eq!(lab.stages(node, Stage::Snapshotted), [batch.payments[0].payment.id()]);
        let receipt = stored::applied(&lab.places[node].store, &batch.header.digest());
        assert_eq!(receipt.len(), 3, "replica {node} has a quorum of applied records");
    }
    lab.live(12 * SECOND, |_| true);
    assert_eq!(lab.replica(2).live(), (0, 0));
}
