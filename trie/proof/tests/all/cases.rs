//! What the tests of both trie crates share: the forms of the vector files, and the settings of property tests.

use proptest::test_runner::{Config as ProptestConfig, RngSeed};
use serde::Deserialize;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct EntryCase {
    pub(crate) key: String,
    pub(crate) value: String,
    pub(crate) sum: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RootCase {
    pub(crate) name: String,
    pub(crate) root_depth: u8,
    pub(crate) entries: Vec<EntryCase>,
    pub(crate) hash: String,
    pub(crate) sum: String,
}

#[derive(Deserialize)]
pub(crate) struct ChunksCase {
    pub(crate) trie: String,
    pub(crate) entries_max: usize,
    pub(crate) chunks: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct HistoryCase {
    pub(crate) entries: Vec<String>,
    pub(crate) root: String,
    /// Of some of the entries.
    pub(crate) inclusion: Vec<String>,
    /// With some of the smaller histories.
    pub(crate) consistency: Vec<String>,
}

pub(crate) fn bytes32(text: &str) -> [u8; 32] {
    hex::decode(text).unwrap().try_into().unwrap()
}

/// The same cases in every run; `PROPTEST_RNG_SEED=<n>` draws others, and a failure repeats by it.
pub(crate) fn config(cases: u32) -> ProptestConfig {
    let mut config = ProptestConfig::with_cases(cases);
    config.failure_persistence = None;
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(1);
    }
    config
}
