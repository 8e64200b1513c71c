//! Criterion benchmarks: `scripts/bench trie` and `scripts/bench light`. They form one program, so
//! that they are linked once.
#![allow(clippy::unwrap_used, missing_docs, reason = "a benchmark; criterion's macros")]

mod light;
mod trie;

criterion::criterion_group!(benches, light::bench, trie::bench);
criterion::criterion_main!(benches);
