//! The JSON-RPC endpoint from outside: its own errors, WebSocket subscriptions, limits, shutdown.
use crate::support::net::{LONG, eventually};
use futures::{SinkExt, StreamExt};
use proptest::prelude::*;
use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};
use serde_json::{Value, json};
use smt_api::describe::Describe;
use smt_api::memory::CALL_BYTES;
use smt_api::methods::{self, GetAccount, GetNodeInfo, METHODS, Permission, SubmitTransaction};
use smt_api::schema::{self, Event, Readiness, Topic, WaitFor};
use smt_api::traffic::TrafficSample;
use smt_api::wire::{AddressText, Hex32, HexBytes};
use smt_api::{Backend, Client, ClientError, ErrorKind, EventSink, Health, RpcConfig, RpcError};
use smt_server::http::{BindError, Server, bind};
use smt_server::metrics::{self, METRICS, Sample};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::sync::Notify;
use tokio_tungstenite::tungstenite::Message;

// ---- a node that answers from
// examples ------------------------------------------------------------------------------

#[derive(Default)]
struct Examples {
    sinks: Mutex<Vec<EventSink>>,
    waiting: AtomicUsize,
    arrived: Notify,
    release: Notify,
    not_ready: Mutex<Vec<String>>,
}

fn example<T: Describe + serde::de::DeserializeOwned>() -> Result<T, RpcError> {
    Ok(serde_json::from_value(T::example()).unwrap())
}

/// Methods that answer any request with the example of their reply.
macro_rules! examples {
    ($($method:ident: $params:ident => $reply:ident,)*) => {
        $(async fn $method(&self, _: schema::$params) -> Result<schema::$reply, RpcError> {
            example()
        })*
    };
}

impl Backend for Examples {
    examples! {
        get_transaction: ById => Transaction,
        get_counters: Empty => Counters,
        get_receipt: ById => ReceiptReply,
        get_requests: RequestsQuery => Requests,
        get_verdict: VerdictQuery => VerdictReply,
        get_proof: ByAddress => Proof,
        submit_operation: SubmitOperation => OperationResult,
        get_operation: OperationQuery => OperationRecord,
        get_operations: OperationsQuery => Operations,
        read_object: ReadObject => ObjectAnswer,
        get_object: ObjectQuery => ObjectInfo,
        get_program: ProgramQuery => ProgramReply,
        get_resources: HolderQuery => Resources,
        simulate: SimulateQuery => Simulation,
        get_object_state: ObjectStateQuery => ObjectState,
        replay_operation: ReplayQuery => Replayed,
        get_object_proof: ObjectProofQuery => Proof,
        get_payment_proof: ById => PaymentProof,
        get_seq_proof: ById => SeqProof,
        get_trace: TraceQuery => Trace,
        get_outcome: OutcomeQuery => MessageOutcome,
        get_history_receipt: RecordQuery => ReceiptReply,
        get_link: LinkQuery => Link,
        get_epochs: EpochsQuery => EpochRows,
        get_snapshot: SnapshotQuery => Snapshot,
        get_replica: ReplicaQuery => NodeInfo,
        get_global_cut: GlobalCutQuery => GlobalCut,
        get_hand_overs: HandOversQuery => HandOvers,
        get_global_proof: Empty => GlobalProof,
        get_triangle_proof: TriangleProofQuery => TriangleProof,
        submit_triangle_proof: TriangleProof => SubmittedProof,
        get_state_parts: StatePartsQuery => StatePartsReply,
        get_evidence: Empty => Evidence,
        get_activity: ActivityQuery => Activity,
        get_timing: ById => Timing,
        get_scheduled_calls: ObjectQuery => ScheduledCalls,
        get_time: ObjectQuery => ShardTime,
        get_proof_status: Empty => ProofStatus,
        get_development_accounts: Empty => DevelopmentAccounts,
        copy_store: Empty => StoreCopied,
        get_seats: Empty => Seats,
        get_peers: Empty => Peers,
        node_info: Empty => NodeInfo,
        get_genesis: GenesisQuery => GenesisReply,
    }
    async fn submit_transaction(
        &self,
        params: schema::SubmitTransaction,
    ) -> Result<schema::Submitted, RpcError> {
        match params.wait_for() {
            // Stands for a payment that takes long: tests decide when it is done.
            WaitFor::Credited => {
                let released = self.release.notified();
                tokio::pin!(released);
                released.as_mut().enable();
                self.waiting.fetch_add(1, Ordering::Relaxed);
                self.arrived.notify_one();
                released.await;
                example()
            }
            WaitFor::Snapshotted => {
                let text = format!("waited {} ms", params.timeout().as_millis());
                Err(RpcError::new(ErrorKind::Timeout, text).at_stage(schema::Stage::Final))
            }
            _ => example(),
        }
    }
    async fn submit_transactions(
        &self,
        params: schema::SubmitTransactions,
    ) -> Result<schema::SubmittedAll, RpcError> {
        let outcomes = params.payments.iter().map(|payment| match payment.0.is_empty() {
            true => Err(RpcError::new(ErrorKind::InvalidParams, "empty")).into(),
            false => example::<schema::Submitted>().into(),
        });
        Ok(schema::SubmittedAll { outcomes: outcomes.collect() })
    }
    async fn get_account(&self, params: schema::ByAddress) -> Result<schema::Account, RpcError> {
        match params.address.0.as_str() {
            "nobody" => Err(RpcError::new(ErrorKind::UnknownAccount, "nobody ever paid nobody")),
            "panic" => panic!("a fault of the back end, on purpose"),
            _ => example(),
        }
    }
    async fn get_account_history(
        &self,
        _: schema::AccountHistory,
    ) -> Result<schema::History, RpcError> {
        let entry: schema::HistoryEntry = example()?;
        Ok(schema::History { entries: vec![entry; 4_000], next: None, first_epoch: None })
    }
    async fn get_transactions(
        &self,
        params: schema::ByIds,
    ) -> Result<schema::Transactions, RpcError> {
        let record = example::<schema::Transaction>()?;
        Ok(schema::Transactions {
            transactions: params.ids.iter().map(|_| Some(record.clone())).collect(),
        })
    }
    async fn faucet(&self, _: schema::Faucet) -> Result<schema::Submitted, RpcError> {
        Err(RpcError::new(ErrorKind::NotAvailable, "this network has no faucet"))
    }
    async fn subscribe(&self, request: schema::Subscribe, sink: EventSink) -> Result<(), RpcError> {
        if request.topic == Topic::Account {
            return Err(RpcError::new(ErrorKind::UnknownAccount, "nobody ever paid it"));
        }
        self.sinks.lock().unwrap().push(sink);
        Ok(())
    }
    fn realm(&self) -> smt_api::backend::Realm {
        let (network, genesis_hash) = (smt_types::NetworkId(1), smt_types::Digest::ZERO);
        smt_api::backend::Realm {
            network,
            genesis_hash,
            is_closed: false,
            node: [0; 32],
            time_us: 0,
            shard: smt_types::ShardAddress::ROOT,
            shard_time_us: 0,
        }
    }
    fn health(&self) -> Health {
        let reasons = self.not_ready.lock().unwrap().clone();
        let readiness = if reasons.is_empty() { Readiness::Ready } else { Readiness::NoQuorum };
        Health { readiness, live: !reasons.iter().any(|reason| reason == "hangs"), reasons }
    }
    async fn metrics(&self, traffic: TrafficSample) -> String {
        metrics::text(Sample { health: Some(self.health()), traffic, ..Sample::default() })
    }
}

// ----
// plumbing -------------------------------------------------------------------------------------------------------

/// The default settings, but with timeouts that never expire in a test. So a slow machine causes no
/// timeout, and a test of one timeout cannot pass because of another.
fn patient() -> RpcConfig {
    const HOUR_MS: u32 = 3_600_000;
    RpcConfig {
        header_timeout_ms: HOUR_MS,
        body_timeout_ms: HOUR_MS,
        call_timeout_ms: HOUR_MS,
        write_timeout_ms: HOUR_MS,
        ping_ms: HOUR_MS,
        ..RpcConfig::default()
    }
}

fn start(config: RpcConfig) -> (Server, Arc<Examples>) {
    let backend = Arc::new(Examples::default());
    let listener = bind("127.0.0.1:0".parse().unwrap()).unwrap();
    (listener.serve(backend.clone(), config).unwrap(), backend)
}

/// Loopback as a proxy that names nobody: all of it is one client with the usual limits.
fn limited(config: RpcConfig) -> RpcConfig {
    RpcConfig { proxies: vec!["127.0.0.1".into()], ..config }
}

fn connect(addr: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(addr).unwrap();
    stream.set_read_timeout(Some(LONG)).unwrap();
    stream
}

/// Sends raw bytes and reads the status and the body of the answer.
fn raw(addr: SocketAddr, request: &[u8]) -> (u16, String) {
    let mut stream = connect(addr);
    stream.write_all(request).unwrap();
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).unwrap();
    let answer = String::from_utf8(answer).unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    (status_of(head), body.to_owned())
}

fn status_of(head: &str) -> u16 {
    head.split(' ').nth(1).unwrap().parse().unwrap()
}

fn request(method: &str, path: &str, headers: &str, body: &[u8]) -> Vec<u8> {
    let head = format!(
        "{method} {path} HTTP/1.1\r\n{headers}connection: close\r\ncontent-length: {}\r\n\r\n",
        body.len()
    );
    [head.as_bytes(), body].concat()
}

fn post(addr: SocketAddr, body: &[u8]) -> (u16, String) {
    raw(addr, &request("POST", "/", "host: localhost\r\n", body))
}

fn call(addr: SocketAddr, method: &str, params: Value) -> Value {
    let body = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string();
    let (status, reply) = post(addr, body.as_bytes());
    assert_eq!(status, 200, "{reply}");
    let reply: Value = serde_json::from_str(&reply).unwrap();
    assert_eq!(reply["id"], 1);
    reply
}

/// The error's kind, after checking that everything an error promises is there.
fn kind(reply: &Value) -> ErrorKind {
    let error = &reply["error"];
    assert_eq!(reply["jsonrpc"], "2.0", "{reply}");
    assert!(reply.get("id").is_some() && reply.get("result").is_none(), "{reply}");
    assert!(error["message"].as_str().is_some_and(|text| !text.is_empty()), "{reply}");
    assert!(error["data"]["retryable"].is_boolean(), "{reply}");
    let kind = ErrorKind::from_word(error["data"]["kind"].as_str().unwrap()).unwrap();
    assert_eq!(error["code"], kind.code(), "{reply}");
    kind
}

fn post_kind(addr: SocketAddr, body: &[u8]) -> (u16, ErrorKind) {
    let (status, reply) = post(addr, body);
    (status, kind(&serde_json::from_str(&reply).unwrap()))
}

type Socket =
    tokio_tungstenite::WebSocketStream<tokio_tungstenite::MaybeTlsStream<tokio::net::TcpStream>>;

async fn socket(addr: SocketAddr) -> Socket {
    tokio_tungstenite::connect_async(format!("ws://{addr}/")).await.unwrap().0
}

async fn next(socket: &mut Socket) -> Value {
    loop {
        let message = tokio::time::timeout(LONG, socket.next()).await.unwrap().unwrap().unwrap();
        match message {
            Message::Text(text) => return serde_json::from_str(&text).unwrap(),
            Message::Close(_) => return json!("closed"),
            _ => {}
        }
    }
}

async fn ask(socket: &mut Socket, method: &str, params: Value) -> Value {
    let body =
        json!({ "jsonrpc": "2.0", "id": "q", "method": method, "params": params }).to_string();
    socket.send(Message::text(body)).await.unwrap();
    next(socket).await
}

#[track_caller]
fn until(what: &str, is_so: impl Fn() -> bool) {
    eventually(what, LONG, || is_so().then_some(()).ok_or("not yet"));
}

fn wait_for_a_place(addr: SocketAddr) {
    until("a free place", || {
        post(addr, br#"{"jsonrpc":"2.0","id":1,"method":"smt_nodeInfo"}"#).0 == 200
    });
}

fn epoch_event() -> Event {
    Event::Epoch(serde_json::from_value(schema::EpochEvent::example()).unwrap())
}

// ---- the
// table ------------------------------------------------------------------------------------------------------

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_method_of_the_table_is_served_and_takes_its_example() {
    let (server, _backend) = start(RpcConfig { response_bytes_max: 64 << 20, ..patient() });
    for row in METHODS {
        let mut params = (row.params.example)();
        // An example has every optional field, but some exclude each other.
        for (kept, excluded) in [("after", "before"), ("epoch", "cursor"), ("id", "ordinal")] {
            if let Some(fields) = params.as_object_mut().filter(|it| it.contains_key(kept)) {
                fields.remove(excluded);
            }
        }
        let reply = call(server.local_addr(), row.name, params);
        if row.permission == Permission::Admin {
            assert_eq!(kind(&reply), ErrorKind::Forbidden, "{reply}");
            continue;
        }
        if row.name == "smt_faucet" || row.websocket_only || row.name == "smt_subscribe" {
            assert!(
                [ErrorKind::NotAvailable, ErrorKind::InvalidParams].contains(&kind(&reply)),
                "{reply}"
            );
        } else {
            assert!(
                methods::decodes(row.name, &(row.params.example)(), &reply["result"]),
                "{reply}"
            );
        }
    }
    let discovered = call(server.local_addr(), "rpc.discover", json!([]));
    let names: Vec<_> = discovered["result"]["methods"]
        .as_array()
        .unwrap()
        .iter()
        .map(|m| m["name"].as_str())
        .chain([Some("rpc.discover")])
        .collect();
    assert_eq!(names, METHODS.iter().map(|row| Some(row.name)).collect::<Vec<_>>());
    let (status, page) =
        raw(server.local_addr(), &request("GET", "/openrpc.json", "host: [::1]:80\r\n", b""));
    assert_eq!(
        (status, serde_json::from_str::<Value>(&page).unwrap()),
        (200, discovered["result"].clone())
    );
}

// ----
// refusals -------------------------------------------------------------------------------------------------------

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_error_is_short_whatever_the_request_holds() {
    let (server, _backend) = start(patient());
    let long = "\u{1}".repeat(100_000);
    for (method, params) in [
        (long.as_str(), json!({})),
        ("smt_getAccount", json!({ "address": "nobody", &long: 1 })),
        ("smt_getAccount", json!({ "address": [&long] })),
        ("smt_getAccount", json!({ "address": vec![json!([]); 100_000] })),
        ("smt_submitTransaction", json!({ "payment": "00", "wait": &long })),
    ] {
        let reply = call(server.local_addr(), method, params);
        let refusals = [ErrorKind::InvalidParams, ErrorKind::UnknownMethod];
        assert!(refusals.contains(&kind(&reply)), "{reply}");
        assert!(reply.to_string().len() < 1_500, "{reply}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_requests_have_their_kinds() {
    let (server, _backend) =
        start(RpcConfig { request_bytes_max: 4_096, batch_calls_max: 3, ..patient() });
    let addr = server.local_addr();
    let ok = r#"{"jsonrpc":"2.0","id":1,"method":"smt_nodeInfo"}"#;
    let batch = |count: usize| format!("[{}]", vec![ok; count].join(","));
    let nested = format!("{}{}", "[".repeat(1_000), "]".repeat(1_000));
    let deep = format!(
        r#"{{"jsonrpc":"2.0","id":1,"method":"smt_getAccount","params":{{"address":{nested}}}}}"#
    );
    for (body, status, expected) in [
        ("", 200, ErrorKind::MalformedJson),
        ("{", 200, ErrorKind::MalformedJson),
        (ok.trim_end_matches('}'), 200, ErrorKind::MalformedJson),
        (deep.as_str(), 200, ErrorKind::MalformedJson),
        ("[]", 200, ErrorKind::InvalidRequest),
        ("7", 200, ErrorKind::InvalidRequest),
        (r#"{"id":1,"method":"smt_nodeInfo"}"#, 200, ErrorKind::InvalidRequest),
        (r#"{"jsonrpc":"1.0","id":1,"method":"smt_nodeInfo"}"#, 200, ErrorKind::InvalidRequest),
        (r#"{"jsonrpc":"2.0","id":{},"method":"smt_nodeInfo"}"#, 200, ErrorKind::InvalidRequest),
        (r#"{"jsonrpc":"2.0","id":1,"method":5}"#, 200, ErrorKind::InvalidRequest),
        (r#"{"jsonrpc":"2.0","id":1,"method":"smt_nothing"}"#, 200, ErrorKind::UnknownMethod),
        (
            r#"{"jsonrpc":"2.0","id":1,"method":"smt_nodeInfo","params":[1]}"#,
            200,
            ErrorKind::InvalidParams,
        ),
        (&batch(4), 200, ErrorKind::RequestTooLarge),
        (&" ".repeat(4_097), 413, ErrorKind::RequestTooLarge),
        (&" ".repeat(4_096 * 12), 413, ErrorKind::RequestTooLarge),
    ] {
        assert_eq!(post_kind(addr, body.as_bytes()), (status, expected), "{body:.80}");
    }
    assert_eq!(
        serde_json::from_str::<Value>(&post(addr, batch(3).as_bytes()).1)
            .unwrap()
            .as_array()
            .unwrap()
            .len(),
        3
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_parameters_have_their_kinds_and_name_the_field() {
    let (server, _backend) = start(patient());
    let id = "00".repeat(32);
    for (method, params, expected, named) in [
        ("smt_getAccount", json!({}), ErrorKind::InvalidParams, "address"),
        ("smt_getAccount", json!({"address": 5}), ErrorKind::InvalidParams, "address: "),
        (
            "smt_getAccount",
            json!({"address": "x", "epoch": "1"}),
            ErrorKind::InvalidParams,
            "epoch",
        ),
        ("smt_getReceipt", json!({"id": "zz"}), ErrorKind::InvalidParams, "id: "),
        ("smt_submitTransaction", json!({"payment": "0"}), ErrorKind::InvalidParams, "payment: "),
        (
            "smt_submitTransaction",
            json!({"payment": "00", "wait": "proven"}),
            ErrorKind::InvalidParams,
            "wait: ",
        ),
        (
            "smt_submitTransaction",
            json!({"payment": "00", "timeout_ms": 60_001}),
            ErrorKind::InvalidParams,
            "60001",
        ),
        (
            "smt_submitTransaction",
            json!({"payment": "00", "timeout_ms": -1}),
            ErrorKind::InvalidParams,
            "timeout_ms",
        ),
        ("smt_submitTransactions", json!({"payments": []}), ErrorKind::InvalidParams, "0 items"),
        (
            "smt_submitTransactions",
            json!({"payments": vec!["00"; 1_025]}),
            ErrorKind::InvalidParams,
            "1025",
        ),
        (
            "smt_getAccountHistory",
            json!({"address": "x", "limit": 101}),
            ErrorKind::InvalidParams,
            "101",
        ),
        ("smt_getSnapshot", json!({"shard": "0", "epoch": 1}), ErrorKind::InvalidParams, "epoch: "),
        (
            "smt_getSnapshot",
            json!({"shard": "0", "epoch": "01"}),
            ErrorKind::InvalidParams,
            "epoch: ",
        ),
        (
            "smt_faucet",
            json!({"address": "x", "amount": "18446744073709551616"}),
            ErrorKind::InvalidParams,
            "amount: ",
        ),
        ("smt_subscribe", json!({"topic": "epochs", "id": id}), ErrorKind::InvalidParams, "epochs"),
        ("smt_subscribe", json!({"topic": "account"}), ErrorKind::InvalidParams, "address"),
        ("smt_subscribe", json!({"topic": "epochs"}), ErrorKind::NotAvailable, "ws://"),
        ("smt_unsubscribe", json!({"subscription": "1"}), ErrorKind::NotAvailable, "ws://"),
        ("smt_getAccount", json!({"address": "nobody"}), ErrorKind::UnknownAccount, "nobody"),
    ] {
        let reply = call(server.local_addr(), method, params.clone());
        assert_eq!(kind(&reply), expected, "{method} {params:.60} {reply}");
        assert!(reply["error"]["message"].as_str().unwrap().contains(named), "{reply}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn web_pages_and_rebound_names_are_kept_out() {
    let config = RpcConfig {
        allowed_hosts: vec!["node.example".into()],
        allowed_origins: vec!["https://wallet.example".into()],
        ..patient()
    };
    let (server, _backend) = start(config);
    let ask = |headers: &str| {
        let body = br#"{"jsonrpc":"2.0","id":1,"method":"smt_nodeInfo"}"#;
        let (status, reply) = raw(server.local_addr(), &request("POST", "/", headers, body));
        let reply: Value = serde_json::from_str(&reply).unwrap();
        (status, reply.get("error").map(|_| kind(&reply)))
    };
    for good in [
        "host: 127.0.0.1:9\r\n",
        "host: localhost\r\n",
        "host: NODE.example:1\r\n",
        "host: localhost\r\norigin: https://wallet.example\r\n",
    ] {
        assert_eq!(ask(good), (200, None), "{good}");
    }
    for bad in [
        "host: evil.example\r\n",
        "",
        "host: localhost\r\nhost: evil.example\r\n",
        "host: localhost\r\norigin: https://evil.example\r\n",
        "host: localhost\r\norigin: null\r\n",
    ] {
        assert_eq!(ask(bad), (403, Some(ErrorKind::Forbidden)), "{bad}");
    }
    let upgrade = "host: evil.example\r\nupgrade: websocket\r\nsec-websocket-version: \
                   13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";
    assert_eq!(raw(server.local_addr(), &request("GET", "/", upgrade, b"")).0, 403);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn web_pages_of_allowed_origins_may_call_and_read() {
    let config = RpcConfig { allowed_origins: vec!["https://wallet.example".into()], ..patient() };
    let (server, _backend) = start(config);
    let ask = |method: &str, origin: &str, body: &[u8]| {
        let mut stream = connect(server.local_addr());
        let headers = format!(
            "host: localhost\r\norigin: {origin}\r\naccess-control-request-headers: \
             content-type\r\n"
        );
        stream.write_all(&request(method, "/", &headers, body)).unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        let head = answer.split("\r\n\r\n").next().unwrap().to_ascii_lowercase();
        let told = |name: &str| {
            head.lines()
                .find_map(|line| line.strip_prefix(name))
                .map(|value| value.trim().to_owned())
        };
        (
            status_of(&head),
            told("access-control-allow-origin:"),
            told("access-control-allow-headers:"),
        )
    };
    let allowed = Some("https://wallet.example".to_owned());
    let call = br#"{"jsonrpc":"2.0","id":1,"method":"smt_nodeInfo"}"#;
    assert_eq!(
        ask("OPTIONS", "https://wallet.example", b""),
        (204, allowed.clone(), Some("content-type".into()))
    );
    assert_eq!(ask("POST", "https://wallet.example", call), (200, allowed, None));
    // Another page may read only that it is refused, so that it can say why it does not work.
    let other = "https://evil.example";
    let readable = Some(other.to_owned());
    assert_eq!(ask("OPTIONS", other, b""), (204, readable.clone(), Some("content-type".into())));
    assert_eq!(ask("POST", other, call), (403, readable, None));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_id_comes_back_as_it_was_written() {
    let (server, _backend) = start(patient());
    for id in ["340282366920938463463374607431768211456", "-1.50", "1e3", r#""\u00e4 ü""#, "null"]
    {
        let body = format!(r#"{{"jsonrpc":"2.0","id":{id},"method":"smt_nodeInfo"}}"#);
        let (_, reply) = post(server.local_addr(), body.as_bytes());
        assert!(reply.contains(&format!(r#""id":{id},"result""#)), "{reply}");
    }
    let long = format!(r#"{{"jsonrpc":"2.0","id":"{}","method":"smt_nodeInfo"}}"#, "x".repeat(300));
    assert_eq!(post_kind(server.local_addr(), long.as_bytes()), (200, ErrorKind::InvalidRequest));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_paths_and_health() {
    let (server, backend) = start(patient());
    let addr = server.local_addr();
    let get = |path: &str| raw(addr, &request("GET", path, "host: localhost\r\n", b""));
    assert_eq!(get("/livez").0, 200);
    assert_eq!(get("/readyz").0, 200);
    let head = |path: &str| raw(addr, &request("HEAD", path, "host: localhost\r\n", b""));
    for path in ["/livez", "/readyz", "/metrics", "/openrpc.json", "/", "/nothing"] {
        assert_eq!(head(path), (get(path).0, String::new()), "{path}");
    }
    let (_, reply) =
        post(addr, "\u{feff}{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"smt_nodeInfo\"}".as_bytes());
    assert!(reply.contains("\"result\""), "{reply}");
    backend.not_ready.lock().unwrap().push("2 of 3 replicas of shard 0.1 do not answer".into());
    assert_eq!(head("/readyz").0, 503);
    let (status, reply) = get("/readyz");
    let reply: Value = serde_json::from_str(&reply).unwrap();
    assert_eq!(
        (status, &reply["readiness"], &reply["ready"]),
        (503, &json!("no_quorum"), &json!(false))
    );
    assert_eq!(reply["reasons"][0], "2 of 3 replicas of shard 0.1 do not answer");
    assert_eq!(get("/livez").0, 200);
    backend.not_ready.lock().unwrap().push("hangs".into());
    assert_eq!(get("/livez").0, 503);
    let (status, page) = get("/");
    assert!(status == 200 && page.starts_with("<!doctype html>"), "{status}: {page}");
    let known = format!(
        "host: localhost\r\nif-none-match: \"{}\"\r\n",
        blake3::hash(page.as_bytes()).to_hex()
    );
    assert_eq!(raw(addr, &request("GET", "/", &known, b"")), (304, String::new()));
    for (method, path, status) in
        [("GET", "/nothing", 404), ("POST", "/livez", 405), ("OPTIONS", "/", 405)]
    {
        let (got, reply) = raw(addr, &request(method, path, "host: localhost\r\n", b""));
        assert_eq!(
            (got, kind(&serde_json::from_str(&reply).unwrap())),
            (status, ErrorKind::InvalidRequest),
            "{path}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metrics_are_those_of_the_table_with_the_endpoints_own_counts() {
    let (server, _backend) =
        start(limited(RpcConfig { rate_per_s: 1, rate_burst_ms: 9_000, ..patient() }));
    let addr = server.local_addr();
    call(addr, "smt_nodeInfo", json!({}));
    assert_eq!(
        kind(&call(addr, "smt_getAccount", json!({"address": "nobody"}))),
        ErrorKind::UnknownAccount
    );
    assert_eq!(post_kind(addr, b"{").1, ErrorKind::MalformedJson);
    let scrape = || raw(addr, &request("GET", "/metrics", "host: localhost\r\n", b""));
    let (status, text) = scrape();
    assert_eq!(status, 200, "{text}");
    let families: Vec<&str> =
        text.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()).collect();
    let names: Vec<&str> =
        METRICS.iter().map(|metric| metric.name.trim_end_matches("_total")).collect();
    assert_eq!(families, names);
    for line in [
        "smt_readiness{state=\"ready\"} 1.0",
        "smt_rpc_calls_total{method=\"smt_nodeInfo\"} 1.0",
        "smt_rpc_calls_total{method=\"smt_getAccount\"} 1.0",
        "smt_rpc_errors_total{kind=\"unknown_account\"} 1.0",
        "smt_rpc_errors_total{kind=\"malformed_json\"} 1.0",
    ] {
        assert!(text.lines().any(|other| other == line), "{line} is not in {text}");
    }
    // The scrape's own, and those of the calls before it that the server has not seen the end of
    // yet.
    let open = text
        .lines()
        .find_map(|line| line.strip_prefix("smt_rpc_connections ")?.parse::<f64>().ok());
    assert!(open.is_some_and(|open| (1.0..=4.0).contains(&open)), "{open:?}");
    // Scrapes are paid for like calls: the second goes beyond what was saved up, the third is
    // refused.
    assert_eq!(scrape().0, 200);
    let (status, reply) = scrape();
    assert_eq!(
        (status, kind(&serde_json::from_str(&reply).unwrap())),
        (429, ErrorKind::RateLimited)
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn notifications_get_no_reply_and_batches_keep_their_order() {
    let (server, _backend) = start(patient());
    let silent = r#"{"jsonrpc":"2.0","method":"smt_nodeInfo"}"#;
    assert_eq!(post(server.local_addr(), silent.as_bytes()), (204, String::new()));
    let mixed = format!(
        r#"[{silent},{{"jsonrpc":"2.0","id":"a","method":"smt_nodeInfo"}},1,{{"jsonrpc":"2.0","id":null,"method":"x"}}]"#
    );
    let replies: Value =
        serde_json::from_str(&post(server.local_addr(), mixed.as_bytes()).1).unwrap();
    let replies = replies.as_array().unwrap();
    assert_eq!(replies.len(), 3);
    assert_eq!((&replies[0]["id"], replies[0].get("error")), (&json!("a"), None));
    assert_eq!(kind(&replies[1]), ErrorKind::InvalidRequest);
    assert_eq!(kind(&replies[2]), ErrorKind::UnknownMethod);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_panic_of_the_back_end_costs_one_call() {
    let (server, _backend) = start(patient());
    let reply = call(server.local_addr(), "smt_getAccount", json!({"address": "panic"}));
    assert_eq!(kind(&reply), ErrorKind::Internal);
    assert!(
        call(server.local_addr(), "smt_getAccount", json!({"address": "x"}))
            .get("result")
            .is_some()
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn long_replies_and_slow_calls_are_cut_off() {
    let (server, _backend) = start(RpcConfig { response_bytes_max: 10_000, ..patient() });
    let (hasty, _backend) = start(RpcConfig { call_timeout_ms: 50, ..patient() });
    let reply = call(server.local_addr(), "smt_getAccountHistory", json!({"address": "x"}));
    assert_eq!(kind(&reply), ErrorKind::ResponseTooLarge);
    let reply = call(
        hasty.local_addr(),
        "smt_submitTransaction",
        json!({"payment": "00", "wait": "credited"}),
    );
    assert_eq!(kind(&reply), ErrorKind::Timeout);
    let item = r#"{"jsonrpc":"2.0","id":5,"method":"smt_nodeInfo"}"#;
    let batch = format!("[{}]", vec![item; 50].join(","));
    let (_, replies) = post(server.local_addr(), batch.as_bytes());
    let replies: Value = serde_json::from_str(&replies).unwrap();
    let replies = replies.as_array().unwrap();
    assert!(replies[0].get("result").is_some() && replies.iter().all(|reply| reply["id"] == 5));
    assert_eq!(kind(&replies[49]), ErrorKind::ResponseTooLarge);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rate_is_limited_by_cost() {
    let list = vec!["00"; 1_000];
    for payments in [json!({ "payments": list }), json!([list])] {
        // One unit a second, saved up for one second: after a call this dear the next comes too
        // early.
        let config = limited(RpcConfig { rate_per_s: 1, rate_burst_ms: 1_000, ..patient() });
        let (server, _backend) = start(config);
        assert!(
            call(server.local_addr(), "smt_submitTransactions", payments).get("result").is_some()
        );
        let reply = call(server.local_addr(), "smt_nodeInfo", json!({}));
        assert_eq!(kind(&reply), ErrorKind::RateLimited);
        let wait: u64 =
            reply["error"]["data"]["details"]["retry_after_ms"].as_str().unwrap().parse().unwrap();
        assert!(
            (9_000_000..=10_000_000).contains(&wait),
            "1,000 payments cost 10,000 units: {wait} ms"
        );
        assert_eq!(post_kind(server.local_addr(), b"{"), (200, ErrorKind::RateLimited));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn connections_are_limited_and_places_are_given_back() {
    let (server, _backend) = start(RpcConfig { connections_max: 1, ..patient() });
    let addr = server.local_addr();
    let mut socket = socket(addr).await;
    assert!(ask(&mut socket, "smt_nodeInfo", json!({})).await.get("result").is_some());
    let body = br#"{"jsonrpc":"2.0","id":1,"method":"smt_nodeInfo"}"#;
    assert_eq!(post_kind(addr, body), (503, ErrorKind::TooManyConnections));
    drop(socket);
    wait_for_a_place(addr);
}

/// A connection from another address of loopback.
async fn connect_from(ip: &str, addr: SocketAddr) -> TcpStream {
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(format!("{ip}:0").parse().unwrap()).unwrap();
    let stream = socket.connect(addr).await.unwrap().into_std().unwrap();
    stream.set_nonblocking(false).unwrap();
    stream.set_read_timeout(Some(LONG)).unwrap();
    stream
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's loopback addresses")]
async fn one_address_leaves_places_and_health_is_always_answered() {
    let config = RpcConfig { connections_max: 6, connections_per_address_max: 4, ..patient() };
    let (server, _backend) = start(config);
    let addr = server.local_addr();
    let get = |mut stream: TcpStream, path: &str| {
        stream.write_all(&request("GET", path, "host: localhost\r\n", b"")).unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        status_of(&answer)
    };
    // Far more than there are places, and none of them ever says a word.
    let mut idle: Vec<TcpStream> = (0..100).map(|_| connect(addr)).collect();
    let body = br#"{"jsonrpc":"2.0","id":1,"method":"smt_nodeInfo"}"#;
    assert_eq!(post_kind(addr, body), (503, ErrorKind::TooManyConnections));
    assert_eq!(
        get(connect_from("127.0.0.2", addr).await, "/openrpc.json"),
        200,
        "others have places"
    );
    // The endpoint fills up, and the address with most places gives them to newcomers, until each
    // has one.
    for host in 3..8 {
        idle.push(connect_from(&format!("127.0.0.{host}"), addr).await);
    }
    let start = Instant::now();
    while get(connect_from("127.0.0.2", addr).await, "/openrpc.json") != 503 {
        assert!(start.elapsed() < LONG, "all places are taken");
    }
    for path in ["/livez", "/readyz"] {
        assert_eq!(get(connect(addr), path), 200, "{path}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn behind_a_proxy_limits_are_each_clients_own() {
    let config = RpcConfig {
        rate_per_s: 1,
        rate_burst_ms: 1_000,
        connections_per_address_max: 1,
        ..patient()
    };
    let (server, backend) = start(limited(config));
    let addr = server.local_addr();
    let ask = |client: &str, body: &str| {
        let headers = format!("host: localhost\r\nx-forwarded-for: 192.0.2.77, {client}\r\n");
        let (status, reply) = raw(addr, &request("POST", "/", &headers, body.as_bytes()));
        let reply: Value = serde_json::from_str(&reply).unwrap();
        (status, reply.get("error").map(|_| kind(&reply)))
    };
    let call = |method: &str, params: Value| {
        json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string()
    };
    let info = call("smt_nodeInfo", json!({}));
    // This call uses up the client's allowance for hours.
    let dear = call("smt_submitTransactions", json!({"payments": vec!["00"; 1_000]}));
    assert_eq!(ask("192.0.2.1", &dear), (200, None));
    assert_eq!(ask("192.0.2.1", &info), (200, Some(ErrorKind::RateLimited)));
    assert_eq!(ask("192.0.2.2", &info), (200, None));
    let waits = call("smt_submitTransaction", json!({"payment": "00", "wait": "credited"}));
    let slow = std::thread::scope(|scope| {
        let slow = scope.spawn(|| ask("192.0.2.3", &waits));
        while backend.waiting.load(Ordering::Relaxed) == 0 {
            std::thread::yield_now();
        }
        assert_eq!(ask("192.0.2.3", &info), (503, Some(ErrorKind::TooManyConnections)));
        assert_eq!(ask("192.0.2.4", &info), (200, None));
        backend.release.notify_one();
        slow.join().unwrap()
    });
    assert_eq!(slow, (200, None));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_exempt_client_has_no_rate_limit_and_no_other_privilege() {
    let exempt = vec!["192.0.2.0/28".into(), "127.0.0.1".into()];
    let (server, _backend) =
        start(limited(RpcConfig { rate_per_s: 1, rate_burst_ms: 1_000, exempt, ..patient() }));
    let ask = |forwarded: &str, method: &str, params: Value| -> Value {
        let header = if forwarded.is_empty() {
            String::new()
        } else {
            format!("x-forwarded-for: {forwarded}\r\n")
        };
        let body =
            json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string();
        let request =
            request("POST", "/", &format!("host: localhost\r\n{header}"), body.as_bytes());
        serde_json::from_str(&raw(server.local_addr(), &request).1).unwrap()
    };
    for (case, forwarded, is_exempt) in [
        ("behind a proxy", "192.0.2.1", true),
        ("in the proxies' network, and calling directly", "", true),
        ("outside the exempt network", "192.0.2.16", false),
        ("naming an exempt address itself", "192.0.2.1, 192.0.2.17", false),
        ("unknown to an exempt proxy", "192.0.2.1, unknown", false),
    ] {
        // The first call uses up a client's allowance for hours.
        let [first, second] = [(); 2].map(|()| {
            ask(forwarded, "smt_submitTransactions", json!({"payments": vec!["00"; 1_000]}))
        });
        assert!(
            first.get("error").is_none() && second.get("error").is_none() == is_exempt,
            "{case}: {second}"
        );
        let message = second["error"]["message"].as_str().unwrap_or_default();
        assert!(
            is_exempt || message.contains("rpc.rate_per_s") && message.contains("rpc.exempt"),
            "{message}"
        );
    }
    assert_eq!(
        kind(&ask("192.0.2.1", "admin_setLogLevel", json!({"filter": "warn"}))),
        ErrorKind::Forbidden
    );
}

/// Bytes that the endpoint holds for clients.
fn held(addr: SocketAddr) -> usize {
    let (_, text) = raw(addr, &request("GET", "/metrics", "host: localhost\r\n", b""));
    text.lines()
        .find_map(|line| line.strip_prefix("smt_rpc_held_bytes ")?.parse::<f64>().ok())
        .unwrap() as usize
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_that_reads_nothing_holds_its_share_and_no_more() {
    const MEMORY: usize = 32 << 20;
    // Twice what the share and the kernel's buffers hold. Not more, because the server encodes
    // every reply, in this unoptimised program and perhaps on its only thread, before it answers
    // `held`.
    const CALLS: usize = 20;
    let config = RpcConfig { memory_bytes_max: MEMORY, ..patient() };
    let (server, _backend) = start(config);
    let addr = server.local_addr();
    // Some 1.5 MB each.
    let body =
        r#"{"jsonrpc":"2.0","id":1,"method":"smt_getAccountHistory","params":{"address":"x"}}"#;
    let mut socket = socket(addr).await;
    for _ in 0..CALLS {
        socket.send(Message::text(body)).await.unwrap();
    }
    until("replies wait for their reader", || held(addr) >= MEMORY / 16);
    assert!(held(addr) <= MEMORY / 8 + MEMORY / 256);
    assert_eq!(post(addr, body.as_bytes()).0, 200, "others are served");
    // Every call has one answer: its result, or that there was no room for it.
    let mut results = 0;
    for _ in 0..CALLS {
        let reply = next(&mut socket).await;
        match reply.get("result") {
            Some(_) => results += 1,
            None => assert_eq!(kind(&reply), ErrorKind::Overloaded),
        }
    }
    assert!((1..CALLS).contains(&results), "{results}");
    drop(socket);
    until("nothing is held for who has gone", || held(addr) == 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_call_that_waits_holds_nothing_of_its_request() {
    let (server, backend) = start(patient());
    let addr = server.local_addr();
    let mut body = json!({
        "jsonrpc": "2.0", "id": 1, "method": "smt_submitTransaction", "params": {"payment": "00", "wait": "credited"},
    })
    .to_string();
    body.push_str(&" ".repeat(1_000_000));
    let mut socket = socket(addr).await;
    for _ in 0..20 {
        socket.send(Message::text(body.clone())).await.unwrap();
        backend.arrived.notified().await;
    }
    let slow = std::thread::spawn(move || post(addr, body.as_bytes()));
    backend.arrived.notified().await;
    assert!(held(addr) < 21 * CALL_BYTES + 10_000, "{}", held(addr));
    backend.release.notify_waiters();
    assert_eq!(slow.join().unwrap().0, 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn half_a_request_does_not_hold_a_place() {
    let (server, _backend) = start(RpcConfig { header_timeout_ms: 100, ..patient() });
    let mut stream = connect(server.local_addr());
    stream.write_all(b"POST / HTTP/1.1\r\nhost: local").unwrap();
    let mut rest = Vec::new();
    // The server resets the connection if the bytes arrive just as its time is over.
    if let Err(error) = stream.read_to_end(&mut rest) {
        assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset);
    }

    let (server, _backend) = start(RpcConfig { body_timeout_ms: 100, ..patient() });
    let half =
        b"POST / HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncontent-length: 100\r\n\r\n{";
    let (status, reply) = raw(server.local_addr(), half);
    assert_eq!((status, kind(&serde_json::from_str(&reply).unwrap())), (408, ErrorKind::Timeout));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn http_client_that_never_reads_does_not_hold_a_place() {
    let config = RpcConfig {
        connections_max: 1,
        write_timeout_ms: 100,
        response_bytes_max: 64 << 20,
        ..patient()
    };
    let (server, _backend) = start(config);
    let mut stream = connect(server.local_addr());
    stream.set_write_timeout(Some(Duration::from_millis(200))).unwrap();
    let body =
        br#"{"jsonrpc":"2.0","id":1,"method":"smt_getAccountHistory","params":{"address":"x"}}"#;
    let head =
        format!("POST / HTTP/1.1\r\nhost: localhost\r\ncontent-length: {}\r\n\r\n", body.len());
    for _ in 0..60 {
        if stream.write_all(&[head.as_bytes(), body].concat()).is_err() {
            break;
        }
    }
    wait_for_a_place(server.local_addr());
    drop(stream);
}

#[test]
fn busy_port_is_named() {
    let any = || bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let first = any();
    let addr = first.local_addr();
    match bind(addr) {
        Err(error @ BindError::PortInUse { port, .. }) => {
            assert_eq!(port, addr.port());
            assert!(error.to_string().contains(&port.to_string()));
        }
        other => panic!("{other:?}"),
    }
    drop(first);
    // Free again at once; another test may take this port or that one before we do, but not twenty
    // in a row.
    let is_free_again = || {
        let addr = any().local_addr();
        bind(addr).is_ok()
    };
    assert!((0..20).any(|_| is_free_again()));
}

// ----
// WebSocket ------------------------------------------------------------------------------------------------------

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn subscriptions_start_deliver_and_end() {
    let (server, backend) = start(RpcConfig { subscriptions_max: 2, ..patient() });
    let mut socket = socket(server.local_addr()).await;
    let first = ask(&mut socket, "smt_subscribe", json!({"topic": "epochs"})).await["result"]
        ["subscription"]
        .clone();
    let second = ask(&mut socket, "smt_subscribe", json!({"topic": "epochs"})).await["result"]
        ["subscription"]
        .clone();
    assert_ne!(first, second);
    let third = ask(&mut socket, "smt_subscribe", json!({"topic": "epochs"})).await;
    assert_eq!(kind(&third), ErrorKind::ConnectionFull);
    let sinks = backend.sinks.lock().unwrap().clone();
    assert!(sinks[0].send(epoch_event()));
    let notification = next(&mut socket).await;
    assert_eq!(notification["method"], "smt_subscription");
    assert_eq!(notification["params"]["subscription"], first);
    assert_eq!(notification["params"]["event"], schema::EpochEvent::example());

    let ended = ask(&mut socket, "smt_unsubscribe", json!({"subscription": first})).await;
    assert_eq!(ended["result"]["removed"], true);
    let again = ask(&mut socket, "smt_unsubscribe", json!({"subscription": first})).await;
    assert_eq!(again["result"]["removed"], false);
    until("the subscription ends", || sinks[0].is_closed());
    assert!(!sinks[0].send(epoch_event()));

    // A place is free again, and a refused subscription does not keep one.
    let refused =
        ask(&mut socket, "smt_subscribe", json!({"topic": "account", "address": "nobody"})).await;
    assert_eq!(kind(&refused), ErrorKind::UnknownAccount);
    assert!(
        ask(&mut socket, "smt_subscribe", json!({"topic": "epochs"})).await.get("result").is_some()
    );

    drop(sinks);
    backend.sinks.lock().unwrap().clear();
    let closed = next(&mut socket).await;
    assert_eq!(closed["params"]["closed"], "finished");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slow_reader_gets_what_was_queued_and_then_the_reason() {
    falls_behind(RpcConfig { subscription_queue_max: 8, ..patient() }).await;
    // Few bytes may wait, however many events.
    let few_bytes =
        RpcConfig { subscription_queue_max: 20_000_000, memory_bytes_max: 80_000, ..patient() };
    falls_behind(few_bytes).await;
}

async fn falls_behind(config: RpcConfig) {
    let (server, backend) = start(config);
    let mut socket = socket(server.local_addr()).await;
    ask(&mut socket, "smt_subscribe", json!({"topic": "epochs"})).await;
    let sink = backend.sinks.lock().unwrap()[0].clone();
    let mut sent = 0u64;
    loop {
        let mut event: schema::EpochEvent =
            serde_json::from_value(schema::EpochEvent::example()).unwrap();
        event.epoch.0 = sent;
        if !sink.send(Event::Epoch(event)) {
            break;
        }
        sent += 1;
        assert!(sent < 10_000_000, "a reader that never reads falls behind");
    }
    assert!(sink.is_closed());
    for epoch in 0..sent {
        assert_eq!(next(&mut socket).await["params"]["event"]["epoch"], epoch.to_string());
    }
    let closed = next(&mut socket).await;
    assert_eq!(closed["params"]["closed"], "slow_reader");
    // The connection goes on.
    assert!(ask(&mut socket, "smt_nodeInfo", json!({})).await.get("result").is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_socket_is_not_read_while_as_many_of_its_calls_as_may_be_are_under_way() {
    let (server, backend) = start(RpcConfig { socket_calls_max: 2, ..patient() });
    let mut socket = socket(server.local_addr()).await;
    let call = |id: u8, method: &str, params: Value| {
        Message::text(
            json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params }).to_string(),
        )
    };
    for id in [1, 2] {
        socket
            .send(call(id, "smt_submitTransaction", json!({"payment": "00", "wait": "credited"})))
            .await
            .unwrap();
        backend.arrived.notified().await;
    }
    socket.send(call(3, "smt_nodeInfo", json!({}))).await.unwrap();
    // Time for a wrong answer.
    tokio::time::sleep(Duration::from_millis(50)).await;
    backend.release.notify_one();
    assert_ne!(next(&mut socket).await["id"], 3);
    assert_eq!(next(&mut socket).await["id"], 3);
    backend.release.notify_one();
    assert_ne!(next(&mut socket).await["id"], 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reader_that_takes_no_bytes_loses_the_connection() {
    let (server, _backend) = start(RpcConfig {
        connections_max: 1,
        write_timeout_ms: 100,
        socket_calls_max: 2,
        response_bytes_max: 64 << 20,
        ..patient()
    });
    let mut socket = socket(server.local_addr()).await;
    let body =
        r#"{"jsonrpc":"2.0","id":1,"method":"smt_getAccountHistory","params":{"address":"x"}}"#;
    for _ in 0..60 {
        if socket.send(Message::text(body)).await.is_err() {
            break;
        }
    }
    wait_for_a_place(server.local_addr());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn socket_errors_have_kinds_and_do_not_end_it() {
    let (server, _backend) = start(RpcConfig { request_bytes_max: 1_000, ..patient() });
    let mut socket = socket(server.local_addr()).await;
    for (message, expected) in [
        (Message::text("{"), ErrorKind::MalformedJson),
        (Message::binary(vec![0xff, 0xfe]), ErrorKind::MalformedJson),
        (Message::text(r#"{"jsonrpc":"2.0","id":1,"method":"no"}"#), ErrorKind::UnknownMethod),
    ] {
        socket.send(message).await.unwrap();
        assert_eq!(kind(&next(&mut socket).await), expected);
    }
    socket.send(Message::text(" ".repeat(1_001))).await.unwrap();
    let message = tokio::time::timeout(LONG, socket.next()).await.unwrap().unwrap().unwrap();
    assert!(
        matches!(&message, Message::Close(Some(frame)) if u16::from(frame.code) == 1009),
        "{message:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn silent_peer_is_dropped() {
    let (server, _backend) = start(RpcConfig { ping_ms: 400, connections_max: 1, ..patient() });
    // Upgrades and then never answers a ping.
    let mut stream = connect(server.local_addr());
    let upgrade = "host: localhost\r\nupgrade: websocket\r\nconnection: \
                   upgrade\r\nsec-websocket-version: 13\r\nsec-websocket-key: \
                   AAAAAAAAAAAAAAAAAAAAAA==\r\n";
    stream.write_all(format!("GET / HTTP/1.1\r\n{upgrade}\r\n").as_bytes()).unwrap();
    let mut all = Vec::new();
    stream.read_to_end(&mut all).unwrap();
    assert!(all.starts_with(b"HTTP/1.1 101"));
    assert!(all.windows(2).any(|frame| frame == [0x89, 0x00]), "pinged before it was dropped");
}

// ---- the
// end --------------------------------------------------------------------------------------------------------

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shutdown_lets_calls_finish_and_tells_subscribers() {
    let (server, backend) = start(patient());
    let addr = server.local_addr();
    let mut socket = socket(addr).await;
    ask(&mut socket, "smt_subscribe", json!({"topic": "epochs"})).await;
    let client = Client::new(addr.into());
    let params = schema::SubmitTransaction {
        payment: HexBytes(vec![0]),
        wait: Some(WaitFor::Credited),
        timeout_ms: None,
    };
    let slow = std::thread::spawn(move || client.call::<SubmitTransaction>(&params));
    backend.arrived.notified().await;
    let ending = tokio::spawn(server.shutdown(LONG));
    assert_eq!(next(&mut socket).await["params"]["closed"], "stopping");
    assert_eq!(next(&mut socket).await, json!("closed"));
    backend.release.notify_one();
    assert!(slow.join().unwrap().is_ok());
    // The client closes its end when its answer is there; the server has nothing else to wait for.
    drop(socket);
    assert!(ending.await.unwrap());
    assert!(TcpStream::connect(addr).is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shutdown_cuts_off_at_its_deadline() {
    let (server, backend) = start(patient());
    let client = Client::new(server.local_addr().into());
    let params = schema::SubmitTransaction {
        payment: HexBytes(vec![0]),
        wait: Some(WaitFor::Credited),
        timeout_ms: None,
    };
    let slow = std::thread::spawn(move || client.call::<SubmitTransaction>(&params));
    backend.arrived.notified().await;
    assert!(!server.shutdown(Duration::from_millis(50)).await);
    assert!(matches!(slow.join().unwrap(), Err(ClientError::Transport { .. })));
}

// ---- the typed
// client -----------------------------------------------------------------------------------------------

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn client_reads_replies_and_errors() {
    let (server, _backend) = start(patient());
    let client = Client::new(server.local_addr().into());
    let info = client.call::<GetNodeInfo>(&schema::Empty {}).unwrap();
    assert_eq!(serde_json::to_value(info).unwrap(), schema::NodeInfo::example());
    let unknown = client
        .call::<GetAccount>(&schema::ByAddress { address: AddressText("nobody".into()) })
        .unwrap_err();
    assert_eq!((unknown.kind(), unknown.retryable()), (Some(ErrorKind::UnknownAccount), false));
    let params = schema::SubmitTransaction {
        payment: HexBytes(vec![0]),
        wait: Some(WaitFor::Snapshotted),
        timeout_ms: Some(7),
    };
    match client.call::<SubmitTransaction>(&params).unwrap_err() {
        ClientError::Rpc(error) => {
            assert_eq!((error.kind, error.stage), (ErrorKind::Timeout, Some(schema::Stage::Final)));
            assert_eq!(error.message, "waited 7 ms");
        }
        other => panic!("{other:?}"),
    }
    let unsent = schema::ById { id: Hex32([9; 32]) };
    assert!(client.call::<methods::GetReceipt>(&unsent).is_ok());
    let many = schema::SubmitTransactions {
        payments: vec![HexBytes(vec![1]), HexBytes(Vec::new())],
        wait: None,
        timeout_ms: None,
    };
    let outcomes = client.call::<methods::SubmitTransactions>(&many).unwrap().outcomes;
    assert!(outcomes[0].result.is_some() && outcomes[0].error.is_none());
    assert_eq!(outcomes[1].error.as_ref().map(|error| error.kind), Some(ErrorKind::InvalidParams));
    let listener = bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let gone = Client::new(listener.local_addr().into());
    drop(listener);
    assert!(gone.call::<GetNodeInfo>(&schema::Empty {}).unwrap_err().retryable());
}

// ---- foreign
// bytes --------------------------------------------------------------------------------------------------

fn json_like() -> impl Strategy<Value = Value> {
    let word = prop_oneof![
        Just(json!("2.0")),
        Just(json!(null)),
        any::<i64>().prop_map(|n| json!(n)),
        any::<String>().prop_map(Value::String),
        proptest::sample::select(METHODS).prop_map(|row| json!(row.name)),
        proptest::sample::select(METHODS).prop_map(|row| (row.params.example)()),
    ];
    word.prop_recursive(3, 24, 4, |inner| {
        let key = proptest::sample::select(vec![
            "jsonrpc", "id", "method", "params", "payment", "address", "x",
        ]);
        prop_oneof![
            proptest::collection::vec(inner.clone(), 0..4).prop_map(Value::Array),
            proptest::collection::vec((key, inner), 0..5).prop_map(|pairs| Value::Object(
                pairs.into_iter().map(|(k, v)| (k.to_owned(), v)).collect()
            )),
        ]
    })
}

/// Every answer to anything is nothing (notifications), a reply, or a list of replies.
fn is_answer(status: u16, body: &str) -> bool {
    let one = |reply: &Value| reply.get("result").is_some() || kind(reply).code() < 0;
    match serde_json::from_str::<Value>(body) {
        Ok(Value::Array(replies)) => !replies.is_empty() && replies.iter().all(one),
        Ok(reply) => one(&reply),
        Err(_) => status == 204 && body.is_empty(),
    }
}

#[test]
fn foreign_bytes_never_break_the_endpoint() {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let (addr, _server) = runtime.block_on(async {
        let (server, _backend) = start(RpcConfig { response_bytes_max: 64 << 20, ..patient() });
        (server.local_addr(), server)
    });
    let strategy = prop_oneof![
        proptest::collection::vec(any::<u8>(), 0..300),
        "[\\[\\]{}\",:a-z0-9.]{0,200}".prop_map(String::into_bytes),
        json_like().prop_map(|value| value.to_string().into_bytes()),
        json_like().prop_map(|params| {
            let method = "smt_submitTransactions";
            json!({"jsonrpc": "2.0", "id": 0, "method": method, "params": params})
                .to_string()
                .into_bytes()
        }),
    ];
    // A fixed seed: a failure repeats, and prints the smallest body that fails.
    let random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let config =
        ProptestConfig { cases: 600, failure_persistence: None, ..ProptestConfig::default() };
    let mut runner = TestRunner::new_with_rng(config, random);
    runner
        .run(&strategy, |body| {
            let (status, reply) = post(addr, &body);
            prop_assert!(is_answer(status, &reply), "{status} {reply}");
            Ok(())
        })
        .unwrap();
    assert_eq!(post(addr, br#"{"jsonrpc":"2.0","id":1,"method":"smt_nodeInfo"}"#).0, 200);
}
