//! Committees of nine with Byzantine members of every kind: safe with up to four, and live with
//! two; three and four hold the shard up until enough of them are honest again. `smt-sim --liars N`
//! runs more seeds.

use smt_sim::{Options, Verdict, simulate, sweep};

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
        assert!(
            totals.faults.keys().filter(|kind| kind.starts_with("lie")).count() > 4,
            "{:?}",
            totals.faults
        );
    }
}

#[test]
fn operations_go_on_after_a_sequencer_has_signed_two_entries() {
    let options = Options { lying_sequencer: true, seconds: 8, ..Options::default() };
    let mut convictions = 0;
    for seed in 0..3 {
        let outcome = simulate(seed, options);
        let (counts, again) = (&outcome.counts, options.command(seed));
        assert!(!matches!(outcome.verdict, Verdict::Failed(..)), "{again}: {:?}", outcome.verdict);
        assert!(counts.operations >= 12, "{again}: operations run: {counts:?}");
        assert_eq!(counts.handed_over, 1, "{again}: the sequencer is replaced");
        convictions += usize::from(counts.evidence.contains("two_entries"));
    }
    // It takes an honest replica that receives both entries before the hand-over, and that depends
    // on the schedule.
    assert!(convictions > 0, "no seed has evidence of the two entries");
}
