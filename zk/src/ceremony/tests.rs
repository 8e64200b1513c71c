//! Ceremonies over a circuit of 31 constraints. `zk/tests/ceremony` has a first phase and a whole
//! ceremony made by snarkjs (`scripts/test ceremony --write`).
use super::*;
use crate::r1cs::R1cs;
use ark_bn254::{G1Affine, G2Affine};
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::Field as _;
use std::io::Cursor;

const PHASE1: &[u8] = include_bytes!("../../tests/ceremony/phase1.ptau");
const HELD: &[u8] = include_bytes!("../../tests/ceremony/triangle-4.zkey");

fn circuit() -> R1cs {
    R1cs::read(include_bytes!("../../../circuits/vectors/triangle-4.r1cs")).unwrap()
}

fn phase1(bytes: &[u8], power: u32) -> Result<Phase1, CeremonyError> {
    Phase1::read(Cursor::new(bytes), power, &mut |_| {})
}

fn read(bytes: &[u8]) -> Result<Zkey, CeremonyError> {
    Zkey::read(Cursor::new(bytes))
}

/// What is wrong with the ceremony after a change.
fn refused(change: impl Fn(&mut Zkey)) -> CeremonyError {
    let mut key = read(HELD).unwrap();
    change(&mut key);
    key.verify(&circuit(), &phase1(PHASE1, 6).unwrap(), &mut |_| {}).unwrap_err()
}

#[test]
fn a_ceremony_of_snarkjs_is_accepted() {
    let (circuit, phase1, key) = (circuit(), phase1(PHASE1, 6).unwrap(), read(HELD).unwrap());
    let mut told = 0.0;
    key.verify(&circuit, &phase1, &mut |done| told = done).unwrap();
    assert!(told > 0.99, "{told}");
    assert!(key.is_for(&circuit));
    assert_eq!(key.circuit()[..4], [0x99, 0xc2, 0xc7, 0x99]);
    let [first, last] = key.contributions() else { panic!("{:?}", key.contributions()) };
    assert_eq!(
        (first.name.as_str(), &first.origin, &first.hash()[..4]),
        ("Ada", &Origin::Secret, &[0x88, 0xe5, 0xf9, 0xbc][..])
    );
    assert_eq!(last.origin, Origin::Beacon { value: vec![0, 0xff, 0x10], iterations_log2: 10 });
    assert_eq!(last.hash()[..4], [0x1b, 0x09, 0x24, 0x0a]);
    for length in (0..HELD.len()).step_by(97) {
        assert!(read(&HELD[..length]).is_err(), "{length} bytes");
    }
}

/// All sections but the last, the transcript, are what snarkjs writes, to the byte.
#[test]
fn an_exported_key_is_the_same_file_without_transcript() {
    let key = read(HELD).unwrap();
    let mut file = Vec::new();
    export(&key.key, &circuit(), &mut file).unwrap();
    let last = HELD.len() - 12 - 870;
    assert!(file[..last] == HELD[..last]);
    let exported = read(&file).unwrap();
    assert!(exported.contributions().is_empty());
    assert!(matches!(exported.into_key(), Err(CeremonyError::NoSecret)));
}

#[test]
fn keys_that_let_anybody_forge_are_refused() {
    let (circuit, phase1) = (circuit(), phase1(PHASE1, 6).unwrap());
    let begun = Zkey::begin(&circuit, &phase1, &mut |_| {}).unwrap();
    assert!(matches!(begun.verify(&circuit, &phase1, &mut |_| {}), Err(CeremonyError::Delta)));
    assert!(matches!(begun.into_key(), Err(CeremonyError::Delta)));
    assert!(matches!(refused(|key| drop(key.contributions.remove(0))), CeremonyError::NoSecret));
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
fn a_key_that_the_transcript_does_not_lead_to_is_refused() {
    let fault = |change: &dyn Fn(&mut Zkey)| match refused(change) {
        CeremonyError::Key(fault) => fault,
        other => panic!("{other:?}"),
    };
    let double = |point: &mut G1Affine| *point = (*point + *point).into_affine();
    assert_eq!(fault(&|key| key.key.vk.gamma_abc_g1.truncate(1)), "IC has another length");
    assert_eq!(fault(&|key| double(&mut key.key.vk.gamma_abc_g1[0])), "IC");
    assert_eq!(fault(&|key| double(&mut key.key.vk.alpha_g1)), "alpha or beta");
    assert_eq!(fault(&|key| key.key.a_query[3] = G1Affine::generator()), "A");
    assert_eq!(fault(&|key| key.key.b_g1_query[3] = G1Affine::generator()), "B");
    assert_eq!(fault(&|key| key.key.b_g2_query[3] = G2Affine::generator()), "B");
    assert_eq!(fault(&|key| double(&mut key.key.l_query[0])), "L");
    assert_eq!(fault(&|key| double(&mut key.key.h_query[63])), "H");
    assert_eq!(fault(&|key| key.key.h_query.truncate(63)), "H");
    assert_eq!(fault(&|key| key.factors[20] ^= 1), "the constraints' factors");
    assert_eq!(
        fault(&|key| double(&mut key.key.delta_g1)),
        "delta is not what the contributions lead to"
    );
    assert_eq!(fault(&|key| key.key.vk.delta_g2 = key.key.vk.beta_g2), "delta in G2 is another");
    // Two errors of one list that cancel each other in its plain sum.
    assert_eq!(fault(&|key| key.key.l_query.swap(0, 1)), "L");
}

#[test]
fn contributions_hold_in_their_place_alone() {
    let fault = |change: &dyn Fn(&mut Zkey)| match refused(change) {
        CeremonyError::Contribution { index, fault } => (index, fault),
        other => panic!("{other:?}"),
    };
    let other = "it was made after another transcript";
    assert_eq!(fault(&|key| key.contributions.swap(0, 1)), (1, other));
    assert_eq!(fault(&|key| key.contributions.insert(0, key.contributions[0].clone())), (2, other));
    assert_eq!(fault(&|key| key.circuit[0] ^= 1), (1, other));
    let beacon = Origin::Beacon { value: vec![0, 0xff, 0x11], iterations_log2: 10 };
    assert_eq!(
        fault(&|key| key.contributions[1].origin = beacon.clone()),
        (2, "its factor is not what the beacon gives")
    );
    // Without its last contribution the chain holds, and leads elsewhere.
    assert!(matches!(refused(|key| drop(key.contributions.pop())), CeremonyError::Key(_)));
    // Somebody who changes delta without knowing the factor: by a point added to it, or by a proof
    // for another factor.
    let shift = |point: &mut G1Affine| *point = (*point + G1Affine::generator()).into_affine();
    assert_eq!(
        fault(&|key| shift(&mut key.contributions[0].delta)),
        (1, "its delta is not the one before times its factor")
    );
    assert_eq!(
        fault(&|key| key.contributions[0].proof = key.contributions[1].proof),
        (1, "its maker does not show the factor")
    );
}

#[test]
fn points_beside_their_group_and_lists_of_another_length_are_refused() {
    let (key, file) = (read(HELD).unwrap(), HELD.to_vec());
    let find = |point: &[u8]| file.windows(point.len()).position(|bytes| bytes == point).unwrap();
    let changed = |at: usize, bytes: &[u8]| {
        let mut file = file.clone();
        file[at..at + bytes.len()].copy_from_slice(bytes);
        read(&file).unwrap_err()
    };
    let mut delta = Vec::new();
    points::write(&key.key.vk.delta_g2, &mut delta);
    // On the curve, and in no group that pairings know.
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
    // IC for one public value more or less than there are.
    let sizes = find(
        &[u32::try_from(key.key.a_query.len()).unwrap().to_le_bytes(), 1u32.to_le_bytes()].concat(),
    );
    let length = |public: u32| changed(sizes + 4, &public.to_le_bytes());
    assert!(matches!(length(2), CeremonyError::Length { list: "IC", got: 128, want: 192 }));
    assert!(matches!(length(0), CeremonyError::Length { list: "IC", got: 128, want: 64 }));
    assert!(matches!(length(1000), CeremonyError::Format { .. }));
}

#[test]
fn a_first_phase_is_of_one_tau_alpha_and_beta() {
    let good = phase1(PHASE1, 6).unwrap();
    let fault = |change: &dyn Fn(&mut Phase1)| {
        let mut altered = good.clone();
        change(&mut altered);
        altered.check().unwrap_err().to_string().replace("the first phase is not sound: ", "")
    };
    assert_eq!(fault(&|phase1| phase1.powers.swap(0, 1)), "the first power of tau is not 1");
    assert_eq!(fault(&|phase1| phase1.powers.swap(9, 10)), "the powers of tau are none");
    assert_eq!(
        fault(&|phase1| phase1.powers[127] = phase1.powers[1]),
        "the powers of tau are none"
    );
    assert_eq!(fault(&|phase1| phase1.tau_g2 = phase1.beta_g2), "the powers of tau are none");
    assert_eq!(
        fault(&|phase1| phase1.lagrange_g1.swap(3, 4)),
        "the polynomials do not follow from tau"
    );
    assert_eq!(
        fault(&|phase1| phase1.odd.swap(3, 4)),
        "the larger polynomials do not follow from tau"
    );
    assert_eq!(fault(&|phase1| phase1.lagrange_g2.swap(3, 4)), "the polynomials in G2 are others");
    assert_eq!(fault(&|phase1| phase1.beta_g1 = phase1.alpha_g1), "beta in G2 is another");
    assert_eq!(
        fault(&|phase1| phase1.beta_lagrange.swap(3, 4)),
        "beta's polynomials do not follow from beta"
    );
    assert_eq!(fault(&|phase1| phase1.alpha_g1 = G1Affine::zero()), "alpha is 0");
    assert_eq!(
        fault(&|phase1| phase1.alpha_lagrange.swap(3, 4)),
        "alpha's polynomials do not follow from alpha"
    );

    // tau = 1, the first root: all polynomials but one are 0.
    let mut root = good.clone();
    root.powers.fill(G1Affine::generator());
    assert!(root.check().unwrap_err().to_string().ends_with("tau is a root of 1"));
}

#[test]
fn files_for_others_are_refused() {
    let (circuit, phase1_of_5) = (circuit(), phase1(PHASE1, 5).unwrap());
    let power = |got, want| move |error: &CeremonyError| matches!(error, CeremonyError::Power { got: g, want: w } if (*g, *w) == (got, want));
    assert!(power(5, 6)(&Zkey::begin(&circuit, &phase1_of_5, &mut |_| {}).unwrap_err()));
    assert!(power(6, 7)(&phase1(PHASE1, 7).unwrap_err()));
    assert!(matches!(phase1(HELD, 6), Err(CeremonyError::Format { format: "ptau", .. })));
    assert!(matches!(read(PHASE1), Err(CeremonyError::Format { format: "zkey", .. })));
    for length in (0..PHASE1.len()).step_by(997) {
        assert!(phase1(&PHASE1[..length], 6).is_err(), "{length} bytes");
    }
    // Another first phase than the one it was begun with.
    let mut other = phase1(PHASE1, 6).unwrap();
    other.beta_g1 = other.alpha_g1;
    let refused = read(HELD).unwrap().verify(&circuit, &other, &mut |_| {}).unwrap_err();
    assert!(matches!(refused, CeremonyError::Key(_)), "{refused:?}");
}
