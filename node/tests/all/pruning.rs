//! Replicas that keep only recent epochs report deleted data as such and answer other queries as
//! before. Killing them at any moment leaves a valid store.

use crate::support::join::{BALANCE, Home, Network, Running, SEED, pay};
use crate::support::net::{Endpoint, LONG, LONG_MS, Rng, eventually, seed, smt, text, turn};
use serde_json::json;
use smt_api::client::ClientError;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{GetAccountHistory, GetProof};
use smt_api::schema::{AccountHistory, ByAddress, WaitFor};
use smt_types::address::Hrp;
use smt_types::message::NodeId;
use smt_types::{Digest, PaymentId, ShardAddress};
use std::process::{Command, Output};
use std::time::Duration;

/// The fewest that can be kept: some seconds here.
pub(crate) const RETAINED: &str = "64";

/// Makes a replica keep so many epochs.
pub(crate) fn retain(_: NodeId, command: &mut Command) {
    command.args(["--retain-epochs", RETAINED]);
}

fn db(home: &Home, node: NodeId, what: &str, more: &[&str]) -> Output {
    let mut command = smt(&["db", what, "--state"]);
    command.arg(home.state(node)).arg("--genesis").arg(home.path("net/genesis.bin")).args(more);
    command.output().unwrap()
}

/// Waits until nothing before `epoch` is kept.
pub(crate) fn wait_pruned(endpoint: &Endpoint, epoch: u64) -> u64 {
    endpoint.wait_epoch(epoch + RETAINED.parse::<u64>().unwrap());
    endpoint
        .wait_until(&format!("keeps nothing before epoch {epoch}"), |info| {
            info.first_epoch.0 > epoch
        })
        .first_epoch
        .0
}

/// What a node says of something that it does not keep any more.
fn gone<T: std::fmt::Debug>(answer: Result<T, ClientError>) -> u64 {
    match answer {
        Err(ClientError::Rpc(RpcError {
            kind: ErrorKind::Pruned,
            retryable: false,
            details,
            ..
        })) => details["first_epoch"].parse().unwrap(),
        other => panic!("expected `pruned`, got {other:?}"),
    }
}

#[test]
fn what_is_gone_is_said_to_be_and_the_rest_answers_as_before() {
    let _turn = turn();
    let home = Home::paced("1", SEED, 100);
    let nodes = home.nodes();
    let network = Network::start_with(&home, retain);
    let net = network.net();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    let old: Vec<_> = (0..4).map(|seq| net.sign(&alice, seq, &bob, 5)).collect();
    for payment in &old {
        net.check_final(payment, &net.at(nodes[1]).pay(payment, WaitFor::Final));
    }
    let at = net.at(nodes[0]);
    let history = |before| {
        let asked = AccountHistory { address: alice.text(), before, after: None, limit: Some(2) };
        at.client.call::<GetAccountHistory>(&asked)
    };
    let follow = |after: &str| {
        let asked = AccountHistory {
            address: alice.text(),
            before: None,
            after: Some(after.into()),
            limit: Some(2),
        };
        at.client.call::<GetAccountHistory>(&asked)
    };
    let page = eventually("a page of the history", LONG, || match history(None) {
        Ok(page) if page.entries.len() == 2 && page.next.is_some() => Ok(page),
        other => Err(format!("{other:?}")),
    });
    assert_eq!(page.first_epoch, None);
    let last = eventually("the last payment in a cut", LONG, || {
        at.transaction(old[3].payment.id()).ok().and_then(|found| found.epoch).ok_or("in none yet")
    });
    let last = last.0;

    // A node asks the others for what it does not keep, so it has to be gone everywhere.
    let kept = net.endpoints.iter().map(|endpoint| wait_pruned(endpoint, last)).min().unwrap();
    for payment in &old {
        let id = payment.payment.id();
        assert!(gone(at.transaction(id)) >= kept);
        assert!(gone(at.receipt(id)) >= kept);
    }
    // Nobody can tell it from one that there never was.
    assert!(gone(at.transaction(PaymentId(Digest([7; 32])))) >= kept);
    assert!(gone(follow(&page.entries[1].cursor)) >= kept);
    assert!(gone(history(page.next)) >= kept);
    let cursor = &page.entries[1].cursor;
    let future = format!("{}{:016x}{}", &cursor[..4], 1u64 << 40, &cursor[20..]);
    assert_eq!(follow(&future).unwrap_err().kind(), Some(ErrorKind::Undone));
    // A part of a history never passes for the whole.
    assert!(gone(follow("")) >= kept);
    let page = history(None).unwrap();
    assert!(page.entries.is_empty() && page.first_epoch.unwrap().0 >= kept, "{page:?}");
    assert!(gone(history(page.next)) >= kept);
    let unused = json!({ "address": smt_types::Address([7; 32]).to_bech32(Hrp::Dev), "after": "" });
    assert_eq!(
        at.client.call_value("smt_getAccountHistory", unused).unwrap()["entries"],
        json!([])
    );
    // A client that follows a quiet account gets a cursor that is still kept.
    assert!(follow(&follow("oldest").unwrap().next.unwrap()).unwrap().entries.is_empty());
    let status =
        smt(&["status", "--state", home.state(nodes[0]).to_str().unwrap()]).output().unwrap();
    assert!(text(&status).contains("payments kept from "), "{}", text(&status));

    // Balances, proofs and headers are those of before, and the slots stay taken.
    at.expect_account(&alice, BALANCE - 20, 4);
    at.client.call::<GetProof>(&ByAddress { address: alice.text() }).unwrap();
    at.snapshot(ShardAddress::ROOT, Some(1)).unwrap();
    let again = at.submit(&old[0], WaitFor::Final, LONG_MS);
    assert!(gone(again) >= kept, "nobody may conclude that it was not paid");
    let new = net.sign(&alice, 4, &bob, 5);
    net.check_final(&new, &at.pay(&new, WaitFor::Final));
    eventually("the new payment in the history", LONG, || match history(None) {
        Ok(page) if page.entries.len() == 1 => Ok(()),
        other => Err(format!("{other:?}")),
    });
    net.check_same_history(3);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn kills_while_epochs_are_deleted_leave_a_whole_store() {
    let _turn = turn();
    let mut rng = Rng(seed("kills_while_epochs_are_deleted_leave_a_whole_store", 5));
    let home = Home::paced("1", SEED, 100);
    let nodes = home.nodes();
    // The last one keeps everything, for now.
    let mut network = Network::start_with(&home, |node, command| {
        if node != nodes[2] {
            retain(node, command);
        }
    });
    let bootnode = network.running[&nodes[1]].peer.clone();
    let net = network.net();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    let (mut seq, mut kept) = (0, 0);
    for round in 0..6 {
        let at = network.net();
        for _ in 0..10 {
            pay(&at, nodes[2], &alice, seq, &bob);
            seq += 1;
        }
        kept = wait_pruned(at.at(nodes[0]), kept);
        std::thread::sleep(Duration::from_millis(rng.next() % 1_200));
        network.running.get_mut(&nodes[0]).unwrap().process.kill();
        let sound = db(&home, nodes[0], "check", &[]);
        assert!(sound.status.success(), "round {round}: {}", text(&sound));
        assert!(text(&sound).contains("all kept from epoch "), "{}", text(&sound));
        let mut again = home.run(nodes[0], &[&bootnode]);
        retain(nodes[0], &mut again);
        network.running.insert(nodes[0], Running::start(again));
    }
    // The third replica must know the first one's new address before the second goes.
    network.wait_meshed();

    // The first replica asks the second for an old payment, and must go on to the third.
    let (net, oldest) = (network.net(), net.sign(&alice, 0, &bob, 5).payment.id());
    let epoch = net.at(nodes[2]).transaction(oldest).unwrap().epoch.unwrap();
    for node in &nodes[..2] {
        wait_pruned(net.at(*node), epoch.0);
    }
    assert_eq!(
        eventually("the oldest payment", LONG, || net.at(nodes[0]).transaction(oldest)).epoch,
        Some(epoch)
    );
    eventually("its receipt", LONG, || net.at(nodes[0]).receipt(oldest));

    // The first replica still votes: without the second, a quorum needs it.
    drop(network.running.remove(&nodes[1]));
    pay(&network.net(), nodes[0], &alice, seq, &bob);

    // The same by hand, for one that has kept everything so far.
    drop(network.running.remove(&nodes[2]));
    let whole = db(&home, nodes[2], "check", &[]);
    assert!(text(&whole).contains("all kept from genesis on"), "{}", text(&whole));
    let pruned = db(&home, nodes[2], "prune", &["--retain-epochs", RETAINED]);
    assert!(pruned.status.success() && text(&pruned).contains("checked"), "{}", text(&pruned));
    let checked = db(&home, nodes[2], "check", &[]);
    assert!(
        checked.status.success() && text(&checked).contains("all kept from epoch "),
        "{}",
        text(&checked)
    );
    let refused = db(&home, nodes[2], "prune", &["--retain-epochs", "63"]);
    assert!(
        !refused.status.success() && text(&refused).contains("at least 64"),
        "{}",
        text(&refused)
    );
    let again = Running::start(home.run(nodes[2], &[&network.running[&nodes[0]].peer]));
    network.running.insert(nodes[2], again);
    pay(&network.net(), nodes[2], &alice, seq + 1, &bob);
}
