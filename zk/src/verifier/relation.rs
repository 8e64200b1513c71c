//! Relations between words, written once for every ring they are evaluated in.

use super::{Closing, Equation, Open, Polynomial, Ring, Transcript, Weight, Word};
use crate::Inputs;
use ark_bn254::Fq;
use smt_types::crypto::Field;
use std::ops::Add;

/// Something said about words by relations that are all 0 mod p.
pub trait Claim {
    /// How its transcript starts.
    const TAG: u64;
    /// The relations, in the circuit's order.
    fn relations<T: Ring>(&self, words: &[T]) -> Vec<T>;

    /// Whether the relations hold.
    fn holds(&self, words: &[Word]) -> bool {
        let values: Vec<Fq> = words.iter().map(Word::value).collect();
        self.relations(&values).iter().all(|value| *value == Fq::from(0u8))
    }

    /// What the relations weigh in all.
    fn weight(&self, words: usize) -> Weight {
        let words = vec![Weight([0, 1, 0, 0]); words];
        self.relations(&words).into_iter().fold(Weight::default(), Weight::add)
    }

    /// The transcript that has absorbed everything that the relations are about.
    fn transcript(&self, words: &[Word]) -> Transcript {
        let mut transcript = Transcript::new(Self::TAG);
        transcript.absorb(&Word::elements(words));
        transcript
    }

    /// The circuit's inputs.
    fn inputs(&self, words: &[Word], closing: &Closing) -> Inputs {
        inputs(words, closing)
    }

    /// The hints that close the claim.
    ///
    /// # Errors
    /// [`Open`] where the claim is false; it holds what comes nearest.
    fn close(&self, words: &[Word]) -> Result<Closing, Box<Open>> {
        self.equation(words, &words.iter().map(Polynomial::word).collect::<Vec<_>>()).close()
    }

    /// What closes the claim. `terms`: the words' polynomials.
    fn equation(&self, words: &[Word], terms: &[Polynomial]) -> Equation {
        let (transcript, weight) = (self.transcript(words), self.weight(words.len()));
        Equation { transcript, relations: self.relations(terms), last: None, weight }
    }
}

/// The inputs of every claim: `word`, `k`, `c`, `y`.
pub(super) fn inputs(words: &[Word], closing: &Closing) -> Inputs {
    let limbs = words.iter().flat_map(Word::limbs).map(Field::from_u64).collect();
    closing.after(Inputs(vec![("word", limbs)]))
}
