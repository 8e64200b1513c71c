//! A liar says one thing to some honest replicas and another to the rest. They must agree in the
//! end, and stop talking about it.

use smt_consensus::replica::Voting;
use smt_consensus::{Event, Ledger as _};
use smt_sim::forge;
use smt_sim::keys::StandIn;
use smt_sim::lab::{Lab, pay};
use smt_types::evidence::{Evidence, SignedBatchHeader};
use smt_types::header::CertifiedHeader;
use smt_types::message::Message;
use smt_types::vote::Vote;
use smt_types::{Bounded, Lamport, ReplicaIndex, Seq};
use std::collections::BTreeSet;

pub(crate) fn misbehaving(lab: &Lab) -> BTreeSet<u8> {
    let named = lab.events.iter().filter_map(|(_, event)| match event {
        Event::Evidence(_, replica) => Some(replica.0),
        _ => None,
    });
    named.collect()
}

/// A gateway signs two batches with one number. Who has the one gets a certificate of the other: it
/// takes that batch in, rather than ask for it and refuse it for ever; and it votes on neither
/// again, not after a restart either.
#[test]
fn two_batches_with_one_number_are_both_carried_out() {
    let (mut lab, a, b) = Lab::triad();
    lab.stop(0);
    let payments = vec![pay(&a, 0, b.address, 5), pay(&b, 0, a.address, 7)];
    // Whatever their digests are: each replica gets the other one once.
    for (one, two) in [(1, 2), (2, 1)] {
        let mut lab = lab.copy();
        let batches = [payments.clone(), payments.iter().rev().cloned().collect()]
            .map(|p| forge::batch(&lab, 0, 0, p));
        lab.hand(0, one, Message::Batch(Box::new(batches[0].clone()), None));
        lab.hand(0, two, Message::Batch(Box::new(batches[1].clone()), None));
        let vote = forge::vote(0, &batches[1], |_| true);
        lab.hand(0, two, Message::Certificate(Box::new(forge::certificate(&[vote]))));
        lab.live(300_000, |_| true);
        for node in [one, two] {
            lab.restart(node);
            lab.live(100_000, |_| true);
        }
        lab.live(3_000_000, |_| true);
        for node in [one, two] {
            assert_eq!(lab.replica(node).ledger().cut_seq(&a.address), Seq(1));
            assert_eq!((lab.balance(node, &a.address), lab.balance(node, &b.address)), (402, 398));
            assert_eq!(*lab.replica(node).voting(), Voting::Yes);
        }
        assert!(misbehaving(&lab).iter().all(|replica| *replica == 0), "{:?}", misbehaving(&lab));
    }
}

/// A replica has lost its store, and a cut holds a batch of its own: it votes no more, but it
/// follows.
#[test]
fn who_has_lost_its_batches_still_follows() {
    let (mut lab, a, b) = Lab::triad();
    lab.submit(2, &pay(&a, 0, b.address, 5));
    lab.live(1_500_000, |_| true);
    lab.stop(2);
    lab.format(2);
    lab.start(2);
    lab.live(3_000_000, |_| true);
    assert!(matches!(lab.replica(2).voting(), Voting::No(_)));
    assert!(
        lab.replica(2).decided().0 + 1 >= lab.replica(0).decided().0,
        "{:?}",
        lab.replica(2).decided()
    );
    assert_eq!(lab.balance(2, &b.address), 405);
}

/// Two payments of one batch have six honest votes each, and the ninth replica makes the quorum:
/// for the one payment towards some, for the other towards the rest. All get both proofs in the
/// end; else no proposer could back seven reports, and cuts would stand still.
#[test]
fn a_voter_that_splits_the_proofs_stops_no_cut() {
    let mut lab = Lab::with(0, 9);
    let (a, b, payee) = (lab.owner(0, 0), lab.owner(0, 1), lab.owner(0, 2));
    lab.stop(8);
    // The first payment of each payer is known to six only, so they alone accept the second one.
    for (payer, gateway, knows) in [(&a, 2, 0..6), (&b, 3, 2..8)] {
        lab.submit(gateway, &pay(payer, 0, payee.address, 5));
        lab.pass(2_000);
        let batch = lab.mail.iter().find_map(|mail| match &mail.message {
            Message::Batch(batch, _) if mail.from == gateway => Some(batch.clone()),
            _ => None,
        });
        lab.deliver(|mail| knows.contains(&mail.to));
        let vote = forge::vote(8, &batch.unwrap(), |_| true);
        lab.hand(8, gateway, Message::Vote(Box::new(vote), Bounded::default()));
        lab.deliver(|mail| knows.contains(&mail.to));
        lab.mail.clear();
    }
    let batch =
        forge::batch(&lab, 8, 0, vec![pay(&a, 1, payee.address, 5), pay(&b, 1, payee.address, 5)]);
    (0..8).for_each(|node| lab.hand(8, node, Message::Batch(Box::new(batch.clone()), None)));
    let votes: Vec<Vote> = lab
        .mail
        .iter()
        .filter_map(|mail| match &mail.message {
            Message::Vote(vote, _) if mail.to == 8 && vote.header == batch.header.digest() => {
                Some(vote.as_ref().clone())
            }
            _ => None,
        })
        .collect();
    let accepting = |index: u16| votes.iter().filter(|vote| vote.bits.get(index)).count();
    assert_eq!((votes.len(), accepting(0), accepting(1)), (8, 6, 6));
    for node in 0..8 {
        let last = forge::vote(8, &batch, |index| index == u16::from(node >= 4));
        let all: Vec<Vote> = votes.iter().cloned().chain([last]).collect();
        lab.hand(8, node, Message::Certificate(Box::new(forge::certificate(&all))));
    }
    lab.live(15_000_000, |_| true);
    for node in 0..8 {
        let replica = lab.replica(node);
        assert!(replica.decided().0 > 10, "{node} stands at cut {}", replica.decided());
        let seqs = [&a, &b].map(|payer| replica.ledger().cut_seq(&payer.address));
        assert_eq!(seqs, [Seq(2), Seq(2)]);
        assert_eq!(*replica.voting(), Voting::Yes);
    }
    assert!(misbehaving(&lab).iter().all(|replica| *replica == 8));
}

/// What is known against a replica outlives a restart, and whoever was away hears of it when he is
/// back.
#[test]
fn evidence_is_kept_and_told_to_who_was_away() {
    let (mut lab, a, b) = Lab::triad();
    let two = [5, 7].map(|amount| {
        let batch = forge::batch(&lab, 0, 0, vec![pay(&a, 0, b.address, amount)]);
        SignedBatchHeader { header: batch.header, signature: batch.signature }
    });
    lab.stop(2);
    lab.hand(0, 1, Message::Evidence(Box::new(Evidence::Batches(Box::new(two)))));
    // Long enough for a sync.
    lab.live(1_500_000, |_| true);
    lab.restart(1);
    assert_eq!(lab.replica(1).misbehaviour(), 1);
    lab.start(2);
    lab.live(1_000_000, |_| true);
    assert_eq!([0, 1, 2].map(|node| lab.replica(node).misbehaviour()), [0, 1, 1]);
}

/// Two headers of one epoch, certified by the same replicas: the one that the shard of replica
/// `node`, its first, has made, and another.
fn two_headers(lab: &mut Lab, node: usize) -> (CertifiedHeader, CertifiedHeader) {
    lab.live(2_500_000, |_| true);
    let certified = lab.events.iter().find_map(|(at, event)| match event {
        Event::Header(certified) if *at == node => Some(certified.clone()),
        _ => None,
    });
    let one = *certified.unwrap();
    let mut two = one.clone();
    two.header.lamport = Lamport(two.header.lamport.0 + 1);
    let key = |replica: ReplicaIndex| StandIn::new(node as u64 + u64::from(replica.0));
    let signatures = one.signatures.iter().map(|by| two.header.sign(by.replica, &key(by.replica)));
    two.signatures = Bounded::truncated(signatures.collect());
    (one, two)
}

/// Two headers of one epoch of the own shard are certified: whoever signed both is named, and no
/// further cut is made on them.
#[test]
fn a_fork_of_the_own_shard_is_told_with_evidence() {
    let mut lab = Lab::new(0);
    let (_, two) = two_headers(&mut lab, 0);
    let liars: BTreeSet<u8> = two.signatures.iter().map(|by| by.replica.0).collect();
    (0..3).for_each(|node| lab.hand((node + 1) % 3, node, Message::Header(Box::new(two.clone()))));
    let events = lab.events.iter().filter(|(_, event)| matches!(event, Event::Forked(_)));
    assert_eq!(events.count(), 3);
    // Who has another quorum's certificate of the first header: two quorums share one replica at
    // least.
    assert!(
        !misbehaving(&lab).is_empty() && misbehaving(&lab).is_subset(&liars),
        "{:?}",
        misbehaving(&lab)
    );
    let stand_at = [0, 1, 2].map(|node| lab.replica(node).decided());
    lab.live(3_000_000, |_| true);
    assert_eq!([0, 1, 2].map(|node| lab.replica(node).decided()), stand_at);
}

/// Two headers of one epoch of another shard are certified: whoever sees both says so, once.
#[test]
fn a_fork_of_another_shard_is_told() {
    let mut lab = Lab::new(1);
    let (one, two) = two_headers(&mut lab, 3);
    for (header, forks) in [(&one, 0), (&two, 1), (&one, 1), (&two, 1)] {
        lab.hand(3, 0, Message::Header(Box::new(header.clone())));
        let events = lab
            .events
            .iter()
            .filter(|(node, event)| *node == 0 && matches!(event, Event::OtherForked(..)));
        assert_eq!(events.count(), forks);
    }
}
