//! Calls with request ids, and the findings on them.

use super::{SECOND, restarted};
use smt_consensus::prune::{Horizon, Pruner};
use smt_consensus::verdicts::NoFinding::{self, Open, TooOld};
use smt_consensus::{Done, Unordered};
use smt_ledger::objects::built_in;
use smt_sim::callers::{COUNT, add, with_id};
use smt_sim::keys::{StandInChecker, public_key};
use smt_sim::lab::{Lab, Mail};
use smt_types::message::Message;
use smt_types::request::REQUEST_CALL_US;
use smt_types::verdict::{CallId, MAX_VERDICT_BYTES, Verdict};
use smt_types::{
    Bounded, Canonical as _, Epoch, Payer, ReplicaIndex, RequestId, ShardAddress, SignedOperation,
};

/// A new id whose call expires in `left_us`.
fn expiring(lab: &Lab, left_us: u64) -> RequestId {
    RequestId::new(lab.now + left_us - REQUEST_CALL_US, [7; 10])
}

fn attempt(id: RequestId, payer: Payer, number: i64) -> SignedOperation {
    with_id(add(public_key(4, 0), built_in(ShardAddress::ROOT), 0, COUNT, number), id, payer)
}

fn call_of(id: RequestId) -> CallId {
    CallId::of(&attempt(id, Payer::Object, 1).operation)
}

/// Makes an attempt at replica 2, and returns its answer.
fn call(lab: &mut Lab, id: RequestId, payer: Payer, number: i64) -> Result<Done, Unordered> {
    lab.done.clear();
    lab.operate(2, 1, &attempt(id, payer, number));
    lab.live(SECOND / 2, |_| true);
    lab.done.pop().unwrap().2
}

/// Lets time pass, and then moves the log's time up to it.
fn wait(lab: &mut Lab, us: u64) {
    lab.live(us, |_| true);
    lab.confirm(2, 1);
    lab.live(SECOND / 2, |_| true);
}

/// Returns whether a replica finds that the call has run.
fn has_run(lab: &Lab, node: usize, id: RequestId) -> Result<bool, NoFinding> {
    let signed = lab.replica(node).finding(&lab.places[node].store, call_of(id))?;
    Ok(signed.finding.ran.is_some())
}

#[test]
fn calls_that_differ_in_their_payer_of_gas_run_once_and_blame_no_sequencer() {
    for sequencer_has_both in [true, false] {
        let mut lab = Lab::with(0, 4);
        let id = expiring(&lab, REQUEST_CALL_US);
        lab.operate(1, 1, &attempt(id, Payer::Object, 1));
        lab.operate(2, 2, &attempt(id, Payer::Caller, 1));
        let is_heard = |mail: &Mail| {
            let complains = matches!(mail.message, Message::Standing(it) if it.complains);
            assert!(!complains, "{mail:?}");
            let is_second = mail.from == 2 && matches!(mail.message, Message::Operations(_));
            sequencer_has_both || !(is_second && mail.to == 0)
        };
        lab.live(SECOND, is_heard);
        assert!((0..4).all(|node| lab.replica(node).pooled() == 0));
        lab.live(25 * SECOND, is_heard);
        let (ran, lost): (Vec<_>, Vec<_>) = lab.done.iter().partition(|(.., done)| done.is_ok());
        assert_eq!(ran.len(), 1, "{:?}", lab.done);
        assert!(matches!(lost[..], [(_, _, Err(Unordered::SeqUsed { .. }))]), "{lost:?}");
        assert_eq!(lab.replica(1).log_head().term, Epoch(0));
    }
}

#[test]
fn a_replica_finds_that_a_call_never_ran_only_if_it_would_know() {
    let mut lab = Lab::with(0, 4);
    let [ran, missed, unsent] = [10, 11, 12].map(|left| expiring(&lab, left * SECOND));
    call(&mut lab, ran, Payer::Object, 1).unwrap();
    assert_eq!([ran, unsent].map(|id| has_run(&lab, 0, id)), [Ok(true), Err(Open)]);

    // Replica 1 gets the second call only as part of a state.
    lab.stop(1);
    call(&mut lab, missed, Payer::Caller, 2).unwrap();
    lab.live(4 * SECOND, |_| true);
    lab.start(1);
    lab.fetch_state(1, 3);
    lab.live(SECOND, |_| true);
    assert_eq!(has_run(&lab, 1, missed), Err(TooOld));

    wait(&mut lab, 20 * SECOND);
    let findings = |lab: &Lab, node| [ran, missed, unsent].map(|id| has_run(lab, node, id));
    assert_eq!(findings(&lab, 1), [Ok(true), Err(TooOld), Err(TooOld)]);
    lab.restart(3);
    wait(&mut lab, SECOND);
    assert_eq!(findings(&lab, 3), [Ok(true), Ok(true), Ok(false)]);

    let (decided, mut pruner) = (lab.replica(3).decided(), Pruner::new(ShardAddress::ROOT));
    let store = &mut lab.places[3].store;
    let horizon = Horizon::new(&*store, ShardAddress::ROOT, decided, 3);
    while let writes @ [_, ..] = &pruner.next(&*store, &horizon)[..] {
        store.write(writes);
    }
    use smt_consensus::Column::{Caused, FirstAttempt, Outcome, Outputs};
    assert_eq!([Outcome, Outputs, FirstAttempt, Caused].map(|column| store.len(column)), [0; 4]);
    assert_eq!(findings(&lab, 3), [Err(TooOld); 3]);

    let mut lab = restarted(&lab);
    wait(&mut lab, SECOND);
    assert_eq!(findings(&lab, 0), [Err(TooOld); 3]);
}

#[test]
fn a_call_that_is_repeated_after_a_restart_does_not_run_again() {
    // The call is in a cut, or only in an entry that the last cut runs.
    for wait_us in [2 * SECOND, 0] {
        let mut lab = Lab::with(0, 4);
        let id = expiring(&lab, REQUEST_CALL_US);
        call(&mut lab, id, Payer::Object, 1).unwrap();
        lab.live(wait_us, |_| true);
        let mut lab = restarted(&lab);
        for (payer, number) in [(Payer::Object, 1), (Payer::Caller, 2)] {
            let answer = call(&mut lab, id, payer, number);
            assert!(matches!(answer, Err(Unordered::SeqUsed { .. })), "{answer:?}");
        }
        assert_eq!(has_run(&lab, 0, id), Err(TooOld));
        let fresh = expiring(&lab, REQUEST_CALL_US);
        call(&mut lab, fresh, Payer::Object, 1).unwrap();
        assert_eq!(has_run(&lab, 0, fresh), Ok(true));
    }
}

#[test]
fn a_verdict_with_any_byte_flipped_is_refused() {
    let mut lab = Lab::with(0, 4);
    let [ran, unsent] = [1, 2].map(|left| expiring(&lab, left * SECOND));
    call(&mut lab, ran, Payer::Object, 1).unwrap();
    wait(&mut lab, 2 * SECOND);
    let is_valid = |bytes: &[u8]| {
        let verdict = Verdict::from_bytes(bytes, MAX_VERDICT_BYTES);
        verdict.is_ok_and(|it| it.verify(&lab.shape.network.committees[0], &StandInChecker).is_ok())
    };
    for id in [ran, unsent] {
        let find = |node: u8| {
            let store = &lab.places[usize::from(node)].store;
            lab.replica(node.into()).finding(store, call_of(id)).unwrap()
        };
        let signed_by = |signers: &[u8]| {
            let signatures =
                signers.iter().map(|node| (ReplicaIndex(*node), find(*node).signature));
            let signatures = Bounded::truncated(signatures.collect());
            Verdict { finding: find(0).finding, signatures, hand_overs: Bounded::default() }
                .to_bytes()
        };
        let bytes = signed_by(&[0, 1, 3]);
        assert!(is_valid(&bytes));
        for (index, mask) in (0..bytes.len()).flat_map(|index| [(index, 1), (index, 0xff)]) {
            let mut damaged = bytes.clone();
            damaged[index] ^= mask;
            assert!(!is_valid(&damaged), "byte {index}");
        }
        for signers in [&[0, 1][..], &[0, 1, 1], &[1, 0, 3], &[0, 1, 2, 3]] {
            assert!(!is_valid(&signed_by(signers)), "{signers:?}");
        }
    }
}
