//! Verifying keys: their hashes, and which proofs they accept.

use crate::common::Network;
use crate::trapdoor::Trapdoor;

use ark_bn254::{Bn254, G1Affine, G2Affine};
use ark_groth16::VerifyingKey;
use smt_types::ShardAddress;
use smt_types::claim::{Tiling, TriangleProof};
use smt_zk::Keys;
use smt_zk::recursion::{KeyError, vk_hash};

#[test]
fn keys_that_would_forge_have_no_hash() {
    let key = Trapdoor::new(1).key();
    let hash = vk_hash(&key).unwrap();
    assert_eq!(vk_hash(&key), Ok(hash));
    assert_ne!(vk_hash(&Trapdoor::new(2).key()), Ok(hash));
    let with = |change: &dyn Fn(&mut VerifyingKey<Bn254>)| {
        let mut other = key.clone();
        change(&mut other);
        vk_hash(&other)
    };
    assert_eq!(with(&|key| key.gamma_g2 = key.beta_g2), Err(KeyError::Gamma));
    assert_eq!(with(&|key| key.delta_g2 = key.gamma_g2), Err(KeyError::Delta));
    assert_eq!(with(&|key| key.delta_g2 = G2Affine::identity()), Err(KeyError::Identity("delta")));
    assert_eq!(with(&|key| key.alpha_g1 = G1Affine::identity()), Err(KeyError::Identity("alpha")));
    assert_eq!(
        with(&|key| key.gamma_abc_g1[1] = G1Affine::identity()),
        Err(KeyError::Identity("IC1"))
    );
    assert_eq!(with(&|key| key.gamma_abc_g1.truncate(1)), Err(KeyError::PublicInputs(0)));
    assert_eq!(with(&|key| key.gamma_abc_g1.push(key.alpha_g1)), Err(KeyError::PublicInputs(2)));
    // Each part of a key counts.
    let parts: [fn(&mut VerifyingKey<Bn254>); 5] = [
        |key| key.alpha_g1 = key.gamma_abc_g1[0],
        |key| key.beta_g2 = key.delta_g2,
        |key| key.delta_g2 = key.beta_g2,
        |key| key.gamma_abc_g1[0] = key.alpha_g1,
        |key| key.gamma_abc_g1[1] = key.alpha_g1,
    ];
    for part in parts {
        assert!(with(&part).is_ok_and(|other| other != hash));
    }
}

#[test]
fn only_networks_larger_than_a_step_need_a_key_for_joins() {
    let [step, join] = [1, 2].map(|seed| Trapdoor::new(seed).bytes());
    let keys = |level, step: &[u8], join: Option<&[u8]>| {
        Keys::new(Tiling::new(level, 3).unwrap(), step, join)
    };
    assert_eq!(keys(4, &step, None), Err(KeyError::NoJoin));
    assert!(matches!(keys(4, &step, Some(&join[1..])), Err(KeyError::Bytes(_))));
    let both = keys(3, &step, Some(&join)).unwrap().hash();
    assert_ne!(both, keys(3, &step, None).unwrap().hash());
    assert_ne!(both, keys(3, &join, Some(&step)).unwrap().hash());
}

#[test]
fn a_proof_verifies_only_for_its_triangle_and_its_claim() {
    let network = Network::new(4, 3, 10);
    let [top, left, right] = [(0, 0), (1, 0), (1, 2)]
        .map(|(level, index)| network.proof_of(ShardAddress::new(level, index).unwrap()));
    let keys = &network.keys;
    assert!(
        keys.verify(&top, &network.origin.global_root) && keys.verify(&left, &left.claim.origin)
    );
    let renamed = |triangle| TriangleProof { triangle, ..left.clone() };
    assert!(!keys.verify(&renamed(right.triangle), &right.claim.origin));
    for triangle in [top.triangle, left.triangle.child(0).unwrap()] {
        assert!(!keys.verify(&renamed(triangle), &left.claim.origin), "{triangle}");
    }
    for proof in [right.proof, [0; 128], [0xff; 128]] {
        assert!(!keys.verify(&TriangleProof { proof, ..left.clone() }, &left.claim.origin));
    }
}
