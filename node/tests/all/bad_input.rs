//! Invalid input: each case is refused with a stable error kind or exit code, without a panic or
//! lost data.

use crate::support::net::{
    Endpoint, LONG, LONG_MS, Local, Net, Person, Process, Rng, copy, eventually, node,
    reserve_ports, seed, smt, turn,
};
use serde_json::{Value, json};
use smt_api::schema::WaitFor;
use smt_harness::Signal;
use smt_store::FORMAT_VERSION;
use smt_types::address::Hrp;
use smt_types::{Canonical, NetworkId, Payment};
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

// ----
// requests ---------------------------------------------------------------------------------------------------------

/// A refusal as a client sees it.
#[derive(Debug, PartialEq)]
struct Seen {
    status: u16,
    kind: String,
    retryable: bool,
    details: Value,
}

/// Sends bytes as an HTTP body, as any client could, and reads the whole answer.
pub fn post(url: &str, headers: &str, body: &[u8]) -> (u16, String) {
    let host = url.trim_start_matches("http://");
    let mut stream = TcpStream::connect(host).expect("the endpoint listens");
    stream.set_read_timeout(Some(LONG)).unwrap();
    write!(
        stream,
        "POST / HTTP/1.1\r\nHost: {host}\r\n{headers}Connection: close\r\nContent-Length: \
         {}\r\n\r\n",
        body.len()
    )
    .unwrap();
    stream.write_all(body).expect("the endpoint reads the body");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("the endpoint answers");
    let (head, body) = answer.split_once("\r\n\r\n").expect("an HTTP answer");
    let status = head.split(' ').nth(1).unwrap().parse().unwrap();
    (status, body.to_owned())
}

fn refusal(endpoint: &Endpoint, body: &[u8]) -> Result<Seen, String> {
    let (status, text) = post(endpoint.client.url(), "", body);
    let answer: Value = serde_json::from_str(&text)
        .map_err(|error| format!("status {status}, {text:?}: {error}"))?;
    let data = &answer["error"]["data"];
    let kind = data["kind"].as_str().ok_or_else(|| format!("no refusal: {text}"))?.to_owned();
    Ok(Seen {
        status,
        kind,
        retryable: data["retryable"] == true,
        details: data["details"].clone(),
    })
}

fn call(method: &str, params: Value) -> Vec<u8> {
    json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).to_string().into_bytes()
}

fn submit(payment: &[u8], wait: &str) -> Vec<u8> {
    call(
        "smt_submitTransaction",
        json!({"payment": hex::encode(payment), "wait": wait, "timeout_ms": LONG_MS}),
    )
}

/// A row: what is sent, and the word, retryability and HTTP status it must come back with.
struct Row {
    name: &'static str,
    body: Vec<u8>,
    kind: &'static str,
    retryable: bool,
    status: u16,
    /// A detail a program would act on.
    detail: Option<(&'static str, String)>,
}

fn row(name: &'static str, body: Vec<u8>, kind: &'static str) -> Row {
    Row { name, body, kind, retryable: false, status: 200, detail: None }
}

impl Row {
    fn retryable(mut self) -> Row {
        self.retryable = true;
        self
    }

    fn status(mut self, status: u16) -> Row {
        self.status = status;
        self
    }

    fn detail(mut self, name: &'static str, value: impl ToString) -> Row {
        self.detail = Some((name, value.to_string()));
        self
    }

    /// What is wrong with the answer of `endpoint`, if anything.
    fn fault(&self, endpoint: &Endpoint) -> Option<String> {
        let at = format!("{} at {}", self.name, endpoint.node);
        // A forwarder may have offered an earlier row's payment to a second replica, which gives it
        // up a little later than the first.
        let is_held = |seen: &Result<Seen, String>| {
            seen.as_ref().is_ok_and(|seen| seen.kind == "seq_conflict")
        };
        let mut answer = refusal(endpoint, &self.body);
        for _ in 0..50 {
            if self.kind != "seq_conflict" && is_held(&answer) {
                std::thread::sleep(std::time::Duration::from_millis(200));
                answer = refusal(endpoint, &self.body);
            }
        }
        match answer {
            Err(text) => Some(format!("{at}: {text}")),
            Ok(seen) => {
                let detail = self
                    .detail
                    .as_ref()
                    .is_none_or(|(name, value)| seen.details[name] == json!(value));
                let as_wanted = (seen.kind.as_str(), seen.retryable, seen.status)
                    == (self.kind, self.retryable, self.status);
                (!as_wanted || !detail).then(|| {
                    format!(
                        "{at}: wanted {} {} {} {:?}, got {seen:?}",
                        self.kind, self.retryable, self.status, self.detail
                    )
                })
            }
        }
    }
}

/// Requests refused before any shard is concerned.
fn transport_rows() -> Vec<Row> {
    let info = call("smt_nodeInfo", json!({}));
    let many = |count: usize| {
        let calls: Vec<Value> =
            (0..count).map(|_| serde_json::from_slice(&info).unwrap()).collect();
        serde_json::to_vec(&calls).unwrap()
    };
    let deep = [vec![b'['; 100_000], vec![b']'; 100_000]].concat();
    vec![
        row("malformed JSON", b"{\"jsonrpc\": \"2.0\", ".to_vec(), "malformed_json"),
        row("an empty body", Vec::new(), "malformed_json"),
        row("bytes that are no UTF-8", vec![0xff, 0xfe, 0x00], "malformed_json"),
        row(
            "nested too deep",
            [
                br#"{"jsonrpc":"2.0","id":1,"method":"smt_getAccount","params":{"address":"#,
                &deep[..],
                b"}}",
            ]
            .concat(),
            "invalid_params",
        ),
        row("no request", b"17".to_vec(), "invalid_request"),
        row("no version", b"{\"id\": 1, \"method\": \"smt_nodeInfo\"}".to_vec(), "invalid_request"),
        row("unknown method", call("smt_mint", json!({})), "unknown_method"),
        row("a surplus parameter", call("smt_getAccount", json!(["x", "y"])), "invalid_params"),
        row("unknown parameter", call("smt_nodeInfo", json!({"verbose": true})), "invalid_params"),
        row("oversized body", vec![b' '; (1 << 20) + 1], "request_too_large")
            .status(413)
            .detail("max", 1 << 20),
        row("too many in a batch", many(51), "request_too_large").detail("max", 50),
        row("empty batch", b"[]".to_vec(), "invalid_request"),
        row(
            "subscription over HTTP",
            call("smt_subscribe", json!({"topic": "epochs"})),
            "not_available",
        ),
    ]
}

/// Payments and questions that concern `payer`'s shard; its next seq is `next`, its balance
/// `balance`.
fn shard_rows(
    net: &Net,
    payer: &Person,
    payee: &Person,
    next: u64,
    balance: u64,
    rng: &mut Rng,
) -> Vec<Row> {
    let payment = |seq: u64, amount: u64| net.sign(payer, seq, payee, amount).payment;
    let pay =
        |seq: u64, amount: u64| submit(&net.sign(payer, seq, payee, amount).to_bytes(), "final");
    let good = payment(next, 5).sign(&payer.key).to_bytes();
    let foreign =
        Payment { network: NetworkId(net.network.0 ^ 1), ..payment(next, 5) }.sign(&payer.key);
    let own = Payment { payee: payer.address, ..payment(next, 5) }.sign(&payer.key);
    let mut forged = good.clone();
    *forged.last_mut().unwrap() ^= 1;
    let mut other_payer = good.clone();
    other_payer[4..36].copy_from_slice(net.person(payer.shard, 2).key.public().as_bytes());
    // y = 1, the neutral element: every signature by it can be made by anybody.
    let mut weak = good.clone();
    weak[4..36].copy_from_slice(&[&[1u8][..], &[0; 31]].concat());
    let mut long_memo = good.clone();
    long_memo.splice(84..88, [65u8, 0, 0, 0].into_iter().chain([b'x'; 65]));
    let stranger = Person::in_shard(rng, payer.shard);
    let unknown = net.sign(&stranger, 0, payee, 1).to_bytes();
    let text = payer.text().0;
    // One character changed: the checksum finds it.
    let last = if text.ends_with('q') { 'p' } else { 'q' };
    let mistyped = format!("{}{last}", &text[..text.len() - 1]);
    let main = payer.address.to_bech32(Hrp::Main);
    let account = |address: &str| call("smt_getAccount", json!({ "address": address }));
    let used = next.checked_sub(1).expect("the payer has paid before");
    vec![
        row("wrong network", submit(&foreign.to_bytes(), "final"), "wrong_network")
            .detail("network", net.network),
        row("mistyped address, account", account(&mistyped), "bad_address"),
        row(
            "mistyped address, faucet",
            call("smt_faucet", json!({ "address": mistyped })),
            "bad_address",
        ),
        row("no address at all", account("hello"), "bad_address"),
        row("address of a main network", account(&main), "bad_address")
            .detail("prefix", Hrp::Dev.as_str()),
        row("bad signature", submit(&forged, "final"), "bad_signature"),
        row("signature of somebody else", submit(&other_payer, "final"), "bad_signature"),
        row("small-order key", submit(&weak, "final"), "invalid_terms"),
        row("seq too low", pay(used, 77), "seq_used").detail("next_seq", next),
        row("seq far too high", pay(next + 1_025, 5), "seq_too_high")
            .retryable()
            .detail("next_seq", next),
        row("the largest seq", pay(u64::MAX, 5), "seq_too_high").retryable(),
        row("amount 0", pay(next, 0), "invalid_terms"),
        row("overdraft", pay(next, balance + 1), "insufficient_funds")
            .retryable()
            .detail("balance", balance),
        row("the largest amount", pay(next, u64::MAX), "insufficient_funds").retryable(),
        row("self-payment", submit(&own.to_bytes(), "final"), "invalid_terms"),
        row("memo too long", submit(&long_memo, "final"), "invalid_terms").detail("max", 64),
        row("not hex", call("smt_submitTransaction", json!({"payment": "xyz"})), "invalid_params"),
        row("cut short", submit(&good[..good.len() - 1], "final"), "invalid_params"),
        row(
            "a byte too many",
            submit(&[good.clone(), vec![0]].concat(), "final"),
            "invalid_params",
        ),
        row("unknown account, query", account(&stranger.text().0), "unknown_account"),
        row("unknown account, payer", submit(&unknown, "final"), "unknown_account").retryable(),
        row(
            "unknown payment",
            call("smt_getReceipt", json!({"id": "ab".repeat(32)})),
            "unknown_transaction",
        ),
        row(
            "faucet asked for too much",
            call("smt_faucet", json!({"address": text, "amount": "1000000001"})),
            "faucet_limit",
        ),
        row(
            "history cursor of another account",
            history(&text, &hex::encode(payee.address.0)),
            "invalid_params",
        ),
        row("no such shard", call("smt_getSnapshot", json!({"shard": "7"})), "invalid_params"),
        row(
            "snapshot of a far epoch",
            call("smt_getSnapshot", json!({"shard": payer.shard.to_string(), "epoch": "99999999"})),
            "not_yet",
        )
        .retryable(),
    ]
}

fn history(address: &str, before: &str) -> Vec<u8> {
    call("smt_getAccountHistory", json!({ "address": address, "before": before }))
}

/// Panics of any thread of this process since the first look, except in the code of tests: those
/// that share this process may panic on purpose.
fn panics() -> usize {
    static SEEN: AtomicUsize = AtomicUsize::new(0);
    static ONCE: std::sync::Once = std::sync::Once::new();
    ONCE.call_once(|| {
        let usual = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            if !panic.location().is_some_and(|place| place.file().contains("tests/all/")) {
                SEEN.fetch_add(1, Ordering::SeqCst);
            }
            usual(panic);
        }));
    });
    SEEN.load(Ordering::SeqCst)
}

/// Every row at an endpoint of the payer's own shard and at one of another, which forwards it.
#[test]
#[ignore = "slow: scripts/test networks"]
fn requests() {
    let (turn, panics_before) = (turn(), panics());
    let mut rng = Rng(seed("requests", 41));
    let net = &Local::in_turn(turn, 3, 3, 1000).net;
    let shards = net.shards();
    let (home, away) = (shards[0], shards[1]);
    let (here, there) = (net.at(node(home, 1)), net.at(node(away, 1)));
    let (payer, payee) = (net.person(home, 0), net.person(home, 1));
    let start = net.start_balance;
    here.pay(&net.sign(payer, 0, payee, 100), WaitFor::Final);
    let (mut balance, mut faults) = (start - 100, Vec::new());
    for endpoint in [here, there] {
        let rows =
            transport_rows().into_iter().chain(shard_rows(net, payer, payee, 1, balance, &mut rng));
        faults.extend(rows.filter_map(|row| row.fault(endpoint)));
    }
    assert!(faults.is_empty(), "{} rows are wrong:\n{}", faults.len(), faults.join("\n"));

    // Same seq and other payment, while the first waits for its turn: both endpoints lead to one
    // gateway, which keeps the first.
    let held = net.sign(payer, 2, payee, 20);
    for (endpoint, other) in [(here, 21), (there, 22)] {
        endpoint.submit(&held, WaitFor::Received, LONG_MS).expect("one ahead of its turn is held");
        let rival = row(
            "same seq and other payment",
            submit(&net.sign(payer, 2, payee, other).to_bytes(), "final"),
            "seq_conflict",
        );
        assert_eq!(rival.detail("other", held.payment.id()).fault(endpoint), None);
    }
    // Its turn does not come: given up with a reason, and free to be sent again.
    let waited =
        row("a turn that does not come", submit(&held.to_bytes(), "final"), "expired").retryable();
    assert_eq!(
        waited.detail("waiting_for", "an earlier payment of the same payer").fault(there),
        None
    );

    // Nothing of all this has left a mark: the slots refused above take a good payment, in order.
    for (seq, endpoint) in [(1, there), (2, here), (3, there)] {
        let signed = net.sign(payer, seq, payee, 20);
        let submitted = endpoint.pay(&signed, WaitFor::Final);
        net.check_final(&signed, &submitted);
        // The very same bytes again are no error.
        assert_eq!(
            endpoint.submit(&signed, WaitFor::Final, LONG_MS).expect("the same bytes are safe").id,
            submitted.id
        );
        balance -= 20;
    }
    for endpoint in &net.endpoints {
        endpoint.expect_account(payer, balance, 4);
        endpoint.expect_account(payee, start + 160, 0);
    }
    net.wait_ready();
    net.wait_nothing_in_flight();
    assert_eq!(panics(), panics_before, "threads that panicked");
}

// ----
// starting ---------------------------------------------------------------------------------------------------------

/// The smallest network.
const SMALL: &[&str] = &["--shards", "1", "--epoch-ms", "200"];

fn small(state: &Path) -> Process {
    Process::on(state, SMALL, |_| {})
}

/// Starts and expects a refusal: exit code and what standard error says.
fn refused(arguments: &[&str], variables: &[(&str, &str)]) -> (i32, String) {
    let mut process = Process::start(arguments, |command| {
        command.envs(variables.iter().copied());
    });
    let (status, _) = process.ended(LONG);
    let errors = process.errors();
    assert!(!errors.contains("panicked"), "{errors}");
    (status.code().unwrap_or_else(|| panic!("ended by a signal: {status}; {errors}")), errors)
}

fn refused_on(state: &Path) -> (i32, String) {
    let state = state.to_str().unwrap();
    refused(&[&["--rpc-port", "0", "--state", state], SMALL].concat(), &[])
}

#[test]
fn unknown_setting() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("dev.toml");
    fs::write(&file, "shards = 1\nepoch_mss = 200\n").unwrap();
    let file = file.to_str().unwrap();
    let (code, text) = refused(&["--config", file], &[]);
    assert_eq!(code, 2, "{text}");
    assert!(
        text.contains(&format!(
            "error: unknown key `epoch_mss` in file {file}; known keys: accounts, archive, \
             balance, circuits,"
        )),
        "{text}"
    );
    let (code, text) = refused(&[], &[("SMT_DEV_SHARDS", "1")]);
    assert_eq!(code, 2, "{text}");
    assert!(
        text.contains("error: unknown key `SMT_DEV_SHARDS` in the environment; known keys: "),
        "{text}"
    );
    let (code, text) = refused(&["--shard", "1"], &[]);
    assert_eq!(code, 2, "{text}");
    assert!(text.contains("--shard"), "{text}");
}

#[test]
fn wrong_setting() {
    let (code, text) = refused(&["--shards", "4"], &[]);
    assert_eq!(
        (code, text.trim()),
        (2, "error: shards is 4 in flag --shards: must be a power of three from 1 to 19683")
    );
    let (code, text) = refused(&[], &[("SMT_EPOCH_MS", "5")]);
    assert_eq!(
        (code, text.trim()),
        (2, "error: epoch_ms is 5 in environment SMT_EPOCH_MS: must be 100 to 60000 milliseconds")
    );
    let (code, text) = refused(&["--config", "no/such/file.toml"], &[]);
    assert_eq!(code, 2, "{text}");
    assert!(
        text.starts_with("error: cannot read the configuration file no/such/file.toml: "),
        "{text}"
    );
    let (code, text) = refused(&["--fresh"], &[]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("--state"), "{text}");
}

#[test]
fn busy_port() {
    let _turn = turn();
    let holder = TcpListener::bind(("127.0.0.1", reserve_ports(4))).unwrap();
    let port = holder.local_addr().unwrap().port().to_string();
    let wanted = [&["--rpc-port", &port, "--exact-ports"], SMALL].concat();
    let (code, text) = refused(&wanted, &[]);
    assert_eq!(
        (code, text.trim()),
        (1, format!("error: port {port} of 127.0.0.1 is in use by another process").as_str())
    );
    // Without --exact-ports the next free ones are taken.
    let mut process = Process::start(&[&["--rpc-port", &port], SMALL].concat(), |_| {});
    let line = process.ready();
    let urls: Vec<&str> =
        line["rpc"].as_array().unwrap().iter().map(|rpc| rpc["url"].as_str().unwrap()).collect();
    assert_eq!(urls.len(), 3);
    assert!(urls.iter().all(|url| !url.ends_with(&format!(":{port}"))), "{urls:?}");
    // It says so, and what the other commands need to find it.
    process.wait_error(&format!("port {port} is in use"));
    process.wait_error(&format!("--rpc {}", urls[0]));
}

/// As a container and a closed terminal have it: variables that an orchestrator sets or leaves
/// empty, clients from outside, SIGHUP at the end.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's /proc")]
fn it_runs_in_a_container_and_leaves_nothing_behind() {
    let _turn = turn();
    let dir = tempfile::tempdir().unwrap();
    let begin = |more: &[&str]| {
        Process::start(&[SMALL, &["--rpc-port", "0"], more].concat(), |command| {
            command.env("TMPDIR", dir.path()).current_dir(dir.path());
            for empty in ["SMT_STATE", "SMT_CONFIG", "SMT_SEED", "SMT_LOG"] {
                command.env(empty, "");
            }
            command.env("SMT_PORT", "tcp://10.96.0.7:9401").env("SMT_SERVICE_HOST", "10.96.0.7");
        })
    };
    let left = || {
        fs::read_dir(dir.path())
            .unwrap()
            .map(|entry| entry.unwrap().file_name())
            .collect::<Vec<_>>()
    };
    let mut killed = begin(&[]);
    let network = killed.ready()["network"].clone();
    killed.kill();
    assert_eq!(left().len(), 1, "nobody could remove it");

    let mut process = begin(&["--host", "0.0.0.0"]);
    let line = process.ready();
    assert_eq!(left().len(), 1, "the dead one is gone, this one is there");
    assert_ne!(line["network"], network, "a new network is not taken for the last one");
    process.wait_error("anybody who can reach 0.0.0.0 controls this network");
    let url = line["rpc"][0]["url"].as_str().unwrap();
    assert!(url.starts_with("http://127.0.0.1:"), "{url}");
    // Not on loopback's usual address alone.
    let elsewhere = url.trim_start_matches("http://").replace("127.0.0.1", "127.0.0.2");
    TcpStream::connect(elsewhere).unwrap();
    // Under nohup neither this process nor its children hear SIGHUP.
    let status = fs::read_to_string("/proc/self/status").unwrap();
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:")).unwrap().trim();
    let is_deaf = u64::from_str_radix(ignored, 16).unwrap() & 1 != 0;
    process.stop(if is_deaf { Signal::TERM } else { Signal::HUP });
    assert!(left().is_empty(), "{:?}", left());

    let (code, text) = refused(&[SMALL, &["--disk-reserve-mib", "4000000000"]].concat(), &[]);
    assert!(
        code == 1 && text.contains("MiB of free disk space") && text.contains("free some space"),
        "{text}"
    );
}

/// A small network that has paid, then was killed: its directory, and what it has to say when it is
/// back.
struct Kept {
    dir: tempfile::TempDir,
    paid: u64,
}

impl Kept {
    fn new() -> Kept {
        let kept = Kept { dir: tempfile::tempdir().unwrap(), paid: 0 };
        // Two runs: the second one has tables on disk beside its log.
        for run in 0..2 {
            let mut process = small(kept.dir.path());
            let net = Process::net(&process.ready());
            net.endpoints[0]
                .pay(&net.sign(&net.people[0], run, &net.people[1], 50), WaitFor::Snapshotted);
            process.kill();
        }
        Kept { paid: 100, ..kept }
    }

    fn replica(&self, replica: u8) -> PathBuf {
        self.dir.path().join(format!("shard-root-replica-{replica}"))
    }

    /// Starts and finds everything.
    fn check(&self) {
        let mut process = small(self.dir.path());
        let net = Process::net(&process.ready());
        for endpoint in &net.endpoints {
            endpoint.expect_account(&net.people[0], net.start_balance - self.paid, 2);
            endpoint.expect_account(&net.people[1], net.start_balance + self.paid, 0);
        }
        process.kill();
    }
}

#[test]
fn store_of_a_newer_version() {
    let _turn = turn();
    let kept = Kept::new();
    let file = kept.replica(1).join("store").join("VERSION");
    let text = fs::read_to_string(&file).unwrap();
    let (known, newer) = (FORMAT_VERSION, FORMAT_VERSION + 1);
    fs::write(&file, text.replace(&format!("version {known}"), &format!("version {newer}")))
        .unwrap();
    let (code, error) = refused_on(kept.dir.path());
    assert_eq!(code, 1, "{error}");
    assert!(
        error.contains(&format!(
            "has format version {newer}, but this release reads version {known}"
        )),
        "{error}"
    );
    fs::write(&file, text).unwrap();
    kept.check();
}

/// What is done to a file.
#[derive(Clone, Copy, Debug)]
enum Damage {
    Flip,
    Truncate,
    Empty,
    Delete,
}

/// Damages one file after another of one replica's stopped store: the start is refused, naming the
/// store as corrupt. With the store as it was, everything is there again.
#[test]
#[ignore = "slow: scripts/test networks"]
fn corrupted_store() {
    let _turn = turn();
    let kept = Kept::new();
    let store = kept.replica(2).join("store");
    let sound = kept.dir.path().join("sound");
    copy(&store, &sound);
    let mut faults = Vec::new();
    let mut tried = 0;
    for name in ["VERSION", "db/CURRENT", "db/MANIFEST", "db/*.sst", "db/*.log"] {
        for damage in [Damage::Flip, Damage::Truncate, Damage::Empty, Damage::Delete] {
            let file = matching(&store, name)
                .first()
                .cloned()
                .unwrap_or_else(|| panic!("a store has {name}"));
            let mut bytes = fs::read(&file).unwrap();
            let half = bytes.len() / 2;
            assert!(half > 0, "{} has content", file.display());
            match damage {
                Damage::Flip => {
                    bytes[half] ^= 0x10;
                    fs::write(&file, bytes).unwrap();
                }
                Damage::Truncate => fs::write(&file, &bytes[..half]).unwrap(),
                Damage::Empty => fs::write(&file, b"").unwrap(),
                Damage::Delete => fs::remove_file(&file).unwrap(),
            }
            tried += 1;
            let named = store.parent().unwrap().to_str().unwrap();
            match start_or_refusal(kept.dir.path()) {
                Err((1, text))
                    if text.contains("is damaged")
                        && text.contains(&format!("delete {named} ")) => {}
                // A log that ends early is what a power cut leaves: no damage to be seen. Peers say
                // which records this replica has signed before it votes again, and it catches up.
                Ok(())
                    if name == "db/*.log" && matches!(damage, Damage::Truncate | Damage::Empty) =>
                {
                    kept.check()
                }
                other => faults.push(format!("{damage:?} {name}: {other:?}")),
            }
            fs::remove_dir_all(&store).unwrap();
            copy(&sound, &store);
        }
    }
    assert!(faults.is_empty(), "{} of {tried} are wrong:\n{}", faults.len(), faults.join("\n"));
    kept.check();
    // What the message advises: the others go on, and give this one its accounts back.
    fs::remove_dir_all(store.parent().unwrap()).unwrap();
    kept.check();
}

/// Exit code and errors of a start that is refused; `Ok` if the network starts.
fn start_or_refusal(state: &Path) -> Result<(), (i32, String)> {
    let mut process = small(state);
    match process.ready_or_ended() {
        Ok(_) => Ok(()),
        Err(status) => {
            let text = process.errors();
            assert!(!text.contains("panicked"), "{text}");
            Err((status.code().unwrap_or(-1), text))
        }
    }
}

/// Files of a store by the name's end or beginning, largest first.
fn matching(store: &Path, name: &str) -> Vec<PathBuf> {
    let (dir, pattern) = name
        .rsplit_once('/')
        .map_or((store.to_owned(), name), |(dir, last)| (store.join(dir), last));
    let mut found: Vec<PathBuf> = fs::read_dir(dir)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| {
            let name = path.file_name().unwrap().to_str().unwrap();
            match pattern.strip_prefix('*') {
                Some(end) => name.ends_with(end),
                None => name.starts_with(pattern),
            }
        })
        .collect();
    found.sort_by_key(|path| std::cmp::Reverse(fs::metadata(path).unwrap().len()));
    found
}

#[test]
fn a_prover_survives_the_signals_of_log_rotation() {
    let mut prover =
        Process::spawn(smt(&["prove", "--log", "debug", "--rpc", "http://127.0.0.1:1"]));
    prover.wait_error("no node yet");
    for signal in [Signal::HUP, Signal::USR1, Signal::USR2] {
        prover.signal(signal);
    }
    let attempts = || prover.errors().matches("no node yet").count();
    let before = attempts();
    eventually("the prover tries again", LONG, || {
        if attempts() > before { Ok(()) } else { Err(prover.errors()) }
    });
    prover.stop(Signal::TERM);
}
