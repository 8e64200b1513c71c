//! A few shards of a network that is too large for every replica to know every shard.

use crate::support::join::{BALANCE, Home, Network, Running, SEED};
use crate::support::net::{LONG, Net, Person, eventually, node, turn};
use serde_json::json;
use smt_api::ErrorKind;
use smt_api::methods::{GetActivity, GetGenesis, GetPeers};
use smt_api::schema::{ActivityQuery, Empty, GenesisQuery, Stage, WaitFor};
use smt_genesis::load_account;
use smt_harness::output;
use smt_types::message::NodeId;
use smt_types::{Address, Canonical as _, Domain, Genesis, ShardAddress, hash};

/// A network of triads with one funded account in each shard. It reserves no ports, because only a
/// few of its replicas run.
fn large(shards: &str) -> Home {
    let home = Home::empty(shards, 3);
    let flags =
        format!("--shards {shards} --seed {SEED} --epoch-ms 300 --accounts 1 --balance {BALANCE}");
    output(&mut smt_harness::Home::genesis(&home, &flags)).unwrap();
    home
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn distant_shards_of_729_find_and_pay_each_other() {
    let _turn = turn();
    let home = large("729");
    // Payer and payee are not adjacent to each other, and nobody is to the bootnode, whose address
    // is the only one given.
    let [first, source, relay, target] =
        ["0.0.0.0.0.0", "1.2.2.0.2.1", "2.2.2.0.2.1", "2.2.2.1.0.0"]
            .map(|word| word.parse::<ShardAddress>().unwrap());
    let bootnode = node(first, 0);
    let runs = |seat: &NodeId| *seat == bootnode || [source, relay, target].contains(&seat.shard);
    let network = Network::among(&home, runs, |_, _| {});
    let mut endpoints = network.endpoints();
    endpoints.retain(|endpoint| endpoint.node != bootnode);
    let net = Net::attach(
        endpoints,
        [source, target].map(|shard| load_account(SEED, shard, 0)).into(),
        BALANCE,
    );
    net.wait_ready();

    let (payer, payee, gateway) =
        (net.person(source, 0), net.person(target, 0), net.at(node(target, 1)));
    net.at(node(source, 0)).pay(&net.sign(payer, 0, payee, 5), WaitFor::Final);
    gateway.expect_account(payee, BALANCE + 5, 0);
    for endpoint in net.of(source) {
        let peers = endpoint.client.call::<GetPeers>(&Empty {}).unwrap().peers;
        assert!(
            !peers.iter().any(|peer| peer.connected && peer.shard == Some(target.into())),
            "{peers:?}"
        );
    }
    let forwarded = net.sign(payer, 1, payee, 7);
    eventually("a forwarded payment", LONG, || {
        gateway.submit(&forwarded, WaitFor::Credited, 10_000)
    });
    let receipt = eventually("its receipt", LONG, || gateway.receipt(forwarded.payment.id()));
    assert_eq!(net.verify(&receipt).err(), None);

    let client = &gateway.client;
    assert!(client.call::<GetPeers>(&Empty {}).unwrap().peers.len() <= 7);
    let activity = client.call::<GetActivity>(&ActivityQuery::default()).unwrap();
    assert_eq!(activity.shards.len() + activity.silent.len(), 27);
    let genesis = |triangle: Option<ShardAddress>, offset| {
        client.call::<GetGenesis>(&GenesisQuery { triangle: triangle.map(Into::into), offset })
    };
    assert_eq!(genesis(first.prefix(3), None).unwrap().shards.len(), 27);
    let file = genesis(None, Some(0)).unwrap().part.unwrap().0;
    assert_eq!(Genesis::from_bytes(&file, file.len()).unwrap().level, 6);
    assert!(genesis(first.prefix(2), None).is_err() && genesis(None, Some(u32::MAX)).is_err());
}

/// Before the relay starts, the payment is final and waits. Afterwards it arrives, and only the
/// payee's shard has a record of that.
#[test]
#[ignore = "slow: scripts/test networks"]
fn a_payment_and_its_reply_wait_for_their_relays() {
    let _turn = turn();
    let home = large("81");
    let [source, there, target, back] = ["0.0.0.0", "1.0.0.0", "1.0.0.1", "0.0.0.1"]
        .map(|word| word.parse::<ShardAddress>().unwrap());
    let mut network =
        Network::among(&home, |seat| [source, target].contains(&seat.shard), |_, _| {});
    let net = Net::attach(
        network.endpoints(),
        [source, target].map(|shard| load_account(SEED, shard, 0)).into(),
        BALANCE,
    );
    net.wait_ready();
    let (payer, payee, gateway) =
        (net.person(source, 0), net.person(target, 0), net.at(node(source, 0)));
    // No object lives at this address, so the second payment comes back, by another relay.
    let nowhere = (0u32..)
        .map(|seed| Address::of_object(hash::hash_of(Domain::Object, &seed).0))
        .find(|it| target.contains(it));
    let payments = [
        net.sign(payer, 0, payee, 5),
        net.sign(payer, 1, &Person { address: nowhere.unwrap(), ..payee.clone() }, 7),
    ];
    payments.iter().for_each(|signed| drop(gateway.pay(signed, WaitFor::Snapshotted)));
    let late = gateway.submit(&payments[0], WaitFor::Credited, 2_000).unwrap_err();
    assert_eq!(late.kind(), Some(ErrorKind::Timeout), "{late}");

    let bootnode = network.running[&node(source, 0)].peer.clone();
    for seat in
        [there, back].into_iter().flat_map(|shard| (0..3).map(move |replica| node(shard, replica)))
    {
        network.running.insert(seat, Running::start(home.run(seat, &[&bootnode])));
    }
    gateway.pay(&payments[0], WaitFor::Credited);
    assert_eq!(gateway.transaction(payments[0].payment.id()).unwrap().stage, Stage::Credited);
    net.at(node(target, 2)).expect_account(payee, BALANCE + 5, 0);
    gateway.expect_account(payer, BALANCE - 5, 2);
    let receipt = |account: &Person| {
        let query =
            json!({ "id": payments[0].payment.id().to_string(), "address": account.text() });
        gateway.client.call_value("smt_getHistoryReceipt", query)
    };
    eventually("a receipt of the credit", LONG, || receipt(payee));
    let at_relay = Person::new(load_account(SEED, there, 0), 4);
    assert_eq!(
        receipt(&at_relay).unwrap_err().kind(),
        Some(ErrorKind::NotYet),
        "the relay has no record of it"
    );
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn requests_reach_a_shard_whose_partner_is_dead() {
    let _turn = turn();
    let home = Home::new("27", SEED);
    let [own, other] = ["0.0.0", "2.1.0"].map(|word| word.parse::<ShardAddress>().unwrap());
    let runs = |seat: &NodeId| [own, other].contains(&seat.shard) && *seat != node(other, 1);
    let network = Network::among(&home, runs, |_, _| {});
    let net = network.net();
    net.at(node(own, 1)).expect_account(net.person(other, 0), BALANCE, 0);
}
