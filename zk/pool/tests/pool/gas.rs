//! A pool pays for its callers, and their fees refill it.

use crate::world::*;
use smt_ledger::objects::NO_ARGUMENTS;
use smt_object::test::user;
use smt_pool::*;
use smt_pool_program::SPENDS_PER_PURCHASE;
use smt_types::gas::{FEE_GAS, REPLY_GAS};
use smt_types::operation::Cause;

/// The gas of the first call that `work` causes.
fn cost(world: &mut World, work: impl FnOnce(&mut World)) -> u64 {
    let place = world.shard.costs.len();
    work(world);
    let gas = world.shard.costs[place];
    world.shard.settle();
    gas
}

/// Prints the costs, and returns their mean and the highest.
fn summary(what: &str, costs: &[u64]) -> (u64, u64) {
    let (mean, most) =
        (costs.iter().sum::<u64>() / costs.len() as u64, *costs.iter().max().unwrap());
    println!("{what} costs {} to {most} gas, and {mean} on average", costs.iter().min().unwrap());
    (mean, most)
}

#[test]
fn the_gas_fee_buys_about_twice_what_a_spend_costs() {
    for (what, makes_notes) in [("the longest transfer", true), ("the longest exit", false)] {
        let mut world = World::new(&[1 << 50]);
        let (log, count, paid) = (world.log(), 5 * SPENDS_PER_PURCHASE, GAS_FEE / FEE * FEE_GAS);
        let spend = |number| {
            let spend = world.longest([2 * number, 2 * number + 1], makes_notes);
            cost(&mut world, |world| world.forge(&log, spend).unwrap())
        };
        let costs: Vec<u64> = (0..count).map(spend).collect();
        let (mean, _) = summary(what, &costs);
        assert!((paid / 3..paid * 3 / 5).contains(&mean));
        // Each purchase has cost one fee, which has also paid for its reply.
        let left = FIRST_GAS + count * paid - 5 * FEE_GAS - costs.iter().sum::<u64>();
        assert_eq!((world.gas(), world.head().for_gas), (left, 0));
    }
}

/// These can pass a gateway's trial and then fail, and the pool gets no fee for them.
#[test]
fn a_transfer_that_fails_before_its_proof_costs_little() {
    let mut world = World::new(&[1 << 50]);
    let log = world.log();
    // The row of nullifiers is full, so the next one splits it.
    for number in 0..16 {
        world.forge(&log, world.longest([2 * number, 2 * number + 1], true)).unwrap();
    }
    world.shard.fund(SHOP, 2_048);
    let new = world.longest([100, 101], true);
    let attempts = [
        ("spent", world.longest([0, 1], true)),
        ("spent", world.longest([100, 31], true)),
        ("expired", Spend { expires_min: 0, ..new.clone() }),
        ("fee_too_low", new),
    ];
    let costs = attempts.map(|(kind, spend)| {
        let gas = cost(&mut world, |world| assert_eq!(world.forge(&log, spend).unwrap_err(), kind));
        println!("`{kind}` costs {gas} gas");
        gas
    });
    let [others @ .., after_price] = costs;
    assert!(others.iter().all(|gas| *gas < REPLY_GAS), "{costs:?}");
    // This one has also called the registry. It happens only when the price doubles.
    assert!(after_price < GAS_FEE / FEE * FEE_GAS / 20);
}

#[test]
fn deposits_and_refused_payments_cost_the_pool_no_gas() {
    let mut world = World::new(&[]);
    let costs: Vec<u64> =
        (0..70).map(|_| cost(&mut world, |world| world.deposit(ANN, 1 << 50).unwrap())).collect();
    let (_, most) = summary("a deposit", &costs);
    assert!(most < FEE_GAS * 3 / 4, "the margin is for the longer numbers of a large pool");
    world.pay(5_000, "note").unwrap_err();
    assert_eq!((world.units(), world.gas()), (first_units(0) + 2, FIRST_GAS));
}

#[test]
fn a_deposit_that_ends_the_longest_row_and_buys_storage_fits_its_gas() {
    let mut world = World::new(&[1 << 50; 8]);
    let log = world.log();
    for number in 0..7 {
        world.forge(&log, world.longest([2 * number, 2 * number + 1], true)).unwrap();
    }
    world.shard.settle();
    let gas = cost(&mut world, |world| world.pay(1 << 50, &memo(ANN, 6)).unwrap());
    println!("the most expensive deposit costs {gas} gas");
    assert!(world.units() > first_units(0));
    assert!(gas < FEE_GAS * 3 / 4, "the margin is for the longer numbers of a large pool");
}

#[test]
fn getters_fail_as_operations() {
    let World { mut shard, pool } = World::new(&[5_000]);
    let (none, first) = (NO_ARGUMENTS.to_vec(), (0u32,).to_bytes());
    for (getter, arguments) in
        [(1, none.clone()), (HEAD, none), (ENTRIES, first.clone()), (KEY_PART, first)]
    {
        assert!(
            shard
                .objects()
                .query(&pool.address, getter, &arguments, 0, None)
                .unwrap()
                .outcome
                .is_ok()
        );
        assert_eq!(
            shard.call(pool.address, getter, arguments, TRANSFER_FUEL).unwrap_err().cause,
            Cause::Panicked
        );
    }
}

#[test]
fn fees_that_arrive_during_a_purchase_go_into_the_next_one() {
    let mut world = World::new(&[1 << 50]);
    let log = world.log();
    for number in 0..=2 * SPENDS_PER_PURCHASE {
        world.forge(&log, world.longest([2 * number, 2 * number + 1], true)).unwrap();
    }
    world.shard.settle();
    assert_eq!(world.head().for_gas, (SPENDS_PER_PURCHASE + 1) * GAS_FEE);
    world.forge(&log, world.longest([100, 101], true)).unwrap();
    world.shard.settle();
    assert_eq!(world.head().for_gas, 0);
    assert!(world.gas() > FIRST_GAS);
}

/// This one runs the program natively, where a test can refuse a payment.
#[test]
fn the_money_of_a_refused_purchase_stays_for_gas() {
    let world = World::new(&[1 << 50]);
    let (log, (mut local, pool)) = (world.log(), world.to_local(&world.head()));
    for number in 0..SPENDS_PER_PURCHASE {
        let transfer =
            insecure::forge(&pool, &log, world.longest([2 * number, 2 * number + 1], false));
        local.by(user(2), |pool| pool.transfer(transfer)).unwrap();
    }
    local.fail_next("shard_busy");
    assert_eq!(local.deliver(), []);
    let head = local.get(|pool| pool.head());
    assert_eq!(
        (head.for_gas, local.balance()),
        (SPENDS_PER_PURCHASE * GAS_FEE - FEE, head.shielded + head.for_gas)
    );
}
