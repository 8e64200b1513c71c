//! Snapshots: cutting, checking and putting together again, and every alteration refused.

use crate::cases::config;
use crate::fuzz_bodies::chunks;
use crate::reference::{Reference, cases, flipped, random_key, trie_of};

use std::slice::from_ref;

use proptest::prelude::*;
use smt_trie_proof::{
    CHUNK_ENTRIES_MAX, Chunk, ChunkDecodeError, ChunkEntry, ChunkError, DecodeError, Key, KeyPath,
    Nodes, ProofError, Root, ShapeError, SubtreeError, chunk_at, subtree_root,
};

/// A trie's encoded chunks in key order.
fn export(trie: &Reference, entries_max: usize) -> Vec<Vec<u8>> {
    chunks(trie, entries_max).iter().map(Chunk::encode).collect()
}

/// The entries of encoded chunks, each verified.
fn import(encoded: &[Vec<u8>], root: &Root) -> Vec<ChunkEntry> {
    encoded
        .iter()
        .flat_map(|bytes| Chunk::decode(bytes).unwrap().verify(root).unwrap().into_entries())
        .collect()
}

fn entries(trie: &Reference) -> Vec<ChunkEntry> {
    let entry = |(key, (value, sum)): (&Key, &(Vec<u8>, u64))| ChunkEntry {
        key: *key,
        sum: *sum,
        value: value.clone(),
    };
    trie.leaves().iter().map(entry).collect()
}

/// Keys with long shared beginnings among others.
fn skewed(count: u32) -> Reference {
    let near = (0..count / 2).map(|seed| {
        let mut key = random_key(seed);
        key[..20].copy_from_slice(&[0x5a; 20]);
        key
    });
    trie_of((0..count / 2).map(random_key).chain(near), 0)
}

fn tries() -> Vec<Reference> {
    let mut tries: Vec<_> = cases().into_iter().map(|(trie, _)| trie).collect();
    tries.push(skewed(300));
    tries
}

#[test]
fn tries_survive_export_and_import() {
    for (number, trie) in tries().iter().enumerate() {
        for entries_max in [0, 1, 2, 3, 7, 50, usize::MAX] {
            let encoded = export(trie, entries_max);
            for bytes in &encoded {
                let chunk = Chunk::decode(bytes).unwrap();
                assert!(
                    chunk.entries().len() <= entries_max.max(1),
                    "trie {number}, {entries_max} entries a chunk"
                );
                assert_eq!(chunk.encode(), *bytes);
            }
            assert_eq!(
                import(&encoded, &trie.root()),
                entries(trie),
                "trie {number}, {entries_max} entries a chunk"
            );
        }
    }
}

#[test]
fn chunks_are_few() {
    let trie = trie_of((0..3000).map(random_key), 0);
    let sizes: Vec<_> = chunks(&trie, 100).iter().map(|chunk| chunk.entries().len()).collect();
    assert_eq!(sizes.iter().sum::<usize>(), 3000);
    // Random keys: a position of more than 100 entries has three of more than 33 or so.
    assert!(sizes.len() < 100, "{sizes:?}");
    let (parts, depth) = (chunks(&trie, 100), trie.root_depth());
    let whole = chunks(&trie, 3000).remove(0).verify(&trie.root()).unwrap();
    assert_eq!((whole.depth(), whole.entries()), (depth, &entries(&trie)[..]));
    for chunk in parts {
        let verified = chunk.verify(&trie.root()).unwrap();
        // 27 positions of 111 at depth 3.
        assert!((3..=6).contains(&verified.depth()), "depth {}", verified.depth());
    }
}

/// A path anywhere: that of a key, moved by a trit, or of a position's beginning.
fn somewhere(seed: u32) -> KeyPath {
    let path = KeyPath::new(&random_key(seed));
    match seed % 3 {
        0 => path,
        1 => path.prefix((seed / 3 % 9) as u8),
        _ => path.with_trit((seed / 3 % 5) as u8, (seed / 15 % 3) as u8),
    }
}

#[test]
fn the_chunk_at_a_path_is_all_of_a_span_around_it() {
    for (number, trie) in tries().iter().enumerate() {
        let keys: Vec<_> = trie.leaves().keys().map(|key| (KeyPath::new(key), *key)).collect();
        let own = keys.iter().step_by(7).map(|(path, _)| *path);
        for (position, path) in own.chain((0..60).map(somewhere)).enumerate() {
            let (depth_min, entries_max) = ((position % 4) as u8, [1, 2, 9, 200][position % 4]);
            let Some(chunk) = chunk_at(trie, &path, depth_min, entries_max) else {
                assert!(keys.is_empty(), "trie {number} has keys");
                continue;
            };
            let verified = Chunk::decode(&chunk.encode()).unwrap().verify(&trie.root()).unwrap();
            let span = verified.span();
            // A path of another shard is before or behind all there is.
            let depth = trie.root_depth();
            let inside = keys[0].0.common_trits(&path) >= depth;
            assert!(span.contains(&path) || !inside, "trie {number}: {path:?} is not in {span:?}");
            assert!(verified.entries().len() <= entries_max);
            let within: Vec<_> =
                keys.iter().filter(|(path, _)| span.contains(path)).map(|(_, key)| *key).collect();
            let got: Vec<_> = verified.entries().iter().map(|entry| entry.key).collect();
            assert_eq!(got, within, "trie {number}: all keys of the span, and no others");
        }
    }
}

#[test]
fn spans_from_left_to_right_leave_nothing_out() {
    for (number, trie) in tries().iter().enumerate().filter(|(_, trie)| !trie.leaves().is_empty()) {
        for size in [1, 3, 50] {
            let mut at =
                KeyPath::new(trie.leaves().keys().next().unwrap()).prefix(trie.root_depth());
            let mut got = Vec::new();
            // Chunks of two sizes in turn, as from two peers.
            for turn in 0.. {
                let chunk = chunk_at(trie, &at, 0, size + turn % 2 * 7)
                    .unwrap()
                    .verify(&trie.root())
                    .unwrap();
                assert!(chunk.span().contains(&at));
                got.extend(
                    chunk.entries().iter().filter(|entry| KeyPath::new(&entry.key) >= at).cloned(),
                );
                match chunk.span().until {
                    Some(until) => at = until,
                    None => break,
                }
            }
            assert_eq!(got, entries(trie), "trie {number}, size {size}");
        }
    }
}

#[test]
fn subtree_root_is_the_tries() {
    for trie in tries() {
        assert_eq!(subtree_root(trie.root_depth(), &entries(&trie)), Ok(trie.root()));
    }
    let [a, b] = [1, 2].map(|number| ChunkEntry { key: [number; 32], sum: 1, value: Vec::new() });
    let sum = |sum| ChunkEntry { sum, ..a.clone() };
    assert_eq!(subtree_root(0, &[b.clone(), a.clone()]), Err(SubtreeError::KeyOrder([1; 32])));
    assert_eq!(subtree_root(0, &[a.clone(), a.clone()]), Err(SubtreeError::KeyOrder([1; 32])));
    assert_eq!(
        subtree_root(9, &[a.clone(), b.clone()]),
        Err(SubtreeError::Prefix { got: 4, want: 9 })
    );
    assert_eq!(subtree_root(163, from_ref(&a)), Err(SubtreeError::Depth(163)));
    assert_eq!(subtree_root(200, &[]), Err(SubtreeError::Depth(200)));
    assert_eq!(subtree_root(0, &[sum(u64::MAX), b.clone()]), Err(SubtreeError::SumOverflow));
    let long = ChunkEntry { value: vec![0; 1025], ..a.clone() };
    assert_eq!(subtree_root(0, &[long]), Err(SubtreeError::ValueLength(1025)));
}

#[test]
fn any_altered_bit_is_refused() {
    let centre = random_key(0);
    let near = [0, 1, 88, 97, 200].map(|bit| flipped(&centre, bit));
    for (trie, entries_max) in [(skewed(20), 3), (trie_of([centre], 9), 1), (trie_of(near, 0), 2)] {
        for bytes in &export(&trie, entries_max) {
            let refused = |altered: &[u8]| {
                !Chunk::decode(altered).is_ok_and(|chunk| {
                    assert_eq!(chunk.encode(), altered);
                    chunk.verify(&trie.root()).is_ok()
                })
            };
            assert!(!refused(bytes));
            for at in 0..bytes.len() {
                // All bits of the head and the levels, one of each byte of the entries.
                for bit in if at < 300 { 0..8 } else { at % 8..at % 8 + 1 } {
                    let mut altered = bytes.clone();
                    altered[at] ^= 1 << bit;
                    assert!(refused(&altered), "bit {bit} of byte {at} of {}", bytes.len());
                }
                assert!(refused(&bytes[..at]));
            }
            assert!(refused(&[&bytes[..], &[0]].concat()));
        }
    }
}

#[test]
fn chunks_of_another_trie_are_refused() {
    let (ours, theirs) = (skewed(40), trie_of((1000..1040).map(random_key), 0));
    for chunk in chunks(&theirs, 5) {
        let refused = chunk.verify(&ours.root());
        assert!(matches!(refused, Err(ChunkError::Proof(ProofError::RootMismatch { .. }))));
    }
    // The same sum under another hash, and the other way round.
    let chunk = chunks(&ours, 5).remove(0);
    let Root { hash, sum } = ours.root();
    assert!(chunk.clone().verify(&Root { hash, sum: sum + 1 }).is_err());
    assert!(chunk.verify(&Root { hash: [1; 32], sum }).is_err());
}

#[test]
fn malformed_chunks_name_their_fault() {
    let trie = trie_of((0..20).map(random_key), 0);
    let chunk = chunks(&trie, 100).remove(0);
    let bytes = chunk.encode();
    assert_eq!(bytes[..6], [0, 0, 20, 0, 0, 0]);
    let altered = |at: usize, new: &[u8]| {
        let mut bytes = bytes.clone();
        bytes[at..at + new.len()].copy_from_slice(new);
        Chunk::decode(&bytes).map(|_| ())
    };
    let shape = |error: ShapeError| Err(ChunkDecodeError::Proof(error.into()));
    assert_eq!(altered(0, &[162]), shape(ShapeError::RootDepth(162)));
    assert_eq!(altered(1, &[163]), shape(ShapeError::LevelCount(163)));
    assert_eq!(altered(2, &[0; 4]), Err(ChunkDecodeError::EntryCount(0)));
    let most = CHUNK_ENTRIES_MAX as u32;
    assert_eq!(altered(2, &(most + 1).to_le_bytes()), Err(ChunkDecodeError::EntryCount(most + 1)));
    assert_eq!(altered(2, &[255; 4]), Err(ChunkDecodeError::EntryCount(u32::MAX)));
    assert_eq!(
        altered(2, &most.to_le_bytes()),
        Err(ChunkDecodeError::Proof(DecodeError::Truncated))
    );
    assert_eq!(altered(46, &1025u16.to_le_bytes()), shape(ShapeError::ValueLength(1025)));
    assert_eq!(altered(38, &[255; 8]), Err(ChunkDecodeError::Entries(SubtreeError::SumOverflow)));
    let second = entries(&trie)[1].key;
    assert_eq!(
        altered(6, &[255; 32]),
        Err(ChunkDecodeError::Entries(SubtreeError::KeyOrder(second)))
    );
    assert!(matches!(
        altered(0, &[9]),
        Err(ChunkDecodeError::Entries(SubtreeError::Prefix { want: 9, .. }))
    ));
    assert_eq!(
        Chunk::decode(&[]).map(|_| ()),
        Err(ChunkDecodeError::Proof(DecodeError::Truncated))
    );
}

proptest! {
    #![proptest_config(config(200))]

    #[test]
    fn any_trie_survives(
        tails in prop::collection::vec((0usize..33, any::<Key>()), 0..80),
        entries_max in 1usize..40,
        root_depth in 0u8..3,
    ) {
        // Keys that share up to all bytes with one another; the first byte has the trits all keys
        // of a trie share.
        let keys = tails.into_iter().map(|(cut, mut key)| {
            key[..cut.max(1)].copy_from_slice(&[0x21; 32][..cut.max(1)]);
            key
        });
        let trie = trie_of(keys, root_depth);
        prop_assert_eq!(import(&export(&trie, entries_max), &trie.root()), entries(&trie));
        prop_assert_eq!(subtree_root(root_depth, &entries(&trie)), Ok(trie.root()));
    }
}
