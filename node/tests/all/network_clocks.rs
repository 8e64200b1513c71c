//! Clocks that are an hour ahead, and are corrected while the nodes run.

use crate::support::join::{Home, Network, SEED, pay};
use crate::support::net::{Caller, Endpoint, LONG, Process, Rng, eventually, turn};
use crate::support::preload;
use crate::support::socket::Socket;
use serde_json::json;
use smt_api::methods::{GetSnapshot, GetTime};
use smt_api::schema::{ObjectQuery, SnapshotQuery, WaitFor};
use smt_harness::Signal;
use smt_harness::probe::metrics;
use smt_types::{Canonical as _, ShardAddress};
use std::fs;
use std::path::Path;
use std::process::Command;

/// Puts a process's system clock an hour ahead while the file `switch` exists.
fn ahead_while(command: &mut Command, library: &Path, switch: &Path) {
    command.env("LD_PRELOAD", library).env("WRONGCLOCK_S", "3600").env("WRONGCLOCK_WHILE", switch);
}

/// Waits until a node has a cut from the future, and knows that.
fn wait_time_ahead(endpoint: &Endpoint) {
    eventually(&format!("{} reports that its shard's time is ahead", endpoint.node), LONG, || {
        let values = metrics(endpoint.client.url(), "").map_err(|error| error.to_string())?;
        match values.into_iter().find(|(name, _)| name == "smt_shard_time_ahead_seconds") {
            Some((_, seconds)) if seconds > 3_000.0 => Ok(()),
            other => Err(format!("{other:?}")),
        }
    });
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn forwarded_payments_pass_over_a_replica_whose_clock_is_wrong() {
    let _turn = turn();
    let home = Home::new("3", SEED);
    let nodes = home.nodes();
    // A node forwards to the replica with its own index first.
    let (wrong, forwarder) = (nodes[0], nodes[3]);
    let (library, switch) = (preload::compile("wrongclock"), home.path("clock is wrong"));
    let network = Network::start_with(&home, |node, command| {
        if node == wrong {
            ahead_while(command, &library, &switch);
        }
    });
    network.wait_meshed();
    let net = network.net();
    let (payer, payee) = (net.person(wrong.shard, 0), net.person(wrong.shard, 1));
    let (_follower, following) = network.follower(&home, wrong.shard, |_| {});
    fs::write(&switch, "").unwrap();
    network.running[&wrong].process.wait_error("so the replica signs nothing");
    for seq in 0..3 {
        pay(&net, forwarder, payer, seq, payee);
    }
    following.pay(&net.sign(payer, 3, payee, 5), WaitFor::Final);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn calls_credits_and_global_cuts_go_on_after_two_clocks_were_an_hour_ahead() {
    let _turn = turn();
    let home = Home::paced("3", SEED, 1_000);
    let shards: Vec<ShardAddress> = ShardAddress::all(1).collect();
    let (wrong, other) = (shards[2], shards[0]);
    let (library, switch) = (preload::compile("wrongclock"), home.path("clocks are wrong"));
    let network = Network::start_with(&home, |node, command| {
        if node.shard == wrong && node.replica.0 < 2 {
            ahead_while(command, &library, &switch);
        }
    });
    let net = network.net();
    let [inside, outside] = [wrong, other].map(|shard| net.of(shard).last().unwrap());

    // The two replicas are a quorum, so they make some cuts with their time.
    let start_us = inside.info().unwrap().time_us.0;
    fs::write(&switch, "").unwrap();
    inside
        .wait_until("has the time of its peers", |info| info.time_us.0 > start_us + 3_000_000_000);
    inside.wait_epoch(inside.info().unwrap().epoch.0 + 3);
    fs::remove_file(&switch).unwrap();
    for (_, running) in
        network.running.iter().filter(|(node, _)| node.shard == wrong && node.replica.0 < 2)
    {
        running.process.wait_error("the system clock was set back");
    }
    net.of(wrong).for_each(wait_time_ahead);
    net.wait_ready();

    // A client of another shard's node gets the time of the object's shard, and that node accepts
    // its will.
    let mut caller = Caller::new(inside, Rng(1).key());
    let time_us = outside
        .client
        .call::<GetTime>(&ObjectQuery { object: caller.object.clone() })
        .unwrap()
        .time_us
        .0;
    assert!(time_us > outside.info().unwrap().time_us.0 + 3_000_000_000);
    caller.expires_us = time_us + 120_000_000;
    for count in 1..=20 {
        assert_eq!(caller.call(outside, "add", &json!(["calls", 1])).0, json!(count));
    }
    let will = hex::encode(caller.sign("put", &json!(["will", "has run"])).to_bytes());
    let mut socket = Socket::open(outside.client.url());
    socket.send(1, "smt_setWill", json!({ "name": "0", "operation": will }));
    let reply = socket.next();
    assert!(reply.get("result").is_some(), "{reply}");

    // Money leaves the shard and enters it.
    for (from, to) in [(wrong, other), (other, wrong)] {
        let (signed, receiver) =
            (net.sign(net.person(from, 0), 0, net.person(to, 1), 5), net.of(to).last().unwrap());
        outside.pay(&signed, WaitFor::Final);
        let final_epoch = receiver.info().unwrap().epoch.0;
        outside.pay(&signed, WaitFor::Credited);
        let credited_epoch = eventually("the epoch of the credit", LONG, || {
            receiver
                .transaction(signed.payment.id())
                .ok()
                .and_then(|found| found.credited_epoch)
                .ok_or("none")
        });
        assert!(
            credited_epoch.0 <= final_epoch + 10,
            "final in epoch {final_epoch}, credited in {credited_epoch}"
        );
    }
    assert!(
        time_us > outside.info().unwrap().time_us.0 + 3_000_000_000,
        "the receiver has kept its own time"
    );

    // All replicas agree on a global cut that has a new header of the shard, and provers can fetch
    // that header.
    let epoch = inside.info().unwrap().epoch.0;
    eventually("a common global cut with a new header of the shard", LONG, || {
        let newest = outside.cut(None).map_err(|error| error.to_string())?;
        let cut = net.common_cut(newest.round.0 - 1)?;
        let query = SnapshotQuery { shard: wrong.into(), epoch: None, round: Some(cut.round) };
        let served =
            outside.client.call::<GetSnapshot>(&query).map_err(|error| error.to_string())?;
        let is_right =
            cut.open == 1 && cut.parts[2].epoch.0 > epoch && served.epoch == cut.parts[2].epoch;
        if is_right {
            Ok(())
        } else {
            Err(format!("{cut:?}, with the header of epoch {}", served.epoch))
        }
    });
    for running in network.running.values() {
        assert!(
            running.process.errors().matches("the system clock was set back").count() <= 1,
            "it restarts once"
        );
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_development_network_follows_its_clock_back() {
    let _turn = turn();
    let folder = tempfile::tempdir().unwrap();
    let (library, switch) =
        (preload::compile("wrongclock"), folder.path().join("the clock is wrong"));
    fs::write(&switch, "").unwrap();
    let prepare = |command: &mut Command| ahead_while(command, &library, &switch);
    let mut process =
        Process::on(&folder.path().join("state"), &["--shards", "1", "--prove=false"], prepare);
    let net = Process::net(&process.ready());
    let endpoint = &net.endpoints[0];
    fs::remove_file(&switch).unwrap();
    process.wait_error("the system clock was set back");
    net.endpoints.iter().for_each(wait_time_ahead);
    net.wait_ready();

    assert_eq!(
        Caller::new(endpoint, Rng(1).key()).call(endpoint, "add", &json!(["calls", 1])).0,
        json!(1)
    );
    let epoch = endpoint.info().unwrap().epoch;
    eventually("a global cut with a new header of the only shard", LONG, || {
        match endpoint.cut(None) {
            Ok(cut) if cut.open == 1 && cut.epoch > epoch => Ok(()),
            other => Err(format!("{other:?}")),
        }
    });
    process.stop(Signal::INT);
}
