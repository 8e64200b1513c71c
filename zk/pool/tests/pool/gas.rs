//! A pool pays for its callers, and their fees refill it.

use crate::world::*;
use smt_ledger::objects::NO_ARGUMENTS;
use smt_object::test::{Local, user};
use smt_pool::*;
use smt_pool_program::{GROUPS_PER_PURCHASE, SPENDS_PER_PURCHASE};
use smt_types::gas::{FEE_GAS, REPLY_GAS};
use smt_types::operation::Cause;
use smt_types::{Address, Amount, Digest};

/// Copies of a spend that differ in their nullifiers, with forged proofs.
fn copies(pool: &Pool, log: &Log, mut spend: Spend, count: u64) -> Vec<Transfer> {
    let copy = |number: u64| {
        spend.nullifiers.iter_mut().for_each(|mark| mark[24..].copy_from_slice(&number.to_be_bytes()));
        insecure::forge(pool, log, spend.clone())
    };
    (0..count).map(copy).collect()
}

fn longest_withdrawals(world: &World, count: u64) -> Vec<Transfer> {
    let order = Order::Withdraw { payee: SHOP, amount: Amount(1 << 32), memo: "é".repeat(32) };
    copies(&world.pool, &world.log(), world.draft(ANN, &order).unwrap().spend, count)
}

#[test]
fn the_gas_fee_buys_about_twice_what_a_transfer_costs() {
    let mut world = World::new(&[1 << 50]);
    world.shard.fund(world.pool.address, 16);
    let (transfers, paid, mut spent) =
        (longest_withdrawals(&world, 2 * SPENDS_PER_PURCHASE), GAS_FEE / FEE * FEE_GAS, 0);
    for transfer in &transfers {
        let place = world.shard.costs.len();
        world.submit(transfer).unwrap();
        spent += world.shard.costs[place];
    }
    let count = transfers.len() as u64;
    println!("a transfer costs {} gas", spent / count);
    assert!((paid / 3..paid * 3 / 5).contains(&(spent / count)));
    // Each of the two purchases has cost one fee, which has also paid for its reply.
    assert_eq!((world.gas(), world.head().for_gas), (FIRST_GAS + count * paid - 2 * FEE_GAS - spent, 0));

    // Copies that reach several gateways at once pass their trials, and all but one fail before the proof is verified.
    let before = world.gas();
    assert_eq!(world.submit(&transfers[0]).unwrap_err(), "spent");
    println!("a copy costs {} gas", before - world.gas());
    assert!(before - world.gas() < REPLY_GAS);
}

#[test]
fn deposits_and_refused_payments_cost_the_pool_no_gas() {
    let mut world = World::new(&[]);
    world.shard.fund(world.pool.address, 16);
    // The first deposit writes the most new rows, and every sixteenth also buys storage.
    let first = world.shard.costs.len();
    for _ in 0..2 * GROUPS_PER_PURCHASE {
        world.deposit(ANN, 1 << 50).unwrap();
    }
    let most = *world.shard.costs[first..].iter().max().unwrap();
    println!("a deposit costs at most {most} gas");
    assert!(most < FEE_GAS * 3 / 4, "the margin is for the longer numbers of a large pool");
    world.pay(5_000, "note").unwrap_err();
    assert!(world.shard.objects().quota(&world.pool.address).units > 16);
    assert_eq!(world.gas(), FIRST_GAS);
}

#[test]
fn getters_fail_as_operations() {
    let World { mut shard, pool } = World::new(&[5_000]);
    for (getter, arguments) in [(1, NO_ARGUMENTS.to_vec()), (2, NO_ARGUMENTS.to_vec()), (ENTRIES, entries_arguments(0))]
    {
        assert!(shard.objects().query(&pool.address, getter, &arguments, 0, None).unwrap().outcome.is_ok());
        assert_eq!(shard.call(pool.address, getter, arguments, TRANSFER_FUEL).unwrap_err().cause, Cause::Panicked);
    }
}

#[test]
fn fees_that_arrive_during_a_purchase_go_into_the_next_one() {
    let mut world = World::new(&[1 << 50]);
    world.shard.fund(world.pool.address, 16);
    let mut transfers = longest_withdrawals(&world, 2 * SPENDS_PER_PURCHASE + 2);
    let last = transfers.pop().unwrap();
    for transfer in transfers {
        world.shard.begin_call(world.pool.address, TRANSFER, transfer.to_arguments(), TRANSFER_FUEL).unwrap();
    }
    world.shard.settle();
    assert_eq!(world.head().for_gas, (SPENDS_PER_PURCHASE + 1) * GAS_FEE);
    world.submit(&last).unwrap();
    assert_eq!(world.head().for_gas, 0);
    assert!(world.gas() > FIRST_GAS);
}

/// This one runs the program natively, where a test can refuse a payment.
#[test]
fn the_money_of_a_refused_purchase_stays_for_gas() {
    let terms = terms(&Digest::ZERO, &VerifyingKey::development(), Amount::ZERO);
    let mut local = Local::<smt_pool_program::Pool>::create(user(1), (terms.clone(),)).unwrap().with_fee(FEE);
    let pool = Pool { address: Address(local.address().0), terms, fee: Amount(FEE) };
    local.pay(user(1), 5_000, &key(ANN).viewing_key().deposit_memo(&[0; 32])).unwrap();
    let log = local.get(|pool| Log::new(pool.entries(0), &pool.head())).unwrap();
    let draft = Draft::new(&pool, &log, &key(ANN), &log.scan(&key(ANN).viewing_key()), &send(BOB, 5)).unwrap();
    for transfer in copies(&pool, &log, draft.spend, SPENDS_PER_PURCHASE) {
        local.by(user(2), |pool| pool.transfer(transfer)).unwrap();
    }
    local.fail_next("shard_busy");
    assert_eq!(local.deliver(), []);
    let head = local.get(|pool| pool.head());
    assert_eq!((head.for_gas, local.balance()), (SPENDS_PER_PURCHASE * GAS_FEE - FEE, head.shielded + head.for_gas));
}
