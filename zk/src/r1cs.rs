//! Rank-1 constraint systems as circom writes them (`.r1cs`, version 1, over BN254).
//!
//! A file: "r1cs", version, number of sections; a section: type, length, content; numbers little
//! endian. Section 1, the header: bytes of an element, modulus, then 32-bit counts of signals,
//! outputs, public inputs, private inputs, a 64-bit count of labels, and a 32-bit count of
//! constraints. Section 2, the constraints: three lists (count, then signal and factor) each.
//! Signal 0 is 1; outputs and public inputs come next. Source: iden3's `r1csfile` specification.

#![allow(clippy::arithmetic_side_effects, reason = "field elements have no overflow")]

use ark_bn254::Fr;
use ark_ff::{AdditiveGroup as _, Field as _, PrimeField as _};
use foldhash::fast::FixedState;
use rayon::prelude::*;
use smt_types::crypto::Field;
use std::collections::HashMap;
use std::ops::Range;

/// Longest file read: the largest instance has 270 MB.
const MAX_BYTES: usize = 1 << 30;
/// Constraints that one thread takes at least.
const CONSTRAINTS_MIN: usize = 1 << 12;

/// One term of a linear form.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Term {
    /// Index in [`R1cs::factors`].
    pub(crate) factor: u32,
    pub(crate) signal: u32,
}

/// One linear form a constraint: a, b or c.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forms {
    terms: Vec<Term>,
    /// Where the terms of each constraint end.
    ends: Vec<u32>,
}

/// The constraints of a circuit: ⟨a, w⟩ ⟨b, w⟩ = ⟨c, w⟩ for the signals w. Memory: 8 bytes a term,
/// since factors repeat.
#[derive(Clone, Debug)]
pub struct R1cs {
    /// Signals, the one that is 1 included.
    pub signals: usize,
    /// How many of these, from the first, are public: the one that is 1, outputs, public inputs.
    pub public: usize,
    /// The signals that are inputs, in the order in which the circuit declares them.
    pub(crate) inputs: Range<usize>,
    /// All factors there are; [`ONE`] and [`MINUS_ONE`] first.
    pub(crate) factors: Vec<Fr>,
    /// a, b and c.
    forms: [Forms; 3],
}

/// Index of 1 among the factors.
pub(crate) const ONE: u32 = 0;
/// Index of -1.
pub(crate) const MINUS_ONE: u32 = 1;

/// Why a file is not a constraint system.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a constraint system over BN254 in circom's format: {0}")]
pub struct R1csError(&'static str);

/// Bytes not read yet.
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

/// Factors met so far.
struct Factors {
    all: Vec<Fr>,
    /// Their indices, by the file's bytes.
    indices: HashMap<[u8; 32], u32, FixedState>,
}

impl Factors {
    fn new() -> Factors {
        let mut indices = HashMap::default();
        for (index, factor) in [(ONE, Fr::ONE), (MINUS_ONE, -Fr::ONE)] {
            let mut bytes = *Field::from_ark(&factor).as_bytes();
            bytes.reverse();
            indices.insert(bytes, index);
        }
        Factors { all: vec![Fr::ONE, -Fr::ONE], indices }
    }

    /// The index of an element below the modulus.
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
    /// Reads a file's bytes. Memory: about a quarter of the file.
    ///
    /// # Errors
    /// [`R1csError`] for anything else than a whole system.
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
        // Three counts a constraint: a header that promises more is not believed.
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

    /// Number of constraints.
    #[must_use]
    pub fn constraints(&self) -> usize {
        self.forms[0].ends.len()
    }

    /// Factors and signals of a, b and c, constraint by constraint.
    pub(crate) fn forms(&self) -> [impl Iterator<Item = impl Iterator<Item = (Fr, usize)>>; 3] {
        let term =
            |term: &Term| Some((*self.factors.get(term.factor as usize)?, term.signal as usize));
        self.forms.each_ref().map(|forms| {
            (0..forms.ends.len())
                .map(move |constraint| forms.constraint(constraint).iter().filter_map(term))
        })
    }

    /// The values of a, b and c in all constraints, or the first constraint that these signals
    /// violate. Fewer signals than there are violate the first.
    ///
    /// # Errors
    /// The constraint.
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

    /// The terms of a, b and c in one constraint.
    pub(crate) fn constraint(&self, constraint: usize) -> [&[Term]; 3] {
        self.forms.each_ref().map(|forms| forms.constraint(constraint))
    }

    /// The value of a linear form.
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

    /// Whether these signals, as many as there are, satisfy a constraint.
    #[must_use]
    pub fn holds(&self, constraint: usize, signals: &[Fr]) -> bool {
        let [a, b, c] = self.constraint_values(constraint, signals);
        a * b == c
    }

    /// The values of a, b and c in one constraint.
    pub(crate) fn constraint_values(&self, constraint: usize, signals: &[Fr]) -> [Fr; 3] {
        let [a, b, c] = self.constraint(constraint);
        let left = self.value(a, signals);
        // A hash squares long sums.
        let right = if a == b { left } else { self.value(b, signals) };
        [left, right, self.value(c, signals)]
    }

    /// The first constraint that these signals violate; `None` if all hold. Fewer signals than
    /// there are violate the first.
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
