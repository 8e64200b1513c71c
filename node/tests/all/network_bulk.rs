//! Thousands of payments through one endpoint: results in order, the stream of stages, records, and
//! overload.

use crate::support::net::{self, Endpoint, LONG, LONG_MS, Local, Process, eventually, turn, wire};
use crate::support::socket::Socket;
use serde_json::json;
use smt_api::methods::{GetCounters, GetTransactions, SubmitTransactions as SubmitAll};
use smt_api::schema::{
    ByIds, Counters, Empty, Stage, SubmitOutcome, SubmitTransactions, SubmittedAll, Transaction,
    WaitFor,
};
use smt_api::wire::{Hex32, HexBytes};
use smt_api::{ClientError, ErrorKind};
use smt_consensus::timeouts::{RoundTrip, Wait};
use smt_harness::Signal;
use smt_types::{NetworkId, PaymentId, SignedPayment};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

fn submit(endpoint: &Endpoint, payments: Vec<HexBytes>, wait: WaitFor) -> Vec<SubmitOutcome> {
    endpoint.submit_all(payments, wait, LONG_MS).unwrap()
}

fn counters(endpoint: &Endpoint) -> Counters {
    endpoint.client.call::<GetCounters>(&Empty {}).unwrap()
}

fn kind(outcome: &SubmitOutcome) -> Option<ErrorKind> {
    outcome.error.as_ref().map(|error| error.kind)
}

/// Follows stages at an endpoint until `done` says so of what was told so far.
fn follow(
    endpoint: &Endpoint,
    stages: &[&str],
    ready: impl FnOnce(),
    done: impl Fn(&BTreeMap<(String, Option<String>), BTreeSet<String>>) -> bool,
) -> BTreeMap<(String, Option<String>), BTreeSet<String>> {
    let mut socket =
        Socket::subscribe(endpoint.client.url(), json!({ "topic": "stages", "stages": stages }));
    let answer = socket.next();
    assert_eq!(answer["result"]["subscription"], "1", "{answer}");
    ready();
    let (mut told, deadline) = (BTreeMap::<_, BTreeSet<String>>::new(), Instant::now() + LONG);
    while !done(&told) {
        let value = socket.within(deadline.saturating_duration_since(Instant::now()));
        let value = value.unwrap_or_else(|| panic!("the stream ended early, after {told:?}"));
        assert_eq!(
            (&value["method"], &value["params"]["topic"]),
            (&json!("smt_subscription"), &json!("stages"))
        );
        let event = &value["params"]["event"];
        let ids = event["ids"].as_array().unwrap_or_else(|| panic!("{value}"));
        assert!((1..=1_024).contains(&ids.len()));
        let head = (
            event["stage"].as_str().unwrap().to_owned(),
            event["epoch"].as_str().map(ToOwned::to_owned),
        );
        for id in ids {
            let new = told.entry(head.clone()).or_default().insert(id.as_str().unwrap().to_owned());
            assert!(new, "told twice: {head:?} {id}");
        }
    }
    told
}

/// The stages that topic `transaction` tells of a payment, until it ends.
fn way(endpoint: &Endpoint, id: PaymentId) -> Vec<String> {
    let mut socket = Socket::subscribe(
        endpoint.client.url(),
        json!({ "topic": "transaction", "id": id.to_string() }),
    );
    let mut stages = Vec::new();
    loop {
        let told = socket.next()["params"].take();
        if told["closed"] == "finished" {
            return stages;
        }
        stages.extend(told["event"]["stage"].as_str().map(ToOwned::to_owned));
    }
}

/// Everything told of one stage.
fn at(
    told: &BTreeMap<(String, Option<String>), BTreeSet<String>>,
    stage: &str,
) -> BTreeSet<String> {
    told.iter().filter(|((name, _), _)| name == stage).flat_map(|(_, ids)| ids.clone()).collect()
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_call_of_many_keeps_its_order_and_refuses_only_what_is_wrong() {
    let net = &Local::start(3, 3, 300).net;
    let shards = net.shards();
    // Sixty payments of each shard in turns, all in one call; some of what lies between them is
    // wrong.
    let mut payments: Vec<HexBytes> = Vec::new();
    let mut wanted: Vec<Result<PaymentId, ErrorKind>> = Vec::new();
    let mut good: Vec<SignedPayment> = Vec::new();
    for seq in 0..60 {
        for (place, shard) in shards.iter().enumerate() {
            // A third of them to another shard.
            let payee = net.person(shards[(place + usize::from(seq % 3 == 0)) % 3], 1);
            let signed = net.sign(net.person(*shard, 0), seq, payee, 1 + seq);
            payments.push(wire(&signed));
            wanted.push(Ok(signed.payment.id()));
            let mut bad = net.sign(net.person(*shard, 2), seq, net.person(*shard, 1), 5);
            let (bytes, error) = match seq % 4 {
                0 => {
                    bad.signature.0[7] ^= 1;
                    (wire(&bad), ErrorKind::BadSignature)
                }
                1 => {
                    bad.payment.network = NetworkId(net.network.0 ^ 1);
                    (wire(&bad), ErrorKind::WrongNetwork)
                }
                2 => (HexBytes(vec![1, 2, 3]), ErrorKind::InvalidParams),
                _ => {
                    bad.payment.payee = bad.payment.payer.address();
                    (wire(&bad), ErrorKind::InvalidTerms)
                }
            };
            payments.push(bytes);
            wanted.push(Err(error));
            good.push(signed);
        }
    }
    let entry = &net.endpoints[0];
    let outcomes = submit(entry, payments.clone(), WaitFor::Final);
    assert_eq!(outcomes.len(), payments.len());
    for (outcome, wanted) in outcomes.iter().zip(&wanted) {
        match wanted {
            Ok(id) => {
                let result = outcome.result.as_ref().unwrap_or_else(|| panic!("{outcome:?}"));
                assert_eq!(PaymentId::from(result.id), *id);
                let receipt = net.verify(&result.receipt.as_ref().unwrap().0).unwrap();
                assert_eq!(receipt.id(), *id);
            }
            Err(error) => assert_eq!(kind(outcome), Some(*error)),
        }
    }
    // The same bytes again, now until everybody's money has arrived.
    for outcome in submit(entry, good.iter().map(wire).collect(), WaitFor::Credited) {
        assert_eq!(
            outcome.result.unwrap_or_else(|| panic!("{:?}", outcome.error)).stage,
            Stage::Credited
        );
    }
    // Another payment at a used slot names the one that used it, also among many.
    let again = net.sign(net.person(shards[0], 0), 3, net.person(shards[0], 2), 77);
    let refused = submit(entry, vec![wire(&good[0]), wire(&again)], WaitFor::Received);
    assert_eq!((kind(&refused[0]), kind(&refused[1])), (None, Some(ErrorKind::SeqUsed)));
    let used = refused[1].error.as_ref().unwrap().details["used_by"].clone();
    assert_eq!(used, good[9].payment.id().to_string());

    // Records: this shard's, null for others' and for what nobody sent.
    let mut ids: Vec<Hex32> = good.iter().map(|signed| signed.payment.id().into()).collect();
    ids.push(Hex32([7; 32]));
    let records = entry.client.call::<GetTransactions>(&ByIds { ids }).unwrap().transactions;
    for (signed, record) in good.iter().zip(&records) {
        let ours = signed.payment.payer.address().shard(net.level) == shards[0];
        assert_eq!(record.is_some(), ours);
        let Some(record) = record else { continue };
        assert_eq!(PaymentId::from(record.id), signed.payment.id());
        assert!(
            net::is_final(record.stage) && record.epoch.is_some() && record.batch.is_some(),
            "{record:?}"
        );
        let single = entry.transaction(signed.payment.id()).unwrap();
        assert_eq!((single.payment, single.batch), (record.payment.clone(), record.batch.clone()));
    }
    assert_eq!(records.len(), good.len() + 1);
    assert!(records[good.len()].is_none());

    let seen = counters(entry);
    let refused: u64 = seen.payments_refused.iter().map(|refused| refused.count.0).sum();
    assert!(
        seen.payments_received.0 >= 60 && refused >= 1 && seen.synced_commits.0 > 0,
        "{seen:?}"
    );
    assert_eq!((seen.waiting.0, seen.unchecked.0), (0, 0));
    net.wait_nothing_in_flight();
    net.check_same_history(2);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn stages_are_told_in_chunks_once_each() {
    let net = &Local::start(3, 3, 300).net;
    let (here, other) = (net.shards()[0], net.shards()[1]);
    let entry = &net.endpoints[0];
    assert_eq!(entry.node.shard, here);
    let payments: Vec<SignedPayment> =
        (0..200).map(|seq| net.sign(net.person(here, 0), seq, net.person(here, 1), 1)).collect();
    let incoming: Vec<SignedPayment> =
        (0..20).map(|seq| net.sign(net.person(other, 0), seq, net.person(here, 1), 1)).collect();
    let ids: BTreeSet<String> =
        payments.iter().map(|signed| signed.payment.id().to_string()).collect();
    let credits: BTreeSet<String> =
        incoming.iter().map(|signed| signed.payment.id().to_string()).collect();
    // The payment before it never comes.
    let orphan = net.sign(net.person(here, 1), 1, net.person(here, 0), 1);
    let lost = BTreeSet::from([orphan.payment.id().to_string()]);
    let told = std::thread::scope(|scope| {
        let (ready, start) = std::sync::mpsc::channel();
        let (payments, incoming, orphan) = (&payments, &incoming, &orphan);
        scope.spawn(move || {
            start.recv().unwrap();
            entry.submit(orphan, WaitFor::Received, LONG_MS).unwrap();
            let outcomes = submit(entry, payments.iter().map(wire).collect(), WaitFor::Received);
            assert!(outcomes.iter().all(|outcome| outcome.result.is_some()), "{outcomes:?}");
            let outcomes = submit(entry, incoming.iter().map(wire).collect(), WaitFor::Certified);
            assert!(outcomes.iter().all(|outcome| outcome.result.is_some()), "{outcomes:?}");
        });
        follow(
            entry,
            &["certified", "final", "snapshotted", "credited", "expired"],
            move || ready.send(()).unwrap(),
            |told| {
                let (cut, credited) = (at(told, "snapshotted"), at(told, "credited"));
                cut.is_superset(&ids)
                    && credited.is_superset(&credits)
                    && at(told, "expired") == lost
            },
        )
    });
    assert_eq!(at(&told, "certified"), ids);
    assert_eq!(at(&told, "final"), ids);
    assert_eq!(at(&told, "snapshotted"), ids);
    assert_eq!(at(&told, "credited"), credits);
    for (stage, epoch) in told.keys() {
        assert_eq!(
            epoch.is_some(),
            !["certified", "expired"].contains(&stage.as_str()),
            "{stage} with epoch {epoch:?}"
        );
    }
    // What became of it can be learned later too, and every stage of each payment, in order.
    let found = entry.transaction(orphan.payment.id()).unwrap();
    assert_eq!((found.stage, found.reason.as_deref()), (Stage::Expired, Some("expired")));
    assert_eq!(way(entry, orphan.payment.id()), ["received", "expired"]);
    let whole = ["received", "certified", "final", "snapshotted", "credited"];
    for signed in [&payments[0], &incoming[0]] {
        assert_eq!(way(entry, signed.payment.id()), whole);
    }
    let other = net.sign(net.person(here, 0), 7, net.person(here, 1), 2);
    let used = entry.submit(&other, WaitFor::Final, LONG_MS).unwrap_err();
    assert_eq!(used.kind(), Some(ErrorKind::SeqUsed), "{used}");
    assert!(used.to_string().contains(&payments[7].payment.id().to_string()), "{used}");
    let bad = json!({"topic": "stages", "stages": ["received"]});
    let call = entry.client.call_value("smt_subscribe", bad);
    assert_eq!(call.unwrap_err().kind(), Some(ErrorKind::InvalidParams));
}

/// Resident memory of this process, MiB.
fn resident_mib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find(|line| line.starts_with("VmRSS:")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() / 1024
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_flood_is_answered_payment_by_payment_and_the_replica_goes_on() {
    const SUBMISSIONS: usize = 200_000;
    /// Payments on their way at once are more than the replica takes.
    const CONNECTIONS: usize = 24;
    let net = &Local::start(1, 3, 500).net;
    let entry = &net.endpoints[0];
    // One payer is kept for payments that must get through.
    let payers = &net.people[1..];
    let each = 4_000usize.div_ceil(payers.len());
    let mut payments: Vec<HexBytes> = payers
        .iter()
        .flat_map(|payer| {
            (0..each as u64).map(move |seq| wire(&net.sign(payer, seq, &net.people[0], 1)))
        })
        .collect();
    payments.truncate(4_000);
    let calls: Vec<&[HexBytes]> = payments.chunks(1_000).collect();
    // At rest it takes what several calls bring at once. On a busy machine they may come so far
    // apart that they are no burst.
    let begin = Instant::now();
    let refused = std::thread::scope(|scope| {
        let two = [calls[0], calls[1]]
            .map(|call| scope.spawn(|| submit(entry, call.to_vec(), WaitFor::Received)));
        two.into_iter()
            .flat_map(|call| call.join().unwrap())
            .filter_map(|outcome| outcome.error)
            .collect::<Vec<_>>()
    });
    let is_burst = begin.elapsed() < Duration::from_micros(RoundTrip::NEAR.wait_us(Wait::Queue));
    assert_eq!(refused.iter().find(|error| is_burst || error.kind != ErrorKind::Overloaded), None);
    // Buffers, caches and the clients' own memory grow at first; from a quarter of the flood on
    // nothing does.
    let before = AtomicUsize::new(usize::MAX);
    let (answered, taken, overloaded) =
        (AtomicUsize::new(0), AtomicUsize::new(0), AtomicUsize::new(0));
    let (next, most, over) = (AtomicUsize::new(0), AtomicUsize::new(0), AtomicBool::new(false));
    let begin = Instant::now();
    std::thread::scope(|scope| {
        let floods: Vec<_> = (0..CONNECTIONS)
            .map(|_| {
                scope.spawn(|| {
                    let client = smt_api::Client::new(entry.client.endpoint().clone());
                    let mine = Endpoint { node: entry.node, client };
                    loop {
                        let turn = next.fetch_add(1_000, Ordering::Relaxed);
                        if turn >= SUBMISSIONS {
                            return;
                        }
                        let call = calls[turn / 1_000 % calls.len()];
                        let outcomes =
                            match mine.submit_all(call.to_vec(), WaitFor::Received, LONG_MS) {
                                Ok(outcomes) => outcomes,
                                // No room for any of them: the call is refused unread.
                                Err(smt_api::ClientError::Rpc(error))
                                    if error.kind == ErrorKind::Overloaded =>
                                {
                                    assert!(error.retryable);
                                    answered.fetch_add(call.len(), Ordering::Relaxed);
                                    overloaded.fetch_add(call.len(), Ordering::Relaxed);
                                    continue;
                                }
                                Err(other) => panic!("{other}"),
                            };
                        assert_eq!(outcomes.len(), call.len());
                        answered.fetch_add(outcomes.len(), Ordering::Relaxed);
                        for outcome in outcomes {
                            match (&outcome.result, &outcome.error) {
                                (Some(_), None) => drop(taken.fetch_add(1, Ordering::Relaxed)),
                                (None, Some(error)) if error.kind == ErrorKind::Overloaded => {
                                    assert!(error.retryable);
                                    overloaded.fetch_add(1, Ordering::Relaxed);
                                }
                                // A later seq whose call came before that of an earlier one.
                                (None, Some(error)) if error.retryable => {}
                                other => panic!("{other:?}"),
                            }
                        }
                    }
                })
            })
            .collect();
        let watcher = scope.spawn(|| {
            while !over.load(Ordering::Acquire) {
                let seen = counters(entry);
                most.fetch_max(seen.waiting.0 as usize, Ordering::Relaxed);
                if answered.load(Ordering::Relaxed) >= SUBMISSIONS / 4 {
                    before.fetch_min(resident_mib() as usize, Ordering::Relaxed);
                }
                std::thread::sleep(Duration::from_millis(20));
            }
        });
        floods.into_iter().for_each(|flood| flood.join().unwrap());
        over.store(true, Ordering::Release);
        watcher.join().unwrap();
    });
    let grown = (resident_mib() as usize).saturating_sub(before.load(Ordering::Relaxed));
    println!(
        "{} submissions in {:.1} s: {} taken, {} overloaded; at most {} waiting; {grown} MiB more",
        answered.load(Ordering::Relaxed),
        begin.elapsed().as_secs_f64(),
        taken.load(Ordering::Relaxed),
        overloaded.load(Ordering::Relaxed),
        most.load(Ordering::Relaxed),
    );
    assert_eq!(answered.load(Ordering::Relaxed), SUBMISSIONS);
    assert!(taken.load(Ordering::Relaxed) > 0);
    assert!(most.load(Ordering::Relaxed) <= 16_384);
    assert!(grown < 300, "{grown} MiB more in three quarters of the flood");
    // It recovers: queues empty, a payment is final in a moment, and everything that was taken
    // certifies.
    let signed = net.sign(&net.people[0], 0, &net.people[1], 1);
    net.check_final(&signed, &entry.pay(&signed, WaitFor::Final));
    eventually("empty queues", LONG, || {
        let seen = counters(entry);
        let left = seen.waiting.0 + seen.unchecked.0 + seen.pool.0;
        if left == 0 { Ok(()) } else { Err(format!("{seen:?}")) }
    });
    net.check_same_history(2);
}

/// Clients send one payment after another and wait for none, while the process stands still now and
/// then: each payment is final in the end, or the node says why not. None may expire, which on a
/// slow machine some would.
#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_payments_in_order_outlast_a_process_that_stands_still() {
    const EACH: u64 = 2_000;
    let _turn = turn();
    let mut process = Process::start(&["--shards", "1", "--rpc-port", "0"], |_| {});
    let net = Process::net(&process.ready());
    let entry = &net.endpoints[0];
    let payments: Vec<Vec<SignedPayment>> = net.people[..5]
        .iter()
        .map(|payer| (0..EACH).map(|seq| net.sign(payer, seq, &net.people[9], 1)).collect())
        .collect();
    std::thread::scope(|scope| {
        let clients: Vec<_> = payments
            .iter()
            .map(|payments| {
                let mine = Endpoint {
                    node: entry.node,
                    client: smt_api::Client::new(entry.client.endpoint().clone()),
                };
                scope.spawn(move || {
                    let mut open: Vec<&SignedPayment> = payments.iter().collect();
                    while !open.is_empty() {
                        let part = open.iter().take(100).map(|signed| wire(signed)).collect();
                        let params = SubmitTransactions {
                            payments: part,
                            wait: Some(WaitFor::Received),
                            timeout_ms: Some(LONG_MS),
                        };
                        // The first that is refused, and those after it, are sent again.
                        let (taken, error) = match mine.client.call::<SubmitAll>(&params) {
                            Ok(SubmittedAll { outcomes }) => {
                                let taken = outcomes
                                    .iter()
                                    .take_while(|outcome| outcome.result.is_some())
                                    .count();
                                (
                                    taken,
                                    outcomes
                                        .into_iter()
                                        .nth(taken)
                                        .and_then(|outcome| outcome.error),
                                )
                            }
                            Err(ClientError::Rpc(error)) => (0, Some(error)),
                            Err(error) => panic!("{error}"),
                        };
                        if let Some(error) = error {
                            assert!(error.retryable, "{error}");
                            std::thread::sleep(Duration::from_millis(20));
                        }
                        open.drain(..taken);
                    }
                })
            })
            .collect();
        while !clients.iter().all(|client| client.is_finished()) {
            process.signal(Signal::STOP);
            std::thread::sleep(Duration::from_millis(500));
            process.signal(Signal::CONT);
            std::thread::sleep(Duration::from_millis(700));
        }
        clients.into_iter().for_each(|client| client.join().unwrap());
    });
    let ids: Vec<Hex32> =
        payments.iter().flatten().map(|signed| signed.payment.id().into()).collect();
    let mut ends: BTreeMap<String, usize> = BTreeMap::new();
    for part in ids.chunks(1_000) {
        let stages = eventually("every payment has an end", LONG, || {
            let found = entry.client.call::<GetTransactions>(&ByIds { ids: part.to_vec() });
            let found = found.map_err(|error| error.to_string())?.transactions;
            let ended =
                |record: &Transaction| net::is_final(record.stage) || record.reason.is_some();
            match found.iter().filter(|record| !record.as_ref().is_some_and(ended)).count() {
                0 => Ok(found
                    .into_iter()
                    .flatten()
                    .map(|record| record.stage.word().to_owned())
                    .collect::<Vec<_>>()),
                open => Err(format!("{open} of {} are open or unknown", part.len())),
            }
        });
        stages.into_iter().for_each(|stage| *ends.entry(stage).or_default() += 1);
    }
    println!("{ends:?}");
    assert!(!ends.contains_key("expired"), "nobody had to wait for long: {ends:?}");
}

/// A payer's payments go through an endpoint of another shard, more at a time than may wait there:
/// later ones do not keep out earlier ones.
#[test]
#[ignore = "slow: scripts/test networks"]
fn payments_in_order_pass_through_another_shard() {
    const COUNT: u64 = 200;
    let net = &Local::start(3, 3, 1000).net;
    let shards = net.shards();
    let [payer, payee] = net.pair(shards[0]);
    let entry = net.of(shards[1]).next().unwrap();
    let mut socket = Socket::open(entry.client.url());
    for seq in 0..COUNT {
        let payment = wire(&net.sign(&payer, seq, &payee, 1));
        let params = json!({ "payment": payment, "wait": "final", "timeout_ms": LONG_MS });
        socket.send(seq, "smt_submitTransaction", params);
    }
    for _ in 0..COUNT {
        let answer = socket.next();
        assert!(answer["error"].is_null(), "{answer}");
    }
}
