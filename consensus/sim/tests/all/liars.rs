//! Committees of nine with Byzantine members of every kind: safe with up to four, and live with
//! two; three and four hold the shard up until enough of them are honest again. `smt-sim --liars N`
//! runs more seeds.

use smt_sim::{Options, sweep};

#[test]
#[ignore = "slow: scripts/test networks"]
fn nine_replicas_bear_their_liars() {
    for (liars, seeds) in [(2, 8), (3, 3), (4, 3)] {
        let options = Options { liars, ..Options::default() };
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        let totals = sweep(0, seeds, options, threads, 3, |_, _| {});
        for (seed, name, what) in &totals.failed {
            println!("smt-sim --liars {liars} --seed {seed} --trace: {name}: {what}");
        }
        assert!(totals.failed.is_empty());
        assert!(totals.accepted.len() > 4, "{:?}", totals.accepted);
    }
}
