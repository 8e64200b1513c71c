//! How batches and their certificates travel in a committee of three.

use smt_consensus::{RESERVE, Stage};
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::shape::{PRICED, shape_with};
use smt_types::BatchNumber;
use smt_types::message::Message;

/// A batch or a vote on it.
fn is_of(mail: &Mail, number: u64) -> bool {
    match &mail.message {
        Message::Batch(batch, _) => batch.header.number == BatchNumber(number),
        Message::Vote(vote, _) => vote.number == BatchNumber(number),
        _ => false,
    }
}

/// The gateway's vote comes with the batch: the first message that a voter hears is enough to
/// certify and apply a payment.
#[test]
fn a_voter_certifies_at_once() {
    let (mut lab, a, b) = Lab::triad();
    let payment = pay(&a, 0, b.address, 5);
    lab.submit(0, &payment);
    lab.pass(2_000);
    lab.deliver(|mail| mail.to == 1);
    assert_eq!(lab.stages(1, Stage::Certified), [payment.payment.id()]);
    assert_eq!(lab.balance(1, &a.address), 395);
    let answers: Vec<&str> = lab
        .mail
        .iter()
        .filter(|mail| (mail.from, mail.to) == (1, 0))
        .map(|mail| mail.message.kind())
        .collect();
    assert_eq!(answers, ["vote", "applied"]);
}

/// A voter that has accepted less than another is sent the certificate; the other has it.
#[test]
fn certificates_go_to_those_who_lack_them() {
    let (mut lab, a, b) = Lab::triad();
    // Replica 2 does not hear of the first payment, so it cannot accept the second.
    lab.submit(0, &pay(&a, 0, b.address, 5));
    lab.pass(2_000);
    lab.deliver(|mail| mail.from != 2 && mail.to != 2);
    let second = pay(&a, 1, b.address, 5);
    lab.submit(0, &second);
    lab.pass(2_000);
    lab.deliver(|mail| is_of(mail, 1));
    let is_certificate = |mail: &&Mail| matches!(mail.message, Message::Certificate(_));
    let ways: Vec<(usize, usize)> =
        lab.mail.iter().filter(is_certificate).map(|mail| (mail.from, mail.to)).collect();
    assert_eq!(ways, [(0, 2)]);
    lab.deliver(|_| true);
    assert!(lab.stages(2, Stage::Certified).contains(&second.payment.id()));
}

/// Reminders wait longer where a quorum takes long to answer: on top of what a shard cannot keep up
/// with they would be all it does.
#[test]
fn slow_voters_are_reminded_late() {
    let (mut lab, a, b) = Lab::triad();
    let sent = |lab: &Lab, number: u64| {
        let is_batch =
            |mail: &&Mail| is_of(mail, number) && mail.to == 1 && mail.message.kind() == "batch";
        lab.mail.iter().filter(is_batch).count()
    };
    for seq in 0..16 {
        lab.submit(0, &pay(&a, seq, b.address, 5));
        lab.pass(150_000);
        assert_eq!(sent(&lab, seq), 1);
        lab.deliver(|_| true);
    }
    lab.submit(0, &pay(&a, 16, b.address, 5));
    lab.pass(350_000);
    assert_eq!(sent(&lab, 16), 1, "a reminder after 200 ms is for those who answer fast");
    lab.pass(350_000);
    assert_eq!(sent(&lab, 16), 2);
}

/// Keeps the signatures that it is asked about, and takes them all for true.
#[derive(Default)]
struct Asked(std::sync::Mutex<Vec<smt_types::Signature>>);

impl smt_types::Checker for Asked {
    fn check(
        &self,
        _: &smt_types::PublicKey,
        _: &smt_types::Digest,
        signature: &smt_types::Signature,
    ) -> bool {
        self.0.lock().unwrap().push(*signature);
        true
    }

    fn check_jub(
        &self,
        _: &smt_types::JubPublicKey,
        _: &smt_types::crypto::Field,
        _: &smt_types::JubSignature,
    ) -> bool {
        true
    }
}

#[test]
fn checking_ahead_covers_what_the_gate_checks_and_no_batch_of_an_unknown_committee() {
    let (lab, asked) = (Lab::new(0), std::sync::Arc::new(Asked::default()));
    let gate = smt_consensus::verify::Gate::new(
        lab.places[0].id,
        lab.shape.network.clone(),
        asked.clone(),
    )
    .unwrap();
    let message = |gateway: usize, is_known: bool| {
        let payment = pay(&lab.owner(0, gateway), 0, lab.owner(0, 3).address, 1);
        let mut batch = smt_sim::forge::batch(&lab, gateway, 0, vec![payment]);
        batch.header.committee.0[0] ^= u8::from(!is_known);
        let vote = smt_sim::forge::vote(gateway, &batch, |_| true);
        Message::Batch(Box::new(batch), Some(Box::new(vote)))
    };
    let messages = [(1, message(1, true)), (1, message(1, false)), (2, message(2, true))];
    gate.check_ahead(messages.iter().map(|(_, message)| message));
    let ahead = std::mem::take(&mut *asked.0.lock().unwrap());
    let passed = messages.map(|(from, message)| gate.message(lab.places[from].id, message).is_ok());
    assert_eq!((passed, ahead.len()), ([true, false, true], 6));
    assert_eq!(ahead, *asked.0.lock().unwrap());
}

/// The numbers are those of docs/concepts/guarantees.md. Sieges check that a queue keeps to its
/// limit.
#[test]
fn queues_and_batches_have_the_documented_limits() {
    let mut lab = Lab::of(&shape_with(0, 3, PRICED));
    assert_eq!(lab.hold_max + RESERVE, 10_256);
    let (payer, payee) = (lab.shape.patrons[0], lab.owner(0, 1).address);
    // These wait for seq 0, and are then all ready at once.
    // The first list also lets the limit on payments in flight grow.
    for (first, largest) in [(0, 256), (1_025, 1_024)] {
        (first + 1..first + 1_100).for_each(|seq| lab.submit(0, &pay(&payer, seq, payee, 1)));
        assert_eq!(lab.replica(0).queued(), 1_024);
        lab.submit(0, &pay(&payer, first, payee, 1));
        lab.pass(5_000);
        let sizes = lab.mail.iter().filter_map(|mail| match &mail.message {
            Message::Batch(batch, _) => Some(batch.payments.len()),
            _ => None,
        });
        assert_eq!(sizes.max(), Some(largest));
        lab.live(50_000, |_| true);
    }
}
