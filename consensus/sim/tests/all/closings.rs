//! Crafted schedules around a closing cut. Each passes as it is (`seats.rs`), and some fail with a
//! planted bug (`planted.rs`).
//!
//! In shards of three, seat 2 is replaced. Cut 1 announces that and replica 1 proposes it; cut 2
//! closes and replica 0 proposes it.

use smt_consensus::stored;
use smt_sim::closing::{Scene, Trial};
use smt_sim::forge;
use smt_sim::keys::StandIn;
use smt_sim::lab::{Mail, pay};
use smt_sim::shape::shape;
use smt_sim::watch::Check;
use smt_types::message::Message;
use smt_types::report::Report;
use smt_types::{Bounded, Epoch, ReplicaIndex, Signer};

/// A shard of `replicas` whose operators have approved a newcomer for seat 2, 100 ms before the
/// first reports. Returns the newcomer.
pub(crate) fn approved(replicas: usize) -> (Trial, usize) {
    let mut trial = Trial::new(&shape(0, replicas));
    let (new, change) = trial.lab.newcomer(2);
    trial.approve(&[change]);
    trial.lab.live(895_000, |_| true);
    (trial, new)
}

/// Whether a message is for the cut of `epoch`.
pub(crate) fn is_for(epoch: u64, mail: &Mail) -> bool {
    let named = match &mail.message {
        Message::Report(report) => report.epoch,
        Message::Proposal(proposal) => proposal.epoch,
        Message::CutVote(vote) => vote.epoch,
        Message::ViewChange(change, _) => change.epoch,
        Message::Decision(decision) => decision.value.epoch,
        _ => return false,
    };
    named == Epoch(epoch)
}

/// A payment is submitted when the reports for the announcing cut are signed, and is final before
/// that cut is proposed.
pub(crate) fn payment_after_the_reports() -> Check {
    let (mut trial, _) = approved(3);
    trial.lab.live(150_000, |mail| !is_for(1, mail));
    let payment = pay(&trial.lab.owner(0, 0), 0, trial.lab.owner(0, 1).address, 5);
    trial.pay(0, &payment);
    trial.lab.live(20_000, |mail| !is_for(1, mail));
    trial.settle(1)
}

/// Replicas 0 and 2 have voted for a payment, and replica 0 gets the certificate after its closing
/// report. The payer signs a rival, which the next committee certifies without replica 0.
pub(crate) fn certificate_after_the_closing_reports() -> Check {
    let (mut trial, new) = approved(3);
    let [first, rival] = [300, 301]
        .map(|amount| pay(&trial.lab.owner(0, 0), 0, trial.lab.owner(0, 1).address, amount));
    trial.pay(0, &first);
    trial.lab.pass(2_000);
    trial.lab.part_votes();
    trial.lab.deliver(|mail| mail.to == 2 && matches!(mail.message, Message::Batch(..)));
    let is_cut = |mail: &Mail| is_for(1, mail) || is_for(2, mail);
    trial.lab.live(150_000, |mail| is_for(1, mail));
    trial.lab.deliver(|mail| matches!(mail.message, Message::Vote(..)));
    trial.lab.lose(|mail| !is_cut(mail));
    let is_old = |mail: &Mail| {
        matches!(mail.message, Message::Batch(..) | Message::Certificate(_) | Message::Applied(_))
    };
    trial.lab.live(550_000, |mail| !is_old(mail) || (mail.from != 0 && mail.to != 0));
    trial.lab.lose(is_old);
    trial.watch().signed(&rival);
    trial.lab.submit(new, &rival);
    trial.lab.live(50_000, |mail| mail.from != 0 && mail.to != 0);
    trial.settle(1)
}

/// A payment is final by replicas 1 and 2, and replica 0 has not heard of it. The old key reports
/// for the closing cut that it has applied nothing.
pub(crate) fn forgetful_report() -> Check {
    let (mut trial, _) = approved(3);
    trial.lab.pass(105_000);
    let payment = pay(&trial.lab.owner(0, 0), 0, trial.lab.owner(0, 1).address, 5);
    trial.pay(2, &payment);
    trial.lab.live(10_000, |mail| mail.to != 0 && !is_for(1, mail));
    trial.lab.lose(|mail| !is_for(1, mail));
    trial.lab.live(20_000, |mail| is_for(1, mail));
    assert!(trial.watch().finals.contains(&payment.payment.id()));
    trial.lab.stop(2);
    let own = stored::reports(&trial.lab.places[0].store, Epoch(2)).remove(0);
    let mut forged = Report { replica: ReplicaIndex(2), bits: Bounded::default(), ..own };
    forged.signature = StandIn::new(2).sign(&forged.digest());
    trial.lab.hand(2, 0, Message::Report(Box::new(forged)));
    trial.lab.live(100_000, |mail| is_for(2, mail) && !matches!(mail.message, Message::Report(_)));
    trial.settle(1)
}

/// A certified payment waits for the one before it, and has a rival. After the closing cut its
/// payer spends the money on a third one.
pub(crate) fn certified_payment_without_funds() -> Check {
    let (mut trial, new) = approved(3);
    trial.lab.stop(2);
    let (payer, payee, thief) =
        (trial.lab.owner(0, 0), trial.lab.owner(0, 1).address, trial.lab.places[2].id);
    let [before, certified, rival, all] =
        [(0, 5), (1, 5), (1, 6), (0, 400)].map(|(seq, sum)| pay(&payer, seq, payee, sum));
    trial.watch().liars.insert(thief);
    [&before, &certified, &rival].into_iter().for_each(|payment| trial.watch().signed(payment));
    let batch = forge::batch(&trial.lab, 2, 0, vec![before, certified.clone()]);
    let vote = forge::vote(2, &batch, |index| index == 1);
    let batch = Message::Batch(Box::new(batch), Some(Box::new(vote)));
    trial.watch().hears(thief, &batch)?;
    for node in [0, 1] {
        trial.lab.hand(2, node, batch.clone());
        trial.lab.hand(2, node, Message::Contested(Box::new([certified.clone(), rival.clone()])));
    }
    trial.lab.live(700_000, |_| true);
    trial.watch().liars.clear();
    trial.watch().signed(&all);
    trial.lab.submit(new, &all);
    trial.lab.live(50_000, |_| true);
    [0, 1].into_iter().for_each(|node| trial.lab.restart(node));
    trial.settle(1)
}

/// Right after the closing cut a member complains, so the next cut comes early.
pub(crate) fn early_cut_after_the_closing_one() -> Check {
    let (mut trial, _) = approved(3);
    trial.lab.live(150_000, |_| true);
    assert_eq!(trial.lab.replica(0).log_head().sequencer, ReplicaIndex(1));
    trial.call(0);
    crate::failover::complain(&mut trial.lab, 0, 1);
    trial.lab.live(500_000, |mail| !matches!(mail.message, Message::Operations(_)));
    assert_eq!(trial.lab.replica(0).decided(), Epoch(3));
    trial.settle(1)
}

/// A scene of the search, without a trouble.
pub(crate) fn calm(scene: &str) -> Check {
    Scene::named(scene).unwrap().run(&[], |_, _, _| {})
}
