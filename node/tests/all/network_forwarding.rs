//! Forwarding while strangers' calls wait, and while a replica hangs.

use crate::network_programs::object;
use crate::network_watches::{getter, notification};
use crate::support::join::{BALANCE, meshed};
use crate::support::net::{
    Caller, Endpoint, LONG, LONG_MS, Person, Rng, cbor, eventually, node, turn, wire,
};
use crate::support::socket::Socket;
use crate::support::times::Times;
use serde_json::json;
use smt_api::error::ErrorKind;
use smt_api::methods::CallFaucet;
use smt_api::schema::{Faucet, WILLS_MAX, WaitFor};
use smt_api::wire::Decimal;
use smt_attacks::Source;
use smt_harness::{Signal, probe};
use smt_ledger::objects::KeyValue;
use smt_types::{Canonical as _, Operation, ShardAddress};
use std::time::{Duration, Instant};

fn metric(endpoint: &Endpoint, name: &str) -> f64 {
    probe::metrics(endpoint.client.url(), name).unwrap().iter().map(|(_, value)| value).sum()
}

/// Checks that the next reply answers the call `id`, and reports no error.
#[track_caller]
fn expect_success(socket: &mut Socket, id: u64) {
    let reply = socket.next();
    assert!(reply["id"] == id && reply["error"].is_null(), "{reply}");
}

#[test]
fn calls_that_can_never_run_keep_no_other_client_of_a_follower_waiting() {
    const STUCK: u64 = 250;
    let _turn = turn();
    let (home, _, network, net) = meshed("1");
    let (_follower, following) = network.follower(&home, ShardAddress::ROOT, |_| {});
    let mut socket = Socket::open(following.client.url());
    let stranger = Caller { seq: 1, ..Caller::new(&following, Rng(1).key()) };
    for lane in 0..STUCK {
        let operation = hex::encode(
            Caller { lane, ..stranger.clone() }.sign("add", &json!(["n", 1])).to_bytes(),
        );
        socket.send(
            lane,
            "smt_submitOperation",
            json!({ "operation": operation, "timeout_ms": LONG_MS }),
        );
    }
    let held = || {
        net.endpoints.iter().map(|replica| metric(replica, "smt_forwarded_held_bytes")).sum::<f64>()
    };
    eventually("the replicas hold all calls", LONG, || {
        Some(()).filter(|()| held() >= (STUCK << 12) as f64).ok_or(held())
    });

    // Each of these would fail if it had to wait for the stranger's calls, and none is repeated.
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    let signed = net.sign(&alice, 0, &bob, 5);
    net.check_final(&signed, &following.submit(&signed, WaitFor::Final, 10_000).unwrap());
    following
        .operate(&Caller::new(&following, Rng(2).key()).sign("add", &json!(["n", 1])))
        .unwrap();
    assert_eq!(following.account(&alice).unwrap().balance.0, BALANCE - 5);
    assert_eq!(socket.within(Duration::ZERO), None, "the stranger's calls still wait");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn watches_at_a_follower_change_together() {
    let _turn = turn();
    let (home, _, network, net) = meshed("1");
    let (_follower, following) = network.follower(&home, ShardAddress::ROOT, |_| {});
    crate::network_watches::check_watches_change_together(&net.endpoints[0], &following);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_stranger_who_fills_his_share_freezes_no_watch_and_holds_up_no_will_of_others() {
    const STRANGER: &str = "192.0.2.1";
    let _turn = turn();
    let (home, _, network, net) = meshed("1");
    let (_follower, following) = network.follower(&home, ShardAddress::ROOT, |command| {
        command.env("SMT_RPC_PROXIES", "127.0.0.1").env("SMT_RPC_RATE_PER_S", "100000");
    });
    let (url, mut writer) = (following.client.url(), Caller::new(&following, Rng(2).key()));
    // The stranger subscribes first, so he pays for the shared watch.
    let [_first, mut honest] = [STRANGER, "192.0.2.2"].map(|client| {
        let mut socket = Socket::through_proxy(url, client);
        socket.send(
            1,
            "smt_subscribe",
            getter(&writer.object, KeyValue::method("get").unwrap(), json!(["colour"])),
        );
        notification(&mut socket);
        socket
    });
    let stranger = Caller { seq: 1, ..Caller::new(&following, Rng(1).key()) };
    let stuck = |lane| {
        hex::encode(Caller { lane, ..stranger.clone() }.sign("add", &json!(["n", 1])).to_bytes())
    };
    let mut sockets: Vec<Socket> = (0..12).map(|_| Socket::through_proxy(url, STRANGER)).collect();
    for (lane, at) in (0..).zip((0..sockets.len()).flat_map(|at| [at; 250])) {
        sockets[at].send(
            lane,
            "smt_submitOperation",
            json!({ "operation": stuck(lane), "timeout_ms": LONG_MS }),
        );
    }
    eventually("his share of every replica is full", LONG, || {
        let mut replies =
            sockets.iter_mut().filter_map(|socket| socket.within(Duration::from_millis(10)));
        replies
            .find(|reply| reply["error"]["data"]["kind"] == "overloaded")
            .ok_or("no call is refused")
    });
    writer.call(&net.endpoints[0], "put", &json!(["colour", "red"]));
    assert!(
        honest
            .within(Duration::from_secs(20))
            .is_some_and(|news| news["params"]["closed"].is_null())
    );

    // His wills can never run either, and are submitted before the will of another client.
    let mut leaving = Socket::through_proxy(url, STRANGER);
    for lane in 0..WILLS_MAX as u64 {
        leaving.send(
            lane,
            "smt_setWill",
            json!({ "name": lane.to_string(), "operation": stuck(10_000 + lane) }),
        );
        expect_success(&mut leaving, lane);
    }
    drop(leaving);
    let will = Caller::new(&following, Rng(3).key()).sign("put", &json!(["colour", "blue"]));
    let mut other = Socket::through_proxy(url, "192.0.2.3");
    other.send(
        0,
        "smt_setWill",
        json!({ "name": "last", "operation": hex::encode(will.to_bytes()) }),
    );
    expect_success(&mut other, 0);
    drop(other);
    assert!(
        honest
            .within(Duration::from_secs(10))
            .is_some_and(|news| news["params"]["closed"].is_null())
    );
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn an_answer_that_is_too_long_to_be_forwarded_fails_only_its_own_call() {
    // A replay has each value twice, in hex, so these just exceed the 8 MiB of a response.
    const VALUES: u32 = 33;
    let (_turn, wallet) = (turn(), tempfile::tempdir().unwrap());
    let (home, _, network, net) = meshed("1");
    let (_follower, following) = network.follower(&home, ShardAddress::ROOT, |_| {});
    // A key is the four bytes of the arguments `[256 + n]`. A replay lists all that its operation
    // has read.
    let write = "(call $arguments (i32.const 0)) (call $write (i32.const 0) (i32.const 4) \
                 (i32.const 8) (i32.const 65000))";
    let read = |n: u32| {
        format!(
            "(i32.store (i32.const 0) (i32.const {})) (drop (call $read (i32.const 0) (i32.const \
             4) (i32.const 8) (i32.const 1)))",
            n << 24 | 0x01_19_81
        )
    };
    let (path, read_all) =
        (wallet.path().join("large.wasm"), (0..VALUES).map(read).collect::<String>());
    std::fs::write(&path, Source::new(&[(1, write), (2, &read_all)]).module()).unwrap();
    let made = object(&net.endpoints[0], &wallet, &["publish", path.to_str().unwrap()]);
    let caller = Caller {
        object: made["object"].as_str().unwrap().into(),
        ..Caller::new(&following, Rng(1).key())
    };
    for n in 0..VALUES {
        let signed = Caller { lane: n.into(), ..caller.clone() }.sign("1", &[256 + n]);
        net.endpoints[0].operate(&signed).unwrap();
    }
    let reading =
        Operation { fuel: 10_000_000, ..caller.sign("2", &[0; 0]).operation }.sign(&caller.key);
    let ordinal = net.endpoints[0].operate(&reading).unwrap().ordinal;

    let mut socket = Socket::open(following.client.url());
    let replay = |socket: &mut Socket| {
        socket.send(
            2,
            "smt_replayOperation",
            json!({ "object": caller.object, "ordinal": ordinal }),
        );
        let reply = socket.next();
        assert!(reply["id"] == 2, "another call has ended during the replay: {reply}");
        Some(()).filter(|()| reply["error"]["data"]["kind"] == "response_too_large").ok_or(reply)
    };
    eventually("the replay is refused as too long", LONG, || replay(&mut socket));

    // A call that waits for the previous seq of its lane is under way during another replay. On a
    // busy machine, replays time out and are repeated. Each gets a new call, because a replica
    // keeps a waiting call for only 20 s.
    let sign = |seq| Caller { seq, ..caller.clone() }.sign("1", &[256]);
    let mut seq = 1;
    eventually("another replay is refused", LONG, || {
        let waiting = hex::encode(sign(seq + 1).to_bytes());
        socket.send(
            1,
            "smt_submitOperation",
            json!({ "operation": waiting, "timeout_ms": LONG_MS }),
        );
        let refused = replay(&mut socket);
        net.endpoints[0].operate(&sign(seq)).unwrap();
        expect_success(&mut socket, 1);
        seq += 2;
        refused
    });
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn with_one_replica_hung_forwarded_payments_succeed_and_the_faucet_pays_once() {
    pay_beside_a_hung_replica(Times::Unbounded);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_with_one_replica_hung_no_forwarded_payment_takes_over_a_second() {
    pay_beside_a_hung_replica(Times::Bounded);
}

fn pay_beside_a_hung_replica(times: Times) {
    let _turn = turn();
    let (home, _, mut network, net) = meshed("3");
    let shards = net.shards();
    let (_follower, following) = network.follower(&home, shards[0], |_| {});
    let (replica, asks_faucet) = (net.at(node(shards[1], 0)), net.at(node(shards[2], 0)));
    let [alice, bob] = net.pair(shards[0]);
    let mut payments = (0..).map(|seq| net.sign(&alice, seq, &bob, 1));
    for endpoint in [replica, &following] {
        endpoint.pay(&payments.next().unwrap(), WaitFor::Final);
    }

    // A follower is ready as soon as it has reached one replica, and learns of the others from
    // that.
    eventually("the follower is connected to its whole shard", LONG, || {
        Some(())
            .filter(|()| metric(&following, "smt_committee_reachable") >= 3.0)
            .ok_or("it is not")
    });

    // All three endpoints ask this replica first.
    network.running.get_mut(&node(shards[0], 0)).unwrap().process.signal(Signal::STOP);
    let mut took = Vec::new();
    for (endpoint, signed) in [replica, &following].into_iter().cycle().zip(payments).take(40) {
        let began = Instant::now();
        let submitted = endpoint.submit(&signed, WaitFor::Final, 5_000).unwrap();
        took.push(began.elapsed());
        net.check_final(&signed, &submitted);
    }
    println!("the payments took {took:?}");
    times.check("the slowest payment", *took.iter().max().unwrap(), Duration::from_secs(1));

    // The follower soon asks the other replicas for its cuts, long before lost pings end the
    // connection.
    let epoch = net.at(node(shards[0], 1)).info().unwrap().epoch.0;
    eventually("the follower follows again", Duration::from_secs(15), || {
        Some(()).filter(|()| following.info().unwrap().epoch.0 > epoch + 5).ok_or("it is behind")
    });

    let payee = Person::in_shard(&mut Rng(3), shards[0]);
    let wish =
        Faucet { address: payee.text(), amount: Some(Decimal(7)), wait: None, timeout_ms: None };
    asks_faucet.client.call::<CallFaucet>(&wish).unwrap();
    // A call that had reached the hung replica would be paid now.
    network.running.get_mut(&node(shards[0], 0)).unwrap().process.signal(Signal::CONT);
    net.wait_ready();
    let woken = net.at(node(shards[0], 0));
    woken.wait_epoch(net.at(node(shards[0], 1)).info().unwrap().epoch.0 + 10);
    assert_eq!(woken.account(&payee).unwrap().balance.0, 7);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn with_a_whole_shard_hung_a_call_ends_at_its_deadline_and_its_outcome_is_unknown() {
    let _turn = turn();
    let (_home, _, mut network, net) = meshed("3");
    let shards = net.shards();
    let (endpoint, [alice, bob]) = (net.at(node(shards[1], 0)), net.pair(shards[0]));
    let (object, signed) =
        (net.at(node(shards[0], 0)).info().unwrap().object, net.sign(&alice, 0, &bob, 1));
    for replica in 0..3 {
        network.running.get_mut(&node(shards[0], replica)).unwrap().process.signal(Signal::STOP);
    }
    let mut socket = Socket::open(endpoint.client.url());
    let began = Instant::now();
    socket.send(
        1,
        "smt_submitTransaction",
        json!({ "payment": wire(&signed), "timeout_ms": 1_000 }),
    );
    let read =
        json!({ "object": object, "method": KeyValue::method("get"), "arguments": cbor(&["n"]) });
    socket.send(2, "smt_readObject", read);
    for (id, seconds) in [(1, 4), (2, 6)] {
        let reply = socket.next();
        let error: smt_api::RpcError = serde_json::from_value(reply["error"].clone()).unwrap();
        assert!(
            reply["id"] == id && began.elapsed() < Duration::from_secs(seconds),
            "{:?} {reply}",
            began.elapsed()
        );
        assert!(
            error.kind == ErrorKind::ShardUnavailable
                && error.message.contains("outcome is unknown"),
            "{error}"
        );
    }
    // Payments of the other shards are still found, although the search meets the silent one first.
    let [carol, dave] = net.pair(shards[2]);
    let other = net.sign(&carol, 0, &dave, 1);
    net.at(node(shards[2], 0)).pay(&other, WaitFor::Final);
    endpoint.transaction(other.payment.id()).unwrap();
}
