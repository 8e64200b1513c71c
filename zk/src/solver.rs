//! Computes a witness for the prover directly from the constraints of an [`R1cs`].
//!
//! Circom generates a program for this job. But that program computes with 32-bit words, and takes
//! longer than all the rest of a proof.
//!
//! A constraint with only one unknown signal can be solved for that signal. So the solver starts
//! from the inputs, and solves one constraint after another. Their order does not depend on the
//! values, so `Search` finds it once, and `Solver` follows it for each proof.
//!
//! Hints, the signals that a circom template computes outside the constraints with `<--`, need
//! special treatment. Our circuits have three kinds:
//!
//! - A quotient is an unknown signal in a or b, so solving for it takes a division. If the divisor
//!   is 0, the constraint does not determine the signal. The solver then chooses 1 if c has no
//!   terms, which is what the template `IsZero` needs, and 0 otherwise.
//! - The bits of a number are signals x with x (x - 1) = 0. Another constraint equates the number
//!   with their sum, weighted by powers of two, and so determines all bits at once.
//! - Signs are signals s with s² = v² for a known v. They work like bits, with v for 1 and -v
//!   for 0. They occur in `MinusKeyTimesOdd`, the template that multiplies a public key by a
//!   scalar.
//!
//! **A bug here cannot cause a false proof**, because the prover checks every witness against all
//! constraints. If a constraint is violated, or if a circuit has other kinds of hints, the prover
//! falls back to circom's program.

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

/// The smallest number that the signs of the template `MinusKeyTimesOdd` can encode, when they are
/// read as bits. It is 12 l - 2^254, where l is the order of BabyJubJub's subgroup.
///
/// The encoded number lies between this constant and this constant plus the field's modulus. The
/// constraint yields only the number's remainder by the modulus. If that remainder is below this
/// constant, the solver adds the modulus to recover the number.
const SIGNS_MIN: BigInt<4> =
    ark_ff::BigInt!("3884341998429863977476862365713935669604271499492666100538191929403086066508");
const SIGNS: usize = 254;

/// A bit or a sign in a weighted sum, in which its weight is 2^`exponent`.
#[derive(Clone, Copy, Debug)]
struct Digit {
    signal: u32,
    exponent: u32,
}

#[derive(Clone, Debug)]
enum Step {
    /// Solves the constraint for its one unknown signal. That signal occurs in `form` (0, 1 or 2
    /// for a, b or c), and `factor` is the index of its coefficient.
    Signal { constraint: u32, signal: u32, factor: u32, form: u8 },
    /// Splits a number into the bits `digits`. The number is given by the constraint's known terms.
    Bits {
        constraint: u32,
        digits: Vec<Digit>,
        /// Whether the bits have positive coefficients. All terms add up to 0, so the number is
        /// then the negated sum of the known terms.
        is_positive: bool,
        /// An extra top bit with a negative weight, which is set if the number is negative.
        borrow: Option<Digit>,
        /// Whether there is a lowest bit without a signal of its own. The circuit expresses that
        /// bit as x, the difference between the number and its higher bits. The constraint is then
        /// `x (x - 1) = 0`.
        has_lowest: bool,
    },
    /// Splits a number into signs, each of which is the value of the signal `root` or its negative.
    /// The other fields are as in `Bits`.
    Signs { constraint: u32, digits: Vec<Digit>, is_positive: bool, root: u32 },
}

/// The values to which a signal is restricted by a constraint of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Any,
    Bit,
    /// The signal is a square root of the signal with this index.
    Root(u32),
}

/// A precomputed order in which a circuit's constraints determine its signals.
#[derive(Debug)]
pub struct Solver {
    steps: Vec<Step>,
    /// The inverse of each of the constraint system's factors.
    inverses: Vec<Fr>,
}

impl Solver {
    /// Finds an order in which the constraints determine all signals from the inputs, or returns
    /// `None` if it finds none. This takes about a second for a million constraints.
    #[must_use]
    pub fn new(r1cs: &R1cs) -> Option<Solver> {
        let mut search = Search::new(r1cs);
        for signal in [0].into_iter().chain(r1cs.inputs.clone()) {
            search.mark_known(signal as u32);
        }
        search.run();
        let steps = search.is_known.iter().all(|is_known| *is_known).then_some(search.steps)?;
        let mut inverses = r1cs.factors.clone();
        batch_inversion(&mut inverses);
        Some(Solver { steps, inverses })
    }

    /// Computes all signals from `inputs`, in the circuit's order. The caller must still check them
    /// against the constraints. Returns `None` if the number of inputs is wrong.
    #[must_use]
    pub fn signals(&self, r1cs: &R1cs, inputs: &[Fr]) -> Option<Vec<Fr>> {
        self.signals_with(r1cs, inputs, &mut |_, _| {})
    }

    /// Computes all signals like `signals`, but lets a test play a dishonest prover.
    ///
    /// Whenever a number is split into bits, `choose` is called with the number and its bits,
    /// lowest first, and may change the bits. All later signals are computed from the changed bits.
    /// If the lowest bit has no signal of its own, the slice begins with the second bit.
    #[must_use]
    pub fn signals_with(
        &self,
        r1cs: &R1cs,
        inputs: &[Fr],
        choose: &mut dyn FnMut(&BigInt<4>, &mut [Fr]),
    ) -> Option<Vec<Fr>> {
        // Unknown signals start as 0, so evaluating a form yields the sum of its known terms.
        let mut signals = vec![Fr::ZERO; r1cs.signals];
        *signals.first_mut()? = Fr::ONE;
        let indices =
            signals.get_mut(r1cs.inputs.clone()).filter(|indices| indices.len() == inputs.len())?;
        indices.copy_from_slice(inputs);
        for step in &self.steps {
            self.run_step(step, r1cs, &mut signals, choose);
        }
        Some(signals)
    }

    /// Returns the indices of the constraints that the solver does not solve for a single signal.
    /// Only these can be violated by the computed signals. The other constraints hold by
    /// construction, unless solving one of them divides by 0.
    pub fn checks(&self, r1cs: &R1cs) -> Vec<usize> {
        let mut is_check = vec![true; r1cs.constraints()];
        for step in &self.steps {
            if let Step::Signal { constraint, .. } = step {
                is_check[*constraint as usize] = false;
            }
        }
        (0..is_check.len()).filter(|constraint| is_check[*constraint]).collect()
    }

    /// Computes the signals that `step` determines.
    fn run_step(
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
                // The unknown signal still counts as 0, so `rest` is what its term must contribute.
                let rest = match form {
                    0 => quotient(c, b, terms[2]) - a,
                    1 => quotient(c, a, terms[2]) - b,
                    _ => a * b - c,
                };
                // Divide by the signal's coefficient.
                let value = if *factor == ONE {
                    rest
                } else {
                    rest * self.inverses.get(*factor as usize).copied().unwrap_or_default()
                };
                put(signals, *signal, value);
            }
            Step::Bits { constraint, digits, is_positive, borrow, has_lowest } => {
                let [a, b, c] = r1cs.constraint_values(*constraint as usize, signals);
                // With `has_lowest`, a and b are x and x - 1 in either order. The larger one is x.
                let rest = match has_lowest {
                    true if b - a == Fr::ONE => b,
                    true => a,
                    false => c - a * b,
                };
                let sum = if *is_positive { -rest } else { rest };
                let mut number = sum.into_bigint();
                if *has_lowest && *is_positive && number.is_odd() {
                    // Here the number is the sum of the higher bits minus the lowest bit, so add
                    // that bit back.
                    number.add_with_carry(&BigInt::from(1u64));
                }
                if let Some(Digit { signal, exponent }) = borrow {
                    // A negative number appears as a field element just below the modulus.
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
                // With s_i = v (2 b_i - 1), the sum of s_i 2^i is v (2 n - (2^254 - 1)), where n is
                // the number with the bits b_i. Solve this for n.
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

/// Returns `product / factor`. If `factor` is 0, returns the hint that the templates assign: 1 if
/// the product has no terms, and otherwise 0.
fn quotient(product: Fr, factor: Fr, product_terms: &[Term]) -> Fr {
    if factor == Fr::ONE {
        return product;
    }
    factor.inverse().map_or_else(|| Fr::from(product_terms.is_empty()), |inverse| product * inverse)
}

struct Search<'a> {
    r1cs: &'a R1cs,
    kinds: Vec<Kind>,
    is_known: Vec<bool>,
    /// For each signal, the index at which its entries in `constraints` begin.
    starts: Vec<u32>,
    /// The constraints in which each signal occurs, grouped by signal, with one entry per term.
    constraints: Vec<u32>,
    /// For each constraint, the number of terms whose signal is still unknown.
    unknown: Vec<u32>,
    /// For each constraint, the number of unknown terms whose signal is neither a bit nor a sign.
    unrestricted: Vec<u32>,
    /// The constraints that may have become solvable.
    ready: Vec<u32>,
    /// The constraints that determine a signal by a division. The search takes them from the back.
    ///
    /// If the divisor turns out to be 0, any value satisfies such a constraint, while another
    /// constraint may require a particular value. So these constraints are used only when no other
    /// is ready. Among them, those of the form a · b = 0 are used last.
    quotients: VecDeque<u32>,
    /// For a signal that is a square, one of its square roots that is already known.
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
        // Build `starts` and `constraints` by a counting sort: count each signal's terms, take the
        // prefix sums, and then fill each signal's range from the back.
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
        let (mut unknown, mut unrestricted) =
            (vec![0; r1cs.constraints()], vec![0; r1cs.constraints()]);
        for (constraint, forms) in all().enumerate() {
            for term in forms.into_iter().flatten() {
                let signal = term.signal as usize;
                starts[signal] -= 1;
                constraints[starts[signal] as usize] = constraint as u32;
                unknown[constraint] += 1;
                unrestricted[constraint] += u32::from(kinds[signal] == Kind::Any);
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
            unrestricted,
            ready,
            quotients,
            roots,
            steps,
        }
    }

    fn mark_known(&mut self, signal: u32) {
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
            self.unrestricted[at] -= u32::from(kind == Kind::Any);
            if self.unknown[at] == 1 || (self.unrestricted[at] == 0 && kind != Kind::Bit) {
                self.ready.push(*constraint);
            }
        }
    }

    /// Adds steps until no further constraint can be solved.
    fn run(&mut self) {
        loop {
            while let Some((constraint, may_divide)) = self
                .ready
                .pop()
                .map(|constraint| (constraint, false))
                .or_else(|| Some((self.quotients.pop_back()?, true)))
            {
                self.try_solve(constraint, may_divide);
            }
            // Scan for solvable constraints that were not queued: those that fix a signal to a
            // constant, and sums that had more unknown bits when they were last examined.
            let steps = self.steps.len();
            for constraint in 0..self.unknown.len() {
                if self.unknown[constraint] == 1
                    || (self.unrestricted[constraint] == 0 && self.unknown[constraint] > 2)
                {
                    self.try_solve(constraint as u32, false);
                }
            }
            if self.steps.len() == steps && self.ready.is_empty() && self.quotients.is_empty() {
                return;
            }
        }
    }

    /// Adds a step if `constraint` determines its unknown signals. A constraint that needs a
    /// division is postponed unless `may_divide` is set.
    fn try_solve(&mut self, constraint: u32, may_divide: bool) {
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
            // Several unknown signals, all in c, may be a weighted sum of bits or signs.
            [a, b, c] if a.is_empty() && b.is_empty() && !c.is_empty() => {
                self.weighted_sum_step(constraint, c, false)
            }
            // This may be x (x - 1) = 0, where x is a number minus its unknown higher bits.
            [a, b, c] if a.len() == b.len() && c.is_empty() && terms[2].is_empty() => {
                self.weighted_sum_step(constraint, a, true)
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
            self.mark_known(signal);
        }
    }

    /// Returns the step that solves a constraint whose unknown `terms` are bits or signs weighted
    /// by distinct powers of two. Returns `None` for any other terms. `has_lowest` is as in
    /// `Step::Bits`.
    fn weighted_sum_step(&self, constraint: u32, terms: &[Term], has_lowest: bool) -> Option<Step> {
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
        // The digits' coefficients are all positive or all negative. Only a borrow bit may differ.
        let is_positive = positive.len() > negative.len();
        let (mut digits, mut others) =
            if is_positive { (positive, negative) } else { (negative, positive) };
        digits.sort_unstable_by_key(|digit| digit.exponent);
        let are_distinct = digits.is_sorted_by(|a, b| a.exponent < b.exponent);
        if !are_distinct || (has_lowest && digits.first()?.exponent == 0) {
            return None;
        }
        let borrow = others.pop();
        let is_borrow_valid = borrow.is_none_or(|borrow| {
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
            Kind::Bit if others.is_empty() && is_borrow_valid => {
                Some(Step::Bits { constraint, digits, is_positive, borrow, has_lowest })
            }
            _ => None,
        }
    }
}

/// Recognises a constraint that has the same single signal in both a and b, and restricts it to a
/// bit or to a square root. Returns that signal and its kind.
fn kind(r1cs: &R1cs, [a, b, c]: [&[Term]; 3]) -> Option<(u32, Kind)> {
    let factor = |term: &Term| r1cs.factors.get(term.factor as usize).copied();
    // Parses a form m x + k into (x, m, k).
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

/// If `factor` is 2^e or -2^e, returns e and whether the sign is positive.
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
            WitnessProgram::new(include_bytes!("../../circuits/vectors/triangle-4.wasm").to_vec());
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
