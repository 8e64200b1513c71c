//! The schedules that break naive versions of the protocol, one test each. Those of contested slots
//! are in `unlock.rs`.

use smt_consensus::ports::Column;
use smt_consensus::replica::Voting;
use smt_consensus::{Event, Reject, Stage, stored};
use smt_sim::forge::{self, batch as batch_of, certificate};
use smt_sim::lab::{Lab, Mail, pay};
use smt_types::batch::Batch;
use smt_types::committee::quorum;
use smt_types::message::Message;
use smt_types::vote::{Certificate, Vote, VotePart};
use smt_types::{BatchNumber, Bitmap, Bounded, Canonical, Epoch, PaymentId, ReplicaIndex, View};

/// A vote as replica `node` would sign it.
fn vote_of(node: usize, batch: &Batch, set: &[u16]) -> Vote {
    forge::vote(node, batch, |index| set.contains(&index))
}

fn is_cut(mail: &Mail) -> bool {
    matches!(
        mail.message,
        Message::Report(_)
            | Message::Proposal(_)
            | Message::CutVote(_)
            | Message::ViewChange(..)
            | Message::Decision(_)
    )
}

fn evidence(lab: &Lab) -> Vec<(usize, &'static str, ReplicaIndex)> {
    let events = lab.events.iter().filter_map(|(at, event)| match event {
        Event::Evidence(evidence, replica) => Some((*at, evidence.kind(), *replica)),
        _ => None,
    });
    events.collect()
}

/// Votes 11, 01, 11: {A, B} and {B, C} certify payment 0, {A, C} certifies both. A replica applies
/// what its own votes certify, and more when more votes come; its second applied record is the
/// larger set.
#[test]
fn different_vote_sets_certify_different_payments() {
    let (mut lab, a, b) = Lab::triad();
    let (p0, p1) = (pay(&a, 0, b.address, 5), pay(&b, 0, a.address, 7));
    let batch = batch_of(&lab, 0, 0, vec![p0.clone(), p1.clone()]);
    let votes =
        [vote_of(0, &batch, &[0, 1]), vote_of(1, &batch, &[0]), vote_of(2, &batch, &[0, 1])];
    let sets = [(&votes[..2], vec![0]), (&votes[1..], vec![0])];
    for (set, certified) in sets {
        assert_eq!(certificate(set).certified(2, 2).iter().collect::<Vec<_>>(), certified);
    }
    assert_eq!(certificate(&[votes[0].clone(), votes[2].clone()]).certified(2, 2).ones(), 2);

    // Replica 2 has voted 11 itself and learns B's vote first.
    lab.hand(0, 2, Message::Batch(Box::new(batch.clone()), None));
    lab.hand(1, 2, Message::Certificate(Box::new(certificate(&votes[1..2]))));
    assert_eq!(lab.stages(2, Stage::Certified), [p0.payment.id()]);
    assert_eq!(lab.balance(2, &a.address), 395);
    lab.hand(0, 2, Message::Certificate(Box::new(certificate(&votes[..2]))));
    assert_eq!(lab.stages(2, Stage::Certified), [p0.payment.id(), p1.payment.id()]);
    let digest = batch.header.digest();
    let applied = stored::APPLIED.get(&lab.places[2].store, (digest, ReplicaIndex(2))).unwrap();
    assert_eq!(applied.bits.ones(), 2);
}

/// b pays on what a is about to pay it. A replica with b's certificate holds it until a's payment
/// is final here: applied before its funding, a union of honest reports could leave b negative; on
/// money that is not final, a void could.
#[test]
fn a_debit_waits_for_its_funding() {
    let mut lab = Lab::new(0);
    let (a, b, c) = (lab.owner(0, 0), lab.owner(0, 1), lab.owner(0, 2));
    let (p1, p2) = (pay(&a, 0, b.address, 100), pay(&b, 0, c.address, 450));
    let (first, second) = (batch_of(&lab, 0, 0, vec![p1]), batch_of(&lab, 0, 1, vec![p2.clone()]));
    let certified = certificate(&[vote_of(0, &second, &[0]), vote_of(1, &second, &[0])]);
    lab.hand(0, 2, Message::Batch(Box::new(second), None));
    lab.hand(0, 2, Message::Certificate(Box::new(certified)));
    assert_eq!(lab.stages(2, Stage::Certified), [p2.payment.id()]);
    assert_eq!((lab.balance(2, &b.address), lab.balance(2, &c.address)), (400, 400));
    let certified = certificate(&[vote_of(0, &first, &[0]), vote_of(1, &first, &[0])]);
    lab.hand(0, 2, Message::Batch(Box::new(first.clone()), None));
    lab.hand(0, 2, Message::Certificate(Box::new(certified)));
    assert_eq!(
        (lab.balance(2, &a.address), lab.balance(2, &b.address)),
        (300, 400),
        "applied, not final"
    );
    let applied = forge::applied(
        0,
        first.header.committee,
        first.header.digest(),
        Bitmap::from_fn(1, |_| true),
        Epoch(1),
    );
    lab.hand(0, 2, Message::Applied(Box::new(applied)));
    assert_eq!((lab.balance(2, &b.address), lab.balance(2, &c.address)), (50, 400));
}

/// A certifies p1 with B's vote and dies, C has locked p2: nobody alive can decide. The slot is
/// void, and stays so when A is back with its certificate.
#[test]
fn a_lost_gateway_with_two_payments_forks_nothing() {
    let (mut lab, payer, other) = Lab::triad();
    let (p1, p2) = (pay(&payer, 0, other.address, 5), pay(&payer, 0, lab.owner(0, 2).address, 5));
    lab.submit(0, &p1);
    lab.submit(2, &p2);
    lab.pass(2_000);
    lab.part_votes();
    lab.deliver(|mail| {
        mail.from + mail.to == 1 && matches!(mail.message, Message::Batch(..) | Message::Vote(..))
    });
    assert!(lab.stages(0, Stage::Certified).contains(&p1.payment.id()));
    lab.stop(0);
    lab.lose(|mail| mail.from == 0 || mail.to == 0);
    let fine = pay(&other, 0, payer.address, 9);
    lab.submit(1, &fine);
    lab.live(6_000_000, |_| true);
    for node in [1, 2] {
        assert!(
            !lab.stages(node, Stage::Certified).contains(&p2.payment.id()),
            "two certificates at one slot"
        );
        assert_eq!(lab.balance(node, &payer.address), 409);
        assert!(lab.replica(node).decided() > Epoch(3), "cuts go on");
    }
    assert!(lab.stages(1, Stage::Void).contains(&p1.payment.id()));
    assert!(lab.stages(1, Stage::Snapshotted).contains(&fine.payment.id()));
    // The gateway is back, and with it the certificate.
    lab.start(0);
    lab.live(6_000_000, |_| true);
    for node in 0..3 {
        assert_eq!(lab.balance(node, &payer.address), 409, "p1 is void at {node}");
    }
    assert_eq!(evidence(&lab), []);
}

/// Between shards money moves at the consuming cut, under a certified header of the source, and
/// once: not at `final`, not again when the credits are repeated, not again after a restart.
#[test]
fn a_credit_enters_once_and_only_at_the_consuming_cut() {
    let mut lab = Lab::new(1);
    let (payer, payee) = (lab.owner(0, 0), lab.owner(3, 0));
    let payment = pay(&payer, 0, payee.address, 60);
    lab.submit(0, &payment);
    lab.pass(2_000);
    lab.deliver(|mail| !is_cut(mail));
    assert!(lab.stages(0, Stage::Final).contains(&payment.payment.id()));
    assert_eq!((lab.balance(0, &payer.address), lab.balance(3, &payee.address)), (340, 400));
    let mut credits = Vec::new();
    for _ in 0..600 {
        lab.pass(5_000);
        lab.deliver(|mail| !matches!(mail.message, Message::Credits(_)));
        credits.extend(
            lab.mail.iter().filter(|mail| matches!(mail.message, Message::Credits(_))).cloned(),
        );
        lab.deliver(|_| true);
    }
    assert!(!credits.is_empty());
    for node in 3..6 {
        assert_eq!(lab.balance(node, &payee.address), 460);
    }
    lab.restart(4);
    for mail in credits {
        lab.hand(mail.from, mail.to, mail.message.clone());
        lab.hand(mail.from, 4, mail.message);
    }
    lab.live(3_000_000, |_| true);
    for node in 3..6 {
        assert_eq!(lab.balance(node, &payee.address), 460);
    }
    let credits =
        lab.events.iter().filter(|(node, _)| *node == 5).map(|(_, event)| {
            if let Event::Credited(_, credits) = event { credits.len() } else { 0 }
        });
    assert_eq!(credits.sum::<usize>(), 1);
    for node in &lab.places[3..6] {
        let rows = [Column::Credited, Column::History].map(|column| node.store.len(column));
        assert_eq!(
            rows,
            [1, 1],
            "the consuming cut's rows are written, by a replica that was restarted too"
        );
    }
}

/// Cuts that are valid pair by pair are closed under maximum; cuts that are valid for sums over a
/// triangle are not.
#[test]
fn pair_counts_are_closed_under_maximum_and_sums_are_not() {
    // Two senders into one receiver; the sum rule: received in all ≤ sent in all.
    let (x, y, out) = ([10u64, 0], [0u64, 10], 10u64);
    assert!(x.iter().sum::<u64>() <= out && y.iter().sum::<u64>() <= out);
    let sum: u64 = x.iter().zip(&y).map(|(a, b)| a.max(b)).sum();
    assert!(sum > out, "the maximum of two valid cuts is not valid");
    // The pair rule, exhaustively for counters up to 3: (sent, received) of one pair in two cuts.
    for (s1, r1, s2, r2) in (0..256u32).map(|n| (n & 3, n >> 2 & 3, n >> 4 & 3, n >> 6)) {
        if r1 <= s1 && r2 <= s2 {
            assert!(r1.max(r2) <= s1.max(s2));
        }
    }
}

/// A vote is a record with its bitmap: after a restart the same bytes go out, though the replica
/// would judge otherwise.
#[test]
fn a_restarted_voter_repeats_its_bitmap() {
    let (mut lab, a, b) = Lab::triad();
    // Refused at first: seq 1 is not next. Later it is.
    let (early, first) = (pay(&a, 1, b.address, 5), pay(&a, 0, b.address, 5));
    let batch = batch_of(&lab, 0, 0, vec![early]);
    lab.hand(0, 1, Message::Batch(Box::new(batch.clone()), None));
    let sent = |lab: &mut Lab| {
        let found = lab.mail.iter().find_map(|mail| match &mail.message {
            Message::Vote(vote, _) if mail.from == 1 && vote.number == BatchNumber(0) => {
                Some(vote.to_bytes())
            }
            _ => None,
        });
        lab.lose(|_| true);
        found
    };
    let before = sent(&mut lab).unwrap();
    let second = batch_of(&lab, 0, 1, vec![first]);
    lab.hand(0, 1, Message::Batch(Box::new(second.clone()), None));
    lab.hand(
        0,
        1,
        Message::Certificate(Box::new(certificate(&[
            vote_of(0, &second, &[0]),
            vote_of(2, &second, &[0]),
        ]))),
    );
    assert_eq!(lab.balance(1, &a.address), 395);
    lab.lose(|_| true);
    lab.restart(1);
    lab.live(50_000, |mail| matches!(mail.message, Message::Ask(_) | Message::Records(_)));
    assert_eq!(*lab.replica(1).voting(), Voting::Yes);
    lab.lose(|_| true);
    lab.hand(0, 1, Message::Batch(Box::new(batch), None));
    assert_eq!(sent(&mut lab), Some(before));
}

/// A replica whose store is gone learns it from its own signatures, and never votes again.
#[test]
fn a_replica_that_lost_its_store_does_not_vote() {
    let (mut lab, a, b) = Lab::triad();
    lab.submit(0, &pay(&a, 0, b.address, 5));
    lab.pass(2_000);
    lab.deliver(|_| true);
    lab.stop(1);
    lab.format(1);
    lab.start(1);
    lab.live(3_000_000, |_| true);
    assert!(matches!(lab.replica(1).voting(), Voting::No(_)), "{:?}", lab.replica(1).voting());
    assert_eq!(lab.balance(1, &b.address), 405, "it follows all the same");
    assert_eq!(evidence(&lab), []);
}

/// n = 3 and one replica that votes for two payments at one slot: two certificates. Nobody panics,
/// the evidence names it, and everybody else's payments go on.
#[test]
fn two_certificates_are_evidence_and_no_panic() {
    let (mut lab, payer, other) = Lab::triad();
    let (p1, p2) = (pay(&payer, 0, other.address, 5), pay(&payer, 0, other.address, 6));
    let (one, two) = (batch_of(&lab, 2, 0, vec![p1]), batch_of(&lab, 2, 1, vec![p2]));
    let first = certificate(&[vote_of(0, &one, &[0]), vote_of(2, &one, &[0])]);
    let second = certificate(&[vote_of(1, &two, &[0]), vote_of(2, &two, &[0])]);
    lab.stop(2);
    // Each honest replica votes for the payment it sees first.
    for (node, seen) in [(0, [&one, &two]), (1, [&two, &one])] {
        for batch in seen {
            lab.hand(2, node, Message::Batch(Box::new(batch.clone()), None));
        }
    }
    lab.lose(|_| true);
    // Each honest replica sees both.
    for (node, mine, others) in [(0, &first, &second), (1, &second, &first)] {
        for certificate in [mine, others] {
            let own = ReplicaIndex(node as u8);
            let parts: Vec<VotePart> =
                certificate.votes.iter().filter(|part| part.replica != own).cloned().collect();
            let message = Certificate { votes: Bounded::truncated(parts), ..certificate.clone() };
            lab.hand(2, node, Message::Certificate(Box::new(message)));
        }
    }
    lab.deliver(|_| true);
    let found = evidence(&lab);
    assert!(
        found
            .iter()
            .all(|(_, kind, replica)| *kind == "two_acceptances" && *replica == ReplicaIndex(2)),
        "{found:?}"
    );
    let fine = pay(&other, 0, payer.address, 9);
    lab.submit(0, &fine);
    lab.live(3_000_000, |_| true);
    assert!(lab.stages(0, Stage::Final).contains(&fine.payment.id()));
    // Each has applied another payment at that slot: a union of both is not signed, the cuts stop
    // and say so.
    assert!(lab.events.iter().any(|(_, event)| matches!(event, Event::Forked(_))));
}

/// What two quorums share, and how many silent replicas stall.
#[test]
fn quorum_facts() {
    for (n, shared, silent) in [(3, 1, 1), (9, 5, 2), (27, 11, 8)] {
        let q = quorum(n);
        assert_eq!(2 * q - n, shared, "a fork of {n} takes {shared} that sign two things");
        assert_eq!(n - q, silent, "{n} replicas go on with {silent} silent ones");
    }
}

/// Invariant 8: majorities of majorities fork with one liar among nine; the flat quorum does not.
#[test]
fn recursive_majorities_fork_with_one_liar() {
    // Honest replicas of three triads say x (true) or y; the third of triad 0 is the liar and says
    // whatever is asked.
    let honest = [[Some(true), Some(false), None], [Some(true); 3], [Some(false); 3]];
    let says = |wanted: bool| honest.map(|triad| triad.map(|vote| vote.unwrap_or(wanted)));
    let recursive = |votes: [[bool; 3]; 3], wanted: bool| {
        let triads = votes
            .iter()
            .filter(|triad| triad.iter().filter(|vote| **vote == wanted).count() >= 2)
            .count();
        triads >= 2
    };
    let flat = |votes: [[bool; 3]; 3], wanted: bool| {
        votes.iter().flatten().filter(|vote| **vote == wanted).count() >= quorum(9)
    };
    assert!(recursive(says(true), true) && recursive(says(false), false));
    assert!(!flat(says(true), true) && !flat(says(false), false));
}

/// Bit 1 of a batch is applied after a cut has taken bit 0: it joins a later cut, and the second
/// applied record of the batch is evidence against nobody.
#[test]
fn a_late_bit_of_a_cut_batch_joins_a_later_cut() {
    let (mut lab, a, b) = Lab::triad();
    let (p0, p1) = (pay(&a, 0, b.address, 5), pay(&b, 1, a.address, 7));
    let missing = pay(&b, 0, a.address, 1);
    // A batch whose second payment no voter can accept yet.
    let batch = batch_of(&lab, 0, 0, vec![p0.clone(), p1.clone()]);
    for node in [1, 2] {
        lab.hand(0, node, Message::Batch(Box::new(batch.clone()), None));
    }
    lab.live(1_500_000, |mail| mail.to != 0 && mail.from != 0);
    lab.submit(1, &missing);
    lab.live(1_500_000, |mail| mail.to != 0 && mail.from != 0);
    lab.submit(1, &p1);
    lab.submit(1, &p0);
    lab.live(4_000_000, |mail| mail.to != 0 && mail.from != 0);
    for payment in [&p0, &missing, &p1] {
        assert!(
            lab.stages(1, Stage::Snapshotted).contains(&payment.payment.id()),
            "seq {}",
            payment.payment.seq
        );
    }
    assert_eq!(evidence(&lab), []);
}

/// A gateway dies before it can tell what its two voters have applied. They are a quorum: from the
/// cut that holds the payment on each of them has its receipt, without waiting for the timer of the
/// lock.
#[test]
fn a_cut_leaves_no_receipt_lacking() {
    let (mut lab, payer, payee) = Lab::triad();
    let mut last = lab.replica(1).decided();
    // Shortly before a cut that another replica proposes.
    loop {
        lab.live(5_000, |_| true);
        let now = lab.replica(1).decided();
        let committee = &lab.shape.network.committees[0];
        if now != last && committee.proposer(Epoch(now.0 + 1), View(0)) != ReplicaIndex(0) {
            break;
        }
        last = now;
    }
    lab.live(800_000, |_| true);
    let payment = pay(&payer, 0, payee.address, 5);
    let from = lab.now;
    lab.submit(0, &payment);
    lab.pass(2_000);
    lab.deliver(|mail| matches!(mail.message, Message::Batch(..)));
    lab.stop(0);
    let is_alive = |mail: &Mail| mail.from != 0 && mail.to != 0;
    lab.lose(|mail| !is_alive(mail));
    for node in [1, 2] {
        assert_eq!(
            lab.stages(node, Stage::Final),
            [],
            "nobody has a quorum of applied records yet"
        );
    }
    while ![1, 2]
        .iter()
        .all(|node| lab.stages(*node, Stage::Snapshotted).contains(&payment.payment.id()))
    {
        lab.live(5_000, is_alive);
        assert!(
            lab.now < from + 700_000,
            "the cut comes before the timer of the lock, or this test shows nothing"
        );
    }
    lab.deliver(is_alive);
    for node in [1, 2] {
        assert_eq!(
            lab.stages(node, Stage::Final),
            [payment.payment.id()],
            "replica {node} can show that it is final"
        );
    }
}

/// What an honest replica may sign: two phases of one view, a smaller applied set before a larger
/// one, the same report twice. None of it is evidence.
#[test]
fn honest_records_are_no_evidence() {
    let (mut lab, a, b) = Lab::triad();
    lab.submit(0, &pay(&a, 0, b.address, 5));
    let mut all: Vec<Mail> = Vec::new();
    for round in 0..400 {
        lab.pass(5_000);
        if round % 40 == 0 {
            lab.submit(round / 40 % 3, &pay(&a, 1 + round as u64 / 40, b.address, 5));
        }
        all.extend(lab.mail.iter().cloned());
        lab.deliver(|_| true);
    }
    // Everything once more, backwards.
    for mail in all.into_iter().rev() {
        lab.hand(mail.from, mail.to, mail.message);
    }
    lab.live(2_000_000, |_| true);
    assert_eq!(evidence(&lab), []);
    assert_eq!(lab.balance(0, &b.address), 400 + 5 * 11);
}

/// All replicas of a shard stop at once, in the middle of everything, and come back: nobody waits
/// for anybody for ever.
#[test]
fn a_whole_shard_comes_back() {
    let (mut lab, a, b) = Lab::triad();
    for seq in 0..5 {
        lab.submit(seq % 3, &pay(&a, seq as u64, b.address, 5));
        lab.live(330_000, |_| true);
        for node in 0..3 {
            lab.stop(node);
        }
        lab.mail.clear();
        for node in 0..3 {
            lab.start(node);
        }
        lab.live(1_200_000, |_| true);
    }
    for node in 0..3 {
        assert_eq!(*lab.replica(node).voting(), Voting::Yes);
        assert_eq!(lab.balance(node, &b.address), 425);
    }
    assert_eq!(evidence(&lab), []);
}

/// Two of three stop in the middle of a cut, one stays alone for long, one comes back and the third
/// never does: the two meet in a view and the shard goes on. (Views that a lone replica walks
/// through by itself would never be met again.)
#[test]
fn views_meet_after_one_replica_was_alone() {
    let (mut lab, a, b) = Lab::triad();
    lab.submit(0, &pay(&a, 0, b.address, 5));
    lab.live(1_500_000, |_| true);
    // Replica 1 alone, with a report signed and a view to leave.
    lab.stop(0);
    lab.stop(2);
    lab.mail.clear();
    lab.live(600_000_000, |mail| mail.to == 1 && mail.from == 1);
    lab.mail.clear();
    let stuck = lab.replica(1).decided();
    lab.start(0);
    lab.live(10_000_000, |mail| mail.to != 2 && mail.from != 2);
    for node in [0, 1] {
        assert!(
            lab.replica(node).decided().0 >= stuck.0 + 3,
            "node {node}: {:?}",
            lab.replica(node).decided()
        );
        assert_eq!(*lab.replica(node).voting(), Voting::Yes);
    }
    lab.submit(1, &pay(&a, 1, b.address, 5));
    lab.live(3_000_000, |mail| mail.to != 2 && mail.from != 2);
    assert_eq!(lab.balance(0, &b.address), 410);
    assert_eq!(evidence(&lab), []);
}

/// A header of epoch 0 is fixed by genesis and signed by nobody. One that somebody sends, with
/// credits of its own invention and no signature, is refused at the gate, alone and with credits.
#[test]
fn a_header_of_epoch_zero_credits_nothing() {
    use smt_types::credit::{Channel, CreditBundle, Stretch};
    use smt_types::header::{CertifiedHeader, ChannelChange, ChannelChanges};
    let lab = Lab::new(1);
    let (source, here) = (lab.places[3].id.shard, lab.places[0].id.shard);
    let (payer, payee) = (lab.owner(3, 0), lab.owner(0, 0));
    let credit = forge::credit(payer.address, 0, [7; 32], payee.address, 1_000_000);
    let parcels = Stretch(Bounded::truncated(forge::one_by_one(&[credit])));
    let sent = parcels.0[0].after();
    let changes = ChannelChanges(Bounded::truncated(vec![ChannelChange {
        peer: here,
        sent,
        received: Channel::default(),
    }]));
    let genesis = &lab.shape.network.genesis_headers[source.index() as usize];
    let header = smt_types::SnapshotHeader { links: changes.digest(), ..genesis.clone() };
    let header = CertifiedHeader { header, changes, signatures: Bounded::default() };
    let credits = CreditBundle { header: header.clone(), destination: here, parcels };
    for message in [Message::Header(Box::new(header)), Message::Credits(Box::new(credits))] {
        assert!(lab.is_refused(3, 0, message));
    }
}

/// A replica that has stopped voting for good does not begin again with a restart.
#[test]
fn retirement_outlives_a_restart() {
    let (mut lab, a, b) = Lab::triad();
    lab.submit(0, &pay(&a, 0, b.address, 5));
    lab.live(1_500_000, |_| true);
    // Its store is replaced by an empty one: peers hold records it has signed and lacks.
    lab.stop(2);
    lab.format(2);
    lab.start(2);
    lab.live(2_000_000, |_| true);
    assert!(matches!(lab.replica(2).voting(), Voting::No(_)), "{:?}", lab.replica(2).voting());
    lab.restart(2);
    // Before any peer has said anything.
    assert!(matches!(lab.replica(2).voting(), Voting::No(_)));
}

/// However long it was away: its peers remember the last cut that each replica has signed.
#[test]
fn a_store_lost_long_ago_is_noticed() {
    let mut lab = Lab::new(0);
    lab.live(3_500_000, |_| true);
    lab.stop(2);
    lab.live(40_000_000, |_| true);
    assert!(lab.replica(0).decided().0 > 40, "{}", lab.replica(0).decided());
    lab.format(2);
    lab.start(2);
    lab.live(1_000_000, |_| true);
    assert!(matches!(lab.replica(2).voting(), Voting::No(_)), "{:?}", lab.replica(2).voting());
}

/// Three replicas that enter one account of a cut at a time, and eight payments to a ninth account.
fn lab_of_small_slices() -> Lab {
    let mut lab = Lab::new(0);
    lab.cut_slice = 1;
    (0..3).for_each(|node| lab.stop(node));
    (0..3).for_each(|node| lab.start(node));
    lab.live(100_000, |_| true);
    let payee = lab.owner(0, 8).address;
    for n in 0..8 {
        lab.submit(n % 3, &pay(&lab.owner(0, n), 0, payee, 5));
    }
    lab
}

/// One replica or all of them stop at any point while they execute a decided cut. They find it
/// undone, and execute it again.
#[test]
fn a_crash_while_a_cut_is_executed_changes_nothing() {
    let mut in_the_middle = 0;
    for (stopped, us) in [1, 3]
        .into_iter()
        .flat_map(|stopped| (0..24_000).step_by(3_000).map(move |us| (stopped, us)))
    {
        let mut lab = lab_of_small_slices();
        let has_begun = (0..4_000).any(|_| {
            lab.pass(500);
            lab.deliver(|_| true);
            lab.replica(0).ledger().is_executing()
        });
        assert!(has_begun, "nine accounts take nine slices");
        lab.pass(us);
        in_the_middle += usize::from(lab.replica(0).ledger().is_executing());
        let decided = lab.replica(0).decided();
        (0..stopped).for_each(|node| lab.stop(node));
        (0..stopped).for_each(|node| lab.start(node));
        assert_eq!(lab.replica(0).decided(), decided);
        lab.live(4_000_000, |_| true);
        for node in 0..3 {
            assert_eq!(*lab.replica(node).voting(), Voting::Yes);
            let paid = lab.replica(node).ledger().cut_account(&lab.owner(0, 8).address);
            assert_eq!(
                paid.map(|account| account.balance.0),
                Some(440),
                "{stopped} stopped after {us} us"
            );
        }
        assert_eq!(evidence(&lab), []);
    }
    assert!(in_the_middle > 8, "no stop came between two slices");
}

/// An epoch begins while the last cut is still being executed. Its reports come right after, and
/// not when the next epoch begins.
#[test]
fn a_cut_that_is_executed_late_costs_no_epoch() {
    let mut lab = lab_of_small_slices();
    let second = lab.now.next_multiple_of(1_000_000) + 1_000_000;
    lab.live(second - 5_000 - lab.now, |mail| !matches!(mail.message, Message::CutVote(_)));
    lab.deliver(|_| true);
    lab.pass(second + 1_000 - lab.now);
    assert!((0..3).all(|node| lab.replica(node).ledger().is_executing()));
    lab.live(500_000, |_| true);
    assert!((0..3).all(|node| lab.replica(node).decided() == Epoch(2)));
}

/// Time spent behind queued payments does not count. Without them a payment is given up, and its
/// client hears of it.
#[test]
fn a_payment_in_line_outlasts_those_before_it() {
    let (mut lab, a, b) = Lab::triad();
    let payments: Vec<_> = (0..3).map(|seq| pay(&a, seq, b.address, 1)).collect();
    let orphan = pay(&b, 1, a.address, 1);
    lab.submit(0, &payments[0]);
    lab.pass(50_000);
    // The first is in a batch that nobody answers; the others stand behind it, or behind nothing.
    for payment in [&payments[1], &payments[2], &orphan] {
        lab.submit(0, payment);
    }
    for _ in 0..10 {
        lab.pass(1_000_000);
        lab.lose(|_| true);
    }
    let given_up = lab.events.iter().filter_map(|(_, event)| match event {
        Event::GaveUp { payment, reject: Reject::Expired { .. }, .. } => {
            Some(payment.as_ref().clone())
        }
        _ => None,
    });
    assert_eq!(given_up.collect::<Vec<_>>(), [orphan]);
    lab.live(10_000_000, |_| true);
    let ids: Vec<PaymentId> = payments.iter().map(|payment| payment.payment.id()).collect();
    let finals = lab.stages(0, Stage::Final);
    assert!(ids.iter().all(|id| finals.contains(id)), "{finals:?}");
}
