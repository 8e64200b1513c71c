//! Seeds of 30 simulated seconds, and equal seeds twice.

use smt_sim::run::{Outcome, Totals};
use smt_sim::world::World;
use smt_sim::{Options, Verdict, simulate, sweep};

#[test]
fn ten_seeds_pass() {
    sweep_from_zero(10, Options::default());
}

#[test]
fn thirty_seeds_with_small_limits_pass() {
    small_seeds_pass(30);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn three_hundred_seeds_with_small_limits_pass() {
    small_seeds_pass(300);
}

#[test]
fn twelve_seeds_with_a_restart_pass() {
    sweep_from_zero(12, Options { seconds: 10, restart: true, ..Options::default() });
}

/// A late replica has a certificate for an entry before its newest cut, and its peers' answers hold
/// one entry each.
#[test]
fn a_replica_does_not_keep_asking_for_an_entry_that_its_cut_has_passed() {
    passes(117, Options { seconds: 12, restart: true, ..Options::default() });
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn two_hundred_seeds_with_a_restart_pass() {
    let restart = Options { seconds: 15, restart: true, ..Options::default() };
    let totals = sweep_from_zero(120, restart);
    for kind in [
        "",
        " without some stores",
        " that splits shards",
        " that makes payments",
        " that runs operations",
        " with waiting messages",
        " with discrepancies",
    ] {
        assert!(
            totals.faults.contains_key(format!("restart{kind}").as_str()),
            "no seed has a restart{kind}"
        );
    }
    sweep_from_zero(70, Options { small: true, ..restart });
    sweep_from_zero(10, Options { routed: true, ..restart });
}

fn small_seeds_pass(count: u64) {
    let totals = sweep_from_zero(count, Options { small: true, ..Options::default() });
    assert!(totals.committees.keys().eq(&[3, 4, 9]), "{:?}", totals.committees);
}

#[test]
fn five_short_seeds_with_long_routes_pass() {
    // Seed 1 has a long outage, which would double the time.
    for (count, level) in [(4, 2), (1, 3)] {
        let totals = sweep_from(2, count, Options { seconds: 10, ..routed(level) });
        assert!(totals.relayed > 100 * count, "shards pass credits on: {}", totals.relayed);
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn fifty_six_seeds_with_long_routes_pass() {
    for (count, level) in [(48, 2), (8, 3)] {
        let totals = sweep_from_zero(count, routed(level));
        assert!(totals.relayed > 300 * count, "shards pass credits on: {}", totals.relayed);
        assert!(totals.delivered > 0, "objects get payments and messages");
        assert!(
            totals.deleted > 0 && totals.changes.0 > 0,
            "old epochs are deleted, and seats are replaced"
        );
        for fault in ["dead relay", "slow relay", "crash", "forged header"] {
            assert!(totals.faults.contains_key(fault), "no seed has a {fault}");
        }
    }
}

#[test]
fn six_seeds_with_fetched_states_pass() {
    let totals = sweep_from_zero(6, Options { seconds: 15, fetch: true, ..Options::default() });
    assert!(totals.faults["fetched state"] > 6 && totals.compared > 100, "{totals:?}");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_hundred_seeds_with_fetched_states_pass() {
    let fetch = Options { fetch: true, ..Options::default() };
    sweep_from_zero(30, Options { seats: Some(true), ..fetch });
    sweep_from_zero(60, Options { small: true, ..fetch });
    sweep_from_zero(10, Options { routed: true, ..fetch });
}

#[test]
fn twelve_short_seeds_with_wallets_pass() {
    seeds_with_wallets_pass(3, 10);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_hundred_seeds_with_wallets_pass() {
    seeds_with_wallets_pass(25, 30);
}

fn seeds_with_wallets_pass(count: u64, seconds: u64) {
    let ids = Options { ids: true, seconds, ..Options::default() };
    let kinds = [
        Options { small: true, ..ids },
        Options { small: true, fetch: true, ..ids },
        Options { seats: Some(true), fetch: true, ..ids },
        Options { restart: true, ..ids },
    ];
    let totals = kinds.map(|options| sweep_from_zero(count, options));
    for event in
        ["burst of a wallet", "id too old", "learned ids", "finding: ran", "finding: never"]
    {
        assert!(totals.iter().any(|it| it.faults.contains_key(event)), "no seed has a {event}");
    }
}

/// The end of a run demands that all credits between honest shards have arrived.
#[test]
#[ignore = "slow: scripts/test networks"]
fn credits_arrive_beside_two_liars_of_nine_and_a_rogue_source() {
    let options = Options { seconds: 10, liars: 2, level: Some(1), ..Options::default() };
    let has_rogue = |seed: &u64| World::new(*seed, options).faults().rogue;
    for seed in (0..).filter(has_rogue).take(4) {
        let Outcome { verdict, counts, .. } = simulate(seed, options);
        assert!(!matches!(verdict, Verdict::Failed(..)), "{}: {verdict:?}", options.command(seed));
        assert!(counts.credited > 20 && counts.faults["forged header"] > 5, "{counts:?}");
    }
}

fn routed(level: u8) -> Options {
    Options { routed: true, level: Some(level), ..Options::default() }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn fifty_seeds_pass() {
    seeds_pass(50);
}

#[test]
#[ignore = "takes many minutes: scripts/sim --long"]
fn two_hundred_seeds_pass() {
    seeds_pass(200);
}

fn passes(seed: u64, options: Options) {
    assert_eq!(simulate(seed, options).verdict, Verdict::Passed, "{}", options.command(seed));
}

fn sweep_from_zero(count: u64, options: Options) -> Totals {
    sweep_from(0, count, options)
}

fn sweep_from(first: u64, count: u64, options: Options) -> Totals {
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let totals = sweep(first, count, options, threads, 3, |_, _| {});
    for (seed, name, what) in &totals.failed {
        println!("seed {seed}: {name}: {what}");
        println!("  again: {}", options.command(*seed));
    }
    println!("{totals:?}");
    assert!(totals.failed.is_empty(), "{} seeds failed", totals.failed.len());
    assert_eq!(totals.passed, count);
    totals
}

/// So many seeds also have to reach the rare events.
fn seeds_pass(count: u64) {
    let totals = sweep_from_zero(count, Options::default());
    assert!(
        totals.delivered > 25 * count,
        "objects get payments and messages: {}",
        totals.delivered
    );
    assert!(totals.overflowed > count, "cuts return what finds no room: {}", totals.overflowed);
    let (seats, rules) = totals.changes;
    assert!(
        seats > 2 * count / 5 && rules > count / 20,
        "seats and rules change: {seats}, {rules}"
    );
    assert!(
        totals.deleted > 50 * count,
        "old epochs are deleted under way: {} rows",
        totals.deleted
    );
}

#[test]
fn one_seed_twice_gives_the_same_effects() {
    run_twice(0);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn further_seeds_twice_give_the_same_effects() {
    [1, 2, 7].into_iter().for_each(run_twice);
}

fn run_twice(seed: u64) {
    let digested = Options { digest: true, ..Options::default() };
    let (a, b) = (simulate(seed, digested), simulate(seed, Options { trace: true, ..digested }));
    assert!(a.digest.is_some() && a.digest == b.digest, "seed {seed}");
    assert_eq!(a.verdict, b.verdict, "seed {seed}");
}

/// Seeds that once failed: a restarted gateway stamped a batch below its newest one, which had been
/// forgotten without a cut above it because its payments had joined by other batches (1676, 1831);
/// the watch did not see a cut that both its replicas kept although they had crashed before its
/// sync (206).
#[test]
#[ignore = "slow: scripts/test networks"]
fn seeds_that_failed_once_pass() {
    let options = Options { seats: Some(false), ..Options::default() };
    for seed in [206, 1676, 1831] {
        passes(seed, options);
    }
    // After a change of seats and a restart, a gateway gave the stamp of its last batch in the old
    // committee again.
    for seed in [2482, 2507] {
        passes(seed, Options::default());
    }
    // Votes that a crash kept from leaving, behind certificates that a report spoke for: the watch
    // did not count them.
    let nine_shards = Options { level: Some(2), ..options };
    passes(2334, nine_shards);
    // The two survivors of a triad needed an entry that was made while the clocks were ahead.
    passes(1862, Options { small: true, ..Options::default() });
    // The reports were stamped above a batch that was made while the clocks were ahead. The value
    // left that batch out as a copy, so its own stamp seemed to be too far ahead.
    let short = Options { small: true, seats: Some(true), seconds: 15, ..Options::default() };
    passes(284, short);
    // A liar got two more payments certified every two seconds, so one was always open.
    let dripping = Options { small: true, fetch: true, ..Options::default() };
    passes(9_528_008, dripping);
}

/// A shard whose clocks have leapt ahead also has a dead proposer, so half a minute of a program's
/// timers takes three times as long.
#[test]
fn the_timers_of_a_shard_that_is_ahead_end_by_its_own_time() {
    passes(9_211_021, Options { small: true, fetch: true, ..Options::default() });
}

/// The club has gas for more than a minute, because its timer runs only about once a second.
#[test]
fn a_timer_without_an_end_runs_until_its_gas_is_gone() {
    passes(9_417_005, Options { small: true, ids: true, ..Options::default() });
}

/// The replaced seat learns of the hand-over before it executes the closing cut, so its old key signs
/// no late record. A liar withholds its own.
#[test]
fn a_payment_of_a_closing_cut_gets_a_history_receipt_beside_a_liar() {
    passes(9_453_022, Options { small: true, ids: true, ..Options::default() });
}

/// A liar withholds its header signatures while cuts go on, so the newest cut can never be served.
#[test]
fn a_late_replica_gets_a_held_cut_whose_quorum_is_overdue() {
    let (small, fetch, level) = (true, true, Some(1));
    let options = Options { small, fetch, level, seconds: 10, ..Options::default() };
    passes(9_250_023, options);
}

/// After a change of seats, a liar signs a batch of the old committee as applied under the new name.
#[test]
fn a_payment_is_final_under_the_committee_that_its_records_name() {
    passes(9_229_024, Options { small: true, fetch: true, ..Options::default() });
}

/// One seat of a triad is dead, and both others forget a waiting payment's id. Until the gateway
/// gives the payment up, it keeps its payer from using the seq.
#[test]
fn a_forgotten_id_frees_its_seq_with_a_seat_down() {
    passes(9_700_349, Options { small: true, ids: true, ..Options::default() });
}

/// A shard's clocks leap ahead, and a restart sets its time back. The ids of that time stay refused.
#[test]
fn an_owner_goes_on_with_new_ids_after_a_restart_has_set_the_time_back() {
    passes(9_820_909, Options { small: true, restart: true, ids: true, ..Options::default() });
}
