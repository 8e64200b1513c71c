//! `Step` and `Join` over real ledgers: what gets a global proof, and what does not.
//!
//! The keys' secrets are known here, so a claim that the native check accepts gets a valid proof at
//! once.
//!
//! In the gate, these tests cover only that native check and the light client: they evaluate no
//! constraint. The suite `circuits` runs the same tests again with `SMT_CONSTRAINTS` set. Then the
//! whole circuits in `SMT_CIRCUITS` judge each case too, and must agree.

mod constraints;
mod joins;
mod steps;

use crate::common::Network;
use smt_types::claim::{Claim, TriangleProof};
use smt_zk::{Join, StatementError, Step};

type Outcome = Result<TriangleProof, StatementError>;

fn prove(network: &Network, step: &Step) -> Outcome {
    constraints::judge_step(network, step);
    Ok(network.forge(step.triangle, step.check(&network.keys)?))
}

fn join(network: &Network, children: &[TriangleProof]) -> Outcome {
    let join = Join { children: children.to_vec().try_into().unwrap() };
    constraints::judge_join(network, &join);
    Ok(network.forge(join.triangle()?, join.check(&network.keys)?))
}

/// Joins the proofs of all triangles of one level, up to the root.
fn join_all(network: &Network, mut row: Vec<TriangleProof>) -> Outcome {
    while row.len() > 1 {
        row = row.chunks(3).map(|children| join(network, children)).collect::<Result<_, _>>()?;
    }
    Ok(row.remove(0))
}

/// Proves each triangle from genesis.
fn first_proofs(network: &Network) -> Vec<TriangleProof> {
    network.first_steps().iter().map(|step| prove(network, step).unwrap()).collect()
}

/// Whether the light client accepts a proof, in a file that says what the light client wants to
/// hear.
fn convinces(network: &Network, proof: &TriangleProof) -> bool {
    let origin = &network.origin;
    let claim = Claim {
        origin: origin.global_root,
        balanced: true,
        money: origin.supply.0.into(),
        flows: Default::default(),
        ..proof.claim
    };
    let file = origin.proof_file(&TriangleProof { claim, ..proof.clone() }).unwrap();
    let is_accepted = network.verify(&file).is_ok();
    assert_eq!(
        is_accepted,
        origin.proof_file(proof).is_some(),
        "the prover and the light client disagree"
    );
    is_accepted
}

#[test]
fn networks_of_every_shape_get_a_global_proof() {
    for (level, replicas) in
        [(0, 3), (1, 3), (2, 3), (3, 3), (4, 3), (1, 4), (3, 4), (0, 9), (1, 9), (2, 9), (3, 9)]
    {
        let mut network = Network::new(level, replicas, 50);
        let last = network.shards.len() - 1;
        if last == 0 {
            network.cut(0, &[], &[]);
        } else {
            // To the neighbour, to the other end, and on from there. Some of it stays in flight.
            network.cut(0, &[(1, 3), (last, 20)], &[]);
            // Among 81 shards, a relay is the first to get what is for the other end.
            network.cut(if level == 4 { 54 } else { last }, &[(0, 1), (last - 1, 2)], &[0]);
            network.cut(1, &[(last, 9)], &[0]);
        }
        let top = join_all(&network, first_proofs(&network)).unwrap();
        assert!(convinces(&network, &top), "level {level}, {replicas} replicas");
        let headers = network.headers();
        assert_eq!(Some(top.claim.root), smt_types::hierarchy::root_over(&headers));
        assert_eq!(
            Some(top.claim.oldest_us),
            headers.iter().map(|header| header.dense.time_us).min()
        );
        assert_eq!(top.claim.epochs, if last == 0 { 1 } else { 3 });
    }
}
