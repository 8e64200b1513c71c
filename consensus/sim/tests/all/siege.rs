//! Sieges: the adversary attacks from start to end. `scripts/sim --siege` runs more seeds.

use smt_sim::run::Totals;
use smt_sim::world::World;
use smt_sim::{Options, Verdict, simulate, sweep};

#[test]
fn one_siege_twice_gives_the_same_effects() {
    let options = Options { digest: true, seconds: 4, ..Options::siege() };
    let mut forgeries = 0;
    for seed in 0..4 {
        let (a, b) = (simulate(seed, options), simulate(seed, Options { trace: true, ..options }));
        assert_eq!(a.digest, b.digest, "seed {seed}");
        forgeries += a.counts.accepted.len();
    }
    assert!(forgeries > 0);
}

#[test]
fn seeds_draw_committees_with_as_many_liars_as_they_are_safe_with() {
    for wanted in [(0, 4, 1), (1, 4, 1), (1, 5, 2), (0, 6, 3), (0, 9, 4), (1, 9, 4)] {
        let mut worlds = (0..5_000).map(|seed| World::new(seed, Options::siege()));
        let is_it = |it: World| (it.shape.level, it.shape.replicas, it.faults().liars) == wanted;
        assert!(worlds.any(is_it), "no seed has {wanted:?}");
    }
}

#[test]
fn calls_go_on_after_a_sequencer_has_signed_two_entries() {
    let options = Options { seconds: 4, ..Options::siege() };
    let mut outcomes = (0..300)
        .filter(|seed| World::new(*seed, options).faults().liars == 1)
        .map(|seed| simulate(seed, options));
    let outcome = outcomes.find(|it| it.counts.evidence.contains("two_entries")).unwrap();
    assert_eq!(outcome.verdict, Verdict::Passed, "{}", options.command(outcome.seed));
    assert_eq!(outcome.counts.handed_over, 1, "the sequencer is replaced");
}

/// A gateway that had used the last batch number began at 0 again after a restart (1896). A lying
/// sequencer kept its shard busy with calls that no pool had seen (3004807). A header was pruned
/// while it still lacked its quorum (3006104).
#[test]
fn sieges_that_failed_once_are_withstood() {
    for (seed, seconds) in [(1_896, 8), (3_004_807, 8), (3_006_104, 30)] {
        let options = Options { seconds, ..Options::siege() };
        assert_eq!(simulate(seed, options).verdict, Verdict::Passed, "{}", options.command(seed));
    }
}

#[test]
fn thirty_sieges_are_withstood() {
    withstand(30);
}

/// Nine replicas bear two liars, so these sieges check the bounds on waits too.
#[test]
fn two_liars_of_nine_stay_within_the_bounds_on_waits() {
    let options = Options::siege();
    let is_wanted = |it: World| (it.shape.level, it.shape.replicas, it.faults().liars) == (0, 9, 2);
    let wanted = (0..5_000).filter(|seed| is_wanted(World::new(*seed, options)));
    let seeds: Vec<u64> = wanted.take(3).collect();
    assert_eq!(seeds.len(), 3);
    for seed in seeds {
        assert_eq!(simulate(seed, options).verdict, Verdict::Passed, "{}", options.command(seed));
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn two_thousand_sieges_are_withstood_and_use_every_forger() {
    let unused = withstand(2_000).never_accepted();
    assert!(unused.is_empty(), "no honest replica has accepted a forgery of {unused:?}");
}

fn withstand(seeds: u64) -> Totals {
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let totals = sweep(0, seeds, Options::siege(), threads, 3, |_, _| {});
    for (seed, name, what) in &totals.failed {
        println!("{}: {name}: {what}", Options::siege().command(*seed));
    }
    assert!(totals.failed.is_empty());
    assert_eq!(totals.passed, seeds);
    totals
}
