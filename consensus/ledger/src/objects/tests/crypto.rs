//! SHA-256 and signatures in the program `sdk/fixtures/verifier`. Each call runs in the engine and
//! as a unit test, and both must agree.

#![allow(clippy::indexing_slicing, reason = "tests")]

use super::zk::{Program, program};
use smt_attacks::{ED25519, P256};
use smt_types::crypto::SecretKey;

const ED25519_VERIFY: u32 = 5;
const P256_VERIFY: u32 = 6;

fn bytes(signed: [&str; 3]) -> [Vec<u8>; 3] {
    signed.map(|text| hex::decode(text).unwrap())
}

fn is_valid(program: &mut Program, method: u32, [key, message, signature]: [Vec<u8>; 3]) -> bool {
    program.call(method, (key, message, signature)).unwrap()
}

/// A signature of 64 bytes in DER, if the highest bits of both r and s are set.
fn der(signature: &[u8]) -> Vec<u8> {
    [&[0x30, 70, 2, 33, 0], &signature[..32], &[2, 33, 0], &signature[32..]].concat()
}

#[test]
fn hashes_are_those_of_fips_180_and_their_input_is_bounded() {
    let mut program = program();
    let mut hash = |text: &str, count: u32| {
        program.call::<[u8; 32]>(4, (text.as_bytes().to_vec(), count)).map(hex::encode)
    };
    assert_eq!(
        hash("", 1).unwrap(),
        "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
    );
    assert_eq!(
        hash("abc", 1).unwrap(),
        "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
    );
    assert!(hash("a", 65_536).is_ok());
    assert_eq!(hash("a", 65_537).unwrap_err(), "too_long");
}

#[test]
fn the_signatures_of_the_rfcs_are_valid_until_any_part_changes() {
    let (mut program, [key, message, signature]) = (program(), bytes(P256));
    let in_der = [key, message, der(&signature)];
    for (method, signed) in
        [(ED25519_VERIFY, bytes(ED25519)), (P256_VERIFY, bytes(P256)), (P256_VERIFY, in_der)]
    {
        assert!(is_valid(&mut program, method, signed.clone()));
        for (at, part) in signed.iter().enumerate() {
            let flipped = (0..part.len()).step_by(7).map(|byte| {
                let mut other = part.clone();
                other[byte] ^= 1;
                other
            });
            for other in flipped.chain([
                vec![],
                part[1..].to_vec(),
                [part, &[0][..]].concat(),
                vec![0; part.len()],
            ]) {
                let mut changed = signed.clone();
                changed[at] = other;
                assert!(!is_valid(&mut program, method, changed.clone()), "{changed:?}");
            }
        }
    }
}

#[test]
fn a_key_of_the_network_can_sign_for_a_program_and_nobody_for_a_key_of_small_order() {
    let (mut program, secret) = (program(), SecretKey::from_seed([7; 32]));
    let signed = [
        secret.public().as_bytes().to_vec(),
        b"voucher".to_vec(),
        secret.sign(b"voucher").0.to_vec(),
    ];
    assert!(is_valid(&mut program, ED25519_VERIFY, signed));
    // With the neutral point as the key and as R, and 0 as S, the equation holds for every message.
    let neutral = [&[1][..], &[0; 31]].concat();
    let forged = [neutral.clone(), b"anything".to_vec(), [neutral, vec![0; 32]].concat()];
    assert!(!is_valid(&mut program, ED25519_VERIFY, forged));
}
