//! Wrong clocks, and liars' stamps.

use super::*;
use smt_consensus::Unordered;
use smt_sim::lab::Mail;
use smt_sim::shape::shape_with;
use smt_types::{Lamport, Limits};

const DAY_US: i64 = 86_400_000_000;

/// Restarts replicas with a clock that is so far ahead.
fn restart_with(lab: &mut Lab, nodes: impl IntoIterator<Item = usize>, ahead_us: i64) {
    for node in nodes {
        lab.places[node].ahead_us = ahead_us;
        lab.restart(node);
    }
}

/// How far the newest cut at replica 0 is ahead, in seconds.
fn ahead_s(lab: &Lab) -> u64 {
    lab.replica(0).cut_time_us().saturating_sub(lab.now) / SECOND
}

#[test]
fn a_replica_with_a_wrong_clock_signs_nothing_and_is_of_use_once_corrected() {
    // The first sequencer and another replica; ahead and behind; from the start and by a jump.
    for (wrong, ahead_us, jumps) in
        [(0, DAY_US, false), (2, DAY_US, true), (0, 7_000_000, true), (2, -DAY_US, false)]
    {
        let mut lab = Lab::new(0);
        lab.live(1_500_000, |_| true);
        lab.places[wrong].ahead_us = ahead_us;
        if !jumps {
            lab.restart(wrong);
        }
        lab.submit(wrong, &pay(&lab.owner(0, 5), 0, lab.owner(0, 6).address, 5));
        let signs_nothing = |mail: &Mail| {
            let is_signed = matches!(
                mail.message.kind(),
                "vote" | "report" | "proposal" | "cut_vote" | "log_vote"
            );
            let is_own = matches!(&mail.message, Message::Batch(batch, _) if usize::from(batch.header.gateway.0) == wrong);
            assert!(mail.from != wrong || !(is_signed || is_own), "{mail:?}");
            true
        };
        lab.operate(1, 1, &call(&lab, 0, 0));
        lab.live(4 * SECOND, signs_nothing);
        assert!(
            is_answered(&lab, 1) && epoch(&lab, wrong) + 1 >= epoch(&lab, 1),
            "the others go on, and it follows"
        );

        let status = lab.replica(wrong).clock();
        assert!(
            status.is_wrong() && status.ahead_us.unwrap().abs_diff(ahead_us) < 10_000,
            "{status:?}"
        );
        assert!(lab.replica(1).clock().is_confirmed);
        lab.operate(wrong, 2, &call(&lab, 0, 1));
        let refusal = &lab.done.last().unwrap().2;
        assert!(
            matches!(refusal, Err(Unordered::NotVoting(why)) if why.contains("this clock is")),
            "{refusal:?}"
        );

        restart_with(&mut lab, [wrong], 0);
        lab.stop(1);
        assert_works(&mut lab, &[0, 2]);
        assert_eq!(ahead_s(&lab), 0);
    }
}

#[test]
fn a_clock_that_drifts_away_is_noticed() {
    let mut lab = Lab::new(0);
    for _ in 0..20 {
        lab.places[2].ahead_us += 1_000_000;
        lab.live(SECOND, |_| true);
    }
    assert!(lab.replica(2).clock().is_wrong());
    assert_works(&mut lab, &[0, 1]);
}

#[test]
fn liars_cannot_make_a_right_clock_look_wrong() {
    let mut lab = Lab::with(0, 9);
    restart_with(&mut lab, [7, 8], DAY_US);
    lab.live(25 * SECOND, |_| true);
    assert!((0..7).all(|node| lab.replica(node).clock().is_confirmed));
    assert_works(&mut lab, &[0, 6]);
}

/// All replicas of a development network share one clock. Whatever was under way when it is
/// corrected, the network goes on.
#[test]
fn a_network_goes_on_after_all_its_clocks_are_set_back() {
    for (replicas, lost) in
        [(3, "none"), (3, "batch"), (3, "entry"), (3, "report"), (3, "cut_vote"), (4, "cut_vote")]
    {
        let mut lab = Lab::with(1, replicas);
        let (all, other) = (0..lab.places.len(), usize::from(replicas));
        restart_with(&mut lab, all.clone(), DAY_US);
        lab.live(2_500_000, |_| true);
        lab.submit(1, &pay(&lab.owner(0, 5), 0, lab.owner(0, 6).address, 5));
        lab.operate(0, 1, &call(&lab, 0, 0));
        // The first shard's time falls behind for a while, and so differs from that of the others.
        lab.live(3 * SECOND, |mail| mail.from >= other || mail.message.kind() != lost);
        lab.lose(|_| true);
        restart_with(&mut lab, all, 0);
        lab.live(5 * SECOND, |_| true);
        lab.submit(other, &pay(&lab.owner(other, 0), 0, lab.owner(0, 7).address, 5));
        assert_works(&mut lab, &[0, 1, 2]);
        assert_eq!(credited(&lab, 0), 1, "{replicas} replicas, {lost} lost");
    }
}

/// Two clocks of the first shard are an hour ahead for three seconds. Returns how many of 100 calls
/// run after the correction, and after how many seconds a payment to another shard has arrived.
fn after_an_hour_ahead() -> (usize, Option<u64>) {
    // One second of this budget lasts for about thirty calls.
    let mut lab =
        Lab::of(&shape_with(1, 3, Limits { bytes_per_second: 256 << 10, ..Limits::DEVELOPMENT }));
    restart_with(&mut lab, [0, 1], DAY_US / 24);
    lab.live(3 * SECOND, |_| true);
    restart_with(&mut lab, [0, 1], 0);
    lab.live(SECOND, |_| true);
    lab.submit(0, &pay(&lab.owner(0, 0), 0, lab.owner(3, 0).address, 5));
    let mut arrived_s = None;
    for second in 0..10 {
        (10 * second..10 * second + 10)
            .for_each(|token| lab.operate(0, token, &call(&lab, token, 0)));
        lab.live(SECOND, |_| true);
        arrived_s = arrived_s.or((credited(&lab, 3) == 1).then_some(second + 1));
    }
    assert!(
        (3_585..3_600).contains(&ahead_s(&lab)),
        "the shard's time has not gone back: {} s ahead",
        ahead_s(&lab)
    );
    assert!(lab.replica(3).cut_time_us() <= lab.now, "the other shard has not adopted it");
    ((0..100).filter(|token| is_answered(&lab, *token)).count(), arrived_s)
}

#[test]
fn neither_calls_nor_money_wait_for_a_time_that_was_wrong() {
    let (calls, arrived_s) = after_an_hour_ahead();
    assert!(
        calls == 100 && arrived_s.is_some_and(|seconds| seconds <= 3),
        "{calls} calls, {arrived_s:?}"
    );
}

/// The liar reports for the next cut as soon as it sees a proposal, so the others keep that report
/// until its epoch begins. Replicas 0 and 1 make an entry final while their clocks are an hour
/// ahead, and no cut has that time. Then the clocks are corrected, and replica 1 dies. So replica 2
/// can cut only with the sequencer's report, which names that entry.
#[test]
fn an_entry_from_the_future_does_not_stop_the_two_survivors_of_a_triad() {
    let mut lab = Lab::new(0);
    restart_with(&mut lab, [0, 1], DAY_US / 24);
    let is_heard = |mail: &Mail| mail.to != 2 && mail.message.kind() != "report";
    lab.live(500_000, is_heard);
    let signed = call(&lab, 0, 0);
    lab.operate(0, 1, &expiring(signed.clone(), signed.operation.expires_us + 3_600 * SECOND));
    lab.live(200_000, is_heard);
    assert!(is_answered(&lab, 1) && epoch(&lab, 0) == 0, "{:?}", lab.done);
    lab.lose(|_| true);
    restart_with(&mut lab, [0, 1], 0);
    lab.stop(1);
    lab.live(25 * SECOND, |_| true);
    assert!(
        epoch(&lab, 2) > 3 && ahead_s(&lab) > 3_000,
        "epoch {}, {} s ahead",
        epoch(&lab, 2),
        ahead_s(&lab)
    );
}

#[test]
fn a_shard_with_long_epochs_cuts_every_second_while_its_time_is_ahead() {
    let mut lab = Lab::new(0);
    lab.epoch_us = 10 * SECOND;
    restart_with(&mut lab, 0..3, DAY_US / 24);
    lab.live(11 * SECOND, |_| true);
    restart_with(&mut lab, 0..3, 0);
    let (first, time_us) = (epoch(&lab, 0), lab.replica(0).cut_time_us());
    lab.live(10 * SECOND, |_| true);
    let passed_us = lab.replica(0).cut_time_us() - time_us;
    assert!(
        epoch(&lab, 0) >= first + 8 && (4 * SECOND..6 * SECOND).contains(&passed_us),
        "{passed_us} µs"
    );
}

#[test]
fn an_early_report_moves_no_clock() {
    const LIAR: usize = 8;
    for (lamport, ahead_us) in [(1, 3_650 * DAY_US as u64), (u64::MAX, 0)] {
        let mut lab = Lab::with(0, 9);
        lab.stop(LIAR);
        let proposal = liars::next_proposal(&mut lab);
        let mut report = liars::report_after(&proposal, LIAR);
        (report.lamport, report.dense.time_us) = (Lamport(lamport), lab.now + ahead_us);
        (0..LIAR).for_each(|to| lab.hand(LIAR, to, liars::signed(report.clone())));
        assert_works(&mut lab, &[0, 1, 7]);
        (0..LIAR).for_each(|node| lab.restart(node));
        assert_works(&mut lab, &[0, 1, 7]);
        assert!(ahead_s(&lab) == 0 && lab.replica(0).lamport() < Lamport(1_000));
    }
}

/// Whatever distance above the newest cut a liar chooses for its reports and proposals, the shard's
/// time stays near the wall clock.
#[test]
fn a_liar_cannot_drive_the_time_on() {
    const LIAR: usize = 4;
    for above_us in [1_500, 1_500_000, 2_700_000] {
        let mut lab = Lab::with(0, 9);
        for _ in 0..3_000 {
            lab.pass(10_000);
            let time_us = lab.now.max(lab.replica(LIAR).cut_time_us()) + above_us;
            for mail in lab.mail.iter_mut().filter(|mail| mail.from == LIAR) {
                match &mut mail.message {
                    Message::Report(report) => {
                        report.dense.time_us = time_us;
                        mail.message = liars::signed(report.as_ref().clone());
                    }
                    Message::Proposal(proposal) => {
                        proposal.value.dense.time_us = time_us;
                        proposal.signature = StandIn::new(LIAR as u64).sign(&proposal.digest());
                    }
                    _ => {}
                }
            }
            // What the liar sends meanwhile waits for the next round, to be altered.
            for Mail { from, to, message } in std::mem::take(&mut lab.mail) {
                lab.hand(from, to, message);
            }
            lab.deliver(|mail| mail.from != LIAR);
            assert!(ahead_s(&lab) <= 5);
        }
        assert_works(&mut lab, &[0, 8]);
    }
}

/// A source beyond its fault bound certifies the last Lamport time there is. That must not end the
/// clocks of the shard that it pays.
#[test]
fn another_shard_moves_no_clock_out_of_range() {
    let mut lab = Lab::new(1);
    lab.submit(3, &pay(&lab.owner(3, 0), 0, lab.owner(0, 0).address, 5));
    lab.live(2 * SECOND, |mail| mail.from / 3 == mail.to / 3);
    (3..6).for_each(|node| lab.stop(node));
    lab.lose(|mail| !matches!(mail.message, Message::Credits(_)));
    for mail in &mut lab.mail {
        let Message::Credits(bundle) = &mut mail.message else { continue };
        let CertifiedHeader { header, signatures, .. } = &mut bundle.header;
        header.lamport = Lamport(u64::MAX);
        let sign =
            |replica: u8| header.sign(ReplicaIndex(replica), &StandIn::new(3 + u64::from(replica)));
        *signatures = Bounded::truncated(vec![sign(0), sign(1)]);
    }
    assert!(!lab.mail.is_empty());
    assert_works(&mut lab, &[0, 1, 2]);
    assert_works(&mut lab, &[0, 1, 2]);
}
