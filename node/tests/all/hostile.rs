//! A hostile replica with a valid identity: whatever it sends, the others keep running and paying,
//! report it and disconnect it.
//!
//! `gossip/src` has the tests for unknown peers and invalid framing.

use crate::network_watches::{answer, getter, notification};
use crate::support::join::{BALANCE, Home, Network, Running, SEED};
use crate::support::net::{
    Caller, Endpoint, LONG, Net, Person, Process, Rng, cbor, eventually, node, seed, smt, turn,
};
use crate::support::prover::{Prover, Reader, wait_proven};
use crate::support::socket::Socket;
use crate::support::times::Times;
use serde_json::{Value, json};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{
    GetAccount, GetEvidence, GetOperations, GetReceipt, GetSnapshot, GetTransaction, MethodDef as _,
};
use smt_api::schema::{Empty, HeaderSignature, Readiness, Snapshot, SnapshotQuery, WaitFor};
use smt_api::wire::{Decimal, Hex32, HexBytes};
use smt_daemon::prove::source::{at_epoch, header};
use smt_daemon::run::replica_files::read_genesis;
use smt_genesis::keys::ReplicaSecrets;
use smt_genesis::{load_account, network_of};
use smt_gossip::{
    Bytes, MESSAGE_BYTES_MAX, PeerAddr, PeerId, SwarmConfig, SwarmEvent, SwarmHandle,
    keypair_from_seed, spawn,
};
use smt_hierarchy as hierarchy;
use smt_proofs::Source as _;
use smt_replica::peers::forwarded;
use smt_replica::peers::{Authenticator, PeerBook, tag};
use smt_replica::sync;
use smt_types::batch::BatchHeader;
use smt_types::cut::{CutVote, Phase, ViewChange};
use smt_types::evidence::SignedHeader;
use smt_types::header::CertifiedHeader;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::vote::Applied;
use smt_types::{
    Amount, Batch, BatchNumber, Bitmap, Bounded, Canonical, Committee, DenseTime, Digest, Epoch,
    Lamport, NetworkId, ReplicaIndex, ShardAddress, Signature, SignedPayment, Signer as _,
    SnapshotHeader, View,
};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// A replica's place at the table without a replica behind it.
struct Attacker {
    me: NodeId,
    secrets: ReplicaSecrets,
    network: NetworkId,
    committee: Arc<Committee>,
    swarm: SwarmHandle,
    victims: Vec<PeerId>,
    /// Its answer to the next request for a header.
    header_lie: Arc<Mutex<Option<Value>>>,
    /// Its replies to all calls of these methods.
    lies: Arc<Mutex<BTreeMap<&'static str, Value>>>,
    /// The error with which it answers the next call of this method.
    error_lie: Arc<Mutex<Option<(&'static str, RpcError)>>>,
    /// Once this is set, it leaves all calls unanswered, and counts those that ask for a header.
    ignored: Arc<Mutex<Option<usize>>>,
}

impl Attacker {
    async fn start(home: &Home, me: NodeId, victims: &[PeerAddr]) -> Attacker {
        let (network, genesis_hash) =
            network_of(&read_genesis(&home.path("net/genesis.bin")).unwrap()).unwrap();
        let secrets = ReplicaSecrets::development(SEED, me);
        let keypair = keypair_from_seed(&mut secrets.identity_seed()).unwrap();
        let (id, committee) = (network.id, network.committee(me.shard).unwrap().clone());
        let network = Arc::new(network);
        let door = Authenticator::new(
            me,
            Box::new(secrets.clone()),
            genesis_hash,
            network,
            Arc::new(PeerBook::default()),
        );
        let config = SwarmConfig::loopback(keypair, tag(id, genesis_hash), Arc::new(door), &[]);
        let (swarm, mut events) = spawn(config).await.unwrap();
        victims.iter().for_each(|victim| swarm.add_peer(victim.clone()));
        let mut met = 0;
        while met < victims.len() {
            met += usize::from(matches!(events.recv().await, Some(SwarmEvent::Connected(_))));
        }
        let header_lie = Arc::new(Mutex::new(None::<Value>));
        let next_lie = header_lie.clone();
        let lies = Arc::new(Mutex::new(BTreeMap::<&'static str, Value>::new()));
        let error_lie = Arc::new(Mutex::new(None::<(&'static str, RpcError)>));
        let next_error = error_lie.clone();
        let ignored = Arc::new(Mutex::new(None::<usize>));
        let (standing_lies, counter, mut held) = (lies.clone(), ignored.clone(), None);
        // It hears everything. Asked how far it is, it says that it is far ahead, and shows
        // nothing.
        tokio::spawn(async move {
            while let Some(event) = events.recv().await {
                if let SwarmEvent::Request { reply, body, .. } = event {
                    if let Some(calls) = forwarded::decode_request(&body) {
                        if let Some(count) = counter.lock().unwrap().as_mut() {
                            *count += calls
                                .iter()
                                .filter(|call| call.method == GetSnapshot::NAME)
                                .count();
                            // Hold the newest request open, as a replica without answers does.
                            if let Some(older) = Option::replace(&mut held, reply) {
                                older.send(Vec::<forwarded::Answer>::new().to_bytes().into()).ok();
                            }
                            continue;
                        }
                        let answer = |call: &forwarded::Call| {
                            let lie = next_lie
                                .lock()
                                .unwrap()
                                .take_if(|_| call.method == GetSnapshot::NAME);
                            let error = next_error
                                .lock()
                                .unwrap()
                                .take_if(|(method, _)| call.method == *method);
                            let lie = lie.or(error.map(|(_, error)| json!({ "Err": error })));
                            let standing =
                                standing_lies.lock().unwrap().get(call.method.as_str()).cloned();
                            let lie = lie.or(standing.map(|reply| json!({ "Ok": reply })));
                            let outcome = lie.unwrap_or(json!("nonsense")).to_string().into_bytes();
                            forwarded::Answer {
                                id: call.id,
                                outcome,
                                is_behind: false,
                                spent_us: 0,
                            }
                        };
                        reply
                            .send(calls.iter().map(answer).collect::<Vec<_>>().to_bytes().into())
                            .ok();
                        continue;
                    }
                    let far = Epoch(1 << 40);
                    let lie = sync::Answer::Standing(sync::Standing {
                        decided: far,
                        oldest: Epoch(0),
                        held: Some(far),
                    });
                    reply.send(Bytes::from(lie.to_bytes())).ok();
                }
            }
        });
        let victims = victims.iter().map(|victim| victim.peer).collect();
        Attacker {
            me,
            secrets,
            network: id,
            committee,
            swarm,
            victims,
            header_lie,
            lies,
            error_lie,
            ignored,
        }
    }

    fn send(&self, body: &[u8]) {
        for victim in &self.victims {
            self.swarm.send(*victim, Bytes::copy_from_slice(body)).unwrap();
        }
    }

    /// A batch as this replica might make it.
    fn batch(&self, number: u64, payment: SignedPayment) -> Batch {
        let time_us = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_micros() as u64;
        let header = BatchHeader {
            network: self.network,
            shard: self.me.shard,
            committee: self.committee.digest(),
            gateway: self.me.replica,
            number: BatchNumber(number),
            root: smt_types::batch::root(&[payment.leaf()]),
            count: 1,
            lamport: Lamport(1),
            dense: DenseTime {
                time_us,
                shard: self.me.shard.index(),
                replica: self.me.replica.0,
                counter: 0,
            },
        };
        let signature = self.secrets.sign(&header.digest());
        Batch { header, signature, payments: Bounded::new(vec![payment]).unwrap() }
    }

    /// Signed records with the worst value that one of their fields can have.
    fn extremes(&self, round: u64) -> Vec<Message> {
        let (committee, replica, signature) =
            (self.committee.digest(), self.me.replica, Signature([0; 64]));
        let far = Epoch(1 << 40);
        let mut vote = CutVote {
            committee,
            epoch: far,
            view: View(0),
            phase: Phase::Commit,
            value: committee,
            replica,
            signature,
        };
        vote.signature = self.secrets.sign(&vote.digest());
        let mut change = ViewChange {
            committee,
            epoch: far,
            view: View(u32::MAX),
            prepared: None,
            replica,
            signature,
        };
        change.signature = self.secrets.sign(&change.digest());
        let bits = Bitmap::from_fn(1, |_| true);
        let mut applied = Applied {
            committee,
            header: Digest([round as u8; 32]),
            replica,
            bits,
            open_epoch: far,
            signature,
        };
        applied.signature = self.secrets.sign(&applied.digest());
        vec![
            Message::CutVote(Box::new(vote)),
            Message::ViewChange(Box::new(change), None),
            Message::Applied(Box::new(applied)),
        ]
    }
}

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
            let pause = Duration::from_millis(20);
            let goes_on = |_: &_| stop.recv_timeout(pause) == Err(RecvTimeoutError::Timeout);
            for round in (0..).take_while(goes_on) {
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
    let stop = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            // Two batches under one number, each told to everybody: this alone convicts.
            for payee in [&carol, &bob] {
                let batch = attacker.batch(0, net.sign(&dave, 0, payee, 1));
                attacker.send(&Message::Batch(Box::new(batch), None).to_bytes());
            }
            let large = vec![0xa5; MESSAGE_BYTES_MAX];
            let mut round = 0u64;
            while !stop.load(Ordering::Relaxed) {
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
                std::thread::sleep(Duration::from_millis(5));
            }
        });
        for seq in 0..12 {
            let signed = net.sign(&alice, seq, &bob, 1);
            net.check_final(&signed, &endpoints[seq as usize % 2].pay(&signed, WaitFor::Final));
        }
        for running in honest.running.values() {
            running.process.wait_error("sent invalid messages");
        }
        stop.store(true, Ordering::Relaxed);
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

/// A member of four that signs two histories for its committee, and serves a forged header to
/// provers.
struct Liar {
    attacker: Attacker,
    /// An honest member of its shard, from which it learns the epoch.
    peer: Endpoint,
    /// A true header of its shard, which it alters.
    template: Snapshot,
    /// How often it has prepared a forged header, which it does again after each request.
    forgeries: AtomicUsize,
}

impl Liar {
    /// Connects to its committee and to the prover's endpoint, `asker`.
    async fn start(
        home: &Home,
        network: &Network,
        me: NodeId,
        asker: NodeId,
        template: Snapshot,
    ) -> Liar {
        let mut peers: Vec<NodeId> =
            network.running.keys().copied().filter(|peer| peer.shard == me.shard).collect();
        peers.extend((asker.shard != me.shard).then_some(asker));
        let addresses: Vec<PeerAddr> =
            peers.iter().map(|peer| network.running[peer].peer.parse().unwrap()).collect();
        let mut attacker = Attacker::start(home, me, &addresses).await;
        // Its votes are for its committee alone.
        attacker.victims.truncate(3);
        let peer = Endpoint::new(peers[0], network.running[&peers[0]].rpc.clone());
        Liar { attacker, peer, template, forgeries: AtomicUsize::new(0) }
    }

    fn richer_header(&self, epoch: Epoch, gain: u8) -> SnapshotHeader {
        let header = SnapshotHeader::from_bytes(&self.template.header.0, usize::MAX).unwrap();
        SnapshotHeader { epoch, supply: Amount(header.supply.0 + u64::from(gain)), ..header }
    }

    /// Signs two headers of this epoch, and votes for two cuts in both phases. All these signatures
    /// are valid.
    fn sign_twice(&self, epoch: Epoch) {
        let Attacker { me, secrets, committee, .. } = &self.attacker;
        for variant in [1, 2] {
            let header = self.richer_header(epoch, variant);
            let signed = SignedHeader { signature: header.sign(me.replica, secrets), header };
            self.attacker.send(&Message::HeaderSignature(Box::new(signed)).to_bytes());
            for phase in [Phase::Prepare, Phase::Commit] {
                let mut vote = CutVote {
                    committee: committee.digest(),
                    epoch,
                    view: View(0),
                    phase,
                    value: Digest([variant; 32]),
                    replica: me.replica,
                    signature: Signature([0; 64]),
                };
                vote.signature = secrets.sign(&vote.digest());
                self.attacker.send(&Message::CutVote(Box::new(vote)).to_bytes());
            }
        }
    }

    /// A header that is later than any true one, and that it has signed in the names of a whole
    /// quorum.
    fn forged_snapshot(&self) -> Snapshot {
        let header = self.richer_header(Epoch(1 << 20), 1);
        let signature = |replica| {
            let signed = header.sign(ReplicaIndex(replica), &self.attacker.secrets);
            HeaderSignature {
                replica,
                ed25519: HexBytes(signed.ed25519.0.to_vec()),
                jub: HexBytes(signed.jub.0.to_vec()),
            }
        };
        Snapshot {
            epoch: Decimal(header.epoch.0),
            digest: Hex32(header.digest().0),
            header: HexBytes(header.to_bytes()),
            signatures: (0..3).map(signature).collect(),
            ..self.template.clone()
        }
    }

    /// Lies in every epoch, until the sender of `stop` is dropped.
    fn lie(&self, stop: &mpsc::Receiver<()>) {
        let (forged, mut signed) = (json!({ "Ok": self.forged_snapshot() }), Epoch(0));
        while stop.recv_timeout(Duration::from_millis(200)) == Err(RecvTimeoutError::Timeout) {
            // Counted under the lock, so that a test that sees the forgery also sees its count.
            self.attacker.header_lie.lock().unwrap().get_or_insert_with(|| {
                self.forgeries.fetch_add(1, Ordering::Relaxed);
                forged.clone()
            });
            if let Ok(info) = self.peer.info()
                && info.epoch.0 >= signed.0
            {
                signed = Epoch(info.epoch.0 + 1);
                self.sign_twice(signed);
            }
        }
    }

    /// Waits until each honest member of its shard has evidence of both its lies, and checks that
    /// nobody else is accused.
    fn wait_convicted(&self, net: &Net) {
        let me = self.attacker.me;
        for endpoint in net.of(me.shard) {
            eventually(&format!("{} convicts {me}", endpoint.node), LONG, || {
                let records = endpoint.client.call::<GetEvidence>(&Empty {})?.records;
                assert!(records.iter().all(|record| record.replica == me.replica.0), "{records:?}");
                for kind in ["two_headers", "two_cut_votes"] {
                    anyhow::ensure!(
                        records.iter().any(|record| record.kind == kind),
                        "it has no evidence of {kind}"
                    );
                }
                anyhow::Ok(())
            });
        }
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn three_shards_of_four_with_a_liar_in_each_are_proven() {
    prove_among_liars(|prover, _| drop(prover.prove_until(0, 0)));
}

/// The same with `smt-node prove` and the compiled circuit, instead of a proof from the secrets of
/// the development key.
#[test]
#[ignore = "needs compiled circuits: scripts/test byzantine"]
fn real_prover_proves_three_shards_of_four_with_a_liar_in_each() {
    let circuits = std::env::var("SMT_CIRCUITS").expect("SMT_CIRCUITS names the compiled circuits");
    prove_among_liars(|_, url| {
        let mut prover =
            Process::spawn(smt(&["prove", "--count", "1", "--rpc", url, "--circuits", &circuits]));
        let ended = prover.wait(10 * LONG);
        assert!(ended.is_ok_and(|status| status.success()), "{}", prover.errors());
    });
}

/// Pays from each shard to the next while a member of each lies. Then `prove` makes one proof
/// through the endpoint at this URL, and a light client has to find the new balances under it.
fn prove_among_liars(prove: impl FnOnce(&Prover, &str)) {
    let _turn = turn();
    let home = Home::made("3", 4, SEED, 1_000, "");
    let shards: Vec<ShardAddress> = ShardAddress::all(1).collect();
    // A node first asks the replica of its own index, so the prover's endpoint meets the liars of
    // both other shards.
    let asker = node(shards[0], 0);
    let seats = [node(shards[0], 3), node(shards[1], 0), node(shards[2], 0)];
    let network = Network::among(
        &home,
        |seat| !seats.contains(seat),
        |_, command| {
            // Otherwise each replica would start a prover.
            command.env_remove("SMT_CIRCUITS");
        },
    );
    let net = network.net();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let liars = seats.map(|me| {
        let honest = net.of(me.shard).next().unwrap();
        let template = eventually("a first header", LONG, || honest.snapshot(me.shard, Some(1)));
        runtime.block_on(Liar::start(&home, &network, me, asker, template))
    });
    std::thread::scope(|scope| {
        // A failed assertion drops these too, so the liars end.
        let _stops = liars.each_ref().map(|liar| {
            let (stop, stopped) = mpsc::channel();
            scope.spawn(move || liar.lie(&stopped));
            stop
        });
        liars.iter().for_each(|liar| liar.wait_convicted(&net));

        let payees = [1, 2, 0].map(|index| net.person(shards[index], 1));
        for (liar, payee) in liars.iter().zip(payees) {
            let signed = net.sign(net.person(liar.peer.node.shard, 0), 0, payee, 5);
            net.check_final(&signed, &liar.peer.pay(&signed, WaitFor::Final));
        }
        for payee in payees {
            net.of(payee.shard).for_each(|endpoint| endpoint.expect_account(payee, BALANCE + 5, 0));
        }

        let prover = Prover::at(net.at(asker));
        for liar in &liars {
            let (shard, credited) =
                (liar.peer.node.shard, Epoch(liar.peer.info().unwrap().epoch.0 + 1));
            eventually("a round after the credits", LONG, || {
                let newest = prover.source.header(shard, prover.source.round()?)?;
                anyhow::ensure!(
                    newest.is_some_and(|newest| newest.header.epoch >= credited),
                    "shard {shard} is behind"
                );
                anyhow::Ok(())
            });
            // A prover that may rest asks this too, and the liar answers with nonsense.
            prover.source.parts(shard, credited).unwrap();
        }
        // The prover's endpoint has the headers of its own shard, so it asks only the other two
        // liars.
        let has_forgery = |liar: &Liar| liar.attacker.header_lie.lock().unwrap().is_some();
        eventually("the liars wait for the prover", LONG, || {
            liars.iter().all(has_forgery).then_some(()).ok_or("not yet")
        });
        let before = liars.each_ref().map(|liar| liar.forgeries.load(Ordering::Relaxed));
        prove(&prover, net.at(asker).client.url());
        for (liar, before) in liars.iter().zip(before).skip(1) {
            eventually(
                &format!("{} has served the prover a forgery", liar.attacker.me),
                LONG,
                || {
                    (liar.forgeries.load(Ordering::Relaxed) > before)
                        .then_some(())
                        .ok_or("it was not asked")
                },
            );
        }

        let proof = prover.source.proof(ShardAddress::ROOT, 0).unwrap().unwrap();
        wait_proven(&net.endpoints, proof.headers());
        let reader = Reader::new(&prover);
        for payee in payees {
            let file = format!("account-{}", payee.shard);
            reader.fetch(
                net.of(payee.shard).next().unwrap(),
                &format!("--account {} --out {file}", payee.text()),
            );
            let shown = reader.check(&format!("verify {file}")).unwrap();
            assert_eq!(shown["account"]["balance"], (BALANCE + 5).to_string());
        }
    });
    net.check_same_history(1);
}
