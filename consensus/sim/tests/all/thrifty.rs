//! A gateway of a triad asks one voter alone (protocol.md 3.4).

use smt_consensus::Stage;
use smt_consensus::replica::Voting;
use smt_consensus::verify::Gate;
use smt_sim::describe::brief;
use smt_sim::forge;
use smt_sim::keys::{StandIn, StandInChecker};
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::watch::Watch;
use smt_types::Signer as _;
use smt_types::batch::Batch;
use smt_types::message::{Message, NodeId};
use smt_types::vote::{Certificate, Vote};
use smt_types::{Bounded, Canonical, Digest, PaymentId, Signature};
use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};

/// Longer than gateway 0 waits for its one voter, and shorter than any other timer.
const LATE_US: u64 = 8_000;

/// Gateway 0 makes a batch of `count` payments of `payer`, from seq `first` on.
fn open(lab: &mut Lab, payer: usize, first: u64, count: u64) -> Vec<PaymentId> {
    let (payer, payee) = (lab.owner(0, payer), lab.owner(0, 3).address);
    let payments: Vec<_> = (first..first + count).map(|seq| pay(&payer, seq, payee, 1)).collect();
    // The later ones wait for the first, so that all get into one batch.
    for payment in payments.iter().rev() {
        lab.watch.as_mut().unwrap().signed(payment);
        lab.submit(0, payment);
    }
    while asked(lab).is_empty() {
        lab.pass(500);
    }
    payments.iter().map(|payment| payment.payment.id()).collect()
}

/// A triad in which replica 1 has been the first to answer gateway 0.
fn warm() -> Lab {
    let mut lab = Lab::new(0);
    lab.watch = Some(Watch::new(lab.shape.clone()));
    open(&mut lab, 0, 0, 2);
    lab.deliver(|_| true);
    lab.events.clear();
    lab
}

/// Who is sent a batch now.
fn asked(lab: &Lab) -> Vec<usize> {
    lab.mail
        .iter()
        .filter(|mail| matches!(mail.message, Message::Batch(..)))
        .map(|mail| mail.to)
        .collect()
}

#[test]
fn the_third_replica_learns_that_a_batch_is_final_and_signs_nothing() {
    let mut lab = warm();
    let (ids, payee) = (open(&mut lab, 1, 0, 2), lab.owner(0, 3).address);
    assert_eq!(asked(&lab), [1]);
    lab.deliver(|mail| mail.from != 2);
    assert!(
        (0..3)
            .all(|node| lab.stages(node, Stage::Final) == ids && lab.balance(node, &payee) == 404)
    );
    // Nobody is reminded either.
    lab.pass(500_000);
    let is_of_batch =
        |mail: &&Mail| ["batch", "vote", "certificate", "applied"].contains(&mail.message.kind());
    assert_eq!(lab.mail.iter().filter(is_of_batch).count(), 0, "{:?}", lab.mail);
    assert_eq!(lab.broken, None);
}

#[test]
fn a_lone_payment_and_every_64th_batch_go_to_both() {
    let mut lab = warm();
    open(&mut lab, 0, 2, 1);
    assert_eq!(asked(&lab), [1, 2]);
    lab.deliver(|_| true);
    for number in 2..66 {
        open(&mut lab, 1, 2 * (number - 2), 2);
        let expected: &[usize] =
            [&[1][..], &[1, 2], &[2]][usize::from(number >= 64) + usize::from(number > 64)];
        assert_eq!(asked(&lab), expected, "batch {number}");
        // Replica 2 answers first, if it is asked.
        lab.deliver(|mail| mail.to != 1);
        lab.deliver(|_| true);
    }
}

#[test]
fn a_late_voter_is_replaced() {
    let mut lab = warm();
    lab.stop(1);
    let ids = open(&mut lab, 1, 0, 2);
    lab.pass(LATE_US);
    lab.deliver(|_| true);
    assert_eq!(lab.stages(0, Stage::Final), ids);
    open(&mut lab, 1, 2, 2);
    assert_eq!(asked(&lab), [2]);
}

#[test]
fn after_a_refusal_the_other_replica_is_asked_at_once() {
    let mut lab = warm();
    // Replica 1 votes for a payment, and never learns that it is certified. So it refuses the next
    // ones.
    open(&mut lab, 1, 0, 2);
    lab.part_votes();
    lab.deliver(|mail| mail.to != 1 || matches!(mail.message, Message::Batch(..)));
    lab.lose(|_| true);
    lab.pass(LATE_US);
    lab.deliver(|mail| mail.to != 1);
    lab.lose(|_| true);
    // Its answer to a lone payment makes it the fastest again.
    open(&mut lab, 2, 0, 1);
    lab.deliver(|_| true);
    let ids = open(&mut lab, 1, 2, 2);
    assert_eq!(asked(&lab), [1]);
    lab.deliver(|_| true);
    assert!(lab.stages(0, Stage::Final).ends_with(&ids));
}

#[test]
fn a_replica_that_gets_the_batch_without_its_proof_gets_receipts() {
    for lost in [&["applied"][..], &["certificate"], &["applied", "certificate"]] {
        let mut lab = warm();
        let ids = open(&mut lab, 1, 0, 2);
        lab.deliver(|mail| mail.to != 2);
        lab.lose(|mail| lost.contains(&mail.message.kind()));
        lab.deliver(|_| true);
        assert_eq!(lab.stages(2, Stage::Final), ids, "{lost:?}");
    }
}

/// A batch of gateway 0 whose second payment its payer has not signed.
fn forged(lab: &Lab) -> Batch {
    let mut payments: Vec<_> =
        (0..2).map(|payer| pay(&lab.owner(0, payer), 0, lab.owner(0, 3).address, 1)).collect();
    payments[1].signature = Signature([1; 64]);
    forge::batch(lab, 0, 0, payments)
}

/// The votes of these replicas for all payments of a batch.
fn certificate(batch: &Batch, voters: &[usize]) -> Certificate {
    forge::certificate(
        &voters.iter().map(|voter| forge::vote(*voter, batch, |_| true)).collect::<Vec<_>>(),
    )
}

/// Whether the gate of `node` lets a batch with a forged payment pass after this certificate.
fn passes(lab: &Lab, node: NodeId, certificate: Certificate) -> bool {
    let checker = std::sync::Arc::new(StandInChecker);
    let (gate, from) =
        (Gate::new(node, lab.shape.network.clone(), checker).unwrap(), lab.places[0].id);
    let messages =
        [Message::Certificate(Box::new(certificate)), Message::Batch(Box::new(forged(lab)), None)];
    gate.check_ahead(messages.iter());
    messages.map(|message| gate.message(from, message).is_ok())[1]
}

#[test]
fn only_the_votes_of_both_peers_for_every_payment_spare_a_replica_from_verifying_the_payers() {
    let lab = Lab::new(0);
    let (batch, spared) = (forged(&lab), lab.places[2].id);
    let (whole, own) = (certificate(&batch, &[0, 1]), forge::vote(0, &batch, |_| true));
    assert!(passes(&lab, spared, whole.clone()));

    let mut shorter = batch.clone();
    shorter.header.count = 1;
    let of_one_payment = |voter: usize| {
        let vote = Vote { header: own.header, ..forge::vote(voter, &shorter, |_| true) };
        Vote { signature: StandIn::new(voter as u64).sign(&vote.digest()), ..vote }
    };
    let unsigned = Vote { signature: own.signature, ..forge::vote(1, &batch, |_| true) };
    let other = forge::batch(&lab, 0, 0, vec![batch.payments[0].clone(); 2]);
    for (case, lie) in [
        ("no votes", Certificate { votes: Bounded::default(), ..whole.clone() }),
        ("one vote", certificate(&batch, &[0])),
        ("one vote twice", certificate(&batch, &[0, 0])),
        ("a false signature", forge::certificate(&[own.clone(), unsigned])),
        (
            "a refused payment",
            forge::certificate(&[own.clone(), forge::vote(1, &batch, |index| index == 0)]),
        ),
        ("too few payments", forge::certificate(&[0, 1].map(of_one_payment))),
        ("another batch", certificate(&other, &[0, 1])),
    ] {
        assert!(!passes(&lab, spared, lie), "{case}");
    }
    assert!(
        !passes(&lab, NodeId::follower(spared.shard), whole),
        "a follower verifies every payer"
    );
    let four = Lab::with(0, 4);
    assert!(
        !passes(&four, four.places[3].id, certificate(&forged(&four), &[0, 1, 2])),
        "so do larger committees"
    );
}

/// With two leaked keys, a vote or a batch of its own would make the third replica vouch for a
/// forged payment.
#[test]
fn a_replica_never_votes_for_payers_that_it_has_not_verified() {
    let mut lab = Lab::new(0);
    let batch = forged(&lab);
    lab.hand(0, 2, Message::Certificate(Box::new(certificate(&batch, &[0, 1]))));
    lab.hand(0, 2, Message::Batch(Box::new(batch.clone()), None));
    assert!(
        lab.is_refused(0, 2, Message::Batch(Box::new(batch), None)),
        "the second copy is verified"
    );
    lab.restart(2);
    lab.pass(5_000_000);
    let vouches = |mail: &Mail| {
        mail.from == 2 && matches!(mail.message, Message::Vote(..) | Message::Batch(..))
    };
    assert!(!lab.mail.iter().any(vouches), "{:?}", lab.mail);
}

/// More batches than a replica keeps hints for.
#[test]
fn a_backlog_is_taken_in_without_votes_and_a_restart_adds_none() {
    let (mut lab, mut backlog, mut ids) = (warm(), Vec::new(), Vec::new());
    for number in 0..50 {
        ids.extend(open(&mut lab, 1, 2 * number, 2));
        lab.deliver(|mail| mail.to != 2);
        backlog.append(&mut lab.mail);
    }
    lab.mail = backlog;
    let is_vote = |mail: &Mail| matches!(mail.message, Message::Vote(..));
    lab.deliver(|mail| !is_vote(mail));
    assert_eq!(lab.stages(2, Stage::Final), ids);
    lab.places[2].store.sync();
    lab.restart(2);
    lab.live(50_000, |mail| !is_vote(mail));
    assert_eq!(lab.replica(2).voting(), &Voting::Yes);
    assert!(!lab.mail.iter().any(is_vote));
}

/// What is on its way is lost. Then a replica stops for good, or restarts, or none does. Those that
/// are up must agree, and must keep every payment that one of them has seen certified, or that was
/// final anywhere.
fn end(mut lab: Lab, seen: &Lab, trouble: Option<(usize, bool)>) -> Result<(), String> {
    lab.lose(|_| true);
    if let Some((node, returns)) = trouble {
        if returns { lab.restart(node) } else { lab.stop(node) }
    }
    for _ in 0..160 {
        lab.pass(25_000);
        lab.deliver(|_| true);
    }
    let up: Vec<usize> = (0..3).filter(|node| lab.places[*node].replica.is_some()).collect();
    let (payer, payee) = (lab.owner(0, 1).address, lab.owner(0, 3).address);
    let balances: BTreeSet<_> =
        up.iter().map(|node| (lab.balance(*node, &payer), lab.balance(*node, &payee))).collect();
    let is_owed =
        up.contains(&0) || up.iter().any(|node| !seen.stages(*node, Stage::Certified).is_empty());
    let has_receipts =
        |node: &usize| [seen, &lab].iter().any(|lab| !lab.stages(*node, Stage::Final).is_empty());
    match Vec::from_iter(balances).as_slice() {
        _ if lab.broken.is_some() => Err(format!("{:?}", lab.broken)),
        [(398, 404)] if up.iter().any(has_receipts) => Ok(()),
        [(400, 402)] if !is_owed => Ok(()),
        balances => Err(format!("balances {balances:?}, or no receipts")),
    }
}

fn copy(lab: &Lab) -> Lab {
    Lab { events: lab.events.clone(), ..lab.copy() }
}

/// Tries every order in which the messages of one batch arrive, with the gateway's timer at every
/// point.
#[derive(Default)]
struct Search {
    /// All endings are tried for every so many states.
    stride: usize,
    seen: BTreeSet<Digest>,
    /// Orders that give each replica the same inputs lead to the same state, so only the first is
    /// worth a copy of the network.
    tried: BTreeSet<Inputs>,
    steps: Vec<String>,
}

/// A hash of each replica's inputs so far.
type Inputs = [u64; 3];

fn extended(inputs: u64, input: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one((inputs, input))
}

impl Search {
    fn visit(&mut self, lab: &Lab, step: String, inputs: Inputs, has_waited: bool) {
        if !self.seen.insert(lab.digest()) {
            return;
        }
        self.steps.push(step);
        self.check(lab);
        let late = inputs.map(|inputs| extended(inputs, LATE_US));
        if !has_waited && self.tried.insert(late) {
            let mut next = copy(lab);
            next.pass(LATE_US);
            self.visit(&next, "the voter is late".to_owned(), late, true);
        }
        for (at, mail) in lab.mail.iter().enumerate().rev() {
            let mut inputs = inputs;
            inputs[mail.to] = extended(inputs[mail.to], (mail.from, mail.message.to_bytes()));
            if self.tried.insert(inputs) {
                let mut next = copy(lab);
                let Mail { from, to, message } = next.mail.remove(at);
                let step = format!("{from} to {to}: {}", brief(&message));
                next.hand(from, to, message);
                self.visit(&next, step, inputs, has_waited);
            }
        }
        self.steps.pop();
    }

    fn check(&self, lab: &Lab) {
        let steps = &self.steps;
        assert_eq!(lab.broken, None, "after {steps:#?}");
        if self.seen.len().is_multiple_of(self.stride) {
            for trouble in
                (0..3).flat_map(|node| [Some((node, true)), Some((node, false))]).chain([None])
            {
                assert_eq!(end(lab.copy(), lab, trouble), Ok(()), "{trouble:?} after {steps:#?}");
            }
        }
    }
}

fn search(stride: usize) {
    let mut start = warm();
    open(&mut start, 1, 0, 2);
    let mut search = Search { stride, ..Search::default() };
    search.visit(&start, "the batch is made".to_owned(), Inputs::default(), false);
    let seen = search.seen;
    assert!(seen.len() > 10_000, "{} states", seen.len());
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn schedules_of_one_batch_end_well() {
    search(23);
}

#[test]
#[ignore = "takes many minutes: scripts/sim --long"]
fn every_schedule_of_one_batch_ends_well() {
    search(1);
}

/// The seeded runs are worth something for these rules only if they get there.
#[test]
#[ignore = "slow: scripts/test networks"]
fn seeds_have_thrifty_batches() {
    let run = |seed| {
        smt_sim::simulate(seed, smt_sim::Options { level: Some(0), ..Default::default() })
            .counts
            .told
    };
    let told: Vec<u64> = (0..8).map(run).collect();
    assert!(told.iter().sum::<u64>() > 100, "{told:?}");
}
