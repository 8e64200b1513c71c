//! Programs in a network of replicas.

use crate::support::net::{
    Caller, Endpoint, LONG, Local, PROGRAM, Rng, cbor, eventually, from_cbor, seed,
};
use crate::support::socket::Socket;
use serde_json::{Value, json};
use smt_api::methods;
use smt_api::schema::{ObjectQuery, ObjectStateQuery, WaitFor};
use smt_api::wire::{AddressText, HexBytes};
use smt_types::ShardAddress;
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

pub use smt_fixtures::path as module;

/// Runs `smt-node object …` for somebody. Returns its JSON, which says whether it has succeeded.
pub fn object(endpoint: &Endpoint, wallet: &tempfile::TempDir, arguments: &[&str]) -> Value {
    let mut command = Command::new(PROGRAM);
    command
        .args(["object", "--json", "--rpc", endpoint.client.url()])
        .arg("--wallet-dir")
        .arg(wallet.path());
    let output = command.args(arguments).output().unwrap();
    let lines = [output.stdout, output.stderr].concat();
    let lines = String::from_utf8(lines).unwrap();
    lines
        .lines()
        .find_map(|line| serde_json::from_str(line).ok())
        .unwrap_or_else(|| panic!("{arguments:?}: {lines}"))
}

/// Publishes a program and creates an object.
pub fn publish(endpoint: &Endpoint, wallet: &tempfile::TempDir, name: &str) -> AddressText {
    let made = object(endpoint, wallet, &["publish", module(name).to_str().unwrap()]);
    AddressText(made["object"].as_str().unwrap_or_else(|| panic!("{made}")).to_owned())
}

/// Entries of an object's state in one field.
fn entries(endpoint: &Endpoint, object: &AddressText, field: &str) -> usize {
    let (mut count, mut after) = (0, None);
    loop {
        let query = ObjectStateQuery::page(object.clone(), after);
        let page = endpoint.client.call::<methods::GetObjectState>(&query).unwrap().entries;
        let Some(last) = page.last() else { return count };
        after = Some(last.key.clone());
        count += page.iter().filter(|entry| entry.key.0.starts_with(field.as_bytes())).count();
    }
}

/// Subscribes to a getter, and waits until the node has accepted that.
fn subscribe(endpoint: &Endpoint, object: &AddressText, method: u32, arguments: &Value) -> Socket {
    let params = json!({ "topic": "answer", "address": object, "method": method, "arguments": cbor(arguments), "patches": true });
    let mut socket = Socket::subscribe(endpoint.client.url(), params);
    let reply = socket.next();
    assert!(reply["error"].is_null(), "{reply}");
    socket
}

/// Reads a subscription until `last` is set and has arrived. Returns all answers, and errors as
/// texts.
fn watch(mut socket: Socket, last: &OnceLock<Value>) -> Vec<Value> {
    let mut receive = || {
        let message = socket.within(Duration::from_millis(500))?;
        let event = &message["params"]["event"];
        match event["answer"].as_str() {
            Some(answer) => Some(from_cbor(&HexBytes(hex::decode(answer).unwrap()))),
            None => event["error"].is_object().then(|| event["error"]["message"].clone()),
        }
    };
    let mut answers = Vec::new();
    while last.get().is_none() {
        answers.extend(receive());
    }
    eventually("the watcher has the last answer", LONG, || {
        answers.extend(receive());
        if answers.last() == last.get() { Ok(()) } else { Err(format!("{:?}", answers.last())) }
    });
    answers
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_live_upgrade_converts_all_names_while_people_watch() {
    // The figure in docs/internals/performance.md needs SMT_NAMES=100000 and the flags
    // `--release -- --ignored`.
    let names: usize = std::env::var("SMT_NAMES").map_or(2_000, |text| text.parse().unwrap());
    let local = Local::start(1, 3, 500);
    let (net, wallet) = (&local.net, tempfile::tempdir().unwrap());
    let room = publish(&net.endpoints[0], &wallet, "chat");
    let key = Rng(seed("a_live_upgrade_converts_all_names_while_people_watch", 5)).next();
    std::thread::scope(|scope| {
        for thread in 0..16 {
            let (endpoint, room) = (&net.endpoints[thread % 3], room.clone());
            scope.spawn(move || {
                let mut rng = Rng(key ^ (thread as u64) << 32);
                for number in (thread..names).step_by(16) {
                    let mut caller =
                        Caller { object: room.clone(), ..Caller::new(endpoint, rng.key()) };
                    caller.call(endpoint, "3", &json!([format!("user {number}")]));
                }
            });
        }
    });
    let (is_written, last) = (AtomicBool::new(false), &OnceLock::<Value>::new());
    let latest = json!([3]);
    std::thread::scope(|scope| {
        let sockets: Vec<Socket> =
            net.endpoints.iter().map(|at| subscribe(at, &room, 2, &latest)).collect();
        let watchers: Vec<_> =
            sockets.into_iter().map(|socket| scope.spawn(move || watch(socket, last))).collect();
        // Payments go on, and somebody writes. A message waits while the room is closed.
        let writer = scope.spawn(|| {
            let mut caller = Caller {
                object: room.clone(),
                ..Caller::new(&net.endpoints[1], Rng(key ^ 1).key())
            };
            let mut posted = 0;
            while posted == 0 || !is_written.load(Ordering::Relaxed) {
                caller.call(&net.endpoints[1], "4", &json!([format!("message {posted}")]));
                posted += 1;
                std::thread::sleep(Duration::from_millis(20));
            }
            posted
        });
        let payer = scope.spawn(|| {
            let [alice, bob] = net.pair(ShardAddress::ROOT);
            let mut longest = Duration::ZERO;
            for seq in 0.. {
                let start = Instant::now();
                net.endpoints[2].pay(&net.sign(&alice, seq, &bob, 1), WaitFor::Final);
                longest = longest.max(start.elapsed());
                if is_written.load(Ordering::Relaxed) {
                    break;
                }
                std::thread::sleep(Duration::from_millis(20));
            }
            longest
        });
        std::thread::sleep(Duration::from_millis(300));
        let (start, new) = (Instant::now(), module("chat2"));
        let upgraded = object(
            &net.endpoints[0],
            &wallet,
            &["publish", new.to_str().unwrap(), "--upgrade", &room.0, "--yes"],
        );
        assert_eq!(upgraded["ok"], true, "{upgraded}");
        println!("{names} names converted in {:?}, the preview included", start.elapsed());
        std::thread::sleep(Duration::from_millis(500));
        is_written.store(true, Ordering::Relaxed);
        let (posted, longest) = (writer.join().unwrap(), payer.join().unwrap());
        println!("{posted} messages; the slowest payment took {longest:?}");
        last.set(net.endpoints[0].read(&room, "2", &latest)).unwrap();
        assert!(posted > 0 && longest < LONG);
        for (watcher, endpoint) in watchers.into_iter().zip(&net.endpoints) {
            let (answers, newest) = (watcher.join().unwrap(), endpoint.read(&room, "2", &latest));
            assert_eq!(
                answers.last(),
                Some(&newest),
                "the watcher at {} ended at another answer",
                endpoint.node
            );
            assert!(
                answers.iter().all(Value::is_array),
                "a watcher has seen an error: {answers:?}"
            );
        }
    });
    for endpoint in &net.endpoints {
        eventually("the old names are deleted", LONG, || {
            match entries(endpoint, &room, "names\0") {
                0 => Ok(()),
                left => Err(format!("{left} names are left")),
            }
        });
        assert_eq!(entries(endpoint, &room, "profiles\0\x06"), names);
        let info = endpoint
            .client
            .call::<methods::GetObject>(&ObjectQuery { object: room.clone() })
            .unwrap();
        assert_eq!(info.upgrade_error, None);
    }
    net.check_same_history(1);
}

#[test]
fn commands_pass_arguments_to_init_and_show_a_failing_schedule() {
    let (local, wallet) = (Local::start(1, 3, 300), tempfile::tempdir().unwrap());
    let run = |arguments: &[&str]| object(&local.net.endpoints[0], &wallet, arguments);
    let seats =
        |made: &Value| run(&["call", made["object"].as_str().unwrap(), "seats"])["answer"].clone();
    let first = run(&["publish", module("club").to_str().unwrap(), "4"]);
    let program = first["program"].as_str().unwrap();
    assert_eq!([seats(&first), seats(&run(&["create", program]))], [4, 10]);
    for (arguments, words) in
        [(&["0"][..], "needs seats"), (&["-1"], "seats: "), (&["1", "2"], "not 2")]
    {
        let failed = run(&[&["create", program], arguments].concat());
        assert!(failed["message"].to_string().contains(words), "{failed}");
    }

    let path = wallet.path().join("failing.wasm");
    std::fs::write(&path, smt_attacks::repeating("unreachable").module()).unwrap();
    assert!(
        run(&["publish", path.to_str().unwrap(), "4"])["message"]
            .to_string()
            .contains("has no `#[init]`")
    );
    let failing = run(&["publish", path.to_str().unwrap()])["object"].as_str().unwrap().to_owned();
    run(&["call", &failing, "m1"]);
    eventually("the error is shown", LONG, || {
        let shown = &run(&["show", &failing])["object"]["schedule_error"];
        let is_shown = shown["failures"].as_u64() > Some(3)
            && shown["error"].to_string().contains("unreachable");
        if is_shown { Ok(()) } else { Err(shown.to_string()) }
    });
}

#[test]
fn programs_that_cause_trouble_stop_nobody() {
    let local = Local::start(1, 3, 500);
    let (net, wallet) = (&local.net, tempfile::tempdir().unwrap());
    let scores = publish(&net.endpoints[0], &wallet, "scores");
    for (arguments, kind, text) in [
        (vec!["endless"], "out_of_fuel", "fuel"),
        (vec!["greedy"], "panicked", "out of memory"),
        (vec!["deep", "1000000"], "trapped", "recursion"),
        (vec!["panics", "7"], "panicked", "lib.rs"),
        (vec!["panics", "\"seven\""], "usage", "u32"),
        (vec!["writes"], "read_only", "by an operation"),
    ] {
        let failed = object(
            &net.endpoints[1],
            &wallet,
            &[&["call", &scores.0], arguments.as_slice()].concat(),
        );
        assert_eq!(failed["ok"], false, "{arguments:?}");
        let found = (failed["kind"].as_str().unwrap_or_default(), failed["message"].to_string());
        assert!(found.0 == kind && found.1.contains(text), "{arguments:?}: {failed}");
    }
    let random = wallet.path().join("random.wasm");
    std::fs::write(&random, [b"\0asm\x01\0\0\0".as_slice(), &[7; 3_000]].concat()).unwrap();
    let refused = object(&net.endpoints[0], &wallet, &["publish", random.to_str().unwrap()]);
    assert!(refused.to_string().contains("not a valid module"), "{refused}");
    // The object still works, at all replicas.
    let mut caller =
        Caller { object: scores.clone(), ..Caller::new(&net.endpoints[2], Rng(9).key()) };
    assert_eq!(caller.call(&net.endpoints[2], "1", &json!([5, 3])).0, 3);
    for endpoint in &net.endpoints {
        assert_eq!(endpoint.read(&scores, "2", &json!([10])), json!([[5, 3]]));
    }
    net.check_same_history(1);
}
