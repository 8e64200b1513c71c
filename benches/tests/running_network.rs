//! `smt-bench` against a network that it has not started. The book's page for operators has its own
//! test, in `node/tests/all/testnet_guide.rs`.

#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "tests"
)]

use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::Value;
use smt_api::methods::GetNodeInfo;
use smt_api::schema::Empty;
use smt_bench::network::target::Target;
use smt_bench::result::{Cause, Outcome, Verdict};
use smt_harness::{Process, eventually, probe};
use smt_types::ShardAddress;
use tempfile::TempDir;
use tokio::net::{TcpListener, TcpStream};

const BENCH: &str = env!("CARGO_BIN_EXE_smt-bench");
const TLS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../node/tests/vectors/tls");
const LONG: Duration = Duration::from_secs(120);
/// Makes the endpoints treat a client on this machine as a remote one.
const REMOTE: (&str, &str) = ("SMT_RPC_PROXIES", "127.0.0.1");
const EXEMPT: (&str, &str) = ("SMT_RPC_EXEMPT", "127.0.0.0/8");
const BALANCE: u64 = 1_000_000_000;

/// One shard, and a folder with the file `key` of one funded account.
struct Network {
    _node: Process,
    urls: Vec<String>,
    dir: TempDir,
}

impl Network {
    fn start(flags: &str, settings: &[(&str, &str)]) -> Network {
        let dir = tempfile::tempdir().unwrap();
        let key = hex::encode(smt_genesis::load_account(1, ShardAddress::ROOT, 0).seed());
        smt_base::durable::create(&dir.path().join("key"), key.as_bytes()).unwrap();
        let mut command = Command::new(Path::new(BENCH).with_file_name("smt-node"));
        let shards = if flags.contains("--shards") { "" } else { "--shards 1" };
        let line = format!(
            "dev --json {shards} --prove=false --rpc-port 0 --state state --balance {BALANCE} \
             {flags}"
        );
        command.args(line.split_whitespace()).envs(settings.iter().copied()).current_dir(&dir);
        let node = Process::spawn("the network", command, None).unwrap();
        let ready: Value = node.ready(LONG).unwrap();
        let urls: Vec<String> = ready["rpc"]
            .as_array()
            .unwrap()
            .iter()
            .map(|one| one["url"].as_str().unwrap().into())
            .collect();
        urls.iter().for_each(|url| probe::wait_ready(url, LONG).unwrap());
        Network { _node: node, urls, dir }
    }

    /// The exit code, standard output and standard error of `smt-bench`.
    fn bench(&self, line: &str) -> (i32, String, String) {
        let mut command = Command::new(BENCH);
        command
            .args(line.split_whitespace())
            .args(["--endpoints", &self.urls.join(",")])
            .current_dir(&self.dir);
        let output = command.env("SSL_CERT_FILE", format!("{TLS}/ca.pem")).output().unwrap();
        let [out, errors] =
            [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        println!("$ smt-bench {line}\n{errors}");
        (output.status.code().unwrap(), out, errors)
    }

    /// A run that has to succeed, and its report.
    fn tps(&self, flags: &str) -> (Outcome, String) {
        let (code, json, report) = self.bench(&format!("tps --json - --every-receipt 10 {flags}"));
        assert_eq!((code, json.lines().count()), (0, 1));
        (smt_bench::report::json::read(&json).unwrap(), report)
    }

    fn refusal(&self, line: &str) -> String {
        let (code, _, errors) = self.bench(line);
        assert_eq!(code, 1);
        errors
    }
}

/// Serves an endpoint at `https://localhost:PORT`.
async fn behind_tls(url: &str) -> String {
    let certificate = CertificateDer::from_pem_file(format!("{TLS}/server.pem")).unwrap();
    let key = PrivateKeyDer::from_pem_file(format!("{TLS}/server.key")).unwrap();
    #[allow(deprecated, reason = "the workspace uses ring")]
    let config = rustls::ServerConfig::builder_with_provider(Arc::new(
        rustls::crypto::ring::default_provider(),
    ));
    let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(
        config.with_single_cert(vec![certificate], key).unwrap(),
    ));
    let (listener, node) =
        (TcpListener::bind("127.0.0.1:0").await.unwrap(), url.replace("http://", ""));
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let (acceptor, node) = (acceptor.clone(), node.clone());
            tokio::spawn(async move {
                tokio::io::copy_bidirectional(
                    &mut acceptor.accept(client).await?,
                    &mut TcpStream::connect(node).await?,
                )
                .await
            });
        }
    });
    format!("https://localhost:{port}")
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn one_key_funds_two_runs_over_tls_and_loses_only_the_fees() {
    let mut network = Network::start("--accounts 1 --public-limits", &[]);
    let urls = Vec::from_iter(network.urls.iter().map(|url| url.parse().unwrap()));
    let target = Target::at(&urls, None).unwrap();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    network.urls = network.urls.iter().map(|url| runtime.block_on(behind_tls(url))).collect();
    let (key, fee) =
        (smt_genesis::load_account(1, ShardAddress::ROOT, 0), target.genesis.limits.fee().0);
    let held = || target.account(&key.public().address()).unwrap();

    assert!(network.refusal("tps --accounts 30").contains("--key-file"));
    let poor = network.refusal("tps --key-file key --accounts 30 --closed 10 --budget 1000000000");
    assert!(poor.contains("the key has 1,000,000,000 base units, but this run needs"));
    assert_eq!(held().seq, 0);

    let flags = "--key-file key --accounts 30 --rate 20 --warm-up 0 --duration 3 --give-up 60";
    let (first, report) = network.tps(&format!("{flags} --budget 600"));
    assert!(report.contains("30 of 30 accounts need money"));
    let (second, report) = network.tps(flags);
    assert!(report.contains("0 of 30 accounts need money") && held().seq == 1);
    for run in [&first, &second] {
        assert!(run.checks.all().iter().all(|(_, check)| check.verdict == Verdict::Pass));
        assert_eq!((run.counts.r#final, run.busiest_threads.len()), (60, 3));
    }

    assert_eq!(network.bench("refund --key-file key").0, 0);
    // The grant, the top-ups, the load and the refunds.
    let left = BALANCE - (1 + 30 + 120 + 30) * fee;
    eventually("the refund", LONG, || {
        if held().balance == left { Ok(()) } else { Err(held().balance) }
    })
    .unwrap();
    assert!(
        fee > 0 && network.bench("refund --key-file key").1.starts_with("returned 0 base units")
    );
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_rate_limit_is_named_first_and_an_exempt_generator_meets_none() {
    let flags = "--accounts 300 --rate 100 --warm-up 0 --duration 4";
    let limited = [REMOTE, ("SMT_RPC_RATE_PER_S", "200"), ("SMT_RPC_RATE_BURST_MS", "1000")];
    let (code, report, _) = Network::start("--accounts 300", &limited)
        .bench(&format!("tps {flags} --give-up 1 --require rate>=95"));
    let first = report.split("\n\n").next().unwrap();
    assert!(
        code == 99 && first.contains("rpc.rate_per_s") && first.contains("rpc.exempt"),
        "{code}: {report}"
    );

    let network = Network::start("--accounts 300", &[&limited[..], &[EXEMPT]].concat());
    let (run, _) = network.tps(&format!("{flags} --give-up 60 --require failed<=0"));
    assert!(
        run.limit.unwrap().cause != Cause::RateLimit
            && !run.counts.refusals.contains_key("rate_limited")
    );
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn one_public_url_is_enough_for_three_shards() {
    let mut network =
        Network::start("--shards 3 --replicas 4 --accounts 1 --public-limits", &[REMOTE]);
    network.urls.truncate(1);
    let key = smt_genesis::load_accounts(1, 1, 0).remove(0);
    std::fs::write(network.dir.path().join("key"), hex::encode(key.seed())).unwrap();

    let flags = "--key-file key --accounts 20 --rate 10 --warm-up 0 --duration 3 --give-up 60";
    let (run, report) = network.tps(flags);
    assert_eq!((run.counts.offered, run.counts.r#final), (90, 90));
    assert!(run.counts.cross_shard > 40 && run.latency_ms.certified.is_none());
    assert!(report.contains("4 seats, prices, 67 % crossing between 3 shards, 60 accounts"));
    assert!(report.contains("not made: equal roots; passed: accounting, conservation,"));
    assert_eq!(run.checks.balances.verdict, Verdict::Pass);
    assert_eq!(run.checks.receipts_checked.verdict, Verdict::Pass);
    assert_eq!(network.bench("refund --key-file key").0, 0);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn the_load_calls_an_object() {
    let network = Network::start("--accounts 30", &[]);
    let table = smt_api::Client::new(network.urls[0].parse().unwrap())
        .call::<GetNodeInfo>(&Empty {})
        .unwrap()
        .object;
    let flags = format!(
        "--accounts 30 --rate 5 --warm-up 0 --duration 3 --give-up 60 --call-rate 20 --call \
         {table}"
    );
    assert!(network.refusal(&format!("tps {flags} sum")).contains("those are: "));
    assert!(network.refusal(&format!("tps {flags} add n")).contains("add takes 2 arguments"));
    let calls = network.tps(&format!("{flags} add n 2 --require failed<=0")).0.calls.unwrap();
    assert_eq!(calls.latency_ms.unwrap().count, 60);
    let mut read = Command::new(Path::new(BENCH).with_file_name("smt-node"));
    read.args(
        format!(
            "object call {table} add n 0 --key-file key --wallet-dir wallet --rpc {}",
            network.urls[0]
        )
        .split(' '),
    );
    // One more call comes before the load.
    assert_eq!(smt_harness::output(read.current_dir(&network.dir)).unwrap().trim(), "122");
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_an_exempt_generator_reaches_nine_tenths_of_its_local_rate() {
    let rate = |settings: &[(&str, &str)]| {
        let network = Network::start("--accounts 12000", settings);
        network.tps("--accounts 12000 --closed 4000 --warm-up 2 --duration 6").0.rate()
    };
    let mut ratios = [(); 3].map(|()| rate(&[REMOTE, EXEMPT]) / rate(&[]));
    ratios.sort_by(f64::total_cmp);
    println!("remote and exempt over local: {ratios:.2?}");
    assert!(ratios[1] >= 0.9, "{ratios:?}");
}
