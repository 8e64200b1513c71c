//! Whole verifications, beside ark-groth16's.

use super::trapdoor::{Trapdoor, verifies};
use super::*;
use smt_zk::verifier::{Section, Shape, Verification};

/// A verification of two steps and two columns: every word of it counts, and the flags are flags.
pub(crate) fn rows(rows: &mut Vec<Row>) {
    const INSTANCE: &str = "verifier-2";
    let shape = Shape::few(&[1, 0], 2);
    let trapdoor = Trapdoor::new(3);
    let key = shape.key(&trapdoor.key()).unwrap();
    let h = Fr::from(12345u64);
    let proof = trapdoor.prove(Fr::from(1u8), 4);
    let with = |verification: &Verification, mut inputs: Inputs| {
        inputs.0.push(("h", vec![Field::from_ark(&h)]));
        inputs.0.push(("base", vec![Field::from_u64(u64::from(verification.base))]));
        inputs
    };
    let mut put = |what: String, inputs, verdict| {
        rows.push(Row { what, instance: INSTANCE, inputs, verdict })
    };
    let honest = Verification::of_few(&shape, &key, &proof, h, [0, 0]).unwrap();
    let (inputs, holds) = honest.altered(|_, _, word| word);
    assert!(holds);
    put("three pairs of points".into(), with(&honest, inputs), Verdict::Accepted);
    for factor in [[1, 1], [2, 0], [0, 2]] {
        let other = Verification::of_few(&shape, &key, &proof, h, factor).unwrap();
        let (inputs, holds) = other.altered(|_, _, word| word);
        assert!(holds);
        put(format!("factor {factor:?}"), with(&other, inputs), Verdict::Violates(1));
    }
    // c and the loop's value; Q; of the values a power, c, a point's, an image, a product.
    // recursion.rs takes all words.
    let sections = [(Section::Points, vec![60, 84]), (Section::Quotient, vec![189])];
    let sections = sections.into_iter().chain([(Section::Values, vec![10, 26, 41, 44, 50, 55])]);
    for (section, index) in sections
        .flat_map(|(section, indices)| indices.into_iter().map(move |index| (section, index)))
    {
        let (inputs, holds) =
            honest.altered(
                |of, at, word| if (of, at) == (section, index) { plus(&word, 1) } else { word },
            );
        assert!(!holds, "{section:?} {index}");
        put(format!("{section:?} {index} plus 1"), with(&honest, inputs), Verdict::Violates(1));
    }
}

/// Some verification.
pub(crate) fn any() -> Verification {
    let (shape, trapdoor) = (Shape::whole(), Trapdoor::new(1));
    let h = Fr::from(9u8);
    Verification::new(&shape, &shape.key(&trapdoor.key()).unwrap(), &trapdoor.prove(h, 1), h)
        .unwrap()
}

/// What ark accepts has a witness, whatever i its c takes; what ark refuses has none.
#[test]
fn a_proof_has_a_witness_iff_ark_accepts_it() {
    let shape = Shape::whole();
    let mut seen = [0; 3];
    for seed in 0..3 {
        let trapdoor = Trapdoor::new(seed);
        let key = trapdoor.key();
        let words = shape.key(&key).unwrap();
        for salt in 0..6 {
            let h = Fr::from(salt * 31 + seed).pow([29]);
            let proof = trapdoor.prove(h, salt);
            assert!(verifies(&key, &proof, h));
            let verification = Verification::new(&shape, &words, &proof, h).unwrap();
            let [one, two] = verification.factor;
            seen[usize::try_from(one + 2 * two).unwrap()] += 1;
            if salt < 2 {
                assert!(verification.altered(|_, _, word| word).1);
                // Nothing depends on which number below 2^254 stands for a class.
                assert!(
                    verification
                        .altered(|_, _, word: Word| word.other_representative().unwrap_or(word))
                        .1
                );
            }
        }
        let h = Fr::from(5u8);
        let good = trapdoor.prove(h, 1);
        let generator = G1Affine::generator();
        let mut bad = vec![(good.clone(), h + Fr::from(1u8)), (Trapdoor::new(9).prove(h, 1), h)];
        bad.push((Proof { a: -good.a, ..good.clone() }, h));
        bad.push((Proof { c: -good.c, ..good.clone() }, h));
        bad.push((Proof { b: -good.b, ..good.clone() }, h));
        bad.push((Proof { c: (good.c + generator).into_affine(), ..good }, h));
        for (proof, h) in bad {
            assert!(!verifies(&key, &proof, h));
            assert!(Verification::new(&shape, &words, &proof, h).is_none());
        }
    }
    assert!(seen.iter().all(|count| *count > 0), "{seen:?}");
}
