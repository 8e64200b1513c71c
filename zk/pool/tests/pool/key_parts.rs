//! The pool stores exactly the proving key that its terms name, whoever sends the parts.

use crate::shard::Shard;
use crate::world::*;
use smt_ledger::objects::MAX_FUEL;
use smt_pool::*;
use smt_pool_program::{SPENDS_PER_PURCHASE, STORED_PART_BYTES};
use smt_types::Limits;
use smt_types::gas::{CALL_GAS, FEE_GAS};

/// A new pool whose proving key has so many bytes, and that key.
fn waiting(bytes: usize, units: impl FnOnce(usize) -> u32) -> (World, KeyFile) {
    let (mut file, mut shard) = (KeyFile(vec![0; bytes]), Shard::new(Limits::PUBLIC));
    blake3::Hasher::new().finalize_xof().fill(&mut file.0);
    shard.terms.proving_key = file.hash();
    (World::of(shard, units(file.parts().len())), file)
}

fn add(world: &mut World, part: &[u8], rest: [u8; 32]) -> Result<(), String> {
    let outcome = world.shard.call(
        world.pool.address,
        ADD_KEY_PART,
        (part.to_vec(), rest).to_bytes(),
        MAX_FUEL / 2,
    );
    world.check_storage();
    outcome
        .map(drop)
        .map_err(|failure| if failure.kind.is_empty() { failure.text } else { failure.kind })
}

fn stored(world: &World) -> Vec<u8> {
    let part = |number: u32| {
        let asked = world.shard.objects().query(
            &world.pool.address,
            KEY_PART,
            &(number,).to_bytes(),
            0,
            None,
        );
        Vec::<u8>::from_bytes(&asked.unwrap().outcome.unwrap()).unwrap()
    };
    (0..).map(part).take_while(|part| !part.is_empty()).flatten().collect()
}

#[test]
fn only_the_next_part_is_taken_and_no_deposit_before_the_last() {
    let (mut world, file) = waiting(2 * KEY_PART_BYTES + 100, first_units);
    let (parts, hashes) = (file.parts().collect::<Vec<_>>(), file.hashes());
    for next in 0..=parts.len() {
        let before = world.head();
        let others = (0..parts.len()).filter(|other| *other != next);
        let mut wrong: Vec<_> =
            others.map(|other| (parts[other].to_vec(), hashes[other + 1])).collect();
        wrong.extend([(Vec::new(), [0; 32]), (Vec::new(), hashes[next])]);
        if let Some(part) = parts.get(next) {
            let (rest, flipped) = (hashes[next + 1], [&[!part[0]], &part[1..]].concat());
            wrong.extend([
                (flipped, rest),
                (part[1..].to_vec(), rest),
                (part.to_vec(), hashes[next]),
            ]);
        }
        for (part, rest) in wrong {
            assert_eq!(add(&mut world, &part, rest).unwrap_err(), "wrong_part");
        }
        assert_eq!(world.head(), before);
        if let Some(part) = parts.get(next) {
            assert_eq!(world.deposit(ANN, 5_000).unwrap_err(), "not_ready");
            add(&mut world, part, hashes[next + 1]).unwrap();
        }
    }
    world.deposit(ANN, 5_000).unwrap();
    assert!(stored(&world) == file.0);
}

#[test]
fn a_pool_with_the_development_key_takes_no_part() {
    assert_eq!(add(&mut World::new(&[]), &[], [0; 32]).unwrap_err(), "wrong_part");
}

#[test]
fn a_part_waits_for_its_storage() {
    let (mut world, file) = waiting(100, |_| 33);
    assert_eq!(add(&mut world, &file.0, [0; 32]).unwrap_err(), "state_full");
    world.shard.fund(world.pool.address, 34);
    add(&mut world, &file.0, [0; 32]).unwrap();
}

#[test]
fn the_longest_key_fits_the_first_units_and_the_first_gas() {
    let (mut world, file) = waiting(KEY_FILE_BYTES_MAX, first_units);
    let empty = world.used();
    for (part, rest) in file.parts().zip(&file.hashes()[1..]) {
        add(&mut world, part, *rest).unwrap();
    }
    let (spent, parts) = (FIRST_GAS - world.gas(), file.parts().len() as u64);
    assert!(
        world.used() - empty
            <= STORED_PART_BYTES * KEY_FILE_BYTES_MAX as u64 / KEY_PART_BYTES as u64
    );
    println!("{parts} parts cost {spent} gas, which is {} each", spent / parts);
    // A call needs `CALL_GAS` to begin, and the transfers go on until the first purchase has
    // arrived.
    assert!(spent + CALL_GAS + 4 * SPENDS_PER_PURCHASE * 2 * FEE_GAS < FIRST_GAS / 2);
    assert!(world.room() >= 16 << 16 && stored(&world) == file.0);
    world.deposit(ANN, 5_000).unwrap();
    world.run(ANN, &send(BOB, 5)).unwrap();
}
