//! Reads and verifies keys from a trusted set-up ceremony. A single person who makes a circuit's keys knows secrets and can forge proofs. After
//! a ceremony nobody knows them if **one** contributor has deleted their part.
//!
//! snarkjs holds the ceremony; the operator's guide says how. The first phase, the powers of a secret tau, serves all circuits
//! ([`Phase1`], a `.ptau` file). The second phase is for one circuit. It begins with a key whose delta is 1. Each contributor
//! multiplies delta by a secret and proves to know it. The last factor follows from a public value that nobody
//! could choose. Key and transcript are one `.zkey` file ([`Zkey`]). [`Zkey::verify`] checks it against circuit and first
//! phase, independently of snarkjs.
//!
//! Source: Bowe, Gabizon, Miers, "Scalable Multi-party Computation for zk-SNARK Parameters in the Random Beacon Model"
//! (2017); the formats are those of snarkjs 0.7.
#![allow(clippy::arithmetic_side_effects, reason = "field elements and points have no overflow; numbers saturate")]

mod begin;
mod contribution;
mod forms;
mod phase1;
mod points;
mod random;
mod sections;
#[cfg(test)]
mod tests;
mod verify;
mod zkey;

pub use contribution::{Contribution, Origin};
pub use phase1::{Phase1, is_insecure};
pub use zkey::{Zkey, export};

use rayon::iter::{IntoParallelRefIterator as _, ParallelIterator as _};
use std::io;

/// Why a ceremony's file is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CeremonyError {
    /// Reading or writing.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// Not a file of this kind, or a damaged one.
    #[error("not a .{format} file of snarkjs for Groth16 on BN254: {fault}")]
    Format {
        /// `zkey` or `ptau`.
        format: &'static str,
        /// What is wrong.
        fault: &'static str,
    },
    /// A list has not as many points as the circuit needs.
    #[error("{list} has {got} bytes instead of {want}")]
    Length {
        /// Which.
        list: &'static str,
        /// Its length.
        got: u64,
        /// The right one.
        want: u64,
    },
    /// A point that is none, or lies beside its group: with such a one, proofs could tell secrets or fail.
    #[error("{0}: a point is not in its group")]
    Point(&'static str),
    /// A key with such a point lets anybody forge.
    #[error("{0} is the point at infinity")]
    Identity(&'static str),
    /// The circuits have gamma as a constant.
    #[error("gamma is not the generator of G2")]
    Gamma,
    /// There is no contribution yet, and anybody can forge proofs under such a key.
    #[error("delta is equal to gamma: nobody has contributed, and anybody could forge")]
    Delta,
    /// All factors of delta follow from beacons.
    #[error("no contributor has put in a secret: everybody can compute delta, and forge")]
    NoSecret,
    /// The first phase is for smaller circuits.
    #[error("the circuit needs a first phase for 2^{want} constraints, this one is for 2^{got}")]
    Power {
        /// What there is.
        got: u32,
        /// What is needed.
        want: u32,
    },
    /// The first phase contradicts itself.
    #[error("the first phase is not sound: {0}")]
    Phase1(&'static str),
    /// A contribution does not hold.
    #[error("contribution {index}: {fault}")]
    Contribution {
        /// Which, from 1.
        index: usize,
        /// What is wrong.
        fault: &'static str,
    },
    /// A key for another circuit or from another first phase, or not what its contributions make of it.
    #[error("not the key of this circuit, first phase and transcript: {0}")]
    Key(&'static str),
    /// The beacon.
    #[error("a beacon has 1 to 255 bytes and 2^10 to 2^32 iterations")]
    Beacon,
    /// The operating system gives no random numbers.
    #[error("no random numbers: {0}")]
    Random(getrandom::Error),
}

/// Items worked on between two reports of progress.
const PART: usize = 1 << 13;

/// Tells how much of a long work is done.
struct Meter<'a> {
    total: usize,
    done: usize,
    tell: &'a mut dyn FnMut(f64),
}

impl<'a> Meter<'a> {
    fn new(total: usize, tell: &'a mut dyn FnMut(f64)) -> Meter<'a> {
        Meter { total: total.max(1), done: 0, tell }
    }

    fn add(&mut self, more: usize) {
        self.done = self.done.saturating_add(more);
        (self.tell)((self.done as f64 / self.total as f64).min(1.0));
    }

    /// One point of each item, on all cores.
    fn points<T: Sync, P: points::Curve>(
        &mut self,
        items: &[T],
        point: impl Fn(&T) -> points::Projective<P> + Sync,
    ) -> Vec<points::Affine<P>> {
        let mut all = Vec::with_capacity(items.len());
        for part in items.chunks(PART) {
            let made: Vec<_> = part.par_iter().map(&point).collect();
            all.extend(<points::Projective<P> as ark_ec::CurveGroup>::normalize_batch(&made));
            self.add(part.len());
        }
        all
    }
}
