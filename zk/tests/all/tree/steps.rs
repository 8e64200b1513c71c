//! One triangle: headers, signatures, committees and the proof before.
//!
//! Without `SMT_CONSTRAINTS`, only the native check judges these cases. The suite `circuits`
//! repeats them with the constraints.

use super::constraints::{STEP, hints, with};
use super::{convinces, prove};
use crate::common::{Keys, NETWORK, Network, keys, sign};
use crate::trapdoor::Trapdoor;
use smt_types::claim::ClaimError;
use smt_types::crypto::Field;
use smt_types::header::Leaf;
use smt_types::{
    Bounded, Committee, Digest, Epoch, HandOver, JubSignature, NetworkId, RealChecker,
    ReplicaIndex, SeatChange, ShardAddress, SnapshotHeader, Succession,
};
use smt_zk::{Statement, StatementError, Step, Update};

/// The shard of the first update in [`second_step`].
const SHARD: ShardAddress = ShardAddress::new(1, 1).unwrap();

/// Three shards, of which two had paid. Now shard 1 goes from epoch 2 to 4, shard 2 takes its
/// credits, and shard 0 is carried over.
fn second_step(replicas: u8) -> (Network, Step) {
    let mut network = Network::new(1, replicas, 1000);
    network.cut(0, &[(1, 100), (2, 30)], &[]);
    network.cut(1, &[(2, 7)], &[]);
    network.cut(1, &[(0, 50)], &[0]);
    let first = network.first_steps().remove(0);
    network.cut(1, &[], &[]);
    network.cut(1, &[(2, 1)], &[]);
    network.cut(2, &[], &[0, 1]);
    let second = network.step_after(&first);
    (network, second)
}

fn changed(step: &Step, change: impl FnOnce(&mut Step)) -> Step {
    let mut step = step.clone();
    change(&mut step);
    step
}

/// The step with its first new header changed, and signed again by the committee.
pub(super) fn with_header(
    network: &Network,
    step: &Step,
    change: impl FnOnce(&mut SnapshotHeader),
) -> Step {
    let mut header = step.updates[0].header.clone();
    change(&mut header);
    changed(step, |step| step.updates[0] = network.update(header))
}

/// A committee that nobody has appointed, and its secrets.
fn strangers() -> (Committee, Vec<Keys>) {
    let keys = keys(1, 3, 2);
    (Committee::new(NETWORK, SHARD, keys.iter().map(Keys::prove).collect()).unwrap(), keys)
}

/// The header, signed by strangers.
fn signed_by_strangers(header: SnapshotHeader) -> Update {
    let (committee, keys) = strangers();
    Update { signatures: sign(&header, &committee, &keys), header, committee }
}

/// The step with its first new header naming the strangers, and signed by them.
fn usurped(step: &Step) -> Step {
    let header =
        SnapshotHeader { committee: strangers().0.element(), ..step.updates[0].header.clone() };
    changed(step, |step| step.updates[0] = signed_by_strangers(header))
}

#[test]
fn genesis_has_a_proof_without_signatures() {
    let network = Network::new(1, 3, 1000);
    let proof = prove(&network, &network.first_steps()[0]).unwrap();
    assert!(convinces(&network, &proof));
    assert_eq!(
        (proof.claim.root, proof.claim.epochs, proof.claim.oldest_us),
        (proof.claim.origin, 0, 0)
    );
}

#[test]
fn a_claim_does_not_depend_on_the_proofs_before_it() {
    for replicas in [3, 4, 9] {
        let (network, step) = second_step(replicas);
        let proof = prove(&network, &step).unwrap();
        assert!(convinces(&network, &proof));
        assert_eq!(network.first_steps()[0].check(&network.keys), Ok(proof.claim));
    }
}

#[test]
fn a_new_header_needs_a_quorum() {
    for replicas in [3, 4, 9] {
        let (network, step) = second_step(replicas);
        let refuses = |what: &str, change: &dyn Fn(&mut Update)| {
            let step = changed(&step, |step| change(&mut step.updates[0]));
            assert_eq!(prove(&network, &step), Err(StatementError::Quorum(SHARD)), "{what}");
        };
        refuses("a signature missing", &|update| {
            update.signatures.last_mut().unwrap().jub = JubSignature([0; 64])
        });
        refuses("a signature doubled", &|update| {
            update.signatures[1] = update.signatures[0].clone()
        });
        refuses("a signature under another name", &|update| {
            update.signatures[1].replica = ReplicaIndex(0)
        });
        refuses("a replica of another shard", &|update| {
            update.signatures[1] =
                update.header.sign(update.signatures[1].replica, &network.shards[2].keys[2]);
        });
        refuses("another state than the signed one", &|update| {
            update.header.state = Digest([9; 32])
        });
        refuses("another successor than the signed one", &|update| {
            update.header.next = Field::from_u64(3)
        });
    }
}

#[test]
fn a_new_header_is_later_and_by_the_appointed_committee() {
    let (network, step) = second_step(3);
    let signed =
        |change: fn(&mut SnapshotHeader)| prove(&network, &with_header(&network, &step, change));
    assert_eq!(signed(|header| header.epoch = Epoch(2)), Err(StatementError::Epoch(SHARD)));
    assert_eq!(signed(|header| header.epoch = Epoch(1)), Err(StatementError::Epoch(SHARD)));
    assert_eq!(signed(|header| header.network = NetworkId(8)), Err(StatementError::Foreign(SHARD)));
    assert_eq!(
        signed(|header| header.committee = Field::from_u64(3)),
        Err(StatementError::Foreign(SHARD))
    );
    let other_keys = changed(&step, |step| {
        step.updates[0] = signed_by_strangers(step.updates[0].header.clone())
    });
    assert_eq!(prove(&network, &other_keys), Err(StatementError::Foreign(SHARD)));
    assert_eq!(prove(&network, &usurped(&step)), Err(StatementError::Committee(SHARD)));
}

#[test]
fn the_largest_epoch_and_time_do_not_stop_proofs() {
    let (network, step) = second_step(3);
    let step = with_header(&network, &step, |header| {
        (header.epoch.0, header.dense.time_us) = (u64::MAX, u64::MAX)
    });
    let proof = prove(&network, &step).unwrap();
    assert!(proof.claim.epochs > u64::MAX.into() && convinces(&network, &proof));
}

#[test]
fn old_headers_are_proven_or_those_of_genesis() {
    let (network, step) = second_step(3);
    let mut invented = changed(&usurped(&step), |step| step.old[1].next = strangers().0.element());
    assert_eq!(prove(&network, &invented), Err(StatementError::Previous));
    invented.previous.as_mut().unwrap().claim.root =
        smt_types::hierarchy::root_over(&invented.old).unwrap();
    assert_eq!(prove(&network, &invented), Err(StatementError::Proof(ShardAddress::ROOT)));
    // As a first proof it is valid, but of an origin of its own.
    invented.previous = None;
    assert!(!convinces(&network, &prove(&network, &invented).unwrap()));
    if let Some(circuit) = &*STEP {
        let inputs = invented.statement(&network.keys).unwrap().inputs;
        let origin = network.keys.tiling().padded(network.origin.global_root);
        assert_eq!(circuit.output(&with(&inputs, "origin", 0, &[origin])), None);
    }
}

#[test]
fn the_proof_before_is_under_the_key_of_steps() {
    let (network, step) = second_step(3);
    let honest = step.statement(&network.keys).unwrap();
    let previous = Statement { claim: step.previous.clone().unwrap().claim, ..honest.clone() };
    // The key of joins, and a stranger's.
    for trapdoor in [2, 3].map(Trapdoor::new) {
        let proof = previous
            .with_proof(&trapdoor.prove(network.keys.public_input(&previous.claim).to_ark(), 1));
        if let Some(circuit) = &*STEP {
            let hints = hints(&network, &trapdoor.key(), Some(&proof));
            assert_eq!(circuit.output(&with(&honest.inputs, "hint", 0, &hints)), None);
        }
        let step = changed(&step, |step| step.previous = Some(proof));
        assert_eq!(prove(&network, &step), Err(StatementError::Proof(ShardAddress::ROOT)));
    }
}

#[test]
fn a_committee_that_makes_or_destroys_money_gets_no_global_proof() {
    let (network, step) = second_step(3);
    let signed =
        |change: fn(&mut SnapshotHeader)| prove(&network, &with_header(&network, &step, change));
    for proof in [
        signed(|header| header.supply.0 += 1),
        signed(|header| header.supply.0 -= 1),
        signed(|header| header.levels.levels[0][0].sent += 1),
        signed(|header| header.levels.levels[0][0].received -= 1),
    ] {
        assert!(!convinces(&network, &proof.unwrap()));
    }
    // Here the balances and the money in flight still add up.
    let received_too_much = signed(|header| {
        header.levels.levels[0][0].received += 1;
        header.supply.0 += 1;
    });
    assert_eq!(received_too_much, Err(ClaimError::Early.into()));
}

/// Shard 1 replaces a seat, with a real hand-over.
#[test]
fn proofs_follow_a_change_of_committee_and_cannot_skip_it() {
    let mut network = Network::new(1, 3, 100);
    let (old, newcomer) = (network.committees[1].clone(), Keys::of([0x77; 32]));
    let change =
        SeatChange { seat: ReplicaIndex(2), old: old.members()[2].ed25519, new: newcomer.prove() };
    let mut succession = Succession::new(old.clone().into());
    let new = succession.after(&change, Epoch(2)).unwrap();
    network.cut(0, &[(1, 5)], &[]);
    network.shards[1].header.next = new.element();
    let mut closing = network.cut(1, &[(2, 7)], &[0]);
    let staying = (0..2).zip(&network.shards[1].keys);
    closing.signatures = Bounded::truncated(
        staying.map(|(seat, keys)| closing.header.sign(ReplicaIndex(seat), keys)).collect(),
    );
    let members = Bounded::truncated(new.members().to_vec());
    let hand_over = HandOver {
        header: closing.header.clone(),
        signatures: closing.signatures.clone(),
        members,
    };
    succession.push(&hand_over, &RealChecker).unwrap();

    // The closing header has received from a header that the prover lacks. It passes only with its
    // sums unchecked.
    let mut passing =
        changed(&network.first_steps()[0], |step| step.updates = vec![Update::new(&closing, &old)]);
    assert_eq!(prove(&network, &passing), Err(ClaimError::Early.into()));
    passing.balanced = false;
    assert!(!convinces(&network, &prove(&network, &passing).unwrap()));
    let standing = network.step_after(&passing);
    assert!(convinces(&network, &prove(&network, &standing).unwrap()));

    network.cut(1, &[(0, 1)], &[]);
    let by_old_committee = network.step_after(&passing);
    assert_eq!(prove(&network, &by_old_committee), Err(StatementError::Committee(SHARD)));
    network.shards[1].header.committee = new.element();
    network.committees[1] = Committee::clone(&new);
    let by_old_key = network.step_after(&passing);
    assert_eq!(prove(&network, &by_old_key), Err(StatementError::Quorum(SHARD)));
    network.shards[1].keys[2] = newcomer;
    assert!(convinces(&network, &prove(&network, &network.step_after(&passing)).unwrap()));
    assert_eq!(
        prove(&network, &network.first_steps()[0]),
        Err(StatementError::Committee(SHARD)),
        "skipped"
    );
}

#[test]
fn headers_that_have_no_place_in_the_circuit_are_errors() {
    let (network, step) = second_step(3);
    let error =
        |change: &dyn Fn(&mut Step)| changed(&step, change).statement(&network.keys).unwrap_err();
    assert_eq!(error(&|step| step.triangle = SHARD), StatementError::Triangle(SHARD));
    assert_eq!(error(&|step| step.old.truncate(1)), ClaimError::Shards.into());
    assert_eq!(error(&|step| step.old.swap(1, 2)), ClaimError::Shards.into());
    assert_eq!(
        error(&|step| step.updates.push(step.updates[0].clone())),
        StatementError::Update(SHARD)
    );
    assert_eq!(
        error(&|step| step.updates[0].signatures.truncate(1)),
        StatementError::Quorum(SHARD)
    );
    let outside = ShardAddress::new(2, 5).unwrap();
    assert_eq!(
        error(&|step| step.updates[0].header.shard = outside),
        StatementError::Update(outside)
    );
}

/// Attacks that a [`Step`] cannot express.
#[test]
#[ignore = "needs SMT_CONSTRAINTS and compiled circuits"]
fn forged_inputs_have_no_witness() {
    let (circuit, (network, step)) = (STEP.as_ref().unwrap(), second_step(3));
    let Statement { claim, inputs, .. } = step.statement(&network.keys).unwrap();
    let number = |name, index, value| with(&inputs, name, index, &[Field::from_u128(value)]);
    let no_proof = with(&inputs, "hint", 0, &hints(&network, &Trapdoor::new(1).key(), None));
    for (what, forged) in [
        ("a first proof from later headers", with(&no_proof, "first", 0, &[Field::from_u64(1)])),
        ("no proof of the predecessor", no_proof),
        ("another origin than the predecessor's", number("origin", 0, 1)),
        ("another key of joins than the predecessor's", number("keys", 1, 1)),
        ("a new header as carried over", number("fresh", 1, 0)),
        ("less money", number("money", 0, claim.money - 1)),
        ("a later time", number("oldest", 0, u128::from(claim.oldest_us) + 1)),
        ("an earlier time", number("oldest", 0, u128::from(claim.oldest_us) - 1)),
        ("a header in an empty place", with_signed_padding(inputs.clone())),
    ] {
        assert_eq!(circuit.output(&forged), None, "{what}");
    }
}

/// The inputs with a successor of the padding in place 5, signed by the strangers that it names.
fn with_signed_padding(inputs: smt_zk::Inputs) -> smt_zk::Inputs {
    let (committee, keys) = strangers();
    let leaf = Leaf { epoch: 1, committee: committee.element(), ..Leaf::padding() };
    let mut signatures = sign(
        &SnapshotHeader::genesis(&committee, Digest::ZERO, Default::default()),
        &committee,
        &keys,
    );
    for signature in &mut signatures {
        signature.jub = keys[usize::from(signature.replica.0)].1.sign(&leaf.hash());
    }
    let mut place = vec![("fresh", vec![Field::from_u64(1)]), ("new", leaf.fields()[..7].to_vec())];
    place.extend(smt_zk::committee(&committee).unwrap().0);
    let quorum = smt_zk::quorum(&committee, &leaf.hash(), &signatures).unwrap();
    place.extend(quorum.0.into_iter().filter(|(name, _)| ["pick", "r", "s"].contains(name)));
    place
        .iter()
        .fold(inputs, |inputs, (name, values)| with(&inputs, name, 5 * values.len(), values))
}

/// A committee signs any leaf, also one with flows at a level that the network lacks. The money
/// then stays in the claim's flows.
#[test]
#[ignore = "needs SMT_CONSTRAINTS and compiled circuits"]
fn money_from_a_level_that_the_network_lacks_convinces_nobody() {
    let (circuit, (network, step)) = (STEP.as_ref().unwrap(), second_step(3));
    let honest = step.statement(&network.keys).unwrap();
    // Level 1 is inside the `Step`, where only padding could have sent it.
    for (level, is_outside) in [(1, false), (7, true)] {
        let step = with_header(&network, &step, |header| {
            header.levels.levels.splice(..0, vec![Default::default(); level]);
            header.levels.levels[0][0].received = 9;
            header.supply.0 += 9;
        });
        assert_eq!(step.check(&network.keys), Err(ClaimError::Shards.into()));
        let mut claim = honest.claim.clone();
        claim.root = smt_types::hierarchy::root_over(&step.headers()).unwrap();
        if is_outside {
            claim.money += 9;
            claim.flows[level - 3][0].received = 9;
            assert!(!convinces(&network, &network.forge(step.triangle, claim.clone())));
        }
        let mut inputs = step.body(&network.keys, &claim).unwrap();
        inputs.0.extend(honest.inputs.0.last().cloned());
        assert_eq!(circuit.output(&inputs), is_outside.then(|| network.keys.public_input(&claim)));
    }
}
