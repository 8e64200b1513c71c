//! A pool pays for its own growth, and a full one locks no money.

use crate::world::*;
use smt_ledger::objects::row_cost;
use smt_object::host;
use smt_object::test::{Local, user};
use smt_pool::{Data as _, Draft, HEAD_KEY, Head, Log, Order, Pool, TRANSFER, TRANSFER_FUEL, VerifyingKey};
use smt_pool_program::{GROUPS_MAX, SPENDS_PER_PURCHASE};
use smt_types::{Address, Amount, Digest, Limits};

#[test]
fn every_note_leaves_a_full_pool_by_itself() {
    let mut world = World::with(Limits::PUBLIC, 0);
    let users: Vec<u8> = (1..100).take_while(|user| world.deposit(*user, 1 << 40).is_ok()).collect();
    assert!((20..50).contains(&users.len()), "{users:?}");
    assert_eq!(world.run(ANN, &send(BOB, 5)).unwrap_err(), "state_full");
    assert_eq!(world.run(ANN, &withdraw(5)).unwrap_err(), "state_full");
    let used = |world: &World| world.shard.objects().usage(&world.pool.address).bytes();
    let gas = world.gas();
    for user in &users {
        let (before, transfer) = (used(&world), prove_quickly(&world.draft(*user, &exit()).unwrap()));
        world.shard.begin_call(world.pool.address, TRANSFER, transfer.to_arguments(), TRANSFER_FUEL).unwrap();
        // The ledger admits any call that does not grow. The margin is for the longer numbers of a large pool.
        assert!(used(&world) + row_cost(0, 40) - row_cost(0, 0) <= before);
        // Nor does the reply to a purchase of gas grow.
        let during = used(&world);
        world.shard.settle();
        assert!(used(&world) <= during);
    }
    assert!(world.gas() > gas, "the exits have bought more gas than they have used");
    assert_eq!(world.shard.balance(world.pool.address), users.len() as u64 % SPENDS_PER_PURCHASE * GAS_FEE);
    assert_eq!(world.shard.balance(SHOP), users.len() as u64 * ((1 << 40) - GAS_FEE - FEE));
}

#[test]
fn the_recommended_fee_pays_for_growth_at_twice_the_price() {
    let prices = Limits::PUBLIC.prices.unwrap();
    let fee = smt_pool::storage_fee(Amount(prices.unit_price.0 / 2), prices.fee);
    let mut world = World::with(Limits::PUBLIC, fee.0);
    world.shard.fund(world.pool.address, 3);
    world.deposit(ANN, 1 << 50).unwrap();
    let longest = Order::Withdraw { payee: SHOP, amount: Amount(1 << 32), memo: "é".repeat(32) };
    let (log, mut spend) = (world.log(), world.draft(ANN, &longest).unwrap().spend);
    for number in 0..400u32 {
        spend.nullifiers.iter_mut().for_each(|mark| mark[28..].copy_from_slice(&number.to_be_bytes()));
        world.submit(&smt_pool::insecure::forge(&world.pool, &log, spend.clone())).unwrap();
    }
    assert_eq!(world.log().entries().len(), 401, "whole pages of the longest entries fit the fuel of a getter");
}

/// No test can fill the tree, so this one runs the program natively and sets its counter.
#[test]
fn a_full_tree_takes_no_note_and_still_allows_exits() {
    let terms = smt_pool::terms(&Digest::ZERO, &VerifyingKey::development(), Amount::ZERO);
    let mut local = Local::<smt_pool_program::Pool>::create(user(1), (terms.clone(),)).unwrap();
    let pool = Pool { address: Address(local.address().0), terms, fee: Amount::ZERO };
    let memo = key(ANN).viewing_key().deposit_memo(&[0; 32]);
    local.pay(user(1), 500, &memo).unwrap();
    let log = local.get(|pool| Log::new(pool.entries(0), &pool.head())).unwrap();
    let head = Head { groups: GROUPS_MAX - 1, ..local.get(|pool| pool.head()) };
    local.by(user(1), |_| host::write(HEAD_KEY, &head.to_bytes()));
    local.pay(user(1), 1, &memo).unwrap();
    assert_eq!(local.pay(user(1), 1, &memo).unwrap_err().kind, "tree_full");
    let account = log.scan(&key(ANN).viewing_key());
    let [payment, exit] =
        [send(BOB, 5), exit()].map(|order| Draft::new(&pool, &log, &key(ANN), &account, &order).unwrap());
    assert_eq!(local.by(user(2), |pool| pool.transfer(prove_quickly(&payment))).unwrap_err().kind, "tree_full");
    local.by(user(2), |pool| pool.transfer(prove_quickly(&exit))).unwrap();
    assert_eq!(local.paid(), [(smt_object::Address(SHOP.0), 500)]);
}
