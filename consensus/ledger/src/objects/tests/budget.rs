//! What entries take from the shard's buckets.

use super::*;
use smt_attacks::{START, Source};
use smt_consensus::budget::overdraft_bytes;
use smt_types::Limits;

const LIMITS: Limits =
    Limits { fuel_per_second: 15_000_000, bytes_per_second: 1 << 20, ..Limits::DEVELOPMENT };

/// A world with small limits, and an object whose schedule has started.
fn started(source: &Source) -> (World, Address) {
    let mut world = World::new(Rules::OBJECTS);
    let program = world.publish(&source.module()).unwrap();
    let answer = world.registry(ANN, RegistryMethod::Create, &(bytes(&program.0),)).unwrap();
    let object = Address(*answer.last_chunk().unwrap());
    world.try_call(ANN, object, START, &[0u8; 0]).unwrap();
    world.live.limits = LIMITS;
    (world, object)
}

#[test]
fn no_sequencer_gets_more_out_of_a_second_than_the_rates_and_one_call() {
    let sources = [
        smt_attacks::plain_loop(),
        smt_attacks::overwrites(),
        smt_attacks::long_answers(),
        smt_attacks::stray_messages(1_024),
    ];
    for source in sources {
        let (mut world, object) = started(&source);
        // A second must cover a call, so that each entry runs one.
        let rate = 2 << 20;
        world.live.limits.bytes_per_second = rate;
        let (before, mut stored) = (world.live.budget().total, 0);
        for _ in 0..5 {
            let ran = world
                .items((1..=4).cycle().take(12).map(|call| Item::Due { object, call }).collect());
            assert!(!ran.is_empty());
            stored += ran
                .iter()
                .map(|ran| borsh::object_length(&(&ran.outcome, &ran.outputs)).unwrap())
                .sum::<usize>();
        }
        let total = world.live.budget().total;
        assert!(total.fuel - before.fuel <= 5 * LIMITS.fuel_per_second + MAX_FUEL + 25_000);
        assert!((stored as u64..=6 * rate).contains(&(total.bytes - before.bytes)));
    }
}

#[test]
fn items_that_do_nothing_count_and_too_many_get_no_vote() {
    let (mut world, object) = started(&smt_attacks::plain_loop());
    let mut early = world.sign(BOB, object, START, &(bytes(&[0; 8_000]),));
    early.operation.seq = smt_types::Seq(7);
    let before = world.live.budget();
    let entries: Vec<Entry> = (0..4)
        .map(|_| (world.run(vec![early.clone(); 450]), world.entries.pop().unwrap()).1)
        .collect();
    assert!(world.live.budget().total.bytes - before.total.bytes > 4 * 450 * 8_000);
    assert!(
        world.live.budget().taken(&LIMITS.budgets()).bytes
            > LIMITS.bytes_per_second + overdraft_bytes(&LIMITS.budgets())
    );
    assert_eq!(
        [1, 2].map(|count| before.is_overdrawn_by(entries[..count].iter(), &LIMITS.budgets())),
        [false, true]
    );
    assert_eq!(world.items((1..=4).map(|call| Item::Due { object, call }).collect()), []);
}

/// The sequencer lists an expensive call once the buckets are half full. If that could empty them,
/// all other calls would wait.
#[test]
fn no_call_takes_half_a_second_of_a_public_shard() {
    let schedule = "(drop (call $schedule (i64.const -1) (i64.const 0) (i32.const 2) (i32.const \
                    0) (i32.const 65536)))";
    let schedules = smt_attacks::repeating(&smt_attacks::while_fuel(700_000, schedule));
    for source in [
        smt_attacks::large_values(),
        smt_attacks::empty_values(),
        smt_attacks::stray_messages(1_024),
        schedules,
    ] {
        let (mut world, object) = started(&source);
        let before = world.live.budget().total;
        world.try_call(ANN, object, smt_attacks::WORK, &[0u8; 0]).unwrap();
        let bytes = world.live.budget().total.bytes - before.bytes;
        assert!((1 << 20..Limits::PUBLIC.bytes_per_second / 2).contains(&bytes), "{bytes}");
    }
    // An endless loop in a large memory takes the most fuel.
    let (mut world, object) = started(&Source { pages: 9, ..smt_attacks::plain_loop() });
    let before = world.live.budget().total.fuel;
    world.items(vec![Item::Due { object, call: 1 }]);
    let fuel = world.live.budget().total.fuel - before;
    assert!((4 * MAX_FUEL..Limits::PUBLIC.fuel_per_second / 2).contains(&fuel), "{fuel}");
}

#[test]
fn instructions_count_five_times_in_a_memory_beyond_the_cache() {
    let taken = [8, 9].map(|pages| {
        let (mut world, object) = started(&Source { pages, ..smt_attacks::plain_loop() });
        let before = world.live.budget().total.fuel;
        world.items(vec![Item::Due { object, call: 1 }]);
        (world.live.budget().total.fuel - before + MAX_FUEL / 2) / MAX_FUEL
    });
    assert_eq!(taken, [1, 5]);
}
