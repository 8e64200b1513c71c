//! Request ids over plain JSON-RPC: payments, cancellations and the verdicts of calls.

use crate::pruning::{retain, wait_pruned};
use crate::store_unreadable::store_of;
use crate::support::join::{Home, Network, Running, SEED};
use crate::support::net::{
    Caller, Endpoint, LONG, LONG_MS, Local, Net, Person, cbor, eventually, node, turn,
};
use smt_api::ErrorKind;
use smt_api::methods::{GetRequests, GetVerdict};
use smt_api::schema::{RequestState, RequestStatus, RequestsQuery, VerdictQuery, WaitFor};
use smt_api::wire::{HexBytes, Uuid};
use smt_harness::{Signal, output};
use smt_store::{Column, Durability, KeyRange, Order, WriteSet};
use smt_types::proof::{HistoryReceipt, MAX_HISTORY_RECEIPT_BYTES};
use smt_types::request::REQUEST_CALL_US;
use smt_types::verdict::{CallId, MAX_VERDICT_BYTES, RanCall, Verdict};
use smt_types::{
    Canonical as _, Operation, Payer, Payment, RealChecker, RequestId, Seq, ShardAddress,
    SignedOperation, SignedPayment,
};

const HOUR_US: u64 = 3_600_000_000;

fn now_us(endpoint: &Endpoint) -> u64 {
    endpoint.info().unwrap().time_us.0
}

fn payment(net: &Net, payer: &Person, seq: u64, request: RequestId) -> SignedPayment {
    let payee = net.person(payer.shard, 1);
    Payment { request, ..net.sign(payer, seq, payee, 5).payment }.sign(&payer.key)
}

fn refusal(endpoint: &Endpoint, signed: &SignedPayment) -> ErrorKind {
    // A replica that has not applied the previous payment yet lets this one wait, and gives it up.
    eventually("a lasting refusal", LONG, || {
        let error = endpoint.submit(signed, WaitFor::Final, LONG_MS).unwrap_err();
        if error.retryable() { Err(error) } else { Ok(error.kind().unwrap()) }
    })
}

fn wait_for(
    endpoint: &Endpoint,
    payer: &Person,
    id: RequestId,
    state: RequestState,
) -> RequestStatus {
    let query = RequestsQuery { address: payer.text(), ids: vec![Uuid(id)] };
    eventually(&format!("{id} is {state:?} at {}", endpoint.node), LONG, || {
        match endpoint.client.call::<GetRequests>(&query) {
            Ok(mut reply) if reply.requests[0].state == state => Ok(reply.requests.remove(0)),
            other => Err(format!("{other:?}")),
        }
    })
}

#[test]
fn an_id_pays_or_is_cancelled_once_whatever_its_date() {
    let local = Local::start(1, 4, 300);
    let (net, at) = (&local.net, &local.net.endpoints);
    let alice = net.person(ShardAddress::ROOT, 0);
    let (key, mut seq, now_us) = (alice.key.public(), 0, now_us(&at[0]));
    for time_us in [now_us, now_us - 24 * HOUR_US, now_us + 10_000 * HOUR_US] {
        let [paid, cancelled] = [1, 2].map(|byte| RequestId::new(time_us, [byte; 10]));
        let cancel =
            |seq, id| Payment::cancellation(net.network, key, Seq(seq), id).sign(&alice.key);
        wait_for(&at[1], alice, paid, RequestState::Unused);
        let first = payment(net, alice, seq, paid);
        at[0].pay(&first, WaitFor::Final);
        at[1].pay(&cancel(seq + 1, cancelled), WaitFor::Snapshotted);
        seq += 2;
        for endpoint in at {
            let receipt = wait_for(endpoint, alice, paid, RequestState::Paid).receipt.unwrap();
            assert_eq!(*net.verify(&receipt.0).unwrap().payment(), first);
            wait_for(endpoint, alice, cancelled, RequestState::Cancelled);
            let again = [paid, cancelled].map(|id| [payment(net, alice, seq, id), cancel(seq, id)]);
            for signed in again.as_flattened() {
                assert_eq!(refusal(endpoint, signed), ErrorKind::IdUsed);
            }
        }
    }
    assert_eq!(
        refusal(&at[0], &payment(net, alice, seq, RequestId([7; 16]))),
        ErrorKind::InvalidTerms
    );
    at[3].expect_account(alice, net.start_balance - 3 * 5, seq);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_replica_with_a_fetched_state_asks_the_others_about_older_ids() {
    let _turn = turn();
    let home = Home::made("1", 4, SEED, 150, "");
    let [first, late] = [0, 3].map(|replica| node(ShardAddress::ROOT, replica));
    let mut network = Network::among(&home, |node| *node != late, retain);
    let net = network.net();
    let alice = net.person(ShardAddress::ROOT, 0).clone();
    let now_us = now_us(net.at(first));
    let [open, pruned, kept] = [2, 1, 0].map(|age| RequestId::new(now_us - age * HOUR_US, [1; 10]));
    let ahead = RequestId::new(now_us + HOUR_US, [1; 10]);
    net.at(first).pay(&payment(&net, &alice, 0, pruned), WaitFor::Final);
    let epoch = net.at(first).pay(&payment(&net, &alice, 1, ahead), WaitFor::Snapshotted).epoch;
    net.endpoints.iter().for_each(|endpoint| _ = wait_pruned(endpoint, epoch.unwrap().0));
    net.at(first).pay(&payment(&net, &alice, 2, kept), WaitFor::Snapshotted);

    let bootnode = network.running[&first].peer.clone();
    network.running.insert(late, Running::start(home.run(late, &[&bootnode])));
    let net = network.net();
    net.wait_ready();
    wait_for(net.at(late), &alice, kept, RequestState::Paid);
    wait_for(net.at(late), &alice, pruned, RequestState::TooOld);
    assert_eq!(refusal(net.at(late), &payment(&net, &alice, 3, ahead)), ErrorKind::IdUsed);
    assert_eq!(refusal(net.at(late), &payment(&net, &alice, 3, pruned)), ErrorKind::TooOld);
    // The other three remember that this id is unused, and are a quorum.
    wait_for(net.at(late), &alice, open, RequestState::Unused);
    net.at(late).pay(&payment(&net, &alice, 3, open), WaitFor::Final);

    let revocation = Payment::revocation(net.network, alice.key.public(), Seq(4), pruned);
    net.at(late).pay(&revocation.sign(&alice.key), WaitFor::Snapshotted);
    wait_for(net.at(late), &alice, pruned, RequestState::Revoked);
    let again = Payment::revocation(net.network, alice.key.public(), Seq(5), pruned);
    assert_eq!(refusal(net.at(late), &again.sign(&alice.key)), ErrorKind::IdUsed);
}

#[test]
fn a_seat_that_was_down_executes_the_missed_cuts_and_keeps_its_ids() {
    let _turn = turn();
    let home = Home::made("1", 4, SEED, 100, "");
    let (first, away) = (home.nodes()[0], home.nodes()[3]);
    let mut network = Network::start(&home);
    let net = network.net();
    let alice = net.person(ShardAddress::ROOT, 0).clone();
    let [open, missed] = [1, 2].map(|byte| RequestId::new(now_us(net.at(first)), [byte; 10]));
    drop(network.running.remove(&away));
    let paid = net.at(first).pay(&payment(&net, &alice, 0, missed), WaitFor::Snapshotted);
    net.at(first).wait_epoch(paid.epoch.unwrap().0 + 100);

    let back = Running::start(home.run(away, &[&network.running[&first].peer]));
    network.running.insert(away, back);
    let net = network.net();
    assert_eq!(net.at(away).info().unwrap().first_epoch.0, 0, "it has skipped no cut");
    // With one other seat down, each payment needs its vote.
    drop(network.running.remove(&first));
    assert_eq!(refusal(net.at(away), &payment(&net, &alice, 1, missed)), ErrorKind::IdUsed);
    net.at(away).pay(&payment(&net, &alice, 1, open), WaitFor::Final);
}

/// That happens to a payment of a closing cut, if the old committee stops signing too early.
#[test]
fn a_payment_in_a_cut_without_a_quorum_of_applied_records_has_a_history_receipt() {
    let _turn = turn();
    let home = Home::made("1", 4, SEED, 100, "");
    let mut network = Network::start(&home);
    let net = network.net();
    let alice = net.person(ShardAddress::ROOT, 0).clone();
    let signed = payment(&net, &alice, 0, RequestId::new(now_us(&net.endpoints[0]), [1; 10]));
    let epoch = net.endpoints[0].pay(&signed, WaitFor::Snapshotted).epoch.unwrap().0;
    // By then the batch has left all windows, so the replicas exchange no records of it.
    net.endpoints.iter().for_each(|endpoint| endpoint.wait_epoch(epoch + 20));
    for running in network.running.values_mut() {
        running.process.stop(Signal::TERM);
    }
    for node in home.nodes() {
        let (store, mut deletions) = (store_of(&home, node), WriteSet::new());
        let rows = store.scan(Column::Applied, &KeyRange::all(), Order::Ascending, 99).unwrap();
        rows.iter().for_each(|(key, _)| deletions.delete(Column::Applied, key));
        store.commit(deletions, Durability::Synced).unwrap();
    }

    let network = Network::start(&home);
    let (net, id) = (network.net(), signed.payment.id());
    let (_running, follower) = network.follower(&home, ShardAddress::ROOT, |_| {});
    for endpoint in [&net.endpoints[1], &follower] {
        let answers = [
            eventually("a receipt", LONG, || endpoint.receipt(id)),
            wait_for(endpoint, &alice, signed.payment.request, RequestState::Paid)
                .receipt
                .unwrap()
                .0,
            endpoint.pay(&signed, WaitFor::Final).receipt.unwrap().0,
        ];
        for bytes in answers {
            let receipt = HistoryReceipt::from_bytes(&bytes, MAX_HISTORY_RECEIPT_BYTES).unwrap();
            let proven = receipt.verify_payment(&net.committees[0], &RealChecker).unwrap();
            assert_eq!((proven.payment(), proven.epoch().0), (&signed, epoch));
            std::fs::write(home.path("receipt"), bytes).unwrap();
        }
    }
    let mut verify = home.command("verify receipt --genesis net/genesis.bin");
    assert!(output(verify.current_dir(&home.dir)).unwrap().contains("verified"));
}

/// Signs an attempt to add `by` to a counter of the built-in table.
fn attempt(caller: &Caller, id: RequestId, by: i64, payer: Payer) -> SignedOperation {
    let call = caller.sign("add", &("n", by)).operation;
    Operation { lane: id.lane(), expires_us: id.expires_us(), payer, ..call }.sign(&caller.key)
}

/// Returns the attempt that has run according to the verified verdict on a call, if any.
fn verdict(net: &Net, endpoint: &Endpoint, signed: &SignedOperation) -> Option<RanCall> {
    let query = VerdictQuery { operation: HexBytes(signed.to_bytes()) };
    let reply = eventually("a verdict", LONG, || endpoint.client.call::<GetVerdict>(&query));
    let verdict = Verdict::from_bytes(&reply.verdict.0, MAX_VERDICT_BYTES).unwrap();
    let finding = verdict.verify(&net.committees[0], &RealChecker).unwrap();
    assert_eq!(finding.call, CallId::of(&signed.operation));
    finding.ran.clone()
}

#[test]
fn a_call_with_an_id_runs_once_and_has_a_verdict() {
    let mut local = Local::start(1, 4, 300);
    local.stop(node(ShardAddress::ROOT, 3));
    let (net, at) = (&local.net, &local.net.endpoints);
    let caller = Caller::new(&at[0], net.people[0].key.clone());
    let id = RequestId::new(now_us(&at[0]), [1; 10]);
    let (first, other) =
        (attempt(&caller, id, 5, Payer::Object), attempt(&caller, id, 7, Payer::Caller));
    let query = VerdictQuery { operation: HexBytes(first.to_bytes()) };
    assert_eq!(
        at[0].client.call::<GetVerdict>(&query).unwrap_err().kind(),
        Some(ErrorKind::NotYet)
    );

    eventually("the call runs", LONG, || at[0].operate(&first));
    assert_eq!(at[1].operate(&other).unwrap_err().kind(), Some(ErrorKind::SeqUsed));
    let ran = verdict(net, &at[2], &other).unwrap();
    assert!(ran.has_terms_of(&first.operation) && !ran.has_terms_of(&other.operation));
    assert_eq!(ran.outcome, Ok(cbor(&5).0));

    // Nothing else makes the log reach this call's expiry.
    let expiring = RequestId::new(now_us(&at[0]) - REQUEST_CALL_US + 500_000, [2; 10]);
    assert_eq!(verdict(net, &at[1], &attempt(&caller, expiring, 1, Payer::Object)), None);
}
