//! The commands go on at the next endpoint of a named network, and report at once if there is none.

use crate::bad_input::post;
use crate::support::net::{LONG, Local, PROGRAM};
use crate::support::serve::serve_with;
use serde_json::{Value, json};
use smt_api::{ErrorKind, RpcError};
use smt_types::ShardAddress;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Nobody listens there.
const DOWN: &str = "http://127.0.0.1:1";

/// How an endpoint fails.
#[derive(Clone, Copy, Debug)]
enum Fault {
    Dies,
    Hangs,
    FallsBehind,
}

/// An endpoint in front of a node, which records its requests.
struct Front {
    url: String,
    seen: Arc<Mutex<Vec<Value>>>,
}

impl Front {
    /// With a fault, it passes the first call of that method on, and fails from then on, beginning
    /// with that call's reply.
    fn before(node_url: &str, fault: Option<(&'static str, Fault)>) -> Front {
        let (node_url, has_failed) = (node_url.to_owned(), AtomicBool::new(false));
        let seen = Arc::<Mutex<Vec<Value>>>::default();
        let record = seen.clone();
        let url = serve_with(move |request| {
            record.lock().unwrap().push(request.clone());
            let reply =
                serde_json::from_str(&post(&node_url, "", request.to_string().as_bytes()).1)
                    .unwrap();
            let Some((method, fault)) = fault else { return Some(reply) };
            has_failed.fetch_or(request["method"] == method, Ordering::Relaxed);
            match fault {
                _ if !has_failed.load(Ordering::Relaxed) => Some(reply),
                Fault::Dies => None,
                Fault::Hangs => {
                    std::thread::sleep(LONG);
                    None
                }
                Fault::FallsBehind => {
                    Some(json!({ "error": RpcError::new(ErrorKind::Behind, "catching up") }))
                }
            }
        });
        Front { url, seen }
    }

    /// The parameters of all calls of a method so far.
    fn calls(&self, method: &str) -> Vec<Value> {
        let seen = self.seen.lock().unwrap();
        seen.iter()
            .filter(|request| request["method"] == method)
            .map(|request| request["params"].clone())
            .collect()
    }
}

/// A user's home folder, in which commands run.
struct User(tempfile::TempDir);

impl User {
    /// A user whose default network has these endpoints. The genesis comes from the node, so that
    /// naming them contacts none of them.
    fn with_endpoints(local: &Local, urls: &[&str]) -> User {
        let (user, node) = (User(tempfile::tempdir().unwrap()), &local.net.endpoints[0]);
        let hash = node.info().unwrap().genesis_hash;
        std::fs::write(
            user.0.path().join("genesis"),
            node.client.genesis().unwrap().file.unwrap().0,
        )
        .unwrap();
        user.done(&format!(
            "network add one {} --genesis genesis --genesis-hash {hash}",
            urls.join(" ")
        ));
        user
    }

    fn run(&self, line: &str) -> (Option<i32>, Value) {
        let mut command = Command::new(PROGRAM);
        command.env_clear().env("HOME", self.0.path()).current_dir(&self.0);
        let output = command.args(line.split(' ')).arg("--json").output().unwrap();
        (
            output.status.code(),
            serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{line}: {output:?}")),
        )
    }

    fn done(&self, line: &str) -> Value {
        let (code, answer) = self.run(line);
        assert_eq!(code, Some(0), "{line}: {answer}");
        answer
    }
}

#[test]
fn commands_skip_endpoints_that_are_dead_or_stopped() {
    let local = Local::start(1, 3, 200);
    // The system accepts connections for a stopped process too, and nobody answers them.
    let stopped = TcpListener::bind("127.0.0.1:0").unwrap();
    let stopped_url = format!("http://{}", stopped.local_addr().unwrap());
    let user =
        User::with_endpoints(&local, &[DOWN, &stopped_url, local.net.endpoints[0].client.url()]);
    user.done("wallet balance");
    user.done("object call table put colour red");
}

#[test]
fn a_command_goes_on_when_its_endpoint_fails_and_signs_only_once() {
    let local = Local::start(1, 3, 200);
    let [alice, bob] = local.net.pair(ShardAddress::ROOT);
    let urls = [0, 1].map(|at: usize| local.net.endpoints[at].client.url());
    let send = format!("wallet send --key-file key --to {} --amount 5 --timeout 100", bob.text());
    let balance = format!("wallet balance {}", bob.text());
    // Returns the calls of `method` at both endpoints. The second one need not get a payment,
    // because the wallet asks it for the id's receipt first.
    let run = |line: &str, method, fault| {
        let fronts = [Front::before(urls[0], Some((method, fault))), Front::before(urls[1], None)];
        let user = User::with_endpoints(&local, &[&fronts[0].url, &fronts[1].url]);
        smt_base::durable::create(
            &user.0.path().join("key"),
            hex::encode(alice.key.seed()).as_bytes(),
        )
        .unwrap();
        user.done(line);
        let has_moved = !fronts[1].calls(method).is_empty()
            || !fronts[1].calls("smt_getRequests").is_empty()
            || !fronts[1].calls("smt_getVerdict").is_empty();
        let calls = fronts.map(|front| front.calls(method));
        assert!(!calls[0].is_empty() && has_moved, "{line}, {fault:?}: {calls:?}");
        calls.concat()
    };
    let is_one =
        |calls: Vec<Value>, field: &str| calls.iter().all(|call| call[field] == calls[0][field]);
    let faults = [Fault::Dies, Fault::FallsBehind, Fault::Hangs];
    std::thread::scope(|scope| {
        for fault in faults {
            let (run, balance) = (&run, &balance);
            scope.spawn(move || run(balance, "smt_getAccount", fault));
            scope.spawn(move || {
                assert!(is_one(
                    run("object call table put colour red", "smt_submitOperation", fault),
                    "operation"
                ));
            });
        }
        // These have one payer, so they take turns.
        for fault in faults {
            assert!(is_one(run(&send, "smt_submitTransaction", fault), "payment"), "{fault:?}");
        }
    });
}

#[test]
fn a_single_endpoint_that_is_down_or_no_node_fails_at_once() {
    let web_server = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", web_server.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in web_server.incoming().flatten() {
            drop(stream.read(&mut [0; 4096]));
            drop(stream.write_all(b"HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n"));
        }
    });
    let user = User(tempfile::tempdir().unwrap());
    for (url, code, kind) in [(DOWN, 3, "unreachable"), (&url, 1, "not_a_node")] {
        for command in ["wallet balance", "object show table"] {
            let started = Instant::now();
            let (found, answer) = user.run(&format!("{command} --rpc {url}"));
            assert_eq!((found, answer["kind"].as_str()), (Some(code), Some(kind)), "{answer}");
            assert!(
                answer["message"].as_str().unwrap().contains(url.trim_start_matches("http://")),
                "{answer}"
            );
            assert!(
                started.elapsed() < Duration::from_secs(20),
                "it must not retry until the library's timeout"
            );
        }
    }
}

#[test]
fn a_command_says_why_a_node_refuses_it() {
    let (local, user) = (Local::start(1, 3, 200), User(tempfile::tempdir().unwrap()));
    let url = local.net.endpoints[0].client.url();
    let _idle: Vec<_> =
        (0..64).map(|_| TcpStream::connect(url.trim_start_matches("http://")).unwrap()).collect();
    let (found, answer) = user.run(&format!("object show table --rpc {url}"));
    assert!(
        found == Some(3) && answer["message"].as_str().unwrap().contains("too_many_connections"),
        "{found:?}: {answer}"
    );
}

#[test]
fn a_command_waits_for_the_rate_limit() {
    let local = Local::start(1, 3, 200);
    let (node_url, refuses) =
        (local.net.endpoints[0].client.url().to_owned(), AtomicBool::new(false));
    let refusal = json!({ "error": RpcError::new(ErrorKind::RateLimited, "too many calls").with("retry_after_ms", 1) });
    // It refuses every other call.
    let url = serve_with(move |request| match refuses.fetch_not(Ordering::Relaxed) {
        false => Some(refusal.clone()),
        true => serde_json::from_str(&post(&node_url, "", request.to_string().as_bytes()).1).ok(),
    });
    User::with_endpoints(&local, &[&url]).done("object call table put colour red");
}

#[test]
fn a_faucet_that_dies_is_asked_only_once_and_its_money_is_reported() {
    let local = Local::start(1, 3, 200);
    let [_, bob] = local.net.pair(ShardAddress::ROOT);
    let urls = [0, 1].map(|at: usize| local.net.endpoints[at].client.url());
    let fronts =
        [Front::before(urls[0], Some(("smt_faucet", Fault::Dies))), Front::before(urls[1], None)];
    User::with_endpoints(&local, &[&fronts[0].url, &fronts[1].url])
        .done(&format!("wallet faucet {}", bob.text()));
    assert_eq!(fronts.map(|front| front.calls("smt_faucet").len()), [1, 0]);
}
