//! A proof is submitted once, reaches every replica, proves accounts, and survives a restart.
//! Proofs are made from the development keys' secrets. `node/daemon/proofs` tests the rules for
//! networks that need `Join`s.

use crate::support::join::{Home, Network, Running, SEED};
use crate::support::net::{
    self, Caller, Endpoint, LONG, Local, Net, Person, Rng, eventually, turn,
};
use crate::support::prover::{Prover, Reader, submit, wait_proven};
use serde_json::json;
use smt_api::error::ErrorKind;
use smt_api::methods;
use smt_api::schema::{ByAddress, Empty, GlobalProof, TriangleProof, WaitFor};
use smt_api::stage::Stage;
use smt_daemon::prove::child::provable;
use smt_proofs::Source as _;
use smt_types::crypto::Field;
use smt_types::message::NodeId;
use smt_types::{Canonical as _, Purpose, ShardAddress, SnapshotHeader};
use std::time::Duration;

const HOUR: Duration = Duration::from_secs(3600);

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_proof_reaches_every_replica_and_shows_accounts() {
    let mut local = Local::start(3, 3, 1000);
    let net = local.net.clone();
    let newest =
        |endpoint: &net::Endpoint| endpoint.client.call::<methods::GetGlobalProof>(&Empty {});
    let (first, last) = (&net.endpoints[0], net.endpoints.last().unwrap());
    assert_eq!(newest(first).unwrap_err().kind(), Some(ErrorKind::NotYet));

    let prover = Prover::at(first);
    let headers = prover.source.genesis(ShardAddress::ROOT).unwrap();
    let (proof, file) = (prover.step(&headers).to_wire(), prover.of_headers(&headers));
    let refusal = |change: &dyn Fn(&mut TriangleProof)| {
        let mut altered = proof.clone();
        change(&mut altered);
        submit(first, &altered).unwrap_err().kind().unwrap()
    };
    for byte in [0, 31, 40, 95, 96, 127] {
        assert_eq!(
            refusal(&|proof| proof.proof.0[byte] ^= 1),
            ErrorKind::InvalidParams,
            "byte {byte}"
        );
        assert_eq!(
            refusal(&|proof| proof.headers[1].0[byte] ^= 1),
            ErrorKind::InvalidParams,
            "byte {byte}"
        );
    }
    assert_eq!(refusal(&|proof| proof.proof.0.push(0)), ErrorKind::InvalidParams);
    assert_eq!(refusal(&|proof| proof.headers.swap(0, 1)), ErrorKind::InvalidParams);
    assert_eq!(refusal(&|proof| proof.headers.truncate(2)), ErrorKind::InvalidParams);
    assert_eq!(refusal(&|proof| proof.headers.clear()), ErrorKind::InvalidParams);
    assert_eq!(refusal(&|proof| proof.parts = proof.headers.clone()), ErrorKind::InvalidParams);
    assert_eq!(
        refusal(&|proof| proof.triangle = first.node.shard.into()),
        ErrorKind::InvalidParams
    );
    assert!(submit(first, &proof).unwrap());
    assert!(!submit(first, &proof).unwrap());
    wait_proven(&net.endpoints, &headers);
    for endpoint in &net.endpoints {
        let GlobalProof { epochs, bundle } = newest(endpoint).unwrap();
        assert_eq!((epochs.0, &bundle.0), (0, &file));
    }

    let genesis = first.info().unwrap().genesis_hash.0;
    for person in &net.people {
        let params = ByAddress { address: person.text() };
        let file = last.client.call::<methods::GetProof>(&params).unwrap().light.unwrap().0;
        assert!(file.len() <= 4096, "{} bytes", file.len());
        let account = smt_verify::verify_development(&file, &genesis)
            .unwrap()
            .path
            .unwrap()
            .shown
            .account()
            .unwrap();
        assert_eq!(
            (account.address, account.entry),
            (person.address.0, Some((net.start_balance, 0)))
        );
    }

    local.stop(last.node);
    local.resume(last.node);
    local.wait_ready();
    assert_eq!(eventually("the proof after a restart", LONG, || newest(last)).bundle.0, file);

    // A prover that has just come goes on although a whole shard is dead.
    let dead = last.node.shard;
    for endpoint in net.endpoints.iter().filter(|endpoint| endpoint.node.shard == dead) {
        local.stop(endpoint.node);
    }
    Prover::at(first).prove_until(0, first.info().unwrap().epoch.0 + 2);
}

/// Somebody of the last shard that has accounts, and somebody of the first.
fn distant_pair(net: &Net) -> [&Person; 2] {
    let shard = |person: &&Person| person.shard;
    [net.people.iter().max_by_key(shard).unwrap(), net.people.iter().min_by_key(shard).unwrap()]
}

/// Every node accepts a proof after that of genesis, and that proof shows a payment between distant
/// shards.
fn is_proven(shards: u16, replicas: u8, epoch_ms: u32) -> (Local, Prover, Vec<SnapshotHeader>) {
    let local = Local::start(shards, replicas, epoch_ms);
    let (net, first) = (&local.net, &local.net.endpoints[0]);
    let [payer, payee] = distant_pair(net);
    let home = net.of(payer.shard).next().unwrap();
    let prover = Prover::at(first);
    let signed = net.sign(payer, 0, payee, 5);
    home.pay(&signed, WaitFor::Snapshotted);
    let epoch = home.info().unwrap().epoch.0;
    prover.prove();
    // The light client refuses a path beside a header of genesis.
    let headers =
        std::iter::repeat_with(|| prover.prove_until(payer.shard.index() as usize, epoch))
            .find(|headers| headers.iter().all(|header| header.epoch.0 > 0))
            .unwrap();
    for endpoint in &net.endpoints {
        eventually(&format!("{} accepts the proof", endpoint.node), LONG, || {
            prover.offer(endpoint, &headers)
        });
    }
    wait_proven(&net.endpoints, &headers);

    let ages = smt_harness::probe::metrics(first.client.url(), "smt_proof_age_seconds").unwrap();
    assert!(matches!(ages[..], [(_, age)] if age > 0.0 && age < 600.0), "{ages:?}");

    let (reader, id) = (Reader::new(&prover), signed.payment.id());
    assert_eq!(first.transaction(id).unwrap().stage, Stage::Proven);
    reader.fetch(first, &format!("--account {} --out account", payer.text()));
    assert_eq!(reader.check("verify account").unwrap()["account"]["next_seq"], "1");
    reader.fetch(first, &format!("--payment {id} --after account --out payment"));
    assert_eq!(reader.check("verify payment --after account").unwrap()["payment"]["amount"], "5");
    let table = home.info().unwrap().object;
    let [as_text, as_hex] =
        [("--key none", "value"), ("--key-hex 6e6f6e65", "same-value")].map(|(key, file)| {
            reader.fetch(first, &format!("--object {table} {key} --out {file}"));
            reader.check(&format!("verify {file}")).unwrap()["object"].clone()
        });
    assert_eq!((&as_text["value"], &as_text), (&json!(null), &as_hex));
    reader.fetch(first, "--out whole");
    let oldest = headers.iter().map(|header| header.dense.time_us).min().unwrap();
    assert_eq!(reader.check("verify whole").unwrap()["time_us"], oldest.to_string());
    (local, prover, headers)
}

#[test]
#[ignore = "needs optimised code: scripts/test release"]
fn large_network_of_27_shards_is_proven() {
    // Shorter epochs of 81 replicas overload two busy cores.
    is_proven(27, 3, 16_000);
}

#[test]
fn one_shard_is_proven() {
    let local = Local::start(1, 3, 300);
    wait_proven(&local.net.endpoints, &Prover::at(&local.net.endpoints[0]).prove_until(0, 1));
}

#[test]
#[ignore = "needs optimised code: scripts/test release"]
fn large_network_with_committees_of_nine_is_proven() {
    is_proven(3, 9, 1500);
}

#[test]
#[ignore = "needs optimised code: scripts/test release"]
fn large_network_of_nine_shards_is_proven_and_a_node_refuses_what_contradicts_or_rolls_back_what_it_knows()
 {
    let (mut local, prover, old) = is_proven(9, 3, 1000);
    let net = local.net.clone();
    let first = &net.endpoints[0];
    let has_moved_on =
        |headers: &Vec<SnapshotHeader>| headers.iter().zip(&old).all(|(new, old)| new != old);
    let held = std::iter::repeat_with(|| prover.prove()).find(has_moved_on).unwrap();
    let next = eventually("a cut in which all shards have moved on", LONG, || {
        let round = prover.source.round().map_err(|error| error.to_string())?;
        let later = |old: &SnapshotHeader| {
            Some(prover.source.header(old.shard, round).ok()??.header)
                .filter(|new| new.epoch > old.epoch)
        };
        held.iter().map(later).collect::<Option<Vec<_>>>().ok_or("some have not".to_owned())
    });
    let offer = |shard: usize, change: &dyn Fn(&mut SnapshotHeader)| {
        let mut headers = next.clone();
        change(&mut headers[shard]);
        prover.offer(first, &headers).map_err(|error| error.kind().unwrap())
    };
    // The own shard, one of the own triad, and one of which this node hears nothing.
    for shard in [0, 1, 4] {
        assert_eq!(
            offer(shard, &|header| header.supply.0 += 1),
            Err(ErrorKind::InvalidParams),
            "{shard} makes money"
        );
        assert_eq!(
            offer(shard, &|header| *header = old[shard].clone()),
            Ok(false),
            "{shard} goes back"
        );
        let other = SnapshotHeader { state: Default::default(), ..held[shard].clone() };
        assert_eq!(
            offer(shard, &|header| *header = other.clone()),
            Ok(false),
            "{shard} has another proven header"
        );
    }
    for shard in [0, 1] {
        assert_eq!(
            offer(shard, &|header| header.state = Default::default()),
            Err(ErrorKind::InvalidParams)
        );
        assert_eq!(offer(shard, &|header| header.epoch.0 += 1000), Err(ErrorKind::NotYet));
    }
    assert_eq!(offer(4, &|header| header.committee = Field::from_u64(1)), Err(ErrorKind::NotYet));
    assert_eq!(offer(4, &|header| header.next = Field::from_u64(1)), Err(ErrorKind::NotYet));
    let later = eventually("a later header", LONG, || {
        let header =
            first.snapshot(first.node.shard, None).map_err(|error| error.to_string())?.header.0;
        let header = SnapshotHeader::from_bytes(&header, usize::MAX).unwrap();
        if header.epoch > next[0].epoch { Ok(header) } else { Err("none yet".to_owned()) }
    });
    // A credit brings a later header of a distant shard, and no clock of an earlier one can be
    // ahead of it.
    let [payer, payee] = distant_pair(&net);
    first.pay(&net.sign(payer, 1, payee, 5), WaitFor::Credited);
    first.expect_account(payee, net.start_balance + 10, 0);
    let ahead = offer(payer.shard.index() as usize, &|header| header.lamport.0 += 1 << 40);
    assert_eq!(ahead, Err(ErrorKind::InvalidParams));
    wait_proven([first], &held);
    // A stranger's proof that is ahead in one shard alone does not keep out the proof of a whole
    // cut.
    assert!(prover.offer(first, &[&[later], &held[1..]].concat()).unwrap());
    assert_eq!(offer(4, &|_| {}), Ok(true));

    // Proofs go on without a shard of another triad, and a restarted node keeps its proof.
    net.of(net.shards()[4]).for_each(|endpoint| local.stop(endpoint.node));
    let headers = prover.prove_until(0, first.info().unwrap().epoch.0 + 2);
    local.stop(first.node);
    local.resume(first.node);
    wait_proven(net.endpoints.iter().filter(|endpoint| endpoint.node.shard.index() != 4), &headers);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_prover_rests_until_anything_changes() {
    let mut local = Local::start(3, 3, 300);
    let net = local.net.clone();
    let first = &net.endpoints[0];
    let prover = Prover::at(first);
    let mut worker = prover.worker(HOUR);
    let mut proofs_of_next_round = || {
        let last = eventually("a round", LONG, || prover.source.round());
        eventually("the next round", LONG, || {
            prover.source.round().ok().filter(|round| *round > last).ok_or("not yet")
        });
        eventually("its proofs", LONG, || prover.work(&mut worker));
        prover.jobs.take().len()
    };
    let mut settle =
        |what: &str| {
            eventually(what, LONG, || {
                if proofs_of_next_round() > 0 { Ok(()) } else { Err("no proof") }
            });
            eventually("rest", LONG, || {
                if proofs_of_next_round() > 0 { Err("another proof") } else { Ok(()) }
            });
            assert_eq!(proofs_of_next_round(), 0, "empty cuts after {what}");
        };
    settle("the start");
    let [alice, bob] = net.pair(first.node.shard);
    first.pay(&net.sign(&alice, 0, &bob, 1), WaitFor::Snapshotted);
    settle("a payment");
    let mut caller = Caller::new(first, Rng(1).key());
    caller.call(first, "add", &json!(["n", 7]));
    settle("an operation");
    // The last shard has no quorum.
    net.endpoints[7..].iter().for_each(|endpoint| local.stop(endpoint.node));
    caller.call(first, "add", &json!(["n", 1]));
    settle("an operation beside a stalled shard");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_follower_gets_proofs_and_a_late_replica_does_not_wait_for_a_dead_shard() {
    let _turn = turn();
    let home = Home::new("3", SEED);
    let mut network = Network::start(&home);
    let (net, nodes) = (network.net(), home.nodes());
    let (first, bootnode) = (&net.endpoints[0], network.running[&nodes[0]].peer.clone());
    let prover = Prover::at(first);
    prover.prove();
    // This replica misses the last headers of the last shard.
    drop(network.running.remove(&nodes[3]));
    net.endpoints[8].wait_epoch(net.endpoints[8].info().unwrap().epoch.0 + 4);
    prover.prove_until(2, net.endpoints[8].info().unwrap().epoch.0);
    nodes[6..].iter().for_each(|node| drop(network.running.remove(node)));
    // Gossip repeats messages for some seconds.
    std::thread::sleep(Duration::from_secs(6));
    let restarted = Running::start(home.run(nodes[3], &[&bootnode]));
    let following = Running::start(
        home.node("follower", &format!("--rpc 127.0.0.1:0 --follow 0 --bootnode {bootnode}")),
    );
    let late = Endpoint::new(nodes[3], restarted.rpc.clone());
    let follower = Endpoint::new(NodeId::follower(first.node.shard), following.rpc.clone());
    follower.wait_epoch(first.info().unwrap().epoch.0);

    let [alice, bob] = net.pair(first.node.shard);
    let signed = net.sign(&alice, 0, &bob, 5);
    first.pay(&signed, WaitFor::Snapshotted);
    wait_proven([&late, &follower], &prover.prove_until(0, first.info().unwrap().epoch.0));
    assert_eq!(follower.transaction(signed.payment.id()).unwrap().stage, Stage::Proven);
    let reader = Reader::new(&prover);
    reader.fetch(&follower, &format!("--account {} --out account", alice.text()));
    // The dead shard's header may be more than a minute old by now.
    assert_eq!(reader.check("verify account --max-gap any").unwrap()["account"]["next_seq"], "1");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn networks_without_proofs_say_why() {
    let local = Local::start(1, 27, 4000);
    let answer = local.net.endpoints[0].client.call::<methods::GetGlobalProof>(&Empty {});
    assert_eq!(answer.unwrap_err().kind(), Some(ErrorKind::NotAvailable));

    let genesis = |shards| smt_genesis::Shape::new(shards, 3, 7, 1000).genesis();
    let empty = tempfile::tempdir().unwrap();
    let large = smt_genesis::Shape::new(1, 27, 7, 1000).genesis();
    assert!(
        provable(&large, Some(empty.path()))
            .unwrap_err()
            .contains("no development key for 1 shards with 27 replicas")
    );
    assert!(provable(&genesis(3), None).unwrap_err().contains("install the whole archive"));
    assert!(
        provable(&genesis(3), Some(empty.path()))
            .unwrap_err()
            .contains("circuit step-3-3-2 is not in")
    );
    let named = smt_types::Genesis { purpose: Purpose::Value, ..genesis(3) };
    assert!(provable(&named, Some(empty.path())).unwrap_err().contains("verifying_key"));
}
