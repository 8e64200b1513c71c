//! Witnesses from the constraints themselves, without the program that circom writes.
//!
//! That program computes with 32-bit words and takes longer than the rest of a proof. But a
//! constraint with one unknown signal determines it. That leaves the hints, and our circuits have
//! few kinds of them (marked `<--` in their templates):
//!
//! - quotients: the one unknown signal of a product. Where the other factor is 0 any value does,
//!   and where the product is 0 by its constraint it is 1, which makes `IsZero` right;
//! - bits of a number: signals b with b (b - 1) = 0, of which one constraint has the sum;
//! - signs: signals s with s s = v v, of which one constraint has the sum (`MinusKeyTimesOdd`).
//!
//! The order in which constraints determine signals does not depend on values, so it is computed
//! once. **Errors here do no harm**: every witness is checked against all constraints. If one is
//! violated, or a circuit has other hints, circom's program computes the witness.

#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    reason = "field elements; indices that the constraints were read with, which fit 32 bits"
)]

use crate::r1cs::{ONE, R1cs, Term};
use ark_bn254::Fr;
use ark_ff::{
    AdditiveGroup as _, BigInt, BigInteger as _, Field as _, PrimeField as _, Zero as _,
    batch_inversion,
};
use std::collections::{HashMap, VecDeque};

/// The least number whose bits are the signs of `MinusKeyTimesOdd`: 12 l - 2^254, l the order of
/// BabyJubJub's subgroup. It is that much more than a field element, so its remainder alone does
/// not say which number it is.
const SIGNS_MIN: BigInt<4> =
    ark_ff::BigInt!("3884341998429863977476862365713935669604271499492666100538191929403086066508");
/// How many signs there are.
const SIGNS: usize = 254;

/// A signal with its power of two in a sum.
#[derive(Clone, Copy, Debug)]
struct Digit {
    signal: u32,
    exponent: u32,
}

/// How a constraint gives signals.
#[derive(Clone, Debug)]
enum Step {
    /// One, which stands in form `form` with the factor at this index.
    Signal { constraint: u32, signal: u32, factor: u32, form: u8 },
    /// Bits: the sum of `digits` is minus the rest of the constraint if `is_positive`, otherwise
    /// the rest.
    Bits {
        constraint: u32,
        digits: Vec<Digit>,
        is_positive: bool,
        borrow: Option<Digit>,
        has_lowest: bool,
    },
    /// Signs of the signal `root`.
    Signs { constraint: u32, digits: Vec<Digit>, is_positive: bool, root: u32 },
}

/// What a signal can be, by a constraint of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Any,
    Bit,
    /// A root of this signal.
    Root(u32),
}

/// The order in which constraints give signals.
#[derive(Debug)]
pub struct Solver {
    steps: Vec<Step>,
    /// Of all factors.
    inverses: Vec<Fr>,
}

impl Solver {
    /// For these constraints, if they give all signals from the inputs. Cost: a second for a
    /// million constraints.
    #[must_use]
    pub fn new(r1cs: &R1cs) -> Option<Solver> {
        let mut search = Search::new(r1cs);
        for signal in [0].into_iter().chain(r1cs.inputs.clone()) {
            search.learn(signal as u32);
        }
        search.run();
        let steps = search.is_known.iter().all(|is_known| *is_known).then_some(search.steps)?;
        let mut inverses = r1cs.factors.clone();
        batch_inversion(&mut inverses);
        Some(Solver { steps, inverses })
    }

    /// All signals that follow from the inputs, in the order of the circuit; whether they hold is
    /// for the constraints to say. `None` for another number of inputs.
    #[must_use]
    pub fn signals(&self, r1cs: &R1cs, inputs: &[Fr]) -> Option<Vec<Fr>> {
        self.signals_with(r1cs, inputs, &mut |_, _| {})
    }

    /// The same with other bits than honest ones: `choose` is told each number that is taken apart,
    /// and its bits, lowest first; of a number whose lowest bit is no signal, those from the second
    /// on. Everything after them follows from what it leaves there. For tests.
    #[must_use]
    pub fn signals_with(
        &self,
        r1cs: &R1cs,
        inputs: &[Fr],
        choose: &mut dyn FnMut(&BigInt<4>, &mut [Fr]),
    ) -> Option<Vec<Fr>> {
        // An unknown signal is 0, so a form's value is that of its other terms.
        let mut signals = vec![Fr::ZERO; r1cs.signals];
        *signals.first_mut()? = Fr::ONE;
        let indices =
            signals.get_mut(r1cs.inputs.clone()).filter(|indices| indices.len() == inputs.len())?;
        indices.copy_from_slice(inputs);
        for step in &self.steps {
            self.take(step, r1cs, &mut signals, choose);
        }
        Some(signals)
    }

    /// The constraints that give no signal by themselves, so that signals computed from inputs can
    /// violate them; others can where they give a quotient by 0.
    pub fn checks(&self, r1cs: &R1cs) -> Vec<usize> {
        let mut is_check = vec![true; r1cs.constraints()];
        for step in &self.steps {
            if let Step::Signal { constraint, .. } = step {
                is_check[*constraint as usize] = false;
            }
        }
        (0..is_check.len()).filter(|constraint| is_check[*constraint]).collect()
    }

    fn take(
        &self,
        step: &Step,
        r1cs: &R1cs,
        signals: &mut [Fr],
        choose: &mut dyn FnMut(&BigInt<4>, &mut [Fr]),
    ) {
        match step {
            Step::Signal { constraint, signal, factor, form } => {
                let terms = r1cs.constraint(*constraint as usize);
                let [a, b, c] = r1cs.constraint_values(*constraint as usize, signals);
                let rest = match form {
                    0 => quotient(c, b, terms[2]) - a,
                    1 => quotient(c, a, terms[2]) - b,
                    _ => a * b - c,
                };
                let value = if *factor == ONE {
                    rest
                } else {
                    rest * self.inverses.get(*factor as usize).copied().unwrap_or_default()
                };
                put(signals, *signal, value);
            }
            Step::Bits { constraint, digits, is_positive, borrow, has_lowest } => {
                let [a, b, c] = r1cs.constraint_values(*constraint as usize, signals);
                // Of a (a - 1) = 0 the factor that is the larger by 1.
                let rest = match has_lowest {
                    true if b - a == Fr::ONE => b,
                    true => a,
                    false => c - a * b,
                };
                let sum = if *is_positive { -rest } else { rest };
                let mut number = sum.into_bigint();
                if *has_lowest && *is_positive && number.is_odd() {
                    // The lowest bit is on this side of the sum.
                    number.add_with_carry(&BigInt::from(1u64));
                }
                if let Some(Digit { signal, exponent }) = borrow {
                    // A difference below 0 is that much below the modulus.
                    let is_negative = number > Fr::MODULUS_MINUS_ONE_DIV_TWO;
                    put(signals, *signal, Fr::from(is_negative));
                    if is_negative {
                        number = (sum + Fr::from(2u64).pow([u64::from(*exponent)])).into_bigint();
                    }
                }
                let mut bits: Vec<Fr> = digits
                    .iter()
                    .map(|digit| Fr::from(number.get_bit(digit.exponent as usize)))
                    .collect();
                choose(&number, &mut bits);
                for (Digit { signal, .. }, bit) in digits.iter().zip(bits) {
                    put(signals, *signal, bit);
                }
            }
            Step::Signs { constraint, digits, is_positive, root } => {
                let [a, b, c] = r1cs.constraint_values(*constraint as usize, signals);
                let root = signals.get(*root as usize).copied().unwrap_or_default();
                let sum = if *is_positive { a * b - c } else { c - a * b };
                // The sum of s 2^i is v (2 sum of b 2^i - (2^254 - 1)).
                let all = Fr::from(2u64).pow([SIGNS as u64]) - Fr::ONE;
                let mut number = ((quotient(sum, root, &[]) + all)
                    * Fr::from(2u64).inverse().unwrap_or_default())
                .into_bigint();
                if number < SIGNS_MIN {
                    number.add_with_carry(&Fr::MODULUS);
                }
                for Digit { signal, exponent } in digits {
                    put(
                        signals,
                        *signal,
                        if number.get_bit(*exponent as usize) { root } else { -root },
                    );
                }
            }
        }
    }
}

fn put(signals: &mut [Fr], signal: u32, value: Fr) {
    if let Some(index) = signals.get_mut(signal as usize) {
        *index = value;
    }
}

/// `product / factor`; where both are 0, the hint that templates give.
fn quotient(product: Fr, factor: Fr, product_terms: &[Term]) -> Fr {
    if factor == Fr::ONE {
        return product;
    }
    factor.inverse().map_or_else(|| Fr::from(product_terms.is_empty()), |inverse| product * inverse)
}

/// Finds the order.
struct Search<'a> {
    r1cs: &'a R1cs,
    kinds: Vec<Kind>,
    is_known: Vec<bool>,
    /// By signal, where its constraints begin in `constraints`, which has one a term.
    starts: Vec<u32>,
    constraints: Vec<u32>,
    /// By constraint, terms whose signals are not known, and those among them that may be anything.
    unknown: Vec<u32>,
    open: Vec<u32>,
    /// Constraints to look at.
    ready: Vec<u32>,
    /// Constraints that give a signal by a quotient, taken from the back. Where that may be any
    /// value another constraint may say which: so these come after all others, and last among them
    /// those whose product is always 0.
    quotients: VecDeque<u32>,
    /// A known root by its square.
    roots: HashMap<u32, u32>,
    steps: Vec<Step>,
}

impl<'a> Search<'a> {
    fn new(r1cs: &'a R1cs) -> Search<'a> {
        let all = || (0..r1cs.constraints()).map(|constraint| r1cs.constraint(constraint));
        let mut kinds = vec![Kind::Any; r1cs.signals];
        for (signal, kind) in all().filter_map(|constraint| kind(r1cs, constraint)) {
            if let Some(known @ Kind::Any) = kinds.get_mut(signal as usize) {
                *known = kind;
            }
        }
        // Counted, then summed up, then filled from the back.
        let mut starts = vec![0u32; r1cs.signals + 1];
        for term in all().flatten().flatten() {
            starts[term.signal as usize] += 1;
        }
        let mut sum = 0;
        for start in &mut starts {
            sum += *start;
            *start = sum;
        }
        let mut constraints = vec![0; sum as usize];
        let (mut unknown, mut open) = (vec![0; r1cs.constraints()], vec![0; r1cs.constraints()]);
        for (constraint, forms) in all().enumerate() {
            for term in forms.into_iter().flatten() {
                let signal = term.signal as usize;
                starts[signal] -= 1;
                constraints[starts[signal] as usize] = constraint as u32;
                unknown[constraint] += 1;
                open[constraint] += u32::from(kinds[signal] == Kind::Any);
            }
        }
        let is_known = vec![false; r1cs.signals];
        let (ready, quotients, roots, steps) =
            (Vec::new(), VecDeque::new(), HashMap::new(), Vec::new());
        Search {
            r1cs,
            kinds,
            is_known,
            starts,
            constraints,
            unknown,
            open,
            ready,
            quotients,
            roots,
            steps,
        }
    }

    fn learn(&mut self, signal: u32) {
        let index = signal as usize;
        if std::mem::replace(&mut self.is_known[index], true) {
            return;
        }
        let kind = self.kinds[index];
        if let Kind::Root(square) = kind {
            self.roots.entry(square).or_insert(signal);
        }
        for constraint in
            &self.constraints[self.starts[index] as usize..self.starts[index + 1] as usize]
        {
            let at = *constraint as usize;
            self.unknown[at] -= 1;
            self.open[at] -= u32::from(kind == Kind::Any);
            if self.unknown[at] == 1 || (self.open[at] == 0 && kind != Kind::Bit) {
                self.ready.push(*constraint);
            }
        }
    }

    fn run(&mut self) {
        loop {
            while let Some((constraint, may_divide)) = self
                .ready
                .pop()
                .map(|constraint| (constraint, false))
                .or_else(|| Some((self.quotients.pop_back()?, true)))
            {
                self.look_at(constraint, may_divide);
            }
            // Signals that are constants, and sums that had more unknown bits when they were looked
            // at.
            let steps = self.steps.len();
            for constraint in 0..self.unknown.len() {
                if self.unknown[constraint] == 1
                    || (self.open[constraint] == 0 && self.unknown[constraint] > 2)
                {
                    self.look_at(constraint as u32, false);
                }
            }
            if self.steps.len() == steps && self.ready.is_empty() && self.quotients.is_empty() {
                return;
            }
        }
    }

    fn look_at(&mut self, constraint: u32, may_divide: bool) {
        let terms = self.r1cs.constraint(constraint as usize);
        let unknown = terms.map(|terms| {
            terms
                .iter()
                .filter(|term| !self.is_known[term.signal as usize])
                .copied()
                .collect::<Vec<Term>>()
        });
        let step = match &unknown {
            [a, b, c] if a.len() + b.len() + c.len() == 1 => {
                if c.is_empty() && !may_divide {
                    if terms[2].is_empty() {
                        self.quotients.push_front(constraint);
                    } else {
                        self.quotients.push_back(constraint);
                    }
                    return;
                }
                let form =
                    [a, b, c].into_iter().position(|terms| !terms.is_empty()).unwrap_or_default();
                unknown[form].first().map(|term| Step::Signal {
                    constraint,
                    signal: term.signal,
                    factor: term.factor,
                    form: form as u8,
                })
            }
            [a, b, c] if a.is_empty() && b.is_empty() && !c.is_empty() => {
                self.sum(constraint, c, false)
            }
            [a, b, c] if a.len() == b.len() && c.is_empty() && terms[2].is_empty() => {
                self.sum(constraint, a, true)
            }
            _ => None,
        };
        let Some(step) = step else { return };
        let signals: Vec<u32> = match &step {
            Step::Signal { signal, .. } => vec![*signal],
            Step::Bits { digits, borrow, .. } => {
                digits.iter().chain(borrow).map(|digit| digit.signal).collect()
            }
            Step::Signs { digits, .. } => digits.iter().map(|digit| digit.signal).collect(),
        };
        self.steps.push(step);
        for signal in signals {
            self.learn(signal);
        }
    }

    /// Terms that are a sum of digits.
    fn sum(&self, constraint: u32, terms: &[Term], has_lowest: bool) -> Option<Step> {
        let kind = self.kinds[terms.first()?.signal as usize];
        if kind == Kind::Any || terms.iter().any(|term| self.kinds[term.signal as usize] != kind) {
            return None;
        }
        let (mut positive, mut negative) = (Vec::new(), Vec::new());
        for term in terms {
            let (exponent, is_positive) =
                power_of_two(self.r1cs.factors.get(term.factor as usize)?)?;
            let side = if is_positive { &mut positive } else { &mut negative };
            side.push(Digit { signal: term.signal, exponent });
        }
        let is_positive = positive.len() > negative.len();
        let (mut digits, mut others) =
            if is_positive { (positive, negative) } else { (negative, positive) };
        digits.sort_unstable_by_key(|digit| digit.exponent);
        let is_once = digits.is_sorted_by(|a, b| a.exponent < b.exponent);
        if !is_once || (has_lowest && digits.first()?.exponent == 0) {
            return None;
        }
        let borrow = others.pop();
        let fits = borrow.is_none_or(|borrow| {
            has_lowest && !is_positive && borrow.exponent > digits.last().map_or(0, |d| d.exponent)
        });
        match kind {
            Kind::Root(square) if borrow.is_none() && digits.len() == SIGNS && !has_lowest => {
                Some(Step::Signs {
                    constraint,
                    digits,
                    is_positive,
                    root: *self.roots.get(&square)?,
                })
            }
            Kind::Bit if others.is_empty() && fits => {
                Some(Step::Bits { constraint, digits, is_positive, borrow, has_lowest })
            }
            _ => None,
        }
    }
}

/// What a constraint says of its one unknown signal if that stands in both factors.
fn kind(r1cs: &R1cs, [a, b, c]: [&[Term]; 3]) -> Option<(u32, Kind)> {
    let factor = |term: &Term| r1cs.factors.get(term.factor as usize).copied();
    let split = |terms: &[Term]| match terms {
        [x] if x.signal != 0 => Some((x.signal, factor(x)?, Fr::ZERO)),
        [one, x] if one.signal == 0 => Some((x.signal, factor(x)?, factor(one)?)),
        [x, one] if one.signal == 0 => Some((x.signal, factor(x)?, factor(one)?)),
        _ => None,
    };
    let ((x, by_a, one_a), (other, by_b, one_b)) = (split(a)?, split(b)?);
    if x != other {
        return None;
    }
    match c {
        [] if (one_a.is_zero() && one_b == -by_b) || (one_b.is_zero() && one_a == -by_a) => {
            Some((x, Kind::Bit))
        }
        [square] if one_a.is_zero() && one_b.is_zero() && Some(by_a * by_b) == factor(square) => {
            Some((x, Kind::Root(square.signal)))
        }
        _ => None,
    }
}

/// The exponent of a power of two or of its negative, and whether it is the former.
fn power_of_two(factor: &Fr) -> Option<(u32, bool)> {
    let exponent = |factor: Fr| {
        let number = factor.into_bigint();
        let ones: u32 = number.0.iter().map(|limb| limb.count_ones()).sum();
        (ones == 1).then(|| number.num_bits() - 1)
    };
    exponent(*factor)
        .map(|exponent| (exponent, true))
        .or_else(|| Some((exponent(-*factor)?, false)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Inputs, WitnessProgram};
    use smt_types::crypto::Field;

    /// `scripts/bench proofs` and running networks take whole statements this way, and check them
    /// constraint by constraint.
    #[test]
    fn rows_give_the_programs_witness() {
        let r1cs = R1cs::read(include_bytes!("../../circuits/vectors/triangle-4.r1cs")).unwrap();
        let program =
            WitnessProgram::read(include_bytes!("../../circuits/vectors/triangle-4.wasm")).unwrap();
        let solver = Solver::new(&r1cs).unwrap();
        for (sent, received) in
            [([3, 15, 0, 1, 8, 7], [0, 8, 3, 7, 15, 1]), ([15; 6], [0; 6]), ([0; 6], [0; 6])]
        {
            let [sent, received] =
                [sent, received].map(|numbers: [u64; 6]| numbers.map(Field::from_u64));
            let inputs: Vec<Fr> = sent.iter().chain(&received).map(Field::to_ark).collect();
            let signals = solver.signals(&r1cs, &inputs).unwrap();
            let named = Inputs(vec![("sent", sent.to_vec()), ("received", received.to_vec())]);
            assert_eq!(signals, program.signals(&named).unwrap());
            assert_eq!(r1cs.violated(&signals), None);
            assert!(solver.signals(&r1cs, inputs.get(1..).unwrap()).is_none());
        }
    }

    #[test]
    fn quotients_without_a_value_are_what_templates_give() {
        let [zero, one, two] = [0u64, 1, 2].map(Fr::from);
        assert_eq!(quotient(two, two, &[]), one);
        assert_eq!(quotient(two, one, &[]), two);
        // in = 0: then out is 1, as the product is 0 by its constraint, and the inverse 0.
        assert_eq!(quotient(zero, zero, &[]), one);
        assert_eq!(quotient(zero, zero, &[Term { factor: ONE, signal: 3 }]), zero);
    }

    #[test]
    fn factors_are_powers_of_two_or_not() {
        assert_eq!(power_of_two(&Fr::from(1u64)), Some((0, true)));
        assert_eq!(power_of_two(&-Fr::from(1u64 << 40)), Some((40, false)));
        assert_eq!(power_of_two(&Fr::from(2u64).pow([253])), Some((253, true)));
        assert_eq!((power_of_two(&Fr::from(3u64)), power_of_two(&Fr::from(0u64))), (None, None));
    }
}
