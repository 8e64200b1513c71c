//! The hierarchy against the headers it is made of, under every kind of trouble.

use smt_sim::hierarchy::print::troubles;
use smt_sim::hierarchy::{HEALED, Options, ROUNDS, Round, TROUBLE, run, scale};
use std::collections::BTreeMap;

/// The rounds of a trouble, of which those in `wanted` must have a cut and the right root at every
/// replica.
fn all_right(
    name: &str,
    level: u8,
    seed: u64,
    wanted: impl IntoIterator<Item = u64>,
) -> BTreeMap<u64, Round> {
    let options = troubles(level)
        .into_iter()
        .find(|(known, _)| *known == name)
        .expect("there is such a trouble")
        .1;
    let rounds = run(options, seed);
    // Liars who agree on one triangle may be heard before the others, and count until then.
    let may_agree = name == "two liars in every triad";
    let is_deceived = rounds.values().any(|round| round.is_deceived);
    assert!(
        may_agree || !is_deceived,
        "{name}, level {level}, seed {seed}: a false root with nothing open"
    );
    for round in wanted {
        let found = rounds[&round];
        // Few may miss a round of which too much was lost. Nobody has a false root.
        let is_right = found.cuts >= 95 && found.right == found.cuts;
        assert!(is_right, "{name}, level {level}, seed {seed}, round {round}: {rounds:#?}");
    }
    rounds
}

#[test]
fn every_replica_has_the_root_of_the_headers() {
    for (seed, level) in (0..2).flat_map(|seed| (0..=3).map(move |level| (seed, level))) {
        let rounds = all_right("nothing wrong", level, seed, 2..=ROUNDS);
        assert!(
            rounds.range(2..).all(|(_, round)| round.open == 0 && round.ms.0 < 1_500),
            "{rounds:#?}"
        );
        let wild = run(Options { level, is_wild: true, ..Options::default() }, seed);
        // An epoch may be longer than others wait for the next header. Then some have the root
        // first with that shard held for open.
        assert!(
            wild.range(2..).all(|(_, round)| round.cuts == 100 && round.same >= 90),
            "seed {seed}, {wild:#?}"
        );
    }
}

#[test]
fn one_replica_of_every_shard_may_be_dead() {
    for level in 1..=3 {
        all_right("one replica of every shard dead", level, 1, 2..=ROUNDS);
    }
}

#[test]
fn a_dead_shard_and_a_dead_triad_stand_with_what_they_showed_last() {
    for (level, seed) in [(2, 1), (2, 2), (3, 3)] {
        for name in ["one shard dead", "one triad dead"] {
            // Their last header reached some of the others only: rounds in which it counts may
            // differ.
            let rounds = all_right(name, level, seed, 2..TROUBLE - 1);
            for (round, found) in rounds.range(TROUBLE + 4..) {
                assert!(
                    found.cuts == 100 && found.same == 100 && found.open > 0,
                    "{name}, {round}: {rounds:#?}"
                );
                assert!(found.ms.0 < 1_500, "{name}: nobody waits for the dead: {rounds:#?}");
            }
        }
    }
}

#[test]
fn one_liar_in_every_triad_deceives_nobody() {
    for level in 2..=3 {
        all_right("one liar in every triad", level, 1, 2..=ROUNDS);
        all_right("one seat lies in all shards", level, 1, 2..=ROUNDS);
        all_right("two liars in every triad", level, 2, 2..=ROUNDS);
    }
}

#[test]
fn one_liar_cannot_keep_a_triangle_open() {
    let (_, options) =
        troubles(2).into_iter().find(|(name, _)| *name == "one liar in every triad").unwrap();
    let rounds = run(Options { inflates_open: true, ..options }, 1);
    assert!(
        rounds.range(2..ROUNDS).all(|(_, round)| round.cuts >= 95 && round.open == 0),
        "{rounds:#?}"
    );
}

#[test]
fn halves_go_on_alone_and_become_one() {
    for seed in 0..3 {
        let rounds = all_right(
            "half cut off, rounds 5 to 9",
            2,
            seed,
            (2..TROUBLE - 1).chain(HEALED + 1..=ROUNDS),
        );
        assert!(
            (TROUBLE..HEALED - 2).all(|round| rounds[&round].cuts == 100),
            "each half has cuts: {rounds:#?}"
        );
    }
}

#[test]
fn who_starts_late_has_a_cut_in_the_next_round() {
    all_right("a third starts with round 10", 2, 1, (2..HEALED).chain(HEALED + 1..=ROUNDS));
}

#[test]
fn a_late_clock_delays_cuts_and_changes_no_root() {
    all_right("one shard 1.9 s late", 2, 1, 2..=ROUNDS);
}

#[test]
fn a_shard_that_is_an_hour_ahead_is_open_and_stands_with_its_newest_header() {
    for level in 0..=2 {
        let rounds = run(Options { level, ahead_us: 3_600_000_000, ..Options::default() }, 1);
        for (round, found) in rounds.range(TROUBLE..) {
            // A replica that gets one of its headers late counts that for a later round.
            let is_right = found.cuts >= 95 && found.right >= 75 && !found.is_deceived;
            assert!(is_right && found.open > 0, "level {level}, round {round}: {rounds:#?}");
            assert!(found.ms.0 < 1_500, "nobody waits for it at level {level}: {rounds:#?}");
        }
    }
}

#[test]
fn a_shard_is_no_longer_open_when_the_wall_clock_has_nearly_caught_up() {
    let rounds = run(Options { level: 1, ahead_us: 5_800_000, ..Options::default() }, 1);
    assert!(rounds.range(2..).all(|(_, round)| round.cuts == 100), "{rounds:#?}");
    assert!(rounds[&(TROUBLE + 1)].open > 0 && rounds[&ROUNDS].open == 0, "{rounds:#?}");
}

#[test]
fn absurd_epochs_and_stamps_halt_no_cut() {
    for level in 1..=2 {
        let rounds = run(Options { level, signs_nonsense: true, ..Options::default() }, 1);
        assert!(rounds.range(2..).all(|(_, round)| round.cuts >= 95), "level {level}: {rounds:#?}");
    }
}

#[test]
fn what_a_replica_hears_grows_with_the_levels() {
    let bytes = |level| run(Options { level, ..Options::default() }, 1)[&7].bytes;
    let heard: Vec<u64> = (1..=4).map(bytes).collect();
    let more: Vec<u64> = heard.windows(2).map(|pair| pair[1] - pair[0]).collect();
    assert!(more.iter().all(|more| *more < 6_000), "each level adds a little: {heard:?}");
}

#[test]
fn equal_seeds_give_equal_runs() {
    let options = || Options { level: 2, ..Options::default() };
    assert_eq!(run(options(), 3), run(options(), 3));
}

#[test]
fn traffic_stays_near_its_formula() {
    let (formula, healthy, troubled) =
        (scale::formula(3), scale::healthy(3, 1), scale::troubled(3, 1));
    // The formula counts only the first wave of speakers.
    assert!((formula * 9 / 10..formula * 3 / 2).contains(&healthy.bytes), "{formula}: {healthy:?}");
    assert!(troubled.bytes < 3 * formula && troubled.same >= 95, "{formula}: {troubled:?}");
}
