//! Committees of nine and 27: as many silent members as they are made for change nothing, more stop
//! the shard. Of nine, five that vote twice fork it and are named. And what single liars send: it
//! costs nobody else a certificate, a cut or finality.

use crate::two_words::misbehaving;
use smt_consensus::{Ledger as _, stored};
use smt_sim::forge;
use smt_sim::keys::{StandIn, public_key};
use smt_sim::lab::{Lab, pay};
use smt_sim::shape::Owner;
use smt_types::batch::Batch;
use smt_types::message::Message;
use smt_types::report::Report;
use smt_types::vote::Certificate;
use smt_types::{Bitmap, Bounded, Epoch, ReplicaIndex, Seq, SignedPayment, Signer};

/// With `away` replicas silent a shard goes on; with two more it stands still and forgets nothing,
/// and it goes on when two are back.
fn stalls_without_quorum(size: u8, away: usize) {
    let mut lab = Lab::with(0, size);
    let (a, b) = (lab.owner(0, 0), lab.owner(0, 1));
    let first = usize::from(size) - away;
    for node in first..usize::from(size) {
        lab.stop(node);
    }
    lab.submit(0, &pay(&a, 0, b.address, 5));
    // Silent replicas have their turn to propose, one after another.
    lab.live(3_000_000, |_| true);
    assert_eq!(lab.replica(1).ledger().cut_seq(&a.address), Seq(1), "{away} of {size} are away");
    for node in [first - 2, first - 1] {
        lab.stop(node);
    }
    lab.submit(1, &pay(&a, 1, b.address, 5));
    lab.live(3_000_000, |_| true);
    let stands = lab.replica(1).decided();
    lab.live(3_000_000, |_| true);
    assert_eq!(lab.replica(1).decided(), stands, "no quorum, no cut");
    assert_eq!(lab.balance(1, &a.address), 395, "and no payment");
    let back = [first - 2, usize::from(size) - 1];
    for node in back {
        lab.start(node);
    }
    lab.live(15_000_000, |_| true);
    for node in [0].into_iter().chain(back) {
        assert!(lab.replica(node).decided() > stands);
        assert_eq!((lab.balance(node, &a.address), lab.balance(node, &b.address)), (390, 410));
    }
}

#[test]
fn two_silent_of_nine_change_nothing_and_four_stall() {
    stalls_without_quorum(9, 2);
}

#[test]
fn eight_silent_of_27_change_nothing_and_ten_stall() {
    stalls_without_quorum(27, 8);
}

fn batch_of(lab: &Lab, gateway: usize, payments: Vec<SignedPayment>) -> Batch {
    forge::batch(lab, gateway, 0, payments)
}

/// Votes of `voters` that accept all payments, or none.
fn certificate_of(batch: &Batch, voters: impl Iterator<Item = usize>, accept: bool) -> Certificate {
    forge::certificate(&voters.map(|node| forge::vote(node, batch, |_| accept)).collect::<Vec<_>>())
}

/// Five of nine vote for two payments at one slot, and each half of the others for one: two
/// certificates. All five are named, nobody else is, and everybody else's payments go on.
#[test]
fn five_equivocators_of_nine_fork_a_slot_and_are_named() {
    let mut lab = Lab::with(0, 9);
    let (payer, other) = (lab.owner(0, 0), lab.owner(0, 1));
    let [one, two] = [(4, 5), (5, 6)].map(|(gateway, amount)| {
        batch_of(&lab, gateway, vec![pay(&payer, 0, other.address, amount)])
    });
    for node in 4..9 {
        lab.stop(node);
    }
    let liars = 4..9usize;
    let certificates = [
        certificate_of(&one, [0, 1].into_iter().chain(liars.clone()), true),
        certificate_of(&two, [2, 3].into_iter().chain(liars.clone()), true),
    ];
    for (node, order) in [(0, [0, 1]), (1, [0, 1]), (2, [1, 0]), (3, [1, 0])] {
        for which in order {
            let batch = if which == 0 { &one } else { &two };
            lab.hand(4, node, Message::Batch(Box::new(batch.clone()), None));
        }
        let own = ReplicaIndex(node as u8);
        for which in order {
            let parts = certificates[which]
                .votes
                .iter()
                .filter(|part| part.replica != own)
                .cloned()
                .collect();
            let message =
                Certificate { votes: Bounded::truncated(parts), ..certificates[which].clone() };
            lab.hand(4, node, Message::Certificate(Box::new(message)));
        }
    }
    lab.deliver(|_| true);
    assert_eq!(misbehaving(&lab), liars.map(|liar| liar as u8).collect());
}

/// Two of nine send one replica votes that refuse a payment, and everybody else votes that accept
/// it. The certificate counts there all the same, also after a restart, and can be handed on.
#[test]
fn two_that_vote_twice_withhold_no_certificate() {
    let mut lab = Lab::with(0, 9);
    let (payer, other) = (lab.owner(0, 0), lab.owner(0, 1));
    let batch = batch_of(&lab, 8, vec![pay(&payer, 0, other.address, 5)]);
    lab.hand(8, 0, Message::Batch(Box::new(batch.clone()), None));
    lab.hand(8, 0, Message::Certificate(Box::new(certificate_of(&batch, 7..9, false))));
    lab.hand(2, 0, Message::Certificate(Box::new(certificate_of(&batch, 2..9, true))));
    assert_eq!(lab.balance(0, &payer.address), 395);
    let stored = stored::CERTIFICATES.get(&lab.places[0].store, batch.header.digest());
    assert!(stored.iter().any(|certificate| certificate.certified(1, 7).ones() == 1));
    lab.restart(0);
    assert_eq!(lab.balance(0, &payer.address), 395);
}

/// A later applied record that lacks what an earlier one names takes nothing back.
#[test]
fn an_applied_record_only_grows() {
    let (mut lab, a, b) = Lab::triad();
    let batch = batch_of(&lab, 0, vec![pay(&a, 0, b.address, 5), pay(&b, 0, a.address, 5)]);
    let digest = batch.header.digest();
    lab.hand(0, 2, Message::Batch(Box::new(batch.clone()), None));
    let mut tell = |set: &[u16]| {
        let applied = forge::applied(
            1,
            batch.header.committee,
            digest,
            Bitmap::from_fn(2, |index| set.contains(&index)),
            Epoch(1),
        );
        lab.hand(1, 2, Message::Applied(Box::new(applied)));
        let stored = stored::APPLIED.get(&lab.places[2].store, (digest, ReplicaIndex(1))).unwrap();
        stored.bits.iter().collect::<Vec<_>>()
    };
    assert_eq!(tell(&[0]), [0]);
    assert_eq!(tell(&[1]), [0]);
    assert_eq!(tell(&[0, 1]), [0, 1]);
}

fn report_of(lab: &Lab, node: usize) -> Report {
    let sent = lab.mail.iter().find_map(|mail| match &mail.message {
        Message::Report(report) if mail.from == node => Some(report.as_ref().clone()),
        _ => None,
    });
    sent.unwrap()
}

/// A gateway makes two batches with payments of one slot. Reports list it if its payer has an
/// account in the shard, so that nobody can fill them, and the state, with payers that are not
/// there.
#[test]
fn reports_list_slots_of_accounts_alone() {
    for (payer_at, known, listed) in [(0, true, 1), (0, false, 0), (3, true, 0)] {
        let mut lab = Lab::new(1);
        let (payee, owner) = (lab.owner(0, 1), lab.owner(payer_at, 0));
        let mut unknown = (0..).map(|n| Owner { key: public_key(9, n), ..owner });
        let payer = match known {
            true => owner,
            false => unknown
                .find(|o| owner.shard.contains(&pay(o, 0, payee.address, 1).payment.slot().payer))
                .unwrap(),
        };
        let rivals = [5, 6].map(|amount| pay(&payer, 0, payee.address, amount));
        for (number, rival) in (0..).zip(rivals) {
            let batch = forge::batch(&lab, 0, number, vec![rival]);
            lab.hand(0, 1, Message::Batch(Box::new(batch), None));
        }
        lab.pass(1_100_000);
        assert_eq!(
            report_of(&lab, 1).contested.len(),
            listed,
            "payer of replica {payer_at}, known {known}"
        );
    }
}

/// Seven of nine reports list a slot, and one of them names a payment that cannot join: the
/// proposer takes the eight true ones rather than wait for another view.
#[test]
fn a_false_report_that_lists_a_slot_delays_no_cut() {
    let mut lab = Lab::with(0, 9);
    let (payer, other, payee) = (lab.owner(0, 0), lab.owner(0, 1), lab.owner(0, 2));
    lab.stop(8);
    let rivals = [5, 6].map(|amount| pay(&payer, 0, payee.address, amount));
    for node in 0..6 {
        lab.hand(8, node, Message::Contested(Box::new(rivals.clone())));
    }
    // Certified, and its predecessor is nowhere.
    let batch = batch_of(&lab, 8, vec![pay(&other, 1, payee.address, 5)]);
    lab.hand(8, 1, Message::Batch(Box::new(batch.clone()), None));
    let voters = (0..9).filter(|node| *node != 1);
    lab.hand(8, 1, Message::Certificate(Box::new(certificate_of(&batch, voters, true))));
    lab.mail.clear();
    lab.pass(1_000_000);
    let header = &batch.header;
    let named = smt_types::report::BatchBits {
        gateway: header.gateway,
        number: header.number,
        header: header.digest(),
        bits: Bitmap::from_fn(1, |_| true),
    };
    let mut report = Report {
        replica: ReplicaIndex(8),
        bits: Bounded::truncated(vec![named]),
        ..report_of(&lab, 0)
    };
    assert_eq!(report.contested.len(), 1);
    report.signature = StandIn::new(8).sign(&report.digest());
    lab.hand(8, 1, Message::Report(Box::new(report)));
    lab.live(300_000, |_| true);
    assert_eq!(lab.replica(2).decided(), Epoch(1), "in the first view");
}

/// A report names a hundred batches that do not exist, and whose digests are the smallest there
/// are. The proposer lacks one that does exist, and gets it in time all the same.
#[test]
fn made_up_batches_delay_no_cut() {
    let mut lab = Lab::with(0, 9);
    let (payer, payee) = (lab.owner(0, 0), lab.owner(0, 2));
    lab.stop(8);
    lab.submit(2, &pay(&payer, 0, payee.address, 5));
    let proposer_hears =
        |message: &Message| matches!(message, Message::Report(_) | Message::CutVote(_));
    lab.live(50_000, |mail| mail.to != 1);
    lab.mail.clear();
    lab.pass(950_000);
    let bits = Bounded::truncated((0..100).map(forge::made_up).collect());
    let mut report = Report { replica: ReplicaIndex(8), bits, ..report_of(&lab, 0) };
    report.signature = StandIn::new(8).sign(&report.digest());
    lab.hand(8, 1, Message::Report(Box::new(report)));
    // The certificate comes to the proposer only if it asks, and not from the gateway.
    let asked = std::cell::Cell::new(false);
    lab.live(400_000, |mail| {
        let answers = mail.from != 2 && matches!(mail.message, Message::Excerpt(..));
        asked.set(asked.get() || (mail.from == 1 && matches!(mail.message, Message::Ask(_))));
        mail.to != 1 || proposer_hears(&mail.message) || (answers && asked.get())
    });
    assert_eq!(lab.replica(2).decided(), Epoch(1), "in the first view");
}

/// Somebody hands on a proposal without its reports to a replica that still lacks the batches, and
/// so cannot tell what the reports say of a contested slot: the whole one stays, and is prepared in
/// its view.
#[test]
fn a_stripped_proposal_replaces_nothing() {
    let mut lab = Lab::new(0);
    let rivals = [5, 6].map(|amount| pay(&lab.owner(0, 0), 0, lab.owner(0, 1).address, amount));
    lab.submit(0, &rivals[0]);
    lab.live(50_000, |mail| mail.from != 2 && mail.to != 2);
    for node in [0, 1] {
        lab.hand(2, node, Message::Contested(Box::new(rivals.clone())));
    }
    lab.mail.clear();
    lab.pass(950_000);
    lab.live(20_000, |mail| mail.to == 1 && matches!(mail.message, Message::Report(_)));
    let proposal = lab.mail.iter().find_map(|mail| match &mail.message {
        Message::Proposal(proposal) if mail.from == 1 => Some(proposal.clone()),
        _ => None,
    });
    let proposal = proposal.unwrap();
    assert_eq!(proposal.value.bits.len(), 1);
    lab.stop(0);
    let mut stripped = proposal.clone();
    stripped.reports = Bounded::default();
    lab.deliver(|mail| mail.to == 2 && matches!(mail.message, Message::Proposal(_)));
    lab.hand(0, 2, Message::Proposal(stripped));
    lab.live(420_000, |_| true);
    assert_eq!(lab.replica(2).decided(), Epoch(1), "in the first view");
}

/// One payer signs two payments at each of as many slots as are remembered: a slot of somebody
/// else, which the next cut can free, is listed all the same.
#[test]
fn one_payer_keeps_nobody_out_of_reports() {
    let mut lab = Lab::new(0);
    let (payer, other, payee) = (lab.owner(0, 0), lab.owner(0, 1), lab.owner(0, 2));
    let mut tell = |owner, seq| {
        let rivals = [5, 6].map(|amount| pay(owner, seq, payee.address, amount));
        lab.hand(0, 1, Message::Contested(Box::new(rivals)));
        lab.mail.clear();
    };
    (1..=1024).for_each(|seq| tell(&payer, seq));
    tell(&other, 0);
    lab.pass(1_000_000);
    assert_eq!(*report_of(&lab, 1).contested, [pay(&other, 0, payee.address, 5).payment.slot()]);
    lab.live(2_000_000, |_| true);
    assert_eq!(lab.replica(1).contested(), 0, "slots that no cut can decide are not kept");
}

#[test]
fn a_batch_with_two_payments_at_one_slot_is_ignored() {
    let (mut lab, payer, payee) = Lab::triad();
    for (number, amounts) in [(0, [5, 6]), (1, [5, 5])] {
        let batch = forge::batch(
            &lab,
            0,
            number,
            amounts.map(|amount| pay(&payer, 0, payee.address, amount)).to_vec(),
        );
        lab.hand(0, 1, Message::Batch(Box::new(batch), None));
        assert!(lab.mail.is_empty() && lab.replica(1).live() == (0, 0));
    }
}
