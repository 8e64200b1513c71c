//! Live queries: what watchers get, and what they cost a node.

use crate::network_programs::{object, publish};
use crate::support::net::{Caller, Endpoint, LONG, Local, Rng, cbor, eventually, from_cbor, node};
use crate::support::socket::Socket;
use serde_json::{Value, json};
use smt_api::methods;
use smt_api::schema::{ReadObject, WaitFor};
use smt_api::wire::{AddressText, HexBytes};
use smt_attacks::{Source, data, while_fuel};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

pub const RUNS: &str = "smt_getter_runs_total";
const LOOKS: &str = "smt_subscription_lookups_total";
const QUIET: Duration = Duration::from_millis(1_500);

/// The getters of the built-in table.
const GET: u32 = 4;
const LIST: u32 = 5;

pub fn metric(endpoint: &Endpoint, name: &str) -> u64 {
    let (_, text) = smt_harness::probe::get(endpoint.client.url(), "/metrics").unwrap();
    text.lines()
        .find_map(|line| line.strip_prefix(name)?.trim().strip_suffix(".0")?.parse().ok())
        .unwrap()
}

pub fn getter(object: &AddressText, method: u32, arguments: Value) -> Value {
    json!({ "topic": "answer", "address": object, "method": method, "arguments": cbor(&arguments), "patches": true })
}

/// The parameters of the next notification.
pub fn notification(socket: &mut Socket) -> Value {
    loop {
        let mut message = socket.next();
        assert!(message["error"].is_null(), "{message}");
        if message["result"].is_null() {
            return message["params"].take();
        }
    }
}

pub fn answer(socket: &mut Socket) -> Value {
    let params = notification(socket);
    let text = params["event"]["answer"].as_str().unwrap_or_else(|| panic!("{params}"));
    from_cbor(&HexBytes(hex::decode(text).unwrap()))
}

#[test]
fn watchers_and_readers_share_one_run_and_watchers_get_small_patches() {
    let (local, wallet) = (Local::start(1, 3, 500), tempfile::tempdir().unwrap());
    let at = &local.net.endpoints[0];
    let room = publish(at, &wallet, "chat");
    let mut caller = Caller { object: room.clone(), ..Caller::new(at, Rng(1).key()) };
    let mut post = || caller.call(at, "4", &json!(["x".repeat(60)]));
    (0..20).for_each(|_| drop(post()));
    let subscribe = |_| Socket::subscribe(at.client.url(), getter(&room, 2, json!([20])));
    let mut watchers: Vec<_> = (0..40).map(subscribe).collect();
    watchers.iter_mut().for_each(|watcher| drop(answer(watcher)));
    for runs in 2..6 {
        post();
        let before = watchers[0].received;
        let answers: Vec<_> = watchers.iter_mut().map(answer).collect();
        assert!(answers.iter().all(|answer| *answer == at.read(&room, "2", &json!([20]))));
        assert!(watchers[0].received - before < 250);
        assert_eq!(metric(at, RUNS), runs);
    }
    let removed = object(at, &wallet, &["remove", &room.0, "--yes"]);
    assert_eq!(removed["ok"], true, "{removed}");
    assert!(watchers.iter_mut().all(|watcher| notification(watcher)["closed"].is_string()));
}

#[test]
fn subscriber_gets_the_call_that_destroys_its_object() {
    let (local, wallet) = (Local::start(1, 3, 300), tempfile::tempdir().unwrap());
    let at = &local.net.endpoints[0];
    let club = publish(at, &wallet, "club");
    let mut socket =
        Socket::subscribe(at.client.url(), json!({ "topic": "object", "address": club }));
    assert!(socket.next()["error"].is_null());
    let closed = object(at, &wallet, &["call", &club.0, "close"]);
    assert_eq!(closed["ok"], true, "{closed}");
    assert_eq!(notification(&mut socket)["event"]["method"], 4);
    assert!(notification(&mut socket)["closed"].is_string());
}

#[test]
fn write_wakes_one_of_a_thousand_watches_on_a_connection() {
    let local = Local::start(1, 3, 500);
    let at = &local.net.endpoints[0];
    let (mut caller, mut socket) = (Caller::new(at, Rng(2).key()), Socket::open(at.client.url()));
    for id in 0..1_000 {
        socket.send(id, "smt_subscribe", getter(&caller.object, GET, json!([format!("key {id}")])));
        assert_eq!(answer(&mut socket), Value::Null);
    }
    caller.call(at, "put", &json!(["key 7", "seven"]));
    assert_eq!(answer(&mut socket), "seven");
    let (_, newest) = caller.call(at, "put", &json!(["another key", "unwatched"]));
    assert_eq!((socket.within(QUIET), metric(at, RUNS)), (None, 1_001));

    // A client would take an older ordinal as a sign that the node is behind.
    socket.send(0, "smt_subscribe", getter(&caller.object, GET, json!(["key 7"])));
    assert!(
        notification(&mut socket)["event"]["ordinal"].as_str().unwrap().parse::<u64>().unwrap()
            >= newest
    );
    drop(socket);
    eventually("their memory is freed", LONG, || match metric(at, "smt_rpc_held_bytes") {
        0 => Ok(()),
        held => Err(held),
    });
}

#[test]
fn getter_that_reads_the_time_follows_it() {
    let (local, wallet) = (Local::start(1, 3, 500), tempfile::tempdir().unwrap());
    let at = &local.net.endpoints[0];
    // Answers the eight bytes of the time as a number in CBOR.
    let body = "(i64.store (i32.const 201) (call $time))
        (call $answer (i32.const 200) (i32.const 9))";
    let path = wallet.path().join("clock.wasm");
    std::fs::write(
        &path,
        Source { more: data(200, &[0x1b]), ..Source::new(&[(1, body)]) }.module(),
    )
    .unwrap();
    let made = object(at, &wallet, &["publish", path.to_str().unwrap()]);
    let clock: AddressText = made["object"].as_str().unwrap_or_else(|| panic!("{made}")).into();
    let mut socket = Socket::subscribe(at.client.url(), getter(&clock, 1, json!([])));
    let times = [(); 3].map(|()| answer(&mut socket).as_u64().unwrap().swap_bytes());
    assert!(times.windows(2).all(|pair| pair[1] >= pair[0] + 900), "{times:?}");
    std::thread::sleep(Duration::from_millis(5));
    let read = ReadObject {
        object: clock,
        method: 1,
        arguments: cbor(&json!([])),
        read: None,
        after: None,
    };
    let now = from_cbor(&at.client.call::<methods::ReadObject>(&read).unwrap().answer);
    assert!(now.as_u64().unwrap().swap_bytes() > times[2], "a read is not served from the cache");
}

/// Checks that a connection at `at` shows only equal answers of three getters, while a writer at
/// `home` keeps raising them together.
///
/// Two of the getters are expensive, so their watches pause for different times and seldom run on
/// the same state.
pub fn check_watches_change_together(home: &Endpoint, at: &Endpoint) {
    let wallet = tempfile::tempdir().unwrap();
    // The memory has the keys at 100, and at 200 the head of a number in CBOR, which the value
    // follows.
    let read = |key| {
        format!("(drop (call $read (i32.const {key}) (i32.const 1) (i32.const 201) (i32.const 8)))")
    };
    let write = |key| {
        format!("(call $write (i32.const {key}) (i32.const 1) (i32.const 201) (i32.const 8))")
    };
    let raise = "(i64.store (i32.const 201) (i64.add (i64.load (i32.const 201)) (i64.const 1)))";
    let show = |key, fuel: u64| {
        let spend = while_fuel(smt_ledger::objects::MAX_FUEL - fuel, "");
        format!("{} {spend} (call $answer (i32.const 200) (i32.const 9))", read(key))
    };
    let both = format!(
        "{} {raise} {} {} (call $answer (i32.const 200) (i32.const 9))",
        read(100),
        write(100),
        write(101)
    );
    let methods =
        vec![(1, both), (2, show(100, 0)), (3, show(101, 3_000_000)), (4, show(100, 4_700_000))];
    let path = wallet.path().join("pair.wasm");
    let more = data(100, b"ab") + &data(200, &[0x1b]);
    std::fs::write(&path, Source { methods, more, ..Source::new(&[]) }.module()).unwrap();
    let made = object(home, &wallet, &["publish", path.to_str().unwrap()]);
    let pair: AddressText = made["object"].as_str().unwrap_or_else(|| panic!("{made}")).into();
    eventually("the object is known", LONG, || {
        at.client.call::<methods::GetObject>(&smt_api::schema::ObjectQuery { object: pair.clone() })
    });

    let (mut socket, mut shown) = (Socket::open(at.client.url()), BTreeMap::new());
    let mut next_change = |socket: &mut Socket| loop {
        let params = notification(socket);
        let answer = params["event"]["answer"].as_str().unwrap_or_else(|| panic!("{params}"));
        let count = u64::from_str_radix(&answer[2..], 16).unwrap().swap_bytes();
        shown.insert(params["subscription"].to_string(), count);
        if params["more"] != true {
            assert!(shown.values().all(|other| *other == count), "{shown:?}");
            return (shown.len(), count);
        }
    };
    let (is_over, began) = (AtomicBool::new(false), Instant::now());
    let last = std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let mut caller = Caller { object: pair.clone(), ..Caller::new(home, Rng(5).key()) };
            while !is_over.load(Ordering::Relaxed) && began.elapsed() < LONG {
                caller.call(home, "1", &json!([]));
            }
            caller.seq
        });
        for (watches, method) in (1..).zip([2, 3, 4]) {
            // One of them gets its answers in JSON.
            let mut params = getter(&pair, method, json!([]));
            params["patches"] = json!(method != 3);
            socket.send(1, "smt_subscribe", params);
            while next_change(&mut socket).0 < watches {}
            (0..6).for_each(|_| assert_eq!(next_change(&mut socket).0, watches));
        }
        is_over.store(true, Ordering::Relaxed);
        let last = writer.join().unwrap();
        // There must be one more change, whatever the watcher has seen.
        Caller { object: pair.clone(), ..Caller::new(home, Rng(6).key()) }.call(
            home,
            "1",
            &json!([]),
        );
        last + 1
    });
    while next_change(&mut socket) != (3, last) {}
}

#[test]
fn watches_of_one_object_change_together() {
    let local = Local::start(1, 3, 500);
    check_watches_change_together(&local.net.endpoints[0], &local.net.endpoints[0]);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn watches_of_an_object_in_another_shard_change_together() {
    let local = Local::start(3, 3, 500);
    let (net, shards) = (&local.net, local.net.shards());
    check_watches_change_together(net.at(node(shards[0], 0)), net.at(node(shards[1], 0)));
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn subscriptions_sleep_until_something_changes_in_any_shard() {
    let local = Local::start(3, 3, 500);
    let (net, shards) = (&local.net, local.net.shards());
    let (home, [alice, bob]) = (net.at(node(shards[0], 0)), net.pair(shards[0]));
    let mut caller = Caller::new(home, Rng(3).key());
    for (seq, at) in (0..).zip([home, net.at(node(shards[1], 0))]) {
        let mut socket =
            Socket::subscribe(at.client.url(), getter(&caller.object, LIST, json!(["", 10])));
        socket.send(2, "smt_subscribe", json!({ "topic": "object", "address": caller.object }));
        socket.send(3, "smt_subscribe", json!({ "topic": "account", "address": alice.text() }));
        (0..5).for_each(|_| drop(socket.next()));
        eventually("they look nothing up", LONG, || {
            let before = metric(at, LOOKS);
            assert_eq!(socket.within(QUIET), None);
            if before > 0 && metric(at, LOOKS) == before { Ok(()) } else { Err("they poll") }
        });
        // An operation that fails changes no row of its object.
        assert!(
            home.operate(&Caller::new(home, Rng(4 + seq).key()).sign("put", &json!([]))).is_err()
        );
        assert!(notification(&mut socket)["event"]["error"].is_object());

        let (_, ordinal) = caller.call(home, "put", &json!(["key", seq.to_string()]));
        home.pay(&net.sign(&alice, seq, &bob, 1), WaitFor::Final);
        let news = [(); 3].map(|()| notification(&mut socket));
        let events: BTreeMap<_, _> =
            news.iter().map(|one| (one["topic"].as_str().unwrap(), &one["event"])).collect();
        assert_eq!(events["answer"]["answer"], json!(cbor(&json!([["key", seq.to_string()]]))));
        assert_eq!(events["object"]["ordinal"], ordinal.to_string());
        assert_eq!(events["account"]["next_seq"], (seq + 1).to_string());
    }
}
