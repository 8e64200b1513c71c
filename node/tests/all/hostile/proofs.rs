//! Three shards are proven although a member of each lies to its committee and to the prover.

use super::attacker::Attacker;
use crate::support::join::{BALANCE, Home, Network, SEED};
use crate::support::net::{Endpoint, LONG, Net, Process, eventually, goes_on, node, smt, turn};
use crate::support::prover::{Prover, Reader, wait_proven};
use serde_json::json;
use smt_api::methods::GetEvidence;
use smt_api::schema::{Empty, HeaderSignature, Snapshot, WaitFor};
use smt_api::wire::{Decimal, Hex32, HexBytes};
use smt_gossip::PeerAddr;
use smt_proofs::Source as _;
use smt_types::cut::{CutVote, Phase};
use smt_types::evidence::SignedHeader;
use smt_types::message::{Message, NodeId};
use smt_types::{
    Amount, Canonical, Digest, Epoch, ReplicaIndex, ShardAddress, Signature, Signer as _,
    SnapshotHeader, View,
};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::time::Duration;

/// A member of four that signs two histories for its committee, and serves a forged header to
/// provers.
struct Liar {
    attacker: Attacker,
    /// An honest member of its shard, from which it learns the epoch.
    peer: Endpoint,
    /// A true header of its shard, which it alters.
    template: Snapshot,
    /// How often it has prepared a forged header, which it does again after each request.
    forgeries: AtomicUsize,
}

impl Liar {
    /// Connects to its committee and to the prover's endpoint, `asker`.
    async fn start(
        home: &Home,
        network: &Network,
        me: NodeId,
        asker: NodeId,
        template: Snapshot,
    ) -> Liar {
        let mut peers: Vec<NodeId> =
            network.running.keys().copied().filter(|peer| peer.shard == me.shard).collect();
        peers.extend((asker.shard != me.shard).then_some(asker));
        let addresses: Vec<PeerAddr> =
            peers.iter().map(|peer| network.running[peer].peer.parse().unwrap()).collect();
        let mut attacker = Attacker::start(home, me, &addresses).await;
        // Its votes are for its committee alone.
        attacker.victims.truncate(3);
        let peer = Endpoint::new(peers[0], network.running[&peers[0]].rpc.clone());
        Liar { attacker, peer, template, forgeries: AtomicUsize::new(0) }
    }

    fn richer_header(&self, epoch: Epoch, gain: u8) -> SnapshotHeader {
        let header = SnapshotHeader::from_bytes(&self.template.header.0, usize::MAX).unwrap();
        SnapshotHeader { epoch, supply: Amount(header.supply.0 + u64::from(gain)), ..header }
    }

    /// Signs two headers of this epoch, and votes for two cuts in both phases. All these signatures
    /// are valid.
    fn sign_twice(&self, epoch: Epoch) {
        let Attacker { me, secrets, committee, .. } = &self.attacker;
        for variant in [1, 2] {
            let header = self.richer_header(epoch, variant);
            let signed = SignedHeader { signature: header.sign(me.replica, secrets), header };
            self.attacker.send(&Message::HeaderSignature(Box::new(signed)).to_bytes());
            for phase in [Phase::Prepare, Phase::Commit] {
                let mut vote = CutVote {
                    committee: committee.digest(),
                    epoch,
                    view: View(0),
                    phase,
                    value: Digest([variant; 32]),
                    replica: me.replica,
                    signature: Signature([0; 64]),
                };
                vote.signature = secrets.sign(&vote.digest());
                self.attacker.send(&Message::CutVote(Box::new(vote)).to_bytes());
            }
        }
    }

    /// A header that is later than any true one, and that it has signed in the names of a whole
    /// quorum.
    fn forged_snapshot(&self) -> Snapshot {
        let header = self.richer_header(Epoch(1 << 20), 1);
        let signature = |replica| {
            let signed = header.sign(ReplicaIndex(replica), &self.attacker.secrets);
            HeaderSignature {
                replica,
                ed25519: HexBytes(signed.ed25519.0.to_vec()),
                jub: HexBytes(signed.jub.0.to_vec()),
            }
        };
        Snapshot {
            epoch: Decimal(header.epoch.0),
            digest: Hex32(header.digest().0),
            header: HexBytes(header.to_bytes()),
            signatures: (0..3).map(signature).collect(),
            ..self.template.clone()
        }
    }

    /// Lies in every epoch, until the sender of `stop` is dropped.
    fn lie(&self, stop: &mpsc::Receiver<()>) {
        let (forged, mut signed) = (json!({ "Ok": self.forged_snapshot() }), Epoch(0));
        while goes_on(stop, Duration::from_millis(200)) {
            // Counted under the lock, so that a test that sees the forgery also sees its count.
            self.attacker.header_lie.lock().unwrap().get_or_insert_with(|| {
                self.forgeries.fetch_add(1, Ordering::Relaxed);
                forged.clone()
            });
            if let Ok(info) = self.peer.info()
                && info.epoch.0 >= signed.0
            {
                signed = Epoch(info.epoch.0 + 1);
                self.sign_twice(signed);
            }
        }
    }

    /// Waits until each honest member of its shard has evidence of both its lies, and checks that
    /// nobody else is accused.
    fn wait_convicted(&self, net: &Net) {
        let me = self.attacker.me;
        for endpoint in net.of(me.shard) {
            eventually(&format!("{} convicts {me}", endpoint.node), LONG, || {
                let records = endpoint.client.call::<GetEvidence>(&Empty {})?.records;
                assert!(records.iter().all(|record| record.replica == me.replica.0), "{records:?}");
                for kind in ["two_headers", "two_cut_votes"] {
                    anyhow::ensure!(
                        records.iter().any(|record| record.kind == kind),
                        "it has no evidence of {kind}"
                    );
                }
                anyhow::Ok(())
            });
        }
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn three_shards_of_four_with_a_liar_in_each_are_proven() {
    prove_among_liars(|prover, _| drop(prover.prove_until(0, 0)));
}

/// The same with `smt-node prove` and the compiled circuit, instead of a proof from the secrets of
/// the development key.
#[test]
#[ignore = "needs compiled circuits: scripts/test byzantine"]
fn real_prover_proves_three_shards_of_four_with_a_liar_in_each() {
    let circuits = std::env::var("SMT_CIRCUITS").expect("SMT_CIRCUITS names the compiled circuits");
    prove_among_liars(|_, url| {
        let mut prover =
            Process::spawn(smt(&["prove", "--count", "1", "--rpc", url, "--circuits", &circuits]));
        let ended = prover.wait(10 * LONG);
        assert!(ended.is_ok_and(|status| status.success()), "{}", prover.errors());
    });
}

/// Pays from each shard to the next while a member of each lies. Then `prove` makes one proof
/// through the endpoint at this URL, and a light client has to find the new balances under it.
fn prove_among_liars(prove: impl FnOnce(&Prover, &str)) {
    let _turn = turn();
    let home = Home::made("3", 4, SEED, 1_000, "");
    let shards: Vec<ShardAddress> = ShardAddress::all(1).collect();
    // A node first asks the replica of its own index, so the prover's endpoint meets the liars of
    // both other shards.
    let asker = node(shards[0], 0);
    let seats = [node(shards[0], 3), node(shards[1], 0), node(shards[2], 0)];
    let network = Network::among(
        &home,
        |seat| !seats.contains(seat),
        |_, command| {
            // Otherwise each replica would start a prover.
            command.env_remove("SMT_CIRCUITS");
        },
    );
    let net = network.net();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let liars = seats.map(|me| {
        let honest = net.of(me.shard).next().unwrap();
        let template = eventually("a first header", LONG, || honest.snapshot(me.shard, Some(1)));
        runtime.block_on(Liar::start(&home, &network, me, asker, template))
    });
    std::thread::scope(|scope| {
        // A failed assertion drops these too, so the liars end.
        let _stops = liars.each_ref().map(|liar| {
            let (stop, stopped) = mpsc::channel();
            scope.spawn(move || liar.lie(&stopped));
            stop
        });
        liars.iter().for_each(|liar| liar.wait_convicted(&net));

        let payees = [1, 2, 0].map(|index| net.person(shards[index], 1));
        for (liar, payee) in liars.iter().zip(payees) {
            let signed = net.sign(net.person(liar.peer.node.shard, 0), 0, payee, 5);
            net.check_final(&signed, &liar.peer.pay(&signed, WaitFor::Final));
        }
        for payee in payees {
            net.of(payee.shard).for_each(|endpoint| endpoint.expect_account(payee, BALANCE + 5, 0));
        }

        let prover = Prover::at(net.at(asker));
        for liar in &liars {
            let (shard, credited) =
                (liar.peer.node.shard, Epoch(liar.peer.info().unwrap().epoch.0 + 1));
            eventually("a round after the credits", LONG, || {
                let newest = prover.source.header(shard, prover.source.round()?)?;
                anyhow::ensure!(
                    newest.is_some_and(|newest| newest.header.epoch >= credited),
                    "shard {shard} is behind"
                );
                anyhow::Ok(())
            });
            // A prover that may rest asks this too, and the liar answers with nonsense.
            prover.source.parts(shard, credited).unwrap();
        }
        // The prover's endpoint has the headers of its own shard, so it asks only the other two
        // liars.
        let has_forgery = |liar: &Liar| liar.attacker.header_lie.lock().unwrap().is_some();
        eventually("the liars wait for the prover", LONG, || {
            liars.iter().all(has_forgery).then_some(()).ok_or("not yet")
        });
        let before = liars.each_ref().map(|liar| liar.forgeries.load(Ordering::Relaxed));
        prove(&prover, net.at(asker).client.url());
        for (liar, before) in liars.iter().zip(before).skip(1) {
            eventually(
                &format!("{} has served the prover a forgery", liar.attacker.me),
                LONG,
                || {
                    (liar.forgeries.load(Ordering::Relaxed) > before)
                        .then_some(())
                        .ok_or("it was not asked")
                },
            );
        }

        let proof = prover.source.proof(ShardAddress::ROOT, 0).unwrap().unwrap();
        wait_proven(&net.endpoints, proof.headers());
        let reader = Reader::new(&prover);
        for payee in payees {
            let file = format!("account-{}", payee.shard);
            reader.fetch(
                net.of(payee.shard).next().unwrap(),
                &format!("--account {} --out {file}", payee.text()),
            );
            let shown = reader.check(&format!("verify {file}")).unwrap();
            assert_eq!(shown["account"]["balance"], (BALANCE + 5).to_string());
        }
    });
    net.check_same_history(1);
}
