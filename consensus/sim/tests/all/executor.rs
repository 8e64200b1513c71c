//! Programs run outside the core, in the lab: who waits for a slow executor, and who does not.

use smt_consensus::order::backlog::BACKLOG_MAX;
use smt_consensus::order::log::OPEN_MAX;
use smt_consensus::{Ledger as _, Stage, stored};
use smt_ledger::objects::built_in;
use smt_sim::callers::{COUNT, add};
use smt_sim::keys;
use smt_sim::lab::{Lab, pay};
use smt_types::{Epoch, ShardAddress};

/// A client adds 1 to the count, and the others have the time to vote.
fn call(lab: &mut Lab, node: usize, seq: u64) {
    lab.operate(
        node,
        seq,
        &add(keys::public_key(4, 0), built_in(ShardAddress::ROOT), seq, COUNT, 1),
    );
    lab.live(10_000, |_| true);
}

fn ran(lab: &Lab, node: usize) -> u64 {
    lab.replica(node).ledger().ran()
}

fn set_slow(lab: &mut Lab, is_slow: bool) {
    lab.places.iter_mut().for_each(|at| at.is_slow = is_slow);
}

#[test]
fn payments_become_final_while_a_cut_waits_for_programs_and_nobody_suspects_the_sequencer() {
    for mut lab in [3, 4].map(|size| Lab::with(0, size)) {
        let (payer, payee) = (lab.owner(0, 0), lab.owner(0, 1).address);
        set_slow(&mut lab, true);
        (0..20).for_each(|seq| call(&mut lab, 1, seq));
        for seq in 0..30 {
            lab.submit(seq as usize % 3, &pay(&payer, seq, payee, 1));
            lab.live(20_000, |_| true);
            assert_eq!(lab.stages(seq as usize % 3, Stage::Final).len() as u64, seq + 1);
            lab.live(200_000, |_| true);
        }
        assert_eq!(
            (lab.replica(0).decided(), lab.replica(0).backlog(), lab.done.len()),
            (Epoch(0), OPEN_MAX, 0)
        );
        set_slow(&mut lab, false);
        lab.live(2_000_000, |_| true);
        assert_eq!((lab.done.len(), lab.stages(0, Stage::Snapshotted).len()), (20, 30));
        for at in &lab.places {
            let reports = (1..4).flat_map(|epoch| stored::reports(&at.store, Epoch(epoch)));
            assert_eq!(reports.filter(|report| report.doubt).count(), 0, "{}", at.id);
        }
    }
}

#[test]
fn a_dead_sequencer_is_replaced_once_the_backlog_has_run() {
    let mut lab = Lab::new(0);
    set_slow(&mut lab, true);
    call(&mut lab, 1, 0);
    lab.stop(0);
    call(&mut lab, 1, 1);
    lab.live(500_000, |_| true);
    set_slow(&mut lab, false);
    lab.live(1_000_000, |_| true);
    assert_eq!(lab.done.len(), 2);
}

#[test]
fn the_log_keeps_to_the_pace_of_a_quorum() {
    let mut lab = Lab::new(0);
    set_slow(&mut lab, true);
    lab.places[0].is_slow = false;
    (0..100).for_each(|seq| call(&mut lab, 0, seq));
    assert_eq!(ran(&lab, 0), BACKLOG_MAX + OPEN_MAX, "the last ones became final with a cut");
    set_slow(&mut lab, false);
    lab.live(2_000_000, |_| true);
    assert_eq!((lab.done.len(), lab.replica(0).log_head().term), (100, Epoch(0)));
}

#[test]
fn a_slow_member_holds_few_entries_beyond_the_next_cut_and_catches_up() {
    let mut lab = Lab::new(0);
    lab.backlog_bytes = 4_096;
    lab.restart(2);
    lab.live(100_000, |_| true);
    lab.places[2].is_slow = true;
    (0..300).for_each(|seq| call(&mut lab, 1, seq));
    let first_cut =
        stored::decision(&lab.places[0].store, Epoch(1)).unwrap().value.log.end.position;
    let holds =
        |position| stored::ENTRIES.get(&lab.places[2].store, (position, Epoch(0))).is_some();
    assert_eq!(
        (ran(&lab, 0), (1..=300).filter(|position| holds(*position)).count() as u64),
        (300, first_cut)
    );
    set_slow(&mut lab, false);
    lab.live(3_000_000, |_| true);
    assert_eq!((ran(&lab, 2), lab.replica(2).decided()), (ran(&lab, 0), lab.replica(0).decided()));
    assert_eq!(lab.replica(2).ledger().state_root(), lab.replica(0).ledger().state_root());
}

#[test]
fn results_that_come_twice_or_from_an_earlier_life_change_nothing() {
    let mut lab = Lab::new(0);
    lab.places[2].is_slow = true;
    call(&mut lab, 1, 0);
    let stale = lab.places[2].jobs[0].clone();
    call(&mut lab, 1, 1);
    lab.restart(2);
    for seq in 2..8 {
        lab.places[2].jobs.push_front(stale.clone());
        while lab.run_job(2) {}
        call(&mut lab, 1, seq);
        lab.live(300_000, |_| true);
    }
    set_slow(&mut lab, false);
    lab.live(2_000_000, |_| true);
    assert_eq!(ran(&lab, 2), 8);
    assert_eq!(lab.replica(2).ledger().state_root(), lab.replica(0).ledger().state_root());
}
