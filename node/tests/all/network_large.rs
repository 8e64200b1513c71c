//! A few shards of a network that is too large for every replica to know every shard.

use crate::support::join::{BALANCE, Home, Network, SEED};
use crate::support::net::{LONG, Net, eventually, node, turn};
use smt_api::methods::{GetActivity, GetGenesis, GetPeers};
use smt_api::schema::{ActivityQuery, Empty, GenesisQuery, WaitFor};
use smt_genesis::load_account;
use smt_harness::output;
use smt_types::message::NodeId;
use smt_types::{Canonical as _, Genesis, ShardAddress};

#[test]
#[ignore = "slow: scripts/test networks"]
fn distant_shards_of_729_find_and_pay_each_other() {
    let _turn = turn();
    let home = Home::empty("729", 3);
    let flags = format!("--shards 729 --seed {SEED} --epoch-ms 300 --accounts 1 --balance {BALANCE}");
    output(&mut smt_harness::Home::genesis(&home, &flags)).unwrap();
    // No two of them are adjacent, and only the bootnode is given.
    let [first, source, target] =
        ["0.0.0.0.0.0", "1.1.1.0.2.1", "2.2.2.1.0.0"].map(|word| word.parse::<ShardAddress>().unwrap());
    let bootnode = node(first, 0);
    let network = Network::among(&home, |seat| *seat == bootnode || [source, target].contains(&seat.shard), |_, _| {});
    let mut endpoints = network.endpoints();
    endpoints.retain(|endpoint| endpoint.node != bootnode);
    let net = Net::attach(endpoints, [source, target].map(|shard| load_account(SEED, shard, 0)).into(), BALANCE);
    net.wait_ready();

    let (payer, payee, gateway) = (net.person(source, 0), net.person(target, 0), net.at(node(target, 1)));
    net.at(node(source, 0)).pay(&net.sign(payer, 0, payee, 5), WaitFor::Final);
    gateway.expect_account(payee, BALANCE + 5, 0);
    let forwarded = net.sign(payer, 1, payee, 7);
    eventually("a forwarded payment", LONG, || gateway.submit(&forwarded, WaitFor::Credited, 10_000));
    let receipt = eventually("its receipt", LONG, || gateway.receipt(forwarded.payment.id()));
    assert_eq!(net.verify(&receipt).err(), None);

    let client = &gateway.client;
    assert!(client.call::<GetPeers>(&Empty {}).unwrap().peers.len() <= 6);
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
