//! Shared objects through JSON-RPC: one history for all who use one.

use crate::support::net::{Caller, Endpoint, LONG, Local, Rng, cbor, eventually, from_cbor, seed};
use crate::support::socket::Socket;
use serde_json::{Value, json};
use smt_api::schema::{
    ObjectProofQuery, OperationQuery, OperationsQuery, ReadObject, SubmitOperation,
};
use smt_api::wire::{AddressText, Decimal, Hex32, HexBytes};
use smt_api::{ErrorKind, methods};
use smt_ledger::{MAX_OBJECT_PROOF_BYTES, ObjectProof};
use smt_types::{Address, Canonical, NetworkId, SignedOperation, SnapshotHeader};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Every operation of an object, page by page.
fn history(endpoint: &Endpoint, object: &AddressText) -> Vec<(u64, Hex32, Option<HexBytes>)> {
    let (mut all, mut next) = (Vec::new(), Decimal(0));
    loop {
        let query = OperationsQuery {
            object: object.clone(),
            from: Some(next),
            before: None,
            limit: Some(7),
        };
        let page = endpoint.client.call::<methods::GetOperations>(&query).unwrap();
        all.extend(
            page.operations
                .into_iter()
                .map(|operation| (operation.ordinal.0, operation.id, operation.answer)),
        );
        if page.next == next {
            return all;
        }
        next = page.next;
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn all_users_add_to_one_number_while_a_replica_is_away() {
    const CALLS: usize = 12;
    let mut local = Local::start(3, 3, 500);
    let net = local.net.clone();
    let shard = net.shards()[1];
    let first = net.of(shard).next().unwrap().clone();
    let mut rng = Rng(seed("all_users_add_to_one_number_while_a_replica_is_away", 1));
    let mut callers: Vec<Caller> =
        net.endpoints.iter().map(|_| Caller::new(&first, rng.key())).collect();
    // At each replica of each shard somebody adds one, again and again.
    let mut sums: BTreeMap<u64, u64> = BTreeMap::new();
    let add = |callers: &mut [Caller], sums: &mut BTreeMap<u64, u64>, away: Option<&Endpoint>| {
        std::thread::scope(|scope| {
            let there = callers.iter_mut().zip(&net.endpoints);
            let there =
                there.filter(|(_, endpoint)| away.is_none_or(|away| away.node != endpoint.node));
            let calls = there.map(|(caller, endpoint)| {
                scope.spawn(move || {
                    (0..CALLS).map(|_| caller.call(endpoint, "add", &json!(["n", 1]))).collect()
                })
            });
            for answers in calls.collect::<Vec<_>>() {
                let answers: Vec<(Value, u64)> = answers.join().unwrap();
                sums.extend(
                    answers.into_iter().map(|(sum, ordinal)| (ordinal, sum.as_u64().unwrap())),
                );
            }
        });
    };
    add(&mut callers, &mut sums, None);
    // The first sequencer is replica 0.
    local.stop(first.node);
    let begin = Instant::now();
    add(&mut callers, &mut sums, Some(&first));
    println!("with the sequencer away: {} calls in {:?}", 8 * CALLS, begin.elapsed());
    local.resume(first.node);
    local.wait_ready();
    add(&mut callers, &mut sums, None);
    // Nothing was lost or done twice, and the order is that of the ordinals.
    let total = (9 + 8 + 9) * CALLS as u64;
    assert!(sums.values().copied().eq(1..=total), "{sums:?}");
    let object = &callers[0].object;
    for endpoint in &net.endpoints {
        assert_eq!(endpoint.read(object, "get", &json!(["n"])), total.to_string());
    }
    let histories: Vec<_> = net.of(shard).map(|endpoint| history(endpoint, object)).collect();
    let seen = histories[0]
        .iter()
        .map(|(ordinal, _, answer)| (*ordinal, from_cbor(answer.as_ref().unwrap())));
    assert!(seen.eq(sums.into_iter().map(|(ordinal, sum)| (ordinal, json!(sum)))));
    assert!(histories.iter().all(|other| *other == histories[0]));
    net.check_same_history(1);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn an_operation_runs_once_and_its_effect_can_be_proven() {
    let local = Local::start(3, 3, 300);
    let (net, mut rng) =
        (&local.net, Rng(seed("an_operation_runs_once_and_its_effect_can_be_proven", 2)));
    let (near, far) = (&net.endpoints[0], &net.endpoints[8]);
    let mut caller = Caller::new(near, rng.key());
    let object = caller.object.clone();
    let signed = caller.sign("add", &json!(["n", 5]));
    let (sum, ordinal) = caller.call(near, "add", &json!(["n", 5]));
    for endpoint in &net.endpoints {
        let again = endpoint.operate(&signed).unwrap();
        assert_eq!((from_cbor(&again.answer), again.ordinal.0), (sum.clone(), ordinal));
    }
    // Whoever names an earlier answer never reads what was before it.
    for (number, endpoint) in (6..).zip(&net.endpoints) {
        let (sum, after) = caller.call(near, "add", &json!(["n", 1]));
        assert_eq!(sum, number);
        let query = ReadObject {
            object: object.clone(),
            method: 4,
            arguments: cbor(&json!(["n"])),
            read: None,
            after: Some(Decimal(after)),
        };
        let found = endpoint.client.call::<methods::ReadObject>(&query).unwrap();
        assert!(found.ordinal.0 >= after);
        assert_eq!(from_cbor(&found.answer), number.to_string());
    }
    let record = far.client.call::<methods::GetOperation>(&OperationQuery {
        object: Some(object.clone()),
        id: Some(signed.operation.id().0.into()),
        ..OperationQuery::default()
    });
    let record = record.unwrap();
    assert_eq!(
        (record.ordinal.0, record.seq.0, record.method, record.error),
        (ordinal, 0, 3, None)
    );
    // The value and the absence of one, by a header that the committee has signed.
    let address = Address::parse(&object.0).unwrap().1;
    for (key, value) in [("n", Some("14")), ("m", None)] {
        let query =
            ObjectProofQuery { object: object.clone(), key: key.as_bytes().to_vec().into() };
        eventually("a cut has the last operation", LONG, || {
            let proof = far
                .client
                .call::<methods::GetObjectProof>(&query)
                .map_err(|error| error.to_string())?;
            let header = SnapshotHeader::from_bytes(&proof.header.0, 4096).unwrap();
            let shown = ObjectProof::from_bytes(&proof.proof.0, MAX_OBJECT_PROOF_BYTES).unwrap();
            let shown =
                shown.verify(&header, &address, key.as_bytes()).unwrap().map(<[u8]>::to_vec);
            if shown.as_deref() == value.map(str::as_bytes) {
                Ok(())
            } else {
                Err(format!("{shown:?}"))
            }
        });
    }
}

#[test]
fn each_mistake_has_an_error_of_its_own() {
    let local = Local::start(1, 3, 500);
    let (endpoint, mut rng) =
        (&local.net.endpoints[1], Rng(seed("each_mistake_has_an_error_of_its_own", 3)));
    let mut caller = Caller::new(endpoint, rng.key());
    let kind = |signed: &SignedOperation| endpoint.operate(signed).unwrap_err().kind().unwrap();
    let changed = |caller: &Caller, change: &dyn Fn(&mut smt_types::Operation)| {
        let mut operation = caller.sign("get", &json!(["n"])).operation;
        change(&mut operation);
        operation.sign(&caller.key)
    };
    caller.call(endpoint, "put", &json!(["word", "x"]));
    assert_eq!(
        kind(&changed(&caller, &|operation| operation.network = NetworkId(1))),
        ErrorKind::WrongNetwork
    );
    assert_eq!(
        kind(&changed(&caller, &|operation| operation.object = Address([7; 32]))),
        ErrorKind::UnknownObject
    );
    assert_eq!(kind(&changed(&caller, &|operation| operation.seq.0 = 0)), ErrorKind::SeqUsed);
    assert_eq!(
        kind(&changed(&caller, &|operation| operation.seq.0 = 9_999)),
        ErrorKind::SeqTooHigh
    );
    assert_eq!(
        kind(&changed(&caller, &|operation| operation.expires_us += 120_000_000)),
        ErrorKind::ExpiresTooLate
    );
    // The log is idle, so the node has to move its time first.
    let now = endpoint.info().unwrap().time_us.0;
    assert_eq!(
        kind(&changed(&caller, &|operation| operation.expires_us = now)),
        ErrorKind::OperationExpired
    );
    let mut forged = caller.sign("get", &json!(["n"]));
    forged.signature.0[3] ^= 1;
    assert_eq!(kind(&forged), ErrorKind::BadSignature);
    let long = SubmitOperation {
        operation: HexBytes(vec![1; smt_types::operation::MAX_OPERATION_BYTES + 1]),
        timeout_ms: None,
    };
    let long = endpoint.client.call::<methods::SubmitOperation>(&long).unwrap_err();
    assert_eq!(long.kind(), Some(ErrorKind::RequestTooLarge));
    // These use their seqs up.
    let mut failed = |change: &dyn Fn(&mut smt_types::Operation)| {
        let signed = changed(&caller, change);
        caller.seq += 1;
        let first = kind(&signed);
        assert_eq!(kind(&signed), first, "the same bytes have the same answer");
        first
    };
    assert_eq!(failed(&|operation| operation.method = 99), ErrorKind::NoSuchMethod);
    assert_eq!(failed(&|operation| operation.fuel = 100), ErrorKind::OutOfFuel);
    assert_eq!(failed(&|operation| operation.method = 1), ErrorKind::InvalidArguments);
    let number = smt_types::Bounded::new(cbor(&json!(["word", 1])).0).unwrap();
    let add = |operation: &mut smt_types::Operation| {
        (operation.method, operation.arguments) = (3, number.clone())
    };
    assert_eq!(failed(&add), ErrorKind::Refused);
    assert_eq!((caller.seq, caller.call(endpoint, "get", &json!(["word"])).0), (5, json!("x")));
}

/// The answers that a subscription to an object tells, `count` of them, with the ordinal behind the
/// last.
fn follow(endpoint: &Endpoint, object: &AddressText, from: u64, count: usize) -> (Vec<Value>, u64) {
    let params = json!({ "topic": "object", "address": object, "from": from.to_string() });
    let mut socket = Socket::subscribe(endpoint.client.url(), params);
    let (mut answers, mut next) = (Vec::new(), from);
    while answers.len() < count {
        let event = socket.next()["params"]["event"].take();
        if let Some(answer) = event["answer"].as_str() {
            answers.push(from_cbor(&HexBytes(hex::decode(answer).unwrap())));
            next = event["ordinal"].as_str().unwrap().parse::<u64>().unwrap() + 1;
        }
    }
    (answers, next)
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_subscriber_that_comes_back_misses_nothing() {
    let local = Local::start(3, 3, 300);
    let (net, mut rng) = (&local.net, Rng(seed("a_subscriber_that_comes_back_misses_nothing", 4)));
    let mut caller = Caller::new(&net.endpoints[0], rng.key());
    let object = caller.object.clone();
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for _ in 0..40 {
                caller.call(&net.endpoints[1], "add", &json!(["n", 1]));
                std::thread::sleep(Duration::from_millis(20));
            }
        });
        // Each time at another replica, also of other shards.
        let (mut all, mut next) = (Vec::new(), 0);
        for endpoint in net.endpoints.iter().take(8) {
            let answers;
            (answers, next) = follow(endpoint, &object, next, 5);
            all.extend(answers);
        }
        assert!(all.into_iter().eq((1..=40).map(|sum| json!(sum))));
    });
}

#[test]
fn a_page_of_operations_scans_a_bounded_part_of_a_long_log() {
    let local = Local::start(1, 3, 300);
    let (endpoint, mut rng) =
        (&local.net.endpoints[0], Rng(seed("a_page_of_operations_scans_a_bounded_part", 3)));
    let mut callers: Vec<Caller> = (0..16).map(|_| Caller::new(endpoint, rng.key())).collect();
    let long = json!(["k", "v".repeat(8_000)]);
    // More than 5 MiB.
    std::thread::scope(|scope| {
        for caller in &mut callers {
            scope.spawn(|| (0..42).for_each(|_| drop(caller.call(endpoint, "put", &long))));
        }
    });
    let (_, last) = callers[0].call(endpoint, "add", &json!(["n", 1]));
    let object = endpoint.info().unwrap().registry;
    let query = OperationsQuery { object: object.clone(), from: None, before: None, limit: None };
    let page = endpoint.client.call::<methods::GetOperations>(&query).unwrap();
    assert!(page.operations.is_empty() && page.next.0 < last, "{} of {last}", page.next.0);
    assert_eq!(history(endpoint, &object), []);
}
