//! The errors of this module.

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
    /// A point that is none, or lies beside its group: with such a one, proofs could tell secrets
    /// or fail.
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
    /// A key for another circuit or from another first phase, or not what its contributions make of
    /// it.
    #[error("not the key of this circuit, first phase and transcript: {0}")]
    Key(&'static str),
    /// The beacon.
    #[error("a beacon has 1 to 255 bytes and 2^10 to 2^32 iterations")]
    Beacon,
    /// The operating system gives no random numbers.
    #[error("no random numbers: {0}")]
    Random(getrandom::Error),
}
