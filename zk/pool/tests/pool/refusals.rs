//! Attacks on the program. Where a proof is forged, the program has to refuse even though the proof holds.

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
    let [first, second] = [send(BOB, 100), exit()].map(|order| prove_quickly(&world.draft(ANN, &order).unwrap()));
    world.submit(&first).unwrap();
    assert_eq!(refusal(&mut world, &first), "spent");
    assert_eq!(refusal(&mut world, &second), "spent");
    assert_eq!(world.log().status(&second), Status::Superseded);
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
    let binding = draft.spend.binding(&world.pool.terms, &smt_object::Address(world.pool.address.0));
    input(&mut draft.inputs, "binding")[0] = Field::from_bytes(binding).unwrap();
    let transfer = prove_quickly(&draft);
    assert_eq!(transfer, insecure::forge(&world.pool, &world.log(), draft.spend), "the proof holds");
    assert_eq!(refusal(&mut world, &transfer), "spent");
}

#[test]
fn a_nullifier_above_the_modulus_does_not_spend_a_note_again() {
    let mut world = World::new(&[5_000]);
    let draft = world.draft(ANN, &withdraw(100)).unwrap();
    world.submit(&prove_quickly(&draft)).unwrap();
    let alias = plus_modulus(draft.spend.nullifiers[0]);
    for nullifiers in [[alias, [1; 32]], [[1; 32], alias]] {
        assert_eq!(forged(&mut world, draft.spend.clone(), |spend| spend.nullifiers = nullifiers), "bad_element");
    }
}

#[test]
fn a_withdrawal_neither_wraps_nor_takes_more_than_all_notes() {
    let mut world = World::new(&[5_000]);
    let spend = world.draft(ANN, &exit()).unwrap().spend;
    for amount in [u64::MAX, u64::MAX - FEE - GAS_FEE + 1, 5_000 - FEE - GAS_FEE + 1] {
        assert_eq!(forged(&mut world, spend.clone(), |spend| withdrawal(spend).amount = amount), "bad_transfer");
    }
}

#[test]
fn an_exit_has_to_pay_something_to_a_key() {
    let mut world = World::new(&[5_000]);
    let (spend, object) = (world.draft(ANN, &exit()).unwrap().spend, Address::of_object([1; 32]));
    assert_eq!(forged(&mut world, spend.clone(), |spend| spend.withdrawal = None), "bad_transfer");
    assert_eq!(forged(&mut world, spend.clone(), |spend| withdrawal(spend).amount = 0), "bad_transfer");
    assert_eq!(forged(&mut world, spend.clone(), |spend| withdrawal(spend).payee.0 = object.0), "bad_transfer");
    assert_eq!(forged(&mut world, spend.clone(), |spend| withdrawal(spend).memo.push('x')), "bad_payment");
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
    let (transfer, root) = (prove_quickly(&world.draft(ANN, &exit()).unwrap()), world.log().entries()[0].root);
    let abroad = World::of(Shard::new(Limits::PUBLIC), Terms { network: [8; 32], ..world.pool.terms.clone() });
    assert_eq!(abroad.pool.address, world.pool.address);
    for mut other in [abroad, World::of(world.shard, world.pool.terms)] {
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
    let outside = (1u64..).find_map(|x| G2Affine::get_point_from_x_unchecked(Fq2::from(x), true)).unwrap();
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
    let above_modulus = Deposit { hidden_owner: [0xff; 32], salt: Default::default() };
    assert_eq!(world.pay(5_000, &above_modulus.to_memo()).unwrap_err(), "bad_element");
    assert_eq!(world.deposit(ANN, STORAGE_FEE + GAS_FEE + FEE).unwrap_err(), "too_little");
    world.deposit(ANN, STORAGE_FEE + GAS_FEE + FEE + 1).unwrap();
    world.run(ANN, &exit()).unwrap();
    assert_eq!(world.shard.balance(SHOP), 1);
}

#[test]
fn an_object_with_a_past_cannot_become_a_pool() {
    let World { mut shard, pool } = World::new(&[]);
    // Another program whose state fits: this one with an empty custom section.
    let object = shard.create(&[PROGRAM, b"\0\x02\x01x"].concat(), pool.terms.to_arguments());
    shard.buy_gas(object, FIRST_GAS);
    shard.registry(RegistryMethod::Upgrade, &(object.0, program_hash().0)).unwrap();
    let instance = shard.objects().instance(&object).unwrap();
    assert!(instance.program != program_hash() && instance.error.contains("cannot become a pool"), "{instance:?}");
}

#[test]
fn the_founder_has_no_power_over_a_sealed_pool() {
    let World { mut shard, pool } = World::new(&[]);
    let object = pool.address.0;
    let attempts = [
        shard.registry(RegistryMethod::Upgrade, &(object, program_hash().0)),
        shard.registry(RegistryMethod::Release, &(object, 1u32)),
        shard.registry(RegistryMethod::ReleaseGas, &(object,)),
        shard.registry(RegistryMethod::SetRates, &(object, 0u64, GUESTS_RATE - 1)),
        shard.registry(RegistryMethod::Remove, &(object,)),
        shard.registry(RegistryMethod::RemoveProgram, &(program_hash().0,)),
    ];
    assert_eq!(
        attempts.map(|outcome| outcome.unwrap_err().kind),
        ["sealed", "sealed", "sealed", "sealed", "sealed", "in_use"]
    );
    let deposit = ((5_000u64, key(ANN).viewing_key().deposit_memo(&[0; 32]), false),).to_bytes();
    for (method, arguments) in [(smt_ledger::objects::INIT, pool.terms.to_arguments()), (4, deposit), (6, Vec::new())] {
        let failure = shard.call(pool.address, method, arguments, TRANSFER_FUEL).unwrap_err();
        assert_eq!(failure.cause, smt_types::operation::Cause::UnknownMethod);
    }
}
