//! Verifies *links*, which are evidence that a shard's state continues an earlier one.
//!
//! A recursive proof cannot show this, because anybody can start a proof from any earlier proof,
//! and so prove both sides of a fork. So a light client keeps its last proof file, and requires the
//! next file to have a link to it. A link shows two things:
//!
//! - The shard's later history, a Merkle log with one entry per epoch, begins with its earlier
//!   history. So no payment or operation of the earlier state is missing.
//! - The later committee descends from the earlier committee through signed hand-overs. This stops
//!   an attacker who has keys that were replaced before the earlier state. Such keys could still
//!   sign a fork that has a valid recursive proof.
//!
//! Payments from other shards are recorded only in their payers' histories. For money that moves
//! between shards, the client checks only that no total in the headers has decreased.
//!
//! A link's bytes are the root hash of the earlier history (32), that of the later history (32),
//! and the consistency proof (length u16, then the proof in the encoding of smt-trie-proof). All
//! remaining bytes are hand-overs, oldest first.
//!
//! A hand-over's bytes are:
//!
//! - the closing header, which is a committee's last header and names its successor;
//! - the first epoch of the committee that it closes (u64);
//! - the number of members (u32), and each member's record (192), which begins with its ed25519
//!   key;
//! - x and y of each member's BabyJubJub key (32 each, big endian);
//! - a quorum of signatures, ordered by signer (member u8, ed25519 signature 64).

use crate::header::Header;
use crate::path_error::PathError;
use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, halves, hash};
use crate::shard::history_commitment;
use crate::signature::is_signed;
use alloc::vec::Vec;
use ark_bn254::Fr;
use smt_trie_proof::{ConsistencyProof, HistoryRoot};

const COMMITTEE: &str = "smt 2026-11-20 committee";
const MEMBER_BYTES: usize = 192;
const MEMBERS_MAX: usize = 27;
const HAND_OVERS_MAX: usize = 256;

/// Why a file does not continue an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LinkError {
    /// The files are about different shards, whose histories are unrelated.
    #[error("the files are about different shards")]
    Shard,
    /// The supposedly later file has an older epoch than the earlier file.
    #[error(
        "it shows epoch {epoch} of the shard, but the earlier file already shows epoch {earlier}"
    )]
    Older {
        /// The epoch of the earlier file.
        earlier: u64,
        /// The epoch of the supposedly later file.
        epoch: u64,
    },
    /// The file has no link, or its link does not start at the earlier file's epoch.
    #[error("it has no link to epoch {0} of the shard; fetch it with --after and the earlier file")]
    Missing(u64),
    /// The files have different headers for the same epoch, so the shard has forked.
    #[error("the files have different headers of epoch {0}: the shard has forked")]
    Header(u64),
    /// The files have different histories up to this epoch, so the shard has forked.
    #[error(
        "its history up to epoch {0} differs from that of the earlier file: the shard has forked"
    )]
    History(u64),
    /// A total of money received has decreased since this epoch, so the shard has forked.
    #[error(
        "it lacks money that the shard had received from others by epoch {0}: the shard has forked"
    )]
    Credits(u64),
    /// A total of money sent has decreased since this epoch, so the shard has forked.
    #[error(
        "it takes back money that the shard had sent to others by epoch {0}: the shard has forked"
    )]
    Debits(u64),
    /// The committee that signed the later state does not descend from the one that the earlier
    /// state has appointed.
    #[error(
        "no hand-overs lead from the committee of the earlier file to the committee that signed \
         this one"
    )]
    Committee,
}

/// The earlier state from which a verified link starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    pub(crate) epoch: u64,
    pub(crate) history: [u8; 32],
    /// The hash of the committee that signs the epoch after `epoch`.
    pub(crate) next: Fr,
}

impl Link {
    /// Verifies that the link in `rest` ends at `header`. `history` is the commitment to the
    /// history in that header's state.
    ///
    /// Returns the state from which the link starts.
    pub(crate) fn verify(
        mut rest: Rest<'_>,
        header: &Header,
        history: &[u8; 32],
        poseidon: &mut Poseidon,
    ) -> Result<Link, PathError> {
        let (old, new) = (rest.array()?, rest.array()?);
        let length = usize::from(rest.u16()?);
        let proof = ConsistencyProof::decode(rest.take(length)?)
            .map_err(|_| Malformed("no consistency proof"))?;
        // A history has one entry for each epoch, so its size equals the epoch.
        let (old, new) = (
            HistoryRoot { size: proof.old_size(), hash: old },
            HistoryRoot { size: header.epoch, hash: new },
        );
        if history_commitment(&new) != *history || proof.verify(&old, &new).is_err() {
            return Err(PathError::Consistency);
        }
        let mut headers = Vec::new();
        while !rest.0.is_empty() {
            if headers.len() == HAND_OVERS_MAX {
                return Err(Malformed("too many hand-overs").into());
            }
            headers.push(closing_header(&mut rest, poseidon)?);
        }
        headers.push(*header);
        let first = &headers[0];
        let continues = |earlier: &Header, later: &Header| {
            earlier.is_of_same_shard(later)
                && earlier.epoch < later.epoch
                && earlier.next == later.committee
        };
        if first.epoch <= old.size || !headers.is_sorted_by(continues) {
            return Err(PathError::HandOver);
        }
        Ok(Link { epoch: old.size, history: history_commitment(&old), next: first.committee })
    }
}

/// Reads a hand-over and returns its closing header, after verifying that a quorum of the committee
/// named in that header has signed it.
fn closing_header(rest: &mut Rest<'_>, poseidon: &mut Poseidon) -> Result<Header, PathError> {
    let header = Header::read(rest)?;
    let start = *rest;
    let _since = rest.u64()?;
    let size = usize::try_from(rest.u32()?).ok().filter(|size| (3..=MEMBERS_MAX).contains(size));
    let size = size.ok_or(Malformed("a committee has 3 to 27 members"))?;
    let (members, _) = rest.take(size * MEMBER_BYTES)?.as_chunks::<MEMBER_BYTES>();
    let shard =
        [&header.network.to_le_bytes()[..], &[header.level], &header.index.to_le_bytes()].concat();
    // Signatures are verified with the ed25519 keys in the members' records. The committee's hash
    // covers the digest of these records, so the keys are authentic if that hash matches. The
    // BabyJubJub coordinates are needed only to recompute the hash.
    let mut fields = Vec::from(halves(&hash(COMMITTEE, &[&shard, rest.since(start)])));
    for _ in 0..2 * size {
        fields.push(element(&rest.array()?)?);
    }
    if poseidon.hash_many(&fields) != header.committee || header.next == header.committee {
        return Err(PathError::HandOver);
    }
    let quorum = if size == 3 { 2 } else { 2 * size / 3 + 1 };
    let mut previous = None;
    for _ in 0..quorum {
        let (signer, signature) = (rest.u8()?, rest.array()?);
        let key = members.get(usize::from(signer)).and_then(|member| member.first_chunk());
        // Signers must be in strictly ascending order, so that no member counts twice.
        if previous >= Some(signer)
            || !key.is_some_and(|key| is_signed(key, &header.digest, &signature))
        {
            return Err(PathError::HandOver);
        }
        previous = Some(signer);
    }
    Ok(header)
}
