//! The settings of property tests in both trie crates.

use proptest::test_runner::{Config as ProptestConfig, RngSeed};

/// The same cases in every run; `PROPTEST_RNG_SEED=<n>` draws others, and a failure repeats by it.
pub(crate) fn config(cases: u32) -> ProptestConfig {
    let mut config = ProptestConfig::with_cases(cases);
    config.failure_persistence = None;
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(1);
    }
    config
}
