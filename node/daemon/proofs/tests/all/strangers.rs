//! Anybody can make valid proofs. They must not fill, stall or roll back a node.

use crate::crew::Crew;
use crate::model::{MINUTE, Network};
use smt_proofs::{Below, Malformed, ROUNDS_MAX, Refusal, RoundProof, Source as _};
use smt_types::claim::{Claim, TriangleProof};
use smt_types::hierarchy::root_over;
use smt_types::{ShardAddress, SnapshotHeader};
use std::sync::Arc;

fn word(text: &str) -> ShardAddress {
    text.parse().unwrap()
}

fn step(network: &Network, round: u64, headers: &[SnapshotHeader]) -> RoundProof {
    let triangle = headers[0].shard.prefix(network.tiling.step_level()).unwrap();
    let origin = root_over(&network.headers(triangle, 0)).unwrap();
    let claim = Claim::of_headers(network.tiling, origin, headers, true).unwrap();
    RoundProof {
        round,
        proof: TriangleProof { triangle, claim, proof: [1; 128] },
        below: Below::Headers(headers.into()),
    }
}

fn newest(network: &Network, triangle: ShardAddress) -> RoundProof {
    network.proof(triangle, u64::MAX).unwrap().unwrap()
}

#[test]
fn steps_that_do_not_fit_their_round_or_genesis_are_refused() {
    let (mut network, _) = Crew::settled(4);
    let (now, mut headers) = (network.now, network.headers(word("0"), 5));
    let valid = step(&network, now, &headers);
    assert_eq!(network.submit(&valid.in_round(now - 1)), Err(Refusal::Round(now - 1)));
    assert_eq!(network.submit(&valid.in_round(now + MINUTE)), Err(Refusal::Future(now + MINUTE)));
    assert_eq!(network.submit(&valid.in_round(now - MINUTE)), Err(Refusal::Late(headers[0].shard)));
    assert_eq!(network.nodes[1].wants(&valid, u64::MAX), Err(Refusal::Elsewhere(word("0"))));
    let mut foreign = valid.clone();
    foreign.proof.claim.origin = foreign.root();
    assert_eq!(network.submit(&foreign), Err(Refusal::Origin));
    headers[9].supply.0 += 1;
    assert_eq!(network.submit(&step(&network, now, &headers)), Err(Refusal::Money));
    assert_eq!([(); 2].map(|()| network.submit(&valid)), [Ok(true), Ok(false)]);
}

#[test]
fn a_join_from_another_genesis_cannot_be_read() {
    let (network, _) = Crew::settled(4);
    let join = newest(&network, ShardAddress::ROOT);
    let read = |origin| {
        RoundProof::from_wire(&join.to_wire(), network.tiling, ShardAddress::ROOT, Some(origin))
    };
    assert_eq!(read(join.proof.claim.origin).as_ref(), Ok(&join));
    assert_eq!(read(join.parts()[0].claim.origin), Err(Malformed::Origin));
}

#[test]
fn no_shard_goes_back_however_far_the_others_advance() {
    let (mut network, mut crew) = Crew::settled(4);
    let old = ["0", "root"].map(|triangle| newest(&network, word(triangle)));
    let mut headers = network.headers(word("0"), 5);
    headers[9] = network.shards[9].past[0].0.clone();
    assert_eq!(network.submit(&step(&network, network.now, &headers)), Ok(false));
    network.pay(0, 1);
    crew.run(&mut network, 4);
    for proof in old {
        assert_eq!(
            [proof.round, network.now].map(|round| network.submit(&proof.in_round(round))),
            [Ok(false); 2]
        );
    }
}

#[test]
fn a_join_over_a_withheld_step_is_refused() {
    let (mut network, _) = Crew::settled(4);
    let round = 4 * MINUTE;
    let withheld = step(&network, round, &network.headers(word("2"), 4));
    let parts = [
        newest(&network, word("0")).proof,
        newest(&network, word("1")).proof,
        withheld.proof.clone(),
    ];
    let claim = Claim::join(parts.each_ref().map(|part| &part.claim)).unwrap();
    let proof = TriangleProof { triangle: ShardAddress::ROOT, claim, proof: [1; 128] };
    let join = RoundProof { round, proof, below: Below::Parts(Arc::new(parts)) };
    assert_eq!(network.submit(&join), Err(Refusal::Path(word("2"))));
    assert_eq!([withheld, join].map(|proof| network.submit(&proof)), [Ok(true); 2]);
}

#[test]
fn a_node_keeps_a_bounded_number_of_proofs() {
    let mut network = Network::new(4);
    let mut headers = network.headers(word("0"), 0);
    for epoch in 1..2 * ROUNDS_MAX {
        headers[0] = network.shards[0].past[epoch].0.clone();
        assert_eq!(network.submit(&step(&network, network.now, &headers)), Ok(true));
        network.pass(MINUTE);
    }
    assert_eq!(network.nodes[0].all(word("0")).count(), ROUNDS_MAX);
}

#[test]
fn old_proofs_for_each_new_round_do_not_hide_a_payment() {
    let (mut network, mut crew) = Crew::settled(5);
    crew.step_seconds = 100;
    network.pay(0, 242);
    crew.run_beside(&mut network, 15, |network| {
        for triangle in [2, 1].into_iter().flat_map(ShardAddress::all) {
            _ = network.submit(&newest(network, triangle).in_round(network.round().unwrap()));
        }
    });
    assert_eq!(network.proven(242).supply.0, 1001);
}

#[test]
fn ever_newer_steps_of_one_triangle_do_not_stall_the_join() {
    // The stranger improves the proof of the workers' round shard by shard, or runs ahead to each
    // new round.
    for runs_ahead in [false, true] {
        let (mut network, mut crew) = Crew::settled(4);
        network.pay(0, 30);
        network.pass(MINUTE);
        let first = network.now;
        crew.run_beside(&mut network, 6, |network| {
            let round = if runs_ahead { network.round().unwrap() } else { first };
            let mut headers = network.proof(word("2"), round).unwrap().unwrap().headers().to_vec();
            let shard = (network.now / 20 % 27) as usize;
            headers[shard] = network.header(headers[shard].shard, round).unwrap().unwrap().header;
            _ = network.submit(&step(network, round, &headers));
        });
        assert_eq!(network.proven(30).supply.0, 1001, "runs ahead: {runs_ahead}");
    }
}

#[test]
fn a_replica_that_lies_about_rounds_does_not_prevent_a_take_over() {
    let (mut network, mut crew) = Crew::settled(4);
    crew.kill("1");
    network.pay(30, 31);
    crew.run_beside(&mut network, 15, |network| {
        network.postdated = network.now.is_multiple_of(45).then(|| word("1"))
    });
    assert_eq!(network.proven(31).supply.0, 1001);
}

#[test]
fn later_rounds_do_not_push_out_what_a_new_node_needs_for_the_global_proof() {
    let (mut network, _) = Crew::settled(4);
    network.pass(ROUNDS_MAX as u64 * MINUTE);
    assert_eq!(network.submit(&newest(&network, word("0")).in_round(network.now)), Ok(true));
    let old = network.nodes[0].clone();
    network.lose_proofs();
    for proof in old.all(word("0")).rev().chain(old.all(ShardAddress::ROOT)) {
        network.nodes[0].take(proof, u64::MAX).unwrap();
    }
    assert_eq!(network.nodes[0].top(), old.top());
}
