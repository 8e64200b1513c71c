//! Several triangles: the money between them, and which proofs can be joined.
//!
//! Without `SMT_CONSTRAINTS`, only the native check judges these cases. The suite `circuits`
//! repeats them with the constraints.

use super::constraints::{JOIN, hints, with};
use super::steps::with_header;
use super::{Outcome, convinces, first_proofs, join, join_all, prove};
use crate::common::Network;
use crate::trapdoor::Trapdoor;
use smt_types::claim::{ClaimError, TriangleProof};
use smt_types::crypto::Field;
use smt_types::{ShardAddress, SnapshotHeader};
use smt_zk::{Join, Statement, StatementError, Step};

const FUNDS: u64 = 1000;

/// 81 shards. Shard 80 has paid 10 units to shard 3, which has received them by way of shard 26.
/// The 4 units that it has paid to shard 4 since are in flight to that relay.
fn paid() -> Network {
    let mut network = Network::new(4, 3, FUNDS);
    network.cut(80, &[(3, 10)], &[]);
    network.cut(26, &[], &[80]);
    network.cut(80, &[(4, 4)], &[]);
    network.cut(3, &[(30, 1)], &[26]);
    network
}

fn children(network: &Network) -> [TriangleProof; 3] {
    [0, 1, 2].map(|trit| network.proof_of(ShardAddress::ROOT.child(trit).unwrap()))
}

/// The top proof, with this `Step` for the first triangle.
fn top_with(network: &Network, step: &Step) -> Outcome {
    let [_, middle, right] = children(network);
    join(network, &[prove(network, step).unwrap(), middle, right])
}

#[test]
fn one_changed_triangle_of_nine_takes_one_step_and_two_joins() {
    let mut network = Network::new(5, 3, FUNDS);
    // The last credit stays in flight after its first relay.
    for route in [&[0, 1][..], &[2, 26], &[5, 59, 80], &[7, 169, 223, 242]] {
        network.cut(route[0], &[(route[route.len() - 1], 10), (100, 1)], &[]);
        route.windows(2).take(2).for_each(|hop| drop(network.cut(hop[1], &[], &hop[..1])));
    }
    network.cut(165, &[(3, 4)], &[]);
    let (before, mut nine) = (network.first_steps().remove(0), first_proofs(&network));
    let mut three: Vec<_> =
        nine.chunks(3).map(|children| join(&network, children).unwrap()).collect();
    assert!(convinces(&network, &join(&network, &three).unwrap()));
    assert!(three.iter().all(|proof| proof.claim.conserves(81 * u128::from(FUNDS))));

    let mut prove_again = |network: &Network| {
        nine[0] = prove(network, &network.step_after(&before)).unwrap();
        three[0] = join(network, &nine[..3]).unwrap();
        join(network, &three)
    };
    network.cut(3, &[], &[165]);
    let top = prove_again(&network).unwrap();
    assert!(convinces(&network, &top));
    assert_eq!(top.claim, network.proof().claim);

    // Now it receives more than the kept proof of the sender has sent.
    network.cut(165, &[(3, 1)], &[]);
    network.cut(3, &[], &[165]);
    assert_eq!(prove_again(&network), Err(ClaimError::Early.into()));
}

#[test]
fn a_committee_that_makes_money_gets_no_global_proof() {
    let network = paid();
    let step = network.first_steps().remove(0);
    let rich = with_header(&network, &step, |header| header.supply.0 += 1);
    assert!(!rich.check(&network.keys).unwrap().conserves(27 * u128::from(FUNDS)));
    assert!(!convinces(&network, &top_with(&network, &rich).unwrap()));
    // The others go on with its last honest header.
    let without = Step { updates: Vec::new(), ..step.clone() };
    assert!(convinces(&network, &top_with(&network, &without).unwrap()));

    let taking = |amount: u64| {
        let take = |header: &mut SnapshotHeader| {
            header.levels.levels[0][1].received += u128::from(amount);
            header.supply.0 += amount;
        };
        top_with(&network, &with_header(&network, &step, take))
    };
    assert_eq!(taking(5), Err(ClaimError::Early.into()));
    // What proofs do not show: this money is in flight to another shard of the same triangle.
    assert!(convinces(&network, &taking(4).unwrap()));
}

#[test]
fn a_proof_with_unchecked_sums_cannot_be_joined() {
    let network = paid();
    let unchecked = Step { balanced: false, ..network.first_steps().remove(0) };
    let mut children = children(&network);
    children[0] = prove(&network, &unchecked).unwrap();
    assert_eq!(join(&network, &children), Err(ClaimError::Unbalanced.into()));
    children[0].claim.balanced = true;
    assert_eq!(join(&network, &children), Err(StatementError::Proof(unchecked.triangle)));
}

#[test]
fn triangles_cannot_be_exchanged_or_doubled() {
    let network = Network::new(4, 3, FUNDS);
    let honest = children(&network);
    for order in [[0, 2, 1], [0, 1, 1]] {
        let mut children = order.map(|index| honest[index].clone());
        assert_eq!(
            Join { children: children.clone() }.check(&network.keys),
            Err(StatementError::Siblings)
        );
        for (child, place) in children.iter_mut().zip(&honest) {
            child.triangle = place.triangle;
        }
        assert!(!convinces(&network, &join_all(&network, children.to_vec()).unwrap()));
    }
}

#[test]
fn each_child_is_proven_under_the_key_of_its_circuit() {
    let network = paid();
    let honest = Join { children: children(&network) };
    let statement = honest.statement(&network.keys).unwrap();
    // The key of joins, and those of strangers.
    for (index, trapdoor) in [2, 3, 4].map(Trapdoor::new).iter().enumerate() {
        let mut children = honest.children.clone();
        let TriangleProof { triangle, claim, .. } = children[index].clone();
        let proof = trapdoor.prove(network.keys.public_input(&claim).to_ark(), 1);
        children[index] =
            Statement { triangle, claim, inputs: Default::default() }.with_proof(&proof);
        assert_eq!(join(&network, &children), Err(StatementError::Proof(triangle)));
        if let Some(circuit) = &*JOIN {
            let hints = hints(&network, &trapdoor.key(), Some(&children[index]));
            assert_eq!(
                circuit.output(&with(&statement.inputs, "hint", index * hints.len(), &hints)),
                None
            );
        }
    }
}

/// Attacks that a [`Join`] cannot express.
#[test]
#[ignore = "needs SMT_CONSTRAINTS and compiled circuits"]
fn forged_inputs_have_no_witness() {
    let (circuit, network) = (JOIN.as_ref().unwrap(), paid());
    let inputs = Join { children: children(&network) }.statement(&network.keys).unwrap().inputs;
    let number = |name, index, value| with(&inputs, name, index, &[Field::from_u64(value)]);
    for (what, forged) in [
        (
            "a child without a proof",
            with(&inputs, "hint", 0, &hints(&network, &Trapdoor::new(1).key(), None)),
        ),
        ("steps as joins", number("ofSteps", 0, 0)),
        ("another key of joins than the children's", number("keys", 1, 1)),
        ("a later time", number("oldest", 0, 1)),
    ] {
        assert_eq!(circuit.output(&forged), None, "{what}");
    }
}
