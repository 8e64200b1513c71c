//! The generator against a network that is none: it takes every payment and reports all stages at
//! once. Everything has to be accounted for, at a rate far above what a real network takes, for
//! little CPU time.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "tests"
)]

use std::net::SocketAddr;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

use futures::{SinkExt, StreamExt};
use smt_bench::load::accounts::{Accounts, Plan};
use smt_bench::load::engine::{Engine, Load, Mark, Step, Watcher};
use smt_bench::load::ledger::LoadLedger;
use smt_bench::load::pending::Rules;
use smt_bench::load::sockets::Sockets;
use smt_bench::measure::procfs::Reading;
use smt_bench::network::target::{Endpoint, client};
use smt_bench::result::Second;
use smt_types::crypto::SecretKey;
use smt_types::payment::MAX_PAYMENT_BYTES;
use smt_types::{Canonical, NetworkId, SignedPayment};
use tokio::net::TcpListener;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio_tungstenite::tungstenite::Message;

const RATE: f64 = 10_000.0;
const SECONDS: u64 = 3;
/// Every n-th call is refused as a whole, once. Even a slow machine, which fills each call, makes
/// more calls than that.
const REFUSED: u64 = 25;
/// The limit against hangs, in nanoseconds.
const LONG_NS: u64 = 120_000_000_000;

type Subscribers = Arc<Mutex<Vec<UnboundedSender<String>>>>;

#[test]
fn every_payment_is_accounted_for() {
    let mut rules = Rules::new(3, Some(0), LONG_NS, 0);
    rules.resend = LONG_NS;
    generate(rules, Duration::from_nanos(LONG_NS));
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_every_payment_is_accounted_for_at_little_cost() {
    let each_us = generate(Rules::new(3, Some(0), 10_000_000_000, 0), Duration::from_secs(5));
    // About 8 µs together where nobody else has the machine; what caches and neighbours add is not
    // ours to bound tightly.
    assert!(each_us.iter().sum::<f64>() < 60.0, "{each_us:?}");
}

/// Runs the load and checks its counts. Returns the CPU time for a payment of the generator and of
/// its sockets, in microseconds.
fn generate(rules: Rules, settle: Duration) -> [f64; 2] {
    let fake = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .thread_name("fake")
        .enable_all()
        .build();
    let fake = fake.unwrap();
    let rpc = fake.block_on(serve());
    let plan =
        Plan { seed: 1, cross_share: 0.0, hot_share: 0.0, hot_accounts: 0, id_age: Duration::ZERO };
    let key = |i: u32| {
        let mut seed = [1; 32];
        seed[..4].copy_from_slice(&i.to_le_bytes());
        vec![SecretKey::from_seed(seed)]
    };
    let accounts = Accounts::derive(NetworkId(1), 0, 5_000, plan, key);
    let sockets = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .thread_name("sockets")
        .enable_all()
        .build();
    let runtime = sockets.unwrap();
    let place = |replica| Endpoint { shard: 0, replica, is_replica: true, client: client(rpc) };
    let (events, received) = mpsc::channel();
    let sockets = runtime.block_on(Sockets::open(&[place(0)], &[place(1)], 2, &events)).unwrap();
    let mut ledger = LoadLedger::new(accounts, 1, rules);
    let turns = ledger.turns(RATE);
    let start = ledger.accounts_mut().sign_ahead(&turns, Duration::from_secs(SECONDS));
    std::thread::sleep(start.saturating_duration_since(std::time::Instant::now()));
    let mut engine = Engine::new(ledger, sockets, received, Arc::new(AtomicBool::new(false)));
    let step = Step {
        load: Load::Open { rate: RATE, poisson: None },
        warm_up: Duration::ZERO,
        duration: Duration::from_secs(SECONDS),
        settle: Some(settle),
        drain: true,
    };
    let before = Reading::of(std::process::id()).unwrap();
    let generator = std::thread::Builder::new().name("generator".into());
    let run = move || {
        let figures = engine.run(&step, Duration::from_millis(4), &mut Nobody);
        let threads = Reading::of(std::process::id()).unwrap().threads_since(&before);
        (engine.ledger.counts(), figures, threads)
    };
    let (counts, figures, threads) = generator.spawn(run).unwrap().join().unwrap();

    assert!(counts.add_up(), "{counts:?}");
    assert_eq!((counts.offered, counts.r#final), (30_000, 30_000), "{counts:?}");
    assert_eq!((counts.received, counts.certified, counts.snapshotted), (30_000, 30_000, 30_000));
    assert!(counts.resent > 0 && counts.refusals["overloaded"] == counts.resent, "{counts:?}");
    let ours = ["generator", "sockets"].map(|name| threads.get(name).copied().unwrap_or_default());
    let each_us = ours.map(|cpu| cpu.as_secs_f64() * 1e6 / 30_000.0);
    println!("CPU per payment: generator {:.1} µs, sockets {:.1} µs", each_us[0], each_us[1]);
    println!("late by {} µs at p99", figures.lag.value_at_quantile(0.99));
    each_us
}

struct Nobody;

impl Watcher for Nobody {
    fn second(&mut self, _: &Second) -> bool {
        true
    }
    fn mark(&mut self, _: Mark) {}
}

async fn serve() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let rpc = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let subscribers = Subscribers::default();
        while let Ok((stream, _)) = listener.accept().await {
            let subscribers = subscribers.clone();
            tokio::spawn(async move {
                let (mut sink, mut calls) =
                    tokio_tungstenite::accept_async(stream).await.unwrap().split();
                let (out, mut queue) = unbounded_channel::<String>();
                tokio::spawn(async move {
                    while let Some(text) = queue.recv().await {
                        sink.send(Message::text(text)).await.ok();
                    }
                });
                while let Some(Ok(message)) = calls.next().await {
                    let Message::Text(text) = message else { continue };
                    answer(text.as_str(), &out, &subscribers);
                }
            });
        }
    });
    rpc
}

fn answer(text: &str, out: &UnboundedSender<String>, subscribers: &Subscribers) {
    let call: serde_json::Value = serde_json::from_str(text).unwrap();
    let id = call["id"].as_u64().unwrap();
    if call["method"] == "smt_subscribe" {
        subscribers.lock().unwrap().push(out.clone());
        out.send(format!(r#"{{"jsonrpc":"2.0","id":{id},"result":{{"subscription":"1"}}}}"#))
            .unwrap();
        return;
    }
    let payments = call["params"]["payments"].as_array().unwrap();
    if id.is_multiple_of(REFUSED) {
        let refused = r#"{"error":{"code":-32005,"message":"full","data":{"kind":"overloaded","retryable":true}}}"#;
        let outcomes = vec![refused; payments.len()].join(",");
        out.send(format!(r#"{{"jsonrpc":"2.0","id":{id},"result":{{"outcomes":[{outcomes}]}}}}"#))
            .unwrap();
        return;
    }
    let ids: Vec<String> = payments
        .iter()
        .map(|payment| {
            let bytes = hex::decode(payment.as_str().unwrap()).unwrap();
            SignedPayment::from_bytes(&bytes, MAX_PAYMENT_BYTES).unwrap().payment.id().to_string()
        })
        .collect();
    let taken =
        |id: &String| format!(r#"{{"result":{{"id":"{id}","stage":"received","shard":"root"}}}}"#);
    let outcomes: Vec<String> = ids.iter().map(taken).collect();
    out.send(format!(
        r#"{{"jsonrpc":"2.0","id":{id},"result":{{"outcomes":[{}]}}}}"#,
        outcomes.join(",")
    ))
    .unwrap();
    let list = format!("\"{}\"", ids.join("\",\""));
    for subscriber in subscribers.lock().unwrap().iter() {
        for stage in ["certified", "final", "snapshotted"] {
            let text = format!(
                r#"{{"jsonrpc":"2.0","method":"smt_subscription","params":{{"subscription":"1","topic":"stages","event":{{"stage":"{stage}","epoch":null,"ids":[{list}]}}}}}}"#
            );
            subscriber.send(text).unwrap();
        }
    }
}
