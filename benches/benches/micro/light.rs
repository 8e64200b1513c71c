//! The light client's check of a proof, without the start of its program. `scripts/test prover`
//! checks files of running networks.

use criterion::Criterion;
use smt_verify::{ProofFile, VerifyingKey, top_circuit, verify_development, verify_under};
use std::hint::black_box;

/// The proof of a network's genesis.
const PROOF_FILE: &[u8] = include_bytes!("../../../node/tests/vectors/genesis.bundle");

pub(crate) fn bench(criterion: &mut Criterion) {
    let state = ProofFile::from_bytes(PROOF_FILE).unwrap().state;
    let circuit = top_circuit(&state.keys).unwrap();
    let key = VerifyingKey::read(circuit.key).unwrap();
    assert!(
        verify_development(PROOF_FILE, &state.genesis).is_ok()
            && verify_development(PROOF_FILE, &[1; 32]).is_err()
    );
    let mut group = criterion.benchmark_group("light");
    group.bench_function("verify a file", |bencher| {
        bencher.iter(|| verify_development(black_box(PROOF_FILE), &state.genesis))
    });
    group.bench_function("with a key at hand", |bencher| {
        bencher.iter(|| verify_under(&key, &state.keys, black_box(PROOF_FILE), &state.genesis));
    });
    group.bench_function("read a foreign key", |bencher| {
        bencher.iter(|| VerifyingKey::read(black_box(circuit.key)))
    });
    group.finish();
}
