//! The whole circuits as second judges. For a false case they get the inputs that an attacker would
//! try.

use crate::common::Network;
use ark_bn254::Bn254;
use ark_groth16::{Proof, VerifyingKey};
use ark_serialize::CanonicalDeserialize as _;
use smt_types::claim::{Claim, TriangleProof};
use smt_types::crypto::Field;
use smt_types::hierarchy::root_over;
use smt_zk::verifier::{Shape, Verification};
use smt_zk::{Inputs, Join, R1cs, Solver, Statement, StatementError, Step, artefacts};
use std::sync::LazyLock;

pub(super) static STEP: LazyLock<Option<Circuit>> = LazyLock::new(|| Circuit::open("step-3-3-2"));
static STEP_OF_FOUR: LazyLock<Option<Circuit>> = LazyLock::new(|| Circuit::open("step-2-4-3"));
static STEP_OF_NINE: LazyLock<Option<Circuit>> = LazyLock::new(|| Circuit::open("step-2-9-7"));
pub(super) static JOIN: LazyLock<Option<Circuit>> = LazyLock::new(|| Circuit::open("join"));

pub(super) struct Circuit {
    name: &'static str,
    r1cs: R1cs,
    solver: Solver,
}

impl Circuit {
    fn open(name: &'static str) -> Option<Circuit> {
        std::env::var_os("SMT_CONSTRAINTS")?;
        let folder =
            std::env::var_os("SMT_CIRCUITS").expect("SMT_CIRCUITS names the compiled circuits");
        let r1cs = artefacts::r1cs(folder.as_ref(), name).unwrap();
        Some(Circuit {
            name,
            solver: Solver::new(&r1cs).expect("the solver knows all hints"),
            r1cs,
        })
    }

    /// The hash of the claim, if all constraints hold.
    pub(super) fn output(&self, inputs: &Inputs) -> Option<Field> {
        let elements: Vec<_> = inputs.elements().iter().map(Field::to_ark).collect();
        let signals =
            self.solver.signals(&self.r1cs, &elements).expect("as many inputs as the circuit has");
        let violated = self.r1cs.violated(&signals);
        eprintln!(
            "{}: {}",
            self.name,
            violated.map_or("holds".to_owned(), |row| format!("violates row {row}"))
        );
        violated.is_none().then(|| Field::from_ark(&signals[1]))
    }

    fn judge(
        &self,
        network: &Network,
        native: Result<Statement, StatementError>,
        attempt: &Inputs,
    ) {
        let output = self.output(attempt);
        match native {
            Ok(statement) => {
                // So a false case does not fail merely because the attacker is clumsy.
                assert!(
                    statement.inputs == *attempt,
                    "the attacker's inputs for a true case are not the prover's"
                );
                assert_eq!(output, Some(network.keys.public_input(&statement.claim)));
            }
            Err(error) => assert_eq!(output, None, "the constraints hold although {error}"),
        }
    }
}

pub(super) fn judge_step(network: &Network, step: &Step) {
    let keys = &network.keys;
    let circuit = match keys.tiling().replicas() {
        3 => &STEP,
        4 => &STEP_OF_FOUR,
        _ => &STEP_OF_NINE,
    };
    let Some(circuit) = &**circuit else { return };
    let mut attempt = step.body(keys, &unchecked_claim(network, step)).unwrap();
    attempt
        .0
        .push(("hint", hints(network, keys.key(step.triangle).unwrap(), step.previous.as_ref())));
    circuit.judge(network, step.statement(keys), &attempt);
}

pub(super) fn judge_join(network: &Network, join: &Join) {
    let Some(circuit) = &*JOIN else { return };
    let keys = &network.keys;
    let of_child =
        |child: &TriangleProof| hints(network, keys.key(child.triangle).unwrap(), Some(child));
    let mut attempt = join.body(keys);
    attempt.0.push(("hint", join.children.iter().flat_map(of_child).collect()));
    circuit.judge(network, join.statement(keys), &attempt);
}

/// The claim of a `Step` in which money in flight may be negative.
fn unchecked_claim(network: &Network, step: &Step) -> Claim {
    let (tiling, headers) = (network.keys.tiling(), step.headers());
    let origin = step
        .previous
        .as_ref()
        .map_or(root_over(&step.old).unwrap(), |previous| previous.claim.origin);
    let claim = Claim::of_headers(tiling, origin, &headers, false).unwrap();
    let inside =
        headers.iter().flat_map(|header| &header.levels.levels[tiling.step_level().into()..]);
    let received: u128 = inside.flatten().map(|entry| entry.received).sum();
    if step.balanced {
        Claim { balanced: true, money: claim.money - received, ..claim }
    } else {
        claim
    }
}

/// The hints for a proof under any key. For an invalid proof they come as near to a witness as they
/// can.
pub(super) fn hints(
    network: &Network,
    key: &VerifyingKey<Bn254>,
    proof: Option<&TriangleProof>,
) -> Vec<Field> {
    let shape = Shape::whole();
    let words = shape.key(key).unwrap();
    let verification = match proof {
        None => Verification::none(&shape, &words),
        Some(TriangleProof { claim, proof, .. }) => {
            let proof = Proof::deserialize_compressed(proof.as_slice()).unwrap();
            let public = network.keys.public_input(claim).to_ark();
            let valid = Verification::new(&shape, &words, &proof, public);
            valid.or_else(|| Verification::of_invalid(&shape, &words, &proof, public))
        }
    };
    verification.unwrap().inputs().elements()
}

/// The same inputs with other values in one of them, from an index on.
pub(super) fn with(inputs: &Inputs, name: &str, from: usize, values: &[Field]) -> Inputs {
    let mut inputs = inputs.clone();
    let (_, all) = inputs.0.iter_mut().find(|(other, _)| *other == name).unwrap();
    all[from..from + values.len()].copy_from_slice(values);
    inputs
}
