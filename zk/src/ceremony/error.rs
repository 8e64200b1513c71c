//! The errors of reading and writing a [`Zkey`](super::Zkey).
//!
//! Gamma and delta are points of the key. Both start as the generator of the group G2, and each
//! contribution to the ceremony multiplies delta by a new factor.

use std::io;

/// Why a ceremony's file is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CeremonyError {
    /// The file could not be read or written.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The file has another format, or is damaged.
    #[error("not a .zkey file of snarkjs for Groth16 on BN254: {0}")]
    Format(&'static str),
    /// A list of points does not have the length that the file's header implies.
    #[error("{list} has {got} bytes instead of {want}")]
    Length {
        /// The name of the list.
        list: &'static str,
        /// The actual length, in bytes.
        got: u64,
        /// The expected length, in bytes.
        want: u64,
    },
    /// A point is not on its curve, or not in the right subgroup. Proofs made with such a point
    /// could leak secret inputs, or fail to verify.
    #[error("{0}: a point is not in its group")]
    Point(&'static str),
    /// The named point of the key is the point at infinity, which lets anybody forge proofs.
    #[error("{0} is the point at infinity")]
    Identity(&'static str),
    /// Gamma is not the generator of G2, which the circuits have built in as gamma.
    #[error("gamma is not the generator of G2")]
    Gamma,
    /// Delta still equals gamma, so nobody has contributed, and anybody can forge proofs.
    #[error("delta is equal to gamma: nobody has contributed, and anybody could forge")]
    Delta,
    /// The file lists no secret contribution. Any contributions are from random beacons, whose
    /// values are public, so anybody can compute delta's secret.
    #[error("no contributor has put in a secret: everybody can compute delta, and forge")]
    NoSecret,
}
