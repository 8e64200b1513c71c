//! Shared objects when replicas go and come back, in the lab: who waits for what, and for how long.

use smt_consensus::{Done, Event, Ledger as _, Stage, Unordered};
use smt_ledger::objects::{RegistryMethod, built_in, program_hash, registry_of};
use smt_sim::callers::{COUNT, add, expiring, sign};
use smt_sim::keys;
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::trader::{self, Call};
use smt_types::message::Message;
use smt_types::operation::LIFETIME_US;
use smt_types::{Address, Epoch, Operation, ShardAddress, SignedOperation};

fn call(seq: u64) -> SignedOperation {
    call_of(0, seq)
}

fn call_of(caller: u64, seq: u64) -> SignedOperation {
    add(keys::public_key(4, caller), built_in(ShardAddress::ROOT), seq, COUNT, 1)
}

/// What a client has been told: its token, and the sum.
fn answers(lab: &Lab) -> Vec<(u64, u8)> {
    let sum = |done: &Done| done.outcome.as_ref().unwrap()[0];
    lab.done.iter().map(|(_, token, answer)| (*token, sum(answer.as_ref().unwrap()))).collect()
}

#[test]
fn a_dead_sequencer_is_replaced_and_comes_back_as_a_voter() {
    let mut lab = Lab::new(0);
    lab.operate(1, 1, &call(0));
    lab.live(50_000, |_| true);
    assert_eq!(answers(&lab), [(1, 1)]);
    lab.stop(0);
    lab.operate(2, 2, &call(1));
    lab.live(600_000, |_| true);
    assert_eq!(answers(&lab), [(1, 1), (2, 2)], "the next one goes on after a quarter of a second");
    assert!(lab.replica(1).log_head().term > Epoch(0));
    // It has missed all that, and takes part again. Meanwhile its successor's tenure ends.
    lab.start(0);
    lab.live(5_000_000, |_| true);
    lab.stop(1);
    lab.operate(0, 3, &call(2));
    lab.live(1_500_000, |_| true);
    assert_eq!(answers(&lab), [(1, 1), (2, 2), (3, 3)]);
    assert_eq!(lab.replica(0).ledger().ran(), lab.replica(2).ledger().ran());
}

#[test]
fn the_same_bytes_have_the_same_answer_everywhere_and_after_a_restart() {
    let mut lab = Lab::new(0);
    lab.operate(1, 1, &call(0));
    lab.live(50_000, |_| true);
    let first = lab.done[0].2.clone();
    lab.restart(2);
    lab.live(100_000, |_| true);
    for node in 0..3 {
        lab.operate(node, 9, &call(0));
        assert_eq!(lab.done.last().unwrap().2, first, "replica {node}");
    }
    let mut other = call(1);
    other.operation.seq = call(0).operation.seq;
    let other = keys::sign_operation(smt_types::Operation { fuel: 1, ..other.operation });
    lab.operate(0, 10, &other);
    assert!(matches!(lab.done.last().unwrap().2, Err(Unordered::SeqUsed { .. })));
}

/// Sends an operation to a replica, and returns the answer that comes within 50 ms.
fn ask(lab: &mut Lab, node: usize, signed: &SignedOperation) -> Result<Done, Unordered> {
    lab.done.clear();
    lab.operate(node, 1, signed);
    lab.live(50_000, |_| true);
    lab.done.pop().unwrap().2
}

#[test]
fn after_its_expiry_an_operation_has_its_outcome_or_has_never_run() {
    let mut lab = Lab::new(0);
    let [ran, held] = [0, 1].map(|caller| expiring(call_of(caller, 0), lab.now + 500_000));
    let first = ask(&mut lab, 1, &ran);
    lab.live(1_500_000, |_| true);
    assert_eq!(ask(&mut lab, 2, &held), Err(Unordered::Overdue), "the log's time has stood still");
    lab.confirm(2, 2);
    lab.live(50_000, |_| true);
    assert_eq!(ask(&mut lab, 2, &held), Err(Unordered::NeverRan));
    assert_eq!(
        lab.replica(2).ledger().lane(&ran.operation.lane_id()).unwrap().next.0,
        0,
        "the lane is forgotten"
    );
    assert!(first.is_ok() && ask(&mut lab, 2, &ran) == first);
    let early = expiring(call(0), lab.now + LIFETIME_US + 1_000_000);
    assert!(matches!(ask(&mut lab, 2, &early), Err(Unordered::ExpiresTooLate { .. })));
}

/// Otherwise a replica that lacks an outcome would say of an operation that has run that its object
/// is unknown.
#[test]
fn a_lane_tells_what_has_run_after_its_object_is_removed() {
    let mut lab = Lab::new(0);
    let object = create(&mut lab, &smt_attacks::Source::new(&[(1, "")]).module());
    run(&mut lab, object, (1, Vec::new()));
    run(
        &mut lab,
        registry_of(ShardAddress::ROOT),
        (RegistryMethod::Remove as u32, vec![trader::bytes(&object.0)]),
    );
    let [used, new] = [0, 1]
        .map(|seq| ask(&mut lab, 2, &sign(keys::public_key(4, 0), object, seq, (2, Vec::new()))));
    assert!(
        matches!((&used, &new), (Err(Unordered::SeqUsed { .. }), Err(Unordered::UnknownObject))),
        "{used:?} {new:?}"
    );
}

#[test]
fn two_clients_with_one_key_do_not_meet() {
    let mut lab = Lab::new(0);
    for lane in [1, 2] {
        lab.operate(
            lane,
            0,
            &keys::sign_operation(Operation { lane: lane as u64, ..call(0).operation }),
        );
    }
    lab.live(50_000, |_| true);
    assert_eq!(answers(&lab).iter().map(|(_, sum)| sum).sum::<u8>(), 1 + 2);
}

/// Clocks differ, so the sequencer refuses or cannot run what the others accept.
#[test]
fn operations_at_the_edge_of_their_time_depose_no_sequencer() {
    for ahead_us in [2_000_000, -2_000_000] {
        let mut lab = Lab::new(0);
        lab.live(100_000, |_| true);
        let early = expiring(call_of(1, 0), lab.now + 1_000_000);
        ask(&mut lab, 1, &early).unwrap();
        for node in if ahead_us > 0 { 0..1 } else { 1..3 } {
            lab.places[node].ahead_us = 2_000_000;
        }
        let expires_us = lab.now.saturating_add_signed(if ahead_us > 0 {
            1_500_000
        } else {
            LIFETIME_US as i64 + 1_900_000
        });
        lab.operate(1, 0, &expiring(call(0), expires_us));
        // Its lane is about to be forgotten.
        lab.operate(1, 0, &call_of(1, 1));
        lab.live(
            6_000_000,
            |mail| !matches!(&mail.message, Message::Report(report) if report.doubt),
        );
        assert!(lab.mail.is_empty(), "{ahead_us}: {:?}", lab.mail);
    }
}

#[test]
fn a_confirmed_read_sees_what_another_replica_has_answered() {
    let mut lab = Lab::new(0);
    lab.operate(1, 1, &call(0));
    // Replica 2 hears nothing of it.
    lab.live(50_000, |mail| mail.to != 2);
    assert_eq!((answers(&lab).len(), lab.replica(2).ledger().ran()), (1, 0));
    lab.confirm(2, 7);
    assert_eq!(lab.done.len(), 1, "not answered before it has asked others");
    lab.live(300_000, |_| true);
    assert_eq!(lab.done.last().unwrap().1, 7);
    assert!(lab.replica(2).ledger().ran() >= 2);
}

#[test]
fn two_of_three_go_on_whatever_was_final_while_the_third_suspected_the_sequencer() {
    let mut lab = Lab::new(0);
    lab.operate(2, 100, &call_of(1, 0));
    crate::failover::complain(&mut lab, 1, 2);
    for seq in 0..20 {
        lab.operate(1, seq, &call(seq));
        lab.live(20_000, |mail| mail.to != 2 && mail.from != 2);
    }
    // Replica 2 suspects the sequencer. The proof that 20 entries are final goes with the memory of
    // the two others, and one of them never returns.
    lab.lose(|_| true);
    (0..2).for_each(|node| lab.stop(node));
    lab.start(1);
    lab.live(3_000_000, |_| true);
    lab.operate(2, 101, &call_of(2, 0));
    lab.live(1_000_000, |_| true);
    let (_, token, answer) = lab.done.last().unwrap();
    assert!(
        *token == 101 && answer.as_ref().unwrap().outcome.as_ref().unwrap()[0] >= 21,
        "{:?}",
        lab.done.last()
    );
}

#[test]
fn confirmed_reads_at_all_replicas_depose_no_sequencer() {
    let mut lab = Lab::new(0);
    for round in 0..2_000 {
        (0..3).for_each(|node| lab.confirm(node, round));
        lab.pass(5_000);
        for mail in std::mem::take(&mut lab.mail) {
            lab.hand(mail.from, mail.to, mail.message);
        }
    }
    assert_eq!(lab.replica(1).log_head().term, Epoch(0));
    assert!(lab.done.len() > 5_950, "{}", lab.done.len());
}

#[test]
fn operations_that_can_never_run_keep_nobody_out() {
    let mut lab = Lab::new(0);
    for (caller, seq) in (10..16).flat_map(|caller| (1..=1_024).map(move |seq| (caller, seq))) {
        lab.operate(1, 1, &call_of(caller, seq));
    }
    assert!(matches!(lab.done.last().unwrap().2, Err(Unordered::Overloaded { .. })));
    lab.done.clear();
    lab.live(500_000, |_| true);
    lab.operate(1, 2, &call(0));
    lab.live(50_000, |_| true);
    assert_eq!(answers(&lab), [(2, 1)]);
    // What was missing comes at last.
    lab.operate(1, 3, &call_of(10, 0));
    lab.live(500_000, |_| true);
    assert!(lab.done.len() > 1_000, "{}", lab.done.len());
}

#[test]
fn a_confirmation_asked_for_at_the_start_comes_once_the_replica_votes() {
    let mut lab = Lab::new(0);
    lab.restart(1);
    lab.confirm(1, 7);
    lab.live(1_000_000, |_| true);
    assert_eq!(lab.done.iter().map(|(_, token, _)| *token).collect::<Vec<_>>(), [7]);
}

#[test]
fn what_an_entry_has_no_fuel_for_runs_in_the_next_one() {
    let mut lab = Lab::new(0);
    let operation = |seq, method, arguments: &[ciborium::Value]| {
        let signed = sign(
            keys::public_key(4, 0),
            built_in(ShardAddress::ROOT),
            seq,
            (method, arguments.to_vec()),
        );
        keys::sign_operation(Operation { fuel: 1_000_000, ..signed.operation })
    };
    for seq in 0..30 {
        lab.operate(
            1,
            seq,
            &operation(seq, 1, &[format!("{seq}").into(), "x".repeat(8_000).into()]),
        );
    }
    lab.live(200_000, |_| true);
    let first = lab.replica(0).ledger().ran();
    // Each answer has all 240 kB.
    for seq in 30..330 {
        lab.operate(1, seq, &operation(seq, 5, &["".into(), 30.into()]));
    }
    lab.live(500_000, |_| true);
    assert!(
        (140..200).contains(&lab.done.len()),
        "{} answers from 30 MiB of the budget",
        lab.done.len() - 30
    );
    lab.live(2_500_000, |_| true);
    assert_eq!((lab.done.len(), lab.replica(1).log_head().term), (330, Epoch(0)));
    assert!(lab.done.iter().all(|(_, _, answer)| answer.as_ref().unwrap().outcome.is_ok()));
    assert!(
        lab.replica(0).ledger().ran() - first >= 4,
        "{}",
        lab.replica(0).ledger().ran() - first
    );
}

#[test]
fn a_sequencer_restored_from_a_copy_stops_the_cuts_with_an_alarm() {
    let mut lab = Lab::new(0);
    lab.operate(1, 1, &call(0));
    lab.live(50_000, |_| true);
    let copy = lab.places[0].store.clone();
    lab.operate(1, 2, &call(1));
    lab.live(30_000, |mail| mail.to != 2 && mail.from != 2);
    lab.lose(|_| true);
    lab.stop(0);
    lab.places[0].store = copy;
    lab.start(0);
    // Only the replica that has missed the last entry can say what the others know.
    lab.live(30_000, |mail| mail.to != 1 && mail.from != 1);
    lab.operate(2, 3, &call_of(1, 0));
    lab.live(50_000, |mail| mail.to != 1 && mail.from != 1);
    assert_eq!(lab.done.len(), 3, "two faults at once are more than three replicas bear");
    lab.live(3_000_000, |_| true);
    assert!(lab.events.iter().any(|(_, event)| matches!(event, Event::Forked(_))));
}

/// Makes a call at replica 1, and returns its answer.
pub(crate) fn run(lab: &mut Lab, object: Address, call: Call) -> Vec<u8> {
    let caller = keys::public_key(4, 0);
    let lane = sign(caller, object, 0, call.clone()).operation.lane_id();
    let seq = lab.replica(1).ledger().lane(&lane).unwrap().next;
    lab.done.clear();
    lab.operate(1, 0, &sign(caller, object, seq.0, call));
    for _ in 0..50 {
        if lab.done.is_empty() {
            lab.live(20_000, |_| true);
        }
    }
    lab.done.last().unwrap().2.as_ref().unwrap().outcome.clone().unwrap()
}

/// Publishes a module and creates an object.
pub(crate) fn create(lab: &mut Lab, module: &[u8]) -> Address {
    let registry = registry_of(ShardAddress::ROOT);
    trader::publish(module).into_iter().for_each(|call| drop(run(lab, registry, call)));
    Address(*run(lab, registry, trader::create(module)).last_chunk().unwrap())
}

fn has_tasks(lab: &Lab, node: usize) -> bool {
    !lab.replica(node).ledger().tasks(u64::MAX, 1).is_empty()
}

#[test]
fn an_upgrade_goes_on_when_the_sequencer_dies() {
    let mut lab = Lab::new(0);
    let [old, new] = ["chat", "chat2"].map(smt_fixtures::module);
    let [room, _] = [&old, &new].map(|module| create(&mut lab, module));
    for caller in 0..2_000 {
        lab.operate(
            1,
            0,
            &sign(keys::public_key(4, caller), room, 0, (3, vec!["somebody".into()])),
        );
    }
    lab.live(500_000, |_| true);
    run(&mut lab, registry_of(ShardAddress::ROOT), trader::upgrade(&room, &new));
    assert!(has_tasks(&lab, 1), "it takes several entries");
    let mut calm = lab.copy();
    calm.done.clear();
    calm.operate(2, 9, &sign(keys::public_key(4, 0), room, 1, (4, vec!["hello".into()])));
    calm.live(3_000_000, |_| true);
    assert!(calm.done[0].2.as_ref().unwrap().outcome.is_ok(), "an operation waits for the upgrade");
    assert_eq!(calm.replica(1).log_head().term, Epoch(0));
    // No client waits for anything.
    lab.stop(0);
    lab.live(3_000_000, |_| true);
    lab.start(0);
    lab.live(3_000_000, |_| true);
    for node in 0..3 {
        let instance = lab.replica(node).ledger().live_objects().instance(&room).unwrap();
        let found = (has_tasks(&lab, node), instance.program, instance.error.as_str());
        assert_eq!(found, (false, program_hash(&new), ""), "replica {node}");
    }
    assert!(lab.replica(1).log_head().term > Epoch(0));
}

fn counts(lab: &Lab, node: usize, object: &Address) -> trader::Counts {
    trader::counts(lab.replica(node).ledger().live_objects(), object).unwrap()
}

/// The sequencer is about to list a task. Tries every way in which it can die with that: before it,
/// or after each subset of the others has got its entry; with or without their votes; with a
/// restart of the others; and whether it returns at once or after it was replaced.
fn whenever_the_sequencer_dies(lab: &Lab, check: impl Fn(&Lab, usize) -> bool) {
    let size = lab.places.len();
    for case in 0..1 << (size + 3) {
        let [has_listed, has_votes, all_restart, is_late] =
            [0, 1, 2, 3].map(|bit| case >> bit & 1 == 1);
        let hears = |node: usize| case >> (3 + node) & 1 == 1;
        let is_entry = |mail: &Mail| matches!(mail.message, Message::Entry(..));
        let mut lab = lab.copy();
        if has_listed {
            let listed = (0..400).any(|_| {
                lab.live(5_000, |mail| !is_entry(mail));
                lab.mail.iter().any(is_entry)
            });
            assert!(listed, "no entry has the task");
            lab.deliver(|mail| if mail.to == 0 { has_votes } else { hears(mail.to) });
        }
        lab.stop(0);
        lab.lose(|mail| mail.from == 0);
        for node in (1..size).filter(|_| all_restart) {
            lab.restart(node);
        }
        if is_late {
            lab.live(4_000_000, |_| true);
            assert!(
                (1..size).all(|node| check(&lab, node)),
                "case {case:b} of {size} replicas, without the first"
            );
        }
        lab.start(0);
        lab.live(4_000_000, |_| true);
        assert!(
            (0..size).all(|node| check(&lab, node) && !has_tasks(&lab, node)),
            "case {case:b} of {size} replicas"
        );
    }
}

#[test]
fn a_scheduled_call_runs_once_whenever_the_sequencer_dies() {
    for mut lab in [3, 4].map(|size| Lab::with(0, size)) {
        let (object, time) = (create(&mut lab, trader::MODULE), lab.now + 30_000);
        run(&mut lab, object, trader::plan(time, 1, 0));
        assert_eq!(counts(&lab, 0, &object).rung, 0);
        whenever_the_sequencer_dies(&lab, |lab, node| {
            matches!(counts(lab, node, &object), trader::Counts { rung: 1, faults: 0, .. })
        });
    }
}

#[test]
fn a_payment_reaches_its_program_once_whenever_the_sequencer_dies() {
    for mut lab in [3, 4].map(|size| Lab::with(0, size)) {
        let (object, payer) = (create(&mut lab, trader::MODULE), lab.owner(0, 0));
        let before = lab.balance(0, &payer.address);
        lab.submit(1, &pay(&payer, 0, object, 100));
        lab.live(20_000, |_| true);
        whenever_the_sequencer_dies(&lab, |lab, node| {
            let found = (
                counts(lab, node, &object).held,
                lab.balance(node, &object),
                lab.balance(node, &payer.address),
            );
            found == (50, 50, before - 50)
        });
    }
}

#[test]
fn a_payment_that_a_cut_brings_while_the_executor_works_reaches_its_program() {
    let mut lab = Lab::new(0);
    let (object, payer) = (create(&mut lab, trader::MODULE), lab.owner(0, 0));
    lab.submit(1, &pay(&payer, 0, object, 100));
    // All report, and only then does an entry become final: the cut does not wait for it.
    lab.live(1_000_000, |mail| !matches!(mail.message, Message::Proposal(_)));
    lab.places.iter_mut().for_each(|at| at.is_slow = true);
    lab.confirm(1, 1);
    lab.live(10_000, |mail| !matches!(mail.message, Message::Proposal(_)));
    lab.live(50_000, |_| true);
    assert_eq!((lab.replica(1).decided(), lab.replica(1).backlog()), (Epoch(1), 1));
    lab.places.iter_mut().for_each(|at| at.is_slow = false);
    lab.live(2_000_000, |_| true);
    assert_eq!([0, 1, 2].map(|node| counts(&lab, node, &object).held), [50; 3]);
}

#[test]
fn a_payment_to_an_address_without_an_object_comes_back_and_leaves_no_account() {
    let mut lab = Lab::new(0);
    let (nobody, payer) = (Address::of_object([1; 32]), lab.owner(0, 0));
    let before = (lab.balance(0, &payer.address), lab.replica(0).ledger().account_count());
    lab.submit(1, &pay(&payer, 0, nobody, 100));
    let is_held = (0..40).any(|_| {
        lab.live(100_000, |_| true);
        lab.replica(0).ledger().cut_account(&nobody).is_some()
    });
    assert!(is_held);
    let held = lab.replica(0).ledger();
    let (epoch, proof) = (held.epoch(), held.account_proof(&nobody).unwrap());
    lab.live(2_500_000, |_| true);
    lab.restart(1);
    for node in 0..3 {
        assert_eq!(
            (lab.balance(node, &payer.address), lab.replica(node).ledger().account_count()),
            before
        );
    }
    let earlier = lab.replica(0).ledger().accounts_at(epoch).unwrap().build().unwrap();
    assert_eq!(earlier.account_proof(&nobody), proof, "an earlier cut still has it");
}

#[test]
fn a_message_to_a_dead_shard_stays_pending_and_gets_its_one_reply_when_the_shard_is_back() {
    let mut lab = Lab::new(1);
    let (here, there) = (lab.shape.shards[0], lab.shape.shards[1]);
    let registry = registry_of(here);
    trader::publish(trader::MODULE)
        .into_iter()
        .for_each(|call| drop(run(&mut lab, registry, call)));
    let object =
        Address(*run(&mut lab, registry, trader::create(trader::MODULE)).last_chunk().unwrap());
    lab.submit(1, &pay(&lab.owner(0, 0), 0, object, 100));
    lab.live(3_000_000, |_| true);
    let held = |lab: &Lab| {
        (counts(lab, 1, &object).held, lab.replica(1).ledger().live_objects().pending(&object))
    };

    (3..6).for_each(|node| lab.stop(node));
    run(
        &mut lab,
        object,
        (13, vec![trader::bytes(&built_in(there).0), 20.into(), 0.into(), 0.into()]),
    );
    lab.live(70_000_000, |_| true);
    assert_eq!(held(&lab), (30, 1), "the sender cannot know that the message will not run");
    (3..6).for_each(|node| lab.start(node));
    lab.live(40_000_000, |_| true);
    assert_eq!(
        (held(&lab), lab.balance(1, &object), counts(&lab, 1, &object).faults),
        ((50, 0), 50, 0)
    );
}

#[test]
fn a_delivery_gets_no_vote_from_a_replica_that_lacks_its_cut() {
    let mut lab = Lab::new(0);
    let (object, payer) = (create(&mut lab, trader::MODULE), lab.owner(0, 0));
    lab.submit(1, &pay(&payer, 0, object, 100));
    lab.live(20_000, |_| true);
    let ran = lab.replica(0).ledger().ran();
    // Replica 1 gets the cut and no entry. Replica 2 gets entries and no cut.
    lab.live(950_000, |mail| {
        mail.to == 0 || (mail.to == 2) == matches!(mail.message, Message::Entry(..))
    });
    assert!(has_tasks(&lab, 0) && lab.replica(2).decided() < lab.replica(0).decided());
    assert_eq!([0, 2].map(|node| lab.replica(node).ledger().ran()), [ran; 2]);
    lab.live(50_000, |mail| mail.to != 1);
    assert_eq!([0, 2].map(|node| counts(&lab, node, &object).held), [50; 2]);
}

#[test]
fn a_thousand_calls_at_one_time_leave_room_for_payments_and_other_objects() {
    let mut lab = Lab::new(0);
    let [busy, other] = [(); 2].map(|()| create(&mut lab, trader::MODULE));
    let time = lab.now + 1_000_000;
    (0..40).for_each(|_| drop(run(&mut lab, busy, trader::plan(time, 25, 0))));
    run(&mut lab, other, trader::plan(time + 1_000, 1, 0));
    lab.live(time - lab.now - 10_000, |_| true);
    let (payer, payee) = (lab.owner(0, 0), lab.owner(0, 1).address);
    for seq in 0..100 {
        let before = counts(&lab, 1, &busy).rung;
        lab.submit(1, &pay(&payer, seq, payee, 1));
        lab.live(20_000, |_| true);
        assert_eq!(lab.stages(1, Stage::Final).len() as u64, seq + 1);
        assert!(counts(&lab, 1, &busy).rung - before <= 64, "one short entry in 20 ms");
        assert!(
            seq < 3 || counts(&lab, 1, &other).rung == 1,
            "the other object does not wait for all of them"
        );
    }
    assert_eq!((counts(&lab, 1, &busy).rung, lab.replica(1).log_head().term), (1_000, Epoch(0)));
}

/// Runs a call while the store of `node` holds what it has signed for another one, as if a bug had
/// made its log forget that.
fn call_beside_a_forgotten_rival(node: usize) {
    let mut lab = Lab::new(0);
    let mut other = lab.copy();
    ask(&mut other, 2, &call_of(1, 0)).unwrap();
    lab.places[node].store = other.places[node].store.clone();
    ask(&mut lab, 2, &call(0)).unwrap();
}

#[test]
#[should_panic(expected = "is signed already")]
fn a_sequencer_stops_rather_than_sign_a_second_entry() {
    call_beside_a_forgotten_rival(0);
}

#[test]
#[should_panic(expected = "contradicts")]
fn a_voter_stops_rather_than_sign_a_second_vote() {
    call_beside_a_forgotten_rival(1);
}
