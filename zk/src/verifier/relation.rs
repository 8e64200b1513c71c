//! The common interface of the parts of the circuit that verifies a Groth16 proof. Each part checks
//! a *claim* about elements of BN254's base field Fp, such as "these points are on the curve". The
//! trait computes the inputs with which a prover convinces the circuit of the claim.
//!
//! An element of Fp is passed as a *word*, an integer of four 64-bit limbs. A *relation* is a
//! formula over words that must be 0 mod p. Relations are generic over a `Ring`, so that one
//! definition yields their values, their polynomials over the limbs, and bounds on their size.
//!
//! The circuit checks all relations at once with the *closing equation*, which states that a random
//! combination of them is a multiple of p. The random factors come from a Fiat-Shamir transcript.
//! The prover supplies the quotient and the carries as extra inputs, called *hints*.

use super::{Closing, Equation, Open, Polynomial, Ring, Transcript, Weight, Word};
use crate::Inputs;
use ark_bn254::Fq;
use smt_types::crypto::Field;
use std::ops::Add;

/// A statement about a list of words, expressed as relations that must all be 0 mod p.
pub trait Claim {
    /// The domain tag with which the claim's transcript starts.
    const TAG: u64;
    /// Evaluates the relations for `words`, in the circuit's order.
    fn relations<T: Ring>(&self, words: &[T]) -> Vec<T>;

    /// Returns whether all relations are 0 mod p for `words`.
    fn holds(&self, words: &[Word]) -> bool {
        let values: Vec<Fq> = words.iter().map(Word::value).collect();
        self.relations(&values).iter().all(|value| *value == Fq::from(0u8))
    }

    /// Returns the total weight of the relations for this number of words. The weight counts the
    /// terms that are products of 0, 1, 2 and 3 words, and so bounds the coefficients in the
    /// closing equation.
    fn weight(&self, words: usize) -> Weight {
        let words = vec![Weight([0, 1, 0, 0]); words];
        self.relations(&words).into_iter().fold(Weight::default(), Weight::add)
    }

    /// Returns a transcript that has absorbed every value on which the relations depend.
    fn transcript(&self, words: &[Word]) -> Transcript {
        let mut transcript = Transcript::new(Self::TAG);
        transcript.absorb(&Word::elements(words));
        transcript
    }

    /// Returns the circuit's inputs for these words and the hints of their closing equation.
    fn inputs(&self, words: &[Word], closing: &Closing) -> Inputs {
        inputs(words, closing)
    }

    /// Computes the hints that solve the claim's closing equation.
    ///
    /// # Errors
    /// [`Open`] if the claim is false. For tests, the error holds hints that solve the equation up
    /// to a remainder.
    fn close(&self, words: &[Word]) -> Result<Closing, Box<Open>> {
        self.equation(words, &words.iter().map(Polynomial::word).collect::<Vec<_>>()).close()
    }

    /// Builds the claim's closing equation. `terms` holds the words as polynomials in their limbs.
    fn equation(&self, words: &[Word], terms: &[Polynomial]) -> Equation {
        let (transcript, weight) = (self.transcript(words), self.weight(words.len()));
        Equation { transcript, relations: self.relations(terms), last: None, weight }
    }
}

/// Returns the inputs that the circuit of every claim has: the words' limbs (`word`), and the
/// closing equation's quotient (`k`), carries (`c`) and evaluation point (`y`).
pub(super) fn inputs(words: &[Word], closing: &Closing) -> Inputs {
    let limbs = words.iter().flat_map(Word::limbs).map(Field::from_u64).collect();
    closing.after(Inputs(vec![("word", limbs)]))
}
