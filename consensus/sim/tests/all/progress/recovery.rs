//! After a long fault a shard is soon at its usual pace: no slower, and no faster.

use super::liars::signed;
use super::*;
use smt_sim::lab::Mail;
use smt_types::report::Report;
use smt_types::{Reconfiguration, Rules};

#[test]
fn no_back_off_outlasts_a_bad_link() {
    let faults: [&[&str]; 3] = [
        &["proposal", "entry"],
        &["cut_vote", "log_vote"],
        &["report", "view_change", "operations"],
    ];
    for (replicas, dead) in [(3, &[1][..]), (3, &[2]), (9, &[3, 4])] {
        for (lost, seconds) in
            faults.into_iter().flat_map(|lost| [10, 35, 70].map(|seconds| (lost, seconds)))
        {
            let mut lab = Lab::with(0, replicas);
            dead.iter().for_each(|node| lab.stop(*node));
            let gateway = (1..).find(|node| !dead.contains(node)).unwrap();
            for _ in 0..seconds {
                lab.operate(gateway, 1, &call(&lab, 0, 0));
                lab.live(SECOND, |mail| !lost.contains(&mail.message.kind()));
                lab.lose(|_| true);
            }
            lab.live(2 * SECOND, |_| true);
            println!("{replicas} replicas, {dead:?} dead, {lost:?} lost for {seconds} s");
            assert_works(&mut lab, &[gateway, 0]);
        }
    }
}

/// Views have run up, and then the one that is open cannot succeed any more.
#[test]
fn a_crash_at_the_end_of_a_long_fault_costs_one_view_at_most() {
    for dead in 0..3 {
        let mut lab = Lab::new(0);
        for _ in 0..100 {
            lab.live(SECOND, |mail| mail.message.kind() != "proposal");
            lab.lose(|_| true);
        }
        lab.stop(dead);
        lab.live(9 * SECOND, |_| true);
        assert_works(&mut lab, &[(dead + 1) % 3]);
    }
}

/// In a triad the seat that is replaced has no say. Its report must not complete the quorum that
/// the proposer waits for.
#[test]
fn two_distant_replicas_replace_the_seat_between_them() {
    let mut lab = Lab::new(0);
    let (new, change) = lab.newcomer(1);
    (0..3).for_each(|node| lab.approve(node, std::slice::from_ref(&change)));
    lab.live(50_000, |_| true);
    for _ in 0..100 {
        lab.live(5_000, |_| true);
        lab.live(95_000, |mail| !matches!((mail.from, mail.to), (0, 2) | (2, 0)));
    }
    assert!(!lab.replica(new).me().is_follower());
}

/// During an outage a caller's first operation expires. Its later ones can never run, and that is
/// not the sequencer's fault.
#[test]
fn operations_behind_an_expired_one_raise_no_suspicion() {
    let mut lab = Lab::new(0);
    [0, 2].into_iter().for_each(|node| lab.stop(node));
    for seq in 0..3 {
        lab.operate(1, 0, &call(&lab, 0, seq));
        lab.live(if seq == 0 { 17_500_000 } else { 7_500_000 }, |_| true);
    }
    [0, 2].into_iter().for_each(|node| lab.start(node));
    lab.live(2 * SECOND, |_| true);
    let is_calm = |mail: &Mail| !matches!(&mail.message, Message::Standing(it) if it.complains);
    lab.live(8 * SECOND, is_calm);
    assert!(lab.mail.is_empty());
    // Sent again, the first one takes the others along.
    lab.operate(1, 1, &call(&lab, 0, 3));
    (0..2).for_each(|seq| lab.operate(1, 0, &call(&lab, 0, seq)));
    lab.live(SECOND, |_| true);
    assert!(is_answered(&lab, 1));
}

/// The sequencer serves one caller, and never receives the operations of another from the one
/// replica that has them.
#[test]
fn a_lasting_suspicion_brings_few_early_cuts() {
    let mut lab = Lab::new(0);
    for tick in 0..1_200 {
        if tick % 200 == 0 {
            lab.operate(1, 0, &call(&lab, 1 + tick, 0));
        }
        lab.operate(0, 1, &call(&lab, 0, tick));
        lab.live(50_000, |mail| mail.message.kind() != "operations");
        lab.lose(|_| true);
    }
    assert!((65..=95).contains(&epoch(&lab, 0)), "{} cuts in 60 s", epoch(&lab, 0));
}

/// Replicas 1 and 2 approve new rules, and so wait for a third approval before they propose. They
/// must not expect it from replica 3 while that replays an outage and sends only old reports.
#[test]
fn no_proposer_waits_for_a_replica_that_is_far_behind() {
    let cuts_in_ten_seconds = |lag: u64| {
        let mut lab = Lab::of(&shape(0, 4).with_first_rules());
        lab.live(3 * SECOND, |_| true);
        let old = stored::REPORTS
            .get(&lab.places[3].store, (Epoch(1), View(0)))
            .expect("it has reported");
        lab.stop(3);
        lab.live(20 * SECOND, |_| true);
        (1..3).for_each(|node| lab.approve(node, &[Reconfiguration::Rules(Rules::NEWEST)]));
        let before = epoch(&lab, 0);
        for _ in 0..20 {
            let report = signed(Report { epoch: Epoch(epoch(&lab, 0) - lag), ..old.clone() });
            (0..3).for_each(|to| lab.hand(3, to, report.clone()));
            lab.live(SECOND / 2, |_| true);
        }
        epoch(&lab, 0) - before
    };
    let (far_behind, close_behind) = (cuts_in_ten_seconds(15), cuts_in_ten_seconds(0));
    assert!(far_behind >= 9 && close_behind < 9, "{far_behind} and {close_behind} cuts");
}

#[test]
fn cuts_without_a_certified_header_are_counted_across_a_restart() {
    let mut lab = Lab::with(0, 4);
    lab.live(5 * SECOND / 2, |_| true);
    let certified = epoch(&lab, 0);
    assert_eq!(lab.replica(0).uncertified(), 0);
    lab.live(8 * SECOND, |mail| !matches!(mail.message, Message::HeaderSignature(_)));
    lab.restart(0);
    assert_eq!((epoch(&lab, 0) - certified, lab.replica(0).uncertified()), (8, 8));
    lab.live(3 * SECOND, |_| true);
    assert_eq!(lab.replica(0).uncertified(), 0);
}

/// Epochs begin at whole seconds. The crashed replica would have proposed two of these eight cuts.
#[test]
fn a_crash_of_one_of_four_delays_no_payment_and_one_cut_in_four_by_half_a_second() {
    for dead in 0..4 {
        let mut lab = Lab::with(0, 4);
        lab.stop(dead);
        let (gateway, payer, payee) = ((dead + 1) % 4, lab.owner(0, 0), lab.owner(0, 1).address);
        let mut late_cuts = 0;
        for tenth in 1..=86 {
            let payment = pay(&payer, tenth - 1, payee, 1);
            lab.submit(gateway, &payment);
            // This is shorter than any timeout.
            lab.live(40_000, |_| true);
            let is_final = lab.stages(gateway, Stage::Final).contains(&payment.payment.id());
            assert!(is_final, "replica {dead} is down, and payment {tenth} waits");
            lab.live(60_000, |_| true);
            match tenth % 10 {
                1 => late_cuts += tenth / 10 - epoch(&lab, gateway),
                6 => assert_eq!(epoch(&lab, gateway), tenth / 10, "replica {dead} is down"),
                _ => {}
            }
        }
        assert!(late_cuts <= 2, "replica {dead} is down, and {late_cuts} cuts are late");
    }
}
