//! Forges the first credit of a channel on a development network, for the test of the alerts.
//!
//! ```text
//! forge_credit NET SOURCE EPOCH PAYEE AMOUNT PEER…
//! ```
//!
//! `NET` is the folder of `smt-node genesis --seed`. With its keys, this signs a header of the shard
//! `SOURCE` for `EPOCH` that pays `AMOUNT` to the address `PAYEE`, and sends it to the replicas of
//! the payee's shard at the multiaddrs `PEER…`. It connects in the source's last seat, whose
//! replica must be stopped.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "a test's tool")]

use smt_genesis::{KeyFile, network_of};
use smt_gossip::{PeerAddr, SwarmConfig, SwarmEvent, keypair_from_seed};
use smt_replica::peers::{Authenticator, tag};
use smt_types::credit::{Channel, Credit, CreditBundle, Parcel, Stretch};
use smt_types::header::{CertifiedHeader, LinkChange, LinkChanges};
use smt_types::message::{Message, NodeId};
use smt_types::{
    Address, Amount, Bounded, Canonical as _, Digest, Epoch, Genesis, PaymentId, Seq, ShardAddress,
};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [net, source, epoch, payee, amount, peers @ ..] = &words[..] else {
        panic!("usage: forge_credit NET SOURCE EPOCH PAYEE AMOUNT PEER…")
    };
    let (net, source) = (Path::new(net), source.parse::<ShardAddress>().unwrap());
    let (genesis, _) = Genesis::read(&std::fs::read(net.join("genesis.bin")).unwrap()).unwrap();
    let (network, hash) = network_of(&genesis).unwrap();
    let secrets = |seat: NodeId| {
        KeyFile::read(&net.join(format!("keys/{source}-{}.key", seat.replica))).unwrap().secrets()
    };

    let (payee, amount) = (Address::parse(payee).unwrap().1, Amount(amount.parse().unwrap()));
    let payer = smt_genesis::load_account(0, source, 0).public().address();
    let (payment, destination) = (PaymentId(Digest([1; 32])), payee.shard(genesis.level));
    let credit = Credit { payer, seq: Seq(0), payment, payee, amount, content: Default::default() };
    let parcel = Parcel::new(Channel::default(), vec![credit]).unwrap();
    let change =
        LinkChange { peer: destination, sent: parcel.after(), received: Channel::default() };
    let changes = LinkChanges(Bounded::truncated(vec![change]));
    let mut header = network.genesis_headers_in(source)[0].clone();
    (header.epoch, header.links) = (Epoch(epoch.parse().unwrap()), changes.digest());
    header.dense.time_us = UNIX_EPOCH.elapsed().unwrap().as_micros().try_into().unwrap();
    // The header admits that the money is sent, but the shard's supply stays the same.
    header.levels.send(&source, &destination, amount.0.into()).unwrap();
    let signers = network.seats(source).take(network.committee(source).unwrap().quorum());
    let signatures = signers.map(|seat| header.sign(seat.replica, &secrets(seat))).collect();
    let header = CertifiedHeader { header, changes, signatures: Bounded::truncated(signatures) };
    let parcels = Stretch(Bounded::truncated(vec![parcel]));
    let message = Message::Credits(Box::new(CreditBundle { header, destination, parcels }));

    let me = network.seats(source).last().unwrap();
    let keypair = keypair_from_seed(&mut secrets(me).identity_seed()).unwrap();
    let admission =
        Authenticator::new(me, Box::new(secrets(me)), hash, network.into(), Arc::default());
    let config =
        SwarmConfig::loopback(keypair, tag(genesis.network, hash), Arc::new(admission), &[]);
    let (swarm, mut events) = smt_gossip::spawn(config).await.unwrap();
    peers.iter().for_each(|peer| swarm.add_peer(peer.parse::<PeerAddr>().unwrap()));
    let send = async {
        while let Some(event) = events.recv().await {
            if let SwarmEvent::Connected(peer) = event {
                swarm.send(peer, message.to_bytes().into()).unwrap();
            }
        }
    };
    // Messages have no acknowledgement, so the test repeats this until it sees their effect.
    drop(tokio::time::timeout(Duration::from_secs(3), send).await);
}
