//! Reads and evaluates rank-1 constraint systems in circom's format (`.r1cs`, version 1, over
//! BN254).
//!
//! A file consists of "r1cs", the version, the number of sections, and the sections. A section
//! consists of its type, its length and its content. Numbers are little endian.
//!
//! - Section 1 is the header. It holds the size of a field element in bytes, the modulus, 32-bit
//!   counts of signals, outputs, public inputs and private inputs, a 64-bit count of labels, and a
//!   32-bit count of constraints.
//! - Section 2 holds the constraints. Each is three lists, and a list is a count followed by pairs
//!   of a signal and a factor.
//!
//! Source: iden3's `r1csfile` specification.

#![allow(clippy::arithmetic_side_effects, reason = "field elements have no overflow")]

use ark_bn254::Fr;
use ark_ff::{AdditiveGroup as _, Field as _, PrimeField as _};
use ark_relations::utils::matrix::Matrix;
use foldhash::fast::FixedState;
use rayon::prelude::*;
use smt_types::crypto::Field;
use std::collections::HashMap;
use std::ops::Range;

/// The size limit for a file, in bytes. The largest circuit has 270 MB.
const MAX_BYTES: usize = 1 << 30;
/// The minimum number of constraints that are handed to one thread.
const CONSTRAINTS_MIN: usize = 1 << 12;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Term {
    /// The index of the term's factor in [`R1cs::factors`].
    pub(crate) factor: u32,
    pub(crate) signal: u32,
}

/// One of the three linear forms (a, b or c) of every constraint, stored back to back.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forms {
    terms: Vec<Term>,
    /// For each constraint, the index in `terms` at which its terms end.
    ends: Vec<u32>,
}

/// The constraints of a circuit. A *signal* is a variable of the circuit, and a witness holds the
/// values of all signals. Each constraint is a · b = c. Here a, b and c are *linear forms*: sums of
/// terms, each a constant factor times a signal. A term takes only 8 bytes, because factors repeat
/// and are stored once.
#[derive(Clone, Debug)]
pub struct R1cs {
    /// The number of signals, including the constant 1.
    pub signals: usize,
    /// The number of public signals. They come first: the constant 1, the outputs, and the public
    /// inputs.
    pub public: usize,
    /// The indices of the input signals, in the order in which the circuit declares them.
    pub(crate) inputs: Range<usize>,
    /// All distinct factors, beginning with those at the indices [`ONE`] and [`MINUS_ONE`].
    pub(crate) factors: Vec<Fr>,
    forms: [Forms; 3],
}

/// The index of 1 among the factors.
pub(crate) const ONE: u32 = 0;
/// The index of -1 among the factors.
pub(crate) const MINUS_ONE: u32 = 1;

/// Why a file is not a constraint system.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a constraint system over BN254 in circom's format: {0}")]
pub struct R1csError(&'static str);

struct Rest<'a>(&'a [u8]);

impl<'a> Rest<'a> {
    fn take(&mut self, count: usize) -> Result<&'a [u8], R1csError> {
        let (taken, rest) = self.0.split_at_checked(count).ok_or(R1csError("it ends early"))?;
        self.0 = rest;
        Ok(taken)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], R1csError> {
        self.take(N)?.try_into().map_err(|_| R1csError("it ends early"))
    }

    fn count(&mut self) -> Result<usize, R1csError> {
        usize::try_from(u32::from_le_bytes(self.array()?))
            .map_err(|_| R1csError("a count is too large"))
    }

    fn length(&mut self) -> Result<usize, R1csError> {
        usize::try_from(u64::from_le_bytes(self.array()?))
            .map_err(|_| R1csError("a length is too large"))
    }
}

struct Factors {
    all: Vec<Fr>,
    /// The index of each factor in `all`, keyed by its bytes in the file.
    indices: HashMap<[u8; 32], u32, FixedState>,
}

impl Factors {
    /// Creates a table with the factors 1 and -1 at their fixed indices. `R1cs::value` recognises
    /// these indices, and skips the multiplication.
    fn new() -> Factors {
        let mut indices = HashMap::default();
        for (index, factor) in [(ONE, Fr::ONE), (MINUS_ONE, -Fr::ONE)] {
            let mut bytes = *Field::from_ark(&factor).as_bytes();
            bytes.reverse();
            indices.insert(bytes, index);
        }
        Factors { all: vec![Fr::ONE, -Fr::ONE], indices }
    }

    /// Returns the index of the factor with these little-endian bytes, and adds the factor if it is
    /// new. Fails if it is not below the modulus.
    fn index(&mut self, mut bytes: [u8; 32]) -> Result<u32, R1csError> {
        if let Some(index) = self.indices.get(&bytes) {
            return Ok(*index);
        }
        let index =
            u32::try_from(self.all.len()).map_err(|_| R1csError("it has too many factors"))?;
        self.indices.insert(bytes, index);
        bytes.reverse();
        self.all.push(
            Field::from_bytes(bytes)
                .map_err(|_| R1csError("a factor is not below the modulus"))?
                .to_ark(),
        );
        Ok(index)
    }
}

impl R1cs {
    /// Parses the bytes of an `.r1cs` file. The result takes about a quarter of the file's size in
    /// memory.
    ///
    /// # Errors
    /// [`R1csError`] unless the bytes are a complete, well-formed constraint system.
    pub fn read(bytes: &[u8]) -> Result<R1cs, R1csError> {
        if bytes.len() > MAX_BYTES {
            return Err(R1csError("it is too long"));
        }
        let mut rest = Rest(bytes);
        if rest.take(4)? != b"r1cs" || rest.count()? != 1 {
            return Err(R1csError("another format or version"));
        }
        let (mut header, mut constraints) = (None, None);
        for _ in 0..rest.count()? {
            let section = rest.count()?;
            let length = rest.length()?;
            let content = Rest(rest.take(length)?);
            match section {
                1 => header = Some(content),
                2 => constraints = Some(content),
                _ => {}
            }
        }
        let (mut header, mut constraints) =
            header.zip(constraints).ok_or(R1csError("a section is missing"))?;
        let modulus: Vec<u8> = Fr::MODULUS.0.iter().flat_map(|limb| limb.to_le_bytes()).collect();
        if header.count()? != 32 || header.take(32)? != modulus {
            return Err(R1csError("another field"));
        }
        let (signals, outputs, inputs, private) =
            (header.count()?, header.count()?, header.count()?, header.count()?);
        let _labels = header.length()?;
        let count = header.count()?;
        let public = 1usize.saturating_add(outputs).saturating_add(inputs);
        let inputs = 1usize.saturating_add(outputs)..public.saturating_add(private);
        if inputs.end > signals {
            return Err(R1csError("more inputs than signals"));
        }
        let mut factors = Factors::new();
        // A constraint takes at least 12 bytes for its three counts. Limit the allocation by that,
        // in case the header claims more constraints than the file can hold.
        let room = count.min(constraints.0.len() / 12);
        let mut forms =
            [(); 3].map(|()| Forms { terms: Vec::new(), ends: Vec::with_capacity(room) });
        for _ in 0..count {
            for form in &mut forms {
                for _ in 0..constraints.count()? {
                    let signal = u32::from_le_bytes(constraints.array()?);
                    if usize::try_from(signal).is_ok_and(|signal| signal >= signals) {
                        return Err(R1csError("a constraint names a signal that is not there"));
                    }
                    form.terms.push(Term { factor: factors.index(constraints.array()?)?, signal });
                }
                form.ends.push(
                    u32::try_from(form.terms.len())
                        .map_err(|_| R1csError("it has too many terms"))?,
                );
            }
        }
        let factors = factors.all;
        for form in &mut forms {
            form.terms.shrink_to_fit();
        }
        if constraints.0.is_empty() {
            Ok(R1cs { signals, public, inputs, factors, forms })
        } else {
            Err(R1csError("bytes after the last constraint"))
        }
    }

    /// Returns the number of constraints.
    #[must_use]
    pub fn constraints(&self) -> usize {
        self.forms[0].ends.len()
    }

    /// Returns the matrices of a, b and c as ark-groth16 takes them. A term takes 40 bytes in this
    /// form, so it suits only small circuits.
    #[must_use]
    pub fn matrices(&self) -> [Matrix<Fr>; 3] {
        self.forms().map(|form| form.map(Iterator::collect).collect())
    }

    /// Returns one iterator for each of a, b and c. For every constraint, it yields the form's
    /// terms as pairs of a factor and a signal's index.
    pub(crate) fn forms(&self) -> [impl Iterator<Item = impl Iterator<Item = (Fr, usize)>>; 3] {
        let term =
            |term: &Term| Some((*self.factors.get(term.factor as usize)?, term.signal as usize));
        self.forms.each_ref().map(|forms| {
            (0..forms.ends.len())
                .map(move |constraint| forms.constraint(constraint).iter().filter_map(term))
        })
    }

    /// Evaluates a, b and c in all constraints, and checks that every constraint holds.
    ///
    /// # Errors
    /// The index of the first violated constraint, or 0 if the number of signals is wrong.
    pub(crate) fn values(&self, signals: &[Fr]) -> Result<[Vec<Fr>; 3], usize> {
        if signals.len() != self.signals {
            return Err(0);
        }
        let [a, b, c] = self.forms.each_ref().map(|forms| {
            let constraints = (0..forms.ends.len()).into_par_iter().with_min_len(CONSTRAINTS_MIN);
            constraints
                .map(|constraint| self.value(forms.constraint(constraint), signals))
                .collect::<Vec<_>>()
        });
        match a.iter().zip(&b).zip(&c).position(|((a, b), c)| *a * b != *c) {
            Some(constraint) => Err(constraint),
            None => Ok([a, b, c]),
        }
    }

    pub(crate) fn constraint(&self, constraint: usize) -> [&[Term]; 3] {
        self.forms.each_ref().map(|forms| forms.constraint(constraint))
    }

    pub(crate) fn value(&self, terms: &[Term], signals: &[Fr]) -> Fr {
        terms.iter().fold(Fr::ZERO, |sum, Term { factor, signal }| {
            let signal = signals.get(*signal as usize).copied().unwrap_or_default();
            match *factor {
                ONE => sum + signal,
                MINUS_ONE => sum - signal,
                factor => {
                    sum + signal * self.factors.get(factor as usize).copied().unwrap_or_default()
                }
            }
        })
    }

    /// Returns whether `signals`, which must be a complete witness, satisfy one constraint.
    #[must_use]
    pub fn holds(&self, constraint: usize, signals: &[Fr]) -> bool {
        let [a, b, c] = self.constraint_values(constraint, signals);
        a * b == c
    }

    pub(crate) fn constraint_values(&self, constraint: usize, signals: &[Fr]) -> [Fr; 3] {
        let [a, b, c] = self.constraint(constraint);
        let left = self.value(a, signals);
        // Evaluate the form only once if a and b are equal. This is common, because hash circuits
        // square long sums.
        let right = if a == b { left } else { self.value(b, signals) };
        [left, right, self.value(c, signals)]
    }

    /// Returns the index of the first constraint that `signals` violate, or `None` if all hold. A
    /// wrong number of signals counts as violating constraint 0.
    #[must_use]
    pub fn violated(&self, signals: &[Fr]) -> Option<usize> {
        self.values(signals).err()
    }
}

impl Forms {
    fn constraint(&self, constraint: usize) -> &[Term] {
        let end = |constraint: usize| self.ends.get(constraint).map_or(0, |end| *end as usize);
        let start = constraint.checked_sub(1).map_or(0, end);
        self.terms.get(start..end(constraint)).unwrap_or_default()
    }
}
