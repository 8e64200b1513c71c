//! One replica of four lies in its answers, as a seed draws it. A late replica and a follower must
//! still reach the true state and fill their archives, and no client may get a false final error.
//!
//! `scripts/test lying-replica` runs seeds for a given time.

use crate::support::join::{Home, Network, Running, SEED};
use crate::support::liar::{Inside, LIES, Liar, Lie, SUBJECTS};
use crate::support::net::{
    Caller, Endpoint, LONG, Net, Rng, cbor, eventually, node, seed, smt, turn, wire,
};
use serde_json::{Value, json};
use smt_api::client::ClientError;
use smt_api::schema::WaitFor;
use smt_genesis::load_account;
use smt_harness::{Signal, output, probe};
use smt_ledger::objects::KeyValue;
use smt_types::message::NodeId;
use smt_types::{Canonical as _, ShardAddress, SignedPayment};
use std::collections::BTreeMap;
use std::process::Command;
use std::time::{Duration, Instant};

const BALANCE: u64 = 1_000_000;

/// How often the liars have told each lie about each subject.
type Told = BTreeMap<(&'static str, Lie), usize>;

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_replica_that_lies_in_its_answers_misleads_nobody() {
    let _turn = turn();
    let (first, began, mut told) = (seed("the first liar", 0), Instant::now(), Told::new());
    let minutes: u64 = std::env::var("SMT_TEST_MINUTES").map_or(0, |text| text.parse().unwrap());
    for seed in first.. {
        println!("to repeat the next seed: scripts/test lying-replica --seed {seed}");
        play(seed).into_iter().for_each(|(lie, count)| *told.entry(lie).or_default() += count);
        if began.elapsed().as_secs() >= minutes * 60 {
            println!("{} seeds in {:.0?}; lies: {told:?}", seed - first + 1, began.elapsed());
            break;
        }
    }
    assert!(!told.is_empty(), "nobody has asked the liar");
    for lie in SUBJECTS.into_iter().flat_map(|subject| LIES.map(|lie| (subject, lie))) {
        assert!(minutes < 30 || told.contains_key(&lie), "no seed has {lie:?}");
    }
}

fn play(seed: u64) -> Told {
    let mut rng = Rng(seed);
    let home = Home::empty(if seed % 5 == 1 { "3" } else { "1" }, 4);
    // So many accounts take several chunks.
    let flags = format!("--seed {SEED} --epoch-ms 200 --accounts 5000 --balance {BALANCE}");
    output(&mut home.genesis(&flags)).unwrap();
    // Consecutive seeds give each seat each lie, and begin with the seats that are asked most: a
    // follower asks the last one first, and an archive the first.
    let (round, lie) = (seed as usize / LIES.len(), LIES[seed as usize % LIES.len()]);
    let (lying, shard) = ([0, 3, 0, 3, 1, 2][round % 6], home.nodes()[0].shard);
    let (late, follower) =
        (node(shard, (lying + 1 + rng.below(3) as u8) % 4), NodeId::follower(shard));
    let liar = Liar::draw(lie, Rng(rng.next()));
    println!("seat {lying} lies, {late} is late: {:?}", liar.lock().unwrap().habits);

    let command = |node: NodeId| {
        let mut command: Command = match node.is_follower() {
            true => home.node(node, &format!("--follow {shard} --rpc 127.0.0.1:0")),
            false => home.listed(node),
        };
        if node.is_follower() {
            command.arg("--address-book").arg(home.path("net/network.toml"));
        }
        command.arg("--archive").arg(home.state(node).join("archive"));
        command
    };
    let early: Vec<NodeId> = home.nodes().into_iter().filter(|it| *it != late).collect();
    prune_first_epochs(early.iter().filter(|it| it.shard == shard).map(|it| (*it, command(*it))));

    let (liars, honest): (Vec<_>, Vec<_>) = early.into_iter().partition(|it| it.replica.0 == lying);
    let start = |node| Inside::start(&command(node), Some(Liar::wrapper(&liar)));
    let liars: Vec<Inside> = liars.into_iter().map(start).collect();
    let start = |node| (node, Running::start(command(node)));
    let mut network = Network { running: honest.into_iter().map(start).collect() };
    let accounts = ShardAddress::all(shard.level())
        .flat_map(|of| (0..2).map(move |i| load_account(SEED, of, i)));
    let net = Net::attach(network.endpoints(), accounts.collect(), BALANCE);
    net.wait_ready();
    let mut client =
        Client { net: &net, seq: 0, caller: Caller::new(&net.endpoints[0], rng.key()) };
    (0..10).for_each(|_| drop(client.pay_and_call(&net.endpoints[0])));

    // Both newcomers fetch a state, stream the cuts after it, and fetch the epochs before it.
    for node in [late, follower] {
        network.running.insert(node, Running::start(command(node)));
    }
    let at = |network: &Network, node| Endpoint::new(node, network.running[&node].rpc.clone());
    for node in [late, follower] {
        eventually(&format!("{node} is ready"), LONG, || {
            client.pay_and_call(&net.endpoints[0]);
            probe::wait_ready(&network.running[&node].rpc, Duration::ZERO)
        });
        assert_eq!(metric(&at(&network, node), "smt_states_fetched_total"), 1.0, "{node}");
    }

    for round in 0..3 {
        // An endpoint of another shard asks the seat with its own index first. The liar's is honest
        // towards its own clients.
        let distant = liars.get(1).map(|it| format!("http://{}", it.member().rpc()));
        let distant = distant.map(|url| Endpoint::new(follower, url));
        for endpoint in [at(&network, follower)].iter().chain(&distant) {
            (0..2).for_each(|_| client.use_all_methods(endpoint, &at(&network, late)));
        }
        // A pause makes the late replica stream again, and a restart makes the follower forget whom
        // it prefers. It also loses its archive, and so fetches segments again.
        let paused = network.running.get_mut(&late).unwrap();
        paused.process.signal(Signal::STOP);
        net.endpoints[0].wait_epoch(net.endpoints[0].info().unwrap().epoch.0 + 4 + round);
        paused.process.signal(Signal::CONT);
        drop(network.running.remove(&follower));
        drop(std::fs::remove_dir_all(home.state(follower).join("archive")));
        network.running.insert(follower, Running::start(command(follower)));
        probe::wait_ready(&network.running[&follower].rpc, LONG).unwrap();
    }

    for node in [late, follower] {
        check_state_and_archive(&home, &at(&network, node), &net.endpoints[0]);
    }
    drop((network, liars));
    std::mem::take(&mut liar.lock().unwrap().told)
}

/// Runs a shard until its stores have lost their first epochs, so that nobody can catch up from
/// genesis without fetching a state.
fn prune_first_epochs(replicas: impl Iterator<Item = (NodeId, Command)>) {
    let start = |(node, mut command): (NodeId, Command)| {
        command.args(["--retain-epochs", "64"]);
        (node, Running::start(command))
    };
    let network = Network { running: replicas.map(start).collect() };
    for replica in network.endpoints() {
        replica.wait_epoch(90);
    }
}

fn metric(endpoint: &Endpoint, name: &str) -> f64 {
    probe::metrics(endpoint.client.url(), name).unwrap()[0].1
}

/// Checks that `newcomer` has executed the same cut as `honest`, and has all epochs in its archive.
fn check_state_and_archive(home: &Home, newcomer: &Endpoint, honest: &Endpoint) {
    let (node, info) = (newcomer.node, honest.info().unwrap());
    newcomer.wait_epoch(info.epoch.0 + 1);
    let root = |at: &Endpoint| {
        eventually("a header", LONG, || at.snapshot(node.shard, Some(info.epoch.0))).state_root
    };
    assert_eq!(root(newcomer), root(honest), "{node}");
    let metric = |name| metric(newcomer, name);
    assert_eq!(metric("smt_false_sum") + metric("smt_other_shard_forked"), 0.0);
    eventually(&format!("the archive of {node} is whole"), LONG, || {
        let found = ["smt_archive_missing_epochs", "smt_archive_last_epoch"].map(metric);
        if found[0] > 0.0 || found[1] < info.epoch.0 as f64 {
            return Err(format!("{found:?}"));
        }
        let mut verify =
            smt(&["archive", "verify", "--genesis-hash", &info.genesis_hash.to_string()]);
        output(verify.arg(home.state(node).join("archive"))).map_err(|error| error.to_string())
    });
}

/// Somebody in the first shard who repeats each request until it has an answer.
struct Client<'a> {
    net: &'a Net,
    seq: u64,
    caller: Caller,
}

impl Client<'_> {
    /// Makes a payment to the last shard and a call, and returns the payment and the call's id.
    /// Clients verify receipts, so a false one only costs a repetition.
    fn pay_and_call(&mut self, at: &Endpoint) -> (SignedPayment, Value) {
        let Net { people, endpoints, .. } = self.net;
        let signed = self.net.sign(&people[0], self.seq, people.last().unwrap(), 1);
        self.seq += 1;
        let request =
            json!({ "payment": wire(&signed), "wait": WaitFor::Final, "timeout_ms": 3_000 });
        ask(at, "smt_submitTransaction", &request, |reply| self.proves(reply, &signed));
        // One replica's word is enough for the success of a call, so check at an honest one.
        let operation = self.caller.sign("add", &json!(["n", 1]));
        self.caller.seq += 1;
        let request =
            json!({ "operation": hex::encode(operation.to_bytes()), "timeout_ms": 3_000 });
        ask(at, "smt_submitOperation", &request, |_| true);
        let count = endpoints[0].read(&self.caller.object, "get", &json!(["n"]));
        assert_eq!(count, self.caller.seq.to_string());
        (signed, json!(operation.operation.id().0.to_hex()))
    }

    fn proves(&self, reply: &Value, signed: &SignedPayment) -> bool {
        let receipt = hex::decode(reply["receipt"].as_str().unwrap_or_default()).unwrap();
        self.net.verify(&receipt).is_ok_and(|shown| shown.payment() == signed)
    }

    /// Pays and calls at `at`, and then asks it about that in every way. All honest replicas have
    /// the answers by then, including `late`, so any final error is false.
    fn use_all_methods(&mut self, at: &Endpoint, late: &Endpoint) {
        let (signed, operation) = self.pay_and_call(at);
        let (honest, payer) = (&self.net.endpoints[0], &self.net.people[0]);
        let epoch = honest.info().unwrap().epoch.0 + 2;
        self.net.of(payer.shard).chain([late]).for_each(|replica| replica.wait_epoch(epoch + 1));

        let (id, address) =
            (json!({ "id": signed.payment.id().0.to_hex() }), json!({ "address": payer.text() }));
        let (object, shard) = (&self.caller.object, payer.shard.to_string());
        let read = json!({ "object": object, "method": KeyValue::method("get"), "arguments": cbor(&["n"]) });
        let queries = [
            ("smt_getTransaction", &id),
            ("smt_getTiming", &id),
            ("smt_getSeqProof", &id),
            ("smt_getAccount", &address),
            ("smt_getAccountHistory", &address),
            ("smt_getProof", &address),
            ("smt_getOperation", &json!({ "id": operation })),
            ("smt_getObject", &json!({ "object": object })),
            ("smt_readObject", &read),
            ("smt_getHandOvers", &json!({ "shard": shard })),
            ("smt_getActivity", &json!({})),
            ("smt_getGlobalCut", &json!({})),
        ];
        for (method, request) in queries.iter().cycle().take(3 * queries.len()) {
            ask(at, method, request, |_| true);
        }
        ask(at, "smt_getReceipt", &id, |reply| self.proves(reply, &signed));
        // The endpoint verifies headers itself, so its first one has to be true.
        let request = json!({ "shard": shard, "epoch": epoch.to_string() });
        let [shown, true_one] =
            [at, honest].map(|at| ask(at, "smt_getSnapshot", &request, |_| true));
        assert_eq!(
            [&shown["header"], &shown["state_root"]],
            [&true_one["header"], &true_one["state_root"]]
        );
    }
}

/// Repeats a request until its reply `is_true`. A final error fails the test.
#[track_caller]
fn ask(
    at: &Endpoint,
    method: &'static str,
    request: &Value,
    is_true: impl Fn(&Value) -> bool,
) -> Value {
    eventually(method, LONG, || match at.client.call_value(method, request.clone()) {
        Ok(reply) if is_true(&reply) => Ok(reply),
        Err(ClientError::Rpc(error)) if !error.retryable || !error.kind.retryable() => {
            panic!("{method} {request} has got the false final error {error:?}")
        }
        other => Err(format!("{other:?}")),
    })
}
