//! Processes find each other without an address book, through one bootnode and with ports chosen by
//! the system.

use crate::support::join::{BALANCE, HERE, Home, Network, Running, SEED, meshed, pay};
use crate::support::net::{Endpoint, LONG, Net, Process, eventually, node, smt, turn};
use smt_genesis::load_account;
use smt_types::ShardAddress;

#[test]
#[ignore = "slow: scripts/test networks"]
fn nine_processes_find_each_other_through_one_and_again_without_it() {
    let _turn = turn();
    let (home, nodes, mut network, net) = meshed("3");
    let shards = net.shards();
    let (payer, payee) = (net.person(shards[0], 0).clone(), net.person(shards[2], 1).clone());
    pay(&net, node(shards[1], 1), &payer, 0, &payee);

    // The bootnode is gone. Somebody else restarts, on another port, and finds the others by what
    // it has kept; they find it.
    let (bootnode, moved) = (nodes[0], nodes[4]);
    network.running.remove(&bootnode).unwrap().process.kill();
    let before = network.running.remove(&moved).unwrap();
    let peer = before.peer.clone();
    drop(before);
    network.running.insert(moved, Running::start(home.run(moved, &[])));
    assert_ne!(network.running[&moved].peer, peer, "the port is another");
    network.wait_meshed();
    pay(&network.net(), moved, &payer, 1, &payee);

    // The bootnode comes back elsewhere: it knows the others, and nobody needs its old address.
    network.running.insert(bootnode, Running::start(home.run(bootnode, &[])));
    network.wait_meshed();
    pay(&network.net(), bootnode, &payer, 2, &payee);
}

#[test]
fn a_replica_that_comes_with_a_new_identity_takes_its_place() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let nodes = home.nodes();
    let own = home.init(nodes[2]);
    let mut network = Network::start(&home);
    assert!(
        network.running[&nodes[2]].peer.ends_with(&own),
        "the identity in the state directory counts"
    );
    network.wait_meshed();
    let net = network.net();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, nodes[2], &alice, 0, &bob);
    let again = smt(&["init", "--state", home.state(nodes[2]).to_str().unwrap()]);
    Process::spawn(again).refused(&["identity.key", "is not overwritten"]);

    // It lost its identity and draws a new one. The consensus key says who it is; it votes again.
    drop(network.running.remove(&nodes[2]));
    for file in ["identity.key", "addresses"] {
        std::fs::remove_file(home.state(nodes[2]).join(file)).unwrap();
    }
    assert_ne!(home.init(nodes[2]), own);
    // It finds the others by the name of one of their machines.
    let named = network.running[&nodes[0]].peer.replace("/ip4/127.0.0.1/", "/dns4/localhost/");
    network.running.insert(nodes[2], Running::start(home.run(nodes[2], &[&named])));
    network.wait_meshed();
    drop(network.running.remove(&nodes[1]));
    // Two of three are a quorum only if both count.
    pay(&network.net(), nodes[0], &alice, 1, &bob);
}

#[test]
fn a_node_of_another_genesis_ends_and_both_name_both_hashes() {
    let _turn = turn();
    let (home, other) = (Home::new("1", SEED), Home::new("1", 12));
    let nodes = home.nodes();
    let mut bootnode = Process::spawn(home.run(nodes[0], &[]));
    let line = bootnode.ready();
    let ours = line["genesis"].as_str().unwrap().to_owned();
    let mut foreign = Process::spawn(other.run(nodes[1], &[line["peer"].as_str().unwrap()]));
    let theirs = foreign.ready()["genesis"].as_str().unwrap().to_owned();
    assert_ne!(ours, theirs);
    let (status, _) = foreign.ended(LONG);
    assert_eq!(status.code(), Some(1));
    let errors = foreign.errors();
    let why = errors.lines().find(|line| line.starts_with("error:")).unwrap_or_default();
    assert!(
        why.contains("no bootnode belongs to this network")
            && why.contains(&ours)
            && why.contains(&theirs),
        "{errors}"
    );
    println!("{why}");
    eventually("the bootnode's log names both", LONG, || {
        let log = bootnode.errors();
        let named = log.lines().any(|line| {
            line.contains("disconnected from a peer")
                && line.contains(&ours)
                && line.contains(&theirs)
        });
        if named { Ok(()) } else { Err(log) }
    });
    // It goes on: one of its own network joins.
    let joined = Running::start(home.run(nodes[1], &[line["peer"].as_str().unwrap()]));
    let net = Net::attach(
        vec![
            Endpoint::new(nodes[0], line["rpc"].as_str().unwrap().to_owned()),
            Endpoint::new(nodes[1], joined.rpc.clone()),
        ],
        (0..2).map(|i| load_account(SEED, ShardAddress::ROOT, i)).collect(),
        BALANCE,
    );
    net.wait_ready();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, nodes[1], &alice, 0, &bob);
}

#[test]
fn what_says_nothing_of_where_to_go_is_refused() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let first = home.nodes()[0];
    let with = |more: &[&str]| {
        let mut command = home.replica(first, "--rpc 127.0.0.1:0");
        command.args(more);
        Process::spawn(command)
    };
    with(&["--listen", "/ip4/0.0.0.0/tcp/0"]).refused(&["--announce"]);
    with(&["--listen", HERE, "--bootnode", "/ip4/127.0.0.1/tcp/9400"])
        .refused(&["bootnodes", "/p2p/PEER"]);
    with(&["--listen", HERE, "--announce", "/ip4/10.0.0.1/tcp/0"])
        .refused(&["announce", "1 to 65535"]);
    with(&["--listen", HERE, "--announce", "/ip4/0.0.0.0/tcp/9400"])
        .refused(&["announce", "others can dial"]);
    assert!(!home.state(first).exists(), "a refusal makes nothing");
    home.permit_once(first);
    // Nobody given to go to, or nobody who could come: it runs, and says so.
    let mut alone = with(&["--listen", HERE]);
    alone.ready();
    alone.wait_error("neither --address-book nor --bootnode");
    drop(alone);
    let left = home.state(first).join(".tmp-0011223344556677");
    std::fs::write(&left, "half").unwrap();
    let far = "/ip4/192.0.2.1/tcp/9400/p2p/12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5";
    let mut hidden = with(&["--listen", HERE, "--bootnode", far]);
    hidden.ready();
    hidden.wait_error("announces a loopback address");
    assert!(!hidden.errors().contains("neither"), "{}", hidden.errors());
    assert!(!left.exists(), "what a crash left is removed");
    drop(hidden);

    // A key that others may read is refused, unless whoever mounts it so says that it is meant.
    let key = home.keys(first);
    std::fs::set_permissions(&key, std::os::unix::fs::PermissionsExt::from_mode(0o444)).unwrap();
    with(&["--listen", HERE]).refused(&["others can read", "SMT_MOUNTED_SECRETS=true"]);
    let mut mounted = home.run(first, &[]);
    mounted.env("SMT_MOUNTED_SECRETS", "true");
    Process::spawn(mounted).ready();
}
