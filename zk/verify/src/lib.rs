//! The light client. Given only a genesis hash, it verifies a network's state, and an account, a
//! payment or a shared object in that state.
//!
//! Its input is a **file** that begins with a [`ProofFile`] of 326 bytes. This holds a version, a
//! summary of the network's state, the Groth16 proof of that state, and the [`Opening`] of the
//! genesis hash. A **path** may follow, which is the Merkle proof of an account, a payment or a
//! value in a shared object's state. The module [`path`] documents its bytes.
//!
//! [`verify_under`] receives a verifying key and the hash of the network's keys. It checks that the
//! genesis hash commits to that hash and that the proof is valid, and then follows the path from
//! the proven root. So the keys may come from an untrusted source, provided that the caller
//! computes their hash itself.
//!
//! [`Path::follows`] checks that a file continues an earlier one, and [`audit()`] compares several
//! files about one account.
//!
//! **Development networks** are proven under built-in keys, see [`verify_development`]. Anybody can
//! repeat their setup and prove anything, so these proofs protect nobody.
//!
//! The global proof shows that each shard's committee has signed its state, and that the totals of
//! money which the committees declare add up. Genesis names the first committees, and each header
//! names the committee that signs the next header. The proof does not cover individual payments or
//! calls.
//!
//! An account's path also shows that the balances along it add up to the shard's declared total. So
//! all accounts that are verified under one proof never hold more money together than exists.
//!
//! A file with a path has **two dates**: that of its shard's header, and that of the proof's oldest
//! header. The totals are only as recent as the second date, so a file is refused if its dates are
//! further apart than a [`MaxGap`].
//!
//! There are three things that a file does not prove:
//!
//! - That the state is recent. Anybody can start a proof from any earlier proof, and keep the old
//!   header of any shard. So judge a file's age only by its dates, and not by `State::epochs`.
//! - That the shard has not forked. A committee that signs two histories can have both proven. In a
//!   committee of three, one replica that signs both is enough. A client detects a fork by keeping
//!   its last file, and requiring a [link]: evidence that the next file continues that history.
//! - That payers have signed their payments. The committees are trusted to check this. Only a
//!   payment's path includes the signature of that one payment.
//!
//! This crate shares only the trie's format (smt-trie-proof) with the node, so it is an independent
//! implementation. It needs an allocator but not std, so it also compiles to WebAssembly.
#![no_std]
#![allow(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    clippy::cast_possible_truncation,
    reason = "field elements, and indices that follow from widths"
)]

extern crate alloc;

pub mod account;
mod audit;
mod circuits;
mod gap;
mod groth16;
pub mod header;
pub mod link;
pub mod object;
pub mod path;
mod path_error;
pub mod payment;
mod poseidon;
mod read;
mod shard;
mod signature;
mod state;

pub use account::Account;
pub use audit::{AuditError, Turnover, audit};
pub use circuits::{CIRCUITS, Circuit, JOIN, step_circuit, top_circuit};
pub use gap::MaxGap;
pub use groth16::{KEY_BYTES, KeyError, PROOF_BYTES, VerifyingKey};
pub use header::Header;
pub use link::LinkError;
pub use object::ObjectEntry;
pub use path::{Path, PathError, Shown};
pub use payment::Payment;
pub use read::Malformed;
pub use state::{
    OPENING_BYTES, Opening, PROOF_FILE_BYTES, PROOF_FILE_VERSION, ProofFile, STATE_BYTES, State,
    padding,
};

use poseidon::Poseidon;
use read::Rest;

/// The size limit for a file, in bytes. It leaves room for the deepest path with the longest value,
/// and for a link with the maximum number of hand-overs of a shard with nine replicas.
pub const FILE_BYTES_MAX: usize = 1 << 20;

/// What a valid file proves.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Verified {
    /// The network's state.
    pub state: State,
    /// The date of the file in microseconds since the Unix epoch, or 0 for genesis. This is the
    /// time of the header in the path, or of the proof's oldest header if the file has no path. The
    /// sums of money are only as recent as [`State::oldest_us`], so report both dates to the user.
    pub time_us: u64,
    /// The file's path, if it has one.
    pub path: Option<Path>,
}

/// Why a file is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Refused {
    /// The proof file cannot be decoded.
    #[error("the proof file is {0}")]
    Malformed(#[from] Malformed),
    /// The proof is about another network.
    #[error("the proof is about another genesis")]
    Genesis,
    /// The file names keys other than the given ones, or, for a development network, keys that are
    /// not built in.
    #[error("the proof needs another verifying key")]
    OtherKey,
    /// The values in the file, which include the hash of the keys, do not hash to the genesis hash.
    #[error("the genesis hash does not commit to the key of the proof")]
    Opening,
    /// The Groth16 proof is invalid.
    #[error("the proof does not verify")]
    Proof,
    /// The path after the proof is invalid.
    #[error(transparent)]
    Path(#[from] PathError),
    /// The file is valid, but its two dates are further apart than the [`MaxGap`]. This also
    /// happens without an attack, if a shard has stopped.
    #[error(
        "its shard's header is of {time_us} µs since 1970, but the proof's oldest header of \
         {oldest_us} µs"
    )]
    Gap {
        /// The time of the header in the path, in microseconds since the Unix epoch.
        time_us: u64,
        /// The time of the proof's oldest header in microseconds since the Unix epoch, or 0 for
        /// genesis.
        oldest_us: u64,
        /// The largest gap that was allowed, in microseconds.
        max_us: u64,
    },
}

/// Verifies a file for the development network with this genesis hash, under the built-in key that
/// the file names. **Anybody can forge such a file.**
///
/// # Errors
/// [`Refused`].
pub fn verify_development(file: &[u8], genesis: &[u8; 32]) -> Result<Verified, Refused> {
    verify_development_within(file, genesis, MaxGap::DEFAULT)
}

/// Works like [`verify_development`], with `max_gap` as the limit on the gap between the file's two
/// dates.
///
/// # Errors
/// [`Refused`].
pub fn verify_development_within(
    file: &[u8],
    genesis: &[u8; 32],
    max_gap: MaxGap,
) -> Result<Verified, Refused> {
    let state = ProofFile::read(&mut Rest(file))?.state;
    let circuit = top_circuit(&state.keys).ok_or(Refused::OtherKey)?;
    let key = VerifyingKey::read_built_in(circuit.key).map_err(|_| Refused::OtherKey)?;
    verify_under_within(&key, &state.keys, file, genesis, max_gap)
}

/// Verifies a path, the part of a file that follows the proof, against a global root that the
/// caller has already verified. This does not check the gap between the file's dates.
///
/// # Errors
/// [`PathError`].
pub fn verify_path(path: &[u8], global_root: &[u8; 32]) -> Result<Path, PathError> {
    path::verify(Rest(path), global_root, &mut Poseidon::default())
}

/// Verifies a file for the network with this genesis hash. This takes about 3 ms, and a millisecond
/// more for a path.
///
/// `top` is the verifying key of `Join` if the network has one, and otherwise that of `Step`.
/// `keys` is the hash of both keys, as in [`State::keys`]. The caller must make sure that the two
/// belong together: either compute `keys` from the keys, or take `top` from a genesis file that has
/// been checked against the genesis hash.
///
/// # Errors
/// [`Refused`].
pub fn verify_under(
    top: &VerifyingKey,
    keys: &[u8; 32],
    file: &[u8],
    genesis: &[u8; 32],
) -> Result<Verified, Refused> {
    verify_under_within(top, keys, file, genesis, MaxGap::DEFAULT)
}

/// Works like [`verify_under`], with `max_gap` as the limit on the gap between the file's two
/// dates.
///
/// # Errors
/// [`Refused`].
pub fn verify_under_within(
    top: &VerifyingKey,
    keys: &[u8; 32],
    file: &[u8],
    genesis: &[u8; 32],
    max_gap: MaxGap,
) -> Result<Verified, Refused> {
    let (mut rest, mut poseidon) = (Rest(file), Poseidon::default());
    let file = ProofFile::read(&mut rest)?;
    let state = file.state;
    if state.keys != *keys {
        return Err(Refused::OtherKey);
    }
    if state.genesis != *genesis {
        return Err(Refused::Genesis);
    }
    if !file.opening.opens(&state, &mut poseidon)? {
        return Err(Refused::Opening);
    }
    // The proof's public input is the hash of the claim that the file makes about the network.
    if !top.verify(&file.proof, file.claim_with(&mut poseidon)?) {
        return Err(Refused::Proof);
    }
    let path = (!rest.0.is_empty())
        .then(|| path::verify(rest, &state.global_root, &mut poseidon))
        .transpose()?;
    let time_us = path.as_ref().map_or(state.oldest_us, |path| path.header.time_us);
    let max_us = max_gap.micros(path.as_ref().map_or(0, |path| path.header.level));
    if time_us.saturating_sub(state.oldest_us) > max_us {
        return Err(Refused::Gap { time_us, oldest_us: state.oldest_us, max_us });
    }
    Ok(Verified { state, time_us, path })
}
