//! Attacks on the program. Where a proof is forged, the program has to refuse even though the proof
//! holds.

use crate::shard::Shard;
use crate::world::*;
use ark_bn254::{Fq2, Fr, G2Affine};
use ark_ec::AffineRepr as _;
use ark_ff::{BigInteger as _, PrimeField as _};
use smt_ledger::objects::RegistryMethod;
use smt_object::zk::groth16::{Key, g2_bytes};
use smt_pool::*;
use smt_pool_program::{Deposit, Output, Withdrawal};
use smt_types::crypto::Field;
use smt_types::{Address, Limits};

/// The kind of the refusal, which has to leave the pool as it was.
fn refusal(world: &mut World, transfer: &Transfer) -> String {
    let state = |world: &World| world.shard.objects().entries(&world.pool.address, &[], usize::MAX);
    let (before, kind) = (state(world), world.submit(transfer).unwrap_err());
    assert_eq!(state(world), before);
    kind
}

fn forged(world: &mut World, mut spend: Spend, change: impl FnOnce(&mut Spend)) -> String {
    change(&mut spend);
    let transfer = insecure::forge(&world.pool, &world.log(), spend);
    refusal(world, &transfer)
}

fn withdrawal(spend: &mut Spend) -> &mut Withdrawal {
    spend.withdrawal.as_mut().unwrap()
}

fn outputs(spend: &mut Spend) -> &mut [Output; 2] {
    spend.outputs.as_mut().unwrap()
}

fn plus_modulus(element: [u8; 32]) -> [u8; 32] {
    let mut number = Fr::from_be_bytes_mod_order(&element).into_bigint();
    number.add_with_carry(&Fr::MODULUS);
    number.to_bytes_be().try_into().unwrap()
}

#[test]
fn a_note_is_spent_once() {
    let mut world = World::new(&[5_000]);
    let [first, second] =
        [send(BOB, 100), exit()].map(|order| prove_quickly(&world.draft(ANN, &order).unwrap()));
    world.submit(&first).unwrap();
    assert_eq!(refusal(&mut world, &first), "spent");
    assert_eq!(refusal(&mut world, &second), "spent");
    assert_eq!(world.status(&second), Status::Superseded);
    assert_eq!(forged(&mut world, second.spend, |spend| spend.nullifiers.reverse()), "spent");
}

#[test]
fn a_note_is_not_both_inputs_of_one_transfer() {
    let mut world = World::new(&[5_000, 5_000]);
    let mut draft = world.draft(ANN, &exit()).unwrap();
    for name in ["trit", "sibling"] {
        let paths = input(&mut draft.inputs, name);
        *paths = paths[..paths.len() / 2].repeat(2);
    }
    draft.spend.nullifiers[1] = draft.spend.nullifiers[0];
    let binding =
        draft.spend.binding(&world.pool.terms, &smt_object::Address(world.pool.address.0));
    input(&mut draft.inputs, "binding")[0] = Field::from_bytes(binding).unwrap();
    let transfer = prove_quickly(&draft);
    assert_eq!(
        transfer,
        insecure::forge(&world.pool, &world.log(), draft.spend),
        "the proof holds"
    );
    assert_eq!(refusal(&mut world, &transfer), "spent");
}

#[test]
fn a_nullifier_above_the_modulus_does_not_spend_a_note_again() {
    let mut world = World::new(&[5_000]);
    let draft = world.draft(ANN, &withdraw(100)).unwrap();
    world.submit(&prove_quickly(&draft)).unwrap();
    let alias = plus_modulus(draft.spend.nullifiers[0]);
    for nullifiers in [[alias, [1; 32]], [[1; 32], alias]] {
        assert_eq!(
            forged(&mut world, draft.spend.clone(), |spend| spend.nullifiers = nullifiers),
            "bad_element"
        );
    }
}

#[test]
fn a_withdrawal_neither_wraps_nor_takes_more_than_all_notes() {
    let mut world = World::new(&[5_000]);
    let spend = world.draft(ANN, &exit()).unwrap().spend;
    for amount in [u64::MAX, u64::MAX - FEE - GAS_FEE + 1, 5_000 - FEE - GAS_FEE + 1] {
        assert_eq!(
            forged(&mut world, spend.clone(), |spend| withdrawal(spend).amount = amount),
            "bad_transfer"
        );
    }
}

#[test]
fn an_exit_has_to_pay_something_to_a_key() {
    let mut world = World::new(&[5_000]);
    let (spend, object) = (world.draft(ANN, &exit()).unwrap().spend, Address::of_object([1; 32]));
    assert_eq!(forged(&mut world, spend.clone(), |spend| spend.withdrawal = None), "bad_transfer");
    assert_eq!(
        forged(&mut world, spend.clone(), |spend| withdrawal(spend).amount = 0),
        "bad_transfer"
    );
    assert_eq!(
        forged(&mut world, spend.clone(), |spend| withdrawal(spend).payee.0 = object.0),
        "bad_transfer"
    );
    assert_eq!(
        forged(&mut world, spend.clone(), |spend| withdrawal(spend).memo.push('x')),
        "bad_payment"
    );
    assert_eq!(forged(&mut world, spend, |spend| spend.anchor = 1), "unknown_root");
}

#[test]
fn whoever_relays_a_transfer_can_change_nothing() {
    let mut world = World::new(&[5_000, 1_000]);
    let honest = prove_quickly(&world.draft(ANN, &withdraw(100)).unwrap());
    let changes: [fn(&mut Spend); _] = [
        |spend| withdrawal(spend).payee.0[0] ^= 1,
        |spend| withdrawal(spend).amount += 1,
        |spend| withdrawal(spend).memo.push('x'),
        |spend| outputs(spend)[0].ciphertext[0] ^= 1,
        |spend| outputs(spend)[1].ciphertext[151] ^= 1,
        |spend| outputs(spend)[1].note[31] ^= 1,
        |spend| outputs(spend).reverse(),
        |spend| spend.nullifiers[1][31] ^= 1,
        |spend| spend.anchor = 0,
        |spend| spend.expires_min += 1,
        |spend| spend.expires_min -= 1,
        |spend| spend.doublings += 1,
        |spend| spend.outputs = None,
        |spend| spend.withdrawal = None,
    ];
    for (number, change) in changes.iter().enumerate() {
        let mut changed = honest.clone();
        change(&mut changed.spend);
        assert_eq!(refusal(&mut world, &changed), "bad_proof", "change {number}");
    }
    world.submit(&honest).unwrap();
}

#[test]
fn a_proof_fails_in_another_pool_or_network_with_the_same_notes() {
    let world = World::new(&[5_000]);
    let (transfer, root) =
        (prove_quickly(&world.draft(ANN, &exit()).unwrap()), world.log().entries()[0].root);
    let (mut abroad, mut home) = (Shard::new(Limits::PUBLIC), world.shard);
    abroad.terms.network = [8; 32];
    let copy = home.start(PROGRAM, RegistryMethod::Create, |program| {
        (program, world.pool.terms.to_arguments())
    });
    for mut other in [World::of(abroad, first_units(0)), World::at(home, copy, first_units(0))] {
        other.deposit(ANN, 5_000 + STORAGE_FEE).unwrap();
        assert_eq!(other.log().entries()[0].root, root);
        assert_eq!(refusal(&mut other, &transfer), "bad_proof");
    }
}

#[test]
fn points_outside_their_groups_are_no_proof() {
    let mut world = World::new(&[5_000]);
    let honest = prove_quickly(&world.draft(ANN, &exit()).unwrap());
    let (range_of_b, b) = (64..192, Key::read(&world.pool.terms.key).unwrap().beta);
    assert_eq!(honest.proof[range_of_b.clone()], g2_bytes(&b));
    let outside =
        (1u64..).find_map(|x| G2Affine::get_point_from_x_unchecked(Fq2::from(x), true)).unwrap();
    let shifted: G2Affine = (b + outside.mul_bigint(Fr::MODULUS)).into();
    assert!(shifted.is_on_curve() && !shifted.is_in_correct_subgroup_assuming_on_curve());
    for bad in [outside, shifted, G2Affine::new_unchecked(b.x, b.x), G2Affine::zero()] {
        let mut transfer = honest.clone();
        transfer.proof[range_of_b.clone()].copy_from_slice(&g2_bytes(&bad));
        assert_eq!(refusal(&mut world, &transfer), "bad_proof");
    }
    world.submit(&honest).unwrap();
}

#[test]
fn a_payment_that_makes_no_useful_note_goes_back() {
    let mut world = World::new(&[]);
    for memo in ["", "note", &"0".repeat(64)] {
        assert_eq!(world.pay(5_000, memo).unwrap_err(), "bad_memo");
    }
    let above_modulus =
        Deposit { hidden_owner: [0xff; 32], salt: Default::default(), doublings: 0 };
    assert_eq!(world.pay(5_000, &above_modulus.to_memo()).unwrap_err(), "bad_element");
    assert_eq!(world.deposit(ANN, STORAGE_FEE + GAS_FEE + FEE).unwrap_err(), "too_little");
    world.deposit(ANN, STORAGE_FEE + GAS_FEE + FEE + 1).unwrap();
    world.run(ANN, &exit()).unwrap();
    assert_eq!(world.shard.balance(SHOP), 1);
}

#[test]
fn the_founder_has_no_power_over_the_pool() {
    let World { mut shard, pool } = World::new(&[]);
    let object = pool.address.0;
    let attempts = [
        shard.registry(RegistryMethod::Upgrade, &(object, program_hash().0)),
        shard.registry(RegistryMethod::Release, &(object, 1u32)),
        shard.registry(RegistryMethod::ReleaseGas, &(object,)),
        shard.registry(RegistryMethod::SetRates, &(object, 0u64, GUESTS_RATE - 1)),
        shard.registry(RegistryMethod::Remove, &(object,)),
        shard.registry(RegistryMethod::HandOver, &(object, SHOP.0)),
    ];
    assert_eq!(attempts.map(|outcome| outcome.unwrap_err().kind), ["not_owner"; 6]);
    // The pool pays for its program itself, and keeps it.
    shard.registry(RegistryMethod::RemoveProgram, &(program_hash().0,)).unwrap();
    let deposit = ((5_000u64, memo(ANN, 0), false),).to_bytes();
    for (method, arguments) in [
        (smt_ledger::objects::INIT, pool.terms.to_arguments()),
        (4, deposit),
        (6, Vec::new()),
        (7, Vec::new()),
    ] {
        let failure = shard.call(pool.address, method, arguments, TRANSFER_FUEL).unwrap_err();
        assert_eq!(failure.cause, smt_types::operation::Cause::UnknownMethod);
    }
    World { shard, pool }.deposit(ANN, 5_000).unwrap();
}

#[test]
fn a_transfer_is_refused_from_its_minute_on() {
    let [mut early, mut late] = [(); 2].map(|()| World::new(&[5_000]));
    let transfer = prove_quickly(&early.draft(ANN, &withdraw(100)).unwrap());
    let expires_ms = transfer.spend.expires_ms();
    assert!((120_001..=180_000).contains(&(expires_ms - early.shard.now_ms())));

    early.shard.wait_until(expires_ms - 1);
    assert_eq!(early.status(&transfer), Status::Open);
    early.submit(&transfer).unwrap();
    assert!(
        matches!(early.status(&transfer), Status::Done(Some(_))),
        "what has run does not expire"
    );

    late.shard.wait_until(expires_ms);
    assert_eq!(late.status(&transfer), Status::Expired);
    assert_eq!(refusal(&mut late, &transfer), "expired");
    let mut renewed = transfer;
    renewed.spend.expires_min += 5;
    assert_eq!(refusal(&mut late, &renewed), "bad_proof");
    late.run(ANN, &exit()).unwrap();
}

#[test]
fn a_call_that_outlasts_its_transfer_is_refused_at_once() {
    let mut world = World::new(&[5_000]);
    let transfer = prove_quickly(&world.draft(ANN, &withdraw(100)).unwrap());
    let left_us = |world: &World| (transfer.spend.expires_ms() - world.shard.now_ms()) * 1_000;
    world.shard.lifetime_us = left_us(&world) + 1;
    assert_eq!(world.submit(&transfer).unwrap_err(), "expired");
    world.shard.lifetime_us = left_us(&world);
    world.submit(&transfer).unwrap();
}

#[test]
fn a_transfer_expires_within_an_hour() {
    let mut world = World::new(&[5_000]);
    let spend = world.draft(ANN, &exit()).unwrap().spend;
    let minute = spend.expires_min;
    world.shard.wait_until(spend.expires_ms() - 1);
    for (expires_min, kind) in
        [(minute + 60, "bad_transfer"), (u32::MAX, "bad_transfer"), (0, "expired")]
    {
        assert_eq!(
            forged(&mut world, spend.clone(), |spend| spend.expires_min = expires_min),
            kind
        );
    }
    world.shard.wait_until(u64::from(minute + 1) * 60_000);
    world.forge(&world.log(), Spend { expires_min: minute + 61, ..spend }).unwrap();
}

#[test]
fn a_fee_below_the_price_of_storage_is_refused_except_for_an_exit() {
    let mut world = World::new(&[50_000]);
    let [payment, exit] =
        [send(BOB, 5), exit()].map(|order| prove_quickly(&world.draft(ANN, &order).unwrap()));
    // The price doubles at 2,048 units.
    let others = 2_047 - world.shard.objects().units_in_use();
    world.shard.fund(SHOP, others);
    world.deposit(BOB, 5_000).unwrap();
    world.shard.fund(SHOP, others + 1);
    assert_eq!(world.deposit(BOB, 5_000).unwrap_err(), "fee_too_low");
    assert_eq!(refusal(&mut world, &payment), "fee_too_low");
    world.submit(&exit).unwrap();
    world.reprice(0);
    world.deposit(BOB, 5_000).unwrap();
    world.run(BOB, &send(ANN, 5)).unwrap();
    assert_eq!(
        world.account(BOB).history.iter().map(|event| event.fees.0).collect::<Vec<_>>(),
        [30, 60, 90]
    );
}

#[test]
fn an_absurd_price_of_storage_neither_panics_nor_mints() {
    let mut world = World::new(&[5_000]);
    let [payment, exit] =
        [withdraw(5), exit()].map(|order| world.draft(ANN, &order).unwrap().spend);
    for doublings in [54, 55, 63, 64, 128, 255] {
        assert_eq!(world.pay(1 << 50, &memo(BOB, doublings)).unwrap_err(), "too_little");
        assert_eq!(
            forged(&mut world, payment.clone(), |spend| spend.doublings = doublings),
            "bad_transfer"
        );
    }
    // Here the fees and the amount together would wrap around to 0.
    let fee = u64::MAX.div_ceil(34);
    let wrapping = |spend: &mut Spend| {
        (spend.doublings, withdrawal(spend).amount) = (255, 0u64.wrapping_sub(fee + GAS_FEE + FEE))
    };
    assert_eq!(forged(&mut world, payment, wrapping), "bad_transfer");

    // A payer who can afford that fee loses it, and the pool buys the whole shard's storage without
    // touching any note.
    world.pay(fee + 1_000, &memo(BOB, 255)).unwrap();
    assert_eq!((world.account(BOB).balance().0, world.head().shielded), (1_000, 6_000));
    world.forge(&world.log(), Spend { doublings: 255, ..exit }).unwrap();
    world.run(BOB, &crate::world::exit()).unwrap();
    assert_eq!(
        (world.shard.balance(SHOP), world.head().shielded),
        (6_000 - 2 * (GAS_FEE + FEE), 0)
    );
    world.shard.audit();

    let mut free = World::with(Limits::DEVELOPMENT);
    free.pay(7, &memo(ANN, 255)).unwrap();
    assert_eq!(free.account(ANN).balance().0, 7);
}

#[test]
fn a_double_spend_is_caught_wherever_its_row_has_split() {
    let orders: [fn(u64) -> u64; 3] =
        [|number| number, |number| 139 - number, |number| number * 37 % 140];
    for order in orders {
        let mut world = World::new(&[1 << 50]);
        let (log, mut spent) = (world.log(), Vec::new());
        for pair in 0..70 {
            let marks = [2 * pair, 2 * pair + 1].map(order);
            world.forge(&log, world.longest(marks, false)).unwrap();
            spent.extend(marks);
            // The first split comes with the 33rd nullifier.
            for old in spent.iter().filter(|_| [15, 16, 69].contains(&pair)) {
                let marks = if old % 2 == 0 { [*old, 1_000] } else { [1_000, *old] };
                let transfer = Transfer { spend: world.longest(marks, false), proof: Vec::new() };
                assert_eq!(world.begin(&transfer).unwrap_err(), "spent", "{old} of {spent:?}");
            }
        }
        let state = world.shard.objects().entries(&world.pool.address, &[], usize::MAX);
        let rows = state.iter().filter(|(key, _)| key.starts_with(b"spent\0\x06"));
        let rows: Vec<Vec<[u8; 32]>> =
            rows.map(|(_, row)| Data::from_bytes(row).unwrap()).collect();
        assert!(rows.len() > 4 && rows.iter().all(|row| (16..=32).contains(&row.len())));
        assert_eq!(rows.concat(), (0..140).map(mark).collect::<Vec<_>>());
    }
}
