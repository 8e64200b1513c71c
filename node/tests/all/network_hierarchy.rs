//! The hierarchy with real replicas: some dead, a whole shard dead, and questions about any
//! triangle.

use crate::support::join::{Home, Network, SEED};
use crate::support::net::{Endpoint, LONG, Net, Process, eventually, turn};
use smt_api::methods::{GetGlobalCut, GetSnapshot};
use smt_api::schema::{GlobalCut, GlobalCutQuery, SnapshotQuery, WaitFor};
use smt_api::wire::Decimal;
use smt_harness::Signal;
use smt_types::ShardAddress;
use smt_types::message::NodeId;
use std::time::Duration;

/// Waits until all endpoints have equal cuts of three later rounds, with `open` silent shards.
/// Returns the last. Not of the next rounds: the last header of a shard may reach some of the
/// others first.
fn goes_on(net: &Net, open: u32) -> GlobalCut {
    let start = net.endpoints[0].cut(None).unwrap().round.0;
    let mut cuts = Vec::new();
    for round in start + 12..start + 15 {
        cuts.push(eventually(&format!("one cut of round {round}, {open} silent"), LONG, || {
            let cut = net.common_cut(round)?;
            if cut.open == open { Ok(cut) } else { Err(format!("{cut:?}")) }
        }));
    }
    cuts.pop().unwrap()
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn cuts_go_on_without_a_replica_of_each_shard_and_without_a_shard() {
    let _turn = turn();
    let home = Home::new("3", SEED);
    let mut network = Network::start(&home);
    network.net().check_hierarchy();
    // Of each shard another one.
    let shards: Vec<ShardAddress> = ShardAddress::all(1).collect();
    let dead = |node: &NodeId| usize::from(node.replica.0) == node.shard.index() as usize;
    let mut killed: Vec<NodeId> = home.nodes().into_iter().filter(dead).collect();
    killed.iter().for_each(|node| drop(network.running.remove(node)));
    let net = network.net();
    let cut = goes_on(&net, 0);
    let [payer, payee] = [0, 2].map(|place| net.person(shards[place], 0));
    net.endpoints[3].pay(&net.sign(payer, 0, payee, 5), WaitFor::Credited);

    // The whole last shard.
    let last: Vec<NodeId> =
        network.running.keys().copied().filter(|node| node.shard == shards[2]).collect();
    last.iter().for_each(|node| drop(network.running.remove(node)));
    killed.extend(&last);
    let left: Vec<Endpoint> =
        net.endpoints.iter().filter(|endpoint| endpoint.node.shard != shards[2]).cloned().collect();
    let rest = Net { endpoints: left, ..net.clone() };
    let without = goes_on(&rest, 1);
    assert!(without.round > cut.round && without.parts[2].epoch.0 + 3 >= cut.parts[2].epoch.0);
    // Others show the header with which it stands.
    let query = SnapshotQuery { shard: shards[2].into(), epoch: None, round: Some(without.round) };
    let shown = rest.endpoints[0].client.call::<GetSnapshot>(&query).unwrap();
    assert_eq!(shown.epoch, without.parts[2].epoch);

    // It comes back.
    let bootnode = network.running.values().next().unwrap().peer.clone();
    for node in last {
        network
            .running
            .insert(node, crate::support::join::Running::start(home.run(node, &[&bootnode])));
    }
    let back = goes_on(&network.net(), 0);
    assert!(back.parts[2].epoch > without.parts[2].epoch);
}

#[test]
#[ignore = "needs optimised code: scripts/test release"]
fn large_network_shows_every_triangle_at_every_node() {
    let _turn = turn();
    let mut process =
        Process::start(&["--rpc-port", "0", "--shards", "9", "--epoch-ms", "2000"], |_| {});
    let line = process.ready();
    let net = Process::net(&line);
    net.check_hierarchy();
    let ask = |endpoint: &Endpoint, round: Decimal<u64>, triangle: ShardAddress| {
        endpoint.client.call::<GetGlobalCut>(&GlobalCutQuery {
            round: Some(round),
            triangle: Some(triangle.into()),
        })
    };
    eventually("the triads of a round at every node", LONG, || {
        let cut = net.endpoints[0].cut(None).map_err(|error| error.to_string())?;
        std::thread::sleep(Duration::from_millis(300));
        for (triad, part) in ShardAddress::all(1).zip(&cut.parts) {
            assert_eq!(part.triangle, triad.into());
            for endpoint in net.endpoints.iter().step_by(4) {
                let shown = ask(endpoint, cut.round, triad).map_err(|error| error.to_string())?;
                if shown.root != part.root {
                    return Err(format!("{}: {shown:?}, not {part:?}", endpoint.node));
                }
                assert_eq!(shown.parts.len(), 3);
            }
        }
        Ok(())
    });
    let error = ask(&net.endpoints[0], Decimal(1), net.shards()[0]).unwrap_err().to_string();
    assert!(error.contains("smt_getSnapshot"), "{error}");
    let error = ask(&net.endpoints[0], Decimal(1), ShardAddress::ROOT).unwrap_err().to_string();
    assert!(error.contains("no cut of that round"), "{error}");
    process.stop(Signal::INT);
}
