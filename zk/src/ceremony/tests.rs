//! Tests the import and export of keys with a `.zkey` file from a real snarkjs ceremony, for a
//! circuit of 31 constraints. `scripts/test ceremony --write` regenerates that file.
use super::*;
use crate::r1cs::R1cs;
use ark_bn254::{G1Affine, G2Affine};
use ark_ec::AffineRepr as _;
use ark_ff::Field as _;
use std::io::Cursor;

/// The ceremony's result. Its last section is the transcript, the list of contributions.
const ZKEY: &[u8] = include_bytes!("../../tests/ceremony/triangle-4.zkey");

fn circuit() -> R1cs {
    R1cs::read(include_bytes!("../../../circuits/vectors/triangle-4.r1cs")).unwrap()
}

fn read(bytes: &[u8]) -> Result<Zkey, CeremonyError> {
    Zkey::read(Cursor::new(bytes))
}

/// Applies `change` to the ceremony's valid key, and returns the error with which the changed key
/// is refused.
fn refused(change: impl Fn(&mut Zkey)) -> CeremonyError {
    let mut key = read(ZKEY).unwrap();
    change(&mut key);
    key.into_key().unwrap_err()
}

#[test]
fn a_ceremony_of_snarkjs_is_accepted() {
    let key = read(ZKEY).unwrap();
    assert!(key.is_for(&circuit()));
    assert!(!is_insecure(&key.into_key().unwrap().vk));
    for length in (0..ZKEY.len()).step_by(97) {
        assert!(read(&ZKEY[..length]).is_err(), "{length} bytes");
    }
}

/// The export must match snarkjs's file byte for byte, except for the transcript.
#[test]
fn an_exported_key_is_the_same_file_without_transcript() {
    let key = read(ZKEY).unwrap();
    let mut file = Vec::new();
    export(&key.key, &circuit(), &mut file).unwrap();
    let last = ZKEY.len() - 12 - 870;
    assert!(file[..last] == ZKEY[..last]);
    let exported = read(&file).unwrap();
    assert!(matches!(exported.into_key(), Err(CeremonyError::NoSecret)));
}

#[test]
fn keys_that_let_anybody_forge_are_refused() {
    assert!(matches!(
        refused(|key| key.key.vk.delta_g2 = key.key.vk.gamma_g2),
        CeremonyError::Delta
    ));
    // Relabel the only secret as a beacon. The transcript is the last 870 bytes of the file.
    let mut beacons = ZKEY.to_vec();
    beacons[ZKEY.len() - 870 + 68 + 384] = 1;
    assert!(matches!(read(&beacons).unwrap().into_key(), Err(CeremonyError::NoSecret)));
    let identity = |change: &dyn Fn(&mut Zkey)| match refused(change) {
        CeremonyError::Identity(name) => name,
        other => panic!("{other:?}"),
    };
    assert_eq!(identity(&|key| key.key.vk.alpha_g1 = G1Affine::zero()), "alpha");
    assert_eq!(identity(&|key| key.key.vk.beta_g2 = G2Affine::zero()), "beta");
    assert_eq!(identity(&|key| key.key.vk.delta_g2 = G2Affine::zero()), "delta");
    assert_eq!(identity(&|key| key.key.delta_g1 = G1Affine::zero()), "delta");
    assert_eq!(identity(&|key| key.key.vk.gamma_abc_g1[1] = G1Affine::zero()), "IC");
    assert!(matches!(
        refused(|key| key.key.vk.gamma_g2 = key.key.vk.beta_g2),
        CeremonyError::Gamma
    ));
}

#[test]
fn points_beside_their_group_and_lists_of_another_length_are_refused() {
    let (key, file) = (read(ZKEY).unwrap(), ZKEY.to_vec());
    let find = |point: &[u8]| file.windows(point.len()).position(|bytes| bytes == point).unwrap();
    let changed = |at: usize, bytes: &[u8]| {
        let mut file = file.clone();
        file[at..at + bytes.len()].copy_from_slice(bytes);
        read(&file).unwrap_err()
    };
    let mut delta = Vec::new();
    points::write(&key.key.vk.delta_g2, &mut delta);
    // Find a point that is on the curve, but outside the subgroup G2.
    let x = (0u64..).map(|x| ark_bn254::Fq2::new(x.into(), ark_bn254::Fq::ONE));
    let beside = x.filter_map(|x| G2Affine::get_point_from_x_unchecked(x, true));
    let beside =
        beside.into_iter().find(|point| !point.is_in_correct_subgroup_assuming_on_curve()).unwrap();
    assert!(beside.is_on_curve());
    let mut bytes = Vec::new();
    points::write(&beside, &mut bytes);
    assert!(matches!(changed(find(&delta), &bytes), CeremonyError::Point("delta")));
    assert!(matches!(changed(find(&delta), &[1; 128]), CeremonyError::Point("delta")));
    let mut wire = Vec::new();
    points::write(key.key.a_query.iter().find(|point| !point.is_zero()).unwrap(), &mut wire);
    assert!(matches!(changed(find(&wire), &[1; 32]), CeremonyError::Point("A")));
    // Change the header's number of public values from 1 to 2 or 0. The list IC, which has one
    // point per public value and one more, then has the wrong length.
    let sizes = find(
        &[u32::try_from(key.key.a_query.len()).unwrap().to_le_bytes(), 1u32.to_le_bytes()].concat(),
    );
    let length = |public: u32| changed(sizes + 4, &public.to_le_bytes());
    assert!(matches!(length(2), CeremonyError::Length { list: "IC", got: 128, want: 192 }));
    assert!(matches!(length(0), CeremonyError::Length { list: "IC", got: 128, want: 64 }));
    assert!(matches!(length(1000), CeremonyError::Format(_)));
}

#[test]
fn files_for_others_are_refused() {
    let r1cs = include_bytes!("../../../circuits/vectors/triangle-4.r1cs");
    assert!(matches!(read(r1cs), Err(CeremonyError::Format(_))));
    let mut key = read(ZKEY).unwrap();
    key.factors[20] ^= 1;
    assert!(!key.is_for(&circuit()));
}
