//! Links: evidence that a shard's state continues an earlier one.
//!
//! A proof cannot show this, because anybody can start a proof from any earlier proof. So a reader
//! keeps a file, and asks that the next file has a link to it. A link shows two things:
//!
//! - The later history begins with the earlier one. So no payment or operation of the earlier state
//!   is missing. Payments from other shards are in their payers' histories; here the headers show
//!   only that no sum of money sent or received has fallen.
//! - The later committee descends from the earlier one by signed hand-overs. So keys that were
//!   replaced before the earlier state are useless, even though they can sign headers that have a
//!   valid proof.
//!
//! Bytes: root hash of the earlier history (32), of the later one (32), the consistency proof
//! (length u16, then the proof in the encoding of smt-trie-proof), and to the end the hand-overs,
//! oldest first.
//!
//! A hand-over: closing header; first epoch of the committee that it closes (u64); number of
//! members (u32) and the record of each (192, which begin with the ed25519 key); x and y of each
//! member's BabyJubJub key (32 each, big endian); a quorum of signatures by ascending signers
//! (member u8, ed25519 signature 64).

use crate::header::Header;
use crate::path_error::PathError;
use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, halves, hash};
use crate::shard::history_commitment;
use crate::signature::is_signed;
use alloc::vec::Vec;
use ark_bn254::Fr;
use smt_trie_proof::{ConsistencyProof, HistoryRoot};

/// BLAKE3 derive-key context of a committee.
const COMMITTEE: &str = "smt 2026-11-20 committee";
/// Bytes of a member's record.
const MEMBER_BYTES: usize = 192;
/// Largest committee.
const MEMBERS_MAX: usize = 27;
/// Most hand-overs in the life of a shard.
const HAND_OVERS_MAX: usize = 256;

/// Why a file does not continue an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LinkError {
    /// Histories of two shards have nothing to do with each other.
    #[error("the files are about different shards")]
    Shard,
    /// The later file has the earlier state.
    #[error(
        "it shows epoch {epoch} of the shard, but the earlier file already shows epoch {earlier}"
    )]
    Older {
        /// Of the earlier file.
        earlier: u64,
        /// Of this one.
        epoch: u64,
    },
    /// There is no link, or it starts at another epoch.
    #[error("it has no link to epoch {0} of the shard; fetch it with --after and the earlier file")]
    Missing(u64),
    /// There is one header of an epoch.
    #[error("the files have different headers of epoch {0}: the shard has forked")]
    Header(u64),
    /// There is one history up to an epoch.
    #[error(
        "its history up to epoch {0} differs from that of the earlier file: the shard has forked"
    )]
    History(u64),
    /// Money that has arrived stays counted.
    #[error(
        "it lacks money that the shard had received from others by epoch {0}: the shard has forked"
    )]
    Credits(u64),
    /// Money that has left stays counted.
    #[error(
        "it takes back money that the shard had sent to others by epoch {0}: the shard has forked"
    )]
    Debits(u64),
    /// The keys that signed the later state are not those that the earlier one has appointed.
    #[error(
        "no hand-overs lead from the committee of the earlier file to the committee that signed \
         this one"
    )]
    Committee,
}

/// The state that a valid link starts from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    pub(crate) epoch: u64,
    /// The history's commitment.
    pub(crate) history: [u8; 32],
    /// The committee that signs the epoch after it.
    pub(crate) next: Fr,
}

impl Link {
    /// Checks that a link ends at `header`, whose state has this commitment to its `history`.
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
        // A history has one entry for each epoch.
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

/// Reads a hand-over, and checks that the committee which its header names has signed it.
fn closing_header(rest: &mut Rest<'_>, poseidon: &mut Poseidon) -> Result<Header, PathError> {
    let header = Header::read(rest)?;
    let start = *rest;
    let _since = rest.u64()?;
    let size = usize::try_from(rest.u32()?).ok().filter(|size| (3..=MEMBERS_MAX).contains(size));
    let size = size.ok_or(Malformed("a committee has 3 to 27 members"))?;
    let (members, _) = rest.take(size * MEMBER_BYTES)?.as_chunks::<MEMBER_BYTES>();
    let shard =
        [&header.network.to_le_bytes()[..], &[header.level], &header.index.to_le_bytes()].concat();
    // The coordinates only open the hash. The digest binds the ed25519 keys, which are the ones
    // used here.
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
        if previous >= Some(signer)
            || !key.is_some_and(|key| is_signed(key, &header.digest, &signature))
        {
            return Err(PathError::HandOver);
        }
        previous = Some(signer);
    }
    Ok(header)
}
