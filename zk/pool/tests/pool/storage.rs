//! A pool never uses more storage than it has booked, so a full one locks no money.

use crate::shard::Shard;
use crate::world::*;
use smt_ledger::objects::{MAX_FUEL, units_for};
use smt_object::test::user;
use smt_pool::*;
use smt_pool_program::{ENTRIES_PER_UNIT, ENTRY_BYTES, FIRST_BYTES, GROUPS_MAX};
use smt_types::operation::MAX_ANSWER_BYTES;

/// A pool with so many units for entries, in a shard that has none for sale.
fn confined(units: u32) -> World {
    let mut world = World::of(Shard::new(small_shard()), units_for(FIRST_BYTES) + units);
    world.sell_out();
    world
}

#[test]
fn every_note_leaves_a_full_pool_by_itself() {
    let mut world = confined(1);
    let users: Vec<u8> =
        (1..100).take_while(|user| world.deposit(*user, 1 << 40).is_ok()).collect();
    assert_eq!(users.len() as u64, ENTRIES_PER_UNIT);
    assert_eq!(world.deposit(ANN, 1 << 40).unwrap_err(), "state_full");
    assert_eq!(world.run(ANN, &send(BOB, 5)).unwrap_err(), "state_full");
    assert_eq!(world.run(ANN, &withdraw(5)).unwrap_err(), "state_full");
    let gas = world.gas();
    users.iter().for_each(|user| world.run(*user, &exit()).unwrap());
    assert!(world.gas() > gas, "the exits have bought more gas than they have used");
    let each = (1 << 40) - world.pool.storage_fee().0 - GAS_FEE - FEE;
    assert_eq!((world.shard.balance(SHOP), world.head().shielded), (users.len() as u64 * each, 0));
}

#[test]
fn the_longest_transfers_and_an_exit_for_each_fit_into_what_they_have_booked() {
    let mut world = confined(8);
    world.deposit(ANN, 1 << 58).unwrap();
    // Fees of the greatest length. Rising nullifiers leave each row that splits half empty for
    // ever.
    world.pool.doublings = 32;
    let (log, before, count) = (world.log(), world.used(), 8 * ENTRIES_PER_UNIT - 1);
    for number in 0..count {
        world.forge(&log, world.longest([2 * number, 2 * number + 1], true)).unwrap();
    }
    assert_eq!(world.forge(&log, world.longest([9_000, 9_001], true)).unwrap_err(), "state_full");
    world.shard.settle();
    let full = world.used();
    for number in count..2 * count {
        world.forge(&log, world.longest([2 * number, 2 * number + 1], false)).unwrap();
    }
    world.shard.settle();
    let [transfer, exit] = [full - before, world.used() - full].map(|bytes| bytes.div_ceil(count));
    println!("the longest transfer takes {transfer} bytes, and the longest exit {exit}");
    // In a large pool, the anchor, the payment's number and an exit's fees are longer.
    let longer = (2 * (4 + 8) + 8) * 3 / 2;
    assert!(transfer + exit + longer <= ENTRY_BYTES);

    let page = world
        .shard
        .objects()
        .query(&world.pool.address, ENTRIES, &(8u32,).to_bytes(), 0, None)
        .unwrap();
    let answer = page.outcome.unwrap();
    println!(
        "a page of the longest entries has {} bytes and takes {} fuel",
        answer.len(),
        page.fuel
    );
    assert_eq!(Vec::<Entry>::from_bytes(&answer).unwrap().len(), 96);
    assert!(answer.len() < MAX_ANSWER_BYTES / 2 && page.fuel < MAX_FUEL / 2);
    world.check_payments(&world.log());
}

#[test]
fn the_first_bytes_hold_the_program_the_fixed_rows_and_two_pending_purchases() {
    let mut world = World::new(&[1 << 50]);
    let (log, empty) = (world.log(), world.used());
    for number in 0..ENTRIES_PER_UNIT {
        world.forge(&log, world.longest([2 * number, 2 * number + 1], true)).unwrap();
    }
    assert_eq!(world.shard.objects().pending_messages(&world.pool.address).count(), 2);
    let pending = world.shard.objects().usage(&world.pool.address).messages;
    println!("a pool with one deposit takes {empty} bytes, and two purchases {pending}");
    // The margin is for the first row of nullifiers, which is not half full yet.
    assert!(empty + pending + 4_096 <= FIRST_BYTES);
}

/// No test can fill the tree, so this one runs the program natively and sets its counter.
#[test]
fn a_full_tree_takes_no_note_and_still_allows_exits() {
    let world = World::new(&[500, 600, 700]);
    let (mut local, pool) = world.to_local(&Head { groups: GROUPS_MAX, ..world.head() });
    assert_eq!(local.pay(user(1), 500, &memo(ANN, 0)).unwrap_err().kind, "tree_full");
    let mut run = |order: Order| {
        let log = local.get(|pool| Log::new(pool.entries(0), &pool.head())).unwrap();
        let draft = Draft::new(
            &pool,
            &log,
            &key(ANN),
            &log.scan(&key(ANN).viewing_key()),
            &order,
            local.now(),
        );
        local
            .by(user(2), |pool| pool.transfer(prove_quickly(&draft.unwrap())))
            .map_err(|refusal| refusal.kind)
    };
    assert_eq!(run(send(BOB, 5)).unwrap_err(), "tree_full");
    assert_eq!([exit(), exit()].map(run), [Ok(()), Ok(())]);
    assert_eq!(
        local.paid(),
        [1_300, 500].map(|amount| (smt_object::Address(SHOP.0), amount - GAS_FEE - FEE))
    );
}
