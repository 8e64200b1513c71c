//! Two development networks side by side, and the other features of `smt-node dev`.

use crate::support::net::{LONG, LONG_MS, PROGRAM, Process, turn};
use crate::support::times::Times;
use smt_api::schema::WaitFor;
use smt_harness::Signal;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// The promise of a graceful stop, with room for a busy machine.
const STOP: Duration = Duration::from_secs(5);

fn ports(line: &serde_json::Value) -> BTreeSet<u16> {
    let urls = line["rpc"].as_array().unwrap().iter().map(|rpc| rpc["url"].as_str().unwrap());
    urls.map(|url| url.rsplit(':').next().unwrap().parse().unwrap()).collect()
}

/// One payment across shards where there are several, inside the only one otherwise.
fn takes_a_payment(line: &serde_json::Value, seq: u64) -> Duration {
    let net = Process::net(line);
    let shards = net.shards();
    let payer = net.person(shards[0], 0);
    let payee = if shards.len() == 1 {
        net.person(shards[0], 1)
    } else {
        net.person(*shards.last().unwrap(), 0)
    };
    let signed = net.sign(payer, seq, payee, 5);
    let begin = Instant::now();
    let last = net.endpoints.last().unwrap();
    net.check_final(&signed, &last.pay(&signed, WaitFor::Final));
    let took = begin.elapsed();
    last.pay(&signed, WaitFor::Credited);
    took
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn two_networks_run_side_by_side() {
    run_two_networks(Times::Unbounded);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_two_networks_stop_within_seconds() {
    run_two_networks(Times::Bounded);
}

fn run_two_networks(times: Times) {
    let _turn = turn();
    // Default ports: the second takes the next free ones.
    let mut first = Process::start(&["--seed", "1"], |_| {});
    let one = first.ready();
    let mut second = Process::start(&["--seed", "2"], |_| {});
    let two = second.ready();
    let (of_one, of_two) = (ports(&one), ports(&two));
    assert_eq!((of_one.len(), of_two.len()), (9, 9));
    assert!(of_one.is_disjoint(&of_two), "{of_one:?} {of_two:?}");
    println!("ports {of_one:?} and {of_two:?}");
    // Without a URL a command finds the node at the default port, where somebody else's may be.
    if of_one.contains(&9100) {
        let mut status = std::process::Command::new(PROGRAM);
        let output = status.args(["status", "--json"]).env("SMT_RPC", "").output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(text.contains(one["genesis"].as_str().unwrap()), "{text}");
    }
    assert_ne!(one["genesis"], two["genesis"]);
    takes_a_payment(&one, 0);
    takes_a_payment(&two, 0);
    // A payment for one network is none for the other.
    let (a, b) = (Process::net(&one), Process::net(&two));
    let shard = a.shards()[0];
    let signed = a.sign(a.person(shard, 1), 0, a.person(shard, 0), 5);
    let error = b.endpoints[0].submit(&signed, WaitFor::Final, LONG_MS).unwrap_err();
    assert_eq!(error.kind(), Some(smt_api::ErrorKind::WrongNetwork), "{error}");
    for process in [&mut first, &mut second] {
        let took = process.stop(Signal::INT);
        println!("stopped in {} ms", took.as_millis());
        times.check("a graceful stop", took, STOP);
    }
}

#[test]
fn a_state_directory_belongs_to_one_process_and_one_shape() {
    let _turn = turn();
    let home = tempfile::tempdir().unwrap();
    let state = home.path().join("net");
    let shown = state.to_str().unwrap();
    let mut first = Process::on(&state, &[], |_| {});
    let line = first.ready();
    takes_a_payment(&line, 0);
    let pid = first.pid().to_string();
    let mut second = Process::on(&state, &[], |_| {});
    second.refused(&[shown, &format!("is in use by process {pid}")]);
    assert_eq!(second.ended(LONG).0.code(), Some(1));
    // Neither may a second process throw away what the first one uses.
    Process::on(&state, &["--fresh"], |_| {}).refused(&[shown, &pid]);
    takes_a_payment(&line, 1);
    first.stop(Signal::INT);
    // Another shape: both are named.
    let mut other = Process::on(&state, &["--shards", "1"], |_| {});
    other.refused(&[shown, "3 shards", "1 shard ×", "--fresh"]);
    let mut other = Process::on(&state, &["--seed", "9"], |_| {});
    other.refused(&[shown, "seed 1", "seed 9"]);
    // The same shape goes on where it was.
    let mut again = Process::on(&state, &[], |_| {});
    let line = again.ready();
    assert_eq!(line["resumed"], true);
    takes_a_payment(&line, 2);
    again.stop(Signal::INT);
    // --fresh begins anew, also in another shape.
    let mut fresh = Process::on(&state, &["--fresh", "--shards", "1"], |_| {});
    let line = fresh.ready();
    assert_eq!(line["resumed"], false);
    assert_eq!(line["rpc"].as_array().unwrap().len(), 3);
    takes_a_payment(&line, 0);
    fresh.stop(Signal::INT);
    // A directory with something else in it is left alone.
    let foreign = home.path().join("foreign");
    std::fs::create_dir(&foreign).unwrap();
    std::fs::write(foreign.join("letter"), "dear").unwrap();
    for more in [&[][..], &["--fresh"]] {
        Process::on(&foreign, more, |_| {}).refused(&[foreign.to_str().unwrap()]);
    }
    assert_eq!(std::fs::read_to_string(foreign.join("letter")).unwrap(), "dear");
}

#[test]
#[ignore = "needs optimised code: scripts/test release"]
fn large_network_of_each_shape_takes_payments_and_folds_one_cut() {
    let _turn = turn();
    // The first has 81 replicas, each of which checks 27 headers an epoch.
    for (shards, replicas, epoch_ms) in
        [("27", "3", "6000"), ("1", "9", "1000"), ("3", "9", "1000")]
    {
        let shape =
            ["--rpc-port", "0", "--shards", shards, "--replicas", replicas, "--epoch-ms", epoch_ms];
        let mut process = Process::start(&shape, |_| {});
        let line = process.ready();
        let up = process.started.elapsed();
        let took = takes_a_payment(&line, 0);
        Process::net(&line).check_hierarchy();
        let stopped = process.stop(Signal::INT);
        println!(
            "{shards} shards × {replicas} replicas: ready after {} ms, a payment across them \
             final in {} ms, stopped in {} ms",
            up.as_millis(),
            took.as_millis(),
            stopped.as_millis()
        );
    }
}
