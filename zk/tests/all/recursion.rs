//! Statements whose circuit verifies the proof before. Here the key's secrets are known, so any state has a proof.

use crate::common::statements;
use crate::trapdoor::{Trapdoor, verifies};

use ark_bn254::{Bn254, G1Affine, G2Affine};
use ark_groth16::{Proof, VerifyingKey};
use serde_json::json;
use smt_types::crypto::Field;
use smt_zk::recursion::{KeyError, RecursionError, inputs, vk_hash};
use smt_zk::verifier::{Section, Shape, Verification, Word};
use smt_zk::{Inputs, Statement};
use std::path::PathBuf;

fn previous(trapdoor: &Trapdoor, statement: &Statement) -> Option<Proof<Bn254>> {
    let state = statement.previous.as_ref()?;
    Some(trapdoor.prove(state.hash().to_ark(), state.number))
}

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
    assert_eq!(with(&|key| key.gamma_abc_g1[1] = G1Affine::identity()), Err(KeyError::Identity("IC1")));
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
fn inputs_want_the_proof_of_the_state_before() {
    let trapdoor = Trapdoor::new(1);
    let key = trapdoor.key();
    let all = statements(vk_hash(&trapdoor.key()).unwrap(), 3);
    let proof = previous(&trapdoor, &all[1]).unwrap();
    assert!(verifies(&key, &proof, all[0].current.hash().to_ark()));
    let first = inputs(&all[0], None, &key).unwrap();
    let second = inputs(&all[1], Some(&proof), &key).unwrap();
    assert_eq!(first.0[0], ("current", vec![all[0].current.hash()]));
    assert_eq!(sizes(&first), sizes(&second));
    assert_eq!(inputs(&all[0], Some(&proof), &key), Err(RecursionError::Previous));
    assert_eq!(inputs(&all[1], None, &key), Err(RecursionError::Previous));
    assert_eq!(inputs(&all[2], Some(&proof), &key), Err(RecursionError::Invalid));
    assert_eq!(inputs(&all[1], Some(&proof), &Trapdoor::new(2).key()), Err(RecursionError::OtherKey));
}

fn sizes(inputs: &Inputs) -> Vec<(&'static str, usize)> {
    inputs.0.iter().map(|(name, values)| (*name, values.len())).collect()
}

/// One line of what `circuits/test/recursive.mjs` reads.
struct Case {
    what: String,
    accepted: bool,
    inputs: Inputs,
}

/// The inputs of a statement with others for its verification.
fn with(mut inputs: Inputs, verification: &Inputs) -> Inputs {
    for (name, values) in &mut inputs.0 {
        if let Some((_, other)) = verification.0.iter().find(|(other, _)| other == name) {
            values.clone_from(other);
        }
    }
    inputs
}

/// Statements that are true, and what the circuit must refuse: false predecessors, and `altered` words of an honest
/// witness with everything after them computed anew.
fn cases(altered: usize) -> Vec<Case> {
    let trapdoor = Trapdoor::new(1);
    let key = trapdoor.key();
    let all = statements(vk_hash(&trapdoor.key()).unwrap(), 3);
    let make = |statement: &Statement| {
        let proof = previous(&trapdoor, statement);
        inputs(statement, proof.as_ref(), &key).unwrap()
    };
    let mut out: Vec<Case> = Vec::new();
    let mut put = |what: &str, accepted: bool, inputs: Inputs| out.push(Case { what: what.into(), accepted, inputs });
    for statement in &all {
        put(&format!("number {}", statement.current.number), true, make(statement));
    }

    let shape = Shape::whole();
    let words = shape.key(&key).unwrap();
    let [_, one, two] = &all[..] else { panic!("three statements") };
    let honest = make(two);
    let h = one.current.hash().to_ark();
    let other = trapdoor.prove(all[0].current.hash().to_ark(), 5);
    let forged = Verification::of_invalid(&shape, &words, &other, h).unwrap();
    put("a proof of another state", false, with(honest.clone(), &forged.inputs()));
    let foreign = Trapdoor::new(2);
    let foreign_words = shape.key(&foreign.key()).unwrap();
    let valid = Verification::new(&shape, &foreign_words, &foreign.prove(h, 1), h).unwrap();
    put("a proof under a key whose secrets are known", false, with(honest.clone(), &valid.inputs()));
    let none = Verification::none(&shape, &words).unwrap();
    put("no proof, as for number 0", false, with(honest.clone(), &none.inputs()));

    // True proofs of states that are not the one before.
    let proven = |change: &dyn Fn(&mut Statement)| {
        let mut statement = two.clone();
        change(&mut statement);
        make(&statement)
    };
    put("a number left out", false, proven(&|s| s.previous = Some(all[0].current.clone())));
    put("another genesis before", false, proven(&|s| s.previous.as_mut().unwrap().genesis = Field::from_u64(1)));
    put("another key before", false, proven(&|s| s.previous.as_mut().unwrap().vk_hash = Field::from_u64(1)));
    put("other headers before", false, proven(&|s| s.previous.as_mut().unwrap().global_root = Field::from_u64(1)));
    put("the same number again", false, proven(&|s| s.current.number = 1));
    let mut restart = one.clone();
    restart.previous = None;
    restart.current.number = 0;
    put("number 0 with another root", false, make(&restart));

    let verification = Verification::new(&shape, &words, &previous(&trapdoor, two).unwrap(), h).unwrap();
    // With c = c' = 0 and every value of the loop 0, only c c' = 1 is against the identities.
    let zero =
        |of, at, word| if of == Section::Points && at >= 801 { Word::from(ark_bn254::Fq::from(0)) } else { word };
    let (nothing, holds) = verification.altered(zero);
    assert!(!holds);
    put("c = 0", false, with(honest.clone(), &nothing));

    let sections = [(Section::Points, 1209), (Section::Quotient, 190), (Section::Values, 371)];
    for i in 0..altered {
        // Steps that are prime to the sizes: every word in the end.
        let (section, count) = sections[i % 3];
        let index = (i / 3 * 59 + 7) % count;
        let by = [1i64, -1, 1 << 40][i / 3 % 3];
        let (inputs, holds) = verification.altered(|of, at, word: Word| {
            if (of, at) == (section, index) { Word::from(word.value() + ark_bn254::Fq::from(by)) } else { word }
        });
        assert!(!holds, "{section:?} {index}");
        put(&format!("{section:?} {index} plus {by}"), false, with(honest.clone(), &inputs));
    }
    out
}

/// Writes what `circuits/test/recursive.mjs` reads: `SMT_ALTERED` words altered, one after another.
#[test]
#[ignore = "for scripts/circuits --recursive"]
fn write_cases_for_the_circuit() {
    let file = PathBuf::from(std::env::var_os("SMT_CASES").unwrap());
    let altered = std::env::var("SMT_ALTERED").map_or(12, |count| count.parse().unwrap());
    let cases = cases(altered);
    let mut lines = String::new();
    let mut base: Option<&Case> = None;
    for case in &cases {
        // Of the others only what differs from the last accepted one.
        let differs = |(name, values): &&(&str, Vec<Field>)| {
            base.is_none_or(|base| {
                base.inputs.0.iter().find(|(other, _)| other == name).is_none_or(|(_, old)| old != values)
            })
        };
        let inputs: serde_json::Map<_, _> = (case.inputs.0.iter().filter(differs))
            .map(|(name, values)| ((*name).to_owned(), json!(values.iter().map(Field::to_decimal).collect::<Vec<_>>())))
            .collect();
        lines += &json!({ "what": case.what, "accepted": case.accepted, "inputs": inputs }).to_string();
        lines.push('\n');
        if case.accepted {
            base = Some(case);
        }
    }
    std::fs::write(file, lines).unwrap();
}
