//! Absent state is not a first start: a replica votes from a new store only with its operator's
//! permission.

use crate::support::join::{BALANCE, Home, Network, Running, SEED, pay};
use crate::support::net::{Process, turn};
use smt_api::schema::WaitFor;
use smt_types::ShardAddress;
use std::fs;
use std::path::Path;

/// The names in a directory, sorted.
fn names(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).unwrap();
    let mut names: Vec<String> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn a_replica_without_a_store_starts_only_once_and_only_with_permission() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let nodes = home.nodes();
    let (first, state) = (nodes[0], home.state(nodes[0]));
    let refused = || {
        let advice = [
            "there is no store in",
            "mount its volume",
            "seat request",
            "init --first-start --state",
        ];
        Process::spawn(home.replica(first, "--rpc 127.0.0.1:0")).refused(&advice);
    };
    refused();
    assert!(!state.exists());

    // An identity is no permission, and a permission is no identity. They come in either order.
    home.init(first);
    refused();
    assert_eq!(names(&state), ["identity.key"]);
    home.permit_once(nodes[1]);
    assert_eq!(names(&home.state(nodes[1])), ["first-start"]);
    home.init(nodes[1]);
    let mut network = Network::among(&home, |node| *node != nodes[2], |_, _| {});
    let net = network.net();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, first, &alice, 0, &bob);
    assert!(!state.join("first-start").exists());
    drop(network.running.remove(&first));
    Process::spawn(home.first_start(first)).refused(&["already has a store"]);

    // A crash has left both the store and the permission.
    fs::write(state.join("first-start"), "").unwrap();
    let again = Running::start(home.run(first, &[&network.running[&nodes[1]].peer]));
    network.running.insert(first, again);
    let net = network.net();
    pay(&net, first, &alice, 1, &bob);
    net.at(first).expect_account(&bob, BALANCE + 10, 0);
    drop(network);

    fs::remove_dir_all(state.join("store")).unwrap();
    let before = names(&state);
    refused();
    assert_eq!(names(&state), before);
}

#[test]
fn a_development_network_does_not_vote_from_stores_that_were_deleted() {
    let _turn = turn();
    let dir = tempfile::tempdir().unwrap();
    let start = || Process::on(dir.path(), &["--shards", "1", "--epoch-ms", "250"], |_| {});
    let delete = |replica: u8| {
        fs::remove_dir_all(dir.path().join(format!("shard-root-replica-{replica}"))).unwrap()
    };
    let mut process = start();
    process.ready();
    process.kill();

    delete(2);
    let mut process = start();
    let net = Process::net(&process.ready());
    net.endpoints[0].pay(&net.sign(&net.people[0], 0, &net.people[1], 50), WaitFor::Final);
    net.endpoints[2].wait_until("does not vote", |info| {
        info.readiness_reasons.iter().any(|reason| reason.contains("had the seat before"))
    });
    process.kill();

    delete(1);
    let mut process = start();
    assert!(process.ready_or_ended().is_err());
    assert!(process.errors().contains("--fresh"), "{}", process.errors());
}
