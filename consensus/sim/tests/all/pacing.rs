//! When batches and entries leave (protocol.md 5.9). In the lab no time passes by itself, so a wait
//! for a timer shows as a missing answer.

use smt_consensus::{Ledger as _, Params, Stage};
use smt_ledger::objects::built_in;
use smt_sim::callers::{COUNT, add};
use smt_sim::keys;
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::shape::OWNERS;
use smt_types::ShardAddress;
use smt_types::message::{Ask, Message};
use std::ops::Range;

/// A shard that waits for answers as a node does.
fn shard(replicas: u8) -> Lab {
    let mut lab = Lab::with(0, replicas);
    lab.answer_wait_us = Params::default().answer_wait_us;
    (0..usize::from(replicas)).for_each(|node| lab.start(node));
    lab.live(10_000, |_| true);
    lab
}

/// Payment number `n`. The owners take turns, and pay each other in a circle.
fn submit(lab: &mut Lab, node: usize, n: usize) {
    let (payer, payee) = (lab.owner(0, n % OWNERS), lab.owner(0, (n + 1) % OWNERS));
    lab.submit(node, &pay(&payer, (n / OWNERS) as u64, payee.address, 1));
}

fn operate(lab: &mut Lab, node: usize, seq: u64) {
    lab.operate(
        node,
        seq,
        &add(keys::public_key(4, 0), built_in(ShardAddress::ROOT), seq, COUNT, 1),
    );
}

/// The sizes of the batches and entries that are on their way to replica 1.
fn sizes(lab: &Lab) -> Vec<usize> {
    let size = |mail: &Mail| match &mail.message {
        Message::Batch(batch, _) => Some(batch.payments.len()),
        Message::Entry(entry, _) => Some(entry.items.len()),
        _ => None,
    };
    lab.mail.iter().filter(|mail| mail.to == 1).filter_map(size).collect()
}

#[test]
fn one_call_after_another_never_waits_for_a_timer() {
    for (replicas, node) in [(3, 0), (3, 1), (4, 0), (4, 1)] {
        let mut lab = shard(replicas);
        for n in 0..250 {
            submit(&mut lab, node, n);
            operate(&mut lab, node, n as u64);
            lab.deliver(|_| true);
            assert_eq!((lab.stages(node, Stage::Final).len(), lab.done.len()), (n + 1, n + 1));
            lab.pass(1_000);
        }
    }
}

#[test]
fn calls_that_come_during_a_round_leave_together_when_it_ends() {
    for mut lab in [3, 4].map(shard) {
        for n in 0..8 {
            submit(&mut lab, 0, n);
            operate(&mut lab, 0, n as u64);
        }
        assert_eq!(sizes(&lab), [1, 1]);
        lab.deliver(|_| true);
        assert_eq!((lab.stages(0, Stage::Final).len(), lab.done.len()), (8, 8));
        assert_eq!((lab.replica(0).live(), lab.replica(0).ledger().ran()), ((2, 8), 2));
    }
}

#[test]
fn late_answers_hold_the_next_calls_for_a_few_milliseconds_only() {
    let mut lab = shard(3);
    for n in 0..4 {
        submit(&mut lab, 0, n);
        operate(&mut lab, 0, n as u64);
    }
    lab.pass(2 * lab.answer_wait_us);
    assert_eq!(sizes(&lab), [1, 1, 3, 3]);
}

#[test]
fn a_replica_catches_up_while_the_others_make_all_the_batches_and_entries_that_they_may() {
    let mut lab = shard(3);
    lab.stop(2);
    for n in 0..7_500 {
        if n == 4_000 {
            lab.start(2);
        }
        submit(&mut lab, n % 2, n);
        operate(&mut lab, 0, n as u64);
        lab.pass(1_000);
        lab.deliver(|_| true);
    }
    assert!(lab.replica(0).decided().0 >= 7);
    assert_eq!(lab.replica(2).decided(), lab.replica(0).decided());
    assert!(lab.done.len() > 7_400 && lab.stages(2, Stage::Snapshotted).len() > 6_900);
}

/// One payment a millisecond at replica 0.
fn keep_paying(lab: &mut Lab, numbers: Range<usize>, fits: impl Fn(&Mail) -> bool) {
    for n in numbers {
        submit(lab, 0, n);
        lab.pass(1_000);
        lab.deliver(&fits);
    }
}

#[test]
fn a_replica_that_has_caught_up_has_room_to_vote() {
    let mut lab = shard(3);
    lab.stop(2);
    keep_paying(&mut lab, 0..3_000, |_| true);
    lab.start(2);
    lab.live(3_000_000, |_| true);
    assert_eq!(lab.replica(2).decided(), lab.replica(0).decided());
    lab.stop(1);
    keep_paying(&mut lab, 3_000..3_100, |_| true);
    lab.live(500_000, |_| true);
    assert_eq!(lab.stages(0, Stage::Final).len(), 3_100);
}

/// A follower may have only two requests open, so it would fetch single batches more slowly than a
/// shard makes them.
#[test]
fn a_follower_has_room_for_the_batches_that_come_with_each_cut() {
    let mut lab = shard(3);
    let (follower, _) = lab.newcomer(2);
    let fits = |mail: &Mail| {
        mail.from != follower || !matches!(mail.message, Message::Ask(Ask::Excerpt(..)))
    };
    keep_paying(&mut lab, 0..4_000, fits);
    lab.live(2_000_000, fits);
    assert_eq!(lab.stages(follower, Stage::Snapshotted).len(), 4_000);
}
