//! A network that has ended for a restart can be proven up to its closing headers.

use crate::support::join::{BALANCE, Home, Network, SEED};
use crate::support::net::{LONG, Process, eventually, smt, turn};
use crate::support::prover::{Prover, Reader, wait_proven};
use smt_api::methods::GetSeats;
use smt_api::schema::{Empty, WaitFor};
use smt_proofs::Source as _;
use smt_replica::seat::{Approval, Approvals};
use smt_types::{Digest, Epoch, Reconfiguration, ShardAddress, SnapshotHeader};

#[test]
#[ignore = "slow: scripts/test networks"]
fn the_closing_headers_of_an_ended_network_are_proven() {
    prove_the_end(|prover, _| drop(prover.prove_until(0, 0)));
}

/// The same with `smt-node prove` and the compiled circuit, instead of a proof from the secrets of
/// the development key.
#[test]
#[ignore = "needs compiled circuits: scripts/test byzantine"]
fn real_prover_proves_the_closing_headers_of_an_ended_network() {
    let circuits = std::env::var("SMT_CIRCUITS").expect("SMT_CIRCUITS names the compiled circuits");
    prove_the_end(|_, url| {
        // The first proof covers only the genesis headers.
        let mut prover =
            Process::spawn(smt(&["prove", "--count", "2", "--rpc", url, "--circuits", &circuits]));
        let ended = prover.wait(10 * LONG);
        assert!(ended.is_ok_and(|status| status.success()), "{}", prover.errors());
    });
}

/// Pays across shards and ends all of them. Then `prove` proves them through the endpoint at this
/// URL, and a light client has to find the payee's last balance under it.
fn prove_the_end(prove: impl FnOnce(&Prover, &str)) {
    let _turn = turn();
    let home = Home::made("3", 4, SEED, 1_000, "");
    // Without this, each replica would start a prover.
    let network = Network::start_with(&home, |_, command| _ = command.env_remove("SMT_CIRCUITS"));
    let net = network.net();
    net.wait_ready();
    let (shards, endpoint) = (net.shards(), &net.endpoints[0]);
    let (payer, payee) = (net.person(shards[0], 0), net.person(shards[1], 0));
    endpoint.pay(&net.sign(payer, 0, payee, 5), WaitFor::Credited);

    let end = Approval { change: Reconfiguration::End(Digest([7; 32])), lapses: Epoch(10_000) };
    home.nodes().into_iter().for_each(|node| Approvals::of(&home.state(node)).write(&end).unwrap());
    for endpoint in &net.endpoints {
        eventually(&format!("{} has ended", endpoint.node), LONG, || {
            anyhow::ensure!(endpoint.client.call::<GetSeats>(&Empty {})?.ended, "it still runs");
            anyhow::Ok(())
        });
    }
    let prover = Prover::at(endpoint);
    for shard in shards {
        eventually("a round with the closing header", LONG, || {
            let newest = prover.source.header(shard, prover.source.round()?)?;
            anyhow::ensure!(newest.is_some_and(|it| it.header.is_end()), "{shard} is behind");
            anyhow::Ok(())
        });
    }

    prove(&prover, endpoint.client.url());
    let proof = prover.source.proof(ShardAddress::ROOT, 0).unwrap().unwrap();
    assert!(proof.headers().iter().all(SnapshotHeader::is_end), "{:?}", proof.headers());
    wait_proven(&net.endpoints, proof.headers());
    let reader = Reader::new(&prover);
    reader.fetch(endpoint, &format!("--account {} --out account", payee.text()));
    let shown = reader.check("verify account").unwrap();
    assert_eq!(shown["account"]["balance"], (BALANCE + 5).to_string());
}
