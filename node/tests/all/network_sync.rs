//! Replicas without their state fetch it from others. They vote only if none of their signed
//! records is lost.

use crate::pruning::{retain, wait_pruned};
use crate::support::dropsync::Disk;
use crate::support::join::{BALANCE, Home, Network, Running, SEED, meshed, pay};
use crate::support::net::{Caller, Endpoint, LONG, LONG_MS, Process, eventually, smt, turn};
use crate::support::times::Times;
use serde_json::json;
use smt_api::ErrorKind;
use smt_api::methods::{GetActivity, GetOperations, GetProof};
use smt_api::schema::{
    ActivityQuery, ByAddress, NodeInfo, OperationsQuery, Readiness, Stage, WaitFor,
};
use smt_api::wire::Decimal;
use smt_consensus::Ledger as _;
use smt_daemon::run::replica_files::read_genesis;
use smt_genesis::network_of;
use smt_gossip::{
    Admission, Bytes, Challenge, PeerAddr, PeerRole, SwarmConfig, SwarmEvent, keypair_from_seed,
    spawn,
};
use smt_harness::{Signal, probe};
use smt_ledger::{AccountProof, MAX_ACCOUNT_PROOF_BYTES, ShardLedger};
use smt_replica::peers::{forwarded, tag};
use smt_store::{Store, StoreContext};
use smt_types::message::NodeId;
use smt_types::{Canonical, ShardAddress, SnapshotHeader};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// Some epochs.
const FAR: u64 = 10;

/// Guests whose questions are answered when nobody waits any more.
struct Strangers {
    _runtime: tokio::runtime::Runtime,
    asked: Arc<AtomicUsize>,
}

#[derive(Debug)]
struct Stranger;

impl Admission for Stranger {
    fn introduce(&self, _: &Challenge) -> Vec<u8> {
        vec![0]
    }
    fn judge(&self, challenge: &Challenge, _: &[u8]) -> Result<PeerRole, String> {
        Ok(PeerRole::Member(challenge.speaker.to_bytes()))
    }
}

/// Encodes a request with `count` calls that wait for a credit that never comes.
fn waiting_calls(count: usize) -> Bytes {
    let call = || forwarded::Call {
        id: 0,
        method: forwarded::WAIT_CREDITED.to_owned(),
        params: json!({ "ids": ["01".repeat(32)] }).to_string().into_bytes(),
        timeout_ms: 60_000,
        load: 1,
        client: 0,
        viewer: None,
    };
    forwarded::encode_request(std::iter::repeat_with(call).take(count).collect())
}

impl Strangers {
    /// Nine for each of `peers`, each with two calls that wait.
    fn come(home: &Home, peers: &[PeerAddr]) -> Strangers {
        let (network, genesis_hash) =
            network_of(&read_genesis(&home.path("net/genesis.bin")).unwrap()).unwrap();
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let asked = Arc::new(AtomicUsize::new(0));
        for (number, to) in peers.iter().cycle().take(9 * peers.len()).enumerate() {
            let mut seed = [0xe7; 32];
            seed[..8].copy_from_slice(&(number as u64).to_le_bytes());
            let keypair = keypair_from_seed(&mut seed).unwrap();
            let tag = tag(network.id, genesis_hash);
            let config = SwarmConfig {
                ask_only: true,
                ..SwarmConfig::loopback(keypair, tag, Arc::new(Stranger), &[])
            };
            let (asked, to) = (asked.clone(), to.clone());
            runtime.spawn(async move {
                let (swarm, mut events) = spawn(config).await.unwrap();
                swarm.add_peer(to.clone());
                while !matches!(events.recv().await, Some(SwarmEvent::Connected(_))) {}
                let ask = || async {
                    let (mut unsent, mut is_counted) = (1, false);
                    loop {
                        let request = waiting_calls(unsent);
                        if let Ok(response) = swarm.request(to.peer, request, LONG).await {
                            // Replace each call that has ended.
                            unsent = forwarded::decode_response(&response).unwrap().len();
                            asked.fetch_add(usize::from(!is_counted), Ordering::Relaxed);
                            is_counted = true;
                        }
                        tokio::time::sleep(Duration::from_millis(20)).await;
                    }
                };
                futures::future::join3(ask(), ask(), async {
                    while events.recv().await.is_some() {}
                })
                .await;
            });
        }
        Strangers { _runtime: runtime, asked }
    }

    /// Waits until the replicas have accepted the requests of all of them.
    fn wait(&self) {
        eventually("strangers ask", LONG, || match self.asked.load(Ordering::Relaxed) {
            asked if asked >= 2 * 9 * 9 => Ok(()),
            asked => Err(asked),
        });
    }
}

/// With its progress on standard error.
fn telling(mut command: Command) -> Command {
    command.args(["--log", "smt_node=info"]);
    command
}

/// Waits until a replica says that it will not vote, and why.
fn wait_silent(endpoint: &Endpoint, words: &str) -> NodeInfo {
    endpoint.wait_until(&format!("does not vote: {words}"), |info| {
        info.readiness == Readiness::Stopped
            && info.readiness_reasons.iter().any(|reason| reason.contains(words))
    })
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_new_replica_takes_the_state_of_its_shard_and_votes() {
    let _turn = turn();
    let home = Home::paced("3", SEED, 150);
    let nodes = home.nodes();
    // The last replica of the first shard comes late.
    let (late, first) = (nodes[2], nodes[0]);
    let mut network = Network::among(&home, |node| *node != late, retain);
    let bootnode = network.running[&first].peer.clone();
    let net = network.net();
    let shards = net.shards();
    let [alice, bob] = net.pair(shards[0]);
    let far = net.person(shards[1], 0).clone();
    pay(&net, first, &alice, 0, &bob);
    pay(&net, first, &alice, 1, &far);
    pay(&net, nodes[3], &far, 0, &alice);
    // Nobody can give it the first cuts any more.
    for node in [first, nodes[1]] {
        wait_pruned(net.at(node), 1);
    }
    pay(&net, first, &bob, 0, &alice);
    let mut caller = Caller::new(net.at(first), alice.key.clone());
    caller.call(net.at(first), "put", &json!(["colour", "red"]));

    let new = Running::start(telling(home.run(late, &[&bootnode])));
    network.running.insert(late, new);
    let net = network.net();
    network.running[&late].process.wait_error("continues from a fetched state");
    net.at(late).expect_account(&alice, BALANCE - 10 + 10, 2);
    // It has no header from before its state.
    net.check_same_history(0);

    // Another replica of the shard hangs. A node that always asks it first gets the shard's
    // activity from the new one.
    let mut hanging = network.running.remove(&nodes[1]).unwrap();
    hanging.process.signal(Signal::STOP);
    eventually("all shards answer", LONG, || {
        match net.at(nodes[4]).client.call::<GetActivity>(&ActivityQuery::default()) {
            Ok(activity) if activity.silent.is_empty() => Ok(()),
            other => Err(format!("{other:?}")),
        }
    });
    // Then it is gone: two of three are a quorum only if the new one votes, on the right state.
    hanging.process.kill();
    let net = network.net();
    pay(&net, late, &alice, 2, &far);
    pay(&net, nodes[4], &far, 1, &bob);
    net.wait_nothing_in_flight();
    net.at(late).expect_account(&bob, BALANCE + 5 - 5 + 5, 1);
    assert_eq!(net.at(late).read(&caller.object, "get", &json!(["colour"])), "red");
    assert_eq!(caller.call(net.at(late), "add", &json!(["n", 5])).0, 5);
    // It comes back from its own store and needs none of that.
    drop(network.running.remove(&late));
    network.running.insert(late, Running::start(telling(home.run(late, &[]))));
    let net = network.net();
    pay(&net, first, &alice, 3, &bob);
    assert!(!network.running[&late].process.errors().contains("fetched state"));
    net.check_same_history(1);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn the_newest_operations_end_where_a_replica_has_missed_some() {
    let _turn = turn();
    let home = Home::paced("1", SEED, 100);
    let (first, away) = (home.nodes()[0], home.nodes()[2]);
    let mut network = Network::start_with(&home, retain);
    let net = network.net();
    let mut caller = Caller::new(net.at(first), net.people[0].key.clone());
    let query = OperationsQuery {
        object: caller.object.clone(),
        from: None,
        before: Some(Decimal(u64::MAX)),
        limit: None,
    };
    let mut add = |at: &Endpoint| caller.call(at, "add", &json!(["n", 1])).1;
    add(net.at(away));
    net.at(away).wait_epoch(net.at(away).info().unwrap().epoch.0 + 3);
    drop(network.running.remove(&away));
    add(net.at(first));
    let missed = net.at(first).info().unwrap().epoch.0 + 3;
    for endpoint in &network.net().endpoints {
        wait_pruned(endpoint, missed);
    }

    // It deletes nothing from now on, so it still has the first operation.
    let back = Running::start(telling(home.run(away, &[&network.running[&first].peer])));
    back.process.wait_error("continues from a fetched state");
    let (endpoint, last) = (Endpoint::new(away, back.rpc.clone()), add(net.at(first)));
    eventually("only the operation after the gap", LONG, || {
        match endpoint.client.call::<GetOperations>(&query) {
            Ok(page) if page.operations.iter().map(|operation| operation.ordinal.0).eq([last]) => {
                Ok(())
            }
            other => Err(format!("{other:?}")),
        }
    });
}

#[test]
fn a_replica_that_lost_its_store_follows_and_does_not_vote_again() {
    let _turn = turn();
    let (home, nodes, mut network, net) = meshed("1");
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, nodes[1], &alice, 0, &bob);
    net.at(nodes[0]).wait_epoch(FAR);
    drop(network.running.remove(&nodes[1]));
    std::fs::remove_dir_all(home.state(nodes[1])).unwrap();
    // Its operator wrongly declares a first start, so only the peers' records can stop it.
    smt_harness::output(&mut home.first_start(nodes[1])).unwrap();
    let bootnode = network.running[&nodes[0]].peer.clone();
    for _ in 0..2 {
        let lost = Running::start(telling(home.run(nodes[1], &[&bootnode])));
        let endpoint = Endpoint::new(nodes[1], lost.rpc.clone());
        let info = wait_silent(&endpoint, "signed by this replica that its store lacks");
        // It has the state and follows the others.
        endpoint.expect_account(&bob, BALANCE + 5, 0);
        endpoint.wait_epoch(info.epoch.0.max(FAR) + 4);
    }
}

#[test]
fn two_live_nodes_with_one_consensus_key_both_stop_voting() {
    let _turn = turn();
    let (home, nodes, network, net) = meshed("1");
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, nodes[2], &alice, 0, &bob);
    // The same keys, another machine: an identity and a store of its own.
    let elsewhere = Home::empty("1", 3);
    std::fs::create_dir(elsewhere.path("net")).unwrap();
    for part in ["genesis.bin", "keys"] {
        std::os::unix::fs::symlink(home.path("net").join(part), elsewhere.path("net").join(part))
            .unwrap();
    }
    elsewhere.init(nodes[2]);
    let twin = Running::start(elsewhere.run(nodes[2], &[&network.running[&nodes[0]].peer]));
    let first = Endpoint::new(nodes[2], network.running[&nodes[2]].rpc.clone());
    wait_silent(&Endpoint::new(nodes[2], twin.rpc.clone()), "this replica");
    wait_silent(&first, "this replica");
    // The others are a quorum, and nobody has signed two things.
    pay(&net, nodes[0], &alice, 1, &bob);
    assert!(net.at(nodes[0]).accused().unwrap().is_empty());
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_follower_serves_proofs_and_passes_payments_on() {
    serve_as_a_follower(Times::Unbounded);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_neither_strangers_nor_a_hanging_replica_delay_a_follower() {
    serve_as_a_follower(Times::Bounded);
}

fn serve_as_a_follower(times: Times) {
    let _turn = turn();
    let home = Home::paced("3", SEED, 150);
    let nodes = home.nodes();
    let mut network = Network::start_with(&home, retain);
    let net = network.net();
    let shards = net.shards();
    let [alice, bob] = net.pair(shards[0]);
    let far = net.person(shards[2], 0).clone();
    pay(&net, nodes[0], &alice, 0, &bob);
    // Nobody can give it the first cuts any more.
    for node in &nodes[..3] {
        wait_pruned(net.at(*node), 1);
    }
    // Through one replica of another shard; no key, no place in any book.
    let follow = |more: &[&str]| {
        let mut command = home.node("follower", "--rpc 127.0.0.1:0 --follow 0");
        command.args(more);
        command
    };
    let mut follower =
        Running::start(telling(follow(&["--bootnode", &network.running[&nodes[4]].peer])));
    let place = NodeId::follower(shards[0]);
    let wait_ready = |follower: &Running| {
        let endpoint = Endpoint::new(place, follower.rpc.clone());
        endpoint.wait_until("is ready", |info| {
            info.readiness == Readiness::Ready && info.epoch.0 >= FAR
        });
        endpoint
    };
    let endpoint = wait_ready(&follower);
    follower.process.wait_error("continues from a fetched state");
    // Payments of its shard and of others, within and between shards, final and credited.
    let mut with_it = net.clone();
    with_it.endpoints = vec![endpoint.clone()];
    pay(&with_it, place, &alice, 1, &bob);
    pay(&with_it, place, &far, 0, &alice);
    let last = net.sign(&bob, 0, &far, 7);
    endpoint.pay(&last, WaitFor::Credited);
    endpoint.expect_account(&bob, BALANCE + 10 - 7, 1);
    assert_eq!(endpoint.transaction(last.payment.id()).unwrap().stage, Stage::Credited);
    // So do operations on shared objects.
    let mut caller = Caller::new(&endpoint, alice.key.clone());
    caller.call(&endpoint, "put", &json!(["colour", "red"]));
    assert_eq!(endpoint.read(&caller.object, "get", &json!(["colour"])), "red");
    // Even the longest, which the follower forwards in hexadecimal.
    caller.call(
        &endpoint,
        "put",
        &json!(["k", "v".repeat(smt_types::operation::MAX_ARGUMENT_BYTES - 6)]),
    );
    // It has computed the same state, and proves accounts of its own shard by itself.
    let mut both = net.clone();
    both.endpoints.push(endpoint.clone());
    both.check_same_history(1);
    both.wait_nothing_in_flight();
    let address = bob.text();
    eventually("a proof of the new balance", LONG, || {
        let proof = endpoint.client.call::<GetProof>(&ByAddress { address: address.clone() });
        let proof = proof.map_err(|error| error.to_string())?;
        let header = SnapshotHeader::from_bytes(&proof.header.0, 4096).unwrap();
        let shown = AccountProof::from_bytes(&proof.proof.0, MAX_ACCOUNT_PROOF_BYTES).unwrap();
        let account = shown.verify(&header, &bob.address).unwrap().account().unwrap();
        if account.balance.0 == BALANCE + 3 { Ok(()) } else { Err(format!("{account:?}")) }
    });
    // Where bounds on time apply, the first attempt to read has to succeed.
    let read_far = || {
        drop(eventually("a distant account", times.limit(Duration::ZERO), || {
            endpoint.account(&far)
        }))
    };
    let limit_ms = |bound_ms: u32| if times == Times::Bounded { bound_ms } else { LONG_MS };

    // Neither strangers who wait at every replica for what never comes, nor clients of its own who
    // do, take its places.
    let peers: Vec<PeerAddr> =
        network.running.values().map(|running| running.peer.parse().unwrap()).collect();
    let strangers = Strangers::come(&home, &peers);
    let early: Vec<_> = (5..15).map(|seq| net.sign(&far, seq, &bob, 1)).collect();
    std::thread::scope(|scope| {
        let waiting = early
            .iter()
            .map(|signed| scope.spawn(|| endpoint.submit(signed, WaitFor::Final, 3_000)));
        let waiting: Vec<_> = waiting.collect();
        strangers.wait();
        for _ in 0..20 {
            read_far();
        }
        endpoint.submit(&net.sign(&far, 1, &alice, 1), WaitFor::Final, limit_ms(5_000)).unwrap();
        for client in waiting {
            let error = client.join().unwrap().unwrap_err();
            // That each of these clients gets a place within its three seconds is a bound on time.
            let had_no_place =
                times == Times::Unbounded && error.kind() == Some(ErrorKind::Overloaded);
            let has_waited =
                [Some(ErrorKind::Timeout), Some(ErrorKind::Expired)].contains(&error.kind());
            assert!(has_waited || had_no_place, "{error}");
        }
    });
    drop(strangers);
    // No replica that hangs silences its shard, even before lost pings end its connection. The
    // follower is connected to two of that shard's replicas, and asks the lower one first.
    let is_connected = |node: &&NodeId| {
        let found =
            probe::metrics(&follower.rpc, &format!("smt_peer_connected{{replica=\"{node}\"}}"))
                .unwrap();
        found.iter().any(|(_, value)| *value > 0.0)
    };
    let hanging = &mut network
        .running
        .get_mut(nodes[6..].iter().find(is_connected).unwrap())
        .unwrap()
        .process;
    hanging.signal(Signal::STOP);
    // The follower has room for two requests to each replica.
    for _ in 0..2 {
        read_far();
    }
    endpoint.submit(&net.sign(&far, 2, &alice, 1), WaitFor::Final, limit_ms(20_000)).unwrap();
    hanging.signal(Signal::CONT);
    // Started again, it goes on from its own store, by the addresses that it has kept.
    follower.process.kill();
    follower = Running::start(telling(follow(&[])));
    let endpoint = wait_ready(&follower);
    endpoint.expect_account(&bob, BALANCE + 3, 1);
    assert!(!follower.process.errors().contains("fetched state"), "{}", follower.process.errors());

    Process::spawn(follow(&["--keys", "some.key"])).refused(&["follow", "keys"]);
    Process::spawn(home.node("nowhere", "--rpc 127.0.0.1:0 --follow 0.1"))
        .refused(&["no shard 0.1", "3"]);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_snapshot_is_exported_checked_and_started_from() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let nodes = home.nodes();
    let mut network = Network::start(&home);
    let net = network.net();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, nodes[0], &alice, 0, &bob);
    let mut caller = Caller::new(net.at(nodes[0]), alice.key.clone());
    caller.call(net.at(nodes[0]), "put", &json!(["colour", "red"]));
    net.at(nodes[0]).wait_epoch(4);
    let snapshot = |words: &[&str], more: &[(&str, std::path::PathBuf)]| {
        let mut command = smt(&["db"]);
        command.args(words).arg("--genesis").arg(home.path("net/genesis.bin"));
        for (flag, value) in more {
            command.arg(flag).arg(value);
        }
        command
    };
    let done = |mut command: Command| smt_harness::output(&mut command).unwrap();
    let file = home.path("of-running");
    let text = file.to_str().unwrap().to_owned();
    let peer = network.running[&nodes[1]].peer.clone();
    let said = done(snapshot(&["export", &text, "--shard", "root", "--from", &peer], &[]));
    assert!(said.contains("accounts"), "{said}");

    // Of a store that nobody uses; one that is in use is refused.
    let own = [("--state", home.state(nodes[2])), ("--keys", home.keys(nodes[2]))];
    let second = home.path("of-store").to_str().unwrap().to_owned();
    Process::spawn(snapshot(&["export", &second], &own)).refused(&["--from"]);
    loop {
        drop(network.running.remove(&nodes[2]));
        let output = snapshot(&["export", &second], &own).output().unwrap();
        if output.status.success() {
            break;
        }
        // The kill came between a cut and the signatures of its header.
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(errors.contains("run the node for a few seconds"), "{errors}");
        network.running.insert(nodes[2], Running::start(home.run(nodes[2], &[&peer])));
        network.net().at(nodes[2]).wait_epoch(4);
    }

    // A torn or altered file is refused, with the reason, and makes nothing.
    let whole = std::fs::read(&file).unwrap();
    let broken = home.path("broken").to_str().unwrap().to_owned();
    let fresh = home.path("fresh");
    let into = [("--state", fresh.clone()), ("--follow", "root".into())];
    for (at, words) in [
        (whole.len() - 1, "incomplete"),
        (whole.len() - 9, "incomplete"),
        (200, "incomplete"),
        (3, "no snapshot"),
    ] {
        std::fs::write(&broken, &whole[..at]).unwrap();
        Process::spawn(snapshot(&["import", &broken], &into)).refused(&[words]);
    }
    for at in [30, 300, whole.len() / 2, whole.len() - 60] {
        let mut bytes = whole.clone();
        bytes[at] ^= 1;
        std::fs::write(&broken, &bytes).unwrap();
        Process::spawn(snapshot(&["import", &broken], &into)).refused(&["snapshot"]);
    }
    assert!(!fresh.exists());

    // A power loss in any sync of an import leaves the whole state or nothing: never a store that
    // begins at genesis.
    for kill_at in 1.. {
        let disk = Disk::new();
        let state = disk.dir().join("state");
        let mut import = snapshot(
            &["import", &text],
            &[("--state", state.clone()), ("--follow", "root".into())],
        );
        disk.attach(&mut import);
        let is_done =
            import.env("DROPSYNC_KILL_AT", kill_at.to_string()).output().unwrap().status.success();
        disk.lose_power();
        if Store::exists(&state) {
            let context = StoreContext::new(1 << 20, 1 << 19);
            let store = Store::examine(&state, &context).unwrap().store;
            let ledger = ShardLedger::open(ShardAddress::ROOT, &store).unwrap();
            assert!(ledger.epoch().0 >= 4, "killed in sync {kill_at}");
        } else {
            assert!(!is_done);
        }
        if is_done {
            assert!(kill_at > 6, "only {kill_at} syncs: the layer is not at work");
            break;
        }
    }

    // A replica that has signed before starts from the snapshot, and does not vote. If its operator
    // wrongly declares a first start, its peers stop it.
    let cases = [
        (&text, false, "had the seat before"),
        (&second, true, "signed by this replica that its store lacks"),
    ];
    for (file, is_declared, reason) in cases {
        std::fs::remove_dir_all(home.state(nodes[2])).unwrap();
        if is_declared {
            done(home.first_start(nodes[2]));
        }
        done(snapshot(&["import", file], &own));
        let lost = Running::start(home.run(nodes[2], &[&network.running[&nodes[0]].peer]));
        let endpoint = Endpoint::new(nodes[2], lost.rpc.clone());
        wait_silent(&endpoint, reason);
        endpoint.expect_account(&bob, BALANCE + 5, 0);
    }
}
