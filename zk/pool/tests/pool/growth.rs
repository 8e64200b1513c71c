//! A pool pays for its own growth. After its first units and gas, these tests give it nothing.

use crate::shard::PAYER;
use crate::world::*;
use smt_ledger::objects::{funding_memo, registry_of};
use smt_pool::*;
use smt_pool_program::{ENTRY_BYTES, FIRST_BYTES};
use smt_types::limits::UNIT_BYTES;
use smt_types::{Limits, ShardAddress};

/// A pool with one large note, and a log with that note's root.
fn begun(limits: Limits) -> (World, Log) {
    let mut world = World::with(limits);
    world.deposit(ANN, 1 << 58).unwrap();
    let log = world.log();
    (world, log)
}

/// One cut with deposits, and then transfers. All have to succeed. A purchase takes a cut each way,
/// so its reply comes two batches later.
fn batch(world: &mut World, log: &Log, deposits: u32, transfers: u32) {
    let first = world.head().entries;
    world.shard.begin_payments(
        PAYER,
        world.pool.address,
        1 << 30,
        &memo(BOB, world.pool.doublings),
        deposits.into(),
    );
    let refused = world.shard.drain().into_iter().find_map(|ran| ran.outcome.err());
    for number in first..first + transfers {
        // Nullifiers are spread evenly.
        let nullifiers = [0u32, 1].map(|side| {
            let mut mark = *blake3::hash(&(number, side).to_bytes()).as_bytes();
            mark[0] = 0;
            mark
        });
        world
            .forge(log, Spend { nullifiers, withdrawal: None, ..world.longest([0, 0], true) })
            .unwrap();
    }
    assert_eq!(world.head().entries, first + deposits + transfers, "{refused:?}");
    world.check_storage();
}

/// Lets the pool spend the fees that have arrived during its last purchase. Then checks its money.
fn finish(world: &mut World) {
    world.shard.settle();
    world.reprice(16);
    world.deposit(ANN, 1 << 30).unwrap();
    let head = world.head();
    assert!(world.shard.balance(world.pool.address) >= head.shielded + head.for_gas);
    assert!(world.gas() >= FIRST_GAS);
    world.shard.audit();
}

#[test]
fn a_pool_keeps_its_spare_room_while_the_price_doubles_and_others_buy() {
    let (mut world, log) = begun(small_shard());
    let (first, room) = (world.pool.doublings, world.room());
    for round in 1..=36 {
        world.reprice(16);
        batch(&mut world, &log, 30, 4);
        // Others buy a unit in each round, and once so many that the price doubles twice.
        let memo = funding_memo(&SHOP, Some(round + if round > 18 { 40 } else { 0 }));
        world.shard.begin_payments(PAYER, registry_of(ShardAddress::ROOT), 1 << 40, &memo, 1);
        world.shard.drain();
    }
    finish(&mut world);
    println!(
        "after {} doublings the room has gone from {room} to {} bytes",
        world.pool.doublings - first,
        world.room()
    );
    assert!(world.pool.doublings >= first + 5 && world.room() >= room);
}

#[test]
fn users_who_pay_the_lowest_fee_cost_the_pool_less_than_a_unit_at_each_doubling() {
    let (mut world, _) = begun(small_shard());
    world.reprice(0);
    let (first, room) = (world.pool.doublings, world.room());
    for round in 1..=60 {
        for _ in 0..17 {
            world.reprice(0);
            world.deposit(BOB, 1 << 30).unwrap();
        }
        world.shard.fund(SHOP, round);
    }
    let doublings = u64::from(world.pool.doublings - first);
    println!("after {doublings} doublings the room has gone from {room} to {} bytes", world.room());
    // Another unit is not paid in full yet.
    assert!(doublings >= 4 && world.room() + (doublings / 2 + 1) * UNIT_BYTES >= room);
}

/// Only a new entry starts a purchase. So entries must not use up a new unit before the reply to
/// its purchase has arrived.
#[test]
fn a_pool_that_a_flood_has_filled_buys_storage_again() {
    let (mut world, log) = begun(Limits::PUBLIC);
    world.shard.begin_payments(PAYER, world.pool.address, 5_000, &memo(BOB, 0), 600);
    let refusals: Vec<_> =
        world.shard.drain().into_iter().filter_map(|ran| ran.outcome.err()).collect();
    assert!(!refusals.is_empty() && refusals.iter().all(|failure| failure.kind == "state_full"));
    // With this cut the registry sells a unit. Its reply needs another cut.
    world.shard.cut(&[]);
    world.shard.drain();
    assert_eq!(world.units(), first_units(0) + 1);
    let refusal = (0..).find_map(|number| {
        world.forge(&log, world.longest([2 * number, 2 * number + 1], true)).err()
    });
    assert_eq!(refusal.unwrap(), "state_full");
    world.shard.settle();
    world.deposit(ANN, 5_000).unwrap();
    assert!(world.room() >= 15 * UNIT_BYTES, "{}", world.room());
}

/// `SMT_ENTRIES` chooses another number.
#[test]
#[ignore = "slow: scripts/test networks, or scripts/test pool --growth"]
fn a_pool_with_default_prices_takes_200_000_entries_without_a_donation() {
    let count: u32 = std::env::var("SMT_ENTRIES").map_or(200_000, |text| text.parse().unwrap());
    let (mut world, log) = begun(Limits::PUBLIC);
    let (empty, room) = (world.used(), world.room());
    let report = |world: &World| {
        let (entries, fee) = (world.head().entries, world.pool.storage_fee().0);
        let (units, each, gas) =
            (world.units(), (world.used() - empty) / u64::from(entries), world.gas());
        println!(
            "{entries} entries: {units} units, {each} real bytes an entry, a storage fee of \
             {fee}, {gas} gas"
        );
    };
    println!("at first: {} units, a storage fee of {}", world.units(), world.pool.storage_fee().0);
    for round in 1..=count.div_ceil(100) {
        world.reprice(16);
        batch(&mut world, &log, 98, 2);
        if round % 200 == 0 {
            report(&world);
        }
    }
    finish(&mut world);
    report(&world);
    assert_eq!(
        world.head().booked_bytes,
        FIRST_BYTES + u64::from(world.head().entries) * ENTRY_BYTES
    );
    assert!(
        world.room() + UNIT_BYTES >= room,
        "the room has gone from {room} to {} bytes",
        world.room()
    );
}
