//! The light client: with a genesis hash alone it checks a network's state, and an account, a
//! payment or a shared object in it.
//!
//! A **file** is a [`ProofFile`] (326 bytes: version, state, proof, opening). It may be followed by
//! the path of an account, a payment or a value in a shared object's state ([`path`] has the
//! bytes). [`verify_under`] checks that the genesis hash commits to the keys and that the proof
//! holds under them, and follows the path from the proven root. So the keys may come from anybody.
//! [`Path::follows`] checks that a file continues an earlier one, and [`audit()`] compares what
//! several files have shown of one account.
//!
//! **Development networks** are proven under built-in keys, see [`verify_development`]. Anybody can
//! run their set-up again and prove anything, so these proofs protect nobody.
//!
//! The global proof shows that each shard's committee has signed its state, and that the totals
//! which they declare add up. It proves no single payment or call. Genesis names the first
//! committees, and each header names the next one. Balances add up to a shard's supply on the way
//! to each account shown, so accounts shown under one proof never have more together than there is.
//!
//! A file with a path has **two dates**: that of its shard's header, and that of the proof's oldest
//! header. The totals are only as recent as the second, so a file is refused if its dates are
//! further apart than a [`MaxGap`]. What a file does not show:
//!
//! - that the state is recent, or the only one. Anybody can start a proof from any earlier proof,
//!   and keep the old header of any shard. So a higher sum of epochs means nothing, and a file is
//!   only as recent as its dates say. A committee that signs two histories (among three, one
//!   replica that signs both is enough) can have both proven. A reader who keeps files detects that
//!   with a [link].
//! - that payers signed their payments, which is what the committees vouch for, and what a
//!   payment's path shows of that one.
//!
//! It shares only the trie's format (smt-trie-proof) with the node, so it is an independent
//! implementation.
//!
//! Without std (it needs an allocator), so that it also compiles to WASM.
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

/// Longest file: the deepest path and the longest value, with a link over all hand-overs that a
/// shard of nine replicas can have.
pub const FILE_BYTES_MAX: usize = 1 << 20;

/// What a valid file proves.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Verified {
    /// The network's state.
    pub state: State,
    /// The date of the file, microseconds since the Unix epoch; 0 for genesis. It is the time of
    /// the header in the path, or else of the oldest header. The sums of money are only as recent
    /// as [`State::oldest_us`], so report both.
    pub time_us: u64,
    /// The file's path, if it has one.
    pub path: Option<Path>,
}

/// Why a file is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Refused {
    /// The bytes.
    #[error("the proof file is {0}")]
    Malformed(#[from] Malformed),
    /// Another network.
    #[error("the proof is about another genesis")]
    Genesis,
    /// The state names another key than the one at hand, or no built-in one.
    #[error("the proof needs another verifying key")]
    OtherKey,
    /// The genesis hash is not made of what the file says, the key among it.
    #[error("the genesis hash does not commit to the key of the proof")]
    Opening,
    /// The proof.
    #[error("the proof does not verify")]
    Proof,
    /// The path.
    #[error(transparent)]
    Path(#[from] PathError),
    /// The file is valid, but its dates are further apart than the [`MaxGap`]. A shard that has
    /// stopped causes this too.
    #[error(
        "its shard's header is of {time_us} µs since 1970, but the proof's oldest header of \
         {oldest_us} µs"
    )]
    Gap {
        /// The time of the header in the path.
        time_us: u64,
        /// The time of the proof's oldest header; 0 for genesis.
        oldest_us: u64,
        /// The largest gap that was allowed.
        max_us: u64,
    },
}

/// Checks a file for the development network with this genesis hash, under the built-in key that it
/// names. **Anybody can forge such a file.** Cost: some 3 ms, and a millisecond more for a path.
///
/// # Errors
/// [`Refused`].
pub fn verify_development(file: &[u8], genesis: &[u8; 32]) -> Result<Verified, Refused> {
    verify_development_within(file, genesis, MaxGap::DEFAULT)
}

/// As [`verify_development`], with another limit on the gap between the file's dates.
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
    // Built-in keys are checked by a test.
    let key = VerifyingKey::read_built_in(circuit.key).map_err(|_| Refused::OtherKey)?;
    verify_under_within(&key, &state.keys, file, genesis, max_gap)
}

/// Checks a path, the part of a file behind its proof file, against the global root of a state that
/// has been proven. It compares no dates.
///
/// # Errors
/// [`PathError`].
pub fn verify_path(path: &[u8], global_root: &[u8; 32]) -> Result<Path, PathError> {
    path::verify(Rest(path), global_root, &mut Poseidon::default())
}

/// Checks a file for the network with this genesis hash. Cost: some 3 ms, and a millisecond more
/// for a path.
///
/// `top` is the key of `Join` if the network has one, and else that of `Step`. `keys` is the hash
/// of both, as in [`State::keys`]. The caller computes it from the keys, or takes `top` from a
/// genesis file that it has checked against the genesis hash.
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

/// As [`verify_under`], with another limit on the gap between the file's dates.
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
