//! A batch update, proofs and their verification in a trie that is much larger than the processor's
//! caches.
#![allow(clippy::arithmetic_side_effects, reason = "small counts")]

use criterion::{BatchSize, Criterion, Throughput};
use smt_trie::{Key, Leaf, Parallel, Proof, Settings, Trie};
use std::cell::LazyCell;

const KEYS: u64 = 1_000_000;
/// Keys changed or proven at a time.
const BATCH: u64 = 10_000;

fn key(number: u64) -> Key {
    *blake3::hash(&number.to_le_bytes()).as_bytes()
}

/// The keys of a round. Rounds take turns through all keys, so that their nodes are not in the
/// caches.
fn keys(round: u64) -> Vec<Key> {
    (0..BATCH).map(|offset| key((round * BATCH + offset) % KEYS)).collect()
}

/// What a round writes: always the sum 1, so that the root's sum counts the keys.
fn leaf(round: u64) -> Leaf<[u8; 32]> {
    Leaf { value: key(round), sum: 1 }
}

/// One thread, so that the time is CPU time.
fn build() -> Trie {
    let settings = Settings { parallel: Parallel::Never, ..Settings::default() };
    Trie::build(settings, (0..KEYS).map(|number| (key(number), leaf(0)))).unwrap()
}

fn prove(trie: &Trie, keys: &[Key]) -> Vec<(Key, Proof)> {
    keys.iter().map(|key| (*key, trie.prove(key))).collect()
}

pub(crate) fn bench(criterion: &mut Criterion) {
    // Not built if a filter leaves out the group.
    let mut trie = LazyCell::new(build);
    let mut rounds = 1..;
    let mut group = criterion.benchmark_group("trie");
    group.throughput(Throughput::Elements(BATCH));
    group.bench_function("update", |bencher| {
        let trie = &mut *trie;
        let batch = |round| {
            (round, keys(round).into_iter().map(|key| (key, Some(leaf(round)))).collect::<Vec<_>>())
        };
        let update = |(round, batch): &mut (u64, Vec<_>)| {
            // Like a ledger, it retains a version that the update must leave intact.
            trie.retain(*round);
            trie.prune(*round);
            let root = trie.update(batch).unwrap();
            let (key, _) = batch.first().unwrap();
            assert_eq!(root.sum, KEYS);
            assert_eq!(
                trie.prove(key).verify(&root, key).unwrap().value(),
                Some(&leaf(*round).value[..])
            );
        };
        bencher.iter_batched_ref(|| batch(rounds.next().unwrap()), update, BatchSize::PerIteration);
    });
    group.bench_function("prove", |bencher| {
        let trie = &*trie;
        bencher.iter_batched_ref(
            || keys(rounds.next().unwrap()),
            |keys| prove(trie, keys),
            BatchSize::PerIteration,
        );
    });
    group.bench_function("verify", |bencher| {
        let (root, proofs) = (trie.root(), prove(&trie, &keys(0)));
        bencher.iter(|| {
            let sums =
                proofs.iter().map(|(key, proof)| proof.verify(&root, key).unwrap().sum().unwrap());
            assert_eq!(sums.sum::<u64>(), BATCH);
        });
    });
    group.finish();
}
