//! Forges the first credit of a channel, for the tests of the alerts and of restarts.
//!
//! ```text
//! forge_credit NET SOURCE EPOCH PAYER PAYEE AMOUNT PEER…
//! ```
//!
//! `NET` has the genesis, and a quorum's key files of the shard `SOURCE` in `NET/keys`. With them,
//! this signs a header for `EPOCH` in which `PAYER` pays `AMOUNT` to `PAYEE`, and sends it to the
//! replicas of the payee's shard at the multiaddrs `PEER…`. It connects in the last seat whose keys
//! it has, whose replica must be stopped.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "a test's tool")]

use smt_genesis::{KeyFile, network_of};
use smt_gossip::{PeerAddr, SwarmConfig, SwarmEvent, keypair_from_seed};
use smt_replica::peers::{Authenticator, tag};
use smt_types::Signer as _;
use smt_types::credit::{Channel, Credit, CreditBundle, Parcel, Stretch};
use smt_types::header::{CertifiedHeader, ChannelChange, ChannelChanges};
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
    let [net, source, epoch, payer, payee, amount, peers @ ..] = &words[..] else {
        panic!("usage: forge_credit NET SOURCE EPOCH PAYER PAYEE AMOUNT PEER…")
    };
    let (net, source) = (Path::new(net), source.parse::<ShardAddress>().unwrap());
    let (genesis, _) = Genesis::read(&std::fs::read(net.join("genesis.bin")).unwrap()).unwrap();
    let (network, hash) = network_of(&genesis).unwrap();
    let committee = network.committee(source).unwrap().clone();
    let files = std::fs::read_dir(net.join("keys")).unwrap();
    let keys = files.filter_map(|file| Some(KeyFile::read(&file.ok()?.path()).ok()?.secrets()));
    let keys = Vec::from_iter(keys);
    let of = |seat: NodeId| keys.iter().find(|keys| committee.seats(seat.replica, &keys.key()));
    let seats: Vec<_> = network.seats(source).filter_map(|seat| Some((seat, of(seat)?))).collect();

    let [payer, payee] = [payer, payee].map(|text| Address::parse(text).unwrap().1);
    let amount = Amount(amount.parse().unwrap());
    let (payment, destination) = (PaymentId(Digest([1; 32])), payee.shard(genesis.level));
    let credit = Credit { payer, seq: Seq(0), payment, payee, amount, content: Default::default() };
    let parcel = Parcel::new(Channel::default(), vec![credit]).unwrap();
    let change =
        ChannelChange { peer: destination, sent: parcel.after(), received: Channel::default() };
    let changes = ChannelChanges(Bounded::truncated(vec![change]));
    let mut header = network.genesis_headers_in(source)[0].clone();
    (header.epoch, header.links) = (Epoch(epoch.parse().unwrap()), changes.digest());
    header.dense.time_us = UNIX_EPOCH.elapsed().unwrap().as_micros().try_into().unwrap();
    // The header admits that the money is sent, but the shard's supply stays the same.
    header.levels.send(&source, &destination, amount.0.into()).unwrap();
    let signers = seats.iter().take(committee.quorum());
    let signatures = signers.map(|(seat, secrets)| header.sign(seat.replica, *secrets)).collect();
    let header = CertifiedHeader { header, changes, signatures: Bounded::truncated(signatures) };
    let parcels = Stretch(Bounded::truncated(vec![parcel]));
    let message = Message::Credits(Box::new(CreditBundle { header, destination, parcels }));

    let (me, secrets) = *seats.last().unwrap();
    let keypair = keypair_from_seed(&mut secrets.identity_seed()).unwrap();
    let admission =
        Authenticator::new(me, Box::new(secrets.clone()), hash, network.into(), Arc::default());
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
