//! The vectors that `scripts/vectors_trie.py` computes from the written rules, against proofs without a trie of ours.

use crate::cases::{ChunksCase, EntryCase, HistoryCase, RootCase, bytes32};
use crate::fuzz_bodies::chunks;
use crate::reference::Reference;

use std::collections::BTreeMap;

use serde::Deserialize;
use smt_trie_proof::{Chunk, ConsistencyProof, HistoryLog, HistoryNodes as _, InclusionProof, Root};

fn read<T: for<'a> Deserialize<'a>>(name: &str) -> Vec<T> {
    let path = format!("{}/../vectors/{name}", env!("CARGO_MANIFEST_DIR"));
    let cases: Vec<T> = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
    assert!(!cases.is_empty(), "{name} is empty");
    cases
}

fn tries() -> BTreeMap<String, Reference> {
    let trie = |case: RootCase| {
        let entry = |entry: &EntryCase| {
            let value = hex::decode(&entry.value).unwrap();
            (bytes32(&entry.key), (value, entry.sum.parse().unwrap()))
        };
        let trie = Reference::new(case.root_depth, case.entries.iter().map(entry));
        assert_eq!(trie.root(), Root { hash: bytes32(&case.hash), sum: case.sum.parse().unwrap() }, "{}", case.name);
        (case.name, trie)
    };
    read("roots.json").into_iter().map(trie).collect()
}

#[test]
fn snapshots() {
    let tries = tries();
    for case in read::<ChunksCase>("chunks.json") {
        let name = format!("{}, {} entries a chunk", case.trie, case.entries_max);
        let trie = &tries[&case.trie];
        let cut: Vec<_> = chunks(trie, case.entries_max).iter().map(|chunk| hex::encode(chunk.encode())).collect();
        assert_eq!(cut, case.chunks, "{name}");
        let verified = |chunk| Chunk::decode(&hex::decode(chunk).unwrap()).unwrap().verify(&trie.root()).unwrap();
        let entries = case.chunks.iter().flat_map(|chunk| verified(chunk).into_entries());
        assert!(entries.map(|entry| entry.key).eq(trie.keys().copied()), "{name}");
    }
}

#[test]
fn histories() {
    for case in read::<HistoryCase>("history.json") {
        let entries: Vec<_> = case.entries.iter().map(|entry| bytes32(entry)).collect();
        let mut log = HistoryLog::new();
        entries.iter().for_each(|entry| log.append(entry).unwrap());
        let size = log.root().size;
        assert_eq!(hex::encode(borsh::to_vec(&log.root()).unwrap()), case.root, "{size} entries");
        for want in &case.inclusion {
            let proof = InclusionProof::decode(&hex::decode(want).unwrap()).unwrap();
            let index = proof.index();
            assert_eq!(InclusionProof::new(&log, index, size), Ok(proof.clone()));
            let entry = &entries[usize::try_from(index).unwrap()];
            assert!(proof.verify(&log.root(), index, entry).is_ok(), "{index} of {size}");
        }
        for want in &case.consistency {
            let proof = ConsistencyProof::decode(&hex::decode(want).unwrap()).unwrap();
            let old = proof.old_size();
            assert_eq!(ConsistencyProof::new(&log, old, size), Ok(proof.clone()));
            assert!(proof.verify(&log.root_at(old).unwrap(), &log.root()).is_ok(), "{old} of {size}");
        }
    }
}
