//! Proofs over circom's artefacts. The small ones are in `circuits/vectors`; `Step` and `Join` are
//! compiled by `scripts/generate circuits`, whose `--prove` runs the test that needs them.

use crate::common::Network;

use ark_serialize::CanonicalSerialize as _;
use sha2::{Digest, Sha256};
use smt_types::crypto::Field;
use smt_zk::{Inputs, Join, Keys, ProveError, Prover, R1cs, Statement, WitnessProgram};
use std::path::{Path, PathBuf};
use std::time::Instant;

const SEED: [u8; 32] = [7; 32];

/// A proof's bytes, and its public values.
fn prove(prover: &Prover, inputs: &Inputs) -> Result<(Vec<u8>, Vec<Field>), ProveError> {
    let (proof, public) = prover.prove(inputs)?;
    let mut bytes = Vec::new();
    proof.serialize_compressed(&mut bytes).unwrap();
    Ok((bytes, public))
}

/// Constraint system and witness program of an instance. Another system than `circuits/hashes.json`
/// names is refused.
fn artefacts(r1cs: &Path, program: &Path) -> (Vec<u8>, Vec<u8>) {
    let bytes = std::fs::read(r1cs).unwrap();
    let hashes = std::fs::read_to_string(circuits().join("hashes.json")).unwrap();
    let hashes: serde_json::Value = serde_json::from_str(&hashes).unwrap();
    let instance = &hashes["instances"][r1cs.file_stem().unwrap().to_str().unwrap()];
    assert_eq!(
        instance["r1cs"].as_str().unwrap(),
        hex::encode(Sha256::digest(&bytes)),
        "{}",
        r1cs.display()
    );
    assert_eq!(
        instance["constraints"].as_u64(),
        u64::try_from(R1cs::read(&bytes).unwrap().constraints()).ok()
    );
    (bytes, std::fs::read(program).unwrap())
}

fn circuits() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../circuits")
}

/// `Triangle(4)`: outputs what is in flight between three triangles.
fn triangle() -> (Vec<u8>, Vec<u8>) {
    let vectors = circuits().join("vectors");
    artefacts(&vectors.join("triangle-4.r1cs"), &vectors.join("triangle-4.wasm"))
}

fn flows(sent: [u64; 6], received: [u64; 6]) -> Inputs {
    Inputs(vec![
        ("sent", sent.map(Field::from_u64).to_vec()),
        ("received", received.map(Field::from_u64).to_vec()),
    ])
}

#[test]
fn a_proof_is_about_its_public_values_and_under_its_key_alone() {
    let (r1cs, program) = triangle();
    let prover = Prover::with_insecure_key(&r1cs, &program, SEED).unwrap();
    let good = flows([3, 15, 0, 1, 8, 7], [0, 8, 3, 7, 15, 1]);
    let (proof, public) = prove(&prover, &good).unwrap();
    assert_eq!((proof.len(), public.clone()), (128, vec![Field::ZERO]));
    let verifier = prover.verifier();
    assert!(verifier.verify(&proof, &public));
    let (again, open) = prove(&prover, &flows([3, 15, 0, 1, 8, 7], [0; 6])).unwrap();
    assert_eq!(open, vec![Field::from_u64(34)]);
    assert!(verifier.verify(&again, &open));
    assert!(!verifier.verify(&proof, &open) && !verifier.verify(&again, &public));
    assert_ne!(prove(&prover, &good).unwrap().0, proof, "proofs hide which witness they are of");

    for wrong in [vec![], vec![Field::ZERO; 2], vec![Field::from_u64(1)]] {
        assert!(!verifier.verify(&proof, &wrong));
    }
    for bit in 0..proof.len() * 8 {
        let mut flipped = proof.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        assert!(!verifier.verify(&flipped, &public), "bit {bit}");
    }
    for length in [0, 32, 127] {
        assert!(!verifier.verify(&proof[..length], &public));
    }
    assert!(!verifier.verify(&[proof.clone(), vec![0]].concat(), &public));

    let same = Prover::with_insecure_key(&r1cs, &program, SEED).unwrap();
    assert_eq!(same.verifying_key(), prover.verifying_key());
    assert!(same.verifier().verify(&proof, &public));
    let other = Prover::with_insecure_key(&r1cs, &program, [8; 32]).unwrap();
    assert_ne!(other.verifying_key(), prover.verifying_key());
    assert!(!other.verifier().verify(&proof, &public));
}

#[test]
fn false_statements_and_foreign_inputs_have_no_witness() {
    let (r1cs, program) = triangle();
    let prover = Prover::with_insecure_key(&r1cs, &program, SEED).unwrap();
    let more = flows([3, 15, 0, 1, 8, 7], [1, 8, 3, 7, 15, 1]);
    assert!(matches!(prover.prove(&more), Err(ProveError::False(_))));
    let mut few = flows([1; 6], [1; 6]);
    few.0[1].1.pop();
    prover.prove(&few).unwrap_err();
    few.0.pop();
    prover.prove(&few).unwrap_err();
    WitnessProgram::new(program[..1000].to_vec()).signals(&more).unwrap_err();
}

#[test]
fn a_constraint_system_is_read_whole_or_not_at_all() {
    let (r1cs, program) = triangle();
    let read = R1cs::read(&r1cs).unwrap();
    assert_eq!((read.constraints(), read.public), (31, 2));
    let mut signals = WitnessProgram::new(program).signals(&flows([1; 6], [1; 6])).unwrap();
    assert_eq!((signals.len(), read.violated(&signals)), (read.signals, None));
    for signal in 1..signals.len() {
        let kept = signals[signal];
        signals[signal] += kept + Field::from_u64(2).to_ark();
        assert!(read.violated(&signals).is_some(), "signal {signal}");
        signals[signal] = kept;
    }
    signals.pop();
    assert!(read.violated(&signals).is_some());
    for length in 0..r1cs.len() {
        // The last section names signals, which nothing here reads.
        let cut = R1cs::read(&r1cs[..length]);
        assert!(cut.is_err(), "{length} bytes");
    }
    // Name, version, modulus, and a signal that is not there.
    let modulus: Vec<u8> = smt_types::crypto::poseidon::MODULUS.iter().rev().copied().collect();
    let at = r1cs.windows(32).position(|bytes| bytes == modulus).unwrap();
    for index in (0..8).chain(at..at + 32) {
        let mut other = r1cs.clone();
        other[index] ^= 0x80;
        assert!(R1cs::read(&other).is_err(), "byte {index}");
    }
    let mut fewer = r1cs.clone();
    fewer[at + 32] -= 1;
    assert!(R1cs::read(&fewer).is_err());
}

/// Real proofs of 81 real ledgers, under the development keys. Needs `SMT_CIRCUITS`, the folder
/// with what is compiled.
#[test]
#[ignore = "needs compiled circuits: scripts/test constraints --prove"]
fn three_steps_and_a_join_prove_81_shards() {
    let folder = PathBuf::from(std::env::var_os("SMT_CIRCUITS").unwrap());
    let open = |name| smt_zk::artefacts::open(&folder, &folder, name, None, &mut |_| {}).unwrap();
    let prove = |statement: Statement, prover: &Prover| {
        let start = Instant::now();
        let proof = statement.prove(prover).unwrap();
        eprintln!("triangle {}: {:.1?}", proof.triangle, start.elapsed());
        proof
    };
    let mut network = Network::new(4, 3, 1000);
    let step_key = smt_verify::step_circuit(3).unwrap().key;
    let keys = Keys::new(network.keys.tiling(), step_key, Some(smt_verify::JOIN.key)).unwrap();
    network.cut(5, &[(6, 1), (80, 10)], &[]);
    let steps = network.first_steps();
    let prover = open("step-3-3-2");
    let [left, middle, right] =
        [0, 1, 2].map(|index| prove(steps[index].statement(&keys).unwrap(), &prover));

    // One triangle goes on, and the others keep their proofs. Its relay passes the money on, which
    // is then in flight again.
    network.cut(59, &[], &[5]);
    let next = smt_zk::Step { previous: Some(right), ..network.step_after(&steps[2]) };
    let children = [left, middle, prove(next.statement(&keys).unwrap(), &prover)];
    drop(prover);
    let top = prove(Join { children }.statement(&keys).unwrap(), &open("join"));
    assert_eq!(top.claim, network.proof().claim);

    let origin = smt_zk::Origin { keys: keys.hash(), ..network.origin };
    let file = origin.proof_file(&top).unwrap();
    assert_eq!(file.len(), 326);
    assert!(smt_verify::verify_development(&file, origin.hash().as_bytes()).is_ok());
}
