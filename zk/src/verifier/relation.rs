//! The common interface of the parts of the circuit that verifies a Groth16 proof.

use super::{Closing, Equation, Open, Polynomial, Ring, Transcript, Weight, Word};
use crate::Inputs;
use ark_bn254::Fq;
use smt_types::crypto::Field;
use std::ops::Add;

/// A statement about a list of [`Word`]s, such as "these points are on the curve". It consists of
/// *relations*: formulas over the words that must be 0 mod p, such as a b - c for a product c. The
/// circuit checks them all at once, with one closing [`Equation`].
pub trait Assertion {
    /// The domain tag with which the assertion's transcript starts.
    const TAG: u64;
    /// Evaluates the relations for `words`, in the circuit's order.
    fn relations<T: Ring>(&self, words: &[T]) -> Vec<T>;

    /// Returns whether all relations are 0 mod p for `words`.
    fn holds(&self, words: &[Word]) -> bool {
        let values: Vec<Fq> = words.iter().map(Word::value).collect();
        self.relations(&values).iter().all(|value| *value == Fq::from(0u8))
    }

    /// Returns the total [`Weight`] of the relations for this number of words.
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

    /// Computes the hints that solve the assertion's closing equation.
    ///
    /// # Errors
    /// [`Open`] if the assertion is false.
    fn close(&self, words: &[Word]) -> Result<Closing, Box<Open>> {
        self.equation(words, &words.iter().map(Polynomial::word).collect::<Vec<_>>()).close()
    }

    /// Builds the assertion's closing equation. `terms` holds the words as polynomials in their
    /// limbs.
    fn equation(&self, words: &[Word], terms: &[Polynomial]) -> Equation {
        let (transcript, weight) = (self.transcript(words), self.weight(words.len()));
        Equation { transcript, relations: self.relations(terms), last: None, weight }
    }
}

pub(super) fn inputs(words: &[Word], closing: &Closing) -> Inputs {
    let limbs = words.iter().flat_map(Word::limbs).map(Field::from_u64).collect();
    closing.after(Inputs(vec![("word", limbs)]))
}
