//! Fuzzes a running endpoint over HTTP and WebSocket, with requests made from `rpc.discover` and
//! from garbage, and with slow readers.
//!
//! The node's memory must stay within what its own metrics report plus a constant, and its CPU time
//! within what the rate limit has charged. `SMT_FUZZ_SECONDS` makes a run longer, and
//! `SMT_TEST_SEED` chooses other requests.

use crate::support::join::{Home, Network, SEED};
use crate::support::net::{Caller, Endpoint, Rng, seed, turn, wire};
use serde_json::{Map, Value, json};
use smt_api::RpcConfig;
use smt_api::schema::WaitFor;
use smt_harness::probe;
use smt_types::{Canonical as _, ShardAddress};
use std::collections::{BTreeMap, VecDeque};
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

const MIB: f64 = (1 << 20) as f64;

/// The memory that the node may have beyond what it had when idle and what it reports: buffers of
/// connections, caches, and the gaps in the allocator's pages. Long runs move between 15 and 60
/// MiB.
const CONSTANT_MIB: f64 = 96.0;

/// The fuzzers' addresses. The last three are in one IPv6 household.
const CLIENTS: [&str; 4] = ["192.0.2.1", "2001:db8::1", "2001:db8:0:1::1", "2001:db8:0:2::1"];

/// Connections that each fuzzer keeps open.
const OPEN_MAX: usize = 40;

/// The highest nice value.
const LOWEST_PRIORITY: i32 = 19;

/// Makes requests.
struct Fuzzer {
    rng: Rng,
    /// The methods of `rpc.discover`.
    methods: Vec<Value>,
    /// Values that exist on this network, by the name of their parameter.
    known: Value,
}

impl Fuzzer {
    fn one_in(&mut self, count: usize) -> bool {
        self.rng.below(count) == 0
    }

    /// A length up to 1 MB; most are short.
    fn length(&mut self) -> usize {
        1_000_000 >> self.rng.below(20)
    }

    /// JSON text that no parameter takes, or that is at the border of what one takes.
    fn odd_value(&mut self) -> String {
        let length = self.length();
        match self.rng.below(10) {
            0 => format!("\"{}\"", "\x7f".repeat(length)),
            1 => format!("\"{}\"", "ab".repeat(length / 2)),
            2 => format!("\"{}\"", "\\u0001".repeat(length / 6)),
            3 => format!("[{}0]", "{\"\":0},".repeat(length / 7)),
            4 => format!("[{}\"\"]", format!("{},", self.known["id"]).repeat(length / 70)),
            5 => "[".repeat(length / 2) + &"]".repeat(length / 2),
            6 => format!(
                "{{{}\"\":0}}",
                (0..length / 12).map(|key| format!("\"{key}\":0,")).collect::<String>()
            ),
            7 => "9".repeat(length),
            8 => format!("\"{}\"", u64::MAX >> self.rng.below(64)),
            _ => {
                ["null", "true", "-1", "60000", "1e999", "{}", "\"\""][self.rng.below(7)].to_owned()
            }
        }
    }

    /// A call of any method with its example's parameters, some of which are replaced by real ones
    /// and some by odd ones.
    fn call(&mut self) -> String {
        let at = self.rng.below(self.methods.len());
        let method = self.methods[at].clone();
        let mut params = BTreeMap::new();
        let examples = smt_api::methods::find(method["name"].as_str().unwrap())
            .map(|spec| (spec.params.example)());
        for (name, example) in examples.iter().filter_map(Value::as_object).flatten() {
            params.insert(
                json!(name).to_string(),
                self.known.get(name).unwrap_or(example).to_string(),
            );
        }
        for param in method["params"].as_array().unwrap() {
            if self.one_in(6) {
                params.insert(param["name"].to_string(), self.odd_value());
            }
        }
        let params: Vec<String> =
            params.iter().map(|(name, value)| format!("{name}:{value}")).collect();
        let mut fields = BTreeMap::from([
            ("jsonrpc", "\"2.0\"".to_owned()),
            ("id", "1".to_owned()),
            ("method", method["name"].to_string()),
            ("params", format!("{{{}}}", params.join(","))),
        ]);
        if self.one_in(5) {
            fields.insert(
                ["jsonrpc", "id", "method", "params", "login", "other"][self.rng.below(6)],
                self.odd_value(),
            );
        }
        format!(
            "{{{}}}",
            fields
                .iter()
                .map(|(name, value)| format!("\"{name}\":{value}"))
                .collect::<Vec<_>>()
                .join(",")
        )
    }

    fn body(&mut self) -> Vec<u8> {
        let call = self.call();
        match self.rng.below(10) {
            0 => (0..self.length().min(100_000)).map(|_| self.rng.next() as u8).collect(),
            1 => self.odd_value().into_bytes(),
            2 => call.as_bytes()[..self.rng.below(call.len())].to_vec(),
            3 | 4 => format!(
                "[{}]",
                vec![call.as_str(); (1_000_000 / call.len()).clamp(1, 50)].join(",")
            )
            .into_bytes(),
            _ => call.into_bytes(),
        }
    }

    /// The bytes of the next request on a connection. Some are never finished.
    fn request(&mut self, client: &str, is_socket: bool) -> Vec<u8> {
        let body = self.body();
        let head = match self.rng.below(12) {
            0 if is_socket => return [0x89, 0x80, 0, 0, 0, 0].repeat(self.length() / 6),
            _ if is_socket => {
                [&[0x81, 0xff][..], &(body.len() as u64).to_be_bytes(), &[0; 4]].concat()
            }
            0 => {
                let path = ["/metrics", "/openrpc.json", "/explorer.js", "/readyz", "/none"]
                    [self.rng.below(5)];
                return head(&format!("GET {path}"), client, "").repeat(1 << self.rng.below(6));
            }
            _ => head("POST /", client, &format!("content-length: {}\r\n", body.len())),
        };
        let sent = if self.one_in(30) { body.len() / 2 } else { body.len() };
        [&head, &body[..sent]].concat()
    }

    /// Sends requests until `end`. A third of the connections read all replies, a third a few
    /// bytes, and the rest nothing.
    fn run(mut self, host: &str, client: &str, end: Instant) {
        // A real attacker makes its requests on another machine. The endpoint's threads have a low
        // priority, so fuzzers with a normal one would take most of their CPU time away.
        rustix::process::setpriority_process(None, LOWEST_PRIORITY).unwrap();
        let mut open: VecDeque<Line> = VecDeque::new();
        let mut buffer = vec![0; 1 << 20];
        while Instant::now() < end {
            if open.len() < OPEN_MAX || self.one_in(200) {
                let (is_socket, reads) = (self.one_in(2), [0, 64, buffer.len()][self.rng.below(3)]);
                let upgrade = "connection: upgrade\r\nupgrade: \
                               websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: \
                               AAAAAAAAAAAAAAAAAAAAAA==\r\n";
                let unsent =
                    if is_socket { head("GET /", client, upgrade) } else { Vec::new() }.into();
                let stream = TcpStream::connect(host).unwrap();
                stream.set_nonblocking(true).unwrap();
                open.push_back(Line { stream, is_socket, reads, unsent });
                open.drain(..open.len().saturating_sub(OPEN_MAX));
            }
            open.retain_mut(|line| {
                if line.unsent.is_empty() {
                    line.unsent = self.request(client, line.is_socket).into();
                }
                let written = line
                    .stream
                    .write(line.unsent.as_slices().0)
                    .map(|count| drop(line.unsent.drain(..count)));
                drop(line.stream.read(&mut buffer[..line.reads]));
                written.err().is_none_or(|error| error.kind() == std::io::ErrorKind::WouldBlock)
            });
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

/// A fuzzer's connection.
struct Line {
    stream: TcpStream,
    is_socket: bool,
    /// Bytes that it reads in each round.
    reads: usize,
    unsent: VecDeque<u8>,
}

fn head(start: &str, client: &str, more: &str) -> Vec<u8> {
    format!("{start} HTTP/1.1\r\nhost: localhost\r\nx-forwarded-for: {client}\r\n{more}\r\n")
        .into_bytes()
}

/// What a node has used, and what it reports.
#[derive(Clone, Copy, Debug)]
struct Usage {
    at: Instant,
    memory_mib: f64,
    held_mib: f64,
    cpu_s: f64,
    charged_s: f64,
}

impl Usage {
    fn of(endpoint: &Endpoint, pid: u32) -> Usage {
        let metrics: BTreeMap<String, f64> =
            probe::metrics(endpoint.client.url(), "").unwrap().into_iter().collect();
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
        let anonymous = status
            .lines()
            .find_map(|line| line.strip_prefix("RssAnon:")?.trim().strip_suffix(" kB"));
        Usage {
            at: Instant::now(),
            memory_mib: anonymous.unwrap().parse::<f64>().unwrap() / 1024.0,
            held_mib: metrics["smt_rpc_held_bytes"] / MIB,
            cpu_s: metrics["process_cpu_seconds_total"],
            charged_s: metrics["smt_rpc_charged_seconds_total"],
        }
    }

    /// Four samples a second until `end`.
    fn until(endpoint: &Endpoint, pid: u32, end: Instant) -> Vec<Usage> {
        let sample = || {
            std::thread::sleep(Duration::from_millis(250));
            Usage::of(endpoint, pid)
        };
        std::iter::repeat_with(sample).take_while(|usage| usage.at < end).collect()
    }
}

/// The seconds that have passed, the CPU time, and the charged time from the first sample to the
/// last.
fn spent(samples: &[Usage]) -> [f64; 3] {
    let (first, last) = (samples[0], samples[samples.len() - 1]);
    [(last.at - first.at).as_secs_f64(), last.cpu_s - first.cpu_s, last.charged_s - first.charged_s]
}

fn fuzz(test: &str, is_follower: bool) {
    let _turn = turn();
    let (seed, seconds) =
        (seed(test, 1), std::env::var("SMT_FUZZ_SECONDS").map_or(20, |text| text.parse().unwrap()));
    let home = Home::paced("1", SEED, 1_000);
    let behind_proxy = |command: &mut std::process::Command| {
        // By default the allocator keeps freed memory for five seconds, and takes it in huge pages
        // that stay mostly empty. Both would hide what is in use.
        command.env("MIMALLOC_PURGE_DELAY", "0").env("MIMALLOC_ALLOW_THP", "0");
        command.env("SMT_RPC_PROXIES", "127.0.0.1");
    };
    let network = Network::start_with(&home, |_, command| behind_proxy(command));
    let net = network.net();
    let follower = is_follower.then(|| network.follower(&home, ShardAddress::ROOT, behind_proxy));
    let replica = (network.running.values().next().unwrap(), &net.endpoints[0]);
    let (running, endpoint) =
        follower.as_ref().map_or(replica, |(running, endpoint)| (running, endpoint));

    let [alice, bob] = net.pair(ShardAddress::ROOT);
    let paid = endpoint.pay(&net.sign(&alice, 0, &bob, 1), WaitFor::Snapshotted);
    // The payment and the operation wait for earlier ones, which never come.
    let (caller, payment) = (
        Caller { seq: 1, ..Caller::new(endpoint, Rng(1).key()) },
        wire(&net.sign(&alice, 9, &bob, 1)),
    );
    let operation = hex::encode(caller.sign("add", &json!(["n", 1])).to_bytes());
    let known = json!({
        "address": alice.text(), "object": caller.object, "id": paid.id, "ids": vec![paid.id; 1_024], "shard": "root",
        "payment": payment, "payments": vec![&payment; 100], "operation": operation,
    });
    let document = endpoint.client.call_value("rpc.discover", Map::new().into()).unwrap();
    let mut methods = document["methods"].as_array().unwrap().clone();
    methods.push(json!({ "name": "rpc.discover", "params": [] }));

    let (pid, host) = (running.process.pid(), endpoint.client.url().trim_start_matches("http://"));
    let idle = Usage::until(endpoint, pid, Instant::now() + Duration::from_secs(5));
    let end = Instant::now() + Duration::from_secs(seconds);
    let busy = std::thread::scope(|scope| {
        for (client, number) in CLIENTS.into_iter().zip(0..) {
            let fuzzer = Fuzzer {
                rng: Rng(seed << 8 | number),
                methods: methods.clone(),
                known: known.clone(),
            };
            scope.spawn(move || fuzzer.run(host, client, end));
        }
        // An honest client is served all the while. A refusal or a lost connection fails the test.
        scope.spawn(|| {
            for seq in (0..900).take_while(|_| Instant::now() < end) {
                endpoint.submit(&net.sign(&bob, seq, &alice, 1), WaitFor::Final, 10_000).unwrap();
                std::thread::sleep(Duration::from_secs(1));
            }
        });
        Usage::until(endpoint, pid, end)
    });

    // The metrics are read like any other page, so a gap between two samples means that the
    // endpoint was blocked.
    let longest_gap = busy
        .iter()
        .map(|usage| usage.at)
        .chain([end])
        .collect::<Vec<_>>()
        .windows(2)
        .map(|at| at[1] - at[0])
        .max();
    println!("{} samples, at most {longest_gap:?} apart", busy.len());
    assert!(longest_gap.is_some_and(|gap| gap < Duration::from_secs(5)));

    let counts = probe::metrics(endpoint.client.url(), "smt_rpc_").unwrap();
    let kinds = |name| counts.iter().filter(|(metric, _)| metric.starts_with(name)).count();
    assert!(
        kinds("smt_rpc_calls_total") == methods.len() && kinds("smt_rpc_errors_total") >= 10,
        "{counts:?}"
    );
    assert!(!running.process.errors().contains("panicked"), "{}", running.process.errors());

    // Memory and metrics are not read at the same instant, so the highest report so far counts.
    let mut held_mib = 0f64;
    let unreported = busy.iter().map(|usage| {
        held_mib = held_mib.max(usage.held_mib);
        usage.memory_mib - idle[0].memory_mib - held_mib
    });
    let unreported_mib = unreported.fold(0.0, f64::max);
    let ([idle_s, idle_cpu_s, _], [busy_s, cpu_s, charged_s]) = (spent(&idle), spent(&busy));
    let extra_s = cpu_s - idle_cpu_s / idle_s * busy_s;
    // One IPv4 address and one household get three times a client's share, of each of the three
    // budgets. The honest client gets one more.
    let config = RpcConfig::default();
    let allowed_s = 4.0
        * 3.0
        * f64::from(config.rate_per_s)
        * 50e-6
        * (busy_s + f64::from(config.rate_burst_ms) / 1e3);
    println!("memory: {held_mib:.0} MiB reported, {unreported_mib:.0} MiB more");
    println!(
        "CPU time in {busy_s:.0} s: {extra_s:.1} s more than when idle, {charged_s:.1} s charged, \
         {allowed_s:.1} s allowed"
    );
    assert!(unreported_mib <= CONSTANT_MIB && held_mib >= 1.0);
    assert!(extra_s <= charged_s && charged_s <= allowed_s);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_replica_spends_only_what_it_reports_and_charges() {
    fuzz("a_replica_spends_only_what_it_reports_and_charges", false);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_follower_spends_only_what_it_reports_and_charges() {
    fuzz("a_follower_spends_only_what_it_reports_and_charges", true);
}
