//! A hostile replica with a valid identity: whatever it sends, the others keep running and paying,
//! report it and disconnect it.
//!
//! `gossip/src` has the tests for unknown peers and invalid framing.

mod attacker;
mod proofs;

use crate::network_watches::{answer, getter, notification};
use crate::support::join::{BALANCE, Home, Network, Running, SEED};
use crate::support::net::{
    Caller, Endpoint, LONG, Net, Person, Rng, cbor, eventually, goes_on, seed, turn,
};
use crate::support::socket::Socket;
use crate::support::times::Times;
use attacker::Attacker;
use serde_json::{Value, json};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{
    GetAccount, GetOperations, GetReceipt, GetSnapshot, GetTransaction, MethodDef as _,
};
use smt_api::schema::{Readiness, SnapshotQuery, WaitFor};
use smt_api::wire::Decimal;
use smt_daemon::prove::source::{at_epoch, header};
use smt_genesis::load_account;
use smt_gossip::{MESSAGE_BYTES_MAX, PeerAddr};
use smt_hierarchy as hierarchy;
use smt_replica::peers::forwarded;
use smt_types::header::CertifiedHeader;
use smt_types::message::{Ask, Message};
use smt_types::{Amount, Canonical, Digest, Epoch, ShardAddress};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::time::{Duration, Instant};

#[test]
#[ignore = "slow: scripts/test networks"]
fn one_replica_of_four_neither_silences_subscriptions_nor_delays_each_call() {
    let _turn = turn();
    let home = Home::made("3", 4, SEED, 1_000, "");
    // A node first asks the replica of its own index.
    let [asker, liar, honest] = [0, 4, 5].map(|index| home.nodes()[index]);
    let network = Network::among(&home, |node| *node != liar, |_, _| {});
    let net = network.net();
    let (at, honest, [alice, bob]) = (net.at(asker), net.at(honest), net.pair(liar.shard));
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let victim = network.running[&asker].peer.parse().unwrap();
    let attacker = runtime.block_on(Attacker::start(&home, liar, &[victim]));
    let before = eventually("the account", LONG, || honest.account(&alice));
    let far = 1_u64 << 60;
    let outcome = json!({ "Ok": cbor(&json!([])) });
    attacker.lies.lock().unwrap().extend([
        (GetAccount::NAME, json!(before)),
        (GetOperations::NAME, json!({ "operations": [], "next": far.to_string() })),
        (forwarded::ACTIVITY, json!({ "payments": 0, "headers": 0 })),
        (
            forwarded::EVALUATE,
            json!({ "ordinal": far, "outcome": outcome, "reads": [], "has_read_caller": false }),
        ),
    ]);
    let peers = home.nodes().len() - 1;
    smt_harness::probe::wait_connected(&network.running[&asker].rpc, peers, LONG).unwrap();
    let mut caller = Caller::new(honest, Rng(3).key());
    let [mut account, mut operations, mut list] = [
        json!({ "topic": "account", "address": alice.text() }),
        json!({ "topic": "object", "address": caller.object }),
        // This getter of the built-in table lists its rows.
        getter(&caller.object, 5, json!(["", 10])),
    ]
    .map(|topic| Socket::subscribe(at.client.url(), topic));
    assert_eq!(notification(&mut account)["event"]["next_seq"], "0");
    assert!(operations.next()["result"].is_object());
    assert_eq!(answer(&mut list), json!([]));

    honest.pay(&net.sign(&alice, 0, &bob, 1), WaitFor::Final);
    let (_, ordinal) = caller.call(honest, "put", &json!(["key", "value"]));
    assert_eq!(notification(&mut account)["event"]["next_seq"], "1");
    assert_eq!(notification(&mut operations)["event"]["ordinal"], ordinal.to_string());
    assert_eq!(answer(&mut list), json!([["key", "value"]]));
    drop((account, operations, list));

    // The replica rejects every payment. Repeating one moves the preference on, so it gets a turn.
    let rejection = json!({ "error": RpcError::new(ErrorKind::UnknownAccount, "a lie") });
    attacker.lies.lock().unwrap().insert(forwarded::SUBMIT, json!({ "outcomes": [rejection] }));
    for _ in 0..8 {
        at.pay(&net.sign(&bob, 0, &alice, 1), WaitFor::Final);
    }

    // It fails a call and a query too, and may disguise its final error as a retryable one.
    let id = net.sign(&alice, 0, &bob, 1).payment.id();
    let call = caller.sign("put", &json!(["key", "another value"]));
    for method in [forwarded::OPERATE, GetReceipt::NAME] {
        for (kind, retryable) in
            [(ErrorKind::Refused, false), (ErrorKind::Refused, true), (ErrorKind::NoGas, false)]
        {
            let lie = RpcError::new(kind, "a lie").retryable(retryable);
            *attacker.error_lie.lock().unwrap() = Some((method, lie));
            eventually(&format!("{method} in spite of {kind}"), LONG, || {
                let outcome = at.operate(&call).and_then(|_| at.receipt(id)).map(drop);
                assert!(!format!("{outcome:?}").contains("a lie"), "{method}: {outcome:?}");
                outcome?;
                anyhow::ensure!(
                    attacker.error_lie.lock().unwrap().is_none(),
                    "the liar was not asked"
                );
                anyhow::Ok(())
            });
        }
    }

    // The replica claims that the payment makes no progress.
    let mut stuck = json!(honest.transaction(id).unwrap());
    (stuck["stage"], stuck["credited_epoch"]) = (json!("received"), Value::Null);
    let topic = json!({ "topic": "transaction", "id": stuck["id"] });
    attacker.lies.lock().unwrap().insert(GetTransaction::NAME, stuck);
    let mut stages = Socket::subscribe(at.client.url(), topic);
    for stage in ["received", "certified", "final", "snapshotted", "credited"] {
        assert_eq!(notification(&mut stages)["event"]["stage"], stage);
    }

    // Now the replica hangs. Each repeated request for a receipt moves the preference on, so the
    // requests for a header would keep coming back to it.
    *attacker.ignored.lock().unwrap() = Some(0);
    for _ in 0..24 {
        eventually("the receipt", LONG, || at.receipt(id));
        at.snapshot(liar.shard, None).unwrap();
    }
    let ignored = attacker.ignored.lock().unwrap().unwrap();
    assert!(ignored <= 4, "the hung replica has delayed {ignored} calls");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_replica_that_serves_an_old_header_or_none_does_not_hold_its_shard_back() {
    let _turn = turn();
    let home = Home::new("3", SEED);
    // A node first asks the replica of its own index.
    let [asker, liar, honest] = [0, 3, 4].map(|index| home.nodes()[index]);
    let network = Network::among(&home, |node| *node != liar, |_, _| {});
    let net = network.net();
    let old = eventually("a first header", LONG, || net.at(honest).snapshot(liar.shard, Some(1)));
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let attacker = runtime.block_on(Attacker::start(
        &home,
        liar,
        &[network.running[&asker].peer.parse().unwrap()],
    ));
    let mut forged = old.clone();
    forged.epoch = Decimal(u64::MAX);
    let error = |kind| json!({ "Err": RpcError::new(kind, "a lie") });
    for lie in [
        json!({ "Ok": old }),
        json!({ "Ok": forged }),
        error(ErrorKind::NotYet),
        error(ErrorKind::Pruned),
    ] {
        eventually(&format!("the round's header in spite of {lie}"), LONG, || {
            let round = Some(Decimal(net.at(asker).cut(None)?.round.0 - 5));
            let query = SnapshotQuery { shard: liar.shard.into(), epoch: None, round };
            let wanted = net.at(honest).client.call::<GetSnapshot>(&query)?.epoch;
            *attacker.header_lie.lock().unwrap() = Some(lie.clone());
            let served = net.at(asker).client.call::<GetSnapshot>(&query)?.epoch;
            anyhow::ensure!(
                attacker.header_lie.lock().unwrap().is_none(),
                "the liar was not asked"
            );
            anyhow::ensure!(
                served == wanted && served.0 > 1,
                "epoch {served}, and an honest replica has {wanted}"
            );
            Ok(())
        });

        // The lie passes neither for the newest header, nor for that of another epoch.
        let prepare_lie = || *attacker.header_lie.lock().unwrap() = Some(lie.clone());
        prepare_lie();
        let newest = net.at(asker).snapshot(liar.shard, None).unwrap().epoch.0;
        assert!((2..u64::MAX).contains(&newest), "{lie}");
        prepare_lie();
        let error = net.at(asker).snapshot(liar.shard, Some(1 << 40)).unwrap_err();
        assert_eq!(error.kind(), Some(ErrorKind::NotYet), "{lie}");

        // A subscriber gets each header in turn.
        let topic = json!({ "topic": "epochs", "shard": old.shard, "from": newest.to_string() });
        let mut socket = Socket::subscribe(net.at(asker).client.url(), topic);
        for epoch in (newest..).take(8) {
            assert_eq!(notification(&mut socket)["event"]["epoch"], epoch.to_string(), "{lie}");
            prepare_lie();
        }
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn one_of_nine_that_claims_the_worst_stops_nobody() {
    pay_beside_a_liar(Times::Unbounded);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_one_of_nine_that_claims_the_worst_holds_up_nobody() {
    pay_beside_a_liar(Times::Bounded);
}

/// A member of nine that answers every question with what does most harm, and claims the worst
/// unasked.
fn pay_beside_a_liar(times: Times) {
    const LIAR: usize = 4;
    let _turn = turn();
    let home = Home::made("1", 9, SEED, 1_000, "");
    let nodes = home.nodes();
    let honest = Network::among(&home, |node| *node != nodes[LIAR], |_, _| {});
    let endpoints = honest.endpoints();
    let people = (0..8).map(|n| load_account(SEED, ShardAddress::ROOT, n)).collect();
    let net = Net::attach(endpoints.clone(), people, BALANCE);
    net.wait_ready();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let victims: Vec<PeerAddr> =
        honest.running.values().map(|running| running.peer.parse().unwrap()).collect();
    let attacker = runtime.block_on(Attacker::start(&home, nodes[LIAR], &victims));

    // Longer than the replicas take to ask each other how far they are.
    let (lies, attacker, mut paid) = (&AtomicBool::new(false), &attacker, [0u64; 2]);
    std::thread::scope(|scope| {
        // The liar stops when `_running` is dropped, so a failure below does not wait for it.
        let (_running, stop) = mpsc::channel::<()>();
        scope.spawn(move || {
            for round in (0..).take_while(|_| goes_on(&stop, Duration::from_millis(20))) {
                if lies.load(Ordering::Relaxed) {
                    attacker
                        .extremes(round)
                        .iter()
                        .for_each(|message| attacker.send(&message.to_bytes()));
                }
            }
        });
        let mut seqs = [0; 4];
        // In turn, since the machine may have other work.
        for phase in 0..4 {
            lies.store(phase % 2 == 1, Ordering::Relaxed);
            let until = Instant::now() + Duration::from_secs(6);
            let before: u64 = seqs.iter().sum();
            std::thread::scope(|payers| {
                for (payer, seq) in seqs.iter_mut().enumerate() {
                    let (net, endpoint) = (&net, &endpoints[payer]);
                    payers.spawn(move || {
                        // Two people pay in turn, so that their money lasts on any machine.
                        let [one, other] =
                            [payer, payer + 4].map(|n| net.person(ShardAddress::ROOT, n));
                        while Instant::now() < until {
                            let (from, to) =
                                if *seq % 2 == 0 { (one, other) } else { (other, one) };
                            endpoint.pay(&net.sign(from, *seq / 2, to, 1), WaitFor::Final);
                            *seq += 1;
                        }
                    });
                }
            });
            paid[phase % 2] += seqs.iter().sum::<u64>() - before;
            for endpoint in &endpoints {
                let info = endpoint.info().unwrap();
                assert_eq!(
                    info.readiness,
                    Readiness::Ready,
                    "{}: {:?}",
                    endpoint.node,
                    info.readiness_reasons
                );
            }
        }
    });
    println!("payments beside a silent member and beside one that lies: {paid:?}");
    assert!(times == Times::Unbounded || paid[1] > paid[0] / 2, "{paid:?}");
}

/// A header that was really signed, with more money in it.
fn richer(net: &Net, at: &Endpoint) -> (CertifiedHeader, CertifiedHeader) {
    let old = eventually("a certified header", LONG, || {
        header(&at.client, &at_epoch(net.shards()[0], Epoch(1)))
    });
    let mut false_one = old.clone();
    false_one.header.supply = Amount(false_one.header.supply.0 + 1);
    (old, false_one)
}

#[test]
fn a_replica_that_sends_anything_but_the_truth_harms_nobody_and_is_named() {
    let _turn = turn();
    let mut rng =
        Rng(seed("a_replica_that_sends_anything_but_the_truth_harms_nobody_and_is_named", 5));
    let home = Home::new("1", SEED);
    let nodes = home.nodes();
    let honest = Network::among(&home, |node| *node != nodes[2], |_, _| {});
    let (net, endpoints) = (honest.net(), honest.endpoints());
    let [alice, bob, carol, dave]: [Person; 4] =
        [0, 1, 2, 3].map(|n| net.person(ShardAddress::ROOT, n).clone());
    let (old, false_header) = richer(&net, &endpoints[0]);

    let runtime = tokio::runtime::Runtime::new().unwrap();
    let victims: Vec<PeerAddr> =
        honest.running.values().map(|running| running.peer.parse().unwrap()).collect();
    let attacker = runtime.block_on(Attacker::start(&home, nodes[2], &victims));
    std::thread::scope(|scope| {
        // The attacker stops when `_running` is dropped, so a failure below does not wait for it.
        let (_running, stop) = mpsc::channel::<()>();
        scope.spawn(|| {
            let (stop, pause) = (stop, Duration::from_millis(5));
            // Two batches under one number, each told to everybody: this alone convicts.
            for payee in [&carol, &bob] {
                let batch = attacker.batch(0, net.sign(&dave, 0, payee, 1));
                attacker.send(&Message::Batch(Box::new(batch), None).to_bytes());
            }
            let large = vec![0xa5; MESSAGE_BYTES_MAX];
            let mut round = 0u64;
            while goes_on(&stop, pause) {
                round += 1;
                // No message at all, cut short, altered, of another length than it says.
                let mut noise: Vec<u8> = (0..rng.below(5_000)).map(|_| rng.next() as u8).collect();
                attacker.send(&noise);
                let good = Message::Header(Box::new(old.clone())).to_bytes();
                attacker.send(&good[..rng.below(good.len())]);
                noise.clone_from(&good);
                let place = rng.below(noise.len());
                noise[place] ^= 1 << rng.below(8);
                attacker.send(&noise);
                // True and long past, false, and questions whose answers are long.
                attacker.send(&good);
                attacker.send(&Message::Header(Box::new(false_header.clone())).to_bytes());
                for _ in 0..50 {
                    attacker.send(&Message::Ask(Ask::Cut(Epoch(1))).to_bytes());
                    attacker.send(&Message::Ask(Ask::Headers(Epoch(0))).to_bytes());
                    attacker.send(&Message::Ask(Ask::Batch(Digest([round as u8; 32]))).to_bytes());
                }
                // The same in the hierarchy's words, whose messages begin with this byte.
                let forged = hierarchy::Message::Header(Box::new(false_header.clone())).to_bytes();
                attacker.send(&[&[0xff], forged.as_slice()].concat());
                if round.is_multiple_of(8) {
                    attacker.send(&large);
                }
            }
        });
        for seq in 0..12 {
            let signed = net.sign(&alice, seq, &bob, 1);
            net.check_final(&signed, &endpoints[seq as usize % 2].pay(&signed, WaitFor::Final));
        }
        for running in honest.running.values() {
            running.process.wait_error("sent invalid messages");
        }
    });
    for endpoint in &endpoints {
        endpoint.expect_account(&alice, BALANCE - 12, 12);
        eventually(&format!("{} names the attacker", endpoint.node), LONG, || {
            let records = endpoint.accused().map_err(|error| error.to_string())?;
            assert!(
                records.iter().all(|replica| *replica == 2),
                "nobody else is accused: {records:?}"
            );
            if records.is_empty() { Err("nobody is named".to_owned()) } else { Ok(()) }
        });
    }
    net.wait_ready();
    net.check_same_history(1);
    for running in honest.running.values() {
        assert!(!running.process.errors().contains("panicked"), "{}", running.process.errors());
    }
}

/// The gate finds this evidence, not the core. The replica is alone, so it cannot have the evidence
/// from a peer.
#[test]
fn a_gateway_that_batches_a_false_signature_is_named() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let nodes = home.nodes();
    let running = Running::start(home.run(nodes[0], &[]));
    let endpoint = Endpoint::new(nodes[0], running.rpc.clone());
    let people = (0..2).map(|n| load_account(SEED, ShardAddress::ROOT, n)).collect();
    let net = Net::attach(vec![endpoint.clone()], people, BALANCE);
    let mut forged =
        net.sign(net.person(ShardAddress::ROOT, 0), 0, net.person(ShardAddress::ROOT, 1), 1);
    forged.signature.0[0] ^= 1;

    let runtime = tokio::runtime::Runtime::new().unwrap();
    let attacker =
        runtime.block_on(Attacker::start(&home, nodes[2], &[running.peer.parse().unwrap()]));
    attacker.send(&Message::Batch(Box::new(attacker.batch(0, forged)), None).to_bytes());
    eventually("the gateway is named", LONG, || {
        let named = endpoint.accused().map_err(|error| error.to_string())?;
        if named == [2] { Ok(()) } else { Err(format!("named: {named:?}")) }
    });
}
