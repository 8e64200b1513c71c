//! The SDK for programs against the ledger. The program is `sdk/fixtures/club`.

use super::*;
use crate::objects::{call, crypto, host, outbound, proofs, queue};
use club::Club;
use smt_object::test::{Local, limits, user};
use smt_types::operation::{MAX_ANSWER_BYTES, MAX_ARGUMENT_BYTES};
use std::collections::BTreeSet;

pub(super) const JOIN: u32 = INIT + 1;
pub(super) const LEAVE: u32 = INIT + 2;
const NONE: [u8; 0] = [];

#[test]
fn unit_tests_have_the_prices_and_limits_of_the_network() {
    assert_eq!(limits::FUEL_MAX, MAX_FUEL);
    assert_eq!(limits::MESSAGE_GAS, smt_types::gas::MESSAGE_GAS);
    assert_eq!(limits::REPLY_GAS, smt_types::gas::REPLY_GAS);
    assert_eq!(limits::FEE_GAS, smt_types::gas::FEE_GAS);
    assert_eq!(limits::DECLARED_GAS, smt_types::gas::DECLARED_GAS);
    assert_eq!(limits::CALL_FUEL, call::CALL_FUEL);
    assert_eq!(limits::HOST_FUEL, host::HOST_FUEL);
    assert_eq!(limits::READ_FUEL, call::READ_FUEL);
    assert_eq!(limits::WRITE_FUEL, call::WRITE_FUEL);
    assert_eq!(limits::BYTE_FUEL, call::BYTE_FUEL);
    assert_eq!(limits::STORED_BYTE_FUEL, call::STORED_BYTE_FUEL);
    assert_eq!(limits::SEND_FUEL, outbound::SEND_FUEL);
    assert_eq!(limits::CHANGE_FUEL, outbound::CHANGE_FUEL);
    assert_eq!(limits::SHA256_FUEL, crypto::SHA256_FUEL);
    assert_eq!(limits::ED25519_FUEL, crypto::ED25519_FUEL);
    assert_eq!(limits::P256_FUEL, crypto::P256_FUEL);
    assert_eq!(limits::HASHED_BYTE_FUEL, crypto::HASHED_BYTE_FUEL);
    assert_eq!(limits::POSEIDON_FUEL, proofs::POSEIDON_FUEL);
    assert_eq!(limits::PROOF_FUEL, proofs::PROOF_FUEL);
    assert_eq!(limits::INPUT_FUEL, proofs::INPUT_FUEL);
    assert_eq!(limits::INPUT_BIT_FUEL, proofs::INPUT_BIT_FUEL);
    assert_eq!(limits::POSEIDON_INPUTS_MAX, smt_types::crypto::poseidon::MAX_INPUTS);
    assert_eq!(limits::ARGUMENT_BYTES_MAX, MAX_ARGUMENT_BYTES);
    assert_eq!(limits::ANSWER_BYTES_MAX, MAX_ANSWER_BYTES);
    assert_eq!(limits::EVENT_BYTES_MAX, call::MAX_EVENT_BYTES);
    assert_eq!(limits::SCHEDULED_MAX, outbound::SCHEDULED_MAX as usize);
    assert_eq!(limits::CHAIN_MAX, outbound::CHAIN_MAX);
    assert_eq!(limits::SENT_BYTES_MAX, smt_types::payment::MAX_SENT_BYTES);
    assert_eq!(limits::BACK_OFF_MS_MAX * 1_000, queue::BACK_OFF_US_MAX);
}

#[test]
fn a_unit_test_has_the_outcome_of_the_module_and_nearly_its_fuel() {
    let (module, mut club) = (module("club"), Local::<Club>::new(user(4)));
    let mut calls = vec![
        (1, cbor(&NONE)),
        (JOIN, cbor(&(1, "here"))),
        (JOIN, cbor(&(1, "here"))),
        (LEAVE, cbor(&(1,))),
    ];
    for (text, numbers) in [(0, 0), (120, 2), (2_000, 0), (10, 50)] {
        calls.extend([
            (10, cbor(&(100, "a".repeat(text), numbers))),
            (11, cbor(&NONE)),
            (12, cbor(&(100,))),
        ]);
    }
    calls.extend([
        (10, cbor(&(2_000, "", 0))),
        (12, cbor(&(5_000,))),
        (14, cbor(&(60_000,))),
        (15, cbor(&(50,))),
    ]);
    calls.push((JOIN, cbor(&(1, "too late"))));
    calls.extend(
        [5, 500_000]
            .map(|declared| (16, cbor(&(100, bytes(&Address::of_object([1; 32]).0), declared)))),
    );
    for (place, (method, arguments)) in calls.into_iter().enumerate() {
        let reply = dry_run(&module, &club.dry_run_request(user(4), method, &arguments)).unwrap();
        let (fuel, answer, failure): (u64, Vec<u8>, Option<(String, String)>) =
            smt_object::Data::from_bytes(&reply).unwrap();
        let local = club.call(user(4), method, &arguments).map_err(|refusal| refusal.kind);
        assert_eq!(local, failure.map_or(Ok(answer), |(kind, _)| Err(kind)), "call {place}");
        assert!(
            club.fuel_used().abs_diff(fuel) < fuel / 5,
            "call {place}: {} instead of {fuel}",
            club.fuel_used()
        );
    }
}

#[test]
fn each_call_of_an_operation_draws_other_numbers() {
    let mut world = World::new(Rules::NEWEST);
    let club = world.create("club");
    let others: Vec<Value> = [1, 2].map(|seats| world.call(ANN, club, 3, &(seats,))).into();
    let drawn: BTreeSet<u64> =
        (0..2).flat_map(|_| world.call::<Vec<u64>>(ANN, club, 1000, &(&others,))).collect();
    assert_eq!(drawn.len(), 10);
}
